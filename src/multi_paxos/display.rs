//! Formatting for the Explorer, counterexamples and logs. A vote is written `ballot:value`.

use alloc::vec::Vec;
use core::fmt::{self, Debug};

use super::messages::NO_VOTES;
use super::{Durable, Log, Message, Output, Record, Role, Span, State};
use crate::replicated_log::probe::{Purpose, is_probe};
use crate::replicated_log::{
    Counted, Progress, Sending, Servers, StateMachine, number, write_entries, write_round,
    write_windows,
};

impl<M: StateMachine> Debug for Message<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ballot = self.ballot();
        match self {
            Self::Prepare {
                after: NO_VOTES, ..
            } => write!(f, "Prepare(ballot {ballot}, keep-alive"),
            Self::Promise {
                after: NO_VOTES, ..
            } => write!(f, "Promise(ballot {ballot}, keep-alive"),
            Self::Prepare {
                after, chunk: 0, ..
            } => {
                write!(f, "Prepare(ballot {ballot}, after slot {after}")
            }
            Self::Prepare { after, chunk, .. } => {
                write!(
                    f,
                    "Prepare(ballot {ballot}, after slot {after}, has {}",
                    Counted(*chunk, "chunk")
                )
            }
            Self::Promise {
                after, votes, last, ..
            } => write!(
                f,
                "Promise(ballot {ballot}, after slot {after}: {votes:?}, log ends at {last}"
            ),
            Self::Compacted { part, .. } => write!(f, "Compacted(ballot {ballot}, {part:?}"),
            Self::Accept { .. } if let Some((slot, value)) = self.resent_value() => {
                write!(f, "Accept(ballot {ballot}, compare slot {slot}: {value:?}")
            }
            Self::Accept { after, .. } if is_probe(*after) => {
                write!(f, "Accept(ballot {ballot}, {}", Purpose(*after))
            }
            Self::Missing { after, .. } if is_probe(*after) => {
                write!(f, "Missing(ballot {ballot}, {}", Purpose(*after))
            }
            Self::Accept {
                after,
                entries,
                commit,
                ..
            } => write!(
                f,
                "Accept(ballot {ballot}, after slot {after}: {entries:?}, committed {commit}"
            ),
            Self::Accepted { through, .. } => {
                write!(f, "Accepted(ballot {ballot}, up to slot {through}")
            }
            Self::Missing { after, through, .. } => {
                write!(f, "Missing(ballot {ballot}, has {through} of {after} slots")
            }
            Self::Commit { commit, .. } => write!(f, "Commit(ballot {ballot}, up to slot {commit}"),
            Self::Rejected { .. } => write!(f, "Rejected(promised {ballot}"),
            Self::Install { part, .. } => write!(f, "Install(ballot {ballot}, {part:?}"),
            Self::Received { last, next, .. } => write!(
                f,
                "Received(ballot {ballot}, snapshot up to {last:?}, {}",
                Counted(*next, "chunk")
            ),
            Self::RequestPreVote { .. } => write!(f, "RequestPreVote(after ballot {ballot}"),
            Self::PreVote { .. } => write!(f, "PreVote(after ballot {ballot}"),
            Self::RequestPreVoteHolding { held, .. } => {
                write!(f, "RequestPreVote(after ballot {ballot}, holds {held:?}")
            }
            Self::PrepareHolding { held, .. } => {
                write!(f, "Prepare(ballot {ballot}, holds {held:?}")
            }
            Self::Promising { .. } => write!(f, "Promising(ballot {ballot}"),
            Self::Learn { chosen, .. } => write!(f, "Learn(ballot {ballot}, {chosen:?}"),
            Self::TimeoutNow { .. } => write!(f, "TimeoutNow(ballot {ballot}"),
            Self::Reminder { acknowledged, .. } => {
                write!(f, "Reminder(ballot {ballot}, acknowledged {acknowledged}")
            }
            Self::Fingerprint {
                slot, fingerprint, ..
            } => write!(
                f,
                "Fingerprint(ballot {ballot}, slot {slot}: {fingerprint:x}"
            ),
        }?;
        match self {
            Self::Accept { round, .. }
            | Self::Accepted { round, .. }
            | Self::Missing { round, .. }
            | Self::Install { round, .. }
            | Self::Received { round, .. } => write_round(f, *round),
            _ => write_round(f, 0),
        }
    }
}

impl Debug for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (ballot, first, last) = (self.ballot, self.after.saturating_add(1), self.through);
        match last.checked_sub(first) {
            None => write!(f, "no vote after slot {}", self.after),
            Some(0) => write!(f, "slot {first} of ballot {ballot}"),
            Some(_) => write!(f, "slots {first} to {last} of ballot {ballot}"),
        }
    }
}

impl<M: StateMachine> Debug for Output<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Chosen { first, entries } => write!(f, "Chosen(from slot {first}: {entries:?})"),
            Self::Common(crate::replicated_log::Output::Leads { term }) => {
                write!(f, "Leads(ballot {term})")
            }
            Self::Common(crate::replicated_log::Output::Committed {
                term, first, last, ..
            }) => {
                let slots = Span {
                    ballot: *term,
                    after: first.saturating_sub(1),
                    through: *last,
                };
                write!(f, "Committed({slots:?})")
            }
            Self::Common(output) => output.fmt(f),
        }
    }
}

impl<M: StateMachine> Debug for Record<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Promised { ballot, commit } => {
                write!(f, "Promised(ballot {ballot}, committed {commit})")
            }
            Self::Accepted { after, entries } => {
                write!(f, "Accepted(after slot {after}: {entries:?})")
            }
            Self::Committed(slot) => write!(f, "Committed(up to slot {slot})"),
            Self::Snapshot(snapshot) => write!(f, "Snapshot({snapshot:?})"),
        }
    }
}

impl<C: Debug> Debug for Log<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.before() > 0 {
            write!(f, "..{} ", self.before())?;
        }
        write_entries(f, self.votes().map(|(_, ballot, entry)| (ballot, entry)))
    }
}

impl<M: StateMachine> Debug for Durable<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "promised {}, log {:?}", self.promised, self.log)
    }
}

impl<M: StateMachine> Debug for State<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(alarm) = self.alarm {
            write!(f, "stopped by {alarm:?}, ")?;
        }
        write!(f, "{:?}, promised {}", self.role, self.promised)?;
        write!(f, ", log {:?}, committed {}", self.log, self.commit)?;
        if self.leaderless > 0 {
            write!(
                f,
                ", {} without a leader",
                Counted(self.leaderless, "ballot")
            )?;
        }
        if self.has_failed {
            write!(f, ", a campaign has failed")?;
        }
        if let Some(taken) = &self.taken {
            write!(f, ", has taken a snapshot {taken:?}")?;
        }
        match &self.installing {
            Some((_, installing)) => write!(f, ", {installing:?}"),
            None => Ok(()),
        }
    }
}

impl<M: StateMachine> Debug for Role<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Follower(None) => write!(f, "follower"),
            Self::Follower(Some(leader)) => write!(f, "follower of {}", number(*leader)),
            Self::Voter => write!(f, "voter"),
            Self::PreCandidate(votes) => write!(f, "pre-candidate, votes {:?}", Servers(*votes)),
            Self::Candidate(it) => write!(f, "candidate, {it:?}"),
            Self::Leader(it) => write!(f, "leader ({it:?})"),
        }
    }
}

impl<M: StateMachine> Debug for super::Candidate<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let promises = Servers(self.promises);
        write!(f, "promises {promises:?}, adopted {:?}", self.adopted)
    }
}

impl<M: StateMachine> Debug for super::Leader<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let each = |slot: fn(&Progress<M>) -> _| self.progress.iter().map(slot).collect::<Vec<_>>();
        let (durable, matched, next) = (self.durable, each(|it| it.matched), each(|it| it.next));
        write!(
            f,
            "durable through {durable}, acknowledged {matched:?}, next {next:?}"
        )?;
        write_windows(f, &self.progress)?;
        for (number, progress) in (1..).zip(&self.progress) {
            if progress.sending == Sending::Probe {
                write!(f, ", probing {number}")?;
            }
        }
        if !self.reads.is_empty() {
            write!(f, ", {} pending", Counted(self.reads.len(), "read"))?;
        }
        if self.unanswered > 0 {
            write!(f, ", {} unanswered", Counted(self.unanswered, "heartbeat"))?;
        }
        match self.transfer.map(|it| it.to) {
            Some(Some(to)) => write!(f, ", transfers to {}", number(to))?,
            Some(None) => write!(f, ", transfers")?,
            None => {}
        }
        Ok(())
    }
}
