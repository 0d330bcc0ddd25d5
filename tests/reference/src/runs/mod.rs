//! The runs that each kind of search claims to cover.

mod asynchronous;
mod clocks;
mod guarded;
mod stabilising;

pub use clocks::TimerBounds;
pub use guarded::Guard;
pub use stabilising::{Stabilisation, Timers};
use stateright::actor::Envelope;

use crate::generator::Case;
use crate::properties::View;
use crate::world::{Event, World};

/// A claim about which runs a verdict covers.
#[derive(Clone, Debug)]
pub enum Runs {
    /// All runs of the `ActorModel`, with the manual's "Default fairness".
    Asynchronous,
    /// The runs of `partial_synchrony`.
    Stabilising(Stabilisation),
    /// The runs of `guarded`.
    Guarded(Guard),
}

/// A set of steps that cannot be put off forever.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Class {
    Message(Envelope<u8>),
    Link(usize, usize),
    Timer(usize, u8),
    Choice(usize),
    Recovery(usize),
    AnyStep,
}

/// TLA+'s weak and strong fairness.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Duty {
    /// The step need never happen, and does not prevent a deadlock.
    None,
    /// The step need never happen, but it prevents a deadlock.
    Awaited,
    Weak(Class),
    Strong(Class),
}

pub(crate) struct Step {
    pub event: Event,
    pub duty: Duty,
    pub next: World,
}

impl Step {
    fn new(event: Event, duty: Duty, next: World) -> Self {
        Self { event, duty, next }
    }

    /// The step in which an actor handles `event`.
    fn of_actor(case: &Case, world: &World, event: Event, duty: Duty) -> Self {
        Self::new(event, duty, world.after(case, event))
    }
}

impl Runs {
    pub(crate) fn initial(&self, case: &Case) -> World {
        let mut world = World::initial(case);
        if let Self::Stabilising(stabilisation) = self {
            stabilisation.begin(case, &mut world);
        }
        self.tidy(case, &mut world);
        world
    }

    pub(crate) fn steps(&self, case: &Case, world: &World) -> Vec<Step> {
        let mut steps = match self {
            Self::Asynchronous => asynchronous::steps(case, world),
            Self::Stabilising(stabilisation) => stabilisation.steps(case, world),
            Self::Guarded(guard) => guard.steps(case, world),
        };
        for step in &mut steps {
            self.tidy(case, &mut step.next);
        }
        steps
    }

    /// Forgets what cannot matter to these runs.
    fn tidy(&self, case: &Case, world: &mut World) {
        world.sort_messages();
        match self {
            Self::Asynchronous => asynchronous::tidy(case, world),
            Self::Stabilising(stabilisation) => stabilisation.tidy(case, world),
            Self::Guarded(guard) => guard.tidy(case, world),
        }
    }

    /// Whether the state is no deadlock.
    pub(crate) fn can_progress(&self, case: &Case, world: &World) -> bool {
        match self {
            Self::Guarded(_) => {
                let steps = self.steps(case, world);
                steps
                    .iter()
                    .any(|it| it.duty != Duty::None && it.next != *world)
            }
            Self::Stabilising(it) if world.is_stable => it.can_progress(case, world),
            _ => asynchronous::can_progress(case, world),
        }
    }

    /// Whether a run that stays near this state forever can violate liveness.
    pub(crate) fn checks_liveness_in(&self, world: &World) -> bool {
        match self {
            Self::Stabilising(it) => {
                world.is_stable && world.client.is_some() == it.client.is_some()
            }
            _ => true,
        }
    }

    /// Whether invariants and properties of steps apply to this state.
    pub(crate) fn checks_safety_in(&self, world: &World) -> bool {
        match self {
            Self::Stabilising(it) if it.has_only_early_safety => !world.is_stable,
            _ => true,
        }
    }

    /// Whether the absence of a witness is a claim about this state. That covers only the first phase.
    pub(crate) fn checks_witnesses_in(&self, world: &World) -> bool {
        !world.is_stable || matches!(self, Self::Stabilising(it) if it.timers == Timers::FromStart)
    }

    /// What a liveness property sees.
    pub(crate) fn view_of_goals(&self, world: &World) -> View {
        match self {
            Self::Stabilising(stabilisation) => stabilisation.view_of_goals(world),
            _ => world.view(),
        }
    }
}
