//! Simulates a process whose disk syncs take time, to measure latency in random runs.
//!
//! `Driver` decides which effects wait for the disk, as it does on a real node. One sync runs at a
//! time. It makes durable all the writes that were pending when it began.

use std::borrow::Cow;
use std::fmt::Debug;
use std::time::Duration;

use quorate::protocol::{Driver, HoldBack, Input, Protocol};
use quorate_checker::Host;
use stateright::actor::{ActorModelAction, Out};

use super::code::Stepped;
use super::{MessageOf, Node};

#[derive(Debug)]
struct SyncEnds;

pub struct SlowDisk<P: Protocol> {
    node: Node<P>,
    sync: Duration,
    /// The contents of the disk, or `None` before the process takes its first step.
    disk: Option<P::Durable>,
    hold_back: HoldBack<P>,
    /// The number of pending writes that become durable when the current sync ends.
    syncing: usize,
}

impl<P: Protocol + Clone> SlowDisk<P> {
    pub fn new(node: &Node<P>, sync: Duration) -> Self {
        Self {
            node: node.clone(),
            sync,
            disk: None,
            hold_back: HoldBack::new(),
            syncing: 0,
        }
    }
}

impl<P: Protocol + Clone> Host<Node<P>> for SlowDisk<P> {
    fn step(
        &mut self,
        state: &mut Cow<'_, P::State>,
        action: Option<ActorModelAction<MessageOf<P>, P::Timer, ()>>,
        out: &mut Out<Node<P>>,
    ) -> Option<Duration> {
        let node @ Node { protocol, me, .. } = &self.node;
        let input = match action {
            None => None,
            Some(ActorModelAction::Deliver { src, msg, .. }) => Some(node.input(state, src, msg)?),
            Some(ActorModelAction::Timeout(_, timer)) => Some(Input::Timeout(timer)),
            Some(_) => unreachable!("a node makes no random choice"),
        };
        let mut step = |state: P::State, input: Option<Input<P>>| -> Stepped<P> {
            let mut commands = node.commands(
                self.disk.get_or_insert_with(|| protocol.durable(&state)),
                out,
            );
            let mut driver = Driver {
                state,
                hold_back: std::mem::take(&mut self.hold_back),
            };
            match input {
                Some(input) => driver.step(protocol, *me, input, &mut commands),
                None => driver.durable(
                    protocol,
                    *me,
                    std::mem::take(&mut self.syncing),
                    &mut commands,
                ),
            }
            self.hold_back = driver.hold_back;
            commands.finish(driver.state)
        };
        let stepped = match input {
            Some(input) => node.bug.around(state, input, &*node.timeouts, |state, it| {
                step(state, Some(it))
            }),
            None => step(state.as_ref().clone(), None),
        };
        Node::apply(stepped, state, out);
        (self.syncing == 0 && !self.hold_back.is_empty()).then(|| {
            self.syncing = self.hold_back.len();
            self.sync
        })
    }

    fn timer(&self) -> &'static dyn Debug {
        &SyncEnds
    }
}
