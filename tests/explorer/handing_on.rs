//! Results for other people: the static report, the ITF export and the graph of states.

use std::process::ExitCode;

use fantoccini::key::Key;
use quorate_checker::cli::CommandLine;
use quorate_models::catalogue::MODELS;
use quorate_test_support::Text;
use serde_json::json;
use url::Url;

use super::browser::{Result, Scheme};
use super::page::{DUEL, FIGURE_8};
use super::{Page, Test, TwoPhaseCommit};

pub const TESTS: &[(&str, Test<TwoPhaseCommit>)] = &[
    (
        "a_report_shows_verdicts_counterexamples_and_tours_without_a_server",
        |page| Box::pin(reports(page)),
    ),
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

async fn reports(page: &Page) -> Result {
    let (browser, directory) = (&page.browser, tempfile::tempdir()?);
    let line = CommandLine {
        name: "models",
        about: "",
        version: "",
        models: MODELS,
        commands: &[],
    };
    let path = directory.path().join("a report");
    let path_text = path.to_str().ok_or("UTF-8")?;
    let arguments = [
        "models",
        "report",
        path_text,
        "2pc",
        "--instance",
        "gone-for-good",
    ];
    let status = quorate_models::command_line::run(&line, arguments.map(Into::into));
    assert_eq!(status, ExitCode::SUCCESS);
    let index = Url::from_file_path(path.join("index.html")).map_err(|()| "absolute")?;
    browser.resize(390, 844, Scheme::Dark).await?;
    browser.client.goto(index.as_str()).await?;
    for (text, link) in [
        ("Passed: every search was exhaustive", "Two-phase commit"),
        ("Instances", "gone-for-good"),
        ("Bounds: ", "step through"),
    ] {
        browser.see(text).await?;
        assert_eq!(browser.axe_violations().await?, json!([]), "{text}");
        browser.click(link).await?;
    }
    page.wait_for_diagram().await?;
    assert!(
        page.text("#violated")
            .await?
            .starts_with("violated (expected): ")
    );
    assert_eq!(browser.count(".process.down").await?, 1);
    let offered = "return [...document.querySelectorAll('#mode, #faults, #speed, #show-graph')]
        .filter((it) => it.checkVisibility()).map((it) => it.id)";
    assert_eq!(browser.value(offered).await?, json!(["speed"]));
    let to_the_dead = ".message[title$='to coordinator']";
    assert!(browser.count(&format!("{to_the_dead}.idle")).await? > 0);
    assert_eq!(
        browser.count(&format!("{to_the_dead}:not(.idle)")).await?,
        0
    );
    assert_eq!(browser.axe_violations().await?, json!([]));
    browser.press(Key::Home).await?;
    assert_eq!(page.text("#violated").await?, "");
    assert_eq!(browser.count(".process.down").await?, 0);

    browser.resize(1440, 900, Scheme::Light).await?;
    browser.client.goto(index.as_str()).await?;
    let tour = MODELS
        .iter()
        .flat_map(|model| model.tours())
        .find(|tour| tour.name == "blocking");
    let tour = tour.ok_or("the tour exists")?;
    browser.click(tour.title).await?;
    for (_, text) in tour.runs.iter().flat_map(|run| &run.texts) {
        let shown = format!(
            "document.querySelector('#tour-text')?.textContent === {}",
            json!(text)
        );
        browser.wait_until(&shown).await?;
        browser.click("next").await?;
    }
    Ok(())
}

async fn exports(page: &Page) -> Result {
    page.show(DUEL).await?;
    let download = "return fetch(document.querySelector('#itf').href).then((it) => it.json())";
    let trace = page.browser.value(download).await?;
    assert_eq!(trace["states"].as_array().map(Vec::len), Some(1 + 18));
    assert_eq!(trace.get("loop"), None, "the ballots grow in each turn");
    assert_eq!(trace["#meta"]["cycle-start"], "4");
    assert_eq!(trace["states"][3]["acceptor_2"]["promised"], "b1.0");
    Ok(())
}

async fn draws_a_graph(page: &Page) -> Result {
    let browser = &page.browser;
    let query = "?model=raft&instance=election&--servers=2&--terms=1";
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
    assert_eq!(current.matches("follower, term 0").count(), 2, "{current}");
    assert_eq!(browser.axe_violations().await?, json!([]));
    browser.click_on("#graph .node[href='#/steps/0/0']").await?;
    page.wait_for_step(1, 1).await?;
    let moved = "//*[@id='graph']//*[@aria-current][contains(., 'server 1 candidate, term 1')]";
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
        assert!(current.contains("server 3 leader, term 4"), "{current}");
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
