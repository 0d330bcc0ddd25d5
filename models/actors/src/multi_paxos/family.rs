//! Gives the models of Multi-Paxos to the command line and the Explorer.

use std::time::Duration;

use itertools::iproduct;
use quorate::multi_paxos::Rules;
use quorate_actors::family::sampling::{has_leader, with_delays};
use quorate_actors::family::{self, Examples};
use quorate_actors::logs::instances::LogInstance;
use quorate_actors::logs::{LogFamily, LogModel, Mutants};
use quorate_actors::mutants::Code;
use quorate_actors::service::{self, Name, Versioned};
use quorate_actors::spawn::{Addresses, Cluster};
use quorate_checker::check::AnyModel;
use quorate_checker::presentation::Presentation;

use super::{MultiPaxos, Size, instances, mutants};

/// The models of Multi-Paxos, by itself and with clients.
pub type MultiPaxosFamily = LogFamily<Size>;

impl LogModel for Size {
    type Protocol = MultiPaxos;
    type Service = service::MultiPaxos<Versioned>;

    const NAME: &'static str = "multi-paxos";
    const SUMMARY: &'static str = "a replicated log on Paxos, with snapshots, reads and sessions";
    const NOTATION: &'static str = "[2:1] is a log with a vote for command 1 in ballot 2";
    const EXAMPLES: Examples = Examples {
        small: "--ballots 1 --commands 1",
        mutant: "skips-phase-1",
        further: "--scenario eviction",
        further_fails: false,
    };
    const FULLEST: Name = Name::Writes;
    const MUTANTS: Mutants<Self> = Mutants {
        without_clients: mutants::without_clients,
        with_clients: mutants::with_clients,
        only_in_walks: mutants::only_in_walks,
        for_walks: mutants::for_walks,
    };

    fn instances() -> Vec<LogInstance<Self>> {
        instances::ALL.clone()
    }

    fn presentation() -> Presentation {
        family::presentation("Multi-Paxos", ", with 3 servers, 3 ballots and short logs")
    }

    fn check(self, code: Code<MultiPaxos, dyn Rules>, sync: Option<Duration>) -> Box<dyn AnyModel> {
        let check = super::check(self, code);
        match sync {
            Some(sync) => with_delays(check.liveness(has_leader(self.servers, super::leads)), sync),
            None => Box::new(check),
        }
    }

    fn cluster(
        self,
        code: Code<MultiPaxos, dyn Rules>,
        addresses: Addresses<'_>,
    ) -> Result<Cluster, String> {
        let model = super::model(self, code);
        let mut cluster = Cluster::new(&model, &addresses(model.actors.len())?)?;
        // The model bounds the ballots, so it knows which servers can become the leader. It sends
        // each command to just one of them. Over UDP, ballots are unbounded and any server may become
        // the leader, so every server gets every command.
        let commands = cluster.requests.iter().map(|it| it.1.clone());
        cluster.requests = iproduct!(0..model.actors.len(), commands).collect();
        Ok(cluster)
    }
}
