//! Helpers for the catalogue entries of all models.

use quorate::mutant::Mutated;
use quorate::protocol::Protocol;
use quorate_checker::entry::MutantSummary;
use quorate_system::Environment;

use crate::mutant::Mutant;

/// Builds a model's `FEATURES` from the files beside its `entry.rs`. `environment.txt` declares the
/// faults that all models share, and the model's own `features.txt` declares the rest.
macro_rules! features {
    () => {
        features!(swarm: "")
    };
    (swarm: $swarm:expr) => {
        Some(&$crate::features::FeatureFiles {
            declaration: concat!(include_str!("../environment.txt"), include_str!("features.txt")),
            combinations: include_str!("combinations.txt"),
            swarm: $swarm,
        })
    };
}
pub(crate) use features;

/// Implements the methods of `Family` that only connect the files of a model's folder. These must
/// be in scope: `INSTANCES`, `MUTANTS`, and `build`, which takes valid parameters and the name of a
/// mutant, if any. The parameters need a method `validate`.
macro_rules! instances_and_mutants {
    () => {
        fn instances() -> Vec<quorate_checker::instances::Instance<Self::Parameters>> {
            INSTANCES.all()
        }

        fn validate(parameters: &Self::Parameters) -> Result<(), String> {
            parameters.validate()?;
            let subject = $crate::refinable::subject(&serde_json::json!(parameters));
            subject.transpose().map(drop).map_err(|why| why.0)
        }

        fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel> {
            match $crate::refinable::model(parameters, None) {
                Some(refinement) => refinement.expect("the parameters are valid"),
                None => build(parameters.clone(), None),
            }
        }

        fn mutants() -> Vec<quorate_checker::entry::MutantSummary> {
            $crate::entry::summaries(Self::NAME, &MUTANTS)
        }

        fn mutant(
            parameters: &Self::Parameters,
            name: &str,
        ) -> Result<Box<dyn AnyModel>, quorate_checker::entry::UsageError> {
            let refinement = $crate::refinable::model(parameters, Some(name));
            refinement.unwrap_or_else(|| Ok(build(parameters.clone(), Some(name))))
        }
    };
}
pub(crate) use instances_and_mutants;

/// Summarises the mutants for listings.
pub(crate) fn summaries<R: Copy, P: Protocol>(
    model: &'static str,
    mutants: &[Mutant<R, P>],
) -> Vec<MutantSummary> {
    let mutants = mutants.iter();
    mutants.map(|mutant| mutant.summary(model)).collect()
}

/// Looks up a mutant by name. Panics if the name is not in `mutants`.
pub fn find<R: Copy, P: Protocol>(
    name: &str,
    mutants: &'static [Mutant<R, P>],
) -> &'static Mutant<R, P> {
    let found = mutants.iter().find(|mutant| mutant.name == name);
    found.expect("it is one of the mutants")
}

/// Returns a constructor for the named mutant, or for the correct protocol if `name` is `None`. The
/// name must be in `mutants`.
///
/// Some mutants inject their bug by overriding the protocol's rules (`R`). `protocol(Some(rules))`
/// must build the protocol with those rules, and `protocol(None)` must build the correct protocol.
pub(crate) fn right_or_wrong<R, P>(
    name: Option<&str>,
    mutants: &'static [Mutant<R, P>],
    protocol: impl Fn(Option<R>) -> P + Send + Sync + 'static,
) -> impl Fn() -> Mutated<P> + Send + Sync + 'static
where
    R: Copy + Send + Sync + 'static,
    P: Protocol + 'static,
{
    let mutant = name.map(|name| find(name, mutants));
    move || match mutant {
        Some(mutant) => mutant.bug.put_into(&protocol),
        None => Mutated::of(protocol(None)),
    }
}

/// Some models make progress only with accurate timeouts. For them, `--liveness` adds this flag.
pub(crate) const ACCURATE: &str = "--timers accurate";

/// Returns two alternative sets of flags that `--liveness` can add to the command line. Both select
/// partial synchrony, and include the model-specific flags in `own`.
///
/// The first set is preferred. It shrinks the state space by replacing unbounded links with FIFO
/// links that hold one message.
pub(crate) fn liveness_choices(
    environment: &Environment,
    symmetry: bool,
    own: &str,
) -> Vec<String> {
    let symmetry = if symmetry { "--symmetry false" } else { "" };
    let links = match environment.link_max {
        0 => "--network fifo --link-max 1",
        _ => "",
    };
    let choice = |links| {
        format!("--stabilises true --timers campaigns-asynchronous {own} {symmetry} {links}")
    };
    vec![choice(links), choice("")]
}
