//! Defines the named mutants of the models. [`quorate_system::mutant`] injects their bugs.

use derive_where::derive_where;
use quorate::protocol::{Effect, Protocol};
use quorate_checker::entry::MutantSummary;
use quorate_system::mutant::Bug;

/// A protocol with an injected bug, and the check that must detect the bug.
#[derive_where(Clone, Copy, Debug)]
pub struct Mutant<R: Copy, P: Protocol> {
    /// The mutant's name.
    pub name: &'static str,
    /// The bug, as a sentence.
    pub summary: &'static str,
    /// The property that the mutant must violate.
    pub breaks: &'static str,
    /// The instance (a named parameter set) in which the checker must find the violation.
    pub instance: &'static str,
    /// The injected bug.
    pub bug: Bug<R, P>,
}

impl<R: Copy, P: Protocol> Mutant<R, P> {
    /// Summarises the mutant for listings.
    pub(crate) fn summary(&self, model: &'static str) -> MutantSummary {
        MutantSummary {
            model,
            mutant: self.name,
            summary: self.summary,
            breaks: self.breaks,
            instance: self.instance,
        }
    }
}

/// A [`Mutant`] that does not have its bug yet. [`named`] creates one.
pub(crate) struct Draft {
    name: &'static str,
    summary: &'static str,
    breaks: &'static str,
    instance: &'static str,
}

/// Begins the declaration of a mutant, which [`Draft::bug`] completes.
pub(crate) const fn named(name: &'static str) -> Draft {
    Draft {
        name,
        summary: "",
        breaks: "",
        instance: "",
    }
}

impl Draft {
    /// Describes the bug in a sentence.
    pub const fn summary(self, summary: &'static str) -> Self {
        Self { summary, ..self }
    }

    /// Names the property that the mutant must violate, and the instance that shows the violation.
    pub const fn violates(mut self, property: &'static str, instance: &'static str) -> Self {
        self.breaks = property;
        self.instance = instance;
        self
    }

    /// Completes the mutant. In a constant, an incomplete declaration is a compile error.
    pub const fn bug<R: Copy, P: Protocol>(self, bug: Bug<R, P>) -> Mutant<R, P> {
        assert!(!self.summary.is_empty(), "a mutant needs a summary");
        assert!(!self.breaks.is_empty(), "a mutant must violate a property");
        Mutant {
            name: self.name,
            summary: self.summary,
            breaks: self.breaks,
            instance: self.instance,
            bug,
        }
    }
}

/// Builds a bug that overrides one method of `Rules`. The protocol's `Rules` and `Bug` must be in
/// scope.
macro_rules! rule {
    (fn $rule:ident $($rest:tt)*) => {{
        struct Wrong;
        impl Rules for Wrong {
            fn $rule $($rest)*
        }
        Bug::Rule(stringify!($rule), &Wrong)
    }};
}
pub(crate) use rule;

/// Defines a unit struct that implements `Rules` with one method replaced by a buggy version. The
/// struct's constant `BUG` injects that bug. The protocol's `Rules` and `Bug` must be in scope.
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

/// A rule that ignores its arguments and always returns the same value. With a name, it expands to
/// [`wrong_rule`], and otherwise to [`rule`].
macro_rules! constant_rule {
    (fn $rule:ident($($argument:ty),*) -> $result:ty = $value:expr) => {
        $crate::mutant::rule!(fn $rule(&self $(, _: $argument)*) -> $result { $value })
    };
    ($name:ident, fn $rule:ident($($argument:ty),*) -> $result:ty = $value:expr) => {
        $crate::mutant::wrong_rule!($name, fn $rule(&self $(, _: $argument)*) -> $result { $value });
    };
}
pub(crate) use constant_rule;

/// Builds a bug that writes the records that match the pattern lazily. See `unforced`.
macro_rules! not_forced {
    ($record:pat) => {
        Bug::Effects(|_, _, effects| {
            quorate_system::mutant::unforced(effects, |record| matches!(record, $record))
        })
    };
}
pub(crate) use not_forced;

/// The message that `effect` sends, if it sends one.
pub(crate) fn sent_message<P: Protocol>(effect: &Effect<P>) -> Option<&P::Message> {
    match effect {
        Effect::Send { message, .. } => Some(message),
        _ => None,
    }
}
