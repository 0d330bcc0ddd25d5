//! The named instances that check the refinement of the four main protocols.

use quorate_checker::entry::{FixedInstance, InstanceSummary};
use serde_json::json;

use super::Subject;

/// Which runs of `cargo catalogue` check an instance.
#[derive(Clone, Copy, PartialEq)]
enum Tier {
    Default,
    Deep,
    /// The instance is too large to exhaust, so only `simulate` takes it.
    Walks,
}

struct Instance {
    model: &'static str,
    name: &'static str,
    tier: Tier,
    summary: &'static str,
    /// See [`Subject::parse`].
    flags: &'static str,
}

const INSTANCES: &[Instance] = &[
    Instance {
        model: "two-phase-commit",
        name: "refinement",
        tier: Tier::Default,
        summary: "refinement with four participants and cooperative termination",
        flags: "--participants 4 --cooperative",
    },
    Instance {
        model: "two-phase-commit",
        name: "refinement-buffered",
        tier: Tier::Default,
        summary: "refinement with crashes that lose unsynced writes",
        flags: "--participants 2 --cooperative --lost-writes all",
    },
    Instance {
        model: "two-phase-commit",
        name: "refinement-retiring",
        tier: Tier::Default,
        summary: "refinement while processes forget finished transactions",
        flags: "--participants 1 --transactions 2 --lost-writes lazy",
    },
    Instance {
        model: "two-phase-commit",
        name: "large-refinement",
        tier: Tier::Deep,
        summary: "refinement with two transactions and cooperative termination",
        flags: "--participants 2 --transactions 2 --cooperative --restarts 0",
    },
    Instance {
        model: "two-phase-commit",
        name: "refinement-walks",
        tier: Tier::Walks,
        summary: "refinement with seven participants, for random walks",
        flags: "--participants 7 --restarts 3 --cooperative --lost-writes all",
    },
    Instance {
        model: "paxos",
        name: "refinement",
        tier: Tier::Default,
        summary: "refinement with three acceptors and two ballots",
        flags: "--acceptors 3",
    },
    Instance {
        model: "paxos",
        name: "refinement-buffered",
        tier: Tier::Default,
        summary: "refinement with crashes that lose unsynced writes",
        flags: "--acceptors 2 --lost-writes all",
    },
    Instance {
        model: "paxos",
        name: "refinement-flexible",
        tier: Tier::Default,
        summary: "refinement with four acceptors and unequal quorums",
        flags: "--acceptors 4 --quorums 3,2",
    },
    Instance {
        model: "paxos",
        name: "large-refinement",
        tier: Tier::Deep,
        summary: "refinement with three acceptors and three proposers",
        flags: "--proposers 3",
    },
    Instance {
        model: "paxos",
        name: "refinement-walks",
        tier: Tier::Walks,
        summary: "refinement with seven acceptors, for random walks",
        flags: "--acceptors 7 --proposers 3 --ballots 6 --early-timers --lost-writes all",
    },
    Instance {
        model: "raft",
        name: "refinement",
        tier: Tier::Default,
        summary: "refinement of elections and replication over two terms",
        flags: "--commands 0",
    },
    Instance {
        model: "raft",
        name: "refinement-buffered",
        tier: Tier::Default,
        summary: "refinement with crashes that lose unsynced writes",
        flags: "--servers 2 --lost-writes all",
    },
    Instance {
        model: "raft",
        name: "refinement-snapshot",
        tier: Tier::Default,
        summary: "refinement while a follower installs a snapshot",
        flags: "--terms 1 --commands 0 --compactors 1 --early-timers",
    },
    Instance {
        model: "raft",
        name: "refinement-transfer",
        tier: Tier::Default,
        summary: "refinement with the nodes' options and leadership transfers",
        flags: "--servers 2 --deployed --transferors 2",
    },
    Instance {
        model: "raft",
        name: "large-refinement",
        tier: Tier::Deep,
        summary: "refinement at the default size of `cargo actors check raft`",
        flags: "--commands 1",
    },
    Instance {
        model: "raft",
        name: "refinement-three-terms",
        tier: Tier::Deep,
        summary: "refinement over three terms, with one entry per message",
        flags: "--terms 3 --commands 0 --single-entries",
    },
    Instance {
        model: "raft",
        name: "refinement-walks",
        tier: Tier::Walks,
        summary: "refinement with seven servers, for random walks",
        flags: "--servers 7 --terms 12 --commands 5 --deployed --early-timers --compactors 4 --transferors 2 --repeats --lost-writes all",
    },
    Instance {
        model: "multi-paxos",
        name: "refinement-first-slot",
        tier: Tier::Default,
        summary: "the first slot refines single-decree Paxos",
        flags: "--ballots 2",
    },
    Instance {
        model: "multi-paxos",
        name: "refinement-second-slot",
        tier: Tier::Default,
        summary: "the second slot refines single-decree Paxos",
        flags: "--ballots 2 --slot 2",
    },
    Instance {
        model: "multi-paxos",
        name: "refinement-buffered",
        tier: Tier::Default,
        summary: "refinement with crashes that lose unsynced writes",
        flags: "--servers 2 --ballots 3 --lost-writes all",
    },
    Instance {
        model: "multi-paxos",
        name: "large-refinement",
        tier: Tier::Deep,
        summary: "refinement at the default size of `cargo actors check multi-paxos`",
        flags: "--ballots 3",
    },
    Instance {
        model: "multi-paxos",
        name: "refinement-walks",
        tier: Tier::Walks,
        summary: "refinement with seven servers, for random walks",
        flags: "--servers 7 --ballots 40 --commands 14 --slot 2 --deployed --early-timers --compactors 4 --transferors 2 --repeats --lost-writes all",
    },
];

/// The instances of one of the catalogue's models.
pub(crate) fn instances(model: &'static str) -> impl Iterator<Item = FixedInstance> {
    let instances = INSTANCES.iter().filter(move |it| it.model == model);
    instances.map(move |instance| {
        let subject = Subject::parse(&format!("{model} {}", instance.flags));
        let subject = subject.expect("the flags are valid");
        FixedInstance {
            listed: InstanceSummary {
                model,
                instance: instance.name,
                summary: instance.summary,
                flags: String::new(),
                by_default: instance.tier == Tier::Default,
                is_deep: instance.tier == Tier::Deep,
                is_generated: false,
                parameters: json!({ "bounds": subject.bounds() }),
            },
            command: format!("cargo catalogue check {model} --refinement"),
            model: Box::new(move || subject.check(None).expect("it has no mutant")),
        }
    })
}
