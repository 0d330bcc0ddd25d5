//! How the models are shown to people: their titles, and their lines in the summary.

use std::sync::LazyLock;

use quorate_checker::presentation::{Headline, Presentation};

use crate::{atomic_commit, ledger, paxos, raft, registers, three_phase_commit, two_phase_commit};

mod bounds;

/// Models share property names, so they share one list of titles.
static TITLES: LazyLock<String> = LazyLock::new(|| {
    let lists = [
        quorate_system::TITLES,
        include_str!("../atomic_commit/titles.txt"),
        include_str!("../two_phase_commit/titles.txt"),
        include_str!("../three_phase_commit/titles.txt"),
        include_str!("../paxos/titles.txt"),
        include_str!("../raft/titles.txt"),
        include_str!("../membership/titles.txt"),
        include_str!("../roster/titles.txt"),
        include_str!("../registers/titles.txt"),
        include_str!("../replication/titles.txt"),
        include_str!("../ledger/titles.txt"),
        include_str!("../sketches/titles.txt"),
    ];
    lists.join("\n")
});

/// The title of a property of any model.
pub(crate) fn title(name: &str) -> &str {
    with(Vec::new()).title(name)
}

fn with(headlines: Vec<Headline>) -> Presentation {
    let mut presentation = Presentation::default();
    presentation.titles = TITLES.as_str();
    presentation.headlines = headlines;
    presentation.bounds = bounds::of_instance;
    presentation.largest_bounds = Some(bounds::largest);
    presentation
}

fn refinement() -> Headline {
    let text = "Refinement on explored steps: {models}. Proofs: {program} prove";
    Headline::holds(quorate_system::refinement::REFINES, text)
}

pub(crate) fn two_phase_commit() -> Presentation {
    use two_phase_commit::liveness::{IN_DOUBT_DECIDES, NON_BLOCKING};
    let mut presentation = with(vec![
        Headline::holds(atomic_commit::AGREEMENT, "agreement"),
        Headline::holds(atomic_commit::VALIDITY, "validity"),
        Headline::holds(atomic_commit::STABILITY, "decisions are never reversed"),
        Headline::holds(
            IN_DOUBT_DECIDES,
            "prepared participants decide if crashed processes recover",
        ),
        Headline::violated_in(
            NON_BLOCKING,
            "gone-for-good",
            "blocks if the coordinator never recovers",
        ),
    ]);
    presentation.heading = Some("Two-phase commit");
    presentation.shared = Some(refinement());
    presentation.actor_instance = Some("actor-crash");
    presentation.alias = Some("2pc");
    presentation
}

pub(crate) fn three_phase_commit() -> Presentation {
    use three_phase_commit::properties::{AGREEMENT_PARTED, NON_BLOCKING};
    let mut presentation = with(vec![
        Headline::holds(atomic_commit::VALIDITY, "validity"),
        Headline::holds(
            atomic_commit::AGREEMENT,
            "agreement (accurate timeouts, no partition)",
        ),
        Headline::holds(
            NON_BLOCKING,
            "non-blocking (accurate timeouts, no partition)",
        ),
        Headline::violated_in(
            AGREEMENT_PARTED,
            "partition",
            "a network partition breaks agreement",
        ),
    ]);
    presentation.heading = Some("Three-phase commit");
    presentation.actor_instance = Some("actor-crash");
    presentation.alias = Some("3pc");
    presentation
}

pub(crate) fn paxos() -> Presentation {
    use paxos::liveness::{LIVELOCK, PROGRESS};
    use paxos::properties::{AGREEMENT, CHOSEN_ONCE, VALIDITY};
    let mut presentation = with(vec![
        Headline::holds(AGREEMENT, "agreement"),
        Headline::holds(VALIDITY, "validity"),
        Headline::holds(CHOSEN_ONCE, "at most one value is chosen"),
        Headline::holds(
            PROGRESS,
            "a value is eventually learned under partial synchrony",
        ),
        Headline::violated_in(
            LIVELOCK,
            "duel",
            "proposers may duel forever under asynchrony",
        ),
    ]);
    presentation.heading = Some("Paxos");
    presentation.shared = Some(refinement());
    presentation.actor_instance = Some("actor-crash");
    presentation
}

pub(crate) fn raft() -> Presentation {
    use raft::liveness::{ELECTED, SPLIT_VOTES};
    use raft::properties::{ELECTION_SAFETY, LEADER_COMPLETENESS, STATE_MACHINE_SAFETY};
    let mut presentation = with(vec![
        Headline::holds(ELECTION_SAFETY, "Election Safety"),
        Headline::holds(LEADER_COMPLETENESS, "Leader Completeness"),
        Headline::holds(STATE_MACHINE_SAFETY, "State Machine Safety"),
        Headline::holds(
            ELECTED,
            "a connected majority elects a leader under partial synchrony",
        ),
        Headline::violated_in(
            SPLIT_VOTES,
            "split-votes",
            "votes may split forever under asynchrony",
        ),
    ]);
    presentation.heading = Some("Raft");
    presentation.shared = Some(refinement());
    presentation.actor_instance = Some("actor-crash");
    presentation
}

pub(crate) fn membership() -> Presentation {
    let (property, text) = (
        raft::properties::LEADER_COMPLETENESS,
        "Raft keeps committed entries as members change",
    );
    with(vec![Headline::holds(property, text)])
}

pub(crate) fn roster() -> Presentation {
    let text = "operators' changes lose no acknowledged write";
    let mut presentation = with(vec![Headline::holds(crate::roster::NO_WRITE_LOST, text)]);
    presentation.bounds = crate::roster::bounds;
    presentation
}

pub(crate) fn registers() -> Presentation {
    let text = "write-once registers on Paxos are linearizable";
    with(vec![Headline::holds(registers::LINEARIZABLE, text)])
}

pub(crate) fn ledger() -> Presentation {
    let text = "transfers on two-phase commit are atomic";
    with(vec![Headline::holds_in(ledger::ATOMIC, "default", text)])
}

pub(crate) fn sketches() -> Presentation {
    let (property, text) = (
        atomic_commit::AGREEMENT,
        "textbook 2PC is unsafe in a crash",
    );
    with(vec![Headline::violated_in(property, "2pc-crash", text)])
}

/// The presentation of the replicated object with this name.
pub(crate) fn replication(model: &str) -> Presentation {
    let by_default = |property, text| Headline::holds_in(property, "default", text);
    with(vec![match model {
        "primary-backup" => by_default("linearizable", "linearizable if the primary serves reads"),
        "t-connected" => Headline::holds_in(
            "linearizable",
            "timely",
            "linearizable while messages arrive in time",
        ),
        "quorum-registers" => by_default("linearizable", "ABD registers are linearizable"),
        "log-based" => by_default("linearizable", "objects on a Raft log are linearizable"),
        "write-once" => by_default("linearizable", "objects on Paxos decrees are linearizable"),
        "operation-based" => by_default("convergent", "operation-based CRDT sets converge"),
        "state-based" => by_default("convergent", "state-based CRDT sets converge"),
        _ => return with(Vec::new()),
    }])
}
