//! Builds quotient models, which treat states as equal up to a renumbering of ballots or terms.
//!
//! * **Claim:** states with the same canonical form behave alike, so exploring one suffices.
//! * **Condition:** if two states have the same canonical form, then so do their successors, and
//!   the matching actions have the same fairness class. The two states also agree on every
//!   property.
//! * **Checked:** the property `same_steps` compares the steps during the search, for 1 equivalence
//!   class in 8. It does not compare the values of the model's other properties.

use std::collections::BTreeSet;
use std::hash::Hash;
use std::sync::Arc;

use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::quotient::Quotient;
use quorate_checker::{Condition, Fairness, Property};

use crate::ids::interned::{Interned, Memo, content_hash};
use crate::ids::renumbering::{Form, NumberCallbacks, Renumberer};
pub use crate::ids::renumbering::{Number, Renaming};
use crate::ids::scope::{Purpose, Reads, address};
use crate::ids::state::{Counters, parts_mut};
use crate::ids::{Id, Part};
pub use crate::model::numbering::{Faults, Numbering, Numbers};
use crate::model::{Application, CanonicalForm, System, SystemState};
use crate::processes::{Envelope, InternedProcess, Process};

/// Wraps `system` in a model that merges equivalent states. Two states are equivalent if they are
/// equal after `numbering` has renumbered their ballots or terms canonically.
pub fn quotient<P: Protocol + 'static, A: Application<P> + 'static>(
    mut system: System<P, A>,
    numbering: &'static dyn Numbering<P, A>,
) -> Quotient<System<P, A>> {
    let canonical: CanonicalForm<P, A> = |system, state| system.in_form(state, Form::Canonical);
    system.numbering = Some((numbering, canonical));
    Quotient::new(system, canonical)
}

/// Limits elections until the system stabilises. An election timer may fire only if `allows`
/// returns true for the sorted list of the state's ballots or terms.
///
/// `allows` must give the same result for all states with the same canonical form.
/// [`same_steps`] checks this.
///
/// # Panics
///
/// If the model was not made by [`quotient`].
pub fn bound_unstable_campaigns<P: Protocol + 'static, A: Application<P> + 'static>(
    classes: &mut Quotient<System<P, A>>,
    allows: impl Fn(&[Number]) -> bool + Send + Sync + 'static,
) {
    let (numbering, _) = classes.model.numbering.expect("the system has a numbering");
    classes.model.unstable_campaigns = Some(Box::new(move |typed, state, _| {
        let (system, callbacks) = (&typed.on_ids(), &Numbered(typed, numbering));
        let numbers = Renumberer { system, callbacks }.numbers(state);
        allows(&typed.tables.numbers.sets.get(numbers).numbers)
    }));
}

/// The invariant that equivalent states have equivalent transitions: see [`Quotient::same_steps`].
pub fn same_steps<P: Protocol + 'static, A: Application<P> + 'static>(
    fairness: &[Fairness<Quotient<System<P, A>>>],
) -> Property<Quotient<System<P, A>>> {
    let mut property = Quotient::same_steps(fairness, |system: &System<P, A>, state| {
        system.in_form(state, Form::Raised)
    });
    if let Condition::Always(holds) = &mut property.condition {
        let addresses = fairness.iter().map(|assumed| address(&assumed.class));
        let reads = Reads::SameSteps(addresses.collect());
        holds.scope = Some(Arc::new(reads.only_for(Purpose::Invariant)));
    }
    property
}

/// Implements `NumberCallbacks` for a `Numbering`. The callbacks receive the id of an interned
/// process state or message, so this adapter looks up the value and passes it to the `Numbering`.
pub(crate) struct Numbered<'a, P: Protocol + 'static, A: Application<P> + 'static>(
    pub &'a System<P, A>,
    pub &'a dyn Numbering<P, A>,
);

impl<P: Protocol + 'static, A: Application<P> + 'static> NumberCallbacks for Numbered<'_, P, A> {
    fn numbers(&self, part: Part) -> BTreeSet<Number> {
        let Self(system, numbering) = self;
        match part {
            Part::Process(id) => numbering.in_process(system, &system.stores.processes.get(id)),
            Part::Message(id) => numbering.in_message(&system.envelope(id).message),
            Part::View(_) => BTreeSet::new(),
        }
    }

    fn renamed(&self, part: Part, renaming: &Renaming) -> Id {
        let Self(system, numbering) = self;
        match part {
            Part::Process(id) => {
                let process = system.stores.processes.get(id);
                system.process_id(numbering.renamed_process(&process, renaming))
            }
            Part::Message(id) => {
                system.with_message(id, &|message| numbering.renamed_message(message, renaming))
            }
            Part::View(id) => id,
        }
    }

    fn renaming(&self, form: Form, numbers: &[Number], counters: Counters) -> Renaming {
        match form {
            Form::Canonical => self.1.canonical(numbers, self.0.faults_left(counters)),
            Form::Raised => self.1.raised(numbers),
        }
    }
}

/// A map from old ballots or terms to new ones.
///
/// A `System` uses the map's hash as a cache key. Two different maps must therefore have different
/// hashes if they are used with the same system.
#[derive(Debug)]
pub struct Renumbering<N> {
    numbers: N,
    hash: u128,
}

impl<N: Hash> Renumbering<N> {
    /// Creates a renumbering from `numbers`, which maps old ballots or terms to new ones.
    pub fn new(numbers: N) -> Self {
        let hash = content_hash(&numbers);
        Self { numbers, hash }
    }
}

fn recall_numbers(
    memo: &Memo<Id, Numbers>,
    id: Id,
    list: impl FnOnce() -> BTreeSet<Number>,
) -> Numbers {
    memo.recall(id, || Interned::new(Vec::from_iter(list())))
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// Renames the ballots or terms in `state`, using the renaming that `choose` returns. `choose`
    /// receives the state's ballots or terms in sorted order, and the remaining fault budget.
    pub fn renamed(
        &self,
        state: &SystemState<P, A>,
        numbering: &dyn Numbering<P, A>,
        choose: impl Fn(&[Number], Faults) -> Renaming,
    ) -> SystemState<P, A> {
        let (mut ids, faults) = (self.ids_of(state), self.faults_left(state.counters()));
        let (system, callbacks) = (&self.on_ids(), &Numbered(self, numbering));
        Renumberer { system, callbacks }.by(&|numbers| choose(numbers, faults), &mut ids);
        self.typed(&ids)
    }

    fn faults_left(&self, counters: Counters) -> Faults {
        Faults {
            crashes: match counters.stable {
                true => 0,
                false => self.environment().crashes - counters.crashes,
            },
        }
    }

    fn in_form(&self, state: &SystemState<P, A>, form: Form) -> SystemState<P, A> {
        let (numbering, _) = self.numbering.expect("the system has a numbering");
        let (system, callbacks) = (&self.on_ids(), &Numbered(self, numbering));
        let mut ids = self.ids_of(state);
        Renumberer { system, callbacks }.to_form(form, &mut ids);
        self.typed(&ids)
    }

    fn with_message(&self, id: Id, replace: &dyn Fn(&P::Message) -> P::Message) -> Id {
        let envelope = self.envelope(id);
        let (from, to, message) = (envelope.from, envelope.to, replace(&envelope.message));
        self.message_id(Envelope { from, to, message })
    }

    /// Returns the ballots or terms that occur in `process`. The callback `list` finds them, and
    /// its result is cached per process state. All calls on one `System` must therefore pass the
    /// same callback.
    pub fn numbers_in_process(
        &self,
        process: InternedProcess<P>,
        list: impl FnOnce(&Process<P>) -> BTreeSet<Number>,
    ) -> Numbers {
        let memo = &self.renumbered.numbers_in_processes;
        recall_numbers(memo, self.id_of_process(process), || list(&process))
    }

    /// Returns the ballots or terms in a message, as computed by `list`. The result is cached per
    /// message, so all calls on one system must pass the same function as `list`.
    pub fn numbers_in_message(
        &self,
        envelope: Interned<Envelope<P::Message>>,
        list: impl FnOnce(&P::Message) -> BTreeSet<Number>,
    ) -> Numbers {
        let memo = &self.renumbered.numbers_in_messages;
        recall_numbers(memo, self.id_of_message(envelope), || {
            list(&envelope.message)
        })
    }

    /// Renumbers the ballots or terms in `state`.
    ///
    /// Each process may use a different mapping from old numbers to new ones. `at(id)` returns the
    /// mapping for process `id` and for the messages that it has sent. The callback `process`
    /// applies a mapping to one process, and `message` applies it to one message. The results of
    /// these two callbacks are cached.
    pub fn renumbered<'a, N: 'a>(
        &self,
        state: &SystemState<P, A>,
        at: impl Fn(ProcessId) -> &'a Renumbering<N>,
        process: impl Fn(&Process<P>, &N) -> Process<P>,
        message: impl Fn(&P::Message, &N) -> P::Message,
    ) -> SystemState<P, A> {
        let mut ids = self.ids_of(state);
        let (processes, outboxes) = parts_mut(&mut ids);
        for id in self.tables.process_ids() {
            let Renumbering { numbers, hash } = at(id);
            let (known, outbox) = (processes[id.index()], outboxes[id.index()]);
            processes[id.index()] = (self.renumbered.processes).recall((known, *hash), || {
                self.process_id(process(&self.stores.processes.get(known), numbers))
            });
            outboxes[id.index()] = (self.renumbered.outboxes).recall((outbox, *hash), || {
                let replace = |id| self.with_message(id, &|old| message(old, numbers));
                self.on_ids().map_outbox(outbox, &replace)
            });
        }
        self.typed(&ids)
    }
}
