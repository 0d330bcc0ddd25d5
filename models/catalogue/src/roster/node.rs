//! Models one node of the cluster. It follows the loop of the real `MemberService`, without I/O.

use std::sync::Arc;

use quorate::protocol::{Driver, HoldBack, Input, Outside, ProcessId, Protocol};
use quorate::raft::{Durable, Message, Output, Proposal, Request, Role, State, Timer};
use quorate::roster::{Address, Coordinator, Incarnation, Peering, Relocation, Roster, Update};

use super::machine::{Machine, Server};

/// The sender of a request to change the membership.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(super) enum Caller {
    /// The operator who sets up the initial state, by making the membership changes in `--before`.
    Preparation,
    Operator(usize),
    /// A new node that asks to join.
    Joiner(ProcessId),
}

/// The status of the host on which one node runs.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "hosts are interned")]
pub(super) enum Host {
    /// The node has no persistent state yet.
    Empty,
    Stopped(Store),
    Running(Process),
    /// The node never runs again. The cluster removed or rejected it, or it stopped after learning
    /// that its disk had been replaced.
    Retired,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(super) struct Store {
    pub(super) disk: Incarnation,
    pub(super) durable: Durable<Machine>,
    pub(super) roster: Arc<Roster>,
    pub(super) relocation: Option<Relocation>,
}

impl Store {
    pub(super) fn new(disk: Incarnation, roster: Arc<Roster>) -> Self {
        Self {
            disk,
            durable: Durable::default(),
            roster,
            relocation: None,
        }
    }

    pub(super) fn peering(&self, me: ProcessId) -> Peering {
        let roster = Arc::clone(&self.roster);
        Peering::new(me, self.disk.clone(), roster, self.relocation.clone())
    }
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(super) struct Process {
    pub(super) raft: State<Machine>,
    pub(super) peering: Peering,
    pub(super) coordinator: Coordinator<Caller>,
    pub(super) listens_at: Address,
}

/// The messages that a step sends, each with its receiver.
#[derive(Default)]
pub(super) struct Sent(pub(super) Vec<(ProcessId, Message<Machine>)>);

impl Outside<Server> for Sent {
    fn send(&mut self, to: ProcessId, message: Message<Machine>) {
        self.0.push((to, message));
    }

    fn emit(&mut self, _: Output<Machine>) {}

    fn set_timer(&mut self, _: Timer) {}

    fn cancel_timer(&mut self, _: Timer) {}
}

/// The input that proposes `command`. `Ok` is a write, and `Err` is a membership update rather than
/// a failure.
pub(super) fn propose(command: Result<u8, Update>) -> Input<Server> {
    let origin = None;
    Input::Submit(Request::Propose(vec![Proposal::Command {
        origin,
        command,
    }]))
}

impl Process {
    pub(super) fn start(server: &Server, me: ProcessId, store: &Store, address: Address) -> Self {
        let mut process = Self {
            raft: server.initial(me),
            peering: store.peering(me),
            coordinator: Coordinator::default(),
            listens_at: address,
        };
        process.step(server, me, Input::Start(store.durable.clone()));
        process
    }

    pub(super) fn step(&mut self, server: &Server, me: ProcessId, input: Input<Server>) -> Sent {
        let mut sent = Sent::default();
        let mut driver = Driver {
            state: std::mem::replace(&mut self.raft, server.initial(me)),
            hold_back: HoldBack::new(),
        };
        driver.step(server, me, input, &mut sent);
        driver.all_durable(server, me, &mut sent);
        server.assert_consistent(&driver.state);
        self.raft = driver.state;
        (self.peering).on_applied(&self.raft.applied.machine.membership);
        sent
    }

    pub(super) fn store(&self, server: &Server) -> Store {
        Store {
            disk: self.peering.disk().clone(),
            durable: server.durable(&self.raft),
            roster: Arc::clone(self.peering.committed()),
            relocation: self.peering.relocation().cloned(),
        }
    }

    pub(super) fn leads(&self) -> bool {
        matches!(self.raft.role, Role::Leader(_))
    }

    /// Whether the node is a leader that has committed a log entry of its current term.
    pub(super) fn serves(&self) -> bool {
        matches!(&self.raft.role, Role::Leader(leader) if self.raft.commit >= leader.first)
    }
}
