//! Messages between servers: the requests of Figures 2 and 13 of the paper, and their responses.

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Batch, Chunk, Entries, Index, Position, StateMachine, Term};
use crate::protocol::{NUMBER_MAX, Permute};
use crate::replicated_log::probe::KEEP_ALIVE;

/// A message between servers. Each carries the term of its sender (§5.1).
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Permute, Serialize, Deserialize)]
#[permute(no_ids)]
#[serde(bound = "")]
pub enum Message<M: StateMachine> {
    /// A candidate requests a vote (§5.2).
    RequestVote {
        /// The candidate's term.
        term: Term,
        /// The position of the last entry in the candidate's log (§5.4.1).
        last: Position,
    },
    /// The response to [`Message::RequestVote`].
    Vote {
        /// The term of the server that responds.
        term: Term,
        /// Whether the candidate receives the server's vote.
        granted: bool,
    },
    /// A leader replicates entries (§5.3). Without entries this is a heartbeat, or a
    /// [probe](crate::replicated_log::is_probe).
    AppendEntries {
        /// The leader's term.
        term: Term,
        /// The position in the leader's log that precedes `entries`: prevLogTerm and prevLogIndex.
        previous: Position,
        /// The entries to append.
        entries: Entries<M::Command>,
        /// The leader's commit index.
        commit: Index,
        /// The leader's latest read round, which the response echoes (thesis §6.4).
        round: u64,
    },
    /// A leader announces a new commit index without waiting for the next
    /// [`Message::AppendEntries`]. The message goes to followers that have been sent all entries. A
    /// follower responds only if the logs do not match, or if the leader's term is stale.
    Commit {
        /// The leader's term.
        term: Term,
        /// The position of the last entry in the leader's log.
        last: Position,
        /// The leader's commit index.
        commit: Index,
    },
    /// The response to a successful [`Message::AppendEntries`].
    Appended {
        /// The follower's term.
        term: Term,
        /// The index up to which the follower's log is known to agree with the leader's.
        matched: Index,
        /// The read round, echoed from the request.
        round: u64,
    },
    /// The response to [`Message::AppendEntries`] if the logs do not agree at `previous`.
    NotAppended {
        /// The follower's term.
        term: Term,
        /// The index of `previous` in the request.
        rejected: Index,
        /// The term of the follower's entry at `rejected`, or `None` if its log is too short.
        conflict: Option<Term>,
        /// The index of the follower's first entry with the conflicting term. If the follower's log
        /// is too short, this is the index after its last entry.
        first: Index,
        /// The read round, echoed from the request.
        round: u64,
    },
    /// A leader sends a chunk of its snapshot, which covers entries that the follower lacks (§7).
    InstallSnapshot {
        /// The leader's term.
        term: Term,
        /// The position of the last entry that the snapshot covers.
        last: Position,
        /// The zero-based index of this chunk.
        number: u64,
        /// How many chunks the snapshot has.
        chunks: u64,
        /// The chunk itself.
        chunk: Chunk<M>,
        /// The leader's latest read round, which the response echoes.
        round: u64,
    },
    /// The response to [`Message::InstallSnapshot`] while chunks are still missing. The final chunk
    /// is acknowledged with [`Message::Appended`] instead.
    Received {
        /// The follower's term.
        term: Term,
        /// The position of the last entry that the snapshot covers.
        last: Position,
        /// The number of the next chunk that the follower needs.
        next: u64,
        /// The read round, echoed from the request.
        round: u64,
    },
    /// A pre-candidate requests a pre-vote (thesis §9.6).
    RequestPreVote {
        /// The pre-candidate's current term, not the term in which it would campaign.
        term: Term,
        /// The position of the last entry in the pre-candidate's log.
        last: Position,
    },
    /// The response to [`Message::RequestPreVote`]. Unlike a vote, it is not binding.
    PreVote {
        /// The term of the server that responds.
        term: Term,
        /// Whether the server would vote for the pre-candidate.
        granted: bool,
    },
    /// A leader transfers leadership: the receiver campaigns at once (thesis §3.10).
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
    /// Rejects a [`Message::AppendEntries`], [`Message::Commit`] or [`Message::InstallSnapshot`]
    /// from an earlier term (Figure 2, AppendEntries 1). It does not echo the request's index or
    /// read round, because they are meaningless in the newer term.
    StaleTerm {
        /// The term of the server that responds.
        term: Term,
    },
    /// A [`Message::RequestVote`] from the target of a leadership transfer. A server may grant it
    /// even if it has a leader (thesis §4.2.3).
    RequestVoteInTransfer {
        /// The candidate's term.
        term: Term,
        /// The position of the last entry in the candidate's log.
        last: Position,
    },
    /// A leader tells a follower what it has acknowledged in this term. The follower does not
    /// respond, but [stops](super::Alarm::Lost) if it has lost the entry.
    Reminder {
        /// The leader's term.
        term: Term,
        /// The position of the last entry that the follower has acknowledged.
        acknowledged: Position,
    },
}

impl<M: StateMachine> Message<M> {
    /// The sender's term.
    pub fn term(&self) -> Term {
        match self {
            Message::RequestVote { term, .. }
            | Message::Vote { term, .. }
            | Message::AppendEntries { term, .. }
            | Message::Commit { term, .. }
            | Message::Appended { term, .. }
            | Message::NotAppended { term, .. }
            | Message::InstallSnapshot { term, .. }
            | Message::Received { term, .. }
            | Message::RequestPreVote { term, .. }
            | Message::PreVote { term, .. }
            | Message::TimeoutNow { term }
            | Message::StaleTerm { term }
            | Message::Reminder { term, .. }
            | Message::RequestVoteInTransfer { term, .. } => *term,
        }
    }

    /// Whether a leader or a candidate has sent this message. The others are responses.
    pub(super) fn is_request(&self) -> bool {
        match self {
            Self::RequestVote { .. }
            | Self::AppendEntries { .. }
            | Self::Commit { .. }
            | Self::InstallSnapshot { .. }
            | Self::RequestPreVote { .. }
            | Self::TimeoutNow { .. }
            | Self::Reminder { .. }
            | Self::RequestVoteInTransfer { .. } => true,
            Self::Vote { .. }
            | Self::Appended { .. }
            | Self::NotAppended { .. }
            | Self::Received { .. }
            | Self::PreVote { .. }
            | Self::StaleTerm { .. } => false,
        }
    }

    /// Whether this message tells a follower about the leader's log.
    pub(super) fn is_from_leader(&self) -> bool {
        matches!(
            self,
            Self::AppendEntries { .. }
                | Self::Commit { .. }
                | Self::InstallSnapshot { .. }
                | Self::Reminder { .. }
        )
    }

    /// Returns a small substitute for this message, or `None` if this kind of message is always
    /// small. The substitute acts as a heartbeat, and changes no log.
    ///
    /// Deliver the substitute while the original is still arriving, or if the receiver cannot store
    /// the original.
    pub fn keep_alive(&self) -> Option<Self> {
        match *self {
            Self::AppendEntries { term, round, .. } | Self::InstallSnapshot { term, round, .. } => {
                Some(Self::probe(term, KEEP_ALIVE, round))
            }
            _ => None,
        }
    }

    pub(super) fn probe(term: Term, index: Index, round: u64) -> Self {
        Self::AppendEntries {
            term,
            previous: Position { term, index },
            entries: Entries::default(),
            commit: 0,
            round,
        }
    }

    /// Whether all terms, indices and counters in the message are at most [`NUMBER_MAX`].
    pub(super) fn is_possible(&self) -> bool {
        let highest = match self {
            Message::RequestVote { last, .. }
            | Message::RequestPreVote { last, .. }
            | Message::RequestVoteInTransfer { last, .. } => last.highest(),
            Message::Vote { .. }
            | Message::PreVote { .. }
            | Message::TimeoutNow { .. }
            | Message::StaleTerm { .. } => 0,
            Message::AppendEntries {
                previous,
                entries,
                commit,
                round,
                ..
            } => {
                let terms = entries.batches().map(Batch::term);
                let highest = terms.fold(previous.highest(), Ord::max);
                highest.max(*commit).max(*round)
            }
            Message::Reminder { acknowledged, .. } => acknowledged.highest(),
            Message::Commit { last, commit, .. } => last.highest().max(*commit),
            Message::Appended { matched, round, .. } => *matched.max(round),
            Message::NotAppended {
                rejected,
                conflict,
                first,
                round,
                ..
            } => conflict.unwrap_or(0).max(*rejected).max(*first).max(*round),
            Message::InstallSnapshot {
                last,
                number,
                chunks,
                round,
                ..
            } => last.highest().max(*number).max(*chunks).max(*round),
            Message::Received {
                last, next, round, ..
            } => last.highest().max(*next).max(*round),
        };
        highest.max(self.term()) <= NUMBER_MAX
    }
}
