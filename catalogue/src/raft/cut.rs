//! Runs Raft in the [scenario](quorate_system::adversary) of the CAP theorem: the network partitions
//! permanently, one client writes on one side, and another client reads on the other side.
//!
//! The minority side starts elections forever, so terms are [renumbered](super::terms) to keep the
//! state space finite. No message crosses the partition, so each side is renumbered independently.

use quorate::protocol::Protocol;
use quorate::raft::{Output, Proposal, Register, Request, Role, State, Term};
use quorate_system::adversary::{Access, Adversary, Answer, Attack, Served, attack};
use quorate_system::{Application, Renumbering, System, SystemState};

use super::mutants::Mutant;
use super::other_terms::{HaveTerms, Servers};
use super::parameters::Parameters;
use super::properties::AnyRaft;
use super::terms::Terms;

/// Checks the mutant on three servers. One server receives a write and another receives a read.
/// Tries every choice of these two servers, with every partition that separates them.
pub fn attacks_on(mutant: &Mutant) -> Vec<Attack> {
    attack(&Clients, || mutant.protocol(&Parameters::default()))
}

/// Clients of the replicated register.
#[derive(Clone, Copy, Debug)]
struct Clients;

impl<P: AnyRaft> Served<P> for Clients {
    fn request(&self, access: Access) -> Request<Register> {
        match access {
            Access::Write => Request::Propose(vec![Proposal::Command {
                origin: None,
                command: 1,
            }]),
            Access::Read => Request::Read(vec![(1, ())]),
        }
    }

    fn answer(&self, _: Access, output: &Output<Register>) -> Option<Answer> {
        match output {
            // The network partitions only after the leader has committed its whole log. A log entry
            // that commits later must therefore be the client's write.
            Output::Committed { .. } => Some(Answer::Written),
            Output::Answered { reply: 0, .. } => Some(Answer::Initial),
            Output::Answered { .. } => Some(Answer::Other),
            Output::Refused { .. } => Some(Answer::Refused),
            _ => None,
        }
    }

    /// The partition may begin once some leader has a non-empty, fully committed log.
    fn are_ready(&self, servers: &[&State<Register>]) -> bool {
        let mut servers = servers.iter();
        servers.any(|server| {
            let last = server.log.last().index;
            matches!(server.role, Role::Leader(_)) && last > 0 && server.commit == last
        })
    }

    fn canonical(
        &self,
        system: &System<P, Adversary<Self>>,
        state: &SystemState<P, Adversary<Self>>,
    ) -> SystemState<P, Adversary<Self>> {
        canonical_on_each_side::<P, _, Servers>(system, state)
    }
}

/// Renumbers the terms in `state` canonically, to keep the state space finite. Each side of the
/// permanent partition gets its own numbering, because no message crosses the partition.
pub fn canonical_on_each_side<P: Protocol, A: Application<P>, T: HaveTerms<P>>(
    system: &System<P, A>,
    state: &SystemState<P, A>,
) -> SystemState<P, A> {
    let is_beyond = |server| state.cut.contains(server);
    let names = [false, true].map(|side| {
        let mut terms = Terms::default();
        for &process in &state.processes {
            if is_beyond(process.id) == side {
                terms.note_process::<P, A, T>(system, process);
            }
        }
        for envelope in state.network.in_flight() {
            if [envelope.from, envelope.to].map(is_beyond) == [side; 2] {
                terms.note_message::<P, A, T>(system, envelope);
            }
        }
        Renumbering::new(terms.names(Term::MAX))
    });
    system.renumbered(
        state,
        // Each side of the partition renumbers its terms separately, and a message uses its
        // sender's numbering. A message to the other side never arrives, so the two numberings
        // never mix.
        |server| &names[usize::from(is_beyond(server))],
        |process, names| T::renamed_process(process, &mut |kind, term| names.name(kind, term)),
        |message, names| T::renamed_message(message, &mut |kind, term| names.name(kind, term)),
    )
}
