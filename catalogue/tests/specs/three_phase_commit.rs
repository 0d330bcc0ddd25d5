//! A state of the model as the spec has it: a value for each variable of `ThreePhaseCommit.tla`.
//!
//! Nothing is left out. That all participants take part in each transaction, which is a constant of the spec, is
//! checked.

use std::collections::{BTreeMap, BTreeSet};

use quorate::atomic_commit::Output;
use quorate::protocol::ProcessId;
use quorate::three_phase_commit::{
    COORDINATOR, Durable, Message, Progress, Published, Record, Remembered, Round, Rules, Standing,
    State, Timer, TransactionId, Undecided,
};
use quorate_checker::{Condition, Fairness, Property, Strength};
use quorate_models::atomic_commit::ALL_COMMIT;
use quorate_models::atomic_commit::application::{Clients, Told};
use quorate_models::for_tlc::three_phase_commit::{self, claims, none_uncertain};
use quorate_models::three_phase_commit::ThreePhaseCommit;
use quorate_models::three_phase_commit::mutants::TimeoutsAlone;
use quorate_models::three_phase_commit::names::{NON_BLOCKING, NONE_UNCERTAIN, RECOVERED_LEARN};
use quorate_system::framework::RequestOrder;
use quorate_system::mutant::Mutated;
use quorate_system::{Envelope, System, SystemState};

use super::atomic_commit::{
    each, facts, invariants, name, output, participants as participants_of, process_ids,
};
use super::environment::environment;
use super::fairness::{Per, fair, timers};
use super::instance::Instance;
use super::spec::{self, Named, Spec};
use super::translator::Translator;
use super::value::{Fields, Value, process_id};

type Protocol = ThreePhaseCommit;

type Model = three_phase_commit::Model<Protocol>;

/// `ThreePhaseCommit.tla`.
pub struct ThreePhaseCommitSpec;

impl Spec for ThreePhaseCommitSpec {
    const NAME: &'static str = "ThreePhaseCommit";

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Begin", "one-buffered"),
        ("Work", "one-buffered"),
        ("RequestVotes", "one-buffered"),
        ("CastVote", "one-buffered"),
        ("CountVote", "one-buffered"),
        ("BecomeCommittable", "one-buffered"),
        ("CountAcknowledge", "one-buffered"),
        ("Learn", "one-buffered"),
        ("AcceptElection", "default"),
        ("Report", "default"),
        ("CountReport", "default"),
        ("Recover", "one-buffered"),
        ("Answer", "one-buffered"),
        ("GiveUp", "one-buffered"),
        ("TellAgain", "overlapping"),
        ("Refuse", "one-buffered"),
        ("Deadline", "lossy"),
        ("Resend", "default"),
        ("Suspect", "default"),
        ("Inquire", "live-one"),
        ("Flush", "one-buffered"),
        ("Crash", "one-buffered"),
        ("Drop", "lossy"),
        ("Partition", "partition"),
        ("Heal", "live-partition"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Receive", "live-one", "RecoveredLearn"),
        ("StopWaiting", "live-one", "NonBlocking"),
        ("SayAgain", "live-one", "NonBlocking"),
        ("InquireAgain", "live-one", "RecoveredLearn"),
        ("Flush", "live-one", "RecoveredLearn"),
        ("Recover", "live-one", "RecoveredLearn"),
        ("Heal", "live-partition", "RecoveredLearn"),
    ];

    type Model = Model;

    fn model(instance: &Instance) -> Model {
        let rules: &'static dyn Rules = match instance.flag("Terminates") {
            true => &Published,
            false => &TimeoutsAlone,
        };
        let participants = instance.count("Participants").into();
        let protocol =
            quorate::three_phase_commit::ThreePhaseCommit::with_rules(participants, rules);
        System::new(
            Mutated::of(protocol.unwrap()),
            clients(instance),
            environment(instance),
        )
    }

    fn render(instance: &Instance, state: &spec::State<Self>) -> BTreeMap<String, Value> {
        render(instance, state)
    }

    fn invariants() -> Vec<Named<Property<Model>>> {
        let none_uncertain = Named {
            name: "NoneUncertain",
            of_model: Property::holds(NONE_UNCERTAIN, Condition::always(none_uncertain)),
        };
        invariants().into_iter().chain([none_uncertain]).collect()
    }

    fn claims(instance: &Instance) -> Vec<Named<Property<Model>>> {
        let names = [
            ("NonBlocking", NON_BLOCKING),
            ("RecoveredLearn", RECOVERED_LEARN),
            ("AllCommit", ALL_COMMIT),
        ];
        spec::named(names, claims(&clients(instance), &environment(instance)))
    }

    fn fairness() -> Vec<Named<Fairness<Model>>> {
        let strong = |name, selects| fair(name, timers(Strength::Strong, Per::Process, selects));
        vec![
            fair("Receive", System::deliveries()),
            strong("StopWaiting", |it| {
                matches!(it, Timer::Deadline { .. } | Timer::Suspect { .. })
            }),
            strong("SayAgain", |it| matches!(it, Timer::Resend { .. })),
            strong("InquireAgain", |it| matches!(it, Timer::Inquire { .. })),
            fair("Flush", System::flushes()),
            fair("Recover", System::recoveries()),
            fair("Heal", System::heals()),
        ]
    }
}

fn clients(instance: &Instance) -> Clients {
    Clients {
        participants: instance.count("Participants"),
        transactions: instance.number("TransactionsMax"),
        aborts: instance.flag("Aborts"),
        requests: RequestOrder::Orderly,
    }
}

fn render(instance: &Instance, state: &SystemState<Protocol, Clients>) -> BTreeMap<String, Value> {
    assert!(!state.view.name_reused, "the spec never reuses a name");
    let spec = Rendering { instance };
    // What a process that is down knows is what it knew before it first started.
    let nothing = State::default();
    let mut processes = vec![&nothing; usize::from(instance.count("Participants")) + 1];
    for (id, knows) in state.live() {
        processes[id.index()] = knows;
        assert!(id == COORDINATOR || (knows.epoch == 0 && knows.begun == 0));
    }
    let coordinator = processes[0];
    let knows = (0..).map(ProcessId).zip(&processes);
    let knows = knows.map(|(id, knows)| {
        let unknown = stands("unknown");
        let each = each(instance, &knows.transactions, unknown, |p| spec.progress(p));
        (process_id(id), each)
    });
    let variables = [
        ("epoch", coordinator.epoch.into()),
        ("begun", coordinator.begun.into()),
        ("knows", Value::function(knows)),
        ("begins", u64::from(state.view.begins).into()),
        (
            "told",
            each(
                instance,
                &state.view.transactions,
                facts(&Told::default()),
                facts,
            ),
        ),
    ];
    spec.variables(instance, state, variables)
}

struct Rendering<'a> {
    instance: &'a Instance,
}

impl Rendering<'_> {
    fn check_participants(&self, participants: &BTreeSet<ProcessId>) {
        let all = participants_of(self.instance);
        assert_eq!(*participants, all, "all take part");
    }

    fn progress(&self, progress: &Progress) -> Value {
        match progress {
            Progress::Working => stands("working"),
            Progress::Undecided(undecided) => {
                self.check_participants(&undecided.participants);
                knowledge(undecided)
            }
            Progress::Recovering { participants } => {
                self.check_participants(participants);
                stands("recovering")
            }
            Progress::Committed => stands("committed"),
            Progress::Aborted => stands("aborted"),
        }
    }
}

impl Translator<Protocol> for Rendering<'_> {
    const HAS_LAZY_RECORDS: bool = true;

    fn disk(&self, of: ProcessId, durable: &Durable) -> Value {
        let Durable {
            epoch,
            transactions,
        } = durable;
        assert!(of == COORDINATOR || *epoch == 0);
        let remembered = |remembered: &Remembered| match remembered {
            Remembered::Prepared { participants } => {
                self.check_participants(participants);
                "prepared".into()
            }
            Remembered::Committed => "committed".into(),
            Remembered::Aborted => "aborted".into(),
        };
        Value::record([
            ("epoch", (*epoch).into()),
            (
                "remembered",
                each(self.instance, transactions, "unknown".into(), remembered),
            ),
        ])
    }

    fn output(&self, of: ProcessId, told: &Output) -> Value {
        output(of, told)
    }

    fn record(&self, _: ProcessId, record: &Record) -> Value {
        let about = |kind: &str, transaction: TransactionId| {
            Value::record([("type", kind.into()), ("transaction", name(transaction))])
        };
        match record {
            Record::Started { epoch } => {
                Value::record([("type", "Started".into()), ("epoch", (*epoch).into())])
            }
            Record::Prepared {
                transaction,
                participants,
            } => {
                self.check_participants(participants);
                about("Prepared", *transaction)
            }
            Record::Committed { transaction } => about("Committed", *transaction),
            Record::Aborted { transaction } => about("Aborted", *transaction),
        }
    }

    fn message(&self, envelope: &Envelope<Message>) -> (&'static str, Fields) {
        let (kind, more) = match &envelope.message {
            Message::Prepare { participants, .. } => {
                self.check_participants(participants);
                ("Prepare", None)
            }
            Message::Vote { vote, .. } => {
                ("Vote", Some(("vote", format!("{vote:?}").as_str().into())))
            }
            Message::PreCommit { .. } => ("PreCommit", None),
            Message::Acknowledge { .. } => ("Acknowledge", None),
            Message::Decision { decision, .. } => {
                let decision = format!("{decision:?}").as_str().into();
                ("Decision", Some(("decision", decision)))
            }
            Message::Elected { .. } => ("Elected", None),
            Message::StateRequest { .. } => ("StateRequest", None),
            Message::StateReport { standing, .. } => {
                ("StateReport", Some(("standing", standing_of(*standing))))
            }
            Message::Inquire { .. } => ("Inquire", None),
        };
        let transaction = ("transaction", name(envelope.message.transaction()));
        (kind, more.into_iter().chain([transaction]).collect())
    }
}

/// What a process knows that knows no more than where the transaction stands.
fn stands(standing: &str) -> Value {
    Value::record([
        ("standing", standing.into()),
        ("coordinator", process_id(COORDINATOR)),
        ("failed", Value::set([])),
        ("round", "none".into()),
        ("yes", Value::set([])),
        ("reports", Value::sequence([])),
        ("acknowledged", Value::set([])),
    ])
}

fn knowledge(undecided: &Undecided) -> Value {
    let (mut yes, mut acknowledged) = (Value::set([]), Value::set([]));
    let mut reports = Value::sequence([]);
    let round = match &undecided.round {
        None => "none",
        Some(Round::Votes { yes: all }) => {
            yes = process_ids(all);
            "votes"
        }
        Some(Round::Reports { reports: all }) => {
            let all = all.iter();
            reports = Value::function(all.map(|(p, s)| (process_id(*p), standing_of(*s))));
            "reports"
        }
        Some(Round::Acknowledgements { from }) => {
            acknowledged = process_ids(from);
            "acknowledgements"
        }
    };
    Value::record([
        (
            "standing",
            match undecided.is_committable {
                true => "committable".into(),
                false => "uncertain".into(),
            },
        ),
        ("coordinator", process_id(undecided.coordinator)),
        ("failed", process_ids(&undecided.failed)),
        ("round", round.into()),
        ("yes", yes),
        ("reports", reports),
        ("acknowledged", acknowledged),
    ])
}

fn standing_of(standing: Standing) -> Value {
    format!("{standing:?}").to_lowercase().as_str().into()
}
