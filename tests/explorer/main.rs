//! The Explorer in a real browser: [its own page](page), and here Stateright's behind it.
//!
//! Without Chromium, its driver and axe these tests are ignored, but fail where the environment variable `CI` is
//! set. Each leaves a picture of what it saw in the target directory, under `explorer`.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};
use quorate::protocol::Protocol;
use quorate_checker::explorer::{About, Exhibit, Opened, Site, address_of_run};
use quorate_checker::{Claimed, Condition, Property, Run, Settings};
use quorate_models::atomic_commit::application::Clients;
use quorate_models::catalogue;
use quorate_models::two_phase_commit::liveness::{self, IN_DOUBT_DECIDES};
use quorate_models::two_phase_commit::mutants::{
    MUTANTS, Mutant, MutatedTwoPhaseCommit as TwoPhaseCommit, unmutated,
};
use quorate_models::two_phase_commit::parameters::{INSTANCES, Parameters};
use quorate_models::two_phase_commit::{self, Model};
use quorate_system::{
    Action, Application, Disk, NetworkKind, Processes, System, SystemState, explore,
};
use serde_json::json;
use stateright::Model as _;

mod actor_models;
mod browser;
mod cargo_actors;
mod first_minute;
mod free_play;
mod handing_on;
mod page;
mod properties;
mod zoom;

use browser::{Browser, Result, Tools};

type TheModel = Model<TwoPhaseCommit>;
type TheState = SystemState<TwoPhaseCommit, Clients>;

fn main() -> ExitCode {
    if std::env::var_os(cargo_actors::AS_CARGO_ACTORS).is_some() {
        return quorate_actors::command::main();
    }
    let arguments = Arguments::from_args();
    let tools = Tools::find();
    if let Err(missing) = &tools {
        eprintln!("explorer: {missing} is not installed, and tools/install installs it");
    }
    let ignored = tools.is_err() && std::env::var_os("CI").is_none();
    let trials = trials(tools.as_ref().ok()).into_iter();
    let trials = trials.map(|trial| {
        let is_large = page::LARGE.iter().any(|(name, _)| *name == trial.name());
        trial.with_ignored_flag(ignored || is_large)
    });
    libtest_mimic::run(&arguments, trials.collect()).exit_code()
}

fn trials(tools: Option<&Tools>) -> Vec<Trial> {
    let trial = |name, parameters, test: Test<_>| trial(tools, name, parameters, claimed, test);
    let default = || INSTANCES.parameters("default");
    let mut trials = vec![
        trial("the_page_lists_the_properties", default(), |page| {
            Box::pin(lists_properties(page))
        }),
        trial("a_click_takes_a_step_and_draws_it", default(), |page| {
            Box::pin(a_click_takes_a_step(page))
        }),
        trial(
            "only_what_changes_something_is_offered",
            buffered(),
            |page| Box::pin(nothing_is_ignored(page)),
        ),
        trial(
            "a_runs_address_opens_it_with_its_crash",
            default(),
            |page| Box::pin(opens_a_run(page)),
        ),
        trial("every_kind_of_event_is_drawn", buffered(), |page| {
            Box::pin(draws_every_event(page))
        }),
        trial(
            "running_to_completion_finishes",
            INSTANCES.parameters("small"),
            |page| Box::pin(runs_to_completion(page)),
        ),
        trial(
            "a_mutants_counterexample_opens_under_the_address_that_its_report_prints",
            INSTANCES.parameters(mutant().instance),
            |page| Box::pin(opens_a_counterexample(page)),
        ),
        trial(
            "a_lasso_opens_as_a_path_of_its_stem_and_one_turn",
            stabilising_bag(),
            |page| Box::pin(opens_a_lasso(page)),
        ),
    ];
    let of_page = [
        page::TESTS,
        page::LARGE,
        first_minute::TESTS,
        free_play::TESTS,
        handing_on::TESTS,
        zoom::TESTS,
        properties::TESTS,
        actor_models::TESTS,
        cargo_actors::TESTS,
    ]
    .concat();
    let of_page = of_page.into_iter();
    trials.extend(of_page.map(|(name, test)| trial(name, default(), test)));
    trials
}

/// Makes a model of these parameters with its claims.
type Build<P, Q> = fn(&Q) -> Claimed<System<P, Clients>>;

type Test<P> = for<'a> fn(&'a Page<P>) -> Pin<Box<dyn Future<Output = Result> + 'a>>;

/// A test of a page that serves a model of these parameters.
fn trial<P, Q>(
    tools: Option<&Tools>,
    name: &'static str,
    parameters: Q,
    build: Build<P, Q>,
    test: Test<P>,
) -> Trial
where
    P: Protocol + 'static,
    Q: Clone + Send + Sync + 'static,
    Clients: Application<P>,
    System<P, Clients>: Send + Sync,
    SystemState<P, Clients>: Send + Sync,
    Action<P>: Send + Sync,
{
    let tools = tools.cloned();
    Trial::test(name, move || {
        let tools = tools.ok_or("there is no browser")?;
        in_browser(&tools, name, parameters, build, test).map_err(|e| e.to_string().into())
    })
}

async fn lists_properties(page: &Page) -> Result {
    let browser = &page.browser;
    page.open("").await?;
    let Claimed { properties, .. } = claimed(&INSTANCES.parameters("default"));
    let is_of_states = |claim: &&Property<TheModel>| {
        matches!(
            claim.condition,
            Condition::Always(_) | Condition::Sometimes(_)
        )
    };
    let names = properties.iter().filter(is_of_states);
    let names: Vec<&str> = names.map(|claim| claim.name).collect();
    browser.see(&format!("Always {}", names[0])).await?;
    assert_eq!(browser.client.title().await?, "Stateright Explorer");
    let text = browser.texts("body").await?.concat();
    for name in names {
        assert!(text.contains(name), "{name:?} is listed: {text}");
    }
    Ok(())
}

async fn a_click_takes_a_step(page: &Page) -> Result {
    let browser = &page.browser;
    page.open("").await?;
    browser.click("Init 0").await?;
    page.wait_for_path(2).await?;
    let action = "the application submits Begin to coordinator";
    browser.click(action).await?;
    page.wait_for_path(3).await?;
    let address = browser.client.current_url().await?;
    assert_eq!(address.fragment(), Some("/steps/0/0"));
    let lanes = browser.texts(".hscroll > svg .quorate-name").await?;
    assert_eq!(lanes[0], "application");
    assert_eq!(lanes[1..], page.model.names());
    assert_eq!(page.drawn("request").await?, 1);
    Ok(())
}

async fn nothing_is_ignored(page: &Page) -> Result {
    let browser = &page.browser;
    page.open("#/steps/0/0").await?;
    page.wait_for_path(3).await?;
    assert!(browser.count("a[href^='#/steps/0/0/']").await? > 0);
    assert_eq!(browser.count("a.is-ignored").await?, 0);
    Ok(())
}

async fn opens_a_run(page: &Page) -> Result {
    let run = page.run(|_, state| state.crashes == 1 && state.down() == 0 && commits(state) == 4);
    page.open_run(&run).await?;
    assert_eq!(page.drawn("crash").await?, 1);
    assert_eq!(page.drawn("recovery").await?, 1);
    assert_eq!(page.drawn("step").await?, run.steps.len() + 1);
    Ok(())
}

async fn draws_every_event(page: &Page) -> Result {
    let run = page.follow(&[
        "coordinator's oldest pending record becomes durable",
        "the application submits Begin to coordinator",
        "the application submits Work(t1.1) to participant 1",
        "the application submits Work(t1.1) to participant 2",
        "the application submits Commit(t1.1 at {1, 2}) to coordinator",
        "participant 1 receives Prepare(t1.1) from coordinator",
        "participant 2 receives Prepare(t1.1) from coordinator",
        "participant 2's oldest pending record becomes durable",
        "participant 1's oldest pending record becomes durable",
        "coordinator receives Yes(t1.1) from participant 1",
        "coordinator receives Yes(t1.1) from participant 2",
        "coordinator's oldest pending record becomes durable",
        "the network loses Commit(t1.1) from coordinator to participant 2",
        "participant 1 receives Commit(t1.1) from coordinator",
        "participant 1 crashes",
        "participant 2's timer Inquire(t1.1) fires",
        "participant 1 recovers",
        "coordinator receives Inquire(t1.1) from participant 2",
        "participant 2 receives Commit(t1.1) from coordinator",
        "participant 2's oldest pending record becomes durable",
    ]);
    page.open_run(&run).await?;
    for event in [
        "message", "request", "drop", "crash", "recovery", "flush", "timeout",
    ] {
        assert!(page.drawn(event).await? > 0, "a {event} is drawn");
    }
    Ok(())
}

async fn runs_to_completion(page: &Page) -> Result {
    let browser = &page.browser;
    page.open("").await?;
    browser.click("Run to completion").await?;
    browser.see("Done").await?;
    browser.see("Safety holds").await?;
    Ok(())
}

/// A mutant whose counterexample has a crash.
fn mutant() -> &'static Mutant {
    let mut mutants = MUTANTS.iter();
    let found = mutants.find(|mutant| mutant.name == "own-abort-not-forced");
    found.expect("a named mutant")
}

async fn opens_a_counterexample(page: &Page) -> Result {
    let report = catalogue::model("two-phase-commit")?;
    let report = report.check_mutant(mutant().name, &Settings::default())?;
    let address = report.address.expect("the mutant is found");
    let (_, run) = address.split_once('#').expect("it has the run");
    let mutant = format!("?model=two-phase-commit&mutant={}#{run}", mutant().name);
    page.open(&mutant).await?;
    let steps = report.steps.expect("the mutant is found");
    page.wait_for_path(steps + 2).await?;
    assert_eq!(page.drawn("crash").await?, 1);
    page.browser.click("Run to completion").await?;
    page.browser.see("Counterexample found").await?;
    Ok(())
}

/// A bag, on which inquiries can keep a coordinator from its deadline, if timers are weakly fair only.
fn stabilising_bag() -> Parameters {
    let mut parameters = INSTANCES.parameters("no-crash");
    parameters.participants = 1;
    parameters.environment.network = NetworkKind::Bag;
    parameters.environment.crashes = 1;
    parameters.environment.stabilises = true;
    parameters
}

async fn opens_a_lasso(page: &Page) -> Result {
    let claims = liveness::claims(&stabilising_bag()).into_iter();
    let claims: Vec<_> = claims.filter(|c| c.name == IN_DOUBT_DECIDES).collect();
    let weak = [System::deliveries(), System::timers(), System::recoveries()];
    let exploration = explore(&page.model, &claims, &weak, &Settings::default());
    let lasso = exploration.verdicts[0].counterexample();
    let lasso = lasso.expect("weak fairness is not enough");
    let begins = lasso.cycle.expect("a run that goes on for ever");
    assert!(begins < lasso.steps.len(), "it does not stand still");
    let (_, at_the_beginning) = &lasso.steps[begins - 1];
    assert_eq!(at_the_beginning, lasso.last());
    page.open_run(lasso).await?;
    assert_eq!(page.drawn("step").await?, lasso.steps.len() + 1);
    Ok(())
}

/// Messages are lost, processes crash, disks take their time.
fn buffered() -> Parameters {
    let mut parameters = INSTANCES.parameters("fifo");
    parameters.participants = 2;
    parameters.environment.disk = Disk::Buffered;
    parameters
}

fn claimed(parameters: &Parameters) -> Claimed<TheModel> {
    two_phase_commit::model(parameters, unmutated(parameters))
}

/// How many processes have told that the first transaction is committed.
fn commits(state: &TheState) -> usize {
    let first = state.view.transactions.values().next();
    first.map_or(0, |told| told.committed.len())
}

/// Serves the model, opens a browser, and takes a picture when the test is over.
fn in_browser<P, Q>(
    tools: &Tools,
    name: &str,
    parameters: Q,
    build: Build<P, Q>,
    test: Test<P>,
) -> Result
where
    P: Protocol + 'static,
    Q: Clone + Send + Sync + 'static,
    Clients: Application<P>,
    System<P, Clients>: Send + Sync,
    SystemState<P, Clients>: Send + Sync,
    Action<P>: Send + Sync,
{
    let model = build(&parameters).model;
    let site = Site::claim("127.0.0.1:0")?;
    let address = site.host_and_port();
    let opened = Opened {
        about: About::default(),
        exhibit: Exhibit::new(build(&parameters), Processes),
    };
    std::thread::spawn(move || site.serve(opened, catalogue::MODELS));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let page = Page {
        browser: runtime.block_on(Browser::start(tools))?,
        address,
        model,
    };
    // The browser ends with its session: also when the test fails.
    let tested = catch_unwind(AssertUnwindSafe(|| runtime.block_on(page.checked(test))));
    runtime.block_on(page.browser.picture(name))?;
    runtime.block_on(page.browser.close())?;
    tested.unwrap_or_else(|panic| resume_unwind(panic))
}

/// The Explorer in a browser.
struct Page<P: Protocol + 'static = TwoPhaseCommit>
where
    Clients: Application<P>,
{
    browser: Browser,
    address: String,
    model: System<P, Clients>,
}

impl<P: Protocol + 'static> Page<P>
where
    Clients: Application<P>,
    System<P, Clients>: Sync,
    SystemState<P, Clients>: Send + Sync,
    Action<P>: Send,
{
    /// Runs a test. On our own page, it must leave no console error and no violation of axe's rules.
    async fn checked(&self, test: Test<P>) -> Result {
        test(self).await?;
        if self.browser.client.title().await? != "Stateright Explorer" {
            assert_eq!(self.browser.console_errors().await?, json!([]));
            assert_eq!(self.browser.axe_violations().await?, json!([]));
        }
        Ok(())
    }

    /// Opens Stateright's page, at this query and fragment.
    async fn open(&self, rest: &str) -> Result {
        let address = format!("http://{}/stateright/{rest}", self.address);
        Ok(self.browser.client.goto(&address).await?)
    }

    /// Opens a run under its own address, and waits until all of it is there.
    async fn open_run(&self, run: &Run<System<P, Clients>>) -> Result {
        let address = address_of_run(&self.address, &self.model, run);
        let (_, fragment) = address.split_once("/#").expect("it has a fragment");
        self.open(&format!("#{fragment}")).await?;
        self.wait_for_path(run.steps.len() + 2).await
    }

    /// A shortest run to a state.
    fn run(
        &self,
        to: fn(&System<P, Clients>, &SystemState<P, Clients>) -> bool,
    ) -> Run<System<P, Clients>> {
        let property = Property::holds("the end", Condition::sometimes(to));
        let options = Settings {
            stop_at: Some("the end"),
            ..Settings::default()
        };
        let exploration = explore(&self.model, &[property], &[], &options);
        let verdict = exploration.verdicts.into_iter().next();
        verdict.and_then(|v| v.witness).expect("such a run exists")
    }

    /// The run that takes these steps.
    fn follow(&self, sentences: &[&str]) -> Run<System<P, Clients>> {
        let initial = self.model.init_states().remove(0);
        let mut run = Run {
            initial,
            steps: Vec::new(),
            cycle: None,
        };
        for sentence in sentences {
            let steps = self.model.next_steps(run.last());
            let mut sentences = steps.iter().map(|(action, _)| self.model.sentence(action));
            let index = sentences.position(|other| other == *sentence);
            let index = index.unwrap_or_else(|| panic!("it can happen that {sentence}"));
            run.steps.extend(steps.into_iter().nth(index));
        }
        run
    }

    /// Waits until the path has so many entries, the one before the initial state included, and its
    /// last state's diagram is there.
    async fn wait_for_path(&self, entries: usize) -> Result {
        let path = format!(
            "//body[count(//*[contains(@class, 'path-list')]//a)={entries}]\
             //*[name()='svg'][count(.//*[@class='quorate-step'])={}]",
            entries - 1
        );
        self.browser.wait_for(&path).await?;
        Ok(())
    }

    /// How many of these the diagram has, without its legend.
    async fn drawn(&self, what: &str) -> Result<usize> {
        let selector = format!(".quorate-steps .quorate-{what}");
        self.browser.count(&selector).await
    }
}
