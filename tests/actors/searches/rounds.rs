//! The search by rounds on Raft and Multi-Paxos.

use itertools::Itertools;
use quorate_actors::mutants::Code;
use quorate_actors::{multi_paxos, raft};
use quorate_checker::check::AnyModel;
use quorate_checker::{Search, Settings};
use quorate_test_support::Text;

use super::reports::{compared_with_rounds, noting, property, report_of};

#[test]
fn rounds_lose_no_state_of_either_log() {
    let (mut terms, mut ballots) = (raft::Size::default(), multi_paxos::Size::default());
    (terms.commands, ballots.commands) = (0, 1);
    let is_heartbeat = |it: &_| *it == quorate::raft::Timer::Heartbeat;
    let raft = compared_with_rounds("Raft", |seen| {
        let check = noting(raft::model(terms, Code::default()), seen).partial_synchrony();
        check
            .bound(|it| it.term <= 2)
            .postpone("heartbeats", is_heartbeat)
            .rounds(|it| it.term, |it| it.log.clone())
    });
    let multi_paxos = compared_with_rounds("Multi-Paxos", |seen| {
        let check = noting(multi_paxos::model(ballots, Code::default()), seen).partial_synchrony();
        check
            .bound(|it| it.promised <= 2)
            .postpone("heartbeats", is_heartbeat)
            .rounds(|it| it.promised, |it| it.log.clone())
    });
    assert_eq!(
        [raft, multi_paxos].map(|it| it.rounds.unwrap()),
        ["finished up to round 2"; 2]
    );
}

#[test]
fn quorates_explorer_replays_a_counterexample_of_rounds() {
    let mutant = super::mutant_named(raft::mutants::without_clients(), "votes-twice");
    let mut size = raft::Size::default();
    (size.rounds, size.terms, size.commands) = (true, 1, 0);
    let check = raft::check(size, mutant.code);
    let report = report_of(&check, Search::Automatic);
    assert!(!report.rounds.as_ref().unwrap().contains("not used"));
    let address = property(&report, mutant.breaks).address.as_ref().unwrap();
    assert!(check.exhibit(None).confirms(mutant.breaks, address));
}

#[test]
fn the_results_of_rounds_do_not_depend_on_the_number_of_threads() {
    let mut size = raft::Size::default();
    size.rounds = true;
    let results = [1, 3].map(|threads| {
        let settings = Settings {
            threads,
            ..Settings::default()
        };
        let report = raft::check(size, Code::default())
            .check_instance(("", String::new(), ().into()), &settings);
        assert_eq!(report.unchecked[2..], ["safety after stabilisation"]);
        format!("{:?}", (report.states, report.properties))
    });
    assert!(results.iter().all_equal());
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_false_alarm_from_old_acknowledgements_is_undecided_and_names_the_message() {
    struct CountsOldAnswers;
    impl quorate::raft::Rules for CountsOldAnswers {
        fn counts_answer(&self, _: u64, _: u64) -> bool {
            true
        }
    }
    let mut size = raft::Size::default();
    (size.rounds, size.terms, size.commands) = (true, 3, 0);
    let report = raft::check(size, Code::with_rules(&CountsOldAnswers)).check();
    let verdict = property(&report, "Leader Completeness");
    assert_eq!(verdict.holds, None);
    verdict
        .reason
        .concat()
        .assert_contains_all(&["from another round", "Appended"]);
}
