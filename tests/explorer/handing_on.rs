//! Results for other people: the ITF export and the graph of states.

use quorate_test_support::Text;
use serde_json::json;

use super::browser::{Result, Scheme};
use super::page::{DUEL, DUEL_STEPS, FIGURE_8};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "the_page_exports_a_lasso_in_the_informal_trace_format",
        |page| Box::pin(exports(page)),
    ),
    (
        "a_small_instance_is_drawn_as_a_graph_whose_states_can_be_opened",
        |page| Box::pin(draws_a_graph(page)),
    ),
    (
        "the_graph_of_a_large_instance_is_labelled_and_can_be_centred_on_the_current_state",
        |page| Box::pin(centres_the_graph(page)),
    ),
];

async fn exports(page: &Page) -> Result {
    page.show(DUEL).await?;
    let download = "return fetch(document.querySelector('#itf').href).then((it) => it.json())";
    let trace = page.browser.value(download).await?;
    assert_eq!(
        trace["states"].as_array().map(Vec::len),
        Some(1 + DUEL_STEPS)
    );
    assert_eq!(trace.get("loop"), None, "the ballots grow in each turn");
    assert_eq!(trace["#meta"]["cycle-start"], "8");
    assert_eq!(
        trace["states"][3]["acceptor_2"]["value"][0],
        "promised b1.0"
    );
    Ok(())
}

async fn draws_a_graph(page: &Page) -> Result {
    let browser = &page.browser;
    let query = "?model=three-phase-commit&instance=failure-free";
    page.show(query).await?;
    browser.click("check all properties").await?;
    browser.see("The search visited every state").await?;
    let states = page.json(&format!("search{query}")).await?["states"].clone();
    browser.click("state graph").await?;
    browser
        .see(&format!("All {states} reachable states."))
        .await?;
    assert_eq!(browser.count("#graph .node").await?, states);
    let current = page.text("#graph [aria-current]").await?;
    current.assert_contains_all(&["coordinator epoch 1", "4 messages in flight"]);
    assert_eq!(browser.axe_violations().await?, json!([]));
    browser.click_on("#graph .node[href='#/steps/0/0']").await?;
    page.wait_for_step(1, 1).await?;
    let moved = "//*[@id='graph']//*[@aria-current][contains(., 'coordinator t1.1 working')]";
    browser.wait_for(moved).await?;
    Ok(())
}

/// The distance of the current state from the centre of the graph's frame, in pixels.
const OFF_CENTRE: &str = "
    const [frame, state] = ['#graph', '#graph [aria-current]'].map((it) => document.querySelector(it).getBoundingClientRect());
    return Math.hypot(frame.left + frame.right - state.left - state.right, frame.top + frame.bottom - state.top - state.bottom) / 2";

async fn centres_the_graph(page: &Page) -> Result {
    let browser = &page.browser;
    for (width, height, scheme) in [(390, 844, Scheme::Dark), (1440, 900, Scheme::Light)] {
        browser.resize(width, height, scheme).await?;
        page.show(FIGURE_8).await?;
        let last_step = page.text("#events b").await?.replace("18. ", "");
        browser.click("state graph").await?;
        browser.see("its nearest successors").await?;
        let current = page.text("#graph .bad[aria-current]").await?;
        assert!(current.contains("server 1 leader, term 4"), "{current}");
        current.assert_contains("violates: Leader Completeness");
        browser.click("current state").await?;
        let distance = browser.value(OFF_CENTRE).await?;
        assert!(distance.as_f64().is_some_and(|it| it < 5.0), "{distance}");
        let labels = browser.texts("#graph .action").await?;
        assert_eq!(labels.len(), browser.count("#graph .edge").await?);
        assert!(labels.contains(&last_step), "{last_step}: {labels:?}");
        assert_eq!(browser.axe_violations().await?, json!([]));
    }
    Ok(())
}
