//! Searches the rounds (terms or ballots) in order. The search returns to an earlier round if a
//! later round sends a message that enables a new step in the earlier one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use itertools::Itertools;

use super::confirm::{Guide, Target};
use super::keys::map_tuple;
use super::pool::Pool;
use super::recording::Recorder;
use super::round_search::RoundSearch;
use super::steps::RoundSteps;
use super::worker::Worker;
use crate::properties::{End, Progress};
use crate::search::actors::Declined;
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Part, Tuple, locals};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::phases::{Publish, Searched};
use crate::search::actors::plan::{Plan, mask};
use crate::search::actors::verdicts::conclusions::Facts;
use crate::search::actors::verdicts::findings::{Finding, Script};
use crate::search::monitor::Monitor;
use crate::search::subsumption::map_chunks;
use crate::search::synchronous::{Mask, each};

/// A round is searched once per start state. At most this many searches form one parallel batch.
pub const BATCH: usize = 256;

/// A step in one round (a term or ballot) may send a new message that belongs to an earlier round.
/// The earlier round must then be searched again. That could go on forever, so the search gives up
/// after this many repeats of one round.
const RETURNS_MAX: usize = 64;

pub struct Results {
    pub findings: Vec<Finding<Script>>,
    /// The properties that are still undecided.
    pub open: Mask,
    pub witnessed: Mask,
    progress: Progress,
    tuples: usize,
    finished: Option<Round>,
}

impl Results {
    pub fn new(count: usize) -> Self {
        Self {
            findings: vec![Finding::Unknown; count],
            open: mask(0..count),
            witnessed: 0,
            progress: Progress::default(),
            tuples: 0,
            finished: None,
        }
    }

    pub fn decide(&mut self, properties: Mask, finding: &Finding<Script>) {
        each(properties).for_each(|it| self.findings[it] = finding.clone());
        self.open &= !properties;
    }

    /// Adds the counts of one search of a round.
    pub fn count(&mut self, added: Progress, tuples: usize) -> Progress {
        self.progress.unique += added.unique;
        self.progress.generated += added.generated;
        self.progress.depth = self.progress.depth.max(added.depth);
        self.tuples += tuples;
        self.progress
    }

    pub fn searched(&self, end: End, monitor: &Monitor<'_>) -> Searched {
        let rounds = self.finished.map_or("none finished".to_owned(), |it| {
            format!("finished up to round {it}")
        });
        Searched {
            end,
            findings: self.findings.clone(),
            progress: Progress {
                elapsed: monitor.elapsed(),
                ..self.progress
            },
            facts: Facts {
                tuples: Some(self.tuples),
                rounds: Some(rounds),
                ..Facts::default()
            },
        }
    }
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

/// The result of searching a round from one start state.
struct Visit {
    suspected: Mask,
    /// The states reached, reduced to the parts that later rounds can observe. `None` if the search
    /// stopped early.
    ends: Option<Lists>,
    limit: Option<End>,
    progress: Progress,
    tuples: usize,
}

pub struct Pass<'a> {
    plan: &'a Plan,
    monitor: &'a Monitor<'a>,
    publish: Publish<'a>,
    own: &'a mut Worker,
    results: &'a mut Results,
    merges: bool,
    /// The last round to search, if the model has no bound on its rounds.
    last: Option<Round>,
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

impl<'a> Pass<'a> {
    pub fn new(
        (plan, monitor, publish): (&'a Plan, &'a Monitor<'a>, Publish<'a>),
        own: &'a mut Worker,
        results: &'a mut Results,
        merges: bool,
    ) -> Self {
        let (pool, recorder, layers) = Default::default();
        Self {
            plan,
            monitor,
            publish,
            own,
            results,
            merges,
            last: None,
            pool,
            recorder,
            layers,
            histories: 0,
            unconfirmed: 0,
            suspects: [0; Mask::BITS as usize],
        }
    }

    pub fn run(mut self, workers: &mut [Worker]) -> Result<End, Declined> {
        self.results.finished = None;
        let end = self.search_rounds(workers)?;
        let clear = self.results.open & !self.unconfirmed;
        if let Some(round) = self
            .results
            .finished
            .filter(|_| clear != 0 && !matches!(end, End::Found))
        {
            if !self.check_histories(workers, end != End::Exhausted)? {
                self.results.finished = None;
                return Ok(match end {
                    End::Exhausted => self.limit().unwrap_or(End::Memory),
                    _ => end,
                });
            }
            let partial = |it| {
                Finding::Open(
                    format!("No run {it} it while all actors are in round {round} or below."),
                    None,
                )
            };
            match end {
                End::Exhausted => self.results.decide(clear, &Finding::Absent(None)),
                _ => {
                    self.results
                        .decide(clear & self.plan.safety, &partial("violates"));
                    self.results
                        .decide(clear & !self.plan.safety, &partial("reaches"));
                }
            }
        }
        Ok(end)
    }

    /// Searches the rounds up to `last`, or until each open property has a run, and proves nothing.
    /// Returns one tuple for each start.
    pub fn up_to(mut self, last: Round, workers: &mut [Worker]) -> Result<Vec<Tuple>, Declined> {
        self.last = Some(last);
        self.search_rounds(workers)?;
        let starts = self.layers.iter().map(|it| &it.starts.tuples);
        let all = starts.flat_map(|it| (0..it.len()).map(|at| it.get(at as u32)));
        Ok(all
            .map(|it| map_tuple(it, |_, id| self.own.cache.first_member(id)))
            .collect())
    }

    /// Checks that steps from different rounds commute in their effect on the history variable. The
    /// search is sound only if they do: it takes the steps round by round, whereas a real run may
    /// interleave the rounds.
    ///
    /// Returns `Ok(false)` if the check is too expensive. If the search ended early
    /// (`has_stopped`), anything longer than a few seconds is too expensive.
    fn check_histories(&self, workers: &mut [Worker], has_stopped: bool) -> Result<bool, Declined> {
        let (monitor, histories) = (self.monitor, self.histories);
        if !self.recorder.is_affordable(histories, monitor, has_stopped) {
            return Ok(false);
        }
        monitor.enter(self.results.progress, "checking the histories".to_owned());
        self.recorder.check_commutation(workers, histories, &|| {
            monitor.count(histories);
            has_stopped || monitor.limit(0, 0).is_none()
        })
    }

    fn search_rounds(&mut self, workers: &mut [Worker]) -> Result<End, Declined> {
        let Worker { cache, keys, .. } = &mut *self.own;
        let [tuple, envelopes] = <[_; 2]>::from(cache.model.initial()).map(<[_]>::to_vec);
        map_tuple(&tuple, |part, id| {
            self.pool.add_state(cache, part, id, None);
            id
        });
        envelopes
            .iter()
            .for_each(|it| self.pool.add_message(cache, *it, None));
        let first = locals(&tuple)
            .iter()
            .map(|it| keys.round(cache, *it))
            .min()
            .unwrap_or(0);
        let (mut pending, mut initial) = (BTreeSet::from([first]), Traced::default());
        let mut returns = BTreeMap::new();
        initial.add(&keys.of_tuple(cache, &tuple), 0);
        loop {
            let searched = self.layers.last().map(|it| it.round);
            let Some(gaining) = self.pool.close(workers, self.monitor, searched)? else {
                return Ok(self.limit().unwrap_or(End::Memory));
            };
            pending.extend(gaining);
            self.own.cache.update();
            pending.extend(
                self.recorder
                    .corrects_guesses(&mut self.own.cache)
                    .then_some(first),
            );
            self.own.cache.group.check()?;
            let next = pending.first().copied();
            if next.is_none() || next > searched {
                self.results.finished = self.results.finished.max(searched);
                self.histories = self.own.cache.model.histories();
            }
            let Some(round) = next.filter(|it| self.last.is_none_or(|last| *it <= last)) else {
                return Ok(End::Exhausted);
            };
            pending.extend(
                self.layers
                    .extract_if(.., |it| it.round >= round)
                    .map(|it| it.round),
            );
            if Some(round) <= searched
                && *returns.entry(round).and_modify(|it| *it += 1).or_insert(1) > RETURNS_MAX
            {
                return Err(Declined(format!(
                    "later rounds keep sending new messages to round {round}"
                )));
            }
            pending.remove(&round);
            let mut layer = self.layer(round, &initial);
            if let Some(end) = self.search_round(workers, &mut layer)? {
                return Ok(end);
            }
            self.layers.push(layer);
        }
    }

    fn limit(&self) -> Option<End> {
        self.monitor.limit(self.results.progress.unique, 0)
    }

    /// Builds the start states of `round` from the previous round's end states, up to symmetry.
    ///
    /// For each actor, an end state stores only a key: the part of the actor's state that later
    /// rounds can observe. This function replaces each key by the set of all states with that key
    /// that earlier rounds reached. Stateright's `history` is treated in the same way.
    fn layer(&mut self, round: Round, initial: &Traced) -> Layer {
        let (Worker { cache, keys, .. }, mut starts) = (&mut *self.own, Traced::default());
        let members = [Part::Local, Part::History]
            .map(|part| keys.members(cache, part, &self.pool.states_before(part, round)));
        let ends = self.layers.last().map_or(initial, |it| &it.ends);
        for (id, parent) in (0..).zip(&ends.parents) {
            let start = map_tuple(ends.tuples.get(id), |part, key| {
                members[part as usize][&key]
            });
            let mut least = cache.group.all().collect();
            cache.keep_least(&start, &[], &mut least);
            starts.add(&cache.tuple_image(&start, least[0]), *parent);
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
        let (round, total, mut done) = (layer.round, layer.starts.parents.len(), 0);
        let mut all = Vec::from_iter(workers.iter_mut().map(|it| {
            RoundSteps::new(
                it,
                round,
                &layer.cross_round_messages,
                self.recorder.clone(),
            )
        }));
        self.suspects.fill(0);
        while done < total {
            self.monitor.enter(
                self.results.progress,
                format!("round {round}, start {} of {total}", done + 1),
            );
            for visit in self.visit_batch(&mut all, &layer.starts, done..total.min(done + BATCH)) {
                let visit = visit?;
                self.own.cache.group.check()?;
                each(visit.suspected & self.results.open)
                    .try_for_each(|it| self.confirm(layer, done, it))?;
                let Results {
                    open, witnessed, ..
                } = *self.results;
                let is_found = match self.last {
                    Some(_) => open == 0 && witnessed != 0,
                    None => self.plan.is_ended_by(witnessed, self.monitor.settings),
                };
                self.results.count(visit.progress, visit.tuples);
                if let end @ Some(_) = is_found.then_some(End::Found).or_else(|| self.limit()) {
                    return Ok(end);
                }
                let Some(ends) = visit.ends else {
                    match visit.limit {
                        None => break,
                        end => return Ok(end),
                    }
                };
                (0..ends.len()).for_each(|it| layer.ends.add(ends.get(it as u32), done));
                done += 1;
            }
        }
        all.into_iter().for_each(|it| self.absorb(it));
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
        let urgent = (self.plan.safety | self.plan.ending) & self.results.open & !self.unconfirmed;
        let (monitor, merges, first_stopped) =
            (self.monitor, self.merges, AtomicUsize::new(usize::MAX));
        map_chunks(all, (&batch.collect_vec(), 1), |steps, index| {
            let mut own = RoundSearch::new(steps, starts.tuples.get(index[0] as u32), merges)?;
            let (pooled, may_continue) = (steps.cross_round_messages, || {
                index[0] < first_stopped.load(Relaxed)
            });
            let limit = own.run((steps, pooled), (urgent, monitor), &may_continue)?;
            let (search, Worker { cache, keys, .. }) = (&own.search, &mut *steps.worker);
            let ends = (search.progress.frontier == 0).then(|| {
                let mut ends = Lists::default();
                (0..search.tuples.len()).for_each(|it| {
                    _ = ends.intern(&keys.of_tuple(cache, search.tuples.get(it as u32)))
                });
                ends
            });
            if ends.is_none() {
                first_stopped.fetch_min(index[0], Relaxed);
            }
            Ok(Visit {
                suspected: own.suspected,
                ends,
                limit,
                progress: search.progress,
                tuples: search.tuples.len(),
            })
        })
    }

    fn absorb(&mut self, steps: RoundSteps<'_>) {
        let (cache, round) = (&mut steps.worker.cache, Some(steps.round));
        for (step, _) in &steps.all {
            self.pool
                .add_state(cache, Part::Local, step.outcome.local, round);
            step.outcome
                .sent
                .iter()
                .for_each(|it| self.pool.add_message(cache, *it, round));
        }
        for set in steps.histories.values().flatten().unique() {
            cache
                .members(*set)
                .iter()
                .for_each(|it| self.pool.add_state(cache, Part::History, *it, round));
        }
        let effects = steps
            .histories
            .into_keys()
            .map(|it| it.1)
            .unique()
            .collect_vec();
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
            guide.add(&mut steps, search, &target, self.monitor)?;
            (target, start) = (Target::Start(tuple), layer.starts.parents[start]);
        }
        match guide.follow(self.own, (self.plan, self.monitor), property)? {
            Ok(script) => {
                self.results
                    .decide(1 << property, &Finding::Witness(script));
                self.results.witnessed |= 1 << property;
                self.plan.announce(1 << property, self.monitor.settings);
                self.publish
                    .inspect(|it| it(self.results.searched(End::Interrupted, self.monitor)));
            }
            Err(_) if self.unconfirmed >> property & 1 == 1 => {}
            Err(why) => {
                let verb = if self.plan.safety >> property & 1 == 1 {
                    "violate"
                } else {
                    "reach"
                };
                let why = format!(
                    "Round {} may {verb} it, but no real run was found. {why}",
                    last.round
                );
                self.results.findings[property] = Finding::Open(why, None);
                self.unconfirmed |= 1 << property;
            }
        }
        Ok(())
    }
}
