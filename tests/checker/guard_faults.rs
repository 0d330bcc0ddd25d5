//! Faulty models fail under the guard, unless the guard gives up the very runs that show the fault.

use std::borrow::Cow;

use quorate_checker::check::AnyModel;
use quorate_checker::report::{PropertyReport, Report};
use quorate_checker::{Condition, Guard, ModelCheck, Property, Search};
use quorate_test_support::Text;
use stateright::Expectation;
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, LossyNetwork, Network, Out};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;

use crate::reports::report_of;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, addressed, lossy, script};

type State = ActorModelState<Scripted, std::collections::BTreeSet<u8>>;

fn duplicating(actors: impl IntoIterator<Item = Scripted>) -> Scripts {
    lossy(actors).lossy_network(LossyNetwork::No)
}

fn reliable(actors: impl IntoIterator<Item = Scripted>) -> Scripts {
    duplicating(actors).init_network(Network::new_unordered_nonduplicating([]))
}

fn report(check: impl AnyModel) -> Report {
    report_of(&check, Search::Automatic)
}

fn verdict(check: impl AnyModel) -> PropertyReport {
    report(check).properties.remove(0)
}

/// The invariant that the last actor never has this state.
fn never(model: Scripts, bad: u32) -> ModelCheck<Scripts> {
    ModelCheck::erased(model).always("it", move |all, _| *all[all.len() - 1] != bad)
}

/// The property that the last actor eventually has this state.
fn eventually(model: Scripts, goal: u32) -> ModelCheck<Scripts> {
    let reaches = move |_: &Scripts, it: &State| **it.actor_states.last().unwrap() == goal;
    ModelCheck::erased(model).property(Property::holds("it", Condition::eventually(reaches)))
}

/// A register that keeps its writes only if `remembers` is set.
struct Server {
    remembers: bool,
}

impl Actor for Server {
    type Msg = RegisterMsg<u64, char, ()>;
    type State = char;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> char {
        '?'
    }

    fn on_msg(
        &self,
        _: Id,
        value: &mut Cow<char>,
        from: Id,
        message: Self::Msg,
        out: &mut Out<Self>,
    ) {
        match message {
            RegisterMsg::Put(request, new) => {
                if self.remembers {
                    *value.to_mut() = new;
                }
                out.send(from, RegisterMsg::PutOk(request));
            }
            RegisterMsg::Get(request) => out.send(from, RegisterMsg::GetOk(request, **value)),
            _ => {}
        }
    }
}

#[test]
fn a_client_that_is_an_actor_gets_its_responses_and_notices_a_forgotten_write() {
    for remembers in [false, true] {
        let client = RegisterActor::Client {
            put_count: 1,
            server_count: 1,
        };
        let model = ActorModel::new((), LinearizabilityTester::new(Register('?')))
            .actors([RegisterActor::Server(Server { remembers }), client])
            .init_network(Network::new_unordered_nonduplicating([]))
            .property(Expectation::Always, "linearizable", |_, it| {
                it.history.serialized_history().is_some()
            })
            .record_msg_in(RegisterMsg::record_returns)
            .record_msg_out(RegisterMsg::record_invocations);
        assert_eq!(
            verdict(ModelCheck::erased(model).guarded(Guard::new(1))).holds,
            Some(remembers)
        );
    }
}

/// The coordinator commits (state 1). The participant aborts (state 2) if it suspects the coordinator.
fn agreement() -> (ModelCheck<Scripts>, Guard<Scripted>) {
    let coordinator = script(&[
        (0, Start, &[Set(1)]),
        (0, Timer(1), &[Become(1), Send(1, 0)]),
    ]);
    let participant = script(&[
        (0, Start, &[Set(0)]),
        (0, Message(0), &[Become(1), Cancel(0)]),
        (0, Timer(0), &[Become(2)]),
    ]);
    let check = ModelCheck::erased(reliable([coordinator, participant]).max_crashes(1))
        .always("agreement", |all, _| (*all[0], *all[1]) != (1, 2));
    let detector = Guard::new(2).due(|reachable, _, timer| *timer == 1 || reachable.len() == 1);
    (check, detector.without_recovery())
}

#[test]
fn a_crashed_coordinator_keeps_its_decision_so_that_a_later_abort_violates_agreement() {
    let (check, guard) = agreement();
    let verdict = verdict(check.guarded(guard));
    assert_eq!(verdict.holds, Some(false));
    verdict
        .reason
        .concat()
        .assert_contains("actor 0 had before its crash: 1");
}

#[test]
fn a_timer_does_not_wait_for_duplicates_of_a_single_heartbeat() {
    let follower = script(&[
        (0, Start, &[Set(0)]),
        (0, Message(0), &[Become(1)]),
        (1, Message(0), &[Become(0)]),
        (ANY, Timer(0), &[Become(9)]),
    ]);
    let model = duplicating([script(&[(0, Start, &[Send(1, 0)])]), follower]);
    assert_eq!(
        verdict(never(model, 9).guarded(Guard::new(2))).holds,
        Some(false)
    );
}

#[test]
fn a_request_that_was_ignored_is_served_only_if_it_is_sent_again() {
    let server = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(1)]),
        (1, Message(0), &[Become(2)]),
    ]);
    let once = script(&[(0, Start, &[Send(1, 0)])]);
    let retrying = script(&[
        (0, Start, &[Send(1, 0), Set(0)]),
        (0, Timer(0), &[Send(1, 0), Set(0)]),
    ]);
    for (client, is_served) in [(once, false), (retrying, true)] {
        let check = eventually(duplicating([client, server.clone()]), 2);
        assert_eq!(verdict(check.guarded(Guard::new(2))).holds, Some(is_served));
    }
}

#[test]
fn a_participant_that_waits_for_a_coordinator_which_stays_down_is_in_a_deadlock() {
    let coordinator = script(&[(0, Start, &[Send(1, 0)]), (1, Start, &[Send(1, 0)])]);
    let participant = script(&[(0, Message(0), &[Become(1)])]);
    let check = || {
        let model = reliable([coordinator.clone(), participant.clone()]).max_crashes(1);
        let is_final = |_: &Scripts, it: &State| *it.actor_states[1] == 1 || it.crashed[1];
        ModelCheck::erased(model).deadlock_free(is_final)
    };
    let guard = Guard::new(2).without_recovery();
    assert_eq!(verdict(check().guarded(guard)).holds, Some(false));
    assert_eq!(
        verdict(check().guarded(Guard::new(2).crashes(0))).holds,
        Some(true)
    );
}

#[test]
fn a_request_prevents_a_deadlock_only_until_it_has_had_an_effect() {
    let server = script(&[
        (0, Message(0), &[Become(1)]),
        (1, Message(0), &[Become(2)]),
        (2, Message(0), &[Become(1)]),
    ]);
    for (least_final, holds) in [(1, true), (2, false)] {
        let requests = Network::new_unordered_nonduplicating([addressed(9, 0, 0)]);
        let model = reliable([server.clone()]).init_network(requests);
        let is_final = move |_: &Scripts, it: &State| *it.actor_states[0] >= least_final;
        let check = ModelCheck::erased(model).deadlock_free(is_final);
        assert_eq!(verdict(check.guarded(Guard::new(1))).holds, Some(holds));
    }
}

/// A voter sends `votes` equal votes, and the other actor counts each.
fn counting(votes: usize) -> Scripts {
    let voter = script(&[(0, Start, &vec![Send(1, 0); votes])]);
    reliable([voter, script(&[(ANY, Message(0), &[Increment])])])
}

#[test]
fn a_vote_that_is_sent_twice_is_counted_twice() {
    assert_eq!(
        verdict(never(counting(2), 2).guarded(Guard::new(2))).holds,
        Some(false)
    );
}

#[test]
fn a_timer_that_always_fires_when_it_has_nothing_to_do_is_fair() {
    let actor = script(&[
        (0, Start, &[Set(0), Set(1)]),
        (0, Timer(0), &[Become(1), Set(0)]),
        (1, Timer(0), &[Become(0), Set(0)]),
        (0, Timer(1), &[Set(1)]),
        (1, Timer(1), &[Become(2)]),
    ]);
    let check = || eventually(reliable([actor.clone()]), 2);
    assert_eq!(verdict(check().guarded(Guard::new(1))).holds, Some(false));
    assert_eq!(verdict(check().partial_synchrony()).holds, Some(false));
}

#[test]
fn duplicates_that_get_answers_do_not_keep_a_timer_waiting_forever() {
    let asker = script(&[(0, Start, &[Send(1, 0)])]);
    let answerer = script(&[
        (0, Start, &[Set(0)]),
        (ANY, Message(0), &[Send(0, 1)]),
        (0, Timer(0), &[Become(1)]),
    ]);
    let check = eventually(duplicating([asker, answerer]), 1);
    assert_eq!(verdict(check.guarded(Guard::new(2))).holds, Some(true));
}

#[test]
fn more_equal_messages_than_the_cap_leave_a_property_undecided() {
    let undecided = verdict(never(counting(5), 9).guarded(Guard::new(2)));
    assert_eq!((undecided.holds, undecided.vacuous), (None, false));
    undecided
        .reason
        .concat()
        .assert_contains_all(&["more than 4 equal", "`Guard::copies`"]);
    assert_eq!(
        verdict(never(counting(5), 9).guarded(Guard::new(2).copies(5))).holds,
        Some(true)
    );
}

#[test]
fn each_reduction_hides_its_fault_and_the_report_names_it() {
    let (check, guard) = agreement();
    let erased = report(check.guarded(guard.erase_crashed_states()));
    let merged = report(never(counting(2), 2).guarded(Guard::new(2).merge_equal_messages()));
    for (report, words) in [
        (erased, "a crash erases"),
        (merged, "equal messages in flight count as one"),
    ] {
        assert_eq!(report.properties[0].holds, Some(true));
        report.restrictions.concat().assert_contains(words);
    }
}

#[test]
#[should_panic(expected = "call `deadlock_free` before `guarded`")]
fn a_check_for_deadlocks_after_the_guard_is_refused() {
    let _ = never(counting(1), 2)
        .guarded(Guard::new(2))
        .deadlock_free(|_, _| false);
}

#[test]
fn an_endless_exchange_does_not_starve_another_message_on_its_link() {
    let actor = script(&[
        (0, Start, &[Send(0, 0), Send(0, 1)]),
        (0, Message(0), &[Become(2), Send(0, 0)]),
        (2, Message(0), &[Become(0), Send(0, 0)]),
        (ANY, Message(1), &[Become(1)]),
    ]);
    let check = eventually(reliable([actor]), 1);
    assert_eq!(verdict(check.guarded(Guard::new(1))).holds, Some(true));
}

#[test]
#[should_panic(expected = "a guard has only one partition")]
fn a_second_partition_is_refused_because_it_would_replace_the_first() {
    let _ = Guard::<Scripted>::new(3).partition().partitioned([0]);
}
