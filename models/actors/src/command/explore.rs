//! The command `explore`, which serves a model to the browser.

use clap::ArgMatches;
use quorate_checker::explorer::{About, Opened, Site};
use quorate_checker::report::Outcome;
use quorate_checker::{Settings, tell};

use super::simulate;
use crate::selection::{INSTANCE, Instance, Model, Simulation};

/// The model of `explore --walk`. `matches` are the program's.
pub fn instance_of_walk(
    model: &Model,
    seed: u64,
    matches: &ArgMatches,
) -> Result<Instance, String> {
    if !model.is_log() {
        return Err("all walks of this model have the same size: omit --walk".to_owned());
    }
    let mut simulation = Simulation::of_summary(model.clone());
    for flag in simulate::given_flags(matches) {
        match flag.split_once(' ') {
            Some(("--servers", servers)) => simulation.servers = servers.parse().ok(),
            Some(("--mutant", _)) => {}
            _ => return Err(format!("--walk draws its own size: omit {flag}")),
        }
    }
    simulation.instance(seed).map_err(|error| error.0)
}

pub fn run(
    model: &Model,
    walk: Option<Result<Instance, String>>,
    address: &str,
    is_quorate: bool,
    limits: Settings<'static>,
) -> Result<Outcome, String> {
    let mutant = model.mutant().map_err(|error| error.0)?;
    let (exhibit, bounds) = match walk.transpose()? {
        Some(walk) => (
            walk.check.exhibit(None),
            simulate::in_words(&walk.parameters),
        ),
        None => (
            model
                .check()
                .map_err(|error| error.0)?
                .exhibit(mutant.as_ref()),
            model.bounds(),
        ),
    };
    let site = Site::claim(address).map_err(|error| error.to_string())?;
    tell!(
        "{}: {}; Ctrl-C stops the Explorer",
        model.names().heading,
        bounds
    );
    site.announce().map_err(|error| error.to_string())?;
    let about = About {
        model: model.names().report,
        instance: bounds,
        summary: INSTANCE,
        mutant,
    };
    if is_quorate {
        site.serve(Opened { about, exhibit }, &[]);
    }
    site.serve_stateright(Opened { about, exhibit }, limits)
}
