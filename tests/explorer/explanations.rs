//! Both pages explain a run as `check` does, and describe a state in the model's own terms.

use std::collections::BTreeSet;

use quorate_checker::Settings;
use quorate_checker::entry::{Entry, no_flags};
use quorate_models::catalogue::{self, MODELS};
use quorate_test_support::Text;
use serde_json::json;

use super::browser::Result;
use super::front::{QUORATE, STATERIGHT, wait_for_step};
use super::page::{FIGURE_8, query_of};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "the_explanation_belongs_to_the_property_that_the_user_has_clicked",
        |page| Box::pin(follows_the_click(page)),
    ),
    (
        "a_link_to_an_infinite_run_explains_its_violation_of_liveness",
        |page| Box::pin(prefers_liveness(page)),
    ),
    (
        "a_mutant_of_each_model_is_explained_as_check_explains_it",
        |page| Box::pin(explains_mutants(page)),
    ),
    (
        "a_link_to_a_missed_deadline_has_the_time_and_the_deadline",
        |page| Box::pin(explains_a_deadline(page)),
    ),
    (
        "a_property_of_steps_shows_the_state_before_and_after",
        |page| Box::pin(explains_a_step(page)),
    ),
    (
        "the_blocking_of_two_phase_commit_names_the_participant",
        |page| Box::pin(explains_blocking(page)),
    ),
    ("a_message_for_a_process_that_is_down_says_so", |page| {
        Box::pin(names_the_crash(page))
    }),
    ("a_witness_that_a_search_has_found_has_a_tick", |page| {
        Box::pin(ticks_a_witness(page))
    }),
    (
        "a_link_that_is_broken_one_way_shows_its_direction",
        |page| Box::pin(shows_a_direction(page)),
    ),
    ("no_card_shows_the_types_that_wrap_a_protocol", |page| {
        Box::pin(hides_wrappers(page))
    }),
];

/// Tests that take minutes.
pub const LARGE: &[(&str, Test)] = &[(
    "every_known_limit_is_explained_as_check_explains_it",
    |page| Box::pin(explains_limits(page)),
)];

/// Several properties share each counterexample of this instance.
const STALE_READ: &str = "?model=quorum-registers&instance=own-replica-cut";

/// A violation as `check` reports it.
struct Reported {
    name: &'static str,
    title: &'static str,
    /// The numbers of the run, with its cycle.
    run: String,
    lines: Vec<String>,
}

fn run_of(address: &str) -> Result<String> {
    let (_, run) = address.split_once("#/steps/").ok_or("it has a run")?;
    Ok(run.to_owned())
}

/// The expected violations of an instance that have a counterexample.
fn limits(entry: &dyn Entry, instance: &str, names: &[&'static str]) -> Result<Vec<Reported>> {
    let settings = Settings {
        properties: Some(names),
        ..Settings::default()
    };
    let report = entry.check(instance, &no_flags(entry), &settings)?;
    let mut all = Vec::new();
    for property in report.properties {
        if property.expected || property.counterexample.is_none() {
            continue;
        }
        let why = entry.presentation().reason(entry.name(), property.name);
        all.push(Reported {
            name: property.name,
            title: property.title,
            run: run_of(&property.address.ok_or("it has an address")?)?,
            lines: why.into_iter().chain(property.reason).collect(),
        });
    }
    Ok(all)
}

fn expected_to_fail(entry: &dyn Entry, instance: &str) -> Result<Vec<&'static str>> {
    let opened = entry.open(&entry.selection().in_instance(instance))?;
    let claims = opened.exhibit.claims().into_iter();
    Ok(claims.filter(|it| !it.expected).map(|it| it.name).collect())
}

/// Waits for the banner of the property `title`, and returns the lines below it.
async fn explanation(page: &Page, title: &str) -> Result<Vec<String>> {
    let banner = "document.querySelector('#violated')?.textContent.replace(/ \\(and \\d+ more\\)$|”\\.$/, '')";
    let is_named = format!("{banner}.endsWith({})", json!(title));
    page.browser.wait_until(&is_named).await?;
    page.browser.texts("#explanation p").await
}

async fn assert_explains(page: &Page, reported: &Reported) -> Result {
    let lines = reported.lines.iter().map(|line| line.trim());
    // `check` prints the messages in flight only with --verbose.
    let printed = Vec::from_iter(lines.filter(|line| !line.starts_with("in flight ")));
    let shown = explanation(page, reported.title).await?;
    let address = page.browser.client.current_url().await?;
    assert_eq!(shown, printed, "{address}");
    Ok(())
}

/// Opens the runs of `check` on both pages, without a search of the Explorer's own.
async fn compare(page: &Page, query: &str, all: &[Reported]) -> Result {
    for front in [STATERIGHT, QUORATE] {
        front.show(page, &format!("{query}#/steps/0")).await?;
        let subject = page.json(&format!("subject{query}")).await?;
        let claims = subject["claims"].as_array().ok_or("a list")?;
        for reported in all {
            let claim = claims.iter().position(|it| it["name"] == reported.name);
            let claim = claim.ok_or("the Explorer has the property")?;
            let (run, mark) = (
                &reported.run,
                if reported.run.contains('?') { '&' } else { '?' },
            );
            // The previous run may violate this property too.
            let open = format!(
                "document.querySelector('#violated').replaceChildren();
                 location.hash = '#/steps/{run}{mark}property={claim}'"
            );
            page.browser.value(&open).await?;
            assert_explains(page, reported).await?;
        }
    }
    Ok(())
}

/// Covers each instance of the default run, and each further one with a property of its own.
async fn explains_limits(page: &Page) -> Result {
    for entry in MODELS {
        let mut instances = entry.instances();
        instances.sort_by_key(|it| !it.by_default);
        let mut covered = BTreeSet::new();
        for listed in instances {
            let mut names = expected_to_fail(*entry, listed.instance)?;
            names.retain(|name| covered.insert(*name) || listed.by_default);
            if names.is_empty() {
                continue;
            }
            let query = query_of(entry.name(), listed.instance);
            let all = limits(*entry, listed.instance, &names)?;
            assert!(!all.is_empty(), "{query} has no counterexample");
            compare(page, &query, &all).await?;
        }
    }
    Ok(())
}

async fn explains_mutants(page: &Page) -> Result {
    for entry in MODELS {
        // A mutant that makes the code panic violates no property.
        let mut mutants = entry.mutants().into_iter();
        let Some(mutant) = mutants.find(|it| !it.breaks.starts_with("assertion: ")) else {
            // The sketches are flawed as they are.
            assert_eq!(entry.name(), "sketches");
            continue;
        };
        follow_link_of_mutant(page, *entry, mutant.mutant).await?;
    }
    Ok(())
}

async fn explains_a_deadline(page: &Page) -> Result {
    follow_link_of_mutant(page, catalogue::model("raft")?, "slow-heartbeat").await?;
    let explanation = page.text("#explanation").await?;
    explanation.assert_contains("after stabilisation, and the deadline is");
    Ok(())
}

/// Opens the link that `check` prints. The server has never searched this mutant.
async fn follow_link_of_mutant(page: &Page, entry: &dyn Entry, mutant: &str) -> Result {
    let report = entry.check_mutant(mutant, &Settings::default())?;
    let reported = Reported {
        name: report.breaks,
        title: report.breaks_title,
        run: run_of(&report.address.ok_or("the mutant is found")?)?,
        lines: report.reason,
    };
    let (model, run) = (entry.name(), &reported.run);
    for front in [STATERIGHT, QUORATE] {
        let link = format!("?model={model}&mutant={mutant}#/steps/{run}");
        front.show(page, &link).await?;
        assert_explains(page, &reported).await?;
        page.text("#mutant").await?.assert_contains(report.summary);
    }
    Ok(())
}

fn limits_of_the_stale_read() -> Result<Vec<Reported>> {
    let (entry, instance) = (catalogue::model("quorum-registers")?, "own-replica-cut");
    limits(entry, instance, &expected_to_fail(entry, instance)?)
}

async fn follows_the_click(page: &Page) -> Result {
    let all = limits_of_the_stale_read()?;
    assert!(all.iter().any(|it| it.run.contains("cycle")));
    STATERIGHT.show(page, STALE_READ).await?;
    STATERIGHT.search(page).await?;
    for reported in &all {
        let name = reported.name;
        let link =
            format!("//*[@id='verdicts']//a[normalize-space()=\"{name}\" or .=\"Always {name}\"]");
        page.browser.wait_for(&link).await?.click().await?;
        assert_explains(page, reported).await?;
    }
    QUORATE.show(page, STALE_READ).await?;
    for reported in &all {
        let button = format!("counterexample: {}", reported.title);
        page.browser.click(&button).await?;
        assert_explains(page, reported).await?;
    }
    Ok(())
}

/// The link that `check` prints names no property, and this run also violates invariants.
async fn prefers_liveness(page: &Page) -> Result {
    let all = limits_of_the_stale_read()?;
    let infinite = all.iter().find(|it| it.run.contains("cycle"));
    let infinite = infinite.ok_or("the replicas never converge")?;
    for front in [STATERIGHT, QUORATE] {
        let link = format!("{STALE_READ}#/steps/{}", infinite.run);
        front.show(page, &link).await?;
        assert_explains(page, infinite).await?;
    }
    Ok(())
}

async fn explains_a_step(page: &Page) -> Result {
    // Quorate's page searches for the run, which Stateright's page then opens.
    let mut fragment = String::new();
    for front in [QUORATE, STATERIGHT] {
        let link = format!("?model=raft&mutant=overwrites-its-log{fragment}");
        front.show(page, &link).await?;
        let text = explanation(page, "Leader Append-Only").await?.concat();
        let (before, after) = text.split_once("After it:").ok_or("it has both states")?;
        before.assert_contains_all(&["Before it:", "log [1:no-op]"]);
        after.assert_contains("log [1:0 1:1]");
        fragment = format!("#{}", page.fragment().await?);
    }
    Ok(())
}

async fn explains_blocking(page: &Page) -> Result {
    let title = "nobody blocks if the coordinator stays down";
    for (front, link) in [
        (STATERIGHT, title.to_owned()),
        (QUORATE, format!("counterexample: {title}")),
    ] {
        front
            .show(page, "?model=two-phase-commit&--participants=1")
            .await?;
        front.search(page).await?;
        page.browser.click(&link).await?;
        let lines = explanation(page, title).await?;
        lines.concat().assert_contains_all(&[
            "coordinator    down",
            "participant 1 has voted Yes on t1.1, and knows no outcome",
        ]);
    }
    Ok(())
}

async fn names_the_crash(page: &Page) -> Result {
    let browser = &page.browser;
    page.show("?model=two-phase-commit&--participants=1")
        .await?;
    browser.click("coordinator crashes").await?;
    page.wait_for_step(1, 1).await?;
    let list = "return document.querySelector('#next').textContent";
    let list = browser.value(list).await?.to_string();
    list.assert_contains("coordinator receives Begin from client (the receiver is down)");
    browser.click_on(".message[title^='Begin']").await?;
    let menu = page.text("#menu").await?;
    menu.assert_contains("The receiver is down.");
    menu.assert_lacks("changes nothing");
    Ok(())
}

async fn ticks_a_witness(page: &Page) -> Result {
    let query = "?model=two-phase-commit&--participants=1";
    STATERIGHT.show(page, query).await?;
    STATERIGHT.search(page).await?;
    page.browser.see("✓ Example found").await?;
    QUORATE.show(page, query).await?;
    page.browser.texts("#claims").await?[0].assert_contains("✓ all commit");
    page.browser.click("example: all commit").await?;
    page.browser.see("★ all commit").await?;
    page.browser.click("start").await?;
    wait_for_step(page, 0).await?;
    page.browser.texts("#claims").await?[0].assert_contains("★ all commit");
    Ok(())
}

async fn shows_a_direction(page: &Page) -> Result {
    for front in [STATERIGHT, QUORATE] {
        front.show(page, "?model=raft&--broken-links=3to1").await?;
        let cards = page.text("#surroundings").await?;
        cards.assert_contains("server 3 → server 1 (one way)");
    }
    let arrow = ".link[aria-label$='from server 3 to server 1'] polygon";
    assert_eq!(page.browser.count(arrow).await?, 1);
    QUORATE.show(page, "?model=raft&--broken-links=1-3").await?;
    (page.text("#surroundings").await?).assert_contains("server 1 ↔ server 3");
    assert_eq!(page.browser.count(".link polygon").await?, 0);
    Ok(())
}

async fn hides_wrappers(page: &Page) -> Result {
    for front in [STATERIGHT, QUORATE] {
        for address in [
            FIGURE_8,
            "?model=raft&instance=three-to-one",
            "?model=ledger",
            "?model=two-phase-commit&instance=small&--lost-writes=all",
        ] {
            front.show(page, address).await?;
            let cards = page.browser.texts("article").await?.concat();
            for internal in [
                "History",
                "Audited",
                "WithMembers",
                "Shard(",
                "Durable",
                "random",
            ] {
                assert!(!cards.contains(internal), "{address}: {cards}");
            }
        }
    }
    Ok(())
}
