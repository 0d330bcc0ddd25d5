//! What the catalogue adds to Paxos.

use quorate_actors::faults::LostWrites;
use quorate_actors::mutants::code;
use quorate_actors::paxos::{PaxosFamily, QuorumSizes, Size, mutants};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, UsageError};
use quorate_checker::instances::{Sentence, Tier};
use quorate_checker::report::AddedTable;

use super::family::{Additions, GuideRun};
use super::parameters::{InstanceOf, REFINES, Refinement, guide_run, on_request, refinement};
use super::{guide, paxos_cost};
use crate::cost;

pub struct Paxos;

impl Additions for Paxos {
    type Size = Size;
    type Base = PaxosFamily;

    const RUN: GuideRun = GuideRun {
        instance: "duel",
        bounds: "2 proposers, 2 acceptors, any number of ballots, at most 4 messages in flight",
        check: guide::duel::check,
    };
    const TOURS: &'static str = include_str!("tours-paxos.txt");

    fn instances() -> Vec<InstanceOf<Size>> {
        let mut buffered = size(2, 2);
        buffered.lost_writes = Some(LostWrites::All);
        let mut flexible = size(2, 4);
        flexible.quorums = Some(QuorumSizes::new(3, 2));
        let mut walked = size(3, 7);
        walked.ballots = 6;
        walked.early_timers = true;
        walked.lost_writes = Some(LostWrites::All);
        vec![
            on_request(
                "actors",
                "the default size of `cargo actors`, with atomic disks",
                Size::default(),
            ),
            refinement(
                "refinement",
                "refinement with three acceptors and two ballots",
                size(2, 3),
            )
            .showing(REFINES),
            refinement(
                "refinement-buffered",
                "refinement with crashes that lose unsynced writes",
                buffered,
            )
            .showing(REFINES),
            refinement(
                "refinement-flexible",
                "refinement with four acceptors and unequal quorums",
                flexible,
            )
            .showing(REFINES),
            refinement(
                "large-refinement",
                "refinement with three acceptors and three proposers",
                size(3, 3),
            )
            .in_tier(Tier::Deep),
            refinement(
                "refinement-walks",
                "refinement with seven acceptors, for random walks",
                walked,
            )
            .in_tier(Tier::OnRequest),
            guide_run(Self::RUN.instance, "duelling proposers can livelock").showing(
                Sentence::limit("Known limit: proposers may duel forever under asynchrony."),
            ),
        ]
    }

    fn refinement(
        size: Size,
        _: Refinement,
        mutant: Option<&str>,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(crate::refinement::paxos::check(
            size,
            code(mutants::all(), mutant)?,
        ))
    }

    fn tables() -> Vec<AddedTable> {
        let costs = paxos_cost::costs(PaxosFamily::NAME, paxos_cost::ACCEPTORS);
        vec![cost::table(&costs)]
    }
}

fn size(proposers: u8, acceptors: u8) -> Size {
    let mut size = Size::default();
    size.proposers = proposers;
    size.acceptors = acceptors;
    size
}
