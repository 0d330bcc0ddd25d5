//! Paxos on the command line.

use std::sync::LazyLock;

use clap::Args;
use quorate_checker::Options;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, MutantSummary, UsageError};
use quorate_checker::instances::{Instance, read_instances};
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, CheckReport};
use serde::Serialize;

use super::abstraction::Mapping;
use super::ballots::ballots;
use super::bounded_liveness::{ALL_LEARN, reserve_ballots};
use super::cost::{ACCEPTORS, costs};
use super::liveness::Unbounded;
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{Parameters, instances};
use super::properties::{AnyPaxos, CHOSEN_ONCE, PROMISES_GROW};
use super::{Model, model, unbounded_model};
use crate::actor_mutants::{Exception, actor_mutants};
use crate::cost;
use crate::entry::{
    in_actor_system, in_quotient, in_system_or_orbits, liveness_choices, mutant, summaries,
};
use crate::framework::Framework;
use crate::refinable::{HasAbstraction, Refinable, Refinement, Restarts};
use crate::system::Timers;
use crate::system::refinement::refine;
use crate::system::renumbering::bound_unstable_campaigns;

const IN_ACTOR_MODEL: &[Exception] = &[
    Exception::Buffered("promise-not-forced"),
    Exception::Buffered("acceptance-not-forced"),
    Exception::Moved {
        mutant: "never-resends",
        instance: "actor-progress-ordered",
        flags: "",
        breaks: ALL_LEARN,
    },
    Exception::Moved {
        mutant: "never-campaigns-again",
        instance: "actor-progress-ordered",
        flags: "",
        breaks: ALL_LEARN,
    },
    Exception::Moved {
        mutant: "never-inquires",
        instance: "actor-progress-ordered",
        flags: "",
        breaks: ALL_LEARN,
    },
    Exception::Moved {
        mutant: "counts-earlier-promises",
        instance: "two",
        flags: "--crashes 0 --forgets-spent false",
        breaks: CHOSEN_ONCE,
    },
    Exception::Moved {
        mutant: "accepting-is-no-promise",
        instance: "default",
        flags: "",
        breaks: PROMISES_GROW,
    },
];

/// The models of Paxos.
#[derive(Clone, Copy, Debug)]
pub struct PaxosEntry;

impl Family for PaxosEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "paxos";
    const SUMMARY: &'static str = "single-decree consensus";
    const FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt")
    );
    const COMBINATIONS: &'static str = include_str!("combinations.txt");
    const TOURS: &'static str = include_str!("tours.txt");

    fn presentation() -> Presentation {
        crate::presentation::paxos()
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

    fn tables(_: &[CheckReport], _: &Options<'_>) -> Vec<AddedTable> {
        vec![cost::table(&costs(Self::NAME, ACCEPTORS))]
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
    /// Before stabilisation, retry only while fewer distinct ballots are stored or in flight (0: no limit)
    #[arg(long, value_name = "COUNT")]
    live_ballots: u8,
    /// Additional ballots allowed after the system stabilises
    #[arg(long, value_name = "COUNT")]
    ballots_left: u8,
}

impl HasAbstraction for PaxosEntry {
    type Added = Added;
    const REFINED_FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt"),
        include_str!("../refinable/features.txt"),
        include_str!("added.txt")
    );

    fn refined_instances() -> Vec<Instance<Refinable<Self>>> {
        static INSTANCES: LazyLock<Vec<Instance<Refinable<PaxosEntry>>>> = LazyLock::new(|| {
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
            live_ballots,
            ballots_left,
        } = &parameters.added;
        let environment = &parameters.environment;
        let is_unstable = environment.stabilises && environment.timers != Timers::Accurate;
        if *live_ballots > 0 && !(is_unstable && parameters.is_unbounded()) {
            return Err(
                "--live-ballots bounds the time before stabilisation: give --ballots 0 \
                 --stabilises true with inaccurate timers, or --live-ballots 0"
                    .into(),
            );
        }
        let is_bounded_system =
            !parameters.is_unbounded() && parameters.framework == Framework::System;
        if *ballots_left > 0 && !(is_unstable && is_bounded_system) {
            return Err(
                "--ballots-left needs --stabilises, --ballots 1 or more, and --framework system"
                    .into(),
            );
        }
        let has_liveness =
            parameters.is_unbounded() || parameters.proposers == 1 || *ballots_left > 0;
        restarts.validate(parameters.framework, &parameters.environment, has_liveness)?;
        refinement.validate(parameters.framework, parameters.symmetry)?;
        refinement.validate_quorums(parameters.acceptors, parameters.is_unbounded())
    }

    fn refined_assumptions(parameters: &Refinable<Self>) -> Vec<String> {
        let environment = &parameters.environment;
        let has_faults = [
            environment.crashes,
            environment.drops,
            environment.partitions,
        ] != [0; 3];
        let inquiries = if has_faults { "--inquiries true" } else { "" };
        let choices = |own: &str| {
            liveness_choices(
                environment,
                parameters.symmetry,
                &format!("{own} {inquiries}"),
            )
        };
        // Unbounded ballots have fewer states, but need few proposers and short links.
        let mut all = choices("--ballots 0 --live-ballots 3");
        let proposers = u64::from(parameters.proposers);
        // After stabilisation, each proposer may need several rounds to pass the highest ballot.
        let (ballots, left) = (parameters.ballots.max(proposers), 4 * proposers);
        let mut bounded = format!("--ballots {ballots} --ballots-left {left}");
        // While every learner is down, proposers learn no decision and use up any bound.
        let down = u16::from(environment.crashes.min(environment.down_max));
        if down >= parameters.learners {
            bounded += &format!(" --learners {}", down + 1);
        }
        all.extend(choices(&bounded));
        all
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

/// The model of a protocol, with a bound on ballots or without.
fn of<P: AnyPaxos + Send + Sync>(
    parameters: Refinable<PaxosEntry>,
    protocol: impl Fn(&Parameters) -> P + 'static,
) -> Box<dyn AnyModel>
where
    Model<P>: Send + Sync,
    Unbounded<P>: Send + Sync,
{
    if parameters.is_unbounded() {
        return in_quotient(move || {
            let mut checked = unbounded_model(&parameters, protocol(&parameters));
            if let limit @ 1.. = usize::from(parameters.added.live_ballots) {
                bound_unstable_campaigns(&mut checked.model, move |it| ballots(it).count() < limit);
            }
            checked
        });
    }
    if parameters.framework == Framework::ActorModel {
        return in_actor_system(move || model(&parameters, protocol(&parameters)));
    }
    let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
    in_system_or_orbits(interchangeable, move || {
        let mut all = parameters.released.clone();
        all.ballots = all
            .ballots
            .saturating_add(parameters.added.ballots_left.into());
        let mut checked = model(&all, protocol(&all));
        if parameters.added.ballots_left > 0 {
            reserve_ballots(&mut checked, &parameters);
        }
        parameters.added.restarts.apply(&mut checked.model);
        if parameters.added.refinement.refinement {
            refine(&mut checked, Box::new(Mapping::new(&all)));
        }
        checked
    })
}
