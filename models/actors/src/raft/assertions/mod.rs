//! What each step of Raft implies.
//!
//! The assertions restate the paper's rules independently of [`Rules`]. They fail at a wrong step,
//! long before it violates a safety property of Figure 3.

use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate::raft::{
    self, Extensions, Leader, Limits, Membership, Message, Role, Rules, Stage, State, StateMachine,
    Timer,
};
use quorate_actors::assertions::Assertions;
use quorate_actors::assertions::leaders::{KEEPS_LEADER, WITHIN_LIMITS, is_within_limits};

mod clients;
mod disk;
mod election;
mod leadership;
mod lease;
pub mod names;
mod replication;

type Raft<M> = raft::Raft<M, &'static dyn Rules>;
type Step<'a, M> = quorate_actors::assertions::Step<'a, Raft<M>>;

/// The assertions on each step of servers with these settings. `voters` are those of the first
/// membership.
pub fn assertions<M: StateMachine>(
    voters: ProcessSet,
    extensions: Extensions,
    limits: Limits,
) -> Assertions<Raft<M>> {
    let mut all = Assertions::new()
        .assert(names::TERMS, election::carries_the_term)
        .assert(names::TERMS_GROW, election::keeps_term_and_vote)
        .assert(names::CAMPAIGNS, election::campaigns_truthfully)
        .assert(names::VOTES, election::votes_correctly)
        .assert(names::REFUSES, move |step| {
            election::refuses_for_a_reason(step, voters, extensions)
        })
        .assert(names::ELECTED, move |step| {
            election::is_elected(step, voters)
        })
        .assert(names::RESTARTS_TIMER, election::restarts_timer)
        .assert(names::STAYS, move |step| {
            leadership::keeps_its_leader(step, voters, extensions)
        })
        .assert(names::REPLICATES, replication::sends_what_it_has)
        .assert(names::ASKS, replication::asks_before_it_resends)
        .assert(names::ACKNOWLEDGES, replication::responds_truthfully)
        .assert(names::KEEPS_LOG, replication::changes_log_correctly)
        .assert(names::SNAPSHOTS, replication::installs_correctly)
        .assert(names::TRACKS, replication::tracks_reports)
        .assert(names::COMMITS, move |step| {
            replication::commits_safely(step, voters)
        })
        .assert(names::FORCES, disk::forces_first)
        .assert(names::MARKS_COMMITTED, disk::marks_only_committed_entries)
        .assert(names::READS, move |step| {
            clients::confirms_reads(step, voters)
        })
        .assert(names::REPLIES, clients::replies_on_commit)
        .assert(names::REQUESTS, clients::drops_no_request)
        .assert(WITHIN_LIMITS, move |step| {
            leader(step.after).is_none_or(|it| is_within_limits(&it.progress, &it.reads, &limits))
        });
    if extensions.pre_vote {
        all = all
            .assert(names::PRE_VOTES, move |step| {
                leadership::campaigns_with_pre_votes(step, voters)
            })
            .assert(names::DEFERS, move |step| {
                leadership::defers_once(step, extensions.breaks_ties)
            });
    }
    if extensions.breaks_ties {
        all = all.assert(names::RESUMES, move |step| {
            leadership::resumes(step, voters)
        });
    }
    if let Some(period) = extensions.check_quorum {
        all = all.assert(KEEPS_LEADER, move |step| {
            leadership::checks_quorum(step, voters, period)
        });
    }
    if let Some(period) = extensions.transfer {
        all = all
            .assert(names::HANDS_OVER, move |step| {
                leadership::hands_over(step, voters, period)
            })
            .assert(names::TAKES_OVER, move |step| {
                leadership::takes_over(step, voters)
            });
    }
    if extensions.leases {
        all = all
            .assert(names::PROMISES, lease::renews_promise)
            .assert(names::KEEPS_PROMISE, lease::keeps_promise)
            .assert(names::TIMES_LEASE, lease::times_lease)
            .assert(names::USES_LEASE, move |step| {
                lease::uses_lease(step, voters)
            });
    }
    all
}

fn leader<M: StateMachine>(state: &State<M>) -> Option<&Leader<M>> {
    match &state.role {
        Role::Leader(leader) => Some(leader),
        _ => None,
    }
}

/// The server's state as a leader before the step, unless the step changes its term.
fn leader_in_term<'a, M: StateMachine>(step: &Step<'a, M>) -> Option<&'a Leader<M>> {
    leader(step.before).filter(|_| step.before.term == step.after.term)
}

/// The received message with its sender, if it has the receiver's term after the step.
fn current<'a, M: StateMachine>(step: &Step<'a, M>) -> Option<(ProcessId, &'a Message<M>)> {
    step.received()
        .filter(|(_, message)| message.term() == step.after.term)
}

/// The received message, if it comes from `server` and has the receiver's term.
fn current_from<'a, M: StateMachine>(
    step: &Step<'a, M>,
    server: ProcessId,
) -> Option<&'a Message<M>> {
    let (from, message) = current(step)?;
    (from == server).then_some(message)
}

/// Whether the server begins a term as its candidate.
fn campaigns<M: StateMachine>(step: &Step<'_, M>) -> bool {
    step.after.term > step.before.term
        && matches!(step.after.role, Role::Candidate { .. } | Role::Leader(_))
}

fn sets_election_timer<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let mut effects = step.effects.iter();
    effects.any(|it| matches!(it, Effect::SetTimer(Timer::Election)))
}

/// Whether the servers that satisfy `has` are a quorum of `membership`.
fn is_quorum_of(membership: Membership, has: impl Fn(ProcessId) -> bool) -> bool {
    let is_majority = |all: ProcessSet| 2 * all.iter().filter(|it| has(*it)).count() > all.len();
    is_majority(membership.voters)
        && (membership.stage != Stage::Joint || is_majority(membership.next))
}

/// Whether the servers that satisfy `has` are a quorum, under the membership either before or after
/// the step.
fn is_quorum<M: StateMachine>(
    step: &Step<'_, M>,
    first_voters: ProcessSet,
    has: impl Fn(ProcessId) -> bool,
) -> bool {
    [step.before, step.after]
        .into_iter()
        .any(|state| is_quorum_of(state.members(first_voters).latest, &has))
}
