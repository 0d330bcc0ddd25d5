//! Turns the results of a search into verdicts. An example or counterexample is accepted only if it
//! can be replayed on the original model.

use std::time::Duration;

use itertools::Itertools;

use super::findings::{Finding, Within};
use super::walked::Walked;
use crate::properties::validate::{Treated, steps, treated, validate};
use crate::properties::{
    Answer, Condition, End, Exploration, Memory, Parts, Progress, Property, Run, Verdict,
};
use crate::search::actors::erased::{ActorsState, State, Synchrony};
use crate::search::actors::model::Durations;
use crate::search::actors::model::{DELIVERIES_END, PhasedAction};
use crate::search::actors::{Comparison, Declined, Opinion};
use crate::search::arrivals::Ignored;

const NEEDS_LOSS: &str = "a run from an empty network violates it, but this network loses nothing";

/// An endless run that loses no goal is shown with this many timeouts.
const SHOWN_TIMEOUTS: usize = 12;

/// The result of a search.
pub struct Reduced<M: stateright::Model> {
    pub exploration: Exploration<M>,
    pub facts: Facts,
}

/// Returns an empty `Exploration` that is marked as exhausted, for callers to fill in.
pub fn empty_exploration<M: stateright::Model>() -> Exploration<M> {
    Exploration {
        progress: Progress::default(),
        end: End::Exhausted,
        verdicts: Vec::new(),
        steps: 0,
        classes: 0,
        memory: Memory::default(),
        // The cache in `timed::memo` identifies states by 96-bit fingerprints. Everywhere else, the
        // search compares states exactly.
        fingerprint_bits: 96,
        panic: None,
    }
}

/// Search results that supplement an [`Exploration`].
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// The ignored messages on which counterexamples rest.
    pub ignored: Vec<Ignored>,
    /// The number of distinct states when messages are ignored. `None` with `--search full`.
    pub tuples: Option<usize>,
    /// Whether the states of each tuple were merged, so that the counts include unreachable ones.
    pub is_merged: bool,
    /// Every reachable state without its messages, if [`Settings::confirms`](crate::Settings) asks
    /// for them.
    pub reached: Vec<ActorsState>,
    /// The reductions that Stateright's search has used.
    pub reductions: Vec<&'static str>,
    /// Set if both Stateright and our engine have exhausted the model.
    pub comparison: Option<Comparison>,
    /// Stateright's opinion on each liveness property that our engine has decided.
    pub opinions: Vec<Opinion>,
    /// Describes the symmetry reduction, or says why it was not used.
    pub symmetry: Option<String>,
    /// Says how far the round-by-round search (`--rounds`) got, or why it was not used.
    pub rounds: Option<String>,
    /// Whether the search for all rounds stopped because it can decide no further property.
    pub has_given_up: bool,
    /// The number of random walks taken.
    pub walks: Option<u64>,
    /// Set by the walks of an actor model.
    pub walked: Option<Walked>,
    pub settled: Vec<Settled>,
    /// The liveness properties that are undecided.
    pub refused: Vec<Refusal>,
    /// The liveness properties that missed their deadlines. Each pair holds the time that a run
    /// waited for the property's goal, and the deadline.
    pub late: Vec<(Measured, Duration)>,
}

#[derive(Clone, Debug)]
pub struct Refusal {
    pub name: &'static str,
    pub why: String,
    /// True if the property is undecided because of a state-space reduction, which `--search full`
    /// would turn off.
    pub is_of_tuples: bool,
}

/// The time that a run waits for the goal of a liveness property.
#[derive(Clone, Debug)]
pub struct Measured {
    pub name: &'static str,
    pub has_trigger: bool,
    /// `None` if the wait is unbounded, or if timers have no durations.
    pub time: Option<Duration>,
}

/// A liveness property that holds.
#[derive(Clone, Debug)]
pub struct Settled {
    pub measured: Measured,
    /// The longest wait for the goal, counted in timeouts. The inner `None` means unbounded.
    ///
    /// This field is set only if the model ignores the durations of timers. Otherwise the wait is a
    /// time, which `measured` holds.
    pub timeouts: Option<Option<u16>>,
    pub deadline: Option<Duration>,
    /// A liveness property may declare a client that keeps resending requests. This is the time
    /// between that client's attempts.
    pub client: Option<Duration>,
    /// The sets of actors that may stay down.
    pub down: Vec<Vec<usize>>,
}

impl Facts {
    pub(crate) fn refuse(&mut self, name: &'static str, why: String, is_of_tuples: bool) {
        self.refused.push(Refusal {
            name,
            why,
            is_of_tuples,
        });
    }
}

pub struct Conclusions<'a> {
    pub parts: Parts<'a, Synchrony>,
    pub facts: Facts,
}

/// Truncates `run` after the first step that is an example or a counterexample of `property`.
///
/// The search treats a restart as one step, but `run` has two steps for it: a crash and a recovery.
/// If the crash already violates the property, for example, the recovery must be cut off.
fn first_witness<M: stateright::Model>(
    model: &M,
    property: &Property<M>,
    mut run: Run<M>,
) -> Run<M> {
    let is_witness =
        |(from, action, to)| property.condition.is_shown_by_step(model, from, action, to);
    let first = steps(&run).position(is_witness);
    run.steps.truncate(first.map_or(usize::MAX, |at| at + 1));
    run
}

fn unconfirmed(name: &str) -> Declined {
    Declined(format!("the run for '{name}' cannot be replayed"))
}

type Replayed = Option<Run<Synchrony>>;

impl Conclusions<'_> {
    /// Turns `finding`, the search's result for `property`, into a verdict.
    ///
    /// The caller has already replayed each run in `finding` on the model. A run that could not be
    /// replayed is `None`.
    pub fn verdict(
        &mut self,
        property: &Property<Synchrony>,
        finding: Finding<Replayed>,
    ) -> Result<Verdict<Synchrony>, Declined> {
        let mut verdict = Verdict::new(property.clone(), None, false);
        let is_of_tuples = matches!(finding, Finding::Refused(_));
        match finding {
            Finding::Unknown => {}
            Finding::Absent(within) => {
                verdict = Verdict::new(property.clone(), None, true);
                verdict.is_vacuous = self.has_no_step(property);
                let mut liveness = self.parts.0.liveness.iter();
                if let Some(index) = liveness.position(|it| it.name == property.name) {
                    verdict.is_vacuous = within.is_none();
                    if let Some(within) = within {
                        verdict.witness = self.settle(index, within)?;
                    }
                }
            }
            Finding::Refused(why) | Finding::Open(why, None) => {
                self.facts.refuse(property.name, why, is_of_tuples);
            }
            Finding::Open(why, Some(run)) => {
                verdict.witness = run.map(|run| self.shortened(property.name, run));
                self.facts.refuse(property.name, why, false);
            }
            Finding::Witness(run) => {
                if let Some(run) = self.confirmed(property, run)? {
                    verdict = Verdict::new(property.clone(), Some(run), true);
                }
            }
        }
        Ok(verdict)
    }

    /// Cuts an endless run after the step that first loses the goal of the property `name`, or else
    /// after a few timeouts.
    fn shortened(&self, name: &str, mut run: Run<Synchrony>) -> Run<Synchrony> {
        let model = self.parts.0;
        let index = model.liveness.iter().position(|it| it.name == name);
        let loses_goal = |(from, _, to): (&State, _, &State)| {
            index.is_some_and(|it| {
                from.is_stable() && !model.is_waiting(from, it) && model.is_waiting(to, it)
            })
        };
        let loss = steps(&run).position(loses_goal).map(|at| at + 1);
        let is_timeout = |step: &(_, _)| matches!(step.0, PhasedAction::Timed { .. });
        let later_timeout = run.steps.iter().positions(is_timeout).nth(SHOWN_TIMEOUTS);
        run.steps
            .truncate(loss.or(later_timeout).unwrap_or(usize::MAX));
        run
    }

    /// Whether a step property holds vacuously, because the model has no step to check.
    fn has_no_step(&self, property: &Property<Synchrony>) -> bool {
        use stateright::Model;
        let is_timed = self.parts.0.durations.is_some();
        let model = self.parts.0.stabilising(!is_timed);
        matches!(property.condition, Condition::EveryStep(_))
            && !model.throughout.contains(&property.name)
            && model
                .init_states()
                .iter()
                .all(|it| model.next_states(it).is_empty())
    }

    fn measured(&self, index: usize, time: Option<Duration>) -> Measured {
        let liveness = &self.parts.0.liveness[index];
        Measured {
            name: liveness.name,
            has_trigger: liveness.trigger.is_some(),
            time,
        }
    }

    /// Records that the model's liveness property at `index` holds.
    ///
    /// `within` is the worst-case wait for the property's goal. Returns a run that shows the worst
    /// case, if the search built such a run.
    fn settle(&mut self, index: usize, within: Within<Replayed>) -> Result<Replayed, Declined> {
        let (model, liveness) = (self.parts.0, &self.parts.0.liveness[index]);
        let (timeouts, ticks, run) = match within {
            Within::Timeouts(most) => (Some((most < u16::MAX).then_some(most)), None, None),
            Within::Ticks(ticks, run) => (None, ticks, run),
        };
        let time = ticks.map(|it| model.durations().duration(it));
        // The subsumption search (which sets `facts.tuples`) assumes that no message is in flight
        // when the network becomes synchronous. A lossless network might never be empty. With such
        // a network, accept the worst-case time only if a replayed run confirms it.
        if timeouts.is_none() && run.is_none() && self.facts.tuples.is_some() && !model.is_lossy() {
            return Err(unconfirmed(liveness.name));
        }
        let takes_it = |run: &Run<_>| model.waited(run.last(), liveness.name) == time;
        let run = run.map(|run| {
            run.filter(takes_it)
                .ok_or_else(|| unconfirmed(liveness.name))
        });
        let run = run.transpose()?;
        let down = liveness.down.iter();
        self.facts.settled.push(Settled {
            measured: self.measured(index, time),
            timeouts,
            deadline: liveness.deadline,
            client: liveness.client.as_ref().map(|it| it.0),
            down: (down.map(|set| set.iter().map(|id| usize::from(*id)).collect())).collect(),
        });
        Ok(run)
    }

    /// Returns `run` if it is a valid example or counterexample of `property` in the model.
    fn confirmed(
        &mut self,
        property: &Property<Synchrony>,
        run: Replayed,
    ) -> Result<Replayed, Declined> {
        let ((model, _, fairness), name) = (self.parts, property.name);
        let mut run = run.map(|run| first_witness(model, property, run));
        if let Some(finite) = run.as_mut().filter(|it| it.cycle.is_none())
            && let Some(steps) = { finite.states().position(|it| model.is_overdue(it, name)) }
        {
            finite.steps.truncate(steps);
            self.facts.late.extend(model.overdue(finite.last(), name));
            return Ok(run);
        }
        let may_need_loss =
            self.facts.tuples.is_some() && !model.is_lossy() && property.condition.is_liveness();
        match run.map(|run| (validate(model, property, fairness, &run), run)) {
            Some((Ok(()), run)) => return Ok(Some(run)),
            _ if may_need_loss => return Err(Declined(format!("'{name}': {NEEDS_LOSS}"))),
            Some((_, run)) => {
                let cycle = Vec::from_iter(
                    run.states()
                        .skip(run.cycle.ok_or_else(|| unconfirmed(name))?),
                );
                let at = treated(model, fairness, &cycle)
                    .iter()
                    .position(|it| *it == Treated::PutOffForEver);
                match at.ok_or_else(|| unconfirmed(name))? {
                    // Only the search of every state looks for a fair cycle.
                    own if own < model.own_fairness.len() => {
                        return Err(Declined(format!(
                            "'{name}' depends on the fairness of {}",
                            fairness[own].name
                        )));
                    }
                    other => {
                        let why = format!(
                            "A cycle violates it, but that cycle is unfair to {}.",
                            fairness[other].name
                        );
                        self.facts.refuse(name, why, model.durations.is_none());
                    }
                }
            }
            _ => return Err(unconfirmed(name)),
        }
        Ok(None)
    }

    /// Marks liveness properties undecided if a timer had an unsupported duration, such as zero.
    pub fn apply_refusal(&mut self, verdicts: &mut [Verdict<Synchrony>]) {
        let Some(why) = (self.parts.0.durations.as_ref()).and_then(Durations::advice) else {
            return;
        };
        let (facts, model) = (&mut self.facts, self.parts.0);
        let needs_times = |it: &Verdict<_>| {
            it.property.condition.is_liveness()
                || model.throughout.contains(&it.property.name) && it.witness.is_none()
        };
        (facts.settled, facts.refused, facts.late) = Default::default();
        for verdict in (verdicts.iter_mut()).filter(|it| needs_times(it)) {
            (verdict.answer, verdict.is_vacuous, verdict.witness) =
                (Answer::Undecided, false, None);
            if verdict.property.name != DELIVERIES_END {
                facts.refuse(verdict.property.name, why.clone(), false);
            }
        }
    }
}
