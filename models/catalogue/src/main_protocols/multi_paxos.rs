//! What the catalogue adds to Multi-Paxos.

use quorate_actors::faults::LostWrites;
use quorate_actors::logs::WithClients;
use quorate_actors::multi_paxos::{MultiPaxosFamily, Size, mutants};
use quorate_actors::mutants::code;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::UsageError;
use quorate_checker::instances::Tier;

use super::family::{Additions, GuideRun};
use super::guide;
use super::parameters::{InstanceOf, REFINES, Refinement, guide_run, on_request, refinement};
use crate::refinement::Operator;

pub struct MultiPaxos;

impl Additions for MultiPaxos {
    type Size = WithClients<Size>;
    type Base = MultiPaxosFamily;

    const RUN: GuideRun = GuideRun {
        instance: "star",
        bounds: "4 servers in a star, with Pre-Vote",
        check: guide::star::check,
    };
    const FLAGS: &'static [&'static str] =
        &["--compactors", "--transferors", "--repeats", "--slot"];

    fn instances() -> Vec<InstanceOf<Self::Size>> {
        let purpose = "the second slot refines single-decree Paxos";
        let mut second_slot = refinement("refinement-second-slot", purpose, size(3, 2));
        second_slot.parameters.refinement.slot = Some(2);
        vec![
            on_request(
                "actors",
                "the model of `cargo actors`, with two ballots and atomic disks",
                size(3, 2),
            ),
            refinement(
                "refinement-first-slot",
                "the first slot refines single-decree Paxos",
                size(3, 2),
            )
            .showing(REFINES),
            second_slot.showing(REFINES),
            refinement(
                "refinement-buffered",
                "refinement with crashes that lose unsynced writes",
                size(2, 3).lost_writes(LostWrites::All),
            )
            .showing(REFINES),
            refinement(
                "large-refinement",
                "refinement at the default size of `cargo actors check multi-paxos`",
                WithClients::default(),
            )
            .in_tier(Tier::Deep),
            walks(),
            guide_run(
                Self::RUN.instance,
                "the centre of a star leads and commits, although its log lags",
            ),
        ]
    }

    fn refinement(
        size: Self::Size,
        flags: Refinement,
        mutant: Option<&str>,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let code = code(mutants::for_refinement(), mutant)?;
        Ok(crate::refinement::multi_paxos::check(
            size.log,
            flags.operator,
            flags.slot(),
            code,
        ))
    }

    fn has_clients(size: &Self::Size) -> bool {
        size.clients.scenario.is_some()
    }

    fn validate(size: &Self::Size, flags: Refinement) -> Result<(), String> {
        flags.operator.validate(size.log.servers)
    }

    fn in_words(flags: Refinement) -> String {
        format!("{}, slot {}", flags.operator.bounds(), flags.slot())
    }
}

fn size(servers: u8, ballots: u8) -> WithClients<Size> {
    let mut size = Size::default();
    size.servers = servers;
    size.ballots = ballots;
    size.into()
}

fn walks() -> InstanceOf<WithClients<Size>> {
    let mut size = size(7, 40).lost_writes(LostWrites::All);
    size.log.commands = 14;
    size.log.settings.deployed = true;
    size.log.early_timers = true;
    let purpose = "refinement with seven servers, for random walks";
    let mut instance = refinement("refinement-walks", purpose, size);
    instance.parameters.refinement.operator = Operator::FOR_WALKS;
    instance.parameters.refinement.slot = Some(2);
    instance.in_tier(Tier::OnRequest)
}
