//! What the sketches violate, each claim in its shortest run; and that the page on consistency says the same.

use std::collections::BTreeSet;

use quorate_checker::Settings;
use quorate_checker::report::Outcome;
use quorate_models::atomic_commit::{AGREEMENT as AC1, ALL_COMMIT, STABILITY};
use quorate_models::catalogue;
use quorate_models::catalogue::{MODELS, model};
use quorate_models::sketches::names::paxos::{self, ALL_LEARN};
use quorate_models::sketches::names::raft;
use quorate_models::sketches::names::two_phase_commit::{
    COMMITTED_NEVER_PREPARED, IN_DOUBT_DECIDES, NO_ABORT_WITHOUT_CAUSE,
};
use quorate_models::sketches::raft::CAN_ELECT;
use quorate_models::sketches::two_phase_commit::CAN_STILL_COMMIT;

use crate::named;

/// A claim that an instance violates, and the steps of its shortest run. That something never happens has no run.
type Violated = (&'static str, Option<usize>);

const VIOLATED: &[(&str, &[Violated])] = &[
    (
        "2pc-empty",
        &[
            ("a commit", None),
            (NO_ABORT_WITHOUT_CAUSE, Some(4)),
            (ALL_COMMIT, Some(7)),
        ],
    ),
    ("2pc", &[]),
    ("2pc-refusing", &[]),
    ("2pc-lossy", &[(IN_DOUBT_DECIDES, Some(3))]),
    (
        "2pc-crash",
        &[
            (AC1, Some(14)),
            (STABILITY, Some(14)),
            (CAN_STILL_COMMIT, Some(4)),
            (COMMITTED_NEVER_PREPARED, Some(9)),
            (IN_DOUBT_DECIDES, Some(5)),
        ],
    ),
    (
        "raft-others-2",
        &[
            (raft::ELECTION_SAFETY, Some(6)),
            (raft::ANSWERS_ARE_DURABLE, Some(2)),
        ],
    ),
    (
        "raft-others-3",
        &[
            (raft::ELECTION_SAFETY, Some(10)),
            (raft::ANSWERS_ARE_DURABLE, Some(2)),
            (CAN_ELECT, Some(7)),
        ],
    ),
    (
        "raft-others-4",
        &[
            (raft::ELECTION_SAFETY, Some(14)),
            (raft::ANSWERS_ARE_DURABLE, Some(2)),
            (CAN_ELECT, Some(10)),
        ],
    ),
    (
        "raft-all-2",
        &[(raft::ANSWERS_ARE_DURABLE, Some(2)), (CAN_ELECT, Some(6))],
    ),
    (
        "raft-all-3",
        &[
            (raft::ELECTION_SAFETY, Some(10)),
            (raft::ANSWERS_ARE_DURABLE, Some(2)),
            (CAN_ELECT, Some(7)),
        ],
    ),
    (
        "raft-all-crash",
        &[
            (raft::ELECTION_SAFETY, Some(8)),
            (raft::TERMS_GROW, Some(3)),
            (raft::ANSWERS_ARE_DURABLE, Some(2)),
            (CAN_ELECT, Some(6)),
        ],
    ),
    (
        "raft-others-commands",
        &[
            (raft::ELECTION_SAFETY, Some(6)),
            (raft::ANSWERS_ARE_DURABLE, Some(2)),
            (raft::LEADER_APPEND_ONLY, Some(11)),
            (raft::LOG_MATCHING, Some(12)),
            (raft::LOG_TERMS_GROW, Some(14)),
            (raft::COMMITS, None),
        ],
    ),
    (
        "raft-all-commands",
        &[
            (raft::ELECTION_SAFETY, Some(10)),
            (raft::ANSWERS_ARE_DURABLE, Some(2)),
            (CAN_ELECT, Some(7)),
            (raft::LEADER_APPEND_ONLY, Some(16)),
            (raft::LOG_MATCHING, Some(20)),
            (raft::COMMITS, None),
        ],
    ),
    (
        "paxos-accepted",
        &[
            (paxos::AGREEMENT, Some(20)),
            (paxos::CHOSEN_ONCE, Some(16)),
            (paxos::HIGHER_BALLOTS, Some(14)),
            (paxos::PROMISES_GROW, Some(4)),
            (paxos::ANSWERS_ARE_DURABLE, Some(2)),
        ],
    ),
    (
        "paxos-accepted-crash",
        &[
            (paxos::AGREEMENT, Some(20)),
            (paxos::CHOSEN_ONCE, Some(16)),
            (paxos::HIGHER_BALLOTS, Some(14)),
            (paxos::ONE_VALUE_A_BALLOT, Some(20)),
            (paxos::PROMISES_GROW, Some(4)),
            (paxos::ANSWERS_ARE_DURABLE, Some(2)),
        ],
    ),
    (
        "paxos-accepted-alone",
        &[(paxos::ANSWERS_ARE_DURABLE, Some(2))],
    ),
    (
        "paxos-promised",
        &[(paxos::ANSWERS_ARE_DURABLE, Some(2)), (paxos::CHOSEN, None)],
    ),
    (
        "paxos-promised-alone",
        &[
            (paxos::ANSWERS_ARE_DURABLE, Some(2)),
            (paxos::CHOSEN, None),
            (ALL_LEARN, Some(7)),
        ],
    ),
    (
        "paxos-promised-crash",
        &[(paxos::ANSWERS_ARE_DURABLE, Some(2)), (ALL_LEARN, Some(7))],
    ),
];

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_sketch_violates_what_its_protocol_does_not_in_so_many_steps() {
    for (instance, violated) in VIOLATED {
        let report = named::check("sketches", instance, "", &Settings::default());
        let report = report.expect("a listed instance");
        assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
        let properties = report.properties.into_iter();
        let found = properties.filter(|property| property.holds == Some(false));
        let found = found.map(|property| {
            let run = property.counterexample;
            (property.name, run.map(|run| run.steps.len()))
        });
        assert_eq!(found.collect::<Vec<_>>(), *violated, "{instance}");
    }
    let instances = catalogue::model("sketches").unwrap().instances();
    let instances: BTreeSet<&str> = instances.iter().map(|instance| instance.instance).collect();
    let told = VIOLATED.iter().map(|(instance, _)| *instance);
    assert_eq!(told.collect::<BTreeSet<_>>(), instances);
}

const PAGE: &str = include_str!("../../../docs/checking/sketches.md");
const GUIDE: &str = concat!(
    include_str!("../../../docs/guide/consistency.md"),
    include_str!("../../../docs/guide/two-phase-commit.md"),
    include_str!("../../../docs/guide/three-phase-commit.md"),
    include_str!("../../../docs/guide/paxos.md"),
    include_str!("../../../docs/guide/raft.md"),
    include_str!("../../../docs/guide/multi-paxos.md"),
);

/// The page says of all instances of a sketch that they violate these.
const OF_ALL: [&str; 3] = [
    raft::ANSWERS_ARE_DURABLE,
    paxos::ANSWERS_ARE_DURABLE,
    CAN_ELECT,
];

#[test]
fn the_page_on_sketches_says_what_each_sketch_violates_in_how_many_steps() {
    for (instance, violated) in VIOLATED {
        let mut lines = PAGE.lines();
        let row = lines.find(|line| line.starts_with(&format!("| `{instance}` |")));
        let row = row.unwrap_or_else(|| panic!("{instance} is not on the page"));
        let steps = row.split('|').nth(4).expect("a column of steps").trim();
        let violated = violated.iter().filter(|(claim, _)| !OF_ALL.contains(claim));
        let told = violated.map(|(_, steps)| steps.map_or("–".into(), |steps| steps.to_string()));
        assert_eq!(
            steps,
            told.collect::<Vec<String>>().join(", "),
            "{instance}"
        );
    }
}

#[test]
fn the_guide_names_models_instances_and_mutants_that_there_are() {
    let is_check = |it: &&str| it.starts_with("cargo catalogue") || it.starts_with("cargo actors");
    let commands = GUIDE.lines().filter(is_check);
    let commands = Vec::from_iter(commands).join("\n");
    let words = commands.split([' ', '\n', '`', ')', ':', ',', ';']);
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let listed: Vec<_> = MODELS.iter().flat_map(|model| model.instances()).collect();
    let (mut models, mut instances, mut mutants) = (0, 0, 0);
    for (at, word) in words.iter().enumerate() {
        let next = words.get(at + 1).copied().unwrap_or_default();
        match *word {
            "check" | "mutants" if words[at - 1] == "catalogue" => {
                models += 1;
                assert!(model(next).is_ok(), "{next}");
            }
            "--instance" => {
                instances += 1;
                assert!(
                    listed.iter().any(|instance| instance.instance == next),
                    "{next}"
                );
            }
            "--mutant" => {
                mutants += 1;
                let mut all = MODELS.iter().flat_map(|model| model.mutants());
                assert!(all.any(|mutant| mutant.mutant == next), "{next}");
            }
            _ => {}
        }
    }
    assert!(models > 10 && instances > 8 && mutants > 2);
}
