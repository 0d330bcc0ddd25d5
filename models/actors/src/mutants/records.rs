//! Bugs in the records that any protocol can have.

use quorate::protocol::{Effect, Protocol};

use super::{Code, Mutant};
use crate::assertions::{HAS_RECORDS, REBUILDS};

/// `size` is a small size of the protocol's default run.
pub fn all<P: Protocol, R: ?Sized>(size: &'static str) -> [Mutant<P, R>; 2]
where
    Code<P, R>: Default,
{
    [
        Code::rewriting(|_, _, mut effects| {
            effects.retain(|it| !matches!(it, Effect::Persist(_)));
            effects
        })
        .named(
            "omits-forced-records",
            HAS_RECORDS,
            "a process changes its durable state without a record",
        )
        .at(size),
        Code::checkpointing(Vec::clear)
            .named("empty-checkpoint", REBUILDS, "a checkpoint has no records")
            .at(size),
    ]
}
