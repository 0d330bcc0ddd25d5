//! Zooming and panning the graph of states.

use fantoccini::key::Key;
use serde_json::{Value, json};

use super::browser::{Result, Scheme};
use super::{Page, Test};

pub const TESTS: &[(&str, Test)] = &[
    ("the_graph_opens_with_every_state_in_view", |page| {
        Box::pin(opens_whole(page))
    }),
    ("buttons_and_keys_zoom_and_pan_the_graph", |page| {
        Box::pin(obeys_buttons_and_keys(page))
    }),
    (
        "the_wheel_and_a_pinch_zoom_the_graph_about_the_pointer",
        |page| Box::pin(zooms_about_the_pointer(page)),
    ),
    ("a_drag_moves_the_graph_and_opens_no_state", |page| {
        Box::pin(drags(page))
    }),
];

/// An instance whose graph is several windows wide.
const WIDE: &str = "?model=three-phase-commit&instance=failure-free";

/// A successor of the initial state, which is drawn next to it.
const SECOND: &str = "#graph .node[href='#/steps/0/3']";

/// The number of states that are not entirely in view.
const HIDDEN: &str = "[...document.querySelectorAll('#graph .node')].filter((it) => {
    const [frame, box] = [document.querySelector('#graph'), it].map((part) => part.getBoundingClientRect());
    return box.left < Math.max(frame.left, 0) || box.right > Math.min(frame.right, innerWidth)
        || box.top < Math.max(frame.top, 0) || box.bottom > Math.min(frame.bottom, innerHeight);
}).length";

async fn open(page: &Page, width: u32, height: u32, scheme: Scheme) -> Result {
    page.browser.resize(width, height, scheme).await?;
    page.show(WIDE).await?;
    page.browser.click("state graph").await?;
    page.browser.see("reachable states.").await
}

async fn hidden(page: &Page) -> Result<Value> {
    page.browser.value(&format!("return {HIDDEN}")).await
}

/// An expression for the middle and the width of the second state, in pixels.
fn placement() -> String {
    let state = format!("document.querySelector({})", json!(SECOND));
    format!(
        "((it) => [it.x + it.width / 2, it.y + it.height / 2, it.width])\
         ({state}.getBoundingClientRect())"
    )
}

async fn place(page: &Page) -> Result<[f64; 3]> {
    let script = format!("return {}", placement());
    Ok(serde_json::from_value(page.browser.value(&script).await?)?)
}

/// Waits until the second state has this middle and this width.
async fn wait_for_place(page: &Page, expected: [f64; 3]) -> Result {
    let (found, expected) = (placement(), json!(expected));
    let is_near = format!("{found}.every((it, index) => Math.abs(it - {expected}[index]) < 3)");
    page.browser.wait_until(&is_near).await
}

async fn opens_whole(page: &Page) -> Result {
    let browser = &page.browser;
    for (width, height, scheme) in [(390, 844, Scheme::Dark), (1440, 900, Scheme::Light)] {
        open(page, width, height, scheme).await?;
        assert!(browser.count("#graph .node").await? > 20);
        assert_eq!(hidden(page).await?, 0, "{width} wide");
        assert_eq!(browser.axe_violations().await?, json!([]));
    }
    browser.click("current state").await?;
    assert_ne!(hidden(page).await?, 0);
    browser.click("close").await?;
    browser.click("state graph").await?;
    browser.see("reachable states.").await?;
    assert_eq!(hidden(page).await?, 0, "opened again");
    browser.resize(800, 600, Scheme::Light).await?;
    browser.wait_until(&format!("{HIDDEN} === 0")).await
}

async fn obeys_buttons_and_keys(page: &Page) -> Result {
    let browser = &page.browser;
    open(page, 1440, 900, Scheme::Light).await?;
    let whole = place(page).await?;
    for (zoom_in, back) in [("+", "−"), ("current state", "whole graph")] {
        browser.click(zoom_in).await?;
        assert!(place(page).await?[2] > 1.4 * whole[2], "{zoom_in}");
        browser.click(back).await?;
        wait_for_place(page, whole).await?;
    }
    for (zoom_in, back) in [('+', '-'), ('1', '0')] {
        browser.press_character(zoom_in).await?;
        let [x, y, width] = place(page).await?;
        assert!(width > 1.4 * whole[2], "{zoom_in}");
        browser.press(Key::Right).await?;
        wait_for_place(page, [x - 80.0, y, width]).await?;
        browser.press_character(back).await?;
        wait_for_place(page, whole).await?;
    }

    // The view follows the focus to a state that was out of view.
    browser.press_character('1').await?;
    let focus_last = "const state = [...document.querySelectorAll('#graph .node')].at(-1);
        const isInView = () => state.getBoundingClientRect().right < innerWidth;
        return [isInView(), (state.focus(), isInView())]";
    assert_eq!(browser.value(focus_last).await?, json!([false, true]));
    Ok(())
}

async fn zooms_about_the_pointer(page: &Page) -> Result {
    let browser = &page.browser;
    open(page, 1440, 900, Scheme::Light).await?;
    let [x, y, width] = place(page).await?;
    let wheel = json!({ "type": "mouseWheel", "x": x, "y": y, "deltaX": 0, "deltaY": -120 });
    browser.dispatch("Input.dispatchMouseEvent", wheel).await?;
    wait_for_place(page, [x, y, 1.5 * width]).await?;

    browser.click("whole graph").await?;
    let fingers = |gap: f64| json!([{ "x": x, "y": y - gap }, { "x": x, "y": y + gap }]);
    for (kind, points) in [
        ("touchStart", fingers(40.0)),
        ("touchMove", fingers(80.0)),
        ("touchEnd", json!([])),
    ] {
        let touch = json!({ "type": kind, "touchPoints": points });
        browser.dispatch("Input.dispatchTouchEvent", touch).await?;
    }
    wait_for_place(page, [x, y, 2.0 * width]).await
}

async fn drags(page: &Page) -> Result {
    let browser = &page.browser;
    open(page, 1440, 900, Scheme::Light).await?;
    browser.click("current state").await?;
    let [x, y, width] = place(page).await?;
    for (kind, offset) in [
        ("mousePressed", 0.0),
        ("mouseMoved", 10.0),
        ("mouseMoved", 30.0),
        ("mouseReleased", 30.0),
    ] {
        let mouse = json!({
            "type": kind, "x": x - offset, "y": y - offset, "button": "left", "clickCount": 1,
        });
        browser.dispatch("Input.dispatchMouseEvent", mouse).await?;
    }
    let dragged = [x - 30.0, y - 30.0, width];
    wait_for_place(page, dragged).await?;
    assert_eq!(page.fragment().await?, "");

    // A click still opens the state, and keeps the view.
    browser.click_on(SECOND).await?;
    let opened = "//*[@id='graph']//*[@aria-current][@href='#/steps/0/3']";
    browser.wait_for(opened).await?;
    wait_for_place(page, dragged).await
}
