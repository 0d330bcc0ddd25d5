//! Decides whether subsumption is sound for a model.
//!
//! *Subsumption* skips a state if the search has found the same state with additional messages in
//! flight. That is sound only if the additional messages can neither disable a step nor hide a
//! violation. No step or property may therefore require that a message is absent from the network.

use quorate_checker::quotient::SAME_STEPS;

use crate::environment::{Environment, NetworkKind, Timers};
use crate::ids::model::{Kind, Outline, Reduction, Subject, outlines};
use crate::ids::scope::{Reads, Scope};

/// The reason why a model must be searched without subsumption.
#[derive(Debug)]
pub struct Declined(pub String);

/// How a property is evaluated.
#[derive(Clone, Debug, PartialEq)]
pub enum Method {
    /// The search can prove or refute the property. An example or counterexample of this property
    /// stays valid if more messages are in flight, so it is safe to skip a state in favour of the
    /// same state with more messages.
    Decided(Scope),
    /// The search looks for an example or counterexample that is expected to exist. Finding none
    /// proves nothing, because the property may read the network, and subsumption skips states that
    /// have fewer messages in flight.
    Witnessed,
    /// The property is evaluated on a sample of the states. This is used for `SAME_STEPS`, which
    /// checks that symmetry reduction is sound.
    Sample,
    /// For a liveness property under partial synchrony. A second search starts from each state that
    /// the safety search stored, and explores the runs in which faults stop at that state.
    FromTuples,
}

/// Chooses a `Method` for each of the first `count` properties of `subject`.
///
/// # Errors
///
/// If a step or property may require that some message is not in flight, or if the model uses a
/// reduction that cannot be combined with subsumption.
pub fn admit(subject: &dyn Subject, count: usize) -> Result<Vec<Method>, Declined> {
    let decline = |why: &str| Err(Declined(why.to_owned()));
    let environment: &Environment = &subject.system().tables.environment;
    if environment.network != NetworkKind::Set || environment.drops > 0 {
        return decline("it needs --network set and --drops 0");
    }
    if environment.stabilises || !matches!(environment.timers, Timers::Asynchronous | Timers::Never)
    {
        return decline("accurate timers wait until no message is in flight");
    }
    if !matches!(subject.reduction(), Reduction::None | Reduction::Orbits) {
        return decline("the only quotient that it supports is symmetry");
    }
    let is_symmetric = subject.reduction() == Reduction::Orbits;
    let settles = subject.system().tables.settles.is_some();
    let properties = outlines(subject).take(count);
    (properties.map(|outline| match outline.name {
        SAME_STEPS if is_symmetric => Ok(Method::Sample),
        _ if settles && outline.kind.is_liveness() => Ok(Method::FromTuples),
        _ => method(&outline),
    }))
    .collect()
}

fn method(outline: &Outline) -> Result<Method, Declined> {
    let (scope, name) = (outline.goal.clone(), outline.name);
    let is_opaque = matches!(scope.reads, Reads::Everything | Reads::SameSteps(_));
    match outline.kind {
        Kind::Eventually | Kind::LeadsTo(_) | Kind::InfinitelyOften | Kind::EventuallyAlways => {
            Err(Declined(format!("'{name}' is a liveness property")))
        }
        _ if !is_opaque => Ok(Method::Decided(scope)),
        _ if outline.expects_witness() => Ok(Method::Witnessed),
        // The property does not declare which parts of a state it reads. Assume that it ignores the
        // messages in flight. If the property does read them during the search, the checker detects
        // the access and restarts the search without subsumption.
        Kind::Always | Kind::Sometimes => Ok(Method::Decided(Scope::of(Reads::AllButNetwork))),
        Kind::EveryStep | Kind::SomeStep => Err(Declined(format!(
            "'{name}' is a step property without a scope"
        ))),
    }
}
