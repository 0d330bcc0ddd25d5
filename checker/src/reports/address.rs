//! Encodes a run for the Explorer's URLs. For example, `0/3/1` means: start in initial state 0,
//! take action 3 of that state, and then take action 1 of the next state.

use std::fmt::{self, Display};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::str::FromStr;

use stateright::Model;
use thiserror::Error;

use crate::properties::Run;
use crate::search::panics::panic_message;

/// The Explorer's default host and port.
pub const DEFAULT_ADDRESS: &str = "127.0.0.1:3000";

/// The Explorer refuses a run with more steps.
pub(crate) const RUN_STEPS_MAX: usize = 5000;

/// Returns the Explorer's URL for `run`. `address` is the Explorer's `HOST:PORT`.
///
/// # Panics
///
/// If `run` is not a run of `model`.
pub fn address_of_run<M>(address: &str, model: &M, run: &Run<M>) -> String
where
    M: Model,
    M::State: PartialEq,
    M::Action: Clone + PartialEq,
{
    format!("http://{address}/#/steps/{}", RunNumbers::of(model, run))
}

/// A run, encoded as the index of its initial state and the index of the action at each step.
///
/// Its text form appears in the Explorer's URLs. For example, `0/3/1` starts in initial state 0,
/// takes action 3, and then takes action 1. In `0/3/1?cycle=1`, a cycle begins after step 1.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct RunNumbers {
    /// The index of the run's first state in `Model::init_states`.
    pub initial: usize,
    /// The action of each step. In each state, the actions that change the state are numbered from
    /// 0.
    pub actions: Vec<usize>,
    /// For an infinite run, the number of steps before its cycle.
    pub cycle: Option<usize>,
}

impl RunNumbers {
    /// Encodes a run.
    ///
    /// # Panics
    ///
    /// If `run` is not a run of `model`.
    pub(crate) fn of<M>(model: &M, run: &Run<M>) -> Self
    where
        M: Model<State: PartialEq, Action: Clone + PartialEq>,
    {
        let initial = model
            .init_states()
            .iter()
            .position(|state| *state == run.initial)
            .expect("a run begins in an initial state");
        let mut at = &run.initial;
        let actions = run.steps.iter().map(|(taken, next)| {
            let mut offered = addressed(model, std::mem::replace(&mut at, next));
            let number = offered.find_map(|(action, number)| (action == *taken).then_some(number));
            number.expect("a run takes steps that the model has")
        });
        Self {
            initial,
            actions: actions.collect(),
            // With `trust_hash`, a cycle may end in a state that only hashes like its first one.
            // The Explorer compares states, so it opens such a run as a finite one.
            cycle: run
                .cycle
                .filter(|begins| run.states().nth(*begins) == Some(run.last())),
        }
    }

    /// Parses the encoded run from a URL that [`address_of_run`] returned.
    pub(crate) fn of_address(address: &str) -> Option<Self> {
        address.split_once("#/steps/")?.1.parse().ok()
    }

    /// Decodes the run by replaying it on the model.
    pub(crate) fn follow<M>(&self, model: &M) -> Result<Run<M>, NoSuchRun>
    where
        M: Model<State: Clone + PartialEq, Action: Clone>,
    {
        let mut initials = model.init_states();
        if self.initial >= initials.len() {
            return Err(NoSuchRun::Initial(self.initial, initials.len()));
        }
        let mut run = Run::<M>::of(initials.swap_remove(self.initial));
        for (step, &wanted) in (1..).zip(&self.actions) {
            let taken = decode_step(model, run.last(), wanted);
            run.steps.push(taken.ok_or(NoSuchRun::Step(step, wanted))?);
        }
        run.cycle = self.cycle;
        let closes = |begins: usize| {
            let begins = match begins.checked_sub(1) {
                None => Some(&run.initial),
                Some(step) => run.steps.get(step).map(|(_, state)| state),
            };
            begins == Some(run.last())
        };
        match self.cycle {
            Some(begins) if !closes(begins) => Err(NoSuchRun::Cycle(begins)),
            _ => Ok(run),
        }
    }
}

impl Display for RunNumbers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.initial)?;
        for action in &self.actions {
            write!(f, "/{action}")?;
        }
        match self.cycle {
            Some(begins) => write!(f, "?cycle={begins}"),
            None => Ok(()),
        }
    }
}

impl FromStr for RunNumbers {
    type Err = NoSuchRun;

    fn from_str(text: &str) -> Result<Self, NoSuchRun> {
        let no_run = || NoSuchRun::Text(text.to_owned());
        let (numbers, query) = text.split_once('?').unwrap_or((text, ""));
        let mut cycle = None;
        for pair in query.split_terminator('&') {
            match pair.split_once('=') {
                Some(("cycle", begins)) => cycle = Some(begins.parse().map_err(|_| no_run())?),
                // A page's URL also says what the page shows of the run.
                Some(("property" | "at" | "offset", _)) => {}
                _ => return Err(no_run()),
            }
        }
        let numbers = numbers
            .split('/')
            .map(|number| number.parse().map_err(|_| no_run()));
        let mut numbers = numbers.collect::<Result<Vec<usize>, _>>()?;
        let actions = numbers.split_off(1);
        Ok(Self {
            initial: numbers[0],
            actions,
            cycle,
        })
    }
}

/// The reason why an encoded run is not a run of the model.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
pub enum NoSuchRun {
    /// The text is not a list of numbers.
    #[error("invalid run “{0}”: expected numbers such as 0/3/1")]
    Text(String),
    /// The initial state is out of range. The fields are its index and the number of initial
    /// states.
    #[error("there is no initial state {0}: the model has {1}, numbered from 0")]
    Initial(usize, usize),
    /// An action is out of range. The fields are the step and the action's index.
    #[error("step {0} has no action {1}: the run may be from another instance or version")]
    Step(usize, usize),
    /// No enabled action has the requested text. The fields are the step and the text.
    #[error("step {0} has no action “{1}”: use the exact text that the Explorer shows")]
    Action(usize, String),
    /// The run does not return to the start of its cycle. The field is the number of steps before
    /// the cycle.
    #[error("the run has no such cycle: it does not end in the state after step {0}")]
    Cycle(usize),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Leads {
    /// The action changes the state. The field is its index among the state-changing actions.
    On(usize),
    /// The action leaves the state unchanged.
    Nowhere,
    /// The model panics with this message.
    ToPanic(String),
}

/// In a URL, the actions that change a state are numbered from 0. An action that leaves the state
/// unchanged needs a number outside that range. It gets this offset plus its index in
/// `Model::actions`.
const STUTTERING: usize = 1_000_000;

/// Returns the action that `number` encodes in `state`, and the state after that action.
pub(crate) fn decode_step<M>(
    model: &M,
    state: &M::State,
    number: usize,
) -> Option<(M::Action, M::State)>
where
    M: Model<State: Clone, Action: Clone>,
{
    let (action, _) = addressed(model, state).find(|it| it.1 == number)?;
    let next = model.next_state(state, action.clone());
    Some((action, next.unwrap_or_else(|| state.clone())))
}

/// Pairs each action of `state` with the number that encodes it in a URL. Omits actions that panic.
fn addressed<M>(model: &M, state: &M::State) -> impl Iterator<Item = (M::Action, usize)>
where
    M: Model<Action: Clone>,
{
    let actions = numbered(model, state).enumerate();
    actions.filter_map(|(position, (action, leads))| match leads {
        Leads::On(number) => Some((action, number)),
        Leads::Nowhere => Some((action, STUTTERING + position)),
        Leads::ToPanic(_) => None,
    })
}

/// Tries each action of `state`, and reports whether it changes the state, stutters or panics.
pub(crate) fn numbered<M>(model: &M, state: &M::State) -> impl Iterator<Item = (M::Action, Leads)>
where
    M: Model<Action: Clone>,
{
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let mut numbers = 0..;
    actions.into_iter().map(move |action| {
        let next = || model.next_state(state, action.clone()).is_some();
        let leads = match catch_unwind(AssertUnwindSafe(next)) {
            Ok(true) => Leads::On(numbers.next().expect("numbers have no end")),
            Ok(false) => Leads::Nowhere,
            Err(panic) => Leads::ToPanic(panic_message(&*panic)),
        };
        (action, leads)
    })
}
