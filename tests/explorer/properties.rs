//! A property's card agrees with itself, whatever the run and the search have found.

use fantoccini::key::Key;
use quorate_checker::check::AnyModel;
use quorate_checker::explorer::{About, Opened, Site};
use quorate_checker::{Condition, Property};
use quorate_models::catalogue;
use serde_json::json;
use stateright::actor::{ActorModel, ActorModelState, Envelope, LossyNetwork, Network};

use super::browser::Result;
use super::page::{BLOCKED, BLOCKED_STEPS, FIGURE_8};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "a_property_that_the_run_decides_is_undecided_at_none_of_its_steps",
        |page| Box::pin(is_decided_by_the_run(page)),
    ),
    (
        "a_card_says_where_a_property_is_violated_if_it_holds_in_this_state",
        |page| Box::pin(locates_a_violation(page)),
    ),
    (
        "a_mutant_without_a_counterexample_says_what_it_never_reaches",
        |page| Box::pin(opens_a_mutant_without_a_run(page)),
    ),
    (
        "a_mutant_is_not_said_to_miss_a_state_that_its_run_reaches",
        |page| Box::pin(reaches_despite_a_mutant(page)),
    ),
    (
        "a_violated_property_is_not_said_to_hold_if_the_search_missed_the_run",
        |page| Box::pin(overrules_the_search(page)),
    ),
];

const INVARIANT: &str = "Leader Completeness";
const STEP_PROPERTY: &str = "Leader Append-Only";
const REACHABILITY: &str = "a log conflicts with a committed entry";
const LOSS: &str = "the message is lost";
const LIVENESS: &str = "despite a permanent crash";

/// A leader overwrites an entry of its log, and the run takes one more step.
const OVERWRITE: &str = "?model=raft&mutant=overwrites-its-log#/steps/0/0/0/2/4/2";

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
        (longer.as_str(), 19, &[INVARIANT, REACHABILITY][..]),
        (OVERWRITE, 5, &[STEP_PROPERTY]),
        (BLOCKED, BLOCKED_STEPS, &[LIVENESS]),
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
    page.show(OVERWRITE).await?;
    let text = card(page, STEP_PROPERTY).await?;
    assert!(text.contains("violated earlier in this run: "), "{text}");
    page.show(&format!("{FIGURE_8}/0")).await?;
    page.browser.press(Key::Home).await?;
    let text = card(page, INVARIANT).await?;
    assert!(text.contains("violated later in this run: "), "{text}");
    page.browser.click("go to step 18").await?;
    page.wait_for_step(18, 19).await?;

    let mutant = "?model=raft&mutant=votes-for-stale-logs";
    page.show(mutant).await?;
    page.browser.see("Search verdict: violated").await?;
    page.show(&format!("{mutant}#/steps/0")).await?;
    let text = card(page, INVARIANT).await?;
    assert!(text.contains("violated in another run: "), "{text}");
    Ok(())
}

/// Opens a mutant that should never lose its only message. No mutant of the catalogue violates a
/// reachability property.
async fn open_mutant_of_a_witness(page: &Page, losses: LossyNetwork, fragment: &str) -> Result {
    let (src, dst) = (0.into(), 0.into());
    let network = Network::new_unordered_duplicating([Envelope { src, dst, msg: () }]);
    let model = ActorModel::<()>::new((), ())
        .actor(())
        .init_network(network)
        .lossy_network(losses);
    let is_lost = Condition::sometimes(|_, it: &ActorModelState<()>| it.network.len() == 0);
    let check = quorate_checker::actors(model).property(Property::holds(LOSS, is_lost));
    let mut mutant = catalogue::model("raft")?.mutants().remove(0);
    mutant.breaks = LOSS;
    let exhibit = check.exhibit(Some(&mutant));
    let about = About {
        mutant: Some(mutant),
        ..About::default()
    };
    let site = Site::claim("127.0.0.1:0")?;
    let address = format!("{}{fragment}", site.url());
    std::thread::spawn(move || site.serve(Opened { about, exhibit }, &[]));
    page.browser.client.goto(&address).await?;
    page.wait_for_diagram().await
}

async fn opens_a_mutant_without_a_run(page: &Page) -> Result {
    open_mutant_of_a_witness(page, LossyNetwork::No, "").await?;
    page.browser
        .see("there is no counterexample to open")
        .await?;
    let first = page.text("#claims > li").await?;
    assert!(first.contains("violated in this instance"), "{first}");
    Ok(())
}

async fn reaches_despite_a_mutant(page: &Page) -> Result {
    open_mutant_of_a_witness(page, LossyNetwork::Yes, "#/steps/0/0").await?;
    let text = card(page, LOSS).await?;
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
