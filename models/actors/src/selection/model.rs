//! A protocol at the size that some flags select.

use std::sync::Arc;
use std::time::Duration;

use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use itertools::Itertools;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{
    Built, Flags, Label, MutantSummary, Purpose, SEARCH_HEADING, UsageError, Walking,
};
use serde_json::Value;

use super::choice::{Choice, OwnRules, Planted};
use super::declaration::{Addresses, Declaration, Names, Size};
use super::rows::DefaultChecks;
use super::sampled::SampledLine;
use crate::service::{Name, OPERATIONS, Scenario};
use crate::spawn::Cluster;

/// The name of the instance in a report.
pub const INSTANCE: &str = "actors";

/// The heading of the flags of a size in the help.
pub const PARAMETERS: &str = "Parameters";

/// The default for the most steps with faults in one walk.
const STEPS: u32 = 1500;

/// What every check assumes, besides the assumptions that its report lists.
const ENVIRONMENT: &str = "Until the system stabilises, messages are lost, duplicated and \
    reordered, processes restart, and a running timer may fire at any moment. Then faults and bounds \
    end, and timers have the nodes' durations. Messages then take no time.";

/// If the first flag is added, the second goes, because they set the same bound.
const REPLACED: [(&str, &str); 6] = [
    ("--any-terms", "--terms"),
    ("--terms", "--any-terms"),
    ("--terms", "--owners"),
    ("--any-ballots", "--ballots"),
    ("--ballots", "--any-ballots"),
    ("--ballots", "--owners"),
];

/// A protocol with its size and its code.
#[derive(Clone, Debug)]
pub struct Model {
    declaration: &'static Declaration,
    flags: Flags,
    matches: ArgMatches,
    choice: Choice,
    size: Arc<dyn Size>,
}

/// A parser with the flags that a model has with any command.
pub fn with_all_flags(declaration: &Declaration) -> Command {
    let together = Arg::new("together")
        .long("together")
        .value_name("FEATURES")
        .value_delimiter(',')
        .action(ArgAction::Append)
        .help("Demand one run in which all these features take effect, such as reads,snapshots");
    let early_safety = Arg::new("early_safety")
        .long("early-safety")
        .action(ArgAction::SetTrue)
        .help_heading(SEARCH_HEADING)
        .help("Run several times as fast by not checking safety after faults stop");
    let sync = Arg::new("sync_ms")
        .long("sync-ms")
        .value_name("MS")
        .value_parser(value_parser!(u32))
        .help("How long each disk sync takes [default: 0]");
    let walk = Arg::new("walk")
        .long("walk")
        .value_name("SEED")
        .value_parser(value_parser!(u64))
        .help("Open the service that `simulate` draws for this seed");
    (declaration.flags)(Command::new("model").next_help_heading(PARAMETERS))
        .next_help_heading(PARAMETERS)
        .args([together, sync, early_safety])
        .args(declaration.draw.map(|_| walk))
}

impl Model {
    /// The protocol at its default size, with the published rules or else `rules`.
    pub(crate) fn of(declaration: &'static Declaration, rules: Option<OwnRules>) -> Self {
        let choice = Choice {
            rules,
            ..Choice::default()
        };
        Self::parse(declaration, Flags::default(), choice).expect("the default size is valid")
    }

    fn parse(
        declaration: &'static Declaration,
        flags: Flags,
        mut choice: Choice,
    ) -> Result<Self, UsageError> {
        let matches = flags.parse(&mut with_all_flags(declaration))?;
        let together = matches.get_many("together").into_iter().flatten();
        choice.together = together.cloned().collect();
        choice.early_safety = matches.get_flag("early_safety");
        Ok(Self {
            size: (declaration.size)(&matches, &choice)?.into(),
            declaration,
            flags,
            matches,
            choice,
        })
    }

    /// The same model with further flags, which override its own.
    ///
    /// # Errors
    ///
    /// If the flags are invalid.
    pub fn with(&self, flags: &Flags) -> Result<Self, UsageError> {
        Self::parse(
            self.declaration,
            overridden(&self.flags, flags),
            self.choice.clone(),
        )
    }

    /// The protocol with exactly these flags, and with the bug that has this name.
    ///
    /// # Errors
    ///
    /// If the flags are invalid, or there is no such bug.
    pub fn sized(&self, flags: &Flags, mutant: Option<&str>) -> Result<Self, UsageError> {
        let mut choice = self.choice.clone();
        choice.mutant = mutant.map(|name| self.find_mutant(name)).transpose()?;
        Self::parse(self.declaration, flags.clone(), choice)
    }

    /// The model that a user means by `flags` and `--mutant`. The bug's own size fills in the flags
    /// that the user has not given.
    ///
    /// # Errors
    ///
    /// See [`Self::sized`].
    pub fn chosen(
        &self,
        flags: &Flags,
        mutant: Option<&str>,
        purpose: Purpose,
    ) -> Result<Self, UsageError> {
        let planted = mutant.map(|name| self.find_mutant(name)).transpose()?;
        let is_drawn = self.draws() && (purpose == Purpose::Simulate || flags.has("--walk"));
        // The size of a bug without clients would not fit a scenario.
        let fits = |it: &Planted| it.size.contains("--scenario") || !flags.has("--scenario");
        let has_size = |it: &Planted| [Purpose::Check, purpose].contains(&it.purpose) && !is_drawn;
        let Some(planted) = planted.filter(has_size).filter(fits) else {
            return self.sized(flags, mutant);
        };
        let mut size = Flags::of_text(planted.size);
        // The size applies only as a whole, so any other flag lifts its atomic disks.
        if flags.without(["--early-safety"]).is_empty() {
            size = Flags::of_text("--lost-writes=none").with(&size);
        }
        self.sized(&overridden(&size, flags), mutant)
    }

    /// The same model, whose crashes lose unsynced writes unless its flags choose the disks.
    #[must_use]
    pub fn with_default_disks(&self) -> Self {
        // Slow syncs need a disk of their own, which loses nothing.
        let is_chosen = self.flags.has("--lost-writes") || !self.sync().is_zero();
        if is_chosen || !self.size.can_lose_writes() {
            return self.clone();
        }
        let lazy = self.with(&Flags::of_text("--lost-writes=lazy"));
        lazy.expect("the size can lose writes")
    }

    /// The searches of a check, as the flags that each adds. The first has this size. Unless the flags
    /// choose the disks, it loses writes if that is affordable and `can_lose` allows it. If not, smaller
    /// sizes follow.
    pub(super) fn searches(&self, can_lose: bool) -> (Flags, Vec<Flags>) {
        if self.flags.has("--lost-writes") {
            return (Flags::default(), Vec::new());
        }
        let mut smaller = self.size.smaller(self.choice.rules.is_some());
        if smaller.iter().any(String::is_empty) {
            smaller = vec![String::new()];
        }
        let lazy = |flags: &String| Flags::of_text(&format!("{flags} --lost-writes=lazy"));
        if can_lose && smaller[0].is_empty() {
            return (lazy(&smaller[0]), Vec::new());
        }
        let atomic = Flags::of_text("--lost-writes=none");
        (atomic, smaller.iter().map(lazy).collect())
    }

    fn find_mutant(&self, name: &str) -> Result<Planted, UsageError> {
        if self.choice.rules.is_some() {
            let why = "a variant has no planted bugs: omit --mutant";
            return Err(UsageError(why.to_owned()));
        }
        let known = self.planted();
        let what = format!("mutant of {}", self.names().command);
        let unknown = || UsageError::unknown(&what, name, known.iter().map(|it| it.name));
        (known.iter().find(|it| it.name == name).copied()).ok_or_else(unknown)
    }

    /// The model's names in reports, commands and headings.
    pub fn names(&self) -> Names {
        self.declaration.names
    }

    /// The flags that select this size.
    pub fn flags(&self) -> &Flags {
        &self.flags
    }

    /// The protocol's planted bugs.
    pub fn planted(&self) -> Vec<Planted> {
        (self.declaration.mutants)()
    }

    /// The bug that this model has.
    pub fn mutant(&self) -> Option<Planted> {
        self.choice.mutant
    }

    pub(super) fn summary_of(&self, planted: &Planted) -> MutantSummary {
        MutantSummary {
            model: self.names().report,
            mutant: planted.name,
            summary: planted.summary,
            breaks: planted.breaks,
            instance: INSTANCE,
        }
    }

    /// The protocol's part of the default run, and of `--deep`.
    pub fn default_checks(&self) -> DefaultChecks {
        (self.declaration.checks)()
    }

    /// The latency checks that the default run performs on random runs.
    pub fn sampled_lines(&self) -> Vec<SampledLine> {
        (self.declaration.sampled_lines)()
    }

    /// The line whose deadline this model's bug misses.
    pub(super) fn sampled_line(&self) -> Option<SampledLine> {
        let name = self.choice.mutant?.name;
        self.sampled_lines()
            .into_iter()
            .find(|it| it.mutant == name)
    }

    fn sync(&self) -> Duration {
        match self.matches.get_one::<u32>("sync_ms") {
            Some(milliseconds) => Duration::from_millis((*milliseconds).into()),
            None => Duration::ZERO,
        }
    }

    /// Whether each seed of `simulate` draws a model of its own, as for Raft and Multi-Paxos.
    pub fn draws(&self) -> bool {
        self.declaration.draw.is_some()
    }

    /// The size, as a JSON object with one entry for each flag.
    pub fn parameters(&self) -> Value {
        self.size.parameters()
    }

    /// The names of the assertions that the protocol has with any options.
    pub fn assertions(&self) -> Vec<&'static str> {
        self.size.assertions()
    }

    /// The scenario that `--scenario` has chosen, at the size that the flags give it.
    pub fn scenario(&self) -> Option<&(Name, Scenario)> {
        self.size.scenario()
    }

    /// The model with its properties.
    ///
    /// # Errors
    ///
    /// If the mutant or the features do not fit the size.
    pub fn check(&self) -> Result<Box<dyn AnyModel>, UsageError> {
        self.size.check(&self.choice)
    }

    pub(crate) fn cluster(&self, addresses: Addresses<'_>) -> Result<Cluster, UsageError> {
        self.refuse_features()?;
        self.size.cluster(&self.choice, addresses)
    }

    /// For the commands that check no witness.
    fn refuse_features(&self) -> Result<(), UsageError> {
        if self.choice.together.is_empty() {
            return Ok(());
        }
        let why = "--together adds a witness, which this command does not check";
        Err(UsageError(why.to_owned()))
    }

    /// Describes this size. The caller adds the selection and the presentation.
    pub fn label(&self, purpose: Purpose) -> Label {
        let mut label = Label {
            model: self.names().report,
            instance: INSTANCE.to_owned(),
            bounds: self.size.bounds(),
            parameters: self.parameters(),
            mutant: self.choice.mutant.map(|it| self.summary_of(&it)),
            notation: vec![self.declaration.notation],
            environment: Some(ENVIRONMENT),
            assertions: self.assertions(),
            fails_fast: true,
            walking: Walking {
                steps: STEPS,
                ..Walking::default()
            },
            ..Label::default()
        };
        self.size.describe(&mut label, purpose, &self.choice);
        if let Some(timers) = label.parameters["postponed_timers"].as_str() {
            let commas = timers.matches(" and ").count().saturating_sub(1);
            let timers = timers.replacen(" and ", ", ", commas);
            label.presumed = Some(format!("{timers} start at stabilisation"));
        }
        label
    }

    /// The model for a command with this purpose.
    ///
    /// # Errors
    ///
    /// If a flag does not fit the command.
    pub fn build(&self, purpose: Purpose) -> Result<Built, UsageError> {
        if self.draws() && (purpose == Purpose::Simulate || self.flags.has("--walk")) {
            return self.draw();
        }
        if purpose == Purpose::Sample {
            return self.for_sampling();
        }
        let model = self.with_default_disks();
        Ok(Built {
            check: model.check()?,
            label: model.label(purpose),
        })
    }

    fn for_sampling(&self) -> Result<Built, UsageError> {
        self.refuse_features()?;
        let mut model = self.clone();
        if let Some(line) = self.sampled_line().filter(|_| !self.flags.has("--sync-ms")) {
            let sync = format!("--sync-ms={}", line.sync.as_millis());
            model = model.with(&Flags::of_text(&sync))?;
        }
        let (model, sync) = (model.with_default_disks(), model.sync());
        if !sync.is_zero() && !model.parameters()["lost_writes"].is_null() {
            let why = "choose either --lost-writes or --sync-ms";
            return Err(UsageError(why.to_owned()));
        }
        let mut label = model.label(Purpose::Sample);
        let processes = model.size.processes();
        label.bounds = format!("{processes}, syncs of {} ms", sync.as_millis());
        let check = model.size.sampled(&model.choice, sync)?;
        Ok(Built { check, label })
    }

    /// The model of `--walk`. Without that flag, the label describes the walks of all seeds.
    fn draw(&self) -> Result<Built, UsageError> {
        let others = self.flags.without(["--walk", "--servers"]);
        if let Some(flag) = others.names().next() {
            return Err(UsageError(format!(
                "each walk draws its own size: omit {flag}"
            )));
        }
        let servers = self.matches.get_one::<u8>("servers").copied();
        let servers = servers.filter(|_| self.flags.has("--servers"));
        let seed = self.matches.get_one::<u64>("walk").copied();
        let draw = self.declaration.draw.expect("the protocol draws");
        let drawn = draw(seed.unwrap_or(0), servers, &self.choice)?;
        let mut label = self.label(Purpose::Simulate);
        label.bounds = if seed.is_some() {
            in_words(&drawn.parameters)
        } else {
            let servers = servers.map_or("3 or 5".to_owned(), |it| it.to_string());
            format!("{servers} servers with the nodes' settings, 3 clients")
        };
        label.parameters = drawn.parameters;
        (label.walking.draws, label.walking.operations) = (true, Some(OPERATIONS));
        Ok(Built {
            check: drawn.check,
            label,
        })
    }
}

/// The flags of both lists. Those of `later` apply if both set the same bound.
pub fn overridden(earlier: &Flags, later: &Flags) -> Flags {
    let replaced = REPLACED.iter().filter(|(added, _)| later.has(added));
    earlier.without(replaced.map(|it| it.1)).with(later)
}

/// The parameters that are set, such as "servers 3, tail 2".
fn in_words(parameters: &Value) -> String {
    let mut parts = Vec::new();
    for (name, value) in parameters.as_object().into_iter().flatten() {
        let name = name.replace('_', " ");
        match value {
            Value::Null | Value::Bool(false) => {}
            Value::Bool(true) => parts.push(name),
            Value::Array(items) if items.is_empty() => {}
            Value::Array(items) => parts.push(format!("{name} {}", items.iter().join(" "))),
            _ => parts.push(format!("{name} {value}")),
        }
    }
    parts.join(", ").replace('"', "")
}
