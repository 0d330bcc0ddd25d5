//! What is checked of two-phase commit, at which size, and why.

use std::sync::LazyLock;

use quorate_actors::family::instances::{InstanceOf, by, deadline, default_size, delays, search};
use quorate_actors::family::pairs::pairs;
use quorate_actors::faults::LostWrites;
use quorate_checker::instances::{Deadline, Method, Sentence, Tier};

use super::{Size, features};

pub static ALL: LazyLock<Vec<InstanceOf<Size>>> = LazyLock::new(|| {
    itertools::concat([
        vec![default_size().taking(0.5)],
        summary(),
        further(),
        deep(),
    ])
});

fn summary() -> Vec<InstanceOf<Size>> {
    let usual = Size::default();
    let confirmed = Sentence::holds(
        "With fewer participants, Stateright's checker confirms safety and liveness.",
    );
    vec![
        by(
            Method::Search,
            "lost-writes",
            "the default size, as the default run checks it",
            Size {
                lost_writes: Some(LostWrites::Lazy),
                ..usual
            },
        )
        .taking(6.0)
        .starting_first()
        .showing(Sentence::safety(
            "all processes decide alike, and commit only if all voted Yes.",
        ))
        .showing(Sentence::liveness(
            "every participant that voted Yes decides within {time}.",
        ))
        .showing(Sentence::limit(
            "Liveness needs the coordinator to come back. Otherwise, the protocol blocks.",
        )),
        by(
            Method::Stateright,
            "stateright",
            "Stateright's checker confirms safety",
            Size {
                participants: 4,
                ..usual
            },
        )
        .taking(1.3)
        .starting_first()
        .showing(confirmed),
        by(
            Method::StaterightLiveness("doubt"),
            "stateright-liveness",
            "Stateright's checker confirms the time to a decision",
            Size {
                participants: 3,
                ..usual
            },
        )
        .taking(0.5)
        .showing(confirmed),
    ]
}

fn further() -> Vec<InstanceOf<Size>> {
    let usual = Size::default();
    // The single transaction would usually be over after a period of random faults.
    let from_start = Deadline {
        is_from_start: true,
        ..deadline("forgets", 250)
    };
    itertools::concat([
        Sentence::holds("It is safe and live with 2 participants, or with 3 transactions.")
            .further()
            .shown_by([
                search(
                    "two-participants",
                    "shows a lost epoch of the coordinator far sooner than the default size",
                    Size {
                        participants: 2,
                        lost_writes: Some(LostWrites::Lazy),
                        ..usual
                    },
                )
                .taking(0.1),
                search(
                    "three-transactions",
                    "a participant retires a transaction while an older one is in doubt",
                    Size {
                        participants: 1,
                        transactions: 3,
                        restarts: 0,
                        ..usual
                    },
                )
                .taking(0.3),
            ]),
        pairs(&features::all(), features::least),
        Sentence::sampled("Random runs with delays, which are no proof, finish in time.")
            .further()
            .shown_by([delays(from_start, usual).taking(0.3)]),
    ])
}

fn deep() -> Vec<InstanceOf<Size>> {
    vec![
        by(
            Method::StaterightLiveness("doubt"),
            "stateright-five-participants",
            "Stateright's checker confirms liveness at the default size",
            Size::default(),
        )
        .in_tier(Tier::Deep),
    ]
}
