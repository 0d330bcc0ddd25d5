//! Stateright's page, as the catalogue serves it.

use quorate_checker::Settings;
use quorate_models::catalogue;
use quorate_test_support::Text;

use super::browser::Result;
use super::page::{DUEL, DUEL_STEPS};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    ("the_page_lists_the_properties", |page| {
        Box::pin(lists_properties(page))
    }),
    ("a_click_takes_a_step_and_draws_it", |page| {
        Box::pin(a_click_takes_a_step(page))
    }),
    ("only_what_changes_something_is_offered", |page| {
        Box::pin(nothing_is_ignored(page))
    }),
    ("a_runs_address_opens_it_with_its_crash", |page| {
        Box::pin(opens_a_run(page))
    }),
    ("every_kind_of_event_is_drawn", |page| {
        Box::pin(draws_every_event(page))
    }),
    ("running_to_completion_finishes", |page| {
        Box::pin(runs_to_completion(page))
    }),
    (
        "a_mutants_counterexample_opens_under_the_address_that_its_report_prints",
        |page| Box::pin(opens_a_counterexample(page)),
    ),
    ("a_lasso_opens_as_a_path_of_its_stem_and_one_turn", |page| {
        Box::pin(opens_a_lasso(page))
    }),
];

/// Two-phase commit on disks whose syncs take time.
const BUFFERED: &str = "?model=two-phase-commit&instance=small&--lost-writes=all";

impl Page {
    /// Opens Stateright's page, at this query and fragment.
    pub async fn open(&self, rest: &str) -> Result {
        let address = format!("http://{}/stateright/{rest}", self.address);
        Ok(self.browser.client.goto(&address).await?)
    }

    /// Opens the run that takes these actions, and waits until all of it is there.
    async fn open_run(&self, query: &str, actions: &[&str]) -> Result {
        self.open(query).await?;
        let mut run = "0".to_owned();
        for (step, action) in actions.iter().enumerate() {
            let shown = self.json(&format!("run/{run}{query}")).await?;
            let offered = shown["states"][step]["next"].as_array().ok_or("a list")?;
            let next = offered.iter().find(|next| next["words"] == *action);
            let number = next.and_then(|next| next["number"].as_u64());
            let number = number.ok_or_else(|| format!("it can happen that {action}"))?;
            run = format!("{run}/{number}");
        }
        self.browser.client.goto("about:blank").await?;
        self.open(&format!("{query}#/steps/{run}")).await?;
        self.wait_for_path(actions.len() + 2).await
    }

    /// Waits until the path has so many entries, the one before the initial state included, and its
    /// last state's diagram is there.
    pub async fn wait_for_path(&self, entries: usize) -> Result {
        let path = format!(
            "//body[count(//*[contains(@class, 'path-list')]//a)={entries}]\
             //*[name()='svg'][count(.//*[@class='quorate-step'])={}]",
            entries - 1
        );
        self.browser.wait_for(&path).await?;
        Ok(())
    }

    /// How many of these the diagram has, without its legend.
    async fn drawn(&self, what: &str) -> Result<usize> {
        let selector = format!(".quorate-steps .quorate-{what}");
        self.browser.count(&selector).await
    }
}

async fn lists_properties(page: &Page) -> Result {
    let browser = &page.browser;
    page.open("").await?;
    browser.see("Always agreement").await?;
    assert_eq!(browser.client.title().await?, "Stateright Explorer");
    browser
        .value("document.querySelector('.assertions summary').click()")
        .await?;
    let text = browser.texts("body").await?.concat();
    let subject = page.json("subject").await?;
    for property in subject["claims"].as_array().ok_or("a list")? {
        text.assert_contains(property["name"].as_str().ok_or("a name")?);
    }
    Ok(())
}

async fn a_click_takes_a_step(page: &Page) -> Result {
    let browser = &page.browser;
    page.open("").await?;
    browser.click("Init 0").await?;
    page.wait_for_path(2).await?;
    assert_eq!(page.drawn("message").await?, 0);
    let action = "coordinator receives Begin from client";
    browser.click(action).await?;
    page.wait_for_path(3).await?;
    assert_eq!(page.fragment().await?, "/steps/0/0");
    assert_eq!(
        browser.texts(".hscroll > svg .quorate-name").await?,
        ["coordinator", "participant 1", "participant 2", "client"]
    );
    assert_eq!(page.drawn("message").await?, 1);
    Ok(())
}

async fn nothing_is_ignored(page: &Page) -> Result {
    let browser = &page.browser;
    page.open(&format!("{BUFFERED}#/steps/0/0")).await?;
    page.wait_for_path(3).await?;
    assert!(browser.count("a[href^='#/steps/0/0/']").await? > 0);
    assert_eq!(browser.count("a.is-ignored").await?, 0);
    Ok(())
}

async fn opens_a_run(page: &Page) -> Result {
    let actions = [
        "coordinator receives Begin from client",
        "coordinator crashes",
        "participant 1 receives Work(t1.1) from client",
        "coordinator recovers",
    ];
    page.open_run("", &actions).await?;
    assert_eq!(page.drawn("crash").await?, 1);
    assert_eq!(page.drawn("recovery").await?, 1);
    assert_eq!(page.drawn("step").await?, actions.len() + 1);
    Ok(())
}

async fn draws_every_event(page: &Page) -> Result {
    let actions = [
        "coordinator's sync completes",
        "coordinator receives Begin from client",
        "participant 1 receives Work(t1.1) from client",
        "participant 2 receives Work(t1.1) from client",
        "coordinator receives Commit(t1.1 at {1, 2}) from client",
        "the network loses Prepare(t1.1) from coordinator to participant 2",
        "participant 1 receives Prepare(t1.1) from coordinator",
        "participant 1's sync completes",
        "participant 1 crashes",
        "coordinator's timer Deadline(t1.1) fires",
        "participant 1 recovers",
        "the system stabilises",
    ];
    page.open_run(BUFFERED, &actions).await?;
    for event in [
        "message",
        "in-flight",
        "drop",
        "crash",
        "recovery",
        "durable",
        "timeout",
        "stabilisation",
    ] {
        assert!(page.drawn(event).await? > 0, "a {event} is drawn");
    }
    Ok(())
}

async fn runs_to_completion(page: &Page) -> Result {
    let browser = &page.browser;
    page.open("").await?;
    browser.click("Run to completion").await?;
    browser.see("Done").await?;
    browser.see("Safety holds").await?;
    Ok(())
}

async fn opens_a_counterexample(page: &Page) -> Result {
    let name = "presumes-nothing";
    let entry = catalogue::model("two-phase-commit")?;
    let mutant = entry.mutants().into_iter().find(|it| it.mutant == name);
    let mutant = mutant.ok_or("the mutant exists")?;
    let report = entry.check_mutant_in(&mutant, "--participants 1", &Settings::default())?;
    let address = report.address.expect("the mutant is found");
    let (_, run) = address.split_once('#').expect("it has the run");
    page.open(&format!(
        "?model=two-phase-commit&mutant={name}&--participants=1#{run}"
    ))
    .await?;
    let steps = report.steps.expect("the mutant is found");
    page.wait_for_path(steps + 2).await?;
    page.browser
        .see("This run violates “nobody stays in doubt”")
        .await?;
    page.browser.click("Run to completion").await?;
    page.browser
        .see("Liveness violated: nobody stays in doubt")
        .await?;
    Ok(())
}

async fn opens_a_lasso(page: &Page) -> Result {
    page.open(DUEL).await?;
    page.wait_for_path(DUEL_STEPS + 2).await?;
    assert_eq!(page.drawn("step").await?, DUEL_STEPS + 1);
    Ok(())
}
