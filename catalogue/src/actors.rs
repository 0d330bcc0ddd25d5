//! Makes the models of `cargo actors` available as named instances in `cargo catalogue`.

use quorate_actors::selection::{INSTANCE, Model};
use quorate_checker::entry::{FixedInstance, InstanceSummary};
use quorate_checker::presentation::Headline;
use serde_json::Value;

use crate::presentation::Bounds;

/// The value of the `framework` parameter that identifies an actor model in a report.
const FRAMEWORK: &str = "actors";

/// Returns a protocol's actor model in the form that `cargo catalogue` lists and checks. `family` is
/// the protocol's name. Returns `None` if `cargo actors` has no model of that protocol.
pub(crate) fn instance(family: &'static str) -> Option<FixedInstance> {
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

/// Describes the bounds of the `cargo actors` model that has these `parameters`. Returns `None` if
/// there is no such model.
pub(crate) fn bounds(parameters: &Value) -> Option<Bounds> {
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
