//! One small actor model for each partition: a client writes on one side, and another client reads
//! on the other side.
//!
//! No message crosses the partition, so the reader cannot know whether the write has happened.
//! Either a client waits forever, or the read is stale (S. Gilbert, N. Lynch: *Brewer's Conjecture
//! and the Feasibility of Consistent, Available, Partition-tolerant Web Services*, SIGACT News
//! 33(2), 2002, Theorem 1). The model does not prove that theorem. It finds which guarantee a
//! protocol gives up. Nothing else fails, and timeouts are accurate.

use itertools::{Itertools, iproduct};
use quorate::consistency::Consistency::Linearizable;
use quorate::mutant::Mutated;
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::check::AnyModel;
use quorate_checker::report::{PropertyReport, Report};
use quorate_checker::{Condition, Guard, Property, Search, Settings};
use stateright::actor::ActorModelState;

use crate::replication::Replicated;
use crate::replication::accurate::guarded;
use crate::replication::delays::ready;
use crate::replication::explanations::with_explanations;
use crate::replication::history::History;
use crate::replication::model::model;
use crate::replication::promise::Promise;
use crate::replication::site::{Member, sites};
use crate::replication::workload::{Action, Client, Workload};

type ModelState<P> = ActorModelState<Member<P>, History>;

/// The guarantee that a protocol gives up during a partition.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum GivenUp {
    /// The writer or the reader waits forever.
    Availability,
    /// A read misses a write that completed before it.
    Linearizability,
}

/// The result for one choice of partition, writer and reader.
#[derive(Clone, Debug)]
pub struct Attack {
    /// The partition, in words.
    pub partition: String,
    /// The violated guarantee with its counterexample, or `None` if no violation was found.
    pub given_up: Option<(GivenUp, PropertyReport)>,
    /// Whether the search has decided if a read can be stale.
    pub is_decided: bool,
}

/// Tries every partition with every writer and reader that it separates. Each search visits at most
/// `states_max` states.
pub(in crate::replication) fn attack<P: Replicated>(
    protocol: &Mutated<P>,
    states_max: usize,
) -> Vec<Attack> {
    let (processes, states) = (0..protocol.processes(), ready(protocol).states);
    let mut attacks = Vec::new();
    for apart in processes.clone().skip(1).powerset().skip(1) {
        let names = |is_apart| {
            let side = processes
                .clone()
                .filter(|it| apart.contains(it) == is_apart);
            side.map(|it| protocol.name(ProcessId(it as u16)))
                .join(" and ")
        };
        let partition = format!("{} from {}", names(false), names(true));
        for (writer, reader) in iproduct!(processes.clone(), processes.clone()) {
            if apart.contains(&writer) != apart.contains(&reader) {
                let workload = Workload(vec![
                    client(writer, P::OBJECTS.update()),
                    client(reader, Action::Read),
                ]);
                let check = check(protocol, &states, workload, &apart);
                attacks.push(judged(&*check, partition.clone(), states_max));
            }
        }
    }
    attacks
}

fn client(process: usize, action: Action) -> Client {
    Client {
        process: ProcessId(process as u16),
        operations: vec![('x', action)],
    }
}

/// The model in which the processes begin in `states`, and those in `apart` are cut off.
fn check<P: Replicated>(
    protocol: &Mutated<P>,
    states: &[P::State],
    workload: Workload,
    apart: &[usize],
) -> Box<dyn AnyModel> {
    let mut sites = sites(protocol);
    for (site, state) in sites.iter_mut().zip(states) {
        site.begins_in = Some(state.clone());
    }
    let is_answered =
        Condition::eventually_always(|_, it: &ModelState<P>| it.history.is_answered());
    let check = with_explanations(model(sites, &[workload], false), protocol)
        .invariant(Linearizable.name(), |it| {
            it.history(|history| history.satisfies(Linearizable, P::OBJECTS))
        })
        .property(Property::holds(Promise::Available.name(), is_answered));
    let guard = Guard::new(protocol.processes()).partitioned(apart.iter().copied());
    guarded(check, protocol, guard)
}

fn judged(check: &dyn AnyModel, partition: String, states_max: usize) -> Attack {
    let settings = Settings {
        search: Search::Full,
        fails_fast: true,
        threads: 1,
        states_max,
        ..Settings::default()
    };
    let Report {
        properties, panic, ..
    } = check.check_instance(Default::default(), &settings);
    assert!(panic.is_none(), "the model has panicked: {panic:?}");
    let mut properties = properties.into_iter();
    let (linearizable, available) = properties.next_tuple().expect("the model has both");
    let is_decided = linearizable.holds.is_some();
    let given_up = if linearizable.holds == Some(false) {
        Some((GivenUp::Linearizability, linearizable))
    } else if available.holds == Some(false) {
        let is_sound = properties.all(|quotient| quotient.holds != Some(false));
        assert!(is_sound, "renumbering the terms has changed the steps");
        Some((GivenUp::Availability, available))
    } else {
        None
    };
    Attack {
        partition,
        given_up,
        is_decided,
    }
}
