//! Builds a main protocol's model, or the check of its refinement, from flags.

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, Subcommand, value_parser};
use quorate_actors::mutants;
use quorate_actors::selection::Model;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::UsageError;
use serde_json::Value;

use super::flags::Flags;
use crate::entry::code;
use crate::refinement::{self, Operator};

/// The flags that a check of refinement cannot honour.
const UNREFINED: [&str; 7] = [
    "--scenario",
    "--together",
    "--rounds",
    "--any-terms",
    "--any-ballots",
    "--deaf",
    "--broken-links",
];

const PARAMETERS: &str = "Parameters (these override the instance's)";
const LOST_WRITES: &str = "Let a crash lose the writes that are not synced yet [default: lazy]";

/// Adds the flags of `cargo actors check`, and those that only the catalogue has.
pub fn with_flags(model: &Model, mut command: Command) -> Command {
    let models = Model::augment_subcommands(Command::new(""));
    let own = models.find_subcommand(model.names().command);
    command = command.next_help_heading(PARAMETERS);
    for flag in own.expect("it is a model").get_arguments() {
        let mut flag = flag.clone();
        if flag.get_id() == "mutant" {
            continue;
        }
        if flag.get_help_heading().is_none() {
            flag = flag.help_heading(PARAMETERS);
        }
        // The help of `cargo actors` describes a fallback to atomic disks, which the catalogue lacks.
        if flag.get_long() == Some("lost-writes") {
            flag = flag.help(LOST_WRITES).long_help(None);
        }
        command = command.arg(flag);
    }
    with_own_flags(model, command)
}

fn with_own_flags(model: &Model, command: Command) -> Command {
    let switch = |name: &'static str| Arg::new(name).long(name).action(ArgAction::SetTrue);
    let mut command = command
        .arg(switch("early-safety").help("Do not check safety after faults stop"))
        .next_help_heading("Refinement")
        .arg(
            switch("refinement")
                .help("Check that every step follows the abstract protocol that `prove` proves"),
        );
    if model.is_log() {
        command = Operator::augment_args(command);
    }
    if let Model::MultiPaxos(_) = model {
        let slot = Arg::new("slot")
            .long("slot")
            .value_name("NUMBER")
            .help("The slot that must refine single-decree Paxos")
            .value_parser(value_parser!(u64).range(1..))
            .default_value("1");
        command = command.arg(slot);
    }
    command
}

/// A main protocol with all its flags.
pub struct Size {
    model: Model,
    matches: ArgMatches,
}

impl Size {
    /// A crash loses unsynced writes, unless `flags` choose the disks.
    pub fn new(protocol: &Model, flags: &Flags, mutant: Option<&str>) -> Result<Self, UsageError> {
        refuse_conflicts(flags)?;
        let planted = mutant.map_or(String::new(), |name| format!("--mutant={name}"));
        let flags = flags.with(&Flags::of_text(&planted));
        let size = Self::parse(protocol, &flags)?;
        if flags.has("--lost-writes") || !size.model.can_lose_writes() {
            return Ok(size);
        }
        Self::parse(protocol, &flags.with(&Flags::of_text("--lost-writes=lazy")))
    }

    fn parse(protocol: &Model, flags: &Flags) -> Result<Self, UsageError> {
        let name = protocol.names().command;
        let command = Model::augment_subcommands(Command::new("").no_binary_name(true))
            .mut_subcommand(name, |it| with_own_flags(protocol, it));
        let refusal = |error: clap::Error| {
            let text = error.to_string();
            let line = text.lines().next().unwrap_or_default();
            UsageError(line.trim_start_matches("error: ").to_owned())
        };
        let words = flags.words().iter().map(String::as_str);
        let matches = command.try_get_matches_from([name].into_iter().chain(words));
        let matches = matches.map_err(refusal)?;
        let model = Model::from_arg_matches(&matches).map_err(refusal)?;
        let (_, own) = matches.subcommand().expect("it is a model");
        Ok(Self {
            model: model.with_early_safety(own.get_flag("early-safety")),
            matches: own.clone(),
        })
    }

    fn is_refinement(&self) -> bool {
        self.matches.get_flag("refinement")
    }

    /// The parameters of a report. The entry `bounds` has the size in words.
    pub fn parameters(&self) -> Value {
        let mut bounds = self.model.bounds();
        if self.is_refinement() && self.model.is_log() {
            bounds += &self.read::<Operator>().bounds();
        }
        if self.is_refinement() && matches!(self.model, Model::MultiPaxos(_)) {
            bounds += &format!(", slot {}", self.slot());
        }
        let mut parameters = self.model.parameters();
        parameters["bounds"] = bounds.into();
        parameters["refinement"] = self.is_refinement().into();
        parameters
    }

    /// The restrictions that the model's own report does not list.
    pub fn assumptions(&self) -> Vec<String> {
        self.model.assumptions()
    }

    pub fn check(&self) -> Result<Box<dyn AnyModel>, UsageError> {
        if !self.is_refinement() {
            return self.model.check();
        }
        let mutant = self.matches.get_one("mutant").map(String::as_str);
        Ok(match self.model {
            Model::TwoPhaseCommit(_) => {
                let code = code(mutants::two_phase_commit(), mutant)?;
                refinement::two_phase_commit::check(self.read(), code)
            }
            Model::Paxos(_) => {
                refinement::paxos::check(self.read(), code(mutants::paxos(), mutant)?)
            }
            Model::Raft(_) => {
                let code = code(mutants::raft_with_scenarios(), mutant)?;
                refinement::raft::check(self.read(), self.read(), code)
            }
            Model::MultiPaxos(_) => {
                let code = code(mutants::multi_paxos_with_scenarios(), mutant)?;
                refinement::multi_paxos::check(self.read(), self.read(), self.slot(), code)
            }
        })
    }

    fn read<T: FromArgMatches>(&self) -> T {
        T::from_arg_matches(&self.matches).expect("the model has these flags")
    }

    fn slot(&self) -> u64 {
        *self.matches.get_one("slot").expect("it has a default")
    }
}

fn refuse_conflicts(flags: &Flags) -> Result<(), UsageError> {
    const OF_REFINEMENT: [&str; 4] = ["--compactors", "--transferors", "--repeats", "--slot"];
    let (refused, why): (&[&str], _) = if flags.has("--refinement") {
        (&UNREFINED, "does not go with --refinement")
    } else {
        (&OF_REFINEMENT, "needs --refinement")
    };
    match refused.iter().find(|flag| flags.has(flag)) {
        Some(flag) => Err(UsageError(format!("{flag} {why}"))),
        None => Ok(()),
    }
}
