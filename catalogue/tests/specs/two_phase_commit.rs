//! A state of the model as the spec has it: a value for each variable of `TwoPhaseCommit.tla`.
//!
//! Nothing is left out. What is a constant of the spec (that all participants take part in each
//! transaction, whom a participant may ask) is checked to be that constant.

use std::collections::{BTreeMap, BTreeSet};

use quorate::atomic_commit::Output;
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{
    COORDINATOR, Coordinator, Durable, Message, Participant, Progress, Record, State, Status,
    Timer, TransactionId,
};
use quorate_checker::{Fairness, Property, Strength};
use quorate_models::atomic_commit::ALL_COMMIT;
use quorate_models::atomic_commit::application::{Clients, Told};
use quorate_models::two_phase_commit::liveness::{
    self, COMMIT_FORGOTTEN, EVERYBODY_DECIDES, IN_DOUBT_DECIDES, NON_BLOCKING, ONE_KNOWS_ALL_LEARN,
};
use quorate_models::two_phase_commit::mutants::{MutatedTwoPhaseCommit, unmutated};
use quorate_models::two_phase_commit::parameters::Parameters;
use quorate_models::two_phase_commit::{self, model};
use quorate_system::framework::{Framework, RequestOrder};
use quorate_system::{Envelope, System, SystemState};

use super::atomic_commit::{
    each, facts, invariants, name, output, participants as participants_of, process_ids,
};
use super::environment::environment;
use super::fairness::{Per, fair, recoveries, timers};
use super::instance::Instance;
use super::spec::{self, Named, Spec};
use super::translator::Translator;
use super::value::{Fields, Value};

type Protocol = MutatedTwoPhaseCommit;

type Model = two_phase_commit::Model<Protocol>;

/// `TwoPhaseCommit.tla`.
pub struct TwoPhaseCommitSpec;

impl Spec for TwoPhaseCommitSpec {
    const NAME: &'static str = "TwoPhaseCommit";

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Begin", "one"),
        ("Prepare", "one"),
        ("CountYes", "patient"),
        ("Commit", "one"),
        ("CountNo", "one"),
        ("Abort", "patient"),
        ("Deadline", "one-buffered"),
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
        ("AbortWork", "one"),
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
        ("Receive", "live-one", "InDoubtDecides"),
        ("Deadline", "live-one", "InDoubtDecides"),
        // Two messages must be lost: the Commit, once it is received, and its acknowledgement.
        ("Resend", "live-one", "CommitForgotten"),
        ("AskAround", "live-one", "InDoubtDecides"),
        ("Flush", "live-one", "InDoubtDecides"),
        ("RecoverCoordinator", "live-one", "InDoubtDecides"),
        ("RecoverParticipant", "live-one", "InDoubtDecides"),
    ];

    type Model = Model;

    fn model(instance: &Instance) -> Model {
        let parameters = parameters(instance);
        model(&parameters, unmutated(&parameters)).model
    }

    fn render(instance: &Instance, state: &spec::State<Self>) -> BTreeMap<String, Value> {
        render(instance, state)
    }

    fn invariants() -> Vec<Named<Property<Model>>> {
        invariants()
    }

    fn claims(instance: &Instance) -> Vec<Named<Property<Model>>> {
        let names = [
            ("InDoubtDecides", IN_DOUBT_DECIDES),
            ("CommitForgotten", COMMIT_FORGOTTEN),
            ("NonBlocking", NON_BLOCKING),
            ("OneKnowsAllLearn", ONE_KNOWS_ALL_LEARN),
            ("EverybodyDecides", EVERYBODY_DECIDES),
            ("AllCommit", ALL_COMMIT),
        ];
        spec::named(names, liveness::claims(&parameters(instance)))
    }

    fn fairness() -> Vec<Named<Fairness<Model>>> {
        let weak = |name, selects| fair(name, timers(Strength::Weak, Per::Timer, selects));
        vec![
            fair("Receive", System::deliveries()),
            weak("Deadline", |it| matches!(it, Timer::Deadline(_))),
            weak("Resend", |it| matches!(it, Timer::Resend(_))),
            weak("AskAround", |it| matches!(it, Timer::Inquire(_))),
            fair("Flush", System::flushes()),
            fair("RecoverCoordinator", recoveries(|id| id == COORDINATOR)),
            fair("RecoverParticipant", recoveries(|id| id != COORDINATOR)),
        ]
    }
}

/// The same instance of the model.
fn parameters(instance: &Instance) -> Parameters {
    let parameters = Parameters {
        framework: Framework::System,
        participants: instance.count("Participants"),
        transactions: instance.number("TransactionsMax"),
        cooperative: instance.flag("Cooperative"),
        aborts: instance.flag("Aborts"),
        requests: RequestOrder::Orderly,
        symmetry: false,
        environment: environment(instance),
        ..Parameters::default()
    };
    instance.assert_valid(parameters.validate());
    parameters
}

fn render(instance: &Instance, state: &SystemState<Protocol, Clients>) -> BTreeMap<String, Value> {
    assert!(!state.view.name_reused, "the spec never reuses a name");
    let spec = Rendering { instance };
    // What a process that is down knows is what it knew before it first started.
    let mut coordinator = &Coordinator::default();
    let nothing = Participant::default();
    let mut participants = vec![&nothing; usize::from(instance.count("Participants"))];
    for (id, knows) in state.live() {
        match knows {
            State::Coordinator(knows) => coordinator = knows,
            State::Participant(knows) => participants[id.index() - 1] = knows,
        }
    }
    let progress = &coordinator.transactions;
    let statuses = (1..).map(ProcessId).zip(&participants);
    let statuses = statuses.map(|(id, participant)| spec.statuses(id, &participant.statuses));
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
        ("begins", u64::from(state.view.begins).into()),
        (
            "told",
            spec.each(&state.view.transactions, facts(&Told::default()), facts),
        ),
    ];
    spec.variables(instance, state, variables)
}

struct Rendering<'a> {
    instance: &'a Instance,
}

impl Rendering<'_> {
    fn each<T>(
        &self,
        known: &BTreeMap<TransactionId, T>,
        unknown: Value,
        value: impl Fn(&T) -> Value,
    ) -> Value {
        each(self.instance, known, unknown, value)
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

impl Translator<Protocol> for Rendering<'_> {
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

    fn message(&self, envelope: &Envelope<Message>) -> (&'static str, Fields) {
        let (kind, more) = match &envelope.message {
            Message::Prepare {
                peers,
                retired_below,
                ..
            } => {
                self.check_peers(envelope.to, peers);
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
        let transaction = ("transaction", name(envelope.message.transaction()));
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
