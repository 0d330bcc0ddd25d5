//! Mistakes in users' models, which a check must name.

use std::borrow::Cow;
use std::collections::HashSet;
use std::hash::{Hash, Hasher};

use quorate_checker::report::Outcome;
use quorate_checker::{ModelCheck, actors};
use quorate_test_support::Text;
use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};
use stateright::{Expectation, Model, Property};

use crate::property;
use crate::scripted::{Do, On, lossy, script};

/// Two chains of states. The second ends in a violation after so many steps.
struct Chains(u8);

impl Model for Chains {
    type State = (bool, u8);
    type Action = ();

    fn init_states(&self) -> Vec<(bool, u8)> {
        vec![(false, 0)]
    }

    fn actions(&self, _: &(bool, u8), actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, &(is_second, steps): &(bool, u8), (): ()) -> Option<(bool, u8)> {
        Some(if steps == 0 && !is_second {
            (true, 0)
        } else {
            (is_second, self.0.min(steps + 1))
        })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(
            "safe",
            |model: &Self, state: &(bool, u8)| state.1 < model.0,
        )]
    }
}

#[test]
fn a_wrong_representative_cannot_hide_a_violation_behind_the_state_that_it_skips() {
    for steps in [1, 2, 20] {
        assert_eq!(
            property(&ModelCheck::new(Chains(steps)).check(), "safe").holds,
            Some(false)
        );
        // It takes the start of the second chain for the initial state.
        let wrong =
            ModelCheck::new(Chains(steps)).symmetry_fn(|state| (state.0 && state.1 > 0, state.1));
        let report = wrong.check();
        let reduction = report
            .properties
            .iter()
            .find(|it| it.kind == "reduction")
            .unwrap();
        assert_eq!(
            (reduction.holds, report.outcome()),
            (Some(false), Outcome::NotAsExpected)
        );
    }
}

/// At its second timeout, it takes whichever element a new hash set has first.
struct Picker;

impl Actor for Picker {
    type Msg = ();
    type Timer = String;
    type State = (u8, u32);
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> (u8, u32) {
        out.set_timer("wait".to_owned(), model_timeout());
        (0, 0)
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<(u8, u32)>, timer: &String, out: &mut Out<Self>) {
        state.to_mut().0 += 1;
        match timer.as_str() {
            "wait" => out.set_timer("pick".to_owned(), model_timeout()),
            _ => state.to_mut().1 = *HashSet::<u32>::from_iter(0..20_000).iter().next().unwrap(),
        }
    }

    fn name(&self) -> String {
        "picker".to_owned()
    }
}

#[test]
fn a_handler_that_depends_on_the_order_of_a_hash_set_is_named_with_its_step() {
    let model = || {
        let model = ActorModel::new((), ()).actor(Picker);
        model.property(Expectation::Always, "early", |_, state| {
            state.actor_states[0].0 < 2
        })
    };
    for report in [
        actors(model()).check(),
        actors(model()).ignore_network().check(),
        ModelCheck::new(model()).check(),
    ] {
        let verdict = property(&report, "each step has one result");
        verdict
            .reason
            .concat()
            .assert_contains_all(&["picker's timer", "pick", "BTreeSet"]);
        assert_eq!(verdict.counterexample.as_ref().unwrap().steps.len(), 2);
        assert_eq!(report.outcome(), Outcome::NotAsExpected);
    }
}

#[test]
fn a_state_without_a_step_is_a_deadlock_unless_it_is_final() {
    let check = |is_final: fn(&(bool, u8)) -> bool| {
        let report = ModelCheck::new(Chains(2))
            .deadlock_free(move |_, state| is_final(state))
            .check();
        let run = property(&report, "no deadlock").counterexample.clone();
        run.map(|run| run.steps.len())
    };
    assert_eq!(
        (check(|_| false), check(|state| state.1 == 2)),
        (Some(3), None)
    );
}

#[test]
fn crashes_drops_and_deliveries_without_effect_do_not_hide_a_deadlock_of_actors() {
    // The first actor waits for a response that never comes.
    let waits = script(&[
        (0, On::Start, &[Do::Send(1, 0)]),
        (0, On::Message(1), &[Do::Become(1)]),
    ]);
    let check = |response: &[Do]| {
        let model = lossy([waits.clone(), script(&[(0, On::Message(0), response)])]).max_crashes(1);
        let check = actors(model).ignore_network();
        let report = check
            .deadlock_free(|_, state| {
                *state.actor_states[0] == 1
                    || state.network.len() < 2 && state.network.iter_all().all(|it| *it.msg != 0)
            })
            .check();
        property(&report, "no deadlock").holds
    };
    assert_eq!(
        (check(&[Do::Become(0)]), check(&[Do::Send(0, 1)])),
        (Some(false), Some(true))
    );
}

/// Its `Hash` omits the counter on purpose.
#[derive(Clone, Debug, PartialEq)]
struct Counted(bool, u64);

impl Hash for Counted {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash(hasher);
    }
}

struct Toggle;

impl Model for Toggle {
    type State = Counted;
    type Action = ();

    fn init_states(&self) -> Vec<Counted> {
        vec![Counted(false, 0)]
    }

    fn actions(&self, _: &Counted, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, state: &Counted, (): ()) -> Option<Counted> {
        Some(Counted(!state.0, state.1 + 1))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("anything", |_, _| true)]
    }
}

#[test]
fn many_states_with_one_hash_get_a_note_that_names_trust_hash() {
    // The note goes to standard error, so the test runs itself as a child process.
    if std::env::var_os("IS_CHILD").is_some() {
        ModelCheck::new(Toggle).depth(600).assert_properties();
        return;
    }
    let mut child = std::process::Command::new(std::env::current_exe().unwrap());
    let output = child
        .arg("many_states_with_one_hash")
        .env("IS_CHILD", "yes")
        .output()
        .unwrap();
    let notes = String::from_utf8(output.stderr).unwrap();
    assert_eq!(notes.matches("`trust_hash`").count(), 1, "{notes}");
    assert_eq!(
        ModelCheck::new(Toggle)
            .trust_hash()
            .assert_properties()
            .states
            .unique,
        2
    );
}

/// It answers each number with the next one, and has no state.
struct Successor;

impl Actor for Successor {
    type Msg = u32;
    type Timer = ();
    type State = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) {
        out.send(id, 0);
    }

    fn on_msg(&self, id: Id, _: &mut Cow<()>, _: Id, number: u32, out: &mut Out<Self>) {
        out.send(id, number + 1);
    }
}

#[test]
fn endless_new_messages_in_one_tuple_get_the_full_search() {
    let model = ActorModel::new((), ()).actor(Successor);
    let model = model.within_boundary(|_, state| state.network.len() <= 3);
    let report = actors(model)
        .always("anything", |_, _| true)
        .assert_properties();
    assert_eq!(report.tuples, None);
}
