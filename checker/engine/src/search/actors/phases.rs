//! Runs the search in two *phases*. The `prefix` phase explores the states before the network
//! stabilises. The `stable` phase continues from those states with a stable network. The phases
//! alternate, so that a shallow liveness violation is found early.
//!
//! The phases switch at fixed state counts, so results rarely depend on the number of threads.
//! There are two exceptions. After a hash collision, the reported run may differ. If a violation
//! stops the search, the other violations found by then may differ.

use itertools::Itertools;

use super::Declined;
use super::after_stabilisation::Searches;
use super::before_stabilisation::prefix::Prefix;
use super::before_stabilisation::subsumption::TupleId;
use super::ids::network::HISTORY;
use super::ids::{Cache, Part, at, locals};
use super::plan::Plan;
use super::verdicts::conclusions::Facts;
use super::verdicts::findings::{Finding, Method, Script};
use crate::properties::{End, Progress};
use crate::search::component_search::Mask;
use crate::search::monitor::Monitor;
use crate::search::{Engine, Settings};

/// One search explores the states before the network stabilises. It passes them in batches to a
/// second search, which continues from them with a stable network.  The first search passes a batch
/// each time its count of expanded states doubles. Once the count reaches `DOUBLING_MAX`, it must
/// grow `LATER_FACTOR` times between batches, because large batches get more cache hits. This
/// affects only speed.
const DOUBLING_MAX: usize = 1 << 14;
const LATER_FACTOR: usize = 256;
/// The number of states to process before checking again whether the search is over. This affects
/// only speed.
const CHUNK: usize = 1024;
/// How many more states to expand in the hope of a counterexample without stabilisation. This
/// affects only which counterexample is shown.
const EARLY_MAX: usize = 1 << 14;

const DROPS_OBLIGATION: &str = "A step makes the trigger false before the goal is true. The state must \
                                show the obligation, also after a crash.";

pub struct Searched {
    pub end: End,
    pub progress: Progress,
    pub facts: Facts,
    pub findings: Vec<Finding<Script>>,
    /// A run whose last step panics.
    pub panic: Option<Script>,
}

/// An optional callback that receives interim results while the search is still running.
pub type Publish<'a> = Option<&'a dyn Fn(Searched)>;

struct Phases<'a, 'b> {
    plan: &'a Plan,
    settings: &'a Settings<'a>,
    monitor: Monitor<'a>,
    publish: Publish<'a>,
    prefix: Prefix<'b>,
    stable: Searches,
    /// How many pre-stabilisation states have been passed to the post-stabilisation search.
    visited: usize,
    witnessed: Mask,
    /// The properties whose search is complete.
    complete: Mask,
    /// The post-stabilisation search starts with no messages in flight. If that simplification is
    /// unsound for this model, this field says why.
    refusal: Option<String>,
}

pub fn search(
    mut cache: Cache,
    plan: &Plan,
    monitor: Monitor<'_>,
    publish: Publish<'_>,
) -> Result<Searched, Declined> {
    let settings = monitor.settings;
    boundary_ignores_crashes(&mut cache, plan)?;
    let mut phases = Phases {
        plan,
        settings,
        monitor,
        publish,
        stable: Searches::new(&cache, plan),
        prefix: Prefix::new(cache, plan, None)?,
        visited: 0,
        witnessed: 0,
        complete: 0,
        refusal: None,
    };
    let end = phases.run()?;
    if end == End::Found {
        phases.prefer_early_violations()?;
    }
    phases.complete = match end {
        End::Exhausted | End::Boundary(_) => Mask::MAX,
        _ => 0,
    };
    let mut searched = phases.result(end);
    searched.panic = phases.panic(end)?;
    if settings.engine == Engine::Stateright && end == End::Exhausted {
        searched.facts.reached = phases.prefix.all_tuples();
    }
    phases.prefix.steps.cache.group.check()?;
    if let Some(report) = settings.progress {
        report(&searched.progress);
    }
    Ok(searched)
}

/// Before stabilisation, the search treats a crash and its recovery as one step. It would therefore
/// not notice a boundary that excludes crashes.
fn boundary_ignores_crashes(cache: &mut Cache, plan: &Plan) -> Result<(), Declined> {
    let initial = cache.model.initial().0.to_vec();
    let mut downs = Vec::from_iter(plan.downs.iter().map(|it| it.actors.clone()));
    if plan.crashes_max > 0 {
        downs.extend((0..locals(&initial).len()).map(|actor| vec![actor]));
    }
    for down in &downs {
        let (is_within, _) = cache.model.evaluate((&initial, &[]), down, 0);
        if !is_within {
            return Err(Declined::new(
                "the boundary depends on which actors are down",
            ));
        }
    }
    Ok(())
}

/// The count of expanded states at which the batch after this one is due.
fn batch_after(expanded: usize) -> usize {
    if expanded < DOUBLING_MAX {
        (2 * expanded).max(1)
    } else {
        LATER_FACTOR * expanded
    }
}

impl Phases<'_, '_> {
    fn run(&mut self) -> Result<End, Declined> {
        let mut next_batch = 0;
        loop {
            let expanded = self.prefix.search.expanded;
            let is_complete = self.prefix.is_complete();
            self.monitor
                .enter(self.prefix.search.progress, String::new());
            if is_complete {
                self.finish_prefix()?;
            }
            if is_complete || expanded >= next_batch {
                next_batch = batch_after(expanded);
                if let Some(end) = self.catch_up()? {
                    return Ok(end);
                }
            }
            if let Some(end) = self.end()? {
                return Ok(end);
            }
            if is_complete {
                self.stable.check_obsolete()?;
                return Ok(self.end_of_complete_search());
            }
            // Small chunks at first, so that a shallow violation stops the search promptly.
            let chunk = (expanded / 256).clamp(1, CHUNK);
            self.prefix
                .expand(chunk.min(next_batch - expanded), &self.monitor)?;
        }
    }

    fn end_of_complete_search(&self) -> End {
        let tuples = self.prefix.first_states.iter();
        match tuples.filter(|first| first.is_none()).count() {
            0 => End::Exhausted,
            outside => End::Boundary(outside),
        }
    }

    /// Looks a little further for the safety violations that were found only after stabilisation,
    /// because a run without that step is shorter and needs fewer assumptions.
    fn prefer_early_violations(&mut self) -> Result<(), Declined> {
        let (prefix, wanted) = (&mut self.prefix, self.witnessed & self.plan.safety);
        let last = prefix.search.expanded + EARLY_MAX;
        while wanted & !prefix.witnessed != 0
            && !prefix.is_complete()
            && prefix.search.expanded < last
            && !self.monitor.is_cancelled()
        {
            prefix.expand(1, &self.monitor)?;
        }
        Ok(())
    }

    /// Checks the conditions that need all tuples, and publishes the verdicts on safety.
    fn finish_prefix(&mut self) -> Result<(), Declined> {
        let Prefix {
            search,
            steps,
            first_states,
            ..
        } = &mut self.prefix;
        search.finish();
        if !self.stable.is_empty() {
            let within = first_states.iter().positions(Option::is_some);
            self.refusal =
                steps.failed_condition(within.map(|it| search.tuples.get(it as TupleId)));
        }
        steps.obsolete.check(&mut steps.cache)?;
        steps.cache.group.check()?;
        // The states behind a panic are unexplored.
        if self.prefix.witnessed & self.plan.properties.panic != 0 {
            return Ok(());
        }
        let is_early = |it: &Method| matches!(it, Method::States | Method::Steps);
        self.complete =
            super::plan::mask(self.plan.methods.iter().positions(is_early)) & !self.plan.throughout;
        self.publish();
        Ok(())
    }

    /// Runs the post-stabilisation search from each state that the pre-stabilisation search has
    /// found since the last call.
    fn catch_up(&mut self) -> Result<Option<End>, Declined> {
        let total = self.prefix.first_states.len();
        if self.stable.is_empty() {
            self.visited = total;
            return Ok(None);
        }
        let mut batch = Vec::from_iter(self.visited..total);
        if batch.len() > CHUNK {
            self.sort_by_storage(&mut batch);
        }
        for chunk in batch.chunks(CHUNK) {
            let Prefix {
                search,
                first_states,
                ..
            } = &self.prefix;
            let phase = format!(
                "after stabilisation, {}% of the states so far",
                100 * self.visited / total
            );
            self.monitor.enter(search.progress, phase);
            let starts = chunk
                .iter()
                .filter_map(|id| Some((first_states[*id]?, search.tuples.get(*id as TupleId))));
            self.stable
                .visit_tuples(&self.monitor, self.plan, &starts.collect_vec());
            self.visited += chunk.len();
            if let Some(end) = self.end()? {
                return Ok(Some(end));
            }
        }
        Ok(None)
    }

    /// Searches that start with the same durable storage soon reach the same states, so running
    /// them consecutively gives more cache hits.
    fn sort_by_storage(&self, tuples: &mut [usize]) {
        let model = &self.prefix.steps.cache.model;
        let mut hashes: Vec<Option<u64>> = Vec::new();
        tuples.sort_by_cached_key(|id| {
            let tuple = self.prefix.search.tuples.get(*id as TupleId);
            let mut disks = Vec::new();
            for &local in locals(tuple) {
                disks
                    .push(*at(&mut hashes, local).get_or_insert_with(|| model.storage_hash(local)));
            }
            (disks, model.hash(Part::History, tuple[HISTORY]))
        });
    }

    /// Reports new examples and counterexamples. Returns the reason to stop early, if there is one.
    fn end(&mut self) -> Result<Option<End>, Declined> {
        self.prefix.steps.cache.group.check()?;
        let new = (self.prefix.witnessed | self.stable.witnessed(self.plan)) & !self.witnessed;
        self.witnessed |= new;
        self.plan.announce(new, self.settings);
        if self.plan.is_ended_by(self.witnessed, self.settings) {
            return Ok(Some(End::Found));
        }
        if new != 0 {
            self.publish();
        }
        let limit = self.monitor.limit(self.prefix.search.progress.unique, 0);
        if self.stable.has_reached_limit() || self.prefix.search.is_full() {
            return Ok(Some(limit.unwrap_or(End::Memory)));
        }
        // A limit does not matter once both phases have done all their work.
        if self.prefix.is_complete() && self.visited >= self.prefix.first_states.len() {
            return Ok(None);
        }
        Ok(limit)
    }

    fn publish(&mut self) {
        if let Some(publish) = self.publish {
            publish(self.result(End::Interrupted));
        }
    }

    fn finding(&mut self, index: usize) -> Finding<Script> {
        let method = self.plan.methods[index];
        let is_complete = self.complete >> index & 1 == 1;
        let is_safety = matches!(method, Method::States | Method::Steps);
        if let Some(script) = self.prefix.witness(index, self.settings) {
            return Finding::Witness(script);
        }
        if is_safety && self.plan.throughout >> index & 1 == 0 {
            return if is_complete {
                Finding::Absent(None)
            } else {
                Finding::Unknown
            };
        }
        let finding = self
            .stable
            .finding(&self.monitor, (index, method), is_complete);
        // A run is replayed, so only the absence of one relies on the conditions.
        if let Finding::Absent(_) = finding
            && let Some(why) = self.failed_condition(method)
        {
            return Finding::Refused(why);
        }
        finding.map(|((number, _), stable)| {
            self.prefix.script(number, stable, is_safety, self.settings)
        })
    }

    /// Why the search from every tuple cannot prove a property, if it cannot.
    fn failed_condition(&self, method: Method) -> Option<String> {
        if let Some(why) = &self.refusal {
            return Some(why.clone());
        }
        match method {
            Method::Liveness(own) if !self.trigger_stays_true(own) => {
                Some(DROPS_OBLIGATION.to_owned())
            }
            _ => None,
        }
    }

    /// A tuple does not remember an earlier trigger, so the trigger must last until the goal.
    fn trigger_stays_true(&self, liveness: usize) -> bool {
        let dropped = self.prefix.obligations.dropped | self.stable.dropped();
        dropped >> liveness & 1 == 0
    }

    /// The run to a panic, if the search has met one.
    fn panic(&mut self, end: End) -> Result<Option<Script>, Declined> {
        if let Some(script) = self.prefix.panic(self.settings) {
            return Ok(Some(script));
        }
        if let Some(((number, _), stable)) = self.stable.run_to_panic() {
            return Ok(Some(self.prefix.script(
                number,
                stable,
                true,
                self.settings,
            )));
        }
        // The step counted as having no effect, so only the runs that were found are valid.
        if self.stable.has_panicked() && end != End::Found {
            return Err(Declined::new("the model panicked after stabilisation"));
        }
        Ok(None)
    }

    fn result(&mut self, end: End) -> Searched {
        Searched {
            end,
            findings: (0..self.plan.methods.len())
                .map(|it| self.finding(it))
                .collect(),
            panic: None,
            progress: Progress {
                elapsed: self.monitor.elapsed(),
                ..self.prefix.search.progress
            },
            facts: Facts {
                tuples: Some(self.prefix.first_states.iter().flatten().count()),
                ..Facts::default()
            },
        }
    }
}
