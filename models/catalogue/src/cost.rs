//! Counts the messages, message delays and log writes of one decision in a failure-free run.

use quorate::protocol::{Input, ProcessId, Protocol};
use quorate_checker::report::{AddedTable, Cell, json_line};
use serde::Serialize;

use crate::lockstep::{Lockstep, Stepped};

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
pub(crate) fn table(costs: &[CostReport]) -> AddedTable {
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

/// Describes a run whose cost is measured.
pub(crate) struct Counted<P: Protocol> {
    /// The clients submit these before any message arrives.
    pub requests: Vec<(ProcessId, P::Request)>,
    /// Counting begins with the step that makes this true.
    pub begins: fn(&Lockstep<'_, P>) -> bool,
    /// True once the decision has reached the processes that need it, such as the learner in Paxos.
    /// Later messages do not count towards `Cost::delays`.
    pub ends: fn(&Lockstep<'_, P>) -> bool,
    /// Maps a process to the node that hosts it. Several processes may share a node.
    pub node: fn(&P, ProcessId) -> usize,
}

/// Measures one complete run, as if all links had the same latency.
pub(crate) fn cost<P: Protocol>(protocol: &P, counted: Counted<P>) -> Cost {
    let node = |process| (counted.node)(protocol, process);
    let (mut cost, mut run) = (Cost::default(), Lockstep::new(protocol));
    for (process, request) in counted.requests {
        let stepped = run.step(process, Input::Submit(request));
        if (counted.begins)(&run) {
            cost.add(&stepped, node);
        }
    }
    let mut has_begun = (counted.begins)(&run);
    while !run.is_idle() {
        if has_begun && !(counted.ends)(&run) {
            cost.delays += 1;
        }
        run.round(|run, stepped| {
            has_begun |= (counted.begins)(run);
            if has_begun {
                cost.add(&stepped, node);
            }
        });
    }
    cost
}

impl Cost {
    fn add(&mut self, stepped: &Stepped, node: impl Fn(ProcessId) -> usize) {
        let receivers = stepped.receivers.iter();
        let remote = receivers.filter(|to| node(**to) != node(stepped.process));
        self.messages += stepped.receivers.len();
        self.between_nodes += remote.count();
        self.forced += stepped.forced;
        self.lazy += stepped.lazy;
    }
}
