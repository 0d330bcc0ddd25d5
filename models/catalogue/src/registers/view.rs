//! Shows each register of a node in the Explorer: either its Paxos roles or its chosen value.

use quorate::protocol::{ProcessId, Protocol};
use quorate::registers::{Register, Role, State};
use quorate_actors::shown::paxos as shown;
use quorate_checker::shown::Fact;
use quorate_checker::words::words;

use crate::register::Value;
use crate::replication::Key;

/// The labelled values that the Explorer shows for a running node.
pub fn facts(protocol: &impl Protocol, state: &State<Key, Value>) -> Vec<Fact> {
    // Paxos gives each role of a node its own process id. Map these ids back to the nodes.
    let nodes = protocol.processes() as u16;
    let name = |process: ProcessId| protocol.name(ProcessId(process.0 % nodes));
    let mut facts = Vec::new();
    for (register, knows) in state {
        match knows {
            Register::Chosen(value) => facts.push(
                Fact::new(register.to_string(), words(value))
                    .meaning("The chosen value of this register. It is final."),
            ),
            Register::Open(decree) => {
                let roles = [Role::Proposer, Role::Acceptor, Role::Learner];
                let roles = roles
                    .iter()
                    .flat_map(|role| shown::facts(&name, decree.role(*role)));
                facts.extend(roles.map(|fact| Fact {
                    name: format!("{register}: {}", fact.name),
                    ..fact
                }));
            }
        }
    }
    facts
}
