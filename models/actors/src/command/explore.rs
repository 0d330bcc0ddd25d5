//! The command `explore`, which serves a model to the browser.

use clap::ArgMatches;
use quorate_checker::explorer::{About, Front, Notes, Opened, Site};
use quorate_checker::report::Outcome;
use quorate_checker::tell;

use super::check::Search;
use super::{disks, notation, simulate};
use crate::selection::{Instance, Model, Simulation};

/// The model of `explore --walk`. `matches` are the program's.
fn instance_of_walk(model: &Model, seed: u64, matches: &ArgMatches) -> Result<Instance, String> {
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

/// Serves `model`, or else the service of the walk with this seed. `matches` are the program's.
pub fn run(
    model: &Model,
    walk: Option<u64>,
    address: &str,
    front: Front,
    search: &Search,
    matches: &ArgMatches,
) -> Result<Outcome, String> {
    let mutant = model.mutant().map_err(|error| error.0)?;
    let mut flags = simulate::given_flags(matches);
    let (check, bounds) = match walk {
        Some(seed) => {
            flags.push(format!("--walk {seed}"));
            let walk = instance_of_walk(model, seed, matches)?;
            (walk.check, simulate::in_words(&walk.parameters))
        }
        None => {
            let model = search.scoped(&disks::by_default(model.clone(), matches));
            (model.check().map_err(|error| error.0)?, model.bounds())
        }
    };
    if search.early_safety {
        flags.push("--early-safety".to_owned());
    }
    let exhibit = check.exhibit(mutant.as_ref()).with_notes(Notes {
        notation: notation::of(model, true),
        assumptions: model.assumptions(),
    });
    let site = Site::claim(address).map_err(|error| error.to_string())?;
    let names = model.names();
    tell!("{}: {bounds}; Ctrl-C stops the Explorer", names.heading);
    site.announce().map_err(|error| error.to_string())?;
    let about = About {
        model: names.report,
        instance: bounds,
        summary: "",
        mutant,
    };
    let launch = super::launch(model, &flags);
    site.serve_launched(Opened { about, exhibit }, launch, front, search.limits())
}
