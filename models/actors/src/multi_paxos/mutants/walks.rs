//! Bugs that need more servers or longer logs than the exhaustive checks have.

use quorate::multi_paxos::{Message, Role, State};
use quorate::protocol::Input;
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::COUNTS_RESPONSES;
use quorate_actors::logs::mutants::summaries::IGNORES_CHUNKS;

use super::{Bug, MultiPaxos, Mutants};

pub fn all() -> Mutants<Machine> {
    vec![
        Bug::<Machine>::amending(ignore_chunk_responses)
            .named("ignores-chunk-responses", COUNTS_RESPONSES, IGNORES_CHUNKS)
            .at("walks"),
    ]
}

fn ignore_chunk_responses(
    before: &State<Machine>,
    input: &Input<MultiPaxos<Machine>>,
    after: &mut State<Machine>,
) {
    if let Input::Receive { message, .. } = input
        && let Message::Received { .. } = message
        && let (Role::Leader(old), Role::Leader(new)) = (&before.role, &mut after.role)
    {
        new.heard = old.heard;
    }
}
