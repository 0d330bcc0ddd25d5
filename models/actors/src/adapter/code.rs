//! Defines the hooks through which a mutant injects a bug into the production code.

use std::fmt::{self, Debug};

use quorate::mutant::{ForgottenTimer, Mutated, RewriteEffects, RewriteRecovered};
use quorate::protocol::{Input, Protocol, RecordOf};
use quorate::timing::{Durations, Timeouts};

use super::Node;
use crate::assertions::{Assertions, Occurrence};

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
/// The correct range of durations of each timer.
pub type Ranges<'a, P> = dyn Fn(&<P as Protocol>::Timer) -> Durations + 'a;
/// A hook that lets a mutant change the records of a checkpoint.
pub type Checkpoint<P> = fn(&mut Vec<RecordOf<P>>);

#[derive(Clone, Debug)]
pub struct Bug<P: Protocol> {
    pub tamper: Tamper<P>,
    pub amend: Amend<P>,
    pub retime: Retime<P>,
    pub checkpoint: Checkpoint<P>,
    pub effects: Option<RewriteEffects<P>>,
    pub recovered: Option<RewriteRecovered<P>>,
    pub forgotten: Option<ForgottenTimer<P>>,
    /// Whether the bug lets a process's state differ from its disk. That is otherwise a panic, which
    /// would end the search before the bug has done its harm.
    pub disk_may_diverge: bool,
}

impl<P: Protocol> Bug<P> {
    pub fn none() -> Self {
        Self {
            tamper: |_, _| (),
            amend: |_, _, _| (),
            retime: |_, _, _, _| (),
            checkpoint: |_| (),
            effects: None,
            recovered: None,
            forgotten: None,
            disk_may_diverge: false,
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

/// The assertions that apply to some code.
#[derive(Clone, Copy)]
pub enum Asserted {
    /// The production code must satisfy all.
    All,
    /// A mutant's check has an assertion only if that is the property that it must violate. Any
    /// other would end the search before the bug has done its harm.
    Only(&'static str),
    /// The assertions restate the published rules, so they do not apply to other rules.
    Nothing,
}

/// The code that a model runs: the production code by default, or a [mutant](crate::mutants).
pub struct Code<P: Protocol, R: ?Sized + 'static> {
    /// An implementation of the protocol's `Rules` trait. A mutant can inject a bug by overriding
    /// one of the trait's methods.
    pub rules: &'static R,
    pub(crate) bug: Bug<P>,
    pub(crate) asserted: Asserted,
    /// The events of which the check demands a witness.
    pub(crate) demanded: Vec<Occurrence<P>>,
    /// The methods of `Rules` that a mutant overrides.
    pub(crate) overridden: &'static [&'static str],
}

impl<P: Protocol, R: ?Sized> Code<P, R> {
    /// Runs the production code with the given implementation of the protocol's `Rules` trait.
    /// Its models have no assertions, because those restate the published rules.
    pub fn with_rules(rules: &'static R) -> Self {
        Self {
            rules,
            bug: Bug::none(),
            asserted: Asserted::Nothing,
            demanded: Vec::new(),
            overridden: &[],
        }
    }

    /// Those of a model's assertions that apply to this code.
    pub fn select(&self, all: Assertions<P>) -> Assertions<P> {
        let mut selected = match self.asserted {
            Asserted::All => all.with_disk_checks(),
            Asserted::Only(name) => all.with_disk_checks().only(name),
            Asserted::Nothing => Assertions::new(),
        };
        selected.demanded.clone_from(&self.demanded);
        selected
    }

    /// The names of the methods of `Rules` that a mutant overrides.
    #[doc(hidden)]
    pub fn overridden(&self) -> &'static [&'static str] {
        self.overridden
    }

    /// Whether the bug is in the rules, the effects, the recovery or the choice of timers. Only
    /// those parts of a bug are [`injected`](Self::injected).
    #[doc(hidden)]
    pub fn can_be_injected(&self) -> bool {
        let bug = &self.bug;
        !self.overridden.is_empty()
            || bug.effects.is_some()
            || bug.recovered.is_some()
            || bug.forgotten.is_some()
    }

    /// Wraps `protocol` with the bug, for a model that also steps it outside a `Node`. The caller
    /// must build the protocol with [`Self::rules`].
    #[doc(hidden)]
    pub fn injected(&self, protocol: P) -> Mutated<P> {
        let mut mutated = Mutated::of(protocol);
        mutated.effects = self.bug.effects;
        mutated.recovered = self.bug.recovered;
        mutated.forgotten = self.bug.forgotten;
        mutated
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
