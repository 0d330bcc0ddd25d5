//! A state of the model as the spec has it: a value for each variable of `ThreePhaseCommit.tla`.
//!
//! That all participants take part in each transaction, which is a constant of the spec, is checked.

use std::collections::BTreeSet;

use quorate::protocol::ProcessId;
use quorate::three_phase_commit::{
    COORDINATOR, Durable, Message, Output, Progress, Record, Remembered, Request, Round, Standing,
    State as Memory, TransactionId, Undecided,
};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::Family;
use quorate_models::atomic_commit::{ALL_COMMIT, History, STABILITY, VALIDITY};
use quorate_models::three_phase_commit::parameters::{OnFailure, Parameters, Timers};
use quorate_models::three_phase_commit::{
    NON_BLOCKING, NONE_UNCERTAIN, RECOVERED_LEARN, ThreePhaseCommit, ThreePhaseCommitFamily,
};

use super::atomic_commit::{
    each, name, output, participants as participants_of, process_ids, request, told,
};
use super::instance::Instance;
use super::spec::{Named, Spec, named};
use super::state::{State, Variables};
use super::translator::{Translator, process};
use super::value::{Fields, Value, process_id};

/// `ThreePhaseCommit.tla`.
pub struct ThreePhaseCommitSpec;

impl Spec for ThreePhaseCommitSpec {
    const NAME: &'static str = "ThreePhaseCommit";

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Begin", "live-failure-free"),
        ("Work", "live-failure-free"),
        ("RequestVotes", "live-failure-free"),
        ("CastVote", "live-failure-free"),
        ("CountVote", "live-failure-free"),
        ("BecomeCommittable", "live-failure-free"),
        ("CountAcknowledge", "live-failure-free"),
        ("Learn", "live-failure-free"),
        ("AcceptElection", "live-terminating"),
        ("Report", "live-terminating"),
        ("CountReport", "live-terminating"),
        ("Recover", "live-one"),
        ("Answer", "live-one"),
        ("GiveUp", "one-buffered"),
        ("TellAgain", "overlapping"),
        ("Refuse", "one-buffered"),
        ("Deadline", "lossy"),
        ("Resend", "lossy"),
        ("Suspect", "live-terminating"),
        ("Inquire", "live-one"),
        ("Flush", "live-one"),
        ("Crash", "live-terminating"),
        ("Drop", "lossy"),
        ("Partition", "partition"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Deliver", "live-one", "RecoveredLearn"),
        ("StopWaiting", "live-one", "NonBlocking"),
        ("SayAgain", "live-one", "NonBlocking"),
        ("InquireAgain", "live-one", "RecoveredLearn"),
        ("Flush", "live-one", "RecoveredLearn"),
        ("Recover", "live-one", "RecoveredLearn"),
    ];

    fn check(instance: &Instance) -> Box<dyn AnyModel> {
        ThreePhaseCommitFamily::model(&parameters(instance))
    }

    fn render(instance: &Instance, state: &State<'_>) -> Variables {
        render(instance, state)
    }

    /// The model omits a property where a violation of agreement already implies its violation.
    fn safety(instance: &Instance) -> Vec<Named> {
        let agreement = parameters(instance).agreement();
        let mut all = named(&[
            ("Agreement", agreement),
            ("Stability", STABILITY),
            ("Validity", VALIDITY),
            ("NoneUncertain", NONE_UNCERTAIN),
        ]);
        let claims = Self::check(instance).exhibit(None).claims();
        all.retain(|it| claims.iter().any(|claim| claim.name == it.in_model));
        all
    }

    fn liveness(_: &Instance) -> Vec<Named> {
        named(&[
            ("NonBlocking", NON_BLOCKING),
            ("RecoveredLearn", RECOVERED_LEARN),
            ("AllCommit", ALL_COMMIT),
        ])
    }
}

/// The same instance of the model.
fn parameters(instance: &Instance) -> Parameters {
    let parameters = Parameters {
        participants: instance.count("Participants"),
        transactions: instance.number("TransactionsMax"),
        successive: instance.flag("Successive"),
        on_failure: match instance.flag("Terminates") {
            true => OnFailure::Terminate,
            false => OnFailure::DecideAlone,
        },
        aborts: instance.flag("Aborts"),
        crashes: instance.number("CrashesMax"),
        recovery: instance.flag("Recovery"),
        lost_writes: instance.lost_writes(),
        losses: instance.number("DropsMax"),
        duplicates: instance.flag("Duplicates"),
        partition: instance.flag("Partitions"),
        timers: match instance.text("Timers") {
            "accurate" => Timers::Accurate,
            _ => Timers::Asynchronous,
        },
        merges_equal_messages: true,
    };
    instance.assert_valid(parameters.validate());
    parameters
}

fn transactions(instance: &Instance) -> Vec<TransactionId> {
    let all = 1..=u64::from(instance.number("TransactionsMax"));
    if instance.flag("Successive") {
        all.map(|epoch| TransactionId { epoch, number: 1 })
            .collect()
    } else {
        all.map(|number| TransactionId { epoch: 1, number })
            .collect()
    }
}

fn render(instance: &Instance, state: &State<'_>) -> Variables {
    let transactions = &transactions(instance);
    let spec = Rendering {
        instance,
        transactions,
    };
    // What a process that is down knows is what it knew before it first started.
    let nothing = Memory::default();
    let memory = |id| state.memory(id).unwrap_or(&nothing);
    let knows = state.ids().map(|id| {
        let (known, unknown) = (&memory(id).transactions, stands("unknown"));
        let each = each(transactions, known, unknown, |it| spec.progress(it));
        (process_id(process(id)), each)
    });
    let coordinator = memory(COORDINATOR.index().into());
    let history: &History = state.history();
    let (mut crashes, mut drops, mut cut) = (0, 0, BTreeSet::new());
    if let Some(guard) = state.guard {
        (crashes, drops) = (guard.crashes as u64, guard.losses as u64);
        cut.extend(guard.apart.iter().copied().map(process));
    }
    let variables = [
        ("epoch", coordinator.epoch.into()),
        ("begun", coordinator.begun.into()),
        ("knows", Value::function(knows)),
        (
            "told",
            told(transactions, &history.voted_yes, &history.decided),
        ),
        ("crashes", crashes.into()),
        ("drops", drops.into()),
        ("cut", process_ids(&cut)),
        ("arrived", spec.messages(state.arrived())),
    ];
    spec.variables(state, variables)
}

struct Rendering<'a> {
    instance: &'a Instance,
    transactions: &'a [TransactionId],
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

impl Translator<ThreePhaseCommit> for Rendering<'_> {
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
                each(
                    self.transactions,
                    transactions,
                    "unknown".into(),
                    remembered,
                ),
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

    fn request(&self, _: ProcessId, asked: &Request) -> (&'static str, Fields) {
        request(self.instance, asked)
    }

    fn message(&self, _: ProcessId, _: ProcessId, message: &Message) -> (&'static str, Fields) {
        let (kind, more) = match message {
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
        let transaction = ("transaction", name(message.transaction()));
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
