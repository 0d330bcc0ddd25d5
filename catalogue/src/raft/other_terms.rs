//! Renames terms: applies a mapping to every term number in Raft processes and messages.

use itertools::Itertools;
use quorate::protocol::{Driver, Protocol};
use quorate::raft::{Message, Raft, Record, Register, StateMachine, Term};
use quorate_actors::renumber::Renumber;
use quorate_system::mutant::Like;
use quorate_system::other_words::hold_back_in_other_words;
use quorate_system::{Envelope, Interned, Process};

/// Returns copies of the messages in `sent`, with the sender's term replaced by every value from 0
/// to the highest term in `sent`. A copy with term 0 represents an arbitrarily old message.
pub fn with_other_terms(
    sent: &[Interned<Envelope<Message<Register>>>],
) -> Vec<Envelope<Message<Register>>> {
    let highest = sent.iter().map(|envelope| envelope.message.term()).max();
    let terms = || 0..=highest.unwrap_or(0);
    let renamed = sent.iter().flat_map(|envelope| {
        terms().map(|other| Envelope {
            message: renamed(&envelope.message, &mut |kind, term| match kind {
                Kind::Current => other,
                Kind::OfEntry => term,
            }),
            ..Envelope::clone(envelope)
        })
    });
    renamed.unique().collect()
}

/// Distinguishes a current term from the term of a log entry.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// The current term of a server or a message.
    Current,
    /// The term of a log entry.
    OfEntry,
}

/// A function that maps a term of the given kind to its new value.
pub type Rename<'a> = &'a mut dyn FnMut(Kind, Term) -> Term;

/// Reads and replaces the term numbers in a protocol's processes and messages.
pub trait HaveTerms<P: Protocol> {
    /// Yields the current term on the process's disk and, if the process is up, the one in memory.
    fn current(process: &Process<P>) -> impl Iterator<Item = Term>;

    /// Returns a copy of `process`, with `rename` applied to its term numbers.
    fn renamed_process(process: &Process<P>, rename: Rename<'_>) -> Process<P>;
}

/// Implements `HaveTerms` for Raft servers.
#[derive(Clone, Copy, Debug)]
pub struct Servers;

impl<P: Like<Raft<Register>>> HaveTerms<P> for Servers {
    fn current(process: &Process<P>) -> impl Iterator<Item = Term> {
        let knows = process.state().map(|knows| knows.term);
        knows.into_iter().chain([process.durable.term])
    }

    fn renamed_process(process: &Process<P>, rename: Rename<'_>) -> Process<P> {
        let driver = process.driver.as_ref().map(|driver| {
            let hold_back = hold_back_in_other_words(
                &driver.hold_back,
                &mut (&mut *rename),
                |record, rename| renamed_record(record, *rename),
                |message, rename| renamed(message, *rename),
                |output, rename| renamed(output, *rename),
            );
            let state = renamed(&driver.state, rename);
            Driver { state, hold_back }
        });
        Process {
            id: process.id,
            driver,
            durable: renamed(&process.durable, rename),
        }
    }
}

/// Renames a value whose first term is a current one. Its other terms are those of entries.
pub fn renamed<T: Renumber>(value: &T, rename: Rename<'_>) -> T {
    let mut is_first = true;
    value.renumbered(&mut |term| match std::mem::take(&mut is_first) {
        true => rename(Kind::Current, term),
        false if term == 0 => 0,
        false => rename(Kind::OfEntry, term),
    })
}

/// Returns a copy of a disk record, with `rename` applied to its term numbers.
pub fn renamed_record<M: StateMachine>(record: &Record<M>, rename: Rename<'_>) -> Record<M> {
    let mut record = record.clone();
    match &mut record {
        Record::Term { term, .. } => *term = rename(Kind::Current, *term),
        Record::Append { entries, .. } => entries.renumber(&mut |it| rename(Kind::OfEntry, it)),
        Record::Snapshot { .. } | Record::Committed { .. } => {}
    }
    record
}
