//! Passes Quorate's state properties to Stateright's checkers.

use std::fmt::{self, Debug};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use stateright::{Model, Path, Property as TheirProperty};

use crate::properties::{Condition, Property};

/// The maximum number of state properties. Stateright takes function pointers instead of closures,
/// so a fixed number of functions is generated at compile time, one for each property. A model with
/// more is refused.
pub(crate) const PROPERTIES_MAX: usize = 64;

/// The name of an invariant that is always true. Without it, Stateright would stop searching once
/// every property had an example or a counterexample.
const TO_THE_END: &str = "every state is visited";

/// A model that exposes Quorate's state properties to Stateright. Step properties are omitted,
/// because Stateright does not support them. Liveness properties are omitted, because Stateright
/// detects a violation of `eventually` only in a terminal state.
pub struct AsStateright<M: Model> {
    model: M,
    state_properties: Vec<Property<M>>,
    /// Set this flag to end a search. The model then reports no actions in any state.
    pub(super) is_stopped: AtomicBool,
    /// The number of times that `within_boundary` has returned `false`.
    pub(super) excluded: AtomicUsize,
}

macro_rules! holds {
    ($($number:literal)*) => { [$(Self::holds::<$number>),*] };
}

impl<M: Model> AsStateright<M> {
    /// Wraps the model for an exhaustive search.
    ///
    /// # Panics
    ///
    /// If there are more than `PROPERTIES_MAX` state properties.
    #[doc(hidden)]
    pub fn new(model: M, properties: &[Property<M>]) -> Self {
        let mut state_properties = properties.to_vec();
        state_properties.retain(|property| property.condition.is_of_states());
        assert!(
            state_properties.len() <= PROPERTIES_MAX,
            "the model has {} state properties, but Stateright's search takes at most {PROPERTIES_MAX}",
            state_properties.len(),
        );
        Self {
            model,
            state_properties,
            is_stopped: AtomicBool::new(false),
            excluded: AtomicUsize::new(0),
        }
    }

    fn holds<const NUMBER: usize>(&self, state: &M::State) -> bool {
        match &self.state_properties[NUMBER].condition {
            Condition::Always(is_true) | Condition::Sometimes(is_true) => {
                is_true(&self.model, state)
            }
            _ => unreachable!("only claims about states are kept"),
        }
    }

    /// `HOLDS[i]` evaluates state property `i`. Each index needs its own function, because
    /// Stateright takes function pointers, which cannot capture `i`.
    const HOLDS: [fn(&Self, &M::State) -> bool; PROPERTIES_MAX] = holds![
        0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31
        32 33 34 35 36 37 38 39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61
        62 63
    ];
}

impl<M: Model> Debug for AsStateright<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AsStateright")
            .field("claims", &self.state_properties)
            .finish_non_exhaustive()
    }
}

impl<M: Model> Model for AsStateright<M>
where
    M::Action: Clone,
{
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.model.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        if !self.is_stopped.load(Ordering::Relaxed) {
            self.model.actions(state, actions);
        }
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.model.next_state(state, action)
    }

    fn format_action(&self, action: &M::Action) -> String
    where
        M::Action: Debug,
    {
        self.model.format_action(action)
    }

    fn format_step(&self, state: &M::State, action: M::Action) -> Option<String>
    where
        M::State: Debug,
    {
        self.model.format_step(state, action)
    }

    fn as_svg(&self, path: Path<M::State, M::Action>) -> Option<String> {
        self.model.as_svg(path)
    }

    fn properties(&self) -> Vec<TheirProperty<Self>> {
        let state_properties = self.state_properties.iter().zip(Self::HOLDS);
        let state_properties = state_properties.map(|(property, holds)| match property.condition {
            Condition::Sometimes(_) => TheirProperty::sometimes(property.name, holds),
            _ => TheirProperty::always(property.name, holds),
        });
        let to_the_end = TheirProperty::always(TO_THE_END, |_: &Self, _: &M::State| true);
        state_properties.chain([to_the_end]).collect()
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        let is_within = self.model.within_boundary(state);
        if !is_within {
            self.excluded.fetch_add(1, Ordering::Relaxed);
        }
        is_within
    }
}
