//! The verdicts of Quorate's checker on the properties of an actor model.

use libtest_mimic::Failed;
use quorate_checker::Settings;

use super::instance::Instance;
use super::spec::{Named, Spec};

/// Whether each of these properties holds. The checker chooses its search and its reductions, as it
/// does for a user, and no constant of the instance removes an action.
pub fn of_model<S: Spec>(instance: &Instance, claims: &[Named]) -> Result<Vec<bool>, Failed> {
    if claims.is_empty() {
        return Ok(Vec::new());
    }
    let names = Vec::from_iter(claims.iter().map(|it| it.in_model));
    let settings = Settings {
        properties: Some(&names),
        threads: 1,
        ..Settings::default()
    };
    let report = S::check(instance).check_instance(Default::default(), &settings);
    let verdict = |name: &&str| {
        let property = report.properties.iter().find(|it| it.name == *name);
        let holds = property.and_then(|it| it.holds);
        holds.ok_or_else(|| format!("{name} is undecided on {}", instance.name).into())
    };
    names.iter().map(verdict).collect()
}

/// The instance lists exactly the safety properties that hold in the model.
pub fn what_holds_is_listed<S: Spec>(instance: &Instance) -> Result<(), Failed> {
    let claims = S::safety(instance);
    for (claim, holds) in claims.iter().zip(of_model::<S>(instance, &claims)?) {
        if holds != instance.lists(claim.in_spec) {
            let name = claim.in_spec;
            return Err(format!("{name} holds in the model: {holds}; the .cfg disagrees").into());
        }
    }
    Ok(())
}
