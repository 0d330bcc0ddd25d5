//! Defines the trait bounds that a model's types must satisfy.

use std::fmt::Debug;
use std::hash::Hash;

use stateright::Model;

/// A model that the command line and the Explorer accept. This trait is implemented for every model
/// that meets the trait bounds of Stateright's own Explorer.
pub trait Checkable:
    Model<
        State: Clone + Debug + Hash + PartialEq + Send + Sync,
        Action: Clone + Debug + PartialEq + Send + Sync,
    > + Send
    + Sync
    + 'static
{
}

impl<M> Checkable for M
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
}
