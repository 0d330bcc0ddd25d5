//! Treats Raft states as equivalent if they differ only in their term numbers.
//!
//! Servers only compare and increment terms, so shifting all terms equally preserves behaviour.
//!
//! A term is *stale* if it is below every server's current term. The exact value of a stale term is
//! irrelevant. A message that was sent in a stale term is outdated for every receiver, forever. For
//! stale terms in log entries, only their order matters, because an entry's term is compared but
//! never incremented.
//!
//! Gaps between the other terms are preserved, because a gap determines how often a lagging server
//! can campaign unsuccessfully before it overtakes another.

use std::collections::{BTreeMap, BTreeSet};

use quorate::raft::Term;
use quorate_system::renumbering::{Faults, Numbering, Renaming};
use quorate_system::{Number, Process, SystemState};

use super::Model;
use super::application::Clients;
use super::other_terms::{HaveTerms, Kind, Rename, Servers, renamed};
use super::properties::AnyRaft;

/// Renumbers the terms of `state` canonically.
///
/// A term is stale if it is below every server's current term. If log entries have `n` distinct
/// stale terms, those become 1 to `n`, in order. A message that was sent in a stale term gets the
/// term `n + 1`. The terms that are not stale are shifted so that they start at `n + 2`.
/// Each gap between successive terms shrinks to at most `gap_max` unused numbers.
///
/// A `gap_max` of 0 is unsound, because the size of a gap determines how many elections a lagging
/// server must start before its term overtakes another server's term.
pub fn canonical_with_gaps<P: AnyRaft>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
    gap_max: Term,
) -> SystemState<P, Clients> {
    model.renamed(state, &TermNumbering, |terms, _| {
        canonical_terms(terms, gap_max)
    })
}

/// The terms in a state are collected as `(term, tag)` pairs, where the tag says where the term
/// occurs. This tag marks the current term of a server that is up or may recover.
const OF_SERVER: u16 = u16::MAX;

/// Finds and renames the terms in Raft servers and messages.
pub(super) struct TermNumbering;

impl<P: AnyRaft> Numbering<P, Clients> for TermNumbering {
    fn in_process(&self, model: &Model<P>, process: &Process<P>) -> BTreeSet<Number> {
        let mut terms = listed(|note| Servers::renamed_process(process, note));
        if (model.application()).takes_part(model.environment(), process.id, process) {
            terms.extend(Servers::current(process).map(|term| (term, OF_SERVER)));
        }
        terms
    }

    fn in_message(&self, message: &P::Message) -> BTreeSet<Number> {
        listed(|note| renamed(message, note))
    }

    fn renamed_process(&self, process: &Process<P>, renaming: &Renaming) -> Process<P> {
        Servers::renamed_process(process, &mut by(renaming))
    }

    fn renamed_message(&self, message: &P::Message, renaming: &Renaming) -> P::Message {
        renamed(message, &mut by(renaming))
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
    /// The current terms of servers.
    current: BTreeSet<Term>,
    /// The terms of log entries.
    of_entries: BTreeSet<Term>,
    all: BTreeSet<Term>,
}

impl Terms {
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

    /// Computes the canonical value of each term. If more than `gap_max` numbers are unused between
    /// two successive terms, the gap shrinks to `gap_max`.
    pub fn names(self, gap_max: Term) -> Names {
        // `lowest` is normally the lowest current term of any server. If every server is
        // permanently down, use the lowest term anywhere in the state. That choice preserves the
        // order of all terms.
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

fn listed<T>(visit: impl FnOnce(Rename<'_>) -> T) -> BTreeSet<Number> {
    let mut terms = BTreeSet::new();
    visit(&mut |kind, term| {
        terms.insert((term, kind as u16));
        term
    });
    terms
}

/// A mapping from terms to canonical terms.
#[derive(Debug, Hash)]
pub(super) struct Names {
    /// The stale terms that occur in log entries, in ascending order. A term is stale if it is
    /// below every server's current term.
    past: Vec<Term>,
    /// Maps each term that is not stale to its canonical value.
    names: BTreeMap<Term, Term>,
}

impl Names {
    pub fn name(&self, kind: Kind, term: Term) -> Term {
        match (self.names.get(&term), kind) {
            (Some(name), _) => *name,
            (None, Kind::Current) => self.past.len() as Term + 1,
            (None, Kind::OfEntry) => self.past.partition_point(|other| *other < term) as Term + 1,
        }
    }
}
