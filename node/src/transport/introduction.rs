//! Bootstrapping: a new cluster starts only when all nodes know each other's *disks*. Here, a disk
//! means the unique id (incarnation) of a node's store.
//!
//! Every peer must be able to detect a replaced disk. A node with a replaced disk keeps its node
//! id, but has lost the writes that it acknowledged. Together with unaware peers, it could elect a
//! leader that lacks those writes.
//!
//! ```text
//! new node                      each other node
//! NewNode, its disk          →  accepts it, unless it knows another disk of that node
//! learns the other's disk    ←  its own disk; all disks, once it has them durably
//! ```
//!
//! A node with a replaced disk never runs, because of two rules:
//!
//! - A new node durably records all disks before it runs. Every running node therefore recognises a
//!   replacement, and refuses it.
//! - A new node runs only after every peer has accepted its disk.
//!
//! `tests/nodes/introductions.rs` checks this guarantee.
//!
//! The new node also waits until its peers know all disks, so that the cluster tolerates a failure
//! as soon as it serves clients.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Mutex;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use quorate::protocol::ProcessId;
use tokio_util::sync::CancellationToken;

use super::listener::accept;
use super::slots::{Slots, host, occupy};
use super::{Address, Checks, Connection, Error, Hello, Limit, Speaker, TransportSettings, lock};
use crate::environment::{Accept, sleep};
use crate::storage::Disks;
use crate::tls::Principal;

/// A new node's progress in exchanging disk ids with its peers.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Introduction {
    /// The number of nodes in the cluster.
    nodes: usize,
    /// The known disks, including this node's own. A peer's disk is added when that peer accepts
    /// this node.
    disks: Disks,
    /// The other nodes that know all disks.
    informed: BTreeSet<ProcessId>,
    /// Whether some peer is already running.
    is_joined: bool,
}

impl Introduction {
    /// Creates the initial state. `own` holds only this node's disk. `nodes` is the cluster size.
    pub fn new(own: Disks, nodes: usize) -> Self {
        Self {
            nodes,
            disks: own,
            informed: BTreeSet::new(),
            is_joined: false,
        }
    }

    /// Records that a peer has accepted this node's disk, and responded with `hello`.
    pub fn on_accepted(&mut self, by: ProcessId, hello: &Hello) {
        if let Some(disk) = hello.disks.get(&by) {
            self.disks.insert(by, disk.clone());
        }
        if hello.disks.len() == self.nodes {
            self.informed.insert(by);
        }
        self.is_joined |= matches!(hello.speaker, Speaker::Node(_));
    }

    /// The disks of all nodes, once this node knows them.
    pub fn disks(&self) -> Option<&Disks> {
        (self.disks.len() == self.nodes).then_some(&self.disks)
    }

    /// Whether the node can stop waiting: every peer knows all disks, or some peer is already
    /// running.
    pub fn is_over(&self) -> bool {
        self.is_joined || self.informed.len() + 1 == self.nodes
    }
}

/// Exchanges store ids (disks) between a new node and its peers. The node dials each peer, and
/// responds to peers on `listener`. `hello` must contain the id of the node's own store.
///
/// Returns the ids of all stores. Before returning, passes the ids to `keep`, which must record
/// them durably.
///
/// # Errors
///
/// If `keep` fails.
pub(crate) async fn introduce<E>(
    hello: Hello,
    listener: &dyn Accept,
    peers: &BTreeMap<ProcessId, Address>,
    settings: &TransportSettings,
    checks: &Checks,
    keep: impl Fn(&Disks) -> Result<(), E>,
) -> Result<Disks, E> {
    let mut introduction = Introduction::new(hello.disks.clone(), peers.len() + 1);
    let shown = Mutex::new(hello);
    let hello = || lock(&shown).clone();
    let not_met = Mutex::new(BTreeMap::new());
    let meet_all = async {
        loop {
            for (peer, address) in peers {
                match meet(*peer, address, &hello(), settings, checks).await {
                    Ok(answer) => {
                        introduction.on_accepted(*peer, &answer);
                        lock(&not_met).remove(peer);
                    }
                    Err(error) => {
                        let error = error.text_for(checks.audience());
                        // Log only when the error changes.
                        if lock(&not_met).get(peer) != Some(&error) {
                            tracing::warn!(peer = peer.0, %address, %error, "handshake with peer failed, retrying");
                            lock(&not_met).insert(*peer, error);
                        }
                    }
                }
            }
            if let Some(disks) = introduction.disks() {
                if hello().disks != *disks {
                    keep(disks)?;
                    lock(&shown).disks.clone_from(disks);
                }
                if introduction.is_over() {
                    return Ok(disks.clone());
                }
            }
            sleep(settings.redial_min).await;
        }
    };
    tokio::select! {
        biased;
        disks = meet_all => disks,
        never = answer_all(listener, &hello, &not_met, peers, settings, checks) => match never {},
    }
}

/// Dials a peer, checks its id and settings, and returns its hello.
async fn meet(
    peer: ProcessId,
    address: &Address,
    hello: &Hello,
    settings: &TransportSettings,
    checks: &Checks,
) -> Result<Hello, Error> {
    let tls = checks.tls.as_ref();
    let mut connection = Connection::dial(address, hello, settings, tls).await?;
    let found = connection.hello.speaker.node();
    if found != Some(peer) {
        let expected = peer;
        return Err(Error::OtherNode { found, expected });
    }
    if let Some(agreement) = &checks.agreement {
        let other = connection.exchange(&agreement.settings, settings).await?;
        agreement.check(peer, &other)?;
    }
    Ok(connection.hello)
}

/// Responds to other new nodes forever, and refuses all other callers. `not_met` has the latest
/// handshake error for each peer, to explain the refusals.
async fn answer_all(
    listener: &dyn Accept,
    hello: &impl Fn() -> Hello,
    not_met: &Mutex<BTreeMap<ProcessId, String>>,
    peers: &BTreeMap<ProcessId, Address>,
    settings: &TransportSettings,
    checks: &Checks,
) -> Infallible {
    let respond_to = |speaker: Speaker| match speaker {
        Speaker::Node(node) | Speaker::NewNode(node) if !peers.contains_key(&node) => {
            Err(Error::Stranger { node })
        }
        // Refusing a running peer is harmless. The peer keeps redialling, and is accepted once the
        // introduction is over.
        Speaker::Node(_) | Speaker::Client | Speaker::Operator => {
            Err(match lock(not_met).first_key_value() {
                Some((peer, why)) => Error::NotMet {
                    peer: *peer,
                    why: why.clone(),
                },
                None => Error::New,
            })
        }
        Speaker::NewNode(_) => Ok(hello()),
    };
    let check = |found: &Hello, _: Option<&Principal>| {
        hello().check(found)?;
        respond_to(found.speaker)
    };
    let answer = async |stream| {
        let mut connection = Connection::answer(
            stream,
            settings,
            checks.tls.as_ref(),
            checks.audience(),
            check,
        )
        .await?;
        let Connection {
            hello,
            receiver,
            sender,
        } = &mut connection;
        match checks.agreement.as_ref().zip(hello.speaker.node()) {
            Some((agreement, peer)) => agreement.respond(peer, receiver, sender).await,
            None => Ok(()),
        }
    };
    let mut slots = Slots::new(settings.greetings_max);
    let (mut answers, failures) = (FuturesUnordered::new(), Limit::default());
    loop {
        tokio::select! {
            biased;
            Some(()) = answers.next() => {}
            (stream, from) = accept(listener, &failures) => {
                let token = CancellationToken::new();
                slots.add(host(from), from, token.clone());
                answers.push(occupy(token, answer(stream)));
            }
        }
    }
}
