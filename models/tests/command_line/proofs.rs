//! The commands `prove` and `refinement`, as far as they need no solver. `.ci/run` runs `prove`.

use std::process::Command;

use crate::{assert_refused, code, json_lines, models};

#[test]
fn prove_says_that_z3_is_missing_and_a_refinement_check_does_not_need_it() {
    let without_solver = |arguments: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate-models"));
        let command = command.env("PATH", env!("CARGO_MANIFEST_DIR"));
        command.args(arguments.split(' ')).output().unwrap()
    };
    let refused = without_solver("prove");
    let said = String::from_utf8_lossy(&refused.stderr);
    assert_eq!(code(&refused), 2, "{said}");
    assert!(
        said.contains("z3") && said.contains("tools/install"),
        "{said}"
    );
    assert_eq!(
        code(&without_solver(
            "check paxos --instance refinement-flexible"
        )),
        0
    );
}

#[test]
fn prove_and_refinement_refuse_what_has_no_abstract_protocol() {
    assert_refused(&["prove", "3pc"], &["abstract protocol", "raft"]);
    assert_refused(&["prove", "missing.spec"], &["missing.spec"]);
    assert_refused(&["prove", "2pc", "--without-guard", "?"], &["no guard"]);
    assert_refused(&["refinement", "3pc"], &["no abstract protocol"]);
}

#[test]
fn the_refinement_detects_a_second_vote_in_fewer_steps_and_states_than_election_safety() {
    let output = models(&[
        "refinement",
        "--mutant",
        "ignores-voted-for",
        "--format",
        "json",
    ]);
    let line = &json_lines(&output)[0];
    let both = |field| ["with", "without"].map(|it| line[it][field].as_u64().unwrap());
    assert_eq!(both("steps"), [3, 6]);
    let [with, without] = both("states");
    assert!(0 < with && with < without, "{line}");
}
