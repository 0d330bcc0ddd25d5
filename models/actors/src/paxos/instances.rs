//! The default checks of Paxos.

use quorate_checker::entry::Purpose;

use crate::features::pairs;
use crate::mutants::delays;
use crate::selection::choice::listed;
use crate::selection::rows::{DefaultChecks, Line, Method, Rows, Section};
use crate::selection::sampled::SampledLine;
use crate::sizes;

pub const ROWS: Rows = Rows("paxos");

pub fn all() -> DefaultChecks {
    DefaultChecks {
        default_seconds: 4.0,
        summary: summary(),
        further: Section::further(vec![
            Line::holds(
                "It is safe with 3 proposers.",
                [ROWS.by(Method::SafetySearch, sizes::THREE_PROPOSERS, 6.3)],
            ),
            Line::holds(
                "It is safe with 4 acceptors and quorums of 3 and 2. With 2 acceptors, it is safe \
                 while a client reads at 2 learners.",
                [
                    ROWS.by(Method::SafetySearch, sizes::FLEXIBLE_QUORUMS, 0.2),
                    ROWS.by(Method::SafetySearch, sizes::TWO_LEARNERS, 0.2),
                ],
            ),
            ROWS.pairs(&pairs::OF_PAXOS),
            Line::new(
                '≈',
                "Random runs with delays, which are no proof, decide in time.",
                ROWS.samples(sampled_lines(), 0.5),
            ),
        ]),
        in_ci: Vec::new(),
        nightly: ROWS.deep_liveness(),
    }
}

fn summary() -> Section {
    let default_size = ROWS.search("", 5.0).first();
    Section {
        size: ", with 3 acceptors and 2 proposers",
        lines: vec![
            Line::holds(
                "Safety: at most one value is chosen, and somebody proposed it. In this check, \
                 each proposer tries only one ballot.",
                [default_size],
            ),
            Line::holds(
                "Liveness: a value is decided within {time}, even if only 2 acceptors run.",
                [default_size],
            ),
            Line::holds(
                "Stateright's checker confirms safety. It confirms liveness with 1 proposer.",
                [
                    ROWS.by(Method::Stateright, "--proposers=2", 7.0).first(),
                    ROWS.by(Method::StaterightLiveness("decision"), "--proposers=1", 0.7),
                ],
            ),
        ],
    }
}

pub fn sampled_lines() -> Vec<SampledLine> {
    SampledLine::all(&listed(Purpose::Sample, delays::paxos()), &[450])
}
