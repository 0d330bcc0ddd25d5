//! Declares single-decree Paxos.

use std::time::Duration;

use clap::{ArgMatches, Args, FromArgMatches};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Purpose, UsageError};
use serde_json::{Value, json};

use crate::features;
use crate::mutants::{self, delays};
use crate::paxos as model;
use crate::sampling::with_delays;
use crate::selection::choice::{Choice, listed};
use crate::selection::declaration::{
    Addresses, Declaration, Examples, Names, Size, by_default, lowering, names_of,
};
use crate::selection::words::{counted, disks};
use crate::spawn::Cluster;

mod checks;

pub static DECLARATION: Declaration = Declaration {
    names: Names {
        report: "paxos",
        command: checks::ROWS.0,
        heading: "Paxos",
        variant: "A variant of Paxos",
    },
    summary: "single-decree consensus",
    notation: "b2.0 is the ballot of proposer 0 in round 2",
    examples: Examples {
        small: "--acceptors 2",
        mutant: "keeps-own-value",
        further: "--quorums 2,1",
        further_fails: true,
    },
    flags: model::Size::augment_args,
    common_flags: &["proposers", "acceptors", "quorums", "ballots"],
    size,
    mutants: || {
        let checked = listed(Purpose::Check, mutants::paxos());
        [checked, listed(Purpose::Sample, delays::paxos())].concat()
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
    if size.quorums.is_some_and(|it| it.largest() > size.acceptors) {
        return Err(UsageError("--quorums exceeds --acceptors".to_owned()));
    }
    Ok(Box::new(size))
}

fn code(
    choice: &Choice,
) -> Result<mutants::Code<model::Paxos, dyn quorate::paxos::Rules>, UsageError> {
    let code = choice.code([mutants::paxos(), delays::paxos()])?;
    choice.demanding(code, &features::paxos::all())
}

impl Size for model::Size {
    fn parameters(&self) -> Value {
        json!(self)
    }

    fn bounds(&self) -> String {
        let proposers = counted(self.proposers, "proposer");
        let ballots = counted(self.ballots, "ballot");
        let mut words = format!("{proposers} with {ballots} each, {}", self.processes());
        if self.learners > 1 {
            words += &format!(", {} learners", self.learners);
        }
        if self.more_requests {
            words += ", reads and second proposals";
        }
        words + disks(self.lost_writes)
    }

    fn processes(&self) -> String {
        let mut words = counted(self.acceptors, "acceptor");
        if let Some(sizes) = self.quorums {
            words += &format!(
                ", quorums of {} in phase 1 and {} in phase 2",
                sizes.phase_1, sizes.phase_2
            );
        }
        words
    }

    fn assertions(&self) -> Vec<&'static str> {
        names_of(model::assertions(*self))
    }

    /// One ballot, and two ballots with fewer acceptors.
    fn smaller(&self, is_variant: bool) -> Vec<String> {
        let with_at_most = |acceptors_max: u8, ballots: u8| {
            let acceptors_max = if is_variant { u8::MAX } else { acceptors_max };
            lowering("proposers", self.proposers, self.proposers.min(2))
                + &lowering(
                    "acceptors",
                    self.acceptors,
                    self.acceptors.min(acceptors_max),
                )
                + &lowering("ballots", self.ballots, ballots)
        };
        let needed = self.quorums.map_or(0, |it| it.largest());
        let mut sizes = vec![with_at_most(needed.max(3), 1)];
        if self.ballots > 1 && self.quorums.is_none() {
            sizes.push(with_at_most(2, 2));
        }
        sizes
    }

    fn check(&self, choice: &Choice) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(Box::new(model::check(*self, code(choice)?)))
    }

    fn sampled(&self, choice: &Choice, sync: Duration) -> Result<Box<dyn AnyModel>, UsageError> {
        let mut check = model::check(*self, code(choice)?);
        // This goal is false only after particular faults. A sample without those would be undecided.
        if model::can_lose_all_proposers(*self) {
            check = check.skip([model::LEARNED]);
        }
        Ok(with_delays(check, sync))
    }

    fn cluster(&self, choice: &Choice, addresses: Addresses<'_>) -> Result<Cluster, UsageError> {
        let model = model::model(*self, code(choice)?);
        Cluster::new(&model, &addresses(model.actors.len()).map_err(UsageError)?)
            .map_err(UsageError)
    }
}
