//! Tests `report` on models that are not the catalogue's.

use std::process::ExitCode;

use clap::Args;
use quorate_checker::check::AnyModel;
use quorate_checker::cli::CommandLine;
use quorate_checker::entry::Family;
use quorate_checker::instances::{DEFAULT, Instance};
use quorate_checker::{Condition, ModelCheck, Property};
use quorate_test_support::Text;
use serde::Serialize;
use stateright::Model;

use crate::shards::lock_server;

#[test]
fn a_users_model_gets_a_report_with_a_page_for_its_counterexample() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_str().unwrap();
    let output = lock_server(&["report", path, "lock-server", "--server", "lends-twice"]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let read = |file: &str| std::fs::read_to_string(directory.path().join(file)).unwrap();
    let linked = |page: &str, text: &str| {
        let before = page.split(&format!("\">{text}")).next().unwrap();
        before.rsplit('"').next().unwrap().to_owned()
    };
    let index = read("index.html");
    index.assert_contains("FAILED");
    let verdicts = read(&linked(&index, "default server="));
    let page = linked(&verdicts, "step through");
    read(&format!("lock-server/{page}")).assert_contains("Grant");
}

/// Counts without end, but is checked only for two steps.
#[derive(Args, Clone, Serialize)]
struct Counter {}

impl Model for Counter {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        Some(count.wrapping_add(1))
    }
}

impl Family for Counter {
    type Parameters = Self;
    const NAME: &'static str = "counter";
    const SUMMARY: &'static str = "counts";

    fn instances() -> Vec<Instance<Self>> {
        vec![Instance::new(DEFAULT, "two steps", Self {})]
    }

    fn model(_: &Self) -> Box<dyn AnyModel> {
        let small = Property::holds("small", Condition::always(|_, count| *count < 3));
        Box::new(ModelCheck::new(Self {}).property(small).depth(2))
    }
}

#[test]
fn a_static_report_does_not_call_a_search_with_a_depth_bound_exhaustive() {
    let line = CommandLine {
        name: "counter",
        about: "A test",
        version: "0",
        models: &[&Counter {}],
        commands: &[],
    };
    let directory = tempfile::tempdir().unwrap();
    let arguments = ["counter", "report", directory.path().to_str().unwrap()];
    let status = quorate_models::command_line::run(&line, arguments.map(Into::into));
    assert_eq!(status, ExitCode::SUCCESS);
    for page in ["index.html", "counter/instance-default.html"] {
        let text = std::fs::read_to_string(directory.path().join(page)).unwrap();
        text.assert_contains("at its depth bound");
        assert!(!text.contains("exhaustive"), "{text}");
    }
}
