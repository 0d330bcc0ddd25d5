//! Builds the model that the command-line arguments select.
//!
//! This module is public for Quorate's programs, and may change in any release.

use std::net::SocketAddrV4;
use std::time::Duration;

use clap::{Args, Command, FromArgMatches, Subcommand};
use itertools::Itertools;
use quorate::protocol::Protocol;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{MutantSummary, UsageError};
use quorate_checker::{Beginning, SampleReport, Sampling};
use serde_json::{Value, json};

use crate::mutants::{self, Code, Mutant, delays};
use crate::sampling::{has_leader, sample};
use crate::settings::LogSettings;
use crate::spawn::Cluster;
use crate::{multi_paxos, paxos, raft, sizes, two_phase_commit};

/// `cargo models` lists each actor model as an instance of its protocol, under this name.
pub const INSTANCE: &str = "actors";

/// A model with its size.
#[derive(Clone, Debug, Subcommand)]
pub enum Model {
    /// Two-phase commit
    #[command(name = "2pc", alias = "two-phase-commit")]
    TwoPhaseCommit(Flags<two_phase_commit::Size>),
    /// Single-decree Paxos
    Paxos(Flags<paxos::Size>),
    /// Raft
    Raft(Flags<raft::Size>),
    /// Multi-Paxos
    MultiPaxos(Flags<multi_paxos::Size>),
}

/// The flags of a model.
#[derive(Args, Clone, Debug, Default)]
pub struct Flags<S: Args> {
    #[command(flatten)]
    size: S,
    /// Plant a bug from `cargo actors mutants`, by default at a size that detects the bug
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
}

/// The names of a model.
#[derive(Clone, Copy, Debug)]
pub struct Names {
    /// The name in JSON and in `cargo models`.
    pub report: &'static str,
    /// The name on the command line.
    pub command: &'static str,
    /// The name in headings.
    pub heading: &'static str,
}

/// A latency check that `cargo actors` performs on random runs of a model.
#[derive(Debug)]
pub struct SampledLine {
    /// The flags that select the size of the sampled model.
    pub size: &'static str,
    /// The deadline: [`Self::PERCENT`] percent of the runs must reach the liveness goal, such as
    /// electing a leader, within this time.
    pub within: Duration,
    /// A mutant that misses the deadline. Its `breaks` field also names the liveness property whose
    /// latency the check measures.
    pub mutant: MutantSummary,
    /// The situations in which the sampled runs start, such as a failover. An empty list selects
    /// all situations that apply to the model.
    from: Vec<Beginning>,
}

impl SampledLine {
    /// The percentage of runs that must reach the goal in time.
    pub const PERCENT: f64 = 95.0;

    /// Makes `settings` perform this latency check.
    pub fn apply_to(&self, settings: &mut Sampling) {
        (settings.percent, settings.within) = (Self::PERCENT, Some(self.within));
        if settings.from.is_empty() {
            settings.from.clone_from(&self.from);
        }
        settings.property = vec![self.mutant.breaks.to_owned()];
    }
}

fn by_default<S: Args>() -> S {
    let matches = S::augment_args(Command::new("size")).get_matches_from(["size"]);
    S::from_arg_matches(&matches).expect("every flag has a default")
}

macro_rules! default_sizes {
    ($($model:ident),*) => {$(
        impl Default for $model::Size {
            fn default() -> Self {
                by_default()
            }
        }
    )*};
}
default_sizes!(two_phase_commit, paxos, raft, multi_paxos);

impl Flags<multi_paxos::Size> {
    fn size(&self) -> multi_paxos::Size {
        let (mut size, mut all) = (self.size, mutants::multi_paxos().into_iter());
        size.settings.deployed |=
            all.any(|it| it.is_deployed && self.mutant.as_deref() == Some(it.name));
        size
    }
}

fn options(settings: LogSettings, early_timers: bool, single_entries: bool) -> String {
    let all = [
        (early_timers, ", early heartbeats"),
        (single_entries, ", one entry in each message"),
        (settings.deployed, ", as deployed"),
    ];
    all.iter().filter(|it| it.0).map(|it| it.1).collect()
}

fn counted(number: u8, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

impl Model {
    /// All models at their default sizes.
    pub fn all() -> [Self; 4] {
        [
            Self::TwoPhaseCommit(Flags::default()),
            Self::Paxos(Flags::default()),
            Self::Raft(Flags::default()),
            Self::MultiPaxos(Flags::default()),
        ]
    }

    /// The actor models that `cargo models` checks, each with its command-line flags. The flags for
    /// Multi-Paxos and Raft select cheaper checks than the default, because `cargo models` also
    /// checks both protocols with the models in `models/src`.
    pub fn instances() -> [(Self, &'static str); 4] {
        Self::all().map(|mut model| match &mut model {
            Self::MultiPaxos(flags) => {
                flags.size.ballots = 2;
                (model, " --ballots 2")
            }
            Self::Raft(_) => (model.with_early_safety(true), " --early-safety"),
            _ => (model, ""),
        })
    }

    /// Returns the same model with the bounds in `flags`, such as `--ballots 2`.
    #[must_use]
    pub fn at(&self, flags: &str) -> Self {
        let words = ["", self.names().command]
            .into_iter()
            .chain(flags.split_whitespace());
        let matches = Self::augment_subcommands(Command::new("")).get_matches_from(words);
        Self::from_arg_matches(&matches).expect("the flags are valid")
    }

    /// The larger sizes of this model that `cargo actors` checks. Each item holds the resized
    /// model, the flags that select its size, and whether to check liveness too.
    pub fn larger(&self) -> Vec<(Self, &'static str, bool)> {
        let all: &[&str] = match self {
            Self::TwoPhaseCommit(_) => &[],
            Self::Paxos(_) => &[sizes::THREE_PROPOSERS],
            Self::Raft(_) => &[
                sizes::FIVE_SERVERS,
                sizes::FIVE_SERVERS_TWO_TERMS,
                sizes::HEARTBEATS,
                sizes::THREE_TERMS,
                sizes::FOUR_TERMS,
            ],
            Self::MultiPaxos(_) => &[sizes::FIVE_BALLOTS],
        };
        all.iter()
            .map(|it| {
                (
                    self.at(it).with_early_safety(true),
                    *it,
                    *it == sizes::FIVE_SERVERS,
                )
            })
            .collect()
    }

    /// The name of each mutant, with the flags for a model size that exposes its bug.
    pub fn mutant_sizes(&self) -> Vec<(&'static str, &'static str)> {
        fn of<P: Protocol, R: ?Sized>(all: &[Mutant<P, R>]) -> Vec<(&'static str, &'static str)> {
            all.iter().map(|it| (it.name, it.size)).collect()
        }
        match self {
            Self::TwoPhaseCommit(_) => of(&mutants::two_phase_commit()),
            Self::Paxos(_) => of(&mutants::paxos()),
            Self::Raft(_) => of(&mutants::raft()),
            Self::MultiPaxos(_) => of(&mutants::multi_paxos()),
        }
    }

    /// If `is_early` is true, safety is checked only in the first phase of each run, before the
    /// network becomes synchronous.
    #[must_use]
    pub fn with_early_safety(mut self, is_early: bool) -> Self {
        *match &mut self {
            Self::TwoPhaseCommit(flags) => &mut flags.size.early_safety,
            Self::Paxos(flags) => &mut flags.size.early_safety,
            Self::Raft(flags) => &mut flags.size.early_safety,
            Self::MultiPaxos(flags) => &mut flags.size.early_safety,
        } = is_early;
        self
    }

    /// The model's names in reports, commands and headings.
    pub fn names(&self) -> Names {
        let [report, command, heading] = match self {
            Self::TwoPhaseCommit(_) => ["two-phase-commit", "2pc", "Two-phase commit"],
            Self::Paxos(_) => ["paxos", "paxos", "Paxos"],
            Self::Raft(_) => ["raft", "raft", "Raft"],
            Self::MultiPaxos(_) => ["multi-paxos", "multi-paxos", "Multi-Paxos"],
        };
        Names {
            report,
            command,
            heading,
        }
    }

    /// The model's size, as a JSON object with one entry for each flag.
    pub fn parameters(&self) -> Value {
        match self {
            Self::TwoPhaseCommit(flags) => json!(flags.size),
            Self::Paxos(flags) => json!(flags.size),
            Self::Raft(flags) => json!(flags.size),
            Self::MultiPaxos(flags) => json!(flags.size()),
        }
    }

    /// The model's size in words, such as "3 servers, 2 terms, 1 command".
    pub fn bounds(&self) -> String {
        match self {
            Self::TwoPhaseCommit(Flags { size, .. }) => {
                let restarts = counted(size.restarts, "restart");
                format!(
                    "{}, {restarts} of the coordinator",
                    counted(size.participants, "participant")
                )
            }
            Self::Paxos(Flags { size, .. }) => format!(
                "{} with {} each, {}",
                counted(size.proposers, "proposer"),
                counted(size.ballots, "ballot"),
                counted(size.acceptors, "acceptor"),
            ),
            Self::Raft(Flags { size, .. }) => format!(
                "{}, {}, {}{}",
                counted(size.servers, "server"),
                counted(size.terms, "term"),
                counted(size.commands, "command"),
                options(size.settings, size.early_timers, size.single_entries),
            ),
            Self::MultiPaxos(flags @ Flags { size, .. }) => format!(
                "{}, {}, {}{}",
                counted(size.servers, "server"),
                counted(size.ballots, "ballot"),
                counted(size.commands, "command"),
                options(flags.size().settings, size.early_timers, false),
            ),
        }
    }

    /// The model's planted bugs.
    pub fn mutants(&self) -> Vec<MutantSummary> {
        match self {
            Self::TwoPhaseCommit(_) => self.summaries(&mutants::two_phase_commit()),
            Self::Paxos(_) => self.summaries(&mutants::paxos()),
            Self::Raft(_) => self.summaries(&mutants::raft()),
            Self::MultiPaxos(_) => self.summaries(&mutants::multi_paxos()),
        }
    }

    fn summaries<P: Protocol, R: ?Sized>(&self, mutants: &[Mutant<P, R>]) -> Vec<MutantSummary> {
        let summary = |mutant: &Mutant<P, R>| MutantSummary {
            model: self.names().report,
            mutant: mutant.name,
            summary: mutant.summary,
            breaks: mutant.breaks,
            instance: INSTANCE,
        };
        mutants.iter().map(summary).collect()
    }

    /// The bug that `--mutant` has chosen.
    ///
    /// # Errors
    ///
    /// If `--mutant` names an unknown mutant.
    pub fn mutant(&self) -> Result<Option<MutantSummary>, UsageError> {
        let (Self::TwoPhaseCommit(Flags { mutant, .. })
        | Self::Paxos(Flags { mutant, .. })
        | Self::Raft(Flags { mutant, .. })
        | Self::MultiPaxos(Flags { mutant, .. })) = self;
        let known = [self.mutants(), vec![self.sampled_line().mutant]].concat();
        let find = |name: &str| {
            let names = known.iter().map(|it| it.mutant).join(", ");
            let unknown = || UsageError(format!("unknown mutant: {name:?}; the model has {names}"));
            known
                .iter()
                .find(|it| it.mutant == name)
                .cloned()
                .ok_or_else(unknown)
        };
        mutant.as_deref().map(find).transpose()
    }

    fn code<P: Protocol, R: ?Sized>(
        &self,
        mutants: Vec<Mutant<P, R>>,
        sampled: Mutant<P, R>,
    ) -> Result<Code<P, R>, UsageError>
    where
        Code<P, R>: Default,
    {
        if let Self::Raft(Flags {
            size: raft::Size { settings, .. },
            ..
        })
        | Self::MultiPaxos(Flags {
            size: multi_paxos::Size { settings, .. },
            ..
        }) = self
            && settings.election_max() < settings.timeouts().election
        {
            return Err(UsageError(
                "--election-max-milliseconds is below --election-milliseconds".to_owned(),
            ));
        }
        let name = self.mutant()?.map(|it| it.mutant);
        let chosen = mutants
            .into_iter()
            .chain([sampled])
            .find(|it| Some(it.name) == name);
        Ok(chosen.map(|it| it.code).unwrap_or_default())
    }

    /// The model with its properties.
    ///
    /// # Errors
    ///
    /// If `--mutant` names an unknown mutant.
    pub fn check(&self) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(match self {
            Self::TwoPhaseCommit(flags) => Box::new(two_phase_commit::check(
                flags.size,
                self.code(mutants::two_phase_commit(), delays::two_phase_commit())?,
            )),
            Self::Paxos(flags) => Box::new(paxos::check(
                flags.size,
                self.code(mutants::paxos(), delays::paxos())?,
            )),
            Self::Raft(flags) => Box::new(raft::check(
                flags.size,
                self.code(mutants::raft(), delays::raft())?,
            )),
            Self::MultiPaxos(flags) => Box::new(multi_paxos::check(
                flags.size(),
                self.code(mutants::multi_paxos(), delays::multi_paxos())?,
            )),
        })
    }

    /// The latency check that `cargo actors` performs on random runs of this model.
    pub fn sampled_line(&self) -> SampledLine {
        fn line<P: Protocol, R: ?Sized>(
            model: &Model,
            mutant: Mutant<P, R>,
            within: u64,
        ) -> SampledLine {
            SampledLine {
                // Measure 2PC only from its initial state. It has a single transaction, which would
                // usually be over already if the measurement began after a period of random faults.
                from: Vec::from_iter(
                    matches!(model, Model::TwoPhaseCommit(_)).then_some(Beginning::Start),
                ),
                size: mutant.size,
                within: Duration::from_millis(within),
                mutant: model.summaries(&[mutant]).remove(0),
            }
        }
        match self {
            Self::TwoPhaseCommit(_) => line(self, delays::two_phase_commit(), 250),
            Self::Paxos(_) => line(self, delays::paxos(), 450),
            Self::Raft(_) => line(self, delays::raft(), 3000),
            Self::MultiPaxos(_) => line(self, delays::multi_paxos(), 600),
        }
    }

    /// Samples runs with message delays. Each disk sync takes the time `sync`.
    ///
    /// # Errors
    ///
    /// If `--mutant` names an unknown mutant, or a setting is invalid.
    pub fn sample(&self, settings: &Sampling, sync: Duration) -> Result<SampleReport, UsageError> {
        match self {
            Self::TwoPhaseCommit(flags) => sample(
                two_phase_commit::check(
                    flags.size,
                    self.code(mutants::two_phase_commit(), delays::two_phase_commit())?,
                ),
                settings,
                sync,
            ),
            Self::Paxos(flags) => sample(
                paxos::check(flags.size, self.code(mutants::paxos(), delays::paxos())?),
                settings,
                sync,
            ),
            Self::Raft(Flags { size, .. }) => {
                let check = raft::check(*size, self.code(mutants::raft(), delays::raft())?);
                sample(
                    check.liveness(has_leader(size.servers, raft::leads)),
                    settings,
                    sync,
                )
            }
            Self::MultiPaxos(flags) => {
                let check = multi_paxos::check(
                    flags.size(),
                    self.code(mutants::multi_paxos(), delays::multi_paxos())?,
                );
                sample(
                    check.liveness(has_leader(flags.size.servers, multi_paxos::leads)),
                    settings,
                    sync,
                )
            }
        }
    }

    /// The number of processes in words, such as "5 servers".
    pub fn processes(&self) -> String {
        match self {
            Self::TwoPhaseCommit(flags) => counted(flags.size.participants, "participant"),
            Self::Paxos(flags) => counted(flags.size.acceptors, "acceptor"),
            Self::Raft(Flags { size, .. }) => {
                counted(size.servers, "server") + &options(size.settings, false, false)
            }
            Self::MultiPaxos(flags) => {
                counted(flags.size.servers, "server")
                    + &options(flags.size().settings, false, false)
            }
        }
    }

    /// Prepares the actors to run over UDP. `addresses(n)` must return addresses for `n` processes.
    ///
    /// # Errors
    ///
    /// If `--mutant` names an unknown mutant, or an address or a file is unusable.
    pub fn cluster(
        &self,
        addresses: impl Fn(usize) -> Result<Vec<SocketAddrV4>, String>,
    ) -> Result<Cluster, String> {
        let text = |error: UsageError| error.0;
        match self {
            Self::TwoPhaseCommit(flags) => {
                let model = two_phase_commit::model(
                    flags.size,
                    self.code(mutants::two_phase_commit(), delays::two_phase_commit())
                        .map_err(text)?,
                );
                Cluster::new(&model, &addresses(model.actors.len())?)
            }
            Self::Paxos(flags) => {
                let model = paxos::model(
                    flags.size,
                    self.code(mutants::paxos(), delays::paxos()).map_err(text)?,
                );
                Cluster::new(&model, &addresses(model.actors.len())?)
            }
            Self::Raft(flags) => {
                let model = raft::model(
                    flags.size,
                    self.code(mutants::raft(), delays::raft()).map_err(text)?,
                );
                Cluster::new(&model, &addresses(model.actors.len())?)
            }
            Self::MultiPaxos(flags) => {
                let code = self
                    .code(mutants::multi_paxos(), delays::multi_paxos())
                    .map_err(text)?;
                let model = multi_paxos::model(flags.size(), code);
                let mut cluster = Cluster::new(&model, &addresses(model.actors.len())?)?;
                // The model bounds the ballots, so it knows which servers can become the leader. It
                // sends each command to just one of them. Over UDP, ballots are unbounded and any
                // server may become the leader, so every server gets every command.
                let commands = cluster.requests.iter().map(|it| it.1.clone());
                cluster.requests = itertools::iproduct!(0..model.actors.len(), commands).collect();
                Ok(cluster)
            }
        }
    }
}
