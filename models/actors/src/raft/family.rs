//! Declares Raft.

use std::time::Duration;

use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Purpose, UsageError};

use super::logs::bounds::Bounds;
use super::logs::{self, LogSize, ServiceMutants};
use crate::mutants::{self, delays, scenarios, walks};
use crate::raft as model;
use crate::sampling::{has_leader, with_delays};
use crate::selection::choice::{Choice, listed};
use crate::selection::declaration::{Addresses, Declaration, Examples, Names, by_default};
use crate::selection::words::counted;
use crate::service::Name;
use crate::spawn::Cluster;

mod checks;

pub static DECLARATION: Declaration = Declaration {
    names: Names {
        report: "raft",
        command: checks::ROWS.0,
        heading: "Raft",
        variant: "A variant of Raft",
    },
    summary: "a replicated log, with snapshots, reads, sessions and membership changes",
    notation: "2.3 is the entry of term 2 at index 3, and [2:1] is a log with command 1 from term 2",
    examples: Examples {
        small: "--terms 1 --commands 0",
        mutant: "votes-twice",
        further: "--broken-links 1-3",
        further_fails: true,
    },
    flags: logs::flags::<model::Size>,
    common_flags: &[
        "servers",
        "terms",
        "commands",
        "deployed",
        "broken-links",
        "scenario",
    ],
    size: logs::size::<model::Size>,
    mutants: || {
        let all = [
            listed(Purpose::Check, mutants::raft()),
            listed(Purpose::Check, scenarios::raft()),
            listed(Purpose::Simulate, walks::raft()),
            listed(Purpose::Sample, delays::raft()),
        ];
        all.concat()
    },
    checks: checks::all,
    sampled_lines: checks::sampled_lines,
    draw: Some(|seed, servers, choice| logs::draw(seed, servers, choice, walks::all_of_raft())),
};

impl Default for model::Size {
    fn default() -> Self {
        by_default()
    }
}

impl LogSize for model::Size {
    type Service = scenarios::Raft;

    const FULLEST: Name = Name::Membership;

    fn adapt(&mut self, choice: &Choice) {
        self.early_safety = choice.early_safety;
    }

    fn bounds(&self) -> Bounds {
        Bounds {
            servers: self.servers,
            round: "term",
            rounds: self.terms,
            is_any: self.any_terms,
            by_rounds: self.rounds,
            commands: self.commands,
            is_one_slot: false,
            settings: self.settings,
            faults: self.faults,
        }
    }

    fn in_words(&self) -> String {
        let bounds = self.bounds();
        let mut words = bounds.servers_and_rounds();
        if let Some(entries) = self.entries {
            words += &format!(", logs of length {entries}");
        }
        words += &format!(", {}", counted(self.commands, "command"));
        if self.early_timers {
            words += ", heartbeats during faults";
        }
        if self.single_entries {
            words += ", 1 entry per message";
        }
        words += &bounds.options();
        if self.stored_commits {
            words += ", each commit written to disk";
        }
        words + &bounds.faults()
    }

    fn shorten_logs(&self, smaller: &mut Bounds) {
        (smaller.rounds, smaller.commands) = (2, 0);
    }

    fn model(
        self,
        choice: &Choice,
        sync: Option<Duration>,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let check = model::check(self, choice.code([mutants::raft(), delays::raft()])?);
        Ok(match sync {
            Some(sync) => with_delays(check.liveness(has_leader(self.servers, model::leads)), sync),
            None => Box::new(check),
        })
    }

    fn spawn(self, choice: &Choice, addresses: Addresses<'_>) -> Result<Cluster, UsageError> {
        let model = model::model(self, choice.code([mutants::raft(), delays::raft()])?);
        Cluster::new(&model, &addresses(model.actors.len()).map_err(UsageError)?)
            .map_err(UsageError)
    }

    fn mutants_of_scenarios() -> ServiceMutants<Self::Service> {
        scenarios::raft()
    }
}
