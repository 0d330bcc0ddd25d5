//! The default checks of two-phase commit.

use quorate_checker::entry::Purpose;

use crate::features::pairs;
use crate::mutants::delays;
use crate::selection::choice::listed;
use crate::selection::rows::{DefaultChecks, Line, Method, Rows, Section};
use crate::selection::sampled::SampledLine;
use crate::sizes;

pub const ROWS: Rows = Rows("2pc");

pub fn all() -> DefaultChecks {
    DefaultChecks {
        default_seconds: 0.5,
        summary: summary(),
        further: Section::further(vec![
            Line::holds(
                "It is safe and live with 2 participants, or with 3 transactions.",
                [
                    ROWS.search(sizes::TWO_PARTICIPANTS, 0.1),
                    ROWS.search(sizes::THREE_TRANSACTIONS, 0.3),
                ],
            ),
            ROWS.pairs(&pairs::OF_COMMIT),
            Line::new(
                '≈',
                "Random runs with delays, which are no proof, finish in time.",
                ROWS.samples(sampled_lines(), 0.3),
            ),
        ]),
        in_ci: Vec::new(),
        nightly: ROWS.deep_liveness(),
    }
}

fn summary() -> Section {
    let default_size = ROWS.search("", 6.0).first();
    Section {
        size: ", with 5 participants and 1 restart of the coordinator",
        lines: vec![
            Line::holds(
                "Safety: all processes decide alike, and commit only if all voted Yes.",
                [default_size],
            ),
            Line::holds(
                "Liveness: every participant that voted Yes decides within {time}.",
                [default_size],
            ),
            Line::new(
                '!',
                "Liveness needs the coordinator to come back. Otherwise, the protocol blocks.",
                [default_size],
            ),
            Line::holds(
                "With fewer participants, Stateright's checker confirms safety and liveness.",
                [
                    ROWS.by(Method::Stateright, "--participants=4", 1.3).first(),
                    ROWS.by(Method::StaterightLiveness("doubt"), "--participants=3", 0.5),
                ],
            ),
        ],
    }
}

pub fn sampled_lines() -> Vec<SampledLine> {
    let mutants = listed(Purpose::Sample, delays::two_phase_commit());
    let mut lines = SampledLine::all(&mutants, &[250]);
    // The single transaction would usually be over after a period of random faults.
    lines[0].is_from_start = true;
    lines
}
