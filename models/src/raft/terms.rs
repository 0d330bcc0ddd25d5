//! Terms by what they mean: states of elections that differ in the numbers of terms only.
//!
//! Servers compare terms, and take the next one. So nothing changes if all terms are lowered, or raised, by as much. A
//! message of a term lower than that of any server is late for everybody, and for ever: how late does not matter. The terms
//! of entries are compared with each other, and no next one is taken of them: of those that nobody is in any more only
//! the order matters.
//!
//! Gaps between terms stay what they are. The order alone is not enough: how often a server that lags can campaign in
//! vain, before it is ahead of another, depends on how far it lags.

use std::collections::{BTreeMap, BTreeSet};

use quorate::protocol::Protocol;
use quorate::raft::Term;

use super::Model;
use super::application::Clients;
use super::other_terms::{HaveTerms, Kind, Rename, Servers, renamed_message, renamed_process};
use super::properties::AnyRaft;
use crate::system::renumbering::{Faults, Numbering, Renaming};
use crate::system::{
    Application, Envelope, Interned, InternedProcess, Number, Process, System, SystemState,
};

/// The same state with other terms: entries of terms that nobody is in are of the first, in order; late messages are of the
/// next, and servers in those behind it.
pub fn canonical<P: AnyRaft>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
) -> SystemState<P, Clients> {
    canonical_with_gaps(model, state, Term::MAX)
}

/// The same state with all terms raised by one: another of its class.
pub fn raised<P: AnyRaft>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
) -> SystemState<P, Clients> {
    model.renamed(state, &TermNumbering, |terms, _| raised_terms(terms))
}

/// The same, with gaps up to this size only: 0 for the order alone, which does not do.
pub fn canonical_with_gaps<P: AnyRaft>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
    gap_max: Term,
) -> SystemState<P, Clients> {
    model.renamed(state, &TermNumbering, |terms, _| {
        canonical_terms(terms, gap_max)
    })
}

/// The kind of number that marks the term of a server which takes part. It is not renamed itself.
const OF_SERVER: u16 = u16::MAX;

/// The terms of Raft's servers and messages.
pub(super) struct TermNumbering;

impl<P: AnyRaft> Numbering<P, Clients> for TermNumbering {
    fn in_process(&self, model: &Model<P>, process: &Process<P>) -> BTreeSet<Number> {
        let mut terms = listed(|note| renamed_process(process, note));
        if (model.application()).takes_part(model.environment(), process.id, process) {
            terms.extend(Servers::current(process).map(|term| (term, OF_SERVER)));
        }
        terms
    }

    fn in_message(&self, message: &P::Message) -> BTreeSet<Number> {
        listed(|note| renamed_message(message, note))
    }

    fn renamed_process(&self, process: &Process<P>, renaming: &Renaming) -> Process<P> {
        renamed_process(process, &mut by(renaming))
    }

    fn renamed_message(&self, message: &P::Message, renaming: &Renaming) -> P::Message {
        renamed_message(message, &mut by(renaming))
    }

    fn canonical(&self, terms: &[Number], _: Faults) -> Renaming {
        canonical_terms(terms, Term::MAX)
    }

    fn raised(&self, terms: &[Number]) -> Renaming {
        raised_terms(terms)
    }
}

fn by(renaming: &Renaming) -> impl FnMut(Kind, Term) -> Term {
    |kind, term| *renaming.get(&(term, kind as u16)).unwrap_or(&term)
}

fn raised_terms(terms: &[Number]) -> Renaming {
    let terms = terms.iter().filter(|(_, kind)| *kind != OF_SERVER);
    terms.map(|number| (*number, number.0 + 1)).collect()
}

fn canonical_terms(numbers: &[Number], gap_max: Term) -> Renaming {
    let mut terms = Terms::default();
    terms.note(numbers);
    let names = terms.names(gap_max);
    let all = numbers.iter().filter(|(_, kind)| *kind != OF_SERVER);
    let name = |&(term, kind): &Number| match kind == Kind::OfEntry as u16 {
        true => names.name(Kind::OfEntry, term),
        false => names.name(Kind::Current, term),
    };
    all.map(|number| (*number, name(number))).collect()
}

/// The terms in a state, or in a part of one.
#[derive(Default)]
pub(super) struct Terms {
    /// Those of servers.
    current: BTreeSet<Term>,
    /// Those of entries.
    of_entries: BTreeSet<Term>,
    all: BTreeSet<Term>,
}

impl Terms {
    /// Notes the terms that a server knows, and its own.
    pub fn note_process<P: Protocol, A: Application<P>, T: HaveTerms<P>>(
        &mut self,
        system: &System<P, A>,
        process: InternedProcess<P>,
    ) {
        self.current.extend(T::current(&process));
        self.note(&system.numbers_in_process(process, |process| {
            listed(|note| T::renamed_process(process, note))
        }));
    }

    /// Notes the terms in a message.
    pub fn note_message<P: Protocol, A: Application<P>, T: HaveTerms<P>>(
        &mut self,
        system: &System<P, A>,
        envelope: Interned<Envelope<P::Message>>,
    ) {
        self.note(&system.numbers_in_message(envelope, |message| {
            listed(|note| T::renamed_message(message, note))
        }));
    }

    fn note(&mut self, terms: &[Number]) {
        for &(term, kind) in terms {
            self.all.insert(term);
            if kind == Kind::OfEntry as u16 {
                self.of_entries.insert(term);
            } else if kind == OF_SERVER {
                self.current.insert(term);
            }
        }
    }

    /// The canonical names of these terms, with gaps up to a size.
    pub fn names(self, gap_max: Term) -> Names {
        // If nobody takes part any more, only the order is left.
        let lowest = self.current.first().or(self.all.first());
        let lowest = lowest.copied().unwrap_or(0);
        let past: Vec<Term> = self.of_entries.range(..lowest).copied().collect();
        let mut names = BTreeMap::new();
        let mut below = (lowest, past.len() as Term + 2);
        for &term in self.all.range(lowest..) {
            let gap = (term - below.0).min(gap_max.saturating_add(1));
            below = (term, below.1 + gap);
            names.insert(term, below.1);
        }
        Names { past, names }
    }
}

/// The terms that `visit` passes to a renaming, with their kinds.
fn listed<T>(visit: impl FnOnce(Rename<'_>) -> T) -> BTreeSet<Number> {
    let mut terms = BTreeSet::new();
    visit(&mut |kind, term| {
        terms.insert((term, kind as u16));
        term
    });
    terms
}

/// Canonical names of terms.
#[derive(Debug, Hash)]
pub(super) struct Names {
    /// The terms of entries that nobody is in any more, in order.
    past: Vec<Term>,
    /// The names of all others, but for those of late messages.
    names: BTreeMap<Term, Term>,
}

impl Names {
    /// The name of a term.
    pub fn name(&self, kind: Kind, term: Term) -> Term {
        match (self.names.get(&term), kind) {
            (Some(name), _) => *name,
            (None, Kind::Current) => self.past.len() as Term + 1,
            (None, Kind::OfEntry) => self.past.partition_point(|other| *other < term) as Term + 1,
        }
    }
}
