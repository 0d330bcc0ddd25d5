//! The parameters of the membership model, and its named instances.

use std::fmt::{self, Display};
use std::str::FromStr;

use clap::{ArgAction, Args, ValueEnum};
use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::Membership;
use quorate_system::framework::Framework;
use quorate_system::{Environment, PROCESSES_MAX, Timers};
use serde::{Serialize, Serializer};

use crate::instances::Instances;
use crate::refinable::{Refinement, Settles};

/// A set of servers, written as `1,2,3`, `none` or `all`. Servers are numbered from 1.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Servers(pub ProcessSet);

impl Servers {
    fn all() -> Self {
        Self((0..PROCESSES_MAX).map(ProcessId).collect())
    }
}

impl FromStr for Servers {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let server = |number: &str| match number.parse::<u16>() {
            Ok(number @ 1..=PROCESSES_MAX) => Ok(ProcessId(number - 1)),
            _ => Err(format!(
                "`{number}` is not a server: give numbers from 1 to {PROCESSES_MAX}, such as 1,2,3"
            )),
        };
        match text {
            "all" => Ok(Self::all()),
            "none" => Ok(Self(ProcessSet::default())),
            _ => text.split(',').map(server).try_collect().map(Self),
        }
    }
}

impl Display for Servers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            _ if *self == Self::all() => f.write_str("all"),
            _ if self.0.is_empty() => f.write_str("none"),
            _ => self.0.iter().map(|server| server.0 + 1).format(",").fmt(f),
        }
    }
}

impl Serialize for Servers {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.to_string())
    }
}

/// The sets of voters that the operator asks the cluster to change to. On the command line, a slash
/// separates the sets, as in `1,2,3/2,3`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Goals(pub(super) Vec<Servers>);

impl FromStr for Goals {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        text.split('/').map(str::parse).try_collect().map(Self)
    }
}

impl Serialize for Goals {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0.iter().join("/"))
    }
}

/// The first state of all runs.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Start {
    /// All disks are empty.
    Empty,
    /// Server 1 leads term 1, its no-op is committed, and the client's session is open.
    Elected,
    /// Like `elected`, but server 1 has also appended the first joint configuration to its own log.
    Joint,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Parameters {
    /// The initial voters, such as 1,2,3
    #[arg(long, value_name = "SERVERS")]
    pub voters: Servers,
    /// The voters that the operator asks for, such as 1,2,4; separate several goals by /
    ///
    /// The operator proposes each goal once, in any order and at any time, even if the leader must
    /// refuse it. To cancel or reverse a change, list the initial voters as another goal.
    #[arg(long, value_name = "SERVERS")]
    pub goals: Goals,
    /// The first state of all runs
    #[arg(long, value_enum)]
    pub start: Start,
    /// The servers that may have spurious election timeouts, if timers are inaccurate
    #[arg(long, value_name = "SERVERS")]
    pub early: Servers,
    /// Maximum term
    #[arg(long, value_name = "COUNT")]
    pub terms: u64,
    /// Additional terms allowed after the system stabilises
    #[arg(long, value_name = "COUNT")]
    pub terms_left: u64,
    /// Number of commands, which one client proposes in order
    #[arg(long, value_name = "COUNT")]
    pub commands: u8,
    /// Maximum attempts per command in a client session; 0 for a single attempt without a session
    #[arg(long, value_name = "COUNT")]
    pub proposals: u8,
    /// Number of clients that read once each
    #[arg(long, value_name = "COUNT")]
    pub reads: u8,
    /// Persist the commit index at least once every COUNT entries; 0 for no limit
    #[arg(long, value_name = "COUNT")]
    pub unmarked_max: u64,
    /// Maximum number of snapshots, over all servers
    #[arg(long, value_name = "COUNT")]
    pub snapshots: u8,
    /// Promote a learner that lacks at most COUNT committed entries
    #[arg(long, value_name = "COUNT")]
    pub lag_max: u64,
    /// Send heartbeats (needed only if messages can be lost permanently)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub heartbeats: bool,
    /// Enable Pre-Vote (Raft thesis, section 9.6)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub pre_vote: bool,
    /// Ignore all candidates while a leader is live (Raft thesis, section 4.2.3)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub ignores_candidates: bool,
    /// Forget a silent leader after the minimum election timeout (Raft thesis, section 4.2.3)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub minimum_timeout: bool,
    /// Step down after COUNT heartbeats without a quorum; 0 for never
    #[arg(long, value_name = "COUNT")]
    pub check_quorum: u8,
    /// Maximum number of leadership transfers that the operator requests
    #[arg(long, value_name = "COUNT")]
    pub transfers: u8,
    /// Make a removed leader transfer leadership; --transfers implies this
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub names_successor: bool,
    /// Remove obsolete messages, which cannot change any state
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub forgets_spent: bool,
    /// The assumptions about the network, disks, timers and faults.
    #[serde(flatten)]
    #[command(flatten)]
    pub environment: Environment,
    #[serde(flatten)]
    #[command(flatten)]
    pub settles: Settles,
}

impl Default for Parameters {
    /// By default, a cluster grows from one server to two, and the maximum term is 2.
    fn default() -> Self {
        let servers = |count| Servers((0..count).map(ProcessId).collect());
        Self {
            voters: servers(1),
            goals: Goals(vec![servers(2)]),
            start: Start::Empty,
            early: Servers::all(),
            terms: 2,
            terms_left: 0,
            commands: 0,
            proposals: 0,
            reads: 0,
            unmarked_max: 0,
            snapshots: 0,
            lag_max: 0,
            heartbeats: false,
            pre_vote: false,
            ignores_candidates: false,
            minimum_timeout: false,
            check_quorum: 0,
            transfers: 0,
            names_successor: false,
            forgets_spent: true,
            environment: Environment::default(),
            settles: Settles::default(),
        }
    }
}

impl Parameters {
    /// The number of servers, which is the highest server number in `voters` or `goals`.
    pub fn servers(&self) -> usize {
        let named = self.goals.0.iter().chain([&self.voters]);
        let highest = named.flat_map(|servers| servers.0.iter()).max();
        highest.map_or(0, |server| server.index() + 1)
    }

    /// The membership before any change.
    pub(super) fn first(&self) -> Membership {
        Membership::new(self.voters.0)
    }

    /// The bound on terms, including the additional terms that are allowed after faults stop.
    pub(super) fn last_term(&self) -> u64 {
        self.terms + self.terms_left
    }

    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub fn validate(&self) -> Result<(), String> {
        let environment = &self.environment;
        let (first, leader) = (self.first(), ProcessId(0));
        let first_change = first.change_to(self.goals.0[0].0);
        let mistakes = [
            (
                self.voters.0.is_empty(),
                "--voters needs at least one server",
            ),
            (self.terms == 0, "--terms must be at least 1"),
            (
                self.start != Start::Empty && !(self.voters.0.contains(leader)),
                "--start elected and --start joint make server 1 the leader: add it to --voters",
            ),
            (
                self.start == Start::Joint && !first_change.is_ok_and(|change| change != first),
                "--start joint needs a first goal that has a voter and differs from --voters",
            ),
            (
                self.reads > 0 && self.commands > 0 && self.proposals == 0,
                "--reads needs a client session to check linearizability: give --proposals 1",
            ),
            (
                self.check_quorum > 0 && !self.heartbeats,
                "--check-quorum needs --heartbeats",
            ),
            (
                self.transfers > 0 && !self.heartbeats,
                "--transfers needs --heartbeats",
            ),
            (
                environment.stabilises && !self.heartbeats,
                "--stabilises needs --heartbeats, because heartbeats resend lost messages",
            ),
            (
                environment.stabilises && self.terms_left == 0,
                "--stabilises needs terms for later elections: give --terms-left 1 or more",
            ),
            (
                !environment.stabilises && self.terms_left > 0,
                "--terms-left needs --stabilises",
            ),
            (
                environment.timers == Timers::Never,
                "--timers never prevents elections: give --timers asynchronous or --timers accurate",
            ),
        ];
        if let Some((_, mistake)) = mistakes.into_iter().find(|(is_made, _)| *is_made) {
            return Err(mistake.into());
        }
        environment.validate(self.servers())?;
        self.validate_settling()
    }

    fn validate_settling(&self) -> Result<(), String> {
        let needs = [
            (
                !self.pre_vote,
                "--pre-vote true, or a removed server campaigns forever",
            ),
            (
                self.transfers > 0 || self.names_successor,
                "--transfers 0 and --names-successor false, because the bound on terms loses TimeoutNow",
            ),
        ];
        self.settles.validate(
            Framework::System,
            &self.environment,
            &Refinement::default(),
            &needs,
        )
    }
}

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));
