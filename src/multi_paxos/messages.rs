//! Messages between servers, and outputs to the application.

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Ballot, Slot, Span};
use crate::protocol::NUMBER_MAX;
use crate::replicated_log::probe::{self, KEEP_ALIVE};
use crate::replicated_log::{self, Batch, Entries, Entry, Part, Position, StateMachine};

/// A slot beyond the end of every log. A Prepare with `after: NO_VOTES` requests no votes. A
/// candidate sends such a Prepare to keep an acceptor from campaigning.
pub(super) const NO_VOTES: Slot = NUMBER_MAX;

/// A message between servers.
///
/// The `round` fields confirm leadership for linearizable reads. The leader sends the number of its
/// latest read round, and followers echo that number.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
#[expect(missing_docs, reason = "each variant describes its fields")]
pub enum Message<M: StateMachine> {
    /// Phase 1a: a candidate requests a promise, and the acceptor's votes from slot `after + 1`
    /// onwards. If that slot is compacted, the acceptor sends a chunk of its snapshot instead of
    /// votes. `chunk` is the index of the chunk to send.
    Prepare {
        ballot: Ballot,
        after: Slot,
        chunk: u64,
    },
    /// Phase 1b: a promise, with as many votes as fit in a message. The votes start at slot
    /// `after + 1`, and the acceptor's log ends at `last`. The acceptor may skip votes that the
    /// candidate already has, so `after` can be higher than in the request.
    Promise {
        ballot: Ballot,
        after: Slot,
        votes: Entries<M::Command>,
        last: Slot,
    },
    /// Phase 1b: a promise with a snapshot chunk, because some requested slots are compacted.
    Compacted { ballot: Ballot, part: Part<M> },
    /// Phase 2a: a leader proposes `entries`, starting at slot `after + 1`. `commit` is the
    /// leader's commit index. Without entries, this is a heartbeat or a
    /// [probe](replicated_log::is_probe). A probe proposes nothing, but may
    /// [resend a value](Message::resent_value), or carry the hash of a large one in `commit`.
    Accept {
        ballot: Ballot,
        after: Slot,
        entries: Entries<M::Command>,
        commit: Slot,
        round: u64,
    },
    /// Phase 2b: for each slot in `1..=through`, the acceptor either has voted in this ballot or
    /// knows the chosen value.
    Accepted {
        ballot: Ballot,
        through: Slot,
        round: u64,
    },
    /// The acceptor has ignored an Accept whose entries would leave a gap. `after` echoes the
    /// Accept. `through` is the last slot that the acceptor can acknowledge. In response to the hash
    /// of a value, this requests that value if `through` equals `after`.
    Missing {
        ballot: Ballot,
        after: Slot,
        through: Slot,
        round: u64,
    },
    /// A leader announces its commit index. The receiver does not acknowledge this message.
    Commit { ballot: Ballot, commit: Slot },
    /// The sender has promised this ballot, which is higher than that of the request (§2.2).
    Rejected { ballot: Ballot },
    /// A leader sends a chunk of its snapshot. The follower responds with `Received`, or with
    /// `Accepted` once the snapshot is complete.
    Install {
        ballot: Ballot,
        part: Part<M>,
        round: u64,
    },
    /// A follower requests the snapshot chunk at index `next`. `last` identifies the snapshot.
    Received {
        ballot: Ballot,
        last: Position,
        next: u64,
        round: u64,
    },
    /// Unused. It keeps the positions of the following variants in the encoding.
    RequestPreVote { ballot: Ballot },
    /// The sender grants a pre-vote, which is not a promise. `ballot` echoes the request.
    PreVote { ballot: Ballot },
    /// A server asks whether it should campaign (thesis §9.6). `ballot` is its current promise.
    /// `held.after` is its commit index, and `held` identifies the votes that directly follow it.
    RequestPreVoteHolding { ballot: Ballot, held: Span },
    /// A `Prepare` for the slots from `held.after + 1` onwards. The candidate already has the votes
    /// that `held` identifies, so the promise may omit them.
    PrepareHolding { ballot: Ballot, held: Span },
    /// The [keep-alive](Message::keep_alive) that is delivered while a large promise is arriving.
    Promising { ballot: Ballot },
    /// A leader announces that the votes in the span `chosen`, cast in an earlier ballot, are
    /// chosen. The receiver does not acknowledge this message.
    Learn { ballot: Ballot, chosen: Span },
    /// A leader transfers leadership: the receiver begins phase 1 at once (thesis §3.10).
    TimeoutNow { ballot: Ballot },
    /// A leader tells a follower the last slot that it has acknowledged in this ballot. The follower
    /// does not respond, but [stops](replicated_log::Alarm::Lost) if it has lost that slot.
    Reminder { ballot: Ballot, acknowledged: Slot },
    /// Unused. Leaders of release 0.3.0 send it, and the receiver ignores it.
    Fingerprint {
        ballot: Ballot,
        slot: Slot,
        fingerprint: u64,
    },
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
        | Self::TimeoutNow { ballot }
        | Self::Reminder { ballot, .. }
        | Self::Fingerprint { ballot, .. }) = self;
        *ballot
    }

    /// Whether a leader or a candidate has sent this message. The others are responses.
    pub(super) fn is_request(&self) -> bool {
        match self {
            Self::Prepare { .. }
            | Self::Accept { .. }
            | Self::Commit { .. }
            | Self::Install { .. }
            | Self::RequestPreVote { .. }
            | Self::RequestPreVoteHolding { .. }
            | Self::PrepareHolding { .. }
            | Self::Learn { .. }
            | Self::TimeoutNow { .. }
            | Self::Reminder { .. }
            | Self::Fingerprint { .. } => true,
            Self::Promise { .. }
            | Self::Compacted { .. }
            | Self::Accepted { .. }
            | Self::Missing { .. }
            | Self::Rejected { .. }
            | Self::Received { .. }
            | Self::PreVote { .. }
            | Self::Promising { .. } => false,
        }
    }

    /// Returns a small substitute for this message, or `None` if this kind of message is always
    /// small. The substitute keeps the receiver from timing out, and changes no log.
    ///
    /// Deliver the substitute while the original is still arriving, or if the receiver cannot store
    /// the original.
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

    /// The slot and the value, if this message resends a leader's value for comparison. The follower
    /// neither accepts the value nor responds, but [stops](replicated_log::Alarm::Contradicted) if
    /// it knows that another value was chosen.
    pub fn resent_value(&self) -> Option<(Slot, &Entry<M::Command>)> {
        let Self::Accept { after, entries, .. } = self else {
            return None;
        };
        let slot = probe::compared_slot(*after)?;
        let (_, value) = entries.iter().next()?;
        Some((slot, value))
    }

    /// The slot and the hash, if this message carries a [hint](super::hint) in place of a value.
    pub(super) fn hint(&self) -> Option<(Slot, u64)> {
        match *self {
            Self::Accept {
                after,
                ref entries,
                commit,
                ..
            } if entries.is_empty() => Some((probe::compared_slot(after)?, commit)),
            _ => None,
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

    /// Whether the ballots and slots that the receiver would store or use in arithmetic are all at
    /// most [`NUMBER_MAX`].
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
    /// An output shared with Raft. Multi-Paxos emits the shared `Committed` only when it installs a
    /// snapshot. It reports all other commits as `Chosen`.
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
