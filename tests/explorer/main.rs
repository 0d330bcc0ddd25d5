//! The Explorer in a real browser: [its own page](page), and [Stateright's](stateright_page).
//!
//! Without Chromium, its driver and axe these tests are ignored, but fail where the environment variable `CI` is
//! set. Each leaves a picture of what it saw in the target directory, under `explorer`.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};
use quorate_checker::explorer::Site;
use quorate_models::catalogue;
use serde_json::json;

mod actor_models;
mod browser;
mod cargo_actors;
mod explanations;
mod first_minute;
mod first_screen;
mod front;
mod handing_on;
mod input;
mod page;
mod picture;
mod place;
mod properties;
mod statements;
mod stateright_page;
mod tours;
mod zoom;

use browser::{Browser, Result, Tools};

type Test = for<'a> fn(&'a Page) -> Pin<Box<dyn Future<Output = Result> + 'a>>;

fn main() -> ExitCode {
    if std::env::var_os(cargo_actors::AS_CARGO_ACTORS).is_some() {
        return quorate_actors::command::main();
    }
    if std::env::var_os(statements::AS_CARGO_PLAIN).is_some() {
        return quorate_plain::command::main();
    }
    let arguments = Arguments::from_args();
    let tools = Tools::find();
    if let Err(missing) = &tools {
        eprintln!("explorer: {missing} is not installed, and tools/install installs it");
    }
    let ignored = tools.is_err() && std::env::var_os("CI").is_none();
    let tests = [
        stateright_page::TESTS,
        page::TESTS,
        page::LARGE,
        first_minute::TESTS,
        handing_on::TESTS,
        zoom::TESTS,
        properties::TESTS,
        actor_models::TESTS,
        cargo_actors::TESTS,
        explanations::TESTS,
        explanations::LARGE,
        input::TESTS,
        place::TESTS,
        statements::TESTS,
        first_screen::TESTS,
        picture::TESTS,
        tours::TESTS,
    ];
    let trials = tests.concat().into_iter().map(|(name, test)| {
        let mut large = page::LARGE.iter().chain(explanations::LARGE);
        let is_large = large.any(|(large, _)| *large == name);
        trial(tools.clone().ok(), name, test).with_ignored_flag(ignored || is_large)
    });
    libtest_mimic::run(&arguments, trials.collect()).exit_code()
}

fn trial(tools: Option<Tools>, name: &'static str, test: Test) -> Trial {
    Trial::test(name, move || {
        let tools = tools.ok_or("there is no browser")?;
        in_browser(&tools, name, test).map_err(|e| e.to_string().into())
    })
}

/// Serves the catalogue, opens a browser, and takes a picture when the test is over. An address that
/// names no model opens two-phase commit with two participants.
fn in_browser(tools: &Tools, name: &str, test: Test) -> Result {
    let site = Site::claim("127.0.0.1:0")?;
    let address = site.host_and_port();
    let entry = catalogue::model("two-phase-commit")?;
    let opened = entry.open(&entry.selection().in_instance("small"))?;
    std::thread::spawn(move || site.serve(opened, catalogue::MODELS));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let page = Page {
        browser: runtime.block_on(Browser::start(tools))?,
        address,
    };
    // The browser ends with its session: also when the test fails.
    let tested = catch_unwind(AssertUnwindSafe(|| runtime.block_on(page.checked(test))));
    runtime.block_on(page.browser.picture(name))?;
    runtime.block_on(page.browser.close())?;
    tested.unwrap_or_else(|panic| resume_unwind(panic))
}

/// The Explorer in a browser.
struct Page {
    browser: Browser,
    address: String,
}

impl Page {
    /// Runs a test. On our own page, it must leave no console error and no violation of axe's rules.
    async fn checked(&self, test: Test) -> Result {
        test(self).await?;
        if self.browser.client.title().await? != "Stateright Explorer" {
            assert_eq!(self.browser.console_errors().await?, json!([]));
            assert_eq!(self.browser.axe_violations().await?, json!([]));
        }
        Ok(())
    }
}
