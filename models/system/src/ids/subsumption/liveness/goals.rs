//! Represents liveness properties as bit masks, with one bit for each case of each property.

use quorate::protocol::Permutation;
use quorate_checker::stepper::Plane;
use quorate_checker::synchronous::Mask;

use crate::ids::model::{Class, Kind, Network, Predicate, Subject, outlines};
use crate::ids::scope::Reads;
use crate::ids::state::{Counters, State, VIEW, parts_mut};
use crate::ids::subsumption::admission::Declined;
use crate::ids::{Id, IdSystem, News};

/// With more permutations than this, goals are compared only under swaps of two processes.
const PERMUTATIONS_MAX: usize = 6;

/// The goals and triggers that hold in a state.
#[derive(Clone, Copy, Default)]
pub struct Marks {
    pub reached: Mask,
    /// The bit of a property without a trigger is always set.
    pub triggered: Mask,
}

impl Marks {
    /// The goals that are triggered but not reached.
    pub fn due(self) -> Mask {
        self.triggered & !self.reached
    }
}

/// A summary of the marks of the visited states and steps.
#[derive(Clone, Copy, Default)]
pub struct Seen {
    pub due: Mask,
    /// The goals whose trigger became false before they were reached.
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
    /// The number of the subject's properties that are checked.
    pub checked: usize,
    /// The index of each property, and its bits.
    pub properties: Vec<(usize, Mask)>,
    goals: Vec<Predicate>,
    /// A property without a trigger has its goal here as a placeholder.
    triggers: Vec<Predicate>,
    pub with_trigger: Mask,
    /// The bits of *eventually always* properties. A cycle violates any other property only if its
    /// goal is due in every state of the cycle.
    pub lasting: Mask,
    /// Placeholders for the view (by stage) and for crashed processes, if nothing reads them.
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

    /// The number of goal bits, one for each case of each property.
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

    /// Whether permuting `state` changes its `marks`, other than by reordering cases.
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

    /// Collapses each property's bits into its first bit, because permutations reorder the cases.
    pub fn without_cases(&self, mask: Mask) -> Mask {
        let present = self.properties.iter().filter(|(_, bits)| mask & bits != 0);
        present.map(|(_, bits)| 1 << bits.trailing_zeros()).sum()
    }

    /// Combines the due goals of consecutive run segments: OR for `lasting` bits, otherwise AND.
    #[inline]
    pub fn joined(&self, first: Mask, second: Mask) -> Mask {
        (first | second) & self.lasting | first & second
    }

    /// Whether `outputs` can affect the new client, in an exchange that begins in `state`.
    #[inline]
    pub fn concern_client(&self, system: &IdSystem<'_>, state: &[Id], outputs: Option<Id>) -> bool {
        let (Some(outputs), Some((views, _))) = (outputs, &self.blanks) else {
            return false;
        };
        let changes = |view: &Id| system.view_after(*view, News::Outputs(outputs)) != *view;
        system.stage(state) > 0 && views[1..].iter().any(changes)
    }

    /// Clears the parts of a stable state that no goal and no step can read.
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
