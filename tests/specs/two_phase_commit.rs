//! A state of the model as the spec has it: a value for each variable of `TwoPhaseCommit.tla`.
//!
//! What is a constant of the spec (that all participants take part in each transaction, whom a
//! participant may ask) is checked to be that constant.

use std::collections::{BTreeMap, BTreeSet};

use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{
    COORDINATOR, Coordinator, Durable, Message, Output, Participant, Progress, Record, Request,
    State as Memory, Status, TransactionId,
};
use quorate_actors::adapter::{self, Code, MessageOf};
use quorate_actors::two_phase_commit::{History, Size, TwoPhaseCommit, check};
use quorate_checker::check::AnyModel;
use quorate_engine::search::actors::erased::Action;

use super::atomic_commit::{
    each, name, output, participants as participants_of, process_ids, request, told,
};
use super::instance::Instance;
use super::spec::{Named, Spec, named};
use super::state::{State, Variables};
use super::translator::Translator;
use super::value::{Fields, Value};

/// `TwoPhaseCommit.tla`.
pub struct TwoPhaseCommitSpec;

impl Spec for TwoPhaseCommitSpec {
    const NAME: &'static str = "TwoPhaseCommit";
    const PARTS_OF_LARGE_MODELS: &[&str] = &["overlapping"];

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Begin", "one"),
        ("Prepare", "one"),
        ("CountYes", "cooperative"),
        ("Commit", "one"),
        ("CountNo", "one"),
        // `Deadline` has the same effect, so this instance has no timeouts.
        ("Abort", "patient"),
        ("Deadline", "one"),
        ("CountAcknowledge", "one"),
        ("Resend", "one-buffered"),
        ("Answer", "one"),
        ("TellAgain", "overlapping"),
        ("Refuse", "one-buffered"),
        ("RecoverCoordinator", "one"),
        ("Work", "one"),
        ("VoteYes", "one"),
        ("VoteNo", "one"),
        ("IgnorePrepare", "retiring"),
        ("ReceiveCommit", "one"),
        ("ReceiveAbort", "one"),
        ("AbortWork", "retiring"),
        ("AskAround", "one"),
        ("AnswerPeer", "cooperative"),
        ("RefuseWork", "one-buffered"),
        ("RecoverParticipant", "one"),
        ("Flush", "one-buffered"),
        ("CrashCoordinator", "one"),
        ("CrashParticipant", "one"),
        ("Drop", "lossy"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Receive", "live-one", "NobodyStaysInDoubt"),
        ("Deadline", "live-one", "CoordinatorForgets"),
        ("Resend", "live-one", "CoordinatorForgets"),
        ("AskAround", "live-one", "NobodyStaysInDoubt"),
        ("Flush", "live-one", "NobodyStaysInDoubt"),
    ];

    fn check(instance: &Instance) -> Box<dyn AnyModel> {
        let mut size = Size::default();
        size.participants = u8::try_from(instance.count("Participants")).expect("few");
        size.transactions = instance.number("TransactionsMax");
        size.later_transaction = instance.flag("Later");
        size.cooperative = instance.flag("Cooperative");
        size.restarts = instance.number("Restarts");
        size.lost_writes = instance.lost_writes();
        Box::new(check(size, Code::default()))
    }

    fn allows(instance: &Instance, action: &Action) -> bool {
        match action {
            Action::Timeout(..) => instance.flag("Timeouts"),
            Action::Deliver { msg, .. } => match msg.revealed::<MessageOf<TwoPhaseCommit>>() {
                adapter::Message::Request(Request::Abort(_)) => instance.flag("Aborts"),
                _ => true,
            },
            _ => true,
        }
    }

    fn render(instance: &Instance, state: &State<'_>) -> Variables {
        render(instance, state)
    }

    fn safety(_: &Instance) -> Vec<Named> {
        named(&[
            ("Agreement", "agreement"),
            ("Stability", "stability"),
            ("Validity", "validity"),
        ])
    }

    fn liveness(_: &Instance) -> Vec<Named> {
        named(&[
            ("NobodyStaysInDoubt", "nobody stays in doubt"),
            ("CoordinatorForgets", "the coordinator forgets"),
            ("NonBlocking", "nobody blocks if the coordinator stays down"),
            ("BlocksOnlyWithAll", "a participant blocks only if all do"),
        ])
    }
}

fn render(instance: &Instance, state: &State<'_>) -> Variables {
    let numbers = 1..=u64::from(instance.number("TransactionsMax"));
    let mut transactions = Vec::from_iter(numbers.map(|number| TransactionId { epoch: 1, number }));
    if instance.flag("Later") {
        transactions.push(TransactionId {
            epoch: 2,
            number: 1,
        });
    }
    let spec = Rendering {
        instance,
        transactions: &transactions,
    };
    // What a process that is down knows is what it knew before it first started.
    let mut coordinator = &Coordinator::default();
    let nothing = Participant::default();
    let mut participants = vec![&nothing; usize::from(instance.count("Participants"))];
    for id in state.ids() {
        match state.memory(id) {
            Some(Memory::Coordinator(knows)) => coordinator = knows,
            Some(Memory::Participant(knows)) => participants[usize::from(id) - 1] = knows,
            None => {}
        }
    }
    let progress = &coordinator.transactions;
    let statuses = (1..).map(ProcessId).zip(&participants);
    let statuses = statuses.map(|(id, participant)| spec.statuses(id, &participant.statuses));
    let history: &History = state.history();
    let variables = [
        ("epoch", coordinator.epoch.into()),
        ("begun", coordinator.begun.into()),
        ("phase", spec.each(progress, "unknown".into(), phase)),
        ("yes", spec.each(progress, Value::set([]), |p| spec.yes(p))),
        (
            "unacknowledged",
            spec.each(progress, Value::set([]), |p| spec.unacknowledged(p)),
        ),
        ("status", Value::sequence(statuses)),
        (
            "watermark",
            Value::sequence(participants.iter().map(|p| name(p.watermark))),
        ),
        (
            "told",
            told(&transactions, &history.voted_yes, &history.decided),
        ),
        ("stable", false.into()),
    ];
    spec.variables(state, variables)
}

struct Rendering<'a> {
    instance: &'a Instance,
    transactions: &'a [TransactionId],
}

impl Rendering<'_> {
    fn each<T>(
        &self,
        known: &BTreeMap<TransactionId, T>,
        unknown: Value,
        value: impl Fn(&T) -> Value,
    ) -> Value {
        each(self.transactions, known, unknown, value)
    }

    fn check_participants(&self, participants: &BTreeSet<ProcessId>) {
        assert_eq!(
            *participants,
            participants_of(self.instance),
            "all take part"
        );
    }

    fn check_peers(&self, of: ProcessId, peers: &BTreeSet<ProcessId>) {
        let mut expected = BTreeSet::new();
        if self.instance.flag("Cooperative") {
            expected = participants_of(self.instance);
            expected.remove(&of);
        }
        assert_eq!(*peers, expected, "whom {of:?} may ask");
    }

    fn yes(&self, progress: &Progress) -> Value {
        match progress {
            Progress::Voting { participants, yes } => {
                self.check_participants(participants);
                process_ids(yes)
            }
            Progress::Working | Progress::Committed { .. } => Value::set([]),
        }
    }

    fn unacknowledged(&self, progress: &Progress) -> Value {
        match progress {
            Progress::Committed {
                participants,
                unacknowledged,
            } => {
                self.check_participants(participants);
                process_ids(unacknowledged)
            }
            Progress::Working | Progress::Voting { .. } => Value::set([]),
        }
    }

    fn statuses(&self, of: ProcessId, statuses: &BTreeMap<TransactionId, Status>) -> Value {
        self.each(statuses, "unknown".into(), |status| match status {
            Status::Working => "working".into(),
            Status::Prepared { peers } => {
                self.check_peers(of, peers);
                "prepared".into()
            }
            Status::Committed => "committed".into(),
            Status::Aborted => "aborted".into(),
        })
    }
}

impl Translator<TwoPhaseCommit> for Rendering<'_> {
    const HAS_LAZY_RECORDS: bool = true;

    fn disk(&self, of: ProcessId, durable: &Durable) -> Value {
        let Durable {
            epoch,
            committed,
            statuses,
            watermark,
        } = durable;
        if of == COORDINATOR {
            assert!(statuses.is_empty() && *watermark == TransactionId::default());
            committed
                .values()
                .for_each(|all| self.check_participants(all));
            let committed = committed.keys().map(|&transaction| name(transaction));
            return Value::record([
                ("epoch", (*epoch).into()),
                ("committed", Value::set(committed)),
            ]);
        }
        assert!(*epoch == 0 && committed.is_empty());
        Value::record([
            ("status", self.statuses(of, statuses)),
            ("watermark", name(*watermark)),
        ])
    }

    fn output(&self, of: ProcessId, told: &Output) -> Value {
        output(of, told)
    }

    fn record(&self, of: ProcessId, record: &Record) -> Value {
        let about = |kind: &str, transaction: TransactionId| {
            Value::record([("type", kind.into()), ("transaction", name(transaction))])
        };
        match record {
            Record::Started { epoch } => {
                Value::record([("type", "Started".into()), ("epoch", (*epoch).into())])
            }
            Record::Commit {
                transaction,
                participants,
            } => {
                self.check_participants(participants);
                about("Commit", *transaction)
            }
            Record::End { transaction } => about("End", *transaction),
            Record::Prepared { transaction, peers } => {
                self.check_peers(of, peers);
                about("Prepared", *transaction)
            }
            Record::Committed { transaction } => about("Committed", *transaction),
            Record::Aborted { transaction } => about("Aborted", *transaction),
            Record::Retired { below } => {
                Value::record([("type", "Retired".into()), ("below", name(*below))])
            }
        }
    }

    fn request(&self, _: ProcessId, asked: &Request) -> (&'static str, Fields) {
        request(self.instance, asked)
    }

    fn message(&self, _: ProcessId, to: ProcessId, message: &Message) -> (&'static str, Fields) {
        let (kind, more) = match message {
            Message::Prepare {
                peers,
                retired_below,
                ..
            } => {
                self.check_peers(to, peers);
                ("Prepare", Some(("retiredBelow", name(*retired_below))))
            }
            Message::Vote { vote, .. } => {
                ("Vote", Some(("vote", Value::Text(format!("{vote:?}")))))
            }
            Message::Decision { decision, .. } => {
                let decision = Value::Text(format!("{decision:?}"));
                ("Decision", Some(("decision", decision)))
            }
            Message::Acknowledge { .. } => ("Acknowledge", None),
            Message::Inquire { .. } => ("Inquire", None),
        };
        let transaction = ("transaction", name(message.transaction()));
        (kind, more.into_iter().chain([transaction]).collect())
    }
}

fn phase(progress: &Progress) -> Value {
    match progress {
        Progress::Working => "working".into(),
        Progress::Voting { .. } => "voting".into(),
        Progress::Committed { .. } => "committed".into(),
    }
}
