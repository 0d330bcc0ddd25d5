//! Helpers for the catalogue entries of all models.

use quorate::protocol::Protocol;
use quorate_actors::faults::Disks;
use quorate_actors::mutants::{Code, Mutant};
use quorate_checker::entry::{MutantSummary, UsageError};
use serde::{Serialize, Serializer};

/// Summarises the mutants for listings.
pub(crate) fn summaries<P: Protocol, R: ?Sized>(
    model: &'static str,
    mutants: &[Mutant<P, R>],
) -> Vec<MutantSummary> {
    let summary = |mutant: &Mutant<P, R>| MutantSummary {
        model,
        mutant: mutant.name,
        summary: mutant.summary,
        breaks: mutant.breaks,
        instance: mutant.size,
    };
    mutants.iter().map(summary).collect()
}

/// The code of the mutant called `name`, or the correct code if `name` is `None`.
pub(crate) fn code<P: Protocol, R: ?Sized>(
    mutants: Vec<Mutant<P, R>>,
    name: Option<&str>,
) -> Result<Code<P, R>, UsageError>
where
    Code<P, R>: Default,
{
    let Some(name) = name else {
        return Ok(Code::default());
    };
    let known = Vec::from_iter(mutants.iter().map(|it| it.name));
    match mutants.into_iter().find(|it| it.name == name) {
        Some(mutant) => Ok(mutant.code),
        None => Err(UsageError::unknown("mutant of this model", name, known)),
    }
}

/// Writes the value of `--lost-writes`, so that a report can repeat the flag.
pub(crate) fn serialize_disks<S: Serializer>(disks: &Disks, to: S) -> Result<S::Ok, S::Error> {
    match disks {
        Some(lost) => lost.serialize(to),
        None => to.serialize_str("none"),
    }
}
