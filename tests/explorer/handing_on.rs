//! Results for other people: the static report, the ITF export and the graph of states.

use std::process::ExitCode;

use fantoccini::key::Key;
use quorate_checker::cli::CommandLine;
use quorate_models::catalogue::MODELS;
use serde_json::json;
use url::Url;

use super::browser::{Result, Scheme};
use super::page::DUEL;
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
    assert_eq!(line.run(arguments.map(Into::into)), ExitCode::SUCCESS);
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
    assert_eq!(browser.texts("#graph [aria-current] text").await?, ["0"]);
    assert_eq!(browser.axe_violations().await?, json!([]));
    browser.click_on("#graph .node:nth-of-type(2)").await?;
    page.wait_for_step(1, 1).await?;
    browser.click("state graph").await?;
    browser
        .wait_for("//*[@aria-current='true']/*[name()='text'][.='1']")
        .await?;

    page.show("?model=two-phase-commit&instance=small").await?;
    browser.click("state graph").await?;
    browser
        .see("The first 120 states of a larger instance")
        .await
}
