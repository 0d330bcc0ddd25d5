//! Defines the named mutants of the models, and injects their bugs.

use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::mutant::{ForgottenTimer, Mutated, RewriteEffects, RewriteRecovered};
use quorate::protocol::{Effect, Protocol};
use quorate_checker::entry::MutantSummary;

/// A bug to inject.
#[derive_where(Clone, Copy)]
pub enum Bug<R: Copy, P: Protocol> {
    /// The protocol makes a wrong decision in one method of its `Rules` trait. Holds the name of
    /// that method, and the faulty implementation of the trait.
    Rule(&'static str, R),
    /// A step's effects, such as sends and disk writes, are altered or reordered.
    Effects(RewriteEffects<P>),
    /// Recovery loses or alters durable state.
    Recovered(RewriteRecovered<P>),
    /// A timer is never set.
    Forgotten(ForgottenTimer<P>),
}

impl<R: Copy, P: Protocol> Bug<R, P> {
    /// Builds a protocol that has this bug. The closure `protocol` constructs the underlying
    /// protocol. Its argument is the faulty `Rules` implementation for a `Bug::Rule`, and `None`
    /// for any other bug.
    pub fn put_into(&self, protocol: impl FnOnce(Option<R>) -> P) -> Mutated<P> {
        let rules = match self {
            Bug::Rule(_, wrong) => Some(*wrong),
            Bug::Effects(_) | Bug::Recovered(_) | Bug::Forgotten(_) => None,
        };
        let mut mutated = Mutated::of(protocol(rules));
        match *self {
            Bug::Rule(..) => {}
            Bug::Effects(rewrite) => mutated.effects = Some(rewrite),
            Bug::Recovered(rewrite) => mutated.recovered = Some(rewrite),
            Bug::Forgotten(is_forgotten) => mutated.forgotten = Some(is_forgotten),
        }
        mutated
    }
}

impl<R: Copy, P: Protocol> Debug for Bug<R, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Bug::Rule(rule, _) => write!(f, "the rule {rule}"),
            Bug::Effects(_) => write!(f, "effects"),
            Bug::Recovered(_) => write!(f, "recovery"),
            Bug::Forgotten(_) => write!(f, "timers"),
        }
    }
}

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

/// The mutants of a `System`, with the definitions of the actor models. Each row has a mutant's
/// name, the property that it violates in the `System`, and the instance that shows that.
pub(crate) fn shared<R: ?Sized, P: Protocol>(
    definitions: &[quorate_actors::mutants::Mutant<P, R>],
    rows: &[(&'static str, &'static str, &'static str)],
) -> Vec<Mutant<&'static R, P>> {
    let mut mutants = Vec::new();
    for &(name, breaks, instance) in rows {
        let definition = definitions.iter().find(|it| it.name == name);
        let definition = definition.unwrap_or_else(|| panic!("no actor model has {name}"));
        let code = &definition.code;
        let (effects, recovered, forgotten) = code.hooks();
        let bug = match (code.overridden(), effects, recovered, forgotten) {
            ([rule, ..], None, None, None) => Bug::Rule(rule, code.rules),
            ([], Some(effects), None, None) => Bug::Effects(effects),
            ([], None, Some(recovered), None) => Bug::Recovered(recovered),
            ([], None, None, Some(forgotten)) => Bug::Forgotten(forgotten),
            _ => panic!("a `System` cannot inject {name}"),
        };
        mutants.push(Mutant {
            name,
            summary: definition.summary,
            breaks,
            instance,
            bug,
        });
    }
    mutants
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
            quorate::mutant::unforced(effects, |record| matches!(record, $record))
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
