//! The ledger's service and its client protocol.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use metrics::{Gauge, gauge};
use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::pending::PendingRequests;
use crate::runtime::{Inspection, Service, draw};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::tls::ClientRole;
use crate::transport::{self, Caller, Outbox, Wire};
use quorate::atomic_commit::{Decision, TransactionId};
use quorate::ledger::{
    Amount, AtomicCommit, Change, Ledger, Message, Obstacle, Output, Request, Role, State, Timer,
    shard_of,
};
use quorate::protocol::{Protocol, RecordOf, ValueChecks};
use quorate::timing::{CommitTimeouts, Timeouts};
use quorate::{three_phase_commit, two_phase_commit};

/// The maximum size of an account's name, in bytes.
pub const ACCOUNT_MAX: usize = 1 << 10;
/// The maximum number of changes in one transfer.
pub const CHANGES_MAX: usize = 1 << 10;

/// A client request.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Operation {
    /// Requests the coordinator to apply these changes atomically. Answered by
    /// [`Answer::Finished`].
    Transfer(#[serde(deserialize_with = "first_changes")] Vec<Change>),
    /// Requests an account's balance from its shard. Answered by [`Answer::Balance`].
    Balance(String),
    /// Requests the node's status. Answered by [`Answer::Status`].
    Status,
}

/// Decodes a list of changes, but keeps at most `CHANGES_MAX + 1`, which is enough to detect that
/// the list is too long. This bounds memory use: 2 bytes on the wire can decode to a 32-byte
/// change.
fn first_changes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Change>, D::Error> {
    struct Changes;

    impl<'de> Visitor<'de> for Changes {
        type Value = Vec<Change>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "changes")
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<Change>, A::Error> {
            let mut changes = Vec::new();
            while let Some(change) = list.next_element()? {
                changes.truncate(CHANGES_MAX);
                changes.push(change);
            }
            Ok(changes)
        }
    }

    deserializer.deserialize_seq(Changes)
}

/// A node's answer to a client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    /// The outcome of a transfer.
    Finished {
        /// Whether the transfer committed or aborted.
        decision: Decision,
        /// The reason for an abort, if it is known.
        obstacle: Option<Obstacle>,
    },
    /// The account's balance, or the reason why it is unavailable.
    Balance(Result<Amount, Obstacle>),
    /// The node's status.
    Status(Status),
    /// An account's name or the list of changes is too long. The request has no effect.
    TooLong,
    /// The node is overloaded. The request has no effect.
    Full,
    /// The coordinator's disk is nearly full. The transfer has no effect.
    DiskNearlyFull,
}

/// The status of a node.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// The number of unfinished transfers at a coordinator, or of undecided transactions at a
    /// shard.
    pub under_way: u64,
    /// The number of transactions for which the commit protocol still holds state. Three-phase
    /// commit keeps finished transactions too. It forgets only those abandoned before voting.
    pub remembered: u64,
    /// The number of accounts at a shard.
    pub accounts: u64,
    /// The prepared transactions whose outcome the shard does not know, with their changes.
    pub in_doubt: Vec<(TransactionId, Vec<Change>)>,
    /// Whether the node's disk is nearly full. If so, a coordinator refuses new transfers.
    pub is_disk_low: bool,
}

/// The timeouts of a node.
#[derive(Clone, Debug)]
pub struct LedgerSettings {
    /// The time allowed for each of two phases: executing a transaction at the shards, and
    /// collecting their votes. A two-phase commit coordinator allows twice this time for each.
    pub deadline: Duration,
    /// The interval between retransmissions.
    pub resend: Duration,
    /// The failure detector's timeout, for three-phase commit only. Every running, reachable node
    /// must respond within it, or atomicity can be violated.
    pub suspect: Duration,
}

impl Default for LedgerSettings {
    fn default() -> Self {
        let CommitTimeouts {
            deadline,
            resend,
            suspect,
            ..
        } = CommitTimeouts::default();
        Self {
            deadline,
            resend,
            suspect,
        }
    }
}

impl From<&LedgerSettings> for CommitTimeouts {
    fn from(settings: &LedgerSettings) -> Self {
        let mut timeouts = Self::default();
        (timeouts.deadline, timeouts.resend) = (settings.deadline, settings.resend);
        timeouts.suspect = settings.suspect;
        timeouts
    }
}

/// An atomic commit protocol, with the name and timer durations that a node needs to run it.
pub trait Timed: AtomicCommit {
    /// The protocol name that the ledger's nodes and clients exchange in handshakes.
    const NAME: &'static str;

    /// How long a timer runs.
    fn duration(timer: &Self::Timer, settings: &LedgerSettings) -> Duration;

    /// The number of transactions for which a process still holds state.
    fn remembered(state: &Self::State) -> usize;
}

impl<R: two_phase_commit::Rules> Timed for two_phase_commit::TwoPhaseCommit<R> {
    const NAME: &'static str = "two-phase commit ledger";

    fn duration(timer: &two_phase_commit::Timer, settings: &LedgerSettings) -> Duration {
        draw(CommitTimeouts::from(settings).range(&(), timer))
    }

    fn remembered(state: &two_phase_commit::State) -> usize {
        match state {
            two_phase_commit::State::Coordinator(coordinator) => coordinator.transactions.len(),
            two_phase_commit::State::Participant(participant) => participant.statuses.len(),
        }
    }
}

impl<R: three_phase_commit::Rules> Timed for three_phase_commit::ThreePhaseCommit<R> {
    const NAME: &'static str = "three-phase commit ledger";

    fn duration(timer: &three_phase_commit::Timer, settings: &LedgerSettings) -> Duration {
        draw(CommitTimeouts::from(settings).range(&(), timer))
    }

    fn remembered(state: &three_phase_commit::State) -> usize {
        state.transactions.len()
    }
}

/// A node's ledger service.
#[derive(Debug)]
pub struct Accounts {
    settings: LedgerSettings,
    /// The pending requests. Each has a placeholder ticket until `submit` assigns the real one.
    pending: PendingRequests<Request>,
    shards: u16,
    in_doubt: Gauge,
    remembered: Gauge,
}

impl Accounts {
    /// Creates a service with no pending requests.
    pub fn new(settings: LedgerSettings) -> Self {
        Self {
            settings,
            shards: 1,
            pending: PendingRequests::new(),
            in_doubt: gauge!("quorate_transactions_in_doubt"),
            remembered: gauge!("quorate_transactions_remembered"),
        }
    }

    /// Makes the service refuse transfers while `disk` is nearly full.
    #[must_use]
    pub fn with_disk(mut self, disk: DiskSpace) -> Self {
        self.pending.disk = disk;
        self
    }

    /// Returns the id of the operation's queue (*lane*). The id is a bit set of the shards that a
    /// transfer involves, so a failed shard does not delay transfers between other shards.
    fn lane(&self, operation: &Operation) -> u64 {
        let Operation::Transfer(changes) = operation else {
            return 0;
        };
        let shards = changes
            .iter()
            .map(|change| shard_of(&change.account, self.shards));
        shards.fold(0, |set, shard| set | 1 << (shard.0 % 64))
    }
}

fn status<P: Timed>(state: &State<P::State>, is_disk_low: bool) -> Status {
    let remembered = P::remembered(&state.commitment) as u64;
    match &state.role {
        Role::Coordinator(coordinator) => Status {
            under_way: coordinator.transfers.len() as u64,
            remembered,
            is_disk_low,
            ..Status::default()
        },
        Role::Shard(shard) => Status {
            is_disk_low,
            remembered,
            under_way: shard.work.len() as u64,
            accounts: shard.balances.len() as u64,
            in_doubt: shard
                .in_doubt()
                .map(|(transaction, changes)| (transaction, changes.to_vec()))
                .collect(),
        },
    }
}

impl<P: Timed> Service<Ledger<P>> for Accounts {
    type Request = transport::Request<Operation>;

    fn starts(&mut self, protocol: &Ledger<P>) {
        self.shards = u16::try_from(protocol.processes() - 1).unwrap_or(u16::MAX);
    }

    fn ask(&mut self, state: &State<P::State>, client: &Arc<Outbox>, request: Self::Request) {
        let role = match request.query {
            Operation::Transfer(_) => ClientRole::Write,
            Operation::Balance(_) | Operation::Status => ClientRole::Read,
        };
        let Some(caller) = Caller::new(client, request.number).require(role) else {
            return;
        };
        let fits = |account: &String| account.len() <= ACCOUNT_MAX;
        let (ticket, lane) = (0, self.lane(&request.query));
        let is_transfer = matches!(request.query, Operation::Transfer(_));
        let request = match request.query {
            Operation::Status => {
                let status = status::<P>(state, self.pending.disk.is_low());
                return caller.answer(Answer::Status(status));
            }
            _ if self.pending.refuses(lane, is_transfer) => return caller.answer(Answer::Full),
            Operation::Transfer(_) if self.pending.disk.is_low() => {
                return caller.answer(Answer::DiskNearlyFull);
            }
            Operation::Balance(account) if fits(&account) => Request::Balance { ticket, account },
            Operation::Transfer(changes)
                if changes.len() <= CHANGES_MAX
                    && changes.iter().all(|change| fits(&change.account)) =>
            {
                Request::Transfer { ticket, changes }
            }
            Operation::Balance(_) | Operation::Transfer(_) => {
                return caller.answer(Answer::TooLong);
            }
        };
        let bytes = match &request {
            Request::Balance { account, .. } => account.len(),
            Request::Transfer { changes, .. } => {
                let accounts = changes.iter().map(|change| change.account.len());
                size_of_val(&changes[..]) + accounts.sum::<usize>()
            }
        };
        self.pending.accept(lane, caller, bytes, request);
    }

    fn value_checks(&self) -> Option<ValueChecks<Ledger<P>>> {
        None
    }

    fn wire(&self) -> Wire<Message<P::Message>> {
        Wire::without_repeats()
    }

    /// Drops `Work` messages, which start new transactions, while the disk is critically full. The
    /// shard still finishes the transactions that it has begun.
    fn screen(&mut self, message: Message<P::Message>) -> Option<Message<P::Message>> {
        let is_work = matches!(message, Message::Work { .. });
        (!is_work || !self.pending.disk.is_exhausted()).then_some(message)
    }

    fn submit(&mut self, _: &State<P::State>) -> Vec<Request> {
        // Tickets are random, so that they differ from those used before a crash.
        let started = self.pending.start(|| fastrand::u64(..), &Answer::Full);
        let with_ticket = |(ticket, request)| match request {
            Request::Balance { account, .. } => Request::Balance { ticket, account },
            Request::Transfer { changes, .. } => Request::Transfer { ticket, changes },
        };
        started.into_iter().map(with_ticket).collect()
    }

    fn tell(&mut self, output: Output) {
        match output {
            Output::Finished {
                ticket,
                decision,
                obstacle,
                ..
            } => {
                let answer = Answer::Finished { decision, obstacle };
                self.pending.answer(ticket, answer);
            }
            Output::Balance { ticket, balance } => {
                self.pending.answer(ticket, Answer::Balance(balance));
            }
            Output::Prepared(transaction) => tracing::debug!(%transaction, "prepared"),
            Output::Decided(transaction, decision) => {
                tracing::debug!(%transaction, ?decision, "decided");
            }
        }
    }

    /// Decodes the log without conversion, because the records are unchanged since version 1.
    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<Ledger<P>>>, storage::Error> {
        log.decode()
    }

    fn disk_space(&self) -> DiskSpace {
        self.pending.disk.clone()
    }

    fn leave(&mut self, _: &State<P::State>) -> bool {
        true
    }

    fn turned(&mut self, state: &State<P::State>) {
        let in_doubt = match &state.role {
            Role::Coordinator(_) => 0,
            Role::Shard(shard) => shard.in_doubt().count(),
        };
        self.in_doubt.set(in_doubt as f64);
        let remembered = P::remembered(&state.commitment);
        self.remembered.set(remembered as f64);
        self.pending.count();
    }

    fn inspect(&mut self, inspection: Inspection<'_, Ledger<P>>) {
        if let Inspection::Levels(state, levels) = inspection {
            self.pending.add_levels(levels);
            let unfinished = status::<P>(state, false).under_way;
            levels.at_most("unfinished transactions", unfinished, 0);
        }
    }

    fn duration(&mut self, state: &State<P::State>, timer: &Timer<P::Timer>) -> Duration {
        let of_commit = |timer: &P::Timer| {
            let duration = P::duration(timer, &self.settings);
            duration..=duration
        };
        let timeouts = CommitTimeouts::from(&self.settings);
        draw(timeouts.of_ledger(Some(&state.role), timer, of_commit))
    }
}
