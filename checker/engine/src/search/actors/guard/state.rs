//! The state of a guarded model, which also says which messages have yet to arrive.

use std::borrow::Cow;
use std::collections::BTreeSet;

use derive_where::derive_where;
use stateright::actor::{Envelope, Id, Network};
use stateright::util::HashableHashMap;

use crate::search::actors::erased::ActorsState;
use crate::search::erased::Key;

/// Messages, each with its number of copies.
pub(super) type Bag = HashableHashMap<Envelope<Key>, usize>;

/// A state of [`Guarded`](super::Guarded).
#[derive(Clone, Debug)]
#[derive_where(Hash, PartialEq)]
pub struct GuardedState {
    #[doc(hidden)]
    pub actors: ActorsState,
    /// Each send is owed one arrival. A duplicating network shows only which messages can arrive, so
    /// this has the copies that are owed. It is `None` if the network itself has exactly those.
    pub(super) owed: Option<Box<Bag>>,
    /// The messages that have arrived, and may arrive again.
    #[doc(hidden)]
    pub arrived: BTreeSet<Envelope<Key>>,
    /// Whether the network still duplicates messages.
    pub(super) duplicates: bool,
    /// Each timeout without an effect flips this, and any other step clears it. Fairness counts only
    /// steps to another state, and would otherwise make a timer wait until it has an effect.
    pub(super) has_idled: bool,
    /// The processes on one side of the partition. Without a partition, it is empty.
    #[doc(hidden)]
    pub apart: Vec<Id>,
    #[derive_where(skip)]
    pub(super) processes: usize,
    #[doc(hidden)]
    pub crashes: usize,
    #[doc(hidden)]
    pub losses: usize,
    /// The messages of the last step that can never arrive. Only reports read them, so they do not
    /// distinguish states.
    #[doc(hidden)]
    #[derive_where(skip)]
    pub undeliverable: Vec<Envelope<Key>>,
}

impl Eq for GuardedState {}

impl GuardedState {
    /// Whether the partition lies between two processes. Clients reach both sides.
    #[doc(hidden)]
    pub fn separates(&self, one: Id, other: Id) -> bool {
        let are_processes = usize::from(one.max(other)) < self.processes;
        are_processes && self.apart.contains(&one) != self.apart.contains(&other)
    }

    /// The copies that have yet to arrive, and the requests that clients may repeat.
    #[doc(hidden)]
    pub fn owed(&self) -> &Bag {
        match (&self.owed, &self.actors.network) {
            (Some(owed), _) => owed,
            (None, Network::UnorderedNonDuplicating(owed)) => owed,
            (None, _) => unreachable!("a duplicating network has its owed copies beside it"),
        }
    }

    /// The actors on a network that has only the owed copies. Every step is taken there, because
    /// Stateright then counts the sends.
    pub(super) fn without_duplicates(&self) -> Cow<'_, ActorsState> {
        let Some(owed) = &self.owed else {
            return Cow::Borrowed(&self.actors);
        };
        let mut actors = self.actors.clone();
        actors.network = Network::UnorderedNonDuplicating(Bag::clone(owed));
        Cow::Owned(actors)
    }

    /// Undoes [`Self::without_duplicates`], so that properties see every message that can arrive.
    pub(super) fn add_duplicates(&mut self) {
        let owed = std::mem::take(bag_of(&mut self.actors));
        let all = owed.keys().chain(&self.arrived).cloned();
        self.actors.network = Network::new_unordered_duplicating(all);
        self.owed = Some(Box::new(owed));
    }

    /// This state with other actors, whose network must not duplicate.
    pub(crate) fn with_actors(&self, actors: ActorsState) -> Self {
        Self {
            actors,
            owed: None,
            arrived: self.arrived.clone(),
            apart: self.apart.clone(),
            undeliverable: Vec::new(),
            ..*self
        }
    }

    pub(super) fn after_idle_timeout(&self) -> Self {
        Self {
            has_idled: !self.has_idled,
            undeliverable: Vec::new(),
            ..self.clone()
        }
    }

    /// Whether only timeouts without an effect lie between the two states.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }

    fn identity(&self) -> impl PartialEq {
        (
            &self.actors,
            &self.owed,
            &self.arrived,
            self.duplicates,
            &self.apart,
            self.crashes,
            self.losses,
        )
    }

    pub(super) fn is_down(&self, id: Id) -> bool {
        self.actors.crashed.get(usize::from(id)) == Some(&true)
    }
}

/// The messages of actors whose network does not duplicate.
pub(super) fn bag_of(actors: &mut ActorsState) -> &mut Bag {
    match &mut actors.network {
        Network::UnorderedNonDuplicating(bag) => bag,
        _ => unreachable!("steps are taken without duplicates"),
    }
}
