//! Makes the duplicates of a message optional, on a duplicating network that loses nothing.
//!
//! Such a network keeps every message, so its state does not say whether a message has arrived.
//! Fairness on that state would force the network to deliver a message again and again. This module
//! therefore pairs each state with the messages that have arrived since they were last sent. Only
//! the other messages must be delivered.
//!
//! A search of the model itself comes first, so that its states are counted as Stateright counts
//! them. Its violations are real, because it assumes more. Only its passes are checked again here.
//!
//! The model's types are unknown, so the sends of a step are read from `Model::format_step`.

use std::sync::Arc;

use derive_where::derive_where;
use stateright::Model;

use crate::properties::validate::{Treated, steps, treated, validate};
use crate::properties::{
    Answer, End, Exploration, Fairness, OnCase, OnState, OnStep, Parts, Predicate, Property, Run,
};
use crate::search::Settings;
use crate::search::erased::{ErasedAction, ErasedModel, ErasedState};
use crate::search::identities::Comparison;
use crate::search::model_stepper::explore_model;

/// The name of the default assumption about deliveries on such a network.
pub const FIRST_COPIES: &str = "delivery of each message, but not of its duplicates";

/// The reason for a property that [`check_again`] cannot decide.
pub const HIDES_SENDS: &str = "It holds only if a message that has arrived is sent again, and \
    this model does not show its sends. Forward `Model::format_step` to the `ActorModel`.";

/// The model, with the messages that have arrived.
struct Tracking {
    model: ErasedModel,
    /// Gives each message a class of its own.
    deliveries: Fairness<ErasedModel>,
}

#[derive(Clone, Debug, Hash, PartialEq)]
struct Tracked {
    state: ErasedState,
    /// Sorted by class.
    arrived: Vec<Arrived>,
}

#[derive(Clone, Debug)]
#[derive_where(Hash, PartialEq)]
struct Arrived {
    class: u64,
    #[derive_where(skip)]
    sender: Arc<str>,
    /// The text of the command that sends the message again.
    #[derive_where(skip)]
    command: Arc<str>,
}

#[derive(Clone, Debug, PartialEq)]
struct Step {
    action: ErasedAction,
    is_duplicate: bool,
}

impl Arrived {
    /// A delivery prints as `Deliver { src: Id(0), dst: Id(1), msg: .. }`.
    fn of(class: u64, delivery: &ErasedAction) -> Option<Self> {
        let text = format!("{delivery:?}");
        let (sender, rest) = text
            .strip_prefix("Deliver { src: ")?
            .split_once(", dst: ")?;
        let (receiver, message) = rest.strip_suffix(" }")?.split_once(", msg: ")?;
        Some(Self {
            class,
            sender: sender.into(),
            command: format!("Send({receiver}, {message})").into(),
        })
    }
}

/// The id of the actor whose handler `action` runs, as in `Id(0)`.
fn actor_of(action: &ErasedAction) -> Option<String> {
    let text = format!("{action:?}");
    let place = usize::from(text.starts_with("Deliver"));
    let (start, _) = text.match_indices("Id(").nth(place)?;
    let end = start + text[start..].find(')')?;
    (!text.starts_with("Crash")).then(|| text[start..=end].to_owned())
}

impl Tracking {
    /// Returns `None` unless the model has a duplicating network that loses nothing.
    fn of(model: &ErasedModel, fairness: &[Fairness<ErasedModel>]) -> Option<Self> {
        let deliveries = fairness.iter().find(|it| it.name == FIRST_COPIES)?;
        Some(Self {
            model: model.clone(),
            deliveries: deliveries.clone(),
        })
    }

    fn class(&self, action: &ErasedAction) -> Option<u64> {
        (self.deliveries.class)(&self.model, action)
    }

    fn step(&self, state: &Tracked, action: ErasedAction) -> Step {
        let class = self.class(&action);
        Step {
            is_duplicate: state.arrived.iter().any(|it| Some(it.class) == class),
            action,
        }
    }

    /// Removes the messages that a step sends again. Returns `false` if the model hides its sends.
    fn forget_resent(
        &self,
        arrived: &mut Vec<Arrived>,
        state: &ErasedState,
        action: &ErasedAction,
    ) -> bool {
        let Some(actor) = actor_of(action) else {
            return true;
        };
        if arrived.iter().all(|it| *it.sender != actor) {
            return true;
        }
        let text = self.model.format_step(state, action.clone());
        let first_line = text.as_ref().and_then(|it| it.lines().next());
        let Some(commands) = first_line.and_then(|it| it.strip_prefix("OUT: ")) else {
            return false;
        };
        arrived.retain(|it| *it.sender != actor || !commands.contains(&*it.command));
        true
    }

    /// Whether a step of `run` may send a message again, unseen.
    fn hides_sends(&self, run: &Run<Self>) -> bool {
        steps(run).any(|(from, step, to)| {
            !self.forget_resent(&mut to.arrived.clone(), &from.state, &step.action)
        })
    }

    fn fairness(all: &[Fairness<ErasedModel>]) -> Vec<Fairness<Self>> {
        let lifted = |it: &Fairness<ErasedModel>| -> Fairness<Self> {
            let (class, covers_duplicates) = (Arc::clone(&it.class), it.name != FIRST_COPIES);
            Fairness {
                name: it.name,
                strength: it.strength,
                class: Arc::new(move |own, step| {
                    class(&own.model, &step.action)
                        .filter(|_| covers_duplicates || !step.is_duplicate)
                }),
            }
        };
        all.iter().map(lifted).collect()
    }

    /// The same infinite run with the messages that have arrived. Those are the same before and
    /// after a lap of the cycle only from the second lap on.
    fn tracked(&self, run: &Run<ErasedModel>, begins: usize) -> Option<Run<Self>> {
        let mut own = Run::<Self>::of(Tracked {
            state: run.initial.clone(),
            arrived: Vec::new(),
        });
        for (action, _) in run.steps.iter().chain(run.steps.get(begins..)?) {
            let step = self.step(own.last(), action.clone());
            let next = self.next_state(own.last(), step.clone())?;
            own.steps.push((step, next));
        }
        own.cycle = Some(run.steps.len());
        Some(own)
    }
}

impl Model for Tracking {
    type State = Tracked;
    type Action = Step;

    fn init_states(&self) -> Vec<Tracked> {
        let initial = |state: ErasedState| Tracked {
            state,
            arrived: Vec::new(),
        };
        self.model.init_states().into_iter().map(initial).collect()
    }

    fn actions(&self, state: &Tracked, steps: &mut Vec<Step>) {
        let mut actions = Vec::new();
        self.model.actions(&state.state, &mut actions);
        steps.extend(actions.into_iter().map(|it| self.step(state, it)));
    }

    fn next_state(&self, state: &Tracked, step: Step) -> Option<Tracked> {
        let next = self.model.next_state(&state.state, step.action.clone())?;
        let mut arrived = state.arrived.clone();
        if let Some(class) = self.class(&step.action)
            && let Err(at) = arrived.binary_search_by_key(&class, |it| it.class)
            && let Some(new) = Arrived::of(class, &step.action)
        {
            arrived.insert(at, new);
        }
        self.forget_resent(&mut arrived, &state.state, &step.action);
        Some(Tracked {
            state: next,
            arrived,
        })
    }

    fn within_boundary(&self, state: &Tracked) -> bool {
        self.model.within_boundary(&state.state)
    }
}

fn lifted(property: &Property<ErasedModel>) -> Property<Tracking> {
    let on_state = |holds: &OnState<ErasedModel>| -> OnState<Tracking> {
        let holds = holds.clone();
        Predicate::new(Arc::new(move |own, it| holds(&own.model, &it.state)))
    };
    let on_step = |holds: &OnStep<ErasedModel>| -> OnStep<Tracking> {
        let holds = holds.clone();
        Predicate::new(Arc::new(move |own, from, step, to| {
            holds(&own.model, &from.state, &step.action, &to.state)
        }))
    };
    let on_case = |holds: &OnCase<ErasedModel>| -> OnCase<Tracking> {
        let holds = holds.clone();
        Predicate::new(Arc::new(move |own, it, case| {
            holds(&own.model, &it.state, case)
        }))
    };
    property.map(&on_state, &on_step, &on_case)
}

fn untracked(run: &Run<Tracking>) -> Run<ErasedModel> {
    let steps = run.steps.iter();
    let steps = steps.map(|(step, next)| (step.action.clone(), next.state.clone()));
    Run {
        initial: run.initial.state.clone(),
        steps: steps.collect(),
        cycle: run.cycle,
    }
}

/// Checks the liveness properties that `found` has not refuted once more, with optional duplicates.
/// Returns those that are now undecided because of [`HIDES_SENDS`].
pub fn check_again(
    (model, _, fairness): Parts<'_, ErasedModel>,
    found: &mut Exploration<ErasedModel>,
    settings: &Settings<'_>,
) -> Vec<&'static str> {
    let mut unknown = Vec::new();
    let open = found
        .verdicts
        .iter()
        .filter(|it| it.answer != Answer::Fails);
    let mut properties = Vec::from_iter(open.map(|it| lifted(&it.property)));
    properties.retain(|it| it.condition.is_liveness() && !it.condition.is_stays_reachable());
    let Some(tracking) = Tracking::of(model, fairness) else {
        return unknown;
    };
    if properties.is_empty() || !matches!(found.end, End::Exhausted | End::Boundary(_)) {
        return unknown;
    }
    let mut settings = settings.clone();
    (settings.progress, settings.finishes) = (None, None);
    if settings.comparison == Comparison::Sampled {
        settings.comparison = Comparison::Always;
    }
    let fairness = Tracking::fairness(fairness);
    let again = explore_model((&tracking, &properties, &fairness), None, &settings);
    found.progress.elapsed += again.progress.elapsed;
    if !matches!(again.end, End::Exhausted | End::Boundary(_) | End::Found) {
        found.end = again.end;
    }
    for verdict in &mut found.verdicts {
        let name = verdict.property.name;
        let Some(own) = again.verdict(name).filter(|it| !it.holds()) else {
            continue;
        };
        (verdict.answer, verdict.is_vacuous) = (own.answer, false);
        verdict.witness = own.witness.as_ref().map(untracked);
        if own
            .counterexample()
            .is_some_and(|it| tracking.hides_sends(it))
        {
            (verdict.answer, verdict.witness) = (Answer::Undecided, None);
            unknown.push(name);
        }
    }
    unknown
}

/// The model and an infinite run, if duplicates are optional in them.
fn tracked_run(
    (model, _, fairness): Parts<'_, ErasedModel>,
    run: &Run<ErasedModel>,
) -> Option<(Tracking, Run<Tracking>)> {
    let tracking = Tracking::of(model, fairness)?;
    let own = tracking.tracked(run, run.cycle?)?;
    Some((tracking, own))
}

/// Whether `run` is an example or a counterexample of `property`. Unlike [`validate`], this knows
/// that duplicates are optional.
pub fn is_witness(
    parts @ (model, _, fairness): Parts<'_, ErasedModel>,
    property: &Property<ErasedModel>,
    run: &Run<ErasedModel>,
) -> bool {
    if validate(model, property, fairness, run).is_ok() {
        return true;
    }
    tracked_run(parts, run).is_some_and(|(tracking, own)| {
        validate(model, property, &[], run).is_ok()
            && validate(
                &tracking,
                &lifted(property),
                &Tracking::fairness(fairness),
                &own,
            )
            .is_ok()
    })
}

/// How the cycle of `run` treats each fairness assumption. Unlike [`treated`], this knows that
/// duplicates are optional.
pub fn treatment(
    parts @ (model, _, fairness): Parts<'_, ErasedModel>,
    run: &Run<ErasedModel>,
) -> Vec<Treated> {
    fn of_cycle<M: Model<State: PartialEq, Action: Clone>>(
        model: &M,
        fairness: &[Fairness<M>],
        run: &Run<M>,
    ) -> Vec<Treated> {
        let cycle = run.states().skip(run.cycle.unwrap_or(run.steps.len()));
        treated(model, fairness, &Vec::from_iter(cycle))
    }
    match tracked_run(parts, run) {
        Some((tracking, own)) => of_cycle(&tracking, &Tracking::fairness(fairness), &own),
        None => of_cycle(model, fairness, run),
    }
}
