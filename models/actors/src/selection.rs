//! Builds the model that the command-line arguments select.
//!
//! This module is public for Quorate's programs, and may change in any release.

use std::collections::BTreeSet;
use std::net::SocketAddrV4;
use std::time::Duration;

use clap::{Args, Command, FromArgMatches, Subcommand};
use itertools::Itertools;
use quorate::protocol::Protocol;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{MutantSummary, UsageError};
use quorate_checker::{SampleReport, Sampling};
use serde_json::{Value, json};

use crate::faults::{Disks, Faults, LostWrites};
use crate::features;
use crate::mutants::{self, Code, Mutant, delays};
use crate::sampling::{has_leader, sample};
use crate::settings::LogSettings;
use crate::spawn::Cluster;
use crate::{multi_paxos, paxos, raft, two_phase_commit};

mod assertions;
mod disks;
mod lines;
mod own_rules;
mod pace;
mod pairs;
mod rows;
mod scenarios;
pub mod summary;
mod tally;
mod walks;

pub use lines::SampledLine;
pub use own_rules::OwnRules;
pub use pace::Pace;
pub use rows::{Method, Row};
use scenarios::{NoScenarios, ScenarioFlags};
pub use tally::{Goal, Tally};
pub use walks::{Instance, Simulation};

/// The name of the instance in a report.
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
    Raft(Flags<raft::Size, ScenarioFlags>),
    /// Multi-Paxos
    MultiPaxos(Flags<multi_paxos::Size, ScenarioFlags>),
}

/// The flags of a model.
#[derive(Args, Clone, Debug, Default)]
pub struct Flags<S: Args, C: Args = NoScenarios> {
    // This comes first, because parsing `size` removes values that a scenario reads.
    #[command(flatten)]
    scenario: C,
    #[command(flatten)]
    size: S,
    /// Plant a bug from `cargo actors mutants`, by default at a size that detects the bug
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    /// Demand one run in which all these features take effect, such as reads,snapshots
    #[arg(long, value_name = "FEATURES", value_delimiter = ',')]
    together: Vec<String>,
    #[arg(skip)]
    rules: Option<OwnRules>,
}

impl<S: Args + Default, C: Args + Default> Flags<S, C> {
    /// The default size, with the bug of this name.
    pub fn planting(mutant: Option<String>) -> Self {
        Self {
            mutant,
            ..Self::default()
        }
    }
}

/// The names of a model.
#[derive(Clone, Copy, Debug)]
pub struct Names {
    /// The name in JSON and in `cargo catalogue`.
    pub report: &'static str,
    /// The name on the command line.
    pub command: &'static str,
    /// The name in headings.
    pub heading: &'static str,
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

impl Flags<multi_paxos::Size, ScenarioFlags> {
    fn size(&self) -> multi_paxos::Size {
        let (mut size, mut all) = (self.size, mutants::multi_paxos().into_iter());
        size.settings.deployed |=
            all.any(|it| it.is_deployed && self.mutant.as_deref() == Some(it.name));
        size
    }
}

fn options(settings: LogSettings, early_timers: bool, single_entries: bool) -> String {
    let all = [
        (early_timers, ", heartbeats during faults"),
        (single_entries, ", 1 entry per message"),
        (settings.deployed, ", with the nodes' options"),
        (settings.pre_vote && !settings.deployed, ", with Pre-Vote"),
        (
            settings.check_quorum && !settings.deployed,
            ", with CheckQuorum",
        ),
    ];
    all.iter().filter(|it| it.0).map(|it| it.1).collect()
}

fn faults(faults: Faults) -> String {
    let mut words = disks(faults.lost_writes).to_owned();
    if let Some(deaf) = faults.deaf {
        words += &format!(", server {deaf} only sends");
    }
    if let Some(links) = faults.broken_links {
        words += &format!(", {}", links.in_words());
    }
    words
}

fn disks(disks: Disks) -> &'static str {
    match disks {
        Some(LostWrites::All) => ", crashes lose unsynced writes and may precede any sync",
        Some(LostWrites::Lazy) => ", crashes lose unsynced writes",
        None => "",
    }
}

fn quorums(size: &paxos::Size) -> String {
    match size.quorums {
        Some(sizes) => format!(
            ", quorums of {} in phase 1 and {} in phase 2",
            sizes.phase_1, sizes.phase_2
        ),
        None => String::new(),
    }
}

fn learners_and_requests(size: &paxos::Size) -> String {
    let mut words = String::new();
    if size.learners > 1 {
        words += &format!(", {} learners", size.learners);
    }
    if size.more_requests {
        words += ", reads and second proposals";
    }
    words
}

fn rounds(is_any: bool, number: u8, noun: &str) -> String {
    if is_any {
        format!("any number of {noun}s")
    } else {
        counted(number, noun)
    }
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

    /// The model with this name on the command line, at its default size.
    fn named(command: &str) -> Self {
        let mut all = Self::all().into_iter();
        let model = all.find(|it| it.names().command == command);
        model.expect("there is such a model")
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

    /// The name of each mutant, with the flags for a model size that exposes its bug.
    pub fn mutant_sizes(&self) -> Vec<(&'static str, &'static str)> {
        fn of<P: Protocol, R: ?Sized>(all: &[Mutant<P, R>]) -> Vec<(&'static str, &'static str)> {
            all.iter().map(|it| (it.name, it.size)).collect()
        }
        match self {
            Self::TwoPhaseCommit(_) => of(&mutants::two_phase_commit()),
            Self::Paxos(_) => of(&mutants::paxos()),
            Self::Raft(_) => [of(&mutants::raft()), of(&mutants::scenarios::raft())].concat(),
            Self::MultiPaxos(_) => [
                of(&mutants::multi_paxos()),
                of(&mutants::scenarios::multi_paxos()),
            ]
            .concat(),
        }
    }

    /// The methods of the protocol's `Rules` that some mutant overrides.
    pub fn overridden_rules(&self) -> BTreeSet<&'static str> {
        fn of<P: Protocol, R: ?Sized>(all: &[Mutant<P, R>]) -> BTreeSet<&'static str> {
            all.iter()
                .flat_map(|it| it.code.overridden())
                .copied()
                .collect()
        }
        match self {
            Self::TwoPhaseCommit(_) => of(&mutants::two_phase_commit()),
            Self::Paxos(_) => of(&mutants::paxos()),
            Self::Raft(_) => of(&mutants::walks::all_of_raft()),
            Self::MultiPaxos(_) => of(&mutants::walks::all_of_multi_paxos()),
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
        if let Self::Raft(Flags { scenario, .. }) | Self::MultiPaxos(Flags { scenario, .. }) =
            &mut self
            && let Some((_, scenario)) = &mut scenario.0
        {
            scenario.early_safety = is_early;
        }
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
        let heading = match (self.rules(), self) {
            (None, _) => heading,
            (Some(_), Self::TwoPhaseCommit(_)) => "A variant of two-phase commit",
            (Some(_), Self::Paxos(_)) => "A variant of Paxos",
            (Some(_), Self::Raft(_)) => "A variant of Raft",
            (Some(_), Self::MultiPaxos(_)) => "A variant of Multi-Paxos",
        };
        Names {
            report,
            command,
            heading,
        }
    }

    /// The model's size, as a JSON object with one entry for each flag.
    pub fn parameters(&self) -> Value {
        if let Some((name, scenario)) = self.scenario() {
            let mut parameters = json!(scenario);
            parameters["scenario"] = json!(name);
            return parameters;
        }
        match self {
            Self::TwoPhaseCommit(flags) => json!(flags.size),
            Self::Paxos(flags) => json!(flags.size),
            Self::Raft(flags) => json!(flags.size),
            Self::MultiPaxos(flags) => json!(flags.size()),
        }
    }

    /// The model's size in words, such as "3 servers, 2 terms, 1 command".
    pub fn bounds(&self) -> String {
        if let Some((name, scenario)) = self.scenario() {
            let servers = counted(scenario.servers, "server");
            return format!(
                "{servers} in the scenario {}",
                scenarios::bounds(*name, scenario)
            );
        }
        match self {
            Self::TwoPhaseCommit(Flags { size, .. }) => {
                let restarts = counted(size.restarts, "restart");
                let participants = counted(size.participants, "participant");
                let mut words = format!("{participants}, {restarts} of the coordinator");
                if size.transactions > 1 {
                    words += &format!(", {} transactions", size.transactions);
                }
                if size.later_transaction {
                    words += ", 1 more transaction after a restart";
                }
                if size.cooperative {
                    words += ", cooperative termination";
                }
                words + disks(size.lost_writes)
            }
            Self::Paxos(Flags { size, .. }) => format!(
                "{} with {} each, {}{}{}{}",
                counted(size.proposers, "proposer"),
                counted(size.ballots, "ballot"),
                counted(size.acceptors, "acceptor"),
                quorums(size),
                learners_and_requests(size),
                disks(size.lost_writes),
            ),
            Self::Raft(Flags { size, .. }) => format!(
                "{}, {}{}, {}{}{}{}",
                counted(size.servers, "server"),
                rounds(size.any_terms, size.terms, "term"),
                size.entries
                    .map_or(String::new(), |it| format!(", logs of length {it}")),
                counted(size.commands, "command"),
                options(size.settings, size.early_timers, size.single_entries),
                if size.stored_commits {
                    ", each commit written to disk"
                } else {
                    ""
                },
                faults(size.faults),
            ),
            Self::MultiPaxos(flags @ Flags { size, .. }) => format!(
                "{}, {}{}, {}{}{}{}",
                counted(size.servers, "server"),
                rounds(size.any_ballots, size.ballots, "ballot"),
                size.slots
                    .map_or(String::new(), |it| format!(", {}", counted(it, "slot"))),
                counted(size.commands, "command"),
                if size.one_batch {
                    ", all but the first in one request"
                } else {
                    ""
                },
                options(flags.size().settings, size.early_timers, false),
                faults(size.faults),
            ),
        }
    }

    /// The model's planted bugs.
    pub fn mutants(&self) -> Vec<MutantSummary> {
        match self {
            Self::TwoPhaseCommit(_) => self.summaries(&mutants::two_phase_commit()),
            Self::Paxos(_) => self.summaries(&mutants::paxos()),
            Self::Raft(_) => [
                self.summaries(&mutants::raft()),
                self.summaries(&mutants::scenarios::raft()),
            ]
            .concat(),
            Self::MultiPaxos(_) => [
                self.summaries(&mutants::multi_paxos()),
                self.summaries(&mutants::scenarios::multi_paxos()),
            ]
            .concat(),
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
        if mutant.is_some() && self.rules().is_some() {
            let why = "a variant has no planted bugs: omit --mutant";
            return Err(UsageError(why.to_owned()));
        }
        let mut known = self.mutants();
        known.extend(self.sampled_lines().into_iter().map(|it| it.mutant));
        known.extend(self.walked_mutants());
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

    /// The number of servers, the settings and the faults of Raft or Multi-Paxos.
    fn log(&self) -> Option<(u8, LogSettings, Faults)> {
        match self {
            Self::TwoPhaseCommit(_) | Self::Paxos(_) => None,
            Self::Raft(Flags { size, .. }) => Some((size.servers, size.settings, size.faults)),
            Self::MultiPaxos(it) => Some((it.size.servers, it.size().settings, it.size.faults)),
        }
    }

    /// `", as in its paper"` if the model has none of the options that the nodes use, and otherwise nothing.
    pub fn plain(&self) -> &'static str {
        match self.log() {
            _ if self.rules().is_some() => "",
            Some((_, settings, _))
                if options(settings, false, false).is_empty() && self.scenario().is_none() =>
            {
                ", as in its paper"
            }
            _ => "",
        }
    }

    /// Whether `--broken-links` is given.
    pub fn has_broken_links(&self) -> bool {
        let faults = self.log().map(|(_, _, faults)| faults);
        faults.is_some_and(|it| it.broken_links.is_some())
    }

    fn code<P: Protocol, R: ?Sized>(
        &self,
        mutants: Vec<Mutant<P, R>>,
        sampled: Vec<Mutant<P, R>>,
    ) -> Result<Code<P, R>, UsageError>
    where
        Code<P, R>: Default,
    {
        if let Some((servers, settings, faults)) = self.log() {
            let refuse = |why: &str| Err(UsageError(why.to_owned()));
            if settings.election_max() < settings.timeouts().election {
                return refuse("--election-max-milliseconds is below --election-milliseconds");
            }
            if faults.lost_writes.is_some() && !self.can_lose_writes() {
                return refuse("any number of terms or ballots needs --lost-writes none");
            }
            if faults.deaf > Some(servers) {
                return refuse("--deaf exceeds --servers");
            }
            if faults.deaf.is_some() && servers < 3 {
                return refuse("--deaf needs three servers, so that a majority hears");
            }
            if faults
                .broken_links
                .is_some_and(|it| it.servers() > servers.into())
            {
                return refuse("--broken-links names a server that exceeds --servers");
            }
        }
        if let Self::Paxos(Flags { size, .. }) = self
            && size.quorums.is_some_and(|it| it.largest() > size.acceptors)
        {
            return Err(UsageError("--quorums exceeds --acceptors".to_owned()));
        }
        if let Self::TwoPhaseCommit(Flags { size, .. }) = self
            && size.later_transaction
            && size.restarts == 0
        {
            return Err(UsageError("--later-transaction needs a restart".to_owned()));
        }
        if self.is_log() && self.scenario().is_none() && !self.together().is_empty() {
            return Err(UsageError("--together needs --scenario".to_owned()));
        }
        let name = self.mutant()?.map(|it| it.mutant);
        let chosen = mutants
            .into_iter()
            .chain(sampled)
            .find(|it| Some(it.name) == name);
        match (chosen, name) {
            (Some(mutant), _) => Ok(mutant.code),
            (None, None) => Ok(self.code_without_mutant()),
            (None, Some(name)) if self.walked_mutants().iter().any(|it| it.mutant == name) => {
                Err(UsageError(format!("the mutant {name} needs `simulate`")))
            }
            (None, Some(name)) if self.scenario().is_some() => Err(UsageError(format!(
                "the mutant {name} belongs to the model without clients: omit --scenario"
            ))),
            (None, Some(name)) => Err(UsageError(format!("the mutant {name} needs --scenario"))),
        }
    }

    /// The model with its properties.
    ///
    /// # Errors
    ///
    /// If `--mutant` names an unknown mutant.
    pub fn check(&self) -> Result<Box<dyn AnyModel>, UsageError> {
        if let Some((_, scenario)) = self.scenario() {
            return match self {
                Self::Raft(_) => Ok(Box::new(
                    self.check_service(scenario, mutants::scenarios::raft())?,
                )),
                _ => Ok(Box::new(
                    self.check_service(scenario, mutants::scenarios::multi_paxos())?,
                )),
            };
        }
        Ok(match self {
            Self::TwoPhaseCommit(flags) => {
                let code = self.code(mutants::two_phase_commit(), delays::two_phase_commit())?;
                let code = self.demand_features(code, &features::two_phase_commit::all())?;
                Box::new(two_phase_commit::check(flags.size, code))
            }
            Self::Paxos(flags) => {
                let code = self.code(mutants::paxos(), delays::paxos())?;
                let code = self.demand_features(code, &features::paxos::all())?;
                Box::new(paxos::check(flags.size, code))
            }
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

    /// Samples runs with message delays. Each disk sync takes the time `sync`.
    ///
    /// # Errors
    ///
    /// If `--mutant` names an unknown mutant, or a setting is invalid.
    pub fn sample(&self, settings: &Sampling, sync: Duration) -> Result<SampleReport, UsageError> {
        self.refuse_features()?;
        if let Some((_, scenario)) = self.scenario() {
            if !sync.is_zero() {
                return Err(UsageError(
                    "a scenario's disks are atomic: omit --sync-ms".to_owned(),
                ));
            }
            return self.sample_service(scenario, settings);
        }
        if self.disks().is_some() && !sync.is_zero() {
            return Err(UsageError(
                "choose either --lost-writes or --sync-ms".to_owned(),
            ));
        }
        // Two goals are skipped, because they are false only after particular faults. A sample
        // that met none of those would be undecided.
        match self {
            Self::TwoPhaseCommit(flags) => {
                let code = self.code(mutants::two_phase_commit(), delays::two_phase_commit())?;
                let mut check = two_phase_commit::check(flags.size, code);
                if flags.size.cooperative {
                    check = check.skip([two_phase_commit::BLOCKS_WITH_ALL]);
                }
                sample(check, settings, sync)
            }
            Self::Paxos(flags) => {
                let code = self.code(mutants::paxos(), delays::paxos())?;
                let mut check = paxos::check(flags.size, code);
                if paxos::can_lose_all_proposers(flags.size) {
                    check = check.skip([paxos::LEARNED]);
                }
                sample(check, settings, sync)
            }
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
            _ if self.scenario().is_some() => self.bounds(),
            Self::TwoPhaseCommit(flags) => counted(flags.size.participants, "participant"),
            Self::Paxos(Flags { size, .. }) => counted(size.acceptors, "acceptor") + &quorums(size),
            Self::Raft(_) | Self::MultiPaxos(_) => {
                let (servers, settings, own) = self.log().expect("it is a log");
                counted(servers, "server") + &options(settings, false, false) + &faults(own)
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
        self.refuse_scenario().map_err(text)?;
        self.refuse_features().map_err(text)?;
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
