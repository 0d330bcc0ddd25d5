//! Extends a family of `cargo actors` with what only the catalogue has.

use std::marker::PhantomData;

use clap::{Args, Command};
use quorate_actors::family::{self, ModelSize};
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{
    Example, Family, Flags, Label, MutantSummary, Purpose, Searches, Selection, UsageError,
};
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, Report};
use serde_json::json;

use super::guide;
use super::parameters::{InstanceOf, Parameters, Refinement};
use crate::presentation::Titles;
use crate::{atomic_commit, refinement};

const INTRODUCTION: &str = "Quorate's own checker covers every run of small models. In the first \
    four, messages are lost, repeated and reordered, and processes restart. Their liveness assumes \
    that these faults end, and that messages then arrive without delay. “Within 4 s” means at most \
    4 simulated seconds after the faults have ended.";

const ASSUMPTIONS: &str = "Each ✓ is an exhaustive search, by our own checker unless it names \
    Stateright's. The models differ in their faults and their assumptions about time.";

/// The only expected violation among the models of `cargo actors`, and its reason.
const BLOCKS: (&str, &str) = (
    "nobody blocks if the coordinator stays down",
    "A prepared participant may neither commit nor abort alone.",
);

const REFINEMENT: &str = "--refinement";

/// The flags that only a check of refinement has.
const OF_REFINEMENT: [&str; 4] = ["--compactors", "--transferors", "--repeats", "--slot"];

/// The flags that a check of refinement cannot honour.
const UNREFINED: [&str; 8] = [
    "--scenario",
    "--together",
    "--rounds",
    "--any-terms",
    "--any-ballots",
    "--deaf",
    "--broken-links",
    "--walk",
];

/// What the catalogue adds to one protocol.
pub trait Additions: 'static {
    type Size: ModelSize;
    /// The family of `cargo actors`.
    type Base: Family<Parameters = family::Parameters<Self::Size>>;

    const RUN: GuideRun;
    const TOURS: &'static str = "";
    /// Those of [`OF_REFINEMENT`] that this protocol has.
    const FLAGS: &'static [&'static str] = &[];

    fn instances() -> Vec<InstanceOf<Self::Size>>;

    /// The check that `size` refines its abstract protocol.
    fn refinement(
        size: Self::Size,
        flags: Refinement,
        mutant: Option<&str>,
    ) -> Result<Box<dyn AnyModel>, UsageError>;

    /// Whether `size` is a scenario with clients, which has no refinement.
    fn has_clients(_size: &Self::Size) -> bool {
        false
    }

    /// Refuses the flags of a refinement that do not fit `_size`.
    fn validate(_size: &Self::Size, _flags: Refinement) -> Result<(), String> {
        Ok(())
    }

    /// Those flags in words, each after a comma.
    fn in_words(_flags: Refinement) -> String {
        String::new()
    }

    /// The tables of `--verbose`.
    fn tables() -> Vec<AddedTable> {
        Vec::new()
    }
}

/// The run that the guide shows.
pub struct GuideRun {
    pub instance: &'static str,
    pub bounds: &'static str,
    pub check: fn() -> Box<dyn AnyModel>,
}

/// The family `A::Base` with the additions `A`.
pub struct Extended<A>(PhantomData<fn() -> A>);

impl<A> Extended<A> {
    pub const NEW: Self = Self(PhantomData);
}

impl<A: Additions> Family for Extended<A> {
    type Parameters = Parameters<A::Size>;
    const NAME: &'static str = A::Base::NAME;
    const SUMMARY: &'static str = A::Base::SUMMARY;
    const TOURS: &'static str = A::TOURS;

    fn instances() -> Vec<InstanceOf<A::Size>> {
        let base = A::Base::instances().into_iter();
        let base = base.map(|instance| instance.map(Parameters::from));
        base.chain(A::instances()).collect()
    }

    fn validate(parameters: &Self::Parameters) -> Result<(), String> {
        A::Base::validate(&parameters.base)?;
        A::validate(&parameters.base.given, parameters.refinement)
    }

    fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel> {
        if parameters.is_guide_run {
            (A::RUN.check)()
        } else if parameters.refinement.refinement {
            let check = A::refinement(parameters.base.size(), parameters.refinement, None);
            check.expect("only a mutant can be unknown")
        } else {
            A::Base::model(&parameters.base)
        }
    }

    fn mutants() -> Vec<MutantSummary> {
        A::Base::mutants()
    }

    fn mutant(parameters: &Self::Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        if parameters.refinement.refinement {
            A::refinement(parameters.base.size(), parameters.refinement, Some(name))
        } else {
            A::Base::mutant(&parameters.base, name)
        }
    }

    fn liveness_assumptions(parameters: &Self::Parameters) -> Vec<String> {
        A::Base::liveness_assumptions(&parameters.base)
    }

    fn tables(_: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
        A::tables()
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::with_reasons(
            &[
                guide::TITLES,
                refinement::TITLES,
                refinement::OPERATOR_TITLES,
                atomic_commit::TITLES,
            ],
            &[BLOCKS],
        );
        let mut presentation = A::Base::presentation();
        (presentation.titles, presentation.reasons) = TITLES.texts();
        presentation.headline_instances = vec!["actors", A::RUN.instance];
        presentation.frame.introduction = INTRODUCTION;
        presentation.frame.assumptions = ASSUMPTIONS;
        presentation
    }

    fn describe(parameters: &Self::Parameters, purpose: Purpose, label: &mut Label) {
        if parameters.is_guide_run {
            label.bounds = A::RUN.bounds.to_owned();
            label.parameters = json!({ "bounds": A::RUN.bounds });
        } else if parameters.refinement.refinement {
            A::Base::describe(&parameters.base, Purpose::Explore, label);
            label.bounds += &A::in_words(parameters.refinement);
            label.parameters["refinement"] = true.into();
            label.environment = None;
            if let Some(mutant) = &mut label.mutant {
                mutant.breaks = refinement::REFINES;
            }
        } else {
            A::Base::describe(&parameters.base, purpose, label);
        }
    }

    fn offered_flags(purpose: Purpose, command: Command) -> Command {
        let command = match purpose {
            Purpose::Sample => return A::Base::offered_flags(purpose, command),
            // The walks of an instance or of a refinement have any size.
            Purpose::Simulate => A::Base::offered_flags(Purpose::Check, command),
            Purpose::Check | Purpose::Explore => A::Base::offered_flags(purpose, command),
        };
        let all = Refinement::augment_args(Command::new("refinement"));
        let own = all.get_arguments().filter(|flag| {
            let name = format!("--{}", flag.get_id());
            name == REFINEMENT || A::FLAGS.contains(&name.as_str())
        });
        command.args(own)
    }

    fn select(
        mut parameters: Self::Parameters,
        selection: &Selection,
        mut purpose: Purpose,
    ) -> Result<Self::Parameters, UsageError> {
        if parameters.is_guide_run {
            refuse_size(A::RUN.instance, selection)?;
            return Ok(parameters);
        }
        let mut of_base = selection.clone();
        of_base.flags = selection
            .flags
            .without(A::FLAGS.iter().copied())
            .without([REFINEMENT]);
        let own = selection.flags.without(of_base.flags.names());
        parameters.refinement = own.apply_to(parameters.refinement)?;
        refuse_conflicts(parameters.refinement, &selection.flags)?;
        if parameters.refinement.refinement {
            if A::has_clients(&parameters.base.given) {
                if selection.instance.is_some() {
                    return Err(UsageError(format!(
                        "a scenario does not go with {REFINEMENT}"
                    )));
                }
                parameters.base = family::Parameters::default();
            }
            // Every command uses the same model, so walks draw none of their own.
            purpose = Purpose::Explore;
        }
        parameters.base = A::Base::select(parameters.base, &of_base, purpose)?;
        Ok(parameters)
    }

    fn searches(parameters: &Self::Parameters, has_own_engine: bool) -> Searches<Self::Parameters> {
        if parameters.is_guide_run || parameters.refinement.refinement {
            return Searches::only(parameters.clone());
        }
        A::Base::searches(&parameters.base, has_own_engine).map(Parameters::from)
    }

    fn examples(purpose: Purpose) -> Vec<Example> {
        A::Base::examples(purpose)
    }
}

/// `--early-safety` changes only the search, so the guide's run accepts it.
fn refuse_size(instance: &str, selection: &Selection) -> Result<(), UsageError> {
    if selection.mutant.is_none() && selection.flags.without(["--early-safety"]).is_empty() {
        return Ok(());
    }
    Err(UsageError(format!(
        "the instance '{instance}' is a model of its own: omit all parameters and --mutant"
    )))
}

/// Refuses a flag that needs `--refinement`, or does not go with it.
fn refuse_conflicts(refinement: Refinement, flags: &Flags) -> Result<(), UsageError> {
    let (refused, why): (&[&str], _) = if refinement.refinement {
        (&UNREFINED, "does not go with --refinement")
    } else {
        (&OF_REFINEMENT, "needs --refinement")
    };
    match refused.iter().find(|flag| flags.has(flag)) {
        Some(flag) => Err(UsageError(format!("{flag} {why}"))),
        None => Ok(()),
    }
}
