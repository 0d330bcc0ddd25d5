//! The default checks of Raft.

use quorate_checker::entry::Purpose;

use crate::features::pairs;
use crate::mutants::delays;
use crate::selection::choice::listed;
use crate::selection::rows::{DefaultChecks, Line, Method, Row, Rows, Section};
use crate::selection::sampled::SampledLine;
use crate::sizes::{self, scenarios};

pub const ROWS: Rows = Rows("raft");

pub fn all() -> DefaultChecks {
    DefaultChecks {
        default_seconds: 20.0,
        summary: summary(),
        further: Section::further([with_clients(), at_other_sizes()].concat()),
        in_ci: ROWS.searches(sizes::DEEP_RAFT.in_ci, 0.0),
        nightly: nightly(),
    }
}

fn summary() -> Section {
    Section {
        size: " without extensions such as Pre-Vote, with 3 servers and short logs",
        lines: vec![
            Line::holds(
                "Safety: a term has at most one leader, and no committed entry is lost. This check \
                 covers up to 4 terms and 2 entries per log.",
                [ROWS.search(sizes::FOUR_TERMS, 7.0).first()],
            ),
            Line::holds(
                "Liveness: a new command is applied within {time}, even if only 2 servers run. To \
                 keep this check small, faults occur only in the first 2 terms.",
                [ROWS
                    .search(sizes::ONE_COMMAND, 9.0)
                    .first()
                    .in_default_size()],
            ),
            Line::holds(
                "In a smaller model, Stateright's checker confirms safety and that a leader is \
                 eventually elected.",
                [
                    ROWS.by(Method::Stateright, "--terms=1", 4.3),
                    ROWS.by(Method::StaterightLiveness("commit"), sizes::EMPTY_TERM, 3.0),
                ],
            ),
        ],
    }
}

/// The log as real nodes run it, with 1 or 2 clients.
fn with_clients() -> Vec<Line> {
    vec![
        Line::holds(
            "As real nodes run it, replies are linearizable. Separate checks cover reads, retries, \
                 sessions, snapshots and leadership transfers, with at most 1 election.",
            [
                ROWS.search(scenarios::READS, 2.7),
                ROWS.search(scenarios::TWO_READS, 6.4),
                ROWS.search(scenarios::LEADS_AGAIN, 0.1),
                ROWS.search(scenarios::TWO_WRITERS, 0.6),
                ROWS.search(scenarios::RETRIES, 0.7),
                ROWS.search(scenarios::LATE_RETRIES, 0.3),
                ROWS.search(scenarios::STRANGER, 0.1),
                ROWS.search(scenarios::EVICTION, 0.6),
                ROWS.search(scenarios::EVICTED_RETRY, 0.2),
                ROWS.search(scenarios::NEW_SESSION, 0.4),
                ROWS.search(scenarios::SNAPSHOTS, 3.6),
                ROWS.search(scenarios::TWO_SNAPSHOTS, 0.6),
                ROWS.search(scenarios::PROBED_SNAPSHOT, 0.2),
                ROWS.search(scenarios::UNSYNCED_SNAPSHOTS, 1.3),
                ROWS.search(scenarios::TRANSFER, 0.2),
            ],
        ),
        Line::holds(
            "After a snapshot, or a transfer to a server that is down, a client is served within \
                 {time}.",
            [
                ROWS.search(scenarios::LIVE_SNAPSHOTS, 0.6),
                ROWS.search(scenarios::LIVE_TRANSFER, 0.4),
            ],
        ),
        Line::holds(
            "It is safe if its very first messages arrive again after a snapshot.",
            [ROWS.search(scenarios::LATE_MESSAGES, 0.6)],
        ),
        Line::holds(
            "Replies are linearizable while the sole voter is replaced.",
            [ROWS.search(scenarios::REPLACED_SOLE_VOTER, 2.1)],
        ),
        Line::holds(
            "The sole voter keeps serving a client if it adds a server that is down.",
            [ROWS.search(scenarios::ABSENT_LEARNER, 0.1)],
        ),
    ]
}

fn at_other_sizes() -> Vec<Line> {
    let mut random = ROWS.samples(sampled_lines(), 2.0);
    random.push(ROWS.by(Method::Walks, "", 6.5));
    vec![
        Line::holds(
            "Without the options of real nodes, it is safe with 5 servers and no command, or \
                 with heartbeats during faults.",
            [
                ROWS.search(sizes::FIVE_SERVERS, 1.7),
                ROWS.search(sizes::HEARTBEATS, 2.2),
            ],
        ),
        Line::holds(
            "As real nodes run it, it passes with lost disk writes, with a server that cannot \
                 receive, and with membership changes.",
            [
                ROWS.search(sizes::ONE_DEPLOYED_TERM, 1.4),
                ROWS.search(sizes::LOST_WRITES, 1.7),
                ROWS.search(scenarios::LOST_SNAPSHOT, 1.5),
                ROWS.search(sizes::DEAF, 0.5),
                ROWS.search(scenarios::MEMBERSHIP, 0.6),
                ROWS.search(scenarios::REMOVAL, 0.1),
                ROWS.search(scenarios::CARELESS, 0.1),
            ],
        ),
        Line::holds(
            "With 1 or 2 servers and lost writes, it is safe and live.",
            [
                ROWS.search(sizes::SOLE_VOTER, 0.1),
                ROWS.search(sizes::TWO_DEPLOYED_SERVERS, 0.6),
            ],
        ),
        Line::holds(
            "It is safe and live if 2 servers write each commit to their disks.",
            [ROWS.search(sizes::TWO_COMMANDS, 0.1)],
        ),
        Line::holds(
            "As real nodes run it, it keeps a leader if any one link stays broken.",
            ROWS.searches(&sizes::BROKEN_LINKS, 0.2),
        ),
        ROWS.pairs(&pairs::OF_RAFT),
        Line::new(
            '≈',
            "Random runs, which are no proof, pass with more servers and slow links.",
            random,
        ),
    ]
}

fn nightly() -> Vec<Row> {
    let mut rows = ROWS.deep_liveness();
    rows.push(ROWS.by(Method::Stateright, sizes::TWO_TERMS, 0.0));
    rows.extend(ROWS.searches(sizes::DEEP_RAFT.nightly, 0.0));
    rows.extend(ROWS.searches(&sizes::DEEP_BROKEN_LINKS, 0.0));
    rows.extend(ROWS.searches(scenarios::DEEP, 0.0));
    rows
}

pub fn sampled_lines() -> Vec<SampledLine> {
    SampledLine::all(&listed(Purpose::Sample, delays::raft()), &[3000, 6000])
}
