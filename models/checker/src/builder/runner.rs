//! Searches a user's model.

use std::sync::Arc;

use derive_where::derive_where;
use stateright::{Expectation, Model};

use super::choices::{Choices, Flags};
use super::deadlock;
use super::symmetry::is_symmetric;
use crate::families::check::Runner;
use crate::families::request::{NO_PROTOCOL, Report, Request, run, search_with};
use crate::properties::{
    Answer, Checkable, Condition, End, Exploration, Fairness, Parts, Property, Run, SYMMETRIC,
    Strength,
};
use crate::reports::actors::{self, ActorView, Actors};
use crate::reports::ending::Stop;
use crate::reports::exhibit::{Exhibit, Found, Watched};
use crate::reports::listed::{MutantSummary, UsageError};
use crate::reports::report::{Engine, RunReport};
use crate::reports::samples::SampleReport;
use crate::reports::shown::AsTree;
use crate::search::actors::{
    DELIVERIES_END, Declined, Early, Facts, Reduced, Restrictions, RoundHints, Sampling, Scopes,
};
use crate::search::model_stepper::{Representative, explore_model};
use crate::search::{Search, Settings};

const LEAVES_BOUNDARY: &str = "No fair run within the boundary violates it, but a run can leave \
                               the boundary before it reaches the goal.";
const RETRIES: &str = "If retries fill the network, call `ModelCheck::partial_synchrony`. The \
                       boundary then limits only the runs before stabilisation.";
const NEEDS_MEMORY: &str = "This search keeps whole states, to compare them with `==`. \
                            `quorate_checker::actors` needs far less memory. So does --trust-hash, \
                            but it may merge different states.";
pub const NEEDS_HINTS: &str = "the model declares no rounds: call `ModelCheck::rounds` first";
const NEEDS_DEPTH: &str = "No run within the depth bound decides it: raise or remove the bound.";

/// The model, properties and options that a [`ModelCheck`](super::ModelCheck) has collected.
#[derive_where(Clone)]
pub struct Check<M: Model> {
    pub model: Arc<M>,
    pub properties: Vec<Property<M>>,
    /// The fairness assumptions that the user added.
    pub fairness: Vec<Fairness<M>>,
    /// Controls the fairness assumptions that the checker adds by default. `None` disables them,
    /// `Weak` leaves them as they are, and `Strong` upgrades them all to strong fairness.
    pub default_strength: Option<Strength>,
    pub actors: Option<Actors<M>>,
    pub actor_names: Vec<String>,
    pub representative: Option<Representative<M::State>>,
    pub choices: Choices,
    /// A search function written for `ActorModel`s, which replaces the generic search. It does not
    /// support symmetry reduction.
    pub explore: Option<Explore<M>>,
    /// A search function that skips a state if it has found the same state with more messages in
    /// flight. It needs `scopes`, which says which parts of a state each property reads.
    pub reduce: Option<Reduce<M>>,
    pub scopes: Scopes,
    pub round_hints: Option<RoundHints>,
    pub phases: Option<Phases<M>>,
    /// Tests whether a state can make progress, for the deadlock check.
    pub progresses: fn(&M, &M::State) -> bool,
}

/// The functions and data that a check needs only if its model is partially synchronous.
#[derive_where(Clone)]
pub struct Phases<M: Model> {
    pub view: fn(&M, &[String]) -> ActorView<M>,
    pub narrowed: fn(&M, bool, bool) -> M,
    pub deliveries_end: Property<M>,
    pub postponed: fn(&M) -> Vec<&'static str>,
    /// The safety properties that are checked both before and after faults stop (stabilisation).
    pub throughout: fn(&M) -> &[&'static str],
    /// The properties that `safety_after_stabilisation` had to skip. That method supports only
    /// properties that are known not to read the messages in flight.
    pub skipped: Vec<&'static str>,
    /// Whether the user gave the `ActorModel` a `representative` function for symmetry reduction.
    /// Partial synchrony adds state, such as clocks, which that function cannot permute. The check
    /// therefore ignores the function.
    pub had_representative: bool,
    pub restrictions: fn(&M) -> Restrictions,
    pub has_symmetry: fn(&M) -> bool,
    pub without_symmetry: fn(&M) -> M,
    /// Returns a copy of the model that never becomes synchronous.
    pub asynchronous: fn(&M) -> M,
    pub sample: fn(&Check<M>, &Sampling) -> Result<SampleReport, UsageError>,
    pub is_timed_from_start: fn(&M) -> bool,
    pub explore_timed: ExploreTimed<M>,
    pub orders_links: fn(&M) -> bool,
    pub has_durations: fn(&M) -> bool,
    /// Whether the actors give their timers durations, even if the check ignores the durations.
    pub sets_durations: fn(&M) -> bool,
    /// Each property's name and declared kind, such as "eventually". Reports show the declared
    /// kind, even if partial synchrony converts the property to another kind.
    pub kinds: Vec<(&'static str, &'static str)>,
}

#[derive(Default)]
struct Ending {
    /// The condition that ended the search early, such as `--stop-at-states`.
    stopped: Option<Stop>,
    facts: Option<Facts>,
}

type Reduce<M> = fn(
    &Arc<M>,
    Parts<'_, M>,
    &Scopes,
    (&Settings<'_>, Early<'_, M>),
) -> Result<Reduced<M>, Declined>;
type ExploreTimed<M> = fn(Parts<'_, M>, &Scopes, &Settings<'_>) -> Option<Reduced<M>>;
type Explore<M> = fn(Parts<'_, M>, &Settings<'_>) -> Exploration<M>;

fn imported<M: Checkable>(property: stateright::Property<M>) -> Property<M> {
    let condition = match property.expectation {
        Expectation::Always => Condition::always(property.condition),
        Expectation::Sometimes => Condition::sometimes(property.condition),
        Expectation::Eventually => Condition::eventually(property.condition),
    };
    Property::holds(property.name, condition)
}

impl<M: Checkable> Check<M> {
    pub fn new(model: M) -> Self {
        Self {
            properties: model.properties().into_iter().map(imported).collect(),
            model: Arc::new(model),
            fairness: Vec::new(),
            default_strength: Some(Strength::Weak),
            actors: actors::is_actor_model::<M>().then(Actors::untyped),
            actor_names: Vec::new(),
            representative: None,
            choices: Choices::default(),
            explore: None,
            reduce: None,
            scopes: Scopes::default(),
            round_hints: None,
            phases: None,
            progresses: deadlock::of_model,
        }
    }

    pub fn with_flags(&self, flags: &Flags) -> Result<Self, String> {
        let has_symmetry = (self.phases.as_ref()).is_some_and(|it| (it.has_symmetry)(&self.model));
        if flags.symmetry == Some(true) && self.representative.is_none() && !has_symmetry {
            return Err(
                "--symmetry needs a representative: call `ModelCheck::symmetry` or \
                        `symmetry_fn` in the program"
                    .to_owned(),
            );
        }
        if flags.worst_run == Some(true)
            && !(self.phases.as_ref()).is_some_and(|it| (it.has_durations)(&self.model))
        {
            return Err(
                "--worst-run needs durations: call `ModelCheck::with_durations` in the program"
                    .to_owned(),
            );
        }
        if flags.rounds == Some(true) && self.round_hints.is_none() {
            return Err(NEEDS_HINTS.to_owned());
        }
        let mut check = self.clone();
        check.choices.flags = flags.or(self.choices.flags);
        check.representative = self
            .representative
            .filter(|_| flags.symmetry != Some(false));
        if let Some(phases) = (self.phases.as_ref()).filter(|_| flags.symmetry == Some(false)) {
            check.model = Arc::new((phases.without_symmetry)(&self.model));
        }
        Ok(check)
    }

    pub(super) fn is_timed_from_start(&self) -> bool {
        self.phases
            .as_ref()
            .is_some_and(|it| (it.is_timed_from_start)(&self.model))
    }

    /// Returns the function that canonicalises states, if `properties` allow symmetry reduction.
    fn symmetry(&self, properties: &[Property<M>]) -> Option<Representative<M::State>> {
        let representative = self.representative.filter(|_| !properties.is_empty())?;
        let Some(liveness) = properties.iter().find(|it| it.condition.is_liveness()) else {
            return Some(representative);
        };
        eprintln!(
            "note: searching without symmetry, which could hide a cycle that violates {:?}. \
             --property selects other properties.",
            liveness.name
        );
        None
    }

    fn reduced(
        &self,
        parts: Parts<'_, M>,
        settings: &Settings<'_>,
        early: Early<'_, M>,
    ) -> Option<Reduced<M>> {
        let Some(reduce) = self.reduce else {
            settings.decline(NO_PROTOCOL);
            return None;
        };
        let reduced = match settings.search {
            Search::Full => return None,
            _ if self.is_timed_from_start() => return None,
            _ if self.representative.is_some() || self.choices.flags.depth.is_some() => Err(
                Declined("it supports neither symmetry nor a depth bound".to_owned()),
            ),
            _ => reduce(&self.model, parts, &self.scopes, (settings, early)),
        };
        let is_wanted = self.scopes.has_ignore_network || !self.scopes.typed.is_empty();
        let settings = Settings {
            explains_search: settings.explains_search || is_wanted,
            ..settings.clone()
        };
        reduced.inspect_err(|why| settings.decline(&why.0)).ok()
    }

    fn search(
        &self,
        parts: Parts<'_, M>,
        representative: Option<Representative<M::State>>,
        settings: &Settings<'_>,
        early: Early<'_, M>,
    ) -> (Exploration<M>, Ending) {
        let timed = || (self.phases.as_ref()?.explore_timed)(parts, &self.scopes, settings);
        let reduced = self.reduced(parts, settings, early).or_else(timed);
        let (mut found, facts) = match (reduced, self.explore, representative) {
            (Some(reduced), ..) => (reduced.exploration, Some(reduced.facts)),
            (None, Some(explore), None) => (explore(parts, settings), None),
            _ => (explore_model(parts, representative, settings), None),
        };
        // The `skipped` properties are checked only before the system stabilises. With
        // `timed_from_start`, the system stabilises in its initial state, so the search cannot
        // prove them. Mark them as undecided, unless an example or a counterexample was found.
        let skipped = self
            .phases
            .iter()
            .filter(|_| self.is_timed_from_start())
            .flat_map(|it| &it.skipped);
        for it in found.verdicts.iter_mut().filter(|it| {
            it.witness.is_none() && skipped.clone().any(|name| *name == it.property.name)
        }) {
            (it.answer, it.is_vacuous) = (Answer::Undecided, false);
        }
        let is_refused = |name| (facts.iter().flat_map(|it| &it.refused)).any(|it| it.name == name);
        found.verdicts.retain(|it| {
            it.property.name != DELIVERIES_END
                || it.answer == Answer::Fails
                || is_refused(DELIVERIES_END)
        });
        let mut open = found.verdicts.iter().filter(|it| it.witness.is_none());
        let stopped = match found.end {
            End::Found if open.all(|it| it.property.name == SYMMETRIC) => {
                found.verdicts.retain(|it| it.witness.is_some());
                Some(Stop::Decided)
            }
            End::Boundary(_) if found.progress.frontier > 0 => {
                for verdict in found.verdicts.iter_mut().filter(|it| it.witness.is_none()) {
                    let condition = &verdict.property.condition;
                    if condition.is_liveness()
                        || condition.witness_is_example()
                        || !verdict.as_expected()
                    {
                        (verdict.answer, verdict.is_vacuous) = (Answer::Undecided, false);
                    }
                }
                Some(Stop::Depth(settings.depth_max))
            }
            _ => None,
        };
        (found, Ending { stopped, facts })
    }

    /// Returns the fairness assumptions that `properties` need.
    fn assumptions(&self, properties: &[Property<M>]) -> Vec<Fairness<M>> {
        if !properties.iter().any(|p| p.condition.is_liveness()) {
            return Vec::new();
        }
        let mut defaults = match (self.default_strength, &self.actors) {
            (Some(_), Some(actors)) => actors.fairness(&self.model),
            // If the user declared no fairness, assume weak fairness of all actions together. This
            // assumption cannot be combined with the user's own, because an action may belong to
            // only one fairness class.
            (Some(_), None) if self.fairness.is_empty() => {
                vec![Fairness::weak("the next-state relation", |_, _| Some(0))]
            }
            _ => Vec::new(),
        };
        if self.default_strength == Some(Strength::Strong) {
            defaults
                .iter_mut()
                .for_each(|f| f.strength = Strength::Strong);
        }
        self.fairness.iter().cloned().chain(defaults).collect()
    }

    pub(super) fn actor_view(&self) -> Option<ActorView<M>> {
        let plain =
            actors::is_actor_model::<M>().then_some(ActorView::new as fn(&M, &[String]) -> _);
        let view = self.phases.as_ref().map(|phases| phases.view).or(plain)?;
        Some(view(&self.model, &self.actor_names))
    }

    fn with_deliveries_end(&self, mut properties: Vec<Property<M>>) -> Vec<Property<M>> {
        let has_liveness = properties.iter().any(|it| it.condition.is_liveness());
        let phases = self.phases.as_ref().filter(|_| has_liveness);
        properties.extend(phases.map(|phases| phases.deliveries_end.clone()));
        properties
    }

    /// Copies the model, leaving out actions that this check does not need. Returns `None` unless
    /// the model is partially synchronous.
    ///
    /// If `decides_liveness` is false, the copy omits the action that makes the network
    /// synchronous. If no property reads the network, the copy may omit the actions that drop
    /// messages.
    pub fn narrowed(&self, properties: &[Property<M>], decides_liveness: bool) -> Option<M> {
        let is_typed =
            |it: &Property<M>| self.scopes.typed.contains(&it.name) || it.name == DELIVERIES_END;
        let is_ignored = |it: &Property<M>| !decides_liveness && it.condition.is_liveness();
        let hides_network = properties.iter().all(|it| is_typed(it) || is_ignored(it));
        let phases = self.phases.as_ref()?;
        Some((phases.narrowed)(
            &self.model,
            decides_liveness,
            hides_network,
        ))
    }
}

impl<M: Checkable> Runner for Check<M> {
    fn run(&self, request: &Request<'_>) -> Report {
        if let Some(check) = self.in_rounds() {
            let mut report = check.run(request);
            (report.rounds).get_or_insert_with(|| "not used by this kind of search".into());
            let liveness = self
                .properties
                .iter()
                .filter(|it| it.condition.is_liveness())
                .map(|it| it.name);
            report.check.unchecked.extend(liveness.filter(|it| {
                request
                    .settings
                    .properties
                    .is_none_or(|all| all.contains(it))
            }));
            if self
                .phases
                .as_ref()
                .is_some_and(|it| !(it.throughout)(&self.model).is_empty())
            {
                report.check.unchecked.push("safety after stabilisation");
            }
            return report;
        }
        let settings = &self.choices.applied_to(&request.settings);
        let mut properties = self.properties.clone();
        properties.retain(|p| (settings.properties).is_none_or(|names| names.contains(&p.name)));
        let is_own_search = request.engine == Engine::Quorate && settings.options.walks.is_none();
        if !is_own_search && (self.representative.is_some() || self.choices.flags.depth.is_some()) {
            eprintln!("note: only `check` with the default engine uses symmetry and a depth bound");
        }
        if settings.options.walks.is_some() && self.phases.is_some() {
            eprintln!(
                "note: these walks never stabilise. `sample` takes timed runs, and measures liveness."
            );
        }
        let representative = is_own_search.then(|| self.symmetry(&properties)).flatten();
        properties.extend(representative.map(|it| is_symmetric(properties.clone(), it)));
        let properties = self.with_deliveries_end(properties);
        let fairness = self.assumptions(&properties);
        let throughout = (self.phases.as_ref()).map_or(&[][..], |it| (it.throughout)(&self.model));
        let throughout = if is_own_search { throughout } else { &[] };
        let stabilises = (properties.iter())
            .any(|it| it.condition.is_liveness() || throughout.contains(&it.name));
        let narrowed = self.narrowed(&properties, is_own_search && stabilises);
        let model = narrowed.map_or_else(|| Arc::clone(&self.model), Arc::new);
        let describe = |model: &M, run: &Run<M>| match self.actor_view() {
            Some(view) => view.describe(model, run),
            None => RunReport::of(model, run),
        };
        let parts = (&*model, &properties[..], &fairness[..]);
        let (mut fatal_action, mut has_boundary, mut ending) = (None, false, Ending::default());
        let mut worst_runs = Vec::new();
        // The report identifies each step by its index in the list of enabled actions. The search
        // uses `model`, a copy of `self.model` that may omit some actions, which shifts the
        // indexes. Build the report from the original, `self.model`.
        let mut whole = run(request, (&*self.model, parts.1, parts.2), describe, |_| {
            let (found, walks);
            match is_own_search {
                true => {
                    ((found, ending), walks) =
                        (self.search(parts, representative, settings, None), None)
                }
                false => (found, walks) = search_with(request.engine, &model, parts, settings),
            }
            fatal_action = found.panic.as_ref().and_then(|panic| panic.action.clone());
            has_boundary = matches!(found.end, End::Boundary(_));
            let holding = (found.verdicts.iter())
                .filter(|it| it.holds() && it.property.condition.is_liveness());
            let runs = holding.filter_map(|it| Some((it.property.name, it.witness.as_ref()?)));
            worst_runs.extend(runs.map(|(name, run)| (name, describe(&self.model, run))));
            (found, walks)
        });
        whole.note_states_max(settings);
        ending
            .stopped
            .into_iter()
            .for_each(|it| whole.note_stop(it));
        let is_out_of_memory = whole.stop == Some(Stop::Search(End::Memory));
        let report = &mut whole.check;
        if let (Some(action), Some(panic)) = (&fatal_action, &mut report.panic)
            && let Some(view) = self.actor_view()
        {
            panic.action = Some(view.describe_action(action));
        }
        report.unchecked.retain(|name| *name != DELIVERIES_END);
        let postponed = (self.phases.as_ref()).map(|it| (it.postponed)(&self.model).join(" and "));
        let postponed = postponed.filter(|it| !it.is_empty());
        if let Some((timers, parameters)) = postponed.zip(report.parameters.as_object_mut()) {
            parameters.insert("postponed_timers".to_owned(), timers.into());
        }
        let is_ordered = (self.phases.as_ref()).is_some_and(|it| (it.orders_links)(&self.model));
        if let Some(parameters) = report.parameters.as_object_mut().filter(|_| is_ordered) {
            parameters.insert("ordered_links".to_owned(), true.into());
        }
        if let Some(facts) = ending.facts {
            let is_too_deep = matches!(ending.stopped, Some(Stop::Depth(_)));
            report.exhausted |= has_boundary && !is_too_deep;
            self.explain(report, if is_too_deep { &[NEEDS_DEPTH] } else { &[] });
            self.explain_facts(&mut whole, &facts, worst_runs);
        } else if ending.stopped.is_some() {
            self.explain(report, &[NEEDS_DEPTH]);
        } else {
            report.exhausted |= has_boundary;
            let keeps_states = is_own_search
                && self.actors.is_some()
                && self.explore.is_none()
                && self.choices.flags.trust_hash != Some(true);
            let needs_memory = keeps_states && is_out_of_memory;
            let why: &[&str] = match has_boundary {
                true if actors::is_actor_model::<M>() => &[LEAVES_BOUNDARY, RETRIES],
                true => &[LEAVES_BOUNDARY],
                false if needs_memory => &[NEEDS_MEMORY],
                false => &[],
            };
            self.explain(report, why);
        }
        if is_own_search && whole.is_complete() {
            self.explain_restrictions(&mut whole, &model, throughout);
        }
        self.explain_scopes(&mut whole, throughout);
        self.suggest_durations(&mut whole.check);
        whole
    }

    fn open(&self, _: Option<&MutantSummary>) -> Exhibit {
        if let Some(check) = self.in_rounds() {
            return check.open(None);
        }
        let (model, properties) = (Arc::clone(&self.model), self.properties.clone());
        let (fairness, mut check) = (self.assumptions(&properties), self.clone());
        // Only the Explorer decides when its search stops.
        check.choices.flags.stop_early = None;
        let search = move |model: &M, properties: &[_], fairness: &[_], watched: Watched<'_>| {
            let settings = check.choices.applied_to(watched.settings);
            if check.representative.is_some() && check.choices.flags.symmetry == Some(true) {
                eprintln!("note: the Explorer searches without symmetry");
            }
            let all = check.with_deliveries_end(properties.to_vec());
            let early = |it: Reduced<M>| {
                _ = watched
                    .early
                    .map(|early| early(Found::of(model, &it.exploration)))
            };
            let early: Early<'_, M> = watched.early.and(Some(&early));
            let (searched, ending) = check.search((model, &all, fairness), None, &settings, early);
            for it in ending.facts.iter().flat_map(|it| &it.settled) {
                it.measured
                    .time
                    .inspect(|time| (watched.worst_case)(it.measured.name, *time));
            }
            let mut found = Found::of(model, &searched);
            found.stopped = ending.stopped.map(|it| it.to_string()).or(found.stopped);
            // `with_deliveries_end` may have appended a built-in property: after stabilisation, the
            // actors must not exchange messages forever without a timer firing.
            //
            // If there are more verdicts than user properties, the search could not confirm the
            // built-in property. The Explorer shows only the user's properties, so drop the last
            // verdict and report the search as incomplete instead.
            if let Some(added) = searched.verdicts.get(properties.len()) {
                found.verdicts.truncate(properties.len());
                found.exhausted = false;
                found.stopped = Some(format!(
                    "because it cannot confirm that {}",
                    added.property.name
                ));
            }
            found
        };
        match self.actor_view() {
            Some(view) => Exhibit::of_shared(model, properties, fairness, view, search),
            None => Exhibit::of_shared(model, properties, fairness, AsTree, search),
        }
    }
}
