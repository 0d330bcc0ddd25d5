//! Declares how the model of write-once registers is built, checked and presented.

use quorate_actors::mutants::{Code, code, summaries};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, Label, MutantSummary, Purpose, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::parameters::Parameters;
use super::{build, instances, mutants};
use crate::presentation::{self, Group, Titles};
use crate::replication::view::TITLES;

/// Declares the model of write-once registers.
#[derive(Clone, Copy, Debug)]
pub struct RegistersFamily;

impl Family for RegistersFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "registers";
    const SUMMARY: &'static str = "write-once registers on Paxos";

    fn instances() -> Vec<Instance<Parameters>> {
        instances::all()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        build(parameters, &Code::default())
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, &mutants::all())
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(build(parameters, &code(mutants::all(), Some(name))?))
    }

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        label.bounds = parameters.bounds();
    }

    fn presentation() -> Presentation {
        static SHOWN: Titles = Titles::of(TITLES);
        let flags = [
            (Group::Main, "nodes writers readers rounds restarts"),
            (Group::Clients, "asks-again"),
            (Group::Protocol, "decisions"),
            (Group::Faults, "lost-writes"),
        ];
        presentation::new(&SHOWN, &flags, "default read-crash read")
    }
}
