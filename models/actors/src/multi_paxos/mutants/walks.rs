//! Bugs that need more servers or longer logs than the exhaustive checks have.

use quorate::multi_paxos::{Message, Role, State};
use quorate::protocol::Input;
use quorate::replicated_log::{Batch, Term};
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::COUNTS_RESPONSES;
use quorate_actors::logs::mutants::summaries::IGNORES_CHUNKS;

use super::{Bug, MultiPaxos, Mutants};

pub fn all() -> Mutants<Machine> {
    vec![
        Bug::<Machine>::tampering(|_, input| use_one_ballot(input, |first, _| first))
            .named("ranks-by-the-first-vote", "one value in each slot", "a candidate ranks all votes of a promise by the ballot of the first")
            .at("walks"),
        Bug::<Machine>::tampering(|_, input| use_one_ballot(input, |_, last| last))
            .named("ranks-by-the-last-vote", "one value in each slot", "a candidate ranks all votes of a promise by the ballot of the last, as Raft ranks logs")
            .at("walks"),
        Bug::<Machine>::amending(ignore_chunk_responses)
            .named("ignores-chunk-responses", COUNTS_RESPONSES, IGNORES_CHUNKS)
            .at("walks"),
    ]
}

/// Gives all votes of a promise the ballot that `choose` selects from the first and the last one.
fn use_one_ballot(input: &mut Input<MultiPaxos<Machine>>, choose: fn(Term, Term) -> Term) {
    if let Input::Receive { message, .. } = input
        && let Message::Promise { votes, .. } = message
    {
        let first = votes.batches().next().map(|batch| batch.term());
        if let (Some(first), Some(last)) = (first, votes.last_term()) {
            let entries = votes
                .batches()
                .flat_map(|batch| batch.to_vec())
                .collect::<Vec<_>>();
            *votes = Batch::new(choose(first, last), entries).into();
        }
    }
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
