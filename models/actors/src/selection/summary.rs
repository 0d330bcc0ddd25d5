//! The default run of `cargo actors`: each sentence of its summary, with the checks that show it.
//!
//! A sentence may sum up several checks, but it claims only what one of them shows as a whole. It
//! names only the properties that a planted bug violates at that size.

use std::sync::LazyLock;

use itertools::Itertools;

use super::Model;
use super::rows::{Method, Row};
use crate::sizes::{self, scenarios};

/// A heading with its lines.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Section {
    /// The subject, which is printed in bold.
    pub name: &'static str,
    /// The rest of the heading, with the size that the lines share.
    pub size: &'static str,
    /// The sentences.
    pub lines: &'static [Line],
}

/// A sentence of the summary.
#[derive(Debug)]
#[non_exhaustive]
pub struct Line {
    /// `✓` for exhaustive searches, `!` for an expected violation, and `≈` for random runs.
    pub mark: char,
    /// `{time}` stands for the longest time to a liveness goal among the rows.
    pub text: &'static str,
    /// The sentence is true if all of these pass.
    pub rows: &'static [Row],
}

/// The main points of [`ASSUMPTIONS`], with which a run without `--verbose` begins.
pub const INTRODUCTION: &str = "Quorate's own checker covers every run of four small models. \
    In those runs, messages are lost, repeated and reordered, and processes restart. Liveness \
    assumes that these faults end, and that messages then arrive without delay. “Within 4 s” \
    means at most 4 simulated seconds after the faults have ended.";

/// What the lines of [`SECTIONS`] assume.
pub const ASSUMPTIONS: &str = "Each ✓ is an exhaustive search, by our own checker unless it names \
    Stateright's. Both use our reductions. Safety is checked while faults occur: messages are \
    lost, repeated and reordered, and processes restart. The four main models send no heartbeats \
    then, and only our checks of two-phase commit and Paxos lose unsynced writes. For liveness, \
    new faults stop, terms and ballots become unlimited, and messages take no time. Times are \
    worst cases from then on.";

/// What the checks of [`FURTHER`] cover.
pub const TOPICS: &str =
    "They add reads, snapshots, membership changes, Raft's extensions and pairs of features.";

const fn search(model: &'static str, flags: &'static str, seconds: f32) -> Row {
    Row::new(model, flags, Method::Search, seconds)
}

const fn raft(flags: &'static str, seconds: f32) -> Row {
    search("raft", flags, seconds)
}

const fn multi_paxos(flags: &'static str, seconds: f32) -> Row {
    search("multi-paxos", flags, seconds)
}

const fn stateright(model: &'static str, flags: &'static str, seconds: f32) -> Row {
    Row::new(model, flags, Method::Stateright, seconds)
}

const fn liveness(
    model: &'static str,
    flags: &'static str,
    word: &'static str,
    seconds: f32,
) -> Row {
    Row::new(model, flags, Method::StaterightLiveness(word), seconds)
}

const fn sample(model: &'static str, line: usize, seconds: f32) -> Row {
    Row::new(model, "", Method::Sample(line), seconds)
}

const fn each_link(model: &'static str, sizes: [&'static str; 9]) -> [Row; 9] {
    let mut rows = [search(model, "", 0.2); 9];
    let mut index = 0;
    while index < rows.len() {
        rows[index].flags = sizes[index];
        index += 1;
    }
    rows
}

const TWO_PHASE_COMMIT: Row = search("2pc", "", 6.0);
const PAXOS: Row = search("paxos", "", 5.0);
const SAFE_RAFT: Row = raft(sizes::FOUR_TERMS, 7.0);
const LIVE_RAFT: Row = raft(sizes::ONE_COMMAND, 9.0);
const CONFIRMED_COMMIT: Row = stateright("2pc", "--participants=4", 1.3);
const CONFIRMED_PAXOS: Row = stateright("paxos", "--proposers=2", 7.0);

/// The checks that start first, because the summary's first lines wait for them.
const FIRST: [Row; 6] = [
    TWO_PHASE_COMMIT,
    PAXOS,
    SAFE_RAFT,
    LIVE_RAFT,
    CONFIRMED_COMMIT,
    CONFIRMED_PAXOS,
];

impl Row {
    /// The checks of the default run, in the order in which they start. After the first few, they
    /// follow from the cheapest, so that a bug shows early.
    pub fn default_run() -> Vec<Self> {
        let mut others = Vec::new();
        for line in SECTIONS.iter().chain(&*FURTHER).flat_map(|it| it.lines) {
            for row in line.rows.iter().filter(|it| !FIRST.contains(it)) {
                let place = others.partition_point(|it: &Self| it.rank() <= row.rank());
                others.insert(place, *row);
            }
        }
        [&FIRST[..], &others].concat()
    }

    /// The checks that only [`FURTHER`] describes.
    pub fn further() -> Vec<Self> {
        let lines = FURTHER.iter().flat_map(|it| it.lines);
        lines.flat_map(|it| it.rows).copied().collect()
    }

    /// Whether the check is an exhaustive search, and not a set of random runs.
    pub fn is_exhaustive(&self) -> bool {
        !matches!(self.method, Method::Sample(_) | Method::Walks)
    }

    /// Walks find most of their bugs with their first seeds, so they count as cheap.
    pub(super) fn rank(&self) -> f32 {
        match self.method {
            Method::Walks => 1.0,
            _ => self.seconds,
        }
    }
}

/// The four protocols, with which the summary begins.
pub const SECTIONS: &[Section] = &[
    Section {
        name: "Two-phase commit",
        size: ", with 5 participants and 1 restart of the coordinator",
        lines: &[
            Line {
                mark: '✓',
                text: "Safety: all processes decide alike, and commit only if all voted Yes.",
                rows: &[TWO_PHASE_COMMIT],
            },
            Line {
                mark: '✓',
                text: "Liveness: every participant that voted Yes decides within {time}.",
                rows: &[TWO_PHASE_COMMIT],
            },
            Line {
                mark: '!',
                text: "Liveness needs the coordinator to come back. Otherwise, the protocol blocks.",
                rows: &[TWO_PHASE_COMMIT],
            },
            Line {
                mark: '✓',
                text: "With fewer participants, Stateright's checker confirms safety and liveness.",
                rows: &[
                    CONFIRMED_COMMIT,
                    liveness("2pc", "--participants=3", "doubt", 0.5),
                ],
            },
        ],
    },
    Section {
        name: "Paxos",
        size: ", with 3 acceptors and 2 proposers",
        lines: &[
            Line {
                mark: '✓',
                text: "Safety: at most one value is chosen, and somebody proposed it. In this \
                       check, each proposer tries only one ballot.",
                rows: &[PAXOS],
            },
            Line {
                mark: '✓',
                text: "Liveness: a value is decided within {time}, even if only 2 acceptors run.",
                rows: &[PAXOS],
            },
            Line {
                mark: '✓',
                text: "Stateright's checker confirms safety. It confirms liveness with 1 proposer.",
                rows: &[
                    CONFIRMED_PAXOS,
                    liveness("paxos", "--proposers=1", "decision", 0.7),
                ],
            },
        ],
    },
    Section {
        name: "Raft",
        size: " without extensions such as Pre-Vote, with 3 servers and short logs",
        lines: &[
            Line {
                mark: '✓',
                text: "Safety: a term has at most one leader, and no committed entry is lost. This \
                       check covers up to 4 terms and 2 entries per log.",
                rows: &[SAFE_RAFT],
            },
            Line {
                mark: '✓',
                text: "Liveness: a new command is applied within {time}, even if only 2 servers \
                       run. To keep this check small, faults occur only in the first 2 terms.",
                rows: &[LIVE_RAFT],
            },
            Line {
                mark: '✓',
                text: "In a smaller model, Stateright's checker confirms safety and that a leader \
                       is eventually elected.",
                rows: &[
                    stateright("raft", "--terms=1", 4.3),
                    liveness("raft", sizes::EMPTY_TERM, "commit", 3.0),
                ],
            },
        ],
    },
    Section {
        name: "Multi-Paxos",
        size: ", with 3 servers, 3 ballots and short logs",
        lines: &[
            Line {
                mark: '✓',
                text: "Safety: each slot of the log gets at most one command.",
                rows: &[multi_paxos(sizes::TWO_SLOTS, 3.7)],
            },
            Line {
                mark: '✓',
                text: "Liveness: a new command is applied within {time}, even if only 2 servers \
                       run. To keep this check small, clients send nothing until the faults end.",
                rows: &[multi_paxos(sizes::DEPLOYED, 1.6)],
            },
            Line {
                mark: '✓',
                text: "In a simpler model, Stateright's checker confirms safety and that a leader \
                       is eventually elected.",
                rows: &[
                    stateright("multi-paxos", "--ballots=2 --commands=2 --slots=1", 2.6),
                    liveness("multi-paxos", sizes::EMPTY_BALLOT, "commit", 3.0),
                ],
            },
        ],
    },
];

/// The other checks, which the summary only counts. `--verbose` prints these sentences.
pub static FURTHER: LazyLock<Vec<Section>> = LazyLock::new(|| [WRITTEN, &[pairs()]].concat());

/// One sentence for each protocol's generated checks.
fn pairs() -> Section {
    let mut lines = Vec::new();
    for rows in Row::pairs().chunk_by(|one, next| one.model == next.model) {
        let heading = Model::named(rows[0].model).names().heading;
        let features = rows.iter().flat_map(|row| row.features).flatten();
        let features = features.unique().join(", ");
        let text = format!("{heading} passes with {} pairs of: {features}.", rows.len());
        lines.push(Line {
            mark: '✓',
            text: text.leak(),
            rows,
        });
    }
    Section {
        name: "Pairs of features",
        size: ", each at the least size at which one run has both",
        lines: lines.leak(),
    }
}

/// The further checks that need more than two features, or more processes than their pair has.
const WRITTEN: &[Section] = &[
    Section {
        name: "Raft and Multi-Paxos",
        size: " as real nodes run them, with 3 servers and 1 or 2 clients",
        lines: &[
            Line {
                mark: '✓',
                text: "Safety: replies are linearizable. Separate checks cover reads, retries, \
                       sessions, snapshots and leadership transfers, with at most 1 election.",
                rows: &[
                    raft(scenarios::READS, 2.7),
                    multi_paxos(scenarios::READS, 11.0),
                    raft(scenarios::TWO_READS, 6.4),
                    multi_paxos(scenarios::TWO_READS, 5.1),
                    raft(scenarios::LEADS_AGAIN, 0.1),
                    raft(scenarios::TWO_WRITERS, 0.6),
                    multi_paxos(scenarios::TWO_WRITERS, 0.3),
                    raft(scenarios::RETRIES, 0.7),
                    multi_paxos(scenarios::RETRIES, 1.7),
                    multi_paxos(scenarios::SLOW_LINKS, 0.2),
                    raft(scenarios::LATE_RETRIES, 0.3),
                    multi_paxos(scenarios::LATE_RETRIES, 0.8),
                    raft(scenarios::STRANGER, 0.1),
                    multi_paxos(scenarios::STRANGER, 0.1),
                    raft(scenarios::EVICTION, 0.6),
                    multi_paxos(scenarios::EVICTION, 0.3),
                    raft(scenarios::EVICTED_RETRY, 0.2),
                    multi_paxos(scenarios::EVICTED_RETRY, 0.1),
                    raft(scenarios::NEW_SESSION, 0.4),
                    multi_paxos(scenarios::NEW_SESSION, 1.2),
                    raft(scenarios::SNAPSHOTS, 3.6),
                    multi_paxos(scenarios::SNAPSHOTS, 3.9),
                    raft(scenarios::TWO_SNAPSHOTS, 0.6),
                    multi_paxos(scenarios::TWO_SNAPSHOTS, 0.1),
                    raft(scenarios::PROBED_SNAPSHOT, 0.2),
                    raft(scenarios::UNSYNCED_SNAPSHOTS, 1.3),
                    multi_paxos(scenarios::UNSYNCED_SNAPSHOTS, 1.0),
                    raft(scenarios::TRANSFER, 0.2),
                    multi_paxos(scenarios::TRANSFER, 0.6),
                ],
            },
            Line {
                mark: '✓',
                text: "Liveness: after a snapshot, or a transfer to a server that is down, a client \
                       is served within {time}.",
                rows: &[
                    raft(scenarios::LIVE_SNAPSHOTS, 0.6),
                    multi_paxos(scenarios::LIVE_SNAPSHOTS, 0.8),
                    raft(scenarios::LIVE_TRANSFER, 0.4),
                    multi_paxos(scenarios::LIVE_TRANSFER, 0.6),
                ],
            },
        ],
    },
    Section {
        name: "Further checks",
        size: ", each at a size of its own",
        lines: &[
            Line {
                mark: '✓',
                text: "Safety holds at larger sizes, without the options of real nodes. Paxos has 3 \
                       proposers. Raft has 5 servers and no command, or heartbeats \
                       during faults. Multi-Paxos has 5 ballots and 1 slot, or 4 ballots and a \
                       batch of 2 commands, or 5 servers.",
                rows: &[
                    Row::new("paxos", sizes::THREE_PROPOSERS, Method::SafetySearch, 6.3),
                    raft(sizes::FIVE_SERVERS, 1.7),
                    raft(sizes::HEARTBEATS, 2.2),
                    multi_paxos(sizes::FIVE_BALLOTS, 4.8),
                    multi_paxos(sizes::OVERLAPPING_BATCH, 1.0),
                    multi_paxos(sizes::FIVE_ACCEPTORS, 0.7),
                ],
            },
            Line {
                mark: '✓',
                text: "Paxos is safe with 4 acceptors and quorums of 3 and 2. With 2 acceptors, it \
                       is safe while a client reads at 2 learners.",
                rows: &[
                    Row::new("paxos", sizes::FLEXIBLE_QUORUMS, Method::SafetySearch, 0.2),
                    Row::new("paxos", sizes::TWO_LEARNERS, Method::SafetySearch, 0.2),
                ],
            },
            Line {
                mark: '✓',
                text: "As real nodes run them, Raft and Multi-Paxos pass with lost disk writes, and \
                       with a server that cannot receive. Raft also passes with membership changes.",
                rows: &[
                    raft(sizes::ONE_DEPLOYED_TERM, 1.4),
                    raft(sizes::LOST_WRITES, 1.7),
                    multi_paxos(sizes::LOST_VOTES, 1.9),
                    multi_paxos(sizes::LOST_COMMITS, 0.2),
                    raft(scenarios::LOST_SNAPSHOT, 1.5),
                    multi_paxos(scenarios::LOST_SNAPSHOT_AFTER_READ, 4.0),
                    multi_paxos(scenarios::FETCHED_SNAPSHOT, 0.4),
                    raft(sizes::DEAF, 0.5),
                    multi_paxos(sizes::DEAF_BALLOT, 0.1),
                    raft(scenarios::MEMBERSHIP, 0.6),
                    raft(scenarios::REMOVAL, 0.1),
                    raft(scenarios::CARELESS, 0.1),
                ],
            },
            Line {
                mark: '✓',
                text: "With 1 or 2 servers and lost writes, both logs are safe and live.",
                rows: &[
                    raft(sizes::SOLE_VOTER, 0.1),
                    raft(sizes::TWO_DEPLOYED_SERVERS, 0.6),
                    multi_paxos(sizes::SOLE_VOTER, 0.1),
                    multi_paxos(sizes::TWO_DEPLOYED_SERVERS, 0.6),
                ],
            },
            Line {
                mark: '✓',
                text: "Raft is safe and live if 2 servers write each commit to their disks.",
                rows: &[raft(sizes::TWO_COMMANDS, 0.1)],
            },
            Line {
                mark: '✓',
                text: "Raft's replies are linearizable while its sole voter is replaced.",
                rows: &[raft(scenarios::REPLACED_SOLE_VOTER, 2.1)],
            },
            Line {
                mark: '✓',
                text: "Raft's sole voter keeps serving a client if it adds a server that is down.",
                rows: &[raft(scenarios::ABSENT_LEARNER, 0.1)],
            },
            Line {
                mark: '✓',
                text: "Both logs are safe if their very first messages arrive again after a \
                       snapshot.",
                rows: &[
                    raft(scenarios::LATE_MESSAGES, 0.6),
                    multi_paxos(scenarios::LATE_MESSAGES, 0.3),
                ],
            },
            Line {
                mark: '✓',
                text: "As real nodes run it, Raft keeps a leader if any one link stays broken.",
                rows: &each_link("raft", sizes::BROKEN_LINKS),
            },
            Line {
                mark: '✓',
                text: "So does Multi-Paxos.",
                rows: &each_link("multi-paxos", sizes::BROKEN_BALLOTS),
            },
            Line {
                mark: '✓',
                text: "Two-phase commit is safe and live with 2 participants, or with 3 transactions.",
                rows: &[
                    search("2pc", sizes::TWO_PARTICIPANTS, 0.1),
                    search("2pc", sizes::THREE_TRANSACTIONS, 0.3),
                ],
            },
            Line {
                mark: '≈',
                text: "Random runs, which are no proof, pass with more servers and slow links.",
                rows: &[
                    Row::new("raft", "", Method::Walks, 6.5),
                    Row::new("multi-paxos", "", Method::Walks, 6.5),
                    sample("2pc", 0, 0.3),
                    sample("paxos", 0, 0.5),
                    sample("raft", 0, 2.0),
                    sample("raft", 1, 2.0),
                    sample("multi-paxos", 0, 2.0),
                    sample("multi-paxos", 1, 2.0),
                ],
            },
        ],
    },
];
