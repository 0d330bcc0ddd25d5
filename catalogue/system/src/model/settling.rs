//! Adds partial synchrony to a system with an unreliable network: see [`settle`].

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use quorate_checker::short::sort_short;
use quorate_checker::{Claimed, Condition, Fairness, OnState, OnStep, Property, Strength};

use super::{Application, NewWork, System, SystemState};
use crate::environment::{Disk, Environment, NetworkKind, Timers};
use crate::ids::scope::{Purpose, Reads, declared, scope_of, scoped};
use crate::ids::tables::PartialSynchrony;
use crate::processes::Action;

/// The behaviour allowed after a system has stabilised: see [`settle`]. By default, every process
/// recovers, and no request is made or retried.
#[derive_where(Clone, Debug)]
#[must_use]
pub struct Settling<P: Protocol> {
    tolerated: Vec<ProcessSet>,
    is_retried: Option<fn(&P::Request) -> bool>,
    new_work: Option<NewWork<P>>,
    prefers_merging: bool,
}

impl<P: Protocol> Default for Settling<P> {
    fn default() -> Self {
        Self {
            tolerated: vec![ProcessSet::default()],
            is_retried: None,
            new_work: None,
            prefers_merging: false,
        }
    }
}

impl<P: Protocol> Settling<P> {
    /// Lets up to `count` processes in `among` stay down forever, in addition to the processes that
    /// earlier calls allow.
    pub fn tolerating(mut self, count: usize, among: impl IntoIterator<Item = ProcessId>) -> Self {
        let among: ProcessSet = among.into_iter().collect();
        for id in among.iter() {
            for at in 0..self.tolerated.len() {
                let more: ProcessSet = self.tolerated[at].iter().chain([id]).collect();
                if more.both(among).len() <= count && !self.tolerated.contains(&more) {
                    self.tolerated.push(more);
                }
            }
        }
        sort_short(&mut self.tolerated, |set| set.len());
        self
    }

    /// After stabilisation, lets clients retry each request for which `is_retried` returns true.
    /// Retries occur only while no message is in flight, and no retry is postponed forever.
    pub fn retrying(mut self, is_retried: fn(&P::Request) -> bool) -> Self {
        self.is_retried = Some(is_retried);
        self
    }

    /// Adds a client that starts after stabilisation, and a liveness property: every request of
    /// this client gets a response. The new client's requests must differ from those of the model's
    /// other clients.
    pub fn serving(mut self, work: NewWork<P>) -> Self {
        self.new_work = Some(work);
        self
    }

    /// Makes the default safety search merge states that differ only in their messages.
    ///
    /// Merging is an over-approximation, so the search may visit unreachable states. Implement
    /// [`Application::merge_key`] to make the approximation more precise.
    pub fn merging(mut self) -> Self {
        self.prefers_merging = true;
        self
    }
}

impl Environment {
    /// Checks that this environment supports the partial synchrony that [`settle`] adds.
    ///
    /// # Errors
    ///
    /// Returns a message that names the offending parameter.
    pub fn validate_settling(&self) -> Result<(), String> {
        let needed = if self.network != NetworkKind::Set {
            "--network set"
        } else if self.drops > 0 {
            "--drops 0, because its network may lose any message"
        } else if self.timers != Timers::Asynchronous {
            "--timers asynchronous"
        } else if self.stabilises {
            "--stabilises false, because it replaces that kind of partial synchrony"
        } else if self.crashes > 0 && !self.recovery {
            "--recovery true, because it chooses the processes that stay down"
        } else if self.partitions > 0 && !self.heals {
            "--heals true"
        } else {
            return Ok(());
        };
        Err(format!("--settles needs {needed}"))
    }
}

/// Lets a system stabilise at any moment, and checks liveness only on the runs that stabilise.
///
/// After stabilisation, no faults occur, no message is duplicated, and `settling` determines which
/// requests are made. Timers then fire only while no message is in flight, and ignore
/// [`Application::permits`] and [`Application::withholds`]. This function replaces the assumptions
/// in `checked.fairness` with those of partial synchrony.
///
/// Before stabilisation, safety is checked as usual. Afterwards, only invariants built with
/// [`processes`](crate::scoped::processes) or [`pairs`](crate::scoped::pairs) are checked. The
/// liveness search evaluates them on the running processes.
///
/// A first search finds every reachable combination of process states. The liveness search then
/// stabilises the system in each combination, and explores the runs from there.
/// [Symmetry reduction](crate::orbits) remains sound: see `docs/evidence/reductions.md`.
///
/// # Panics
///
/// If the environment does not allow settling: see [`Environment::validate_settling`].
pub fn settle<P: Protocol + 'static, A: Application<P> + 'static>(
    checked: &mut Claimed<System<P, A>>,
    settling: Settling<P>,
) {
    let system = &mut checked.model;
    if let Err(why) = system.environment().validate_settling() {
        panic!("{why}");
    }
    let count = system.tables.process_count;
    let mut tolerated = settling.tolerated.iter().flat_map(|set| set.iter());
    if let Some(id) = tolerated.find(|id| id.index() >= count) {
        panic!("there is no process {id:?}: the protocol has {count}, numbered from 0");
    }
    system.is_retried = settling.is_retried;
    system.tables.settles = Some(PartialSynchrony {
        tolerated: settling.tolerated,
        retries: settling.is_retried.is_some(),
        last_stage: settling
            .new_work
            .as_ref()
            .map_or(0, |it| it.last().position()),
        prefers_merging: settling.prefers_merging,
        is_paused: AtomicBool::new(false),
    });
    checked.fairness = fairness(system.environment(), settling.is_retried);
    if let Some(work) = &settling.new_work {
        let last = work.last();
        let is_served = Condition::EventuallyAlways(scoped(
            Reads::Running.only_for(Purpose::EventuallyAlways),
            Arc::new(move |_, state: &SystemState<P, A>| state.view.memo().stage == last),
        ));
        (checked.properties).push(Property::holds(work.property, is_served));
        checked.fairness.push(Fairness {
            name: "each request of the new client",
            strength: Strength::Strong,
            ..System::requests()
        });
    }
    checked.model.new_work = settling.new_work;
    let properties = std::mem::take(&mut checked.properties).into_iter();
    checked.properties = properties.map(within_bounds).collect();
    // Safety properties go first, because a safety-only search takes a prefix of the list.
    sort_short(&mut checked.properties, |it| it.condition.is_liveness());
}

fn fairness<P: Protocol + 'static, A: Application<P> + 'static>(
    environment: &Environment,
    is_retried: Option<fn(&P::Request) -> bool>,
) -> Vec<Fairness<System<P, A>>> {
    // Timers and the `Stabilise` action need strong fairness, because they are not continuously
    // enabled. Timers are disabled while messages are in flight. `Stabilise` is disabled unless the
    // model allows all the currently crashed processes to stay down forever.
    let strong = |fairness| Fairness {
        strength: Strength::Strong,
        ..fairness
    };
    let stabilisation = Fairness::weak("stabilisation", |_, action| {
        matches!(action, Action::Stabilise).then_some(0)
    });
    let mut all = vec![
        strong(stabilisation),
        System::deliveries(),
        strong(System::timers()),
    ];
    all.extend((environment.disk == Disk::Buffered).then(System::flushes));
    all.extend((environment.crashes > 0).then(System::recoveries));
    all.extend(is_retried.map(|is_retried| {
        let requests = System::requests().class;
        strong(Fairness::weak(
            "each retried request",
            move |system, action| {
                let counts = matches!(action, Action::Submit(_, request) if is_retried(request));
                requests(system, action).filter(|_| counts)
            },
        ))
    }));
    all
}

/// Adapts a property to partial synchrony.
///
/// The model has two kinds of states that exist for the liveness check: states that exceed the
/// environment's crash limits, and states after stabilisation. Safety properties ignore both kinds,
/// with one exception: invariants on one running process, or on a pair of them, still apply after
/// stabilisation.
///
/// A liveness property's `bound` normally excuses a cycle that hits a limit of the model, such as
/// the maximum term. This function removes `bound`, so such a cycle counts as a counterexample.
fn within_bounds<P: Protocol + 'static, A: Application<P> + 'static>(
    property: Property<System<P, A>>,
) -> Property<System<P, A>> {
    let neutral = match property.condition {
        Condition::Always(_) | Condition::EveryStep(_) => true,
        Condition::Sometimes(_) | Condition::SomeStep(_) => false,
        _ => {
            let bound = None;
            return Property { bound, ..property };
        }
    };
    let is_beyond = |system: &System<P, A>, state: &SystemState<P, A>| {
        (system.tables).has_left_bounds(state.counters(), state.down())
    };
    let on_state = |holds: &OnState<System<P, A>>| -> OnState<System<P, A>> {
        let holds = holds.clone();
        let scope = scope_of(&holds, Some(Purpose::Invariant));
        let is_of_processes = scope.reads.is_of_processes();
        scoped(
            declared(&holds),
            Arc::new(move |system, state| match is_beyond(system, state) {
                true if neutral && state.stable && is_of_processes => {
                    let mut running = state.without_network();
                    running.processes.retain(|it| it.is_up());
                    holds(system, &running)
                }
                true => neutral,
                false => holds(system, state),
            }),
        )
    };
    let on_step = |holds: &OnStep<System<P, A>>| -> OnStep<System<P, A>> {
        let holds = holds.clone();
        scoped(
            declared(&holds),
            Arc::new(
                move |system, from, action, to| match is_beyond(system, to) {
                    true => neutral,
                    false => holds(system, from, action, to),
                },
            ),
        )
    };
    property.map(&on_state, &on_step, &Clone::clone)
}
