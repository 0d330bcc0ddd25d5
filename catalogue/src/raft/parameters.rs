//! The parameters of a Raft model, and its named instances.

use clap::{ArgAction, Args};
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_system::framework::{Framework, RequestOrder};
use quorate_system::{Environment, FullLinks, PROCESSES_MAX, Timers};
use serde::Serialize;

use crate::instances::Instances;
use crate::refinable::{Refinement, Restarts, Settles};
use crate::refusal::refuse;

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Framework that models the environment
    #[arg(long, value_enum)]
    pub framework: Framework,
    /// Number of servers
    #[arg(long, value_name = "COUNT")]
    pub servers: u16,
    /// Number of servers that are down throughout
    #[arg(long, value_name = "COUNT")]
    pub absent: u16,
    /// Use a star network with the first server at its centre
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub hub: bool,
    /// Start with the first server's log one entry behind the others
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub first_lags: bool,
    /// Maximum term; with 0, terms grow without bound until a leader is elected
    #[arg(long, value_name = "COUNT")]
    pub terms: u64,
    /// Additional terms allowed after the system stabilises
    #[arg(long, value_name = "COUNT")]
    pub terms_left: u64,
    /// With unbounded terms (--terms 0): how many terms a candidate may be ahead of any server
    #[arg(long, value_name = "COUNT")]
    pub ahead_max: u64,
    /// Number of commands
    ///
    /// With sessions, each command comes from a new client or from the client of the previous one.
    #[arg(long, value_name = "COUNT")]
    pub commands: u8,
    /// Maximum attempts per command in a client session; 0 for a single attempt without a session
    #[arg(long, value_name = "COUNT")]
    pub proposals: u8,
    /// Make clients retry at every new leader until they get a response
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub persistent: bool,
    /// Add a client that guesses the first client's session id and forges a command
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub stranger: bool,
    /// Number of clients that read once each
    #[arg(long, value_name = "COUNT")]
    pub reads: u8,
    /// Start reads only after all writes have completed
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub reads_last: bool,
    /// Send reads only to the first COUNT servers; 0 for all
    #[arg(long, value_name = "COUNT")]
    pub reads_at: u16,
    /// Persist the commit index at least once every COUNT entries; 0 for no limit
    #[arg(long, value_name = "COUNT")]
    pub unmarked_max: u64,
    /// Maximum number of snapshots, over all servers
    #[arg(long, value_name = "COUNT")]
    pub snapshots: u8,
    /// Take a snapshot and compact the log in separate steps
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub takes_first: bool,
    /// Let a leader keep entries that its snapshot covers, for lagging followers
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub keeps_tail: bool,
    /// Send heartbeats (needed only if messages can be lost permanently)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub heartbeats: bool,
    /// Replicate the log; with false, model only elections
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub replicates: bool,
    /// Enable Pre-Vote (Raft thesis, section 9.6)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub pre_vote: bool,
    /// Ignore candidates while a leader is live (Raft thesis, section 4.2.3)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub ignores_candidates: bool,
    /// Step down after COUNT heartbeats without a quorum; 0 for never
    ///
    /// This is CheckQuorum (Raft thesis, section 6.2).
    #[arg(long, value_name = "COUNT")]
    pub check_quorum: u8,
    /// Maximum number of leadership transfers (Raft thesis, section 3.10)
    ///
    /// A leader aborts a transfer after --check-quorum heartbeats, or after one if that is 0.
    #[arg(long, value_name = "COUNT")]
    pub transfers: u8,
    /// Maximum entries per message; 0 for no limit
    #[arg(long, value_name = "COUNT")]
    pub entries_max: u8,
    /// Maximum unacknowledged batches of log entries per follower
    #[arg(long, value_name = "COUNT")]
    pub in_flight_max: u8,
    /// Remove obsolete messages, which cannot change any state
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub forgets_spent: bool,
    /// Order of the application's requests
    ///
    /// With `any` and --commands N, the first N servers receive one command each, even if they are
    /// not leaders.
    #[arg(long, value_enum)]
    pub requests: RequestOrder,
    /// Reduce the state space by symmetry of interchangeable processes
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub symmetry: bool,
    #[serde(flatten)]
    /// The environment's assumptions.
    #[command(flatten)]
    pub environment: Environment,
    #[serde(flatten)]
    #[command(flatten)]
    pub refinement: Refinement,
    #[serde(flatten)]
    #[command(flatten)]
    pub restarts: Restarts,
    #[serde(flatten)]
    #[command(flatten)]
    pub settles: Settles,
    /// Let clients batch all remaining commands, or all remaining reads, into one request
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub batches: bool,
    /// Model a slow link: a follower receives keep-alives while a long message is arriving
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub keep_alives: bool,
    /// Let a pre-candidate defer to a rival with a better log or a lower id
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub breaks_ties: bool,
}

impl Default for Parameters {
    /// The default has 3 servers, 2 terms and one command.
    fn default() -> Self {
        Self {
            framework: Framework::System,
            servers: 3,
            absent: 0,
            hub: false,
            first_lags: false,
            terms: 2,
            terms_left: 0,
            ahead_max: 0,
            commands: 1,
            proposals: 0,
            persistent: false,
            stranger: false,
            reads: 0,
            reads_last: false,
            reads_at: 0,
            unmarked_max: 0,
            snapshots: 0,
            takes_first: false,
            keeps_tail: false,
            heartbeats: false,
            replicates: true,
            pre_vote: false,
            ignores_candidates: false,
            check_quorum: 0,
            transfers: 0,
            entries_max: 0,
            in_flight_max: 2,
            forgets_spent: true,
            requests: RequestOrder::Orderly,
            symmetry: false,
            environment: Environment::default(),
            refinement: Refinement::default(),
            restarts: Restarts::default(),
            settles: Settles::default(),
            batches: false,
            keep_alives: false,
            breaks_ties: false,
        }
    }
}

impl Parameters {
    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub fn validate(&self) -> Result<(), String> {
        if self.servers == 0 {
            refuse!("--servers must be at least 1");
        }
        if self.servers > PROCESSES_MAX {
            refuse!(
                "--servers {} is too large: give at most {}",
                self.servers,
                PROCESSES_MAX
            );
        }
        if self.absent >= self.servers {
            refuse!(
                "--absent {} leaves none of the {} servers running: give a smaller number",
                self.absent,
                self.servers
            );
        }
        match self.is_unbounded() {
            true => self.validate_unbounded()?,
            false => self.validate_bounded()?,
        }
        if self.persistent && self.proposals == 0 {
            refuse!("--persistent needs a client session: give --proposals 1");
        }
        if self.stranger && (self.proposals == 0 || self.persistent) {
            refuse!(
                "--stranger needs a client that has a session and is not persistent: give \
                 --proposals 1 --persistent false"
            );
        }
        if self.reads > 0 && self.proposals == 0 {
            refuse!(
                "--reads needs client sessions to check linearizability: give --proposals 1 or \
                 more"
            );
        }
        if self.takes_first && self.snapshots == 0 {
            refuse!("--takes-first needs snapshots: give --snapshots 1 or more");
        }
        if self.keeps_tail && self.snapshots == 0 {
            refuse!("--keeps-tail needs snapshots: give --snapshots 1 or more");
        }
        if self.check_quorum > 0 && !self.has_heartbeats() {
            refuse!("--check-quorum needs --heartbeats");
        }
        if self.transfers > 0 && !self.has_heartbeats() {
            refuse!("--transfers needs --heartbeats");
        }
        if self.in_flight_max == 0 {
            refuse!("--in-flight-max must be at least 1");
        }
        if self.requests == RequestOrder::Any {
            self.validate_any_order()?;
        }
        self.framework.validate(&self.environment, self.requests)?;
        if self.symmetry {
            self.validate_symmetry()?;
        }
        if self.environment.timers == Timers::Never {
            refuse!(
                "--timers never prevents elections: give --timers asynchronous or --timers \
                 accurate"
            );
        }
        self.environment.validate(self.servers.into())?;
        self.validate_checks()
    }

    /// Validates the flags that add a check, or that not every search supports.
    fn validate_checks(&self) -> Result<(), String> {
        let needs = [
            (self.is_unbounded(), "--terms 1 or more"),
            (!self.replicates, "--replicates true"),
        ];
        self.settles
            .validate(self.framework, &self.environment, &self.refinement, &needs)?;
        let is_orderly_system =
            self.framework == Framework::System && self.requests == RequestOrder::Orderly;
        if self.batches && !is_orderly_system {
            refuse!("--batches needs --framework system and --requests orderly");
        }
        if self.breaks_ties && (!self.pre_vote || self.symmetry) {
            refuse!(
                "--breaks-ties compares the ids of pre-candidates: give --pre-vote true \
                 --symmetry false"
            );
        }
        let has_liveness = self.is_unbounded();
        self.restarts
            .validate(self.framework, &self.environment, has_liveness)
    }

    /// Whether leaders ever send heartbeats. `--settles` turns them on once the system stabilises.
    fn has_heartbeats(&self) -> bool {
        self.heartbeats || self.settles.settles
    }

    /// The sets of interchangeable servers. All servers form one set.
    pub fn interchangeable(&self) -> Vec<ProcessSet> {
        vec![(0..self.servers).map(ProcessId).collect()]
    }

    fn validate_symmetry(&self) -> Result<(), String> {
        if self.is_unbounded() {
            refuse!("--symmetry needs bounded terms: give --terms 1 or more");
        }
        if self.requests == RequestOrder::Any || self.reads_at > 0 {
            refuse!(
                "--symmetry needs clients that treat all servers alike: give --reads-at 0 \
                 --requests orderly"
            );
        }
        self.framework
            .validate_symmetry(&self.environment, &self.interchangeable())
    }

    /// Whether only the first server ever campaigns.
    pub(super) fn has_one_campaigner(&self) -> bool {
        self.framework == Framework::ActorModel && self.environment.has_one_campaigner()
    }

    /// Whether the number of terms is unbounded.
    pub(crate) fn is_unbounded(&self) -> bool {
        self.terms == 0
    }

    /// Whether the servers that eventually stay up form a quorum.
    pub(crate) fn has_quorum(&self) -> bool {
        let lost = match self.environment.recovery {
            true => 0,
            false => self.environment.crashes,
        };
        self.is_quorum_without(lost)
    }

    /// Whether the network topology and the initial logs allow some server to win an election.
    pub(crate) fn has_voters(&self) -> bool {
        // In a star network, the hub cannot win if its log is behind. Every other server gets at
        // most two votes: its own and the hub's. Two votes are a majority only if the cluster has
        // at most three servers.
        !(self.hub && self.first_lags) || self.servers <= 3
    }

    /// Whether crashes can leave less than a quorum running, so that progress needs a recovery.
    pub(crate) fn needs_recovery(&self) -> bool {
        let Environment {
            crashes, down_max, ..
        } = self.environment;
        let down = crashes.min(down_max);
        self.environment.recovery && down > 0 && !self.is_quorum_without(down)
    }

    fn is_quorum_without(&self, down: u8) -> bool {
        let left = (self.servers - self.absent).saturating_sub(down.into());
        2 * left > self.servers
    }

    fn validate_any_order(&self) -> Result<(), String> {
        if self.proposals > 0 || self.reads > 0 || self.snapshots > 0 || self.transfers > 0 {
            refuse!(
                "--requests any supports only commands without sessions: set --proposals, \
                 --reads, --snapshots and --transfers to 0, or give --requests orderly"
            );
        }
        if u16::from(self.commands) > self.servers {
            refuse!(
                "--requests any sends at most one command to each server, so {} servers cannot \
                 take {} commands: give fewer commands, or --requests orderly",
                self.servers,
                self.commands
            );
        }
        Ok(())
    }

    fn validate_bounded(&self) -> Result<(), String> {
        if self.hub || self.first_lags {
            refuse!("--hub and --first-lags need the election-only model: give --terms 0");
        }
        if self.absent > 0 {
            refuse!(
                "--absent {} needs unbounded terms: give --terms 0, or --absent 0",
                self.absent
            );
        }
        if self.ahead_max > 0 {
            refuse!(
                "--ahead-max {} needs unbounded terms: give --terms 0, or --ahead-max 0",
                self.ahead_max
            );
        }
        if self.environment.stabilises && self.terms_left == 0 {
            refuse!("--stabilises needs terms for later elections: give --terms-left 1 or more");
        }
        if !self.environment.stabilises && self.terms_left > 0 {
            refuse!("--terms-left {} needs --stabilises", self.terms_left);
        }
        if self.environment.stabilises && !self.has_heartbeats() {
            refuse!("--stabilises needs --heartbeats, because heartbeats resend lost messages");
        }
        Ok(())
    }

    fn validate_unbounded(&self) -> Result<(), String> {
        if self.framework == Framework::ActorModel {
            refuse!(
                "Stateright's ActorModel does not support --terms 0 (unbounded): bound the terms, \
                 or give --framework system"
            );
        }
        if self.replicates || self.commands > 0 || self.snapshots > 0 || self.transfers > 0 {
            refuse!(
                "--terms 0 (unbounded) models only elections: give --replicates false --commands \
                 0 --snapshots 0 --transfers 0, or bound the terms"
            );
        }
        let environment = &self.environment;
        if environment.link_max == 0 || environment.full_links == FullLinks::HoldUp {
            refuse!(
                "--terms 0 (unbounded) needs a bounded network: give --network fifo --link-max 1 \
                 --full-links push-out, or bound the terms"
            );
        }
        if environment.partitions > 0 && !environment.stabilises {
            refuse!(
                "--terms 0 (unbounded) needs partitions to end: give --stabilises, or \
                 --partitions 0"
            );
        }
        let is_calm = environment.stabilises || environment.timers == Timers::Accurate;
        if is_calm && self.servers > 1 && self.needs_recovery() {
            refuse!(
                "a crash can leave no quorum, so terms would diverge without bound: give more \
                 servers, or --crashes 0"
            );
        }
        if self.ahead_max == 0 {
            refuse!("--ahead-max must be at least 1 with --terms 0");
        }
        if self.terms_left > 0 {
            refuse!(
                "--terms-left {} needs bounded terms: give --terms-left 0",
                self.terms_left
            );
        }
        Ok(())
    }
}

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));
