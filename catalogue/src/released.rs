//! Keeps the released API working. Public types such as `RegistersEntry` were released with an impl
//! of [`Family`], so this module derives that impl from the type's `Declaration`.
//!
//! Each impl exposes only the model parameters that existed at the release. A new model needs no
//! impl here.

use quorate_checker::Options;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, MutantSummary};
use quorate_checker::instances::{Instance, Placement};
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, CheckReport};

use crate::declaration::{Built, Declaration, Declared};
use crate::refinable::settles::SETTLES;

macro_rules! released_families {
    ($($model:ident::$entry:ident),*) => {$(
        impl Family for crate::$model::entry::$entry {
            type Parameters = crate::$model::parameters::Parameters;
            const NAME: &'static str = <Self as Declaration>::NAME;
            const SUMMARY: &'static str = <Self as Declaration>::SUMMARY;
            const FEATURES: &'static str = <Self as Declaration>::FEATURES;
            const COMBINATIONS: &'static str = Self::RELEASED_COMBINATIONS;
            const TOURS: &'static str = <Self as Declaration>::TOURS;
            const SWARM: &'static str = Self::RELEASED_SWARM;

            fn instances() -> Vec<Instance<Self::Parameters>> {
                Self::INSTANCES.released()
            }

            fn placements() -> Vec<Placement> {
                let (own, mut all) = (<Self as Family>::instances(), Declared::<Self>::placements());
                all.retain(|placed| own.iter().any(|it| it.name == placed.instance));
                all
            }

            fn validate(parameters: &Self::Parameters) -> Result<(), String> {
                Declared::<Self>::validate(&parameters.clone().into())
            }

            fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel> {
                Declared::<Self>::model(&parameters.clone().into())
            }

            fn mutants() -> Vec<MutantSummary> {
                let mut all = Declared::<Self>::mutants();
                all.retain(|it| !Self::INSTANCES.is_unreleased(it.instance));
                all
            }

            fn mutant(parameters: &Self::Parameters, name: &str) -> Built {
                Declared::<Self>::mutant(&parameters.clone().into(), name)
            }

            fn actor_mutants() -> Vec<ActorMutant> {
                Declared::<Self>::actor_mutants()
            }

            fn liveness_assumptions(parameters: &Self::Parameters) -> Vec<String> {
                let mut all = Declared::<Self>::liveness_assumptions(&parameters.clone().into());
                all.retain(|flags| !flags.starts_with(SETTLES));
                all
            }

            fn tables(checked: &[CheckReport], options: &Options<'_>) -> Vec<AddedTable> {
                Declared::<Self>::tables(checked, options)
            }

            fn presentation() -> Presentation {
                Declared::<Self>::presentation()
            }
        }
    )*};
}

released_families!(
    two_phase_commit::TwoPhaseCommitEntry,
    three_phase_commit::ThreePhaseCommitEntry,
    paxos::PaxosEntry,
    raft::RaftEntry,
    membership::MembershipEntry,
    roster::RosterEntry,
    registers::RegistersEntry,
    ledger::LedgerEntry,
    sketches::SketchesEntry
);
