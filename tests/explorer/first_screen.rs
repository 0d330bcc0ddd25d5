//! The first screen says where to begin, and a search does not disturb its reader.

use quorate_test_support::Text;
use serde_json::json;

use super::browser::{Result, Scheme};
use super::front::{QUORATE, STATERIGHT};
use super::input::ENDLESS_SEARCH;
use super::place::CUT_OFF;
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "the_first_screen_of_paxos_has_the_choices_and_each_property_on_one_line",
        |page| Box::pin(shows_everything(page)),
    ),
    (
        "both_pages_fold_the_assertions_and_explain_stabilisation",
        |page| Box::pin(folds_assertions(page)),
    ),
    ("choices_that_change_nothing_are_folded", |page| {
        Box::pin(folds_choices(page))
    }),
    (
        "a_running_search_keeps_the_sections_the_focus_and_the_selection",
        |page| Box::pin(keeps_the_readers_place(page)),
    ),
];

async fn shows_everything(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1280, 800, Scheme::Light).await?;
    let explorer = STATERIGHT.open(page, "paxos", "").await?;
    browser.see("Done").await?;
    let selectors = json!([
        "#invitation",
        "#choices a",
        "#verdicts > :first-child",
        "#verdicts > :last-child",
        "#status"
    ]);
    let cut_off = format!("const selectors = {selectors}; {CUT_OFF}");
    assert_eq!(browser.value(&cut_off).await?, json!([]));
    let are_lines = "return [...document.querySelectorAll('#verdicts > li')]
        .every((it) => it.offsetHeight < 25 && it.scrollWidth <= it.clientWidth)";
    assert_eq!(browser.value(are_lines).await?, true);
    let decoration =
        "return getComputedStyle(document.querySelector('#choices a')).textDecorationLine";
    assert_eq!(browser.value(decoration).await?, "underline");
    let guide = "return fetch(document.querySelector('#guide').href).then((it) => it.text())";
    let guide = browser.value(guide).await?;
    guide
        .as_str()
        .ok_or("a text")?
        .assert_starts_with("# Paxos");
    explorer.close(page).await
}

async fn folds_assertions(page: &Page) -> Result {
    let browser = &page.browser;
    for front in [STATERIGHT, QUORATE] {
        let explorer = front.open(page, "2pc --participants 1", "").await?;
        front.search(page).await?;
        let folded = page.text(".assertions").await?;
        assert!(
            folded.starts_with('✓') && folded.ends_with(" assertions on each step"),
            "{folded}"
        );
        browser
            .value("document.querySelector('.assertions summary').click()")
            .await?;
        assert!(page.text(".assertions").await?.lines().count() > 10);
        browser
            .see("When the system stabilises, the faults end")
            .await?;
        explorer.close(page).await?;
    }
    Ok(())
}

async fn folds_choices(page: &Page) -> Result {
    STATERIGHT
        .show(page, "?model=paxos&instance=actors#/steps/0/0")
        .await?;
    let choices = page.text("#choices").await?;
    choices.assert_contains("choices that change nothing (");
    choices.assert_lacks("changes nothing");
    Ok(())
}

/// Opens and closes the assumptions, focuses them, selects the first property, and counts updates.
const READ: &str = "
    const summary = document.querySelector('#qualifications summary');
    summary.click();
    summary.click();
    summary.focus();
    const property = document.querySelector('#verdicts > li, #claims > li');
    getSelection().selectAllChildren(property);
    window.selected = getSelection().toString();
    window.updates = 0;
    const plain = window.fetch;
    window.fetch = (...all) => (window.updates++, plain(...all))";

async fn keeps_the_readers_place(page: &Page) -> Result {
    let browser = &page.browser;
    for front in [STATERIGHT, QUORATE] {
        front
            .show(page, "?model=two-phase-commit&instance=small")
            .await?;
        browser.value(ENDLESS_SEARCH).await?;
        browser.click(front.check).await?;
        browser.see("Assumptions").await?;
        browser.value(READ).await?;
        browser.wait_until("window.updates > 2").await?;
        let state = "return [document.querySelector('#qualifications details').open,
            document.activeElement.textContent, selected !== '' && selected === getSelection().toString()]";
        assert_eq!(
            browser.value(state).await?,
            json!([false, "Assumptions", true])
        );
    }
    Ok(())
}
