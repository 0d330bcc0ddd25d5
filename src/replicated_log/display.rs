//! Formatting for the Explorer, counterexamples and logs.

use alloc::format;
use alloc::vec::Vec;
use core::fmt::{self, Debug, Display};

use super::{
    Batch, Chunk, Entries, Entry, Installing, Origin, Output, Part, Position, Progress, Proposal,
    Refusal, Sending, Snapshot, StateMachine, Term,
};
use crate::protocol::{PerProcess, ProcessId, ProcessSet};

/// A server's display number. Ids count from 0, but the Raft paper's figures count from 1.
pub(crate) fn number(server: ProcessId) -> u32 {
    u32::from(server.0) + 1
}

/// Formats a set of servers with their display numbers, which count from 1.
pub(crate) struct Servers(pub ProcessSet);

impl Debug for Servers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.iter().map(number)).finish()
    }
}

/// Formats a number with its noun, which is plural unless the number is 1.
pub(crate) struct Counted<N>(pub N, pub &'static str);

impl<N: Display + From<u8> + PartialEq> Display for Counted<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(number, noun) = self;
        let ending = if *number == N::from(1) { "" } else { "s" };
        write!(f, "{number} {noun}{ending}")
    }
}

/// Writes how many messages are in flight to each follower, and any snapshot transfer's progress.
pub(crate) fn write_windows<M: StateMachine>(
    f: &mut fmt::Formatter<'_>,
    progress: &PerProcess<Progress<M>>,
) -> fmt::Result {
    for (number, progress) in (1..).zip(progress) {
        let in_flight = match &progress.sending {
            Sending::Probe => 0,
            Sending::Pipeline { in_flight } => in_flight.len(),
            Sending::Snapshot(sent) => {
                let (next, all) = (sent.received + 1, sent.snapshot.chunks.len());
                write!(f, ", chunk {next} of {all} to {number}")?;
                sent.in_flight.len()
            }
        };
        if in_flight > 0 {
            write!(f, ", {in_flight} in flight to {number}")?;
        }
    }
    Ok(())
}

impl<M: StateMachine> Debug for Output<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Output::Leads { term } => f.debug_struct("Leads").field("term", term).finish(),
            Output::Committed {
                by,
                term,
                first,
                last,
            } => {
                if first == last {
                    write!(f, "Committed(entry {term}.{first} in term {by})")
                } else {
                    write!(
                        f,
                        "Committed(entries {term}.{first} to {term}.{last} in term {by})"
                    )
                }
            }
            Output::Opened { ticket, session } => f
                .debug_struct("Opened")
                .field("ticket", ticket)
                .field("session", session)
                .finish(),
            Output::Replied { origin, reply } => f
                .debug_struct("Replied")
                .field("origin", origin)
                .field("reply", reply)
                .finish(),
            Output::Ended { origin } => f.debug_struct("Ended").field("origin", origin).finish(),
            Output::Answered { ticket, reply } => f
                .debug_struct("Answered")
                .field("ticket", ticket)
                .field("reply", reply)
                .finish(),
            Output::Compacted { last } => f.debug_struct("Compacted").field("last", last).finish(),
            Output::Refused { request, why } => f
                .debug_struct("Refused")
                .field("request", request)
                .field("why", why)
                .finish(),
            Output::Malformed { last } => f.debug_struct("Malformed").field("last", last).finish(),
            Output::Alarm(alarm) => write!(f, "Alarm({alarm:?})"),
        }
    }
}

impl Debug for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::NotLeader { leader: None } => write!(f, "NotLeader"),
            Refusal::NotLeader {
                leader: Some(leader),
            } => write!(f, "NotLeader(server {} leads)", number(*leader)),
            Refusal::Full => write!(f, "Full"),
            Refusal::TooMuch { max } => write!(f, "TooMuch(at most {max})"),
            Refusal::Transferring => write!(f, "Transferring"),
            Refusal::NotTransferred => write!(f, "NotTransferred"),
        }
    }
}

impl<C: Debug> Debug for Proposal<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Proposal::OpenSession { ticket, .. } => write!(f, "open({ticket})"),
            Proposal::Command { origin, command } => write_command(f, *origin, command),
        }
    }
}

/// Writes a command, followed by `(session#sequence)` if it has a session.
fn write_command<C: Debug>(
    f: &mut fmt::Formatter<'_>,
    origin: Option<Origin>,
    command: &C,
) -> fmt::Result {
    match origin {
        None => write!(f, "{command:?}"),
        Some(Origin {
            session, sequence, ..
        }) => write!(f, "{command:?} ({session}#{sequence})"),
    }
}

pub(crate) fn write_round(f: &mut fmt::Formatter<'_>, round: u64) -> fmt::Result {
    match round {
        0 => write!(f, ")"),
        round => write!(f, ", round {round})"),
    }
}

impl<M: StateMachine> Debug for Snapshot<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "up to {:?}, {}",
            self.last,
            Counted(self.chunks.len(), "chunk")
        )
    }
}

impl<M: StateMachine> Debug for Chunk<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Chunk::Sessions(sessions) => sessions.fmt(f),
            Chunk::Machine(chunk) => f.debug_tuple("Machine").field(chunk).finish(),
        }
    }
}

impl<M: StateMachine> Debug for Part<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (last, number, chunks) = (self.last, u128::from(self.number) + 1, self.chunks);
        write!(
            f,
            "up to {last:?}, chunk {number} of {chunks}: {:?}",
            self.chunk
        )
    }
}

impl<M: StateMachine> Debug for Installing<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (last, parts) = (self.last, Counted(self.chunks.len(), "chunk"));
        write!(f, "has {parts} of the snapshot up to {last:?}")
    }
}

/// Formats a position as `term.index`.
impl Debug for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.term, self.index)
    }
}

impl<C: Debug> Debug for Entry<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Entry::NoOp => write!(f, "no-op"),
            Entry::OpenSession {
                ticket,
                sessions_max,
                ..
            } => write!(f, "open({ticket}, at most {sessions_max})"),
            Entry::Command { origin, command } => write_command(f, *origin, command),
        }
    }
}

impl<C: Debug> Debug for Batch<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_entries(f, self.iter().map(|entry| (self.term(), entry)))
    }
}

impl<C: Debug> Debug for Entries<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_entries(f, self.iter())
    }
}

pub(crate) fn write_entries<'a, C: Debug + 'a>(
    f: &mut fmt::Formatter<'_>,
    entries: impl Iterator<Item = (Term, &'a Entry<C>)>,
) -> fmt::Result {
    let entries = entries.map(|(term, entry)| format!("{term}:{entry:?}"));
    write!(f, "[{}]", entries.collect::<Vec<_>>().join(" "))
}
