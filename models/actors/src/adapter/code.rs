//! Defines the hooks through which a mutant injects a bug into the production code.

use std::fmt::{self, Debug};

use quorate::protocol::{Input, Protocol, RecordOf};
use quorate::timing::{Durations, Timeouts};

use super::Node;

/// The changes that a step makes to timers, in order. `Some(durations)` sets a timer, and `None`
/// cancels it.
pub type Timers<P> = Vec<(<P as Protocol>::Timer, Option<Durations>)>;
pub type Stepped<P> = (<P as Protocol>::State, Timers<P>);

/// A hook that lets a mutant change a process's state or input just before a step.
pub type Tamper<P> = fn(&mut <P as Protocol>::State, &mut Input<P>);
/// A hook that lets a mutant change the volatile state after a step. Its arguments are the state
/// before the step, the input, and the state after the step.
pub type Amend<P> = fn(&<P as Protocol>::State, &Input<P>, &mut <P as Protocol>::State);
/// A hook that lets a mutant change which timers a step sets or cancels. Its arguments are:
///
/// * the state before the step;
/// * the step's input;
/// * the step's timer changes, which the hook edits;
/// * a function that returns a timer's correct range of durations in the state after the step.
pub type Retime<P> = fn(&<P as Protocol>::State, &Input<P>, &mut Timers<P>, &Ranges<'_, P>);
pub type Ranges<'a, P> = dyn Fn(&<P as Protocol>::Timer) -> Durations + 'a;
/// A hook that lets a mutant change the records of a checkpoint.
pub type Checkpoint<P> = fn(&mut Vec<RecordOf<P>>);

#[derive(Clone, Debug)]
pub struct Bug<P: Protocol> {
    pub tamper: Tamper<P>,
    pub amend: Amend<P>,
    pub retime: Retime<P>,
    pub checkpoint: Checkpoint<P>,
}

impl<P: Protocol> Bug<P> {
    pub fn none() -> Self {
        Self {
            tamper: |_, _| (),
            amend: |_, _, _| (),
            retime: |_, _, _, _| (),
            checkpoint: |_| (),
        }
    }

    pub fn around(
        &self,
        before: &P::State,
        mut input: Input<P>,
        timeouts: &dyn Timeouts<P::State, P::Timer>,
        step: impl FnOnce(P::State, Input<P>) -> Stepped<P>,
    ) -> Stepped<P> {
        let mut state = before.clone();
        (self.tamper)(&mut state, &mut input);
        let (mut after, mut timers) = step(state, input.clone());
        (self.amend)(before, &input, &mut after);
        (self.retime)(before, &input, &mut timers, &|it| {
            timeouts.range(&after, it)
        });
        (after, timers)
    }
}

/// The code that a model runs: the production code by default, or a [mutant](crate::mutants).
pub struct Code<P: Protocol, R: ?Sized + 'static> {
    /// An implementation of the protocol's `Rules` trait. A mutant can inject a bug by overriding
    /// one of the trait's methods.
    pub rules: &'static R,
    pub(crate) bug: Bug<P>,
}

impl<P: Protocol, R: ?Sized> Code<P, R> {
    /// Runs the production code with the given implementation of the protocol's `Rules` trait.
    pub fn with_rules(rules: &'static R) -> Self {
        Self {
            rules,
            bug: Bug::none(),
        }
    }
}

impl<P: Protocol + Clone, R: ?Sized> Code<P, R> {
    /// Injects the mutant's bug into `nodes`. If the bug is in [`Self::rules`], the caller must
    /// also build the protocol with those rules.
    pub fn planted(&self, mut nodes: Vec<Node<P>>) -> Vec<Node<P>> {
        nodes.iter_mut().for_each(|it| it.bug = self.bug.clone());
        nodes
    }
}

impl<P: Protocol, R: ?Sized> Debug for Code<P, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Code").finish_non_exhaustive()
    }
}
