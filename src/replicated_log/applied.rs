//! The replicated state: a state machine and the sessions of its clients.

use alloc::vec::Vec;

use derive_where::derive_where;

use super::{Chunk, Entry, Index, Outcome, Output, SessionRules, Sessions, StateMachine};
use crate::protocol::Permute;

/// The result of applying committed entries. It is equal on all servers that have applied the same
/// prefix of the log.
#[derive_where(Clone, Debug, Default, Eq, Hash, PartialEq)]
#[derive(Permute)]
#[permute(no_ids)]
pub struct Applied<M: StateMachine> {
    /// The state machine.
    pub machine: M,
    /// The clients' sessions.
    pub sessions: Sessions<M::Reply>,
}

impl<M: StateMachine> Applied<M> {
    /// Applies one committed entry, and returns the response for its client.
    ///
    /// This is inlined, because call overhead is significant in large batches of small commands.
    #[inline(always)]
    pub(crate) fn apply(
        &mut self,
        rules: impl SessionRules,
        index: Index,
        entry: &Entry<M::Command>,
    ) -> Option<Output<M>> {
        let Self { machine, sessions } = self;
        match entry {
            Entry::NoOp => None,
            Entry::OpenSession {
                client,
                ticket,
                sessions_max,
            } => {
                sessions.open(index, *client, *sessions_max);
                Some(Output::Opened {
                    ticket: *ticket,
                    session: index,
                })
            }
            Entry::Command {
                origin: None,
                command,
            } => {
                machine.apply_at(index, command);
                None
            }
            Entry::Command {
                origin: Some(origin),
                command,
            } => {
                let origin = *origin;
                let apply = || machine.apply_at(index, command);
                match sessions.apply_by(rules, index, origin, apply) {
                    Outcome::Applied(reply) => Some(Output::Replied { origin, reply }),
                    // The client has sent a later command, so it no longer waits for this response.
                    Outcome::Past => None,
                    Outcome::Ended => Some(Output::Ended { origin }),
                }
            }
        }
    }

    /// Splits the state into snapshot chunks: first the sessions, and then the state machine.
    pub(crate) fn chunks(&self) -> Vec<Chunk<M>> {
        let sessions = Chunk::Sessions(self.sessions.clone());
        let machine = self.machine.snapshot().into_iter().map(Chunk::Machine);
        core::iter::once(sessions).chain(machine).collect()
    }

    /// Rebuilds the state from snapshot chunks. Returns `None` if they are malformed.
    pub(crate) fn restore(chunks: &[Chunk<M>]) -> Option<Self> {
        let (first, rest) = chunks.split_first()?;
        let Chunk::Sessions(sessions) = first else {
            return None;
        };
        let machine = rest.iter().map(|chunk| match chunk {
            Chunk::Machine(chunk) => Some(chunk.clone()),
            Chunk::Sessions(_) => None,
        });
        Some(Self {
            machine: M::restore(&machine.collect::<Option<Vec<_>>>()?)?,
            sessions: sessions.clone(),
        })
    }
}
