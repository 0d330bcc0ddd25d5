//! Computes the nodes and edges of the graph in which the liveness check looks for cycles. Each
//! thread needs its own `Runner`.
//!
//! A node is a *quiescent* state: no message is in flight and no disk write is pending. The start
//! nodes are the states just after stabilisation, the moment at which faults stop.

use quorate::protocol::{Permute, ProcessSet};
use quorate_checker::synchronous::{Class, Mask};

use super::deliveries::{Deliveries, DeliveryError, Limit};
use super::goals::{Goals, Seen};
use super::turns::Round;
use crate::ids::cache::Cache;
use crate::ids::evaluator::all_but_network;
use crate::ids::record_cache::RecordCache;
use crate::ids::state::{Counters, State, parts, parts_mut};
use crate::ids::{Action, Id, IdSystem, Scratch};

#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct QuiescentState {
    /// The id of the interned state.
    pub state: Id,
    pub round: Round,
    pub due: Mask,
}

/// An edge of the graph in which the liveness check looks for cycles. An edge consists of one
/// timeout or client request, followed by all the deliveries and disk flushes that it causes.
pub struct Exchange {
    pub to: QuiescentState,
    /// The liveness goals that this edge fails to meet. An *eventually always* goal fails if it is
    /// unmet in any state along the edge. Other goals fail only if they are unmet in every state.
    pub due: Mask,
    pub class: Class,
    pub is_campaign: bool,
    /// Whether reports count this edge as a timeout. A client's retry counts as a timeout, but a
    /// new request does not.
    pub is_timeout: bool,
}

pub struct Runner<'a> {
    record_cache: RecordCache<'a>,
    steps: Steps<'a>,
}

struct Steps<'a> {
    deliveries: Deliveries<'a>,
    /// The states that `Self::starts` has already seen, so that it can skip duplicates.
    started: Cache<()>,
}

pub fn class(action: Action, is_campaign: bool) -> Class {
    let (kind, process, id) = match action {
        Action::Timeout(process, timer) => (u8::from(is_campaign), process, timer),
        Action::Submit(process, request) => (2, process, request),
        _ => unreachable!("nothing else waits for quiescence"),
    };
    Class {
        kind,
        action: u64::from(process.0) << 32 | u64::from(id),
        permutes: false,
    }
}

/// Lists a crash for each process in `down` that is still running, followed by `Stabilise`, the
/// action after which faults stop. Returns `None` if a process outside `down` has already crashed.
pub fn stabilisation(system: &IdSystem<'_>, state: &[Id], down: ProcessSet) -> Option<Vec<Action>> {
    let already = system.down(state);
    let crashes = down.without(already).iter().map(|id| system.crash(id));
    (already.without(down).is_empty()).then(|| crashes.chain([Action::Stabilise]).collect())
}

/// Crashes the processes in `down`, and stabilises the system.
///
/// Returns `None` if a process outside `down` has crashed or has unflushed writes. Skipping a state
/// with unflushed writes is sound, because the search also starts from the state after the flush.
pub fn start(
    goals: &Goals<'_>,
    system: &IdSystem<'_>,
    state: &[Id],
    down: ProcessSet,
) -> Option<State> {
    let mut running = parts(state).0.iter().map(|id| system.process(*id));
    if running.any(|it| it.has_pending && !down.contains(it.id)) {
        return None;
    }
    let mut state = State::from(state);
    parts_mut(&mut state).1.fill(goals.empty_outbox);
    match &goals.placeholders {
        // A shortcut. `goals.forget` below replaces the state of each crashed process with a fixed
        // dummy state. Writing that dummy state directly is faster than executing the crash.
        Some((_, placeholders)) if system.down(&state).without(down).is_empty() => {
            (down.iter())
                .for_each(|id| parts_mut(&mut state).0[id.index()] = placeholders[id.index()]);
            Counters::update(&mut state, |it| (it.stable, it.cut) = (true, 0));
        }
        _ => {
            for action in stabilisation(system, &state, down)? {
                state = system.after(&state, action, &mut Scratch::default())?;
            }
        }
    }
    goals.forget(system, &mut state);
    Some(state)
}

impl<'a> Runner<'a> {
    /// `is_symmetric` turns on symmetry reduction. Processes normally take turns to start elections
    /// in id order, but that order is not symmetric. With the reduction, the runner therefore
    /// tracks only which processes have had their turn (see [`Round`]).
    pub fn new(goals: Goals<'a>, is_symmetric: bool) -> Self {
        let steps = Steps {
            deliveries: Deliveries::new(goals, is_symmetric),
            started: Cache::default(),
        };
        let record_cache = RecordCache::new();
        Self {
            record_cache,
            steps,
        }
    }

    pub fn seen(&self) -> Seen {
        self.steps.deliveries.seen
    }

    fn with_system<T>(&mut self, work: impl FnOnce(&mut Steps<'a>, &IdSystem<'_>) -> T) -> T {
        let system = self.steps.deliveries.goals.subject.system();
        self.record_cache.update(system.tables);
        let record_cache = &self.record_cache;
        work(
            &mut self.steps,
            &IdSystem {
                record_cache,
                ..system
            },
        )
    }

    /// Returns the states in which the liveness search starts if faults stop in the state `tuple`.
    /// Tries each set of crashed processes that the protocol should tolerate. May omit states that
    /// an earlier call has returned.
    pub fn starts(&mut self, tuple: &[Id]) -> Vec<QuiescentState> {
        self.with_system(|steps, system| steps.starts(system, tuple))
    }

    pub fn exchanges(
        &mut self,
        from: QuiescentState,
        limit: Limit<'_>,
    ) -> Result<Vec<Exchange>, DeliveryError> {
        self.with_system(|steps, system| steps.exchanges(system, from, limit))
    }

    /// The invariants that were violated for the first time since the last call.
    pub fn take_violated(&mut self) -> Vec<usize> {
        std::mem::take(&mut self.steps.deliveries.violated)
    }
}

impl Steps<'_> {
    fn starts(&mut self, system: &IdSystem<'_>, tuple: &[Id]) -> Vec<QuiescentState> {
        let mut tuple = State::from(tuple);
        self.deliveries.goals.forget(system, &mut tuple);
        let mut quiescent_states = Vec::new();
        if !self.is_new(system, &tuple) {
            return quiescent_states;
        }
        let symmetry = (system.tables.symmetry.as_ref()).filter(|_| !self.deliveries.is_symmetric);
        let mut permuted = tuple.clone();
        for at in 0..symmetry.map_or(1, |it| it.permutations.len()) {
            if at > 0 {
                system.permute(&tuple, at, &mut permuted);
            }
            for &down in system.tables.settles.iter().flat_map(|it| &it.tolerated) {
                let state = start(&self.deliveries.goals, system, &permuted, down);
                if let Some(state) = state.filter(|it| self.is_new(system, it)) {
                    quiescent_states.push(self.intern(system, &state, Round::default()).0);
                }
            }
        }
        quiescent_states
    }

    fn is_new(&mut self, system: &IdSystem<'_>, state: &[Id]) -> bool {
        let mut is_new = false;
        (self.started).recall(all_but_network(system, state), || is_new = true);
        is_new
    }

    /// Interns `state`. The returned flag is true if symmetry reduction renamed the processes.
    fn intern(
        &mut self,
        system: &IdSystem<'_>,
        state: &[Id],
        mut round: Round,
    ) -> (QuiescentState, bool) {
        let (mut state, mut at) = (State::from(state), 0);
        if self.deliveries.is_symmetric {
            let permutations = &system.symmetry().permutations;
            let smallest = system.smallest_permutations(&state).into_iter();
            let forms = smallest.map(|at| (round.permuted(&permutations[at].0), at));
            (round, at) = forms.min().expect("a group has a permutation");
            if at != 0 {
                system.permute(&state.clone(), at, &mut state);
            }
        }
        let marks = self.deliveries.marks(system, &state);
        self.deliveries.seen.step(marks, marks);
        let quiescent = QuiescentState {
            state: system.tables.intern_list(&state),
            round,
            due: self.deliveries.due(marks),
        };
        (quiescent, at != 0)
    }

    fn exchanges(
        &mut self,
        system: &IdSystem<'_>,
        from: QuiescentState,
        limit: Limit<'_>,
    ) -> Result<Vec<Exchange>, DeliveryError> {
        let (tables, mut exchanges) = (system.tables, Vec::new());
        let (state, mut actions) = (tables.list(from.state), Vec::new());
        let marks = self.deliveries.marks(system, state);
        self.deliveries.check(state, None);
        system.actions(state, &mut self.deliveries.scratch, &mut actions);
        let campaigner = |action: &Action| match *action {
            Action::Timeout(id, timer) if system.is_campaign(state, id, timer) => Some(id),
            _ => None,
        };
        let able = actions.iter().filter_map(campaigner).collect();
        for action in actions {
            let campaigner = campaigner(&action);
            let mut class = class(action, campaigner.is_some());
            let mut rounds = vec![from.round];
            let Some(mut next) = system.after(state, action, &mut self.deliveries.scratch) else {
                continue;
            };
            if let Some(id) = campaigner.filter(|_| self.deliveries.is_symmetric) {
                // `Round::after` makes the processes take turns to start elections, so no process
                // is starved. Fairness can therefore treat all election timeouts as one action.
                (class.action, rounds) = (
                    0,
                    from.round.after(id, able, tables.process_ids().collect()),
                );
                Counters::update(&mut next, |it| it.campaigned = None);
            }
            if rounds.is_empty() {
                continue;
            }
            let ends = self.deliveries.ends((system, limit), marks, action, &next);
            for (end, due) in &ends? {
                for &round in &rounds {
                    let (to, permutes) = self.intern(system, end, round);
                    exchanges.push(Exchange {
                        to,
                        due: self.deliveries.goals.joined(from.due, *due),
                        class: Class { permutes, ..class },
                        is_campaign: campaigner.is_some(),
                        is_timeout: !system.is_new_work(state, action),
                    });
                }
            }
        }
        match self.deliveries.has_seen_asymmetry {
            true => Err(DeliveryError::Asymmetric),
            false => Ok(exchanges),
        }
    }
}
