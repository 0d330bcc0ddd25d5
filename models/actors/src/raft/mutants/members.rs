//! Bugs in Raft's membership changes.

use std::sync::Arc;

use quorate::protocol::{Effect, Input, ProcessId, ProcessSet};
use quorate::raft::{
    Chunk, Configuration, Durable, Index, Log, Members, Membership, OrMembership, Published,
    Purpose, Request, Rules, Snapshot, Stage, State, StateMachine, Timer, WithMembers,
};
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::{
    ADVANCES, AGREE, CATCHES_UP, LINEARIZABLE, QUORUM, RESPONDS,
};
use quorate_actors::service::membership::{self, memberships};
use quorate_actors::{with_constant, with_rule, wrong_rule};

use super::super::assertions::names;
use super::{Bug, Mutants, Raft};

const ELECTABLE: &str = "a server that could win an election has every committed entry";
const CAN_ELECT: &str = "every quorum can elect one of its servers";

type Server<M> = State<WithMembers<M>>;
type Disk<M> = Durable<WithMembers<M>>;

pub fn all() -> Mutants<Machine> {
    itertools::concat([changes(), quorums(), shortcuts(), roles(), disks()])
}

/// Bugs in the stages of a change.
fn changes() -> Mutants<Machine> {
    vec![
        with_rule!(
            Rules,
            fn after_catch_up(&self, membership: Membership) -> Membership {
                membership.finished()
            }
        )
        .named(
            "skips-joint",
            QUORUM,
            "the new voters replace the old ones in one step",
        )
        .at("removal"),
        with_rule!(
            Rules,
            fn is_caught_up(&self, _: Index, _: Index, _: u64) -> bool {
                true
            }
        )
        .named(
            "promotes-at-once",
            RESPONDS,
            "a new server becomes a voter although it has never responded",
        )
        .at("absent-learner"),
        with_rule!(
            Rules,
            fn continues_change(&self, members: &Members, is_new_leader: bool) -> bool {
                members.is_committed && !(is_new_leader && members.latest.stage == Stage::Joint)
            }
        )
        .named(
            "stays-joint",
            CATCHES_UP,
            "a new leader does not leave the joint membership",
        )
        .at("liveness+removed-leader"),
        with_rule!(
            Rules,
            fn after_catch_up(&self, membership: Membership) -> Membership {
                let staying = membership.voters.both(membership.next);
                match membership.servers().without(staying).len() {
                    1 => membership.finished(),
                    _ => Published.after_catch_up(membership),
                }
            }
        )
        .named(
            "single-server-change",
            membership::THROUGH_JOINT,
            "a new leader changes a single server directly, before its no-op is committed",
        )
        .at("removal"),
        with_rule!(
            Rules,
            fn continues_change(&self, members: &Members, is_new_leader: bool) -> bool {
                members.is_committed || is_new_leader && members.latest.stage == Stage::Joint
            }
        )
        .named(
            "leaves-joint-early",
            membership::ONE_AT_A_TIME,
            "a new leader leaves a joint configuration that is not committed",
        )
        .at("removal"),
        with_rule!(
            Rules,
            fn in_effect(&self, members: &Members) -> Membership {
                members.committed
            }
        )
        .named(
            "effective-when-committed",
            QUORUM,
            "a server uses the last configuration that it knows to be committed",
        )
        .at("removal"),
        with_constant!(Rules, fn may_lag(usize, usize, bool) -> bool = true)
            .named(
                "promotes-before-its-addition",
                membership::HAS_STORED,
                "a learner becomes a voter although it lacks the entry that adds it",
            )
            .at("careless"),
        with_rule!(
            Rules,
            fn may_change(&self, members: &Members, _: Membership) -> bool {
                members.is_committed
            }
        )
        .named(
            "accepts-outdated-change",
            QUORUM,
            "a leader accepts a change that was derived from another configuration",
        )
        .at("removal"),
        with_rule!(
            Rules,
            fn may_change(&self, members: &Members, proposed: Membership) -> bool {
                Published.may_change(members, proposed)
                    || proposed.next.is_empty() && proposed.voters == members.latest.next
            }
        )
        .named(
            "removes-last-voter",
            membership::HAS_VOTERS,
            "a leader accepts the removal of the last voter",
        )
        .at("careless"),
        with_rule!(
            Rules,
            fn may_change(&self, members: &Members, mut proposed: Membership) -> bool {
                let mut members = *members;
                members.latest.used = members.latest.servers();
                proposed.used = members.latest.used.either(proposed.next);
                Published.may_change(&members, proposed)
            }
        )
        .named(
            "reuses-ids",
            membership::NEW_IDS,
            "a leader adds a server under the id of a former member",
        )
        .at("careless"),
    ]
}

/// Bugs in the quorums during a change.
fn quorums() -> Mutants<Machine> {
    vec![
        with_rule!(
            Rules,
            fn has_quorum(
                &self,
                membership: Membership,
                purpose: Purpose,
                servers: ProcessSet,
            ) -> bool {
                let voters = membership.voters;
                match purpose {
                    Purpose::Commitment => Configuration { voters }.is_quorum(servers),
                    _ => Published.has_quorum(membership, purpose, servers),
                }
            }
        )
        .named(
            "old-majority-commits",
            QUORUM,
            "the old voters alone commit a joint membership",
        )
        .at("membership"),
        with_rule!(
            Rules,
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
        )
        .named(
            "new-majority-reads",
            LINEARIZABLE,
            "the new voters alone confirm a read in a joint configuration",
        )
        .at("replaced-sole-voter"),
        with_rule!(
            Rules,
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
        )
        .named(
            "learners-count",
            ELECTABLE,
            "a learner's acknowledgement counts towards a quorum",
        )
        .at("replaced-sole-voter"),
        with_rule!(
            Rules,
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
        )
        .named(
            "drops-outgoing-votes",
            CATCHES_UP,
            "an outgoing voter's vote does not count in a joint configuration",
        )
        .at("liveness+removed-leader"),
    ]
}

/// Bugs in who may campaign and lead.
fn roles() -> Mutants<Machine> {
    vec![
        with_rule!(
            Rules,
            fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
                members.latest.voting().contains(server)
                    || members.previous.voting().contains(server)
            }
        )
        .named(
            "learner-never-campaigns",
            membership::CAMPAIGNS,
            "a learner never campaigns, although its log blocks all other candidates",
        )
        .at("careless"),
        with_rule!(
            Rules,
            fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
                members.latest.servers().contains(server)
            }
        )
        .named(
            "retires-early",
            CAN_ELECT,
            "a server stops campaigning before its removal is committed",
        )
        .at("careless"),
        with_rule!(
            Rules,
            fn may_campaign(&self, server: ProcessId, members: &Members) -> bool {
                members.latest.used.contains(server)
            }
        )
        .named(
            "never-retires",
            membership::RETIRES,
            "a server campaigns although it knows that it is removed",
        )
        .at("careless"),
        with_constant!(Rules, fn resigns(ProcessId, &Members) -> bool = false)
            .named(
                "never-resigns",
                CATCHES_UP,
                "a leader stays in office after its removal is committed",
            )
            .at("liveness+removed-leader"),
        with_constant!(Rules, fn hears_candidates(bool) -> bool = true)
            .named(
                "hears-removed-servers",
                membership::UNDISTURBED,
                "a server that has a leader supports a removed server's campaign",
            )
            .at("careless"),
        Bug::<Machine>::rewriting(keeps_minimum_timeout_running)
            .named(
                "minimum-timeout-runs-on",
                membership::MINIMUM_RESTARTS,
                "the leader's messages do not restart the minimum election timeout",
            )
            .at("careless"),
    ]
}

/// Bugs in the membership that a restart recovers.
fn disks() -> Mutants<Machine> {
    vec![
        Bug::<Machine>::recovering(wipes_removed_server)
            .named(
                "wiped-member-returns",
                ADVANCES,
                "a removed server returns under its old id with an empty disk",
            )
            .at("membership"),
        Bug::<Machine>::tampering(stores_latest_in_snapshot)
            .named(
                "snapshot-has-uncommitted",
                AGREE,
                "a snapshot stores a configuration that is not committed",
            )
            .at("membership"),
        Bug::<Machine>::recovering(forgets_snapshot_membership)
            .named(
                "restarts-with-first-voters",
                AGREE,
                "a server that restarts from a snapshot uses the first voters",
            )
            .at("membership"),
    ]
}

/// Bugs that let a leader act without a quorum during a change.
fn shortcuts() -> Mutants<Machine> {
    vec![
        Bug::<Machine>::overriding(ReadsAloneWhileJoint::RULE, &ReadsAloneWhileJoint)
            .named(
                "reads-alone-while-joint",
                names::READS,
                "during a joint membership, a leader serves reads without confirming that it leads",
            )
            .at("reads+removed-leader"),
        Bug::<Machine>::overriding(SoleVoterDecides::RULE, &SoleVoterDecides)
            .named(
                "sole-voter-decides",
                QUORUM,
                "the only old voter commits a joint membership without the new voters",
            )
            .at("liveness+new-member"),
        Bug::<Machine>::overriding(SoleVoterReadsAlone::RULE, &SoleVoterReadsAlone)
            .named(
                "sole-voter-reads-alone",
                LINEARIZABLE,
                "a leader confirms no read if there is one voter, even if that is another server",
            )
            .at("replaced-sole-voter"),
    ]
}

wrong_rule!(ReadsAloneWhileJoint for raft:
    fn has_quorum(&self, membership: Membership, purpose: Purpose, servers: ProcessSet) -> bool {
        purpose == Purpose::Reading && membership.stage == Stage::Joint
            || Published.has_quorum(membership, purpose, servers)
    }
);

wrong_rule!(SoleVoterDecides for raft:
    fn has_quorum(&self, membership: Membership, purpose: Purpose, servers: ProcessSet) -> bool {
        membership.voters.len() == 1 && membership.voters.without(servers).is_empty()
            || Published.has_quorum(membership, purpose, servers)
    }
);

wrong_rule!(SoleVoterReadsAlone for raft:
    fn has_quorum(&self, membership: Membership, purpose: Purpose, servers: ProcessSet) -> bool {
        purpose == Purpose::Reading && membership.voters.len() == 1
            || Published.has_quorum(membership, purpose, servers)
    }
);

fn is_majority(voters: ProcessSet, purpose: Purpose, servers: ProcessSet) -> bool {
    Published.has_quorum(Membership::new(voters), purpose, servers)
}

fn set_membership<M: StateMachine>(
    snapshot: &mut Arc<Snapshot<WithMembers<M>>>,
    membership: Option<Membership>,
) {
    let chunks = &mut Arc::make_mut(snapshot).chunks;
    chunks.retain(|chunk| !matches!(chunk, Chunk::Machine(OrMembership::Membership(_))));
    if let Some(membership) = membership {
        chunks.insert(1, Chunk::Machine(OrMembership::Membership(membership)));
    }
}

/// Replaces the snapshot's membership by the last one in `log`, which may be uncommitted.
fn store_latest<M: StateMachine>(
    snapshot: &mut Arc<Snapshot<WithMembers<M>>>,
    log: &Log<OrMembership<M::Command>>,
) {
    if let Some((_, latest)) = memberships::<WithMembers<M>>(log).last() {
        set_membership(snapshot, Some(latest));
    }
}

fn stores_latest_in_snapshot<M: StateMachine>(
    server: &mut Server<M>,
    input: &mut Input<Raft<WithMembers<M>>>,
) {
    if let (Input::Submit(Request::Compact), Some(taken)) = (input, &mut server.taken) {
        store_latest(taken, &server.log);
    }
}

fn forgets_snapshot_membership<M: StateMachine>(_: ProcessId, disk: &mut Disk<M>) {
    if let Some(snapshot) = &mut disk.snapshot {
        set_membership(snapshot, None);
    }
}

/// Wipes the disk at a restart, if it shows that the server's removal is committed.
fn wipes_removed_server<M: StateMachine>(me: ProcessId, disk: &mut Disk<M>) {
    let mut committed = None;
    for chunk in disk.snapshot.iter().flat_map(|it| &it.chunks) {
        if let Chunk::Machine(OrMembership::Membership(membership)) = chunk {
            committed = Some(*membership);
        }
    }
    for (index, membership) in memberships::<WithMembers<M>>(&disk.log) {
        if index <= disk.log.committed() {
            committed = Some(membership);
        }
    }
    if committed.is_some_and(|it| it.used.without(it.servers()).contains(me)) {
        *disk = Durable::default();
    }
}

fn keeps_minimum_timeout_running<M: StateMachine>(
    before: &Server<M>,
    after: &Server<M>,
    mut effects: Vec<Effect<Raft<WithMembers<M>>>>,
) -> Vec<Effect<Raft<WithMembers<M>>>> {
    if before.role == after.role {
        effects.retain(|effect| !matches!(effect, Effect::SetTimer(Timer::Silence)));
    }
    effects
}
