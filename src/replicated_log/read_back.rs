//! Checks that a user's values survive the codec, before the log depends on them.

use core::any::type_name;

use super::{Applied, Chunk, Proposal, Request, Snapshot, StateMachine};
use crate::codec::{CHUNK_BYTES_MAX, Error, VALUE_BYTES_MAX, checks, encode_checked};

fn read_back<M: StateMachine>(chunks: &[Chunk<M>]) -> Result<Applied<M>, Error> {
    for chunk in chunks {
        match chunk {
            Chunk::Sessions(sessions) => checks::read_back(sessions, CHUNK_BYTES_MAX)?,
            Chunk::Machine(chunk) => drop(encode_checked(chunk, CHUNK_BYTES_MAX)?),
        }
    }
    let name = type_name::<M>();
    Applied::restore(chunks).ok_or(Error::NotRestored { name })
}

impl<M: StateMachine> Snapshot<M> {
    /// The state that a server would restore after it has stored or received this snapshot. Call
    /// this before the snapshot replaces the log.
    ///
    /// # Errors
    ///
    /// If a chunk is too long or does not decode to an equal one, or the machine rejects them. Only
    /// the sessions' replies may lose skipped fields.
    pub fn read_back(&self) -> Result<Applied<M>, Error> {
        read_back(&self.chunks)
    }
}

impl<M: StateMachine> Request<M> {
    /// Implements `Protocol::check_request`. `taken` is the server's pending snapshot.
    pub(crate) fn check(
        &self,
        applied: &Applied<M>,
        taken: Option<&Snapshot<M>>,
        is_leader: bool,
    ) -> Result<(), Error> {
        match (self, taken) {
            // The leader applies the command as it is, and the followers apply what they decode.
            (Self::Propose(proposals), _) => {
                for proposal in proposals {
                    if let Proposal::Command { command, .. } = proposal {
                        encode_checked(command, VALUE_BYTES_MAX)?;
                    }
                }
                Ok(())
            }
            (Self::Compact, Some(taken)) => taken.read_back().map(drop),
            // An unreadable snapshot must not become pending, because it would block later ones.
            (Self::Compact, None) | (Self::TakeSnapshot, _) => {
                if read_back(&applied.chunks())?.machine != applied.machine {
                    let name = type_name::<M>();
                    let error = Error::RestoredDifferently { name };
                    return Err(error.unless_irreflexive(&applied.machine));
                }
                Ok(())
            }
            // The caller can survive a panic here, but not in the step that answers the query.
            // A follower redirects the request, and its state may be outdated.
            (Self::Read(reads), _) if is_leader => {
                for (_, query) in reads {
                    applied.machine.query(query);
                }
                Ok(())
            }
            (Self::Read(_) | Self::Transfer(_), _) => Ok(()),
        }
    }
}
