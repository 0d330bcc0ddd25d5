//! Model-checks a machine in the scenarios with clients.

use clap::ValueEnum;

use super::MachineCheck;
use super::repeatable::Repeatable;
use crate::service::{Machine, Name, Scenario, Workload, on_multi_paxos, on_raft};

#[track_caller]
pub(super) fn assert_properties<M: Machine>(check: MachineCheck<M>) {
    const VALID: &str = "the scenario suits the log and the workload";
    let has_queries = !check.queries.is_empty();
    let workload = Workload::<Repeatable<M>>::new(check.commands, check.queries);
    for &name in Name::value_variants() {
        // Each other scenario has writes too.
        if name == Name::Writes || name == Name::Reads && !has_queries {
            continue;
        }
        let scenario = small(name);
        println!("Checking the scenario {name:?} on Raft");
        on_raft(&scenario, &workload)
            .expect(VALID)
            .assert_properties();
        if !scenario.changes_members() {
            println!("Checking the scenario {name:?} on Multi-Paxos");
            on_multi_paxos(&scenario, &workload)
                .expect(VALID)
                .assert_properties();
        }
    }
}

/// A size that an unoptimised test can afford. The default sizes look for bugs of the logs, which
/// do not depend on the machine.
fn small(name: Name) -> Scenario {
    let mut scenario = Scenario::named(name);
    scenario.owners = vec![1];
    scenario.absent = Some(3);
    let mut script = "w";
    match name {
        Name::Reads => script = "wwr",
        Name::Retries => scenario.owners = vec![1, 2],
        Name::Eviction | Name::Writes => return scenario,
        // Only a third server can lag behind a snapshot.
        Name::Snapshots => scenario.absent = None,
        Name::Transfer => scenario.transfer_to = Some(2),
        // Removing a server needs far fewer states than replacing one.
        Name::Membership => {
            scenario.next_voters = vec![1, 2];
            scenario.compacting.clear();
        }
    }
    scenario.scripts = vec![script.to_owned()];
    scenario
}
