//! What a decision costs when nothing fails: messages, message delays and writes, counted on a run of the model.

use std::collections::VecDeque;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::report::{AddedTable, Cell, json_line};
use serde::Serialize;
use stateright::Model;

use crate::environment::{Environment, NetworkKind, Timers};
use crate::model::{Application, System, SystemState};
use crate::processes::{Action, Event};

/// The cost of one decision.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize)]
pub struct Cost {
    /// Messages sent.
    pub messages: usize,
    /// Those of them that go to another node, if roles share nodes.
    pub between_nodes: usize,
    /// The longest chain of messages of which each waits for the one before, until those who wait for the decision
    /// know it.
    pub delays: usize,
    /// Records that something waits for.
    pub forced: usize,
    /// Records that nothing waits for.
    pub lazy: usize,
}

/// The cost of one decision of a model, for people and programs.
#[derive(Clone, Debug, Serialize)]
pub struct CostReport {
    /// The model's name.
    pub model: &'static str,
    /// How many processes there are of the role that there may be more of.
    pub processes: String,
    /// The run, in a few words.
    pub run: &'static str,
    /// Its cost.
    #[serde(flatten)]
    pub cost: Cost,
}

/// The costs of a model's decisions as a table.
pub fn table(costs: &[CostReport]) -> AddedTable {
    let row = |report: &CostReport| {
        let cost = report.cost;
        let run = format!("{}, {}: {}", report.model, report.processes, report.run);
        let counts = [
            cost.messages,
            cost.between_nodes,
            cost.delays,
            cost.forced,
            cost.lazy,
        ];
        let run = std::iter::once(Cell::Words(run));
        run.chain(counts.map(Cell::Number)).collect()
    };
    AddedTable {
        heading: "Cost of one decision without failures, counted on the model".to_owned(),
        columns: vec!["run", "msgs", "remote", "delays", "forced", "lazy"],
        rows: costs.iter().map(row).collect(),
        footing: Some(concat!(
            "msgs    messages, with each role in a separate process\n",
            "remote  messages between nodes, if one node hosts several roles (coordinator\n",
            "        and participant, or proposer, acceptor and learner)\n",
            "delays  message delays until every participant, or the learner, has decided\n",
            "forced  forced log writes, which later messages wait for\n",
            "lazy    non-forced log writes\n",
            "The guarantees differ. Atomic commit needs every participant's vote, and\n",
            "two-phase commit also depends on its coordinator. Paxos needs any majority of\n",
            "acceptors, and a leader that already holds their promises skips phase 1.",
        )),
        objects: costs.iter().map(json_line).collect(),
        is_complete: true,
    }
}

/// The run whose cost is counted: its requests, and the part of it that counts.
#[derive_where(Clone, Copy, Debug)]
pub struct Counted<P: Protocol + 'static, A: Application<P> + 'static> {
    /// The requests that the application makes, of all that it may make.
    pub asks: fn(ProcessId, &P::Request) -> bool,
    /// Whether it has come so far that it is counted; from there on it is, the step that led there included.
    pub begins: fn(&SystemState<P, A>) -> bool,
    /// Whether those who wait for the decision know it: later messages delay nobody.
    pub ends: fn(&SystemState<P, A>) -> bool,
    /// On which node a process is, if roles share nodes.
    pub node: fn(&P, ProcessId) -> usize,
}

/// Counts a run to its end, in rounds: each delivers all that is in flight when it begins, as on a network whose
/// links are all equally fast.
pub fn cost<P, A>(protocol: P, application: A, counted: &Counted<P, A>) -> Cost
where
    P: Protocol + 'static,
    A: Application<P> + 'static,
{
    cost_when(|_| true, protocol, application, counted)
}

/// The same from the moment on when this is true of all processes: until then the application asks for nothing.
pub fn cost_when<P, A>(
    is_ready: impl Fn(&[&P::State]) -> bool,
    protocol: P,
    application: A,
    counted: &Counted<P, A>,
) -> Cost
where
    P: Protocol + 'static,
    A: Application<P> + 'static,
{
    let environment = Environment {
        network: NetworkKind::Bag,
        // A message that is sent again while it is in flight is one more message.
        copies_max: u8::MAX,
        // They fire until the processes are ready, and then no more.
        timers: Timers::Accurate,
        ..Environment::default()
    };
    let system = System::new(protocol, application, environment);
    let mut states = system.init_states();
    let state = states.pop().expect("a system has an initial state");
    let ready = system.when(&state, is_ready);
    let mut state = ready.expect("the processes come to be ready");
    let mut cost = Cost::default();
    let mut has_begun = (counted.begins)(&state);
    let mut round = VecDeque::new();
    loop {
        let mut enabled = Vec::new();
        system.actions(&state, &mut enabled);
        let request = enabled.iter().copied().find(|action| match action {
            Action::Submit(at, request) => {
                (counted.asks)(*at, request) && system.next_state(&state, *action).is_some()
            }
            _ => false,
        });
        if request.is_none() && round.is_empty() {
            let in_flight = |action: &Action<P>| matches!(action, Action::Deliver(_));
            round.extend(enabled.into_iter().filter(in_flight));
            let delays = has_begun && !(counted.ends)(&state) && !round.is_empty();
            cost.delays += usize::from(delays);
        }
        let Some(next) = request.or_else(|| round.pop_front()) else {
            return cost;
        };
        let step = system.explain(&state, &next);
        let (after, events) = step.expect("what is delivered on a bag is gone");
        state = after;
        has_begun |= (counted.begins)(&state);
        if has_begun {
            let node = |process| (counted.node)(system.protocol(), process);
            events.iter().for_each(|event| cost.add(event, node));
        }
    }
}

impl Cost {
    fn add<P: Protocol>(&mut self, event: &Event<P>, node: impl Fn(ProcessId) -> usize) {
        match event {
            Event::Sent(envelope, true) => {
                self.messages += 1;
                self.between_nodes += usize::from(node(envelope.from) != node(envelope.to));
            }
            Event::Wrote(_, _, true) => self.forced += 1,
            Event::Wrote(_, _, false) => self.lazy += 1,
            _ => {}
        }
    }
}
