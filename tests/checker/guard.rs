//! The guard, on a leader that sends one heartbeat and a standby that takes over after a timeout.

use std::borrow::Cow;

use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, ModelCheck, Property, Settings};
use stateright::actor::{
    Actor, ActorModel, ActorModelState, Id, LossyNetwork, Network, Out, model_timeout,
};

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Role {
    Leading,
    Waiting,
    Following,
}

struct Server;

impl Actor for Server {
    type Msg = ();
    type Timer = ();
    type State = Role;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Role {
        if id == Id::from(0) {
            out.send(Id::from(1), ());
            return Role::Leading;
        }
        out.set_timer((), model_timeout());
        Role::Waiting
    }

    fn on_msg(&self, _: Id, role: &mut Cow<'_, Role>, _: Id, (): (), out: &mut Out<Self>) {
        if **role == Role::Waiting {
            *role.to_mut() = Role::Following;
            out.cancel_timer(());
        }
    }

    fn on_timeout(&self, _: Id, role: &mut Cow<'_, Role>, (): &(), _: &mut Out<Self>) {
        *role.to_mut() = Role::Leading;
    }
}

type State = ActorModelState<Server>;

const ONE_LEADS: &str = "at most one running server leads";
const STOPS_WAITING: &str = "the standby stops waiting";

fn check(crashes: usize) -> ModelCheck<ActorModel<Server>> {
    let model = ActorModel::new((), ())
        .actors([Server, Server])
        .init_network(Network::new_unordered_nonduplicating([]))
        .lossy_network(LossyNetwork::No)
        .max_crashes(crashes);
    let leads = |it: &State, id: usize| !it.crashed[id] && *it.actor_states[id] == Role::Leading;
    let one_leads = Condition::always(move |_, it: &State| !(leads(it, 0) && leads(it, 1)));
    let stops_waiting =
        Condition::eventually_always(|_, it: &State| *it.actor_states[1] != Role::Waiting);
    ModelCheck::erased(model)
        .property(Property::holds(ONE_LEADS, one_leads))
        .property(Property::holds(STOPS_WAITING, stops_waiting))
}

fn violated(check: impl AnyModel) -> Vec<&'static str> {
    let report = check.check_instance(Default::default(), &Settings::default());
    assert!(report.exhausted);
    let violated = report.properties.iter().filter(|it| it.holds != Some(true));
    violated.map(|it| it.name).collect()
}

fn detector() -> Guard<Server> {
    Guard::new(2).due(|reachable, _, _| reachable.len() == 1)
}

#[test]
fn a_timer_waits_for_a_message_in_flight_unless_it_is_early() {
    assert_eq!(violated(check(0).guarded(Guard::new(2))), [""; 0]);
    let early = Guard::new(2).early("the standby's timer", |()| true);
    assert_eq!(violated(check(0).guarded(early)), [ONE_LEADS]);
}

#[test]
fn a_counted_loss_lets_the_timer_fire_unless_a_failure_detector_forbids_it() {
    let lossy = Guard::new(2).losses(1);
    assert_eq!(violated(check(0).guarded(lossy)), [ONE_LEADS]);
    let lossy = detector().losses(1);
    assert_eq!(violated(check(0).guarded(lossy)), [STOPS_WAITING]);
}

#[test]
fn a_failure_detector_suspects_a_process_that_is_cut_off() {
    assert_eq!(violated(check(0).guarded(detector())), [""; 0]);
    for guard in [detector().partition(), detector().partitioned([1])] {
        assert_eq!(violated(check(0).guarded(guard)), [ONE_LEADS]);
    }
}

#[test]
fn a_crash_can_lose_the_messages_of_its_process_which_recovers_unless_it_stays_down() {
    // The standby can take over only if the heartbeat is lost.
    assert!(violated(check(1).guarded(detector())).contains(&ONE_LEADS));
    let gone = detector().without_recovery();
    assert!(!violated(check(1).guarded(gone)).contains(&ONE_LEADS));
    let none = detector().crashes(0);
    assert_eq!(violated(check(1).guarded(none)), [""; 0]);
}

#[test]
#[should_panic(expected = "the guard has 3 processes, but the model has only 2 actors")]
fn a_guard_with_more_processes_than_actors_is_refused() {
    let _ = check(0).guarded(Guard::new(3));
}
