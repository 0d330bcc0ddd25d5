//! The service of a Raft cluster that can change its members.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate::protocol::{ProcessId, ProcessSet, ValueChecks};
use quorate::raft::{
    ConfigurationError, Durable, Entry, Limits, Message, Output, Proposal, Raft, Record, Request,
    Role, Sending, State, Timer,
};
use quorate::roster::{Change, Conditions, Coordinator, Decision, Objection};
use quorate::timing::ROUND_TRIP_MAX;

use super::access::authorise_call;
use super::extension::{Call, Overview, Progress};
use super::forwarding::Forwarder;
use super::versioned::{Received, ReceivedOf};
use super::{Log, LogService, Machine, Operation, OperationOf, Refusal};
use crate::advice::Audience;
use crate::environment::{Tunable, elapsed, now, roster_rules};
use crate::runtime::{Inspection, Service};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::tls::Tls;
use crate::transport::{self, Address, Caller, Outbox, Peers, Roster, Wire};

/// A learner can be promoted only if it lags by at most this many committed entries.
const LAG_MAX: Tunable = Tunable::new("lag of a promoted learner", 8, 1 << 10);
/// How long a leader waits before it refuses a membership change because a member is up or down.
/// The obstacle may be brief: for example, the member may be restarting. Its peers then dial it
/// within a second, and the handshakes take up to five round trips.
const SETTLING: Duration = Duration::from_secs(1).saturating_add(ROUND_TRIP_MAX.saturating_mul(5));
/// How long a deferred membership change is remembered if its client does not retry it.
const ABANDONED: Duration = Duration::from_secs(10);

/// A response without an answer of the machine.
type Response = super::Response<()>;

/// [`LogService`] with membership changes.
#[derive(Debug)]
pub struct MemberService<M: Machine> {
    store: LogService<M>,
    peers: Peers,
    roster: Arc<Roster>,
    /// The addresses in the cluster file.
    file: Vec<Address>,
    /// The members that are still at their addresses in the cluster file. A client without a roster
    /// can reach only these.
    listed: ProcessSet,
    forwarder: Forwarder<M::Values>,
    coordinator: Coordinator<(Change, Caller)>,
    /// Whether the membership coordinator has run in this iteration of the event loop. One run per
    /// iteration is the limit, so that a proposal that Raft refuses is not repeated endlessly.
    has_decided: bool,
    /// Whether [`Self::mark_store`] has been called since the node started.
    is_marked: bool,
    /// The time of each peer's latest message.
    heard: BTreeMap<ProcessId, Instant>,
    /// The membership changes whose refusal is deferred for `SETTLING`, each with the time at which
    /// it was first deferred.
    settling: Vec<(Change, Instant)>,
}

impl<M: Machine> MemberService<M> {
    /// Adds membership changes to the service `store`. `file` lists the addresses in the cluster
    /// file. `tls` holds the credentials with which the node forwards requests to the leader.
    pub fn new(
        store: LogService<M>,
        cluster: &str,
        file: Vec<Address>,
        peers: Peers,
        tls: Option<Tls>,
    ) -> Self {
        let roster = peers.roster();
        Self {
            store,
            listed: listed(&roster, &file),
            forwarder: Forwarder::new(cluster, M::ON_RAFT, roster.first_disks(), tls),
            roster,
            peers,
            file,
            coordinator: Coordinator::default(),
            has_decided: false,
            is_marked: false,
            heard: BTreeMap::new(),
            settling: Vec::new(),
        }
    }

    /// Creates the Raft protocol on which this service runs.
    pub fn protocol(&self, limits: Limits) -> Result<Raft<M>, ConfigurationError> {
        let raft = Raft::new(ProcessSet::PROCESSES_MAX, limits)?.with_voters(self.roster.first)?;
        Ok(raft
            .deployed(&self.store.timeouts)
            .with_lag_max(LAG_MAX.get() as u64))
    }

    /// The wrapped service. It serves any log, so a call of its hooks must name the protocol.
    fn inner(&self) -> &impl Service<Raft<M>> {
        &self.store
    }

    fn inner_mut(&mut self) -> &mut impl Service<Raft<M>> {
        &mut self.store
    }

    /// Passes newly applied membership changes to the transport, and then adopts the transport's
    /// roster. That roster may be ahead of this node's log, because peers also send rosters.
    fn update_roster(&mut self, state: &State<M>) {
        let changes = state.applied.machine.changes();
        if changes.version() > self.roster.version {
            self.peers.on_applied(changes);
        }
        let roster = self.peers.roster();
        if roster.version != self.roster.version {
            if roster.membership != self.roster.membership {
                let ids = |set: ProcessSet| Vec::from_iter(set.iter().map(|node| node.0));
                let voters = ids(roster.membership.voting());
                let learners = ids(roster.membership.learners());
                tracing::info!(?voters, ?learners, "the members have changed");
            }
            self.listed = listed(&roster, &self.file);
            self.store.space.voters = roster.membership.voting();
            self.roster = roster;
        }
    }

    /// Locks older releases out of the store, because they would misread a membership update in the
    /// log. Call this before writing such an update. It saves the roster, and older releases refuse
    /// to open a store that contains a roster.
    fn mark_store(&mut self) {
        // Save only once, to avoid a busy loop. Each save wakes the event loop, which would retry a
        // refused proposal and save again.
        if !std::mem::replace(&mut self.is_marked, true) {
            self.peers.save();
        }
    }

    /// This node, and the connected peers that it has heard from within two election timeouts.
    fn up(&self) -> ProcessSet {
        let silence_max = 2 * self.store.settings().election;
        let heard = self.heard.iter();
        let heard = heard.filter(|(_, at)| elapsed(**at) <= silence_max);
        let heard: ProcessSet = heard.map(|(peer, _)| *peer).collect();
        let mut up = heard.both(self.peers.up());
        up.insert(self.peers.me);
        up
    }

    /// Serves a client that knows only the nodes in its cluster file.
    fn ask_by_file(&mut self, state: &State<M>, caller: Caller, operation: OperationOf<M::Values>) {
        let is_local = matches!(operation, Operation::Status | Operation::Hashes);
        let leader = state.leader(self.peers.me);
        let unlisted = leader.filter(|it| *it != self.peers.me && !self.listed.contains(*it));
        match unlisted.and_then(|leader| Some((leader, &self.roster.member(leader)?.address))) {
            Some(leader) if !is_local => {
                (self.forwarder).forward(leader, operation, caller, self.listed);
            }
            _ => (self.store).serve(
                &state.view(self.peers.me),
                caller,
                operation,
                Some(self.listed),
            ),
        }
    }

    fn overview(&self, state: &State<M>) -> Response {
        let (me, up) = (self.peers.me, self.up());
        let Role::Leader(leader) = &state.role else {
            return self.redirect(state);
        };
        // Make the client retry until this leader has committed an entry in its own term. Until
        // then, the leader may not have applied the latest membership change.
        if state.commit < leader.first {
            return Response::Pending;
        }
        let progress = self.roster.current().map(|(node, _)| {
            let its = &leader.progress[node];
            let matched = if node == me {
                state.commit
            } else {
                its.matched
            };
            let progress = Progress {
                is_up: up.contains(node),
                lag: state.commit.saturating_sub(matched),
                snapshot: match &its.sending {
                    Sending::Snapshot(sent) => {
                        Some((sent.received, sent.snapshot.chunks.len() as u64))
                    }
                    Sending::Probe | Sending::Pipeline { .. } => None,
                },
            };
            (node, progress)
        });
        Response::Overview(Box::new(Overview {
            leader: me,
            roster: Roster::clone(&self.roster),
            progress: progress.collect(),
        }))
    }

    fn on_change(&mut self, state: &State<M>, change: Change, caller: Caller) {
        if !matches!(state.role, Role::Leader(_)) {
            return caller.answer(self.redirect(state));
        }
        let caller = (change.clone(), caller);
        if let Some((_, waiting)) = self.coordinator.on_request(&roster_rules(), change, caller) {
            waiting.answer(Response::Pending);
        }
    }

    /// Carries out the coordinator's next decision. Returns the command to propose, if any.
    fn coordinate(&mut self, state: &State<M>) -> Option<M::Command> {
        let mut coordinator = std::mem::take(&mut self.coordinator);
        let decision = self
            .peers
            .peering_if(coordinator.caller().is_some())
            .and_then(|peering| {
                coordinator.decide(&roster_rules(), state, &peering, || self.conditions())
            });
        self.coordinator = coordinator;
        match decision? {
            Decision::Propose(update) => {
                self.settling.clear();
                self.mark_store();
                return Some(M::update_command(update));
            }
            Decision::Respond((change, caller), result) => {
                caller.answer(self.response(change, result))
            }
            Decision::Redirect((_, caller)) => {
                let leader = state.leader(self.peers.me);
                caller.answer(Response::Refusal(Refusal::Deposed { leader }));
            }
            decision => unreachable!("{decision:?} is not a decision of this version"),
        }
        None
    }

    fn conditions(&self) -> Conditions {
        let mut conditions = Conditions::default();
        conditions.up = self.up();
        conditions.allows_remote = self.peers.allows_remote;
        conditions.has_fixed_listener = self.peers.listens_at.is_none();
        conditions
    }

    fn response(&mut self, change: Change, result: Result<ProcessId, Objection>) -> Response {
        self.settling
            .retain(|(_, since)| elapsed(*since) < ABANDONED);
        let earlier = self.settling.extract_if(.., |(it, _)| *it == change).next();
        let since = earlier.map_or_else(now, |(_, since)| since);
        match result {
            Ok(node) => Response::Accepted(node),
            Err(objection) if objection.is_transient() && elapsed(since) < SETTLING => {
                self.settling.push((change, since));
                Response::Pending
            }
            Err(objection) => {
                Response::Rejected(Audience::of_cluster(M::IS_USERS).objection(&objection))
            }
        }
    }

    fn redirect(&self, state: &State<M>) -> Response {
        let leader = state.leader(self.peers.me);
        Response::Refusal(Refusal::NotLeader { leader })
    }
}

fn is_update<M: Machine>(entry: &Entry<M::Command>) -> bool {
    matches!(entry, Entry::Command { command, .. } if M::concerns_members(command))
}

fn listed(roster: &Roster, file: &[Address]) -> ProcessSet {
    let members = roster.current();
    let members = members.filter(|(node, member)| file.get(node.index()) == Some(&member.address));
    members.map(|(node, _)| node).collect()
}

#[deny(clippy::missing_trait_methods)]
impl<M: Machine> Service<Raft<M>> for MemberService<M> {
    type Request = transport::Request<ReceivedOf<M::Values>>;

    fn starts(&mut self, _: &Raft<M>) {
        self.store.space.voters = self.roster.membership.voting();
    }

    fn value_checks(&self) -> Option<ValueChecks<Raft<M>>> {
        None
    }

    fn wire(&self) -> Wire<Message<M>> {
        self.inner().wire()
    }

    fn screen(&mut self, message: Message<M>) -> Option<Message<M>> {
        self.inner_mut().screen(message)
    }

    fn ask(&mut self, state: &State<M>, client: &Arc<Outbox>, request: Self::Request) {
        let caller = Caller::new(client, request.number);
        let Received { version, mut call } = request.query;
        if !matches!(call, Call::Operation(_)) {
            self.update_roster(state);
        }
        let Some(caller) = authorise_call(caller, &mut call, &self.roster) else {
            return;
        };
        match (version, call) {
            (Some(version), _) if version < self.roster.version => {
                caller.answer(Response::Outdated(Box::new(Roster::clone(&self.roster))));
            }
            (None, Call::Operation(operation)) => self.ask_by_file(state, caller, operation),
            (Some(_), Call::Operation(operation)) => {
                let members = self.roster.membership.servers();
                self.store
                    .serve(&state.view(self.peers.me), caller, operation, Some(members));
            }
            (_, Call::Overview) => caller.answer(self.overview(state)),
            (_, Call::Change(change)) => self.on_change(state, change, caller),
        }
    }

    fn arrived(&mut self, state: &State<M>, from: ProcessId, message: &Message<M>) {
        self.heard.insert(from, now());
        if !self.is_marked
            && let Message::AppendEntries { entries, .. } = message
            && (entries.batches()).any(|batch| batch.iter().any(is_update::<M>))
        {
            self.mark_store();
        }
        self.inner_mut().arrived(state, from, message);
    }

    fn may_wait(&self, message: &Message<M>) -> bool {
        State::is_commit_notice(message)
    }

    fn submit(&mut self, state: &State<M>) -> Vec<Request<M>> {
        // Update the roster now, so that this iteration of the event loop saves the roster together
        // with its log records.
        self.update_roster(state);
        let mut requests = self.inner_mut().submit(state);
        if !std::mem::replace(&mut self.has_decided, true)
            && let Some(command) = self.coordinate(state)
        {
            let origin = None;
            requests.push(Request::Propose(vec![Proposal::Command {
                origin,
                command,
            }]));
        }
        requests
    }

    fn tell(&mut self, output: Output<M>) {
        self.inner_mut().tell(output);
    }

    fn was_busy(&mut self, time: Duration) {
        self.inner_mut().was_busy(time);
    }

    fn has_work(&self) -> bool {
        self.inner().has_work()
    }

    fn turned(&mut self, state: &State<M>) {
        self.has_decided = false;
        self.inner_mut().turned(state);
    }

    fn prepare(&mut self, state: &State<M>) -> Option<(Record<M>, Durable<M>)> {
        self.inner_mut().prepare(state)
    }

    fn prepared(&mut self) {
        self.inner_mut().prepared();
    }

    fn requests_shrink(&mut self, state: &State<M>) -> bool {
        self.inner_mut().requests_shrink(state)
    }

    fn disk_space(&self) -> DiskSpace {
        self.inner().disk_space()
    }

    fn is_ready(&self, state: &State<M>) -> bool {
        self.inner().is_ready(state)
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<Record<M>>, storage::Error> {
        State::migrate(log)
    }

    fn leave(&mut self, state: &State<M>) -> bool {
        self.inner_mut().leave(state)
    }

    fn leaves_within(&self) -> Duration {
        self.inner().leaves_within()
    }

    fn inspect(&mut self, inspection: Inspection<'_, Raft<M>>) {
        if let Inspection::Levels(state, levels) = inspection {
            levels.empty("forwarded requests", self.forwarder.pending());
            let (known, voters) = (self.store.space.voters, self.roster.membership.voting());
            levels.empty("outdated sets of voters", (known != voters).into());
            let changes = self.coordinator.caller().iter().len();
            levels.empty("requests to change the members", changes);
            self.store.add_levels(state, levels);
        }
    }

    /// Keeps a new node from campaigning during its *probation*. This initial period gives peers
    /// time to report that the node used to have another store. Such a report stops the node.
    fn duration(&mut self, state: &State<M>, timer: &Timer) -> Duration {
        self.store.timeouts.probation = self.peers.probation_left();
        self.inner_mut().duration(state, timer)
    }
}
