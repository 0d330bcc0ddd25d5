//! Lets a model follow a user's rules instead of the published ones.

use std::any::Any;
use std::sync::Arc;

use quorate::protocol::Protocol;

use super::{Flags, Model};
use crate::mutants::Code;

/// An implementation of the `Rules` of any one protocol.
#[derive(Clone, Debug)]
pub struct OwnRules(Arc<dyn Any + Send + Sync>);

impl OwnRules {
    /// `R` is the protocol's trait, such as `dyn raft::Rules`.
    pub(crate) fn new<R: ?Sized + Sync>(rules: &'static R) -> Self {
        Self(Arc::new(rules))
    }
}

impl Model {
    /// Replaces the published rules. `own` must be rules of this model's protocol.
    pub(crate) fn follow(&mut self, own: &OwnRules) {
        let (Self::TwoPhaseCommit(Flags { rules, .. })
        | Self::Paxos(Flags { rules, .. })
        | Self::Raft(Flags { rules, .. })
        | Self::MultiPaxos(Flags { rules, .. })) = self;
        *rules = Some(own.clone());
    }

    /// The user's rules, if the model is a variant.
    pub(crate) fn rules(&self) -> Option<&OwnRules> {
        let (Self::TwoPhaseCommit(Flags { rules, .. })
        | Self::Paxos(Flags { rules, .. })
        | Self::Raft(Flags { rules, .. })
        | Self::MultiPaxos(Flags { rules, .. })) = self;
        rules.as_ref()
    }

    pub(super) fn code_without_mutant<P: Protocol, R: ?Sized>(&self) -> Code<P, R>
    where
        Code<P, R>: Default,
    {
        let Some(OwnRules(rules)) = self.rules() else {
            return Code::default();
        };
        let rules: &&'static R = rules.downcast_ref().expect("the rules are this protocol's");
        Code::with_rules(*rules)
    }
}
