//! The default fairness of an `ActorModel`, compared with TLC on `ActorFairness.tla`.
//!
//! Each instance's property holds under the default fairness. Each control weakens one assumption,
//! and both checkers must then find the property violated.

use std::borrow::Cow;
use std::fs;

use libtest_mimic::{Failed, Trial};
use quorate_checker::stateright::actor::{
    Actor, ActorModel, ActorModelAction, Id, LossyNetwork, Network, Out, model_timeout,
};
use quorate_checker::{Condition, Fairness, ModelCheck, Property};

use super::instance::folder;
use super::{Availability, Scratch, tlc};

const SPEC: &str = "ActorFairness";

/// The instances, with the state counts of `counts.md`.
const INSTANCES: [(&str, usize); 4] = [
    ("unordered", 20),
    ("ordered", 24),
    ("lossy", 400),
    ("crashes", 592),
];

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Msg {
    Ping,
    Pong,
    Data,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Timer {
    Send,
    Tick,
}

struct Node {
    resends: bool,
}

impl Actor for Node {
    type Msg = Msg;
    type Timer = Timer;
    /// The spec's `flag`.
    type State = bool;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        if id == Id::from(0) {
            out.send(Id::from(1), Msg::Ping);
            out.set_timer(Timer::Send, model_timeout());
            out.set_timer(Timer::Tick, model_timeout());
        }
        false
    }

    fn on_msg(&self, _: Id, flag: &mut Cow<bool>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match msg {
            Msg::Ping => out.send(src, Msg::Pong),
            Msg::Pong => out.send(src, Msg::Ping),
            Msg::Data if **flag => {}
            Msg::Data => *flag.to_mut() = true,
        }
    }

    fn on_timeout(&self, _: Id, flag: &mut Cow<bool>, timer: &Timer, out: &mut Out<Self>) {
        match timer {
            Timer::Send => out.broadcast(&Id::vec_from([1, 2]), &Msg::Data),
            Timer::Tick => *flag.to_mut() ^= true,
        }
        if *timer == Timer::Tick || self.resends {
            out.set_timer(timer.clone(), model_timeout());
        }
    }
}

type Model = ActorModel<Node>;
type Action = ActorModelAction<Msg, Timer, ()>;

/// The model of an instance, with its property.
fn model(instance: &str) -> ModelCheck<Model> {
    let resends = instance == "lossy";
    let model = ActorModel::new((), ()).actors([(); 3].map(|()| Node { resends }));
    let data_arrives = |model: Model| {
        let condition = Condition::<Model>::eventually(|_, state| {
            *state.actor_states[1] && *state.actor_states[2]
        });
        ModelCheck::new(model).property(Property::holds("DataArrives", condition))
    };
    match instance {
        "unordered" => data_arrives(model.init_network(Network::new_unordered_nonduplicating([]))),
        "ordered" => data_arrives(model.init_network(Network::new_ordered([]))),
        "lossy" => data_arrives(model.lossy_network(LossyNetwork::Yes)),
        _ => {
            let condition = Condition::<Model>::leads_to(
                3,
                |_, state, actor| state.crashed[actor],
                |_, state, actor| !state.crashed[actor],
            );
            ModelCheck::new(model.max_crashes(2)).property(Property::holds("AllRecover", condition))
        }
    }
}

fn link(_: &Model, action: &Action) -> Option<u64> {
    match *action {
        Action::Deliver { src, dst, .. } => Some((usize::from(src) * 3 + usize::from(dst)) as u64),
        _ => None,
    }
}

fn envelope(model: &Model, action: &Action) -> Option<u64> {
    let is_data = matches!(action, Action::Deliver { msg: Msg::Data, .. });
    Some(link(model, action)? * 2 + u64::from(is_data))
}

/// An instance with one weaker assumption.
struct Control {
    instance: &'static str,
    /// Replaces the default in the model.
    fairness: Fairness<Model>,
    /// The text to replace in the `.cfg` file, and its replacement.
    edit: (&'static str, &'static str),
}

fn controls() -> [Control; 6] {
    let control = |instance, fairness, edit| Control {
        instance,
        fairness,
        edit,
    };
    let any_delivery = |model: &Model, action: &Action| link(model, action).map(|_| 0);
    let any_timer = |_: &Model, action: &Action| matches!(action, Action::Timeout(..)).then_some(0);
    let any_actor = |_: &Model, action: &Action| matches!(action, Action::Recover(_)).then_some(0);
    [
        control(
            "unordered",
            Fairness::weak("one class for each link", link),
            ("PerEnvelope", "PerLink"),
        ),
        control(
            "ordered",
            Fairness::weak("one class for all deliveries", any_delivery),
            ("PerLink", "AnyEnvelope"),
        ),
        control(
            "lossy",
            Fairness::weak("weak fairness of deliveries", envelope),
            (
                "None\n    StrongDeliveries <- PerEnvelope",
                "PerEnvelope\n    StrongDeliveries <- None",
            ),
        ),
        control(
            "lossy",
            Fairness::strong("one class for each link", link),
            ("PerEnvelope", "PerLink"),
        ),
        control(
            "unordered",
            Fairness::weak("one class for all timers", any_timer),
            ("PerTimer", "AnyTimer"),
        ),
        control(
            "crashes",
            Fairness::weak("one class for all recoveries", any_actor),
            ("PerActor", "AnyActor"),
        ),
    ]
}

fn both_find_that_it_holds(instance: &str, states: usize) -> Result<(), Failed> {
    let report = model(instance).assert_properties();
    let run = tlc::run(&folder(SPEC).join(format!("{SPEC}.{instance}.cfg")), None)?;
    assert_eq!((report.states.unique, run.distinct), (states, states));
    Ok(())
}

fn both_find_a_violation(control: Control) -> Result<(), Failed> {
    let (instance, (old, new)) = (control.instance, control.edit);
    let report = model(instance).fairness(control.fairness).check();
    assert_eq!(report.properties[0].holds, Some(false));
    let read = |file: String| fs::read_to_string(folder(SPEC).join(file));
    let configuration = read(format!("{SPEC}.{instance}.cfg"))?.replace(old, new);
    let spec = read(format!("{SPEC}.tla"))?;
    let scratch = Scratch::of_module(SPEC, instance, &spec, &configuration)?;
    match tlc::temporal_properties_hold(&scratch.configuration)? {
        true => Err("TLC finds that the property holds".into()),
        false => Ok(()),
    }
}

/// Only the first control runs by default, because each test starts TLC.
pub fn trials(tlc: &Availability) -> Vec<Trial> {
    let defaults = INSTANCES.map(|(instance, states)| {
        let name = format!("{SPEC}: TLC and the model agree on {instance}");
        tlc.trial(name, false, move || {
            both_find_that_it_holds(instance, states)
        })
    });
    let controls = controls().into_iter().enumerate().map(|(number, control)| {
        let (instance, weaker) = (control.instance, control.fairness.name);
        let name = format!("{SPEC}: the property of {instance} is violated with {weaker}");
        tlc.trial(name, number > 0, move || both_find_a_violation(control))
    });
    defaults.into_iter().chain(controls).collect()
}
