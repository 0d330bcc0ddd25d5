//! What a newcomer sees and does first: the front page, the picture, Play and the parameters.

use fantoccini::key::Key;
use quorate_models::catalogue::MODELS;
use quorate_test_support::Text;
use serde_json::json;

use super::browser::{Result, Scheme};
use super::page::{BLOCKED, DUEL, FIGURE_8};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "the_front_page_offers_every_tour_and_model_as_a_card",
        |page| Box::pin(offers_cards(page)),
    ),
    ("the_front_page_leads_to_staterights_explorer", |page| {
        Box::pin(leads_to_stateright(page))
    }),
    ("clicks_in_the_picture_take_every_kind_of_action", |page| {
        Box::pin(acts_in_the_picture(page))
    }),
    (
        "play_takes_random_steps_without_faults_until_none_is_left",
        |page| Box::pin(plays(page)),
    ),
    (
        "a_bound_that_disables_an_action_is_named_and_can_be_raised",
        |page| Box::pin(raises_bounds(page)),
    ),
    (
        "parameters_change_on_the_page_and_become_part_of_the_address",
        |page| Box::pin(changes_parameters(page)),
    ),
    (
        "a_laptop_shows_the_state_the_actions_and_the_diagram_without_scrolling",
        |page| Box::pin(fits_a_laptop(page)),
    ),
];

async fn offers_cards(page: &Page) -> Result {
    let browser = &page.browser;
    page.show("").await?;
    browser.click("Explorer").await?;
    browser.wait_for("//*[@id='model-cards']/li").await?;
    assert_eq!(browser.count("#model-cards .card").await?, MODELS.len());
    let tours = MODELS.iter().flat_map(|model| model.tours());
    let titles: Vec<&str> = tours.map(|tour| tour.title).collect();
    assert_eq!(browser.texts("#tour-cards b").await?, titles);
    for (width, height, scheme) in [(390, 844, Scheme::Dark), (1440, 900, Scheme::Light)] {
        browser.resize(width, height, scheme).await?;
        assert_eq!(browser.axe_violations().await?, json!([]));
    }
    browser.click_on("#tour-cards .card").await?;
    browser
        .wait_for("//*[@id='tour-place'][starts-with(., '1 of')]")
        .await?;
    browser.client.back().await?;
    browser
        .wait_until("document.querySelector('#front').checkVisibility()")
        .await
}

async fn leads_to_stateright(page: &Page) -> Result {
    let browser = &page.browser;
    page.show("").await?;
    browser.click("Explorer").await?;
    browser.click("open Stateright’s own Explorer").await?;
    page.wait_for_path(2).await?;
    assert_eq!(browser.client.title().await?, "Stateright Explorer");
    Ok(())
}

impl Page {
    /// Clicks a part of the picture, and then the action of its menu whose label starts like this.
    async fn act(&self, part: &str, label: &str) -> Result {
        let place = self.text("#place").await?;
        let step: usize = place.split(' ').nth(1).ok_or("a step")?.parse()?;
        self.browser.click_on(&format!("#cluster {part}")).await?;
        self.browser
            .click_on(&format!("#menu > button[data-key*=\"{label}\"]"))
            .await?;
        self.wait_for_step(step + 1, step + 1).await
    }
}

async fn acts_in_the_picture(page: &Page) -> Result {
    let browser = &page.browser;
    page.show("?model=raft&instance=actors&--commands=0")
        .await?;
    page.wait_for_step(0, 0).await?;
    let [first, second] = ["[data-key='server 1']", "[data-key='server 2']"];
    let colour = format!(
        "return getComputedStyle(document.querySelector(\"#cluster {first}\")).backgroundColor"
    );
    let follower = browser.value(&colour).await?;
    page.act(first, "timer Election fires").await?;
    let candidate = browser.value(&colour).await?;
    assert_eq!(browser.texts(".message").await?, ["RequestVote"; 2]);
    page.act(".message[title$='server 3']", "the network loses")
        .await?;
    page.act(".message", "server 2 receives").await?;
    assert_eq!(browser.texts(".message:not(.idle)").await?, ["Vote"]);
    let link = ".link[aria-label^='link between server 1 and server 2']";
    page.act(link, "server 1 receives").await?;
    assert!(
        page.text(&format!("#cluster {first}"))
            .await?
            .ends_with("leader, term 1")
    );
    let leader = browser.value(&colour).await?;
    assert!(follower != candidate && candidate != leader && leader != follower);
    page.act(second, "crashes").await?;
    assert_eq!(browser.texts(".process.down b").await?, ["server 2"]);
    assert_eq!(
        browser.count("#logs tbody tr").await?,
        3,
        "its log is on disk"
    );
    browser.click_on(".message[title$='to server 2']").await?;
    browser
        .wait_for("//*[@id='menu']//button[@disabled][.='deliver']")
        .await?;
    assert_eq!(browser.axe_violations().await?, json!([]));
    browser.press(Key::Escape).await?;
    page.act(second, "recovers").await?;
    assert_eq!(browser.count(".process.down").await?, 0);
    Ok(())
}

async fn plays(page: &Page) -> Result {
    page.show("?model=three-phase-commit&instance=recovering")
        .await?;
    page.browser.value("speed.value = '96'").await?;
    page.browser.click("play").await?;
    page.browser.see("No fair action is enabled").await?;
    let steps = page.text("#steps").await?;
    steps.assert_contains("receives");
    steps.assert_lacks("crashes");
    steps.assert_lacks("loses");
    assert!(page.text("#next .faults").await?.contains("crashes"));
    page.browser.click("Start a new run.").await?;
    page.wait_for_step(0, 0).await
}

async fn raises_bounds(page: &Page) -> Result {
    let browser = &page.browser;
    page.show("?model=raft&instance=actors&--terms=1#/steps/0/0")
        .await?;
    page.wait_for_step(1, 1).await?;
    let timer = "server 1's timer Election fires";
    let disabled = page.text("#next .disabled").await?;
    assert!(disabled.starts_with(timer), "{disabled}");
    assert!(disabled.contains("Disabled by terms = 1."), "{disabled}");
    browser.click("raise terms to 2").await?;
    browser.click(timer).await?;
    page.wait_for_step(2, 2).await?;

    page.show("?model=three-phase-commit&instance=failure-free")
        .await?;
    browser.click("raise crashes to 1").await?;
    browser.click("coordinator crashes").await?;
    page.wait_for_step(1, 1).await?;
    // A process's menu also raises a bound.
    browser
        .click_on("#cluster [data-key='participant 1']")
        .await?;
    browser
        .click_on("#menu [data-key='raise crashes to 2']")
        .await?;
    browser.click("participant 1 crashes").await?;
    page.wait_for_step(2, 2).await?;
    assert_eq!(browser.count(".process.down").await?, 2);
    Ok(())
}

async fn changes_parameters(page: &Page) -> Result {
    let browser = &page.browser;
    let set = async |flag: &str, value: &str| {
        let field = format!("document.querySelector('[name=\"{flag}\"]')");
        browser.value(&format!("{field}.value = '{value}'")).await
    };
    page.show("?model=three-phase-commit").await?;
    browser.click("parameters").await?;
    assert_eq!(browser.axe_violations().await?, json!([]));
    assert_eq!(
        browser.texts("#parameters details[open] label").await?,
        [
            "participants",
            "transactions",
            "on-failure",
            "crashes",
            "partition"
        ]
    );

    page.show("?model=raft&instance=actors").await?;
    browser.click("parameters").await?;
    assert_eq!(browser.axe_violations().await?, json!([]));
    browser.wait_for("//*[@id='subject']/optgroup").await?;
    let groups = "return [...subject.children].map((it) => [it.label, it.firstChild.value])";
    let groups = browser.value(groups).await?;
    assert_eq!(groups[0], json!(["headline instances", "instance=actors"]));
    assert_eq!(groups[1], json!(["mutants", "mutant=votes-twice"]));
    set("--servers", "5").await?;
    set("--terms", "-1").await?;
    browser.click("apply").await?;
    browser.see("invalid value '-1' for '--terms").await?;
    // The browser logs the refusal.
    browser.console_errors().await?;
    set("--terms", "3").await?;
    browser.click("apply").await?;
    browser.wait_for("//*[@data-key='server 5']").await?;
    let address = browser.client.current_url().await?;
    let query = "model=raft&instance=actors&--servers=5&--terms=3";
    assert_eq!(address.query(), Some(query));
    page.show(&format!("?{query}")).await?;
    assert_eq!(browser.count(".process[data-key^='server']").await?, 5);
    browser.click("parameters").await?;
    browser.click("reset").await?;
    browser
        .wait_until("document.querySelectorAll('.process[data-key^=server]').length === 3")
        .await
}

/// The parts that are cut off by the window or by a scrolling ancestor. The history grows with the
/// run, so it may need scrolling.
const CUT_OFF: &str = "
    const parts = '#cluster, #logs, #panels, #surroundings > article:not([aria-label=history]), #next fieldset:first-child button:first-of-type, #diagram .here, #steps [aria-current], #claims > li:first-child';
    const clips = (it) => getComputedStyle(it).overflowY !== 'visible';
    const ancestors = (it) => it.parentElement ? [it.parentElement, ...ancestors(it.parentElement)] : [];
    return [...document.querySelectorAll(parts)].filter((it) => {
        const box = it.getBoundingClientRect();
        const frames = [{ top: 0, bottom: innerHeight }, ...ancestors(it).filter(clips).map((frame) => frame.getBoundingClientRect())];
        return box.height > 0 && frames.some((frame) => box.top < frame.top - 1 || box.bottom > frame.bottom + 1);
    }).map((it) => it.outerHTML.slice(0, 60))";

async fn fits_a_laptop(page: &Page) -> Result {
    page.browser.resize(1440, 900, Scheme::Light).await?;
    for address in [FIGURE_8, DUEL, BLOCKED, "?model=raft&tour=log"] {
        page.show(address).await?;
        for key in [Key::End, Key::Home] {
            page.browser.press(key).await?;
            assert_eq!(page.browser.value(CUT_OFF).await?, json!([]), "{address}");
        }
    }
    page.browser.resize(1440, 600, Scheme::Light).await?;
    page.show(FIGURE_8).await?;
    assert_ne!(
        page.browser.value(CUT_OFF).await?,
        json!([]),
        "the check can fail"
    );
    Ok(())
}
