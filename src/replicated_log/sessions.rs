//! Sessions: that a command which a client sends again is applied once (§8; thesis §6.3).
//!
//! A client opens a session, whose name is the index of the entry that opened it. It numbers its commands, has one under
//! way at a time, and may send it again, to anybody, until it has a reply. Whoever wants several under way opens
//! several sessions. All servers decide alike what is repeated and which sessions end, because they decide it when
//! they apply the log; so sessions are a part of the snapshot. What they decide it by is in the log too: an entry that
//! opens a session carries the limit of the leader that appended it.
//!
//! # Strangers
//!
//! An index can be guessed. So a session belongs to a [`ClientId`], which cannot: commands of others do not use it. If too many
//! sessions are open, those end that were not used for longest. But first, clients that have more than an eighth of all lose theirs: one that opens many
//! ends its own.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::fmt::{self, Debug};

use serde::{Deserialize, Serialize};

use super::{Entry, Index};
use crate::protocol::Permute;

/// The id of a client: 128 random bits, which the client has drawn and tells nobody but the servers.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct ClientId(pub [u8; 16]);

/// The first bits only, for a log is read by many.
impl Debug for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:02x}{:02x}…", self.0[0], self.0[1])
    }
}

/// A proposal of a client. The leader makes an [`Entry`] of it, and adds the fields that no client chooses.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
#[permute(no_ids)]
pub enum Proposal<C> {
    /// To open a session.
    OpenSession {
        /// The client.
        client: ClientId,
        /// By which the client knows the reply.
        ticket: u64,
    },
    /// To apply a command to the state machine.
    Command {
        /// The command's session and number. Without, the client is not answered, and a command that is sent again is
        /// applied again.
        origin: Option<Origin>,
        /// The command for the state machine.
        command: C,
    },
}

impl<C> Proposal<C> {
    /// The entry that a leader with this limit on open sessions appends.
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

/// How many sessions are open at most, whatever limit an entry carries. Servers decide by it what ends, so that it is the
/// same for all: another value is another version of what is replicated.
pub const SESSIONS_MAX: u64 = 1 << 20;

/// The origin of a command: the client, its session, and the command's number in it.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub struct Origin {
    /// The client that has sent the command.
    pub client: ClientId,
    /// The index of the entry that opened the session.
    pub session: Index,
    /// The command's number in it, from 1.
    pub sequence: u64,
}

/// One client's session.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Session<Reply> {
    /// The client that has opened it.
    pub client: ClientId,
    /// The index of the last entry that used it.
    pub used: Index,
    /// The number of its last command; 0 if it had none.
    pub sequence: u64,
    /// The reply to the last command of the session; `None` if it had none.
    pub reply: Option<Reply>,
}

/// All sessions that are open.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Sessions<Reply> {
    open: BTreeMap<Index, Session<Reply>>,
}

/// The outcome of a session's command.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Outcome<Reply> {
    /// It is applied, now or the first time.
    Applied(Reply),
    /// It was applied, and the client has seen the reply: it has sent a later one.
    Past,
    /// The client has no such session, or no more.
    Ended,
}

/// The decisions about sessions, which each protocol names among its own rules.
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
    /// Opens the session of this name. If more than `sessions_max` are open then, some end, and an eighth of so many with them:
    /// looking for them takes long, and is not to be done for each session that is opened.
    ///
    /// The limit is replicated, and comes from a peer: no more than [`SESSIONS_MAX`] stay open, whatever it is.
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

    /// Ends this many sessions. Each time it is the one that was not used for longest, of the client that exceeds this share most, or of all
    /// clients if none does.
    fn end(&mut self, count: usize, share: usize) {
        let open = self.open.iter();
        let by_client =
            open.map(|(name, session)| (session.client, Reverse((session.used, *name))));
        let mut by_client: Vec<_> = by_client.collect();
        by_client.sort_unstable();
        // The place of each session among those of its client: 0 for the one that was used last.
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

    /// Applies a command, the entry at `index`, unless it is repeated.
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

    /// Those that are open, by name.
    pub fn iter(&self) -> impl Iterator<Item = (Index, &Session<Reply>)> {
        self.open.iter().map(|(index, session)| (*index, session))
    }
}
