//! The named mutants of the models. [`quorate_system::mutant`] has the ways to put a bug into a
//! protocol, and is re-exported here.

use derive_where::derive_where;
use quorate::protocol::Protocol;
use quorate_checker::entry::MutantSummary;
pub use quorate_system::mutant::*;

/// A wrong protocol: what it does wrong, and where that must be found.
#[derive_where(Clone, Copy, Debug)]
pub struct Mutant<R: Copy, P: Protocol> {
    /// Its name.
    pub name: &'static str,
    /// The bug, as a sentence.
    pub summary: &'static str,
    /// The property that it must break.
    pub breaks: &'static str,
    /// The instance in which that must be found.
    pub instance: &'static str,
    /// Where the bug is.
    pub bug: Bug<R, P>,
}

impl<R: Copy, P: Protocol> Mutant<R, P> {
    /// The mutant, for lists.
    pub fn summary(&self, model: &'static str) -> MutantSummary {
        MutantSummary {
            model,
            mutant: self.name,
            summary: self.summary,
            breaks: self.breaks,
            instance: self.instance,
        }
    }
}

/// Defines a type whose rules are the published ones but for one, and the bug that bears its name. Where it is used,
/// `Rules` and `Bug` are the protocol's.
macro_rules! wrong_rule {
    ($(#[$doc:meta])* $visibility:vis $name:ident, fn $rule:ident $($body:tt)*) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug)]
        $visibility struct $name;
        impl $name {
            const BUG: Bug = Bug::Rule(stringify!($rule), &Self);
        }
        impl Rules for $name {
            fn $rule $($body)*
        }
    };
}
pub(crate) use wrong_rule;
