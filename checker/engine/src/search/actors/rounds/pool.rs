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
use crate::search::parallel::map_chunks;

/// The number of items that a thread takes at a time. This affects only speed.
const CHUNK: usize = 16;

/// The rounds in which a message has been sent. A message in the initial network counts as `Many`,
/// so that every round can receive it.
#[derive(Clone, Copy, Default, PartialEq)]
enum Sent {
    #[default]
    Never,
    Only(Round),
    Many,
}

impl Sent {
    fn is_outside(self, round: Round) -> bool {
        self != Self::Never && self != Self::Only(round)
    }
}

/// The rounds that have sent a message, at the last call of [`Pool::close`] and now.
#[derive(Clone, Copy, Default)]
struct Senders {
    before: Sent,
    now: Sent,
}

/// One actor state of a symmetry class.
#[derive(Clone, Copy)]
struct Orbit {
    local: Id,
    /// Whether [`Pool::close`] has computed the steps from this state.
    is_tried: bool,
}

#[derive(Default)]
pub struct Pool {
    /// The lowest round in which the search has found each actor state and each history. `None`
    /// means that it occurs in the initial state.
    reached: HashMap<(Part, Id), Option<Round>>,
    orbits: Vec<Orbit>,
    messages: HashMap<Id, Senders>,
}

/// Sorting a run by rounds must keep the order of each actor's steps.
fn step_keeps_or_raises_the_round(
    worker: &mut Worker,
    from: Id,
    input: Input,
    round: Round,
) -> Result<(), Declined> {
    let before = worker.round(from);
    if round < before {
        let model = &worker.cache.model;
        let step = model.describe((model.actor(from), input));
        return Err(Declined(format!(
            "{step} lowers the round from {before} to {round}"
        )));
    }
    Ok(())
}

impl Pool {
    pub fn add_state(&mut self, cache: &mut Cache, part: Part, id: Id, round: Option<Round>) {
        match self.reached.get(&(part, id)) {
            Some(first) if *first <= round => return,
            None if part == Part::Local => self.orbits.push(Orbit {
                local: id,
                is_tried: false,
            }),
            _ => {}
        }
        for image in cache.images(part, id) {
            self.reached.insert((part, image), round);
        }
    }

    pub fn add_message(&mut self, cache: &mut Cache, envelope: Id, round: Option<Round>) {
        let old = self.messages.get(&envelope).copied().unwrap_or_default();
        let now = match round {
            Some(round) if !old.now.is_outside(round) => Sent::Only(round),
            _ => Sent::Many,
        };
        if now == old.now {
            return;
        }
        for image in cache.images(Part::Envelope, envelope) {
            self.messages.insert(image, Senders { now, ..old });
        }
    }

    pub fn states_before(&self, wanted: Part, round: Round) -> Vec<Id> {
        let mut states = Vec::new();
        for (&(part, id), &first) in &self.reached {
            if part == wanted && first < Some(round) {
                states.push(id);
            }
        }
        states
    }

    fn by_receiver(&self, cache: &Cache, is_wanted: impl Fn(Senders) -> bool) -> Vec<Vec<Id>> {
        let mut inboxes = vec![Vec::new(); locals(cache.model.initial().0).len()];
        let envelopes = self.messages.keys().copied();
        let wanted = envelopes.filter(|envelope| is_wanted(self.messages[envelope]));
        for envelope in wanted.sorted_by_key(|it| cache.model.hash(Part::Envelope, *it)) {
            let (_, receiver) = cache.model.link(envelope);
            if let Some(inbox) = inboxes.get_mut(receiver) {
                inbox.push(envelope);
            }
        }
        inboxes
    }

    /// Returns the messages that `round` can receive from other rounds, grouped by receiver.
    pub fn messages_for(&self, cache: &Cache, round: Round) -> Vec<Vec<Id>> {
        self.by_receiver(cache, |senders| senders.now.is_outside(round))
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
        for worker in workers.iter_mut() {
            worker.cache.update();
        }
        let all = self.by_receiver(&workers[0].cache, |_| true);
        let changed = self.by_receiver(&workers[0].cache, |it| it.before != it.now);
        let gains = map_chunks(workers, (&self.orbits, CHUNK), |worker, orbits| {
            let mut gaining = BTreeSet::new();
            for &orbit in orbits {
                if monitor.limit(0, 0).is_some() {
                    return Ok(None);
                }
                let (mut inputs, inboxes) = if orbit.is_tried {
                    (Vec::new(), &changed)
                } else {
                    (worker.own_inputs(orbit.local), &all)
                };
                let inbox = &inboxes[worker.cache.model.actor(orbit.local)];
                inputs.extend(inbox.iter().copied().map(Input::Deliver));
                monitor.count(inputs.len());
                for input in inputs {
                    if monitor.is_cancelled() {
                        return Ok(None);
                    }
                    let Some((_, round)) = worker.step(orbit.local, input) else {
                        continue;
                    };
                    step_keeps_or_raises_the_round(worker, orbit.local, input, round)?;
                    if Some(round) != searched && self.is_new_step(orbit, input, round) {
                        gaining.insert(round);
                    }
                }
            }
            Ok(Some(gaining))
        });
        for orbit in &mut self.orbits {
            orbit.is_tried = true;
        }
        for senders in self.messages.values_mut() {
            senders.before = senders.now;
        }
        let gains: Option<Vec<_>> = gains.into_iter().try_collect()?;
        Ok(gains.map(|all| all.into_iter().flatten().collect()))
    }

    /// Whether the pool offers `round` this step now, but did not at the last call of `close`.
    fn is_new_step(&self, orbit: Orbit, input: Input, round: Round) -> bool {
        let Input::Deliver(envelope) = input else {
            return !orbit.is_tried;
        };
        let Senders { before, now } = self.messages[&envelope];
        let was_offered = orbit.is_tried && before.is_outside(round);
        now.is_outside(round) && !was_offered
    }
}
