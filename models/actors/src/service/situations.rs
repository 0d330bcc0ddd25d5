//! Witnesses, which show that a scenario's bounds allow the situations that it is meant to check.
//! Each witness is demanded whenever the scenario has what that situation needs.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Entry, Index, Position, Sending, Term, Ticket};
use quorate_checker::ModelCheck;

use super::Model;
use super::audit::Audit;
use super::history::{History, Record};
use super::logs::Log;
use super::machine::{Machine, Operation, membership_in, ticket_of};
use super::scenario::{FIRST_TERM, Scenario, server_id};
use super::state::State;
use super::view::{View, is_replaced};

type Check<L> = ModelCheck<Model<L>>;

/// `prefix` is the index at which all logs end initially.
pub fn add_witnesses<L: Log>(mut check: Check<L>, scenario: &Scenario, prefix: Index) -> Check<L> {
    if !scenario.scripts.is_empty() && scenario.count('r') <= scenario.reads.into() {
        check = check.witness("every client finishes", |it| {
            it.all_actors(|state| !state.is_unfinished())
        });
    }
    check = reads(check, scenario);
    check = leases(check, scenario);
    check = retries(check, scenario);
    check = eviction(check, scenario);
    check = snapshots(check, scenario, prefix);
    check = transfer(check, scenario);
    membership(check, scenario)
}

type Condition<M> = Box<dyn Fn(&View<'_, M>) -> bool + Send + Sync>;

fn some_server<L: Log>(
    check: Check<L>,
    name: &'static str,
    holds: Condition<L::Machine>,
) -> Check<L> {
    let is_shown = move |state: &State<L>| state.server().is_some_and(|it| holds(&it));
    check.witness(name, |it| it.some_actor(is_shown, |is_shown, _| *is_shown))
}

fn reads<L: Log>(mut check: Check<L>, scenario: &Scenario) -> Check<L> {
    // Both situations need a quorum that excludes one of the leaders.
    if !scenario.has_rivals() || scenario.count('r') > scenario.reads.into() {
        return check;
    }
    if scenario.writes_before_a_read() >= 1 {
        check = check.witness("a deposed leader gets a read", |it| {
            it.some_actor(first_leader, would_read_stale_data)
        });
    }
    if scenario.writes_before_a_read() >= 2 {
        let name = "a new leader gets a read while it recovers several entries";
        check = some_server(check, name, Box::new(reads_while_recovering));
    }
    check
}

#[derive(Debug, Hash, PartialEq)]
struct Reader {
    pending: Vec<Ticket>,
    applied: Audit,
}

fn first_leader<L: Log>(state: &State<L>) -> Option<Reader> {
    let server = state.server().filter(|it| it.term == FIRST_TERM)?;
    let reads = server.leader?.pending_reads.iter().flat_map(|it| &it.reads);
    Some(Reader {
        pending: reads.map(|(ticket, _)| *ticket).collect(),
        applied: server.audited().tickets.clone(),
    })
}

/// Whether the leader lacks a command that returned before one of its pending reads began.
fn would_read_stale_data<L: Log>(leader: &Option<Reader>, history: &History<L>) -> bool {
    let Some(leader) = leader else {
        return false;
    };
    let reads = leader.pending.iter().filter_map(|it| history.calls.get(it));
    reads.flat_map(|read| &read.after).any(|earlier| {
        let is_command = matches!(
            history.calls[earlier].operation,
            Some(Operation::Command(_))
        );
        is_command && !leader.applied.contains(*earlier)
    })
}

fn reads_while_recovering<M: Machine>(server: &View<'_, M>) -> bool {
    server.leader.is_some_and(|leader| {
        !leader.pending_reads.is_empty() && leader.inherited >= server.commit + 2
    })
}

fn leases<L: Log>(check: Check<L>, scenario: &Scenario) -> Check<L> {
    let reads_first = scenario.scripts.iter().any(|it| it.starts_with("rw"));
    if !scenario.leases || !scenario.has_rivals() || !reads_first {
        return check;
    }
    let lease = |state: &State<L>| {
        let server = state.server()?;
        let leader = server.leader?;
        Some(Lessee {
            term: server.term,
            has_lease: leader.has_lease && leader.pending_reads.is_empty(),
        })
    };
    check.witness("a leader with a lease pauses until it is deposed", |it| {
        it.some_pair(lease, |one, other| match (one, other) {
            (Some(old), Some(new)) => old.has_lease && old.term < new.term,
            _ => false,
        })
    })
}

#[derive(Debug, Hash, PartialEq)]
struct Lessee {
    term: Term,
    /// Whether the leader's timer runs, and a quorum has echoed its round.
    has_lease: bool,
}

fn retries<L: Log>(check: Check<L>, scenario: &Scenario) -> Check<L> {
    if scenario.copies < 2 || scenario.count('w') == 0 {
        check
    } else if scenario.successor().is_some() {
        let name = "a command is committed twice across a change of leader";
        some_server(check, name, Box::new(repeats_an_inherited_command))
    } else {
        some_server(
            check,
            "a command is committed twice",
            Box::new(repeats_a_command),
        )
    }
}

fn repeats_a_command<M: Machine>(server: &View<'_, M>) -> bool {
    let entries = server.committed();
    !entries
        .filter_map(|(_, it)| ticket_of::<M>(it))
        .all_unique()
}

fn repeats_an_inherited_command<M: Machine>(server: &View<'_, M>) -> bool {
    let Some(leader) = server.leader else {
        return false;
    };
    let mut inherited = Vec::new();
    for (position, entry) in server.committed() {
        match ticket_of::<M>(entry) {
            Some(ticket) if position.index <= leader.inherited => inherited.push(ticket),
            Some(ticket) if inherited.contains(&ticket) => return true,
            _ => {}
        }
    }
    false
}

fn eviction<L: Log>(mut check: Check<L>, scenario: &Scenario) -> Check<L> {
    let uses_new_session = scenario.scripts.iter().any(|it| it.contains("ow"));
    if uses_new_session && scenario.has_rivals() {
        let name = "a new leader gets a command before it has applied its session";
        check = some_server(check, name, Box::new(lacks_a_commands_session));
    }
    // The first client has the oldest session.
    let Some((first, others)) = scenario.scripts.split_first() else {
        return check;
    };
    if !first.starts_with('w') || !others.iter().any(|it| it.starts_with('o')) {
        return check;
    }
    check.witness("a command arrives after its session was evicted", |it| {
        it.history(|history| history.newest_ended().is_some())
    })
}

fn lacks_a_commands_session<M: Machine>(server: &View<'_, M>) -> bool {
    let Some(leader) = server.leader else {
        return false;
    };
    server.entries.iter().any(|(position, entry)| match entry {
        Entry::Command {
            origin: Some(origin),
            ..
        } => position.index > leader.inherited && origin.session > server.commit,
        _ => false,
    })
}

fn snapshots<L: Log>(mut check: Check<L>, scenario: &Scenario, prefix: Index) -> Check<L> {
    let writes = scenario.count('w');
    let may_outrun = scenario.compacting.contains(&1) && scenario.has_spare_voter();
    if may_outrun && (writes > 0 || scenario.changes_members()) {
        let name = "a leader compacts entries that a follower has not acknowledged";
        let outruns =
            move |it: &View<'_, L::Machine>| it.compacted() > prefix && outruns_a_follower(it);
        check = some_server(check, name, Box::new(outruns));
    }
    if scenario.compacting.is_empty() || writes == 0 {
        return check;
    }
    let entries = writes * usize::from(scenario.copies);
    // A newer snapshot on a server that never compacts can only have come from a peer.
    let passive = (1..=scenario.servers).rfind(|it| !scenario.compacting.contains(it));
    if let Some(passive) = passive.map(server_id)
        && may_outrun
        && scenario.absent.is_none()
        && entries > 1 + usize::from(scenario.tail)
    {
        let has_installed = move |server: &View<'_, L::Machine>| {
            server.id == passive && server.term == FIRST_TERM && server.compacted() > prefix
        };
        check = some_server(
            check,
            "a follower installs a snapshot",
            Box::new(has_installed),
        );
    }
    // A new leader's snapshot covers its no-op and a command, and the first leader's log is longer.
    // The heartbeats of a read then reveal the conflict.
    let successor = scenario.successor().filter(|_| scenario.has_rivals());
    if successor.is_some_and(|it| scenario.compacting.contains(&it))
        && scenario.stale_entries >= Some(3)
        && scenario.writes_before_a_read() > 0
    {
        let name = "a follower with a longer, conflicting log gets a snapshot";
        check = check.witness(name, |it| {
            it.some_pair(SnapshotParty::of, sends_into_conflict)
        });
    }
    // A batch can be committed at once.
    if entries > 1 && !scenario.batches {
        let name = "a server commits before it compacts";
        check = some_server(check, name, Box::new(commits_before_compacting));
    }
    // Without a third server, only a restart ends the first leader's term, and loses its snapshot.
    let may_change_term = scenario.has_rivals() || scenario.compacting != [1];
    // Stale entries fill the first leader's window, so it commits nothing.
    if scenario.successor().is_some() && may_change_term && scenario.stale_entries.is_none() {
        let name = "a server changes its term before it compacts";
        check = some_server(check, name, Box::new(changes_term_before_compacting));
    }
    check
}

/// A server as the sender and as the receiver of a snapshot.
#[derive(Debug, Hash, PartialEq)]
struct SnapshotParty {
    id: ProcessId,
    log: Vec<Position>,
    /// Each follower to which the server sends a snapshot, with the end of that snapshot.
    sending: Vec<(ProcessId, Position)>,
}

impl SnapshotParty {
    fn of<L: Log>(state: &State<L>) -> Option<Self> {
        let server = state.server()?;
        let progress = server.leader.into_iter().flat_map(|it| it.progress);
        let mut sending = Vec::new();
        for (follower, progress) in (0..).map(ProcessId).zip(progress) {
            if let Sending::Snapshot(sent) = &progress.sending {
                sending.push((follower, sent.snapshot.last));
            }
        }
        Some(Self {
            id: server.id,
            log: server
                .entries
                .iter()
                .map(|(position, _)| *position)
                .collect(),
            sending,
        })
    }
}

fn sends_into_conflict(leader: &Option<SnapshotParty>, follower: &Option<SnapshotParty>) -> bool {
    let (Some(leader), Some(follower)) = (leader, follower) else {
        return false;
    };
    leader.sending.iter().any(|(to, last)| {
        let is_longer = follower.log.iter().any(|it| it.index > last.index);
        *to == follower.id && is_longer && !follower.log.contains(last)
    })
}

fn outruns_a_follower<M: Machine>(server: &View<'_, M>) -> bool {
    let Some(leader) = server.leader else {
        return false;
    };
    let mut all = leader.progress.iter().enumerate();
    all.any(|(id, progress)| id != server.id.index() && progress.matched < server.compacted())
}

fn commits_before_compacting<M: Machine>(server: &View<'_, M>) -> bool {
    server
        .taken
        .is_some_and(|taken| taken.index < server.commit)
}

/// `Server::admits` takes a snapshot only in the term of its last entry.
fn changes_term_before_compacting<M: Machine>(server: &View<'_, M>) -> bool {
    server.taken.is_some_and(|taken| taken.term < server.term)
}

fn transfer<L: Log>(mut check: Check<L>, scenario: &Scenario) -> Check<L> {
    // A server that owns no term can campaign only because of the transfer.
    let target = scenario
        .transfer_to
        .filter(|it| !scenario.owners.contains(it) && scenario.absent != Some(*it));
    let Some(target) = target.map(server_id) else {
        return check;
    };
    if scenario.successor().is_some() {
        let candidate = |state: &State<L>| Some(state.server().filter(|it| it.is_candidate)?.id);
        check = check.witness("a transfer races with an election", |it| {
            it.some_pair(candidate, move |one, other| {
                *one == Some(target) && other.is_some()
            })
        });
    }
    let leads = move |it: &View<'_, L::Machine>| it.id == target && it.leader.is_some();
    some_server(check, "a transfer succeeds", Box::new(leads))
}

fn membership<L: Log>(check: Check<L>, scenario: &Scenario) -> Check<L> {
    if !scenario.changes_members() {
        check
    } else if let Some(second) = scenario.second_change() {
        let has_ended = move |server: &View<'_, L::Machine>| {
            server.applied.machine.membership == Some(second.finished())
        };
        some_server(check, "the voters change twice", Box::new(has_ended))
    } else if scenario.has_absent_learner() {
        let name = "a server that is down becomes a learner";
        some_server(check, name, Box::new(has_committed_a_learner))
    } else if scenario.successor().is_some() {
        let name = "the voters are replaced while the leader changes";
        some_server(check, name, Box::new(is_replaced_by_a_later_leader))
    } else {
        some_server(check, "the voters are replaced", Box::new(is_replaced))
    }
}

fn has_committed_a_learner<M: Machine>(server: &View<'_, M>) -> bool {
    let committed = server.membership_at(server.commit);
    committed.is_some_and(|it| !it.learners().is_empty())
}

/// Only the first leader gets the operator's request, so a later leader has finished its work.
fn is_replaced_by_a_later_leader<M: Machine>(server: &View<'_, M>) -> bool {
    let mut later = server
        .committed()
        .filter(|(position, _)| position.term > FIRST_TERM);
    is_replaced(server) && later.any(|(_, entry)| membership_in::<M>(entry).is_some())
}
