//! The parameters of a Paxos model, and its named instances.

use clap::{ArgAction, Args};
use quorate::paxos::{ConfigurationError, Quorums};
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_system::framework::{Framework, RequestOrder};
use quorate_system::{Environment, NetworkKind, PROCESSES_MAX, Timers};
use serde::Serialize;

use crate::instances::Instances;
use crate::refinable::{Refinement, Restarts, Settles};
use crate::refusal::refuse;

/// The maximum number of proposers if ballots are unbounded. See [`ballots`](super::ballots).
pub(crate) const PROPOSERS_MAX: u16 = 2;

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Framework that models the environment
    #[arg(long, value_enum)]
    pub framework: Framework,
    /// Number of proposers, each with its own value
    #[arg(long, value_name = "COUNT")]
    pub proposers: u16,
    /// Number of acceptors
    #[arg(long, value_name = "COUNT")]
    pub acceptors: u16,
    /// Number of learners
    #[arg(long, value_name = "COUNT")]
    pub learners: u16,
    /// Number of ballots; 0 for unbounded ballots, tracked only by their order
    #[arg(long, value_name = "COUNT")]
    pub ballots: u64,
    /// Quorum size in phase 1; 0 for a majority
    #[arg(long, value_name = "COUNT")]
    pub phase_1: u16,
    /// Quorum size in phase 2; 0 for a majority
    #[arg(long, value_name = "COUNT")]
    pub phase_2: u16,
    /// Let learners ask for the decision (needed only if messages can be lost permanently)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub inquiries: bool,
    /// Remove obsolete messages, which cannot change any state
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub forgets_spent: bool,
    /// Reads per learner; with 0, linearizability is not checked
    #[arg(long, value_name = "COUNT")]
    pub reads: u8,
    /// Order of the application's requests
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
    /// Before stabilisation, stop retrying while this many distinct ballots are stored or in flight
    /// (0: no limit)
    #[arg(long, value_name = "COUNT")]
    pub live_ballots: u8,
    /// Additional ballots allowed after the system stabilises
    #[arg(long, value_name = "COUNT")]
    pub ballots_left: u8,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            framework: Framework::System,
            proposers: 2,
            acceptors: 3,
            learners: 1,
            ballots: 3,
            phase_1: 0,
            phase_2: 0,
            inquiries: false,
            forgets_spent: true,
            reads: 0,
            requests: RequestOrder::Orderly,
            symmetry: false,
            environment: Environment::default(),
            refinement: Refinement::default(),
            restarts: Restarts::default(),
            settles: Settles::default(),
            live_ballots: 0,
            ballots_left: 0,
        }
    }
}

impl Parameters {
    /// The quorums.
    ///
    /// # Errors
    ///
    /// If the quorums are not guaranteed to intersect.
    pub(crate) fn quorums(&self) -> Result<Quorums, ConfigurationError> {
        let (one, two) = (self.phase_1, self.phase_2);
        Quorums::counts(
            self.acceptors.into(),
            self.quorum_size(one),
            self.quorum_size(two),
        )
    }

    /// The size that this value of `--phase-1` or `--phase-2` stands for.
    pub(super) fn quorum_size(&self, flag: u16) -> usize {
        match flag {
            0 => usize::from(self.acceptors) / 2 + 1,
            count => count.into(),
        }
    }

    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub fn validate(&self) -> Result<(), String> {
        let processes = [self.proposers, self.acceptors, self.learners];
        let processes: usize = processes.into_iter().map(usize::from).sum();
        if self.proposers == 0 {
            refuse!("--proposers must be at least 1");
        }
        if processes > usize::from(PROCESSES_MAX) {
            refuse!(
                "proposers, acceptors and learners add up to {processes} processes: the maximum \
                 is {}",
                PROCESSES_MAX
            );
        }
        self.quorums().map_err(|error| error.to_string())?;
        if self.is_unbounded() {
            self.validate_unbounded()?;
        } else if self.ballots < u64::from(self.proposers) {
            refuse!(
                "--ballots {} leaves some of the {} proposers without a ballot: give at least {}",
                self.ballots,
                self.proposers,
                self.proposers
            );
        }
        if self.reads > 0 && self.is_unbounded() {
            refuse!("--reads needs bounded ballots: give --ballots 1 or more, or --reads 0");
        }
        self.framework.validate(&self.environment, self.requests)?;
        if self.symmetry {
            if self.is_unbounded() {
                refuse!("--symmetry needs bounded ballots: give --ballots 1 or more");
            }
            self.framework
                .validate_symmetry(&self.environment, &self.interchangeable())?;
        }
        self.environment.validate(processes)?;
        let needs = [
            (self.is_unbounded(), "--ballots 1 or more"),
            (self.learners == 0, "--learners 1 or more"),
        ];
        self.settles
            .validate(self.framework, &self.environment, &self.refinement, &needs)?;
        self.validate_stabilisation()?;
        let has_liveness = self.is_unbounded() || self.proposers == 1 || self.ballots_left > 0;
        self.restarts
            .validate(self.framework, &self.environment, has_liveness)
    }

    fn validate_stabilisation(&self) -> Result<(), String> {
        let environment = &self.environment;
        let is_unstable = environment.stabilises && environment.timers != Timers::Accurate;
        if self.live_ballots > 0 && !(is_unstable && self.is_unbounded()) {
            refuse!(
                "--live-ballots bounds the time before stabilisation: give --ballots 0 \
                 --stabilises true with inaccurate timers, or --live-ballots 0"
            );
        }
        let is_bounded_system = !self.is_unbounded() && self.framework == Framework::System;
        if self.ballots_left > 0 && !(is_unstable && is_bounded_system) {
            refuse!(
                "--ballots-left needs --stabilises, --ballots 1 or more, and --framework system"
            );
        }
        Ok(())
    }

    fn validate_unbounded(&self) -> Result<(), String> {
        if self.proposers > PROPOSERS_MAX {
            refuse!(
                "--ballots 0 (unbounded) is sound for at most {PROPOSERS_MAX} proposers, not {}: \
                 give fewer proposers, or bound the ballots",
                self.proposers
            );
        }
        if self.environment.link_max != 1 {
            refuse!(
                "--ballots 0 (unbounded) needs a bounded network: give --network fifo --link-max \
                 1, or bound the ballots"
            );
        }
        if self.framework == Framework::ActorModel {
            refuse!(
                "Stateright's ActorModel does not support --ballots 0 (unbounded): bound the \
                 ballots, or give --framework system"
            );
        }
        Ok(())
    }

    /// The sets of interchangeable processes. The acceptors form one set. If reads are disabled,
    /// the learners form another. Proposers are excluded, because their ids order the ballots.
    pub fn interchangeable(&self) -> Vec<ProcessSet> {
        let first = self.proposers + self.acceptors;
        let learners = match self.reads {
            0 => first..self.processes(),
            _ => first..first,
        };
        let roles = [self.proposers..first, learners];
        roles
            .into_iter()
            .map(|ids| ids.map(ProcessId).collect())
            .collect()
    }

    /// The number of processes. The parameters must be valid.
    pub(crate) fn processes(&self) -> u16 {
        self.proposers + self.acceptors + self.learners
    }

    /// Whether the number of ballots is unbounded.
    pub(crate) fn is_unbounded(&self) -> bool {
        self.ballots == 0
    }

    /// Whether a message stays in the network until it is obsolete, even after delivery. Properties
    /// can then find past proposals in the network.
    pub(crate) fn keeps_proposals(&self) -> bool {
        self.environment.network == NetworkKind::Set && self.environment.drops == 0
    }
}

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));
