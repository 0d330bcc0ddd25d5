//! Nodes without their defences against failed syncs, full disks, overload and silent connections.

use libtest_mimic::Trial;
use quorate_simulation::Protocol::{self, Paxos, Raft, TwoPhaseCommit};
use quorate_simulation::Violation::{self, Collapse, NodeFailure, ReserveUsedUp, Unavailable};
use quorate_simulation::harness::{self, Defects};
use quorate_simulation::{Plan, run};

use super::search::first_seed;

/// The name of a defect, how to plant it, and the violation with a part of its evidence.
type Planted = (&'static str, fn(&mut Defects), Violation, &'static str);

const SKIPS_REWRITES: Planted = (
    "SkipsRewrites",
    |it| it.skips_rewrites = true,
    NodeFailure,
    "damaged",
);
const IGNORES_SPACE: Planted = (
    "IgnoresSpace",
    |it| it.hides_full_disks = true,
    ReserveUsedUp,
    "background write",
);
const LACKS_WINDOWS: Planted = (
    "LacksWindows",
    |it| it.lacks_windows = true,
    Collapse,
    "only",
);
const KEEPS_SILENT_CLIENTS: Planted = (
    "KeepsSilentClients",
    |it| it.keeps_silent_clients = true,
    Unavailable,
    "clients have vanished",
);
const IGNORES_RECEIPTS: Planted = (
    "IgnoresReceipts",
    |it| it.ignores_receipts = true,
    Unavailable,
    "after a stall",
);

fn trial(((name, plant, expected, text), protocol): (Planted, Protocol)) -> Trial {
    let test = move || {
        let seed = first_seed(|seed| {
            let mut defects = Defects::default();
            plant(&mut defects);
            let mut outcome = harness::run_with(Plan::new(seed, protocol), defects);
            outcome
                .violations
                .remove(&expected)
                .filter(|it| it.contains(text))
        })?;
        assert_eq!(run(&Plan::new(seed, protocol)).violations, [].into());
        Ok(())
    };
    let name = format!("the simulation finds {name} on nodes of {protocol:?} as {expected:?}");
    Trial::test(name, test)
}

pub fn trials() -> impl Iterator<Item = Trial> {
    let cases = [
        (SKIPS_REWRITES, Raft),
        (SKIPS_REWRITES, Paxos),
        (SKIPS_REWRITES, TwoPhaseCommit),
        (IGNORES_SPACE, Paxos),
        (LACKS_WINDOWS, Paxos),
        (LACKS_WINDOWS, TwoPhaseCommit),
        (KEEPS_SILENT_CLIENTS, Raft),
        (IGNORES_RECEIPTS, Raft),
        (IGNORES_RECEIPTS, TwoPhaseCommit),
    ];
    cases.into_iter().map(trial)
}
