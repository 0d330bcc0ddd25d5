//! Tells the Explorer how to display each transaction's status at a coordinator or a participant.

use std::collections::BTreeSet;
use std::iter;

use quorate::atomic_commit::name;
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{Coordinator, Participant, Progress, State, Status, TransactionId};
use quorate_checker::shown::Fact;

/// Lists the process's progress in each transaction that it remembers.
pub fn facts(state: &State) -> Vec<Fact> {
    match state {
        State::Coordinator(coordinator) => coordinators(coordinator),
        State::Participant(participant) => participants(participant),
    }
}

/// Formats `phase` on one line, then a "name: status" line per participant.
pub fn each(
    phase: &str,
    participants: &BTreeSet<ProcessId>,
    standing: impl Fn(&ProcessId) -> &'static str,
) -> Vec<String> {
    let participants = participants.iter();
    let lines = participants
        .map(|participant| format!("{}: {}", name(*participant), standing(participant)));
    iter::once(phase.to_owned()).chain(lines).collect()
}

fn coordinators(coordinator: &Coordinator) -> Vec<Fact> {
    let epoch = coordinator.epoch;
    let mut facts = vec![Fact::new("epoch", epoch.to_string()).meaning(
        "The number of times that the coordinator has started. Each transaction id begins with the epoch, so ids \
         are never reused.",
    )];
    let transactions = &coordinator.transactions;
    facts.extend(transactions.iter().map(|(transaction, progress)| {
        let (lines, meaning) = match progress {
            Progress::Working => (
                vec!["working".to_owned()],
                "The transaction has begun. The coordinator has not requested votes yet.",
            ),
            Progress::Voting { participants, yes } => (
                each("voting", participants, |participant| {
                    match yes.contains(participant) {
                        true => "has voted Yes",
                        false => "no vote yet",
                    }
                }),
                "The first phase. The coordinator commits when all participants have voted Yes. It aborts on a No vote or \
                 a timeout (§7.4).",
            ),
            Progress::Committed {
                participants,
                unacknowledged,
            } => (
                each("committed", participants, |participant| {
                    match unacknowledged.contains(participant) {
                        true => "no acknowledgement yet",
                        false => "has acknowledged",
                    }
                }),
                "The second phase. The decision is commit. The coordinator resends it until all participants have \
                 acknowledged, and then forgets the transaction.",
            ),
        };
        Fact::new(transaction.to_string(), lines).meaning(meaning)
    }));
    let assigned = (1..=coordinator.begun).map(|number| TransactionId { epoch, number });
    let forgotten = assigned.filter(|transaction| !transactions.contains_key(transaction));
    let forgotten: Vec<_> = forgotten
        .map(|transaction| transaction.to_string())
        .collect();
    if !forgotten.is_empty() {
        facts.push(Fact::new("forgotten", forgotten).meaning(
            "The coordinator forgets a transaction when it aborts, or when all participants have acknowledged the commit. \
             It answers an inquiry about a forgotten transaction with Abort (presumed abort: Mohan, Lindsay and \
             Obermarck 1986, §3).",
        ));
    }
    facts
}

fn participants(participant: &Participant) -> Vec<Fact> {
    let statuses = participant.statuses.iter();
    let mut facts: Vec<_> = statuses
        .map(|(transaction, status)| {
            let (lines, meaning) = match status {
                Status::Working => (
                    vec!["working".to_owned()],
                    "The work is volatile: a crash loses it, and the participant then votes No.",
                ),
                Status::Prepared { peers } => {
                    let mut lines = vec!["prepared, in doubt".to_owned()];
                    if !peers.is_empty() {
                        let peers: Vec<_> = peers.iter().map(|peer| name(*peer)).collect();
                        lines.push(format!("also asks {}", peers.join(", ")));
                    }
                    (
                        lines,
                        "The participant has voted Yes. It can neither commit nor abort until it learns the outcome, so it \
                         can block if the coordinator is down (§7.4).",
                    )
                }
                Status::Committed => (vec!["committed".to_owned()], "The outcome is final."),
                Status::Aborted => (vec!["aborted".to_owned()], "The outcome is final."),
            };
            Fact::new(transaction.to_string(), lines).meaning(meaning)
        })
        .collect();
    if participant.watermark != TransactionId::default() {
        let below = format!("below {}", participant.watermark);
        facts.push(Fact::new("retired", below).meaning(
            "The coordinator has finished these transactions. The participant forgets their outcomes, and never prepares \
             them again.",
        ));
    }
    facts
}
