//! Operations on Stateright's networks that Stateright keeps private.

use std::collections::hash_map::Entry;
use std::hash::Hash;

use stateright::actor::{Actor, ActorModel, ActorModelState, Command, Envelope, Id, Network, Out};

use super::types::{CheckableActor, History};
use crate::search::short::Short;

pub fn send<M: Eq + Hash>(network: &mut Network<M>, it: Envelope<M>) {
    match network {
        Network::UnorderedDuplicating(set, _) => _ = set.insert(it),
        Network::UnorderedNonDuplicating(bag) => *bag.entry(it).or_default() += 1,
        Network::Ordered(links) => links.entry((it.src, it.dst)).or_default().push_back(it.msg),
    }
}

/// Whether the message can be delivered next.
pub fn offers<M: Eq + Hash>(network: &Network<M>, it: &Envelope<M>) -> bool {
    match network {
        Network::UnorderedDuplicating(set, _) => set.contains(it),
        Network::UnorderedNonDuplicating(bag) => bag.contains_key(it),
        Network::Ordered(links) => {
            links.get(&(it.src, it.dst)).and_then(|link| link.front()) == Some(&it.msg)
        }
    }
}

/// Evaluates a predicate that ignores the network. Revealing the messages would take most of its time.
pub fn hidden<A: Actor, H>(
    state: &mut ActorModelState<A, H>,
    holds: impl FnOnce(&ActorModelState<A, H>) -> bool,
) -> bool {
    let network = std::mem::replace(&mut state.network, Network::new_ordered([]));
    let result = holds(state);
    state.network = network;
    result
}

/// Removes one copy of a message. Fails unless the message can be delivered next.
pub fn take<M: Eq + Hash>(network: &mut Network<M>, it: Envelope<M>) -> Option<()> {
    match network {
        Network::UnorderedDuplicating(set, _) => _ = set.take(&it)?,
        Network::UnorderedNonDuplicating(bag) => match bag.entry(it) {
            Entry::Vacant(_) => return None,
            Entry::Occupied(last) if *last.get() == 1 => _ = last.remove(),
            Entry::Occupied(copies) => *copies.into_mut() -= 1,
        },
        Network::Ordered(links) => {
            let queue = links.get_mut(&(it.src, it.dst))?;
            queue.pop_front().filter(|first| *first == it.msg)?;
            if queue.is_empty() {
                links.remove(&(it.src, it.dst));
            }
        }
    }
    Some(())
}

/// Lists every message copy in flight, in an order that does not depend on hashes.
pub fn in_flight<M: Clone + Eq + Ord + Hash>(network: &Network<M>) -> Vec<Envelope<M>> {
    match network {
        Network::UnorderedDuplicating(set, _) => set.iter().cloned().sorted_short().collect(),
        Network::UnorderedNonDuplicating(bag) => bag
            .iter()
            .flat_map(|(it, copies)| vec![it.clone(); *copies])
            .sorted_short()
            .collect(),
        Network::Ordered(links) => (links.iter())
            .flat_map(|(&(src, dst), all)| {
                all.iter()
                    .cloned()
                    .map(move |msg| Envelope { src, dst, msg })
            })
            .collect(),
    }
}

/// The messages in flight once all actors have started. The `ActorModel`'s own network may have lost
/// their order, or merged equal ones.
pub fn first_messages<A: CheckableActor, C, H: History>(
    model: &ActorModel<A, C, H>,
) -> Vec<Envelope<A::Msg>> {
    let mut all = in_flight(&model.init_network);
    for (src, actor) in (0..).map(Id::from).zip(&model.actors) {
        let mut out = Out::new();
        actor.on_start(src, &None, &mut out);
        for command in out {
            if let Command::Send(dst, msg) = command {
                all.push(Envelope { src, dst, msg });
            }
        }
    }
    all
}
