//! Messages between servers, and outputs to the application.

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Ballot, Slot, Span};
use crate::protocol::NUMBER_MAX;
use crate::replicated_log::probe::KEEP_ALIVE;
use crate::replicated_log::{self, Batch, Entries, Part, Position, StateMachine};

/// A Prepare with this `after` requests no votes. It only keeps the acceptor from campaigning.
pub(super) const NO_VOTES: Slot = NUMBER_MAX;

/// A message between servers. `round` is the leader's latest read round, which responses echo.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
#[expect(missing_docs, reason = "each variant describes its fields")]
pub enum Message<M: StateMachine> {
    /// Phase 1a: a candidate requests a promise, and the votes in the slots that follow `after`. If
    /// those are compacted, it requests the snapshot's chunk with the number `chunk` instead.
    Prepare {
        ballot: Ballot,
        after: Slot,
        chunk: u64,
    },
    /// Phase 1b: a promise, with as many votes as fit in a message, starting at slot `after + 1`.
    /// The acceptor's log ends at `last`. If `after` is higher than in the request, the acceptor
    /// has the same votes as the candidate in the skipped slots.
    Promise {
        ballot: Ballot,
        after: Slot,
        votes: Entries<M::Command>,
        last: Slot,
    },
    /// Phase 1b: a promise with a snapshot chunk, because some requested slots are compacted.
    Compacted { ballot: Ballot, part: Part<M> },
    /// Phase 2a: a leader proposes entries for the slots that follow `after`. The slots up to
    /// `commit` are chosen. Without entries, this is a heartbeat or a
    /// [probe](replicated_log::is_probe).
    Accept {
        ballot: Ballot,
        after: Slot,
        entries: Entries<M::Command>,
        commit: Slot,
        round: u64,
    },
    /// Phase 2b: the acceptor has accepted each slot up to `through` in this ballot, or knows that
    /// it is chosen.
    Accepted {
        ballot: Ballot,
        through: Slot,
        round: u64,
    },
    /// The acceptor has ignored an Accept of the slots that follow `after`, because it can
    /// acknowledge only those up to `through`.
    Missing {
        ballot: Ballot,
        after: Slot,
        through: Slot,
        round: u64,
    },
    /// The slots up to `commit` are chosen. This message has no response.
    Commit { ballot: Ballot, commit: Slot },
    /// The sender has promised this ballot, which is higher than that of the request (§2.2).
    Rejected { ballot: Ballot },
    /// A leader sends a chunk of its snapshot. The response to the last one is `Accepted`.
    Install {
        ballot: Ballot,
        part: Part<M>,
        round: u64,
    },
    /// A follower needs the chunk with the number `next` of the snapshot that ends at `last`.
    Received {
        ballot: Ballot,
        last: Position,
        next: u64,
        round: u64,
    },
    /// A server that has promised this ballot asks whether it should campaign (thesis §9.6).
    RequestPreVote { ballot: Ballot },
    /// The sender has no leader. It echoes the ballot of the request, and promises nothing.
    PreVote { ballot: Ballot },
    /// A `RequestPreVote` that also describes the sender's log. The sender has committed up to
    /// `held.after`, and holds the votes in `held`.
    RequestPreVoteHolding { ballot: Ballot, held: Span },
    /// A `Prepare` for the slots that follow `held.after`. The candidate already holds the votes in
    /// `held`, so the promise may omit them.
    PrepareHolding { ballot: Ballot, held: Span },
    /// A part of a promise has arrived. This is the [keep-alive](Message::keep_alive) of a promise.
    Promising { ballot: Ballot },
    /// A leader announces that these votes of an earlier ballot are chosen. This message has no
    /// response.
    Learn { ballot: Ballot, chosen: Span },
    /// A leader transfers leadership: the receiver begins phase 1 at once (thesis §3.10).
    TimeoutNow { ballot: Ballot },
}

impl<M: StateMachine> Message<M> {
    /// The ballot of the message.
    pub fn ballot(&self) -> Ballot {
        let (Self::Prepare { ballot, .. }
        | Self::Promise { ballot, .. }
        | Self::Compacted { ballot, .. }
        | Self::Accept { ballot, .. }
        | Self::Accepted { ballot, .. }
        | Self::Missing { ballot, .. }
        | Self::Commit { ballot, .. }
        | Self::Rejected { ballot }
        | Self::Install { ballot, .. }
        | Self::Received { ballot, .. }
        | Self::RequestPreVote { ballot }
        | Self::PreVote { ballot }
        | Self::RequestPreVoteHolding { ballot, .. }
        | Self::PrepareHolding { ballot, .. }
        | Self::Promising { ballot }
        | Self::Learn { ballot, .. }
        | Self::TimeoutNow { ballot }) = self;
        *ballot
    }

    /// A substitute to deliver while this message is still arriving, or if the receiver cannot
    /// store it. The substitute keeps the ballot from timing out, and changes no log. Returns
    /// `None` for kinds of message that are always small.
    pub fn keep_alive(&self) -> Option<Self> {
        match *self {
            Self::Accept { ballot, round, .. } | Self::Install { ballot, round, .. } => {
                Some(Self::probe(ballot, KEEP_ALIVE, round))
            }
            Self::Promise { ballot, .. } | Self::Compacted { ballot, .. } => {
                Some(Self::Promising { ballot })
            }
            _ => None,
        }
    }

    /// Converts the message for a server of version 0.1.1, which cannot decode the newer variants.
    /// Returns `None` if there is no equivalent. Such a server may be sent values that it already
    /// has, and cannot be the target of a leadership transfer.
    pub fn without_additions(self) -> Option<Self> {
        match self {
            Self::RequestPreVoteHolding { ballot, .. } => Some(Self::RequestPreVote { ballot }),
            Self::PrepareHolding { ballot, held } => Some(Self::Prepare {
                ballot,
                after: held.after,
                chunk: 0,
            }),
            Self::Promising { .. } | Self::Learn { .. } | Self::TimeoutNow { .. } => None,
            message => Some(message),
        }
    }

    pub(super) fn probe(ballot: Ballot, after: Slot, round: u64) -> Self {
        Self::Accept {
            ballot,
            after,
            entries: Entries::default(),
            commit: 0,
            round,
        }
    }

    /// Whether no number that a server computes with, or stores, exceeds [`NUMBER_MAX`].
    pub(super) fn is_possible(&self) -> bool {
        let highest = match self {
            Self::Promise { after, votes, .. } => {
                votes.batches().map(Batch::term).fold(*after, Ord::max)
            }
            Self::Prepare { after, .. }
            | Self::Accept { after, .. }
            | Self::Missing { after, .. } => *after,
            Self::Compacted { part, .. } | Self::Install { part, .. } => part.last.highest(),
            Self::RequestPreVoteHolding { held: span, .. }
            | Self::PrepareHolding { held: span, .. }
            | Self::Learn { chosen: span, .. } => span.after.max(span.through),
            _ => 0,
        };
        highest.max(self.ballot()) <= NUMBER_MAX
    }
}

/// An output of a server.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
pub enum Output<M: StateMachine> {
    /// These entries are chosen, and the server has applied them.
    Chosen {
        /// The slot of the first entry.
        first: Slot,
        /// The entries, with the ballot in which this server has accepted them.
        entries: Entries<M::Command>,
    },
    /// An output that Raft has too. `Committed` appears only when a snapshot is installed.
    Common(replicated_log::Output<M>),
}

/// Converts `Chosen` to `Committed`, with both `by` and `term` set to the ballot of the entries.
impl<M: StateMachine> From<Output<M>> for replicated_log::Output<M> {
    fn from(output: Output<M>) -> Self {
        match output {
            Output::Common(output) => output,
            Output::Chosen { first, entries } => {
                let term = entries.last_term().unwrap_or_default();
                Self::Committed {
                    by: term,
                    term,
                    first,
                    last: (first + entries.len() as Slot).saturating_sub(1),
                }
            }
        }
    }
}
