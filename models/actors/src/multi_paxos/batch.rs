//! With `--one-batch`, the client sends several commands in one request. A candidate may then have
//! to merge a reported batch that only partly overlaps its own votes.

use quorate::multi_paxos::{Ballot, Role, Slot};
use quorate::replicated_log::{Entry, Proposal, Register, Request};

use super::{Server, Size, Unphased, leads};

/// The first command of the batch.
const FIRST: u8 = 2;

pub(super) fn request(size: Size) -> Request<Register> {
    let origin = None;
    let proposals = (FIRST..=size.commands).map(|command| Proposal::Command { origin, command });
    Request::Propose(proposals.collect())
}

/// A leader gets a request only if its log lacks all of the commands.
pub(super) fn admits(server: &Server, request: &Request<Register>) -> bool {
    let Request::Propose(proposals) = request else {
        return false;
    };
    let is_logged = server.log.votes().any(|(_, _, entry)| match *entry {
        Entry::Command { origin, command } => {
            proposals.contains(&Proposal::Command { origin, command })
        }
        _ => false,
    });
    leads(server) && !is_logged
}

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
