//! A replicated high-water mark: three nodes keep the highest number that any of them was given.

use quorate::protocol::{Effects, Input, ProcessId, ProcessSet, Protocol};
use serde::{Deserialize, Serialize};

/// The protocol.
#[derive(Clone, Debug)]
pub struct HighWater;

/// The volatile state of a node.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Node {
    /// The highest number so far.
    pub mark: u64,
    /// The peers that have not yet confirmed the mark.
    waiting: ProcessSet,
}

/// A message between nodes.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub enum Message {
    /// Raise your mark to this number.
    Raise(u64),
    /// The reply, with the sender's mark.
    Raised(u64),
}

impl Node {
    fn raise(&mut self, number: u64, fx: &mut dyn Effects<HighWater>) {
        if number > self.mark {
            self.mark = number;
            fx.persist(number);
        }
    }

    fn replicate(&mut self, peers: ProcessSet, fx: &mut dyn Effects<HighWater>) {
        self.waiting = peers;
        fx.send_all(peers.iter(), &Message::Raise(self.mark));
        fx.set_timer(());
    }
}

impl Protocol for HighWater {
    type State = Node;
    type Message = Message;
    type Timer = ();
    type Durable = Option<u64>;
    type Request = u64;
    type Output = u64;

    fn step(&self, me: ProcessId, node: &mut Node, input: Input<Self>, fx: &mut dyn Effects<Self>) {
        let peers = (0..3).map(ProcessId).filter(|id| *id != me).collect();
        match input {
            Input::Start(None) | Input::Durable(_) => {}
            Input::Start(Some(mark)) => {
                node.mark = mark;
                node.replicate(peers, fx);
            }
            Input::Submit(number) => {
                node.raise(number, fx);
                node.replicate(peers, fx);
            }
            Input::Timeout(()) => node.replicate(node.waiting, fx),
            Input::Receive { from, message } => match message {
                Message::Raise(number) => {
                    node.raise(number, fx);
                    fx.send(from, Message::Raised(node.mark));
                }
                Message::Raised(number) => {
                    // This node and the sender are a majority.
                    node.raise(number, fx);
                    fx.emit(number);
                    if number == node.mark {
                        node.waiting.remove(from);
                    }
                    if node.waiting.is_empty() {
                        fx.cancel_timer(());
                    }
                }
            },
        }
    }

    fn processes(&self) -> usize {
        3
    }

    fn name(&self, id: ProcessId) -> String {
        format!("node {}", id.0)
    }

    fn initial(&self, _: ProcessId) -> Node {
        Node::default()
    }

    fn timers(&self, node: &Node) -> Vec<()> {
        Vec::from_iter((!node.waiting.is_empty()).then_some(()))
    }

    fn durable(&self, node: &Node) -> Option<u64> {
        (node.mark > 0).then_some(node.mark)
    }
}
