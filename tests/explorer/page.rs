//! The Explorer's own page.

use fantoccini::key::Key;
use quorate_models::catalogue::{self, MODELS};
use serde_json::{Value, json};

use super::browser::{Result, Scheme};
use super::{Page, Test};

/// Each test, by the sentence that it proves.
pub const TESTS: &[(&str, Test)] = &[
    ("a_mutant_opens_where_it_does_harm", |page| {
        Box::pin(opens_a_mutant(page))
    }),
    (
        "every_claim_says_how_it_stands_in_the_state_that_is_shown",
        |page| Box::pin(says_how_claims_stand(page)),
    ),
    (
        "keys_and_buttons_move_in_a_run_and_the_address_holds_the_place",
        |page| Box::pin(moves(page)),
    ),
    (
        "a_run_that_goes_on_for_ever_has_a_bracket_and_its_fairness",
        |page| Box::pin(shows_a_loop(page)),
    ),
    ("a_dead_end_says_that_nothing_fair_is_left", |page| {
        Box::pin(shows_a_dead_end(page))
    }),
    (
        "logs_are_aligned_by_index_and_a_leaders_indices_are_in_each_followers_row",
        |page| Box::pin(shows_logs(page)),
    ),
    (
        "a_click_on_an_action_takes_it_and_marks_what_has_changed",
        |page| Box::pin(takes_a_step(page)),
    ),
    ("a_state_is_found_by_a_claim_that_asks_for_it", |page| {
        Box::pin(finds_a_state(page))
    }),
    (
        "nothing_overlaps_or_is_out_of_the_window_and_all_can_be_read",
        |page| Box::pin(fits(page)),
    ),
    ("the_page_shows_titles_and_json_keeps_names", |page| {
        Box::pin(shows_titles(page))
    }),
    (
        "the_keyboard_reaches_every_stop_of_a_tour_and_keeps_the_focus",
        |page| Box::pin(guides_by_keyboard(page)),
    ),
    ("on_a_phone_the_text_of_a_tour_stays_in_view", |page| {
        Box::pin(guides_on_a_phone(page))
    }),
    ("a_tour_leads_from_run_to_run", |page| {
        Box::pin(guides(page))
    }),
    (
        "a_run_that_the_model_does_not_have_is_an_error_in_words",
        |page| Box::pin(refuses(page)),
    ),
];

/// Tests that take minutes: they run where ignored tests are asked for.
pub const LARGE: &[(&str, Test)] = &[("every_instance_of_every_model_opens_and_fits", |page| {
    Box::pin(all_fit(page))
})];

/// The shortest run in which counting replicas of an old entry does harm.
pub const FIGURE_8: &str = "?model=raft&mutant=figure-8\
                        #/steps/0/2/0/0/5/1/0/2/10/5/8/4/11/4/11/4/14/1/6";
/// Two proposers that reject each other forever.
pub const DUEL: &str = "?model=paxos&instance=duel\
                    #/steps/0/0/0/0/0/0/2/2/2/0/0/0/1/0/0/2/0/0/0/0/1/2/0/0/2/2/2?cycle=8";
pub const DUEL_STEPS: usize = 26;
/// A participant in doubt, whose coordinator has crashed permanently.
pub const BLOCKED: &str = "?model=two-phase-commit&instance=gone-for-good\
                       #/steps/0/0/1/2/0/0/0/4/2/3/2?cycle=8";
pub const BLOCKED_STEPS: usize = 10;
/// A participant waits for a message that was lost, and nobody sends it again.
pub const DEAD_END: &str = "?model=sketches&instance=2pc-lossy#/steps/0/0/0/1?cycle=3";

impl Page {
    /// Opens the page at this query and fragment, and waits until the run is there.
    pub async fn show(&self, rest: &str) -> Result {
        // An address that differs in its fragment only would not be loaded anew.
        self.browser.client.goto("about:blank").await?;
        let address = format!("http://{}/{rest}", self.address);
        self.browser.client.goto(&address).await?;
        // The roster has its own environment, and therefore no diagram.
        if rest.starts_with("?model=roster&") {
            let hidden = "//*[@id='diagram-section'][@hidden]";
            return self.browser.wait_for(hidden).await.map(drop);
        }
        self.wait_for_diagram().await
    }

    pub async fn wait_for_diagram(&self) -> Result {
        let drawn = "//*[@id='diagram']//*[name()='svg']//*[contains(@class, 'here')]";
        self.browser.wait_for(drawn).await?;
        Ok(())
    }

    pub async fn text(&self, selector: &str) -> Result<String> {
        let found = self.browser.texts(selector).await?.into_iter().next();
        Ok(found.ok_or_else(|| format!("there is no {selector}"))?)
    }

    /// Waits until the page shows this step, with the actions that its bounds disable.
    pub async fn wait_for_step(&self, step: usize, steps: usize) -> Result {
        let place = format!("//*[@id='place'][.='step {step} of {steps}']");
        self.browser.wait_for(&place).await?;
        let bounds = "//*[@id='next'][@aria-busy='false']";
        self.browser.wait_for(bounds).await?;
        Ok(())
    }

    /// The response of the API at this path and query.
    pub async fn json(&self, path: &str) -> Result<Value> {
        let script = format!("return fetch('/api/{path}').then(response => response.json())");
        self.browser.value(&script).await
    }

    pub async fn fragment(&self) -> Result<String> {
        let address = self.browser.client.current_url().await?;
        Ok(address.fragment().unwrap_or_default().to_owned())
    }
}

/// The title of a model's property or fairness assumption.
fn title(model: &str, name: &str) -> Result<String> {
    let presentation = catalogue::model(model)?.presentation();
    Ok(presentation.title(name).to_owned())
}

async fn shows_titles(page: &Page) -> Result {
    let name = "nobody in doubt waits for a process that is down for good";
    let shown = title("two-phase-commit", name)?;
    assert_ne!(shown, name);
    page.show(BLOCKED).await?;
    for part in ["#violated", "#claims", "#examples"] {
        let text = page.text(part).await?;
        assert!(text.contains(&shown), "{part}: {text}");
        assert!(!text.contains(name), "{part}: {text}");
    }
    let subject = "subject?model=two-phase-commit&instance=gone-for-good";
    let subject = page.json(subject).await?;
    let mut properties = subject["claims"].as_array().ok_or("a list")?.iter();
    let property = properties.find(|property| property["name"] == name);
    assert_eq!(property.ok_or("the name is kept")?["title"], shown);

    let models = page.json("models").await?;
    assert_eq!(models.as_array().map(Vec::len), Some(MODELS.len()));
    for (place, entry) in MODELS.iter().enumerate() {
        for (index, mutant) in entry.mutants().iter().enumerate() {
            let mut expected = serde_json::to_value(mutant)?;
            expected["breaks_title"] = title(entry.name(), mutant.breaks)?.into();
            assert_eq!(models[place]["mutants"][index], expected);
        }
    }
    let subject = page.json("subject?model=raft&mutant=figure-8").await?;
    let mutant = &subject["about"]["mutant"];
    let breaks = mutant["breaks"].as_str().ok_or("a name")?;
    assert_eq!(mutant["breaks_title"], title("raft", breaks)?);
    Ok(())
}

async fn opens_a_mutant(page: &Page) -> Result {
    page.show("?model=raft&mutant=votes-twice").await?;
    let banner = "violated (expected): Election Safety";
    page.browser.see(banner).await?;
    // An initial state and 6 steps. Of several shortest runs it is any.
    let run = page.fragment().await?;
    assert_eq!(run.split('/').skip(2).count(), 1 + 6, "{run}");
    // It also returns there when it is opened again without a run.
    page.browser.click("parameters").await?;
    page.browser.click("reset").await?;
    let is_back = format!("location.hash === '#{run}'");
    page.browser.wait_until(&is_back).await?;
    page.browser.see(banner).await?;
    Ok(())
}

async fn says_how_claims_stand(page: &Page) -> Result {
    page.show(FIGURE_8).await?;
    let violated = "#claims .standing.violated";
    assert_eq!(page.browser.count(violated).await?, 1);
    let first = page.text("#claims > li").await?;
    assert!(first.contains("violated: "), "{first}");
    let leaders = page.browser.texts("#cluster .role2 b").await?;
    assert_eq!(leaders, ["server 1", "server 3"]);
    let heights =
        "return [...new Set([...document.querySelectorAll('#claims > li:not(.prominent)')]
        .map((item) => item.offsetHeight < 30))]";
    assert_eq!(
        page.browser.value(heights).await?,
        json!([true]),
        "one line each"
    );
    // A step before, it still held.
    page.browser.press(Key::Left).await?;
    assert_eq!(page.browser.count(violated).await?, 0);
    assert_eq!(page.text("#violated").await?, "");
    page.show("?model=paxos&instance=duel#/steps/0/0").await?;
    assert_eq!(page.browser.count("#claims .standing.pending").await?, 1);
    Ok(())
}

async fn moves(page: &Page) -> Result {
    page.show(FIGURE_8).await?;
    let place = "#place";
    assert_eq!(page.text(place).await?, "step 18 of 18");
    page.browser.press(Key::Left).await?;
    page.browser.click("◀").await?;
    assert_eq!(page.text(place).await?, "step 16 of 18");
    assert!(page.fragment().await?.ends_with("?at=16"));
    let address = page.browser.client.current_url().await?;
    page.browser.client.refresh().await?;
    page.wait_for_diagram().await?;
    assert_eq!(page.text(place).await?, "step 16 of 18");
    assert_eq!(page.browser.client.current_url().await?, address);
    page.browser.press(Key::Home).await?;
    assert_eq!(page.text(place).await?, "step 0 of 18");
    // The diagram keeps to the run, both ways.
    let beat =
        "document.querySelector('#diagram [data-step=\"13\"]').dispatchEvent(new Event('click'))";
    page.browser.value(beat).await?;
    assert_eq!(page.text(place).await?, "step 13 of 18");
    let here = "return [...document.querySelectorAll('#diagram .here')].every(beat => beat.dataset.step === '13')";
    assert_eq!(page.browser.value(here).await?, json!(true));
    page.browser.click("play").await?;
    page.wait_for_step(18, 18).await?;
    // A key applies to the run that is being loaded.
    let both = "document.querySelector('#next button').click();
        document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowLeft', bubbles: true }))";
    page.browser.value(both).await?;
    page.wait_for_step(18, 19).await?;
    assert!(page.fragment().await?.ends_with("?at=18"));
    Ok(())
}

async fn shows_a_loop(page: &Page) -> Result {
    page.show(DUEL).await?;
    let cycle = page.text(".cycle").await?;
    assert!(cycle.starts_with("these steps repeat forever"), "{cycle}");
    assert_eq!(page.browser.count(".cycle button").await?, DUEL_STEPS - 8);
    let why = page.text("#loop").await?;
    let assumption = "expiry of each timer (strong fairness)";
    assert!(why.contains(assumption), "{why}");
    assert_eq!(page.browser.count("#diagram .quorate-cycle").await?, 1);
    Ok(())
}

async fn shows_a_dead_end(page: &Page) -> Result {
    page.show(DEAD_END).await?;
    page.browser
        .see("no fair action is enabled in its last state")
        .await?;
    assert_eq!(page.browser.count("#diagram .quorate-dead-end").await?, 1);
    Ok(())
}

async fn shows_logs(page: &Page) -> Result {
    page.show(FIGURE_8).await?;
    let cells = "return [...document.querySelectorAll('#logs tr')]
        .map((row) => [...row.cells].map((cell) => cell.innerText.trim()).join('|'))";
    let rows = page.browser.value(cells).await?;
    assert_eq!(
        rows,
        json!([
            "|role|term|index 1|index 2|commit|server 1’s matchIndex|server 1’s nextIndex|server 3’s matchIndex|server 3’s nextIndex",
            "server 1|leader|4|term 2: no-op|term 4: no-op|0|||0|2",
            "server 2|follower|4|term 1: no-op||0|0|2|1|3",
            "server 3|leader|3|term 1: no-op|term 3: no-op|1|0|2||",
        ])
    );
    let columns = "return new Set([...document.querySelectorAll('#logs tbody tr')]
        .map((row) => row.cells[3].getBoundingClientRect().left)).size";
    assert_eq!(page.browser.value(columns).await?, json!(1));

    page.show("?model=multi-paxos&mutant=skips-phase-1").await?;
    page.browser.see("ballot 2:").await?;
    let logs = page.text("#logs").await?;
    assert!(!logs.contains("term"), "{logs}");
    Ok(())
}

async fn takes_a_step(page: &Page) -> Result {
    page.show("?model=two-phase-commit&instance=small").await?;
    assert_eq!(page.browser.count("mark").await?, 0);
    page.browser
        .click("coordinator receives Begin from client")
        .await?;
    page.browser
        .wait_for("//*[@id='place'][.='step 1 of 1']")
        .await?;
    let marks = page.browser.texts("#panels mark").await?;
    assert_eq!(marks, ["working", "Deadline(t1.1)"]);
    let faults = page.text("#next .faults").await?;
    assert!(faults.contains("coordinator crashes"), "{faults}");
    // Another action in the middle of a run is the beginning of another run.
    page.browser.click("start").await?;
    page.browser.click("coordinator crashes").await?;
    page.browser
        .wait_for("//*[@id='panels']//article[contains(@class, 'down')]")
        .await?;
    Ok(())
}

async fn finds_a_state(page: &Page) -> Result {
    page.show("?model=two-phase-commit&instance=small").await?;
    let property = title("two-phase-commit", "all commit")?;
    page.browser.click(&format!("example: {property}")).await?;
    page.browser
        .wait_for("//*[contains(@class, 'standing') and contains(@class, 'example')]")
        .await?;
    assert!(page.fragment().await?.starts_with("/steps/0/"));
    page.browser.click("check all properties").await?;
    page.browser.see("The search visited every state").await?;
    page.browser.see("Search verdict: holds").await?;
    page.browser.see("states were searched.").await?;
    Ok(())
}

/// Texts of the diagram that meet, or leave it.
const OVERLAPS: &str = "
    const frame = document.querySelector('#diagram > svg')?.getBoundingClientRect();
    const texts = [...document.querySelectorAll('#diagram > svg text')].map(text => [text.textContent, text.getBoundingClientRect()]);
    const out = texts.filter(([, box]) => box.left < frame.left - 1 || box.right > frame.right + 1).map(([text]) => text);
    const meet = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 3 && b.top < a.bottom - 3;
    texts.forEach(([one, box], place) => texts.slice(place + 1)
        .filter(([, other]) => meet(box, other)).forEach(([other]) => out.push(`${one} meets ${other}`)));
    return out";

/// Processes and messages of the picture that overlap.
const COLLISIONS: &str = "
    const all = [...document.querySelectorAll('#cluster button')].map((it) => [it.textContent, it.getBoundingClientRect()]);
    const meet = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    return all.flatMap(([one, box], place) => all.slice(place + 1).filter(([, other]) => meet(box, other)).map(([other]) => [one, other]))";

async fn fits(page: &Page) -> Result {
    for (width, height, scheme) in [
        (1366, 800, Scheme::Light),
        (1440, 900, Scheme::Dark),
        (390, 844, Scheme::Light),
        (390, 844, Scheme::Dark),
    ] {
        page.browser.resize(width, height, scheme).await?;
        for run in [FIGURE_8, DUEL, BLOCKED] {
            page.show(run).await?;
            is_readable(page, &format!("{width} wide, {scheme:?}: {run}")).await?;
        }
    }
    Ok(())
}

/// The page has nothing that overlaps, is faint, lacks a name or is wider than the window.
pub async fn is_readable(page: &Page, shown: &str) -> Result {
    assert_eq!(page.browser.axe_violations().await?, json!([]), "{shown}");
    has_room(page, shown).await
}

async fn has_room(page: &Page, shown: &str) -> Result {
    let none: Value = json!([]);
    for (what, script) in [("diagram", OVERLAPS), ("picture", COLLISIONS)] {
        let found = page.browser.value(script).await?;
        assert_eq!(found, none, "{what}, {shown}");
    }
    let fits = "return document.documentElement.scrollWidth <= innerWidth";
    assert_eq!(page.browser.value(fits).await?, json!(true), "{shown}");
    Ok(())
}

/// The query that selects an instance. A plus sign in its name would stand for a space.
pub fn query_of(model: &str, instance: &str) -> String {
    format!("?model={model}&instance={}", instance.replace('+', "%2B"))
}

async fn all_fit(page: &Page) -> Result {
    page.browser.resize(1366, 800, Scheme::Light).await?;
    for entry in MODELS {
        for listed in entry.instances() {
            let query = query_of(entry.name(), listed.instance);
            let run = format!("{query}#/steps/0/0/0");
            page.show(&run).await?;
            page.wait_for_step(2, 2).await?;
            is_readable(page, &run).await?;
            for step in [1, 0] {
                page.browser.press(Key::Left).await?;
                page.wait_for_step(step, 2).await?;
                has_room(page, &format!("step {step} of {run}")).await?;
            }
        }
    }
    Ok(())
}

async fn guides(page: &Page) -> Result {
    page.show("?model=two-phase-commit&tour=blocking").await?;
    let tours = catalogue::model("two-phase-commit")?.tours();
    let tour = tours.iter().find(|tour| tour.name == "blocking");
    let tour = tour.ok_or("the tour exists")?;
    let (_, blocked) = tour.runs[0].texts.last().ok_or("a text")?;
    let (_, recovers) = &tour.runs[1].texts[0];
    page.browser.see(tour.title).await?;
    for _ in 1..tour.runs[0].texts.len() {
        page.browser.click("next").await?;
    }
    page.browser.see(blocked).await?;
    assert_eq!(page.text("#place").await?, "step 10 of 10");
    // The next text is about another instance.
    page.browser.click("next").await?;
    page.browser.see(recovers).await?;
    page.browser.click("back").await?;
    page.browser.see(blocked).await?;
    Ok(())
}

async fn guides_by_keyboard(page: &Page) -> Result {
    let tour = "?model=two-phase-commit&tour=blocking";
    page.show(tour).await?;
    let stops = page.json(&format!("tour{tour}")).await?;
    let stops = stops["stops"].as_array().ok_or("a list")?.len();
    let is_at =
        |stop| format!("document.querySelector('#tour-place').innerText === '{stop} of {stops}'");
    page.browser.click("next").await?;
    for stop in 2..stops {
        page.browser.wait_until(&is_at(stop)).await?;
        page.browser.press(Key::Enter).await?;
    }
    page.browser.wait_until(&is_at(stops)).await?;
    let focus = page
        .browser
        .value("return document.activeElement.id")
        .await?;
    assert_eq!(focus, "tour-next");

    page.show(tour).await?;
    for _ in 0..=BLOCKED_STEPS {
        page.browser.press(Key::Right).await?;
    }
    page.browser.wait_until(&is_at(7)).await?;
    page.browser.press(Key::Left).await?;
    page.browser.wait_until(&is_at(6)).await
}

async fn guides_on_a_phone(page: &Page) -> Result {
    page.browser.resize(390, 844, Scheme::Dark).await?;
    page.show("?model=raft&tour=log").await?;
    page.browser.click("next").await?;
    assert_eq!(page.browser.value("return scrollY").await?, 0);
    let is_in_view = "scrollTo(0, 900);
        const box = document.querySelector('#tour-text').getBoundingClientRect();
        return [scrollY, box.top >= 0 && box.bottom <= innerHeight]";
    assert_eq!(page.browser.value(is_in_view).await?, json!([900, true]));
    page.browser.value("scrollTo(0, 0)").await?;
    Ok(())
}

async fn refuses(page: &Page) -> Result {
    page.browser
        .client
        .goto(&format!("http://{}/#/steps/0/99", page.address))
        .await?;
    page.browser.see("step 1 has no action 99").await?;
    page.browser
        .click("Open the model without this run.")
        .await?;
    page.wait_for_step(0, 0).await?;
    page.browser
        .client
        .goto(&format!("http://{}/?model=rafd", page.address))
        .await?;
    page.browser.see("did you mean 'raft'").await?;
    // The browser logs each refusal. This also shows that the console can be read.
    let errors = page.browser.console_errors().await?.to_string();
    assert!(errors.contains("404"), "{errors}");
    page.show("").await?;
    page.browser.console_errors().await?;
    Ok(())
}
