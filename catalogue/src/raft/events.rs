//! Reachability properties for the situations that the Raft paper illustrates or guards against. A
//! model that never reached them would check little.
//!
//! Whether a situation is reachable depends on the model's parameters. Each property therefore
//! lists the instances (named parameter sets) that must reach its situation. The property is not
//! checked if the user changes those parameters.
//!
//! Situations shared with Multi-Paxos are in `logs/situations.rs`.

use derive_where::derive_where;
use itertools::Itertools;
use quorate::raft::{Durable, Index, Log, Message, Position, Register, Role, Sending, State, Term};
use quorate_checker::{Condition, Property};
use quorate_system::framework::Framework;
use quorate_system::scoped::{self, Any, without_network};
use quorate_system::{Action, Envelope, NetworkKind, Process};

use super::Model;
use super::application::View;
use super::parameters::{INSTANCES, Parameters};
use super::predicates::{both, leading};
use super::properties::{AnyRaft, ModelState, leaders, logs};
use crate::logs::situations::{self, *};
use crate::presentation::properties;
use crate::refinable::{Refinement, Restarts, Settles};

properties! {
    pub(super) LEADERSHIP_PASSES = "different servers lead different terms";
    GIVES_WAY = "a candidate gives way to the leader of its term (§5.2)",
        title "A candidate yields to the leader of its term (§5.2)";
    LONGER_LOG = "a log is longer than its leader's (Figure 7 c, d)",
        title "A follower's log is longer than the leader's (Figure 7 c, d)";
    CONFLICTING_LOG =
        "a log lacks an entry of its leader's, and has another in its place (Figure 7 e, f)",
        title "A follower's log conflicts with the leader's (Figure 7 e, f)";
    PIPELINES = "an entry is sent before the one before it is acknowledged (thesis §10.2.2)",
        title "A leader pipelines entries (thesis §10.2.2)";
    COMMITS_EARLY =
        "an entry is committed that its leader's disk does not have yet (thesis §10.2.1)",
        title "A leader commits before its own disk write (thesis §10.2.1)";
    LOSES_ENTRY = "a crash takes an entry that was not durable yet",
        title "A crash loses an entry that is not yet durable";
    FIGURE_8_C =
        "an earlier term's entry is on a majority, and its leader does not commit it (Figure 8 c)",
        title "An old-term entry on a majority is uncommitted (Figure 8 c)";
    FIGURE_8_D = "an entry that a majority has is overwritten (Figure 8 d)",
        title "An entry on a majority is overwritten (Figure 8 d)";
    REPLACES_CONFLICT = "a snapshot takes the place of a log that conflicts with it (§7)",
        title "A snapshot replaces a conflicting log (§7)";
    REPLACES_PREFIX = "a snapshot takes the place of a log's beginning, and the rest stays (§7)",
        title "A snapshot replaces only a prefix of a log (§7)";
    DEPOSED_READ = "a read waits at a leader that another has replaced (thesis §6.4)",
        title "A read waits at a deposed leader (thesis §6.4)";
    STALE_RESPONSE =
        "a read waits at a server that leads again, and an answer to what it asked in its first term is on its way",
        title "A re-elected leader with a pending read gets a stale response";
}

/// A situation from the Raft paper, and the instances (named parameter sets) that must reach it.
#[derive_where(Debug)]
pub struct Event<M: stateright::Model> {
    /// The reachability property. Its name cites the section or figure of the paper.
    pub property: Property<M>,
    /// The instances (named parameter sets) in which this situation must be reachable.
    pub instances: &'static [&'static str],
}

/// Looks for an instance (a named parameter set) that equals `parameters`, apart from the flags
/// that leave every situation reachable. Returns a reachability property for each situation that
/// the instance must reach.
pub(crate) fn properties<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let plain = |parameters: &Parameters| Parameters {
        symmetry: false,
        framework: Framework::System,
        refinement: Refinement::default(),
        restarts: Restarts::default(),
        settles: Settles::default(),
        batches: false,
        keep_alives: false,
        breaks_ties: false,
        ..parameters.clone()
    };
    let mut parameters = plain(parameters);
    // The instance `figure-8` has 4 terms and FIFO links of capacity 1. The user may switch it to
    // an unordered network (`Set`), which allows every run that those links allow. The same
    // situations must then be reachable, so undo the switch before looking up the instance.
    if parameters.terms >= 4 && parameters.environment.network == NetworkKind::Set {
        (
            parameters.environment.network,
            parameters.environment.link_max,
        ) = (NetworkKind::Fifo, 1);
    }
    let instances = INSTANCES.all();
    let same = |instance: &str| {
        let mut named = instances.iter();
        named.any(|named| named.name == instance && plain(&named.parameters) == parameters)
    };
    let happen = events()
        .into_iter()
        .filter(|event| event.instances.iter().any(|name| same(name)));
    happen.map(|event| event.property).collect()
}

/// All situations that the model must reach.
pub fn events<P: AnyRaft>() -> Vec<Event<Model<P>>> {
    let event = |name, condition, instances| Event {
        property: without_network(Property::holds(name, condition)),
        instances,
    };
    let shared = |name, instances| event(name, situations::condition(name), instances);
    vec![
        event(
            GIVES_WAY,
            scoped::process_steps(Any, a_candidate_gives_way),
            &["overlap", "overlap-two"],
        ),
        event(
            LEADERSHIP_PASSES,
            scoped::views(Any, |_: &Model<P>, view| !view.leaders.values().all_equal()),
            &["actor-crash", "overlap-two"],
        ),
        event(
            LONGER_LOG,
            scoped::pairs(Any, a_log_is_longer_than_its_leaders),
            &["replication", "commands"],
        ),
        event(
            CONFLICTING_LOG,
            scoped::pairs(Any, a_log_differs_from_its_leaders),
            &["commands", "figure-8"],
        ),
        event(
            PIPELINES,
            scoped::processes(Any, a_leader_sends_ahead),
            &["figure-8", "heartbeats"],
        ),
        event(
            COMMITS_EARLY,
            scoped::processes(Any, a_leader_commits_before_its_disk),
            &["overlap", "overlap-two"],
        ),
        event(
            LOSES_ENTRY,
            scoped::process_steps(Any, a_crash_takes_an_entry),
            &["overlap", "overlap-crash"],
        ),
        event(
            FIGURE_8_C,
            Condition::sometimes(a_majority_has_what_is_not_committed),
            &["figure-8"],
        ),
        event(
            FIGURE_8_D,
            Condition::some_step(what_a_majority_has_is_overwritten),
            &["figure-8"],
        ),
        event(
            REPLACES_CONFLICT,
            scoped::process_steps(Any, a_snapshot_replaces_a_conflict),
            &["snapshot", "snapshot-three"],
        ),
        event(
            REPLACES_PREFIX,
            scoped::process_steps(Any, a_snapshot_leaves_the_rest),
            &["snapshot"],
        ),
        shared(KEEPS_NEWER_COMMITS, &["snapshot-first"]),
        shared(
            LOSES_CHUNKS,
            &["snapshot-cut-short", "snapshot-restart", "slow-link"],
        ),
        shared(
            SENDS_OLDER_SNAPSHOT,
            &["snapshots", "catches-up-by-snapshots"],
        ),
        shared(SENDS_TAIL, &["snapshots", "catches-up-by-snapshots"]),
        event(
            DEPOSED_READ,
            scoped::processes_with_view(Any, a_read_waits_at_a_deposed_leader),
            &["reads"],
        ),
        event(
            STALE_RESPONSE,
            scoped::messages(Any, an_earlier_answer_comes_to_a_read_that_waits),
            &["leads-again", "leads-again-two"],
        ),
        shared(INSTALLS_SESSION, &["snapshot-sessions"]),
        shared(RESTORES_SESSION, &["snapshot-sessions-crash"]),
        shared(
            LOSES_COMMITS,
            &["crash", "replication-crash", "crash-three"],
        ),
        shared(
            LOSES_RECORD,
            &["election-two", "election-crash", "overlap-failover"],
        ),
        shared(LOSES_PROPOSAL, &["retry", "persistent"]),
        shared(LOSES_READ, &["reads-late", "read-restart"]),
        shared(LOSES_TRANSFER, &["transfer-crash", "transfer-restart"]),
        shared(RESTORES_MARKS, &["crash-marked", "snapshot-marked"]),
        shared(
            RESTORES_SNAPSHOT,
            &["snapshot-marked", "snapshot-crash", "snapshot-restart"],
        ),
        shared(
            INSTALLS,
            &[
                "snapshot-late",
                "snapshots-two",
                "catches-up-by-snapshot",
                "snapshot-restart",
                "snapshot-two-terms",
            ],
        ),
        shared(
            WINS_PRE_VOTE,
            &["pre-vote", "steady", "returns", "as-deployed"],
        ),
        shared(
            STEPS_DOWN,
            &["one-way", "quorum-of-five", "early-heartbeats"],
        ),
        shared(READS_IN_TRANSFER, &["transfer-reads"]),
    ]
}

/// If the server crashes between `before` and `now`, returns its state before the crash and its
/// disk after the crash.
fn crashed<'a, P: AnyRaft>(
    before: &'a Process<P>,
    now: &'a Process<P>,
) -> Option<(&'a State<Register>, &'a Durable<Register>)> {
    before.state().zip((!now.is_up()).then_some(&now.durable))
}

fn a_candidate_gives_way<P: AnyRaft>(before: &Process<P>, now: &Process<P>) -> bool {
    both(before, now).is_some_and(|(before, now)| {
        before.term == now.term
            && matches!(before.role, Role::Candidate { .. })
            && matches!(now.role, Role::Follower(_))
    })
}

/// Whether both servers are in the same term, one of them is the leader, and
/// `holds(leader's log, other server's log)` is true.
fn of_a_follower<P: AnyRaft>(
    one: &Process<P>,
    other: &Process<P>,
    holds: impl Fn(&Log<u8>, &Log<u8>) -> bool,
) -> bool {
    [(one, other), (other, one)]
        .into_iter()
        .any(|(leader, follower)| {
            let states = leading(leader).zip(follower.state());
            states.is_some_and(|((leads, _), knows)| {
                knows.term == leads.term && holds(&leads.log, &knows.log)
            })
        })
}

fn a_log_is_longer_than_its_leaders<P: AnyRaft>(one: &Process<P>, other: &Process<P>) -> bool {
    of_a_follower(one, other, |leads, follows| {
        follows.last().index > leads.last().index
    })
}

fn a_log_differs_from_its_leaders<P: AnyRaft>(one: &Process<P>, other: &Process<P>) -> bool {
    of_a_follower(one, other, |leads, follows| {
        let mut common = indexes(leads).filter(|index| follows.term(*index).is_some());
        common.any(|index| leads.term(index) != follows.term(index))
    })
}

fn a_leader_sends_ahead<P: AnyRaft>(process: &Process<P>) -> bool {
    leading(process).is_some_and(|(_, leader)| {
        let mut sending = leader.progress.iter().map(|progress| &progress.sending);
        sending.any(|to| matches!(to, Sending::Pipeline { in_flight } if in_flight.len() > 1))
    })
}

fn a_leader_commits_before_its_disk<P: AnyRaft>(process: &Process<P>) -> bool {
    leading(process).is_some_and(|(knows, leader)| {
        leader.first <= knows.commit && leader.durable < knows.commit
    })
}

fn a_crash_takes_an_entry<P: AnyRaft>(before: &Process<P>, now: &Process<P>) -> bool {
    crashed(before, now).is_some_and(|(knew, has)| knew.log.last().index > has.log.last().index)
}

fn is_on_majority<P: AnyRaft>(state: &ModelState<P>, index: Index, term: Option<Term>) -> bool {
    let having = logs(state).filter(|log| log.term(index) == term);
    2 * having.count() > state.processes.len()
}

fn a_majority_has_what_is_not_committed<P: AnyRaft>(_: &Model<P>, state: &ModelState<P>) -> bool {
    leaders(state).any(|(_, knows)| {
        let mut uncommitted = indexes(&knows.log).filter(|index| *index > knows.commit);
        uncommitted.any(|index| {
            let term = knows.log.term(index);
            term < Some(knows.term) && is_on_majority(state, index, term)
        })
    })
}

fn what_a_majority_has_is_overwritten<P: AnyRaft>(
    _: &Model<P>,
    state: &ModelState<P>,
    _: &Action<P>,
    next: &ModelState<P>,
) -> bool {
    state
        .changed(next)
        .filter_map(|(before, now)| both(before, now))
        .any(|(before, now)| {
            indexes(&before.log).any(|index| {
                let term = before.log.term(index);
                let replaced = now.log.term(index).is_some_and(|now| Some(now) != term);
                replaced && is_on_majority(state, index, term)
            })
        })
}

/// True if the server installs a snapshot for which `holds(old log, snapshot position)` is true.
fn installs<P: AnyRaft>(
    before: &Process<P>,
    now: &Process<P>,
    holds: impl Fn(&Log<u8>, Position) -> bool,
) -> bool {
    both(before, now).is_some_and(|(before, now)| {
        // A snapshot beyond the old commit index must have come from the leader, because a server
        // compacts only committed entries.
        let snapshot = now.log.before();
        snapshot.index > before.commit && holds(&before.log, snapshot)
    })
}

fn a_snapshot_replaces_a_conflict<P: AnyRaft>(before: &Process<P>, now: &Process<P>) -> bool {
    installs(before, now, |log, snapshot| {
        let here = log.term(snapshot.index);
        here.is_some_and(|here| here != snapshot.term)
    })
}

fn a_snapshot_leaves_the_rest<P: AnyRaft>(before: &Process<P>, now: &Process<P>) -> bool {
    installs(before, now, |log, snapshot| {
        log.term(snapshot.index) == Some(snapshot.term) && log.last().index > snapshot.index
    })
}

fn a_read_waits_at_a_deposed_leader<P: AnyRaft>(process: &Process<P>, view: &View) -> bool {
    let last = view.leaders.keys().max();
    leading(process)
        .is_some_and(|(knows, leader)| !leader.reads.is_empty() && Some(&knows.term) < last)
}

fn an_earlier_answer_comes_to_a_read_that_waits<P: AnyRaft>(
    answer: &Envelope<Message<Register>>,
    _: &Process<P>,
    receiver: &Process<P>,
) -> bool {
    let Message::Appended { term, round, .. } = answer.message else {
        return false;
    };
    leading(receiver)
        .is_some_and(|(knows, leader)| !leader.reads.is_empty() && term < knows.term && round > 0)
}

fn indexes(log: &Log<u8>) -> impl Iterator<Item = Index> + use<> {
    log.before().index + 1..=log.last().index
}
