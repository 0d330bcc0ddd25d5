//! Extends the search by rounds to any number of rounds. `docs/evidence/reductions.md` has the
//! argument.
//!
//! * **Claim:** if the model only compares rounds, each start of the search by rounds equals one of
//!   this search's starts once its rounds are replaced by their ranks.
//! * **Conditions:** those of the search by rounds. A step's result also mentions no earlier round
//!   that the start lacks, and no state or history mentions a future round.
//! * **Check:** `assumption` repeats each step, record and property with other numbers, and `steps`
//!   checks each result. If a check fails, the open properties are undecided.

mod assumption;
mod ranks;
mod starts;
mod steps;

use foldhash::HashSet;
use itertools::Itertools;

use super::keys::map_tuple;
use super::pass::{BATCH, Pass, Results};
use super::round_search::RoundSearch;
use super::worker::Worker;
use crate::properties::{End, Progress};
use crate::search::actors::Declined;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Part, Record, Tuple, locals};
use crate::search::actors::model::renumbering::Renumbering;
use crate::search::actors::model::scopes::Round;
use crate::search::actors::phases::{Publish, Searched};
use crate::search::actors::plan::Plan;
use crate::search::actors::verdicts::findings::Finding;
use crate::search::distinct::lock;
use crate::search::monitor::Monitor;
use crate::search::subsumption::map_chunks;
use crate::search::synchronous::{Mask, each};
use assumption::{RankedEffect, test_commutation, test_properties, test_record};
use ranks::{NOW, Ranks};
use starts::{Members, Start};
use steps::{Known, RankedSteps, Tables};

/// The search gives up if the starts, the members or the pool still grow after this many sweeps.
const SWEEPS_MAX: usize = 100;

/// A start, or the initial state in round 0.
struct Entry {
    start: Option<Start>,
    /// The number of rounds that lead to it.
    depth: u64,
    /// The value of [`Closure::version`] at its last search.
    version: Option<usize>,
}

/// The result of searching one round from one start.
struct Visit {
    suspected: Mask,
    /// One tuple for each start that the round leads to. `None` if the search stopped early.
    ends: Option<Vec<Tuple>>,
    limit: Option<End>,
    counts: (Progress, usize),
}

/// Searches until the starts, the members and the pool are closed.
struct Closure<'a> {
    context: (&'a Plan, &'a Monitor<'a>, Publish<'a>),
    own: &'a mut Worker,
    tables: Tables,
    workers: &'a mut [Worker],
    theirs: Vec<Tables>,
    results: Results,
    found: Found,
}

#[derive(Default)]
struct Found {
    entries: Vec<Entry>,
    /// The starts with all their images.
    starts: HashSet<Start>,
    members: Members,
    known: Known,
    /// The ranked values so far. A message also has the rank of its sender's round.
    seen: HashSet<(Part, Id, Option<usize>)>,
    envelopes: Vec<Id>,
    /// The ranked histories, with and without their facts about single rounds.
    histories: [Vec<Id>; 2],
    effects: Vec<RankedEffect>,
    recorded: HashSet<(Id, Record)>,
    /// The latest value that the search has added.
    newest: Option<(Part, Id)>,
}

pub fn search<'a>(
    context @ (_, monitor, _): (&'a Plan, &'a Monitor<'a>, Publish<'a>),
    (own, workers): (&'a mut Worker, &'a mut [Worker]),
    results: Results,
    hint: &Renumbering,
) -> Result<Searched, Declined> {
    let tables = |_| Tables::new(Ranks::new(hint));
    let mut closure = Closure {
        context,
        tables: tables(0),
        theirs: (0..workers.len()).map(tables).collect(),
        own,
        workers,
        results,
        found: Found::default(),
    };
    let ended = closure.close();
    closure.own.cache.group.check()?;
    let (steps, starts) = (
        lock(&closure.found.known.tested).len(),
        closure.found.entries.len() - 1,
    );
    let jumps = match hint.settings.jump_max {
        u64::MAX => String::new(),
        most => format!(", and no message is over {most} rounds ahead"),
    };
    let covered = format!(
        "any number, from {starts} ranked starts, if the code only compares rounds{jumps}; \
         tested by repeating {steps} steps with other numbers"
    );
    let (end, finding, text) = match ended {
        Ok(End::Exhausted) => (End::Exhausted, Finding::Absent(None), &*covered),
        Ok(end) => (
            end,
            Finding::Unknown,
            "stopped before it covered all rounds",
        ),
        Err(Declined(why)) => {
            let why = Finding::Open(format!("It is undecided for all rounds: {why}."), None);
            (End::Exhausted, why, "a condition for all rounds fails")
        }
    };
    closure.results.decide(closure.results.open, &finding);
    let mut searched = closure.results.searched(end, monitor);
    searched.facts.rounds = Some(text.to_owned());
    Ok(searched)
}

impl Closure<'_> {
    /// Grows whenever a round may have gained a step.
    fn version(&self) -> usize {
        self.found.members.all.len()
            + self.found.known.pool.iter().map(Vec::len).sum::<usize>()
            + self.found.known.late_records.len()
    }

    fn check(&mut self) -> Result<(), Declined> {
        self.own.cache.group.check()?;
        let mut all = self.theirs.iter().chain([&self.tables]);
        all.find_map(|it| it.ranks.failure.clone())
            .map_or(Ok(()), |why| Err(Declined(why)))
    }

    fn close(&mut self) -> Result<End, Declined> {
        let [initial, envelopes] =
            <[_; 2]>::from(self.own.cache.model.initial()).map(<[_]>::to_vec);
        let actors = locals(&initial).len();
        (self.found.known.pool, self.found.known.senders) =
            (vec![Vec::new(); actors], vec![Vec::new(); actors]);
        self.found.entries.push(Entry {
            start: None,
            depth: 0,
            version: None,
        });
        let values = locals(&initial)
            .iter()
            .map(|it| (Part::Local, *it))
            .chain([(Part::History, initial[HISTORY])]);
        for value in values.chain(envelopes.iter().map(|it| (Part::Envelope, *it))) {
            if !self
                .tables
                .ranks
                .rounds(&mut self.own.cache, value)
                .is_empty()
            {
                (self.tables.ranks).blame(
                    &self.own.cache,
                    value,
                    "is initial, but mentions a round other than 0",
                );
            }
            self.add(value, 0);
        }
        let mut versions = (0, 0);
        for _ in 0..SWEEPS_MAX {
            let mut pending = self
                .found
                .entries
                .iter()
                .positions(|it| it.version.is_none())
                .collect_vec();
            if pending.is_empty() {
                self.test_records();
                pending.extend(
                    self.found
                        .entries
                        .iter()
                        .positions(|it| it.version != Some(self.version())),
                );
            }
            self.check()?;
            if pending.is_empty() {
                return self.finish();
            }
            let old = std::mem::replace(
                &mut versions,
                (self.version(), self.found.known.late_records.len()),
            );
            (self.theirs.iter_mut().filter(|_| old != versions))
                .for_each(|it| it.refresh(old.1 != versions.1));
            let first = self.theirs.iter().map(|it| it.all.len()).collect_vec();
            if let Some(end) = self.sweep(&pending, &initial)? {
                return Ok(end);
            }
            self.absorb(&first);
        }
        let newest = self
            .found
            .newest
            .expect("the initial values have been added");
        (self.tables.ranks).blame(&self.own.cache, newest, "is one of ever more values");
        self.check().map(|()| End::Exhausted)
    }

    /// Adds a value that the search has met in the round `now`, with its images.
    fn add(&mut self, value @ (part, _): (Part, Id), now: Round) {
        let Tables { ranks, classes, .. } = &mut self.tables;
        let (rounds, ranked) = (
            ranks.rounds(&mut self.own.cache, value),
            ranks.ranked(&mut self.own.cache, value),
        );
        let sender = rounds
            .iter()
            .position(|it| *it == now && part == Part::Envelope);
        for by in self.own.cache.group.all().filter({
            let is_new = !self.found.seen.contains(&(part, ranked, sender));
            move |_| is_new
        }) {
            let id = self.own.cache.image(part, ranked, by);
            if !self.found.seen.insert((part, id, sender)) {
                continue;
            }
            self.found.newest = Some((part, id));
            if part == Part::Local {
                self.found.members.add(self.own, (ranks, classes), id);
            } else if part == Part::History {
                let carried = ranks.carried(&mut self.own.cache, id);
                let carried = ranks.ranked(&mut self.own.cache, (part, carried));
                self.found.histories[0].push(id);
                self.found.histories[1]
                    .extend((!self.found.histories[1].contains(&carried)).then_some(carried));
            } else {
                let receiver = self.own.cache.model.link(id).1;
                self.found.envelopes.push(id);
                self.found
                    .known
                    .pool
                    .get_mut(receiver)
                    .into_iter()
                    .for_each(|it| it.push(id));
                self.found
                    .known
                    .senders
                    .get_mut(receiver)
                    .into_iter()
                    .for_each(|it| it.push(sender));
            }
        }
    }

    /// Adds what the threads' steps have reached. Each thread's new steps begin at `first`.
    fn absorb(&mut self, first: &[usize]) {
        let (mut values, mut effects) = (HashSet::default(), HashSet::default());
        for (tables, first) in self.theirs.iter().zip(first) {
            values.extend(
                tables
                    .histories
                    .values()
                    .map(|it| ((Part::History, *it), 0)),
            );
            for (step, effect, now) in &tables.all[*first..] {
                values.insert(((Part::Local, step.outcome.local), 0));
                values.extend(
                    step.outcome
                        .sent
                        .iter()
                        .map(|it| ((Part::Envelope, *it), *now)),
                );
                effects.extend((!effect.is_empty()).then(|| (effect.clone(), *now)));
            }
        }
        let hash = |it: &((Part, Id), Round)| (self.own.cache.model.hash(it.0.0, it.0.1), it.1);
        values
            .into_iter()
            .sorted_by_cached_key(hash)
            .for_each(|(value, now)| self.add(value, now));
        for ((mut effect, now), by) in effects
            .into_iter()
            .cartesian_product(self.own.cache.group.all())
        {
            (effect.iter_mut())
                .for_each(|it| it.envelope = self.own.cache.image(Part::Envelope, it.envelope, by));
            let ranked =
                RankedEffect::new(&mut self.own.cache, &mut self.tables.ranks, effect, now);
            self.found
                .effects
                .extend((!self.found.effects.contains(&ranked)).then_some(ranked));
        }
    }

    /// Finds the records that leave the initial history unchanged, but not every history.
    fn test_records(&mut self) {
        let (cache, ranks) = (&mut self.own.cache, &mut self.tables.ranks);
        let (initial, monitor) = (cache.model.initial().0[HISTORY], self.context.1);
        let histories = self.found.histories.concat();
        let all = itertools::iproduct!(&self.found.envelopes, [false, true], &histories);
        for (&envelope, is_received, &history) in all.take_while(|_| monitor.limit(0, 0).is_none())
        {
            let record = Record {
                envelope,
                is_received,
            };
            if self.found.recorded.insert((history, record))
                && test_record(cache, ranks, history, record)
                && cache.recorded(initial, record) == initial
            {
                self.found.known.late_records.insert(record);
            }
        }
    }

    fn finish(&mut self) -> Result<End, Declined> {
        let (monitor, progress) = (self.context.1, self.results.count(Progress::default(), 0));
        let may_continue = || monitor.limit(0, 0).is_none();
        monitor.enter(
            progress,
            "checking the properties and the histories".to_owned(),
        );
        let (cache, ranks) = (&mut self.own.cache, &mut self.tables.ranks);
        test_properties(
            cache,
            ranks,
            (&self.found.members.all, &self.found.histories.concat()),
            &may_continue,
        );
        test_commutation(
            (cache, ranks),
            (&self.found.histories[1], &self.found.effects),
            &may_continue,
        );
        let last = ranks.hint.settings.compared_rounds;
        for tuple in if last > 0 {
            self.with_true_numbers(0, last)?
        } else {
            Vec::new()
        } {
            if !self
                .found
                .starts
                .contains(&start_of(self.own, &mut self.tables, &tuple))
            {
                let value = (Part::Local, locals(&tuple)[0]);
                (self.tables.ranks).blame(
                    &self.own.cache,
                    value,
                    "is in a start that only the bounded search finds",
                );
            }
        }
        self.check()?;
        Ok(monitor.limit(0, 0).unwrap_or(End::Exhausted))
    }

    /// Searches one round from each of the `pending` entries, once for each residue.
    fn sweep(&mut self, pending: &[usize], initial: &[Id]) -> Result<Option<End>, Declined> {
        let ((plan, monitor, _), period) = (self.context, self.tables.ranks.hint.settings.period);
        let (mut jobs, version) = (Vec::new(), Some(self.version()));
        for &at in pending {
            self.found.entries[at].version = version;
            let Tables { ranks, classes, .. } = &mut self.tables;
            match &self.found.entries[at].start {
                None => jobs.push((at, Tuple::from_slice(initial), 0, 0)),
                Some(start) => {
                    let tuple = self.found.members.tuple(self.own, (ranks, classes), start);
                    jobs.extend((0..period).map(|residue| (at, tuple.clone(), NOW, residue)));
                }
            }
        }
        let mut done = 0;
        while done < jobs.len() {
            let progress = self.results.count(Progress::default(), 0);
            monitor.enter(
                progress,
                format!(
                    "any rounds, start {} of {}",
                    jobs[done].0,
                    self.found.entries.len()
                ),
            );
            let (urgent, known) = (
                (plan.safety | plan.ending) & self.results.open,
                &self.found.known,
            );
            let mut threads = self.workers.iter_mut().zip(&mut self.theirs).collect_vec();
            let batch = &jobs[done..jobs.len().min(done + BATCH)];
            let visits = map_chunks(&mut threads, (batch, 1), |(worker, tables), job| {
                let (_, ref tuple, now, residue) = job[0];
                worker.cache.update();
                let steps = &mut RankedSteps {
                    worker,
                    tables,
                    known,
                    now,
                    residue,
                };
                // Merging is faster, but may add the state that raises a suspicion.
                match visit(steps, tuple, true, (urgent, monitor))? {
                    merged if merged.suspected & urgent == 0 => Ok(merged),
                    _ => visit(steps, tuple, false, (urgent, monitor)),
                }
            });
            self.own.cache.update();
            self.check()?;
            for visit in visits {
                let (visit, depth): (Visit, _) = (visit?, self.found.entries[jobs[done].0].depth);
                let unique = self.results.count(visit.counts.0, visit.counts.1).unique;
                self.confirm(
                    visit.suspected & self.results.open,
                    (depth + 1) * period + 1,
                )?;
                let is_found = self.results.open == 0
                    || plan.is_ended_by(self.results.witnessed, monitor.settings);
                if let end @ Some(_) = is_found
                    .then_some(End::Found)
                    .or(visit.limit)
                    .or_else(|| monitor.limit(unique, 0))
                {
                    return Ok(end);
                }
                let Some(ends) = visit.ends else { break };
                ends.iter().for_each(|it| self.add_start(it, depth + 1));
                done += 1;
            }
        }
        Ok(None)
    }

    fn add_start(&mut self, tuple: &[Id], depth: u64) {
        let start = start_of(self.own, &mut self.tables, tuple);
        if !self.found.starts.contains(&start) {
            for by in self.own.cache.group.all() {
                let image = self.own.cache.tuple_image(tuple, by);
                self.found
                    .starts
                    .insert(start_of(self.own, &mut self.tables, &image));
            }
            self.found.entries.push(Entry {
                start: Some(start),
                depth,
                version: None,
            });
        }
    }

    /// Runs the bounded search up to the round `last`, and keeps the runs that it finds for `wanted`.
    fn with_true_numbers(&mut self, wanted: Mask, last: Round) -> Result<Vec<Tuple>, Declined> {
        let ((plan, monitor, publish), mut starts) = (self.context, Vec::new());
        let mut bounded = Results::new(plan.methods.len());
        bounded.open = wanted;
        for merges in [true, false] {
            if merges || bounded.open != 0 {
                starts = Pass::new((plan, monitor, None), self.own, &mut bounded, merges)
                    .up_to(last, self.workers)?;
            }
        }
        each(bounded.witnessed).for_each(|it| self.results.decide(1 << it, &bounded.findings[it]));
        self.results.witnessed |= bounded.witnessed;
        publish.inspect(|it| it(self.results.searched(End::Interrupted, monitor)));
        Ok(starts)
    }

    /// A suspect counts only once the bounded search has found a real run, by the round `last`.
    fn confirm(&mut self, suspected: Mask, last: Round) -> Result<(), Declined> {
        if suspected != 0 {
            self.with_true_numbers(suspected, last)?;
            let why = format!(
                "Some round may decide it, but a search of at most {last} rounds found no run."
            );
            self.results
                .decide(suspected & self.results.open, &Finding::Open(why, None));
        }
        Ok(())
    }
}

fn start_of(
    worker: &mut Worker,
    Tables { ranks, classes, .. }: &mut Tables,
    tuple: &[Id],
) -> Start {
    let tuple = map_tuple(tuple, |part, id| match part {
        Part::History => ranks.carried(&mut worker.cache, id),
        _ => id,
    });
    Start::of(worker, (ranks, classes), &tuple)
}

fn visit(
    steps: &mut RankedSteps<'_>,
    start: &[Id],
    merges: bool,
    limits: (Mask, &Monitor<'_>),
) -> Result<Visit, Declined> {
    let mut own = RoundSearch::new(steps, start, merges)?;
    let limit = own.run((steps, &[]), limits, &|| true)?;
    let (search, RankedSteps { worker, tables, .. }) = (&own.search, steps);
    let ends = (search.progress.frontier == 0).then(|| {
        let (mut ends, mut seen) = (Vec::new(), HashSet::default());
        for at in 0..search.tuples.len() as u32 {
            let tuple = map_tuple(search.tuples.get(at), |_, id| worker.cache.first_member(id));
            let short = map_tuple(&tuple, |part, id| match part {
                Part::History => tables.ranks.carried(&mut worker.cache, id),
                _ => tables.classes.number(worker, &mut tables.ranks, id),
            });
            ends.extend(seen.insert(short).then_some(tuple));
        }
        ends
    });
    Ok(Visit {
        suspected: own.suspected,
        ends,
        limit,
        counts: (search.progress, search.tuples.len()),
    })
}
