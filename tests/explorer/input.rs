//! Neither page loses a click or a key.

use super::browser::Result;
use super::front::{QUORATE, STATERIGHT, wait_for_step};
use super::page::FIGURE_8;
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "a_click_on_a_property_counts_while_the_search_reports_progress",
        |page| Box::pin(clicks_during_a_search(page)),
    ),
    ("a_quick_second_click_takes_a_second_step", |page| {
        Box::pin(clicks_twice(page))
    }),
    (
        "the_space_bar_plays_after_a_click_on_another_button",
        |page| Box::pin(plays_after_a_click(page)),
    ),
    ("the_arrow_keys_work_after_a_click_on_a_control", |page| {
        Box::pin(presses_after_a_click(page))
    }),
];

/// Makes the search seem to run forever. Sets `isUpdated` once the page has had a response while the
/// button of the mouse is down.
pub const ENDLESS_SEARCH: &str = r"
    const plain = window.fetch;
    addEventListener('pointerdown', () => (window.isPressed = true));
    window.fetch = async (address, options) => {
        if (!/^\/(api\/search|\.status)/.test(address)) return plain(address, options);
        const body = await (await plain(address, options)).json();
        body.is_running = true;
        Object.assign(body.search ?? body, { running: true, seconds: performance.now() % 9 });
        // The timer's task follows whatever the page does with the response.
        if (window.isPressed) setTimeout(() => (window.isUpdated = true));
        return { ok: true, status: 200, json: async () => body };
    }";

async fn clicks_during_a_search(page: &Page) -> Result {
    let browser = &page.browser;
    for (front, property) in [
        (STATERIGHT, "#verdicts a"),
        (QUORATE, "#claims .prominent button"),
    ] {
        front
            .show(page, "?model=three-phase-commit&instance=partition")
            .await?;
        browser.value(ENDLESS_SEARCH).await?;
        browser.click(front.check).await?;
        // The assumptions arrive with the last verdicts, after which the list no longer moves.
        browser.see("Assumptions").await?;
        let middle = browser.middle_of(property).await?;
        browser.mouse("mousePressed", &middle, 1).await?;
        browser.wait_until("window.isUpdated").await?;
        browser.mouse("mouseReleased", &middle, 1).await?;
        let has_opened = "/^#.steps.0.\\d/.test(location.hash)";
        browser.wait_until(has_opened).await?;
    }
    Ok(())
}

async fn clicks_twice(page: &Page) -> Result {
    for front in [STATERIGHT, QUORATE] {
        front
            .show(page, "?model=two-phase-commit&instance=small")
            .await?;
        for count in [1, 2] {
            let middle = page.browser.middle_of(front.choice).await?;
            page.browser.mouse("mousePressed", &middle, count).await?;
            page.browser.mouse("mouseReleased", &middle, count).await?;
            wait_for_step(page, count).await?;
        }
    }
    Ok(())
}

async fn presses_after_a_click(page: &Page) -> Result {
    let browser = &page.browser;
    for front in [STATERIGHT, QUORATE] {
        front.show(page, FIGURE_8).await?;
        for (control, step) in [(front.step, 17), ("input[type=checkbox]", 16)] {
            browser.click_on(control).await?;
            browser.press(front.back).await?;
            wait_for_step(page, step).await?;
        }
    }
    // A choice in a list leaves the focus there. The key must not choose another mutant.
    browser
        .value("document.querySelector('#subject').focus()")
        .await?;
    browser.press(QUORATE.back).await?;
    wait_for_step(page, 15).await
}

async fn plays_after_a_click(page: &Page) -> Result {
    QUORATE.show(page, FIGURE_8).await?;
    page.browser.click_on("#back").await?;
    wait_for_step(page, 17).await?;
    page.browser.press_character(' ').await?;
    wait_for_step(page, 18).await
}
