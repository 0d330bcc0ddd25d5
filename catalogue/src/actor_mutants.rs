//! Chooses the parameters with which Stateright's `ActorModel` checks each mutant (a protocol with
//! a deliberate bug).

use quorate_checker::entry::{ActorMutant, MutantSummary};

/// Each mutant names a model instance that exposes its bug. By default, `ActorModel` checks that
/// instance with `--disk atomic`. An `Exception` describes a mutant for which this does not work.
pub(crate) enum Exception {
    /// The mutant with this name is skipped. Its bug appears only with `--disk buffered`, where a
    /// crash can lose unflushed writes.
    Buffered(&'static str),
    /// Checks `mutant` in `instance` instead of its usual instance. The usual instance may be
    /// unbounded or too large. Or the bug's only symptom there may be that a supposedly obsolete
    /// message has an effect, which `ActorModel` does not check.
    Moved {
        mutant: &'static str,
        instance: &'static str,
        flags: &'static str,
        breaks: &'static str,
    },
}

/// An [`Exception::Moved`] without further flags.
pub(crate) const fn moved(
    mutant: &'static str,
    instance: &'static str,
    breaks: &'static str,
) -> Exception {
    Exception::Moved {
        mutant,
        instance,
        flags: "",
        breaks,
    }
}

impl Exception {
    /// Sets the flags that modify the instance of a moved mutant.
    pub const fn with_flags(mut self, added: &'static str) -> Self {
        match &mut self {
            Self::Moved { flags, .. } => *flags = added,
            Self::Buffered(_) => panic!("a skipped mutant has no flags"),
        }
        self
    }
}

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
