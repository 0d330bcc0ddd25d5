//! Defines the safety properties: Figure 3 of the Raft paper, linearizability, and the invariants
//! of joint consensus. Reachability properties check that the intended scenarios occur.

use itertools::Itertools;
use quorate::protocol::ProcessSet;
use quorate::raft::{
    Entry, Index, Log, Membership, OrMembership, Purpose, Role, Stage, State, Term, Timer,
};
use quorate_checker::{Condition, Property};
use quorate_system::scoped::{self, All, Any, without_network};
use quorate_system::{Action, Process, Timers};

use super::application::{View, has_majorities};
use super::parameters::{Parameters, Start};
use super::{Machine, Model, ModelState, MutatedRaft};
use crate::presentation::properties;
use crate::raft::predicates::{self, both, entries, log};
use crate::raft::properties as raft;
use crate::register::History;

properties! {
    pub(super) ELECTABLE = "a server that could win an election has every committed entry";
    pub(super) CAN_ELECT = "servers that have the majorities they need can elect one of them",
        title "Any surviving quorum has a server that can win an election";
    pub(super) TWO_MAJORITIES = "both majorities store a committed joint entry";
    COMPLETES = "a change completes";
    TAKEN_OVER = "a new leader continues a change";
    TRUNCATED = "a configuration entry is truncated";
    IN_SNAPSHOT = "a snapshot has a configuration";
    INSTALLED = "a server installs a configuration from a snapshot";
    RESIGNS = "a removed leader resigns";
    FORGETS = "a follower forgets a silent leader at the minimum timeout";
    READS = "a read is answered after a change has begun";
}

type Server = Process<MutatedRaft>;

pub(super) fn properties(parameters: &Parameters) -> Vec<Property<Model>> {
    let mut conditions = figure_3();
    conditions.extend(of_features(parameters));
    conditions.extend(reachable(parameters));
    let holds = |(name, condition)| Property::holds(name, condition);
    let mut properties = conditions.into_iter().map(holds).collect_vec();
    let global = [
        (ELECTABLE, Condition::always(electable_servers_are_complete)),
        (CAN_ELECT, Condition::always(survivors_can_elect)),
        (
            TWO_MAJORITIES,
            Condition::always(joint_entries_have_two_majorities),
        ),
    ];
    properties.extend(global.map(holds).map(without_network));
    properties
}

type Conditions = Vec<(&'static str, Condition<Model>)>;

fn figure_3() -> Conditions {
    let one_leader = |_: &Model, view: &View| view.leaders.values().all(|led| led.len() == 1);
    let one_entry = |_: &Model, view: &View| view.committed.values().all(|terms| terms.len() == 1);
    let is_complete =
        |server: &Server, view: &View| predicates::leaders_are_complete(server, &view.committed);
    vec![
        (raft::ELECTION_SAFETY, scoped::views(All, one_leader)),
        (
            raft::LEADER_APPEND_ONLY,
            scoped::process_steps(All, predicates::leaders_append),
        ),
        (
            raft::LOG_MATCHING,
            scoped::pairs(All, predicates::logs_match),
        ),
        (
            raft::LEADER_COMPLETENESS,
            scoped::processes_with_view(All, is_complete),
        ),
        (raft::STATE_MACHINE_SAFETY, scoped::views(All, one_entry)),
        (
            raft::REPLICAS_AGREE,
            scoped::pairs(All, predicates::replicas_agree),
        ),
        (
            raft::ANSWERS_ARE_DURABLE,
            scoped::messages(All, predicates::answers_are_durable),
        ),
        (raft::RECOVERY_READS_BACK, scoped::recovery_reads_back()),
    ]
}

fn of_features(parameters: &Parameters) -> Conditions {
    let mut conditions = Conditions::new();
    if parameters.reads > 0 {
        let is_linearizable =
            |_: &Model, view: &View| view.history.as_ref().is_none_or(History::is_linearizable);
        conditions.push((raft::LINEARIZABLE, scoped::views(All, is_linearizable)));
    }
    if parameters.proposals > 1 {
        let once = |server: &Server| {
            server
                .state()
                .is_none_or(|it| it.applied.machine.machine.0.iter().all_unique())
        };
        conditions.push((raft::APPLIED_ONCE, scoped::processes(All, once)));
    }
    conditions
}

fn in_some_step(
    holds: impl Fn(&State<Machine>, &State<Machine>) -> bool + Send + Sync + 'static,
) -> Condition<Model> {
    scoped::process_steps(Any, move |before: &Server, now: &Server| {
        both(before, now).is_some_and(|(before, now)| holds(before, now))
    })
}

/// The reachability properties whose events can happen within the bounds of `parameters`.
fn reachable(parameters: &Parameters) -> Conditions {
    let (first, environment) = (parameters.first(), &parameters.environment);
    let members = move |server: &State<Machine>| server.members(first.voters);
    let goals = || {
        parameters
            .goals
            .0
            .iter()
            .map(|goal| goal.0)
            .filter(|goal| !goal.is_empty() && *goal != first.voters)
    };
    if goals().next().is_none() {
        return Vec::new();
    }
    let is_contested = parameters.terms > 1
        && (first.voters.len() > 1 || environment.crashes > 0)
        && (environment.timers != Timers::Accurate && !parameters.early.0.is_empty()
            || environment.partitions > 0);
    let leads = |server: &State<Machine>| matches!(server.role, Role::Leader(_));
    let removes_leader = |goal: ProcessSet| match parameters.start {
        Start::Empty => !first.voters.without(goal).is_empty(),
        _ => goal.iter().all(|server| server.0 > 0),
    };
    let all = [
        (
            true,
            COMPLETES,
            in_some_step(move |_, now| members(now).committed.voters != first.voters),
        ),
        (
            is_contested,
            TAKEN_OVER,
            in_some_step(move |before, now| {
                !leads(before) && leads(now) && members(now).latest.stage != Stage::Stable
            }),
        ),
        (
            // A server truncates its log only if a new leader lacks one of the server's entries.
            // The server would not vote for that leader, so the other voters must form a majority
            // without it. That takes at least three voters.
            is_contested && first.voters.len() > 2 && !parameters.pre_vote,
            TRUNCATED,
            in_some_step(|before, now| {
                let mut all = memberships(&before.log);
                all.any(|(index, term, _)| {
                    index > now.log.before().index && now.log.term(index) != Some(term)
                })
            }),
        ),
        (
            goals().any(removes_leader),
            RESIGNS,
            in_some_step(move |before, now| {
                leads(before)
                    && !leads(now)
                    && now.commit > before.commit
                    && now.term == before.term
            }),
        ),
        (
            parameters.snapshots > 0,
            IN_SNAPSHOT,
            in_some_step(|before, now| {
                now.snapshot != before.snapshot && now.applied.machine.membership.is_some()
            }),
        ),
        (
            parameters.snapshots > 0
                && parameters.heartbeats
                && goals().any(|goal| !goal.without(first.voters).is_empty()),
            INSTALLED,
            in_some_step(move |before, now| {
                now.log.before().index > before.commit
                    && members(now).latest != members(before).latest
            }),
        ),
        (
            parameters.minimum_timeout
                && (environment.crashes > 0 || environment.timers == Timers::Asynchronous),
            FORGETS,
            Condition::some_step(forgets_its_leader),
        ),
        (
            parameters.reads > 0,
            READS,
            scoped::views(Any, |_: &Model, view: &View| {
                let is_answered = |history: &History| history.invoked(1) > 0 && !history.waits(1);
                view.changes().next().is_some() && view.history.as_ref().is_some_and(is_answered)
            }),
        ),
    ];
    let applicable = all.into_iter().filter(|(applies, ..)| *applies);
    applicable
        .map(|(_, name, condition)| (name, condition))
        .collect()
}

/// The configuration entries of a log.
fn memberships(log: &Log<OrMembership<u8>>) -> impl Iterator<Item = (Index, Term, Membership)> {
    entries(log).filter_map(|(index, term, entry)| match entry {
        Entry::Command {
            command: OrMembership::Membership(membership),
            ..
        } => Some((index, term, *membership)),
        _ => None,
    })
}

fn has(log: &Log<OrMembership<u8>>, index: Index, term: Term) -> bool {
    index < log.before().index || log.term(index) == Some(term)
}

fn servers_where(state: &ModelState, holds: impl Fn(&Server) -> bool) -> ProcessSet {
    let servers = state.processes().filter(|(_, server)| holds(server));
    servers.map(|(id, _)| id).collect()
}

/// Checks that every server that could win the next election has all committed entries (Leader
/// Completeness). A server could win if its log is at least as up to date as each log in some
/// quorum. The election need not take place, so this check finds a violation even if the bound on
/// terms prevents another election.
fn electable_servers_are_complete(model: &Model, state: &ModelState) -> bool {
    let operator = model.application();
    state.live().all(|(_, server)| {
        let mut committed = state.view.committed.iter();
        committed.all(|(index, terms)| terms.keys().all(|term| has(&server.log, *index, *term)))
            || {
                let votes = servers_where(state, |voter| log(voter).last() <= server.log.last());
                let membership = operator.rules.in_effect(&operator.members(server));
                !operator
                    .rules
                    .has_quorum(membership, Purpose::Election, votes)
            }
    })
}

/// Checks that every quorum of running servers can elect one of its members. Servers may disagree
/// on the cluster's membership. A set of servers counts here only if it is a quorum according to
/// each server in the set.
fn survivors_can_elect(model: &Model, state: &ModelState) -> bool {
    let (operator, rules) = (model.application(), model.application().rules);
    let servers = state
        .live()
        .map(|(id, server)| (id, operator.members(server), server.log.last()));
    let servers = servers.collect_vec();
    (1..1_u32 << servers.len()).all(|subset| {
        let chosen = || {
            (0..)
                .zip(&servers)
                .filter(|(bit, _)| subset >> bit & 1 == 1)
        };
        let survivors = || chosen().map(|(_, server)| server);
        let up = survivors().map(|(id, ..)| *id).collect();
        !survivors().all(|(_, members, _)| has_majorities(members.latest, up))
            || survivors().any(|(id, members, last)| {
                let voters = survivors().filter(|(.., other)| other <= last);
                let votes = voters.map(|(voter, ..)| *voter).collect();
                rules.may_campaign(*id, members)
                    && rules.has_quorum(rules.in_effect(members), Purpose::Election, votes)
            })
    })
}

fn joint_entries_have_two_majorities(_: &Model, state: &ModelState) -> bool {
    state.live().all(|(_, server)| {
        let mut committed = memberships(&server.log).filter(|(index, ..)| *index <= server.commit);
        committed.all(|(index, term, membership)| {
            membership.stage != Stage::Joint || {
                let stores = servers_where(state, |other| has(&other.durable.log, index, term));
                has_majorities(membership, stores)
            }
        })
    })
}

fn forgets_its_leader(
    _: &Model,
    before: &ModelState,
    action: &Action<MutatedRaft>,
    now: &ModelState,
) -> bool {
    let Action::Timeout(id, timer) = action else {
        return false;
    };
    let states = both(&before.processes[id.index()], &now.processes[id.index()]);
    **timer == Timer::Silence
        && states.is_some_and(|(before, now)| {
            matches!(before.role, Role::Follower(_)) && now.leader(*id).is_none()
        })
}
