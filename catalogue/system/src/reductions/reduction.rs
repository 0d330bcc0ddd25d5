//! Checks that each state-space reduction was sound, and reports the result like a property.
//!
//! One reduction is symmetry. The other removes obsolete messages, whose delivery can no longer
//! have any effect. After an exhaustive search, `System::check_forgetting` verifies that the
//! removed messages really were obsolete. If that check fails, a second search keeps all messages
//! and looks for a counterexample.

use std::hash::Hash;
use std::sync::atomic::Ordering;
use std::time::Instant;

use derive_where::derive_where;
use quorate::protocol::Protocol;
use quorate_checker::quotient::Quotient;
use quorate_checker::report::{PropertyReport, RunReport};
use quorate_checker::{Condition, End, Exploration, Property, Run, Settings, explore};
use stateright::Model;

use crate::ids::tables::Tables;
use crate::model::shown::OfSystem;
use crate::model::{Application, System};

/// The name of a property: removing obsolete messages is sound.
pub const SPENT: &str = "spent messages change nothing";
/// The name of the property that justifies symmetry reduction: permuting the process ids before a
/// step gives the same result as permuting them after the step.
#[doc(hidden)]
pub const INTERCHANGEABLE: &str = "interchangeable processes take the same steps";
/// The property kind that reports show for `SPENT` and `INTERCHANGEABLE`.
pub(crate) const KIND: &str = "reduction";

/// A model that may remove obsolete messages from its states.
#[doc(hidden)]
pub trait Forgetful: OfSystem + 'static {
    /// Returns the unreduced model, which keeps obsolete messages.
    fn whole(self) -> Self;

    /// Returns the property "an obsolete message stays obsolete and has no effect". Check it on the
    /// unreduced model, which keeps those messages.
    fn spent_messages_change_nothing() -> Property<Self> {
        let condition = Condition::every_step(|model: &Self, state, action, next| {
            let (state, next) = (Self::of_system(state), Self::of_system(next));
            (model.system()).keeps_spent_messages_spent(state, action, next)
        });
        Property::holds(SPENT, condition)
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Forgetful for System<P, A> {
    fn whole(self) -> Self {
        System::whole(self)
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Forgetful for Quotient<System<P, A>> {
    fn whole(self) -> Self {
        self.map(System::whole)
    }
}

/// The result of checking that the messages removed as obsolete have no effect.
#[derive_where(Debug; M, M::State, M::Action)]
pub struct Finding<M: Model> {
    /// Whether the removed messages really have no effect. `None` if the check could not decide.
    pub holds: Option<bool>,
    /// True if no message ever became obsolete, so there was nothing to check.
    pub is_vacuous: bool,
    /// The violation, in sentences; empty if there is none.
    pub violation: Vec<String>,
    /// The unreduced model, and its shortest run that shows the violation.
    pub shown: Option<(M, Run<M>)>,
    /// The duration of the check, including the search for a counterexample.
    pub seconds: f64,
}

/// Checks that a finished search was right to remove obsolete messages. Returns `None` if the model
/// has no rule for removing messages.
///
/// If the check fails, this function calls `whole` to build a model that keeps all messages, and
/// searches that model for a counterexample.
#[doc(hidden)]
pub fn check<M>(
    model: &M,
    exploration: &Exploration<M>,
    whole: impl FnOnce() -> M,
    settings: &Settings<'_>,
) -> Option<Finding<M>>
where
    M: Forgetful + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Send,
{
    let system = model.system();
    if system.application().spent_rules() == 0 {
        return None;
    }
    let ask = || {
        let result = system.check_forgetting();
        let violation = result.violation.map(|found| system.violation(found));
        (result.messages, violation)
    };
    let show = || {
        let (whole, property) = (whole(), [M::spent_messages_change_nothing()]);
        let run = witness(explore(&whole, &property, &[], &to_first_witness(settings)))?;
        Ok((whole, run))
    };
    Some(finding(exploration.exhausted(), ask, show))
}

/// Checks that removing obsolete messages was sound. The result is undecided unless the search
/// visited every state (`is_exhausted`).
///
/// * `ask` performs the check. It returns the number of obsolete messages, and a description of the
///   violation, if any.
/// * `show` runs only after a violation. It searches the unreduced model for a counterexample.
pub(crate) fn finding<M: Model>(
    is_exhausted: bool,
    ask: impl FnOnce() -> (usize, Option<Vec<String>>),
    show: impl FnOnce() -> Result<(M, Run<M>), String>,
) -> Finding<M> {
    let start = Instant::now();
    let mut finding = Finding {
        holds: None,
        is_vacuous: false,
        violation: Vec::new(),
        shown: None,
        seconds: 0.0,
    };
    if is_exhausted {
        let (messages, violation) = ask();
        finding.holds = Some(violation.is_none());
        finding.is_vacuous = messages == 0;
        if let Some(violation) = violation {
            finding.violation = violation;
            match show() {
                Ok(shown) => finding.shown = Some(shown),
                Err(why) => finding.violation.push(why),
            }
        }
    }
    finding.seconds = start.elapsed().as_secs_f64();
    finding
}

pub(crate) fn to_first_witness<'a>(settings: &Settings<'a>) -> Settings<'a> {
    Settings {
        stop_at: Some(SPENT),
        ..settings.auxiliary()
    }
}

/// The counterexample from a search of the unreduced model, or the reason why there is none.
pub(crate) fn witness<M: Model>(mut exploration: Exploration<M>) -> Result<Run<M>, String> {
    let states = exploration.progress.unique;
    let why = match exploration.end {
        End::Exhausted => format!(
            "no run of the unreduced model ({states} states) shows this: the rule for obsolete \
             messages fails only for local states that never occur together"
        ),
        _ => format!("no run of the unreduced model shows this in its first {states} states"),
    };
    let verdict = exploration.verdicts.pop();
    let witness = verdict.and_then(|verdict| verdict.witness);
    // If an obsolete message makes the protocol panic, the run to the panic is the counterexample.
    let panic = exploration.panic.and_then(|panic| panic.run);
    witness.or(panic).ok_or(why)
}

/// The result of checking symmetry reduction.
#[derive(Debug)]
pub(crate) struct Symmetry {
    /// The verdict on whether interchangeable processes take the same steps.
    pub claim: PropertyReport,
    /// Each visited state stands for a class of symmetric states. This is the total size of those
    /// classes, or `None` if it is unknown.
    pub states: Option<usize>,
    /// The names of the liveness properties that were skipped because symmetry reduction was on.
    pub left_out: Vec<&'static str>,
    /// The duration of the check.
    pub seconds: f64,
}

/// Checks that symmetry reduction was sound. Returns `None` if the model does not use it.
///
/// The result's `states` field is correct only if the search visited each class of symmetric states
/// exactly once. Otherwise, the caller must clear that field.
pub(crate) fn symmetry(
    tables: &Tables,
    is_exhausted: bool,
    differences: impl FnOnce() -> Option<Vec<String>>,
) -> Option<Symmetry> {
    let symmetry = tables.symmetry.as_ref()?;
    let states = symmetry.states.load(Ordering::Relaxed);
    let start = Instant::now();
    let differences = is_exhausted.then(differences);
    let differences = differences.flatten();
    let holds = differences.as_ref().map(Vec::is_empty);
    Some(Symmetry {
        states: Some(states),
        left_out: symmetry.left_out.clone(),
        seconds: start.elapsed().as_secs_f64(),
        claim: PropertyReport {
            reason: differences.unwrap_or_default(),
            ..PropertyReport::new(INTERCHANGEABLE, KIND, holds)
        },
    })
}

impl<M: Model> Finding<M> {
    /// Converts the finding to a report. `describe` formats a run of the unreduced model.
    #[doc(hidden)]
    pub fn report(&self, describe: impl Fn(&M, &Run<M>) -> RunReport) -> PropertyReport {
        let shown = self.shown.as_ref();
        PropertyReport {
            vacuous: self.is_vacuous,
            counterexample: shown.map(|(whole, run)| describe(whole, run)),
            reason: self.violation.clone(),
            ..PropertyReport::new(SPENT, KIND, self.holds)
        }
    }
}
