//! Lets a model of actors say how reports and the Explorer show its states and its violations.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use itertools::Itertools;
use quorate_engine::check::ErasedCheck;
use stateright::actor::{ActorModel, Id};

use super::choices::RunDescription;
use super::{ModelCheck, worst_cases};
use crate::properties::{DETERMINISTIC, NO_DEADLOCK, Run, SYMMETRIC};
use crate::reports::actors::ActorView;
use crate::reports::shown::{Fact, Operation};
use crate::search::actors::erased::Split;
use crate::search::actors::{CheckableActor, Clause, Running};
use crate::search::erased::{ErasedModel, ErasedState};

/// The `show_` methods take effect once the check has called `partial_synchrony` or `guarded`. All are public
/// for `quorate-actors`, and may change in any release.
#[doc(hidden)]
impl<A, C, H> ModelCheck<ActorModel<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    /// Lets the Explorer show `facts(id, state, storage)` in place of an actor's `Debug` output. An
    /// actor that is down has no state. If `facts` is empty, the actor is shown as usual.
    pub fn show_actors(
        mut self,
        facts: impl Fn(Id, Option<&A::State>, Option<&A::Storage>) -> Vec<Fact> + Send + Sync + 'static,
    ) -> Self {
        let erased = move |id: Id, state: Option<&ErasedState>, storage: Option<&ErasedState>| {
            let state = state.map(|state| state.revealed());
            facts(id, state, storage.map(|storage| storage.revealed()))
        };
        self.choices.views.actor = Some(Arc::new(erased));
        self
    }

    /// Shows the history as the set of these phrases, in place of its `Debug` output.
    pub fn show_history(
        mut self,
        phrases: impl Fn(&H) -> Vec<String> + Send + Sync + 'static,
    ) -> Self {
        let erased = move |history: &ErasedState| phrases(history.revealed());
        self.choices.views.history = Some(Arc::new(erased));
        self
    }

    /// Lets the diagram draw the operations of clients whose requests are all in flight from the
    /// start. `clients` sends those requests, and `operations` lists the invoked ones in order.
    pub fn show_operations(
        mut self,
        clients: Id,
        operations: impl Fn(&H) -> Vec<Operation> + Send + Sync + 'static,
    ) -> Self {
        let erased = move |history: &ErasedState| operations(history.revealed());
        self.choices.views.operations = Some((clients, Arc::new(erased)));
        self
    }

    /// Ends a counterexample of the property `name` with the lines of `describe(actors, histories)`.
    /// `actors` has the last states, and `histories[n]` is the history after `n` steps.
    pub fn describe_run(
        mut self,
        name: &'static str,
        describe: impl Fn(&Running<'_, A>, &[&H]) -> Vec<String> + Send + Sync + 'static,
    ) -> Self {
        let erased = move |states: &[Split<'_>]| {
            let histories = states.iter().map(|(_, history)| revealed(*history));
            let (last, _) = states.last().expect("a run has a state");
            let actors = last.iter().enumerate();
            let actors = actors.filter_map(|(id, it)| Some((Id::from(id), it.downcast_ref()?)));
            describe(&actors.collect_vec(), &histories.collect_vec())
        };
        self.choices.run_descriptions.push((name, Arc::new(erased)));
        self
    }
}

fn revealed<T: 'static>(value: &dyn Any) -> &T {
    value.downcast_ref().expect("the run is one of this model")
}

/// What a model can say about its counterexamples.
pub struct Describer<'a> {
    pub check: &'a ErasedCheck,
    pub run_descriptions: &'a [(&'static str, RunDescription)],
    pub view: &'a ActorView<ErasedModel>,
}

impl Describer<'_> {
    /// Says how `run` violates the property `name`: the user's descriptions, the false conditions,
    /// the history, and the memory of the crashed actors.
    pub fn describe(&self, name: &str, run: &Run<ErasedModel>) -> Vec<String> {
        let last_states = run.states().skip(run.cycle.unwrap_or(run.steps.len()));
        let last_first = last_states.collect_vec().into_iter().rev();
        let mut described = last_first.map(|state| self.check.describe_violation(name, state));
        let mut lines = described.find(|it| !it.is_empty()).unwrap_or_default();
        lines.extend(self.check.blame(name, run.last(), self.view.names()));
        for (_, describe) in self.run_descriptions.iter().filter(|it| it.0 == name) {
            let states: Option<Vec<_>> = run.states().map(|it| self.check.split(it)).collect();
            if let Some(states) = states {
                lines.extend(describe(&states));
            }
        }
        if let Some(state) = self.state_read_by(name, run) {
            lines.extend(self.view.describe_crashed(&self.check.claimed.model, state));
        }
        lines
    }

    /// The state in which the safety property `name` may have read the memory of a crashed actor.
    fn state_read_by<'r>(&self, name: &str, run: &'r Run<ErasedModel>) -> Option<&'r ErasedState> {
        let check = self.check;
        let clauses = check.scopes.clauses.iter().filter(|it| it.0 == name);
        let clauses = clauses.map(|(_, clause)| clause).collect_vec();
        let reads_only_history =
            !clauses.is_empty() && clauses.iter().all(|it| matches!(it, Clause::History(_)));
        let is_built_in = [NO_DEADLOCK, SYMMETRIC, DETERMINISTIC].contains(&name);
        let is_erased = (check.guarded.as_ref()).is_some_and(|it| it.model.erases_crashed_states());
        if reads_only_history || is_built_in || is_erased {
            return None;
        }
        let property = check.claimed.properties.iter().find(|it| it.name == name)?;
        match (check.declared_kind(name)).unwrap_or(property.condition.kind()) {
            "always" => Some(run.last()),
            // The last step may be the recovery, which replaces the memory.
            "every step" => run.states().nth(run.steps.len().checked_sub(1)?),
            _ => None,
        }
    }
}

/// The view of an actor model that explains its violations, as the Explorer needs it.
pub fn explaining(
    view: ActorView<ErasedModel>,
    check: &Arc<ErasedCheck>,
    run_descriptions: Vec<(&'static str, RunDescription)>,
) -> ActorView<ErasedModel> {
    let check = Arc::clone(check);
    view.explaining(Arc::new(move |view, name, run| {
        let describer = Describer {
            check: &check,
            run_descriptions: &run_descriptions,
            view,
        };
        let mut lines = Vec::from_iter(missed_deadline(&check, name, run));
        lines.extend(describer.describe(name, run));
        lines
    }))
}

/// The line with which a report begins to explain a finite run that has missed a deadline.
fn missed_deadline(check: &ErasedCheck, name: &str, run: &Run<ErasedModel>) -> Option<String> {
    let phases = check.phases().filter(|_| run.cycle.is_none())?;
    let (wait, deadline) = phases.overdue(run.last().revealed(), name)?;
    Some(worst_cases::late(
        &wait,
        deadline,
        check.is_timed_from_start(),
    ))
}
