//! Renders the states and steps of an `ActorModel` for reports and the Explorer.

use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use quorate_engine::check::{ErasedCheck, guarded_state};
use stateright::actor::Id;
use stateright::{Model, Path};

use super::diagram::sequence;
use super::reading::{Action, Actor, Envelope, ReadRun, Reader, Removed, State, Text, actor_name};
use crate::properties::{Checkable, Property, Run};
use crate::reports::changes::changed_fields;
use crate::reports::facts;
use crate::reports::report::{RunReport, StepReport};
use crate::reports::run::BECOMES;
use crate::reports::shown::{
    ActionKind, Colours, Fact, InFlight, Intervention, Operation, Panel, Scene, Scope, ShownAction,
    Shows, Value,
};
use crate::reports::times::milliseconds;
use crate::search::actors::erased::{self, ActorsState, Synchrony};
use crate::search::actors::{Expiry, GuardedAction, GuardedState, PhasedAction};
use crate::search::erased::{ErasedModel, ErasedState};

/// Shows the states and runs of an `ActorModel`.
pub struct ActorView<M: Model> {
    narrator: Narrator,
    reader: Reader<M>,
    explain: Option<Arc<Explain<M>>>,
}

/// Says in sentences how a run violates the property of this name.
pub type Explain<M> = dyn Fn(&ActorView<M>, &str, &Run<M>) -> Vec<String> + Send + Sync;

/// The start of the sentence that gives the memory of a crashed actor.
pub const CRASHED_MEMORY: &str = "The property sees the state that";

/// How a model with partial synchrony or a guard wants its parts to be shown.
#[derive(Clone, Default)]
pub struct OwnViews {
    pub actor: Option<Arc<ActorFacts>>,
    pub history: Option<Arc<HistoryPhrases>>,
    /// The id of the clients, and their operations in a history.
    pub operations: Option<(Id, Arc<HistoryOperations>)>,
}

/// Receives an actor's id, its state unless it is down, and its storage.
type ActorFacts = dyn Fn(Id, Option<&ErasedState>, Option<&ErasedState>) -> Vec<Fact> + Send + Sync;
type HistoryPhrases = dyn Fn(&ErasedState) -> Vec<String> + Send + Sync;
type HistoryOperations = dyn Fn(&ErasedState) -> Vec<Operation> + Send + Sync;

impl OwnViews {
    fn read(&self, actors: &ActorsState) -> State {
        let mut read = State::read(actors);
        if let Some(phrases) = &self.history {
            read.history = Some(Text::set_of(&phrases(&actors.history)));
        }
        if let Some((clients, operations)) = &self.operations {
            read.clients = Some(usize::from(*clients));
            read.operations = operations(&actors.history);
        }
        if let Some(facts) = &self.actor {
            for (id, actor) in read.actors.iter_mut().enumerate() {
                let running = (!actor.is_crashed).then_some(&*actors.actor_states[id]);
                actor.facts = facts(id.into(), running, actors.actor_storages[id].as_ref());
            }
        }
        read
    }

    fn read_phased(&self, model: &Synchrony, state: &erased::State) -> State {
        let mut read = self.read(&state.actors);
        if !state.has_history {
            read.history = None;
            read.clients = None;
        }
        for (id, timer, times) in model.expiries(state) {
            let actor = &mut read.actors[usize::from(id)];
            actor.expiries.push((Text::read(timer), times));
        }
        read
    }

    fn read_guarded(&self, first_client: usize, state: &GuardedState) -> State {
        let undeliverable = state.undeliverable.iter().map(|it| Envelope {
            from: it.src.into(),
            to: it.dst.into(),
            message: Text::read(&it.msg),
        });
        State {
            undeliverable: undeliverable.sorted().collect(),
            first_client,
            ..self.read(&state.actors)
        }
    }
}

fn of_guard(state: &ErasedState) -> &GuardedState {
    guarded_state(state).expect("the model is guarded")
}

struct Narrator {
    names: Vec<String>,
}

impl<M: Checkable> ActorView<M> {
    /// `given[i]`, if present, overrides the name of actor `i`.
    pub fn new(model: &M, given: &[String]) -> Self {
        let own = model.init_states().into_iter().next().map(|initial| {
            let count = State::read(&initial).actors.len();
            // The `Model` trait exposes `Actor::name` only in its sequence diagram. So draw an
            // empty run, and read the names from the SVG.
            let svg = Path::from_actions(model, initial, []).and_then(|path| model.as_svg(path));
            own_names(&svg.unwrap_or_default(), count)
        });
        let others = own.into_iter().flatten().skip(given.len());
        let reader = Reader::<M>::untimed(
            Box::new(|_, state: &M::State| State::read(state)),
            |action| Action::read(action),
        );
        Self::with_reader(given.iter().cloned().chain(others).collect(), reader)
    }

    pub(super) fn with_reader(names: Vec<String>, reader: Reader<M>) -> Self {
        Self {
            narrator: Narrator { names },
            reader,
            explain: None,
        }
    }

    /// Lets the Explorer explain each violation.
    pub fn explaining(self, explain: Arc<Explain<M>>) -> Self {
        let explain = Some(explain);
        Self { explain, ..self }
    }

    /// Describes `run` for a report.
    pub fn describe(&self, model: &M, run: &Run<M>) -> RunReport {
        self.narrator.report(&ReadRun::of(model, run, &self.reader))
    }

    /// The actors' names, indexed by id. The list may continue past the last actor, because a
    /// message can be sent from or to an id that belongs to no actor.
    pub fn names(&self) -> &[String] {
        &self.narrator.names
    }

    /// A sentence for each crashed actor, with the memory that a printed state leaves out.
    pub fn describe_crashed(&self, model: &M, state: &M::State) -> Vec<String> {
        let mut lines = Vec::new();
        for (id, actor) in (self.reader.state)(model, state).actors.iter().enumerate() {
            if actor.is_crashed {
                let (name, memory) = (self.narrator.name(id), &actor.state);
                lines.push(format!(
                    "{CRASHED_MEMORY} {name} had before its crash: {memory}."
                ));
            }
        }
        lines
    }

    /// An action as a sentence.
    pub fn describe_action(&self, action: &M::Action) -> String {
        self.narrator.sentence(&(self.reader.action)(action))
    }
}

impl ActorView<ErasedModel> {
    /// `None` unless the check's model is an `ActorModel`, or wraps one in partial synchrony or a guard.
    pub fn of(check: &ErasedCheck, given: &[String], views: &OwnViews) -> Option<Self> {
        let plain = Self::new(&check.actor_model()?, given);
        if let Some(guarded) = &check.guarded {
            return Some(plain.guarded(guarded.model.first_requester(), views.clone()));
        }
        Some(match check.phases() {
            Some(_) => plain.phased(views.clone()),
            None => plain,
        })
    }

    fn guarded(self, first_client: usize, views: OwnViews) -> Self {
        let state = move |_: &ErasedModel, state: &ErasedState| {
            views.read_guarded(first_client, of_guard(state))
        };
        let reader = Reader::<ErasedModel>::untimed(Box::new(state), |action| match action
            .revealed::<GuardedAction>(
        ) {
            GuardedAction::Actors(action) | GuardedAction::Duplicate(action) => {
                Action::read(action)
            }
            GuardedAction::EndDuplicates => Action::EndDuplicates,
            GuardedAction::Partition(apart) => {
                Action::Partition(apart.iter().copied().map_into().collect())
            }
        });
        let reader = Reader {
            is_broken: |_, state, from, to| of_guard(state).separates(from.into(), to.into()),
            ..reader
        };
        Self::with_reader(self.narrator.names, reader)
    }

    fn phased(self, views: OwnViews) -> Self {
        Self {
            narrator: self.narrator,
            reader: Reader::<ErasedModel> {
                state: Box::new(move |model, state| {
                    views.read_phased(model.revealed(), state.revealed())
                }),
                action: |action| match action.revealed::<PhasedAction<erased::Action>>() {
                    PhasedAction::Actors(action) | PhasedAction::Timed { action, .. } => {
                        Action::read(action)
                    }
                    PhasedAction::Stabilise {
                        down,
                        loses_messages,
                        omits_duplicates,
                        client,
                        ..
                    } => {
                        let removed = match (loses_messages, omits_duplicates) {
                            (true, _) => Removed::All,
                            (false, true) => Removed::Duplicates,
                            (false, false) => Removed::Nothing,
                        };
                        let down = down.iter().copied().map_into().collect();
                        Action::Stabilise(down, removed, *client)
                    }
                    _ => Action::Wait,
                },
                time: |model, state, action| {
                    Synchrony::time_of(model.revealed(), state.revealed(), action.revealed())
                },
                is_overdue: |model, state, name| {
                    Synchrony::is_overdue(model.revealed(), state.revealed(), name)
                },
                is_held_back: |model, state, action| {
                    Synchrony::is_held_back(model.revealed(), state.revealed(), action.revealed())
                },
                is_broken: |model, state, from, to| {
                    state.revealed::<erased::State>().is_stable()
                        && model
                            .revealed::<Synchrony>()
                            .is_broken(from.into(), to.into())
                },
                breaks: |model, from, to| {
                    Synchrony::is_broken(model.revealed(), from.into(), to.into())
                },
                scope: |model, state, name| {
                    let state: &erased::State = state.revealed();
                    if !Synchrony::is_exempt(model.revealed(), state, name) {
                        Scope::Inside
                    } else if state.is_stable() {
                        Scope::Outside
                    } else {
                        Scope::Later
                    }
                },
                exceeds_bounds: |model, state, action| {
                    Synchrony::exceeds_bounds(model.revealed(), state.revealed(), action.revealed())
                },
            },
            explain: None,
        }
    }
}

/// True if `step` is a crash or a message loss. This function matches on the text of `step.action`,
/// so that text must not have a time prefix such as "at 5 ms".
pub fn is_fault(step: &StepReport) -> bool {
    step.action.starts_with("the network loses ") || step.action.ends_with(" crashes")
}

fn is_of_member(change: &str) -> bool {
    change.starts_with("gains ") || change.starts_with("loses ")
}

/// Formats the interval in which a timer may expire.
fn expiry(times: Expiry) -> String {
    match [times.earliest, times.latest].map(|it| it.map(milliseconds)) {
        [Some(earliest), Some(latest)] if earliest == latest => format!("at {latest}"),
        [Some(earliest), Some(latest)] => format!("from {earliest} to {latest}"),
        [Some(earliest), None] => format!("at {earliest} or later"),
        [None, Some(latest)] => format!("by {latest}"),
        [None, None] => "at any time".to_owned(),
    }
}

/// After stabilisation, the earliest expiry of a running timer advances with the time.
fn is_same_setting(old: Expiry, new: Expiry) -> bool {
    old == new || old.latest.is_some() && old.latest == new.latest
}

impl Narrator {
    fn report(&self, run: &ReadRun) -> RunReport {
        let steps = run
            .transitions()
            .zip(&run.times)
            .map(|((before, action, next), time)| StepReport {
                action: self.timed_sentence(action, *time),
                events: self.effects(before, action, next),
                state: self.lines(next),
            });
        RunReport {
            initial: self.lines(&run.initial),
            steps: steps.collect(),
            cycle: run.cycle,
        }
    }

    fn name(&self, id: usize) -> String {
        actor_name(&self.names, id)
    }

    fn timed_sentence(&self, action: &Action, time: Option<Duration>) -> String {
        match (time.map(milliseconds), action) {
            (Some(time), Action::Wait) => format!("time passes until {time}"),
            (Some(time), _) => format!("at {time}, {}", self.sentence(action)),
            (None, _) => self.sentence(action),
        }
    }

    fn sentence(&self, action: &Action) -> String {
        let name = |id: &usize| self.name(*id);
        match action {
            Action::Deliver(Envelope { from, to, message }) => {
                format!("{} receives {message} from {}", name(to), name(from))
            }
            Action::Drop(Envelope { from, to, message }) => {
                format!(
                    "the network loses {message} from {} to {}",
                    name(from),
                    name(to)
                )
            }
            Action::Timeout(id, timer) => format!("{}'s timer {timer} fires", name(id)),
            Action::HeldBack(id, timer) => format!("{}'s timer {timer} is held back", name(id)),
            Action::Crash(id) => format!("{} crashes", name(id)),
            Action::Recover(id) => format!("{} recovers", name(id)),
            Action::Choose(id, key, option) if option.is_unit() => {
                format!("{}'s {key} completes", name(id))
            }
            Action::Choose(id, key, option) => format!("{} chooses {option} for {key}", name(id)),
            Action::Wait => "time passes".to_owned(),
            Action::EndDuplicates => "the network stops duplicating messages".to_owned(),
            Action::Partition(apart) => {
                let apart = apart.iter().map(name).join(" and ");
                format!("the network partitions, and cuts off {apart}")
            }
            Action::Stabilise(down, removed, client) => {
                let lost = match removed {
                    Removed::Nothing => None,
                    Removed::Duplicates => Some("no message arrives again".to_owned()),
                    Removed::All => Some("all messages in flight are lost".to_owned()),
                };
                let down = down.iter().map(|id| format!("{} stays down", name(id)));
                std::iter::once("the system stabilises".to_owned())
                    .chain(lost)
                    .chain(down)
                    .chain(client.map(|it| format!("a client starts, to test “{it}”")))
                    .join("; ")
            }
        }
    }

    fn effects(&self, before: &State, action: &Action, next: &State) -> Vec<String> {
        let Some(id) = action.actor() else {
            return Vec::new();
        };
        let (name, old, new) = (self.name(id), &before.actors[id], &next.actors[id]);
        let mut effects = Vec::new();
        if new.state != old.state {
            match changed_fields(&old.state, &new.state) {
                Some(fields) => effects.extend(fields.iter().map(|it| format!("{name}: {it}"))),
                None => effects.push(format!("{name}{BECOMES}{}", new.state)),
            }
        }
        if let Some(storage) = new.storage.as_ref().filter(|_| new.storage != old.storage) {
            effects.push(format!("{name} saves {storage}"));
        }
        for Envelope { to, message, .. } in before.sent(action, next) {
            effects.push(format!("{name} sends {message} to {}", self.name(to)));
        }
        let fires = |timer: &Text| *action == Action::Timeout(id, timer.clone());
        for (timer, times) in &new.expiries {
            if fires(timer)
                || !(old.expiries.iter()).any(|it| it.0 == *timer && is_same_setting(it.1, *times))
            {
                effects.push(format!(
                    "{name} sets the timer {timer} to expire {}",
                    expiry(*times)
                ));
            }
        }
        let has_expiry = |timer: &Text| new.expiries.iter().any(|it| it.0 == *timer);
        for timer in new.timers.iter().filter(|it| !has_expiry(it)) {
            if fires(timer) || !old.timers.contains(timer) {
                effects.push(format!("{name} sets the timer {timer}"));
            }
        }
        for timer in old.timers.iter().filter(|it| !new.timers.contains(it)) {
            if !new.is_crashed && !fires(timer) {
                effects.push(format!("{name} cancels the timer {timer}"));
            }
        }
        if let (Some(old), Some(new)) = (&before.history, &next.history)
            && old != new
        {
            let [old, new] = &[old, new].map(|it| it.with_names(&self.names));
            let fields = changed_fields(old, new).unwrap_or_else(|| vec![format!("{old} → {new}")]);
            for field in fields {
                // A history that is a set or a map has no name for itself.
                let change = field.strip_prefix("state ").filter(|it| is_of_member(it));
                effects.push(match change {
                    Some(change) => format!("the history {change}"),
                    None => format!("history: {field}"),
                });
            }
        }
        effects
    }

    fn panels(&self, state: &State) -> Vec<Panel> {
        let actors = state.actors.iter().enumerate();
        let mut panels: Vec<Panel> = actors
            .map(|(id, actor)| card(self.name(id), actor))
            .collect();
        let mut network = Panel::around("in flight");
        for link in state
            .in_flight
            .chunk_by(|a, b| (a.from, a.to) == (b.from, b.to))
        {
            let name = format!("{} → {}", self.name(link[0].from), self.name(link[0].to));
            let messages = link.iter().map(|envelope| envelope.message.to_string());
            network = network.with(Fact::new(name, messages.collect_vec()));
        }
        panels.push(network);
        let history = |history: &Text| {
            Panel::around("history")
                .with(Fact::new("", Value::of(&history.with_names(&self.names))))
        };
        panels.extend(state.history.as_ref().map(history));
        panels
    }

    fn scene_of(&self, state: &State) -> Scene {
        let mut scene = Scene::default();
        let outside = self.names.iter().skip(state.actors.len());
        scene.outside.extend(outside.cloned());
        scene.messages.extend(state.in_flight.iter().map(in_flight));
        for (id, actor) in state.actors.iter().enumerate() {
            let fires = |timer: &Text| (id, self.sentence(&Action::Timeout(id, timer.clone())));
            // Omit timers that have expiry times. They are already shown with the actor's state.
            let timers = actor
                .timers
                .iter()
                .filter(|timer| actor.expiries.iter().all(|it| it.0 != **timer));
            scene.timers.extend(timers.map(fires));
        }
        scene
    }

    /// Formats `state` as a table, with one line for each actor, each non-empty network link, and
    /// the model's history variable.
    fn lines(&self, state: &State) -> Vec<String> {
        let mut rows: Vec<(String, String)> = Vec::new();
        for panel in self.panels(state) {
            match panel.around {
                true => rows.extend(
                    panel
                        .facts
                        .iter()
                        .map(|f| (panel.name.clone(), f.to_string())),
                ),
                false => rows.push((panel.name, panel.belief)),
            }
        }
        let widths = rows.iter().map(|(name, _)| name.chars().count());
        let width = widths.max().unwrap_or(0);
        rows.iter()
            .map(|(name, text)| format!("{name:width$}  {text}"))
            .collect()
    }
}

/// Reads the names of `count` actors from Stateright's diagram, whose labels have the form
/// `{id} {name}`. If several actors share a name, their ids are appended to it.
fn own_names(svg: &str, count: usize) -> Vec<String> {
    let labels = svg.split("class='svg-actor-label'>").skip(1);
    let names = labels.map(|label| label.split_once("</text>")?.0.split_once(' ').map(|l| l.1));
    let names: Vec<Option<&str>> = names.pad_using(count, |_| None).take(count).collect();
    let name = |(id, name): (usize, &Option<&str>)| match *name {
        Some(name) if names.iter().filter(|other| **other == Some(name)).count() == 1 => {
            name.to_owned()
        }
        Some(name) => format!("{name} {id}"),
        None => format!("actor {id}"),
    };
    names.iter().enumerate().map(name).collect()
}

fn in_flight(envelope: &Envelope) -> InFlight {
    InFlight::new((envelope.from, envelope.to), envelope.message.to_string())
}

fn card(name: String, actor: &Actor) -> Panel {
    let mut panel = Panel::new(name);
    panel.down = actor.is_crashed;
    let mut belief = vec!["down".to_owned()];
    if !actor.is_crashed {
        belief = vec![actor.state.to_string()];
    }
    panel.facts.clone_from(&actor.facts);
    if !actor.is_crashed && actor.facts.is_empty() {
        panel = panel.with(Fact::new("", Value::of(&actor.state)));
    }
    let timers =
        actor.timers.iter().map(
            |timer| match actor.expiries.iter().find(|it| it.0 == *timer) {
                Some((_, times)) => format!("{timer} {}", expiry(*times)),
                None => timer.to_string(),
            },
        );
    let (mut pending, mut choices) = (Vec::new(), Vec::new());
    for choice in actor.choices.iter().map(Text::to_string) {
        // A choice of `()` leaves only its moment open, as the end of a sync does.
        match choice.strip_suffix(": [()]") {
            Some(name) => pending.push(name.trim_matches('"').to_owned()),
            None => choices.push(choice),
        }
    }
    for (name, values) in [
        ("timers", timers.collect()),
        ("pending", pending),
        ("random choices", choices),
    ] {
        if !values.is_empty() {
            panel = panel.with(Fact::new(name, values));
        }
    }
    if let Some(storage) = &actor.storage {
        belief.push(format!("on disk: {storage}"));
        let fact = Fact::new("on disk", Value::of(storage));
        panel = panel.with(fact.meaning("The actor recovers from this state."));
    }
    panel.belief = belief.join("; ");
    panel
}

impl<M: Checkable> Shows<M> for ActorView<M> {
    fn state(&self, model: &M, state: &M::State) -> Vec<Panel> {
        self.narrator.panels(&(self.reader.state)(model, state))
    }

    fn action(&self, model: &M, state: &M::State, action: &M::Action) -> ShownAction {
        let time = (self.reader.time)(model, state, action);
        let effect = self.reader.action_in(model, state, action);
        // A delivery on a broken link keeps its kind, because a run cannot avoid it like a fault.
        let action = (self.reader.action)(action);
        ShownAction {
            words: self.narrator.timed_sentence(&effect, time),
            process: action.actor(),
            kind: match action {
                Action::Deliver(_) => ActionKind::Delivery,
                Action::Timeout(..) | Action::HeldBack(..) | Action::Wait => ActionKind::Timer,
                Action::Drop(_)
                | Action::Crash(_)
                | Action::Recover(_)
                | Action::Stabilise(..)
                | Action::Partition(_) => ActionKind::Fault,
                Action::Choose(..) | Action::EndDuplicates => ActionKind::Other,
            },
        }
    }

    fn events(&self, model: &M, state: &M::State, action: &M::Action) -> Vec<String> {
        let Some(next) = model.next_state(state, action.clone()) else {
            return Vec::new();
        };
        let [before, next] = [state, &next].map(|it| (self.reader.state)(model, it));
        self.narrator
            .effects(&before, &(self.reader.action)(action), &next)
    }

    fn scene(&self, model: &M, state: &M::State) -> Option<Scene> {
        let read = (self.reader.state)(model, state);
        let mut scene = self.narrator.scene_of(&read);
        for (from, to) in itertools::iproduct!(0..read.actors.len(), 0..read.actors.len()) {
            if from == to {
                continue;
            }
            if (self.reader.is_broken)(model, state, from, to) {
                scene.blocked.push((from, to));
            } else if (self.reader.breaks)(model, from, to) {
                scene.breaking.push((from, to));
            }
        }
        Some(scene)
    }

    fn scope(&self, model: &M, state: &M::State, property: &str) -> Scope {
        (self.reader.scope)(model, state, property)
    }

    fn exceeds_bounds(&self, model: &M, state: &M::State, action: &M::Action) -> bool {
        (self.reader.exceeds_bounds)(model, state, action)
    }

    fn explain(&self, model: &M, run: &Run<M>, property: &Property<M>) -> Vec<String> {
        // A run that has missed a deadline is finite, so it may still reach the goal.
        let is_late = property.condition.is_liveness() && run.cycle.is_none();
        let mut lines = Vec::new();
        if !is_late {
            lines = facts::of(model, property, run, &self.describe(model, run));
        }
        if let Some(explain) = &self.explain {
            lines.extend(explain(self, property.name, run));
        }
        lines
    }

    fn is_overdue(&self, model: &M, state: &M::State, property: &str) -> bool {
        (self.reader.is_overdue)(model, state, property)
    }

    /// Random play would otherwise stabilise early, and then mostly let time pass.
    fn is_disruptive(&self, _: &M, _: &M::State, action: &M::Action) -> bool {
        let action = (self.reader.action)(action);
        matches!(
            action,
            Action::Stabilise(..) | Action::Partition(_) | Action::EndDuplicates | Action::Wait
        )
    }

    fn intervention(&self, _: &M, action: &M::Action) -> Option<Intervention> {
        match (self.reader.action)(action) {
            Action::Deliver(envelope) => Some(Intervention::Deliver(in_flight(&envelope))),
            Action::Drop(envelope) => Some(Intervention::Drop(in_flight(&envelope))),
            Action::Crash(_) => Some(Intervention::Crash),
            Action::Recover(_) => Some(Intervention::Recover),
            Action::Stabilise(..) => Some(Intervention::Stabilise),
            Action::Timeout(..)
            | Action::HeldBack(..)
            | Action::Choose(..)
            | Action::Partition(_)
            | Action::EndDuplicates
            | Action::Wait => None,
        }
    }

    fn diagram(&self, model: &M, run: &Run<M>, width: u16, colours: Colours) -> Option<String> {
        let run = Some(ReadRun::of(model, run, &self.reader))
            .filter(|it| !it.initial.actors.is_empty())?;
        Some(sequence(&self.narrator.names, &run).draw(width, colours))
    }
}
