//! Adds reasons and advice to the verdicts on a user's model.

use itertools::Itertools;
use quorate_engine::check::{
    Checked, Coverage, ErasedCheck, IGNORED_ADVICE, Kind, LATE_SAFETY, Strategy, selected,
};
use stateright::Model;

use super::choices::Choices;
use super::views::Describer;
use super::{confirmation, worst_cases};
use crate::families::request::{Request, run};
use crate::properties::{DETERMINISTIC, End, NO_DEADLOCK, Run, SYMMETRIC, Strength};
use crate::reports::actors::{self, ActorView};
use crate::reports::report::{PropertyReport, Report, RunReport, Stop, WorstCase, is_liveness};
use crate::search::actors::erased::State;
use crate::search::erased::ErasedModel;
use crate::search::{Engine, Settings};
use crate::tell;

const LEAVES_BOUNDARY: &str = "No fair run within the boundary violates it, but a run can leave \
                               the boundary before it reaches the goal.";
const RETRIES: &str = "If retries fill the network, call `ModelCheck::partial_synchrony`. The \
                       boundary then limits only the runs before stabilisation.";
const NEEDS_MEMORY: &str = "This search compares states with `==`. `trust_hash` or --trust-hash true \
                            needs far less memory, but may merge different states.";
const INTERNS: &str = "`quorate_checker::actors` needs far less memory too, and merges no states.";
const NEEDS_DEPTH: &str = "No run within the depth bound decides it: raise or remove the bound.";
const HAS_DURATIONS: &str = "This verdict assumes that timers take turns. Their durations are checked \
                             only without `timers_take_turns`.";
const NEEDS_ORDER: &str = "The code must not depend on the order of a hash set or a hash map, on a \
                           clock or on a random number. Use a `BTreeSet` or a `BTreeMap`, or sort.";
const READS_STABLE_NETWORK: &str = "After stabilisation, the network holds only the messages that have \
    yet to arrive. If the property is not meant for that, call `safety_only_before_stabilisation`.";
const NOT_CONFIRMED: &str = "Only Quorate's engine has checked this property.";
const ALL_ROUNDS: &str = "all rounds, which need the search of `any_rounds`";
const QUANTILES: &str = "quantiles, which need `sample`";
const INSTANT: &str =
    "After stabilisation, messages take no time: they all arrive before the next timeout.";
const DECLARED: &str = "the properties and the boundary ignore the network (declared, and compared \
                        on an empty and a full one)";

/// The report of a search. `settings` are those of the request, with the builder's `choices`.
pub fn report(
    check: &ErasedCheck,
    checked: &Checked,
    choices: &Choices,
    request: &Request<'_>,
    settings: &Settings<'_>,
) -> Report {
    let view = &|| ActorView::of(check, &choices.actor_names, &choices.views);
    let describe = |model: &ErasedModel, run: &Run<_>| match view() {
        Some(view) => view.describe(model, run),
        None => RunReport::of(model, run),
    };
    let (properties, fairness) = selected(check.claimed.parts(), &check.names(settings));
    let parts = (&check.claimed.model, &properties[..], fairness);
    let mut report = run(request, parts, describe, |_| checked.searched());
    let explanation = Explanation {
        check,
        checked,
        choices,
        settings,
        view,
    };
    explanation.add_to(&mut report);
    report
}

pub struct Explanation<'a> {
    pub check: &'a ErasedCheck,
    pub checked: &'a Checked,
    pub choices: &'a Choices,
    pub settings: &'a Settings<'a>,
    /// Runs the model's code, which may panic, so it is called only if there is a run to describe.
    pub view: &'a dyn Fn() -> Option<ActorView<ErasedModel>>,
}

impl Explanation<'_> {
    pub fn add_to(&self, report: &mut Report) {
        report.walked.clone_from(&self.checked.facts.walked);
        report.stray_messages = self.choices.stray_messages(self.check);
        let refused = self.checked.facts.refused.iter().map(|it| it.name);
        let reasons = self.checked.reasons.iter().map(|it| it.0);
        report.refused = refused.chain(reasons).collect();
        self.explain_end(report);
        let why_undecided = self.why_undecided(report);
        self.explain(report, why_undecided);
        self.explain_liveness(report);
        self.explain_reductions(report);
        confirmation::add_to(report, &self.checked.facts);
        for it in &mut report.properties {
            if let Some((_, why)) = self.checked.reasons.iter().find(|own| own.0 == it.name) {
                it.reason = vec![(*why).to_owned()];
            }
        }
        self.explain_phases(report);
        let actors = self.check.actors.as_ref();
        report.disks = actors.and_then(|it| it.model.assumed_disks());
        if let Some(guarded) = &self.check.guarded {
            (report.disks, report.restrictions) = (guarded.disks, guarded.model.assumptions());
        }
        self.blame(report);
        self.name_ignored_messages(report);
        self.list_unchecked(report);
        self.note_ignored_durations(report);
    }

    /// Says at which step a counterexample's network has delivered a message without effect.
    fn name_ignored_messages(&self, report: &mut Report) {
        for property in &mut report.properties {
            let verdict = self.checked.found.verdict(property.name);
            let Some(run) = verdict.and_then(|it| it.counterexample()) else {
                continue;
            };
            let mut ignored = Vec::new();
            for it in (self.checked.facts.ignored.iter()).filter(|it| it.property == property.name)
            {
                let moment = match it.steps {
                    0 => "Before step 1".to_owned(),
                    steps => format!("After step {steps}"),
                };
                ignored.push((moment, &it.delivery));
            }
            if is_liveness(property.kind) || property.name == NO_DEADLOCK {
                for (at, delivery) in self.check.ignored_steps(run) {
                    ignored.push((format!("In step {}", at + 1), delivery));
                }
            }
            if ignored.is_empty() {
                continue;
            }
            let view = (self.view)();
            for (moment, delivery) in ignored {
                let words = match &view {
                    Some(view) => view.describe_action(delivery),
                    None => self.check.claimed.model.format_action(delivery),
                };
                (property.reason).push(format!("{moment}, {words}, and ignores it."));
            }
            property.reason.push(IGNORED_ADVICE.to_owned());
        }
    }

    /// Names the false conditions of each violated invariant, and describes each run's history.
    fn blame(&self, report: &mut Report) {
        for it in &mut report.properties {
            let run = self
                .checked
                .found
                .verdict(it.name)
                .and_then(|it| it.counterexample());
            if let Some(run) = run
                && let Some(view) = (self.view)()
            {
                let describer = Describer {
                    check: self.check,
                    run_descriptions: &self.choices.run_descriptions,
                    view: &view,
                };
                it.reason.extend(describer.describe(it.name, run));
            }
        }
    }

    fn list_unchecked(&self, report: &mut Report) {
        let (names, unchecked) = (self.check.names(self.settings), &mut report.unchecked);
        let is_selected = |it: &&&str| {
            **it == LATE_SAFETY || self.settings.properties.is_none_or(|all| all.contains(it))
        };
        unchecked.extend(
            self.check
                .outside_rounds
                .iter()
                .flatten()
                .filter(is_selected),
        );
        let late = (self.check.phases())
            .into_iter()
            .flat_map(|it| &it.throughout);
        let is_early = |it: &&str| {
            names.contains(it)
                && self.checked.method.coverage(self.check, it) == Coverage::BeforeStabilisation
        };
        if { late }.any(is_early) && !unchecked.contains(&LATE_SAFETY) {
            unchecked.push(LATE_SAFETY);
        }
        if let method @ Strategy::Walks(_) = self.checked.method {
            // Walks leave every property undecided, so that verdict would not reveal the omission.
            for it in &report.properties {
                let is_skipped = method.coverage(self.check, it.name) == Coverage::NoRun;
                let is_refused = self
                    .checked
                    .facts
                    .refused
                    .iter()
                    .any(|own| own.name == it.name);
                if is_refused || is_skipped && it.holds.is_none() && !is_liveness(it.kind) {
                    unchecked.push(it.name);
                }
            }
        }
        if self.check.scopes.demands_all_rounds()
            && !matches!(self.checked.method, Strategy::Rounds)
        {
            unchecked.push(ALL_ROUNDS);
            // Walks and Stateright's engines are documented to omit it.
            report.omits_demand = self.checked.method.is_own_search();
        }
        report.excused.clone_from(&self.choices.deselected);
        if self
            .check
            .phases()
            .is_some_and(|it| it.late_safety.is_none())
        {
            report.excused.push(LATE_SAFETY);
        }
        if self
            .check
            .with_quantiles()
            .iter()
            .any(|it| names.contains(it))
        {
            report.excused.push(QUANTILES);
        }
        unchecked.extend(report.excused.iter().filter(|it| **it != LATE_SAFETY));
    }

    fn explain_end(&self, report: &mut Report) {
        report.note_states_max(self.settings);
        report.stopped = self.checked.stop.or(report.stopped);
        report.exhausted = self.checked.is_exhausted();
        let action = self
            .checked
            .found
            .panic
            .as_ref()
            .and_then(|it| it.action.as_ref());
        if let Some((action, panic)) = action.zip(report.panic.as_mut())
            && let Some(view) = (self.view)()
        {
            panic.action = Some(view.describe_action(action));
        }
    }

    fn why_undecided(&self, report: &Report) -> &'static [&'static str] {
        let keeps_states = !self.choices.interns && self.choices.flags.trust_hash != Some(true);
        match (report.stopped, self.checked.method) {
            (Some(Stop::Depth(_)), _) => &[NEEDS_DEPTH],
            (_, Strategy::Rounds | Strategy::Subsumption | Strategy::Timed) => &[],
            (Some(Stop::Search(End::Boundary(_))), _) => match self.check.kind {
                Kind::Actors => &[LEAVES_BOUNDARY, RETRIES],
                _ => &[LEAVES_BOUNDARY],
            },
            (Some(Stop::Search(End::Memory)), Strategy::Full) if keeps_states => {
                match self.check.kind {
                    Kind::Actors => &[NEEDS_MEMORY, INTERNS],
                    _ => &[NEEDS_MEMORY],
                }
            }
            _ => &[],
        }
    }

    /// Writes the note for a liveness counterexample. The note lists the fairness assumptions, and
    /// tells the user how to add stronger ones.
    fn fairness_note(&self, report: &Report) -> Vec<String> {
        let assumed = report.fairness.iter().map(|it| match it.strength {
            Strength::Weak => format!("{} (weak)", it.name),
            Strength::Strong => format!("{} (strong)", it.name),
        });
        let assumed = match report.fairness.is_empty() {
            true => "none".to_owned(),
            false => { assumed }.join("; "),
        };
        let advice =
            |remedy| format!("If the real system cannot run like this, assume more with {remedy}.");
        let mut note = vec![format!("Fairness assumed: {assumed}.")];
        let unexpected = report.properties.iter().filter(|it| it.expected);
        let runs = unexpected.filter_map(|it| it.counterexample.as_ref());
        let cycles = runs.filter_map(|run| run.steps.get(run.cycle?..));
        let repeated = cycles.flatten().collect_vec();
        let remedy = match (self.check.has_fair_actors, self.check.default_strength) {
            _ if self.check.kind == Kind::Phased => return Vec::new(),
            _ if self.check.guarded.is_some() => return note,
            // The counterexample ends in a state where no fair action is enabled. Every action
            // except a fault is already fair, so do not suggest more fairness.
            (true, Some(_)) if repeated.is_empty() => return note,
            (true, Some(Strength::Strong)) => "`ModelCheck::fairness`",
            (true, _) => "`ModelCheck::with_strong_fairness` or `ModelCheck::fairness`",
            (false, _) if self.check.kind == Kind::WrappedActors => {
                "`ModelCheck::actor_state`, which makes the wrapped actors fair"
            }
            (false, _) => "`ModelCheck::fairness`",
        };
        note.push(advice(remedy));
        if self.check.kind == Kind::Actors && repeated.into_iter().any(actors::is_fault) {
            note.push(
                "If crashes and losses eventually end, call `ModelCheck::partial_synchrony`."
                    .to_owned(),
            );
        }
        note
    }

    /// Fills in each property's `reason`, and appends `why_undecided` if the property is undecided.
    fn explain(&self, report: &mut Report, why_undecided: &[&str]) {
        let fairness = self.fairness_note(report);
        for property in &mut report.properties {
            property.kind = match property.name {
                SYMMETRIC => "reduction",
                name => self.check.declared_kind(name).unwrap_or(property.kind),
            };
            if property.name == DETERMINISTIC {
                let last = property
                    .counterexample
                    .as_ref()
                    .and_then(|run| run.steps.last());
                property.reason.push(match last {
                    Some(step) => format!(
                        "This step has different results in equal states: {}.",
                        step.action
                    ),
                    None => "The initial state differs from one call to the next.".to_owned(),
                });
                property.reason.push(NEEDS_ORDER.to_owned());
            }
            if property.holds.is_none() {
                property
                    .reason
                    .extend(why_undecided.iter().map(ToString::to_string));
            }
            let run = property.counterexample.as_ref();
            if property.expected && run.is_some_and(|run| run.cycle.is_some()) {
                property.reason.extend(fairness.clone());
            }
        }
    }

    /// Some verdicts mean that the search found nothing: no violation of a safety property, or no
    /// example of a reachability property. For each such verdict, this function notes where the
    /// search looked, such as "before stabilisation".
    fn explain_phases(&self, report: &mut Report) {
        let Some(phases) = self.check.phases() else {
            return;
        };
        let stabilises = report.has_liveness()
            || self.checked.method.stabilises() && !phases.throughout.is_empty();
        report.timing = stabilises.then_some(INSTANT);
        report.restrictions.clone_from(&self.checked.restrictions);
        if let Some(parameters) = report.parameters.as_object_mut() {
            let timers = phases.postponed.iter().map(|it| it.0).join(" and ");
            if !timers.is_empty() {
                parameters.insert("postponed_timers".to_owned(), timers.into());
            }
            if self.orders_links() {
                parameters.insert("ordered_links".to_owned(), true.into());
            }
        }
        if self.choices.had_representative {
            let why = "not used, because `partial_synchrony` needs `ModelCheck::interchangeable` instead of a representative";
            report.symmetry.get_or_insert_with(|| {
                tell!("note: symmetry is {why}");
                why.to_owned()
            });
        }
        for property in &mut report.properties {
            let is_absent = match property.kind {
                "always" | "every step" => property.holds == Some(true),
                "sometimes" | "some step" => property.holds == Some(false),
                _ => false,
            };
            let coverage = self.checked.method.coverage(self.check, property.name);
            property.is_trivial = is_absent
                && coverage == Coverage::BeforeStabilisation
                && self.choices.trivial.contains(&property.name);
            let scope = match coverage {
                Coverage::BeforeStabilisation => "before stabilisation",
                Coverage::BothPhases => "before and after stabilisation",
                Coverage::TimedWithFaults => {
                    "with accurate timers, any delays and the model's faults"
                }
                Coverage::TimedRuns => {
                    "in timed runs without losses, duplicates, restarts or delays"
                }
                Coverage::AllRuns | Coverage::NoRun => continue,
            };
            if is_absent {
                let mut scope = scope.to_owned();
                let is_stable = matches!(coverage, Coverage::BothPhases | Coverage::TimedRuns);
                if self.orders_links() && is_stable {
                    scope += ", on ordered links";
                }
                property.reason.push(scope);
            }
            let verdict = self.checked.found.verdict(property.name);
            let run = verdict.and_then(|it| it.counterexample());
            if phases.reading_network.contains(&property.name)
                && property.name != NO_DEADLOCK
                && run.is_some_and(|it| it.last().revealed::<State>().is_stable())
            {
                property.reason.push(READS_STABLE_NETWORK.to_owned());
            }
        }
    }

    fn orders_links(&self) -> bool {
        let durations = self.check.phases().and_then(|it| it.durations.as_ref());
        durations.is_some_and(|it| it.orders_links)
    }

    /// Says so if the actors give some timers durations, but the check ignores those.
    fn note_ignored_durations(&self, report: &mut Report) {
        let is_decided = |it: &PropertyReport| is_liveness(it.kind) && it.holds.is_some();
        let first = report.properties.iter_mut().find(|it| is_decided(it));
        if let Some(first) = first.filter(|_| self.check.ignores_durations()) {
            first.reason.push(HAS_DURATIONS.to_owned());
        }
    }

    fn explain_liveness(&self, report: &mut Report) {
        let (Checked { facts, found, .. }, is_timed) =
            (self.checked, self.check.is_timed_from_start());
        for property in &mut report.properties {
            if let Some(refusal) = facts.refused.iter().find(|it| it.name == property.name) {
                // The first line of `reason` is a default explanation, which blames a bound.
                // Replace it with the actual reason why this property is undecided.
                let run = std::mem::take(&mut property.reason).into_iter().skip(1);
                property.reason = std::iter::once(refusal.why.clone()).chain(run).collect();
                if refusal.is_of_tuples {
                    let advice = if self.settings.engine == Engine::Stateright {
                        "Quorate's engine with --search full does not have this condition."
                    } else {
                        "--search full does not have this condition."
                    };
                    property.reason.push(advice.to_owned());
                }
            }
            if self.settings.confirms_liveness
                && is_liveness(property.kind)
                && self.check.declared_kind(property.name).is_some()
            {
                property.reason.push(NOT_CONFIRMED.to_owned());
            }
            if let Some((run, deadline)) = facts.late.iter().find(|it| it.0.name == property.name) {
                property.reason = vec![worst_cases::late(run, *deadline, is_timed)];
            }
            let Some(settled) = (facts.settled.iter()).find(|it| it.measured.name == property.name)
            else {
                continue;
            };
            let view = (self.view)().expect("only actors stabilise");
            property.reason.push(worst_cases::reason(
                settled,
                view.names(),
                self.orders_links(),
                is_timed,
            ));
            let run = found
                .verdict(property.name)
                .and_then(|it| it.witness.as_ref());
            let run = run.map(|it| view.describe(&self.check.claimed.model, it));
            if let (Some(run), Some(true)) = (&run, self.choices.flags.worst_run) {
                property.reason.push("The worst run:".to_owned());
                property.reason.extend(run.actions());
            }
            report
                .worst_cases
                .extend(settled.timeouts.is_none().then_some(WorstCase {
                    property: property.name,
                    time: settled.measured.time,
                    deadline: settled.deadline,
                    run,
                }));
        }
    }

    fn explain_reductions(&self, report: &mut Report) {
        let facts = &self.checked.facts;
        if self.check.outside_rounds.is_some() {
            report.rounds = facts
                .rounds
                .clone()
                .or(Some("not used by this kind of search".into()));
        }
        let first = report.properties.len();
        if let Some(tuples) = facts.tuples {
            report.note_subsumption(tuples, facts.is_merged);
            report.symmetry.clone_from(&facts.symmetry);
        }
        let checks_later = matches!(self.checked.method, Strategy::Timed)
            && self
                .check
                .phases()
                .is_some_and(|it| !it.throughout.is_empty());
        if self.check.scopes.has_ignore_network && (facts.tuples.is_some() || checks_later) {
            report.note_reduction(DECLARED, Vec::new());
        }
        // These built-in properties say that the reductions were sound. After `Stop::Decided`, no
        // verdict relies on that: each of the user's properties has a run that was replayed on the
        // model.
        if report.stopped == Some(Stop::Decided) {
            (report.properties[first..].iter_mut()).for_each(|it| it.holds = Some(true));
        }
    }
}
