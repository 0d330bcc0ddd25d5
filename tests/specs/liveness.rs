//! Liveness: TLC's verdict on each property of an instance is that of Quorate's checker on the actor
//! model, and the spec needs each of its fairness assumptions.

use libtest_mimic::Failed;

use super::instance::Instance;
use super::spec::Spec;
use super::{Scratch, counts, removal, spec_text, tlc, verdicts};

/// The checker's verdict on the instance's properties of fair runs. TLC does not say which property
/// is violated, so a violated one must stand alone.
fn all_hold_in_model<S: Spec>(instance: &Instance) -> Result<bool, Failed> {
    let mut claims = S::liveness(instance);
    claims.retain(|it| instance.properties.iter().any(|name| name == it.in_spec));
    if claims.len() != instance.properties.len() {
        return Err(format!("the model lacks one of {:?}", instance.properties).into());
    }
    let hold = verdicts::of_model::<S>(instance, &claims)?;
    if hold.len() > 1 && hold.contains(&false) {
        return Err(format!("{}: a violated property must stand alone", instance.name).into());
    }
    Ok(hold[0])
}

/// TLC, the checker and `counts.md` have the same verdict on the properties of an instance.
pub fn verdicts_agree<S: Spec>(instance: &Instance, listed: bool) -> Result<(), Failed> {
    let hold = all_hold_in_model::<S>(instance)?;
    if hold != listed {
        return Err(format!("hold in the model: {hold}, in counts.md: {listed}").into());
    }
    let text = instance.configuration("FairSpec", &instance.invariants, &instance.properties);
    compare::<S>(instance, &spec_text::<S>()?, &text, hold)
}

/// Without any fairness the property is violated, so it does not hold vacuously.
pub fn is_violated_without_fairness<S: Spec>(
    instance: &Instance,
    property: &str,
) -> Result<(), Failed> {
    let text = instance.configuration("UnfairSpec", &instance.invariants, &[property]);
    compare::<S>(instance, &spec_text::<S>()?, &text, false)
}

/// If this one action is not fair, a property that otherwise holds is violated.
pub fn is_violated_without_fair<S: Spec>(
    action: &str,
    instance: &Instance,
    property: &str,
) -> Result<(), Failed> {
    let is_listed = instance.properties.iter().any(|it| it == property);
    if !is_listed || counts::row::<S>(instance)?.holds != Some(true) {
        return Err(format!("no test shows that {property} holds on {}", instance.name).into());
    }
    let spec = removal::without_fairness(&spec_text::<S>()?, action);
    let text = instance.configuration("FairSpec", &instance.invariants, &[property]);
    compare::<S>(instance, &spec, &text, false)
}

/// Each action that the spec assumes to be fair is unfair once.
pub fn each_fairness_is_removed_once<S: Spec>() -> Result<(), Failed> {
    let fair = removal::fair_actions(&spec_text::<S>()?);
    let removed: Vec<&str> = S::FAIRNESS_MATTERS_IN
        .iter()
        .map(|(action, ..)| *action)
        .collect();
    match fair == removed {
        true => Ok(()),
        false => Err(format!("Fairness has {fair:?}, FAIRNESS_MATTERS_IN {removed:?}").into()),
    }
}

/// What TLC writes is a verdict only if it says so.
pub fn verdicts_are_read() -> Result<(), Failed> {
    let checked = "Checking 4 branches of temporal properties for the complete state space with \
                   8 total distinct states at (2026-01-01 12:00:00)\n";
    let holds = "Model checking completed. No error has been found.\n";
    let violated = "Error: Temporal properties were violated.\n";
    let verdict = |out: &[&str], status| tlc::verdict(&out.concat(), status);
    assert_eq!(verdict(&[checked, holds], Some(0)), Some(true));
    assert_eq!(verdict(&[checked, violated], Some(13)), Some(false));
    // Without properties, and dead on the way.
    assert_eq!(verdict(&[holds], Some(0)), None);
    assert_eq!(verdict(&[checked], None), None);
    assert_eq!(verdict(&[checked, violated], Some(1)), None);
    assert_eq!(verdict(&[checked, violated, holds], Some(0)), None);
    Ok(())
}

fn compare<S: Spec>(
    instance: &Instance,
    spec: &str,
    configuration: &str,
    expected: bool,
) -> Result<(), Failed> {
    let scratch = Scratch::new::<S>(&instance.name, spec, configuration)?;
    let hold = tlc::temporal_properties_hold(&scratch.configuration)?;
    match hold == expected {
        true => Ok(()),
        false => Err(format!("hold: {hold}, expected: {expected}, of\n{configuration}").into()),
    }
}
