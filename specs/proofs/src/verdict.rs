//! The results of an attempt to prove a specification.

use thiserror::Error;

use crate::{Counterexample, SolverError};

/// The size of a successful proof.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Proof {
    /// The number of actions. Each is enabled in some state that satisfies the invariant.
    pub actions: usize,
    /// The number of actions that were shown to run in some reachable state. If an action declares
    /// updates, it must also change that state to be counted. Each action that is not counted gets
    /// a [`Warning`].
    pub reached: usize,
    /// The number of conjuncts of the invariant.
    pub conjuncts: usize,
    /// The number of proof obligations that the solver discharged.
    pub obligations: usize,
    /// The number of guards that the proof was shown to need.
    pub guards: usize,
}

/// Why a specification is not proved.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Failure {
    /// The solver found a counterexample to a proof obligation.
    #[error("{0}")]
    Refuted(Counterexample),
    /// The solver gave no verdict on a query. The string describes the query.
    #[error("{0}\n{1}")]
    Undecided(String, SolverError),
    /// The axioms have no model.
    #[error("The axioms contradict each other.")]
    Contradiction,
    /// The named action is never enabled, because its guards contradict the invariant.
    #[error("The action {0} is never enabled.\nIts guards contradict each other or the invariant.")]
    NeverEnabled(String),
    /// The axioms are satisfiable, but no state satisfies both them and the initial conditions.
    #[error("The initial conditions contradict each other or the axioms.")]
    NoInitialState,
    /// Only the initial states are reachable.
    #[error(
        "No action can change the initial state, so the proof is vacuous.\n\
         A relation is initially empty unless an `initially` condition mentions it."
    )]
    Stuck,
    /// An action is enabled in some state that satisfies the invariant, but in no reachable state.
    #[error("The action {action} is never enabled.\nNo reachable state passes its guard: {guard}")]
    #[non_exhaustive]
    Unreachable {
        /// The action's name.
        action: String,
        /// The description of the guard that blocks the action. No reachable state satisfies this
        /// guard together with the guards declared before it.
        guard: String,
    },
}

impl Failure {
    pub(crate) fn undecided(question: &str, error: SolverError) -> Self {
        Self::Undecided(format!("Neither shown nor refuted: {question}"), error)
    }
}

/// A likely mistake in a specification whose proof succeeded.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Warning {
    /// The axioms and initial conditions force `sort` to have a single element.
    #[error("The axioms and initial conditions allow only one {sort}.")]
    #[non_exhaustive]
    SingleElement {
        /// The sort's name.
        sort: String,
    },
    /// An action has updates, but they have no effect in any reachable state.
    #[error("The action {action} never changes the state.")]
    #[non_exhaustive]
    NoEffect {
        /// The action's name.
        action: String,
    },
    /// An action may be unreachable: a bounded search found no run in which it takes effect.
    #[error(
        "The action {action} may be unreachable. It takes effect in no run of up to {steps} steps \
         with up to {size} elements of each sort."
    )]
    #[non_exhaustive]
    NotReached {
        /// The action's name.
        action: String,
        /// The search covered all runs of up to this many steps.
        steps: usize,
        /// The search covered up to this many elements of each sort.
        size: usize,
    },
    /// The proof also succeeds without `guard`, provided that all other guards remain.
    #[error("The proof does not need this guard of {action}: {guard}")]
    #[non_exhaustive]
    NeedlessGuard {
        /// The action's name.
        action: String,
        /// The guard's description.
        guard: String,
    },
    /// The solver could not decide whether the proof needs `guard`.
    #[error("The proof may not need this guard of {action}: {guard} ({error})")]
    #[non_exhaustive]
    UndecidedGuard {
        /// The action's name.
        action: String,
        /// The guard's description.
        guard: String,
        /// The solver's answer.
        error: SolverError,
    },
}
