//! The peers of a node whose cluster can change its members.
//!
//! After the hello, the two nodes of a connection exchange a [`Greeting`], and each adopts the
//! newer [`Roster`]. A follower that has missed any number of changes therefore accepts the current
//! leader, and can dial it. A removed or moved node learns of that in the same way.
//!
//! A program without membership changes closes the connection when it receives a greeting, and is
//! dialled again without one. Such a program would take configuration entries for data, so its
//! connections end with the first change.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use quorate::protocol::{ProcessId, ProcessSet};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::sleep;

use super::{Address, Error, Roster, lock};
use crate::storage::Incarnation;

/// How long a removed node keeps its connections. A removed leader still has to announce the commit
/// index and name its successor.
const FAREWELL: Duration = Duration::from_millis(500);

/// The frame that each of two nodes sends after the hello.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Greeting {
    disk: Incarnation,
    roster: Arc<Roster>,
}

/// Whether the program of a peer supports membership changes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Program {
    Current,
    Outdated,
}

/// A node's latest [`Roster`], which its transport, its service and its runtime share.
#[derive(Clone, Debug)]
pub struct Peers {
    pub(crate) me: ProcessId,
    disk: Incarnation,
    pub(crate) allows_remote: bool,
    /// The address of the listener, if the listener is to follow the roster.
    pub(crate) listens_at: Option<Address>,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    roster: watch::Sender<Arc<Roster>>,
    /// Whether the next write to the store must include the roster.
    is_unsaved: AtomicBool,
    /// The peers to which this node has dialled a connection that is still open.
    connected: Mutex<BTreeMap<ProcessId, Program>>,
}

impl Peers {
    /// The peers of the node `me`, which runs on `disk`. Only loopback addresses are dialled.
    pub fn new(me: ProcessId, disk: Incarnation, roster: Roster) -> Self {
        let shared = Shared {
            is_unsaved: AtomicBool::new(roster.version > 0),
            roster: watch::Sender::new(Arc::new(roster)),
            connected: Mutex::default(),
        };
        Self {
            me,
            disk,
            allows_remote: false,
            listens_at: None,
            shared: Arc::new(shared),
        }
    }

    /// Sets whether members may have other addresses than [local](Address::is_local) ones.
    #[must_use]
    pub fn with_remote(self, allows_remote: bool) -> Self {
        Self {
            allows_remote,
            ..self
        }
    }

    /// Makes the node move its listener from this address when the roster has another one for it.
    #[must_use]
    pub fn with_listener_at(self, address: Address) -> Self {
        Self {
            listens_at: Some(address),
            ..self
        }
    }

    /// The latest roster.
    pub fn roster(&self) -> Arc<Roster> {
        Arc::clone(&self.shared.roster.borrow())
    }

    /// Waits until the roster meets a condition, and returns that roster.
    pub async fn until(&self, condition: impl Fn(&Roster) -> bool) -> Arc<Roster> {
        let mut changes = self.shared.roster.subscribe();
        let roster = changes.wait_for(|roster| condition(roster)).await;
        Arc::clone(&roster.expect("`self` holds the sender"))
    }

    /// Waits until a node has been removed, and has had the time to send its last messages.
    pub async fn until_removed(&self, node: ProcessId) {
        self.until(|roster| roster.is_removed(node)).await;
        sleep(FAREWELL).await;
    }

    /// Adopts a roster if it is newer.
    pub(crate) fn learn(&self, roster: Arc<Roster>) {
        self.shared.roster.send_if_modified(|known| {
            let is_newer = roster.version > known.version;
            if is_newer {
                *known = roster;
                self.save();
            }
            is_newer
        });
    }

    /// Has the roster stored with the next records, which also marks the store's format.
    pub(crate) fn save(&self) {
        self.shared.is_unsaved.store(true, Ordering::Relaxed);
    }

    pub(crate) fn take_unsaved(&self) -> Option<Arc<Roster>> {
        let is_unsaved = self.shared.is_unsaved.swap(false, Ordering::Relaxed);
        is_unsaved.then(|| self.roster())
    }

    /// The connected peers that run this program.
    pub(crate) fn connected(&self, program: Program) -> ProcessSet {
        let connected = lock(&self.shared.connected);
        let peers = connected.iter().filter(|(_, its)| **its == program);
        peers.map(|(peer, _)| *peer).collect()
    }

    pub(super) fn set_connected(&self, peer: ProcessId, program: Option<Program>) {
        let mut connected = lock(&self.shared.connected);
        match program {
            Some(program) => connected.insert(peer, program),
            None => connected.remove(&peer),
        };
    }

    pub(super) fn greeting(&self) -> Greeting {
        Greeting {
            disk: self.disk.clone(),
            roster: self.roster(),
        }
    }

    /// Learns from a peer's greeting, if it has sent one, and checks that the peer is a member.
    pub(super) fn admit(
        &self,
        node: ProcessId,
        greeting: Option<Greeting>,
    ) -> Result<Program, Error> {
        // A removed node may still hold a valid certificate, and could readmit itself by a roster.
        if self.roster().is_removed(node) {
            return Err(Error::Removed { node });
        }
        let disk = greeting.map(|greeting| {
            self.learn(greeting.roster);
            greeting.disk
        });
        let roster = self.roster();
        match roster.member(node) {
            None if roster.is_removed(node) => Err(Error::Removed { node }),
            None => Err(Error::Stranger { node }),
            Some(_) if disk.is_none() && roster.version == 0 => Ok(Program::Outdated),
            Some(_) if disk.is_none() => Err(Error::OutdatedProgram { node }),
            Some(member) if member.disk == disk => Ok(Program::Current),
            Some(_) => Err(Error::OtherDisk { node }),
        }
    }

    /// Waits until the connections with a program must end because the members have changed.
    pub(super) async fn until_unsupported(&self, node: ProcessId, program: Program) -> Error {
        self.until(|roster| program == Program::Outdated && roster.version > 0)
            .await;
        Error::OutdatedProgram { node }
    }

    /// Waits until a peer has another address than it has now, or has been removed.
    pub(super) fn until_gone(&self, node: ProcessId) -> impl Future<Output = ()> {
        let address = move |roster: &Roster| Some(roster.members.get(&node)?.address.clone());
        let before = address(&self.roster());
        async move {
            tokio::select! {
                _ = self.until(|roster| address(roster) != before) => {}
                () = self.until_removed(node) => {}
            }
        }
    }
}
