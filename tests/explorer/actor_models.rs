//! The three protocols as actor models, in Stateright's page.

use quorate_actors::mutants::Code;
use quorate_actors::{paxos, raft, two_phase_commit};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Entry, MutantSummary};
use quorate_checker::explorer::{About, Opened, Site};
use quorate_test_support::Text;

use super::browser::Result;
use super::page::DEAD_END;
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "cargo_actors_opens_the_initial_state_and_lists_both_kinds_of_verdict",
        |page| Box::pin(opens_with_verdicts(page)),
    ),
    (
        "cargo_actors_opens_the_run_of_a_planted_liveness_bug",
        |page| Box::pin(opens_a_mutant(page)),
    ),
    (
        "cargo_actors_opens_a_missed_deadline_with_the_time_of_each_timeout",
        |page| Box::pin(misses_a_deadline(page)),
    ),
    (
        "staterights_page_opens_the_blocking_of_two_phase_commit_at_its_cycle",
        |page| Box::pin(blocks(page)),
    ),
    (
        "staterights_page_marks_both_ends_of_a_cycle_of_paxos",
        |page| Box::pin(duels(page)),
    ),
    (
        "staterights_page_shows_that_three_acceptors_make_progress",
        |page| Box::pin(progresses(page)),
    ),
    (
        "staterights_page_elects_a_raft_leader_in_three_steps",
        |page| Box::pin(elects(page)),
    ),
    (
        "staterights_page_never_says_that_an_undecided_property_holds",
        |page| Box::pin(is_undecided(page)),
    ),
    (
        "staterights_page_opens_each_protocol_with_three_and_in_words",
        |page| Box::pin(opens_in_words(page)),
    ),
    (
        "staterights_page_draws_the_partition_of_three_phase_commit",
        |page| Box::pin(partitions(page)),
    ),
    (
        "staterights_page_shows_a_stale_read_as_the_operations_of_clients",
        |page| Box::pin(reads_stale(page)),
    ),
    ("both_pages_show_that_a_goal_is_lost", |page| {
        Box::pin(loses_a_goal(page))
    }),
];

async fn loses_a_goal(page: &Page) -> Result {
    use stateright::actor::{ActorModel, Envelope, LossyNetwork, Network};
    let (src, dst) = (0.into(), 0.into());
    let network = Network::new_unordered_duplicating([Envelope { src, dst, msg: () }]);
    let model = ActorModel::<()>::new((), ())
        .actor(())
        .init_network(network);
    let check = quorate_checker::actors(model.lossy_network(LossyNetwork::Yes))
        .stays_reachable("in flight", |_, it| it.network.len() == 1);
    explore(page, check.clone(), None).await?;
    assert_eq!(open_run(page, "Counterexample found").await?.len(), 1);
    page.browser.see("Always reachable: in flight").await?;
    let (site, about) = (Site::claim("127.0.0.1:0")?, About::default());
    let (url, exhibit) = (site.url(), check.exhibit(None));
    std::thread::spawn(move || site.serve(Opened { about, exhibit }, &[]));
    page.browser
        .client
        .goto(&format!("{url}#/steps/0/0"))
        .await?;
    page.browser
        .see("no run from here reaches the goal")
        .await?;
    page.browser.picture("lost-goal").await
}

/// Opens the page that `cargo actors explore` serves.
async fn explore(page: &Page, model: impl AnyModel, mutant: Option<MutantSummary>) -> Result {
    let site = Site::claim("127.0.0.1:0")?;
    let (url, exhibit) = (site.url(), model.exhibit(None));
    let about = About {
        mutant,
        ..About::default()
    };
    std::thread::spawn(move || {
        site.serve_stateright(Opened { about, exhibit }, Default::default())
    });
    Ok(page.browser.client.goto(&url).await?)
}

async fn opens_with_verdicts(page: &Page) -> Result {
    let mut size = two_phase_commit::Size::default();
    size.participants = 2;
    let model = two_phase_commit::check(size, Code::default());
    explore(page, model, None).await?;
    page.wait_for_path(2).await?;
    page.browser.see("Safety holds").await?;
    let worst = open_run(page, "Liveness holds within 4,000 ms (worst run)")
        .await?
        .concat();
    worst.assert_contains("at 4,000 ms, coordinator's timer");
    let run = open_run(page, "Liveness violated (expected)")
        .await?
        .concat();
    assert!(run.contains("coordinator stays down"), "{run}");
    Ok(())
}

async fn opens_a_mutant(page: &Page) -> Result {
    let mutant = paxos::mutants::all()
        .into_iter()
        .find(|it| it.name == "gives-up-when-rejected")
        .unwrap();
    let mut listed = paxos::PaxosFamily.mutants().into_iter();
    let summary = listed.find(|it| it.mutant == mutant.name);
    explore(
        page,
        paxos::check(paxos::Size::default(), mutant.code),
        summary,
    )
    .await?;
    page.browser.see("⟳ back at the start of the cycle").await?;
    page.browser.see("the steps below repeat forever").await
}

async fn misses_a_deadline(page: &Page) -> Result {
    let listed = raft::RaftFamily::NEW;
    let mut all = raft::mutants::without_clients()
        .into_iter()
        .zip(listed.mutants());
    let (mutant, summary) = all.find(|it| it.0.name == "slow-heartbeat").unwrap();
    explore(
        page,
        raft::check(raft::Size::default(), mutant.code),
        Some(summary),
    )
    .await?;
    page.browser
        .see("Election fires ⚠ the deadline has passed")
        .await?;
    page.browser.see("Heartbeat at 800 ms").await
}

async fn complete(page: &Page, query: &str) -> Result {
    page.open(query).await?;
    page.browser.see("Not checked yet").await?;
    page.browser.click("Run to completion").await?;
    let has_ended = "/Done|The search ended/.test(document.body.innerText)";
    page.browser.wait_until(has_ended).await
}

/// Clicks the first property whose line has this text, and returns the actions of its run.
async fn open_run(page: &Page, text: &str) -> Result<Vec<String>> {
    let link = format!("//*[@id='verdicts']/li[contains(., \"{text}\")]/a");
    let link = page.browser.wait_for(&link).await?;
    let address = link.attr("href").await?.ok_or("it is a link")?;
    link.click().await?;
    page.wait_for_path(address.matches('/').count()).await?;
    Ok(page.browser.texts(".path-list a").await?.split_off(2))
}

async fn blocks(page: &Page) -> Result {
    complete(page, "?model=two-phase-commit&instance=small").await?;
    let commit = open_run(page, "Sometimes all commit").await?.join("\n");
    assert!(!commit.contains("Abort"), "{commit}");
    complete(page, "?model=two-phase-commit&instance=gone-for-good").await?;
    let run = open_run(page, "Liveness violated (expected)").await?;
    assert!(run.concat().contains("coordinator crashes"), "{run:?}");
    run.last().unwrap().assert_contains("⟳ back at the start");
    page.open(DEAD_END).await?;
    page.browser.see("⟳ the run stays here forever").await
}

async fn partitions(page: &Page) -> Result {
    complete(page, "?model=three-phase-commit&instance=partition").await?;
    let run = open_run(page, "Counterexample found").await?;
    run.concat().assert_contains("the network partitions");
    page.browser.see("partition: participant 1 cut off").await
}

async fn reads_stale(page: &Page) -> Result {
    complete(page, "?model=quorum-registers&instance=own-replica-cut").await?;
    open_run(page, "Always linearizable").await?;
    page.browser.see("violates “Linearizability”").await?;
    page.browser.see("client 1 reads x = 0").await
}

async fn duels(page: &Page) -> Result {
    complete(page, "?model=paxos&instance=duel").await?;
    let run = open_run(page, "Liveness violated (expected)").await?;
    assert_eq!(run.concat().matches("⟳ the cycle starts here").count(), 1);
    assert!(
        run.last().unwrap().contains("⟳ back at the start"),
        "{run:?}"
    );
    page.browser.see("the steps below repeat forever").await
}

async fn progresses(page: &Page) -> Result {
    complete(page, "?model=paxos&instance=actors&--proposers=1").await?;
    page.browser.see("Liveness holds").await?;
    let run = open_run(page, "A is chosen").await?;
    // A proposal, and three messages each for two acceptors.
    assert_eq!(run.len(), 7, "{run:?}");
    run[6].assert_contains("receives Accept(");
    assert_eq!(open_run(page, "A is learned").await?.len(), 9);
    Ok(())
}

async fn elects(page: &Page) -> Result {
    complete(page, "?model=raft&instance=actors&--terms=1&--commands=0").await?;
    page.browser.see("Liveness holds").await?;
    for action in [
        "server 1's timer Election fires",
        "server 2 receives RequestVote(term 1, log ends at 0.0) from server 1",
        "server 1 receives Vote(term 1, yes) from server 2",
    ] {
        page.browser.click(action).await?;
    }
    page.browser.see("term 1: no-op").await?;
    page.browser.texts("#logs tbody tr").await?[0].assert_contains("leader");
    Ok(())
}

async fn is_undecided(page: &Page) -> Result {
    // The search stops once it has decided the property that the mutant violates.
    let listed = raft::RaftFamily::NEW;
    let mut all = raft::mutants::without_clients()
        .into_iter()
        .zip(listed.mutants());
    let (mutant, summary) = all.find(|it| it.0.name == "votes-twice").unwrap();
    let model = raft::check(raft::Size::default(), mutant.code);
    explore(page, model, Some(summary)).await?;
    page.browser.see("Undecided: Always Log Matching").await?;
    page.browser.texts("body").await?[0].assert_lacks("Safety holds");
    Ok(())
}

async fn opens_in_words(page: &Page) -> Result {
    for (name, third) in [
        ("two-phase-commit", "participant 3"),
        // The proposers have the numbers 0 and 1.
        ("paxos", "acceptor 4"),
        ("raft", "server 3"),
    ] {
        page.open(&format!("?model={name}#/steps/0")).await?;
        page.wait_for_path(2).await?;
        let lanes = page.browser.texts(".quorate-name").await?;
        assert!(lanes.iter().any(|lane| lane == third), "{lanes:?}");
        let text = page.browser.texts(".main-flex-right").await?.concat();
        text.assert_contains("messages in flight (");
        text.assert_lacks("ActorModelState");
    }
    Ok(())
}
