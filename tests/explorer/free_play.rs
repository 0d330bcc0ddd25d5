//! Free play: the cards that open it, long runs, mutants and limits.

use fantoccini::key::Key;
use quorate_test_support::Text;
use serde_json::json;

use super::browser::{Result, Scheme};
use super::page::is_readable;
use super::{Page, Test, TwoPhaseCommit};

pub const TESTS: &[(&str, Test<TwoPhaseCommit>)] = &[
    ("rafts_card_opens_free_play_with_every_fault", |page| {
        Box::pin(offers_faults(page))
    }),
    (
        "in_free_play_five_servers_commit_commands_and_survive_their_leader",
        |page| Box::pin(makes_progress(page)),
    ),
    ("free_play_pauses_at_a_mutants_violation", |page| {
        Box::pin(shows_a_violation(page))
    }),
    ("free_play_says_when_a_run_reaches_a_limit", |page| {
        Box::pin(reaches_a_limit(page))
    }),
];

impl Page {
    pub async fn play_fast(&self) -> Result {
        self.browser.value("speed.value = '96'").await?;
        self.browser.click("play").await
    }

    /// Plays until some log has so many committed entries.
    async fn play_until_committed(&self, entries: usize) -> Result {
        self.play_fast().await?;
        let rows = "[...document.querySelectorAll('#logs tbody tr')]";
        let committed =
            format!("{rows}.some((it) => it.querySelectorAll('.committed').length >= {entries})");
        self.browser.wait_until(&committed).await?;
        self.browser.click("pause").await
    }
}

async fn offers_faults(page: &Page) -> Result {
    let browser = &page.browser;
    page.show("").await?;
    browser.click("Explorer").await?;
    browser
        .click_on("#model-cards [href*='model=raft']")
        .await?;
    browser.click("server 1's timer Election fires").await?;
    page.wait_for_step(1, 1).await?;
    let faults = page.text("#next .faults").await?;
    faults.assert_contains_all(&["crashes", "loses", "partitions"]);
    assert_eq!(browser.count("#next .disabled").await?, 0);
    assert!(page.text("#limits").await?.contains("255 commands"));
    assert!(page.text("#claims").await?.contains("Election Safety"));
    assert_eq!(page.text("#search").await?, "");
    browser.click("leave free play").await?;
    browser.see("check all properties").await
}

fn term_in(text: &str) -> u64 {
    let (_, number) = text.split_once("term ").expect(text);
    number.trim_end_matches(':').parse().expect(text)
}

async fn makes_progress(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1440, 900, Scheme::Light).await?;
    page.show("?model=raft&--servers=5&play=free").await?;
    page.play_until_committed(6).await?;
    let leader = page.text("#cluster .role2 b").await?;
    let its_term = term_in(&page.text("#cluster .role2 span").await?);
    browser.click(&format!("{leader} crashes")).await?;
    browser.wait_for("//*[@class='process down acted']").await?;
    let entries = browser.count("#logs thead .index").await?;
    page.play_until_committed(entries + 3).await?;
    // Colours repeat, so only the text tells terms apart.
    let committed = browser.texts("#logs .committed b").await?;
    assert!(committed.iter().any(|it| term_in(it) > its_term));
    assert_eq!(page.text("#violated").await?, "");

    // The address holds the whole run, although the page holds only a window of it.
    let (place, logs) = (page.text("#place").await?, page.text("#logs").await?);
    browser.client.refresh().await?;
    page.wait_for_diagram().await?;
    assert_eq!(page.text("#place").await?, place);
    assert_eq!(page.text("#logs").await?, logs);
    assert_eq!(browser.count("#steps li").await?, 21);
    let steps: usize = place.split(' ').nth(1).ok_or("a step")?.parse()?;
    let row = "return document.querySelector('#diagram .here').dataset.step";
    assert_eq!(browser.value(row).await?, steps.to_string());
    browser.click("earlier steps").await?;
    page.wait_for_step(steps - 21, steps).await?;
    browser.press(Key::Home).await?;
    page.wait_for_step(0, steps).await?;
    browser.press(Key::End).await?;
    page.wait_for_step(steps, steps).await?;
    browser.resize(390, 844, Scheme::Dark).await?;
    assert_eq!(browser.axe_violations().await?, json!([]));
    let fits = "return document.documentElement.scrollWidth <= innerWidth";
    assert_eq!(browser.value(fits).await?, true);
    Ok(())
}

async fn shows_a_violation(page: &Page) -> Result {
    page.show("?model=raft&mutant=vote-not-forced&play=free")
        .await?;
    page.play_fast().await?;
    page.browser.see("A property is violated.").await?;
    assert!(page.text("#violated").await?.starts_with("violated"));
    page.browser.press(Key::Left).await?;
    assert_eq!(page.text("#violated").await?, "");

    page.show("?model=raft&mutant=never-adopts-term&play=free")
        .await?;
    page.browser.see("Free play does not evaluate").await
}

async fn reaches_a_limit(page: &Page) -> Result {
    page.show("?model=ledger&play=free").await?;
    is_readable(page, "the start of free play").await?;
    assert_eq!(page.text("#limit").await?, "");
    page.play_fast().await?;
    page.browser.see("Play has no step left").await?;
    assert!(page.text("#limit").await?.contains("no new operation"));
    page.browser.click("Start a new run.").await?;
    page.wait_for_step(0, 0).await
}
