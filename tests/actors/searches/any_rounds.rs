//! The search for any number of terms or ballots, compared with bounded searches.

use quorate::raft::{Position, Rules};
use quorate_actors::renumber::renumbered;
use quorate_actors::{multi_paxos, mutants::Code, raft};
use quorate_checker::AnyRounds;

use super::reports::assert_blames;

fn short_raft(rules: &'static dyn Rules) -> quorate_actors::Check<raft::Raft, raft::History> {
    let mut size = raft::Size::default();
    (size.servers, size.commands, size.entries, size.any_terms) = (2, 0, Some(2), true);
    raft::check(size, Code::with_rules(rules))
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn both_logs_lose_no_start_of_the_bounded_search() {
    let settings = |period| {
        let mut settings = AnyRounds::with_period(period);
        (settings.jump_max, settings.compared_rounds) = (quorate::protocol::RAISE_MAX, 6);
        settings
    };
    let (mut terms, mut ballots) = (raft::Size::default(), multi_paxos::Size::default());
    (
        terms.entries,
        terms.any_terms,
        ballots.slots,
        ballots.any_ballots,
    ) = (Some(2), true, Some(1), true);
    let raft = raft::check(terms, Code::default());
    let raft = raft.any_rounds(settings(1), |it| {
        renumbered(it).history(raft::History::renumbered)
    });
    let multi_paxos =
        multi_paxos::check(ballots, Code::default()).any_rounds(settings(3), renumbered);
    for report in [raft.check(), multi_paxos.check()] {
        assert!(
            report.properties.iter().all(|it| it.holds == Some(true)),
            "{report:?}"
        );
    }
}

#[test]
fn code_that_does_more_than_compare_terms_does_not_pass() {
    struct Quirk(fn(u64, u64) -> bool);
    impl Rules for Quirk {
        fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
            candidate >= own && self.0(candidate.term, own.term)
        }
    }
    assert_eq!(
        short_raft(&Quirk(|_, _| true)).check().properties[0].holds,
        Some(true)
    );
    let quirks: [&'static Quirk; 4] = [
        &Quirk(|term, _| term % 2 == 0),
        &Quirk(|term, own| own == 0 || term != own + 1),
        &Quirk(|term, own| own == 0 || term < own + 1000),
        &Quirk(|term, own| term as u32 >= own as u32),
    ];
    quirks
        .into_iter()
        .for_each(|it| assert_blames(&short_raft(it).check(), "reacts differently"));
    let published = || short_raft(&quorate::raft::Published);
    for most in [4, 1000] {
        assert_blames(
            &published().bound(move |it| it.term <= most).check(),
            "meets the bound",
        );
    }
    let forgetful = published().any_rounds(AnyRounds::with_period(1), |it| {
        renumbered(it)
            .history(raft::History::renumbered)
            .storage(|disk, _| disk.clone())
    });
    assert_blames(&forgetful.check(), "reacts differently");
    assert_blames(
        &published()
            .any_rounds(AnyRounds::with_period(1), renumbered)
            .check(),
        "undecided for all",
    );
}

#[test]
fn a_stopped_search_claims_nothing() {
    let report = short_raft(&quorate::raft::Published)
        .state_limit(50)
        .check();
    assert!(
        report
            .properties
            .iter()
            .all(|it| it.kind == "sometimes" || it.holds.is_none())
    );
}
