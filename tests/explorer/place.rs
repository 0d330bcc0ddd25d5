//! In a window of 1280 by 800, both pages keep the user's place in view.

use quorate_test_support::Text;
use serde_json::json;

use super::browser::{Result, Scheme};
use super::front::{Front, QUORATE, STATERIGHT, wait_for_step};
use super::page::{DUEL, DUEL_STEPS, FIGURE_8};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "after_every_step_the_state_the_step_and_the_first_choice_are_in_view",
        |page| Box::pin(stays_in_view(page)),
    ),
    (
        "a_step_does_not_reset_the_scrolling_of_the_diagram",
        |page| Box::pin(keeps_scrolling(page)),
    ),
    (
        "a_picture_with_many_messages_counts_them_for_each_link",
        |page| Box::pin(counts_messages(page)),
    ),
];

/// Returns the selectors whose first element is cut off by the window or by a scrolling ancestor.
pub const CUT_OFF: &str = "
    const clips = (it) => getComputedStyle(it).overflowY !== 'visible';
    const ancestors = (it) => it.parentElement ? [it.parentElement, ...ancestors(it.parentElement)] : [];
    return selectors.filter((selector) => {
        const element = document.querySelector(selector);
        const box = element.getBoundingClientRect();
        const frames = [{ top: 0, bottom: innerHeight }, ...ancestors(element).filter(clips).map((it) => it.getBoundingClientRect())];
        return box.height === 0 || frames.some((frame) => box.top < frame.top - 1 || box.bottom > frame.bottom + 1);
    })";

/// `state` selects the part of the state that must be in view.
async fn assert_in_view(page: &Page, front: Front, state: &str, step: usize) -> Result {
    wait_for_step(page, step).await?;
    let row = format!(".quorate-beat.here[data-step='{step}']");
    page.browser.middle_of(&row).await?;
    let selectors = json!([state, "#events b", front.step, front.choice, row]);
    let script = format!("const selectors = {selectors}; {CUT_OFF}");
    let cut_off = page.browser.value(&script).await?;
    assert_eq!(cut_off, json!([]), "step {step} on /{}", front.path);
    Ok(())
}

async fn stays_in_view(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1280, 800, Scheme::Light).await?;
    for front in [STATERIGHT, QUORATE] {
        for (run, steps, state) in [(FIGURE_8, 18, "#logs"), (DUEL, DUEL_STEPS, "#panels")] {
            front.show(page, run).await?;
            assert_in_view(page, front, state, steps).await?;
            // A choice at the end of the list scrolls it.
            let last = format!(
                "const last = [...document.querySelectorAll({})].findLast((it) => it.matches('[href], :enabled:not(.disabled *)'));
                 last.scrollIntoView({{ block: 'nearest' }});
                 last.click()",
                json!(front.choice)
            );
            browser.value(&last).await?;
            for step in (1..=steps + 1).rev() {
                assert_in_view(page, front, state, step).await?;
                browser.press(front.back).await?;
            }
        }
    }
    Ok(())
}

/// Holds back every further diagram.
const NO_DIAGRAMS: &str = "
    const plain = window.fetch;
    window.fetch = (address) => (address.startsWith('/api/diagram') ? new Promise(() => {}) : plain(address))";

async fn keeps_scrolling(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1280, 800, Scheme::Light).await?;
    for front in [STATERIGHT, QUORATE] {
        front.show(page, DUEL).await?;
        // Near the end of the diagram, a box that grows would have to scroll.
        for _ in 0..7 {
            browser.press(front.back).await?;
        }
        wait_for_step(page, DUEL_STEPS - 7).await?;
        browser.middle_of(".quorate-beat.here").await?;
        let diagram = format!("document.querySelector('{}')", front.diagram);
        // Puts the previous step's row just below the names of the lanes.
        let scroll = format!(
            "const row = {diagram}.querySelector('[data-step=\"{}\"]');
             {diagram}.scrollTop += row.getBoundingClientRect().top - {diagram}.getBoundingClientRect().top - 60;
             return {diagram}.scrollTop",
            DUEL_STEPS - 8
        );
        let chosen = browser.value(&scroll).await?;
        assert_ne!(chosen, 0);
        browser.press(front.back).await?;
        wait_for_step(page, DUEL_STEPS - 8).await?;
        let top = format!("return {diagram}.scrollTop");
        assert_eq!(browser.value(&top).await?, chosen, "/{}", front.path);

        browser.value(NO_DIAGRAMS).await?;
        browser.click_on(front.choice).await?;
        wait_for_step(page, DUEL_STEPS - 7).await?;
        assert_ne!(browser.value(&top).await?, 0, "/{}", front.path);
    }
    Ok(())
}

async fn counts_messages(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1280, 800, Scheme::Light).await?;
    page.show(FIGURE_8).await?;
    let labels = browser.texts(".message").await?;
    assert!((1..=6).contains(&labels.len()), "{labels:?}");
    let first: usize = labels[0].parse()?;
    (page.text("#cluster .more").await?).assert_contains("Numbers count messages.");
    browser.click_on(".message").await?;
    assert_eq!(browser.count("#menu h3").await?, first);
    Ok(())
}
