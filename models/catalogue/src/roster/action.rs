//! The actions of the model.

use quorate::protocol::ProcessId;
use quorate_checker::shown::ActionKind;

use super::node::Caller;

#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(super) enum Action {
    /// Delivers the oldest message on the connection from the first node to the second.
    Deliver(ProcessId, ProcessId),
    Heartbeat(ProcessId),
    Campaign(ProcessId),
    /// The `Caller` requests a membership change. The `ProcessId` is the leader that it asks.
    Request(Caller, ProcessId),
    Start(ProcessId),
    Heal,
    Write(ProcessId),
    Compact(ProcessId),
    Crash(ProcessId),
    Drop(ProcessId, ProcessId),
    Wipe(ProcessId),
    Relocate,
}

pub(super) fn describe(action: Action, message: &str, change: &str) -> (ActionKind, String) {
    let at = |kind, node: ProcessId, verb: &str| (kind, format!("node {} {verb}", node.0));
    match action {
        Action::Deliver(from, to) => at(
            ActionKind::Delivery,
            to,
            &format!("receives {message} from node {}", from.0),
        ),
        Action::Heartbeat(node) => at(ActionKind::Timer, node, "sends heartbeats"),
        Action::Campaign(node) => at(ActionKind::Timer, node, "times out"),
        Action::Request(caller, leader) => {
            let caller = match caller {
                Caller::Preparation => "an operator".to_owned(),
                Caller::Operator(operator) => format!("operator {}", operator + 1),
                Caller::Joiner(node) => format!("node {}", node.0),
            };
            (
                ActionKind::Request,
                format!("{caller} asks node {} to {change}", leader.0),
            )
        }
        Action::Start(node) => at(ActionKind::Other, node, "is started"),
        Action::Heal => (ActionKind::Other, "the partition heals".to_owned()),
        Action::Write(node) => at(ActionKind::Request, node, "receives a write"),
        Action::Compact(node) => at(ActionKind::Request, node, "compacts its log"),
        Action::Crash(node) => at(ActionKind::Fault, node, "crashes"),
        Action::Drop(from, to) => at(
            ActionKind::Fault,
            from,
            &format!("loses its connection to node {}", to.0),
        ),
        Action::Wipe(node) => at(ActionKind::Fault, node, "loses its disk"),
        Action::Relocate => (
            ActionKind::Request,
            "all nodes are stopped and moved".to_owned(),
        ),
    }
}
