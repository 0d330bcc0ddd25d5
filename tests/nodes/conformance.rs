//! Small random protocols do on a real node only what their actor model and `Cluster` allow.
//!
//! The node runs first. Its inputs are then replayed in the other two, where each must be enabled.
//! No input may be left over, and all three must end with the same outputs and the same disk.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use fastrand::Rng;
use quorate::cluster::{Cluster, Envelope};
use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use quorate::timing::{Durations, Timeouts};
use quorate_actors::adapter::{Message, Node, envelopes};
use quorate_node::runtime::{NodeSettings, Service};
use quorate_node::transport::Outbox;
use quorate_test_support::PATIENCE;
use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, Id, Network};
use tokio_util::sync::CancellationToken;

use crate::alone::{ME, run_alone};

/// Later steps have no effects.
const STEPS_MAX: u8 = 12;
const REQUESTS: [u8; 2] = [1, 2];
/// A timer that outlasts the others, so that one which is wrongly running has time to fire.
const LAST: u8 = 9;

/// One process, whose effects follow from the seed and its inputs so far.
#[derive(Clone, Debug)]
struct Random {
    seed: u64,
    inputs: Arc<Mutex<Vec<Input<Random>>>>,
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct State {
    steps: u8,
    digest: u64,
    timers: BTreeSet<u8>,
    written: Vec<u8>,
    /// The messages to itself and the durability reports that the process has yet to receive.
    awaited: usize,
    emitted: usize,
}

impl Random {
    fn new(seed: u64) -> Self {
        let inputs = Arc::default();
        Self { seed, inputs }
    }

    /// The durability reports, and the other inputs. An atomic disk reports sooner than a real one.
    fn inputs(&self) -> (Vec<Input<Self>>, Vec<Input<Self>>) {
        let inputs = self.inputs.lock().unwrap().clone().into_iter();
        inputs.partition(|it| matches!(it, Input::Durable(_)))
    }
}

fn draw_effect(random: &mut Rng, state: &mut State, effects: &mut dyn Effects<Random>) {
    let (value, timer) = (random.u8(..), random.u8(..3));
    match random.u8(..10) {
        0 => {
            state.written.push(value);
            effects.persist(value);
        }
        1 => {
            state.written.push(value);
            effects.append(value);
        }
        2 => {
            state.awaited += 1;
            effects.report_durable(value.into());
        }
        3 | 4 => {
            state.awaited += 1;
            effects.send(ME, value);
        }
        // The actor model gives the first of these ids to the client.
        5 => effects.send(ProcessId(random.u16(1..100)), value),
        6 => {
            state.emitted += 1;
            effects.emit(value);
        }
        7 | 8 => {
            state.timers.insert(timer);
            effects.set_timer(timer);
        }
        _ => {
            state.timers.remove(&timer);
            effects.cancel_timer(timer);
        }
    }
}

impl Protocol for Random {
    type State = State;
    type Message = u8;
    type Timer = u8;
    type Durable = Vec<u8>;
    type Request = u8;
    type Output = u8;

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "process".to_owned()
    }

    fn initial(&self, _: ProcessId) -> State {
        State::default()
    }

    fn step(
        &self,
        _: ProcessId,
        state: &mut State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        self.inputs.lock().unwrap().push(input.clone());
        let value = match input {
            Input::Start(_) => {
                state.timers.insert(LAST);
                effects.set_timer(LAST);
                0
            }
            Input::Receive { message, .. } => {
                state.awaited -= 1;
                message
            }
            Input::Timeout(timer) => {
                state.timers.remove(&timer);
                timer
            }
            Input::Submit(request) => request,
            Input::Durable(_) => {
                state.awaited -= 1;
                return;
            }
        };
        let random = &mut Rng::with_seed(self.seed ^ state.digest ^ u64::from(value) << 32);
        state.digest = random.u64(..);
        state.steps += 1;
        if state.steps <= STEPS_MAX {
            for _ in 0..random.u8(1..6) {
                draw_effect(random, state, effects);
            }
        }
    }

    fn timers(&self, state: &State) -> Vec<u8> {
        state.timers.iter().copied().collect()
    }

    fn durable(&self, state: &State) -> Vec<u8> {
        state.written.clone()
    }
}

/// Submits the requests, and stops the node once the process awaits nothing.
struct Observer {
    requests: Vec<u8>,
    outputs: Arc<Mutex<Vec<u8>>>,
    stop: CancellationToken,
}

impl Service<Random> for Observer {
    type Request = ();

    fn ask(&mut self, _: &State, _: &Arc<Outbox>, (): ()) {}

    fn submit(&mut self, _: &State) -> Vec<u8> {
        std::mem::take(&mut self.requests)
    }

    fn tell(&mut self, output: u8) {
        self.outputs.lock().unwrap().push(output);
    }

    fn turned(&mut self, state: &State) {
        let has_outputs = self.outputs.lock().unwrap().len() >= state.emitted;
        if has_outputs && state.awaited == 0 && state.timers.is_empty() {
            self.stop.cancel();
        }
    }

    fn leave(&mut self, _: &State) -> bool {
        true
    }

    fn duration(&mut self, _: &State, timer: &u8) -> Duration {
        Duration::from_millis((*timer).into())
    }
}

/// The untimed model lets a timer fire at any moment.
#[derive(Debug)]
struct AnyTime;

impl Timeouts<State, u8> for AnyTime {
    fn range(&self, _: &State, _: &u8) -> Durations {
        Duration::ZERO..=Duration::MAX
    }
}

#[derive(Debug, PartialEq)]
struct Behaviour {
    inputs: (Vec<Input<Random>>, Vec<Input<Random>>),
    outputs: Vec<u8>,
    disk: Vec<u8>,
}

async fn on_node(seed: u64) -> Behaviour {
    let (protocol, stop) = (Random::new(seed), CancellationToken::new());
    let outputs = Arc::default();
    let observer = Observer {
        requests: REQUESTS.into(),
        outputs: Arc::clone(&outputs),
        stop: stop.clone(),
    };
    let mut settings = NodeSettings::default();
    if seed.is_multiple_of(2) {
        settings.inbox_max = 1;
    }
    let run = run_alone(protocol.clone(), observer, settings, None, stop);
    let Ok(disk) = tokio::time::timeout(PATIENCE, run).await else {
        panic!("seed {seed}: an input is missing: {:?}", protocol.inputs());
    };
    let outputs = outputs.lock().unwrap().clone();
    Behaviour {
        inputs: protocol.inputs(),
        outputs,
        disk,
    }
}

fn in_actor_model(seed: u64, inputs: &[Input<Random>]) -> Behaviour {
    let protocol = Random::new(seed);
    let nodes = Node::all(&protocol, |_, _| true, AnyTime);
    let requests = envelopes(&nodes, REQUESTS.into_iter().map(|it| (ME, it)));
    let model = ActorModel::new((), Vec::new())
        .actors(nodes)
        .init_network(Network::new_unordered_nonduplicating(requests))
        .record_msg_out(|(), outputs, sent| match sent.msg {
            Message::Output(output) => Some([&outputs[..], &[*output]].concat()),
            _ => None,
        });
    let enabled = |state: &_| {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        actions
    };
    let (me, client) = (Id::from(0), Id::from(1));
    let delivery = |src, msg| ActorModelAction::Deliver { src, dst: me, msg };
    let mut state = model.init_states().remove(0);
    for input in inputs {
        let action = match *input {
            Input::Receive { from, message } => {
                delivery(Id::from(from.index()), Message::Peer(message))
            }
            Input::Submit(request) => delivery(client, Message::Request(request)),
            Input::Timeout(timer) => ActorModelAction::Timeout(me, timer),
            Input::Start(_) | Input::Durable(_) => continue,
        };
        assert!(enabled(&state).contains(&action), "seed {seed}: {input:?}");
        state = model.next_state(&state, action).unwrap();
    }
    assert_eq!(enabled(&state), [], "seed {seed}");
    Behaviour {
        inputs: protocol.inputs(),
        outputs: state.history,
        disk: state.actor_storages[0].clone().unwrap_or_default(),
    }
}

fn in_cluster(seed: u64, inputs: &[Input<Random>]) -> Behaviour {
    let protocol = Random::new(seed);
    let mut cluster = Cluster::new(protocol.clone(), 0);
    for input in inputs {
        match *input {
            Input::Receive { from, message } => {
                let to = ME;
                let envelope = Envelope { from, to, message };
                let place = cluster.in_flight.iter().position(|it| *it == envelope);
                cluster.in_flight.remove(place.unwrap());
                cluster.deliver(envelope);
            }
            Input::Submit(request) => cluster.submit(ME, request),
            Input::Timeout(timer) => cluster.expire(ME, timer),
            Input::Start(_) | Input::Durable(_) => {}
        }
    }
    // Only messages to unknown receivers are left, and those cause no input.
    cluster.settle();
    assert!(cluster.timers(ME).is_empty(), "seed {seed}");
    Behaviour {
        inputs: protocol.inputs(),
        outputs: cluster.outputs.iter().map(|it| it.1).collect(),
        disk: cluster.disk(ME).clone(),
    }
}

#[tokio::test]
async fn a_node_does_only_what_its_actor_model_and_the_cluster_allow() {
    let mut own_messages = 0;
    for seed in 0..24 {
        let real = on_node(seed).await;
        let inputs = &real.inputs.1;
        assert_eq!(real, in_actor_model(seed, inputs), "seed {seed}");
        assert_eq!(real, in_cluster(seed, inputs), "seed {seed}");
        let is_message = |it: &&Input<Random>| matches!(it, Input::Receive { .. });
        own_messages += inputs.iter().filter(is_message).count();
    }
    assert!(own_messages > 50, "{own_messages}");
}
