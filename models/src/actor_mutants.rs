//! Chooses the instance in which Stateright's `ActorModel` exposes each mutant.

use quorate_checker::entry::{ActorMutant, MutantSummary};

/// Overrides how a mutant is checked. The default is its usual instance, with an atomic disk.
pub(crate) enum Exception {
    /// The mutant with this name needs a buffered disk.
    Buffered(&'static str),
    /// Checks `mutant` in a different `instance`. The usual one may be unbounded or too large, or
    /// may detect the bug only by checking that obsolete messages have no effect.
    Moved {
        mutant: &'static str,
        instance: &'static str,
        flags: &'static str,
        breaks: &'static str,
    },
}

/// Pairs each of `mutants` with the instance and flags that expose it in an `ActorModel`.
pub(crate) fn actor_mutants(
    mutants: Vec<MutantSummary>,
    exceptions: &[Exception],
) -> Vec<ActorMutant> {
    const FLAGS: &str = "--framework actor-model --disk atomic";
    let placed = |own: MutantSummary| {
        let exception = exceptions.iter().find_map(|exception| match *exception {
            Exception::Buffered(mutant) if mutant == own.mutant => {
                Some(ActorMutant::Needs(mutant, "a buffered disk"))
            }
            Exception::Moved {
                mutant,
                instance,
                flags,
                breaks,
            } if mutant == own.mutant => {
                let moved = MutantSummary {
                    instance,
                    breaks,
                    ..own
                };
                let flags = format!("{FLAGS} {flags}");
                Some(ActorMutant::Exposed(moved, flags.trim_end().to_owned()))
            }
            _ => None,
        });
        exception.unwrap_or_else(|| ActorMutant::Exposed(own, FLAGS.to_owned()))
    };
    mutants.into_iter().map(placed).collect()
}
