//! Gives the models of Raft to the command line and the Explorer.

use std::time::Duration;

use quorate::raft::Rules;
use quorate_actors::family::sampling::{has_leader, with_delays};
use quorate_actors::family::{self, Examples};
use quorate_actors::logs::instances::LogInstance;
use quorate_actors::logs::{LogFamily, LogModel, Mutants};
use quorate_actors::mutants::Code;
use quorate_actors::service::{self, Name, Versioned};
use quorate_actors::spawn::{Addresses, Cluster};
use quorate_checker::check::AnyModel;
use quorate_checker::presentation::Presentation;

use super::{Raft, Size, instances, mutants};

/// The models of Raft, by itself and with clients.
pub type RaftFamily = LogFamily<Size>;

impl LogModel for Size {
    type Protocol = Raft;
    type Service = service::Raft<Versioned>;

    const NAME: &'static str = "raft";
    const SUMMARY: &'static str =
        "a replicated log, with snapshots, reads, sessions and membership changes";
    const NOTATION: &'static str =
        "2.3 is the entry of term 2 at index 3, and [2:1] is a log with command 1 from term 2";
    const EXAMPLES: Examples = Examples {
        small: "--terms 1 --commands 0",
        mutant: "votes-twice",
        further: "--broken-links 1-3",
        further_fails: true,
    };
    const FULLEST: Name = Name::Membership;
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
        let size = " without extensions such as Pre-Vote, with 3 servers and short logs";
        family::presentation("Raft", size)
    }

    fn check(self, code: Code<Raft, dyn Rules>, sync: Option<Duration>) -> Box<dyn AnyModel> {
        let check = super::check(self, code);
        match sync {
            Some(sync) => with_delays(check.liveness(has_leader(self.servers, super::leads)), sync),
            None => Box::new(check),
        }
    }

    fn cluster(
        self,
        code: Code<Raft, dyn Rules>,
        addresses: Addresses<'_>,
    ) -> Result<Cluster, String> {
        let model = super::model(self, code);
        Cluster::new(&model, &addresses(model.actors.len())?)
    }
}
