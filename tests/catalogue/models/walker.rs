//! Repeatable random walks through a model that is too large to search.

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{RngAlgorithm, TestError, TestRng, TestRunner};
use quorate::protocol::{ProcessId, Protocol};
use quorate_system::{
    Action, Application, Disk, Environment, Interned, NetworkKind, System, SystemState,
};
use stateright::Model;

/// The random choices of one walk.
#[derive(Clone, Debug)]
pub struct Schedule {
    /// One step in this many is a crash.
    crash_every: u16,
    /// One step in this many may be a timeout, a message loss or a disruptive request.
    mishap_every: u16,
    pub choices: Vec<u16>,
}

pub fn schedules() -> impl Strategy<Value = Schedule> {
    let crash_every = prop_oneof![Just(u16::MAX), 15_u16..100];
    let mishap_every = prop_oneof![Just(1_u16), Just(5), Just(25)];
    let choices = prop::collection::vec(any::<u16>(), 50..400);
    (crash_every, mishap_every, choices).prop_map(|(crash_every, mishap_every, choices)| Schedule {
        crash_every,
        mishap_every,
        choices,
    })
}

/// Any network and any disk. `copies` bounds the copies of a message, except in a set.
pub fn environments(copies: impl Strategy<Value = u8>) -> impl Strategy<Value = Environment> {
    use NetworkKind::{Bag, Fifo, Set};
    let network = prop_oneof![Just(Set), Just(Bag), Just(Fifo)];
    (network, copies, 0_u8..=10, any::<bool>(), 1_u8..=3).prop_map(
        |(network, copies, drops, is_buffered, pending_max)| Environment {
            network,
            copies_max: if network == Set { 1 } else { copies },
            drops,
            disk: match is_buffered {
                true => Disk::Buffered,
                false => Disk::Atomic,
            },
            pending_max,
            ..Environment::default()
        },
    )
}

fn runner(cases: u32) -> TestRunner {
    let config = ProptestConfig {
        cases,
        failure_persistence: None,
        max_shrink_iters: 200,
        ..ProptestConfig::default()
    };
    TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha))
}

/// Takes `cases` walks, and shrinks the first for which `go` returns a violated property.
pub fn check<S: Strategy, T>(
    walks: S,
    cases: u32,
    go: impl Fn(S::Value) -> Result<T, &'static str>,
) -> Result<(), TestError<S::Value>> {
    let test = |walk| go(walk).map(drop).map_err(TestCaseError::fail);
    runner(cases).run(&walks, test)
}

/// Generates the same `count` walks on every call.
pub fn sample<S: Strategy>(walks: S, count: u32) -> impl Iterator<Item = S::Value> {
    let mut runner = runner(0);
    (0..count).map(move |_| walks.new_tree(&mut runner).expect("a walk").current())
}

pub fn actions<M: Model>(model: &M, state: &M::State) -> Vec<M::Action> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions
}

/// Takes the first allowed action that changes the state, in cyclic order from the index `first`.
pub fn step<M: Model<Action: Copy>>(
    model: &M,
    state: &M::State,
    first: usize,
    is_allowed: impl Fn(&M::Action) -> bool,
) -> Option<(M::Action, M::State)> {
    let mut actions = actions(model, state);
    actions.retain(is_allowed);
    let first = first % actions.len().max(1);
    actions.rotate_left(first);
    let mut steps = actions.into_iter();
    steps.find_map(|action| Some((action, model.next_state(state, action)?)))
}

impl Schedule {
    /// Takes the step that `choice` selects, if there is one. The environment never stabilises.
    pub fn next<P: Protocol + 'static, A: Application<P> + 'static>(
        &self,
        model: &System<P, A>,
        state: &SystemState<P, A>,
        choice: u16,
        is_disruptive: fn(&P::Request) -> bool,
    ) -> Option<(Action<P>, SystemState<P, A>)> {
        if choice.is_multiple_of(self.crash_every) {
            let crash = crash(model, state, choice / self.crash_every)?;
            return Some((crash, model.next_state(state, crash)?));
        }
        let allows_mishap = (choice / 16).is_multiple_of(self.mishap_every);
        step(model, state, choice.into(), |action| match action {
            Action::Stabilise => false,
            Action::Timeout(..) | Action::Drop(_) => allows_mishap,
            Action::Submit(_, request) => allows_mishap || !is_disruptive(request),
            _ => true,
        })
    }
}

/// The crash of one process, if any is up, and with it goes a part of what it had in flight: on a bag any part, on a FIFO
/// link what was sent last.
fn crash<P, A>(model: &System<P, A>, state: &SystemState<P, A>, choice: u16) -> Option<Action<P>>
where
    P: Protocol + 'static,
    A: Application<P> + 'static,
{
    let live: Vec<ProcessId> = state.live().map(|(id, _)| id).collect();
    let victim = *live.get(usize::from(choice) % live.len().max(1))?;
    let sent = state.network.in_flight().filter(|e| e.from == victim);
    let lost: Vec<_> = match model.environment().network {
        NetworkKind::Set => Vec::new(),
        NetworkKind::Bag => {
            let is_lost = |number: usize| choice.rotate_left(number as u32 % 16) & 1 == 1;
            let numbered = sent.enumerate().filter(|(number, _)| is_lost(*number));
            numbered.map(|(_, envelope)| envelope).collect()
        }
        NetworkKind::Fifo => {
            let to = ProcessId(choice % state.processes.len() as u16);
            let link: Vec<_> = sent.filter(|e| e.to == to).collect();
            let kept = usize::from(choice / 7) % (link.len() + 1);
            link[kept..].to_vec()
        }
    };
    Some(Action::Crash(victim, Interned::new(lost)))
}
