//! Counts the messages, message delays and log writes of one decision in a failure-free run.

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
    /// Messages sent, excluding those between processes on the same node.
    pub between_nodes: usize,
    /// The length of the longest causal chain of messages until the decision is known.
    pub delays: usize,
    /// Forced log writes, which must be durable before the process's later effects happen.
    pub forced: usize,
    /// Non-forced log writes.
    pub lazy: usize,
}

/// One row of the cost table, also serialised as JSON.
#[derive(Clone, Debug, Serialize)]
pub struct CostReport {
    /// The model's name.
    pub model: &'static str,
    /// The size of the instance, such as its number of participants or acceptors.
    pub processes: String,
    /// A short description of the measured run.
    pub run: &'static str,
    /// The cost of the run.
    #[serde(flatten)]
    pub cost: Cost,
}

/// Builds a table with one row for each of `costs`.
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
            "acceptors, and a leader that already holds their promises skips phase 1.\n",
            "`quorate bench` counts more for atomic commit: its coordinator first sends the\n",
            "work to each participant, which takes two more messages each and two delays.\n",
            "Its delays end when the coordinator decides, one before the participants do.",
        )),
        objects: costs.iter().map(json_line).collect(),
        is_complete: true,
    }
}

/// Describes a run whose cost is measured: which requests the clients submit, and which part of the
/// run counts towards the cost.
#[derive_where(Clone, Copy, Debug)]
pub struct Counted<P: Protocol + 'static, A: Application<P> + 'static> {
    /// Filters the requests that the model's clients can make. The run submits a request only if
    /// this function returns true for it.
    pub asks: fn(ProcessId, &P::Request) -> bool,
    /// Counting begins when this predicate first becomes true. The step that makes it true is
    /// counted.
    pub begins: fn(&SystemState<P, A>) -> bool,
    /// True once the decision has reached the processes that need it, such as the learner in Paxos.
    /// Later messages do not count towards `Cost::delays`.
    pub ends: fn(&SystemState<P, A>) -> bool,
    /// Maps a process to the node that hosts it. Several processes may share a node.
    pub node: fn(&P, ProcessId) -> usize,
}

/// Measures one complete run in synchronous rounds. Each round delivers the messages that were in
/// flight at its start, as if all links had the same latency.
pub fn cost<P, A>(protocol: P, application: A, counted: &Counted<P, A>) -> Cost
where
    P: Protocol + 'static,
    A: Application<P> + 'static,
{
    cost_when(|_| true, protocol, application, counted)
}

/// Like `cost`, but first runs the system without requests until `is_ready` holds.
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
        // Count a retransmission even while an earlier copy is in flight.
        copies_max: u8::MAX,
        // This setting matters only for reaching a state where `is_ready` holds. No timer fires in
        // the measured run that follows.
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
