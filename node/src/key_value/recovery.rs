//! Reads the keys and values from a stopped node's directory, without contacting other nodes.

use std::path::Path;

use quorate::protocol::{DiskState, Effects, Input, ProcessId, Protocol, RecordOf};
use quorate::replicated_log::{Index, Limits, Position, StateMachine};
use quorate::{multi_paxos, raft};

use super::{Backup, MULTI_PAXOS, MultiPaxosProtocol, PROTOCOL, migration};
use crate::storage::{Contradiction, Error, Identity, Recovery, Store};

/// One of the ways to open a store without changing it.
type Opener = fn(&Path, &Identity) -> Result<(Store, Recovery), Error>;

/// The data recovered from the store of a surviving node.
///
/// Recovery applies the node's whole log, including the entries beyond its commit index. That index
/// may be stale, so the cluster may have acknowledged any of those entries to a client. Writes that
/// never reached the node are missing.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Survivor {
    /// The node's id.
    pub node: ProcessId,
    /// The protocol's name in the store: [`PROTOCOL`] or [`MULTI_PAXOS`].
    pub protocol: &'static str,
    /// The position of the log's last entry. With Raft, the survivor with the highest position is
    /// the most up to date. With Multi-Paxos, the position's `term` is the highest ballot in the
    /// log.
    pub last: Position,
    /// The index up to which the node had recorded its log as committed.
    pub committed: Index,
    /// `false` if the log shows that the node is a learner, or was removed.
    pub is_voter: bool,
    /// Whether the node has stopped, or may have stopped, because a leader contradicted its
    /// committed entries. Its log then has writes that no log of a later term or ballot has.
    pub is_only_copy: bool,
    /// Why the node must not run on its store again, if the directory records that.
    pub contradiction: Option<Contradiction>,
    /// The keys and values that result from applying the whole log.
    pub backup: Backup,
}

impl Survivor {
    /// Reads a directory without changing it. The directory may be read-only.
    ///
    /// # Errors
    ///
    /// If the directory has no store, or the store is damaged, is in use or belongs to another
    /// protocol.
    pub fn read(directory: &Path) -> Result<Self, Error> {
        Self::read_with(Store::open_read_only, directory)
    }

    /// Like [`Survivor::read`], but does not keep the directory's node from starting meanwhile.
    ///
    /// # Errors
    ///
    /// As for [`Survivor::read`].
    pub fn peek(directory: &Path) -> Result<Self, Error> {
        let read = Self::read_with(Store::peek, directory);
        // A node that has started meanwhile makes its store look damaged.
        read.or_else(|error| Store::check_unused(directory).and(Err(error)))
    }

    fn read_with(opener: Opener, directory: &Path) -> Result<Self, Error> {
        let (store, identity) = open(opener, directory)?;
        let node = u16::try_from(identity.node).map(ProcessId);
        let node = node.map_err(|_| Error::Damaged("its node id is too large".to_owned()))?;
        let mut survivor = match identity.protocol == MULTI_PAXOS {
            true => Self::of_multi_paxos(store, node, identity.cluster)?,
            false => Self::of_raft(store, node, identity.cluster)?,
        };
        survivor.contradiction = Contradiction::recorded_in(directory);
        survivor.is_only_copy = matches!(
            survivor.contradiction,
            Some(Contradiction::OnlyCopy(_) | Contradiction::Unknown)
        );
        Ok(survivor)
    }

    fn of_raft(store: Store, node: ProcessId, cluster: String) -> Result<Self, Error> {
        let mut durable: raft::Durable<_> = match store.version_1_log(node)? {
            Some(log) => fold(migration::convert(log.decode()?)),
            None => store.replay(node)?.durable,
        };
        drop(store);
        let (last, committed) = (durable.log.last(), durable.log.committed());
        durable.apply(&raft::Record::Committed { index: last.index });
        let state = start(super::Protocol::new(1, Limits::default()).ok(), durable);
        let membership = state.applied.machine.membership();
        Ok(Self {
            is_voter: membership.is_none_or(|it| it.voting().contains(node)),
            node,
            protocol: PROTOCOL,
            last,
            committed,
            is_only_copy: false,
            contradiction: None,
            backup: Backup::of(cluster, &state.applied.machine, state.commit),
        })
    }

    fn of_multi_paxos(store: Store, node: ProcessId, cluster: String) -> Result<Self, Error> {
        let mut durable: multi_paxos::Durable<_> = store.replay(node)?.durable;
        drop(store);
        let ballots = durable.log.votes().map(|(_, ballot, _)| ballot);
        let of_snapshot = durable.snapshot.as_ref().map_or(0, |it| it.last.term);
        let (term, index) = (ballots.fold(of_snapshot, Ord::max), durable.log.last());
        let committed = durable.log.committed();
        durable.apply(&multi_paxos::Record::Committed(index));
        let state = start(MultiPaxosProtocol::new(1, Limits::default()).ok(), durable);
        Ok(Self {
            is_voter: true,
            node,
            protocol: MULTI_PAXOS,
            last: Position { term, index },
            committed,
            is_only_copy: false,
            contradiction: None,
            backup: Backup::of(cluster, &state.applied.machine, state.commit),
        })
    }
}

/// Opens a key-value store read-only, whichever node and cluster it belongs to.
fn open(opener: Opener, directory: &Path) -> Result<(Store, Identity), Error> {
    let mut identity = Identity {
        cluster: String::new(),
        node: u64::MAX,
        protocol: PROTOCOL.to_owned(),
    };
    // Discover the store's identity by opening it with a wrong one: the error reports the real one.
    if let Err(Error::Foreign { found, .. }) = opener(directory, &identity) {
        (identity.cluster, identity.node) = (found.cluster, found.node);
        if found.protocol == MULTI_PAXOS {
            identity.protocol = found.protocol;
        }
    }
    let (store, _) = opener(directory, &identity)?;
    Ok((store, identity))
}

fn fold<D: DiskState>(records: Vec<D::Record>) -> D {
    let mut durable = D::default();
    records.into_iter().for_each(|it| durable.apply(&it));
    durable
}

/// Starts a one-server cluster from `durable`, and returns the server's state. The server applies
/// the whole log, and uses its sessions to skip duplicate commands.
fn start<P: Protocol>(protocol: Option<P>, durable: P::Durable) -> P::State {
    let (protocol, me) = (
        protocol.expect("one server is a valid cluster"),
        ProcessId(0),
    );
    let mut state = protocol.initial(me);
    protocol.step(me, &mut state, Input::Start(durable), &mut Discarded);
    state
}

/// Drops all effects. A start emits an output for every entry that it applies.
struct Discarded;

impl<P: Protocol> Effects<P> for Discarded {
    fn persist(&mut self, _: RecordOf<P>) {}

    fn append(&mut self, _: RecordOf<P>) {}

    fn report_durable(&mut self, _: u64) {}

    fn send(&mut self, _: ProcessId, _: P::Message) {}

    fn emit(&mut self, _: P::Output) {}

    fn set_timer(&mut self, _: P::Timer) {}

    fn cancel_timer(&mut self, _: P::Timer) {}
}
