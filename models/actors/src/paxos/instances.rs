//! What is checked of Paxos, at which size, and why.

use std::sync::LazyLock;

use quorate_actors::family::instances::{InstanceOf, by, deadline, default_size, delays, safety};
use quorate_actors::family::pairs::pairs;
use quorate_actors::faults::LostWrites;
use quorate_checker::instances::{Method, Sentence, Tier};

use super::{QuorumSizes, Size, features};

pub static ALL: LazyLock<Vec<InstanceOf<Size>>> = LazyLock::new(|| {
    itertools::concat([
        vec![default_size().taking(4.0)],
        summary(),
        further(),
        deep(),
    ])
});

fn summary() -> Vec<InstanceOf<Size>> {
    let usual = Size::default();
    let confirmed = Sentence::holds(
        "Stateright's checker confirms safety. It confirms liveness with 1 proposer.",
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
        .taking(5.0)
        .starting_first()
        .showing(Sentence::safety(
            "at most one value is chosen, and somebody proposed it. In this check, each \
             proposer tries only one ballot.",
        ))
        .showing(Sentence::liveness(
            "a value is decided within {time}, even if only 2 acceptors run.",
        )),
        by(
            Method::Stateright,
            "stateright",
            "Stateright's checker confirms safety",
            usual,
        )
        .taking(7.0)
        .starting_first()
        .showing(confirmed),
        by(
            Method::StaterightLiveness("decision"),
            "stateright-liveness",
            "Stateright's checker confirms the time to a decision",
            Size {
                proposers: 1,
                ..usual
            },
        )
        .taking(0.7)
        .showing(confirmed),
    ]
}

fn further() -> Vec<InstanceOf<Size>> {
    let usual = Size::default();
    itertools::concat([
        Sentence::holds("It is safe with 3 proposers.")
            .further()
            .shown_by([safety(
                "three-proposers",
                "a proposer must choose between two reported votes",
                Size {
                    proposers: 3,
                    ..usual
                },
            )
            .taking(6.3)]),
        Sentence::holds(
            "It is safe with 4 acceptors and quorums of 3 and 2. With 2 acceptors, it is \
             safe while a client reads at 2 learners.",
        )
        .further()
        .shown_by([
            safety(
                "flexible-quorums",
                "two quorums of phase 2 can be disjoint",
                Size {
                    acceptors: 4,
                    quorums: Some(QuorumSizes::new(3, 2)),
                    ..usual
                },
            )
            .taking(0.2),
            safety(
                "two-learners",
                "a client reads at two learners, and proposes a second value",
                Size {
                    acceptors: 2,
                    learners: 2,
                    more_requests: true,
                    early_timers: true,
                    ..usual
                },
            )
            .taking(0.2),
        ]),
        pairs(&features::all(), features::least),
        Sentence::sampled("Random runs with delays, which are no proof, decide in time.")
            .further()
            .shown_by([delays(
                deadline("decision", 450),
                Size {
                    acceptors: 5,
                    ..usual
                },
            )
            .taking(0.5)]),
    ])
}

fn deep() -> Vec<InstanceOf<Size>> {
    vec![
        by(
            Method::StaterightLiveness("decision"),
            "stateright-rivals",
            "Stateright's checker confirms the time to a decision between rivals",
            Size::default(),
        )
        .in_tier(Tier::Deep),
    ]
}
