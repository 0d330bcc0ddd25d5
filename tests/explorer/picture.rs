//! The picture of the cluster, in a window of 1280 by 800.

use serde_json::json;

use super::browser::{Result, Scheme};
use super::front::QUORATE;
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    (
        "seven_processes_stand_in_columns_and_each_deliverable_message_has_a_chip",
        |page| Box::pin(has_all_chips(page)),
    ),
    ("only_links_with_a_message_are_drawn", |page| {
        Box::pin(draws_used_links(page))
    }),
    (
        "the_picture_of_a_mutant_is_whole_when_its_run_opens",
        |page| Box::pin(is_whole(page)),
    ),
];

/// The deliveries that make progress, but that no chip names.
const WITHOUT_CHIP: &str = r"
    const titles = [...document.querySelectorAll('.message')].flatMap((it) => it.title.split('\n'));
    const deliveries = [...document.querySelectorAll('#next button:enabled:not(.repeated)')]
        .map((it) => it.dataset.key.match(/^(.+?) receives (.+) from (.+)$/)).filter(Boolean);
    return deliveries.map(([, to, message, from]) => `${message} from ${from} to ${to}`).filter((it) => !titles.includes(it))";

/// The processes and messages that reach beyond the picture.
const CLIPPED: &str = "
    const frame = document.querySelector('#cluster').getBoundingClientRect();
    return [...document.querySelectorAll('#cluster button')].filter((it) => {
        const box = it.getBoundingClientRect();
        return box.top < frame.top || box.bottom > frame.bottom + 1 || box.left < frame.left || box.right > frame.right + 1;
    }).map((it) => it.textContent)";

async fn has_all_chips(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1280, 800, Scheme::Light).await?;
    for model in ["paxos", "two-phase-commit"] {
        page.show(&format!("?model={model}&instance=actors"))
            .await?;
        let columns = "return new Set([...document.querySelectorAll('.process')].map((it) => it.offsetLeft)).size";
        assert_eq!(browser.count(".process").await?, 7);
        assert_eq!(browser.value(columns).await?, 2);
        for step in 0..13 {
            page.wait_for_step(step, step).await?;
            for script in [WITHOUT_CHIP, CLIPPED] {
                assert_eq!(
                    browser.value(script).await?,
                    json!([]),
                    "{model}, step {step}"
                );
            }
            let deliver = "document.querySelector('#next button:enabled:not(.repeated)[data-key*=receives]').click()";
            browser.value(deliver).await?;
        }
    }
    Ok(())
}

async fn draws_used_links(page: &Page) -> Result {
    page.show("?model=paxos&instance=actors").await?;
    let links = [
        "link between proposer 0 and client",
        "link between proposer 1 and client",
    ];
    assert_eq!(page.browser.texts(".link").await?, links);
    Ok(())
}

async fn is_whole(page: &Page) -> Result {
    page.browser.resize(1280, 800, Scheme::Light).await?;
    let explorer = QUORATE.open(page, "raft --mutant figure-8", "").await?;
    page.browser.see("Step 18:").await?;
    assert_eq!(page.browser.value(CLIPPED).await?, json!([]));
    explorer.close(page).await
}
