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

/// Goals are tested for symmetry under all permutations if there are at most this many. Otherwise
/// only swaps of two processes are tested.
const PERMUTATIONS_MAX: usize = 6;

/// The goals and triggers that hold in a state.
#[derive(Clone, Copy, Default)]
pub struct Marks {
    pub reached: Mask,
    /// The triggers that hold. A property without a trigger counts as always triggered.
    pub triggered: Mask,
}

impl Marks {
    /// The goals that are triggered but not reached.
    pub fn due(self) -> Mask {
        self.triggered & !self.reached
    }
}

/// What the search has observed about the goals. A goal is *due* if it is triggered but not
/// reached.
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
    /// For each liveness property, its index in `subject` and the mask of its goal bits.
    pub properties: Vec<(usize, Mask)>,
    goals: Vec<Predicate>,
    /// The trigger of each goal. An entry is ignored unless its bit is set in `with_trigger`.
    triggers: Vec<Predicate>,
    pub with_trigger: Mask,
    /// The bits of the *eventually always* properties. A cycle violates such a property if the goal
    /// is false in some state of the cycle. For other properties, it must be false in every state.
    pub eventually_always: Mask,
    /// Fixed values that replace data which no goal reads, so that more states become equal. The
    /// first list has an application state for each step of the client. The second has a crashed
    /// state for each process. `None` if a property or a retry may depend on that data.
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

    /// Whether the goals can tell `state` from a permutation of it. A permutation may reorder a
    /// property's goals, so this compares only how many goals and triggers hold.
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
        let mut state = State::from_slice(state);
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

    /// Reduces `mask` to one bit per property. Unlike the bits of single goals, the result does not
    /// change when the processes are permuted.
    pub fn without_cases(&self, mask: Mask) -> Mask {
        let present = self.properties.iter().filter(|(_, bits)| mask & bits != 0);
        present.map(|(_, bits)| 1 << bits.trailing_zeros()).sum()
    }

    /// Combines the unmet goals of two consecutive segments of a run. Takes the union for
    /// *eventually always* goals, and the intersection for all other goals.
    #[inline]
    pub fn joined(&self, first: Mask, second: Mask) -> Mask {
        (first | second) & self.eventually_always | first & second
    }

    /// Whether `outputs` could affect the post-stabilisation client. False before that client
    /// starts, and if there are no placeholders.
    #[inline]
    pub fn concern_client(&self, system: &IdSystem<'_>, state: &[Id], outputs: Option<Id>) -> bool {
        let (Some(outputs), Some((views, _))) = (outputs, &self.placeholders) else {
            return false;
        };
        let changes = |view: &Id| system.view_after(*view, ViewUpdate::Outputs(outputs)) != *view;
        system.stage(state) > 0 && views[1..].iter().any(changes)
    }

    /// Shrinks the state space by erasing data that no goal reads: the fault counts, the
    /// application's history and the states of crashed processes. Does nothing if there are no
    /// placeholders.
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
