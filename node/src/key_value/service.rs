//! What a node offers to clients: it collects what they ask, and answers.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::num::NonZeroU16;
use std::sync::Arc;
use std::time::{Duration, Instant};

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

use super::access::authorise;
use super::backup::BackupSource;
use super::forwarding::naming_only;
use super::reclaim::Reclaim;
use super::{
    Answer, Command, KEY_MAX, Map, Operation, Query, Refusal, Role, Status, VALUE_MAX, migration,
};
use crate::cleaner::drop_in_background;
use crate::runtime::Service;
use crate::storage::{self, DiskSpace, Version1Log};
use crate::transport::{self, Caller, Outbox};
use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use quorate::raft::{
    self, Durable, Entry, Extensions, Index, Message, Origin, Output, Proposal, Record, Request,
    Role as RaftRole, State, StateMachine, Term, Ticket, Timer,
};

/// How a node times, and when it compacts.
#[derive(Clone, Debug)]
pub struct KeyValueSettings {
    /// How often a leader says that it leads.
    pub heartbeat: Duration,
    /// How long a follower waits at least until it campaigns, and at most half as long again, by chance. A new leader needs a majority that
    /// has waited.
    pub election: Duration,
    /// Bytes of committed entries after which a snapshot takes their place; or, by chance, up to half as many more: while a
    /// node takes one, others serve.
    pub snapshot_bytes: u64,
}

impl Default for KeyValueSettings {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(50),
            election: Duration::from_millis(300),
            snapshot_bytes: 64 << 20,
        }
    }
}

impl KeyValueSettings {
    /// The extensions of Raft that keep a leader in office as long as a quorum hears it, and no longer.
    pub fn extensions(&self) -> Extensions {
        // Longer than any election timeout: a leader that is heard late is still heard.
        let election = 2 * self.election.as_nanos();
        let heartbeats = election.div_ceil(self.heartbeat.as_nanos().max(1));
        let heartbeats = u16::try_from(heartbeats).ok().and_then(NonZeroU16::new);
        Extensions::all(heartbeats.unwrap_or(NonZeroU16::MAX))
    }

    fn compact_after(&self) -> u64 {
        let more = fastrand::u64(..=self.snapshot_bytes / 2);
        self.snapshot_bytes.saturating_add(more)
    }
}

/// The number of rejections in a row after which a follower's disk is taken for an older copy. A single rejection may have come late, by a
/// connection that has broken since.
const REJECTIONS: u32 = 3;

/// The number of turns whose hashes a node remembers.
const HASHES_MAX: usize = 1 << 10;

/// The reason why a client waits for the server's output.
#[derive(Clone, Copy, Debug)]
enum Purpose {
    /// The output is the answer.
    Reply,
    /// The backup with this number begins after a linearizable read.
    Backup(u64),
    /// A linearizable read confirms that this node is still the leader.
    Leadership,
}

/// A client that waits.
#[derive(Clone, Debug)]
struct WaitingClient {
    caller: Caller,
    /// The nodes that the response may name. `None` allows all.
    known: Option<ProcessSet>,
    purpose: Purpose,
    since: Instant,
    latency: Histogram,
}

impl WaitingClient {
    fn answer(&self, result: Result<Answer, Refusal>) {
        self.latency.record(self.since.elapsed());
        self.caller.answer(match self.known {
            Some(known) => naming_only(known, result),
            None => result,
        });
    }
}

/// The service of a node.
#[derive(Debug)]
pub struct KeyValue {
    me: ProcessId,
    settings: KeyValueSettings,
    proposals: Vec<Proposal<Command>>,
    reads: Vec<(Ticket, Query)>,
    /// The clients that wait for a session or a read, by the ticket of their request.
    by_ticket: HashMap<Ticket, WaitingClient>,
    /// The clients that wait for a command, by its session and number, each with the index that the command was proposed for.
    by_origin: HashMap<Origin, (WaitingClient, Index)>,
    /// The index up to which the server has reported entries as committed, and has replied to their commands.
    replied: Index,
    /// The term in which it leads, as far as clients wait for it.
    leads: Option<Term>,
    /// The number of times in a row that each follower has rejected entries which it had acknowledged to this leader.
    rejections: BTreeMap<ProcessId, u32>,
    uncompacted: Uncompacted,
    /// The size of those entries, in bytes, at which the next snapshot is requested.
    compact_after: u64,
    compaction: Compaction,
    /// A share of the log that is compacted in this turn, with its tail, so that the step frees little. Another thread frees the rest.
    compacted: Option<raft::Log<Command>>,
    /// The targets of requested leadership transfers that were not submitted yet.
    transfers: Vec<Option<ProcessId>>,
    /// The clients that wait for the end of a leadership transfer.
    by_transfer: Vec<WaitingClient>,
    departure: Departure,
    disk: DiskSpace,
    reclaim: Reclaim,
    /// The clients whose backup begins in this turn.
    begun_backups: Vec<(u64, WaitingClient)>,
    backup: Option<BackupSource>,
    /// The hash of the map after each of the latest turns in which it has changed, by the index of the last applied entry.
    hashes: VecDeque<(Index, u64)>,
    metrics: Metrics,
}

/// The committed entries that no snapshot covers. Each counts at least as its size in memory, however little it changes in the map.
#[derive(Debug, Default)]
struct Uncompacted {
    after: Index,
    through: Index,
    bytes: u64,
}

impl Uncompacted {
    /// Counts the entries that were committed since the last call.
    fn update(&mut self, state: &State<Map>) {
        let taken = state.taken.as_ref();
        let after = taken.map_or(state.log.before(), |taken| taken.last).index;
        if after != self.after {
            (self.after, self.through, self.bytes) = (after, after, 0);
        }
        if self.through < state.commit {
            let size = |entry: &Entry<Command>| match entry {
                Entry::Command { command, .. } => Map::size(command).max(size_of_val(entry)),
                Entry::NoOp | Entry::OpenSession { .. } => size_of_val(entry),
            };
            self.bytes += state.log.bytes(self.through, state.commit, size) as u64;
            self.through = state.commit;
        }
    }
}

/// The state of a compaction.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Compaction {
    /// There is none.
    None,
    /// The server is to take a snapshot.
    Begins,
    /// The server was asked for a snapshot.
    Requested,
    /// The snapshot is being written to the disk.
    Writes,
    /// The snapshot is on the disk, and is to replace the log.
    Ends,
}

/// The state of a node's departure: a leader transfers leadership before its node stops.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Departure {
    /// The node was not told to stop, or does not lead.
    None,
    /// The leadership transfer is under way.
    HandsOver,
    /// The leadership transfer has failed.
    Alone,
}

#[derive(Debug)]
struct Metrics {
    leads: Gauge,
    term: Gauge,
    commit: Gauge,
    last: Gauge,
    waiting: Gauge,
    latency: Histogram,
    snapshots: Counter,
    hash: Gauge,
}

impl KeyValue {
    /// Nobody has asked anything yet.
    pub fn new(me: ProcessId, settings: KeyValueSettings) -> Self {
        Self {
            me,
            compact_after: settings.compact_after(),
            settings,
            proposals: Vec::new(),
            reads: Vec::new(),
            by_ticket: HashMap::new(),
            by_origin: HashMap::new(),
            replied: 0,
            leads: None,
            uncompacted: Uncompacted::default(),
            rejections: BTreeMap::new(),
            compaction: Compaction::None,
            compacted: None,
            transfers: Vec::new(),
            by_transfer: Vec::new(),
            departure: Departure::None,
            disk: DiskSpace::default(),
            reclaim: Reclaim::new(),
            begun_backups: Vec::new(),
            backup: None,
            hashes: VecDeque::new(),
            metrics: Metrics {
                leads: gauge!("quorate_raft_leads"),
                term: gauge!("quorate_raft_term"),
                commit: gauge!("quorate_raft_commit_index"),
                last: gauge!("quorate_raft_last_index"),
                waiting: gauge!("quorate_requests_waiting"),
                latency: histogram!("quorate_request_seconds"),
                snapshots: counter!("quorate_snapshots_total"),
                hash: gauge!("quorate_map_hash"),
            },
        }
    }

    /// The same; while this disk is nearly full, the node accepts no writes except deletes if it leads. As a follower it goes on, so that reads are served and a
    /// leader is elected.
    #[must_use]
    pub fn with_disk(self, disk: DiskSpace) -> Self {
        Self { disk, ..self }
    }

    pub(super) fn settings(&self) -> &KeyValueSettings {
        &self.settings
    }

    /// Serves an operation. If the client knows only some nodes, the response names no others.
    pub(super) fn serve(
        &mut self,
        state: &State<Map>,
        caller: Caller,
        operation: Operation,
        known: Option<ProcessSet>,
    ) {
        let waiting = WaitingClient {
            caller,
            known,
            purpose: Purpose::Reply,
            since: Instant::now(),
            latency: self.metrics.latency.clone(),
        };
        if !fits(&operation) {
            let (key_max, value_max) = (KEY_MAX as u64, VALUE_MAX as u64);
            return waiting.answer(Err(Refusal::TooLong { key_max, value_max }));
        }
        if stores_a_value(&operation) && self.disk.is_low() && self.leads.is_some() {
            return waiting.answer(Err(Refusal::DiskNearlyFull));
        }
        match operation {
            Operation::Open { client } => {
                // By chance, so that none is another's: who replies may be another node than the one that was asked.
                let ticket = fastrand::u64(..);
                self.proposals
                    .push(Proposal::OpenSession { client, ticket });
                self.by_ticket.insert(ticket, waiting);
            }
            Operation::Execute { origin, command } => {
                // A retry waits for the entry of the first attempt: a slow leader would otherwise get ever more to write.
                if let Some((earlier, _)) = self.by_origin.get_mut(&origin) {
                    (earlier.caller, earlier.known) = (waiting.caller, known);
                    return;
                }
                self.proposals.push(Proposal::Command {
                    origin: Some(origin),
                    command,
                });
                let index = state.log.last().index + self.proposals.len() as Index;
                self.by_origin.insert(origin, (waiting, index));
            }
            Operation::Read(query) => {
                let ticket = fastrand::u64(..);
                self.reads.push((ticket, query));
                self.by_ticket.insert(ticket, waiting);
            }
            // The backup has all writes that were acknowledged before.
            Operation::BeginBackup { backup } => self.read_for(Purpose::Backup(backup), waiting),
            Operation::CopyPart { backup, part } => {
                let source = self.backup.as_mut();
                let source = source.filter(|source| source.number == backup);
                waiting.answer(match source {
                    Some(source) => source.part(part),
                    None => Err(Refusal::NoBackup),
                });
            }
            Operation::Hashes => {
                let hashes = self.hashes.iter().copied().collect();
                waiting.answer(Ok(Answer::Hashes(hashes)));
            }
            Operation::Status => waiting.answer(Ok(Answer::Status(self.status(state)))),
            Operation::TransferLeadership { to } => match state.leader(self.me) {
                // The server's own refusal may wait for a sync. Meanwhile `turned` would take the
                // unchanged leader for the result of a transfer.
                leader if leader != Some(self.me) => {
                    waiting.answer(Err(Refusal::NotLeader { leader }));
                }
                // A deposed leader may not know yet that it is.
                leader if leader == to => self.read_for(Purpose::Leadership, waiting),
                _ => {
                    self.transfers.push(to);
                    self.by_transfer.push(waiting);
                }
            },
        }
    }

    fn status(&self, state: &State<Map>) -> Status {
        let (role, matched) = match &state.role {
            RaftRole::Follower(_) => (Role::Follower, Vec::new()),
            RaftRole::PreCandidate { .. } | RaftRole::Candidate { .. } => {
                (Role::Candidate, Vec::new())
            }
            RaftRole::Leader(leader) => {
                let matched = leader.progress.iter().map(|progress| progress.matched);
                let servers = (0..).map(ProcessId).zip(matched);
                let others = servers.filter(|(server, _)| *server != self.me);
                let silence = self.settings.heartbeat * (u32::from(leader.unanswered) + 1);
                let role = match leader.unanswered == 0 || silence <= self.settings.election {
                    true => Role::Leader,
                    false => Role::LeaderWithoutQuorum,
                };
                (role, others.collect())
            }
        };
        let forgetful = self.rejections.iter();
        let forgetful = forgetful.filter(|(_, count)| **count >= REJECTIONS);
        Status {
            node: self.me,
            role,
            term: state.term,
            leader: state.leader(self.me),
            commit: state.commit,
            last: state.log.last().index,
            snapshot: state.log.before().index,
            keys: state.applied.machine.len() as u64,
            matched,
            forgetful: forgetful.map(|(follower, _)| *follower).collect(),
            is_disk_low: self.disk.is_low(),
        }
    }

    /// Begins the backups whose reads were answered in this turn: one at a time.
    fn begin_backups(&mut self, state: &State<Map>) {
        if self.backup.as_ref().is_some_and(BackupSource::is_abandoned) {
            self.backup = None;
        }
        for (number, waiting) in std::mem::take(&mut self.begun_backups) {
            let backup = self.backup.as_ref();
            let is_busy = backup.is_some_and(|other| other.number != number && other.is_busy());
            waiting.answer(match is_busy {
                true => Err(Refusal::Full),
                false => {
                    let backup = BackupSource::new(number, state);
                    Ok(self.backup.insert(backup).begun())
                }
            });
        }
    }

    /// Submits a linearizable read whose value does not matter.
    fn read_for(&mut self, purpose: Purpose, waiting: WaitingClient) {
        let ticket = fastrand::u64(..);
        let key = bytes::Bytes::new();
        self.reads.push((ticket, Query::Get { key }));
        (self.by_ticket).insert(ticket, WaitingClient { purpose, ..waiting });
    }

    /// Takes the client that waits for this command.
    fn take_waiting(&mut self, origin: Origin) -> Option<WaitingClient> {
        self.by_origin.remove(&origin).map(|(waiting, _)| waiting)
    }

    /// Forgets commands that were committed without a reply, because their session had applied a later one. Looks for them only when they are
    /// most of all.
    fn forget_past_commands(&mut self, state: &State<Map>) {
        let pending = state.log.last().index.saturating_sub(self.replied);
        if self.by_origin.len() as u64 > 2 * pending {
            self.by_origin.retain(|_, (_, index)| *index > self.replied);
        }
    }

    fn refuse(&mut self, request: Request<Map>, why: raft::Refusal) {
        let refusal = match why {
            raft::Refusal::NotLeader { leader } => Refusal::NotLeader { leader },
            raft::Refusal::Full | raft::Refusal::TooMuch { .. } | raft::Refusal::Transferring => {
                Refusal::Full
            }
            raft::Refusal::NotTransferred => Refusal::NotTransferred,
        };
        let proposals = |proposal: Proposal<Command>| match proposal {
            Proposal::OpenSession { ticket, .. } => self.by_ticket.remove(&ticket),
            Proposal::Command { origin, .. } => self.take_waiting(origin?),
        };
        let waiting: Vec<_> = match request {
            Request::Propose(refused) => refused.into_iter().filter_map(proposals).collect(),
            Request::Read(refused) => {
                let tickets = refused.into_iter().map(|(ticket, _)| ticket);
                tickets
                    .filter_map(|ticket| self.by_ticket.remove(&ticket))
                    .collect()
            }
            Request::TakeSnapshot | Request::Compact => Vec::new(),
            // Another transfer is under way: the client waits for its end.
            Request::Transfer(_) if why == raft::Refusal::Transferring => Vec::new(),
            Request::Transfer(_) => {
                if self.departure == Departure::HandsOver {
                    self.departure = Departure::Alone;
                }
                std::mem::take(&mut self.by_transfer)
            }
        };
        for waiting in waiting {
            waiting.answer(Err(refusal.clone()));
        }
    }
}

/// Whether a nearly full disk refuses the operation. Deletes, and the sessions that they need, must
/// stay possible, because they are the way to get space back.
fn stores_a_value(operation: &Operation) -> bool {
    matches!(
        operation,
        Operation::Execute {
            command: Command::Put { .. } | Command::CompareAndSwap { new: Some(_), .. },
            ..
        }
    )
}

/// Whether keys and values are short enough.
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
        // The first key behind the longest one has one more byte.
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

/// For Raft, or whatever looks like it.
impl<P> Service<P> for KeyValue
where
    P: Protocol<
            State = State<Map>,
            Message = Message<Map>,
            Timer = Timer,
            Durable = Durable<Map>,
            Request = Request<Map>,
            Output = Output<Map>,
        >,
{
    type Request = transport::Request<Operation>;

    fn ask(&mut self, state: &State<Map>, client: &Arc<Outbox>, request: Self::Request) {
        let mut operation = request.query;
        if let Some(caller) = authorise(Caller::new(client, request.number), &mut operation) {
            self.serve(state, caller, operation, None);
        }
    }

    fn arrived(&mut self, state: &State<Map>, from: ProcessId, message: &Message<Map>) {
        if let Message::Appended { .. } = message {
            self.rejections.remove(&from);
        } else if state.shows_lost_entries(from, message) {
            let count = self.rejections.entry(from).or_default();
            *count += 1;
            if *count == REJECTIONS {
                tracing::error!(
                    node = from.0,
                    "a follower has lost entries that it had acknowledged: its disk is an older \
                     copy. Stop the follower, because it could help elect a leader that lacks \
                     these entries. Then run `quorate member replace`"
                );
            }
        }
    }

    fn submit(&mut self, state: &State<Map>) -> Vec<Request<Map>> {
        let proposals = std::mem::take(&mut self.proposals);
        let reads = std::mem::take(&mut self.reads);
        let compaction = match self.compaction {
            Compaction::Begins => {
                self.compaction = Compaction::Requested;
                Some(Request::TakeSnapshot)
            }
            Compaction::Ends => {
                self.compaction = Compaction::None;
                self.compacted = Some(state.log.clone());
                // A later snapshot of the leader may have replaced it.
                state.taken.as_ref().map(|_| Request::Compact)
            }
            Compaction::None | Compaction::Requested | Compaction::Writes => None,
        };
        let requests = [
            (!proposals.is_empty()).then_some(Request::Propose(proposals)),
            (!reads.is_empty()).then_some(Request::Read(reads)),
            compaction,
        ];
        let transfers = std::mem::take(&mut self.transfers);
        let transfers = transfers.into_iter().map(Request::Transfer);
        requests.into_iter().flatten().chain(transfers).collect()
    }

    fn tell(&mut self, output: Output<Map>) {
        let (waiting, result) = match output {
            Output::Opened { ticket, session } => {
                (self.by_ticket.remove(&ticket), Ok(Answer::Opened(session)))
            }
            Output::Replied { origin, reply } => {
                (self.take_waiting(origin), Ok(Answer::Replied(reply)))
            }
            Output::Ended { origin } => (self.take_waiting(origin), Err(Refusal::Ended)),
            Output::Answered { ticket, reply } => {
                (self.by_ticket.remove(&ticket), Ok(Answer::Replied(reply)))
            }
            Output::Refused { request, why } => return self.refuse(request, why),
            Output::Leads { term } => return tracing::info!(term, "became leader"),
            Output::Compacted { last } => {
                self.metrics.snapshots.increment(1);
                return tracing::info!(?last, "a snapshot has replaced the log");
            }
            Output::Malformed { last } => {
                return tracing::error!(?last, "the leader sent an invalid snapshot");
            }
            Output::Committed { last, .. } => {
                self.replied = last;
                return;
            }
        };
        if let Some(waiting) = waiting {
            match waiting.purpose {
                Purpose::Reply => waiting.answer(result),
                Purpose::Backup(backup) => self.begun_backups.push((backup, waiting)),
                Purpose::Leadership => waiting.answer(Ok(Answer::Leads(self.me))),
            }
        }
    }

    fn turned(&mut self, state: &State<Map>) {
        let leads = matches!(state.role, RaftRole::Leader(_)).then_some(state.term);
        if self.leads.is_some() && leads != self.leads {
            // What waits is done by the next leader or not at all, and nobody here will hear of it.
            let leader = state.leader(self.me);
            let by_ticket = self.by_ticket.drain().map(|(_, waiting)| waiting);
            let by_origin = self.by_origin.drain().map(|(_, (waiting, _))| waiting);
            for waiting in by_ticket.chain(by_origin) {
                waiting.answer(Err(Refusal::Deposed { leader }));
            }
        }
        if leads != self.leads {
            self.rejections.clear();
        }
        self.leads = leads;
        if let Some(leader) = state.leader(self.me).filter(|leader| *leader != self.me) {
            for waiting in self.by_transfer.drain(..) {
                waiting.answer(Ok(Answer::Leads(leader)));
            }
        }
        self.forget_past_commands(state);
        self.begin_backups(state);
        let map = &state.applied.machine;
        if self.hashes.back().map(|(index, _)| *index) != Some(state.commit) {
            if self.hashes.len() == HASHES_MAX {
                self.hashes.pop_front();
            }
            self.hashes.push_back((state.commit, map.pairs_hash()));
        }
        if state.taken.is_none() && self.compaction != Compaction::Begins {
            // There was nothing to take, or a later snapshot of the leader has replaced it.
            self.compaction = Compaction::None;
        }
        if let Some(log) = self.compacted.take() {
            drop_in_background(log);
        }
        self.uncompacted.update(state);
        let log_bytes = self.uncompacted.bytes;
        (self.reclaim).update(state, log_bytes, &self.disk, self.settings.snapshot_bytes);
        let is_due = log_bytes >= self.compact_after || self.reclaim.needs_snapshot(state);
        if is_due && self.compaction == Compaction::None {
            self.compact_after = self.settings.compact_after();
            self.compaction = Compaction::Begins;
        }
        self.metrics.leads.set(f64::from(u8::from(leads.is_some())));
        self.metrics.term.set(state.term as f64);
        self.metrics.commit.set(state.commit as f64);
        self.metrics.last.set(state.log.last().index as f64);
        // As many bits as a metric can show exactly.
        (self.metrics.hash).set((map.pairs_hash() >> 11) as f64);
        let waiting = self.by_ticket.len() + self.by_origin.len();
        self.metrics.waiting.set(waiting as f64);
    }

    /// The snapshot that the server has taken, as the record that will replace its log. It covers committed entries only, and no later record changes
    /// these.
    fn prepare(&mut self, state: &State<Map>) -> Option<(Record<Map>, Durable<Map>)> {
        let snapshot = state.taken.as_ref()?;
        (self.compaction == Compaction::Requested).then(|| {
            self.compaction = Compaction::Writes;
            let record = Record::Snapshot {
                snapshot: Arc::clone(snapshot),
                keeps_suffix: true,
            };
            (record, state.durable_with(snapshot))
        })
    }

    fn prepared(&mut self) {
        self.compaction = Compaction::Ends;
    }

    fn requests_shrink(&mut self, state: &State<Map>) -> bool {
        self.reclaim.take_shrink(state)
    }

    fn is_ready(&self, state: &State<Map>) -> bool {
        state.leader(self.me).is_some()
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<Record<Map>>, storage::Error> {
        Ok(migration::convert(log.decode()?))
    }

    /// A leader transfers leadership first, and stays until it knows the new leader, to which it redirects clients.
    fn leave(&mut self, state: &State<Map>) -> bool {
        let RaftRole::Leader(leader) = &state.role else {
            return self.departure == Departure::None || state.leader(self.me).is_some();
        };
        if self.departure == Departure::None {
            self.departure = Departure::HandsOver;
            self.transfers.push(None);
        }
        let is_alone = leader
            .transfer
            .is_some_and(|transfer| transfer.to.is_none() && transfer.heartbeats > 1);
        is_alone || self.departure == Departure::Alone
    }

    fn duration(&mut self, timer: &Timer) -> Duration {
        match timer {
            Timer::Heartbeat => self.settings.heartbeat,
            Timer::Election => self.settings.election.mul_f64(1.0 + fastrand::f64() / 2.0),
        }
    }
}
