//! Membership mutants. Each names the property that it violates and an instance that finds the bug.

use std::sync::Arc;

use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate::raft::{
    Chunk, Durable, Index, Members, Membership, OrMembership, Published, Purpose, Raft, Record,
    Rules, Snapshot, Stage, State, Timer,
};
use quorate_actors::mutants::wrong_rules;

use super::Machine;
use super::liveness::{ENDS, FOLLOW_ONE};
use super::properties::{
    CAN_ELECT, ELECTABLE, HAS_RESPONDED, HAS_VOTERS, MINIMUM_RESTARTS, NEW_IDS, RETIRES,
    THROUGH_JOINT, TWO_MAJORITIES, UNDISTURBED, memberships,
};
use crate::mutant::{self, constant_rule, rule};
use crate::raft::properties::{LEADER_COMPLETENESS, LINEARIZABLE, REPLICAS_AGREE};

type Protocol = Raft<Machine, &'static dyn Rules>;
type Server = State<Machine>;
type Effects = Vec<Effect<Protocol>>;

/// A mutant of Raft.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Protocol>;
/// The bug that a mutant injects.
pub type Bug = crate::mutant::Bug<&'static dyn Rules, Protocol>;

fn is_majority(voters: ProcessSet, purpose: Purpose, servers: ProcessSet) -> bool {
    Published.has_quorum(Membership::new(voters), purpose, servers)
}

fn set_membership(snapshot: &mut Arc<Snapshot<Machine>>, membership: Option<Membership>) {
    let chunks = &mut Arc::make_mut(snapshot).chunks;
    chunks.retain(|chunk| !matches!(chunk, Chunk::Machine(OrMembership::Membership(_))));
    let chunk = membership.map(|it| Chunk::Machine(OrMembership::Membership(it)));
    chunks.splice(1..1, chunk);
}

fn stores_latest_in_snapshot(_: &Server, now: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Append(Record::Snapshot { snapshot, .. }) = effect
            && let Some((.., latest)) = memberships(&now.log).last()
        {
            set_membership(snapshot, Some(latest));
        }
    }
    effects
}

fn forgets_snapshot_membership(_: ProcessId, durable: &mut Durable<Machine>) {
    if let Some(snapshot) = &mut durable.snapshot {
        set_membership(snapshot, None);
    }
}

/// At restart, wipes the disk of server `me` if the latest membership in the server's log is
/// committed and excludes `me`.
fn wipes_removed_server(me: ProcessId, durable: &mut Durable<Machine>) {
    let latest = memberships(&durable.log).last();
    if latest.is_some_and(|(index, _, it)| {
        index <= durable.log.committed() && !it.servers().contains(me)
    }) {
        *durable = Durable::default();
    }
}

fn keeps_minimum_timeout_running(before: &Server, now: &Server, mut effects: Effects) -> Effects {
    if before.role == now.role {
        effects.retain(|effect| !matches!(effect, Effect::SetTimer(Timer::Silence)));
    }
    effects
}

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("learner-never-campaigns")
        .summary("a learner never campaigns, although its log blocks all other candidates")
        .violates(CAN_ELECT, "replace")
        .bug(rule!(
            fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
                members.latest.voting().contains(server)
                    || members.previous.voting().contains(server)
            }
        )),
    mutant::named("skips-joint")
        .summary("the new voters replace the old ones in one step")
        .violates(LEADER_COMPLETENESS, "three-to-one")
        .bug(Bug::Rule("after_catch_up", &wrong_rules::SkipsJoint)),
    mutant::named("single-server-change")
        .summary("a new leader changes a single server directly, before its no-op is committed")
        .violates(ELECTABLE, "competing-changes")
        .bug(rule!(
            fn after_catch_up(&self, membership: Membership) -> Membership {
                let staying = membership.voters.both(membership.next);
                match membership.servers().without(staying).len() {
                    1 => membership.finished(),
                    _ => Published.after_catch_up(membership),
                }
            }
        )),
    mutant::named("leaves-joint-early")
        .summary("a new leader leaves a joint configuration that is not committed")
        .violates(ELECTABLE, "three-to-one")
        .bug(rule!(
            fn continues_change(&self, members: &Members, is_new_leader: bool) -> bool {
                members.is_committed || is_new_leader && members.latest.stage == Stage::Joint
            }
        )),
    mutant::named("stays-joint")
        .summary("a new leader does not leave the joint configuration")
        .violates(ENDS, "move-live")
        .bug(Bug::Rule("continues_change", &wrong_rules::StaysJoint)),
    mutant::named("old-majority-commits")
        .summary("the old voters alone commit a joint entry")
        .violates(TWO_MAJORITIES, "one-to-two")
        .bug(Bug::Rule("has_quorum", &wrong_rules::OldMajorityCommits)),
    mutant::named("new-majority-reads")
        .summary("the new voters alone confirm a read in a joint configuration")
        .violates(LINEARIZABLE, "reads")
        .bug(rule!(
            fn has_quorum(
                &self,
                membership: Membership,
                purpose: Purpose,
                servers: ProcessSet,
            ) -> bool {
                match (purpose, membership.stage) {
                    (Purpose::Reading, Stage::Joint) => {
                        is_majority(membership.next, purpose, servers)
                    }
                    _ => Published.has_quorum(membership, purpose, servers),
                }
            }
        )),
    mutant::named("learners-count")
        .summary("a learner's acknowledgement counts towards a quorum")
        .violates(ELECTABLE, "replace")
        .bug(rule!(
            fn has_quorum(
                &self,
                membership: Membership,
                purpose: Purpose,
                servers: ProcessSet,
            ) -> bool {
                match (purpose, membership.stage) {
                    (Purpose::Commitment, Stage::CatchingUp) => {
                        servers.len() > membership.voters.len() / 2
                    }
                    _ => Published.has_quorum(membership, purpose, servers),
                }
            }
        )),
    mutant::named("drops-outgoing-votes")
        .summary("an outgoing voter's vote does not count in a joint configuration")
        .violates(FOLLOW_ONE, "move-live")
        .bug(rule!(
            fn has_quorum(
                &self,
                membership: Membership,
                purpose: Purpose,
                servers: ProcessSet,
            ) -> bool {
                let counted = match (purpose, membership.stage) {
                    (Purpose::Election, Stage::Joint) => servers.both(membership.next),
                    _ => servers,
                };
                Published.has_quorum(membership, purpose, counted)
            }
        )),
    mutant::named("effective-when-committed")
        .summary("a server uses the last configuration that it knows to be committed")
        .violates(LEADER_COMPLETENESS, "three-to-one")
        .bug(rule!(
            fn in_effect(&self, members: &Members) -> Membership {
                members.committed
            }
        )),
    mutant::named("promotes-at-once")
        .summary("a server that has never responded becomes a voter")
        .violates(HAS_RESPONDED, "one-to-two")
        .bug(constant_rule!(fn is_caught_up(Index, Index, u64) -> bool = true)),
    mutant::named("accepts-outdated-change")
        .summary("a leader accepts a change that was derived from another configuration")
        .violates(THROUGH_JOINT, "careless")
        .bug(rule!(
            fn may_change(&self, members: &Members, _: Membership) -> bool {
                members.is_committed
            }
        )),
    mutant::named("removes-last-voter")
        .summary("a leader accepts the removal of the last voter")
        .violates(HAS_VOTERS, "careless")
        .bug(rule!(
            fn may_change(&self, members: &Members, proposed: Membership) -> bool {
                Published.may_change(members, proposed)
                    || proposed.next.is_empty() && proposed.voters == members.latest.next
            }
        )),
    mutant::named("reuses-ids")
        .summary("a leader adds a server under the id of a former member")
        .violates(NEW_IDS, "careless")
        .bug(rule!(
            fn may_change(&self, members: &Members, mut proposed: Membership) -> bool {
                let mut members = *members;
                members.latest.used = members.latest.servers();
                proposed.used = members.latest.used.either(proposed.next);
                Published.may_change(&members, proposed)
            }
        )),
    mutant::named("wiped-member-returns")
        .summary("a removed server returns under its old id with an empty disk")
        .violates(LEADER_COMPLETENESS, "move")
        .bug(Bug::Recovered(wipes_removed_server)),
    mutant::named("retires-early")
        .summary("a server stops campaigning before its removal is committed")
        .violates(FOLLOW_ONE, "move-live")
        .bug(rule!(
            fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
                members.latest.servers().contains(server)
            }
        )),
    mutant::named("never-retires")
        .summary("a server campaigns although it knows that it is removed")
        .violates(RETIRES, "two-to-one")
        .bug(rule!(
            fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
                members.latest.used.contains(server)
            }
        )),
    mutant::named("never-resigns")
        .summary("a leader stays in office after its removal is committed")
        .violates(FOLLOW_ONE, "move-live")
        .bug(constant_rule!(fn resigns(ProcessId, &Members) -> bool = false)),
    mutant::named("hears-removed-servers")
        .summary("a removed server's campaign deposes the leader")
        .violates(UNDISTURBED, "two-to-one")
        .bug(constant_rule!(fn hears_candidates(bool) -> bool = true)),
    mutant::named("snapshot-has-uncommitted")
        .summary("a snapshot stores a configuration that is not committed")
        .violates(REPLICAS_AGREE, "move")
        .bug(Bug::Effects(stores_latest_in_snapshot)),
    mutant::named("restarts-with-first-voters")
        .summary("a server that restarts from a snapshot uses the first voters")
        .violates(ELECTABLE, "move")
        .bug(Bug::Recovered(forgets_snapshot_membership)),
    mutant::named("minimum-timeout-runs-on")
        .summary("the leader's messages do not restart the minimum election timeout")
        .violates(MINIMUM_RESTARTS, "minimum-timeout")
        .bug(Bug::Effects(keeps_minimum_timeout_running)),
];
