//! Tests the commands `prove` and `refinement`. `cargo test-catalogue` ignores the tests that need
//! z3. The CI script `.ci/run` runs them.

use std::path::Path;
use std::process::Command;

use quorate_test_support::Text;

use crate::{PROGRAM, assert_refused, code, json_lines, models};

#[test]
fn prove_says_that_z3_is_missing_and_a_refinement_check_does_not_need_it() {
    let without_solver = |arguments: &str| {
        let mut command = Command::new(PROGRAM);
        let command = command.env("PATH", env!("CARGO_MANIFEST_DIR"));
        command.args(arguments.split(' ')).output().unwrap()
    };
    let refused = without_solver("prove");
    let said = String::from_utf8_lossy(&refused.stderr);
    assert_eq!(code(&refused), 2, "{said}");
    said.assert_contains_all(&["z3", "tools/install"]);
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
    let on_3pc = "check ledger --instance synchronous --refinement";
    let on_3pc: Vec<_> = on_3pc.split(' ').collect();
    assert_refused(&on_3pc, &["--commitment two-phase-commit"]);
}

#[test]
fn a_transfer_on_a_subset_of_the_shards_needs_two_transfers() {
    let arguments = ["check", "ledger", "--instance", "default", "--subsets"];
    assert_refused(&arguments, &["--transfers 2"]);
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_users_file_fails_if_it_cannot_start_and_gets_the_same_warnings_in_text_and_json() {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("door.spec");
    let prove = |text: &str, format| {
        std::fs::write(&file, text).unwrap();
        models(&["prove", file.to_str().unwrap(), "--format", format])
    };
    let door = r#"relation open relation closed
        assumption "There is one door."
        action push require "It is closed." closed remove closed add open
        invariant "Not both." not (open and closed)
        property "An open door is not closed." open implies not closed"#;
    let stuck = prove(door, "json");
    assert_eq!(code(&stuck), 1);
    assert_eq!(json_lines(&stuck)[0]["proved"], false);

    let door = format!(r#"{door} initially "It begins closed." closed"#);
    let [text, json] = ["table", "json"].map(|format| prove(&door, format));
    assert_eq!([code(&text), code(&json)], [0, 0]);
    let (text, json) = (String::from_utf8_lossy(&text.stdout), json_lines(&json));
    let needless = "The proof does not need this guard of push: It is closed.";
    for (field, label, sentence) in [
        ("assumptions", "Assumed", "There is one door."),
        ("initial_conditions", "Initially", "It begins closed."),
        ("warnings", "Warning", needless),
    ] {
        assert_eq!(json[0][field][0], sentence);
        assert!(text.contains(&format!("{label}: {sentence}")), "{text}");
    }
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
