//! Quick tests of the models. They use only the catalogue, so they compile no model again.

mod expectations;
mod features;
mod flags;
mod main_protocols;
mod recorded_histories;
mod tiers;
mod titles;

use quorate_checker::Settings;
use quorate_checker::entry::no_flags;
use quorate_checker::report::Report;
use quorate_models::catalogue;

fn check(model: &str, instance: &str) -> Report {
    let model = catalogue::model(model).unwrap();
    let report = model.check(instance, &no_flags(model), &Settings::default());
    report.unwrap()
}
