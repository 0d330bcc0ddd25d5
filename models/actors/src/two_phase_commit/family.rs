//! Declares two-phase commit.

use std::time::Duration;

use clap::{ArgMatches, Args, FromArgMatches};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Purpose, UsageError};
use serde_json::{Value, json};

use crate::features;
use crate::mutants::{self, delays};
use crate::sampling::with_delays;
use crate::selection::choice::{Choice, listed};
use crate::selection::declaration::{
    Addresses, Declaration, Examples, Names, Size, by_default, lowering, names_of,
};
use crate::selection::words::{counted, disks};
use crate::spawn::Cluster;
use crate::two_phase_commit as model;

mod checks;

pub static DECLARATION: Declaration = Declaration {
    names: Names {
        report: "two-phase-commit",
        command: checks::ROWS.0,
        heading: "Two-phase commit",
        variant: "A variant of two-phase commit",
    },
    summary: "atomic commit with presumed abort",
    notation: "t1.2 is the second transaction since the coordinator's first start",
    examples: Examples {
        small: "--participants 2",
        mutant: "presumes-nothing",
        further: "--participants 2 --engine stateright",
        further_fails: false,
    },
    flags: model::Size::augment_args,
    common_flags: &["participants", "transactions"],
    size,
    mutants: || {
        let checked = listed(Purpose::Check, mutants::two_phase_commit());
        [checked, listed(Purpose::Sample, delays::two_phase_commit())].concat()
    },
    checks: checks::all,
    sampled_lines: checks::sampled_lines,
    draw: None,
};

impl Default for model::Size {
    fn default() -> Self {
        by_default()
    }
}

fn size(matches: &ArgMatches, choice: &Choice) -> Result<Box<dyn Size>, UsageError> {
    let mut size = model::Size::from_arg_matches(matches)?;
    size.early_safety = choice.early_safety;
    if size.later_transaction && size.restarts == 0 {
        return Err(UsageError("--later-transaction needs a restart".to_owned()));
    }
    Ok(Box::new(size))
}

fn code(
    choice: &Choice,
) -> Result<mutants::Code<model::TwoPhaseCommit, dyn quorate::two_phase_commit::Rules>, UsageError>
{
    let code = choice.code([mutants::two_phase_commit(), delays::two_phase_commit()])?;
    choice.demanding(code, &features::two_phase_commit::all())
}

impl Size for model::Size {
    fn parameters(&self) -> Value {
        json!(self)
    }

    fn bounds(&self) -> String {
        let restarts = counted(self.restarts, "restart");
        let mut words = format!("{}, {restarts} of the coordinator", self.processes());
        if self.transactions > 1 {
            words += &format!(", {} transactions", self.transactions);
        }
        if self.later_transaction {
            words += ", 1 more transaction after a restart";
        }
        if self.cooperative {
            words += ", cooperative termination";
        }
        words + disks(self.lost_writes)
    }

    fn processes(&self) -> String {
        counted(self.participants, "participant")
    }

    fn assertions(&self) -> Vec<&'static str> {
        names_of(model::assertions())
    }

    fn smaller(&self, _is_variant: bool) -> Vec<String> {
        let most = match (self.transactions, self.restarts, self.cooperative) {
            (1, ..=1, false) => 5,
            (1, ..) => 4,
            _ => 2,
        };
        let participants = self.participants;
        vec![lowering(
            "participants",
            participants,
            participants.min(most),
        )]
    }

    fn check(&self, choice: &Choice) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(Box::new(model::check(*self, code(choice)?)))
    }

    fn sampled(&self, choice: &Choice, sync: Duration) -> Result<Box<dyn AnyModel>, UsageError> {
        let mut check = model::check(*self, code(choice)?);
        // This goal is false only after particular faults. A sample without those would be undecided.
        if self.cooperative {
            check = check.skip([model::BLOCKS_WITH_ALL]);
        }
        Ok(with_delays(check, sync))
    }

    fn cluster(&self, choice: &Choice, addresses: Addresses<'_>) -> Result<Cluster, UsageError> {
        let model = model::model(*self, code(choice)?);
        Cluster::new(&model, &addresses(model.actors.len()).map_err(UsageError)?)
            .map_err(UsageError)
    }
}
