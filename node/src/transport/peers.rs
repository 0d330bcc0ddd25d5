//! Shares a running node's [`Peering`] between its tasks, and tracks its open peer connections.
//!
//! After the hello, peers exchange rosters and adopt the newer one. A lagging follower thus learns
//! of new members, and can accept a connection from a leader that joined recently. Rosters decide
//! only who may connect: Raft takes its quorums from the log.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::roster::{Changes, Greeting, Incarnation, Peering, Rejection, Relocation, Route};
use tokio::sync::{SetOnce, watch};

use super::{Address, Error, Roster, lock};
use crate::environment::{now, roster_rules, sleep};

/// How long a removed node keeps its connections. A removed leader still has to announce the commit
/// index and name its successor.
const FAREWELL: Duration = Duration::from_millis(500);

/// Which side has dialled a connection.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Direction {
    Outbound,
    Inbound,
}

/// A node's latest [`Roster`], which its transport, its service and its runtime share.
#[derive(Clone, Debug)]
pub struct Peers {
    pub(crate) me: ProcessId,
    pub(crate) allows_remote: bool,
    /// The listener's initial address, or `None` if the listener ignores address changes.
    pub(crate) listens_at: Option<Address>,
    /// The version of the roster that assigned `listens_at`. The listener ignores older rosters.
    listens_since: u64,
    /// The end of a new node's [probation](Self::with_probation).
    probation: Option<Instant>,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    peering: watch::Sender<Peering>,
    /// Whether the next write to the store must include the roster.
    is_unsaved: AtomicBool,
    /// The open connections, keyed by a unique id from `numbers`.
    connections: Mutex<BTreeMap<u64, (Route, Direction)>>,
    numbers: AtomicU64,
    /// The first peer that expected this node to have a different store. Setting it stops the node.
    contradiction: SetOnce<ProcessId>,
}

/// A guard that unregisters a connection when dropped.
pub(super) struct Registration<'a> {
    shared: &'a Shared,
    number: u64,
}

impl Drop for Registration<'_> {
    fn drop(&mut self) {
        lock(&self.shared.connections).remove(&self.number);
    }
}

impl Peers {
    /// Creates the membership view for the node `me`. `disk` is the unique id of that node's store.
    /// By default, only loopback addresses are dialled.
    pub fn new(me: ProcessId, disk: Incarnation, roster: Roster) -> Self {
        Self::relocating(me, disk, roster, None)
    }

    pub(crate) fn relocating(
        me: ProcessId,
        disk: Incarnation,
        roster: Roster,
        relocation: Option<Relocation>,
    ) -> Self {
        let shared = Shared {
            is_unsaved: AtomicBool::new(roster.version > 0),
            peering: watch::Sender::new(Peering::new(me, disk, Arc::new(roster), relocation)),
            connections: Mutex::default(),
            numbers: AtomicU64::new(0),
            contradiction: SetOnce::new(),
        };
        Self {
            me,
            allows_remote: false,
            listens_at: None,
            listens_since: 0,
            probation: None,
            shared: Arc::new(shared),
        }
    }

    /// Sets whether members may have addresses that are not [local](Address::is_local).
    #[must_use]
    pub(crate) fn with_remote(self, allows_remote: bool) -> Self {
        Self {
            allows_remote,
            ..self
        }
    }

    /// Sets the listener's current address, and the version of the roster that assigned it. The node
    /// moves its listener when a later roster assigns it a different address.
    pub(crate) fn with_listener_since(self, address: Address, version: u64) -> Self {
        Self {
            listens_at: Some(address),
            listens_since: version,
            ..self
        }
    }

    /// Puts a new node on *probation* for `duration`. During that time, the node stops if a peer
    /// expects it to have a different store, which suggests that its disk was replaced.
    pub(crate) fn with_probation(self, duration: Duration) -> Self {
        let probation = Some(now() + duration);
        Self { probation, ..self }
    }

    pub(crate) fn probation_left(&self) -> Duration {
        let left = |end: Instant| end.saturating_duration_since(now());
        self.probation.map_or(Duration::ZERO, left)
    }

    /// The latest roster.
    pub fn roster(&self) -> Arc<Roster> {
        Arc::clone(self.shared.peering.borrow().roster())
    }

    /// Clones the [`Peering`] for the membership coordinator. Returns `None` if neither a
    /// membership request nor a relocation is pending.
    pub(crate) fn peering_if(&self, has_request: bool) -> Option<Peering> {
        let peering = self.shared.peering.borrow();
        (has_request || peering.relocation().is_some()).then(|| peering.clone())
    }

    /// Waits until the roster meets a condition, and returns that roster.
    pub async fn until(&self, condition: impl Fn(&Roster) -> bool) -> Arc<Roster> {
        let roster = |it: &Peering| condition(it.roster()).then(|| Arc::clone(it.roster()));
        self.until_some(roster).await
    }

    /// Waits until a node has been removed, and has had the time to send its last messages.
    pub async fn until_removed(&self, node: ProcessId) {
        self.until(|roster| roster.is_removed(node)).await;
        sleep(FAREWELL).await;
    }

    /// Waits until no relocation is pending. Returns the roster's version at that time.
    pub async fn until_relocated(&self) -> u64 {
        let version = |it: &Peering| it.relocation().is_none().then(|| it.roster().version);
        self.until_some(version).await
    }

    async fn until_some<T>(&self, result: impl Fn(&Peering) -> Option<T>) -> T {
        let mut changes = self.shared.peering.subscribe();
        loop {
            if let Some(result) = result(&changes.borrow_and_update()) {
                return result;
            }
            changes.changed().await.expect("`self` holds the sender");
        }
    }

    /// Applies `change` to the `Peering`. If that yields a newer roster, wakes the waiting tasks
    /// and marks the roster for saving.
    fn update(&self, change: impl FnOnce(&mut Peering)) {
        self.shared.peering.send_if_modified(|peering| {
            let before = peering.roster().version;
            change(peering);
            let is_newer = peering.roster().version != before;
            if is_newer {
                self.save();
            }
            is_newer
        });
    }

    pub(crate) fn on_start(&self, found: &Roster) {
        self.update(|peering| peering.on_start(found));
    }

    pub(crate) fn on_applied(&self, changes: &Changes) {
        self.update(|peering| peering.on_applied(changes));
    }

    /// Includes the roster in the next write to the store. Once a store contains a roster, releases
    /// that do not support membership changes refuse to open it.
    pub(crate) fn save(&self) {
        self.shared.is_unsaved.store(true, Ordering::Relaxed);
    }

    pub(crate) fn take_unsaved(&self) -> Option<Arc<Roster>> {
        let is_unsaved = self.shared.is_unsaved.swap(false, Ordering::Relaxed);
        is_unsaved.then(|| Arc::clone(self.shared.peering.borrow().committed()))
    }

    pub(super) fn register(&self, route: Route, direction: Direction) -> Registration<'_> {
        let shared = &*self.shared;
        let number = shared.numbers.fetch_add(1, Ordering::Relaxed);
        lock(&shared.connections).insert(number, (route, direction));
        Registration { shared, number }
    }

    fn routes(&self, direction: Direction) -> Vec<Route> {
        let connections = lock(&self.shared.connections);
        let connections = connections.values().filter(|(_, its)| *its == direction);
        connections.map(|(route, _)| route.clone()).collect()
    }

    /// This node, and the peers that are connected in both directions.
    pub(crate) fn up(&self) -> ProcessSet {
        let outbound = self.routes(Direction::Outbound);
        let inbound = self.routes(Direction::Inbound);
        (self.shared.peering.borrow()).up(&roster_rules(), &outbound, &inbound)
    }

    pub(super) fn greeting(&self) -> Greeting {
        self.shared.peering.borrow().greeting()
    }

    pub(super) fn route(&self, peer: ProcessId) -> Route {
        self.shared.peering.borrow().route(peer)
    }

    pub(super) fn keeps(&self, route: &Route) -> bool {
        self.shared.peering.borrow().keeps(&roster_rules(), route)
    }

    /// Adopts the roster in a peer's greeting if it is newer, and checks that the peer is a member.
    pub(super) fn admit(&self, node: ProcessId, greeting: Greeting) -> Result<(), Error> {
        let mut admitted = Ok(());
        self.update(|peering| admitted = peering.admit(&roster_rules(), node, greeting));
        match admitted {
            Ok(()) => Ok(()),
            Err(Rejection::Removed) => Err(Error::Removed { node }),
            Err(Rejection::OtherDisk) => Err(Error::OtherDisk { node }),
            Err(_) => Err(Error::Stranger { node }),
        }
    }

    /// Handles a running peer that has recorded a different store id for this node. Stops this node
    /// if `roster::Rules::yields` returns `true`.
    pub(super) fn on_contradiction(&self, peer: ProcessId) {
        if roster_rules().yields(&self.roster(), !self.probation_left().is_zero()) {
            // Only the first such peer is reported, so ignore later ones.
            let _ = self.shared.contradiction.set(peer);
        }
    }

    /// Waits until this node must stop because a peer expects it to have a different store. Returns
    /// that peer.
    pub(crate) async fn until_contradicted(&self) -> ProcessId {
        *self.shared.contradiction.wait().await
    }

    /// Waits until the roster requires a connection to `peer`, and returns its address and route.
    pub(super) async fn until_dialled(&self, peer: ProcessId) -> (Address, Route) {
        self.until_some(|it| {
            Some((
                it.address_to_dial(&roster_rules(), peer)?.clone(),
                it.route(peer),
            ))
        })
        .await
    }

    /// Waits until a connection must close: one of its two nodes has a new address, or the peer was
    /// removed.
    pub(super) async fn until_ended(&self, route: &Route) {
        tokio::select! {
            biased;
            () = self.until_some(|it| (!it.keeps(&roster_rules(), route)).then_some(())) => {}
            () = self.until_removed(route.peer) => {}
        }
    }

    /// Waits until the roster assigns this node an address other than `bound`, and returns the new
    /// address.
    pub(super) async fn until_moved_from(&self, bound: &Address) -> Address {
        let moved = |peering: &Peering| {
            let (roster, me) = (peering.roster(), peering.roster().member(self.me)?);
            let has_moved = roster.version >= self.listens_since && me.address != *bound;
            has_moved.then(|| me.address.clone())
        };
        self.until_some(moved).await
    }
}
