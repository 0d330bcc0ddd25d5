//! Declares Multi-Paxos.

use std::time::Duration;

use itertools::iproduct;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Purpose, UsageError};

use super::logs::bounds::Bounds;
use super::logs::{self, LogSize, ServiceMutants};
use crate::multi_paxos as model;
use crate::mutants::{self, delays, scenarios, walks};
use crate::sampling::{has_leader, with_delays};
use crate::selection::choice::{Choice, listed};
use crate::selection::declaration::{Addresses, Declaration, Examples, Names, by_default};
use crate::selection::words::counted;
use crate::service::Name;
use crate::spawn::Cluster;

mod checks;

pub static DECLARATION: Declaration = Declaration {
    names: Names {
        report: "multi-paxos",
        command: checks::ROWS.0,
        heading: "Multi-Paxos",
        variant: "A variant of Multi-Paxos",
    },
    summary: "a replicated log on Paxos, with snapshots, reads and sessions",
    notation: "[2:1] is a log with a vote for command 1 in ballot 2",
    examples: Examples {
        small: "--ballots 1 --commands 1",
        mutant: "skips-phase-1",
        further: "--scenario eviction",
        further_fails: false,
    },
    flags: logs::flags::<model::Size>,
    common_flags: &[
        "servers",
        "ballots",
        "commands",
        "deployed",
        "broken-links",
        "scenario",
    ],
    size: logs::size::<model::Size>,
    mutants: || {
        let all = [
            listed(Purpose::Check, mutants::multi_paxos()),
            listed(Purpose::Check, scenarios::multi_paxos()),
            listed(Purpose::Simulate, walks::multi_paxos()),
            listed(Purpose::Sample, delays::multi_paxos()),
        ];
        all.concat()
    },
    checks: checks::all,
    sampled_lines: checks::sampled_lines,
    draw: Some(|seed, servers, choice| {
        logs::draw(seed, servers, choice, walks::all_of_multi_paxos())
    }),
};

impl Default for model::Size {
    fn default() -> Self {
        by_default()
    }
}

impl LogSize for model::Size {
    type Service = scenarios::MultiPaxos;

    const FULLEST: Name = Name::Writes;

    fn adapt(&mut self, choice: &Choice) {
        self.early_safety = choice.early_safety;
        self.settings.deployed |= choice.mutant.is_some_and(|it| it.is_deployed);
    }

    fn bounds(&self) -> Bounds {
        Bounds {
            servers: self.servers,
            round: "ballot",
            rounds: self.ballots,
            is_any: self.any_ballots,
            by_rounds: self.rounds,
            commands: self.commands,
            is_one_slot: self.slots == Some(1),
            settings: self.settings,
            faults: self.faults,
        }
    }

    fn in_words(&self) -> String {
        let bounds = self.bounds();
        let mut words = bounds.servers_and_rounds();
        if let Some(slots) = self.slots {
            words += &format!(", {}", counted(slots, "slot"));
        }
        words += &format!(", {}", counted(self.commands, "command"));
        if self.one_batch {
            words += ", all but the first in one request";
        }
        if self.early_timers {
            words += ", heartbeats during faults";
        }
        words + &bounds.options() + &bounds.faults()
    }

    fn assumptions(&self) -> Vec<String> {
        let batch = "server 2 gets all commands but the first in one request";
        Vec::from_iter(self.one_batch.then(|| batch.to_owned()))
    }

    fn shorten_logs(&self, smaller: &mut Bounds) {
        (smaller.commands, smaller.is_one_slot) = (self.commands.min(3), true);
    }

    fn model(
        self,
        choice: &Choice,
        sync: Option<Duration>,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let code = choice.code([mutants::multi_paxos(), delays::multi_paxos()])?;
        let check = model::check(self, code);
        Ok(match sync {
            Some(sync) => with_delays(check.liveness(has_leader(self.servers, model::leads)), sync),
            None => Box::new(check),
        })
    }

    fn spawn(self, choice: &Choice, addresses: Addresses<'_>) -> Result<Cluster, UsageError> {
        let code = choice.code([mutants::multi_paxos(), delays::multi_paxos()])?;
        let model = model::model(self, code);
        let addresses = addresses(model.actors.len()).map_err(UsageError)?;
        let mut cluster = Cluster::new(&model, &addresses).map_err(UsageError)?;
        // The model bounds the ballots, so it knows which servers can become the leader. It sends
        // each command to just one of them. Over UDP, ballots are unbounded and any server may become
        // the leader, so every server gets every command.
        let commands = cluster.requests.iter().map(|it| it.1.clone());
        cluster.requests = iproduct!(0..model.actors.len(), commands).collect();
        Ok(cluster)
    }

    fn mutants_of_scenarios() -> ServiceMutants<Self::Service> {
        scenarios::multi_paxos()
    }
}
