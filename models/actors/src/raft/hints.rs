//! Hints that reduce the search of the model of Raft.
//!
//! The checker verifies the hints, except for `any_rounds`. That one assumes that the code only
//! compares terms, and creates one only to enter it. The search tests this assumption, but cannot
//! prove it: a rule for one particular number can cause a wrong pass.

use quorate::protocol::RAISE_MAX;
use quorate::raft::{self, Role, StateMachine};
use quorate_actors::adapter::{Message, renamed};
use quorate_actors::renumber::renumbered;
use quorate_checker::{AnyRounds, RoundMap};

use super::{History, Phased, Server, Size, log};

impl History {
    /// Replaces each term.
    #[must_use]
    pub fn renumbered(&self, to: &RoundMap) -> Self {
        let entry = |(&(index, term), &by)| ((index, to.of(term)), to.of(by));
        Self {
            leaders: self.leaders.renumbered(to),
            committed: self.committed.iter().map(entry).collect(),
            observations: self.observations.clone(),
        }
    }
}

pub(super) fn with_hints(mut check: Phased, size: Size) -> Phased {
    // With `--deployed`, server ids break ties in the pre-vote phase, so the servers are not
    // symmetric.
    if !size.settings.deployed {
        check = check.interchangeable_by(0..usize::from(size.servers), |it| {
            renamed(it).history(|history, to| History {
                leaders: history.leaders.map(|id| to.of(*id)),
                ..history.clone()
            })
        });
    }
    let check = check
        .stop_early(true)
        .spent(|server, message| matches!(message, Message::Peer(it) if is_spent(server, it)))
        // `--rounds` searches one term at a time. It needs each server's term, and the data that
        // later terms depend on: the logs, the commit indexes and the committed entries.
        .rounds(|server| server.term, |server| (log(server), server.commit))
        .history_key(|history| history.committed.clone());
    if size.any_terms {
        assert!(
            size.faults.lost_writes.is_none(),
            "--any-terms needs atomic disks"
        );
        let mut rounds = AnyRounds::with_period(1);
        rounds.jump_max = RAISE_MAX;
        check.any_rounds(rounds, |it| renumbered(it).history(History::renumbered))
    } else if size.rounds {
        check.by_rounds()
    } else {
        check
    }
}

/// Whether `server` will always ignore a message, such as a vote from an earlier term. The search
/// may then discard it.
pub fn is_spent<M: StateMachine>(server: &Server<M>, message: &raft::Message<M>) -> bool {
    use raft::Message::{Appended, NotAppended, Received, Reminder, StaleTerm, Vote};
    let is_candidate = matches!(server.role, Role::Candidate { .. });
    match *message {
        Vote { term, granted } => {
            term < server.term || term == server.term && !(granted && is_candidate)
        }
        StaleTerm { term } => term <= server.term,
        Appended { term, .. } | NotAppended { term, .. } | Received { term, .. } => {
            term < server.term
        }
        Reminder { term, acknowledged } => {
            let keeps_entry = acknowledged.index < server.log.before().index
                || server.log.term(acknowledged.index) == Some(term);
            term < server.term || term == server.term && acknowledged.term == term && keeps_entry
        }
        _ => false,
    }
}
