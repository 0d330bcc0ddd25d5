//! What the catalogue adds to two-phase commit.

use quorate::two_phase_commit::{self as protocol, Published, Rules};
use quorate_actors::faults::LostWrites;
use quorate_actors::mutants::code;
use quorate_actors::two_phase_commit::{Size, TwoPhaseCommitFamily, mutants};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, UsageError};
use quorate_checker::instances::Tier;
use quorate_checker::report::AddedTable;

use super::family::{Additions, GuideRun};
use super::guide;
use super::parameters::{InstanceOf, REFINES, Refinement, guide_run, on_request, refinement};
use crate::atomic_commit::cost::{PARTICIPANTS, costs};
use crate::cost;

pub struct TwoPhaseCommit;

impl Additions for TwoPhaseCommit {
    type Size = Size;
    type Base = TwoPhaseCommitFamily;

    const RUN: GuideRun = GuideRun {
        instance: "gone-for-good",
        bounds: "2 participants, 1 transaction, 1 permanent crash",
        check: guide::gone_for_good::check,
    };
    const TOURS: &'static str = include_str!("tours-2pc.txt");

    fn instances() -> Vec<InstanceOf<Size>> {
        let mut retiring = participants(1);
        retiring.transactions = 2;
        retiring.lost_writes = Some(LostWrites::Lazy);
        let mut large = cooperative(2, None);
        large.transactions = 2;
        large.restarts = 0;
        let mut walked = cooperative(7, Some(LostWrites::All));
        walked.restarts = 3;
        vec![
            on_request(
                "actors",
                "the default size of `cargo actors`, with atomic disks",
                Size::default(),
            ),
            on_request(
                "small",
                "two participants, for the guided tour",
                participants(2),
            ),
            refinement(
                "refinement",
                "refinement with four participants and cooperative termination",
                cooperative(4, None),
            )
            .showing(REFINES),
            refinement(
                "refinement-buffered",
                "refinement with crashes that lose unsynced writes",
                cooperative(2, Some(LostWrites::All)),
            )
            .showing(REFINES),
            refinement(
                "refinement-retiring",
                "refinement while processes forget finished transactions",
                retiring,
            )
            .showing(REFINES),
            refinement(
                "large-refinement",
                "refinement with two transactions and cooperative termination",
                large,
            )
            .in_tier(Tier::Deep),
            refinement(
                "refinement-walks",
                "refinement with seven participants, for random walks",
                walked,
            )
            .in_tier(Tier::OnRequest),
            // A sentence of `cargo actors` already says that the protocol blocks.
            guide_run(Self::RUN.instance, "a permanent crash blocks the protocol"),
        ]
    }

    fn refinement(
        size: Size,
        _: Refinement,
        mutant: Option<&str>,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let code = code(mutants::all(), mutant)?;
        Ok(crate::refinement::two_phase_commit::check(size, code))
    }

    fn tables() -> Vec<AddedTable> {
        let protocol = || {
            let rules: &dyn Rules = &Published;
            let published = protocol::TwoPhaseCommit::with_rules(PARTICIPANTS.into(), rules);
            published.expect("there are participants")
        };
        vec![cost::table(&costs(TwoPhaseCommitFamily::NAME, protocol))]
    }
}

fn participants(participants: u8) -> Size {
    let mut size = Size::default();
    size.participants = participants;
    size
}

fn cooperative(count: u8, lost_writes: Option<LostWrites>) -> Size {
    let mut size = participants(count);
    size.cooperative = true;
    size.lost_writes = lost_writes;
    size
}
