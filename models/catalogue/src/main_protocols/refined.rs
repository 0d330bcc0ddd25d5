//! The flag `--refinement`, which replaces a main protocol's properties by its refinement.

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use quorate_actors::mutants;
use quorate_actors::selection::{ActorEntry, Model};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Built, Entry, Flags, Purpose, UsageError};

use crate::entry::code;
use crate::refinement::{self, Operator};

pub const REFINEMENT: &str = "--refinement";

/// The flags that only a check of refinement has.
const OWN: [&str; 4] = ["--compactors", "--transferors", "--repeats", "--slot"];

/// The flags that a check of refinement cannot honour.
const UNREFINED: [&str; 8] = [
    "--scenario",
    "--together",
    "--rounds",
    "--any-terms",
    "--any-ballots",
    "--deaf",
    "--broken-links",
    "--walk",
];

/// How one protocol is refined.
pub struct Refined {
    /// Whether an operator may compact logs and transfer the leadership.
    has_operator: bool,
    /// Whether each slot is refined separately.
    has_slots: bool,
    check: Check,
}

/// Builds the check from all flags, and the name of a mutant.
type Check = fn(&ArgMatches, Option<&str>) -> Result<Box<dyn AnyModel>, UsageError>;

pub const TWO_PHASE_COMMIT: Refined = Refined {
    has_operator: false,
    has_slots: false,
    check: |flags, mutant| {
        let code = code(mutants::two_phase_commit(), mutant)?;
        Ok(refinement::two_phase_commit::check(read(flags), code))
    },
};

pub const PAXOS: Refined = Refined {
    has_operator: false,
    has_slots: false,
    check: |flags, mutant| {
        let code = code(mutants::paxos(), mutant)?;
        Ok(refinement::paxos::check(read(flags), code))
    },
};

pub const RAFT: Refined = Refined {
    has_operator: true,
    has_slots: false,
    check: |flags, mutant| {
        let code = code(mutants::raft_with_scenarios(), mutant)?;
        Ok(refinement::raft::check(read(flags), read(flags), code))
    },
};

pub const MULTI_PAXOS: Refined = Refined {
    has_operator: true,
    has_slots: true,
    check: |flags, mutant| {
        let code = code(mutants::multi_paxos_with_scenarios(), mutant)?;
        let (size, operator) = (read(flags), read(flags));
        Ok(refinement::multi_paxos::check(
            size,
            operator,
            slot(flags),
            code,
        ))
    },
};

fn read<T: FromArgMatches>(flags: &ArgMatches) -> T {
    T::from_arg_matches(flags).expect("the model has these flags")
}

fn slot(flags: &ArgMatches) -> u64 {
    *flags.get_one("slot").expect("it has a default")
}

/// The flags that `cargo actors` has too.
///
/// # Errors
///
/// If a flag needs `--refinement`, or does not go with it.
pub fn without_own(flags: &Flags) -> Result<Flags, UsageError> {
    let (refused, why): (&[&str], _) = if flags.has(REFINEMENT) {
        (&UNREFINED, "does not go with --refinement")
    } else {
        (&OWN, "needs --refinement")
    };
    match refused.iter().find(|flag| flags.has(flag)) {
        Some(flag) => Err(UsageError(format!("{flag} {why}"))),
        None => Ok(flags.without(OWN).without([REFINEMENT])),
    }
}

impl Refined {
    pub fn with_flags(&self, command: Command) -> Command {
        let switch = Arg::new("refinement")
            .long("refinement")
            .action(ArgAction::SetTrue)
            .help("Check that every step follows the abstract protocol that `prove` proves");
        let mut command = command.next_help_heading("Refinement").arg(switch);
        if self.has_operator {
            command = Operator::augment_args(command);
        }
        if self.has_slots {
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

    /// The check that `model` refines its abstract protocol. `flags` has those of the refinement.
    pub fn build(
        &self,
        entry: &ActorEntry,
        model: &Model,
        flags: &Flags,
    ) -> Result<Built, UsageError> {
        let model = model.with_default_disks();
        let own = flags.without(flags.names().filter(|it| !OWN.contains(it)));
        let mut parser = self.with_flags(entry.flags(Purpose::Check, Command::new("model")));
        let matches = model.flags().with(&own).parse(&mut parser)?;
        let mut label = model.label(Purpose::Explore);
        if let Some(mutant) = &mut label.mutant {
            mutant.breaks = refinement::REFINES;
        }
        if self.has_operator {
            let (operator, servers) = (read::<Operator>(&matches), matches.get_one("servers"));
            if Some(&operator.compactors.max(operator.transferors)) > servers {
                let why = "--compactors or --transferors exceeds --servers";
                return Err(UsageError(why.to_owned()));
            }
            label.bounds += &operator.bounds();
        }
        if self.has_slots {
            label.bounds += &format!(", slot {}", slot(&matches));
        }
        label.parameters["refinement"] = true.into();
        label.environment = None;
        let check = (self.check)(&matches, model.mutant().map(|it| it.name))?;
        Ok(Built { check, label })
    }
}
