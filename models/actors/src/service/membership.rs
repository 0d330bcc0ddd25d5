//! Assertions on each step of Raft while its members change (§6; thesis chapter 4).

use itertools::Itertools;
use quorate::protocol::{Effect, Input, ProcessSet};
use quorate::raft::{
    self, Entry, Index, Log, Membership, Message, Role, Rules, Stage, StateMachine, Timer,
};
use quorate_actors::assertions::{self, Assertions};

pub const THROUGH_JOINT: &str = "the voters change only through a joint entry";
pub const ONE_AT_A_TIME: &str = "a leader appends a membership only once the last one is committed";
pub const HAS_VOTERS: &str = "no change removes the last voter";
pub const NEW_IDS: &str = "no change adds an id that was used before";
pub const HAS_STORED: &str = "a leader promotes only learners that have stored their addition";
pub const CAMPAIGNS: &str = "a server campaigns until it knows of its committed removal";
pub const RETIRES: &str = "a server that knows of its committed removal only follows";
pub const UNDISTURBED: &str = "a removed candidate does not affect a server that has a leader";
pub const MINIMUM_RESTARTS: &str = "each message of the leader restarts the minimum timeout";

type Raft<M> = raft::Raft<M, &'static dyn Rules>;
type Step<'a, M> = assertions::Step<'a, Raft<M>>;

/// Adds the assertions that hold with any extensions. `first` are the first voters.
pub fn add_assertions<M: StateMachine>(
    others: Assertions<Raft<M>>,
    first: ProcessSet,
) -> Assertions<Raft<M>> {
    others
        .assert(THROUGH_JOINT, move |it| {
            each_change(it, first, passes_through_joint)
        })
        .assert(ONE_AT_A_TIME, waits_for_the_commit)
        .assert(HAS_VOTERS, move |it| {
            each_change(it, first, |_, later| !later.next.is_empty())
        })
        .assert(NEW_IDS, move |it| each_change(it, first, adds_only_new_ids))
        .assert(HAS_STORED, move |it| promotes_informed_learners(it, first))
        .assert(CAMPAIGNS, move |it| campaigns_as_a_member(it, first))
        .assert(RETIRES, move |it| retires(it, first))
        .assert(UNDISTURBED, move |it| rejects_removed_candidates(it, first))
}

/// The memberships in the entries of a log, with their indexes.
pub fn memberships<M: StateMachine>(
    log: &Log<M::Command>,
) -> impl Iterator<Item = (Index, Membership)> {
    let indexed = (log.before().index + 1..).zip(log.entries());
    indexed.filter_map(|(index, (_, entry))| match entry {
        Entry::Command { command, .. } => Some((index, M::membership_in(command)?)),
        _ => None,
    })
}

/// Whether each membership that a leader appends in `step` may follow its predecessor. Log Matching
/// extends that to the followers.
fn each_change<M: StateMachine>(
    step: &Step<'_, M>,
    first: ProcessSet,
    may_follow: impl Fn(Membership, Membership) -> bool,
) -> bool {
    let last = step.before.log.last().index;
    if !matches!(step.after.role, Role::Leader(_)) || step.after.log.last().index == last {
        return true;
    }
    let appended = memberships::<M>(&step.after.log).filter(|(index, _)| *index > last);
    let latest = step.before.members(first).latest;
    let all = [latest].into_iter().chain(appended.map(|(_, it)| it));
    all.tuple_windows()
        .all(|(earlier, later)| may_follow(earlier, later))
}

fn passes_through_joint(earlier: Membership, later: Membership) -> bool {
    match earlier.stage {
        Stage::Joint => later.stage == Stage::Stable && later.voters == earlier.next,
        _ => later.voters == earlier.voters,
    }
}

/// Until a joint membership is committed, the old voters can still elect a leader without it.
fn waits_for_the_commit<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let last = step.before.log.last().index;
    if !matches!(step.after.role, Role::Leader(_)) || step.after.log.last().index == last {
        return true;
    }
    let indexes = memberships::<M>(&step.after.log).map(|(index, _)| index);
    indexes
        .tuple_windows()
        .all(|(earlier, later)| later <= last || earlier <= step.after.commit)
}

fn adds_only_new_ids(earlier: Membership, later: Membership) -> bool {
    let added = later.servers().without(earlier.servers());
    added.both(earlier.used).is_empty() && earlier.used.either(added) == later.used
}

/// An unresponsive voter could stall commitment (thesis §4.2.1). One that does not know that it is
/// a member could not campaign.
fn promotes_informed_learners<M: StateMachine>(step: &Step<'_, M>, first: ProcessSet) -> bool {
    let Role::Leader(leader) = &step.after.role else {
        return true;
    };
    each_change(step, first, |_, later| {
        if later.stage != Stage::Joint {
            return true;
        }
        // If the addition is compacted, its index is unknown.
        let addition = memberships::<M>(&step.before.log).last();
        let needed = addition.map_or(1, |(index, _)| index);
        let mut promoted = later.next.without(later.voters).iter();
        promoted.all(|it| it == step.process || leader.progress[it].matched >= needed)
    })
}

/// Even a learner, or a server whose removal is not committed, may have the only log that can win.
fn campaigns_as_a_member<M: StateMachine>(step: &Step<'_, M>, first: ProcessSet) -> bool {
    if !matches!(step.input, Input::Timeout(Timer::Election)) || step.before.has_promised {
        return true;
    }
    let members = step.before.members(first);
    let servers = members.latest.servers().either(members.previous.servers());
    !servers.contains(step.process) || !matches!(step.after.role, Role::Follower(_))
}

fn retires<M: StateMachine>(step: &Step<'_, M>, first: ProcessSet) -> bool {
    if matches!(step.after.role, Role::Follower(_)) {
        return true;
    }
    let members = step.after.members(first);
    !members.is_committed || members.latest.servers().contains(step.process)
}

fn rejects_removed_candidates<M: StateMachine>(step: &Step<'_, M>, first: ProcessSet) -> bool {
    let Some((from, Message::RequestVote { .. } | Message::RequestPreVote { .. })) =
        step.received()
    else {
        return true;
    };
    let is_rejection = |effect: &Effect<Raft<M>>| match effect {
        Effect::Send { message, .. } => matches!(
            message,
            Message::Vote { granted: false, .. } | Message::PreVote { granted: false, .. }
        ),
        _ => false,
    };
    step.before.leader(step.process).is_none()
        || step.before.members(first).latest.servers().contains(from)
        || step.effects.iter().all(is_rejection)
}

/// A follower that forgot a running leader would support a removed candidate. This holds only with
/// the extension `minimum_timeout`.
pub fn restarts_minimum_timeout<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let is_from_leader = match step.received() {
        Some((
            _,
            Message::AppendEntries { term, .. }
            | Message::Commit { term, .. }
            | Message::InstallSnapshot { term, .. },
        )) => *term >= step.before.term,
        _ => false,
    };
    let restarts = |effect: &Effect<Raft<M>>| matches!(effect, Effect::SetTimer(Timer::Silence));
    !is_from_leader || step.effects.iter().any(restarts)
}
