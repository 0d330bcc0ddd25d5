//! The models of `cargo actors`, each as an instance of its protocol.

use quorate_actors::catalogue::{INSTANCE, Model};
use quorate_checker::entry::{FixedInstance, InstanceSummary};
use serde_json::Value;

/// The value of the parameter `framework` in the reports of these instances.
const FRAMEWORK: &str = "actors";

/// The instance of the family with this name, if it has one.
pub(crate) fn instance(family: &'static str) -> Option<FixedInstance> {
    let model = Model::all()
        .into_iter()
        .find(|it| it.names().report == family)?;
    let mut parameters = model.parameters();
    parameters["framework"] = FRAMEWORK.into();
    Some(FixedInstance {
        listed: InstanceSummary {
            model: family,
            instance: INSTANCE,
            summary: "the Stateright ActorModel that `cargo actors` checks",
            flags: String::new(),
            by_default: true,
            parameters,
        },
        command: format!("cargo actors check {}", model.names().command),
        model: Box::new(move || model.check().expect("it has no mutant")),
    })
}

/// The bounds of the instance with these parameters, if it is one of these.
pub(crate) fn bounds(parameters: &Value) -> Option<String> {
    if parameters["framework"] != FRAMEWORK {
        return None;
    }
    let is_it = |model: &Model| {
        let own = model.parameters();
        (own.as_object().into_iter().flatten()).all(|(name, value)| parameters[name] == *value)
    };
    Model::all().into_iter().find(is_it).map(|it| it.bounds())
}
