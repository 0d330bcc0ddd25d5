//! A node of the key-value store, with a bug or without.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use quorate::mutant::{Mutated, unforced};
use quorate::protocol::{Effect, ProcessId, ValueChecks};
use quorate::raft::{
    self, Chunk, Durable, Extensions, Published, Raft, Role, Rules, Sessions, Snapshot, State,
};
use quorate_node::key_value::{
    self, KeyValueSettings, Map, MemberService, MemberSettings, PROTOCOL,
};
use quorate_node::runtime::{self, Assembly, Inspection, Readiness, Service, Site, Trace};
use quorate_node::storage::{self, Store, Version1Log};
use quorate_node::transport::{self, Outbox};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::place::{LOG_BYTES_MAX, Place};

pub type Server = Raft<Map, &'static dyn Rules>;
type Effects = Vec<Effect<Server>>;

/// A bug of a node.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum Bug {
    None,
    TellsBeforeItIsDurable,
    LosesItsVote,
    ReadsWithoutQuorum,
    SnapshotsLackSessions,
    /// A snapshot replaces the log on disk, and what comes behind it is not written again.
    ReplacedLogsEndAtTheSnapshot,
    NeverSyncs,
    /// It is a server of the paper, without the extensions of the thesis.
    LacksExtensions,
    /// Each snapshot of a leader restarts the transfer of an earlier one.
    RestartsTransfers,
    /// All stores have the same incarnation, so that a replaced disk is accepted.
    AcceptsAnyDisk,
    /// A learner is promoted while it lacks entries of any size.
    PromotesEarly,
    /// CheckQuorum needs a quorum within one heartbeat interval.
    ForgetsResponses,
    NeverDefers,
    NeverBacksOff,
    /// A follower raises an alarm at a snapshot with sessions that it has not applied yet.
    StopsAtLaterSnapshots,
}

/// The arguments of a node.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Arguments {
    pub place: Place,
    pub bug: Bug,
    pub heartbeat: Duration,
    pub election: Duration,
    pub snapshot_bytes: u64,
}

/// A leader that answers reads without asking who still follows it.
#[derive(Debug)]
struct NeedsNoQuorumToRead;

impl Rules for NeedsNoQuorumToRead {
    fn is_confirmed(&self, _: u64, _: u64) -> bool {
        true
    }
}

struct LagsByAnySize;

impl Rules for LagsByAnySize {
    fn may_lag(&self, _: usize, _: usize, _: bool) -> bool {
        true
    }
}

pub struct ForgetsResponses;

impl Rules for ForgetsResponses {
    fn forgets_responses(&self, _: bool) -> bool {
        true
    }
}

pub struct StopsAtLaterSnapshots;

impl Rules for StopsAtLaterSnapshots {
    fn knows_session_at(&self, _: u64, _: u64) -> bool {
        true
    }
}

struct NeverDefers;

impl Rules for NeverDefers {
    fn defers_to(&self, _: (raft::Position, ProcessId), _: (raft::Position, ProcessId)) -> bool {
        false
    }
}

fn tells_before_it_is_durable(_: &State<Map>, now: &State<Map>, effects: Effects) -> Effects {
    let mut effects = unforced(effects, |_| true);
    if matches!(now.role, Role::Leader(_)) {
        effects.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
    }
    effects
}

/// Removes the sessions from the snapshot that a node reads when it starts.
fn snapshots_lack_sessions(_: ProcessId, durable: &mut Durable<Map>) {
    if let Some(snapshot) = &mut durable.snapshot {
        let mut chunks = snapshot.chunks.clone();
        chunks[0] = Chunk::Sessions(Sessions::default());
        let last = snapshot.last;
        *snapshot = Snapshot { last, chunks }.into();
    }
}

/// Removes the entries behind the snapshot from the records that replace a node's log.
fn ends_at_the_snapshot(durable: &mut Durable<Map>) {
    if let Some(snapshot) = &durable.snapshot {
        durable.log.truncate(snapshot.last.index);
    }
}

/// A service whose prepared records have the same bug as the others that replace a log.
pub struct MutatedService {
    service: MemberService,
    /// A state without failed elections, from which a buggy server takes its election timeouts.
    without_back_off: Option<State<Map>>,
    replaced: Option<fn(&mut Durable<Map>)>,
}

#[deny(clippy::missing_trait_methods)]
impl Service<Mutated<Server>> for MutatedService {
    type Request = <MemberService as Service<key_value::Protocol>>::Request;

    fn prepare(&mut self, state: &State<Map>) -> Option<(raft::Record<Map>, Durable<Map>)> {
        // The bug shows only if there are entries behind the snapshot.
        if self.replaced.is_some()
            && (state.taken.as_ref()).is_some_and(|taken| state.commit < taken.last.index + 16)
        {
            return None;
        }
        let (record, mut durable) = self.service.prepare(state)?;
        if let Some(rewrite) = self.replaced {
            rewrite(&mut durable);
        }
        Some((record, durable))
    }

    fn starts(&mut self, _: &Mutated<Server>) {
        let protocol = self.service.protocol(Default::default()).unwrap();
        self.service.starts(&protocol);
    }

    fn value_checks(&self) -> Option<ValueChecks<Mutated<Server>>> {
        None
    }

    fn wire(&self) -> transport::Wire<raft::Message<Map>> {
        self.service.wire()
    }

    fn screen(&mut self, message: raft::Message<Map>) -> Option<raft::Message<Map>> {
        self.service.screen(message)
    }

    fn prepared(&mut self) {
        self.service.prepared();
    }

    fn ask(&mut self, state: &State<Map>, client: &Arc<Outbox>, request: Self::Request) {
        self.service.ask(state, client, request);
    }

    fn arrived(&mut self, state: &State<Map>, from: ProcessId, message: &raft::Message<Map>) {
        self.service.arrived(state, from, message);
    }

    fn may_wait(&self, message: &raft::Message<Map>) -> bool {
        self.service.may_wait(message)
    }

    fn submit(&mut self, state: &State<Map>) -> Vec<raft::Request<Map>> {
        self.service.submit(state)
    }

    fn tell(&mut self, output: raft::Output<Map>) {
        self.service.tell(output);
    }

    fn was_busy(&mut self, time: Duration) {
        self.service.was_busy(time);
    }

    fn has_work(&self) -> bool {
        self.service.has_work()
    }

    fn turned(&mut self, state: &State<Map>) {
        self.service.turned(state);
    }

    fn requests_shrink(&mut self, state: &State<Map>) -> bool {
        self.service.requests_shrink(state)
    }

    fn disk_space(&self) -> storage::DiskSpace {
        self.service.disk_space()
    }

    fn is_ready(&self, state: &State<Map>) -> bool {
        self.service.is_ready(state)
    }

    fn migrate(&self, log: Version1Log) -> Result<Vec<raft::Record<Map>>, storage::Error> {
        self.service.migrate(log)
    }

    fn leaves_within(&self) -> Duration {
        self.service.leaves_within()
    }

    fn leave(&mut self, state: &State<Map>) -> bool {
        self.service.leave(state)
    }

    fn inspect(&mut self, inspection: Inspection<'_, Mutated<Server>>) {
        if let Inspection::Levels(state, levels) = inspection {
            self.service.inspect(Inspection::Levels(state, levels));
        }
    }

    fn duration(&mut self, state: &State<Map>, timer: &raft::Timer) -> Duration {
        match (timer, &self.without_back_off) {
            (raft::Timer::Election, Some(initial)) => self.service.duration(initial, timer),
            _ => self.service.duration(state, timer),
        }
    }
}

fn protocol(bug: Bug, server: Raft<Map>) -> Mutated<Server> {
    let rules: &'static dyn Rules = match bug {
        Bug::ReadsWithoutQuorum => &NeedsNoQuorumToRead,
        Bug::PromotesEarly => &LagsByAnySize,
        Bug::ForgetsResponses => &ForgetsResponses,
        Bug::NeverDefers => &NeverDefers,
        Bug::StopsAtLaterSnapshots => &StopsAtLaterSnapshots,
        _ => &Published,
    };
    let server = match bug {
        // Extensions hide these bugs. With pre-vote, a server whose messages are lost does not campaign, and so no second candidate asks in the
        // same term. With check quorum, a leader that is cut off steps down before clients read stale values.
        Bug::LacksExtensions | Bug::LosesItsVote | Bug::ReadsWithoutQuorum => {
            server.with_extensions(Extensions::default())
        }
        _ => server,
    };
    let mut mutated = Mutated::of(server.by_rules(rules));
    match bug {
        Bug::TellsBeforeItIsDurable => mutated.effects = Some(tells_before_it_is_durable),
        Bug::SnapshotsLackSessions => mutated.recovered = Some(snapshots_lack_sessions),
        Bug::LosesItsVote => mutated.recovered = Some(|_, durable| durable.voted_for = None),
        Bug::ReplacedLogsEndAtTheSnapshot => mutated.replaced = Some(ends_at_the_snapshot),
        Bug::None
        | Bug::ReadsWithoutQuorum
        | Bug::NeverSyncs
        | Bug::LacksExtensions
        | Bug::RestartsTransfers
        | Bug::AcceptsAnyDisk
        | Bug::ForgetsResponses
        | Bug::NeverDefers
        | Bug::StopsAtLaterSnapshots
        | Bug::NeverBacksOff
        | Bug::PromotesEarly => {}
    }
    mutated
}

/// Runs a start that may create a store.
pub async fn creating_store<T>(bug: Bug, start: impl Future<Output = T>) -> T {
    if bug != Bug::AcceptsAnyDisk {
        return start.await;
    }
    let mut start = pin!(start);
    // A new store draws its incarnation from this generator. A first node does so before it waits.
    let seed = fastrand::u64(..);
    fastrand::seed(0);
    let started = start.as_mut().now_or_never();
    fastrand::seed(seed);
    match started {
        Some(started) => started,
        None => start.await,
    }
}

/// Runs until it is killed.
pub async fn run(arguments: Arguments) {
    let Arguments { place, bug, .. } = &arguments;
    let store = creating_store(*bug, async {
        place.store(PROTOCOL, *bug != Bug::NeverSyncs)
    })
    .await;
    let trace = arguments.place.trace();
    assemble(arguments, store, Some(trace))
        .await
        .run(CancellationToken::new(), &Readiness::default())
        .await
        .expect("a disk that works");
}

/// The node that `quorate serve` runs, with its bug.
pub async fn assemble(
    arguments: Arguments,
    store: Store,
    trace: Option<Trace>,
) -> Assembly<Mutated<Server>, MutatedService> {
    let (bug, mut settings) = (arguments.bug, MemberSettings::default());
    settings.service = KeyValueSettings {
        heartbeat: arguments.heartbeat,
        election: arguments.election,
        snapshot_bytes: arguments.snapshot_bytes,
    };
    settings.allows_remote = !arguments.place.address.ip().is_loopback();
    let site = arguments.place.site(PROTOCOL, store, trace).await;
    let mut assembly = plant(bug, site, settings).await.expect("a disk that works");
    assembly.node.settings.log_bytes_max = LOG_BYTES_MAX;
    assembly
}

/// Plants the bugs that are in a node's settings.
pub fn prepare(
    bug: Bug,
    site: &mut Site,
    settings: &mut MemberSettings,
) -> Result<(), storage::Error> {
    if bug == Bug::RestartsTransfers {
        settings.limits.tail_bytes_max = 0;
    }
    if bug == Bug::AcceptsAnyDisk {
        let disk = site.store.incarnation()?;
        let nodes = (0..).map(ProcessId).take(site.nodes.len());
        site.disks = nodes.map(|node| (node, disk.clone())).collect();
    }
    Ok(())
}

/// Assembles a real or a simulated node with a bug.
pub async fn plant(
    bug: Bug,
    mut site: Site,
    mut settings: MemberSettings,
) -> Result<Assembly<Mutated<Server>, MutatedService>, runtime::Error> {
    prepare(bug, &mut site, &mut settings)?;
    let assembly = key_value::assemble(site, settings).await?;
    Ok(assembly.map(|server, service| {
        let initial = quorate::protocol::Protocol::initial(&server, ProcessId(0));
        let protocol = protocol(bug, server);
        let replaced = protocol.replaced;
        (
            protocol,
            MutatedService {
                without_back_off: (bug == Bug::NeverBacksOff).then_some(initial),
                service,
                replaced,
            },
        )
    }))
}
