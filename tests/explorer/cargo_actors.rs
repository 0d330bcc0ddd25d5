//! Both pages of `cargo actors explore`, which runs as a process of its own.

use quorate_test_support::{Running, Text, command_of};
use serde_json::json;

use super::browser::{Result, Scheme};
use super::front::{Front, QUORATE, STATERIGHT, wait_for_step};
use super::{Page, Test};

/// If this variable is set, the test program behaves as `cargo actors`.
pub const AS_CARGO_ACTORS: &str = "QUORATE_TEST_AS_CARGO_ACTORS";

pub const TESTS: &[(&str, Test)] = &[
    (
        "both_pages_show_each_role_term_and_log_of_figure_8_without_scrolling",
        |page| Box::pin(shows_figure_8(page)),
    ),
    ("only_a_search_gives_a_tick", |page| Box::pin(ticks(page))),
    ("a_run_that_blocks_has_no_tick_on_its_goal", |page| {
        Box::pin(blocks(page))
    }),
    ("staterights_page_evaluates_the_current_state", |page| {
        Box::pin(evaluates(page))
    }),
    ("the_last_navigation_wins_over_a_slow_load", |page| {
        Box::pin(navigates(page))
    }),
    ("no_key_press_is_lost_during_a_slow_load", |page| {
        Box::pin(keeps_keys(page))
    }),
    (
        "reloading_the_initial_state_of_a_mutant_stays_there",
        |page| Box::pin(reloads(page)),
    ),
    (
        "a_foreign_link_an_invalid_link_and_a_stopped_server_get_a_message",
        |page| Box::pin(refuses(page)),
    ),
    ("a_link_opens_its_own_model_and_size", |page| {
        Box::pin(follows_a_link(page))
    }),
    (
        "a_link_opens_although_the_command_spells_its_size_differently",
        |page| Box::pin(follows_another_spelling(page)),
    ),
    (
        "a_stopped_server_leaves_no_tick_and_no_key_dismisses_its_error",
        |page| Box::pin(keeps_an_error(page)),
    ),
    ("a_repeated_delivery_is_labelled_and_hollow", |page| {
        Box::pin(repeats(page))
    }),
];

/// A mutant whose counterexample is found at once.
const QUICK: &str = "2pc --mutant majority-commits";

pub struct Explorer {
    process: Running,
    url: String,
}

impl Front {
    fn start(self, model: &str) -> Result<Explorer> {
        let arguments = format!("explore {model} {} --address 127.0.0.1:0", self.flag);
        let mut command = command_of(std::env::current_exe()?, arguments.split_whitespace());
        command.env(AS_CARGO_ACTORS, "1");
        let mut process = Running::watch_stdout(command);
        let url = format!("http://{}/", process.announced_host());
        Ok(Explorer { process, url })
    }

    pub async fn open(self, page: &Page, model: &str, fragment: &str) -> Result<Explorer> {
        let explorer = self.start(model)?;
        let address = format!("{}{fragment}", explorer.url);
        page.browser.client.goto(&address).await?;
        Ok(explorer)
    }
}

impl Explorer {
    /// Leaves the page first, so that it reports no stopped server.
    pub async fn close(self, page: &Page) -> Result {
        page.open("").await?;
        drop(self.process);
        page.browser.console_errors().await?;
        Ok(())
    }
}

/// Waits for the counterexample, and returns its fragment and its number of steps.
async fn counterexample(page: &Page) -> Result<(String, usize)> {
    let is_explained = "document.querySelector('#explanation p')";
    page.browser.wait_until(is_explained).await?;
    let address = page.browser.client.current_url().await?;
    let fragment = format!("#{}", address.fragment().ok_or("a fragment")?);
    let steps = fragment.matches('/').count() - 2;
    Ok((fragment, steps))
}

/// The texts of the cells with roles, terms and entries, row by row. A hidden cell is `null`.
const VISIBLE_CELLS: &str = "
    const isOnTop = (cell, x, y) => cell.contains(document.elementFromPoint(x, y));
    const isVisible = (cell) => {
        const { left, right, top, bottom } = cell.getBoundingClientRect();
        const isInColumn = left === cell.closest('table').rows[0].cells[cell.cellIndex].getBoundingClientRect().left;
        return isInColumn && isOnTop(cell, left + 4, top + 4) && isOnTop(cell, right - 4, bottom - 4);
    };
    const [head, ...rows] = document.querySelectorAll('#logs tr');
    const columns = [...head.cells].findIndex((cell) => cell.innerText === 'commit');
    return rows.map((row) => [...row.cells].slice(0, columns)
        .map((cell) => isVisible(cell) ? cell.innerText.trim() : null))";

async fn shows_figure_8(page: &Page) -> Result {
    let browser = &page.browser;
    browser.resize(1280, 800, Scheme::Light).await?;
    let mut fragment = String::new();
    for front in [STATERIGHT, QUORATE] {
        let explorer = front
            .open(page, "raft --mutant figure-8", &fragment)
            .await?;
        let steps;
        (fragment, steps) = counterexample(page).await?;
        browser.texts("#explanation").await?[0].assert_contains_all(&[
            "The entry of term 1 at index 1 was committed in step 14",
            "Server 3 now leads term 4",
        ]);
        browser.see("✗ violates “Leader Completeness”").await?;
        let last = json!([
            ["server 1", "leader", "3", "term 1: no-op", "term 3: no-op"],
            ["server 2", "follower", "4", "term 1: no-op", ""],
            ["server 3", "leader", "4", "term 2: no-op", "term 4: no-op"],
        ]);
        assert_eq!(browser.value(VISIBLE_CELLS).await?, last);
        for step in (0..steps).rev() {
            browser.press(front.back).await?;
            wait_for_step(page, step).await?;
            let cells = browser.value(VISIBLE_CELLS).await?;
            assert_eq!(cells.as_array().map(Vec::len), Some(3));
            assert!(!cells.to_string().contains("null"), "step {step}: {cells}");
        }
        explorer.close(page).await?;
    }
    Ok(())
}

/// The properties that have a tick on Quorate's page.
async fn ticked(page: &Page) -> Result<Vec<String>> {
    let mut lines = page.browser.texts("#claims > li").await?;
    lines.retain(|line| line.contains('✓'));
    Ok(lines)
}

async fn ticks(page: &Page) -> Result {
    let browser = &page.browser;
    let explorer = QUORATE.open(page, "raft --broken-links 1-3", "").await?;
    browser.see("a leader keeps its office").await?;
    assert_eq!(ticked(page).await?, [""; 0]);
    assert_eq!(
        browser
            .count("#cluster .link.blocked, #cluster .link.breaking")
            .await?,
        1
    );
    browser.click("check all properties").await?;
    let refuted = "violated in another run: a leader keeps its office";
    browser.see(refuted).await?;
    browser.texts("#search").await?[0].assert_lacks("visited every state");
    explorer.close(page).await?;

    let explorer = QUORATE.open(page, "2pc --participants 3", "").await?;
    browser.see("nobody stays in doubt").await?;
    assert_eq!(ticked(page).await?, [""; 0]);
    browser.click("check all properties").await?;
    browser.see("visited every state: 2,539 states").await?;
    let ticked = ticked(page).await?.concat();
    ticked.assert_contains_all(&["agreement", "nobody stays in doubt"]);
    ticked.assert_lacks("nobody blocks");
    explorer.close(page).await
}

async fn blocks(page: &Page) -> Result {
    let explorer = QUORATE.open(page, "2pc --participants 1", "").await?;
    page.browser.click("check all properties").await?;
    page.browser.see("visited every state").await?;
    let button = "counterexample: nobody blocks if the coordinator stays down";
    page.browser.click(button).await?;
    counterexample(page).await?;
    let ticked = ticked(page).await?.concat();
    ticked.assert_contains("agreement");
    ticked.assert_lacks("nobody stays in doubt");
    let other_page = "Open this run in Stateright’s Explorer";
    page.browser.click(other_page).await?;
    page.browser.see("Does not apply to this run.").await?;
    explorer.close(page).await
}

async fn evaluates(page: &Page) -> Result {
    let explorer = STATERIGHT.open(page, QUICK, "").await?;
    let (_, steps) = counterexample(page).await?;
    let tick = "[...document.querySelectorAll('label')]
        .find((it) => it.innerText.includes('Current state?')).click()";
    page.browser.value(tick).await?;
    page.browser.see("false in this state: validity").await?;
    page.browser.press(STATERIGHT.back).await?;
    wait_for_step(page, steps - 1).await?;
    page.browser.see("true in this state: validity").await?;
    page.browser.texts("body").await?[0].assert_lacks("Safety holds");
    explorer.close(page).await
}

/// Holds back the responses for each run of several steps, until `release` is called.
const SLOW_RUNS: &str = r"
    const [plain, released] = [window.fetch, new Promise((go) => (window.release = go))];
    window.held = 0;
    window.fetch = async (address, options) => {
        if (!/^\/api\/(run|scenes)\/\d+\/\d+/.test(address)) return plain(address, options);
        window.held++;
        const body = await (await plain(address, options)).json();
        await released;
        // The timer's task follows whatever the page does with the response.
        setTimeout(() => window.held--);
        return { ok: true, status: 200, json: async () => body };
    }";

/// Starts at the initial state, and begins a slow load of the counterexample.
async fn load_slowly(page: &Page, front: Front) -> Result<(Explorer, usize)> {
    let browser = &page.browser;
    let explorer = front.open(page, QUICK, "").await?;
    let (fragment, steps) = counterexample(page).await?;
    browser.value("location.hash = '#/steps/0'").await?;
    browser.client.refresh().await?;
    wait_for_step(page, 0).await?;
    browser.value(SLOW_RUNS).await?;
    let open = format!("location.hash = '{fragment}'");
    browser.value(&open).await?;
    browser.wait_until("window.held === 2").await?;
    Ok((explorer, steps))
}

async fn release(page: &Page) -> Result {
    page.browser.value("window.release()").await?;
    page.browser.wait_until("window.held === 0").await
}

const IS_LOADING: &str = "document.querySelector('#loading').checkVisibility()";

async fn navigates(page: &Page) -> Result {
    let browser = &page.browser;
    for front in [STATERIGHT, QUORATE] {
        let (explorer, _) = load_slowly(page, front).await?;
        browser.wait_until(IS_LOADING).await?;
        browser.client.back().await?;
        browser.wait_until(&format!("!{IS_LOADING}")).await?;
        release(page).await?;
        assert_eq!(browser.value("return location.hash").await?, "#/steps/0");
        browser.texts("#events").await?[0].assert_contains("The initial state");
        browser.texts("body").await?[0].assert_lacks("✗ violates");
        explorer.close(page).await?;
    }
    Ok(())
}

async fn keeps_keys(page: &Page) -> Result {
    for front in [STATERIGHT, QUORATE] {
        let (explorer, steps) = load_slowly(page, front).await?;
        for _ in 0..3 {
            page.browser.press(front.back).await?;
        }
        release(page).await?;
        wait_for_step(page, steps - 3).await?;
        explorer.close(page).await?;
    }
    Ok(())
}

async fn reloads(page: &Page) -> Result {
    let browser = &page.browser;
    for front in [STATERIGHT, QUORATE] {
        let explorer = front.open(page, QUICK, "").await?;
        counterexample(page).await?;
        browser.value("location.hash = '#/steps/0'").await?;
        let entries = browser.value("return history.length").await?;
        browser.client.refresh().await?;
        wait_for_step(page, 0).await?;
        browser.see("stopped when the property was decided").await?;
        assert_eq!(browser.value("return location.hash").await?, "#/steps/0");
        assert_eq!(browser.value("return history.length").await?, entries);
        explorer.close(page).await?;
    }
    Ok(())
}

async fn refuses(page: &Page) -> Result {
    let browser = &page.browser;
    for front in [STATERIGHT, QUORATE] {
        let foreign = "?model=two-phase-commit&variant=my-rules#/steps/0/0";
        let mut explorer = front.open(page, "2pc --participants 1", foreign).await?;
        browser.see("explore of the program “my-rules”").await?;
        browser.click("Open the model of this Explorer.").await?;
        wait_for_step(page, 0).await?;
        let query = browser.value("return location.search").await?;
        assert_eq!(query, "?model=two-phase-commit&--participants=1");

        browser.value("location.hash = '#/steps/0/99'").await?;
        browser.see("Open the model without this run.").await?;

        explorer.process.kill();
        browser.value("location.hash = '#/steps/0/0'").await?;
        browser.see("The Explorer does not respond.").await?;
        explorer.close(page).await?;
    }
    Ok(())
}

async fn follows_a_link(page: &Page) -> Result {
    let link = "?model=two-phase-commit&--participants=3#/steps/0/0";
    for front in [STATERIGHT, QUORATE] {
        let explorer = front.open(page, "raft", link).await?;
        wait_for_step(page, 1).await?;
        page.browser.see("participant 3").await?;
        explorer.close(page).await?;
    }
    let explorer = QUORATE.open(page, "raft", "").await?;
    page.browser.see("3 servers, 2 terms, 1 command").await?;
    page.browser.picture("cargo-actors-raft").await?;
    explorer.close(page).await
}

async fn follows_another_spelling(page: &Page) -> Result {
    let link = "?model=two-phase-commit&--participants=2#/steps/0/0";
    for front in [STATERIGHT, QUORATE] {
        let explorer = front
            .open(page, "2pc --restarts 1 --participants 2", link)
            .await?;
        wait_for_step(page, 1).await?;
        explorer.close(page).await?;
    }
    Ok(())
}

async fn keeps_an_error(page: &Page) -> Result {
    let browser = &page.browser;
    let error = "The Explorer does not respond.";
    for front in [STATERIGHT, QUORATE] {
        let mut explorer = front
            .open(page, "2pc --participants 1", "#/steps/0/0")
            .await?;
        wait_for_step(page, 1).await?;
        front.search(page).await?;
        browser.press(front.back).await?;
        wait_for_step(page, 0).await?;
        browser.texts("body").await?[0].assert_contains("✓");

        explorer.process.kill();
        browser.see(error).await?;
        // The page's listener has run by the time that this one does.
        let count = "window.moves = 0; addEventListener('hashchange', () => window.moves++)";
        browser.value(count).await?;
        browser.press(front.back).await?;
        browser
            .value("location.hash = '#/steps/0/0?offset=0'")
            .await?;
        browser.client.back().await?;
        browser.wait_until("window.moves >= 2").await?;
        let text = browser.texts("body").await?.concat();
        text.assert_contains(error);
        text.assert_lacks("✓");
        explorer.close(page).await?;
    }
    Ok(())
}

async fn repeats(page: &Page) -> Result {
    let browser = &page.browser;
    let explorer = QUORATE.open(page, "paxos --acceptors 1", "").await?;
    // The client's requests are drawn, so there is something to click.
    let (fresh, hollow) = ("#cluster .message:not(.idle)", "#cluster .message.idle");
    browser
        .wait_for("//*[@id='cluster']//*[contains(., 'Propose')]")
        .await?;
    assert_eq!(
        (browser.count(fresh).await?, browser.count(hollow).await?),
        (2, 0)
    );
    browser
        .click("proposer 0 receives Propose('A') from client")
        .await?;
    let prepare = "acceptor 2 receives Prepare(b1.0) from proposer 0";
    browser.click(prepare).await?;
    browser.see(&format!("{prepare} (again")).await?;
    assert_eq!(browser.count(hollow).await?, 2);
    explorer.close(page).await
}
