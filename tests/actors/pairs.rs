//! The checks that the default run generates for pairs of features.

use std::collections::BTreeSet;

use itertools::Itertools;
use quorate_test_support::Text;

use crate::exits_with;
use crate::sizes::{Row, default_run, models, row};

const WITNESS: &str = "the features take effect in one run";

fn pair(model: &str, features: [&str; 2]) -> Row {
    row(model, &features.join("+"))
}

#[test]
fn the_default_run_has_every_pair_of_features_that_one_model_can_have() {
    let rows = default_run();
    for model in models().map(|it| it.name()) {
        let refusal = match model {
            "2pc" | "paxos" => format!("check {model} --together nothing"),
            _ => format!("check {model} --scenario writes --together nothing"),
        };
        let text = exits_with(2, &refusal).split_whitespace().join(" ");
        let (_, known) = text.split_once("the model has ").unwrap();
        let own = rows
            .iter()
            .filter(|row| row.model.name() == model && row.is_pair);
        let checked = BTreeSet::from_iter(own.map(|row| row.instance));
        for pair in Vec::from_iter(known.split(", "))
            .into_iter()
            .array_combinations::<2>()
        {
            let is_impossible = pair == ["small-phase-1", "small-phase-2"]
                || pair.contains(&"lazy-records") && !pair.contains(&"lost-writes");
            assert_eq!(
                checked.contains(&*pair.join("+")),
                !is_impossible,
                "{model} {pair:?}"
            );
        }
    }
}

#[test]
fn a_pair_has_its_witness_only_at_a_size_with_both_features() {
    for (model, features, needed, instead) in [
        (
            "2pc",
            ["new-epoch", "lost-writes"],
            " --later-transaction",
            "",
        ),
        (
            "paxos",
            ["retries", "restarts"],
            "--ballots=2",
            "--ballots=1",
        ),
        (
            "raft",
            ["lost-writes", "lazy-records"],
            "writes=all",
            "writes=none",
        ),
        (
            "raft",
            ["new-member", "second-change"],
            " --then-voters=1",
            "",
        ),
        ("multi-paxos", ["reads", "snapshots"], " --compacting=1", ""),
    ] {
        let command = pair(model, features).command;
        let words = |text: String| text.split_whitespace().join(" ");
        words(exits_with(0, &command)).assert_contains(WITNESS);
        words(exits_with(1, &command.replace(needed, instead)))
            .assert_contains(&format!("{WITNESS} (unreachable)"));
    }
}

#[test]
fn only_a_transaction_after_the_restart_shows_that_an_old_vote_counts() {
    let row = pair("2pc", ["transactions", "new-epoch"]);
    let flags = format!("{} --mutant=counts-votes-of-an-earlier-run", row.flags);
    let model = row.model;
    assert!(crate::summary::detects(&model.at(&flags)));
    let without = flags.replace("--later-transaction", "");
    assert!(!crate::summary::detects(&model.at(&without)));
}

#[test]
fn a_witness_that_would_go_unchecked_is_refused() {
    exits_with(2, "check raft --together reads").assert_contains("needs --scenario");
    exits_with(2, "sample 2pc --together new-epoch").assert_contains("does not check");
    exits_with(2, "check 2pc --later-transaction --restarts 0").assert_contains("needs a restart");
}
