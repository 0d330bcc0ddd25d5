//! Runs the search in two *phases*. The `prefix` phase explores the states before the network
//! stabilises. The `stable` phase continues from those states with a stable network. The phases
//! alternate, so that a shallow liveness violation is found early.
//!
//! The phases switch at fixed state counts, so results rarely depend on the number of threads.
//! There are two exceptions. After a hash collision, the reported run may differ. If a violation
//! stops the search, the other violations found by then may differ.

use itertools::Itertools;

use super::Declined;
use super::asynchronous::prefix::Prefix;
use super::asynchronous::subsumption::TupleId;
use super::ids::network::HISTORY;
use super::ids::{Cache, Part, at, locals};
use super::plan::Plan;
use super::stable::Searches;
use super::verdicts::conclusions::Facts;
use super::verdicts::findings::{Finding, Method, Script};
use crate::properties::{End, Progress};
use crate::search::Settings;
use crate::search::monitor::Monitor;
use crate::search::synchronous::Mask;

/// One search explores the states before the network stabilises. It passes them in batches to a
/// second search, which continues from them with a stable network.
///
/// The first search passes a batch each time its count of expanded states doubles. Once the count
/// reaches `DOUBLING_MAX`, it must grow `LATER_FACTOR` times between batches, because large batches
/// get more cache hits.
const DOUBLING_MAX: usize = 1 << 14;
const LATER_FACTOR: usize = 256;
/// The number of states to process before checking again whether the search is over.
const CHUNK: usize = 1024;
/// How many more states to expand in the hope of a counterexample without stabilisation.
const EARLY_MAX: usize = 1 << 14;

const DROPS_OBLIGATION: &str = "A step makes the trigger false before the goal is true. The state must \
                                show the obligation, also after a crash.";

pub struct Searched {
    pub end: End,
    pub progress: Progress,
    pub facts: Facts,
    pub findings: Vec<Finding<Script>>,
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
    let initial = cache.model.initial().0.to_vec();
    if !plan
        .downs
        .iter()
        .all(|it| cache.model.evaluate((&initial, &[]), &it.actors, 0).0)
    {
        return Err(Declined::new(
            "the boundary depends on which actors are down",
        ));
    }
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
    phases.complete = Mask::MAX * Mask::from(matches!(end, End::Exhausted | End::Boundary(_)));
    let searched = phases.result(end);
    phases.prefix.steps.cache.group.check()?;
    settings
        .options
        .progress
        .inspect(|report| report(&searched.progress));
    Ok(searched)
}

impl Phases<'_, '_> {
    fn run(&mut self) -> Result<End, Declined> {
        let mut next_batch = 0;
        loop {
            let (expanded, is_complete) = (self.prefix.search.expanded, self.prefix.is_complete());
            self.monitor
                .enter(self.prefix.search.progress, String::new());
            if is_complete {
                self.finish_prefix()?;
            }
            if is_complete || expanded >= next_batch {
                next_batch = 1.max(
                    expanded
                        * if expanded < DOUBLING_MAX {
                            2
                        } else {
                            LATER_FACTOR
                        },
                );
                if let Some(end) = self.catch_up()? {
                    return Ok(end);
                }
            }
            if let Some(end) = self.end()? {
                return Ok(end);
            }
            if is_complete {
                self.stable.check_obsolete()?;
                let outside = self
                    .prefix
                    .first_states
                    .iter()
                    .filter(|it| it.is_none())
                    .count();
                return Ok(if outside == 0 {
                    End::Exhausted
                } else {
                    End::Boundary(outside)
                });
            }
            self.prefix
                .expand((expanded / 256).clamp(1, CHUNK).min(next_batch - expanded))?;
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
        {
            prefix.expand(1)?;
        }
        Ok(())
    }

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
        let is_early = |it: &Method| matches!(it, Method::States | Method::Steps);
        self.complete =
            super::plan::mask(self.plan.methods.iter().positions(is_early)) & !self.plan.throughout;
        self.publish();
        Ok(())
    }

    /// Runs the post-stabilisation search from each state that the pre-stabilisation search has
    /// found since the last call.
    fn catch_up(&mut self) -> Result<Option<End>, Declined> {
        let Prefix {
            search,
            steps,
            first_states,
            ..
        } = &self.prefix;
        let (mut batch, total) = (
            Vec::from_iter(self.visited..first_states.len()),
            first_states.len(),
        );
        if self.stable.is_empty() {
            self.visited = total;
            return Ok(None);
        }
        if batch.len() > CHUNK {
            // A search starts from each state in the batch. Searches that start with the same
            // durable storage soon reach the same states, so running them consecutively gives more
            // cache hits.
            let (model, mut hashes) = (&steps.cache.model, Vec::new());
            batch.sort_by_cached_key(|id| {
                let tuple = search.tuples.get(*id as TupleId);
                let disk = |it: &_| {
                    *Option::get_or_insert_with(at(&mut hashes, *it), || model.storage_hash(*it))
                };
                (
                    locals(tuple).iter().map(disk).collect_vec(),
                    model.hash(Part::History, tuple[HISTORY]),
                )
            });
        }
        for chunk in batch.chunks(CHUNK) {
            let Prefix {
                search,
                first_states,
                ..
            } = &self.prefix;
            let phase = format!(
                "after stabilisation, {}% of the tuples so far",
                100 * self.visited / total
            );
            self.monitor.enter(search.progress, phase);
            let starts = chunk
                .iter()
                .filter_map(|id| Some((first_states[*id]?, search.tuples.get(*id as TupleId))));
            self.stable
                .visit_tuples(&self.monitor, self.plan, &starts.collect_vec());
            self.visited += chunk.len();
            if let end @ Some(_) = self.end()? {
                return Ok(end);
            }
        }
        Ok(None)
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
        Ok(
            match self.stable.has_reached_limit() || self.prefix.search.is_full() {
                true => limit.or(Some(End::Memory)),
                false => limit.filter(|_| {
                    !self.prefix.is_complete() || self.visited < self.prefix.first_states.len()
                }),
            },
        )
    }

    fn publish(&mut self) {
        if let Some(publish) = self.publish {
            publish(self.result(End::Interrupted));
        }
    }

    fn finding(&mut self, index: usize) -> Finding<Script> {
        let (method, is_complete) = (self.plan.methods[index], self.complete >> index & 1 == 1);
        let is_safety = matches!(method, Method::States | Method::Steps);
        if let Some(script) = self.prefix.witness(index) {
            return Finding::Witness(script);
        }
        if is_safety && self.plan.throughout >> index & 1 == 0 {
            return if is_complete {
                Finding::Absent(None)
            } else {
                Finding::Unknown
            };
        }
        let dropped = self.prefix.obligations.dropped | self.stable.dropped();
        let is_dropped = matches!(method, Method::Liveness(own) if dropped >> own & 1 == 1);
        match (
            self.stable
                .finding(&self.monitor, (index, method), is_complete),
            &self.refusal,
        ) {
            (Finding::Absent(_), Some(why)) => Finding::Refused(why.clone()),
            (Finding::Absent(_), None) if is_dropped => {
                Finding::Refused(DROPS_OBLIGATION.to_owned())
            }
            (finding, _) => {
                finding.map(|((number, _), stable)| self.prefix.script(number, stable, is_safety))
            }
        }
    }

    fn result(&mut self, end: End) -> Searched {
        Searched {
            end,
            findings: (0..self.plan.methods.len())
                .map(|it| self.finding(it))
                .collect(),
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
