//! Converts a Raft log from version 1 of the record format to the current version.
//!
//! The versions differ only in their sessions: version 1 had no client ids, and had its own
//! eviction rule. No client can use a version 1 session any more, so the conversion removes all
//! sessions. It replays the log under the old rules, and converts each entry:
//!
//! * A command that takes effect is kept, without its session id and sequence number.
//! * A duplicate command, or a command from an evicted session, becomes a no-op.
//! * An entry that opens a session becomes a no-op.
//!
//! All nodes convert an entry in the same way, wherever their snapshots end. The result depends
//! only on the log up to that entry, and Log Matching makes that prefix the same on every node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use quorate::protocol::{DiskState, ProcessId};
use quorate::raft::{self, Batch, Durable, Index, Log, Position, Term};
use serde::Deserialize;

use super::{Command, Map, Reply};

/// The limit on open sessions in version 1, where it was not configurable.
const SESSIONS_MAX: usize = 1 << 14;
/// The maximum number of entries in a batch of the converted log. Batches are kept small, because
/// one live entry keeps its whole batch in memory.
const BATCH_MAX: usize = 1 << 10;

#[derive(Deserialize)]
pub(super) enum Record {
    Term(Term, Option<ProcessId>),
    /// The index after which the log is truncated, and the batches of entries to append there.
    Append(Index, Vec<(Term, Vec<Entry>)>),
    /// The snapshot's last position, its chunks, and whether the entries after it are kept.
    Snapshot(Position, Vec<Chunk>, bool),
}

#[derive(Deserialize)]
pub(super) enum Entry {
    NoOp,
    OpenSession {
        _ticket: u64,
    },
    /// The command's origin (session id and sequence number), and the command.
    Command(Option<(Index, u64)>, Command),
}

#[derive(Deserialize)]
pub(super) enum Chunk {
    Sessions(BTreeMap<Index, Session>),
    Machine(super::Chunk),
}

#[derive(Deserialize)]
pub(super) struct Session {
    /// The index of the last entry that used the session.
    used: Index,
    sequence: u64,
    _reply: Option<Reply>,
}

/// The open sessions under the rules of version 1.
#[derive(Default)]
struct Sessions {
    open: BTreeMap<Index, Session>,
    /// The open sessions as `(index of last use, session id)`, least recently used first.
    by_use: BTreeSet<(Index, Index)>,
}

impl Sessions {
    fn insert(&mut self, name: Index, session: Session) {
        self.by_use.insert((session.used, name));
        self.open.insert(name, session);
    }

    /// Replays `entry`, and returns an equivalent entry that does not use a session.
    fn replay(&mut self, index: Index, entry: Entry) -> raft::Entry<Command> {
        match entry {
            Entry::Command(origin, command)
                if origin.is_none_or(|(name, sequence)| self.accept(index, name, sequence)) =>
            {
                return raft::Entry::Command {
                    origin: None,
                    command,
                };
            }
            Entry::OpenSession { .. } => {
                self.insert(
                    index,
                    Session {
                        used: index,
                        sequence: 0,
                        _reply: None,
                    },
                );
                if self.open.len() > SESSIONS_MAX
                    && let Some((_, oldest)) = self.by_use.pop_first()
                {
                    self.open.remove(&oldest);
                }
            }
            Entry::NoOp | Entry::Command(..) => {}
        }
        raft::Entry::NoOp
    }

    /// Records a command's sequence number in the session with the id `name`. Returns whether the
    /// command should be applied, which requires an open session and a new sequence number.
    fn accept(&mut self, index: Index, name: Index, sequence: u64) -> bool {
        let Some(mut session) = self.open.remove(&name) else {
            return false;
        };
        self.by_use.remove(&(session.used, name));
        let is_new = sequence > session.sequence;
        session.used = index;
        session.sequence = session.sequence.max(sequence);
        self.insert(name, session);
        is_new
    }
}

/// Converts the records to the current version. The result is the shortest list of records with the
/// same term, vote, map and log.
pub(super) fn convert(records: Vec<Record>) -> Vec<raft::Record<Map>> {
    let mut durable = Durable::<Map>::default();
    let mut snapshot = None;
    let mut entries: BTreeMap<Index, (Term, Entry)> = BTreeMap::new();
    for record in records {
        match record {
            Record::Term(term, voted_for) => (durable.term, durable.voted_for) = (term, voted_for),
            Record::Append(after, batches) => {
                entries.split_off(&(after + 1));
                let batches = batches.into_iter();
                let appended = batches
                    .flat_map(|(term, batch)| batch.into_iter().map(move |entry| (term, entry)));
                entries.extend((after + 1..).zip(appended));
            }
            Record::Snapshot(last, chunks, keeps_suffix) => {
                entries.retain(|index, _| keeps_suffix && *index > last.index);
                snapshot = Some((last, chunks));
            }
        }
    }
    let mut sessions = Sessions::default();
    if let Some((last, chunks)) = snapshot {
        let chunks = chunks.into_iter().map(|chunk| match chunk {
            Chunk::Machine(chunk) => raft::Chunk::Machine(chunk),
            Chunk::Sessions(open) => {
                for (name, session) in open {
                    sessions.insert(name, session);
                }
                raft::Chunk::Sessions(raft::Sessions::default())
            }
        });
        let chunks = chunks.collect();
        durable.snapshot = Some(Arc::new(raft::Snapshot { last, chunks }));
        durable.log = Log::after(last);
    }
    let mut entries = entries.into_iter().peekable();
    while let Some(&(_, (term, _))) = entries.peek() {
        let of_term = std::iter::from_fn(|| entries.next_if(|(_, (other, _))| *other == term));
        let batch = of_term
            .take(BATCH_MAX)
            .map(|(index, (_, entry))| sessions.replay(index, entry));
        durable.log.append(Batch::new(term, batch.collect()));
    }
    durable.records()
}
