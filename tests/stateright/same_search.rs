//! State counts and safety verdicts equal those of Stateright's own search.

use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;

use quorate_checker::{Checkable, ModelCheck};
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Out, model_timeout};
use stateright::{Checker, Expectation, Model};

use crate::actors::{DUPLICATING, NETWORKS, ORDERED, dice, network, register, upload};
use crate::property;

/// The verdicts on the model's properties, on which both searches agree.
fn verdicts<A, H>(model: ActorModel<A, (), H>) -> Vec<bool>
where
    A: Actor<Msg: Ord + Send + Sync, Timer: Ord + Send + Sync> + Clone,
    H: Clone + Debug + Hash,
    ActorModel<A, (), H>: Checkable,
{
    let report = ModelCheck::new(model.clone()).check();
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

/// Passes a token, which is a running timer, to the other actor.
#[derive(Clone)]
struct Runner;

impl Actor for Runner {
    type Msg = ();
    type State = ();
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) {
        if id == Id::from(0) {
            out.set_timer((), model_timeout());
        }
    }

    fn on_timeout(&self, id: Id, _: &mut Cow<()>, (): &(), out: &mut Out<Self>) {
        out.send(Id::from(1 - usize::from(id)), ());
    }

    fn on_msg(&self, _: Id, _: &mut Cow<()>, _: Id, (): (), out: &mut Out<Self>) {
        out.set_timer((), model_timeout());
    }
}

/// `docs/checking.md` lists this limit.
#[test]
fn both_searches_confuse_states_that_differ_only_in_the_owner_of_a_timer() {
    let model = ActorModel::new((), ())
        .actors([Runner, Runner])
        .init_network(network(ORDERED))
        .property(Expectation::Sometimes, "passed", |_, state| {
            state.timers_set[1].iter().count() == 1
        });
    let after_one_step = |state| model.next_states(&state).remove(0);
    let passed = after_one_step(after_one_step(model.init_states().remove(0)));
    assert_eq!(passed.timers_set[1].iter().count(), 1);
    assert_eq!(verdicts(model), [false]);
}
