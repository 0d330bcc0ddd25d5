//! Renames terms: applies a mapping to every term number in Raft processes and messages.

use itertools::Itertools;
use quorate::protocol::{Driver, Protocol};
use quorate::raft::{
    Batch, Durable, Entries, Entry, Log, Message, Output, Position, Raft, Record, Register, State,
    StateMachine, Term,
};

use crate::mutant::Like;
use crate::other_words::hold_back_in_other_words;
use crate::system::{Envelope, Interned, Process};

/// Returns copies of the messages in `sent`, with the sender's term replaced by every value from 0
/// to the highest term in `sent`. A copy with term 0 represents an arbitrarily old message.
pub fn with_other_terms(
    sent: &[Interned<Envelope<Message<Register>>>],
) -> Vec<Envelope<Message<Register>>> {
    let highest = sent.iter().map(|envelope| envelope.message.term()).max();
    let terms = || 0..=highest.unwrap_or(0);
    let renamed = sent.iter().flat_map(|envelope| {
        terms().map(|other| Envelope {
            message: renamed_message(&envelope.message, &mut |kind, term| match kind {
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

    /// Returns a copy of `message`, with `rename` applied to its term numbers.
    fn renamed_message(message: &P::Message, rename: Rename<'_>) -> P::Message;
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
        renamed_process(process, rename)
    }

    fn renamed_message(message: &Message<Register>, rename: Rename<'_>) -> Message<Register> {
        renamed_message(message, rename)
    }
}

pub(super) fn renamed_process<P: Like<Raft<Register>>>(
    process: &Process<P>,
    rename: Rename<'_>,
) -> Process<P> {
    let driver = process.driver.as_ref().map(|driver| {
        let hold_back = hold_back_in_other_words(
            &driver.hold_back,
            &mut (&mut *rename),
            |record, rename| renamed_record(record, *rename),
            |message, rename| renamed_message(message, *rename),
            |output, rename| renamed_output(output, *rename),
        );
        let state = renamed_state(&driver.state, rename);
        Driver { state, hold_back }
    });
    Process {
        id: process.id,
        driver,
        durable: renamed_durable(&process.durable, rename),
    }
}

/// Returns a copy of a server's volatile state, with `rename` applied to its term numbers.
pub fn renamed_state<M: StateMachine>(knows: &State<M>, rename: Rename<'_>) -> State<M> {
    State {
        term: rename(Kind::Current, knows.term),
        log: renamed_log(&knows.log, rename),
        ..knows.clone()
    }
}

/// Returns a copy of a server's durable state, with `rename` applied to its term numbers.
pub fn renamed_durable<M: StateMachine>(durable: &Durable<M>, rename: Rename<'_>) -> Durable<M> {
    Durable {
        term: rename(Kind::Current, durable.term),
        log: renamed_log(&durable.log, rename),
        ..durable.clone()
    }
}

fn renamed_log<C: Clone>(log: &Log<C>, rename: Rename<'_>) -> Log<C> {
    let mut renamed = Log::after(log.before());
    for (term, entry) in log.entries() {
        let term = rename(Kind::OfEntry, term);
        renamed.append(Batch::new(term, vec![Entry::clone(entry)]));
    }
    renamed
}

fn renamed_entries<C: Clone>(entries: &Entries<C>, rename: Rename<'_>) -> Entries<C> {
    let mut log = Log::default();
    log.extend(entries);
    let renamed = renamed_log(&log, rename);
    renamed.slice(1, usize::MAX, |_| 0).0
}

fn renamed_position(position: Position, rename: Rename<'_>) -> Position {
    let Position { term, index } = position;
    match index {
        0 => position,
        _ => Position {
            term: rename(Kind::OfEntry, term),
            index,
        },
    }
}

fn renamed_output(output: &Output<Register>, rename: Rename<'_>) -> Output<Register> {
    let mut output = output.clone();
    match &mut output {
        Output::Leads { term } => *term = rename(Kind::Current, *term),
        Output::Committed { by, term, .. } => {
            *by = rename(Kind::Current, *by);
            *term = rename(Kind::OfEntry, *term);
        }
        Output::Compacted { last } | Output::Malformed { last } => {
            *last = renamed_position(*last, rename);
        }
        _ => {}
    }
    output
}

/// Returns a copy of a disk record, with `rename` applied to its term numbers.
pub fn renamed_record<M: StateMachine>(record: &Record<M>, rename: Rename<'_>) -> Record<M> {
    let mut record = record.clone();
    match &mut record {
        Record::Term { term, .. } => *term = rename(Kind::Current, *term),
        Record::Append { entries, .. } => *entries = renamed_entries(entries, rename),
        Record::Snapshot { .. } | Record::Committed { .. } => {}
    }
    record
}

/// Returns a copy of `message`, with `rename` applied to its term numbers.
pub fn renamed_message<M: StateMachine>(message: &Message<M>, rename: Rename<'_>) -> Message<M> {
    let mut message = message.clone();
    match &mut message {
        Message::RequestVote { term, last }
        | Message::RequestPreVote { term, last }
        | Message::RequestVoteInTransfer { term, last }
        | Message::Commit { term, last, .. } => {
            *term = rename(Kind::Current, *term);
            *last = renamed_position(*last, rename);
        }
        Message::AppendEntries {
            term,
            previous,
            entries,
            ..
        } => {
            *term = rename(Kind::Current, *term);
            *previous = renamed_position(*previous, rename);
            *entries = renamed_entries(entries, rename);
        }
        Message::Vote { term, .. }
        | Message::PreVote { term, .. }
        | Message::Appended { term, .. }
        | Message::NotAppended { term, .. }
        | Message::InstallSnapshot { term, .. }
        | Message::Received { term, .. }
        | Message::TimeoutNow { term }
        | Message::StaleTerm { term } => *term = rename(Kind::Current, *term),
    }
    message
}
