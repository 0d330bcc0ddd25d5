//! A scenario says what the clients and the operator do, and bounds the runs before stabilisation.

use clap::ValueEnum;
use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::{ENTRY_BYTES, Limits, Membership, Stage, Term};
use quorate_actors::faults::LostWrites;
use quorate_actors::settings::{LogSettings, MESSAGE_BYTES_MAX};
use serde::Serialize;
use stateright::actor::Id;
use thiserror::Error;

use super::logs::Log;
use super::machine::Machine;
use super::view::View;
use super::walks::conditions::Conditions;

pub const FIRST_LEADER: ProcessId = ProcessId(0);
pub const FIRST_TERM: Term = 1;

/// More clients would raise the limit on sessions to eight, where servers evict in bulk.
const CLIENTS_MAX: usize = 6;
const STEPS_MAX: usize = 16;

/// The named scenarios.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Name {
    /// A deposed leader and a new leader get a read
    Reads,
    /// A command is in a log twice, across a change of leader
    Retries,
    /// A command arrives after its session was evicted
    Eviction,
    /// A server compacts its log, and a follower installs the snapshot
    Snapshots,
    /// A leadership transfer races with an election
    Transfer,
    /// A server is replaced while the leader changes (Raft only)
    Membership,
    /// A client writes to one leader; other flags add features
    Writes,
}

/// The size of a service's model. Servers count from 1.
///
/// Initially, server 1 leads, each client has a session, and the logs are compacted. The limit on
/// sessions is the number of clients.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Scenario {
    /// The number of voters, from 1 to 9.
    pub servers: u8,
    /// One script for each client. Its letters are `w` for a command, `r` for a query, and `o` for
    /// a new session under a new identity.
    pub scripts: Vec<String>,
    /// For each term or ballot, the only server that may time out for it. The first is server 1.
    /// This excludes split votes, except against the target of a transfer.
    pub owners: Vec<u8>,
    /// How many read requests a leader accepts in its term, including duplicates. Those that a lease
    /// answers do not count.
    pub reads: u8,
    /// Whether leaders serve reads from leases (Raft only).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub leases: bool,
    /// How far clocks drift, in percent. If this is `None`, they drift as far as leases allow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drift_percent: Option<u8>,
    /// How often a command may be in a log.
    pub copies: u8,
    /// A leader accepts no further command once its log has this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_commands: Option<u8>,
    /// The servers that take snapshots and compact their logs.
    pub compacting: Vec<u8>,
    /// How many compacted entries a leader keeps for lagging followers.
    pub tail: u8,
    /// The server to which the first leader may transfer its leadership.
    pub transfer_to: Option<u8>,
    /// The voters after a membership change, which the first leader may begin. Numbers above
    /// `servers` are new servers. If this is empty, the members are fixed.
    pub next_voters: Vec<u8>,
    /// The voters after a second change, which any of the next voters may begin once the first has
    /// ended. If this is empty, there is no second change.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub then_voters: Vec<u8>,
    /// How many committed entries a learner may lack when it becomes a voter.
    pub lag: u8,
    /// Whether the operator also requests changes that every leader must refuse.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub invalid_changes: bool,
    /// A follower that is down until stabilisation. This makes far longer runs affordable. If the
    /// number is that of a new server, that server never starts, so it must remain a learner.
    pub absent: Option<u8>,
    /// A server that may restart from any earlier state of its disk. The check then has the
    /// properties of the alarms, in place of agreement and linearizability.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rolled_back: Option<u8>,
    /// Whether each message has at most one entry.
    pub single_entries: bool,
    /// Whether a server writes its commit index to disk at each commit.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stored_commits: bool,
    /// Whether a stranger sends a command in the first client's session.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stranger: bool,
    /// How many entries server 1 has initially that it has failed to replicate. They are commands of
    /// a stranger, so they have no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stale_entries: Option<u8>,
    /// Whether the clients' requests reach the servers in pairs.
    pub batches: bool,
    /// Whether a keep-alive precedes each message with a payload, as on a slow link.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keep_alives: bool,
    /// Whether the messages that have led to the initial state are still in flight.
    pub late_messages: bool,
    /// The writes that a crash can lose. If this is `None`, disks are atomic.
    pub lost_writes: Option<LostWrites>,
    /// Whether leaders send periodic heartbeats before stabilisation too.
    pub early_heartbeats: bool,
    /// Whether the search continues after stabilisation, and checks liveness.
    pub live: bool,
    /// Whether a check of liveness skips the invariants after stabilisation.
    pub early_safety: bool,
    /// The nodes' timeouts.
    #[serde(flatten)]
    pub settings: LogSettings,
    /// Set for a random walk, which repeats the scripts, and has no owners or quotas.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) walk: Option<Conditions>,
}

/// Why a scenario cannot be checked.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
#[non_exhaustive]
#[expect(missing_docs, reason = "each message describes its variant")]
pub enum ScenarioError {
    #[error("a scenario needs 1 to 9 servers, not {0}")]
    Servers(u8),
    #[error("`{setting}` names server {server}, but the servers are 1 to {last}")]
    UnknownServer {
        setting: &'static str,
        server: u8,
        last: u8,
    },
    #[error("the first owner must be server 1, which leads initially")]
    FirstOwner,
    #[error("server 1 leads initially, so it cannot be the target of the transfer")]
    TransferToLeader,
    #[error("server {0} is absent, so it can neither own a term nor compact")]
    Absent(u8),
    #[error("server {0} is absent, so the next voters have no majority")]
    AbsentVoter(u8),
    #[error("the next voters must differ from the first")]
    SameVoters,
    #[error("a scenario has at most {CLIENTS_MAX} clients, not {0}")]
    Clients(usize),
    #[error(
        "the script {0:?} must have 1 to {STEPS_MAX} of the letters w (write), r (read) and o (open a session)"
    )]
    Script(String),
    #[error("`reads` and `copies` must be at least 1")]
    NoRequests,
    #[error("Multi-Paxos has fixed members: only Raft can change them")]
    FixedMembers,
    #[error("`lag` and `invalid-changes` need a membership change")]
    NoChange,
    #[error("a script writes, but the workload has no command")]
    NoCommand,
    #[error("a script reads, but the workload has no query")]
    NoQuery,
    #[error("`batches` needs at least two clients with equal scripts, so that requests pair up")]
    Unpaired,
    #[error("a stranger and stale entries need a client whose session they can use")]
    NoSession,
    #[error("a walk needs 3 to 9 servers, not {0}")]
    ServersOfWalk(u8),
    #[error("server {0} is absent, so the first voters have no majority")]
    AbsentFirstVoter(u8),
    #[error("server {0} is absent, but it is neither a first nor a next voter")]
    AbsentStranger(u8),
    #[error("`then-voters` needs a first change, which `next-voters` gives, and no absent server")]
    NoFirstChange,
    #[error("the second change must differ from the first, and cannot add a removed server again")]
    SecondChange,
    #[error("Multi-Paxos has no leases: only Raft has them")]
    NoLeases,
    #[error("`drift` needs leases, and must be less than 100 percent")]
    Drift,
    #[error(
        "`rolled-back` needs atomic disks, and excludes snapshots, transfers, changes of members and leases"
    )]
    Rollback,
    #[error("`log-commands` needs `rolled-back`")]
    NoRollback,
}

pub fn server_id(number: u8) -> ProcessId {
    ProcessId(u16::from(number) - 1)
}

impl Scenario {
    /// A scenario at its default size, which checks only safety.
    pub fn named(name: Name) -> Self {
        Self::with_servers(name, 3)
    }

    /// The same with another number of voters. The other settings name only servers that exist,
    /// except that a transfer needs two.
    pub fn with_servers(name: Name, servers: u8) -> Self {
        let mut settings = quorate_actors::raft::Size::default().settings;
        settings.deployed = true;
        let base = Self {
            servers,
            scripts: vec!["w".to_owned()],
            owners: vec![1, 2],
            reads: 1,
            leases: false,
            drift_percent: None,
            copies: 1,
            log_commands: None,
            compacting: Vec::new(),
            tail: 0,
            transfer_to: None,
            next_voters: Vec::new(),
            then_voters: Vec::new(),
            lag: 0,
            invalid_changes: false,
            absent: None,
            rolled_back: None,
            single_entries: false,
            stored_commits: false,
            stranger: false,
            stale_entries: None,
            batches: false,
            keep_alives: false,
            late_messages: false,
            lost_writes: None,
            early_heartbeats: false,
            live: false,
            early_safety: false,
            settings,
            walk: None,
        };
        let mut scenario = match name {
            Name::Reads => Self {
                scripts: vec!["wwr".to_owned()],
                single_entries: true,
                ..base
            },
            Name::Retries => Self { copies: 2, ..base },
            Name::Eviction => Self {
                scripts: vec!["ww".to_owned(), "o".to_owned()],
                owners: vec![1],
                ..base
            },
            Name::Snapshots => Self {
                scripts: vec!["ww".to_owned()],
                compacting: vec![1],
                ..base
            },
            Name::Transfer => Self {
                transfer_to: Some(servers.clamp(2, 3)),
                ..base
            },
            Name::Membership => Self {
                scripts: Vec::new(),
                compacting: vec![1],
                next_voters: (2..=servers.saturating_add(1)).collect(),
                absent: base.has_spare_voter().then_some(3),
                ..base
            },
            Name::Writes => Self {
                owners: vec![1],
                ..base
            },
        };
        if scenario.all_servers() == 1 {
            scenario.owners = vec![1];
        }
        scenario
    }

    /// Whether the check of liveness assumes FIFO links, because more than three servers have too
    /// many orders of delivery. The invariants are then checked only before stabilisation.
    pub(crate) fn orders_links(&self) -> bool {
        self.all_servers() > 3 && self.walk.is_none()
    }

    pub(crate) fn validate<L: Log>(&self) -> Result<(), ScenarioError> {
        if !(1..=9).contains(&self.servers) {
            return Err(ScenarioError::Servers(self.servers));
        }
        if self.changes_members() && !L::CHANGES_MEMBERS {
            return Err(ScenarioError::FixedMembers);
        }
        if self.leases && !L::HAS_LEASES {
            return Err(ScenarioError::NoLeases);
        }
        if (self.drift_percent).is_some_and(|it| !self.leases || it >= 100) {
            return Err(ScenarioError::Drift);
        }
        if (self.lag > 0 || self.invalid_changes) && !self.changes_members() {
            return Err(ScenarioError::NoChange);
        }
        let all = self.all_servers() as u8;
        for (setting, named, last) in [
            ("owners", self.owners.as_slice(), all),
            ("compacting", self.compacting.as_slice(), all),
            ("transfer-to", self.transfer_to.as_slice(), all),
            (
                "next-voters",
                self.next_voters.as_slice(),
                2 * self.servers.max(2),
            ),
            (
                "then-voters",
                self.then_voters.as_slice(),
                3 * self.servers.max(2),
            ),
            ("absent", self.absent.as_slice(), all),
            ("rolled-back", self.rolled_back.as_slice(), all),
        ] {
            if let Some(&server) = named.iter().find(|it| !(1..=last).contains(*it)) {
                return Err(ScenarioError::UnknownServer {
                    setting,
                    server,
                    last,
                });
            }
        }
        if !self.then_voters.is_empty() && (!self.changes_members() || self.absent.is_some()) {
            return Err(ScenarioError::NoFirstChange);
        }
        let has_operator =
            !self.compacting.is_empty() || self.transfer_to.is_some() || self.changes_members();
        let has_more = has_operator || self.leases || self.lost_writes.is_some();
        if self.rolled_back.is_some() && has_more {
            return Err(ScenarioError::Rollback);
        }
        if self.log_commands.is_some() && self.rolled_back.is_none() {
            return Err(ScenarioError::NoRollback);
        }
        if self.owners.first() != Some(&1) {
            return Err(ScenarioError::FirstOwner);
        }
        if self.transfer_to == Some(1) {
            return Err(ScenarioError::TransferToLeader);
        }
        if let Some(absent) = self.absent
            && (self.owners.contains(&absent) || self.compacting.contains(&absent))
        {
            return Err(ScenarioError::Absent(absent));
        }
        if let Some(absent) = self.absent
            && !self.has_absent_learner()
            && !self.has_spare_voter()
        {
            return Err(ScenarioError::AbsentFirstVoter(absent));
        }
        if let Some(absent) = self.absent
            && absent > self.servers
            && !self.has_absent_learner()
        {
            return Err(ScenarioError::AbsentStranger(absent));
        }
        if self.changes_members() && self.second_voters() == self.first_voters() {
            return Err(ScenarioError::SameVoters);
        }
        if !self.then_voters.is_empty() && self.second_change().is_none() {
            return Err(ScenarioError::SecondChange);
        }
        if let Some(absent) = self.absent
            && !self.has_absent_learner()
            && self.next_voters.contains(&absent)
            && self.minority() == 0
        {
            return Err(ScenarioError::AbsentVoter(absent));
        }
        if self.reads == 0 || self.copies == 0 {
            return Err(ScenarioError::NoRequests);
        }
        if self.scripts.len() > CLIENTS_MAX {
            return Err(ScenarioError::Clients(self.scripts.len()));
        }
        if (self.stranger || self.stale_entries.is_some()) && self.scripts.is_empty() {
            return Err(ScenarioError::NoSession);
        }
        let has_pairs = self.scripts.len() > 1 && self.scripts.iter().all_equal();
        if self.batches && !has_pairs && self.walk.is_none() {
            return Err(ScenarioError::Unpaired);
        }
        for script in &self.scripts {
            let has_known_letters = script.chars().all(|it| "wro".contains(it));
            if !has_known_letters || !(1..=STEPS_MAX).contains(&script.len()) {
                return Err(ScenarioError::Script(script.clone()));
            }
        }
        Ok(())
    }

    /// The number of servers, including those that a membership change adds.
    pub(super) fn all_servers(&self) -> usize {
        let later = self.next_voters.iter().chain(&self.then_voters);
        later.copied().fold(self.servers, u8::max).into()
    }

    /// Whether the operator requests a membership change.
    pub fn changes_members(&self) -> bool {
        !self.next_voters.is_empty()
    }

    /// Whether the membership change adds a server that never starts, so that it cannot end.
    pub fn has_absent_learner(&self) -> bool {
        self.absent
            .is_some_and(|it| it > self.servers && self.next_voters.contains(&it))
    }

    /// The proposal that begins the first membership change.
    pub(super) fn first_change(&self) -> Membership {
        let change = Membership::new(self.first_voters()).change_to(self.second_voters());
        change.expect("this is the first change")
    }

    /// The proposal that begins the second membership change, if there is a valid one.
    pub(super) fn second_change(&self) -> Option<Membership> {
        let voters = self.then_voters.iter().copied().map(server_id).collect();
        let change = self.first_change().finished().change_to(voters).ok()?;
        (change.stage != Stage::Stable).then_some(change)
    }

    /// The voters after the first change.
    fn second_voters(&self) -> ProcessSet {
        if self.changes_members() {
            self.next_voters.iter().copied().map(server_id).collect()
        } else {
            self.first_voters()
        }
    }

    pub(super) fn first_voters(&self) -> ProcessSet {
        (1..=self.servers).map(server_id).collect()
    }

    /// How many servers each set of voters can do without.
    pub(super) fn minority(&self) -> usize {
        let mut fewest = self.second_voters().len().min(self.servers.into());
        if let Some(change) = self.second_change() {
            fewest = fewest.min(change.next.len());
        }
        (fewest - 1) / 2
    }

    /// How many servers may be down at once. A model of a rollback has no other restart.
    pub(super) fn crashes_max(&self) -> usize {
        match self.rolled_back {
            Some(_) => 0,
            None => self.minority().max(1),
        }
    }

    pub(super) fn client_id(&self, number: u8) -> Id {
        Id::from(self.all_servers() + usize::from(number) - 1)
    }

    /// The actors that get a client's request before any retry. The clients of a walk do not wait
    /// for a partner, so they send to the servers too.
    pub(super) fn first_receivers(&self) -> Vec<Id> {
        let mut receivers = Vec::new();
        if !self.batches || self.walk.is_some() {
            receivers.extend((0..self.all_servers()).map(Id::from));
        }
        if self.batches {
            receivers.push(Id::from(self.all_servers() + self.scripts.len()));
        }
        receivers
    }

    pub(super) fn operator_id(&self) -> Id {
        Id::from(self.all_servers() + self.scripts.len() + usize::from(self.batches))
    }

    /// The owner of the second term, unless that is the first leader again.
    pub(super) fn successor(&self) -> Option<u8> {
        self.owners.get(1).copied().filter(|it| *it != 1)
    }

    /// Whether the first voters have a quorum without one of them.
    pub(super) fn has_spare_voter(&self) -> bool {
        self.servers >= 3
    }

    /// Whether a second leader can be elected without the first.
    pub(super) fn has_rivals(&self) -> bool {
        self.successor().is_some() && self.has_spare_voter() && self.absent.is_none()
    }

    /// How often the scripts have a letter.
    pub(super) fn count(&self, letter: char) -> usize {
        self.scripts.concat().matches(letter).count()
    }

    /// The most commands that can return before some query begins.
    pub(super) fn writes_before_a_read(&self) -> usize {
        let ends = self.scripts.iter().filter_map(|it| it.rsplit_once('r'));
        let later = ends.map(|(_, rest)| rest.matches('w').count()).min();
        later.map_or(0, |later| self.count('w') - later)
    }

    pub(super) fn limits(&self, id: ProcessId) -> Limits {
        let mut limits = Limits {
            // If a bug leaks the window's only slot, the leader stalls at once.
            in_flight_messages_max: 1,
            message_bytes_max: MESSAGE_BYTES_MAX,
            tail_bytes_max: usize::from(self.tail) * ENTRY_BYTES,
            sessions_max: self.scripts.len().max(1),
            ..Limits::default()
        };
        if self.single_entries {
            limits.message_bytes_max = ENTRY_BYTES;
        }
        if self.stored_commits {
            limits.unmarked_max = 1;
        }
        if let Some(conditions) = &self.walk {
            conditions.restrict(&mut limits);
        }
        // Servers must evict the same sessions even if their settings differ.
        if id == server_id(2) {
            limits.sessions_max += 1;
        }
        limits
    }

    pub(super) fn terms(&self, next_term: fn(Term, ProcessId, u8) -> Term) -> Terms {
        let mut owned = Vec::new();
        let mut term = 0;
        for owner in self.owners.iter().copied().map(server_id) {
            term = next_term(term, owner, self.servers);
            owned.push((term, owner));
        }
        Terms {
            owned,
            last: term,
            servers: self.servers,
            next_term,
        }
    }
}

/// The bound on terms or ballots.
pub struct Terms {
    owned: Vec<(Term, ProcessId)>,
    /// The last term that has an owner.
    pub last: Term,
    servers: u8,
    next_term: fn(Term, ProcessId, u8) -> Term,
}

impl Terms {
    /// The bound applies to pre-candidates, so it disables timeouts. Liveness could not be checked
    /// if it disabled a delivery.
    pub fn allow<M: Machine>(&self, server: &View<'_, M>) -> bool {
        if server.is_candidate || server.leader.is_some() {
            // A transfer begins a term without a timeout, and a sole voter needs no pre-votes. A
            // new server may take over from a leader that has used up those terms.
            let is_new = server.id.index() >= self.servers.into();
            return server.term <= self.last + Term::from(self.servers) + Term::from(is_new);
        }
        if !server.is_pre_candidate {
            return true;
        }
        let next = (self.next_term)(server.term, server.id, self.servers);
        self.owned.contains(&(next, server.id))
    }
}
