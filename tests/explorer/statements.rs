//! The pages say nothing false about a run, a mutant or a workload.

use quorate_test_support::{Running, Text, command_of};
use serde_json::json;

use super::browser::Result;
use super::front::{QUORATE, STATERIGHT, wait_for_step};
use super::{Page, Test};

/// If this variable is set, the test program behaves as `cargo plain`.
pub const AS_CARGO_PLAIN: &str = "QUORATE_TEST_AS_CARGO_PLAIN";

pub const TESTS: &[(&str, Test)] = &[
    (
        "an_explanation_appears_only_at_its_step_and_the_opened_property_is_the_headline",
        |page| Box::pin(explains_one_step(page)),
    ),
    (
        "a_mutant_whose_bug_does_not_show_says_so_and_opens_no_run",
        |page| Box::pin(misses_a_bug(page)),
    ),
    (
        "the_mutant_that_skips_the_joint_membership_is_not_said_to_store_it",
        |page| Box::pin(skips_the_joint_membership(page)),
    ),
    (
        "cargo_plain_ticks_no_state_and_searches_when_it_says_so",
        |page| Box::pin(plain_has_no_ticks(page)),
    ),
    (
        "a_stale_read_is_drawn_below_the_end_of_the_write_that_it_misses",
        |page| Box::pin(draws_operations(page)),
    ),
    ("a_workload_is_written_in_words", |page| {
        Box::pin(writes_workloads(page))
    }),
    (
        "the_link_in_the_error_for_an_unknown_mutant_opens_the_model",
        |page| Box::pin(leaves_an_error(page)),
    ),
];

async fn explains_one_step(page: &Page) -> Result {
    let browser = &page.browser;
    let query = "?model=primary-backup&--clients=0:wx";
    STATERIGHT.show(page, query).await?;
    STATERIGHT.search(page).await?;
    browser.click("convergent").await?;
    let headline = "“Replicas eventually converge” holds";
    browser.see(headline).await?;
    let link = format!("{query}#{}", page.fragment().await?);
    let steps = link.matches('/').count() - 2;
    for front in [STATERIGHT, QUORATE] {
        front.show(page, &link).await?;
        let mut explained = Vec::new();
        for step in (0..=steps).rev() {
            wait_for_step(page, step).await?;
            browser.see(headline).await?;
            let explanation = page.text("#explanation").await?;
            if !explanation.is_empty() {
                explanation.assert_starts_with(&format!("Step {step}:"));
                explained.push(step);
            }
            browser.press(front.back).await?;
        }
        assert!(
            !explained.is_empty() && !explained.contains(&steps),
            "{explained:?}"
        );
    }
    Ok(())
}

async fn misses_a_bug(page: &Page) -> Result {
    let browser = &page.browser;
    for front in [STATERIGHT, QUORATE] {
        let explorer = front.open(page, "paxos --mutant no-back-off", "").await?;
        browser
            .see("UNDECIDED: the planted bug has not shown.")
            .await?;
        browser.see("Planted bug: a rejected proposer").await?;
        let qualifications = page.text("#qualifications").await?;
        qualifications.assert_contains_all(&["Not checked:", "assertions on each step"]);
        let fragment = page.fragment().await?;
        assert!(["", "/steps/0"].contains(&&*fragment), "{fragment}");
        explorer.close(page).await?;
    }
    Ok(())
}

async fn skips_the_joint_membership(page: &Page) -> Result {
    page.show("?model=raft&tour=joint").await?;
    page.browser.click("next").await?;
    page.browser.see("has switched to the new voters").await?;
    page.text("#explanation")
        .await?
        .assert_lacks("joint membership");
    Ok(())
}

async fn plain_has_no_ticks(page: &Page) -> Result {
    let browser = &page.browser;
    let arguments = ["2pc", "explore", "127.0.0.1:0", "--bug"];
    let mut command = command_of(std::env::current_exe()?, arguments);
    command.env(AS_CARGO_PLAIN, "1");
    let mut server = Running::watch_stdout(command);
    let line = server.line();
    let (url, _) = line.split_once(' ').ok_or("the address comes first")?;
    // The address is printed before Stateright listens on it.
    let host = url.trim_start_matches("http://");
    quorate_test_support::eventually(|| std::net::TcpStream::connect(host).is_ok());
    browser.client.goto(url).await?;
    browser
        .click_on("[data-bind*=showPerStateProperties]")
        .await?;
    browser
        .wait_for("//a[contains(., 'Init 0')]")
        .await?
        .click()
        .await?;
    browser
        .wait_until("!document.body.innerText.includes('Per-state?')")
        .await?;
    assert_eq!(browser.texts(".path-list a").await?, ["Pre-init", "Init 0"]);
    browser.see("Counterexample found").await
}

async fn draws_operations(page: &Page) -> Result {
    page.show("?model=quorum-registers&instance=own-replica-cut#/steps/0/0/0")
        .await?;
    page.browser.see("done: client 1 reads x = 0").await?;
    let is_in_order = "
        const [write, read] = [...document.querySelectorAll('#diagram > svg .quorate-operation')].map((it) => it.getBBox());
        return write.y + write.height < read.y";
    assert_eq!(page.browser.value(is_in_order).await?, json!(true));
    Ok(())
}

async fn writes_workloads(page: &Page) -> Result {
    for front in [STATERIGHT, QUORATE] {
        front.show(page, "?model=primary-backup").await?;
        let choice = page.text(front.choice).await?;
        choice.assert_contains("client 0 at process 0 writes x = 1");
        choice.assert_lacks("0:wx");
    }
    page.show("?model=primary-backup&--clients=0:wx&--clients=0:rx")
        .await?;
    assert_eq!(page.browser.texts(".message").await?, ["Workload"; 2]);
    Ok(())
}

async fn leaves_an_error(page: &Page) -> Result {
    for front in [STATERIGHT, QUORATE] {
        let explorer = front.open(page, "paxos", "?mutant=nope#/steps/0").await?;
        page.browser.see("unknown mutant of paxos: 'nope'").await?;
        page.browser.click_on("#error a").await?;
        wait_for_step(page, 0).await?;
        explorer.close(page).await?;
    }
    Ok(())
}
