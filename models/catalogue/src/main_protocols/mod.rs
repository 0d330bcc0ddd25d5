//! Two-phase commit, Paxos, Raft and Multi-Paxos, with the models, flags and mutants of
//! `cargo actors`. The catalogue adds named instances, the guide's runs, tours and `--refinement`.

use quorate::two_phase_commit::{Published, Rules, TwoPhaseCommit};
use quorate_checker::presentation::Headline;

use crate::{atomic_commit, cost};

mod entry;
mod guide;
pub mod paxos_cost;
mod refined;

pub(crate) use entry::MainProtocol;
use entry::Run;
use guide::{LIVELOCK, SPLIT_VOTES};

pub(crate) static TWO_PHASE_COMMIT: MainProtocol = MainProtocol {
    name: "two-phase-commit",
    instances: include_str!("instances-2pc.txt"),
    tours: include_str!("tours-2pc.txt"),
    run: Run {
        instance: "gone-for-good",
        summary: "a permanent crash blocks the protocol",
        bounds: "2 participants, 1 transaction, 1 permanent crash",
        check: guide::gone_for_good::check,
    },
    refined: refined::TWO_PHASE_COMMIT,
    // A sentence of `cargo actors` already says that the protocol blocks.
    limit: || None,
    tables: |name| {
        let participants = usize::from(atomic_commit::cost::PARTICIPANTS);
        let protocol = || {
            let published = TwoPhaseCommit::with_rules(participants, &Published as &dyn Rules);
            published.expect("there are participants")
        };
        vec![cost::table(&atomic_commit::cost::costs(name, protocol))]
    },
};

pub(crate) static PAXOS: MainProtocol = MainProtocol {
    name: "paxos",
    instances: include_str!("instances-paxos.txt"),
    tours: include_str!("tours-paxos.txt"),
    run: Run {
        instance: "duel",
        summary: "duelling proposers can livelock",
        bounds: "2 proposers, 2 acceptors, any number of ballots, at most 4 messages in flight",
        check: guide::duel::check,
    },
    refined: refined::PAXOS,
    limit: || {
        Some(Headline::violated_in(
            LIVELOCK,
            "duel",
            "proposers may duel forever under asynchrony",
        ))
    },
    tables: |name| vec![cost::table(&paxos_cost::costs(name, paxos_cost::ACCEPTORS))],
};

pub(crate) static RAFT: MainProtocol = MainProtocol {
    name: "raft",
    instances: include_str!("instances-raft.txt"),
    tours: include_str!("tours-raft.txt"),
    run: Run {
        instance: "split-votes",
        summary: "split votes can repeat forever under asynchrony",
        bounds: "3 servers, any number of terms, one term at a time",
        check: guide::split_votes::check,
    },
    refined: refined::RAFT,
    limit: || {
        Some(Headline::violated_in(
            SPLIT_VOTES,
            "split-votes",
            "votes may split forever under asynchrony",
        ))
    },
    tables: |_| Vec::new(),
};

pub(crate) static MULTI_PAXOS: MainProtocol = MainProtocol {
    name: "multi-paxos",
    instances: include_str!("instances-multi-paxos.txt"),
    tours: "",
    run: Run {
        instance: "star",
        summary: "the centre of a star leads and commits, although its log lags",
        bounds: "4 servers in a star, with Pre-Vote",
        check: guide::star::check,
    },
    refined: refined::MULTI_PAXOS,
    limit: || None,
    tables: |_| Vec::new(),
};
