//! Chooses the code that a model runs: the published rules, a planted bug, or a user's rules.

use std::any::Any;
use std::sync::Arc;

use quorate::protocol::Protocol;
use quorate_checker::entry::{Purpose, UsageError};

use crate::features::{self, Feature};
use crate::mutants::{Code, Mutant};

/// An implementation of the `Rules` of any one protocol.
#[derive(Clone, Debug)]
pub struct OwnRules(Arc<dyn Any + Send + Sync>);

impl OwnRules {
    /// `R` is the protocol's trait, such as `dyn raft::Rules`.
    pub(crate) fn new<R: ?Sized + Sync>(rules: &'static R) -> Self {
        Self(Arc::new(rules))
    }
}

/// A [`Mutant`] without its code.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Planted {
    /// The name that `--mutant` accepts.
    pub name: &'static str,
    /// The bug, in a line.
    pub summary: &'static str,
    /// The property that the bug violates.
    pub breaks: &'static str,
    /// The flags that make the model large enough to show the bug.
    pub size: &'static str,
    /// The command that finds the bug.
    pub purpose: Purpose,
    /// The methods of the protocol's `Rules` that the bug overrides.
    pub overridden: &'static [&'static str],
    pub(crate) is_deployed: bool,
}

/// Lists `mutants`, which the command with this `purpose` finds.
pub fn listed<P: Protocol, R: ?Sized>(
    purpose: Purpose,
    mutants: Vec<Mutant<P, R>>,
) -> Vec<Planted> {
    let planted = |mutant: Mutant<P, R>| Planted {
        name: mutant.name,
        summary: mutant.summary,
        breaks: mutant.breaks,
        size: mutant.size,
        purpose,
        overridden: mutant.code.overridden(),
        is_deployed: mutant.is_deployed,
    };
    mutants.into_iter().map(planted).collect()
}

/// What a model has besides its size.
#[derive(Clone, Debug, Default)]
pub struct Choice {
    pub mutant: Option<Planted>,
    /// The rules of a variant.
    pub rules: Option<OwnRules>,
    /// The value of `--together`.
    pub together: Vec<String>,
    /// The value of `--early-safety`.
    pub early_safety: bool,
}

impl Choice {
    /// The chosen code. `mutants` are those that this size can have.
    pub fn code<P: Protocol, R: ?Sized>(
        &self,
        mutants: impl IntoIterator<Item = Vec<Mutant<P, R>>>,
    ) -> Result<Code<P, R>, UsageError>
    where
        Code<P, R>: Default,
    {
        if let Some(OwnRules(rules)) = &self.rules {
            let rules: &&'static R = rules.downcast_ref().expect("the rules are this protocol's");
            return Ok(Code::with_rules(*rules));
        }
        let Some(planted) = self.mutant else {
            return Ok(Code::default());
        };
        let mut mutants = mutants.into_iter().flatten();
        if let Some(mutant) = mutants.find(|it| it.name == planted.name) {
            return Ok(mutant.code);
        }
        let why = match planted.purpose {
            Purpose::Simulate => "needs `simulate`",
            Purpose::Sample => "needs delays: use `sample`",
            _ if planted.size.contains("--scenario") => "needs --scenario",
            _ => "belongs to the model without clients: omit --scenario",
        };
        Err(UsageError(format!("the mutant {} {why}", planted.name)))
    }

    /// Makes the check of `code` demand a run with the features that `--together` names.
    pub fn demanding<P: Protocol, R: ?Sized, N>(
        &self,
        mut code: Code<P, R>,
        all: &[Feature<P, N>],
    ) -> Result<Code<P, R>, UsageError> {
        code.demanded = features::occurrences(all, &self.together)?;
        Ok(code)
    }
}
