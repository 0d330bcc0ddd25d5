//! Quick tests of the models. They use only the catalogue, so they compile no model again.

mod actor_models;
mod expectations;
mod flags;
mod main_protocols;
mod museum;
mod predicates;
mod recorded_histories;
mod shards;
mod static_reports;
mod tiers;
mod titles;

// The library builds no unit tests, so this suite compiles the modules that have some.
#[path = "../../src/command_line/mod.rs"]
pub mod command_line;
#[path = "../../src/features/mod.rs"]
pub mod features;

use quorate_checker::Settings;
use quorate_checker::entry::no_flags;
use quorate_checker::report::Report;
use quorate_models::catalogue;

fn check(model: &str, instance: &str) -> Report {
    let model = catalogue::model(model).unwrap();
    let report = model.check(instance, &no_flags(model), &Settings::default());
    report.unwrap()
}
