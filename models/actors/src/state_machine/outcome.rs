//! Everything that one copy of a machine shows after a sequence of commands.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use quorate::codec::{CHUNK_BYTES_MAX, VALUE_BYTES_MAX, encode_checked};
use quorate::protocol::Data;

use super::fault::{Difference, Fault, compare, show};
use crate::service::Machine;

pub(super) struct Outcome<'a, M: Machine> {
    machine: M,
    /// The reply to the last command. Earlier replies belong to shorter sequences.
    reply: Option<M::Reply>,
    answers: Vec<(&'a M::Query, M::Reply)>,
    chunks: Vec<M::Chunk>,
}

impl<'a, M: Machine> Outcome<'a, M> {
    /// Builds a new copy. A clone would share the seeds of the original's hash maps.
    pub(super) fn of(commands: &[&M::Command], queries: &'a [M::Query]) -> Self {
        let mut machine = M::default();
        let mut reply = None;
        for command in commands {
            reply = Some(machine.apply(command));
        }
        Self::observe(machine, reply, queries)
    }

    /// Builds a copy that is restored from its snapshot after each command. Its behaviour exposes
    /// even an omitted field that `Eq` ignores.
    pub(super) fn with_restarts(
        commands: &[&M::Command],
        queries: &'a [M::Query],
    ) -> Result<Self, Fault> {
        let mut machine = restart(&M::default())?;
        let mut reply = None;
        for command in commands {
            reply = Some(machine.apply(command));
            machine = restart(&machine)?;
        }
        Ok(Self::observe(machine, reply, queries))
    }

    fn observe(machine: M, reply: Option<M::Reply>, queries: &'a [M::Query]) -> Self {
        Self {
            reply,
            answers: queries.iter().map(|it| (it, machine.query(it))).collect(),
            chunks: machine.snapshot(),
            machine,
        }
    }

    pub(super) fn compare(&self, other: &Self) -> Result<(), Difference> {
        compare("their states", &self.machine, &other.machine)?;
        if let (Some(one), Some(other)) = (&self.reply, &other.reply) {
            compare("their replies to the last command", one, other)?;
        }
        for ((query, one), (_, other)) in self.answers.iter().zip(&other.answers) {
            compare(
                format_args!("their replies to the query {query:?}"),
                one,
                other,
            )?;
        }
        // The models recognise equal states by their hashes.
        compare("their hashes", &self.hash(), &other.hash())
    }

    /// Copies may list their chunks in different orders, but each order must restore the machine.
    pub(super) fn check_snapshot(&self) -> Result<(), Fault> {
        let restored = restore::<M>(&self.chunks)?;
        compare("their states", &self.machine, &restored).map_err(Fault::RestoredDifferently)
    }

    fn hash(&self) -> u64 {
        BuildHasherDefault::<DefaultHasher>::new().hash_one(&self.machine)
    }

    pub(super) fn check_codec(&self, last: Option<&M::Command>) -> Result<(), Fault> {
        if let (Some(command), Some(reply)) = (last, &self.reply) {
            survives("command", command, VALUE_BYTES_MAX)?;
            survives("reply", reply, VALUE_BYTES_MAX)?;
        }
        for (query, reply) in &self.answers {
            survives("query", *query, VALUE_BYTES_MAX)?;
            survives("reply to a query", reply, VALUE_BYTES_MAX)?;
        }
        for chunk in &self.chunks {
            survives("chunk", chunk, CHUNK_BYTES_MAX)?;
        }
        Ok(())
    }
}

fn restart<M: Machine>(machine: &M) -> Result<M, Fault> {
    restore(&machine.snapshot())
}

fn restore<M: Machine>(chunks: &[M::Chunk]) -> Result<M, Fault> {
    M::restore(chunks).ok_or_else(|| Fault::NotRestored(show(&chunks)))
}

fn survives(kind: &'static str, value: &impl Data, max: usize) -> Result<(), Fault> {
    match encode_checked(value, max) {
        Ok(_) => Ok(()),
        Err(error) => Err(Fault::Codec {
            kind,
            value: show(value),
            error,
        }),
    }
}
