//! Raft on the command line.

use std::sync::LazyLock;

use clap::{ArgAction, Args};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, MutantSummary, UsageError};
use quorate_checker::instances::{Instance, read_instances};
use quorate_checker::presentation::Presentation;
use serde::Serialize;

use super::abstraction::Mapping;
use super::bounded_liveness::{CATCHES_UP, LEADS_FOR_GOOD};
use super::events::LEADERSHIP_PASSES;
use super::liveness::Unbounded;
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{Parameters, instances};
use super::properties::{AnyRaft, ELECTION_SAFETY, LOG_TERMS_GROW};
use super::sole_candidate::ELECTED;
use super::transfers::SUCCEEDS;
use super::{Model, batches, model, unbounded_model};
use crate::actor_mutants::{Exception, actor_mutants};
use crate::entry::{
    in_actor_system, in_quotient, in_system_or_orbits, liveness_choices, mutant, summaries,
};
use crate::framework::Framework;
use crate::refinable::{HasAbstraction, Refinable, Refinement, Restarts};
use crate::system::refinement::refine;

const IN_ACTOR_MODEL: &[Exception] = &[
    Exception::Buffered("vote-not-forced"),
    Exception::Buffered("entries-not-forced"),
    Exception::Buffered("counts-itself-at-once"),
    Exception::Buffered("pre-vote-term-not-forced"),
    Exception::Moved {
        mutant: "transfer-compares-length",
        instance: "transfer",
        flags: "--servers 2 --commands 0 --snapshots 1 --drops 0",
        breaks: SUCCEEDS,
    },
    Exception::Moved {
        mutant: "does-not-count-itself",
        instance: "actor-progress-ordered",
        flags: "",
        breaks: ELECTED,
    },
    Exception::Moved {
        mutant: "wants-a-longer-log",
        instance: "actor-progress-ordered",
        flags: "",
        breaks: ELECTED,
    },
    Exception::Moved {
        mutant: "votes-in-odd-terms",
        instance: "actor-progress-ordered",
        flags: "",
        breaks: ELECTED,
    },
    Exception::Moved {
        mutant: "keeps-its-vote",
        instance: "actor-crash",
        flags: "",
        breaks: LEADERSHIP_PASSES,
    },
    Exception::Moved {
        mutant: "pre-candidates-refuse",
        instance: "catches-up",
        flags: "--pre-vote --commands 0 --drops 0 --terms 1 --terms-left 2",
        breaks: LEADS_FOR_GOOD,
    },
    Exception::Moved {
        mutant: "never-refuses",
        instance: "catches-up",
        flags: "--terms 1 --terms-left 2",
        breaks: CATCHES_UP,
    },
    Exception::Moved {
        mutant: "never-sends-snapshots",
        instance: "catches-up-by-snapshot",
        flags: "--terms 1 --terms-left 2",
        breaks: CATCHES_UP,
    },
    Exception::Moved {
        mutant: "counts-earlier-votes",
        instance: "election",
        flags: "--terms 2 --forgets-spent false",
        breaks: ELECTION_SAFETY,
    },
    Exception::Moved {
        mutant: "counts-refusals",
        instance: "election",
        flags: "--terms 2 --forgets-spent false",
        breaks: ELECTION_SAFETY,
    },
    Exception::Moved {
        mutant: "conflict-stays-behind-snapshot",
        instance: "snapshot",
        flags: "--drops 0",
        breaks: LOG_TERMS_GROW,
    },
];

/// The models of Raft.
#[derive(Clone, Copy, Debug)]
pub struct RaftEntry;

impl Family for RaftEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "raft";
    const SUMMARY: &'static str = "a replicated log, with snapshots, reads and sessions";
    const FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt")
    );
    const COMBINATIONS: &'static str = include_str!("combinations.txt");
    const TOURS: &'static str = include_str!("tours.txt");
    const SWARM: &'static str = include_str!("swarm.txt");

    fn presentation() -> Presentation {
        crate::presentation::raft()
    }

    fn instances() -> Vec<Instance<Parameters>> {
        instances()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        Self::refined_model(parameters.clone().into())
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        actor_mutants(<Self as Family>::mutants(), IN_ACTOR_MODEL)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Self::refined_mutant(parameters.clone().into(), name)
    }
}

/// The parameters that [`Parameters`] cannot gain.
#[derive(Args, Clone, Debug, Default, Serialize)]
pub(crate) struct Added {
    #[serde(flatten)]
    #[command(flatten)]
    refinement: Refinement,
    #[serde(flatten)]
    #[command(flatten)]
    restarts: Restarts,
    /// Let clients also propose all remaining commands, or request all remaining reads, at once
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    batches: bool,
}

impl HasAbstraction for RaftEntry {
    type Added = Added;
    const REFINED_FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt"),
        include_str!("../refinable/features.txt"),
        include_str!("added.txt")
    );
    const REFINED_SWARM: &'static str = concat!(
        include_str!("swarm.txt"),
        "sometimes: --refinement true | --refinement true --servers 7\n",
        "sometimes: --batches true\n",
        "# Walks are too short to tell this from a few crashes.\nnever: --any-restarts\n"
    );

    fn refined_instances() -> Vec<Instance<Refinable<Self>>> {
        static INSTANCES: LazyLock<Vec<Instance<Refinable<RaftEntry>>>> = LazyLock::new(|| {
            read_instances(concat!(
                include_str!("headlines.txt"),
                include_str!("refinement.txt")
            ))
        });
        INSTANCES.clone()
    }

    fn validate_added(parameters: &Refinable<Self>) -> Result<(), String> {
        let Added {
            refinement,
            restarts,
            ..
        } = &parameters.added;
        if parameters.added.batches {
            batches::validate(parameters)?;
        }
        let has_liveness = parameters.is_unbounded();
        restarts.validate(parameters.framework, &parameters.environment, has_liveness)?;
        refinement.validate(parameters.framework, parameters.symmetry)?;
        refinement.validate_quorums(parameters.servers, parameters.is_unbounded())
    }

    fn refined_assumptions(parameters: &Refinable<Self>) -> Vec<String> {
        // Each server may campaign once in vain.
        let own = format!(
            "--terms-left {} --heartbeats true",
            parameters.servers.saturating_add(1)
        );
        liveness_choices(&parameters.environment, parameters.symmetry, &own)
    }

    fn refined_model(parameters: Refinable<Self>) -> Box<dyn AnyModel> {
        of(parameters, unmutated)
    }

    fn refined_mutant(
        parameters: Refinable<Self>,
        name: &str,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let mutant = mutant(name, MUTANTS, parameters.framework)?;
        Ok(of(parameters, |parameters| mutant.protocol(parameters)))
    }
}

/// The model of a protocol, with a bound on terms or without.
fn of<P: AnyRaft + Send + Sync>(
    parameters: Refinable<RaftEntry>,
    protocol: impl Fn(&Parameters) -> P + 'static,
) -> Box<dyn AnyModel>
where
    Model<P>: Send + Sync,
    Unbounded<P>: Send + Sync,
{
    if parameters.is_unbounded() {
        return in_quotient(move || unbounded_model(&parameters, protocol(&parameters)));
    }
    if parameters.framework == Framework::ActorModel {
        return in_actor_system(move || model(&parameters, protocol(&parameters)));
    }
    let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
    in_system_or_orbits(interchangeable, move || {
        let mut checked = model(&parameters, protocol(&parameters));
        parameters.added.restarts.apply(&mut checked.model);
        if parameters.added.batches {
            batches::allow(&mut checked.model);
        }
        if parameters.added.refinement.refinement {
            refine(&mut checked, Box::new(Mapping::new(&parameters)));
        }
        checked
    })
}
