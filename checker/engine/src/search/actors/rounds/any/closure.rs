//! Searches a round from each start, until the starts, the members and the pool stop growing.

use std::sync::Mutex;

use foldhash::HashSet;
use itertools::{Itertools, iproduct};

use super::conditions::history::{check_effect, effects_commute};
use super::conditions::properties::check_properties;
use super::conditions::steps::{RankedStep, begins_in_round_0, check_step};
use super::effects::RankedEffect;
use super::orders::{NOW, ascending};
use super::ranks::{Ranks, Value};
use super::reached::{Reached, Version};
use super::starts::Start;
use super::steps::{Listed, Now, RankedSteps, Tables};
use super::true_numbers::TrueNumbers;
use super::visit::search_round;
use crate::properties::End;
use crate::search::actors::Declined;
use crate::search::actors::erased::Renumbering;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Record, Tuple, locals};
use crate::search::actors::rounds::context::Context;
use crate::search::actors::rounds::results::Results;
use crate::search::actors::rounds::round_search::{BATCH, Visit};
use crate::search::actors::rounds::worker::{Worker, Workers};
use crate::search::distinct::lock;
use crate::search::parallel::map_chunks;

/// The search gives up if the starts, the members or the pool still grow after this many sweeps.
/// The verdict is then undecided, and says why.
const SWEEPS_MAX: usize = 100;

struct Entry {
    /// `None` stands for the initial state, from which round 0 is searched.
    start: Option<Start>,
    /// The number of rounds that lead to the start.
    depth: u64,
    /// What had been reached when the start was last searched.
    searched_with: Option<Version>,
}

/// One search of a round.
struct Job {
    /// An index of [`Closure::entries`].
    entry: usize,
    tuple: Tuple,
    now: Now,
}

pub struct Closure<'a> {
    context: Context<'a>,
    ranks: Ranks,
    threads: Vec<Tables>,
    /// One start of each orbit.
    entries: Vec<Entry>,
    /// The starts with all their images.
    starts: HashSet<Start>,
    reached: Reached,
    tested_steps: Mutex<HashSet<RankedStep>>,
    /// Each record that has been checked, with the history.
    tested_records: HashSet<(Record, Id)>,
}

impl<'a> Closure<'a> {
    pub fn new(context: Context<'a>, workers: &Workers, hint: &Renumbering) -> Self {
        let ranks = |worker: &Worker| Ranks::new(worker.fork(), hint);
        let (initial, _) = workers.own.cache.model.initial();
        Self {
            context,
            ranks: ranks(&workers.own),
            threads: workers.threads.iter().map(ranks).map(Tables::new).collect(),
            entries: vec![Entry {
                start: None,
                depth: 0,
                searched_with: None,
            }],
            starts: HashSet::default(),
            reached: Reached::new(locals(initial).len()),
            tested_steps: Mutex::default(),
            tested_records: HashSet::default(),
        }
    }

    pub fn start_count(&self) -> usize {
        self.entries.len() - 1
    }

    pub fn tested_step_count(&self) -> usize {
        lock(&self.tested_steps).len()
    }

    /// Returns `End::Exhausted` if all rounds are covered and all conditions hold. No run then
    /// shows a property that is still open.
    pub fn cover(
        &mut self,
        results: &mut Results,
        true_numbers: &mut TrueNumbers<'_>,
    ) -> Result<End, Declined> {
        self.add_initial_values()?;
        let mut sweeps = 0;
        loop {
            let pending = self.pending_entries()?;
            self.check_threads()?;
            if pending.is_empty() {
                break;
            }
            sweeps += 1;
            self.values_are_finite(sweeps)?;
            if let Some(end) = self.sweep(&pending, results, true_numbers)? {
                return Ok(end);
            }
            self.add_results_of_steps();
            self.add_first_rounds()?;
        }
        self.check_reached_values(results)?;
        self.covers_true_starts(true_numbers)?;
        self.check_threads()?;
        // The checks above return early at a limit, and a limit stays exceeded.
        Ok(self.context.monitor.limit(0, 0).unwrap_or(End::Exhausted))
    }

    /// Fails if any thread has seen a condition fail.
    fn check_threads(&mut self) -> Result<(), Declined> {
        self.ranks.cache().group.check()?;
        for tables in &self.threads {
            tables.ranks.check()?;
        }
        self.ranks.check()
    }

    fn values_are_finite(&self, sweeps: usize) -> Result<(), Declined> {
        if sweeps > SWEEPS_MAX {
            let newest = self.reached.newest.expect("the history has been added");
            return Err(self.ranks.blame(newest, "is one of ever more values"));
        }
        Ok(())
    }

    fn add_initial_values(&mut self) -> Result<(), Declined> {
        let (tuple, envelopes) = self.ranks.cache().model.initial();
        let mut values = locals(tuple)
            .iter()
            .copied()
            .map(Value::local)
            .collect_vec();
        values.push(Value::history(tuple[HISTORY]));
        values.extend(envelopes.iter().copied().map(Value::envelope));
        for value in values {
            begins_in_round_0(&mut self.ranks, value)?;
            self.reached.add(&mut self.ranks, value, 0);
        }
        Ok(())
    }

    /// The new starts. If there are none, the starts that may have gained a step since their search.
    fn pending_entries(&mut self) -> Result<Vec<usize>, Declined> {
        let is_new = |entry: &Entry| entry.searched_with.is_none();
        let new = self.entries.iter().positions(is_new).collect_vec();
        if !new.is_empty() {
            return Ok(new);
        }
        self.find_late_records()?;
        let version = self.reached.version();
        let is_outdated = |entry: &Entry| entry.searched_with != Some(version);
        Ok(self.entries.iter().positions(is_outdated).collect())
    }

    /// Steps omit a record that leaves the initial history unchanged. This checks each record on
    /// each history, and notes those that must not be omitted.
    fn find_late_records(&mut self) -> Result<(), Declined> {
        let initial = self.ranks.initial_history();
        for (&envelope, is_received) in iproduct!(&self.reached.envelopes, [false, true]) {
            let record = Record {
                envelope,
                is_received,
            };
            let effect = RankedEffect::new(&mut self.ranks, &[record], 0);
            for &history in &self.reached.histories {
                if self.context.monitor.limit(0, 0).is_some() {
                    return Ok(());
                }
                if !self.tested_records.insert((record, history)) {
                    continue;
                }
                let changes =
                    check_effect(&mut self.ranks, history, &effect, self.context.monitor)?;
                if changes && self.ranks.cache().recorded(initial, record) == initial {
                    self.reached.late_records.insert(record);
                }
            }
        }
        Ok(())
    }

    /// One job for each of the `pending` entries and each residue.
    fn jobs(&mut self, pending: &[usize]) -> Vec<Job> {
        let mut jobs = Vec::new();
        for &entry in pending {
            let Some(start) = &self.entries[entry].start else {
                let (initial, _) = self.ranks.cache().model.initial();
                jobs.push(Job {
                    entry,
                    tuple: Tuple::from(initial),
                    now: Now {
                        round: 0,
                        residue: 0,
                    },
                });
                continue;
            };
            let tuple = self.reached.members.tuple(&mut self.ranks, start);
            for residue in 0..self.ranks.settings().period {
                jobs.push(Job {
                    entry,
                    tuple: tuple.clone(),
                    now: Now {
                        round: NOW,
                        residue,
                    },
                });
            }
        }
        jobs
    }

    /// Searches the `pending` entries, and adds the starts that follow them. Returns `Some` if the
    /// whole search must stop.
    fn sweep(
        &mut self,
        pending: &[usize],
        results: &mut Results,
        true_numbers: &mut TrueNumbers<'_>,
    ) -> Result<Option<End>, Declined> {
        let version = self.reached.version();
        for tables in &mut self.threads {
            tables.refresh(version);
        }
        for &entry in pending {
            self.entries[entry].searched_with = Some(version);
        }
        let jobs = self.jobs(pending);
        let mut done = 0;
        while done < jobs.len() {
            let batch = &jobs[done..jobs.len().min(done + BATCH)];
            let visits = self.visit_batch(batch, results);
            self.check_threads()?;
            for (job, visit) in batch.iter().zip(visits) {
                let visit = visit?;
                results.count(&visit);
                let depth = self.entries[job.entry].depth + 1;
                // Each round may need a whole period to get its residue.
                let count = (depth * self.ranks.settings().period + 1) as usize;
                let limit = true_numbers.confirm(results, visit.suspected & results.open, count)?;
                if let Some(end) = self.end(results, limit.or(visit.limit)) {
                    return Ok(Some(end));
                }
                // A suspect has cut this visit short. Its property is no longer open, so the next
                // batch repeats the job without it.
                let Some(ends) = visit.ends else { break };
                for index in 0..ends.len() as u32 {
                    self.add_start(ends.get(index), depth);
                }
                done += 1;
            }
        }
        Ok(None)
    }

    fn visit_batch(&mut self, batch: &[Job], results: &Results) -> Vec<Result<Visit, Declined>> {
        let monitor = self.context.monitor;
        let phase = format!(
            "any rounds, start {} of {}",
            batch[0].entry,
            self.entries.len()
        );
        monitor.enter(results.progress, phase);
        let urgent = self.context.urgent() & results.open;
        let visits = map_chunks(&mut self.threads, (batch, 1), |tables, jobs| {
            let mut steps = RankedSteps {
                tables,
                reached: &self.reached,
                tested: &self.tested_steps,
                now: jobs[0].now,
                monitor,
            };
            search_round(&mut steps, &jobs[0].tuple, urgent)
        });
        self.ranks.cache().update();
        visits
    }

    /// The reason to stop, if there is one. `limit` is one that has already cut a search short.
    fn end(&self, results: &Results, limit: Option<End>) -> Option<End> {
        if results.has_all_runs() || self.context.is_ended_by(results.witnessed) {
            Some(End::Found)
        } else if limit.is_some() {
            limit
        } else if results.open == 0 {
            Some(End::Found)
        } else {
            self.context.monitor.limit(results.progress.unique, 0)
        }
    }

    fn start_after(&mut self, tuple: &[Id]) -> Start {
        Start::after(&mut self.ranks, &mut self.reached.members.summaries, tuple)
    }

    fn add_start(&mut self, end: &[Id], depth: u64) {
        let start = self.start_after(end);
        if self.starts.contains(&start) {
            return;
        }
        for image in self.ranks.cache().tuple_images(end) {
            let image = self.start_after(&image);
            self.starts.insert(image);
        }
        self.entries.push(Entry {
            start: Some(start),
            depth,
            searched_with: None,
        });
    }

    /// Adds the states, messages, histories and effects of the last sweep.
    fn add_results_of_steps(&mut self) {
        let mut values = HashSet::default();
        let mut effects = HashSet::default();
        for tables in &mut self.threads {
            for &history in tables.histories.values() {
                values.insert((Value::history(history), 0));
            }
            for Listed {
                step,
                effect,
                round,
            } in tables.take_new_steps()
            {
                values.insert((Value::local(step.outcome.local), 0));
                for &envelope in &step.outcome.sent {
                    values.insert((Value::envelope(envelope), *round));
                }
                if !effect.is_empty() {
                    effects.insert((effect.clone(), *round));
                }
            }
        }
        // Unlike ids, hashes do not depend on the threads' timing.
        let model = &self.ranks.cache().model;
        let mut values = Vec::from_iter(values);
        values.sort_by_cached_key(|(value, round)| (model.hash(value.part, value.id), *round));
        for (value, round) in values {
            self.reached.add(&mut self.ranks, value, round);
        }
        for (effect, round) in effects {
            self.reached.add_effect(&mut self.ranks, &effect, round);
        }
    }

    /// A step that leaves round 0 has no round to renumber, so no repetition of it shows that it
    /// stores its new round in a field that the renumbering omits. The numberings therefore include
    /// such rounds, which exposes whatever compares that field with a round.
    fn add_first_rounds(&mut self) -> Result<(), Declined> {
        let tested = lock(&self.tested_steps);
        let mut rounds = Vec::new();
        for step in tested.iter().filter(|step| step.count == 0) {
            if let Some(outcome) = self.ranks.cache().step(step.from, step.input) {
                rounds.push(self.ranks.worker.round(outcome.local));
            }
        }
        let rounds = ascending(rounds);
        if rounds == *self.ranks.first_rounds() {
            return Ok(());
        }
        self.ranks.set_first_rounds(&rounds);
        for tables in &mut self.threads {
            tables.ranks.set_first_rounds(&rounds);
        }
        self.tested_records.clear();
        for &step in tested.iter() {
            if self.context.monitor.limit(0, 0).is_none() {
                check_step(&mut self.ranks, step)?;
            }
        }
        Ok(())
    }

    /// Checks the conditions that need all reached values.
    fn check_reached_values(&mut self, results: &Results) -> Result<(), Declined> {
        let monitor = self.context.monitor;
        monitor.enter(
            results.progress,
            "checking the properties and the histories".to_owned(),
        );
        check_properties(&mut self.ranks, &self.reached, results.open, monitor)?;
        self.check_effects_of_several_records()?;
        effects_commute(
            &mut self.ranks,
            &self.reached.histories,
            &self.reached.effects,
            monitor,
        )
    }

    /// A step's later records meet histories that no state has, so `find_late_records` has not
    /// checked them there.
    fn check_effects_of_several_records(&mut self) -> Result<(), Declined> {
        for (effect, &history) in iproduct!(&self.reached.effects, &self.reached.histories) {
            if effect.records.len() > 1 && self.context.monitor.limit(0, 0).is_none() {
                check_effect(&mut self.ranks, history, effect, self.context.monitor)?;
            }
        }
        Ok(())
    }

    /// Tests the claim itself, if `AnyRounds::compared_rounds` asks for that.
    fn covers_true_starts(&mut self, true_numbers: &mut TrueNumbers<'_>) -> Result<(), Declined> {
        let last = self.ranks.settings().compared_rounds;
        if last == 0 {
            return Ok(());
        }
        let tuples = true_numbers.starts(last)?;
        self.ranks.cache().update();
        for tuple in tuples {
            let start = self.start_after(&tuple);
            if !self.starts.contains(&start) {
                let what = "is in a start that only the bounded search finds";
                return Err(self.ranks.blame(Value::local(locals(&tuple)[0]), what));
            }
        }
        Ok(())
    }
}
