//! The parameters of the model.

use clap::{ArgAction, Args};
use quorate_system::Environment;
use quorate_system::framework::Framework;
use serde::Serialize;

use crate::instances::Instances;
use crate::raft::parameters as raft;
use crate::refinable::{Refinement, Restarts, Settles};

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Parameters {
    /// Number of servers
    #[arg(long, value_name = "COUNT")]
    pub servers: u16,
    /// Highest ballot; the servers own the ballots in turn
    #[arg(long, value_name = "COUNT")]
    pub ballots: u64,
    /// Number of commands
    ///
    /// With sessions, each command comes from a new client or from the client of the previous one.
    #[arg(long, value_name = "COUNT")]
    pub commands: u8,
    /// Use a star network, whose central server lacks a log entry that all others have
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub star: bool,
    /// Lose all responses to the first server's phase 2
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub first_unheard: bool,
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
    /// Also submit several proposals or reads in one request
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub batches: bool,
    /// Maximum number of snapshots, over all servers
    #[arg(long, value_name = "COUNT")]
    pub snapshots: u8,
    /// Take a snapshot and compact the log in separate steps
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub takes_first: bool,
    /// Let a leader keep entries that its snapshot covers, for lagging followers
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub keeps_tail: bool,
    /// Do not send a snapshot to a server that has already accepted the values in it
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub snapshot_spans: bool,
    /// Persist the commit index after this many newly chosen slots; with 0, persist it only when
    /// the protocol requires it
    #[arg(long, value_name = "COUNT")]
    pub unmarked_max: u64,
    /// Send heartbeats (with --settles: also before stabilisation)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub heartbeats: bool,
    /// Enable Pre-Vote (Raft thesis, section 9.6)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub pre_vote: bool,
    /// Step down after COUNT heartbeats without a quorum; 0 for never
    #[arg(long, value_name = "COUNT")]
    pub check_quorum: u8,
    /// Maximum number of leadership transfers (Raft thesis, section 3.10)
    ///
    /// A leader aborts a transfer after --check-quorum heartbeats, or after one if that is 0.
    #[arg(long, value_name = "COUNT")]
    pub transfers: u8,
    /// Deliver keep-alives while a long message is still arriving, as on a slow link
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub keep_alives: bool,
    /// Maximum entries per Accept or Promise; 0 for no limit
    #[arg(long, value_name = "COUNT")]
    pub entries_max: u8,
    /// Maximum unacknowledged messages with entries per follower
    #[arg(long, value_name = "COUNT")]
    pub in_flight_max: u8,
    /// Remove obsolete messages, which cannot change any state
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub forgets_spent: bool,
    /// The slot that --refinement compares with single-decree Paxos
    #[arg(long, value_name = "NUMBER")]
    pub slot: u64,
    #[serde(flatten)]
    #[command(flatten)]
    pub refinement: Refinement,
    #[serde(flatten)]
    #[command(flatten)]
    pub restarts: Restarts,
    #[serde(flatten)]
    #[command(flatten)]
    pub settles: Settles,
    #[serde(flatten)]
    #[command(flatten)]
    pub environment: Environment,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            servers: 3,
            ballots: 2,
            commands: 1,
            star: false,
            first_unheard: false,
            proposals: 0,
            persistent: false,
            stranger: false,
            reads: 0,
            reads_last: false,
            batches: false,
            snapshots: 0,
            takes_first: false,
            keeps_tail: false,
            snapshot_spans: false,
            unmarked_max: 0,
            heartbeats: false,
            pre_vote: false,
            check_quorum: 0,
            transfers: 0,
            keep_alives: false,
            entries_max: 0,
            in_flight_max: 2,
            forgets_spent: true,
            slot: 1,
            refinement: Refinement::default(),
            restarts: Restarts::default(),
            settles: Settles::default(),
            environment: Environment::default(),
        }
    }
}

impl Parameters {
    /// Converts these parameters for the Raft model's clients, which the Multi-Paxos model reuses.
    pub fn of_raft(&self) -> raft::Parameters {
        raft::Parameters {
            servers: self.servers,
            commands: self.commands,
            proposals: self.proposals,
            persistent: self.persistent,
            stranger: self.stranger,
            reads: self.reads,
            reads_last: self.reads_last,
            snapshots: self.snapshots,
            takes_first: self.takes_first,
            keeps_tail: self.keeps_tail,
            unmarked_max: self.unmarked_max,
            heartbeats: self.heartbeats || self.settles.settles,
            check_quorum: self.check_quorum,
            transfers: self.transfers,
            // Multi-Paxos reuses the Raft model's clients, which stop requesting leadership
            // transfers once the leader's term reaches `terms`. Disable that limit, because
            // Multi-Paxos applies its own limit on ballots in `Clients::requests`.
            terms: u64::MAX,
            entries_max: self.entries_max,
            in_flight_max: self.in_flight_max,
            environment: self.environment.clone(),
            ..raft::Parameters::default()
        }
    }

    pub fn validate(&self) -> Result<(), String> {
        let environment = &self.environment;
        let star_ballot = u64::from(self.servers) + 1;
        let refusal = match () {
            () if self.ballots == 0 => "--ballots must be at least 1".to_owned(),
            () if self.slot == 0 => "--slot must be at least 1".to_owned(),
            () if environment.stabilises => {
                "Multi-Paxos has no --stabilises: give --settles true instead".to_owned()
            }
            () if self.star && self.servers < 4 => {
                "--star needs at least 4 servers, so that only the centre reaches a quorum"
                    .to_owned()
            }
            () if self.star && self.ballots < star_ballot => format!(
                "--star needs the central server's second ballot: give --ballots {star_ballot}"
            ),
            () if self.star && (self.proposals > 0 || self.first_unheard) => {
                "--star needs --proposals 0 --first-unheard false".to_owned()
            }
            () if self.first_unheard && self.check_quorum == 0 => {
                "--first-unheard needs --check-quorum 1 or more".to_owned()
            }
            () if self.first_unheard && (self.servers < 2 || self.ballots < 2) => {
                "--first-unheard needs another leader: give 2 or more servers and ballots"
                    .to_owned()
            }
            () => {
                self.of_raft().validate()?;
                (self.settles).validate(Framework::System, environment, &self.refinement, &[])?;
                return (self.restarts).validate(Framework::System, environment, false);
            }
        };
        Err(refusal)
    }
}
