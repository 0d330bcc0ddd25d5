//! Planted bugs, which show that each property can fail.
//!
//! This module declares a mutant: its bug, its name, and the property that it violates. Each
//! protocol lists its mutants in a module of its own, such as [`crate::paxos::mutants`].

use std::time::Duration;

use quorate::mutant::{ForgottenTimer, RewriteEffects, RewriteRecovered};
use quorate::protocol::{Effect, Input, Protocol};
use quorate_checker::entry::{MutantSummary, UsageError};
use quorate_checker::instances;

use crate::adapter::code::{Amend, Asserted, Checkpoint, Retime, Tamper};
use crate::assertions::{HAS_RECORDS, REBUILDS};

pub use crate::adapter::Code;
#[doc(hidden)]
pub use crate::adapter::code::{Ranges, Timers};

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
    /// The name of the instance that shows the bug.
    pub instance: &'static str,
    /// The code with the bug.
    pub code: Code<P, R>,
}

/// The protocols declare their mutants with these methods, which may change in any release.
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

    pub fn retiming(retime: Retime<P>) -> Self
    where
        Self: Default,
    {
        Self::default().with_retime(retime)
    }

    pub fn with_retime(mut self, retime: Retime<P>) -> Self {
        self.bug.retime = retime;
        self
    }

    pub fn tampering(tamper: Tamper<P>) -> Self
    where
        Self: Default,
    {
        let mut code = Self::default();
        code.bug.tamper = tamper;
        code
    }

    pub fn amending(amend: Amend<P>) -> Self
    where
        Self: Default,
    {
        Self::default().with_amend(amend)
    }

    pub fn with_amend(mut self, amend: Amend<P>) -> Self {
        self.bug.amend = amend;
        self
    }

    pub fn with_diverging_disk(mut self) -> Self {
        self.bug.disk_may_diverge = true;
        self
    }

    pub fn checkpointing(checkpoint: Checkpoint<P>) -> Self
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
            instance: instances::DEFAULT,
            code: self,
        }
    }
}

impl<P: Protocol, R: ?Sized> Mutant<P, R> {
    #[doc(hidden)]
    pub fn at(self, instance: &'static str) -> Self {
        Self { instance, ..self }
    }

    #[doc(hidden)]
    pub fn deployed(mut self) -> Self {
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

/// Defines a type that implements the `Rules` of the given protocols with one wrong method.
#[doc(hidden)]
#[macro_export]
macro_rules! wrong_rule {
    ($name:ident for $($protocol:ident),+: fn $rule:ident $arguments:tt -> $result:ty $body:block) => {
        #[derive(Clone, Copy, Debug)]
        pub struct $name;
        impl $name {
            pub const RULE: &[&str] = &[stringify!($rule)];
        }
        $(impl ::quorate::$protocol::Rules for $name { fn $rule $arguments -> $result $body })+
    };
}

/// Summarises the mutants for listings.
pub fn summaries<P: Protocol, R: ?Sized>(
    model: &'static str,
    mutants: &[Mutant<P, R>],
) -> Vec<MutantSummary> {
    let summary = |mutant: &Mutant<P, R>| MutantSummary {
        model,
        mutant: mutant.name,
        summary: mutant.summary,
        breaks: mutant.breaks,
        instance: mutant.instance,
    };
    mutants.iter().map(summary).collect()
}

/// The code of the mutant called `name`, or the correct code if `name` is `None`.
pub fn code<P: Protocol, R: ?Sized>(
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

/// The bugs in the records that any protocol can have. `instance` is a small instance of the
/// protocol's default run.
#[doc(hidden)]
pub fn in_records<P: Protocol, R: ?Sized>(instance: &'static str) -> Vec<Mutant<P, R>>
where
    Code<P, R>: Default,
{
    vec![
        Code::rewriting(|_, _, mut effects| {
            effects.retain(|it| !matches!(it, Effect::Persist(_)));
            effects
        })
        .named(
            "omits-forced-records",
            HAS_RECORDS,
            "a process changes its durable state without a record",
        )
        .at(instance),
        Code::checkpointing(Vec::clear)
            .named("empty-checkpoint", REBUILDS, "a checkpoint has no records")
            .at(instance),
    ]
}

/// Erases the disk whenever the process starts.
#[doc(hidden)]
pub fn forget<P: Protocol>(_: &mut P::State, input: &mut Input<P>) {
    if let Input::Start(disk) = input {
        *disk = P::Durable::default();
    }
}

/// Multiplies the durations of the timers that `is_it` selects by `factor`.
#[doc(hidden)]
pub fn stretch<P: Protocol>(
    timers: &mut Timers<P>,
    factor: u32,
    is_it: impl Fn(&P::Timer, Duration) -> bool,
) {
    for (timer, range) in timers {
        if let Some(range) = range.as_mut().filter(|it| is_it(timer, *it.start())) {
            *range = *range.start() * factor..=*range.end() * factor;
        }
    }
}

/// The message that `input` delivers, if any.
#[doc(hidden)]
pub fn received<P: Protocol>(input: &Input<P>) -> Option<&P::Message> {
    match input {
        Input::Receive { message, .. } => Some(message),
        _ => None,
    }
}
