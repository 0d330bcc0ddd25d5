//! Submits client requests to a replicated log, and returns the results.

use std::sync::Arc;
use std::time::Duration;

use super::access::authorise;
use super::compaction::{Compaction, entry_bytes};
use super::metrics::Metrics;
use super::reads::{Lane, Read, Reads};
use super::space::Space;
use super::status::status;
use super::transfers::Transfers;
use super::waiting::{Waiting, WaitingClient, refusal_if_unsent};
use super::{
    Answer, Extras, KeyValueSettings, Log, Machine, NewView, Operation, OperationOf, PageRequest,
    Refusal, View,
};
use crate::environment::{Levels, now};
use crate::runtime::{Inspection, Service, draw};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::tls::Principal;
use crate::transport::{self, Caller, Outbox, Unusable, Wire};
use crate::window::{ACCEPTED, Arrival, Window, count_shed};
use quorate::protocol::{ProcessId, ProcessSet, Protocol, RecordOf, ValueChecks};
use quorate::replicated_log::{self as log, Origin, Output, Request, Term, Timer};
use quorate::timing::LogTimeouts;

/// A node's service for the machine `M`, on either log.
#[derive(Debug)]
pub struct LogService<M: Machine> {
    me: ProcessId,
    settings: KeyValueSettings,
    pub(super) timeouts: LogTimeouts,
    pub(super) space: Space,
    /// The node's term, if it was the leader after the previous iteration of the event loop.
    leads: Option<Term>,
    waiting: Waiting<M>,
    reads: Reads<M::Query>,
    window: Window,
    compaction: Compaction,
    extras: M::Extras,
    transfers: Transfers,
    metrics: Metrics,
}

impl<M: Machine> LogService<M> {
    /// Creates a service with no pending requests.
    pub fn new(me: ProcessId, settings: KeyValueSettings) -> Self
    where
        M::Extras: Default,
    {
        Self::with_extras(me, settings, M::Extras::default())
    }

    pub(super) fn with_extras(
        me: ProcessId,
        settings: KeyValueSettings,
        extras: M::Extras,
    ) -> Self {
        Self {
            me,
            compaction: Compaction::new(settings.snapshot_bytes, M::IS_USERS),
            timeouts: LogTimeouts::from(&settings),
            space: Space::new(me, settings.election.saturating_mul(2)),
            settings,
            leads: None,
            waiting: Waiting::default(),
            reads: Reads::default(),
            window: Window::new(&ACCEPTED),
            extras,
            transfers: Transfers::default(),
            metrics: Metrics::new(),
        }
    }

    /// Makes the service stop storing values while `disk` is nearly full. A leader then transfers
    /// leadership or refuses such writes, and a follower normally falls behind its leader.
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
        state: &View<'_, M>,
        caller: Caller,
        operation: OperationOf<M::Values>,
        known: Option<ProcessSet>,
    ) {
        let arrival = Arrival::beside(self.pending());
        let if_unsent = refusal_if_unsent(&operation, self.me);
        let latency = self.metrics.latency.clone();
        let waiting = WaitingClient::new(caller, known, if_unsent, arrival, latency);
        match operation {
            Operation::Open { client } => {
                if self.window.has_room(self.pending()) {
                    self.waiting.open(client, waiting);
                } else {
                    shed(&waiting);
                }
            }
            Operation::Execute { origin, command } => match M::accept_command(command) {
                Ok(command) => self.execute(state, origin, command, waiting),
                Err(response) => waiting.respond(response),
            },
            Operation::Read(query) => match M::accept_query(&query) {
                Ok(()) if M::is_range(&query) => {
                    self.read(Lane::Ranges, Read::Query(query), waiting)
                }
                Ok(()) => self.read(Lane::Queries, Read::Query(query), waiting),
                Err(response) => waiting.respond(response),
            },
            Operation::BeginRange { range, query } => match M::accept_query(&query) {
                Ok(()) => {
                    let view = NewView::Range { range, query };
                    self.read(Lane::Ranges, Read::NewView(Box::new(view)), waiting);
                }
                Err(response) => waiting.respond(response),
            },
            Operation::BeginBackup { backup } => {
                let view = NewView::Backup { backup };
                self.read(Lane::Backups, Read::NewView(Box::new(view)), waiting);
            }
            Operation::ContinueRange {
                range,
                index,
                query,
            } => match M::accept_query(&query) {
                Ok(()) => {
                    let page = PageRequest::Range {
                        range,
                        index,
                        query,
                    };
                    self.read(Lane::Pages, Read::Page(Box::new(page)), waiting);
                }
                Err(response) => waiting.respond(response),
            },
            Operation::CopyPart { backup, part } => {
                let page = PageRequest::Backup { backup, part };
                self.read(Lane::Backups, Read::Page(Box::new(page)), waiting);
            }
            Operation::ReleaseView(view) => self.extras.release_view(view, &waiting),
            Operation::Hashes => self.extras.hashes(&waiting),
            Operation::Status => {
                let Space { voters, disk, .. } = &self.space;
                waiting.report(status(self.me, *voters, &self.settings, disk, state));
            }
            Operation::TransferLeadership { to } => self.transfer(state, to, waiting),
            Operation::Versioned(never) => match never {},
        }
    }

    /// The number of requests in the window.
    fn pending(&self) -> usize {
        self.waiting.count() + self.reads.count(Lane::Queries)
    }

    /// The number of accepted requests that have had no response yet.
    fn unanswered(&self) -> usize {
        let reads: usize = Lane::ALL.iter().map(|lane| self.reads.count(*lane)).sum();
        self.waiting.count() + reads
    }

    /// Queues a read, unless its lane is overloaded.
    fn read(&mut self, lane: Lane, read: Read<M::Query>, waiting: WaitingClient) {
        let has_room = match lane {
            Lane::Queries => self.window.has_room(self.pending()),
            Lane::Ranges | Lane::Pages | Lane::Backups => !self.reads.is_full(lane),
        };
        if has_room {
            self.reads.push(lane, read, waiting);
        } else {
            shed(&waiting);
        }
    }

    fn execute(
        &mut self,
        state: &View<'_, M>,
        origin: Origin,
        command: M::Command,
        waiting: WaitingClient,
    ) {
        if M::stores_a_value(&command)
            && let Some(refusal) = self.space.refusal(state, self.transfers.has_requests())
        {
            return waiting.refuse(refusal);
        }
        // The retry of a pending command adds no load.
        if !self.window.has_room(self.pending()) && !self.waiting.has(&origin) {
            return shed(&waiting);
        }
        self.waiting.execute(origin, command, state.last, waiting);
    }

    fn transfer(&mut self, state: &View<'_, M>, to: Option<ProcessId>, waiting: WaitingClient) {
        match state.leader {
            // This node is not the leader, so refuse at once. The protocol would refuse too,
            // but possibly only after a disk sync. During that sync, `after_turn` would see
            // that another node leads, and wrongly report that the transfer has succeeded.
            leader if leader != Some(self.me) => {
                waiting.refuse(Refusal::NotLeader { leader });
            }
            // The target is this node, which already leads. Confirm that with a quorum, because
            // the node may have been deposed without knowing it.
            leader if leader == to => self.reads.push(Lane::Queries, Read::Leadership, waiting),
            // A transfer stops all writes, so do not start one that cannot succeed. While
            // one is under way, a refusal would wrongly tell its client that it has failed.
            _ if let Some(peer) = to.filter(|it| self.space.is_unreachable(*it))
                && self.transfers.is_idle() =>
            {
                let unreachable = self.space.neighbours.reports().unreachable;
                let why = if unreachable.iter().any(|it| it == peer) {
                    "no connection to its target"
                } else {
                    "its target does not respond"
                };
                tracing::warn!(peer = peer.0, "leadership transfer refused: {why}");
                waiting.refuse(Refusal::NotTransferred);
            }
            _ => self.transfers.request(to, state.epoch, waiting),
        }
    }

    fn on_output(&mut self, output: Output<M>) {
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
            Output::Answered { ticket, .. } => return self.reads.on_confirmed(ticket),
            Output::Refused { request, why } => return self.refuse(request, why),
            Output::Leads { term } => return tracing::info!(term, "became leader"),
            Output::Compacted { last } => {
                self.metrics.snapshots.increment(1);
                return tracing::info!(?last, "a snapshot has replaced the log");
            }
            Output::Malformed { last } => {
                return tracing::error!(?last, "the leader sent an invalid snapshot");
            }
            // The runtime stops the node.
            Output::Alarm(_) => return,
            Output::Committed { last, .. } => return self.waiting.on_committed(last),
        };
        if let Some(waiting) = waiting {
            self.window.on_response(waiting.arrival, false);
            waiting.respond(result);
        }
    }

    /// Serves as many of a lane's reads as one iteration of the event loop may.
    fn serve_reads(&mut self, lane: Lane, state: &View<'_, M>) {
        if !self.reads.has_ready(lane) {
            return;
        }
        let (mut served, since) = (0, now());
        while let Some(reader) = self.reads.next(lane, served, since) {
            let client = reader.client;
            if !client.is_connected() {
                continue;
            }
            served += 1;
            match reader.read {
                Read::Query(query) => {
                    client.answer(Answer::Replied(state.applied.machine.query(&query)));
                }
                Read::NewView(view) => self.extras.begin_view(*view, &client, state),
                Read::Page(request) => self.extras.send_page(*request, &client),
                Read::Leadership => client.name_leader(self.me),
            }
            if lane == Lane::Queries {
                self.window.on_response(client.arrival, false);
            }
        }
    }

    fn after_turn(&mut self, state: &View<'_, M>) {
        let (leads, leader) = (state.leadership.as_ref().map(|_| state.epoch), state.leader);
        if leads != self.leads {
            if self.leads.is_some() {
                // The next leader may still commit the pending commands, so their outcome is
                // unknown.
                self.waiting.refuse_all(&Refusal::Deposed { leader });
                for client in self.reads.take_unconfirmed() {
                    client.refuse(Refusal::Deposed { leader });
                }
            }
            if let Some(term) = leads {
                self.transfers.on_election(term);
            }
            self.leads = leads;
        }
        if let Some(leader) = leader.filter(|leader| *leader != self.me) {
            self.transfers.on_other_leader(leader);
        }
        if let Some(successor) = self.space.update(state) {
            self.transfers.hand_over(successor);
        }
        self.waiting.forget_past_commands(state.last);
        self.extras.turned(state);
        for lane in Lane::ALL {
            self.serve_reads(lane, state);
        }
    }

    pub(super) fn add_levels(&self, log: &impl Log<M>, levels: &mut Levels) {
        let state = log.view(self.me);
        levels.empty("waiting requests", self.unanswered());
        levels.at_most("uncommitted entries", log.uncommitted(), 0);
        levels.empty("unwritten snapshots", state.taken.iter().len());
        let bytes = log.committed_bytes(state.compacted(), entry_bytes::<M>) as u64;
        let max = self.settings.snapshot_bytes.saturating_mul(2);
        levels.at_most("bytes behind the snapshot", bytes, max);
        let timeout = *log.timeouts(&self.timeouts, &Timer::Election).start();
        let [timeout, set] = [timeout, self.settings.election].map(|it| it.as_millis() as u64);
        levels.at_most("milliseconds of the election timeout", timeout, set);
        self.transfers.add_levels(levels);
        self.compaction.add_levels(levels);
        self.extras.add_levels(levels);
        self.space.add_levels(levels);
    }

    fn refuse(&mut self, request: Request<M>, why: log::Refusal) {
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
                .flat_map(|(ticket, _)| self.reads.take_refused(*ticket))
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
            waiting.refuse(refusal.clone());
        }
    }
}

/// Refuses a request because the node is overloaded.
fn shed(waiting: &WaitingClient) {
    count_shed();
    waiting.refuse(Refusal::Full);
}

/// The service of a cluster with fixed members.
#[deny(clippy::missing_trait_methods)]
impl<M, P> Service<P> for LogService<M>
where
    M: Machine,
    P: Protocol<Timer = Timer, Request = Request<M>, Output: Into<Output<M>>>,
    P::State: Log<M, Message = P::Message, Durable = P::Durable>,
{
    type Request = transport::Request<OperationOf<M::Values>>;

    fn starts(&mut self, protocol: &P) {
        self.space.voters = (0..).map(ProcessId).take(protocol.processes()).collect();
    }

    fn value_checks(&self) -> Option<ValueChecks<P>> {
        None
    }

    fn may_wait(&self, message: &P::Message) -> bool {
        P::State::is_commit_notice(message)
    }

    fn tell(&mut self, output: P::Output) {
        self.on_output(output.into());
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<RecordOf<P>>, storage::Error> {
        P::State::migrate(log)
    }

    fn inspect(&mut self, inspection: Inspection<'_, P>) {
        if let Inspection::Levels(log, levels) = inspection {
            self.add_levels(log, levels);
        }
    }

    fn wire(&self) -> Wire<P::Message> {
        let mut wire = P::State::wire();
        wire.features.neighbours = Some(Arc::clone(&self.space.neighbours));
        wire.features.application = self.extras.schema();
        wire.features.has_views = !M::IS_USERS;
        if M::IS_USERS {
            let unusable = Unusable::default();
            unusable.set_election_timeout(self.settings.election);
            wire.features.unusable = Some(Arc::new(unusable));
        }
        wire
    }

    fn screen(&mut self, message: P::Message) -> Option<P::Message> {
        if self.space.is_ample() {
            return Some(message);
        }
        match P::State::replication(&message) {
            Some((keep_alive, has_values)) if !self.space.admits(has_values) => Some(keep_alive),
            // While the node refuses values, drop commit notices too. A Raft follower rejects a
            // notice for entries that it lacks, and the rejection makes the leader resend the
            // values.
            None if P::State::is_commit_notice(&message) => {
                self.space.admits(false).then_some(message)
            }
            _ => Some(message),
        }
    }

    fn ask(&mut self, log: &P::State, client: &Arc<Outbox>, request: Self::Request) {
        let (caller, mut operation) = (Caller::new(client, request.number), request.query);
        let authorised = match caller.principal() {
            Some(Principal::Node(node))
                if M::IS_USERS && node.index() < self.space.voters.len() =>
            {
                Some(caller)
            }
            _ => authorise(caller, &mut operation),
        };
        if let Some(caller) = authorised {
            self.serve(&log.view(self.me), caller, operation, None);
        }
    }

    fn arrived(&mut self, _: &P::State, from: ProcessId, _: &P::Message) {
        self.space.on_message(from);
    }

    fn submit(&mut self, log: &P::State) -> Vec<Request<M>> {
        let confirmation = self.reads.submit().map(|ticket| (ticket, M::empty_query()));
        (self.waiting.take_request().into_iter())
            .chain(confirmation.map(|read| Request::Read(vec![read])))
            .chain(self.compaction.take_request(log, self.me))
            .chain(self.transfers.take_requests())
            .collect()
    }

    fn was_busy(&mut self, time: Duration) {
        self.extras.was_busy(time);
    }

    fn has_work(&self) -> bool {
        Lane::ALL.iter().any(|lane| self.reads.has_ready(*lane))
    }

    fn turned(&mut self, log: &P::State) {
        let view = log.view(self.me);
        self.after_turn(&view);
        self.compaction.update(log, &view, &self.space.disk);
        self.metrics
            .update(P::State::GAUGES, &view, self.unanswered());
    }

    fn prepare(&mut self, log: &P::State) -> Option<(RecordOf<P>, P::Durable)> {
        self.compaction.prepare(log)
    }

    fn prepared(&mut self) {
        self.compaction.on_prepared();
    }

    fn requests_shrink(&mut self, log: &P::State) -> bool {
        self.compaction.take_shrink(&log.view(self.me))
    }

    fn disk_space(&self) -> DiskSpace {
        self.space.disk.clone()
    }

    fn is_ready(&self, log: &P::State) -> bool {
        log.view(self.me).leader.is_some()
    }

    fn leave(&mut self, log: &P::State) -> bool {
        let connected = self.space.neighbours.reports().connected;
        let is_alone = connected.both(self.space.voters).is_empty();
        self.transfers.leave(&log.view(self.me), is_alone)
    }

    /// A leadership transfer takes three round trips, each shorter than an election timeout. The
    /// upper limit is below the ten seconds after which `quorate cluster` kills a node.
    fn leaves_within(&self) -> Duration {
        (self.settings.election.saturating_mul(3))
            .clamp(Duration::from_secs(1), Duration::from_secs(8))
    }

    fn duration(&mut self, log: &P::State, timer: &Timer) -> Duration {
        draw(log.timeouts(&self.timeouts, timer))
    }
}
