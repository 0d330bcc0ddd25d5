//! The actor model of a replicated object: what it assumes, and what it claims.
//!
//! Each process has clients, which invoke the operations of a workload one after the other. The
//! model's history holds these operations, and each consistency model is an invariant of it.
//!
//! **Until the system stabilises**, the network loses, duplicates and reorders messages, timers fire
//! at any moment, and processes restart any number of times. Only one is down at a time, but the
//! others cannot tell a crash from a delay. A restart loses the writes that are not synced, and the
//! requests that are not answered. **Afterwards** nothing fails, and timers have the durations of
//! real nodes. Availability and convergence are checked in that phase. Availability exempts the
//! requests that a crash has erased.
//!
//! Raft and Paxos begin only a few terms before stabilisation, and send no heartbeats or
//! retransmissions until then. Their links are FIFO afterwards.
//!
//! A [`Scenario`] can remove the restarts, add a partition or a permanent crash, or make timeouts
//! accurate from the start. It also lists the guarantees that hold. The check must find a violation
//! of every other guarantee.

use itertools::Itertools;
use quorate::mutant::Mutated;
use quorate::protocol::Protocol;
use quorate_actors::adapter::Message::{Output, Request};
use quorate_actors::clients::Request::{Invoke, Signal};
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, Liveness, ModelCheck, PartialSynchrony, Property};
use stateright::actor::{ActorModel, ActorModelState, Envelope, Id, LossyNetwork, Network};

use super::accurate::guarded;
use super::delays::ready;
use super::explanations::{explain_states, with_explanations};
use super::history::History;
use super::objects::Objects;
use super::promise::Promise;
use super::scenario::{Scenario, Timers};
use super::site::{self, Choose, Member, Site, State, requests, sites};
use super::types::{Model, Unphased, copies};
use super::workload::Workload;
use super::{Copies, Replicated};

type Phased<P> = ModelCheck<PartialSynchrony<Member<P>, (), History>>;

pub(crate) const COMPLETES: &str = "the clients of some workload come to an end";
pub(crate) const AGREEMENT: &str =
    "no two nodes know, or have written down, that different values were chosen";

/// Builds the actors and their network.
pub(crate) fn model<P: Replicated>(
    sites: Vec<Site<P>>,
    workloads: &[Workload],
    duplicates: bool,
) -> Model<P> {
    let clients = Id::from(sites.len());
    let chooser = Member::Clients(sites[0].clients.clone());
    let mut model = ActorModel::new((), History::new()).actors(sites.into_iter().map(Member::Site));
    let in_flight = match workloads {
        [only] => requests::<P>(only, clients),
        several => {
            model = model.actor(chooser);
            let choice = |workload: &Workload| Envelope {
                src: clients,
                dst: clients,
                msg: Request(Signal(Choose(workload.clone()))),
            };
            several.iter().map(choice).collect()
        }
    };
    let network = match duplicates {
        true => Network::new_unordered_duplicating(in_flight),
        false => Network::new_unordered_nonduplicating(in_flight),
    };
    model
        .init_network(network)
        .record_msg_in(|_, history, envelope| match envelope.msg {
            Request(Invoke(invocation)) => Some(history.with_invocation(invocation)),
            _ => None,
        })
        .record_msg_out(|_, history, envelope| match envelope.msg {
            Output(completion) => Some(history.with_completion(completion)),
            _ => None,
        })
}

/// The model with its faults, its properties and its bounds.
pub(crate) fn check<P: Replicated>(
    protocol: &Mutated<P>,
    scenario: &Scenario,
) -> Box<dyn AnyModel> {
    let (check, own) = (
        with_faults(protocol, sites(protocol), scenario),
        &protocol.protocol,
    );
    let check = explain_states(safety(check, own, scenario), own, &scenario.goals());
    if scenario.timers == Timers::Accurate {
        return with_accurate_timeouts(check, protocol, scenario);
    }
    let mut check = liveness(check.partial_synchrony(), own, scenario);
    if scenario.terms > 0 {
        check = check
            .postpone("heartbeats and retransmissions", P::is_postponed)
            .ordered_links();
    }
    Box::new(bounds(check.safety_only_before_stabilisation(), scenario))
}

/// Like [`check`], for a system that never stabilises. Its network loses every message that `is_lost`.
pub(crate) fn safety_only<P: Replicated>(
    protocol: &Mutated<P>,
    scenario: &Scenario,
    is_lost: fn(&P::Message) -> bool,
) -> Box<dyn AnyModel> {
    let mut sites = sites(protocol);
    for site in &mut sites {
        site.clients.is_lost = is_lost;
    }
    let check = safety(
        with_faults(protocol, sites, scenario),
        &protocol.protocol,
        scenario,
    );
    Box::new(bounds(check.partial_synchrony(), scenario))
}

fn with_faults<P: Replicated>(
    protocol: &Mutated<P>,
    mut sites: Vec<Site<P>>,
    scenario: &Scenario,
) -> Unphased<P> {
    let is_asynchronous = scenario.timers == Timers::Asynchronous;
    for (site, ready) in sites.iter_mut().zip(ready(protocol).states) {
        site.restarts = scenario.restarts;
        site.disks = scenario.lost_writes.filter(|_| scenario.restarts);
        if is_asynchronous {
            site.clients.round_max = scenario.terms;
        } else if P::TERMS.is_some() {
            // The first leader is elected before a partition begins.
            site.begins_in = Some(ready);
        }
    }
    // A guard would deliver each response to the actor that chooses the workload, which ignores it.
    if !is_asynchronous && scenario.clients.len() > 1 {
        let observer = Some(Id::from(sites.len() + 1));
        sites.iter_mut().for_each(|site| site.observer = observer);
    }
    let mut model = model(sites, &scenario.clients, is_asynchronous);
    if is_asynchronous {
        model = model.lossy_network(LossyNetwork::Yes);
    }
    let mut check = with_explanations(model.max_crashes(usize::from(scenario.restarts)), protocol);
    if let Some(lost) = scenario.lost_writes {
        check = check.with_own_disks(lost.assumption());
    }
    explain_states(check, &protocol.protocol, &[Promise::SameAtEveryMoment])
}

/// The consistency models and the other invariants, and a witness that the clients can finish.
fn safety<P: Replicated>(mut check: Unphased<P>, protocol: &P, scenario: &Scenario) -> Unphased<P> {
    for promise in Promise::all().filter(|it| it.is_about(P::OBJECTS)) {
        let (name, protocol) = (promise.name(), protocol.clone());
        check = match promise {
            Promise::Consistency(model) => check.invariant(name, |it| {
                it.history(move |history| history.satisfies(model, P::OBJECTS))
            }),
            Promise::AtOnce => check.invariant(name, |it| {
                it.each_actor(site::waits_for_others, |waits, _| !waits)
            }),
            Promise::SameAtEveryMoment => check.always(name, move |actors, _| {
                are_equal(
                    &protocol,
                    (0..).map(Id::from).zip(actors.iter().map(|it| &**it)),
                )
            }),
            Promise::Available | Promise::Convergent => continue,
        };
        if !scenario.expects(promise) {
            check = check.expected_to_fail(name);
        }
    }
    if P::OBJECTS == Objects::WriteOnceRegisters {
        check = check.invariant(AGREEMENT, |it| it.each_pair(learned(protocol), agree));
    }
    if scenario.timers == Timers::Accurate && !scenario.partition.is_empty() {
        // This partition lasts from the start, so it may block a client in every run.
        return check;
    }
    let workloads = scenario.clients.clone();
    check.witness(COMPLETES, |it| {
        it.history(move |history| workloads.iter().any(|own| history.completes(own)))
    })
}

/// What must happen after stabilisation.
fn liveness<P: Replicated>(mut check: Phased<P>, protocol: &P, scenario: &Scenario) -> Phased<P> {
    for promise in scenario.goals() {
        let own = protocol.clone();
        let mut goal = Liveness::eventually_always(promise.name(), move |running| {
            is_reached(promise, &own, running.iter().copied())
        });
        if scenario.gone_for_good {
            goal = goal.tolerating(1, 0..protocol.processes());
        }
        if !scenario.expects(promise) {
            goal = goal.expected_to_fail();
        }
        check = check.liveness(goal);
    }
    for inside in &scenario.partition {
        for outside in (0..protocol.processes()).filter(|it| !scenario.partition.contains(it)) {
            check = check.broken_link(*inside, outside);
        }
    }
    check
}

/// Which runs the check covers, and the hints that reduce its search.
fn bounds<P: Replicated>(mut check: Phased<P>, scenario: &Scenario) -> Phased<P> {
    let terms = scenario.terms;
    if terms > 0 {
        // Only a mutant that proposes a write twice needs the last of these entries.
        let entries = terms + scenario.updates_max() + 1;
        check = check.bound(move |it| {
            it.site().is_none_or(|it| {
                P::round(&it.process) <= terms && P::entries(&it.process) <= entries
            })
        });
    }
    check.spent(site::is_spent)
}

/// The same goals for a system that loses nothing, and whose timeouts are always accurate.
fn with_accurate_timeouts<P: Replicated>(
    mut check: Unphased<P>,
    protocol: &Mutated<P>,
    scenario: &Scenario,
) -> Box<dyn AnyModel> {
    for promise in scenario.goals() {
        let own = protocol.protocol.clone();
        let goal = Condition::eventually_always(move |_, state: &ActorModelState<Member<P>, _>| {
            let actors = (0..)
                .map(Id::from)
                .zip(state.actor_states.iter().map(|it| &**it));
            is_reached(
                promise,
                &own,
                actors.filter(|(id, _)| !state.crashed[usize::from(*id)]),
            )
        });
        check = check.property(Property {
            expected: scenario.expects(promise),
            ..Property::holds(promise.name(), goal)
        });
    }
    let mut guard = Guard::new(protocol.processes());
    if !scenario.partition.is_empty() {
        guard = guard.partitioned(scenario.partition.iter().copied());
    }
    if scenario.gone_for_good {
        guard = guard.without_recovery();
    } else if scenario.restarts {
        // Retransmissions pile up at a process that is down until it recovers.
        guard = guard.merge_equal_messages();
    }
    guarded(check, protocol, guard)
}

/// Availability: no running process keeps a client waiting. Convergence: their replicas are equal.
fn is_reached<'a, P: Replicated>(
    goal: Promise,
    protocol: &P,
    mut running: impl Iterator<Item = (Id, &'a State<P>)>,
) -> bool {
    match goal {
        Promise::Available => {
            running.all(|(_, it)| it.site().is_none_or(|it| it.waiting.is_empty()))
        }
        _ => are_equal(protocol, running),
    }
}

fn are_equal<'a, P: Replicated>(
    protocol: &P,
    actors: impl Iterator<Item = (Id, &'a State<P>)>,
) -> bool {
    actors
        .filter_map(|(id, state)| copies(protocol, id, state))
        .all_equal()
}

/// The values that a node of the write-once registers has learned. Every node is a replica.
fn learned<P: Replicated>(protocol: &P) -> impl Fn(&State<P>) -> Copies + use<P> {
    let protocol = protocol.clone();
    move |state| copies(&protocol, Id::from(0), state).unwrap_or_default()
}

fn agree(one: &Copies, other: &Copies) -> bool {
    one.iter()
        .all(|(key, value)| other.get(key).is_none_or(|it| it == value))
}
