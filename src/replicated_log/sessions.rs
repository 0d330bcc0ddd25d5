//! Client sessions, which ensure that a retried command is applied only once (Raft paper §8;
//! Ongaro's thesis §6.3).
//!
//! A session's id is the index of the entry that opened it. The client numbers its commands, and
//! has at most one outstanding per session. It may retry that command at any server until it gets a
//! reply. Concurrent commands need separate sessions.
//!
//! All servers must agree on duplicates and evictions. Therefore:
//!
//! - Servers detect duplicates and evict sessions while they apply the log.
//! - Snapshots include the sessions.
//! - An entry that opens a session carries the leader's limit on open sessions.
//!
//! # Untrusted clients
//!
//! A session id is easy to guess, so each session belongs to a secret [`ClientId`], and rejects
//! commands from other clients.
//!
//! If too many sessions are open, the least recently used are evicted. However, a client that holds
//! more than about an eighth of the allowed sessions loses its sessions first. This protects the
//! other clients from one that opens many sessions under a single id.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::fmt::{self, Debug};

use serde::{Deserialize, Serialize};

use super::{Entry, Index};
use crate::protocol::Permute;

/// A client id: 128 random bits that the client generates, and reveals only to the servers.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct ClientId(pub [u8; 16]);

/// Prints only the first two bytes, so that diagnostic logs do not leak the id.
impl Debug for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:02x}{:02x}…", self.0[0], self.0[1])
    }
}

/// A client's proposal. The leader turns it into an [`Entry`], adding the fields that clients may
/// not choose.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
#[permute(no_ids)]
pub enum Proposal<C> {
    /// Opens a session.
    OpenSession {
        /// The client.
        client: ClientId,
        /// The request id, which the response echoes.
        ticket: u64,
    },
    /// Applies a command to the state machine.
    Command {
        /// The command's session and sequence number. If `None`, the client gets no response, and a
        /// retried command is applied again.
        origin: Option<Origin>,
        /// The command for the state machine.
        command: C,
    },
}

impl<C> Proposal<C> {
    /// Converts the proposal to a log entry. `sessions_max` is the leader's limit on open sessions.
    pub(crate) fn into_entry(self, sessions_max: usize) -> Entry<C> {
        match self {
            Proposal::OpenSession { client, ticket } => Entry::OpenSession {
                client,
                ticket,
                sessions_max: sessions_max as u64,
            },
            Proposal::Command { origin, command } => Entry::Command { origin, command },
        }
    }
}

/// The hard limit on open sessions, even if an `OpenSession` entry allows more. All servers must
/// evict the same sessions, so changing this constant breaks compatibility.
pub const SESSIONS_MAX: u64 = 1 << 20;

/// Identifies a command by its client, its session and its sequence number.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub struct Origin {
    /// The client that has sent the command.
    pub client: ClientId,
    /// The index of the entry that opened the session.
    pub session: Index,
    /// The command's sequence number within the session, from 1.
    pub sequence: u64,
}

/// One client's session.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Session<Reply> {
    /// The client that owns the session.
    pub client: ClientId,
    /// The index of the last entry that used the session. It determines the order of eviction.
    pub used: Index,
    /// The sequence number of the last applied command, or 0 if there is none.
    pub sequence: u64,
    /// The cached reply to the last applied command, or `None` if no command has been applied yet.
    pub reply: Option<Reply>,
}

/// All sessions that are open.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
// The codec's checks recognise a snapshot by this name.
#[serde(rename = "quorate::Sessions")]
pub struct Sessions<Reply> {
    open: BTreeMap<Index, Session<Reply>>,
}

/// The outcome of a session's command.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Outcome<Reply> {
    /// The command was applied. For a duplicate, this is the cached reply.
    Applied(Reply),
    /// The command was skipped, because the session has already applied a later one.
    Past,
    /// The session was evicted, never existed, or belongs to another client.
    Ended,
}

/// The rules for session ownership and duplicate detection. Each protocol implements them by
/// delegating to its own `Rules` trait.
pub(crate) trait SessionRules {
    fn may_use(&self, owner: ClientId, client: ClientId) -> bool;
    fn is_repeated(&self, applied: u64, sequence: u64) -> bool;
}

impl<Reply> Default for Sessions<Reply> {
    fn default() -> Self {
        Self {
            open: BTreeMap::new(),
        }
    }
}

impl<Reply: Clone> Sessions<Reply> {
    /// Opens a session. If that exceeds `sessions_max`, evicts sessions down to seven eighths of
    /// the limit. Evicting in bulk amortises the cost of sorting the sessions.
    ///
    /// `sessions_max` may come from a peer, so it is capped at [`SESSIONS_MAX`].
    pub fn open(&mut self, session: Index, client: ClientId, sessions_max: u64) {
        let opened = Session {
            client,
            used: session,
            sequence: 0,
            reply: None,
        };
        self.open.insert(session, opened);
        let max = sessions_max.min(SESSIONS_MAX) as usize;
        if self.open.len() > max {
            self.end(self.open.len() - (max - max / 8), max / 8);
        }
    }

    /// Evicts `count` sessions, in two phases:
    ///
    /// 1. While any client has more than `share + 1` sessions, the client with the most sessions
    ///    loses its least recently used one.
    /// 2. After that, the least recently used sessions are evicted, regardless of their owners.
    fn end(&mut self, count: usize, share: usize) {
        let open = self.open.iter();
        let by_client =
            open.map(|(name, session)| (session.client, Reverse((session.used, *name))));
        let mut by_client: Vec<_> = by_client.collect();
        by_client.sort_unstable();
        // Rank each client's sessions by recency. The most recently used has rank 0.
        let clients = by_client.chunk_by(|(one, _), (other, _)| one == other);
        let placed = clients.flat_map(|sessions| (0_usize..).zip(sessions));
        let mut placed: Vec<_> = placed
            .map(|(place, (_, Reverse(by_use)))| (Reverse(place.saturating_sub(share)), *by_use))
            .collect();
        placed.select_nth_unstable(count - 1);
        for (_, (_, name)) in &placed[..count] {
            self.open.remove(name);
        }
    }

    /// Applies the command at `index`, unless it is a duplicate or its session is invalid.
    pub(crate) fn apply_by(
        &mut self,
        rules: impl SessionRules,
        index: Index,
        origin: Origin,
        apply: impl FnOnce() -> Reply,
    ) -> Outcome<Reply> {
        let session = self.open.get_mut(&origin.session);
        let Some(session) = session.filter(|session| rules.may_use(session.client, origin.client))
        else {
            return Outcome::Ended;
        };
        session.used = index;
        if !rules.is_repeated(session.sequence, origin.sequence) {
            session.sequence = origin.sequence;
            session.reply = Some(apply());
        }
        match &session.reply {
            Some(reply) if session.sequence == origin.sequence => Outcome::Applied(reply.clone()),
            _ => Outcome::Past,
        }
    }

    /// Returns the index of an entry about which these sessions and those of a `later` snapshot
    /// disagree, which proves that the snapshot belongs to another history. `is_known` says whether
    /// these sessions reflect the entry with a given index.
    ///
    /// A session that `later` lacks proves nothing, because it may have been evicted. Replies are not
    /// compared, because a user's machine need not give equal ones on all servers.
    pub(crate) fn conflict(&self, later: &Self, is_known: impl Fn(Index) -> bool) -> Option<Index> {
        for (opened, theirs) in later.iter().filter(|(opened, _)| is_known(*opened)) {
            let own = self.open.get(&opened);
            let Some(own) = own.filter(|own| own.client == theirs.client) else {
                return Some(opened);
            };
            if theirs.sequence < own.sequence {
                return Some(own.used);
            }
            let is_unchanged = theirs.used == own.used && theirs.sequence == own.sequence;
            if is_known(theirs.used) && !is_unchanged {
                return Some(theirs.used.max(own.used));
            }
        }
        None
    }

    /// The open sessions, in the order of their ids.
    pub fn iter(&self) -> impl Iterator<Item = (Index, &Session<Reply>)> {
        self.open.iter().map(|(index, session)| (*index, session))
    }
}
