//! Searches the rounds (terms or ballots) in order. The search returns to an earlier round if a
//! later round sends a message that enables a new step in the earlier one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use itertools::Itertools;

use super::confirm::{Guide, Target};
use super::context::Context;
use super::keys::map_tuple;
use super::pool::Pool;
use super::recording::Recorder;
use super::results::Results;
use super::round_search::{BATCH, RoundSearch, Visit};
use super::steps::RoundSteps;
use super::worker::Worker;
use crate::properties::End;
use crate::search::actors::Declined;
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Canonical, Part, Tuple, locals};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::verdicts::findings::Finding;
use crate::search::component_search::{Mask, each};
use crate::search::parallel::map_chunks;

/// A step in one round (a term or ballot) may send a new message that belongs to an earlier round.
/// The earlier round must then be searched again. That could go on forever, so the search gives up
/// after this many repeats of one round. The verdict then says why rounds were not used.
const RETURNS_MAX: usize = 64;

/// Where the search of a model without a bound on its rounds stops.
#[derive(Clone, Copy)]
pub enum Horizon {
    /// After the round with this number.
    Round(Round),
    /// After the initial round and this many others, whatever their numbers are.
    Count(usize),
}

/// A set of global states, stored without their networks. A round is searched once per start state,
/// and `parents[i]` is the index of the start state whose search first reached state `i`.
#[derive(Default)]
struct Traced {
    tuples: Lists,
    parents: Vec<usize>,
}

impl Traced {
    fn add(&mut self, tuple: &[Id], parent: usize) {
        if self.tuples.intern(tuple) as usize == self.parents.len() {
            self.parents.push(parent);
        }
    }
}

struct Layer {
    round: Round,
    cross_round_messages: Vec<Vec<Id>>,
    starts: Traced,
    /// The states reached, reduced to the parts that later rounds can observe.
    ends: Traced,
}

pub struct Pass<'a> {
    context: Context<'a>,
    own: &'a mut Worker,
    results: &'a mut Results,
    merges: bool,
    horizon: Option<Horizon>,
    pool: Pool,
    recorder: Recorder,
    layers: Vec<Layer>,
    /// The number of distinct values of Stateright's `history` that had been seen when the latest
    /// round finished.
    histories: usize,
    /// The search over-approximates, so a real run must confirm each example or counterexample.
    /// These are the properties for which a confirmation has failed.
    unconfirmed: Mask,
    /// For each property, how many possibly spurious examples or counterexamples the search has
    /// found in the current round.
    suspects: [usize; Mask::BITS as usize],
}

/// Counts a return to `round`.
fn returns_are_finite(returns: &mut BTreeMap<Round, usize>, round: Round) -> Result<(), Declined> {
    let count = returns.entry(round).or_default();
    *count += 1;
    if *count > RETURNS_MAX {
        return Err(Declined(format!(
            "later rounds keep sending new messages to round {round}"
        )));
    }
    Ok(())
}

impl<'a> Pass<'a> {
    pub fn new(
        context: Context<'a>,
        own: &'a mut Worker,
        results: &'a mut Results,
        merges: bool,
    ) -> Self {
        Self {
            context,
            own,
            results,
            merges,
            horizon: None,
            pool: Pool::default(),
            recorder: Recorder::default(),
            layers: Vec::new(),
            histories: 0,
            unconfirmed: 0,
            suspects: [0; Mask::BITS as usize],
        }
    }

    pub fn run(mut self, workers: &mut [Worker]) -> Result<End, Declined> {
        self.results.finished = None;
        let end = self.search_rounds(workers)?;
        let clear = self.results.open & !self.unconfirmed;
        let Some(round) = self.results.finished else {
            return Ok(end);
        };
        if clear == 0 || end == End::Found {
            return Ok(end);
        }
        if !self.check_histories(workers, end != End::Exhausted)? {
            self.results.finished = None;
            return Ok(match end {
                End::Exhausted => self.limit().unwrap_or(End::Memory),
                _ => end,
            });
        }
        if end == End::Exhausted {
            self.results.decide(clear, &Finding::Absent(None));
            return Ok(end);
        }
        let safety = self.context.plan.safety;
        for (properties, verb) in [(safety, "violates"), (!safety, "reaches")] {
            let why = format!("No run {verb} it while all actors are in round {round} or below.");
            self.results
                .decide(clear & properties, &Finding::Open(why, None));
        }
        Ok(end)
    }

    /// Searches up to the horizon, or until each open property has a run, and proves nothing.
    pub fn up_to(&mut self, horizon: Horizon, workers: &mut [Worker]) -> Result<End, Declined> {
        self.horizon = Some(horizon);
        self.search_rounds(workers)
    }

    pub fn has_unconfirmed_suspects(&self) -> bool {
        self.unconfirmed & self.results.open != 0
    }

    /// One tuple for each start of the rounds that have been searched.
    pub fn starts(&self) -> Vec<Tuple> {
        let mut all = Vec::new();
        for layer in &self.layers {
            for index in 0..layer.starts.tuples.len() as u32 {
                let sets = layer.starts.tuples.get(index);
                all.push(map_tuple(sets, |_, id| self.own.cache.first_member(id)));
            }
        }
        all
    }

    /// Checks that steps from different rounds commute in their effect on the history variable. The
    /// search is sound only if they do: it takes the steps round by round, whereas a real run may
    /// interleave the rounds.
    ///
    /// Returns `Ok(false)` if the check is too expensive. If the search ended early
    /// (`has_stopped`), anything longer than a few seconds is too expensive.
    fn check_histories(&self, workers: &mut [Worker], has_stopped: bool) -> Result<bool, Declined> {
        let (monitor, histories) = (self.context.monitor, self.histories);
        if !self.recorder.is_affordable(histories, monitor, has_stopped) {
            return Ok(false);
        }
        monitor.enter(self.results.progress, "checking the histories".to_owned());
        self.recorder
            .sorting_keeps_the_history(workers, histories, &|| {
                monitor.count(histories);
                has_stopped || monitor.limit(0, 0).is_none()
            })
    }

    /// Pools the initial values. Returns the lowest initial round, and the initial keys.
    fn add_initial_state(&mut self) -> (Round, Traced) {
        let Worker { cache, keys, .. } = &mut *self.own;
        let (tuple, envelopes) = cache.model.initial();
        let (tuple, envelopes) = (tuple.to_vec(), envelopes.to_vec());
        self.pool
            .add_state(cache, Part::History, tuple[HISTORY], None);
        for &local in locals(&tuple) {
            self.pool.add_state(cache, Part::Local, local, None);
        }
        for envelope in envelopes {
            self.pool.add_message(cache, envelope, None);
        }
        let rounds = locals(&tuple).iter().map(|local| keys.round(cache, *local));
        let first = rounds.min().unwrap_or(0);
        let mut initial = Traced::default();
        initial.add(&keys.of_tuple(cache, &tuple), 0);
        (first, initial)
    }

    /// Searches the lowest round that has gained a step, until there is none.
    fn search_rounds(&mut self, workers: &mut [Worker]) -> Result<End, Declined> {
        let (first, initial) = self.add_initial_state();
        let mut pending = BTreeSet::from([first]);
        let mut returns = BTreeMap::new();
        loop {
            let searched = self.layers.last().map(|layer| layer.round);
            let Some(gaining) = self.pool.close(workers, self.context.monitor, searched)? else {
                return Ok(self.limit().unwrap_or(End::Memory));
            };
            pending.extend(gaining);
            self.own.cache.update();
            if self.recorder.corrects_guesses(&mut self.own.cache) {
                pending.insert(first);
            }
            self.own.cache.group.check()?;
            let next = pending.first().copied();
            if next.is_none() || next > searched {
                self.results.finished = self.results.finished.max(searched);
                self.histories = self.own.cache.model.histories();
            }
            let Some(round) = next.filter(|round| self.is_within_horizon(*round)) else {
                return Ok(End::Exhausted);
            };
            if Some(round) <= searched {
                returns_are_finite(&mut returns, round)?;
            }
            // The later rounds start from this one's ends, so they must be searched again too.
            while let Some(outdated) = self.layers.pop_if(|layer| layer.round >= round) {
                pending.insert(outdated.round);
            }
            pending.remove(&round);
            let mut layer = self.layer(round, &initial);
            if let Some(end) = self.search_round(workers, &mut layer)? {
                return Ok(end);
            }
            self.layers.push(layer);
        }
    }

    fn is_within_horizon(&self, round: Round) -> bool {
        match self.horizon {
            None => true,
            Some(Horizon::Round(last)) => round <= last,
            Some(Horizon::Count(count)) => {
                self.layers.partition_point(|layer| layer.round < round) <= count
            }
        }
    }

    fn has_found_enough(&self) -> bool {
        let Results {
            open, witnessed, ..
        } = *self.results;
        let has_all = open == 0 && witnessed != 0;
        match self.horizon {
            None => self.context.is_ended_by(witnessed),
            Some(Horizon::Round(_)) => has_all,
            Some(Horizon::Count(_)) => has_all || self.context.is_ended_by(witnessed),
        }
    }

    fn limit(&self) -> Option<End> {
        self.context.monitor.limit(self.results.progress.unique, 0)
    }

    /// Builds the start states of `round` from the previous round's end states, up to symmetry.
    ///
    /// For each actor, an end state stores only a key: the part of the actor's state that later
    /// rounds can observe. This function replaces each key by the set of all states with that key
    /// that earlier rounds reached. Stateright's `history` is treated in the same way.
    fn layer(&mut self, round: Round, initial: &Traced) -> Layer {
        let Worker { cache, keys, .. } = &mut *self.own;
        let mut members = |part| keys.members(cache, part, &self.pool.states_before(part, round));
        let of_actors = members(Part::Local);
        let of_history = members(Part::History);
        let ends = self.layers.last().map_or(initial, |layer| &layer.ends);
        let mut starts = Traced::default();
        for (id, parent) in (0..).zip(&ends.parents) {
            let start = map_tuple(ends.tuples.get(id), |part, key| match part {
                Part::History => of_history[&key],
                _ => of_actors[&key],
            });
            let by = Canonical::of(cache, &start, &[]).by;
            starts.add(&cache.tuple_image(&start, by), *parent);
        }
        Layer {
            round,
            cross_round_messages: self.pool.messages_for(cache, round),
            starts,
            ends: Traced::default(),
        }
    }

    /// Searches `layer.round` from each start state. Returns `Some` if the whole search must stop.
    /// Results are merged in the order of `layer.starts`, so the thread count cannot affect them.
    fn search_round(
        &mut self,
        workers: &mut [Worker],
        layer: &mut Layer,
    ) -> Result<Option<End>, Declined> {
        let round = layer.round;
        let total = layer.starts.parents.len();
        let pooled = &layer.cross_round_messages;
        let steps = |worker| RoundSteps::new(worker, round, pooled, self.recorder.clone());
        let mut all = workers.iter_mut().map(steps).collect_vec();
        self.suspects.fill(0);
        let mut done = 0;
        while done < total {
            self.context.monitor.enter(
                self.results.progress,
                format!("round {round}, start {} of {total}", done + 1),
            );
            for visit in self.visit_batch(&mut all, &layer.starts, done..total.min(done + BATCH)) {
                let visit = visit?;
                self.own.cache.group.check()?;
                for property in each(visit.suspected & self.results.open) {
                    self.confirm(layer, done, property)?;
                }
                self.results.count(&visit);
                if self.has_found_enough() {
                    return Ok(Some(End::Found));
                }
                if let Some(limit) = self.limit().or(visit.limit) {
                    return Ok(Some(limit));
                }
                // A suspect has cut this visit short, so the next batch repeats it.
                let Some(ends) = visit.ends else { break };
                for index in 0..ends.len() as u32 {
                    layer.ends.add(ends.get(index), done);
                }
                done += 1;
            }
        }
        for steps in all {
            self.absorb(steps);
        }
        Ok(None)
    }

    /// Runs one search per start state in `batch`, in parallel.
    ///
    /// A protocol bug can make the round's state space huge, so a search stops at the first
    /// possible violation. The searches that come after it in `batch` stop too.
    fn visit_batch(
        &self,
        all: &mut [RoundSteps<'_>],
        starts: &Traced,
        batch: std::ops::Range<usize>,
    ) -> Vec<Result<Visit, Declined>> {
        let urgent = self.context.urgent() & self.results.open & !self.unconfirmed;
        let (monitor, merges) = (self.context.monitor, self.merges);
        let first_stopped = AtomicUsize::new(usize::MAX);
        map_chunks(all, (&batch.collect_vec(), 1), |steps, indexes| {
            let start = indexes[0];
            let mut round = RoundSearch::new(steps, starts.tuples.get(start as u32), merges)?;
            let pooled = steps.cross_round_messages;
            let may_continue = || start < first_stopped.load(Relaxed);
            let limit = round.run(steps, pooled, urgent, monitor, &may_continue)?;
            let Worker { cache, keys, .. } = &mut *steps.worker;
            let visit = round.visit(limit, |tuples| {
                let mut ends = Lists::default();
                for index in 0..tuples.len() as u32 {
                    ends.intern(&keys.of_tuple(cache, tuples.get(index)));
                }
                ends
            });
            if visit.ends.is_none() {
                first_stopped.fetch_min(start, Relaxed);
            }
            Ok(visit)
        })
    }

    /// Adds the states, messages, histories and effects that one thread has reached in a round.
    fn absorb(&mut self, steps: RoundSteps<'_>) {
        let cache = &mut steps.worker.cache;
        let round = Some(steps.round);
        for (step, _) in &steps.all {
            self.pool
                .add_state(cache, Part::Local, step.outcome.local, round);
            for &envelope in &step.outcome.sent {
                self.pool.add_message(cache, envelope, round);
            }
        }
        for set in steps.histories.values().flatten().unique() {
            for &history in cache.members(*set).iter() {
                self.pool.add_state(cache, Part::History, history, round);
            }
        }
        let effects = steps.histories.into_keys().map(|(_, effect)| effect);
        let effects = effects.unique().collect_vec();
        self.recorder
            .absorb(cache, steps.recorder, steps.round, &effects);
    }

    /// The search over-approximates, so an example or counterexample of `property` may be spurious.
    /// This function looks for a real run that confirms it. Because that is expensive, it tries
    /// only the property's 1st, 2nd, 4th, 8th, ... candidate in each round.
    fn confirm(&mut self, last: &Layer, mut start: usize, property: usize) -> Result<(), Declined> {
        self.suspects[property] += 1;
        if !self.suspects[property].is_power_of_two() {
            return Ok(());
        }
        let (mut guide, mut target) = (Guide::default(), Target::Property(property));
        for layer in self.layers.iter().chain([last]).rev() {
            let mut steps = RoundSteps::new(
                self.own,
                layer.round,
                &layer.cross_round_messages,
                self.recorder.clone(),
            );
            let tuple = layer.starts.tuples.get(start as u32);
            let search = RoundSearch::new(&mut steps, tuple, self.merges)?;
            guide.add(&mut steps, search, &target, self.context.monitor)?;
            (target, start) = (Target::Start(tuple), layer.starts.parents[start]);
        }
        match guide.follow(self.own, self.context, property)? {
            Ok(script) => {
                self.results
                    .decide(1 << property, &Finding::Witness(script));
                self.context
                    .plan
                    .announce(1 << property, self.context.monitor.settings);
                self.context.publish(self.results);
            }
            Err(_) if self.unconfirmed >> property & 1 == 1 => {}
            Err(why) => {
                let verb = if self.context.plan.safety >> property & 1 == 1 {
                    "violate"
                } else {
                    "reach"
                };
                let outcome = match self.context.monitor.limit(0, 0) {
                    Some(_) => "the search for a run was stopped.".to_owned(),
                    None => format!("no real run was found. {why}"),
                };
                let why = format!("Round {} may {verb} it, but {outcome}", last.round);
                self.results.findings[property] = Finding::Open(why, None);
                self.unconfirmed |= 1 << property;
            }
        }
        Ok(())
    }
}
