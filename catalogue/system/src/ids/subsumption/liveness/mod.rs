//! Checks liveness under [partial synchrony](crate::ids::settling).
//!
//! The system may stabilise in any state that the safety search stored. From there, it moves
//! between quiescent states, in which no message is in flight. Each move, called an *exchange*, is
//! a timeout or a request, followed by all the deliveries and disk flushes that it causes.
//!
//! | module | job |
//! | --- | --- |
//! | `goals` | evaluates the properties |
//! | `runner`, `deliveries`, `turns` | find start states, and exchanges between quiescent states |
//! | `graph` | collects the states and exchanges, on all threads, for [`SynchronousSearch`] |
//! | `conditions` | checks the steps between stabilisation and the first timeout |
//! | `replay` | turns a finding into a run |
//!
//! The liveness search also evaluates [`Invariants`] in the states that it visits.
//!
//! The soundness checks of the state-space reductions must run before the liveness search. Those
//! checks inspect the steps in the transition cache, and the liveness search adds more steps to it.
//!
//! If all goals read only the running processes, the search can ignore the application and the
//! crashed processes. An exchange then depends only on the processes that take part in it.
//!
//! The search begins with symmetry reduction, if possible. The reduced graph over-approximates the
//! runs of the system, so a violation in it may be spurious. The search therefore turns symmetry
//! off once it finds a violation, an asymmetry, or a run that seems endless.

use std::collections::BTreeMap;

use itertools::Itertools;
use quorate::protocol::Permute;
use quorate_checker::End;
use quorate_checker::stepper::Monitor;
use quorate_checker::subsumption::{Antichains, Number};
use quorate_checker::synchronous::{Mask, Node, SynchronousSearch, Trace, Wait, each};

use super::admission::Declined;
use super::parallel::map_chunks;
use super::probe::guarded;
use crate::environment::Campaigns;
use crate::ids::invariants::Invariants;
use crate::ids::model::{IdRun, Reduction, Subject};

mod conditions;
mod deliveries;
mod goals;
mod graph;
mod replay;
mod runner;
mod turns;

use deliveries::{DeliveryError, Endless};
use goals::{Goals, Seen};
use graph::{Graph, TIMEOUTS_MAX, Unfinished};
use replay::Replay;
use runner::Runner;

const BATCH_MAX: Number = 1 << 14;
const CHUNK: usize = 64;
/// A run may seem to go on forever without repeating a state. The report then shows only a prefix:
/// `SHOWN.0` timeouts if timers keep firing, or `SHOWN.1` deliveries if messages keep arriving.
const SHOWN: (usize, usize) = (12, 40);

const UNREPEATED: &str =
    "After stabilisation, deliveries go on without a timeout or a repeated state.";
const UNFAIR: &str = "After stabilisation, some deliveries can repeat while another message is delayed. \
    A search from tuples needs deliveries that end in every order.";

/// The result for one liveness property.
///
/// The checker builds each counterexample (`IdRun`) by replaying the search's steps on the model.
/// The counterexample is `None` if it could not be replayed, for example because the search
/// over-approximated the reachable states.
#[derive(Clone)]
pub enum Finding {
    /// The property holds. `wait` is the worst-case number of timeouts until the liveness goal is
    /// reached. It is `None` if the goal is already true whenever the property requires it.
    Holds {
        wait: Option<Wait>,
        is_vacuous: bool,
    },
    Violated(Option<IdRun>),
    /// A fair run in which messages trigger further messages forever after stabilisation, so the
    /// network never becomes empty.
    Endless(IdRun),
    /// The property is undecided, because a precondition of the search does not hold. The string
    /// gives the reason. The run, if there is one, illustrates the problem.
    Refused(String, Option<IdRun>),
}

pub struct Liveness<'a> {
    goals: Goals<'a>,
    is_symmetric: bool,
    /// Whether to replay counterexamples. Must be false if the safety search over-approximates,
    /// because a counterexample might then start from an unreachable state.
    replays: bool,
    timeouts_max: u16,
    runners: Vec<Runner<'a>>,
    graph: Graph,
    search: SynchronousSearch,
    /// The first stored state from which liveness has not been checked yet.
    next: Number,
    /// The worst-case number of timeouts until each liveness goal holds. The numbers are copied out
    /// of `search`, because turning off symmetry reduction resets `search`.
    waits: Vec<Option<Wait>>,
    seen: Seen,
    /// The result for each liveness property in `goals.properties`, or `None` if it has none yet.
    findings: Vec<Option<Finding>>,
    /// The invariants that are violated after faults end. Maps each invariant's property index to a
    /// counterexample, or to `None` if the counterexample could not be replayed on the model.
    pub violations: BTreeMap<usize, Option<IdRun>>,
    /// The property indexes of the invariants that this liveness search has also checked. Empty
    /// unless the search ran to completion.
    pub evaluated: Vec<usize>,
}

/// Whether the liveness search can use the model's symmetry reduction. There are two conditions:
///
/// 1. The processes take turns to start elections.
/// 2. The sets of processes that may stay down (`tolerated`) are symmetric. For example, if A and B
///    are interchangeable and A may stay down, then B may stay down instead.
fn is_symmetric(subject: &dyn Subject) -> bool {
    let tables = subject.system().tables;
    let both = tables.symmetry.as_ref().zip(tables.settles.as_ref());
    subject.reduction() == Reduction::Orbits
        && tables.environment.campaigns == Campaigns::InTurn
        && both.is_some_and(|(symmetry, settles)| {
            let mut pairs = (symmetry.permutations.iter()).cartesian_product(&settles.tolerated);
            pairs.all(|((to, _), down)| settles.tolerated.contains(&down.permuted(to)))
        })
}

impl<'a> Liveness<'a> {
    /// Returns `None` if there is no liveness property among the model's first `count` properties.
    pub fn new(
        subject: &'a dyn Subject,
        count: usize,
        (threads, settings): (usize, &quorate_checker::Settings<'_>),
        replays: bool,
    ) -> Result<Option<Self>, Declined> {
        let goals = guarded(|| Goals::new(subject, count))??;
        let is_symmetric = is_symmetric(subject);
        Ok((!goals.properties.is_empty()).then(|| Self {
            is_symmetric,
            replays,
            timeouts_max: settings.scaled_by_memory(TIMEOUTS_MAX).min(u16::MAX.into()) as u16 - 1,
            runners: (0..threads)
                .map(|_| Runner::new(goals.clone(), is_symmetric))
                .collect(),
            graph: Graph::default(),
            search: SynchronousSearch::new(goals.count(), !goals.eventually_always),
            next: 0,
            waits: vec![None; goals.count()],
            seen: Seen::default(),
            findings: vec![None; goals.properties.len()],
            violations: BTreeMap::new(),
            evaluated: Vec::new(),
            goals,
        }))
    }

    pub fn findings(&self) -> impl Iterator<Item = (usize, &Finding)> {
        let all = self.goals.properties.iter().zip(&self.findings);
        all.filter_map(|((index, _), finding)| Some((*index, finding.as_ref()?)))
    }

    /// Returns `(property index, is_bug)` for each property that has a result so far, liveness
    /// properties first. `is_bug` is true if a counterexample has been replayed on the model.
    pub fn found(&self) -> impl Iterator<Item = (usize, bool)> {
        let is_bug = |it: &Finding| matches!(it, Finding::Violated(Some(_)) | Finding::Endless(_));
        let findings = self.findings().map(move |(index, it)| (index, is_bug(it)));
        findings.chain((self.violations.iter()).map(|(index, run)| (*index, run.is_some())))
    }

    /// The indexes of the liveness properties that appear violated, including those whose
    /// counterexample could not be replayed on the model.
    pub fn suspects(&self) -> impl Iterator<Item = usize> {
        self.findings()
            .filter(|it| matches!(it.1, Finding::Violated(_)))
            .map(|it| it.0)
    }

    /// The number of states in the search graph, which stores only states with no message in
    /// flight.
    pub fn states(&self) -> usize {
        self.graph.states()
    }

    /// True if the search may skip some interleavings of deliveries, and so miss some pairs of
    /// process states that occur along the way. An invariant on two processes is then fully checked
    /// only in states with no message in flight.
    pub fn skips_pairs(&self) -> bool {
        self.goals.placeholders.is_some()
    }

    /// Checks liveness from each state that the safety search has added to `kept` since the last
    /// call.
    ///
    /// Stops early and returns `Some` if a resource limit is reached, or if `is_enough` returns
    /// true. `is_enough` receives each result so far, as `(property index, is a confirmed bug)`.
    ///
    /// Also records violations of invariants, except for invariants that already have a
    /// counterexample in `witnesses`.
    pub fn advance(
        &mut self,
        kept: &Antichains,
        witnesses: &[Option<Number>],
        monitor: &Monitor<'_>,
        limit: &(dyn Fn(usize, usize) -> Option<End> + Sync),
        is_enough: &dyn Fn((usize, bool)) -> bool,
    ) -> Result<Option<End>, Declined> {
        while self.next < kept.next_number() && self.findings.iter().any(Option::is_none) {
            // Small batches come first, so that an early violation costs little.
            let end = (self.next + self.next.clamp(1, BATCH_MAX)).min(kept.next_number());
            let numbers = (self.next..end)
                .filter(|it| kept.is_maximal(*it))
                .collect_vec();
            let starts = map_chunks(&mut self.runners, (&numbers, CHUNK), |runner, numbers| {
                let of = |number: &Number| (*number, runner.starts(kept.state(*number).0));
                numbers
                    .iter()
                    .take_while(|_| !monitor.is_cancelled())
                    .map(of)
                    .collect_vec()
            })?;
            if let Some(end) = monitor.cancellation() {
                return Ok(Some(end));
            }
            let mut origins = Vec::new();
            for (number, quiescent_states) in starts.into_iter().flatten() {
                origins.extend(
                    quiescent_states
                        .into_iter()
                        .map(|it| (self.graph.node(it, None), number)),
                );
            }
            let unfinished = match self.graph.complete(
                &self.goals,
                &mut self.runners,
                self.timeouts_max,
                monitor,
                limit,
            )? {
                Some(Unfinished::Limit(end)) => return Ok(Some(end)),
                None => origins.iter().find_map(|(start, _)| {
                    let (_, trace) = self.search.visit(*start, &mut self.graph).err()?;
                    Some(Unfinished::Grows(*trace.states.last()?))
                }),
                unfinished => unfinished,
            };
            (self.graph.violations).retain(|index, _| {
                witnesses[*index].is_none() && !self.violations.contains_key(index)
            });
            let is_violated = !self.graph.violations.is_empty()
                || (self.search.found.properties.iter()).any(|it| it.violation.is_some());
            if self.is_symmetric && (is_violated || unfinished.is_some()) {
                self.drop_symmetry();
                continue;
            }
            guarded(|| self.note_findings(kept, &origins, unfinished, monitor))?;
            self.next = end;
            if self.found().any(is_enough) {
                return Ok(Some(End::Found));
            }
        }
        Ok(None)
    }

    fn drop_symmetry(&mut self) {
        self.collect();
        self.is_symmetric = false;
        (self.runners).fill_with(|| Runner::new(self.goals.clone(), false));
        self.graph = Graph::default();
        self.search = SynchronousSearch::new(self.goals.count(), !self.goals.eventually_always);
    }

    fn collect(&mut self) {
        self.runners.iter().for_each(|it| self.seen.add(it.seen()));
        for (wait, found) in self.waits.iter_mut().zip(&self.search.found.properties) {
            *wait = Wait::longer(*wait, found.wait);
        }
    }

    fn note_findings(
        &mut self,
        kept: &Antichains,
        origins: &[(Node, Number)],
        unfinished: Option<Unfinished>,
        monitor: &Monitor<'_>,
    ) {
        let Self { goals, graph, .. } = &*self;
        let follow = |trace: &Trace, bit: Mask| {
            let start = trace.states[0];
            let (_, number) = origins.iter().find(|it| self.replays && it.0 == start)?;
            let target = goals.subject.system().tables.list(graph.state(start)?);
            let mut replay = Replay::to_start(goals, kept, *number, target, monitor.settings)?;
            let cycle = replay.follow(graph, trace, bit)?;
            Some((replay, cycle))
        };
        let to = |node: Node, exchanges: usize| {
            let trace = Trace {
                states: graph
                    .way_to(node)
                    .into_iter()
                    .take(exchanges.saturating_add(1))
                    .collect(),
                cycle: None,
                classes: Vec::new(),
            };
            follow(&trace, 0).map(|(replay, _)| replay)
        };
        let violations = graph.violations.iter().map(|(&index, &node)| {
            let run = to(node, usize::MAX).and_then(|mut replay| {
                replay.violate(index)?;
                Some(replay.into_run(None))
            });
            (index, run)
        });
        let violations = violations.collect_vec();
        let common = unfinished.map(|unfinished| match unfinished {
            Unfinished::At(node, DeliveryError::Endless(Endless { actions, cycle })) => {
                let after = |count: usize| {
                    let mut replay = to(node, usize::MAX)?;
                    (actions.iter().take(count)).for_each(|action| _ = replay.take(*action));
                    Some(replay)
                };
                let fair = cycle.and_then(|at| {
                    let mut replay = after(at)?;
                    let begins = replay.repeat_fairly(&actions[at..])?;
                    Some(Finding::Endless(replay.into_run(Some(begins))))
                });
                fair.unwrap_or_else(|| {
                    let why = cycle.map_or(UNREPEATED, |_| UNFAIR).to_owned();
                    Finding::Refused(why, after(SHOWN.1).map(|replay| replay.into_run(None)))
                })
            }
            Unfinished::Grows(node) => Finding::Refused(
                format!("After stabilisation, a run has {} timeouts without a repeated state: a term or a counter may grow forever. A higher --memory follows it further.", self.timeouts_max + 1),
                to(node, SHOWN.0).map(|replay| replay.into_run(None)),
            ),
            Unfinished::At(_, DeliveryError::Asymmetric | DeliveryError::Limit(_))
            | Unfinished::Limit(_) => {
                unreachable!("the caller has handled these")
            }
        });
        let new = (goals.properties.iter().zip(&self.findings)).map(|((_, bits), known)| {
            let found = &self.search.found.properties;
            let violated = || {
                let (bit, trace) =
                    each(*bits).find_map(|bit| Some((bit, found[bit].violation.as_ref()?)))?;
                let run = follow(trace, 1 << bit).map(|(replay, cycle)| replay.into_run(cycle));
                Some(Finding::Violated(run))
            };
            known.clone().or_else(violated).or_else(|| common.clone())
        });
        self.findings = new.collect();
        self.violations.extend(violations);
    }

    /// Concludes that each undecided liveness property holds, unless a soundness condition fails.
    /// Call this only after liveness has been checked from all stored states. Pass the result of
    /// `endless_deliveries` as `endless`.
    pub fn conclude(&mut self, kept: &Antichains, endless: Option<String>) -> Result<(), Declined> {
        self.collect();
        let goals = &self.goals;
        // `advance` stops early once every liveness property has a result. If some property has no
        // result yet, `advance` ran to the end, so it has checked the invariants in all states.
        if self.findings.iter().any(Option::is_none) {
            self.evaluated = Invariants::new(goals.subject, goals.checked).open().into();
        }
        let mut open = (goals.properties.iter().zip(&self.findings)).filter(|it| it.1.is_none());
        if open.any(|((_, bits), _)| bits & goals.with_trigger != 0) {
            self.seen
                .add(guarded(|| conditions::obligations(goals, kept))?);
        }
        for ((_, bits), finding) in goals.properties.iter().zip(&mut self.findings) {
            finding.get_or_insert_with(|| match &endless {
                Some(why) => Finding::Refused(why.clone(), None),
                None if self.seen.dropped & bits != 0 => Finding::Refused(
                    "A step makes the trigger false before the goal is reached. A search from tuples needs a trigger that stays true until then.".to_owned(),
                    None,
                ),
                None => Finding::Holds {
                    wait: each(*bits).map(|bit| self.waits[bit]).fold(None, Wait::longer),
                    is_vacuous: (self.seen.due | !goals.with_trigger) & bits == 0,
                },
            });
        }
        Ok(())
    }

    /// Gives up on every undecided property, for the reason `why`.
    pub fn refuse_open(&mut self, why: &str) {
        for finding in &mut self.findings {
            finding.get_or_insert_with(|| Finding::Refused(why.to_owned(), None));
        }
    }

    /// Returns an explanation if messages could trigger further messages forever after
    /// stabilisation. This method looks for such a cycle among the cached steps. False alarms are
    /// possible, because the cache may also hold steps from another search.
    pub fn endless_deliveries(&self, kept: &Antichains) -> Option<String> {
        let subject = self.goals.subject;
        let step = subject.sentence(conditions::endless_step(&subject.system(), kept)?);
        Some(format!(
            "Deliveries may never end, because this step can cause itself: {step}."
        ))
    }
}
