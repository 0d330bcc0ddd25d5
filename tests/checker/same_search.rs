//! State counts and safety verdicts equal those of Stateright's own search.

use std::fmt::Debug;
use std::hash::Hash;

use quorate_checker::CheckableActor;
use stateright::actor::{ActorModel, LossyNetwork};
use stateright::{Checker, Expectation, Model};

use crate::actors::{DUPLICATING, NETWORKS, dice, register, upload};
use crate::exact::both_ways;
use crate::property;

/// The verdicts on the model's properties, on which both searches agree.
fn verdicts<A, H>(model: ActorModel<A, (), H>) -> Vec<bool>
where
    A: CheckableActor + Clone,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let report = both_ways(&model);
    let properties = model.properties();
    // Stateright stops when every property has a discovery, so it gets one that never has.
    let model = model.property(Expectation::Always, "true", |_, _| true);
    let theirs = model.checker().spawn_bfs().join();
    assert!(report.exhausted);
    assert_eq!(report.states.unique, theirs.unique_state_count());
    let verdict = |p: &stateright::Property<_>| {
        let is_discovered = theirs.discovery(p.name).is_some();
        let holds = is_discovered == (p.expectation == Expectation::Sometimes);
        assert_eq!(property(&report, p.name).holds, Some(holds), "{}", p.name);
        holds
    };
    properties.iter().map(verdict).collect()
}

fn environments() -> impl Iterator<Item = (&'static str, LossyNetwork)> {
    let losses = |name| [(name, LossyNetwork::No), (name, LossyNetwork::Yes)];
    NETWORKS.into_iter().flat_map(losses)
}

#[test]
fn both_searches_agree_on_a_register_with_a_linearizability_tester() {
    for (network, loss) in environments() {
        for has_stale_reads in [false, true] {
            let model = register(network, 1, has_stale_reads).lossy_network(loss);
            assert_eq!(verdicts(model), [!has_stale_reads, true], "{network}");
        }
    }
}

#[test]
fn both_searches_find_that_duplicated_writes_of_two_clients_are_not_linearizable() {
    for network in NETWORKS {
        let is_linearizable = verdicts(register(network, 2, false))[0];
        assert_eq!(is_linearizable, network != DUPLICATING, "{network}");
    }
}

#[test]
fn both_searches_agree_on_a_choice_of_actors_with_timers_storage_crashes_and_a_boundary() {
    for (network, loss) in environments() {
        for (saves, crashes) in [(false, 0), (false, 1), (true, 1), (true, 2)] {
            let model = upload(network, saves).lossy_network(loss);
            let expected = [saves || crashes == 0, true];
            assert_eq!(verdicts(model.max_crashes(crashes)), expected, "{network}");
        }
    }
}

#[test]
fn both_searches_agree_on_random_choices() {
    for (network, loss) in environments() {
        let model = dice(network).lossy_network(loss);
        assert_eq!(verdicts(model), [false, false], "{network}");
    }
}
