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
    use paxos::Message::{Accept, Accepted, Missing, Promise, Received, Rejected, Reminder};
    let lacks_a_vote = |ballot, through| {
        let mut uncommitted = server.commit + 1..=through;
        uncommitted.any(|slot| server.log.ballot(slot) != Some(ballot))
    };
    let (ballot, is_awaited) = match *message {
        Promise { ballot, .. } => (ballot, matches!(server.role, Role::Candidate(_))),
        Accepted { ballot, .. } | Missing { ballot, .. } | Received { ballot, .. } => {
            (ballot, matches!(server.role, Role::Leader(_)))
        }
        Rejected { ballot } => (ballot, false),
        Accept { ballot, .. } if let Some((slot, _)) = message.resent_value() => {
            (ballot, lacks_a_vote(ballot, slot))
        }
        Reminder {
            ballot,
            acknowledged,
        } => (ballot, lacks_a_vote(ballot, acknowledged)),
        _ => return false,
    };
    ballot < server.promised || ballot == server.promised && !is_awaited
}
