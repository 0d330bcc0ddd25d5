//! Sequence diagrams, read back: what is drawn, and where.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{Output, Record, Request, TransactionId};
use quorate_checker::explorer::{ModelView, RunNumbers};
use quorate_checker::shown::Colours;
use quorate_models::catalogue;
use quorate_test_support::Text;
use roxmltree::{Document, Node};

/// Three-phase commit, in which each kind of fault can happen once.
const HARSH: &str = "--crashes 1 --recovery true --losses 1 --partition true --lost-writes none";

fn exhibit(model: &str, flags: &str) -> ModelView {
    let model = catalogue::model(model).unwrap();
    model.open(&model.selection().with(flags)).unwrap().exhibit
}

/// The actions that can follow a run, each with its number and its sentence.
fn choices(exhibit: &ModelView, run: &RunNumbers) -> Vec<(usize, String)> {
    let last = exhibit.run(run).unwrap().states.pop().unwrap();
    let next = last.next.into_iter();
    next.filter_map(|it| Some((it.number?, it.action.words)))
        .collect()
}

/// The diagram of the run whose steps contain these texts.
fn diagram(exhibit: &ModelView, steps: &[&str]) -> String {
    let mut run = RunNumbers::default();
    for step in steps {
        let all = choices(exhibit, &run);
        let found = all.iter().find(|(_, sentence)| sentence.contains(step));
        run.actions
            .push(found.unwrap_or_else(|| panic!("{step}: {all:#?}")).0);
    }
    exhibit.diagram(&run, 900, Colours::Dark).unwrap().unwrap()
}

/// The coordinator sends its two `Prepare` messages in the last of these steps.
const BEGUN: [&str; 4] = [
    "coordinator receives Begin",
    "participant 1 receives Work",
    "participant 2 receives Work",
    "coordinator receives Commit",
];

fn after_begun(steps: &[&str]) -> String {
    diagram(&exhibit("3pc", HARSH), &[&BEGUN, steps].concat())
}

/// What is drawn in the diagram itself, without the legend.
fn drawn<'a>(document: &'a Document<'a>, class: &'a str) -> impl Iterator<Item = Node<'a, 'a>> {
    let groups = document.descendants();
    let mut steps = groups.filter(|node| node.attribute("class") == Some("quorate-steps"));
    let steps = steps.next().expect("the diagram itself");
    steps
        .descendants()
        .filter(move |node| node.attribute("class") == Some(class))
}

fn number(node: &Node<'_, '_>, attribute: &str) -> i32 {
    let value = node.attribute(attribute).expect(attribute);
    value.parse().expect("a number")
}

/// The rows in which the lines of this class begin and end, in order.
fn ways(document: &Document<'_>, class: &str) -> Vec<(usize, usize)> {
    let rows: Vec<i32> = drawn(document, "quorate-step")
        .map(|step| number(&step, "y"))
        .collect();
    // A row is around its number and below: arrows leave below it, and arrive just above it.
    let sent = |y: i32| rows.iter().rposition(|row| *row < y).expect("a row");
    let ended = |y: i32| rows.iter().position(|row| *row > y).expect("a row");
    let ways = drawn(document, class);
    ways.map(|way| (sent(number(&way, "y1")), ended(number(&way, "y2"))))
        .sorted()
        .collect()
}

#[test]
fn a_drop_a_crash_a_recovery_and_a_timeout_are_each_drawn_and_distinct() {
    let count = |steps: &[&str]| {
        let diagram = after_begun(steps);
        let document = Document::parse(&diagram).expect("well-formed XML");
        let kinds = ["drop-end", "crash", "recovery", "timeout"];
        kinds.map(|kind| drawn(&document, &format!("quorate-{kind}")).count())
    };
    let (crash, recovery) = ("participant 1 crashes", "participant 1 recovers");
    assert_eq!(count(&[]), [0, 0, 0, 0]);
    assert_eq!(count(&["loses Prepare"]), [1, 0, 0, 0]);
    assert_eq!(count(&[crash]), [0, 1, 0, 0]);
    assert_eq!(count(&[crash, recovery]), [0, 1, 1, 0]);
    let late = [
        crash,
        "participant 2 receives Prepare",
        "receives Yes",
        "coordinator's timer",
    ];
    assert_eq!(count(&late), [0, 1, 0, 1]);
}

#[test]
fn stabilisation_is_a_line_across_all_lanes_of_its_own_kind() {
    let exhibit = exhibit("2pc", "--participants 2 --lost-writes none");
    let diagram = diagram(&exhibit, &[BEGUN[0], "stabilises"]);
    let document = Document::parse(&diagram).expect("well-formed XML");
    let lines: Vec<_> = drawn(&document, "quorate-stabilisation").collect();
    assert_eq!(lines.len(), 1);
    for lane in drawn(&document, "quorate-lane") {
        let x = number(&lane, "x1");
        assert!(number(&lines[0], "x1") < x && x < number(&lines[0], "x2"));
    }
}

#[test]
fn a_partition_is_told_in_words() {
    after_begun(&["cuts off participant 2"]).assert_contains("partition: participant 2 cut off");
}

#[test]
fn an_arrow_goes_from_the_row_in_which_its_message_was_sent_to_the_row_in_which_it_arrived() {
    let diagram = after_begun(&[
        "participant 1 receives Prepare",
        "participant 2 receives Prepare",
        "Yes(t1.1) from participant 2",
        "Yes(t1.1) from participant 1",
    ]);
    let document = Document::parse(&diagram).expect("well-formed XML");
    let mut ways = ways(&document, "quorate-message");
    // The client's requests are in flight from the start.
    ways.retain(|(sent, _)| *sent > 0);
    assert_eq!(ways, [(4, 5), (4, 6), (5, 8), (6, 7)]);
}

#[test]
fn a_lost_messages_arrow_goes_to_the_row_in_which_it_was_lost_and_not_to_a_lane() {
    let diagram = after_begun(&["participant 2 receives Prepare", "loses Yes"]);
    let document = Document::parse(&diagram).expect("well-formed XML");
    assert_eq!(ways(&document, "quorate-drop"), [(5, 6)]);
    let end = number(&drawn(&document, "quorate-drop").next().unwrap(), "x2");
    assert!(drawn(&document, "quorate-lane").all(|lane| number(&lane, "x1") != end));
}

#[test]
fn a_crashed_process_is_drawn_as_down() {
    let diagram = after_begun(&["coordinator crashes"]);
    let document = Document::parse(&diagram).expect("well-formed XML");
    assert_eq!(drawn(&document, "quorate-down").count(), 1);
}

#[test]
fn a_message_that_is_still_in_flight_is_a_stub() {
    let diagram = after_begun(&[]);
    let document = Document::parse(&diagram).expect("well-formed XML");
    assert_ne!(drawn(&document, "quorate-in-flight").count(), 0);
    diagram.assert_contains("⇢ participant 1, participant 2");
}

#[test]
fn whatever_happens_every_delivery_and_every_loss_has_its_arrow() {
    let exhibit = exhibit("3pc", HARSH);
    for seed in 0..6 {
        let mut random = fastrand::Rng::with_seed(seed);
        let (mut run, mut sentences) = (RunNumbers::default(), Vec::new());
        while run.actions.len() < 16
            && let Some((number, sentence)) = random.choice(choices(&exhibit, &run))
        {
            run.actions.push(number);
            sentences.push(sentence);
        }
        let diagram = exhibit.diagram(&run, 900, Colours::Dark).unwrap().unwrap();
        let document = Document::parse(&diagram).expect("well-formed XML");
        let steps = |text| sentences.iter().filter(|it| it.contains(text)).count();
        let count = |class| drawn(&document, class).count();
        assert_eq!(
            count("quorate-message"),
            steps(" receives "),
            "{sentences:#?}"
        );
        assert_eq!(count("quorate-drop"), steps(" loses "), "{sentences:#?}");
        assert_eq!(count("quorate-step"), sentences.len() + 1, "{sentences:#?}");
    }
}

#[test]
fn requests_records_and_outputs_read_as_messages_do() {
    let transaction = TransactionId {
        epoch: 1,
        number: 1,
    };
    let participants = [1, 2, 3].map(ProcessId).into_iter().collect();
    let request = Request::Commit {
        transaction,
        participants,
    };
    assert_eq!(format!("{request:?}"), "Commit(t1.1 at {1, 2, 3})");
    let record = Record::Committed { transaction };
    assert_eq!(format!("{record:?}"), "Committed(t1.1)");
    let output = Output::Begun(transaction);
    assert_eq!(format!("{output:?}"), "Begun(t1.1)");
}
