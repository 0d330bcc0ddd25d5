//! The key-value service, which submits client requests to a replicated log and returns the
//! results.

use std::sync::Arc;
use std::time::Duration;

use super::access::authorise;
use super::backups::Backups;
use super::compaction::{Compaction, entry_bytes};
use super::metrics::Metrics;
use super::space::Space;
use super::status::Observations;
use super::transfers::Transfers;
use super::waiting::{Purpose, Waiting, WaitingClient};
use super::{
    Answer, Command, KEY_MAX, KeyValueSettings, Map, Operation, Query, Refusal, Replica,
    ReplicatedLog, VALUE_MAX,
};
use crate::environment::Levels;
use crate::runtime::{Inspection, Service, draw};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::transport::{self, Caller, Outbox, Wire};
use crate::window::{ACCEPTED, Arrival, Window, count_shed};
use quorate::protocol::{ProcessId, ProcessSet, Protocol, RecordOf};
use quorate::replicated_log::{self as log, Output, Request, Term, Timer};
use quorate::timing::LogTimeouts;

/// A node's key-value service.
#[derive(Debug)]
pub struct KeyValue {
    me: ProcessId,
    settings: KeyValueSettings,
    pub(super) timeouts: LogTimeouts,
    pub(super) space: Space,
    /// The node's term, if it was the leader after the previous iteration of the event loop.
    leads: Option<Term>,
    waiting: Waiting,
    window: Window,
    compaction: Compaction,
    backups: Backups,
    transfers: Transfers,
    observations: Observations,
    metrics: Metrics,
}

impl KeyValue {
    /// Creates a service with no pending requests.
    pub fn new(me: ProcessId, settings: KeyValueSettings) -> Self {
        Self {
            me,
            compaction: Compaction::new(settings.snapshot_bytes),
            timeouts: LogTimeouts::from(&settings),
            space: Space::new(me, settings.election.saturating_mul(2)),
            settings,
            leads: None,
            waiting: Waiting::default(),
            window: Window::new(&ACCEPTED),
            backups: Backups::default(),
            transfers: Transfers::default(),
            observations: Observations::default(),
            metrics: Metrics::new(),
        }
    }

    /// Makes the service stop storing values while `disk` is nearly full:
    ///
    /// * A leader either transfers leadership, or refuses all writes except deletes.
    /// * A follower normally falls behind its leader.
    #[must_use]
    pub fn with_disk(mut self, disk: DiskSpace) -> Self {
        self.space.disk = disk;
        self
    }

    pub(super) fn settings(&self) -> &KeyValueSettings {
        &self.settings
    }

    /// Serves an operation. If `known` is given, the client has addresses only for those nodes, so
    /// the response names no other node.
    pub(super) fn serve(
        &mut self,
        state: &Replica<'_>,
        caller: Caller,
        operation: Operation,
        known: Option<ProcessSet>,
    ) {
        let arrival = Arrival::beside(self.waiting.count());
        let waiting = WaitingClient::new(caller, known, arrival, self.metrics.latency.clone());
        if !fits(&operation) {
            let (key_max, value_max) = (KEY_MAX as u64, VALUE_MAX as u64);
            return waiting.answer(Err(Refusal::TooLong { key_max, value_max }));
        }
        if matches!(&operation, Operation::Execute { command, .. } if command.stores_a_value())
            && let Some(refusal) = self.space.refusal(state)
        {
            return waiting.answer(Err(refusal));
        }
        if !self.window.has_room(self.waiting.count()) && self.adds_load(&operation) {
            count_shed();
            return waiting.answer(Err(Refusal::Full));
        }
        match operation {
            Operation::Open { client } => self.waiting.open(client, waiting),
            Operation::Execute { origin, command } => {
                (self.waiting).execute(origin, command, state.last, waiting);
            }
            Operation::Read(query) => self.waiting.read(query, waiting),
            // A linearizable read ensures that the backup includes all acknowledged writes.
            Operation::BeginBackup { backup } => {
                self.waiting.confirm(Purpose::Backup(backup), waiting)
            }
            Operation::CopyPart { backup, part } => waiting.answer(self.backups.part(backup, part)),
            Operation::Hashes => waiting.answer(Ok(Answer::Hashes(self.observations.hashes()))),
            Operation::Status => {
                let status = (self.observations).status(
                    self.me,
                    self.space.voters,
                    &self.settings,
                    &self.space.disk,
                    state,
                );
                waiting.answer(Ok(Answer::Status(status)));
            }
            Operation::TransferLeadership { to } => match state.leader {
                // This node is not the leader, so refuse at once. The protocol would refuse too,
                // but possibly only after a disk sync. During that sync, `after_turn` would see
                // that another node leads, and wrongly report that the transfer has succeeded.
                leader if leader != Some(self.me) => {
                    waiting.answer(Err(Refusal::NotLeader { leader }));
                }
                // The target is this node, which already leads. Confirm that with a quorum, because
                // the node may have been deposed without knowing it.
                leader if leader == to => self.waiting.confirm(Purpose::Leadership, waiting),
                // A transfer stops all writes, so do not start one that cannot succeed. While
                // one is under way, a refusal would wrongly tell its client that it has failed.
                _ if let Some(peer) = to.filter(|it| self.space.is_unreachable(*it))
                    && self.transfers.is_idle() =>
                {
                    tracing::warn!(
                        peer = peer.0,
                        "leadership transfer refused: no connection to its target"
                    );
                    waiting.answer(Err(Refusal::NotTransferred));
                }
                _ => self.transfers.request(to, state.epoch, waiting),
            },
        }
    }

    /// Whether the operation adds load, and should therefore be refused under overload.
    /// Administrative requests and retries of pending commands do not count.
    fn adds_load(&self, operation: &Operation) -> bool {
        match operation {
            Operation::Open { .. } | Operation::Read(_) => true,
            Operation::Execute { origin, .. } => !self.waiting.has(origin),
            Operation::Status
            | Operation::TransferLeadership { .. }
            | Operation::BeginBackup { .. }
            | Operation::CopyPart { .. }
            | Operation::Hashes => false,
        }
    }

    fn on_output(&mut self, output: Output<Map>) {
        let (waiting, result) = match output {
            Output::Opened { ticket, session } => (
                self.waiting.take_by_ticket(ticket),
                Ok(Answer::Opened(session)),
            ),
            Output::Replied { origin, reply } => (
                self.waiting.take_by_origin(origin),
                Ok(Answer::Replied(reply)),
            ),
            Output::Ended { origin } => (self.waiting.take_by_origin(origin), Err(Refusal::Ended)),
            Output::Answered { ticket, reply } => (
                self.waiting.take_by_ticket(ticket),
                Ok(Answer::Replied(reply)),
            ),
            Output::Refused { request, why } => return self.refuse(request, why),
            Output::Leads { term } => return tracing::info!(term, "became leader"),
            Output::Compacted { last } => {
                self.metrics.snapshots.increment(1);
                return tracing::info!(?last, "a snapshot has replaced the log");
            }
            Output::Malformed { last } => {
                return tracing::error!(?last, "the leader sent an invalid snapshot");
            }
            Output::Committed { last, .. } => return self.waiting.on_committed(last),
        };
        if let Some(waiting) = waiting {
            self.window.on_response(waiting.arrival, false);
            match waiting.purpose {
                Purpose::Reply => waiting.answer(result),
                Purpose::Backup(backup) => self.backups.on_confirmed(backup, waiting),
                Purpose::Leadership => waiting.answer(Ok(Answer::Leads(self.me))),
            }
        }
    }

    fn after_turn(&mut self, state: &Replica<'_>) {
        let (leads, leader) = (state.leadership.as_ref().map(|_| state.epoch), state.leader);
        if leads != self.leads {
            if self.leads.is_some() {
                // The next leader may still commit the pending commands, so their outcome is
                // unknown.
                self.waiting.refuse_all(&Refusal::Deposed { leader });
            }
            if let Some(term) = leads {
                self.transfers.on_election(term);
            }
            self.observations.on_leadership_change();
            self.leads = leads;
        }
        if let Some(leader) = leader.filter(|leader| *leader != self.me) {
            self.transfers.on_other_leader(leader);
        }
        if let Some(successor) = self.space.update(state) {
            self.transfers.hand_over(successor);
        }
        self.waiting.forget_past_commands(state.last);
        self.backups.update(state);
        self.observations.record_hash(state);
    }

    fn add_levels(&self, log: &impl ReplicatedLog, levels: &mut Levels) {
        let state = log.replica(self.me);
        levels.empty("waiting requests", self.waiting.count());
        levels.at_most("uncommitted entries", log.uncommitted(), 0);
        levels.empty("unwritten snapshots", state.taken.iter().len());
        let bytes = log.committed_bytes(state.compacted(), entry_bytes) as u64;
        let max = self.settings.snapshot_bytes.saturating_mul(2);
        levels.at_most("bytes behind the snapshot", bytes, max);
        let timeout = *log.timeouts(&self.timeouts, &Timer::Election).start();
        let [timeout, set] = [timeout, self.settings.election].map(|it| it.as_millis() as u64);
        levels.at_most("milliseconds of the election timeout", timeout, set);
        self.transfers.add_levels(levels);
        self.compaction.add_levels(levels);
        self.backups.add_levels(levels);
        self.space.add_levels(levels);
    }

    fn refuse(&mut self, request: Request<Map>, why: log::Refusal) {
        let refusal = match why {
            log::Refusal::NotLeader { leader } => Refusal::NotLeader { leader },
            log::Refusal::Full | log::Refusal::TooMuch { .. } | log::Refusal::Transferring => {
                Refusal::Full
            }
            log::Refusal::NotTransferred => Refusal::NotTransferred,
        };
        let refused: Vec<_> = match request {
            Request::Propose(proposals) => (proposals.iter())
                .filter_map(|proposal| self.waiting.take_by_proposal(proposal))
                .collect(),
            Request::Read(reads) => (reads.iter())
                .filter_map(|(ticket, _)| self.waiting.take_by_ticket(*ticket))
                .collect(),
            Request::TakeSnapshot | Request::Compact => Vec::new(),
            // Another transfer is under way, so let the client wait for its result.
            Request::Transfer(_) if why == log::Refusal::Transferring => Vec::new(),
            Request::Transfer(_) => self.transfers.on_failure(),
        };
        for waiting in refused {
            if refusal == Refusal::Full {
                count_shed();
            }
            waiting.answer(Err(refusal.clone()));
        }
    }
}

/// Whether the operation's keys and values are within `KEY_MAX` and `VALUE_MAX`.
fn fits(operation: &Operation) -> bool {
    let is_value =
        |value: &Option<bytes::Bytes>| value.as_ref().is_none_or(|value| value.len() <= VALUE_MAX);
    match operation {
        Operation::Execute { command, .. } => match command {
            Command::Put { key, value } => key.len() <= KEY_MAX && value.len() <= VALUE_MAX,
            Command::Delete { key } => key.len() <= KEY_MAX,
            Command::CompareAndSwap { key, expected, new } => {
                key.len() <= KEY_MAX && is_value(expected) && is_value(new)
            }
        },
        Operation::Read(Query::Get { key }) => key.len() <= KEY_MAX,
        // A bound may exceed `KEY_MAX` by one byte, because a client continues a range by appending
        // a zero byte to the last key.
        Operation::Read(Query::Range { from, to, .. }) => {
            to.iter().chain([from]).all(|key| key.len() <= KEY_MAX + 1)
        }
        Operation::Open { .. }
        | Operation::Status
        | Operation::TransferLeadership { .. }
        | Operation::BeginBackup { .. }
        | Operation::CopyPart { .. }
        | Operation::Hashes => true,
    }
}

/// The key-value service runs on Raft, on Multi-Paxos, and on any protocol that has the same
/// associated types as one of them.
impl<P> Service<P> for KeyValue
where
    P: Protocol<Timer = Timer, Request = Request<Map>>,
    P::State: ReplicatedLog<Message = P::Message, Durable = P::Durable, Output = P::Output>,
{
    type Request = transport::Request<Operation>;

    fn starts(&mut self, protocol: &P) {
        self.space.voters = (0..).map(ProcessId).take(protocol.processes()).collect();
    }

    fn wire(&self) -> Wire<P::Message> {
        let mut wire = <P::State as ReplicatedLog>::wire();
        wire.features.neighbours = Some(Arc::clone(&self.space.neighbours));
        wire
    }

    fn screen(&mut self, message: P::Message) -> Option<P::Message> {
        if self.space.is_ample() {
            return Some(message);
        }
        match <P::State as ReplicatedLog>::replication(&message) {
            Some((keep_alive, has_values)) if !self.space.admits(has_values) => Some(keep_alive),
            // While the node refuses values, drop commit notices too. A Raft follower rejects a
            // notice for entries that it lacks, and the rejection makes the leader resend the
            // values.
            None if <P::State as ReplicatedLog>::is_commit_notice(&message) => {
                self.space.admits(false).then_some(message)
            }
            _ => Some(message),
        }
    }

    fn ask(&mut self, state: &P::State, client: &Arc<Outbox>, request: Self::Request) {
        let mut operation = request.query;
        if let Some(caller) = authorise(Caller::new(client, request.number), &mut operation) {
            self.serve(&state.replica(self.me), caller, operation, None);
        }
    }

    fn arrived(&mut self, state: &P::State, from: ProcessId, message: &P::Message) {
        self.space.on_message(from);
        if let Some(has_forgotten) = state.has_forgotten(from, message) {
            self.observations.on_response(from, has_forgotten);
        }
    }

    fn may_wait(&self, message: &P::Message) -> bool {
        <P::State as ReplicatedLog>::is_commit_notice(message)
    }

    fn submit(&mut self, state: &P::State) -> Vec<Request<Map>> {
        if self.transfers.has_requests()
            && <P::State as ReplicatedLog>::wire()
                .without_additions
                .is_some()
        {
            let reports = self.space.neighbours.reports();
            self.transfers
                .avoid_older(&state.replica(self.me), self.me, reports);
        }
        (self.waiting.take_requests())
            .chain(self.compaction.take_request(state, self.me))
            .chain(self.transfers.take_requests())
            .collect()
    }

    fn tell(&mut self, output: P::Output) {
        self.on_output(common::<P::State>(output));
    }

    fn turned(&mut self, state: &P::State) {
        let replica = state.replica(self.me);
        self.after_turn(&replica);
        self.compaction.update(state, &replica, &self.space.disk);
        (self.metrics).update(
            <P::State as ReplicatedLog>::GAUGES,
            &replica,
            self.waiting.count(),
        );
    }

    fn prepare(&mut self, state: &P::State) -> Option<(RecordOf<P>, P::Durable)> {
        self.compaction.prepare(state)
    }

    fn prepared(&mut self) {
        self.compaction.on_prepared();
    }

    fn requests_shrink(&mut self, state: &P::State) -> bool {
        self.compaction.take_shrink(&state.replica(self.me))
    }

    fn disk_space(&self) -> DiskSpace {
        self.space.disk.clone()
    }

    fn is_ready(&self, state: &P::State) -> bool {
        state.replica(self.me).leader.is_some()
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<P>>, storage::Error> {
        <P::State as ReplicatedLog>::migrate(log)
    }

    fn leave(&mut self, state: &P::State) -> bool {
        let connected = self.space.neighbours.reports().connected;
        let is_alone = connected.both(self.space.voters).is_empty();
        self.transfers.leave(&state.replica(self.me), is_alone)
    }

    /// A leadership transfer takes three round trips, each shorter than an election timeout. The
    /// upper limit is below the ten seconds after which `quorate cluster` kills a node.
    fn leaves_within(&self) -> Duration {
        (self.settings.election.saturating_mul(3))
            .clamp(Duration::from_secs(1), Duration::from_secs(8))
    }

    fn inspect(&mut self, inspection: Inspection<'_, P>) {
        if let Inspection::Levels(state, levels) = inspection {
            self.add_levels(state, levels);
        }
    }

    fn duration(&mut self, timer: &Timer) -> Duration {
        draw(self.timeouts.of_server(true, timer))
    }

    fn duration_in(&mut self, state: &P::State, timer: &Timer) -> Duration {
        draw(state.timeouts(&self.timeouts, timer))
    }
}

fn common<L: ReplicatedLog>(output: L::Output) -> Output<Map> {
    output.into()
}
