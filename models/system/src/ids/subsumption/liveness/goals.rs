//! Represents liveness goals as bit masks. A leads-to property has one bit for each of its
//! trigger/goal pairs (its *cases*). Every other liveness property has one bit.

use quorate::protocol::Permutation;
use quorate_checker::stepper::Plane;
use quorate_checker::synchronous::Mask;

use crate::ids::model::{Class, Kind, Network, Predicate, Subject, outlines};
use crate::ids::scope::Reads;
use crate::ids::state::{Counters, State, VIEW, parts_mut};
use crate::ids::subsumption::admission::Declined;
use crate::ids::{Id, IdSystem, News};

/// If the symmetry group is larger than this, `Goals::tell_apart` only swaps pairs of processes.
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

/// Summarises all visited steps. `due` has each goal that was triggered but false in some state.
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
    /// The trigger of each entry of `goals`. If a goal has no trigger, its entry here is ignored.
    triggers: Vec<Predicate>,
    pub with_trigger: Mask,
    /// The bits of the *eventually always* properties. Unlike other liveness properties, they are
    /// violated by a cycle even if the goal is false in only one of its states.
    pub lasting: Mask,
    /// The placeholders that `forget` writes: an application state for each `Stage` of the
    /// `NewWork` client, and a crashed state for each process. `None` if the real values may
    /// matter, because a goal may read them or because the application retries requests.
    pub blanks: Option<(Vec<Id>, Vec<Id>)>,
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
            lasting: 0,
            blanks: None,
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
                Kind::EventuallyAlways => this.lasting |= bits,
                _ => {}
            }
            this.properties.push((index, bits));
            reads_all |= outline.goal.reads != Reads::Running || outline.trigger.is_some();
        }
        if let Some(initial) = subject.init_states().first().filter(|_| !reads_all) {
            let blanks = system.tables.process_ids().map(|id| system.code.blank(id));
            let last = system.tables.settles.as_ref().map_or(0, |it| it.last_stage);
            let views = (0..=last).map(|stage| system.code.view_at(initial[VIEW], stage));
            this.blanks = Some((views.collect(), blanks.collect()));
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

    /// True if a property is found to be asymmetric: permuting the processes of `state` changes how
    /// many of its goals or triggers hold. Only counts matter, because permuting may reorder goals.
    pub fn tell_apart(&self, system: &IdSystem<'_>, state: &[Id], marks: Marks) -> bool {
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

    /// Collapses `mask` to one bit per property, by OR-ing a property's bits into its lowest bit.
    /// Permuting the processes may reorder a property's bits, but does not change this result.
    pub fn without_cases(&self, mask: Mask) -> Mask {
        let present = self.properties.iter().filter(|(_, bits)| mask & bits != 0);
        present.map(|(_, bits)| 1 << bits.trailing_zeros()).sum()
    }

    /// Combines the unmet goals of two consecutive segments of a run. An *eventually always* goal
    /// (`lasting`) need only be unmet in one segment. Every other goal must be unmet in both.
    #[inline]
    pub fn joined(&self, first: Mask, second: Mask) -> Mask {
        (first | second) & self.lasting | first & second
    }

    /// True if the `NewWork` client, which submits requests after stabilisation, has started in
    /// `state` and would react to `outputs` at some stage. Always false if `blanks` is `None`.
    #[inline]
    pub fn concern_client(&self, system: &IdSystem<'_>, state: &[Id], outputs: Option<Id>) -> bool {
        let (Some(outputs), Some((views, _))) = (outputs, &self.blanks) else {
            return false;
        };
        let changes = |view: &Id| system.view_after(*view, News::Outputs(outputs)) != *view;
        system.stage(state) > 0 && views[1..].iter().any(changes)
    }

    /// Resets the application's state, the fault counts and the states of crashed processes, to
    /// shrink the state space. Does nothing if this data may matter (`blanks` is `None`).
    pub fn forget(&self, system: &IdSystem<'_>, state: &mut [Id]) {
        let Some((views, blanks)) = &self.blanks else {
            return;
        };
        state[VIEW] = views[usize::from(system.stage(state))];
        Counters::update(state, |it| (it.crashes, it.partitions) = (0, 0));
        for (process, blank) in parts_mut(state).0.iter_mut().zip(blanks) {
            if !system.process(*process).is_up {
                *process = *blank;
            }
        }
    }
}
