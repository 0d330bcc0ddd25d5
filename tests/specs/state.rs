//! A state of an actor model. Its types are erased, so the caller names them, and a wrong one panics.

use std::collections::BTreeMap;

use quorate::protocol::{Pending, Protocol};
use quorate_actors::faults::Disk;
use quorate_checker::GuardedState;
use quorate_engine::search::actors::erased::ActorsState;
use quorate_engine::search::erased::Key;
use stateright::actor::{Envelope, Id};

use super::value::Value;

/// A state of a spec: the value of each variable.
pub type Variables = BTreeMap<String, Value>;

/// The actors, their network and their history.
pub struct State<'a> {
    pub actors: &'a ActorsState,
    /// The counted faults and the partition, if the model has a guard.
    pub guard: Option<&'a GuardedState>,
}

impl<'a> State<'a> {
    pub fn ids(&self) -> impl Iterator<Item = Id> + use<> {
        (0..self.actors.crashed.len()).map(Id::from)
    }

    pub fn is_up(&self, id: Id) -> bool {
        !self.actors.crashed[usize::from(id)]
    }

    /// The state of a running actor. Stateright keeps that of a crashed one, but no step reads it.
    pub fn memory<T: 'static>(&self, id: Id) -> Option<&'a T> {
        let own = &self.actors.actor_states[usize::from(id)];
        self.is_up(id).then(|| own.revealed())
    }

    /// What the actor would read at a restart.
    pub fn storage<T: Clone + Default + 'static>(&self, id: Id) -> T {
        self.saved(id).cloned().unwrap_or_default()
    }

    /// What the actor has last saved, if anything.
    pub fn saved<T: 'static>(&self, id: Id) -> Option<&'a T> {
        let saved = self.actors.actor_storages[usize::from(id)].as_ref();
        saved.map(|it| it.revealed())
    }

    /// The records of a running actor that a crash would lose, oldest first.
    pub fn pending<P: Protocol + Clone + 'static>(&self, id: Id) -> Vec<&'a Pending<P>> {
        match self.actors.actor_states[usize::from(id)].hidden::<Disk<P>>() {
            Some(disk) if self.is_up(id) => disk.pending().collect(),
            _ => Vec::new(),
        }
    }

    /// The messages in flight to actors. Under a guard, those that have yet to arrive.
    pub fn messages<M: 'static>(&self) -> Vec<Envelope<&'a M>> {
        if let Some(guard) = self.guard {
            return guard.owed().keys().map(revealed).collect();
        }
        let envelopes = self.actors.network.iter_all().map(|it| Envelope {
            src: it.src,
            dst: it.dst,
            msg: it.msg.revealed(),
        });
        envelopes.collect()
    }

    /// The messages that a guard lets arrive again.
    pub fn arrived<M: 'static>(&self) -> Vec<Envelope<&'a M>> {
        self.guard
            .iter()
            .flat_map(|it| &it.arrived)
            .map(revealed)
            .collect()
    }

    pub fn history<H: 'static>(&self) -> &'a H {
        self.actors.history.revealed()
    }
}

fn revealed<M: 'static>(envelope: &Envelope<Key>) -> Envelope<&M> {
    Envelope {
        src: envelope.src,
        dst: envelope.dst,
        msg: envelope.msg.revealed(),
    }
}
