//! The witness of `--one-batch`: a candidate must merge a batch that only partly overlaps its votes.

use quorate::multi_paxos::{Ballot, Role, Slot};
use quorate::replicated_log::Entry;

use super::{Server, Size, Unphased};

/// The first command of the batch.
const FIRST: u8 = 2;

pub(super) fn add_witness(check: Unphased, size: Size) -> Unphased {
    let has_batch = size.one_batch && size.commands > FIRST;
    let batch_fits = size
        .slots
        .is_none_or(|slots| slots >= size.commands.saturating_sub(1));
    // Server 2 must be elected without server 1, which must then own another ballot.
    let has_rivals = size.servers >= 3 && size.ballots > size.servers;
    if !(has_batch && batch_fits && has_rivals) {
        return check;
    }
    let name = "a promise reports a batch that only partly overlaps the candidate's votes";
    check.witness(name, |it| it.some_pair(votes, overlaps_partly))
}

#[derive(Debug, Hash, PartialEq)]
struct Votes {
    promised: Ballot,
    /// The slot and the ballot of a candidate's last vote, unless that vote is committed.
    candidates_last: Option<(Slot, Ballot)>,
    /// The first slot and the ballot of the batch, if the log has it.
    batch: Option<(Slot, Ballot)>,
}

fn votes(server: &Server) -> Votes {
    let mut votes = Votes {
        promised: server.promised,
        candidates_last: None,
        batch: None,
    };
    let is_candidate = matches!(server.role, Role::Candidate(_));
    for (slot, ballot, entry) in server.log.votes() {
        if is_candidate && slot > server.commit {
            votes.candidates_last = Some((slot, ballot));
        }
        if let Entry::Command { command: FIRST, .. } = entry {
            votes.batch = Some((slot, ballot));
        }
    }
    votes
}

/// The acceptor has sent its promise. That reports the whole batch, because the candidate's vote
/// has a lower ballot.
fn overlaps_partly(candidate: &Votes, acceptor: &Votes) -> bool {
    let (Some((last, own)), Some((first, reported))) = (candidate.candidates_last, acceptor.batch)
    else {
        return false;
    };
    acceptor.promised == candidate.promised && last == first && own < reported
}
