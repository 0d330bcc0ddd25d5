//! Represents liveness goals as bit masks. A leads-to property has one bit for each of its
//! trigger/goal pairs (its *cases*). Every other liveness property has one bit.

use quorate::protocol::Permutation;
use quorate_checker::stepper::Plane;
use quorate_checker::synchronous::Mask;

use crate::ids::model::{Class, Kind, Network, Predicate, Subject, outlines};
use crate::ids::scope::Reads;
use crate::ids::state::{Counters, State, VIEW, parts_mut};
use crate::ids::subsumption::admission::Declined;
use crate::ids::{Id, IdSystem, ViewUpdate};

/// If the symmetry group has at most this many permutations, `is_asymmetric_in` tries them all. In
/// a larger group, it tries only the swaps of two processes.
const PERMUTATIONS_MAX: usize = 6;

/// The goals and triggers that hold in a state. In "P leads to Q", P is the *trigger* and Q is the
/// *goal*.
#[derive(Clone, Copy, Default)]
pub struct Marks {
    pub reached: Mask,
    /// For "P leads to Q", the bit is set if P holds. For other properties, it is always set.
    pub triggered: Mask,
}

impl Marks {
    /// The goals that are triggered but not reached.
    pub fn due(self) -> Mask {
        self.triggered & !self.reached
    }
}

/// What the search has observed about properties of the form "P leads to Q", where P is the
/// *trigger* and Q is the *goal*. A bit of `due` is set if some state satisfied P but not Q.
#[derive(Clone, Copy, Default)]
pub struct Seen {
    pub due: Mask,
    /// The goals that were still unmet when their trigger became false.
    pub dropped: Mask,
}

impl Seen {
    #[inline]
    pub fn step(&mut self, from: Marks, to: Marks) {
        self.due |= from.due() | to.due();
        self.dropped |= from.due() & !to.triggered & !to.reached;
    }

    pub fn add(&mut self, other: Self) {
        self.due |= other.due;
        self.dropped |= other.dropped;
    }
}

#[derive(Clone)]
pub struct Goals<'a> {
    pub subject: &'a dyn Subject,
    /// The search checks only the first `checked` properties of `subject`.
    pub checked: usize,
    /// For each liveness property: its index in `subject`, and a mask that selects its goals. Bit
    /// `i` of a mask stands for `goals[i]`.
    pub properties: Vec<(usize, Mask)>,
    goals: Vec<Predicate>,
    /// `triggers[i]` is the trigger of `goals[i]`. It is ignored unless bit `i` of `with_trigger`
    /// is set, because only leads-to properties have triggers.
    triggers: Vec<Predicate>,
    pub with_trigger: Mask,
    /// The goals of the *eventually always* properties. A cycle violates such a property if the
    /// goal is false in any of the cycle's states. A cycle violates other kinds of property only if
    /// the goal is false in all of the cycle's states.
    pub eventually_always: Mask,
    /// Dummy values with which `forget` overwrites data that no liveness property reads.
    ///
    /// The first list replaces the clients' state. A client may run a script of requests once
    /// faults stop, so the list has one value for each position in the script (`IdSystem::stage`).
    ///
    /// The second list replaces the states of crashed processes, and is indexed by process id.
    ///
    /// `None` if the data must be kept, because a property may read it or clients may retry
    /// requests.
    pub placeholders: Option<(Vec<Id>, Vec<Id>)>,
    pub empty_outbox: Id,
}

impl<'a> Goals<'a> {
    /// Collects the liveness properties among the first `count` properties of `subject`.
    pub fn new(subject: &'a dyn Subject, count: usize) -> Result<Self, Declined> {
        let mut this = Self {
            subject,
            checked: count,
            properties: Vec::new(),
            goals: Vec::new(),
            triggers: Vec::new(),
            with_trigger: 0,
            eventually_always: 0,
            placeholders: None,
            empty_outbox: subject.system().tables.intern_outbox(&[]),
        };
        let system = subject.system();
        let mut reads_all = system.tables.settles.as_ref().is_none_or(|it| it.retries);
        let all = outlines(subject).take(count).enumerate();
        for (index, outline) in all.filter(|(_, it)| it.kind.is_liveness()) {
            let (cases, trigger): (_, fn(_, _) -> _) = match outline.kind {
                Kind::LeadsTo(cases) => (cases, Plane::Trigger),
                _ => (1, Plane::Goal),
            };
            let first = this.goals.len();
            if first + cases > Mask::BITS as usize {
                let why = format!("it takes at most {} cases of liveness", Mask::BITS);
                return Err(Declined(why));
            }
            let bits = (first..first + cases).map(|bit| 1 << bit).sum();
            (this.goals).extend((0..cases).map(|case| Predicate::In(Plane::Goal(index, case))));
            (this.triggers).extend((0..cases).map(|case| Predicate::In(trigger(index, case))));
            match outline.kind {
                Kind::LeadsTo(_) => this.with_trigger |= bits,
                Kind::EventuallyAlways => this.eventually_always |= bits,
                _ => {}
            }
            this.properties.push((index, bits));
            reads_all |= outline.goal.reads != Reads::Running || outline.trigger.is_some();
        }
        if let Some(initial) = subject.init_states().first().filter(|_| !reads_all) {
            let placeholders = system
                .tables
                .process_ids()
                .map(|id| system.callbacks.unstarted(id));
            let last = system.tables.settles.as_ref().map_or(0, |it| it.last_stage);
            let views = (0..=last).map(|stage| system.callbacks.view_at(initial[VIEW], stage));
            this.placeholders = Some((views.collect(), placeholders.collect()));
        }
        Ok(this)
    }

    /// The number of goals, which is also the number of bits used in a `Mask`.
    pub fn count(&self) -> usize {
        self.goals.len()
    }

    pub fn marks(&self, state: &[Id]) -> Marks {
        let canonical = state;
        let evaluate =
            |all| (self.subject).evaluate(Class { state, canonical }, Network::Hidden, all);
        let triggered = match self.with_trigger {
            0 => 0,
            _ => evaluate(&self.triggers),
        };
        let all = Mask::MAX.unbounded_shr(Mask::BITS - self.count() as u32);
        Marks {
            reached: evaluate(&self.goals),
            triggered: triggered | all & !self.with_trigger,
        }
    }

    /// Whether permuting the processes of `state` changes the value of some liveness property.
    ///
    /// A property may have one goal per process, and a permutation harmlessly reorders those goals.
    /// This function therefore compares only how many of a property's goals and triggers hold.
    pub fn is_asymmetric_in(&self, system: &IdSystem<'_>, state: &[Id], marks: Marks) -> bool {
        let Some(symmetry) = &system.tables.symmetry else {
            return false;
        };
        let is_tried = |to: &Permutation| {
            let moved = system.tables.process_ids().filter(|id| to.of(*id) != *id);
            symmetry.permutations.len() <= PERMUTATIONS_MAX || moved.count() == 2
        };
        let counts = |marks: Marks, bits: Mask| {
            [marks.reached, marks.triggered, marks.due()].map(|it| (it & bits).count_ones())
        };
        let mut state = State::from(state);
        parts_mut(&mut state).1.fill(self.empty_outbox);
        let (state, mut permuted, all) = (&state[..], state.clone(), &symmetry.permutations);
        (1..all.len()).filter(|at| is_tried(&all[*at].0)).any(|at| {
            system.permute(state, at, &mut permuted);
            *permuted != *state && {
                let other = self.marks(&permuted);
                let mut all = self.properties.iter();
                all.any(|(_, bits)| counts(marks, *bits) != counts(other, *bits))
            }
        })
    }

    /// A liveness property may have several goals, such as one per process, and each goal has a bit
    /// in `mask`. This function merges the bits of each property: if any of them is set, the result
    /// has only the property's first bit set.
    ///
    /// The result is the same for symmetric states, because permuting the processes only reorders
    /// the goals within each property.
    pub fn without_cases(&self, mask: Mask) -> Mask {
        let present = self.properties.iter().filter(|(_, bits)| mask & bits != 0);
        present.map(|(_, bits)| 1 << bits.trailing_zeros()).sum()
    }

    /// `first` and `second` are the goals that two consecutive parts of a run fail to meet. Returns
    /// the goals that the whole run fails to meet.
    ///
    /// An *eventually always* goal must hold throughout, so it fails if it fails in either part.
    /// Any other goal needs to hold only once, so it fails only if it fails in both parts.
    #[inline]
    pub fn joined(&self, first: Mask, second: Mask) -> Mask {
        (first | second) & self.eventually_always | first & second
    }

    /// A model may have a client (`NewWork`) that starts once the network is stable. Returns
    /// whether that client has started and could react to `outputs`.
    #[inline]
    pub fn concern_client(&self, system: &IdSystem<'_>, state: &[Id], outputs: Option<Id>) -> bool {
        let (Some(outputs), Some((views, _))) = (outputs, &self.placeholders) else {
            return false;
        };
        let changes = |view: &Id| system.view_after(*view, ViewUpdate::Outputs(outputs)) != *view;
        system.stage(state) > 0 && views[1..].iter().any(changes)
    }

    /// Shrinks the state space by erasing data that no liveness property reads: the fault counts,
    /// the clients' history and the states of crashed processes.
    pub fn forget(&self, system: &IdSystem<'_>, state: &mut [Id]) {
        let Some((views, placeholders)) = &self.placeholders else {
            return;
        };
        state[VIEW] = views[usize::from(system.stage(state))];
        Counters::update(state, |it| (it.crashes, it.partitions) = (0, 0));
        for (process, placeholder) in parts_mut(state).0.iter_mut().zip(placeholders) {
            if !system.process(*process).is_up {
                *process = *placeholder;
            }
        }
    }
}
