//! How the models are shown to people: their titles, and their lines in the summary.

use std::sync::LazyLock;

use quorate_checker::presentation::{Headline, Presentation};

use crate::{atomic_commit, ledger, paxos, raft, registers, three_phase_commit, two_phase_commit};

mod bounds;
mod free_play;
mod order;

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

/// A property of a model of `cargo actors`.
fn in_actors(property: &'static str) -> Headline {
    Headline::holds_in(property, quorate_actors::catalogue::INSTANCE, "ActorModel")
}

/// The title of a property of any model.
pub(crate) fn title(name: &str) -> &str {
    titled().title(name)
}

fn titled() -> Presentation {
    let mut presentation = Presentation::default();
    presentation.titles = TITLES.as_str();
    presentation
}

fn with(model: &str, headlines: Vec<Headline>) -> Presentation {
    let mut presentation = titled();
    order::apply(model, &mut presentation);
    presentation.free_play = Some(free_play::of);
    presentation.reasons = include_str!("reasons.txt");
    presentation.headlines = headlines;
    presentation.bounds = bounds::of_instance;
    presentation.largest_bounds = Some(bounds::briefly);
    presentation
}

fn refinement() -> Headline {
    let text = "Refinement of {models}";
    Headline::holds(quorate_system::refinement::REFINES, text)
}

pub(crate) fn two_phase_commit() -> Presentation {
    use two_phase_commit::liveness::{IN_DOUBT_DECIDES, NON_BLOCKING};
    let mut presentation = with(
        "two-phase-commit",
        vec![
            Headline::holds(atomic_commit::AGREEMENT, "agreement").with_bounds_of("five"),
            Headline::holds(atomic_commit::VALIDITY, "validity").with_bounds_of("five"),
            Headline::holds(atomic_commit::STABILITY, "stability").with_bounds_of("five"),
            Headline::holds(IN_DOUBT_DECIDES, "the prepared decide if all recover")
                .with_bounds_of("buffered-disk"),
            Headline::violated_in(
                NON_BLOCKING,
                "gone-for-good",
                "blocks if the coordinator never recovers",
            ),
            in_actors("agreement"),
            in_actors("nobody stays in doubt"),
        ],
    );
    presentation.heading = Some("Two-phase commit");
    presentation.shared = Some(refinement());
    presentation.actor_instance = Some("actor-three");
    presentation.alias = Some("2pc");
    presentation
}

pub(crate) fn three_phase_commit() -> Presentation {
    use three_phase_commit::properties::{AGREEMENT_PARTED, NON_BLOCKING};
    let mut presentation = with(
        "three-phase-commit",
        vec![
            Headline::holds(atomic_commit::AGREEMENT, "agreement with accurate timeouts")
                .with_bounds_of("three"),
            Headline::holds(NON_BLOCKING, "non-blocking with accurate timeouts")
                .with_bounds_of("three"),
            Headline::violated_in(
                AGREEMENT_PARTED,
                "partition",
                "a network partition breaks agreement",
            ),
        ],
    );
    presentation.heading = Some("Three-phase commit");
    presentation.actor_instance = Some("actor-crash");
    presentation.alias = Some("3pc");
    presentation
}

pub(crate) fn paxos() -> Presentation {
    use paxos::liveness::{LIVELOCK, PROGRESS};
    use paxos::properties::{AGREEMENT, VALIDITY};
    let mut presentation = with(
        "paxos",
        vec![
            Headline::holds(AGREEMENT, "agreement").with_bounds_of("three-ballots-crash"),
            Headline::holds(VALIDITY, "validity").with_bounds_of("three-ballots-crash"),
            Headline::holds(PROGRESS, "partial synchrony").with_bounds_of("back-off-three"),
            Headline::violated_in(
                LIVELOCK,
                "duel",
                "proposers may duel forever under asynchrony",
            ),
            in_actors("agreement"),
            in_actors("a proposed value leads to a decision"),
        ],
    );
    presentation.heading = Some("Paxos");
    presentation.shared = Some(refinement());
    presentation.actor_instance = Some("actor-three");
    presentation
}

pub(crate) fn raft() -> Presentation {
    use raft::liveness::{ELECTED, SPLIT_VOTES};
    use raft::properties::{ELECTION_SAFETY, LEADER_COMPLETENESS, STATE_MACHINE_SAFETY};
    let mut presentation = with(
        "raft",
        vec![
            Headline::holds(ELECTION_SAFETY, "Election Safety").with_bounds_of("four-terms"),
            Headline::holds(LEADER_COMPLETENESS, "Leader Completeness")
                .with_bounds_of("three-terms"),
            Headline::holds(STATE_MACHINE_SAFETY, "State Machine Safety")
                .with_bounds_of("two-commands"),
            Headline::holds(ELECTED, "an election under partial synchrony")
                .with_bounds_of("elected-recovering"),
            Headline::violated_in(
                SPLIT_VOTES,
                "split-votes",
                "votes may split forever under asynchrony",
            ),
            in_actors("State Machine Safety"),
            in_actors("all running servers commit one leader's log"),
        ],
    );
    presentation.heading = Some("Raft");
    presentation.shared = Some(refinement().with_bounds_of("refinement-three-terms"));
    presentation.actor_instance = Some("actor-three");
    presentation
}

pub(crate) fn membership() -> Presentation {
    let (property, text) = (raft::properties::LEADER_COMPLETENESS, "commits survive");
    let mut presentation = with(
        "membership",
        vec![Headline::holds(property, text).with_bounds_of("replace")],
    );
    presentation.free_play_instance = Some("replace");
    presentation
}

pub(crate) fn roster() -> Presentation {
    let text = "operators lose no write";
    let mut presentation = with(
        "roster",
        vec![Headline::holds(crate::roster::NO_WRITE_LOST, text).with_bounds_of("replace")],
    );
    presentation.bounds = crate::roster::bounds;
    presentation
}

pub(crate) fn registers() -> Presentation {
    let text = "linearizable on Paxos";
    with(
        "registers",
        vec![Headline::holds(registers::LINEARIZABLE, text)],
    )
}

pub(crate) fn ledger() -> Presentation {
    let text = "transfers are atomic";
    with(
        "ledger",
        vec![Headline::holds_in(ledger::ATOMIC, "default", text)],
    )
}

pub(crate) fn sketches() -> Presentation {
    let (property, text) = (
        atomic_commit::AGREEMENT,
        "textbook 2PC is unsafe in a crash",
    );
    let mut presentation = with(
        "sketches",
        vec![Headline::violated_in(property, "2pc-crash", text)],
    );
    presentation.free_play_instance = Some("2pc-crash");
    presentation
}

/// The presentation of the replicated object with this name.
pub(crate) fn replication(model: &str) -> Presentation {
    let by_default = |property, text| Headline::holds_in(property, "default", text);
    with(
        model,
        vec![match model {
            "primary-backup" => by_default("linearizable", "linearizable reads at the primary"),
            "t-connected" => Headline::holds_in(
                "linearizable",
                "timely",
                "linearizable if messages are timely",
            ),
            "quorum-registers" => by_default("linearizable", "ABD is linearizable"),
            "log-based" => by_default("linearizable", "linearizable on a Raft log"),
            "write-once" => by_default("linearizable", "linearizable on Paxos decrees"),
            "operation-based" => by_default("convergent", "CRDT sets converge"),
            "state-based" => by_default("convergent", "CRDT sets converge"),
            _ => return with(model, Vec::new()),
        }],
    )
}
