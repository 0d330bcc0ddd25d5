//! Chromium, driven by WebDriver.

use std::error::Error;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use fantoccini::actions::{InputSource, KeyAction, KeyActions};
use fantoccini::elements::Element;
use fantoccini::key::Key;
use fantoccini::wd::WebDriverCompatibleCommand;
use fantoccini::{Client, ClientBuilder, Locator};
use http::Method;
use hyper_util::client::legacy::connect::HttpConnector;
use quorate_test_support::{Process, command_of};
use serde_json::{Value, json};
use tempfile::TempDir;
use url::{ParseError, Url};

pub type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// How long the page may take for anything: much longer than it needs.
const PATIENCE: Duration = Duration::from_secs(60);

/// How often a driver is started that ends at once.
const DRIVER_STARTS_MAX: usize = 8;

/// How wide the window is, in pixels.
const WIDTH: u32 = 1600;

/// The browser and its driver, installed.
#[derive(Clone)]
pub struct Tools {
    browser: PathBuf,
    driver: PathBuf,
}

/// The accessibility checker, which `tools/install` installs.
const AXE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../tools/page/node_modules/axe-core/axe.min.js"
);

impl Tools {
    /// Finds them, or returns what is missing.
    pub fn find() -> std::result::Result<Self, &'static str> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let find = |name: &str| {
            let mut candidates = std::env::split_paths(&path).map(|directory| directory.join(name));
            candidates.find(|candidate| candidate.is_file())
        };
        if !Path::new(AXE).is_file() {
            return Err("axe-core");
        }
        Ok(Self {
            browser: find("chromium").ok_or("chromium")?,
            driver: find("chromedriver").ok_or("chromedriver")?,
        })
    }
}

/// A running driver; it ends with the value.
struct Driver {
    _process: Process,
    url: String,
}

impl Driver {
    /// A driver takes a free port in two steps, between which another may come first: then it ends, and is
    /// started again.
    fn start(program: &Path) -> Result<Self> {
        for _ in 0..DRIVER_STARTS_MAX {
            if let Some(driver) = Self::try_start(program)? {
                return Ok(driver);
            }
        }
        Err("the driver ended before it was ready, each time that it was started".into())
    }

    /// A driver, or nothing if it has ended.
    fn try_start(program: &Path) -> Result<Option<Self>> {
        let mut command = command_of(program, ["--port=0"]);
        let mut process = Process::start(command.stdout(Stdio::piped()).stderr(Stdio::null()));
        let output = process.stdout.take().ok_or("the driver has an output")?;
        let mut driver = Self {
            _process: process,
            url: String::new(),
        };
        for line in BufReader::new(output).lines() {
            if let Some((_, port)) = line?.split_once("started successfully on port ") {
                driver.url = format!("http://127.0.0.1:{}", port.trim_end_matches('.'));
                return Ok(Some(driver));
            }
        }
        Ok(None)
    }
}

/// A command of Chromium's own protocol: for what WebDriver cannot.
#[derive(Debug)]
struct ChromiumCommand {
    name: &'static str,
    parameters: Value,
}

impl WebDriverCompatibleCommand for ChromiumCommand {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> std::result::Result<Url, ParseError> {
        let session = session.expect("the browser runs");
        base.join(&format!("session/{session}/goog/cdp/execute"))
    }

    fn method_and_body(&self, _: &Url) -> (Method, Option<String>) {
        let body = json!({ "cmd": self.name, "params": self.parameters });
        (Method::POST, Some(body.to_string()))
    }
}

/// Takes the entries of the browser's console.
#[derive(Debug)]
struct ConsoleCommand;

impl WebDriverCompatibleCommand for ConsoleCommand {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> std::result::Result<Url, ParseError> {
        let session = session.expect("the browser runs");
        base.join(&format!("session/{session}/se/log"))
    }

    fn method_and_body(&self, _: &Url) -> (Method, Option<String>) {
        (Method::POST, Some(json!({ "type": "browser" }).to_string()))
    }
}

/// The colours that a reader prefers.
#[derive(Clone, Copy, Debug)]
pub enum Scheme {
    Light,
    Dark,
}

/// A browser with a profile of its own. It ends when its session is [closed](Browser::close).
pub struct Browser {
    pub client: Client,
    _driver: Driver,
    _profile: TempDir,
}

impl Browser {
    pub async fn start(tools: &Tools) -> Result<Self> {
        let driver = Driver::start(&tools.driver)?;
        let profile = tempfile::tempdir()?;
        let arguments = [
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-quic",
            "--disable-dev-shm-usage",
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
        ];
        let mut arguments: Vec<String> = arguments.map(str::to_owned).to_vec();
        arguments.push(format!("--window-size={WIDTH},1200"));
        arguments.push(format!("--user-data-dir={}", profile.path().display()));
        let capabilities = json!({
            "goog:chromeOptions": { "args": arguments, "binary": tools.browser },
            "goog:loggingPrefs": { "browser": "SEVERE" },
        });
        let capabilities = capabilities.as_object().expect("an object").clone();
        let mut builder = ClientBuilder::new(HttpConnector::new());
        builder.capabilities(capabilities);
        Ok(Self {
            client: builder.connect(&driver.url).await?,
            _driver: driver,
            _profile: profile,
        })
    }

    /// Gives the page this many pixels, and these colours.
    pub async fn resize(&self, width: u32, height: u32, scheme: Scheme) -> Result {
        let scheme = match scheme {
            Scheme::Light => "light",
            Scheme::Dark => "dark",
        };
        let size =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        let media = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        for (name, parameters) in [
            ("Emulation.setDeviceMetricsOverride", size),
            ("Emulation.setEmulatedMedia", media),
        ] {
            let command = ChromiumCommand { name, parameters };
            self.client.issue_cmd(command).await?;
        }
        Ok(())
    }

    /// The value of a script.
    pub async fn value(&self, script: &str) -> Result<Value> {
        Ok(self.client.execute(script, Vec::new()).await?)
    }

    /// Waits until a script's expression is true.
    pub async fn wait_until(&self, condition: &str) -> Result {
        let (script, start) = (format!("return Boolean({condition})"), Instant::now());
        while self.value(&script).await? != true {
            if start.elapsed() > PATIENCE {
                return Err(format!("never true: {condition}").into());
            }
        }
        Ok(())
    }

    /// The console's errors since the last call.
    pub async fn console_errors(&self) -> Result<Value> {
        Ok(self.client.issue_cmd(ConsoleCommand).await?)
    }

    /// The accessibility rules that the page violates, each with the offending elements.
    pub async fn axe_violations(&self) -> Result<Value> {
        let run = "return axe.run({ preload: false, resultTypes: ['violations'] }).then(({ violations }) =>
            violations.map(({ id, nodes }) => [id, nodes.map((node) => node.html)]))";
        if self.value("return typeof axe").await? == "undefined" {
            self.value(&std::fs::read_to_string(AXE)?).await?;
        }
        self.value(run).await
    }

    /// Presses a key, wherever the focus is.
    pub async fn press(&self, key: Key) -> Result {
        self.press_character(char::from(key)).await
    }

    pub async fn press_character(&self, value: char) -> Result {
        let keys = KeyActions::new("keyboard".to_owned()).then(KeyAction::Down { value });
        let keys = keys.then(KeyAction::Up { value });
        Ok(self.client.perform_actions(keys).await?)
    }

    /// Sends an input event by Chromium's own protocol.
    pub async fn dispatch(&self, name: &'static str, parameters: Value) -> Result {
        let command = ChromiumCommand { name, parameters };
        self.client.issue_cmd(command).await?;
        Ok(())
    }

    /// Clicks the middle of an element with the mouse. Unlike `Element::click`, this also works for
    /// a line, whose box may be empty.
    pub async fn click_on(&self, selector: &str) -> Result {
        let middle = self.middle_of(selector).await?;
        self.mouse("mousePressed", &middle, 1).await?;
        self.mouse("mouseReleased", &middle, 1).await
    }

    /// Waits for an element, and returns the coordinates of its middle.
    pub async fn middle_of(&self, selector: &str) -> Result<Value> {
        let element = format!("document.querySelector({})", json!(selector));
        self.wait_until(&element).await?;
        let middle = format!(
            "const box = {element}.getBoundingClientRect();
             return [box.x + box.width / 2, box.y + box.height / 2]"
        );
        self.value(&middle).await
    }

    /// Presses or releases the left button. `count` is 2 in the second click of a double click.
    pub async fn mouse(&self, kind: &str, point: &Value, count: usize) -> Result {
        let parameters = json!({
            "type": kind, "x": point[0], "y": point[1], "button": "left", "clickCount": count,
        });
        self.dispatch("Input.dispatchMouseEvent", parameters).await
    }

    /// Ends the browser.
    pub async fn close(self) -> Result {
        Ok(self.client.close().await?)
    }

    /// Waits for an element.
    pub async fn wait_for(&self, xpath: &str) -> Result<Element> {
        let wait = self.client.wait().at_most(PATIENCE);
        Ok(wait.for_element(Locator::XPath(xpath)).await?)
    }

    /// Waits until the page has this text somewhere.
    pub async fn see(&self, text: &str) -> Result {
        let anywhere = format!("//body//*[contains(normalize-space(.), \"{text}\")]");
        self.wait_for(&anywhere).await?;
        Ok(())
    }

    /// Waits for a link or button of this text and clicks it.
    pub async fn click(&self, text: &str) -> Result {
        // The page may replace the element at any moment, so one script finds it and clicks it.
        let click = format!(
            "[...document.querySelectorAll('a, button:enabled')]
                .filter((it) => it.checkVisibility() && it.innerText.trim() === {})
                .slice(0, 1).map((it) => (it.focus(), it.click())).length",
            json!(text)
        );
        self.wait_until(&click).await
    }

    /// How many elements a CSS selector selects.
    pub async fn count(&self, selector: &str) -> Result<usize> {
        Ok(self.client.find_all(Locator::Css(selector)).await?.len())
    }

    /// The texts of the elements that a CSS selector selects.
    pub async fn texts(&self, selector: &str) -> Result<Vec<String>> {
        let all = format!("[...document.querySelectorAll({})]", json!(selector));
        let script = format!("return {all}.map((it) => (it.innerText ?? it.textContent).trim())");
        Ok(serde_json::from_value(self.value(&script).await?)?)
    }

    /// Leaves a picture of all of the page for people.
    pub async fn picture(&self, name: &str) -> Result {
        let height = "return document.documentElement.scrollHeight";
        let height = self.client.execute(height, Vec::new()).await?;
        let height = u32::try_from(height.as_u64().ok_or("a height")?)?;
        let frame = 150;
        let window = (WIDTH, height.max(1000) + frame);
        self.client.set_window_size(window.0, window.1).await?;
        let picture = self.client.screenshot().await?;
        let pictures = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("explorer");
        std::fs::create_dir_all(&pictures)?;
        Ok(std::fs::write(
            pictures.join(format!("{name}.png")),
            picture,
        )?)
    }
}
