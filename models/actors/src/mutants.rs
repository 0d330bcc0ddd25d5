//! Declares a mutant: its bug, its name, and the property that it violates.

use quorate::mutant::{ForgottenTimer, RewriteEffects, RewriteRecovered};
use quorate::protocol::Protocol;

use crate::adapter::Code;
use crate::adapter::code::{Amend, Asserted, Checkpoint, Retime, Tamper};

/// A planted bug.
#[derive(Debug)]
#[non_exhaustive]
pub struct Mutant<P: Protocol, R: ?Sized + 'static> {
    /// The name that `--mutant` accepts.
    pub name: &'static str,
    /// A one-line description of the bug.
    pub summary: &'static str,
    /// The property that the bug violates.
    pub breaks: &'static str,
    /// Whether the bug shows only with production options such as Pre-Vote. If so, selecting this
    /// mutant also turns on `--deployed`.
    pub is_deployed: bool,
    /// The flags that make the model large enough to show the bug, such as `--servers=5`. They
    /// become the defaults when the user selects this mutant. In a model that has named instances,
    /// this is the name of the instance.
    pub size: &'static str,
    /// The code with the bug.
    pub code: Code<P, R>,
}

/// The catalogue declares its mutants with the public methods, which may change in any release.
#[doc(hidden)]
impl<P: Protocol, R: ?Sized> Code<P, R> {
    fn published(rules: &'static R) -> Self {
        let mut code = Self::with_rules(rules);
        code.asserted = Asserted::All;
        code
    }

    /// `rules` overrides the methods with the names in `overridden`.
    pub fn overriding(overridden: &'static [&'static str], rules: &'static R) -> Self {
        let mut code = Self::with_rules(rules);
        code.overridden = overridden;
        code
    }

    pub fn rewriting(effects: RewriteEffects<P>) -> Self
    where
        Self: Default,
    {
        let mut code = Self::default();
        code.bug.effects = Some(effects);
        code
    }

    pub fn recovering(recovered: RewriteRecovered<P>) -> Self
    where
        Self: Default,
    {
        let mut code = Self::default();
        code.bug.recovered = Some(recovered);
        code
    }

    pub fn forgetting(forgotten: ForgottenTimer<P>) -> Self
    where
        Self: Default,
    {
        let mut code = Self::default();
        code.bug.forgotten = Some(forgotten);
        code
    }

    pub(super) fn retiming(retime: Retime<P>) -> Self
    where
        Self: Default,
    {
        Self::default().with_retime(retime)
    }

    pub(super) fn with_retime(mut self, retime: Retime<P>) -> Self {
        self.bug.retime = retime;
        self
    }

    pub(super) fn tampering(tamper: Tamper<P>) -> Self
    where
        Self: Default,
    {
        let mut code = Self::default();
        code.bug.tamper = tamper;
        code
    }

    pub(super) fn amending(amend: Amend<P>) -> Self
    where
        Self: Default,
    {
        Self::default().with_amend(amend)
    }

    pub(super) fn with_amend(mut self, amend: Amend<P>) -> Self {
        self.bug.amend = amend;
        self
    }

    pub(super) fn with_diverging_disk(mut self) -> Self {
        self.bug.disk_may_diverge = true;
        self
    }

    pub(super) fn checkpointing(checkpoint: Checkpoint<P>) -> Self
    where
        Self: Default,
    {
        let mut code = Self::default();
        code.bug.checkpoint = checkpoint;
        code
    }

    pub fn named(
        mut self,
        name: &'static str,
        breaks: &'static str,
        summary: &'static str,
    ) -> Mutant<P, R> {
        self.asserted = Asserted::Only(breaks);
        Mutant {
            name,
            summary,
            breaks,
            is_deployed: false,
            size: "",
            code: self,
        }
    }
}

impl<P: Protocol, R: ?Sized> Mutant<P, R> {
    #[doc(hidden)]
    pub fn at(self, size: &'static str) -> Self {
        Self { size, ..self }
    }

    pub(super) fn deployed(mut self) -> Self {
        self.is_deployed = true;
        self
    }
}

macro_rules! published_by_default {
    ($($($module:ident)::+),*) => {$(
        impl<P: Protocol> Default for Code<P, dyn quorate::$($module)::+::Rules> {
            fn default() -> Self {
                Self::published(&quorate::$($module)::+::Published)
            }
        }
    )*};
}

published_by_default!(
    two_phase_commit,
    three_phase_commit,
    paxos,
    raft,
    multi_paxos,
    replication::log_based,
    replication::operation_based,
    replication::primary_backup,
    replication::quorum,
    replication::state_based,
    replication::t_connected
);

/// The code of a protocol that has no `Rules`.
impl<P: Protocol> Default for Code<P, ()> {
    fn default() -> Self {
        Self::published(&())
    }
}

/// Builds a mutant's `Code` by overriding the given methods of the `$rules` trait.
#[doc(hidden)]
#[macro_export]
macro_rules! with_rule {
    ($rules:path, $(fn $rule:ident $arguments:tt -> $result:ty $body:block),+ $(,)?) => {{
        struct Changed;
        impl $rules for Changed {
            $(fn $rule $arguments -> $result $body)+
        }
        $crate::mutants::Code::overriding(&[$(stringify!($rule)),+], &Changed as &dyn $rules)
    }};
}

/// Like `with_rule`, for a rule that ignores its arguments and always returns the same value.
#[doc(hidden)]
#[macro_export]
macro_rules! with_constant {
    ($rules:path, fn $rule:ident($($argument:ty),*) -> $result:ty = $value:expr) => {
        $crate::with_rule!($rules, fn $rule(&self $(, _: $argument)*) -> $result { $value })
    };
}
