//! The model of write-once registers, which stay linearizable despite node and network faults.

use std::collections::BTreeSet;

use itertools::Itertools;
use quorate::paxos::{self, Progress, Published, Rules};
use quorate::protocol::ProcessId;
use quorate::registers::{Decree, Kept, Message, Register, Registers, Role, State, Timer};
use quorate::replication::{self, Output, Request};
use quorate_checker::shown::Fact;
use quorate_checker::{Claimed, Condition, Property};
use quorate_system::mutant::Like;
use quorate_system::scoped::{self, without_network};
use quorate_system::{
    Action, Application, Envelope, Event, Knowledge, Process, System, SystemState,
};

use crate::presentation::properties;
use crate::register::{self, History, Operation, Value};
use crate::replication::Key;
use crate::replication::object::{Object, WriteOnceRegisters};
use crate::{property, steps};

pub(crate) mod entry;
pub(crate) mod mutants;
pub mod parameters;
pub(crate) mod shown;
pub(crate) mod spent;

use parameters::Parameters;
use spent::has_written;

/// The register that all clients use. One suffices, because each register runs an independent Paxos
/// instance.
pub const KEY: Key = 'x';

/// Write-once registers, or one of their mutants.
pub trait AnyRegisters: Like<Registers<Key, Value>> + Sync + 'static {}

impl<P: Like<Registers<Key, Value>> + Sync + 'static> AnyRegisters for P {}

/// The clients. Client `i` performs only operation `i`.
#[derive(Clone, Debug)]
pub struct Clients {
    /// For each client, the node that it contacts and the operation that it requests.
    pub operations: Vec<(ProcessId, Operation)>,
    /// A second node at which a writer retries while it has no response.
    pub asked_again: Option<ProcessId>,
    /// The highest round that a proposer may begin.
    pub rounds: u64,
    /// Whether nodes exchange `Decision` messages. Otherwise they learn only from `Accepted`.
    pub decisions: bool,
    /// Whether a read can time out.
    pub reads_again: bool,
    /// Whether obsolete messages are discarded.
    pub forgets_spent: bool,
}

impl Clients {
    /// Whether any client sends its request to `node`.
    fn is_asked(&self, node: ProcessId) -> bool {
        let mut asked = self.operations.iter();
        asked.any(|(asked, _)| *asked == node) || self.asked_again == Some(node)
    }

    /// True if `node` can learn nothing from a `Decision` message.
    ///
    /// The search needs this to discard old messages. A Paxos request from an abandoned ballot
    /// looks useless, but its receiver may still reply with a `Decision`. The request may be
    /// discarded only if that reply would tell its sender, `node`, nothing new.
    fn is_answered_in_vain<P: AnyRegisters>(&self, node: Knowledge<'_, P>) -> bool {
        !self.decisions || has_written(node, KEY)
    }

    fn permits_campaign(&self, node: ProcessId, decree: &Decree<Value>) -> bool {
        next_round(node, decree).is_none_or(|round| round <= self.rounds)
    }
}

/// If the proposer on `node` is waiting to retry, returns the round of its next ballot.
pub(crate) fn next_round(node: ProcessId, decree: &Decree<Value>) -> Option<u64> {
    let paxos::State::Proposer(proposer) = decree.role(Role::Proposer) else {
        return None;
    };
    let Progress::Waiting { heard } = proposer.progress else {
        return None;
    };
    // The last argument is the proposer's id, which equals the id of its node.
    let next = Published.ballot(proposer.ballot(), Some(heard), node);
    Some(next.round)
}

impl<P: AnyRegisters> Application<P> for Clients {
    type View = History;

    fn facts(&self, protocol: &P, _: &Process<P>, knows: &P::State) -> Vec<Fact> {
        shown::facts(protocol, knows)
    }

    fn recognises(&self, predicate: &str, action: &Action<P>, events: &[Event<P>]) -> bool {
        let operation = steps::submitted(action).map(|request| &request.operation);
        let writes = matches!(operation, Some(replication::Operation::Write(_)));
        match predicate {
            "write-at-0" => writes && steps::is_at(action, 0),
            "write-at-1" => writes && steps::is_at(action, 1),
            "retry" => writes && action.process() == self.asked_again,
            "read" => matches!(operation, Some(replication::Operation::Read)),
            "read-timeout" => matches!(steps::fired(action), Some(Timer::Read(_))),
            "decision" => steps::sent(events).any(|sent| {
                matches!(
                    sent,
                    Message::Decree {
                        message: paxos::Message::Decision { .. },
                        ..
                    }
                )
            }),
            _ => false,
        }
    }

    fn initial(&self) -> History {
        let register = register::Register {
            holds: 0,
            once: true,
        };
        History::new(register)
    }

    fn requests(&self, history: &History, requests: &mut Vec<(ProcessId, Request<Key, Value>)>) {
        for (client, (node, operation)) in (0..).zip(&self.operations) {
            let nodes = match (history.invoked(client), history.waits(client)) {
                (0, _) => vec![*node],
                (_, true) if *operation != Operation::Read => {
                    self.asked_again.into_iter().collect()
                }
                _ => continue,
            };
            let request = Request {
                ticket: client.into(),
                key: KEY,
                operation: match *operation {
                    Operation::Write(value) => replication::Operation::Write(value),
                    Operation::Read => replication::Operation::Read,
                },
            };
            requests.extend(nodes.into_iter().map(|node| (node, request.clone())));
        }
    }

    fn may_withhold(&self, _: ProcessId, _: &P::State, _: &P::Timer) -> bool {
        false
    }

    fn submitted(
        &self,
        history: &History,
        _: ProcessId,
        request: &Request<Key, Value>,
    ) -> Option<History> {
        let operation = WriteOnceRegisters::asked(&request.operation);
        let client = u16::try_from(request.ticket).expect("a client's number");
        let mut next = history.clone();
        next.invoke(client, operation);
        (next != *history).then_some(next)
    }

    fn told(
        &self,
        history: &History,
        _: ProcessId,
        output: &Output<Option<Value>>,
    ) -> Option<History> {
        let client = u16::try_from(output.ticket).expect("a client's number");
        let mut next = history.clone();
        next.answer(client, WriteOnceRegisters::told(&output.response));
        (next != *history).then_some(next)
    }

    fn forgets(&self) -> bool {
        self.forgets_spent || !self.decisions
    }

    fn is_lost(&self, envelope: &Envelope<Message<Key, Value>>) -> bool {
        let Message::Decree { message, .. } = &envelope.message else {
            return false;
        };
        match message {
            paxos::Message::Decision { .. } => !self.decisions,
            // If nodes do not exchange decisions, a node without a client need not learn the value.
            paxos::Message::Accepted { .. } => !self.decisions && !self.is_asked(envelope.to),
            _ => false,
        }
    }

    fn spent_rules(&self) -> usize {
        match self.forgets_spent {
            true => spent::RULES,
            false => 0,
        }
    }

    fn is_past_for_sender(
        &self,
        rule: usize,
        envelope: &Envelope<Message<Key, Value>>,
        sender: Knowledge<'_, P>,
    ) -> bool {
        spent::is_past_for_sender(rule, &envelope.message, sender, |sender, _| {
            self.is_answered_in_vain(sender)
        })
    }

    fn is_past_for_receiver(
        &self,
        rule: usize,
        envelope: &Envelope<Message<Key, Value>>,
        receiver: Knowledge<'_, P>,
    ) -> bool {
        spent::is_past_for_receiver(rule, &envelope.message, receiver)
    }

    const SPENDS_BY_VIEW: bool = true;

    /// The search may discard a read's `Poll` and `Vote` messages once the read has finished. But a
    /// node's state cannot distinguish a finished read from one that has not begun. This method
    /// tells the two apart by checking that the read was invoked in `history`.
    ///
    /// A finished read never starts again, because a client does not retry a read, even after a
    /// crash.
    fn is_past_for_view(
        &self,
        _: usize,
        envelope: &Envelope<Message<Key, Value>>,
        history: &History,
    ) -> bool {
        match &envelope.message {
            Message::Decree { .. } => true,
            Message::Poll { ticket, .. } | Message::Vote { ticket, .. } => {
                let client = u16::try_from(*ticket).expect("a client's number");
                history.invoked(client) > 0
            }
        }
    }

    fn permits(&self, node: ProcessId, knows: &State<Key, Value>, timer: &Timer<Key>) -> bool {
        match timer {
            Timer::Decree {
                timer: paxos::Timer::Campaign,
                key,
                ..
            } => match knows.get(key) {
                Some(Register::Open(decree)) => self.permits_campaign(node, decree),
                _ => true,
            },
            Timer::Decree {
                timer: paxos::Timer::Inquire,
                ..
            } => self.decisions,
            Timer::Decree { .. } => true,
            Timer::Read(_) => self.reads_again,
        }
    }
}

/// The model: a [`System`] of register nodes and their clients.
pub(crate) type Model<P> = System<P, Clients>;

properties! {
    /// The clients' history is linearizable.
    pub LINEARIZABLE = "what clients are told is linearizable",
        title "The register is linearizable";
    /// Nodes agree on the chosen value.
    pub AGREEMENT = "no two nodes know, or have written down, that different values were chosen",
        title "Agreement: no two nodes learn different values";
    /// A node writes to disk everything that it needs to restore its durable state after a crash.
    pub READS_BACK = "whoever comes up again finds what it believes durable",
        title "Recovery restores exactly the durable state";
    /// All nodes hold the same value at every moment. This is sometimes called strong consistency.
    /// A register can be linearizable without having this property.
    pub SAME_EVERYWHERE = "all nodes hold the same at every moment",
        title "All running nodes hold the same value at all times",
        reason "A chosen value reaches the nodes by messages, so one node learns it before \
                another.";
    ALL_ANSWERED = "all clients have an answer",
        title "Every client receives a response";
}

/// Builds the clients. Client `i` contacts node `i`, and the writers have the lowest indexes.
pub(crate) fn clients(parameters: &Parameters) -> Clients {
    let writes = (1..=parameters.writers).map(Operation::Write);
    let reads = (0..parameters.readers).map(|_| Operation::Read);
    let nodes = (0..).map(ProcessId);
    let other = ProcessId(u16::from(parameters.writers) + u16::from(parameters.readers));
    Clients {
        operations: nodes.zip(writes.chain(reads)).collect(),
        asked_again: parameters.asks_again.then_some(other),
        rounds: parameters.rounds,
        decisions: parameters.decisions,
        reads_again: parameters.reads_again,
        forgets_spent: parameters.forgets_spent,
    }
}

/// Builds the protocol. The parameters must be valid.
pub fn protocol(parameters: &Parameters) -> Registers<Key, Value> {
    Registers::new(parameters.nodes.into()).expect("valid parameters")
}

/// Builds the model and its properties.
pub fn model<P: AnyRegisters>(parameters: &Parameters, protocol: P) -> Claimed<Model<P>> {
    let properties = [
        property::every_view(LINEARIZABLE, |_: &Model<P>, view| view.is_linearizable()),
        property::always(
            AGREEMENT,
            |_: &Model<P>, state: &SystemState<P, Clients>| chosen(state).len() <= 1,
        ),
        Property::holds(READS_BACK, scoped::recovery_reads_back()),
        Property::fails(
            SAME_EVERYWHERE,
            Condition::always(|_, state: &SystemState<P, Clients>| {
                state.live().map(|(_, knows)| held(knows)).all_equal()
            }),
        ),
        property::some_view(ALL_ANSWERED, |model: &Model<P>, view| {
            let clients = 0..model.application().operations.len() as u16;
            let has_answer = |client| view.invoked(client) > 0 && !view.waits(client);
            clients.into_iter().all(has_answer)
        }),
    ];
    let properties = properties.map(without_network).into();
    let model = System::new(
        protocol,
        clients(parameters),
        parameters.environment.clone(),
    );
    property::claimed(model, properties, Vec::new())
}

fn held(knows: &State<Key, Value>) -> Option<Value> {
    match knows.get(&KEY)? {
        Register::Chosen(value) => Some(*value),
        Register::Open(_) => None,
    }
}

/// The values that nodes know to be chosen, or have on their disks as chosen.
fn chosen<P: AnyRegisters>(state: &SystemState<P, Clients>) -> BTreeSet<Value> {
    let mut chosen = BTreeSet::new();
    for process in &state.processes {
        if let Some(knows) = process.state()
            && let Some(Register::Chosen(value)) = knows.get(&KEY)
        {
            chosen.insert(*value);
        }
        if let Some(Kept::Chosen(value)) = process.durable.0.get(&KEY) {
            chosen.insert(*value);
        }
    }
    chosen
}
