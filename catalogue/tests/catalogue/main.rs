//! Quick tests of the models. They use only the catalogue, so they compile no model again.

mod expectations;
mod features;
mod flags;
mod main_protocols;
mod recorded_histories;
mod tiers;
mod titles;

use quorate_checker::Options;
use quorate_checker::entry::no_flags;
use quorate_checker::report::{CheckReport, Engine};
use quorate_models::catalogue;

fn check(model: &str, instance: &str) -> CheckReport {
    let model = catalogue::model(model).unwrap();
    let report = model.check(
        instance,
        &no_flags(model),
        Engine::Quorate,
        &Options::default(),
    );
    report.unwrap()
}
