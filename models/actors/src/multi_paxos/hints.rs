//! Hints that reduce the search of the model of Multi-Paxos.
//!
//! The checker verifies the hints, except for `any_rounds`. That one assumes that the code only
//! compares ballots, and creates one only to enter it. The search tests this assumption, but cannot
//! prove it: a rule for one particular number can cause a wrong pass.

use quorate::multi_paxos::{self as paxos, Role};
use quorate::protocol::RAISE_MAX;
use quorate::replicated_log::StateMachine;
use quorate_actors::adapter::Message;
use quorate_actors::renumber::renumbered;
use quorate_checker::AnyRounds;

use super::{Phased, Size};

pub(super) fn with_hints(check: Phased, size: Size) -> Phased {
    let check = check
        .stop_early(true)
        .spent(|server, message| matches!(message, Message::Peer(it) if is_spent(server, it)))
        // Only a server's log and commit index affect later ballots.
        .rounds(
            |server| server.promised,
            |server| (server.log.clone(), server.commit),
        );
    if size.any_ballots {
        assert!(
            size.faults.lost_writes.is_none(),
            "--any-ballots needs atomic disks"
        );
        let mut rounds = AnyRounds::with_period(size.servers.into());
        rounds.jump_max = RAISE_MAX;
        check.any_rounds(rounds, renumbered)
    } else if size.rounds {
        check.by_rounds()
    } else {
        check
    }
}

/// Whether `server` will always ignore a message. The search may then discard it.
pub fn is_spent<M: StateMachine>(server: &paxos::State<M>, message: &paxos::Message<M>) -> bool {
    use paxos::Message::{Accepted, Fingerprint, Missing, Promise, Received, Rejected, Reminder};
    let (ballot, is_awaited) = match *message {
        Promise { ballot, .. } => (ballot, matches!(server.role, Role::Candidate(_))),
        Accepted { ballot, .. } | Missing { ballot, .. } | Received { ballot, .. } => {
            (ballot, matches!(server.role, Role::Leader(_)))
        }
        Rejected { ballot } => (ballot, false),
        Fingerprint { ballot, slot, .. }
        | Reminder {
            ballot,
            acknowledged: slot,
        } => {
            let mut uncommitted = server.commit + 1..=slot;
            let lacks_a_vote = uncommitted.any(|it| server.log.ballot(it) != Some(ballot));
            (ballot, lacks_a_vote)
        }
        _ => return false,
    };
    ballot < server.promised || ballot == server.promised && !is_awaited
}
