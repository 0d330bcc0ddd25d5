//! Reachability properties for situations that a check should cover, such as installing a snapshot.
//!
//! Without these properties, a check could pass vacuously because the model's bounds are too small
//! to reach the situation.

use itertools::Itertools;
use quorate::replicated_log::{Register, Sending, StateMachine};
use quorate_checker::Condition;
use quorate_system::scoped::{self, Any};
use quorate_system::{Application, Process, System};

use super::{AnyLog, LogState, Replica, replica};
use crate::presentation::properties;

properties! {
    pub(crate) LOSES_COMMITS = "a server crashes with a commit index that its disk lacks";
    pub(crate) LOSES_RECORD = "a crash loses a record that is not yet durable";
    pub(crate) LOSES_PROPOSAL = "a leader crashes before it commits a client's entry";
    pub(crate) LOSES_READ = "a leader crashes while a read is pending";
    pub(crate) LOSES_TRANSFER = "a leader crashes while it transfers leadership";
    pub(crate) LOSES_CHUNKS = "a server crashes that has a part of a snapshot",
        title "A server crashes while it receives a snapshot";
    pub(crate) RESTORES_MARKS = "a restart applies the entries that are marked as committed";
    pub(crate) RESTORES_SNAPSHOT = "a server restarts from a snapshot";
    pub(crate) RESTORES_SESSION = "a server restarts from a snapshot with a session (§8)";
    pub(crate) INSTALLS = "a server installs a snapshot that it has received";
    pub(crate) INSTALLS_SESSION = "a snapshot with a session is installed (§8)";
    pub(crate) KEEPS_NEWER_COMMITS =
        "a snapshot replaces a log's beginning, and entries that were committed since it was taken stay (thesis §5.1)",
        title "Compaction keeps commits newer than the snapshot (thesis §5.1)";
    pub(crate) SENDS_OLDER_SNAPSHOT =
        "a leader takes another snapshot, and goes on sending the one before",
        title "A leader takes a new snapshot while it sends an older one";
    pub(crate) SENDS_TAIL = "a follower is sent entries that a snapshot of its leader covers",
        title "A leader sends entries that its snapshot covers";
    pub(crate) FILLS_WINDOW = "an entry waits for room in a follower's window";
    pub(crate) REPEATS_COMMAND = "a log has a retried command twice";
    pub(crate) WINS_PRE_VOTE = "a server campaigns after a pre-vote";
    pub(crate) STEPS_DOWN = "a leader steps down without a higher term or ballot";
    pub(crate) READS_IN_TRANSFER = "a read is pending during a transfer of leadership";
}

type Server<'a> = Replica<'a, Register>;

/// The condition of the reachability property called `name`.
///
/// # Panics
///
/// If no property has this name.
pub(crate) fn condition<P: AnyLog, A: Application<P> + 'static>(
    name: &str,
) -> Condition<System<P, A>> {
    let of_step = |holds: fn(&Process<P>, &Process<P>) -> bool| scoped::process_steps(Any, holds);
    let of_state = |holds: fn(&Process<P>) -> bool| scoped::processes(Any, holds);
    match name {
        LOSES_COMMITS => of_step(|old, new| crashes(old, new, |it| it.commit > it.marked)),
        LOSES_RECORD => of_step(|old, new| !new.is_up() && old.pending().next().is_some()),
        LOSES_PROPOSAL => of_step(|old, new| {
            let has_proposal = |it: &Server<'_>| it.leading.is_some() && it.last > it.commit.max(1);
            crashes(old, new, has_proposal)
        }),
        LOSES_READ => of_step(|old, new| crashes(old, new, |it| it.pending_reads() > 0)),
        LOSES_TRANSFER => of_step(|old, new| crashes(old, new, |it| it.is_transferring())),
        LOSES_CHUNKS => of_step(|old, new| crashes(old, new, |it| it.installing.is_some())),
        RESTORES_MARKS => of_step(|old, new| restarts(old, new, |it| it.commit > it.compacted)),
        RESTORES_SNAPSHOT => of_step(|old, new| restarts(old, new, |it| it.compacted > 0)),
        RESTORES_SESSION => of_step(|old, new| restarts(old, new, has_session)),
        INSTALLS => of_step(|old, new| steps(old, new, installs)),
        INSTALLS_SESSION => of_step(|old, new| steps(old, new, installs_session)),
        KEEPS_NEWER_COMMITS => of_step(|old, new| steps(old, new, compacts_late)),
        SENDS_OLDER_SNAPSHOT => of_step(|old, new| steps(old, new, compacts_while_sending)),
        WINS_PRE_VOTE => of_step(|old, new| steps(old, new, campaigns_after_pre_votes)),
        STEPS_DOWN => of_step(|old, new| steps(old, new, steps_down)),
        SENDS_TAIL => of_state(|it| replica(it).is_some_and(|it| sends_tail(&it))),
        FILLS_WINDOW => of_state(|it| replica(it).is_some_and(|it| waits_for_window(&it))),
        REPEATS_COMMAND => {
            of_state(|it| (it.state()).is_some_and(|it| !it.entries().iter().all_unique()))
        }
        READS_IN_TRANSFER => of_state(|it| {
            replica(it).is_some_and(|it| it.is_transferring() && it.pending_reads() > 0)
        }),
        _ => panic!("there is no situation {name:?}"),
    }
}

fn crashes<P: AnyLog>(old: &Process<P>, new: &Process<P>, holds: fn(&Server<'_>) -> bool) -> bool {
    !new.is_up() && replica(old).is_some_and(|it| holds(&it))
}

fn restarts<P: AnyLog>(old: &Process<P>, new: &Process<P>, holds: fn(&Server<'_>) -> bool) -> bool {
    !old.is_up() && replica(new).is_some_and(|it| holds(&it))
}

fn steps<P: AnyLog>(
    old: &Process<P>,
    new: &Process<P>,
    holds: fn(&Server<'_>, &Server<'_>) -> bool,
) -> bool {
    (replica(old).zip(replica(new))).is_some_and(|(old, new)| holds(&old, &new))
}

fn has_session(server: &Server<'_>) -> bool {
    server.applied.sessions.iter().next().is_some()
}

/// Whether the step installs a snapshot from another server. A server compacts only committed
/// entries, so a snapshot that extends past `before.commit` cannot be its own.
pub(super) fn installs<M: StateMachine>(before: &Replica<'_, M>, now: &Replica<'_, M>) -> bool {
    now.compacted > before.commit
}

fn installs_session(before: &Server<'_>, now: &Server<'_>) -> bool {
    installs(before, now) && !has_session(before) && has_session(now)
}

fn compacts_late(before: &Server<'_>, now: &Server<'_>) -> bool {
    (before.taken.iter()).any(|it| it.last.index == now.compacted && now.compacted < before.commit)
}

fn compacts_while_sending(before: &Server<'_>, now: &Server<'_>) -> bool {
    let mut both = before.progress().zip(now.progress());
    before.compacted < now.compacted
        && both.any(|(old, new)| {
            matches!(old.sending, Sending::Snapshot(_)) && old.sending == new.sending
        })
}

pub(super) fn campaigns_after_pre_votes<M: StateMachine>(
    before: &Replica<'_, M>,
    now: &Replica<'_, M>,
) -> bool {
    before.is_pre_candidate && now.term > before.term
}

fn steps_down(before: &Server<'_>, now: &Server<'_>) -> bool {
    before.leading.is_some() && now.leading.is_none() && before.term == now.term
}

fn sends_tail(leader: &Server<'_>) -> bool {
    leader.progress().any(|it| {
        matches!(&it.sending, Sending::Pipeline { in_flight }
            if in_flight.front().is_some_and(|(last, _)| *last <= leader.compacted))
    })
}

pub(super) fn waits_for_window<M: StateMachine>(leader: &Replica<'_, M>) -> bool {
    leader.progress().any(|it| {
        matches!(&it.sending, Sending::Pipeline { in_flight } if !in_flight.is_empty())
            && it.next <= leader.last
    })
}
