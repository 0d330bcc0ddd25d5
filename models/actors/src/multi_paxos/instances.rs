//! The default checks of Multi-Paxos.

use quorate_checker::entry::Purpose;

use crate::features::pairs;
use crate::mutants::delays;
use crate::selection::choice::listed;
use crate::selection::rows::{DefaultChecks, Line, Method, Row, Rows, Section};
use crate::selection::sampled::SampledLine;
use crate::sizes::{self, scenarios};

pub const ROWS: Rows = Rows("multi-paxos");

pub fn all() -> DefaultChecks {
    DefaultChecks {
        default_seconds: 50.0,
        summary: summary(),
        further: Section::further([with_clients(), at_other_sizes()].concat()),
        in_ci: ROWS.searches(sizes::DEEP_MULTI_PAXOS.in_ci, 0.0),
        nightly: nightly(),
    }
}

fn summary() -> Section {
    Section {
        size: ", with 3 servers, 3 ballots and short logs",
        lines: vec![
            Line::holds(
                "Safety: each slot of the log gets at most one command.",
                [ROWS.search(sizes::TWO_SLOTS, 3.7)],
            ),
            Line::holds(
                "Liveness: a new command is applied within {time}, even if only 2 servers run. To \
                 keep this check small, clients send nothing until the faults end.",
                [ROWS.search(sizes::DEPLOYED, 1.6)],
            ),
            Line::holds(
                "In a simpler model, Stateright's checker confirms safety and that a leader is \
                 eventually elected.",
                [
                    ROWS.by(
                        Method::Stateright,
                        "--ballots=2 --commands=2 --slots=1",
                        2.6,
                    ),
                    ROWS.by(
                        Method::StaterightLiveness("commit"),
                        sizes::EMPTY_BALLOT,
                        3.0,
                    ),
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
                ROWS.search(scenarios::READS, 11.0),
                ROWS.search(scenarios::TWO_READS, 5.1),
                ROWS.search(scenarios::TWO_WRITERS, 0.3),
                ROWS.search(scenarios::RETRIES, 1.7),
                ROWS.search(scenarios::SLOW_LINKS, 0.2),
                ROWS.search(scenarios::LATE_RETRIES, 0.8),
                ROWS.search(scenarios::STRANGER, 0.1),
                ROWS.search(scenarios::EVICTION, 0.3),
                ROWS.search(scenarios::EVICTED_RETRY, 0.1),
                ROWS.search(scenarios::NEW_SESSION, 1.2),
                ROWS.search(scenarios::SNAPSHOTS, 3.9),
                ROWS.search(scenarios::TWO_SNAPSHOTS, 0.1),
                ROWS.search(scenarios::UNSYNCED_SNAPSHOTS, 1.0),
                ROWS.search(scenarios::TRANSFER, 0.6),
            ],
        ),
        Line::holds(
            "After a snapshot, or a transfer to a server that is down, a client is served within \
                 {time}.",
            [
                ROWS.search(scenarios::LIVE_SNAPSHOTS, 0.8),
                ROWS.search(scenarios::LIVE_TRANSFER, 0.6),
            ],
        ),
        Line::holds(
            "It is safe if its very first messages arrive again after a snapshot.",
            [ROWS.search(scenarios::LATE_MESSAGES, 0.3)],
        ),
    ]
}

fn at_other_sizes() -> Vec<Line> {
    let mut random = ROWS.samples(sampled_lines(), 2.0);
    random.push(ROWS.by(Method::Walks, "", 6.5));
    vec![
        Line::holds(
            "Without the options of real nodes, it is safe with 5 ballots and 1 slot, with 4 \
                 ballots and a batch of 2 commands, or with 5 servers.",
            [
                ROWS.search(sizes::FIVE_BALLOTS, 4.8),
                ROWS.search(sizes::OVERLAPPING_BATCH, 1.0),
                ROWS.search(sizes::FIVE_ACCEPTORS, 0.7),
            ],
        ),
        Line::holds(
            "As real nodes run it, it passes with lost disk writes, and with a server that \
                 cannot receive.",
            [
                ROWS.search(sizes::LOST_VOTES, 1.9),
                ROWS.search(sizes::LOST_COMMITS, 0.2),
                ROWS.search(scenarios::LOST_SNAPSHOT_AFTER_READ, 4.0),
                ROWS.search(scenarios::FETCHED_SNAPSHOT, 0.4),
                ROWS.search(sizes::DEAF_BALLOT, 0.1),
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
            "As real nodes run it, it keeps a leader if any one link stays broken.",
            ROWS.searches(&sizes::BROKEN_BALLOTS, 0.2),
        ),
        ROWS.pairs(&pairs::OF_MULTI_PAXOS),
        Line::new(
            '≈',
            "Random runs, which are no proof, pass with more servers and slow links.",
            random,
        ),
    ]
}

fn nightly() -> Vec<Row> {
    let mut rows = ROWS.deep_liveness();
    rows.extend(ROWS.searches(sizes::DEEP_MULTI_PAXOS.nightly, 0.0));
    rows.extend(ROWS.searches(&sizes::DEEP_BROKEN_LINKS, 0.0));
    rows.extend(ROWS.searches(scenarios::DEEP, 0.0));
    rows.retain(|row| !row.flags.contains("--scenario=membership"));
    rows
}

pub fn sampled_lines() -> Vec<SampledLine> {
    SampledLine::all(
        &listed(Purpose::Sample, delays::multi_paxos()),
        &[650, 9000],
    )
}
