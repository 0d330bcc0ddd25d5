//! Draws the properties of a case, and evaluates their conditions.

use fastrand::Rng;
use itertools::Itertools;

use crate::generator::{Case, History, State, TOP_LEVEL, one_of};

/// The actors' states and the history.
pub type Tuple = (Vec<State>, History);

/// What a condition sees of a state.
#[derive(Clone, Debug, Default)]
pub struct View {
    /// The state of each actor, by id. A goal does not see an actor that stays down.
    pub states: Vec<Option<State>>,
    /// Whether each actor is down. It is empty if the property cannot know.
    pub crashed: Vec<bool>,
    /// The history.
    pub history: History,
}

/// A condition on a state.
#[derive(Clone, Debug)]
pub enum Predicate {
    /// The history has at least this many entries.
    History(usize),
    /// Some actor has this level, and the history has at least this many entries.
    Actor(u8, usize),
    /// Two different actors have these levels.
    Pair(u8, u8),
    /// The actor with this id has this level.
    Id(usize, u8),
    /// An actor has crashed at this level.
    Crashed(u8),
    /// The levels add up to at least this.
    SumReaches(u8),
    /// The levels do not add up to this.
    SumAvoids(u8),
    /// The actors and the history are exactly these.
    Exactly(Tuple),
}

impl Predicate {
    /// Whether the condition is true.
    pub fn holds(&self, view: &View) -> bool {
        let mut levels = view.states.iter().flatten().map(|it| it.level);
        match *self {
            Self::History(entries) => view.history.len() >= entries,
            Self::Actor(level, entries) => levels.contains(&level) && view.history.len() >= entries,
            Self::Pair(one, other) => levels.permutations(2).any(|pair| pair == [one, other]),
            Self::Id(id, level) => view.states[id].is_some_and(|it| it.level == level),
            Self::Crashed(level) => levels.zip(&view.crashed).contains(&(level, &true)),
            Self::SumReaches(sum) => levels.sum::<u8>() >= sum,
            Self::SumAvoids(sum) => levels.sum::<u8>() != sum,
            Self::Exactly((ref states, ref history)) => {
                view.states.iter().flatten().eq(states) && view.history == *history
            }
        }
    }
}

/// A claim about all runs.
#[derive(Clone, Debug)]
pub enum Property {
    /// An invariant: no state satisfies the condition.
    Never(Predicate),
    /// Some state satisfies the condition.
    Witness(Predicate),
    /// No step takes an actor from the first level to the second.
    NeverChanges(u8, u8),
    /// Each state satisfies the condition, or can make progress.
    NoDeadlock(Predicate),
    /// Some run from each state reaches the goal.
    StaysReachable(Predicate),
    /// Each fair run reaches the goal.
    Eventually(Predicate),
    /// Each fair run reaches the goal again and again.
    InfinitelyOften(Predicate),
    /// In each fair run, the goal becomes true and stays true.
    EventuallyAlways(Predicate),
    /// In each fair run, the goal holds whenever the trigger does, or later.
    LeadsTo {
        /// The states from which the goal must be reached.
        trigger: Predicate,
        /// The states that satisfy the goal.
        goal: Predicate,
    },
}

impl Property {
    /// Draws one named property of each kind.
    pub fn random(random: &mut Rng, case: &Case) -> Vec<(&'static str, Self)> {
        use Predicate::{Actor, Crashed, History, Id, Pair, SumAvoids, SumReaches};
        let level = |random: &mut Rng| random.u8(1..=TOP_LEVEL);
        let goal = |random: &mut Rng| match random.u8(..5) {
            0 => SumAvoids(random.u8(..4)),
            1 => Actor(level(random), 0),
            _ => SumReaches(one_of(random, &[1, 1, 2, 2, 3, 4])),
        };
        let id = random.usize(..case.actors.len());
        let before = random.u8(..=TOP_LEVEL);
        let after = (before + random.u8(1..=TOP_LEVEL)) % (TOP_LEVEL + 1);
        let sum = random.u8(2..5);
        let leads_to = match random.u8(..3) {
            0 => Self::LeadsTo {
                trigger: Actor(level(random), 0),
                goal: goal(random),
            },
            _ => Self::LeadsTo {
                trigger: SumReaches(sum - 1),
                goal: SumReaches(sum),
            },
        };
        vec![
            ("history", Self::Never(History(random.usize(1..4)))),
            (
                "actor",
                Self::Never(Actor(level(random), random.usize(..2))),
            ),
            ("pair", Self::Never(Pair(level(random), random.u8(..3)))),
            ("sum", Self::Never(SumReaches(random.u8(2..7)))),
            ("id", Self::Never(Id(id, level(random)))),
            ("crashed", Self::Never(Crashed(level(random)))),
            (
                "witness",
                Self::Witness(Pair(level(random), random.u8(..3))),
            ),
            ("joint witness", Self::Witness(SumReaches(sum + 1))),
            ("step", Self::NeverChanges(before, after)),
            ("no deadlock", Self::NoDeadlock(goal(random))),
            ("reachable", Self::StaysReachable(goal(random))),
            ("eventually", Self::Eventually(goal(random))),
            ("often", Self::InfinitelyOften(goal(random))),
            ("settles", Self::EventuallyAlways(goal(random))),
            ("leads to", leads_to),
        ]
    }

    /// Whether only an infinite run can violate the property.
    pub fn is_liveness(&self) -> bool {
        matches!(
            self,
            Self::Eventually(_)
                | Self::InfinitelyOften(_)
                | Self::EventuallyAlways(_)
                | Self::LeadsTo { .. }
        )
    }
}
