//! The service's model with a user's own state machine.

use quorate::replicated_log::StateMachine;
use quorate_actors::service::{self, Name, Scenario, ScenarioError, Workload};
use quorate_test_support::Text;

use super::reports::property;

/// A snapshot keeps only the lowest byte of the sum.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Sum(u32);

impl StateMachine for Sum {
    type Command = u32;
    type Query = ();
    type Reply = String;
    type Chunk = u8;

    fn apply(&mut self, more: &u32) -> String {
        self.0 += more;
        self.query(&())
    }

    fn query(&self, (): &()) -> String {
        format!("sum {}", self.0)
    }

    fn snapshot(&self) -> Vec<u8> {
        vec![self.0 as u8]
    }

    fn restore(chunks: &[u8]) -> Option<Self> {
        Some(Self((*chunks.first()?).into()))
    }
}

fn scenario(script: &str) -> Scenario {
    let mut scenario = Scenario::named(Name::Snapshots);
    scenario.scripts = vec![script.to_owned()];
    scenario.owners = vec![1, 1];
    scenario.absent = Some(3);
    scenario
}

#[test]
fn equal_commands_of_a_users_machine_are_not_taken_for_a_repeated_one() {
    let workload = Workload::<Sum>::new(vec![1], vec![]);
    service::on_raft(&scenario("ww"), &workload)
        .unwrap()
        .assert_properties();
}

#[test]
fn a_snapshot_that_loses_data_leads_to_an_impossible_response() {
    let workload = Workload::<Sum>::new(vec![257], vec![()]);
    let report = service::on_raft(&scenario("wr"), &workload)
        .unwrap()
        .check();
    assert_eq!(property(&report, "replicas agree").holds, Some(false));
    let reason = property(&report, "linearizable").reason.join("\n");
    reason.assert_contains_all(&["returned \"sum 257\"", "the impossible \"sum 1\""]);
}

#[test]
fn a_workload_without_a_needed_query_is_refused() {
    let workload = Workload::<Sum>::new(vec![1], vec![]);
    let error = service::on_raft(&scenario("r"), &workload).err();
    assert_eq!(error, Some(ScenarioError::NoQuery));
}
