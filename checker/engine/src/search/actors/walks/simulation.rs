//! Takes many walks on all threads. Unless a limit stops them, the result does not depend on the
//! number of threads, because the walks are summed up in the order of their seeds.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use fastrand::Rng;
use itertools::Itertools;

use super::faults::Faults;
use super::replay::{NOT_REPLAYED, replay};
use super::shrink::{shrink, shrink_panic};
use super::stable_phase::{Ending, Fate, Step, is_timeout, patience};
use super::walk::{Caught, Ground, Shown, Walk};
use crate::properties::{
    Answer, End, Exploration, Memory, Panic, Parts, Progress, Property, Run, Verdict,
};
use crate::search::actors::erased::{Scopes, Synchrony};
use crate::search::actors::verdicts::conclusions::{Conclusions, Facts, Measured, Reduced};
use crate::search::actors::verdicts::walked::Walked;
use crate::search::cardinality::HyperLogLog;
use crate::search::distinct::lock;
use crate::search::monitor::Monitor;
use crate::search::panics::{self, panic_message};
use crate::search::simulate::{on_all_threads, reached_without_run};
use crate::search::{Settings, Walks};

/// A walk of at most this many steps is cheap enough to take again. This affects only speed.
const REPEATED_MAX: usize = 256;
/// A walk that gives up is slow, so the simulation ends after this many. The verdict names them.
const GIVEN_UP_MAX: u64 = 8;

/// What one walk has done.
#[derive(Default)]
struct Trace {
    seed: u64,
    steps: Vec<Step>,
    /// The number of steps other than drops.
    work: usize,
    ending_seed: u64,
    shown: Vec<Shown>,
    fates: Vec<(&'static str, Fate)>,
    is_cut_short: bool,
    /// The values of `Scopes::counters` when the faults ended.
    counts: Vec<u64>,
    hashes: Vec<u64>,
    panic: Option<Caught>,
}

/// The shortest example or counterexample of a property.
struct Evidence {
    steps: Vec<Step>,
    ending_seed: u64,
}

/// The sum of the first `count` walks.
struct Total {
    count: u64,
    /// Later walks, which wait for an earlier one to end.
    early: BTreeMap<u64, Trace>,
    progress: Progress,
    states: HyperLogLog,
    evidence: BTreeMap<usize, Evidence>,
    walked: Walked,
    panic: Option<Caught>,
}

struct Simulation<'a> {
    ground: &'a Ground<'a>,
    settings: &'a Settings<'a>,
    /// The properties whose example or counterexample ends the simulation.
    decisive: Vec<usize>,
    /// The number of the next walk.
    next: AtomicU64,
    /// No walk from this number on counts.
    end: AtomicU64,
    total: Mutex<Total>,
}

/// Takes random walks until one shows `options.stop_at`, or else an unexpected violation.
/// `is_phased` says whether the user's model has partial synchrony.
pub fn walk_actors(
    (model, properties, _): Parts<'_, Synchrony>,
    scopes: &Scopes,
    is_phased: bool,
    walks: Walks,
    settings: &Settings<'_>,
) -> Reduced<Synchrony> {
    let is_selected = |name: &str| properties.iter().any(|property| property.name == name);
    let ground = Ground {
        model,
        properties,
        scopes,
        goals: model
            .liveness
            .iter()
            .positions(|goal| is_selected(goal.name))
            .collect(),
        names_last_delivery: !is_phased,
        steps_max: walks.steps,
        monitor: &Monitor::start(settings),
    };
    let is_decisive = |property: &Property<Synchrony>| match settings.stop_at {
        Some(name) => name == property.name,
        None => property.expected && !property.condition.witness_is_example(),
    };
    let mut walked = Walked {
        patience: patience(walks.steps),
        ..Walked::default()
    };
    for goal in &ground.goals {
        walked.goals.entry(model.liveness[*goal].name).or_default();
    }
    let simulation = Simulation {
        ground: &ground,
        settings,
        decisive: properties.iter().positions(is_decisive).collect(),
        next: AtomicU64::new(0),
        end: AtomicU64::new(walks.count),
        total: Mutex::new(Total {
            count: 0,
            early: BTreeMap::new(),
            progress: Progress {
                depth: 1,
                ..Progress::default()
            },
            states: HyperLogLog::new(),
            evidence: BTreeMap::new(),
            walked,
            panic: None,
        }),
    };
    let limit = on_all_threads(settings, &|_| simulation.work());
    simulation.result(limit)
}

impl Simulation<'_> {
    /// Returns the limit that has stopped this thread, if any.
    fn work(&self) -> Option<End> {
        panics::watch();
        loop {
            let number = self.next.fetch_add(1, Ordering::Relaxed);
            if number >= self.end.load(Ordering::Relaxed) {
                return None;
            }
            let trace = self.walk(self.settings.first_seed.wrapping_add(number));
            let is_decided = trace
                .shown
                .iter()
                .any(|shown| self.decisive.contains(&shown.property));
            if is_decided || trace.panic.is_some() {
                self.end.fetch_min(number + 1, Ordering::Relaxed);
            }
            self.add(number, trace);
            if let Some(limit) = self.ground.monitor.limit(0, 0) {
                return Some(limit);
            }
        }
    }

    fn walk(&self, seed: u64) -> Trace {
        let mut random = Rng::with_seed(seed);
        let mut trace = Trace {
            seed,
            ending_seed: random.u64(..),
            ..Trace::default()
        };
        let mut begun: Option<Walk<'_>> = None;
        let mut ending: Option<Ending<'_>> = None;
        let ended = catch_unwind(AssertUnwindSafe(|| {
            begun = Walk::new(self.ground, &self.decisive);
            let Some(walk) = &mut begun else { return };
            walk.observe();
            self.add_faults(walk, &mut trace, random);
            ending = walk.prepare_ending(Rng::with_seed(trace.ending_seed));
            if let Some(ending) = &mut ending {
                trace.fates = walk.finish(ending);
                trace.work += ending.steps.len();
                trace.is_cut_short = ending.is_cut_short();
            }
        }));

        let has_begun = begun.is_some();
        let mut trying = None;
        if let Some(mut walk) = begun {
            trying = walk.trying(ending.as_ref());
            trace.shown = std::mem::take(&mut walk.shown);
            trace.steps = walk.into_steps(ending);
        }
        trace.panic = ended.err().map(|panic| Caught {
            message: panic_message(&*panic),
            steps: has_begun.then(|| trace.steps.clone()),
            trying,
            ending_seed: trace.ending_seed,
        });
        trace
    }

    fn add_faults(&self, walk: &mut Walk<'_>, trace: &mut Trace, mut random: Rng) {
        let Ground {
            model,
            scopes,
            properties,
            ..
        } = self.ground;
        let mut length = self.ground.steps_max;
        if model.stabilises && random.u32(..4) == 0 {
            length = Faults::any_length(&mut random, length);
        }
        let reads_network = !scopes.hide_network(properties, false);
        let start = walk.clone();
        let mut faults = Faults::new(&walk.position, random.clone(), length, reads_network);
        walk.suffer(&mut faults);
        // A small model runs out of new states long before `length`, usually at its goals.
        // Half of those walks begin again, and stabilise on the way.
        let has_run_out = faults.steps < length.min(REPEATED_MAX);
        if model.stabilises && has_run_out && walk.may_go_on() && random.bool() {
            length = Faults::any_length(&mut random, faults.steps);
            *walk = start;
            faults = Faults::new(&walk.position, random, length, reads_network);
            walk.suffer(&mut faults);
        }
        trace.work = faults.steps;
        trace.hashes = faults.seen.into_iter().collect();
        let history = walk.position.state.actors.history.as_any();
        trace.counts = scopes
            .counters
            .iter()
            .map(|(_, count)| count(history))
            .collect();
    }

    fn add(&self, number: u64, trace: Trace) {
        let total = &mut *lock(&self.total);
        total.early.insert(number, trace);
        while total.count < self.end.load(Ordering::Relaxed)
            && let Some(trace) = total.early.remove(&total.count)
        {
            total.add(self.ground, trace);
            if total.walked.given_up == GIVEN_UP_MAX {
                self.end.fetch_min(total.count, Ordering::Relaxed);
            }
        }
        // An estimate costs as much as a short walk.
        if total.count.is_power_of_two() || total.count.is_multiple_of(64) {
            total.progress.unique = total.states.count();
        }
        self.ground.monitor.enter(total.progress, String::new());
    }

    fn result(&self, limit: Option<End>) -> Reduced<Synchrony> {
        let Ground {
            model,
            properties,
            monitor,
            ..
        } = self.ground;
        let total = &mut *lock(&self.total);
        total.progress.unique = total.states.count();
        total.progress.elapsed = monitor.elapsed();
        let mut facts = Facts {
            walks: Some(total.count),
            walked: Some(std::mem::take(&mut total.walked)),
            ..Facts::default()
        };
        let mut verdicts = Vec::new();
        for (index, property) in properties.iter().enumerate() {
            let mut run = None;
            if let Some(mut evidence) = total.evidence.remove(&index) {
                if monitor.is_cancelled()
                    && let Some(verdict) = reached_without_run(property)
                {
                    verdicts.push(verdict);
                    continue;
                }
                if !property.condition.witness_is_example() {
                    self.settings.announce(property.name, property.expected);
                    let phase = format!("shrinking a counterexample to {:?}", property.name);
                    monitor.enter(total.progress, phase);
                    evidence.steps =
                        shrink(self.ground, index, &evidence.steps, evidence.ending_seed);
                }
                run = Some(self.confirmed(property, &evidence.steps, &mut facts));
            }
            verdicts.push(Verdict::new(property.clone(), run, false));
        }
        let facts = self.apply_refusal(facts, &mut verdicts);
        let panic = total.panic.take().map(|caught| {
            panics::raise_if_own(&caught.message);
            self.settings.announce("no panic", true);
            monitor.enter(total.progress, "shrinking the run to a panic".to_owned());
            let caught = shrink_panic(self.ground, caught);
            Panic {
                message: caught.message,
                run: caught.steps.map(|steps| replay(model, &steps)),
                action: caught.trying,
            }
        });
        let is_found = self.settings.stop_at.is_some()
            && self
                .decisive
                .iter()
                .any(|index| verdicts[*index].answer != Answer::Undecided);
        let end = if panic.is_some() {
            End::Panicked
        } else if is_found {
            End::Found
        } else {
            limit.unwrap_or(End::Walks(total.count))
        };
        let exploration = Exploration {
            progress: total.progress,
            end,
            verdicts,
            steps: 0,
            classes: 0,
            memory: Memory::default(),
            fingerprint_bits: u64::BITS,
            panic,
        };
        Reduced { exploration, facts }
    }

    /// Discards what depends on time if the model cannot represent a timer's duration.
    fn apply_refusal(&self, facts: Facts, verdicts: &mut [Verdict<Synchrony>]) -> Facts {
        let mut conclusions = Conclusions {
            parts: (self.ground.model, self.ground.properties, &[]),
            facts,
        };
        conclusions.apply_refusal(verdicts);
        let mut facts = conclusions.facts;
        if let Some(walked) = &mut facts.walked {
            for refused in &facts.refused {
                walked.goals.remove(refused.name);
                walked.shown.remove(refused.name);
            }
        }
        facts
    }

    /// Replays `steps`, and confirms a violation of liveness. The caller confirms other properties
    /// in the user's own model.
    fn confirmed(
        &self,
        property: &Property<Synchrony>,
        steps: &[Step],
        facts: &mut Facts,
    ) -> Run<Synchrony> {
        let (model, name) = (self.ground.model, property.name);
        let mut run = replay(model, steps);
        let Some((index, goal)) = model
            .liveness
            .iter()
            .find_position(|goal| goal.name == name)
        else {
            return run;
        };
        if let Some(deadline) = goal.deadline
            && model.is_overdue(run.last(), name)
        {
            let time = model.waited(run.last(), name);
            let has_trigger = goal.trigger.is_some();
            facts.late.push((
                Measured {
                    name,
                    has_trigger,
                    time,
                },
                deadline,
            ));
        } else {
            assert!(model.is_waiting(run.last(), index), "{NOT_REPLAYED}");
            run.cycle = Some(cycle_start(&run));
        }
        run
    }
}

/// The number of steps before the cycle that `run` has just closed. A dead end is an empty cycle.
fn cycle_start(run: &Run<Synchrony>) -> usize {
    let steps = &run.steps;
    let last_timeout = steps.iter().rposition(|(step, _)| is_timeout(step));
    let before = &steps[..last_timeout.unwrap_or(0)];
    let equal = before.iter().rposition(|(_, state)| state == run.last());
    equal.map_or(steps.len(), |index| index + 1)
}

impl Total {
    fn add(&mut self, ground: &Ground<'_>, trace: Trace) {
        self.count += 1;
        self.progress.generated += trace.work;
        self.progress.depth = self.progress.depth.max(trace.work + 1);
        for hash in trace.hashes {
            self.states.add(hash);
        }
        for Shown { property, length } in trace.shown {
            *self
                .walked
                .shown
                .entry(ground.properties[property].name)
                .or_default() += 1;
            if self
                .evidence
                .get(&property)
                .is_none_or(|known| length < known.steps.len())
            {
                let evidence = Evidence {
                    steps: trace.steps[..length].to_vec(),
                    ending_seed: trace.ending_seed,
                };
                self.evidence.insert(property, evidence);
            }
        }
        for ((name, _), count) in ground.scopes.counters.iter().zip(trace.counts) {
            *self.walked.counts.entry(name).or_default() += count;
        }
        self.walked.cut_short += u64::from(trace.is_cut_short);
        if trace.fates.iter().any(|(_, fate)| *fate == Fate::GivenUp) {
            self.walked.given_up += 1;
            self.walked.first_given_up.get_or_insert(trace.seed);
        }
        for (name, fate) in trace.fates {
            let goal = self.walked.goals.entry(name).or_default();
            if let Fate::Reached {
                wait,
                held,
                was_false,
            } = fate
            {
                goal.was_false |= was_false;
                goal.reached += 1;
                goal.shortest_hold = goal.shortest_hold.into_iter().chain(held).min();
                goal.longest_wait = goal.longest_wait.max(wait);
            } else {
                goal.unreached += 1;
            }
        }
        self.panic = self.panic.take().or(trace.panic);
    }
}
