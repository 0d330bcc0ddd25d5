//! A student follows the guided tours with the mouse.

use quorate_models::catalogue::MODELS;
use quorate_test_support::Text;

use super::browser::{Result, Scheme};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "clicks_at_one_point_lead_through_every_step_of_every_tour",
        |page| Box::pin(clicks_through(page)),
    ),
    (
        "a_tour_goes_on_after_its_own_step_and_offers_the_way_back_after_another",
        |page| Box::pin(takes_own_steps(page)),
    ),
];

async fn clicks_through(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1280, 800, Scheme::Light).await?;
    let tours = MODELS
        .iter()
        .flat_map(|model| model.tours().into_iter().map(|tour| (model.name(), tour)));
    let tours = Vec::from_iter(tours);
    let (model, first) = &tours[0];
    page.show(&format!("?model={model}&tour={}", first.name))
        .await?;
    let point = browser.middle_of("#forward").await?;
    for (_, tour) in &tours {
        browser
            .wait_for(&format!("//*[@id='tour-title'][.='{}']", tour.title))
            .await?;
        for (place, run) in tour.runs.iter().enumerate() {
            let first_stop = run.texts[0].0;
            for step in first_stop..=run.actions.len() {
                if place > 0 || step > first_stop {
                    browser.mouse("mousePressed", &point, 1).await?;
                    browser.mouse("mouseReleased", &point, 1).await?;
                }
                page.wait_for_step(step, run.actions.len()).await?;
                assert_eq!(
                    browser.middle_of("#forward").await?,
                    point,
                    "{}",
                    tour.title
                );
                let fits = "const it = document.querySelector('#tour-text'); return it.scrollHeight <= it.clientHeight + 1";
                assert_eq!(
                    browser.value(fits).await?,
                    true,
                    "{}, step {step}",
                    tour.title
                );
            }
        }
        page.text("#tour-head")
            .await?
            .assert_contains("This is the last stop.");
        browser.click_on("#tour-end a").await?;
    }
    browser
        .wait_until("document.querySelector('#front').checkVisibility()")
        .await
}

async fn takes_own_steps(page: &Page) -> Result {
    let browser = &page.browser;
    page.show("?model=paxos&tour=choosing").await?;
    for _ in 0..4 {
        browser.click("next").await?;
    }
    browser.see("If acceptor 3 also accepts it").await?;
    browser.click("learner 5 crashes").await?;
    browser.see("You have left the tour.").await?;
    browser.click("back to stop 5").await?;
    browser.see("If acceptor 3 also accepts it").await?;
    let chosen = "//*[@id='claims']//summary[@title='example: A is chosen']";
    browser
        .click("acceptor 3 receives Accept('A' in b1.0) from proposer 0")
        .await?;
    browser.see("so A is chosen").await?;
    browser.wait_for(chosen).await.map(drop)
}
