//! Lets the command line check a `System`, and lets the Explorer show one.

use std::cell::{Cell, OnceCell};
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::Ordering;

use quorate_checker::check::AnyModel;
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::{DEFAULT_ADDRESS, Exhibit, Found, address_of_run};
use quorate_checker::features::Sign;
use quorate_checker::quotient::SAME_STEPS;
use quorate_checker::report::{PropertyReport, Report, RunReport, Stop};
use quorate_checker::request::{Request, run, run_model, walk_or};
use quorate_checker::{Claimed, End, Engine, Run, Search, Settings};

use super::subject::{Searchable, Typed, explore_ids};
use super::subsumed::{self, Notes};
use super::{facts, settled};
use crate::ids::features::are_exercised_together;
use crate::ids::invariants::Invariants;
use crate::ids::model::{IdModel, Reduction, Subject, claimed, describe_turns, outlines};
use crate::ids::subsumption::Mode;
use crate::ids::subsumption::admission::{Declined, admit};
use crate::model::shown::Processes;
use crate::reductions::reduction::{self, Forgetful, INTERCHANGEABLE, KIND, SPENT};

const SUSPECTED: &str = "A merged state violates it, but the search stopped before it could confirm \
    that. --search subsumption looks for a run.";
const SHORTENED: &str =
    "This run was shortened by removing steps. --search full finds a shortest one.";
const WITHOUT_SYMMETRY: &str = "The full search decides liveness only without symmetry.";

/// A type-erased system with its properties.
pub(crate) trait Built {
    fn subject(&self) -> Box<dyn Subject + '_>;

    /// A model normally discards obsolete messages, on the assumption that delivering them has no
    /// effect. This method returns a model that keeps them, with a property that checks the
    /// assumption. If `is_only` is set, the returned model has no other properties.
    fn whole(self: Box<Self>, is_only: bool) -> Box<dyn Built>;

    fn select(&mut self, names: Option<&[&str]>);

    /// Whether the default safety search should merge states that differ only in their messages.
    fn prefers_merging(&self) -> bool;

    fn exhibit(self: Box<Self>) -> Exhibit;
}

impl<M> Built for Claimed<M>
where
    M: Forgetful + Searchable + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Send + Sync,
{
    fn subject(&self) -> Box<dyn Subject + '_> {
        Box::new(Typed::new(&self.model, &self.properties, &self.fairness))
    }

    fn whole(mut self: Box<Self>, is_only: bool) -> Box<dyn Built> {
        self.model = self.model.whole();
        if is_only {
            self.properties.clear();
            self.fairness.clear();
        }
        self.properties.push(M::spent_messages_change_nothing());
        self
    }

    fn select(&mut self, names: Option<&[&str]>) {
        Claimed::select(self, names);
    }

    fn prefers_merging(&self) -> bool {
        (self.model.system().tables.settles.as_ref()).is_some_and(|it| it.prefers_merging)
    }

    fn exhibit(self: Box<Self>) -> Exhibit {
        Exhibit::with_search(*self, Processes, |model, properties, fairness, settings| {
            found(&Typed::new(model, properties, fairness), settings)
        })
    }
}

pub(super) fn found(subject: &dyn Subject, settings: &Settings<'_>) -> Found {
    Found::of(&claimed(subject).model, &explore_ids(subject, settings))
}

/// Holds a function that builds the system. One check may need several copies of the system, for
/// example with and without a state-space reduction.
pub(crate) struct SystemModel(pub Box<dyn Fn() -> Box<dyn Built>>);

fn describe<'a>(model: &IdModel<'a>, run: &Run<IdModel<'a>>) -> RunReport {
    describe_turns(model, run, 1)
}

/// Runs the requested check.
///
/// Each search caches the transitions that it computes. The callback `inspect` runs after the
/// safety search, so that the caller can examine the cache before a liveness search adds to it.
/// `inspect` receives true if the safety search visited every state.
fn run_on_ids<'a>(
    request: &Request<'_>,
    mode: Option<Mode>,
    claimed: Claimed<IdModel<'a>>,
    mut inspect: Option<&mut dyn FnMut(bool)>,
) -> Report {
    let (parts, tables) = (claimed.parts(), claimed.model.model.0.system().tables);
    let (model, mut notes, mut last_states) = (&claimed.model, None, Vec::new());
    let mut declined = None;
    let is_liveness =
        |name| (parts.1.iter()).any(|it| it.name == name && it.condition.is_liveness());
    let settles = tables.settles.is_some() && parts.1.iter().any(|it| is_liveness(it.name));
    let is_on_orbits = settles && tables.symmetry.is_some();
    let leaves_bounds = settles && !is_on_orbits;
    // Only the subsumption search can check liveness under symmetry reduction. So if the request is
    // to find a liveness violation, select that search by setting `mode`.
    let needs_tuples = is_on_orbits && request.target.is_some_and(is_liveness);
    let mode = mode.or(needs_tuples.then_some(Mode::Exact));
    let mut report = run(request, parts, describe, |settings| {
        let is_inspected = Cell::new(false);
        let mut inspect = inspect.as_mut().map(|inspect| {
            |is_exhausted| {
                is_inspected.set(true);
                inspect(is_exhausted);
            }
        });
        let mut search = || {
            let own = inspect.as_mut().map(|it| it as &mut dyn FnMut(bool));
            match mode.map(|mode| subsumed::explore(parts, mode, settings, own)) {
                Some(Ok((exploration, found))) => {
                    notes = Some(found);
                    return exploration;
                }
                Some(Err(Declined(why))) => settings.decline(declined.insert(why)),
                None => {}
            }
            // The subsumption search above may have counted some states before it gave up. The full
            // search below starts from the beginning, so reset the count.
            if let Some(symmetry) = &tables.symmetry {
                symmetry.states.store(0, Ordering::Relaxed);
            }
            // `inspect` checks that the state-space reductions are sound on every cached
            // transition. It must run before the liveness search, which caches transitions after
            // stabilisation, where the reductions do not apply. To fill the cache for `inspect`,
            // run a search without properties. Such a search does not go past stabilisation.
            if let Some(inspect) = inspect
                .as_mut()
                .filter(|_| leaves_bounds && !is_inspected.get())
            {
                inspect(subsumed::search_in_full((model, &[], &[]), settings).exhausted());
            }
            match declined {
                Some(_) => subsumed::search_instead(parts, settings),
                None => subsumed::search_in_full(parts, settings),
            }
        };
        let stuttering = Settings {
            judges_stuttering: true,
            ..settings.clone()
        };
        let mut walk_or_search = || walk_or(parts, &stuttering, &mut search);
        let searched = match settings.walks {
            Some(_) => tables.within_bounds(walk_or_search),
            None => walk_or_search(),
        };
        if let Some(inspect) = inspect
            .as_mut()
            .filter(|_| notes.is_none() && !(settles && is_inspected.get()))
        {
            inspect(searched.0.exhausted());
        }
        for verdict in &searched.0.verdicts {
            let last = verdict.counterexample().map(|run| run.last().ids.clone());
            last_states.extend(last.map(|state| (verdict.property.name, state)));
        }
        searched
    });
    for verdict in &mut report.properties {
        if let Some((name, state)) = last_states.iter().find(|it| it.0 == verdict.name) {
            (verdict.reason).extend(facts::of_invariant(model.model.0, name, state));
        }
    }
    if let Some(why) = declined.filter(|_| is_on_orbits) {
        let verdicts = report.properties.iter_mut();
        for verdict in verdicts.filter(|it| is_liveness(it.name)) {
            verdict.reason = vec![format!(
                "The search from tuples does not apply: {why}. {WITHOUT_SYMMETRY}"
            )];
        }
    }
    let subject = model.model.0;
    let (evaluated, skips_pairs) = match &notes {
        Some(Notes { liveness, .. }) => (liveness.evaluated.clone(), liveness.skips_pairs),
        None if settles && subject.reduction() == Reduction::None => {
            (Invariants::new(subject, parts.1.len()).open().into(), false)
        }
        None => (Vec::new(), false),
    };
    settled::note_coverage(subject, &evaluated, skips_pairs, &mut report);
    if let Some(Notes {
        tuples,
        shortened,
        suspected,
        liveness,
    }) = notes
    {
        let verdicts = report.properties.iter_mut();
        for verdict in verdicts.filter(|verdict| shortened.contains(&verdict.name)) {
            verdict.reason.insert(0, SHORTENED.to_owned());
        }
        for verdict in report
            .properties
            .iter_mut()
            .filter(|it| suspected.contains(&it.name))
        {
            verdict.reason.push(SUSPECTED.to_owned());
        }
        liveness.add_to(&mut report);
        report.note_subsumption(tuples, mode == Some(Mode::Merging));
    }
    report
}

fn admits(subject: &dyn Subject) -> bool {
    admit(subject, usize::MAX).is_ok()
}

/// Chooses the kind of subsumption search, if any.
///
/// `Mode::Merging` over-approximates the reachable states, so its counterexamples may be spurious.
/// A request to find a violation (`request.target`) therefore gets `Mode::Exact`.
fn mode(request: &Request<'_>) -> Option<Mode> {
    match request.settings.search {
        Search::Merging if request.target.is_none() => Some(Mode::Merging),
        Search::Automatic | Search::Subsumption | Search::Merging => Some(Mode::Exact),
        _ => None,
    }
}

impl SystemModel {
    fn selected(&self, settings: &Settings<'_>) -> Box<dyn Built> {
        let mut built = (self.0)();
        built.select(settings.properties);
        built
    }

    /// The search discards the messages that the model declares obsolete. This method checks that
    /// delivering them would have had no effect. It returns the seconds taken and the verdict.
    ///
    /// If the check fails, the method searches for a counterexample within the limits in `settings`.
    /// Pass `None` to skip that search.
    fn check_obsolete(
        &self,
        subject: &dyn Subject,
        is_exhausted: bool,
        settings: Option<&Settings<'_>>,
    ) -> Option<(f64, PropertyReport)> {
        if subject.system().tables.forgetting.rules == 0 {
            return None;
        }
        let ask = || {
            let result = subject.system().check_forgetting();
            let violation = result.violation.map(|found| subject.violation(found));
            (result.messages, violation)
        };
        // Build the unreduced model lazily, because only a counterexample needs it.
        let built = OnceCell::new();
        let whole = OnceCell::new();
        let show = || {
            let settings = settings.ok_or("merging may have added the states that show this")?;
            let built = built.get_or_init(|| (self.0)().whole(true));
            let whole = &**whole.get_or_init(|| built.subject());
            let exploration = explore_ids(whole, &reduction::to_first_witness(settings));
            Ok((claimed(whole).model, reduction::witness(exploration)?))
        };
        let finding = reduction::finding(is_exhausted, ask, show);
        let mut verdict = finding.report(describe);
        verdict.address = (finding.shown.as_ref())
            .map(|(whole, run)| address_of_run(DEFAULT_ADDRESS, whole, run));
        Some((finding.seconds, verdict))
    }

    /// Searches with Stateright. The soundness of the reductions is reported as unchecked.
    fn run_by_stateright(&self, request: &Request<'_>) -> Report {
        // Leak the model, because Stateright's threads may still use it after this call returns.
        let subject: &'static dyn Subject =
            Box::leak(Box::leak(self.selected(&request.settings)).subject());
        let tables = subject.system().tables;
        let mut report = tables.within_bounds(|| run_model(request, claimed(subject), describe));
        settled::note_coverage(subject, &[], false, &mut report);
        let unchecked = &mut report.unchecked;
        if tables.forgetting.rules > 0 {
            unchecked.push(SPENT);
        }
        if let Some(symmetry) = &tables.symmetry {
            unchecked.extend(&symmetry.left_out);
            unchecked.push(INTERCHANGEABLE);
        }
        report
    }

    /// Checks the selected properties, and then the soundness of the state-space reductions.
    fn run_instance(&self, request: &Request<'_>, mode: Option<Mode>) -> Report {
        let built = self.selected(&request.settings);
        let subject = &*built.subject();
        let (mut symmetry, mut obsolete) = (None, None);
        // This callback checks that the reductions are sound on every cached transition. It runs
        // right after the safety search, because a liveness search also caches transitions to which
        // the reductions do not apply.
        let mut inspect = |is_exhausted| {
            let (tables, settings) = (subject.system().tables, &request.settings);
            symmetry = reduction::symmetry(tables, is_exhausted, || subject.check_symmetry());
            let shows = mode != Some(Mode::Merging) || !admits(subject);
            obsolete = self.check_obsolete(subject, is_exhausted, shows.then_some(settings));
        };
        // In `Mode::Confirming`, an earlier search has already checked the reductions (see
        // `run_merging`). Skip `inspect` in that mode if it would delay a liveness search.
        let is_urgent =
            mode == Some(Mode::Confirming) && outlines(subject).any(|it| it.kind.is_liveness());
        let inspect = (!is_urgent).then_some(&mut inspect as &mut dyn FnMut(bool));
        let mut report = run_on_ids(request, mode, claimed(subject), inspect);
        let is_full = report.tuples.is_none();
        // The duration of a subsumption search already includes the soundness checks. For any other
        // search, add their duration here.
        let mut add_time = |seconds: f64| report.seconds += if is_full { seconds } else { 0.0 };
        symmetry.iter().for_each(|it| add_time(it.seconds));
        obsolete.iter().for_each(|it| add_time(it.0));
        if let Some(symmetry) = symmetry {
            // `symmetry.states` sums the sizes of the visited orbits, which gives the size of the
            // unreduced state space. The sum is right only if each orbit was counted once, so omit
            // it after random walks or if the symmetry is unsound.
            let same_steps = report.properties.iter().find(|it| it.name == SAME_STEPS);
            let is_counted = same_steps.is_some_and(|it| it.holds != Some(false))
                && request.settings.walks.is_none();
            report.states.in_orbits = symmetry.states.filter(|_| is_full && is_counted);
            report.unchecked.extend(symmetry.left_out);
            report.properties.push(symmetry.claim);
        }
        if let Some((_, mut verdict)) = obsolete {
            // Omit the link to the Explorer, which could not replay this counterexample. The
            // counterexample delivers an obsolete message, and the Explorer discards such messages
            // unless it is showing a mutant.
            verdict.address = None;
            report.properties.push(verdict);
        }
        report
    }

    /// Checks the properties with up to two searches.
    ///
    /// The first search merges states that differ only in their messages. A merged state may be
    /// unreachable, so this search can prove invariants, but its examples and counterexamples may
    /// be spurious. The second search does not merge states, and checks the properties that are
    /// still undecided.
    ///
    /// The second search checks all properties again in two cases:
    ///
    /// * A reduction did not pass its soundness check.
    /// * An invariant seemed to fail after the network stabilised. Rechecking that invariant alone
    ///   would miss the failure, because only a liveness check explores beyond stabilisation.
    fn run_merging(&self, request: &Request<'_>) -> Report {
        let mut merged = self.run_instance(request, Some(Mode::Merging));
        // The search may have stopped early because it suspected unbounded state growth or a
        // violation. Merged states can be unreachable, so verify the suspicion without merging.
        if merged.is_merged
            && matches!(
                merged.stopped,
                Some(Stop::Growth | Stop::Search(End::Found))
            )
        {
            return self.run_instance(request, Some(Mode::Exact));
        }
        if merged.tuples.is_none() || !merged.exhausted {
            return merged;
        }
        let is_reduction = |it: &PropertyReport| it.kind == KIND || it.name == SAME_STEPS;
        let needs_all = |it: &PropertyReport| {
            is_reduction(it) && it.holds != Some(true)
                || it.reason == [settled::UNCONFIRMED_INVARIANT]
        };
        if merged.properties.iter().any(needs_all) {
            return self.run_instance(request, Some(Mode::Exact));
        }
        let open = merged.properties.iter().filter(|it| it.holds.is_none());
        let open: Vec<&'static str> = open.map(|it| it.name).collect();
        let mut request = request.clone();
        request.settings.properties = Some(&open);
        let exact = self.run_instance(&request, Some(Mode::Confirming));
        merged.settled.extend(exact.settled);
        (merged.seconds, merged.panic) = (merged.seconds + exact.seconds, exact.panic);
        for found in exact.properties {
            let is_news = open.contains(&found.name) || found.holds == Some(false);
            let mut verdicts = merged.properties.iter_mut();
            if let Some(verdict) = verdicts.find(|it| is_news && it.name == found.name) {
                *verdict = found;
            } else if is_news {
                merged.properties.push(found);
            }
        }
        merged
    }

    fn prefers_merging(&self, request: &Request<'_>) -> bool {
        let settings = &request.settings;
        settings.search == Search::Automatic
            && settings.walks.is_none()
            && (self.0)().prefers_merging()
    }

    /// Checks a mutant in which a supposedly obsolete message has an effect. `check_obsolete` needs
    /// all reachable states to detect the bug, so the search must not stop early.
    fn run_spent_mutant(&self, mut request: Request<'_>) -> Report {
        request.settings.stop_at = None;
        let built = (self.0)();
        let subject = &*built.subject();
        let bare = Claimed {
            properties: Vec::new(),
            fairness: Vec::new(),
            ..claimed(subject)
        };
        let mut report = run_on_ids(&request, mode(&request), bare, None);

        if let Some((seconds, verdict)) =
            self.check_obsolete(subject, report.exhausted, Some(&request.settings))
        {
            report.seconds += seconds;
            report.properties.push(verdict);
        }
        report
    }

    /// Builds the model in which to search for a violation of `property`. The property `SPENT` says
    /// that obsolete messages have no effect. A counterexample must deliver such a message, so the
    /// model for `SPENT` does not discard them.
    fn showing(&self, property: Option<&str>) -> Box<dyn Built> {
        match property {
            Some(SPENT) => (self.0)().whole(false),
            _ => (self.0)(),
        }
    }
}

impl AnyModel for SystemModel {
    fn run(&self, request: &Request<'_>) -> Report {
        match request.target {
            None if request.settings.engine == Engine::Quorate => match mode(request) {
                Some(Mode::Merging) => self.run_merging(request),
                _ if self.prefers_merging(request) => self.run_merging(request),
                mode => self.run_instance(request, mode),
            },
            None => self.run_by_stateright(request),
            Some(SPENT) if request.settings.walks.is_none() => {
                self.run_spent_mutant(request.clone())
            }
            target => {
                let mut built = self.showing(target);
                // The subsumption search refuses to run if the model has any property that it
                // cannot check. Only the property `target` matters here, so remove the others.
                let only = target.filter(|_| mode(request).is_some());
                built.select(only.as_ref().map(std::slice::from_ref));
                run_on_ids(request, mode(request), claimed(&*built.subject()), None)
            }
        }
    }

    fn allows_subsumption(&self, settings: &Settings<'_>) -> bool {
        admits(&*self.selected(settings).subject())
    }

    fn occur_together(&self, signs: &[Sign], states_max: usize) -> Option<bool> {
        are_exercised_together(&*(self.0)().subject(), signs, states_max)
    }

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit {
        self.showing(mutant.map(|mutant| mutant.breaks)).exhibit()
    }
}
