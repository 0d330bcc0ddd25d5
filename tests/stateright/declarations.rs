//! Runs each builder method and flag in each kind of search, and compares what happens with the
//! table in the manual. `declarations.txt` has the cases.

use std::collections::{BTreeMap, BTreeSet};
use std::process::{Command, ExitCode};

use itertools::Itertools;
use quorate_checker::{AnyRounds, Condition, Fairness, Liveness, ModelCheck, Property};
use quorate_test_support::{Text, status_and_text};
use stateright::actor::{ActorModelAction::SelectRandom, Envelope};

use crate::durations::{GOAL, milliseconds};
use crate::panic_of;
use crate::sampling::Check;
use crate::scripted::{ANY, Do::*, On::*, Scripted, Scripts, lossy, script};

/// The columns of the table, as calls and arguments.
const SEARCHES: [&str; 8] = [
    "check",
    "partial_synchrony check",
    "partial_synchrony check --search=full",
    "partial_synchrony check --rounds=true",
    "timed_from_start check",
    "partial_synchrony check --engine=stateright-bfs",
    "partial_synchrony simulate --seeds=20",
    "partial_synchrony sample --runs=60",
];
/// These start a check, or only say where its output goes.
const NO_DECLARATIONS: &str = "new erased actors main main_with_args check assert_properties sample \
    for_stateright hosted wrapped --help --plot --explore --address";
const CASE: &str = "QUORATE_TEST_CASE";

/// Actor 0 reaches 3 only if its timers fire out of order, and actor 1 reaches 2 only if messages
/// overtake each other. Actor 2 tosses a coin until it shows heads.
fn model(words: &[&str]) -> Scripts {
    let again = SetFor(0, 4, 4);
    let actors = [
        script(&[
            (0, Start, &[SetFor(0, 10, 10), SetFor(1, 12, 12)]),
            (0, Timer(0), &[Become(1), Send(1, 0), Send(1, 1)]),
            (0, Timer(1), &[Become(3)]),
            (ANY, Message(9), &[Become(0), Cancel(0), Cancel(1)]),
        ]),
        script(&[(0, Message(0), &[Become(1)]), (0, Message(1), &[Become(2)])]),
        match words.contains(&"endless") {
            true => script(&[(0, Start, &[again]), (ANY, Timer(0), &[Increment, again])]),
            false => script(&[
                (0, Start, &[again]),
                (0, Timer(0), &[Choose(0, 1)]),
                (0, Random(0), &[again]),
                (0, Random(1), &[Become(1)]),
            ]),
        },
    ];
    lossy(actors).max_crashes(words.iter().any(|it| it.starts_with("tolerating")).into())
}

/// Applies a call that precedes `partial_synchrony`.
fn before(it: ModelCheck<Scripts>, call: &str) -> Option<ModelCheck<Scripts>> {
    let never = |bad| {
        it.clone().invariant("demand", |it| {
            it.each_actor(|own| *own, move |own, _| *own != bad)
        })
    };
    let with = |condition| it.clone().property(Property::holds("demand", condition));
    Some(match call {
        "invariant" => never(2),
        "early" => never(3),
        "always" => it.always("demand", |all, _| *all[1] != 2),
        "every_change" => it.every_change("demand", |_, new| *new != 2),
        "sometimes" => it.sometimes("demand", |_, _| false),
        "witness" => it.witness("demand", |it| it.history(|_| false)),
        "property" => with(Condition::every_step(|_: &Scripts, _, _, to| {
            to.network.len() < 2
        })),
        "ignore_network" => {
            with(Condition::always(|_: &Scripts, it| it.network.len() < 2)).ignore_network()
        }
        "deadlock_free" => it.deadlock_free(|_, _| false),
        "stays_reachable" => it.stays_reachable("demand", |_, it| *it.actor_states[1] == 1),
        "heads" => it.leads_to(GOAL, |_, _| true, |_, it| *it.actor_states[2] == 1),
        "fairness" => it.fairness(heads()),
        "with_strong_fairness" => it.with_strong_fairness(),
        "without_default_fairness" => it.without_default_fairness(),
        "actor_state" => it.actor_state(|it| it),
        "skip" => it.skip(["demand"]),
        "symmetry_fn" => it.symmetry_fn(Clone::clone),
        "depth" => it.depth(1),
        "state_limit" => it.state_limit(5).time_limit(milliseconds(500)),
        "time_limit" => it.time_limit(milliseconds(0)),
        "memory_limit" => it.memory_limit(1 << 30),
        "thread_limit" => it.thread_limit(1),
        "stop_early" => it.stop_early(true),
        "trust_hash" => it.trust_hash(),
        "name" => it.name("named"),
        "actor_names" => it.actor_names(["Alice", "Bob"]),
        "describe_history" => it.describe_history(|_| vec!["described".to_owned()]),
        "endless" => it,
        _ => return None,
    })
}

pub fn heads() -> Fairness<Scripts> {
    Fairness::strong("heads", |_, it| {
        matches!(it, SelectRandom { random: 1, .. }).then_some(0)
    })
}

fn after(it: Check, call: &str) -> Check {
    let goal = Liveness::<Scripted>::eventually_always(GOAL, |all| *all[0].1 != 0);
    let (src, dst, soon) = (3.into(), 0.into(), milliseconds(5));
    match call {
        "partial_synchrony" => it,
        "goal" => it.liveness(goal),
        "liveness" => it.with_liveness(|it| it.eventually_always(GOAL, |_| false)),
        "tolerating" => it.liveness(goal.tolerating(1, [0])),
        "tolerating_together" => it.liveness(goal.tolerating_together([0])),
        "with_client" => it.liveness(
            goal.with_client(100 * soon, [Envelope { src, dst, msg: 9 }])
                .within(9 * soon),
        ),
        "within" => it.liveness(goal.within(soon)),
        "within_without_delays" => it.liveness(goal.within_without_delays(soon)),
        "quantile" => it.liveness(goal.quantile(90.0, soon)),
        "expected_to_fail" => it.liveness(goal.expected_to_fail()),
        "safety_after_stabilisation" => it.safety_after_stabilisation(),
        "timed_from_start" => it.timed_from_start(),
        "ordered_links" => it.ordered_links(),
        "resolution" => it.resolution(milliseconds(3)),
        "due" => it.due(|_, id, _| id != 0.into()),
        "deaf" => (it.deaf(1)).with_liveness(|it| it.eventually_always(GOAL, |all| all.len() == 3)),
        "hide" => it.bound(|own| *own != 2),
        "bound" => it.bound(|own| *own != 3),
        "postpone" => it.postpone("late timers", |timer| *timer == 1),
        "spent" => it.spent(|_, _| true),
        "merging" => it.merging(),
        "interchangeable" => it.interchangeable(0..2),
        "without_symmetry" => it.without_symmetry(),
        "history_key" => it.history_key(|_| ()),
        "any_rounds" => it.any_rounds(AnyRounds::with_period(1), |it| it),
        "by_rounds" => it.by_rounds(),
        _ => panic!("there is no call {call}"),
    }
}

/// Makes the calls that precede `partial_synchrony`, and returns the others.
fn plain<'a>(calls: &[&'a str]) -> (ModelCheck<Scripts>, Vec<&'a str>) {
    let mut check = ModelCheck::new(model(calls)).invariant("true", |it| it.history(|_| true));
    let mut later = calls.to_vec();
    later.retain(|call| before(check.clone(), call).map(|it| check = it).is_none());
    (check, later)
}

fn phased(calls: &[&str]) -> Check {
    let (check, later) = plain(calls);
    let check = check.partial_synchrony().with_durations();
    (later.into_iter()).fold(check.rounds(|_| 0, |own| *own), after)
}

fn run_in_this_process(case: &str) -> ExitCode {
    let is_argument =
        |it: &&str| it.starts_with('-') || ["check", "simulate", "sample"].contains(it);
    let (arguments, calls): (Vec<_>, Vec<_>) =
        case.split_whitespace().unique().partition(is_argument);
    let arguments = ["model"].into_iter().chain(arguments);
    match plain(&calls) {
        _ if !case.starts_with("check") => phased(&calls).main_with_args(arguments),
        (check, later) if later.is_empty() => check.main_with_args(arguments),
        // The compiler refuses such a call.
        _ => ExitCode::from(2),
    }
}

fn run(case: &str) -> (i32, String) {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["declarations::each_cell", "--nocapture"]);
    status_and_text(command.env(CASE, case))
}

/// Runs a case, and returns `H` if it is honoured, `R` if it is refused, and `N` if it is named.
fn cell(search: &str, [_, case, status, effect, names]: [&str; 5]) -> char {
    let case = case
        .split('+')
        .take(1 + usize::from(search.contains("sample")))
        .join("");
    let (own, text) = run(&format!("{search} {case}"));
    let marks = [
        "not checked",
        "Not ",
        "? no run",
        "note: this",
        "note: these",
        "note: symmetry",
    ];
    let text = text.replace("Liveness was not checked", "\nnot checked: goal");
    let mut naming = text
        .lines()
        .filter(|line| marks.iter().any(|it| line.starts_with(it)));
    let has_effect = text.split_whitespace().join(" ").contains(effect);
    match own {
        _ if names != "-" && naming.any(|line| names.split(", ").any(|it| line.contains(it))) => {
            'N'
        }
        _ if has_effect && (status == "*" || status == own.to_string()) => 'H',
        2 | 3 => 'R',
        101 if text.contains("cannot check that") => 'R',
        _ => {
            println!("{search} {case} exits with {own}:\n{text}");
            '?'
        }
    }
}

fn table() -> BTreeMap<&'static str, String> {
    let rows = include_str!("../../docs/your-own/declarations.md").lines();
    let rows = rows.filter_map(|it| it.strip_prefix("| `")?.split_once("` |"));
    let of_row = |(names, cells): (&'static str, &'static str)| {
        names
            .split("`, `")
            .map(|it| (it, cells.replace([' ', '|'], "")))
    };
    rows.flat_map(of_row).collect()
}

fn cases() -> impl Iterator<Item = [&'static str; 5]> {
    let lines = include_str!("declarations.txt").lines();
    lines.filter_map(|it| it.split('|').map(str::trim).collect_array())
}

#[test]
fn each_cell_of_the_table_says_what_its_search_does() {
    if let Ok(case) = std::env::var(CASE) {
        let status = run_in_this_process(&case);
        std::process::exit(
            (0..4)
                .find(|it| status == (*it).into())
                .unwrap_or(9_u8)
                .into(),
        );
    }
    let (table, row) = (table(), |case| {
        String::from_iter(SEARCHES.map(|it| cell(it, case)))
    });
    let rows = cases().map(|case| (case[0], row(case)));
    let wrong = rows.filter(|(name, row)| row.contains('?') || table.get(name) != Some(row));
    assert_eq!(wrong.collect_vec(), []);
}

#[test]
fn every_builder_method_and_every_flag_has_a_row_and_a_case() {
    let models = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../models");
    let files = models.join("checker/src/builder").read_dir().unwrap();
    let files = (files.map(|it| it.unwrap().path()))
        .chain([models.join("engine/src/search/actors/model/liveness.rs")]);
    let source = files
        .map(|it| std::fs::read_to_string(it).unwrap())
        .join("");
    let is_builder = |block: &&str| {
        ["> ModelCheck<", "> Liveness<"]
            .iter()
            .any(|it| block.lines().next().unwrap().contains(it))
    };
    let methods = (source.split("\nimpl").filter(is_builder))
        .flat_map(|it| it.split("\n    pub fn ").skip(1));
    let help = ["check", "simulate", "sample"]
        .map(|it| run(&format!("goal {it} --help")).1)
        .concat();
    let flags = help
        .lines()
        .filter_map(|it| it.get(6..).filter(|it| it.starts_with("--")));
    let mut all = BTreeSet::from_iter(
        methods
            .chain(flags)
            .map(|it| it.split(['(', '<', ' ']).next().unwrap()),
    );
    all.retain(|it| !NO_DECLARATIONS.split(' ').contains(it));
    assert_eq!(all, table().into_keys().collect());
    assert_eq!(all, cases().map(|it| it[0]).collect());
}

#[test]
fn an_assertion_fails_on_a_violated_property_in_every_search_unless_it_is_skipped_on_purpose() {
    let demands = cases()
        .take_while(|it| it[0] != "skip")
        .filter(|it| it[0] != "quantile");
    for (case, search) in
        demands.cartesian_product(["partial_synchrony", "by_rounds", "timed_from_start"])
    {
        let check = phased(&case[1].split(' ').chain([search]).collect_vec());
        panic_of(|| check.assert_properties()).assert_contains("Search: ");
    }
    let check = phased(&["liveness", "by_rounds"]);
    panic_of(|| check.clone().assert_properties()).assert_contains("goal: not checked");
    panic_of(|| check.clone().skip(["typo"]).check()).assert_contains("no property \"typo\"");
    assert_eq!(check.skip([GOAL]).assert_properties().unchecked, [GOAL]);
}
