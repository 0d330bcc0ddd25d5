//! What differs between the two pages, for the tests that apply to both.

use fantoccini::key::Key;

use super::Page;
use super::browser::Result;

/// One of the two pages.
#[derive(Clone, Copy)]
pub struct Front {
    /// The flag of `explore` that selects the page.
    pub flag: &'static str,
    /// The page's path on the catalogue's server.
    pub path: &'static str,
    /// The key that shows the previous step.
    pub back: Key,
    /// The button that checks all properties.
    pub check: &'static str,
    /// Selects the first of the next actions.
    pub choice: &'static str,
    /// Selects the current step in the list of steps.
    pub step: &'static str,
    /// Selects the box in which the diagram scrolls.
    pub diagram: &'static str,
}

pub const STATERIGHT: Front = Front {
    flag: "",
    path: "stateright/",
    back: Key::Up,
    check: "Run to completion",
    choice: "#choices a",
    step: ".path-list .is-selected-state",
    diagram: ".hscroll",
};

pub const QUORATE: Front = Front {
    flag: "--quorate",
    path: "",
    back: Key::Left,
    check: "check all properties",
    choice: "#next button",
    step: "#steps [aria-current]",
    diagram: "#diagram",
};

impl Front {
    /// Opens this page of the catalogue at a query and a fragment, and waits for the state.
    pub async fn show(self, page: &Page, rest: &str) -> Result {
        // An address that differs only in its fragment would not be loaded again.
        page.browser.client.goto("about:blank").await?;
        let address = format!("http://{}/{}{rest}", page.address, self.path);
        page.browser.client.goto(&address).await?;
        let has_state = "document.querySelector('#events b')";
        page.browser.wait_until(has_state).await
    }

    /// Checks all properties, and waits until the search has ended.
    pub async fn search(self, page: &Page) -> Result {
        page.browser.click(self.check).await?;
        let has_ended = "/Done|The search (visited|ended|stopped)/.test(document.body.innerText)";
        page.browser.wait_until(has_ended).await
    }
}

pub async fn wait_for_step(page: &Page, step: usize) -> Result {
    let start = match step {
        0 => "The initial state".to_owned(),
        _ => format!("{step}. "),
    };
    let heading = "document.querySelector('#events b')?.innerText";
    let condition = format!("{heading}.startsWith('{start}')");
    page.browser.wait_until(&condition).await
}
