//! A property's card agrees with itself, whatever the run and the search have found.

use fantoccini::key::Key;
use serde_json::json;

use super::browser::Result;
use super::page::{BLOCKED, FIGURE_8};
use super::{Page, Test, TwoPhaseCommit};

pub const TESTS: &[(&str, Test<TwoPhaseCommit>)] = &[
    (
        "a_property_that_the_run_decides_is_undecided_at_none_of_its_steps",
        |page| Box::pin(is_decided_by_the_run(page)),
    ),
    (
        "a_card_says_where_a_property_is_violated_if_it_holds_in_this_state",
        |page| Box::pin(locates_a_violation(page)),
    ),
    (
        "a_mutant_is_not_said_to_miss_a_state_that_its_run_reaches",
        |page| Box::pin(reaches_despite_a_mutant(page)),
    ),
    (
        "a_violated_property_is_not_said_to_hold_if_the_search_missed_the_run",
        |page| Box::pin(overrules_the_search(page)),
    ),
    ("a_card_in_free_play_has_no_verdict", |page| {
        Box::pin(has_no_verdict_in_free_play(page))
    }),
];

const INVARIANT: &str = "Leader Completeness";
const STEP_PROPERTY: &str = "A commit index advances";
const REACHABILITY: &str = "A participant is in doubt";
const LIVENESS: &str = "despite a permanent crash";

/// The text of the card with this title, including its closed details.
async fn card(page: &Page, title: &str) -> Result<String> {
    let script = format!(
        "return [...document.querySelectorAll('#claims > li')]
            .map((it) => it.textContent).find((text) => text.includes({}))",
        json!(title)
    );
    Ok(serde_json::from_value(page.browser.value(&script).await?)?)
}

async fn is_decided_by_the_run(page: &Page) -> Result {
    let longer = format!("{FIGURE_8}/0");
    for (run, steps, titles) in [
        (longer.as_str(), 19, [INVARIANT, STEP_PROPERTY]),
        (BLOCKED, 8, [REACHABILITY, LIVENESS]),
    ] {
        page.show(run).await?;
        for step in (0..=steps).rev() {
            page.wait_for_step(step, steps).await?;
            for title in titles {
                let text = card(page, title).await?;
                assert!(text.contains("his run "), "step {step}: {text}");
                for doubt in ["undecided", "should violate", "search for a counterexample"] {
                    assert!(!text.contains(doubt), "step {step}: {text}");
                }
            }
            page.browser.press(Key::Left).await?;
        }
    }
    Ok(())
}

async fn locates_a_violation(page: &Page) -> Result {
    page.show(&format!("{FIGURE_8}/0")).await?;
    let text = card(page, STEP_PROPERTY).await?;
    assert!(text.contains("violated earlier in this run: "), "{text}");
    page.browser.press(Key::Home).await?;
    let text = card(page, INVARIANT).await?;
    assert!(text.contains("violated later in this run: "), "{text}");
    page.browser.click("go to step 18").await?;
    page.wait_for_step(18, 19).await?;

    let mutant = "?model=raft&mutant=any-log-will-do";
    page.show(mutant).await?;
    page.browser.see("Search verdict: violated").await?;
    page.show(&format!("{mutant}#/steps/0")).await?;
    let text = card(page, INVARIANT).await?;
    assert!(text.contains("violated in another run: "), "{text}");
    Ok(())
}

async fn reaches_despite_a_mutant(page: &Page) -> Result {
    // A single server is elected without adopting a term.
    page.show("?model=raft&mutant=never-adopts-term&--servers=1#/steps/0/0")
        .await?;
    let text = card(page, "A leader is elected").await?;
    assert!(text.contains("This run is an example."), "{text}");
    assert!(!text.contains("should violate"), "{text}");
    Ok(())
}

/// Makes the next search report that every property holds, as if the run left the model's boundary.
const MISS_THE_RUN: &str = "
    const [plain, properties] = [fetch, document.querySelectorAll('#claims > li').length];
    const verdicts = Array(properties).fill({ holds: true, vacuous: false, states: 1 });
    const search = { running: false, claim: null, states: 1, depth: 1, seconds: 0, exhausted: true, stopped: null, verdicts,
        reasons: Array(properties).fill([]) };
    window.fetch = async (url, options) => (url.startsWith('/api/search') ? Response.json(search) : plain(url, options))";

async fn overrules_the_search(page: &Page) -> Result {
    page.show(FIGURE_8).await?;
    page.browser.value(MISS_THE_RUN).await?;
    page.browser.click("check all properties").await?;
    page.browser.see("The search visited every state").await?;
    let text = card(page, INVARIANT).await?;
    assert!(text.contains("did not cover this run"), "{text}");
    assert!(!text.contains("holds"), "{text}");
    let finding = page.text("#finding").await?;
    assert!(!finding.contains("holds"), "{finding}");
    Ok(())
}

async fn has_no_verdict_in_free_play(page: &Page) -> Result {
    page.show("?model=raft&mutant=vote-not-forced&play=free")
        .await?;
    page.play_fast().await?;
    page.browser.see("A property is violated.").await?;
    let text = page.text("#claims > li").await?;
    assert!(text.contains("violated: "), "{text}");
    assert!(!text.contains("verdict"), "{text}");
    Ok(())
}
