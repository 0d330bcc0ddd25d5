//! Formatting for the Explorer, counterexamples and logs.

use alloc::vec::Vec;
use core::fmt::{self, Debug};

use super::{
    Durable, Follower, Leader, Lease, Message, Position, Progress, Record, Role, Sending, State,
    StateMachine, Transfer, number,
};
use crate::replicated_log::probe::{Purpose, is_probe};
use crate::replicated_log::{Counted, Servers, write_round, write_windows};

impl<M: StateMachine> Debug for Message<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::RequestVote { term, last } => {
                write!(f, "RequestVote(term {term}, log ends at {last:?})")
            }
            Message::Vote { term, granted } => {
                let granted = if *granted { "yes" } else { "no" };
                write!(f, "Vote(term {term}, {granted})")
            }
            Message::RequestPreVote { term, last } => {
                write!(f, "RequestPreVote(term {term}, log ends at {last:?})")
            }
            Message::PreVote { term, granted } => {
                let granted = if *granted { "yes" } else { "no" };
                write!(f, "PreVote(term {term}, {granted})")
            }
            Message::TimeoutNow { term } => write!(f, "TimeoutNow(term {term})"),
            Message::StaleTerm { term } => write!(f, "StaleTerm(term {term})"),
            Message::Reminder { term, acknowledged } => {
                write!(f, "Reminder(term {term}, acknowledged {acknowledged:?})")
            }
            Message::RequestVoteInTransfer { term, last } => {
                write!(
                    f,
                    "RequestVoteInTransfer(term {term}, log ends at {last:?})"
                )
            }
            Message::AppendEntries {
                term,
                previous: Position { index, .. },
                round,
                ..
            } if is_probe(*index) => {
                write!(f, "AppendEntries(term {term}, {}", Purpose(*index))?;
                write_round(f, *round)
            }
            Message::NotAppended {
                term,
                rejected,
                round,
                ..
            } if is_probe(*rejected) => {
                write!(f, "NotAppended(term {term}, {}", Purpose(*rejected))?;
                write_round(f, *round)
            }
            Message::AppendEntries {
                term,
                previous,
                entries,
                commit,
                round,
            } => {
                write!(
                    f,
                    "AppendEntries(term {term}, after {previous:?}: {entries:?}"
                )?;
                write!(f, ", committed {commit}")?;
                write_round(f, *round)
            }
            Message::Commit { term, last, commit } => {
                write!(
                    f,
                    "Commit(term {term}, log ends at {last:?}, committed {commit})"
                )
            }
            Message::Appended {
                term,
                matched,
                round,
            } => {
                write!(f, "Appended(term {term}, up to {matched}")?;
                write_round(f, *round)
            }
            Message::NotAppended {
                term,
                rejected,
                conflict,
                first,
                round,
            } => {
                write!(f, "NotAppended(term {term}, mismatch at {rejected}, ")?;
                match conflict {
                    Some(conflict) => write!(f, "term {conflict} starts at {first}")?,
                    None => write!(f, "next index {first}")?,
                }
                write_round(f, *round)
            }
            Message::InstallSnapshot {
                term,
                last,
                number,
                chunks,
                chunk,
                round,
            } => {
                write!(f, "InstallSnapshot(term {term}, up to {last:?}, ")?;
                write!(
                    f,
                    "chunk {} of {chunks}: {chunk:?}",
                    u128::from(*number) + 1
                )?;
                write_round(f, *round)
            }
            Message::Received {
                term,
                last,
                next,
                round,
            } => {
                write!(
                    f,
                    "Received(term {term}, snapshot up to {last:?}, {}",
                    Counted(*next, "chunk")
                )?;
                write_round(f, *round)
            }
        }
    }
}

impl<M: StateMachine> Debug for Record<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Record::Term { term, voted_for } => match voted_for {
                Some(server) => write!(f, "Term({term}, voted for {})", number(*server)),
                None => write!(f, "Term({term})"),
            },
            Record::Append { after, entries } => write!(f, "Append(after {after}: {entries:?})"),
            Record::Committed { index } => write!(f, "Committed(to {index})"),
            Record::Snapshot {
                snapshot,
                keeps_suffix,
            } => {
                let rest = if *keeps_suffix { "" } else { ", log discarded" };
                write!(f, "Snapshot({snapshot:?}{rest})")
            }
        }
    }
}

impl<M: StateMachine> Debug for Durable<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "term {}", self.term)?;
        if let Some(server) = self.voted_for {
            write!(f, ", voted for {}", number(server))?;
        }
        write!(f, ", log {:?}", self.log)
    }
}

impl<M: StateMachine> Debug for State<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(alarm) = self.alarm {
            write!(f, "stopped by {alarm:?}, ")?;
        }
        write!(f, "{:?}", self.role)?;
        if self.has_promised {
            f.write_str(" with a promise")?;
        }
        if let Some(taken) = &self.taken {
            write!(f, ", has taken a snapshot {taken:?}")?;
        }
        if let Some(installing) = &self.installing {
            write!(f, ", {installing:?}")?;
        }
        write!(f, " in term {}", self.term)?;
        if let Some(server) = self.voted_for {
            write!(f, ", voted for {}", number(server))?;
        }
        write!(f, ", log {:?}, committed {}", self.log, self.commit)
    }
}

impl<M: StateMachine> Debug for Role<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Role::Follower(follower) => follower.fmt(f),
            Role::PreCandidate { votes, defers } => {
                write!(f, "pre-candidate, votes {:?}", Servers(*votes))?;
                if *defers {
                    f.write_str(", defers")?;
                }
                Ok(())
            }
            Role::Candidate { votes } => write!(f, "candidate, votes {:?}", Servers(*votes)),
            Role::Leader(leader) => leader.fmt(f),
        }
    }
}

impl Debug for Follower {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.leader {
            Some(leader) => write!(f, "follower of {}", number(leader)),
            None => write!(f, "follower"),
        }
    }
}

impl<M: StateMachine> Debug for Leader<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let each =
            |index: fn(&Progress<M>) -> _| self.progress.iter().map(index).collect::<Vec<_>>();
        let (matched, next) = (each(|it| it.matched), each(|it| it.next));
        write!(
            f,
            "leader (durable through {}, matchIndex {matched:?}, nextIndex {next:?}",
            self.durable
        )?;
        write_windows(f, &self.progress)?;
        let all = (1..).zip(&self.progress);
        let pipelined = all.filter(|(_, it)| matches!(it.sending, Sending::Pipeline { .. }));
        let pipelined: Vec<u32> = pipelined.map(|(number, _)| number).collect();
        if !pipelined.is_empty() {
            write!(f, ", pipelining to {pipelined:?}")?;
        }
        write!(f, ")")?;
        if !self.reads.is_empty() {
            write!(
                f,
                ", {} pending, round {}",
                Counted(self.reads.len(), "read"),
                self.round
            )?;
        }
        match self.lease {
            Lease::Absent => {}
            Lease::Running { round } => write!(f, ", lease of round {round}")?,
            Lease::Renounced => f.write_str(", lease renounced")?,
        }
        if self.unanswered > 0 {
            write!(f, ", {} unanswered", Counted(self.unanswered, "heartbeat"))?;
        }
        if let Some(Transfer { to, heartbeats }) = self.transfer {
            write!(f, ", transferring leadership")?;
            if let Some(to) = to {
                write!(f, " to {}", number(to))?;
            }
            if heartbeats > 0 {
                write!(f, " for {}", Counted(heartbeats, "heartbeat"))?;
            }
        }
        Ok(())
    }
}
