//! The features of the service on Raft and Multi-Paxos.

use itertools::Itertools;
use quorate::protocol::Input;
use quorate::replicated_log::{Entry, Output, Request, Stage, Timer};

use super::clients::Clients;
use super::{LogSize, WithClients, scenario};
use crate::assertions::Step;
use crate::family::pairs::Least;
use crate::family::{ModelSize, features};
use crate::faults::{Disks, LostWrites};
use crate::service::{Log, Name, View};

type Feature<L> = features::Feature<L, Needs>;

pub fn all<L: Log>() -> Vec<Feature<L>> {
    let mut all = vec![
        Feature::<L>::new("elections", |it| {
            it.has_followers = true;
            it.has_election = true;
        })
        .shown_by("a new leader is elected", is_elected),
        Feature::new("reads", |it| it.reads = true).shown_by("a read is answered", answers_a_read),
        Feature::new("retries", |it| it.has_copies = true)
            .shown_by("a command is in a log twice", logs_a_copy),
        Feature::new("eviction", |it| it.opens_session = true)
            .shown_by("a session is evicted", evicts),
        Feature::new("batches", |it| it.has_batches = true)
            .shown_by("a leader accepts several requests at once", accepts_a_batch),
        Feature::new("snapshots", |it| it.compacts = true)
            .shown_by("a server compacts its log", compacts),
        Feature::new("transfer", |it| {
            it.has_followers = true;
            it.has_transfer = true;
        })
        .shown_by("a leader begins a transfer", begins_a_transfer),
        Feature::new("heartbeats", |it| {
            it.has_followers = true;
            it.has_heartbeats = true;
        })
        .shown_by("a leader sends a heartbeat", sends_a_heartbeat),
        Feature::new("late-messages", |it| it.has_late_messages = true)
            .shown_by("a server responds to an obsolete message", responds_in_vain),
        Feature::lost_writes(|it| {
            it.has_followers = true;
            it.loses_all = true;
        }),
        // A leader writes its entries lazily, and forces the term of its successor.
        Feature::new("lazy-records", |it| {
            it.has_followers = true;
            it.has_transfer = true;
            it.needs_queue = true;
        })
        .shown_by_queue("a lazy record waits in front of a forced one", |queue| {
            let mut from_lazy = queue.pending().skip_while(|it| it.forced);
            from_lazy.any(|it| it.forced)
        }),
        // The goals show this feature.
        Feature::new("liveness", |it| it.is_live = true),
    ];
    if L::CHANGES_MEMBERS {
        all.extend([
            Feature::<L>::new("new-member", |it| it.adds_server = true)
                .shown_by("a change of members ends", ends_a_change),
            Feature::new("removed-leader", |it| {
                it.has_followers = true;
                it.removes_leader = true;
            })
            .shown_by("a change of members ends", ends_a_change),
            Feature::new("second-change", |it| {
                it.adds_server = true;
                it.has_second_change = true;
            })
            .shown_by("a server restarts between two changes", restarts_between)
            .shown_by("a second change begins", begins_a_second_change),
        ]);
    }
    if L::HAS_LEASES {
        let leases = Feature::<L>::new("leases", |it| {
            it.has_followers = true;
            it.reads = true;
            it.has_leases = true;
        });
        all.push(leases.shown_by("a lease answers a read", answers_by_lease));
    }
    all
}

#[derive(Debug, Default)]
pub struct Needs {
    /// Whether the cluster must have a second server at some time.
    has_followers: bool,
    has_election: bool,
    reads: bool,
    has_leases: bool,
    has_copies: bool,
    opens_session: bool,
    has_batches: bool,
    compacts: bool,
    has_transfer: bool,
    has_heartbeats: bool,
    has_late_messages: bool,
    loses_all: bool,
    /// Whether the records must wait for their sync, which they do only with `loses_all`.
    needs_queue: bool,
    is_live: bool,
    adds_server: bool,
    removes_leader: bool,
    has_second_change: bool,
}

impl Needs {
    /// The number of first voters.
    fn servers(&self) -> u8 {
        // Two clients and two servers would have too many orders after stabilisation.
        let catches_up = self.is_live && !self.has_batches;
        if self.has_late_messages || (self.has_followers || catches_up) && !self.adds_server {
            2
        } else {
            1
        }
    }

    fn has_one_server(&self) -> bool {
        self.servers() == 1 && !self.adds_server
    }

    fn changes_members(&self) -> bool {
        self.adds_server || self.removes_leader
    }

    /// The value of `--clients`.
    fn scripts(&self) -> Vec<String> {
        let needs_write = self.reads || self.has_copies || self.opens_session || self.has_batches;
        // A change of members writes entries of its own.
        if self.changes_members() && !needs_write {
            return vec!["none".to_owned()];
        }
        let script = if self.reads { "wr" } else { "w" };
        match (self.has_batches, self.opens_session) {
            (true, true) => vec![format!("{script}o"); 2],
            (true, false) => vec![script.to_owned(); 2],
            // A second client would make these sizes too large.
            (false, true) if self.is_live => vec!["wow".to_owned()],
            (false, true) if self.adds_server => vec!["o".to_owned()],
            (false, true) => vec![script.to_owned(), "o".to_owned()],
            (false, false) => vec![script.to_owned()],
        }
    }

    fn add_changes(&self, clients: &mut Clients) {
        let last = self.servers() + u8::from(self.adds_server);
        let from = |first: u8| Some(Vec::from_iter(first..=last));
        (clients.next_voters, clients.then_voters) =
            match (self.has_second_change, self.removes_leader) {
                (false, false) => (from(1), None),
                (false, true) => (from(2), None),
                (true, false) => (from(1), Some((1..last).collect())),
                (true, true) => (from(1), from(2)),
            };
    }

    fn disks(&self) -> Disks {
        match (self.loses_all, self.changes_members()) {
            (true, false) => Some(LostWrites::All),
            // A change of members writes many records, so it can afford one kind of fault less.
            (true, true) | (false, false) => Some(LostWrites::Lazy),
            (false, true) => None,
        }
    }
}

/// The least size that meets `needs`.
pub fn least<S: LogSize>(needs: &Needs) -> Option<Least<WithClients<S>>> {
    if needs.needs_queue && !needs.loses_all {
        return None;
    }
    let mut size = scenario(Name::Writes).servers(needs.servers());
    size.set_disks(needs.disks());
    if needs.has_heartbeats {
        size = size.early_timers();
    }
    let clients = &mut size.clients;
    clients.clients = Some(needs.scripts());
    if needs.changes_members() {
        needs.add_changes(clients);
    }
    clients.owners = needs.has_election.then(|| vec![1, 2]);
    clients.copies = needs.has_copies.then_some(2);
    clients.leases = needs.has_leases;
    clients.batches = needs.has_batches;
    clients.compacting = needs.compacts.then(|| vec![1]);
    clients.transfer_to = needs.has_transfer.then_some(2);
    clients.late_messages = needs.has_late_messages;
    // Liveness costs almost nothing with a single server.
    clients.live = needs.is_live || needs.has_one_server();
    Some(Least {
        size,
        seconds: if needs.adds_server { 0.4 } else { 0.1 },
        // A client's timed retry of a read comes only after stabilisation.
        has_late_safety: needs.reads && needs.is_live && !needs.has_leases,
    })
}

/// The server before and after a step, unless that is a start.
fn views<'a, L: Log>(step: &Step<'a, L>) -> Option<[View<'a, L::Machine>; 2]> {
    if let Input::Start(_) = step.input {
        return None;
    }
    Some([step.before, step.after].map(|state| L::view(step.process, state)))
}

fn is_elected<L: Log>(step: &Step<'_, L>) -> bool {
    views(step).is_some_and(|[before, after]| before.leader.is_none() && after.leader.is_some())
}

fn answers_a_read<L: Log>(step: &Step<'_, L>) -> bool {
    let mut outputs = step.outputs().cloned().map(Into::into);
    outputs.any(|it: Output<_>| matches!(it, Output::Answered { .. }))
}

fn answers_by_lease<L: Log>(step: &Step<'_, L>) -> bool {
    answers_a_read(step) && step.before == step.after
}

fn logs_a_copy<L: Log>(step: &Step<'_, L>) -> bool {
    views(step).is_some_and(|[before, after]| {
        let origins = after.entries.iter().filter_map(|(_, entry)| match entry {
            Entry::Command { origin, .. } => *origin,
            _ => None,
        });
        after.last > before.last && !{ origins }.all_unique()
    })
}

fn evicts<L: Log>(step: &Step<'_, L>) -> bool {
    views(step).is_some_and(|[before, after]| {
        let open = Vec::from_iter(after.applied.sessions.iter().map(|(id, _)| id));
        let mut earlier = before.applied.sessions.iter();
        earlier.any(|(id, _)| !open.contains(&id))
    })
}

fn accepts_a_batch<L: Log>(step: &Step<'_, L>) -> bool {
    matches!(step.input, Input::Submit(Request::Propose(all)) if all.len() > 1)
        && step.before != step.after
}

fn compacts<L: Log>(step: &Step<'_, L>) -> bool {
    views(step).is_some_and(|[before, after]| after.compacted() > before.compacted())
}

fn begins_a_transfer<L: Log>(step: &Step<'_, L>) -> bool {
    matches!(step.input, Input::Submit(Request::Transfer(_))) && step.before != step.after
}

fn sends_a_heartbeat<L: Log>(step: &Step<'_, L>) -> bool {
    matches!(step.input, Input::Timeout(Timer::Heartbeat)) && step.sent().next().is_some()
}

fn responds_in_vain<L: Log>(step: &Step<'_, L>) -> bool {
    step.received().is_some() && step.before == step.after && step.sent().next().is_some()
}

fn ends_a_change<L: Log>(step: &Step<'_, L>) -> bool {
    views(step).is_some_and(|[before, after]| {
        let [old, new] = [before, after].map(|it| it.applied.machine.membership);
        old != new && new.is_some_and(|it| it.stage == Stage::Stable)
    })
}

/// The first change only adds a server, and the second removes one.
fn restarts_between<L: Log>(step: &Step<'_, L>) -> bool {
    let server = L::view(step.process, step.after);
    let latest = server.membership_at(server.last);
    matches!(step.input, Input::Start(_))
        && latest.is_some_and(|it| it.stage == Stage::Stable && it.voters == it.used)
}

fn begins_a_second_change<L: Log>(step: &Step<'_, L>) -> bool {
    views(step).is_some_and(|[before, after]| {
        let [old, new] = [before, after].map(|it| it.membership_at(it.last));
        old != new && old.is_some_and(|it| it.stage == Stage::Stable)
    })
}
