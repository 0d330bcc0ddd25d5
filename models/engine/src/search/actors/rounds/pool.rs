//! A `Pool` holds the actor states and the messages that the search has found so far, in all rounds
//! (terms or ballots). Adding a state or a message also adds every variant of it that results from
//! permuting the ids of interchangeable actors.

use std::collections::BTreeSet;

use foldhash::HashMap;
use itertools::Itertools;

use super::worker::Worker;
use crate::search::actors::Declined;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Part, locals};
use crate::search::actors::model::scopes::Round;
use crate::search::monitor::Monitor;
use crate::search::subsumption::map_chunks;

const CHUNK: usize = 16;

/// The rounds in which a message has been sent. A message in the initial network counts as `Many`,
/// so that every round can receive it.
#[derive(Clone, Copy, PartialEq)]
enum Sent {
    Never,
    Only(Round),
    Many,
}

impl Sent {
    fn is_outside(self, round: Round) -> bool {
        self != Self::Never && self != Self::Only(round)
    }
}

#[derive(Default)]
pub struct Pool {
    /// Two maps, indexed by [`Part`]: one for actor states, and one for values of Stateright's
    /// `history` variable. Each gives the lowest round in which the search has found that state or
    /// history. `None` means that it occurs in the initial state.
    reached: [HashMap<Id, Option<Round>>; 2],
    /// One actor state from each symmetry class. The flag is true once `close` has computed the
    /// steps from that state.
    orbits: Vec<(Id, bool)>,
    /// The rounds in which each message was sent, as `[before, now]`. `before` is a copy of `now`
    /// from the last call of `close`, so that the next call can tell what has changed.
    messages: HashMap<Id, [Sent; 2]>,
}

impl Pool {
    pub fn add_state(&mut self, cache: &mut Cache, part: Part, id: Id, round: Option<Round>) {
        let reached = &mut self.reached[part as usize];
        match reached.get(&id) {
            Some(first) if *first <= round => return,
            None if part == Part::Local => self.orbits.push((id, false)),
            _ => {}
        }
        reached.extend(
            cache
                .group
                .all()
                .map(|by| (cache.image(part, id, by), round)),
        );
    }

    pub fn add_message(&mut self, cache: &mut Cache, envelope: Id, round: Option<Round>) {
        let [before, old] = *self.messages.get(&envelope).unwrap_or(&[Sent::Never; 2]);
        let new = round
            .filter(|it| !old.is_outside(*it))
            .map_or(Sent::Many, Sent::Only);
        let images = cache.group.all().take_while(|_| new != old);
        self.messages
            .extend(images.map(|by| (cache.image(Part::Envelope, envelope, by), [before, new])));
    }

    pub fn states_before(&self, part: Part, round: Round) -> Vec<Id> {
        self.reached[part as usize]
            .iter()
            .filter(|it| *it.1 < Some(round))
            .map(|it| *it.0)
            .collect()
    }

    fn by_receiver(&self, cache: &Cache, is_wanted: impl Fn([Sent; 2]) -> bool) -> Vec<Vec<Id>> {
        let mut inboxes = vec![Vec::new(); locals(cache.model.initial().0).len()];
        let wanted = self
            .messages
            .iter()
            .filter(|it| is_wanted(*it.1))
            .map(|it| *it.0);
        for envelope in wanted.sorted_by_key(|it| cache.model.hash(Part::Envelope, *it)) {
            if let Some(inbox) = inboxes.get_mut(cache.model.link(envelope).1) {
                inbox.push(envelope);
            }
        }
        inboxes
    }

    /// Returns the messages that `round` can receive from other rounds, grouped by receiver.
    pub fn messages_for(&self, cache: &Cache, round: Round) -> Vec<Vec<Id>> {
        self.by_receiver(cache, |[_, now]| now.is_outside(round))
    }

    /// The states and messages that one round adds to the pool may enable steps in other rounds.
    /// Returns the rounds that have gained a step since the last call, except `searched`, which the
    /// caller has just searched. Returns `None` if a resource limit was reached.
    ///
    /// The work is incremental. A newly added actor state is tried with every input. An older state
    /// is tried only with the messages whose entry in `self.messages` has changed.
    pub fn close(
        &mut self,
        workers: &mut [Worker],
        monitor: &Monitor<'_>,
        searched: Option<Round>,
    ) -> Result<Option<BTreeSet<Round>>, Declined> {
        workers.iter_mut().for_each(|it| it.cache.update());
        let inboxes = [false, true].map(|is_seen| {
            self.by_receiver(&workers[0].cache, |[before, now]| !is_seen || before != now)
        });
        let gains = map_chunks(workers, (&self.orbits, CHUNK), |worker, own| {
            let mut gaining = BTreeSet::new();
            for &(local, is_seen) in own {
                if monitor.limit(0, 0).is_some() {
                    return Ok(None);
                }
                let (actor, least) = (
                    worker.cache.model.actor(local),
                    worker.keys.round(&mut worker.cache, local),
                );
                let mut inputs = if is_seen {
                    Vec::new()
                } else {
                    worker.own_inputs(local)
                };
                inputs.extend(
                    inboxes[usize::from(is_seen)][actor]
                        .iter()
                        .copied()
                        .map(Input::Deliver),
                );
                monitor.count(inputs.len());
                for input in inputs {
                    let Some((_, round)) = worker.step(local, input) else {
                        continue;
                    };
                    let [was_possible, is_possible] = match input {
                        Input::Deliver(envelope) => {
                            self.messages[&envelope].map(|it| it.is_outside(round))
                        }
                        _ => [true; 2],
                    };
                    if round < least {
                        let step = worker.cache.model.describe((actor, input));
                        return Err(Declined(format!(
                            "{step} lowers the round from {least} to {round}"
                        )));
                    }
                    if is_possible && !(is_seen && was_possible) && Some(round) != searched {
                        gaining.insert(round);
                    }
                }
            }
            Ok(Some(gaining))
        });
        self.orbits.iter_mut().for_each(|it| it.1 = true);
        self.messages.values_mut().for_each(|it| it[0] = it[1]);
        let gains: Option<Vec<_>> = gains.into_iter().try_collect()?;
        Ok(gains.map(|all| all.into_iter().flatten().collect()))
    }
}
