//! Each promise of a message is violated at the step that a bug makes wrong.

use std::collections::BTreeSet;

use quorate_checker::Settings;
use quorate_models::catalogue::model;

use crate::named;
use crate::setters::MutantSummarySetters;

/// The names that a model's `promises.rs` declares.
fn promises(source: &'static str) -> BTreeSet<&'static str> {
    let (_, declared) = source.split_once("properties! {").unwrap();
    let entries = declared.split_once("\n}").unwrap().0.split("\";");
    entries
        .filter_map(|entry| entry.split('"').nth(1))
        .collect()
}

/// Removes the promise that begins with these words.
fn take(open: &mut BTreeSet<&'static str>, beginning: &str) -> &'static str {
    let name = *open.iter().find(|it| it.starts_with(beginning)).unwrap();
    open.take(name).unwrap()
}

/// The name of the mutant may be followed by flags.
fn assert_broken_by(name: &str, mutant: &str, breaks: &'static str) {
    let (mutant, flags) = mutant.split_once(' ').unwrap_or((mutant, ""));
    let entry = model(name).unwrap();
    let moved = named::mutant(entry, mutant).with_breaks(breaks);
    let report = entry.check_mutant_in(&moved, flags, &Settings::default());
    assert!(
        report.unwrap().counterexample.is_some(),
        "{mutant} keeps: {breaks}"
    );
}

#[test]
fn each_promise_of_multi_paxos_is_broken_by_some_bug() {
    let open = &mut promises(include_str!("../../src/multi_paxos/promises/mod.rs"));
    for (promise, mutant) in [
        ("a message has", "shared-ballots"),
        ("a promise reports", "merges-at-wrong-offset"),
        ("a server names", "names-one-vote-more"),
        ("a server offers a span", "downloads-own-votes"),
        ("a leader forces no record", "snapshot-delays-heartbeats"),
        ("a candidate leads", "first-chunk-suffices"),
        ("a new leader proposes", "ignores-own-ballots"),
        ("a leader sends", "sends-no-ops"),
        ("a vote changes", "accepts-below-promise"),
        ("no step loses", "snapshot-drops-later-votes"),
        ("an acknowledgement", "acknowledges-any-ballot"),
        ("a promise, a vote", "votes-not-forced"),
        (
            "a leader records",
            "counts-earlier-responses --forgets-spent false",
        ),
        ("a commit has", "commits-old-votes"),
        ("a server applies", "applies-again"),
        ("a read is", "reads-without-quorum"),
        ("a snapshot has", "mixes-snapshot-chunks"),
        ("a leader's message", "rejection-restarts-timer"),
        ("a leader resends", "resends-without-asking"),
        ("a server that has a snapshot", "supports-any-candidate"),
        ("the target of", "hands-over-early"),
        ("the transfer of", "obeys-late-transfers"),
    ] {
        assert_broken_by("multi-paxos", mutant, take(open, promise));
    }
    assert!(open.is_empty(), "{open:?}");
}
