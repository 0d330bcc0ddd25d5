//! Reads the keys and values out of a stopped node's directory, without its cluster.

use std::path::Path;

use quorate::protocol::{DiskState, EffectList, Input, ProcessId, Protocol as _};
use quorate::raft::{Durable, Index, Limits, Position, Record, State, StateMachine};

use super::{Backup, Map, PROTOCOL, Protocol, migration};
use crate::storage::{Error, Identity, Store};

/// The contents of one node's store.
///
/// A node does not know how much of its log is committed, and an entry at the very end may have
/// been acknowledged. The whole log is therefore applied. Writes that never reached this node are
/// missing.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Survivor {
    /// The node's id.
    pub node: ProcessId,
    /// The last entry of the log. Of several survivors, the one with the highest is the most up to
    /// date.
    pub last: Position,
    /// The index up to which the node had recorded its log as committed.
    pub committed: Index,
    /// `false` if the log shows that the node is a learner, or was removed.
    pub is_voter: bool,
    /// The keys and values after the last entry.
    pub backup: Backup,
}

impl Survivor {
    /// Reads a directory without changing it. The directory may be read-only.
    ///
    /// # Errors
    ///
    /// If the directory has no store, or one that is damaged, in use or of another protocol.
    pub fn read(directory: &Path) -> Result<Self, Error> {
        let (store, identity) = open(directory)?;
        let node = u16::try_from(identity.node).map(ProcessId);
        let node = node.map_err(|_| Error::Damaged("its node id is too large".to_owned()))?;
        let records = match store.version_1_log(node)? {
            Some(log) => migration::convert(log.decode()?),
            None => store.read::<Protocol>(node)?,
        };
        drop(store);
        let mut durable = Durable::default();
        records
            .into_iter()
            .for_each(|record| durable.apply(&record));
        let (last, committed) = (durable.log.last(), durable.log.committed());
        let state = apply_all(durable);
        let membership = state.applied.machine.membership();
        Ok(Self {
            is_voter: membership.is_none_or(|it| it.voting().contains(node)),
            node,
            last,
            committed,
            backup: Backup::of(identity.cluster, &state),
        })
    }
}

/// Opens the store of any node of any key-value cluster.
fn open(directory: &Path) -> Result<(Store, Identity), Error> {
    let mut identity = Identity {
        cluster: String::new(),
        node: u64::MAX,
        protocol: PROTOCOL.to_owned(),
    };
    // A store names its owner when it refuses another.
    if let Err(Error::Foreign { found, .. }) = Store::open_read_only(directory, &identity) {
        (identity.cluster, identity.node) = (found.cluster, found.node);
    }
    let (store, _) = Store::open_read_only(directory, &identity)?;
    Ok((store, identity))
}

/// Starts a server whose whole log counts as committed, so that sessions filter repeated commands.
fn apply_all(mut durable: Durable<Map>) -> State<Map> {
    let index = durable.log.last().index;
    durable.apply(&Record::Committed { index });
    let raft = Protocol::new(1, Limits::default()).expect("one server is a valid cluster");
    let me = ProcessId(0);
    let mut state = raft.initial(me);
    raft.step(
        me,
        &mut state,
        Input::Start(durable),
        &mut EffectList::new(),
    );
    state
}
