//! Makes the models of `cargo actors` available as named instances in `cargo catalogue`.

use quorate_actors::faults::Disks;
use quorate_actors::selection::{INSTANCE, Model};
use quorate_checker::entry::{FixedInstance, InstanceSummary};
use quorate_checker::presentation::Headline;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::presentation::Bounds;
use crate::{guide, refinable, refinement};

/// The value of the `framework` parameter that identifies an actor model in a report.
const FRAMEWORK: &str = "actors";

/// The actor models of one of the four main protocols: that of `cargo actors`, the guide's run, and
/// the checks of refinement.
pub(crate) fn instances(family: &'static str) -> Vec<FixedInstance> {
    instance(family)
        .into_iter()
        .chain(guide::instances(family))
        .chain(refinement::instances(family))
        .collect()
}

/// Returns a protocol's actor model in the form that `cargo catalogue` lists and checks. `family` is
/// the protocol's name. Returns `None` if `cargo actors` has no model of that protocol.
fn instance(family: &'static str) -> Option<FixedInstance> {
    let (model, flags) = Model::instances()
        .into_iter()
        .find(|it| it.0.names().report == family)?;
    let mut parameters = model.parameters();
    parameters["framework"] = FRAMEWORK.into();
    Some(FixedInstance {
        listed: InstanceSummary {
            model: family,
            instance: INSTANCE,
            summary: "the Stateright ActorModel that `cargo actors` checks",
            flags: String::new(),
            by_default: true,
            is_deep: false,
            is_generated: false,
            parameters,
        },
        command: format!("cargo actors check {}{flags}", model.names().command),
        model: Box::new(move || model.check().expect("it has no mutant")),
    })
}

/// Describes the bounds of the actor model that has these `parameters`. Returns `None` if
/// there is no such model.
pub(crate) fn bounds(parameters: &Value) -> Option<Bounds> {
    if let Some(bounds) = parameters["bounds"].as_str() {
        let (brief, full) = (bounds.to_owned(), bounds.to_owned());
        return Some(Bounds { brief, full });
    }
    if let Some(Ok(subject)) = refinable::subject(parameters) {
        let (brief, full) = (subject.bounds(), subject.bounds());
        return Some(Bounds { brief, full });
    }
    if parameters["framework"] != FRAMEWORK {
        return None;
    }
    let is_it = |model: &Model| {
        let own = model.parameters();
        (own.as_object().into_iter().flatten()).all(|(name, value)| parameters[name] == *value)
    };
    let brief = Model::instances()
        .into_iter()
        .map(|it| it.0)
        .find(is_it)?
        .bounds();
    let timers = parameters["postponed_timers"].as_str();
    let timers = timers.map_or(String::new(), |it| {
        format!(", and {it} start at stabilisation")
    });
    let full = format!(
        "{brief}; any number of other restarts; network that loses, duplicates and reorders; \
         atomic disks; partial synchrony with the nodes' timeouts{timers}; in Stateright's ActorModel"
    );
    Some(Bounds { brief, full })
}

pub(crate) fn headline(property: &'static str) -> Headline {
    Headline::holds_in(property, INSTANCE, "ActorModel")
}

/// Writes the value of `--lost-writes`, so that a report can repeat the flag.
pub(crate) fn serialize_disks<S: Serializer>(disks: &Disks, to: S) -> Result<S::Ok, S::Error> {
    match disks {
        Some(lost) => lost.serialize(to),
        None => to.serialize_str("none"),
    }
}
