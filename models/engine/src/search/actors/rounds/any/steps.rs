//! Lists the steps of the round under search, for every order of the rounds that a step involves.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use foldhash::{HashMap, HashSet};
use itertools::Itertools;
use smallvec::{SmallVec, smallvec};

use super::assumption::test_step;
use super::ranks::{GAP, NOW, Order, Ranks, Rounds, grid, rank};
use super::starts::Classes;
use crate::search::actors::asynchronous::moves::{Space, Step, StepId};
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::sets::SET;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Outcome, Part, Record};
use crate::search::actors::model::Mark;
use crate::search::actors::model::renumbering::RoundMap;
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::recording::Effect;
use crate::search::actors::rounds::worker::Worker;
use crate::search::distinct::lock;

/// For each round of a value, its number in the search. `None` if it may be anywhere in the order.
type Pins = SmallVec<[Option<Round>; 8]>;

/// What the threads share. Only `tested` changes during a batch of searches.
#[derive(Default)]
pub struct Known {
    /// The ranked messages to each actor.
    pub pool: Vec<Vec<Id>>,
    /// For each of them, the rank of the round that sent it, if the message mentions that round.
    pub senders: Vec<Vec<Option<usize>>>,
    /// The ranked records that change some history, but not the initial one.
    pub late_records: HashSet<Record>,
    /// The ranked steps that have been repeated with other numbers.
    pub tested: Mutex<HashSet<(Id, Input)>>,
}

/// A step that ends in the round under search.
#[derive(Clone, Eq, Hash, PartialEq)]
struct Found {
    outcome: Outcome,
    effect: Effect,
    /// If the step creates the round, that round modulo the period.
    residue: Option<u64>,
    /// The input, unless it is a message.
    own_input: Option<Input>,
}

/// One thread's caches.
pub struct Tables {
    pub ranks: Ranks,
    pub classes: Classes,
    /// The steps of a ranked state without a message of this round, and how many pooled messages
    /// they cover.
    own: HashMap<(Id, Pins, Round), (usize, Vec<Found>)>,
    known: HashMap<(Id, Option<Id>, Round, u64), Range<StepId>>,
    /// Each step, with its updates of the history and its round.
    pub all: Vec<(Step, Effect, Round)>,
    /// The history that an update gives in a round.
    pub histories: HashMap<(Id, Effect, Round), Id>,
}

impl Tables {
    pub fn new(ranks: Ranks) -> Self {
        let (classes, own, known, all, histories) = Default::default();
        Self {
            ranks,
            classes,
            own,
            known,
            all,
            histories,
        }
    }

    /// Forgets the steps that new members or pooled messages may extend.
    pub fn refresh(&mut self, has_new_records: bool) {
        (self.known, self.all, self.histories) = Default::default();
        self.own.retain(|_, _| !has_new_records);
    }
}

pub struct RankedSteps<'a> {
    pub worker: &'a mut Worker,
    pub tables: &'a mut Tables,
    pub known: &'a Known,
    /// `NOW`, or 0 for the search of round 0.
    pub now: Round,
    /// The round under search modulo the period.
    pub residue: u64,
}

/// The pins of two values' rounds in `order`, unless they contradict it.
fn joined(order: &Order, one: &Pins, other: &Pins) -> Option<Pins> {
    let mut all: Pins = smallvec![None; order.count];
    for (round, pin) in order
        .one
        .iter()
        .zip(one)
        .chain(order.other.iter().zip(other))
    {
        let own = &mut all[rank(*round)];
        *own = own.or(*pin);
        pin.is_none_or(|it| *own == Some(it)).then_some(())?;
    }
    all.iter()
        .flatten()
        .is_sorted_by(|one, next| one < next)
        .then_some(all)
}

impl RankedSteps<'_> {
    fn is_recorded(&mut self, record: Record) -> bool {
        let (cache, ranks) = (&mut self.worker.cache, &mut self.tables.ranks);
        let envelope = ranks.ranked(cache, (Part::Envelope, record.envelope));
        let (record, initial) = (
            Record { envelope, ..record },
            cache.model.initial().0[HISTORY],
        );
        cache.recorded(initial, record) != initial || self.known.late_records.contains(&record)
    }

    /// A step's updates of the history, without those at either end that change no history.
    fn effect(&mut self, input: Input, sent: &[Id]) -> Effect {
        let mut all =
            Effect::from_iter(Record::all(input, sent).skip_while(|it| !self.is_recorded(*it)));
        while all.last().is_some_and(|it| !self.is_recorded(*it)) {
            all.pop();
        }
        all
    }

    /// The steps of `local` with a message, or else with its own inputs, in every order that the pins
    /// allow. A pooled message also has the rank of its sender's round.
    fn find(
        &mut self,
        (local, pins): (Id, &Pins),
        message: Option<(Id, &Pins, Option<usize>)>,
    ) -> Vec<Found> {
        let (mut all, none) = (Vec::new(), Pins::new());
        let theirs = message.map_or(&none, |it| it.1);
        for order in &*self.tables.ranks.orders(pins.len(), theirs.len()) {
            let Some(joint) = joined(order, pins, theirs) else {
                continue;
            };
            let (cache, ranks) = (&mut self.worker.cache, &mut self.tables.ranks);
            let from = ranks.placed(cache, (Part::Local, local), &order.one);
            let inputs = match message {
                Some((it, ..)) => vec![Input::Deliver(ranks.placed(
                    cache,
                    (Part::Envelope, it),
                    &order.other,
                ))],
                None => self.worker.own_inputs(from),
            };
            for input in inputs {
                if lock(&self.known.tested).insert((from, input)) {
                    test_step(self.worker, &mut self.tables.ranks, (from, input), order);
                }
                let Some((outcome, round)) = self.worker.step(from, input) else {
                    continue;
                };
                let is_sent_now = message
                    .and_then(|it| it.2)
                    .is_some_and(|at| order.other[at] == round);
                let own = order.one.last().map_or(0, |it| *it);
                let is_waiting = pins.last().map_or(Some(0), |it| *it) != Some(self.now);
                if !is_sent_now && is_waiting == (round > own) {
                    all.extend(self.in_search((from, input), (&outcome, round), joint.clone()));
                }
            }
        }
        all
    }

    /// Gives a ranked step the numbers of the search, if the pins let it end in the round under
    /// search.
    fn in_search(
        &mut self,
        (from, input): (Id, Input),
        (outcome, round): (&Outcome, Round),
        mut pins: Pins,
    ) -> Option<Found> {
        let (mut ranked, period) = (grid(pins.len()), self.tables.ranks.hint.settings.period);
        let is_created = round > ranked.last().map_or(0, |it| *it);
        if is_created {
            ranked.push(round);
            pins.push(None);
        }
        let mut future = NOW;
        for (own, pin) in ranked.iter().zip(&mut pins) {
            pin.is_none_or(|it| it.cmp(&self.now) == own.cmp(&round))
                .then_some(())?;
            if *own >= round {
                future += GAP * Round::from(*own > round);
                *pin = Some(future);
            }
        }
        let effect = self.effect(input, &outcome.sent);
        for by in self
            .worker
            .cache
            .group
            .others()
            .take_while(|_| effect.len() > 1)
        {
            let cache = &mut self.worker.cache;
            let (from, input) = (
                cache.image(Part::Local, from, by),
                cache.input_image(input, by),
            );
            let images = effect
                .iter()
                .map(|it| cache.image(Part::Envelope, it.envelope, by))
                .collect_vec();
            let theirs = cache
                .step(from, input)
                .map(|it| self.effect(input, &it.sent));
            if !theirs.iter().flatten().map(|it| it.envelope).eq(images) {
                (self.worker.cache.group)
                    .refute(|| "actors send recorded messages in different orders".to_owned());
            }
        }
        let (cache, ranks) = (&mut self.worker.cache, &mut self.tables.ranks);
        let (old, new): (Rounds, Rounds) = ranked
            .iter()
            .zip(pins)
            .filter_map(|(own, pin)| Some((*own, pin?)))
            .unzip();
        let envelopes = outcome
            .sent
            .iter()
            .copied()
            .chain(effect.iter().map(|it| it.envelope));
        for value in envelopes
            .map(|it| (Part::Envelope, it))
            .chain([(Part::Local, outcome.local)])
        {
            if ranks
                .rounds(cache, value)
                .iter()
                .any(|it| !old.contains(it))
            {
                ranks.blame(cache, value, "keeps an earlier round that no key has");
            }
        }
        let outcome = outcome.clone();
        let own_input = (!matches!(input, Input::Deliver(_))).then_some(input);
        let found = Found {
            outcome,
            effect,
            residue: is_created.then_some(round % period),
            own_input,
        };
        ranks
            .failure
            .is_none()
            .then(|| self.moved(&found, (&old, &new)))
    }

    fn moved(&mut self, found: &Found, by: (&[Round], &[Round])) -> Found {
        let (cache, ranks) = (&mut self.worker.cache, &mut self.tables.ranks);
        let mut new = Found {
            outcome: ranks.moved_outcome(cache, &found.outcome, by),
            ..found.clone()
        };
        (new.effect.iter_mut())
            .for_each(|it| it.envelope = ranks.moved(cache, (Part::Envelope, it.envelope), by));
        new
    }

    /// The steps that need no message of this round. They depend only on the order of the state's own
    /// rounds, so all starts share them.
    fn own_steps(&mut self, local: Id, pins: &Pins) -> Vec<Found> {
        let ranked = self
            .tables
            .ranks
            .ranked(&mut self.worker.cache, (Part::Local, local));
        let to_rank =
            |(pin, rank): (&Option<Round>, Round)| pin.map(|it| if it == NOW { NOW } else { rank });
        let own = Pins::from_iter(pins.iter().zip(grid(pins.len())).map(to_rank));
        let (key, actor) = (
            (ranked, own.clone(), self.now),
            self.worker.cache.model.actor(local),
        );
        let (tried, mut all) =
            (self.tables.own.remove(&key)).unwrap_or_else(|| (0, self.find((ranked, &own), None)));
        let (pool, senders) = (&self.known.pool[actor], &self.known.senders[actor]);
        for (&message, &sender) in pool.iter().zip(senders).skip(tried) {
            let count = self
                .tables
                .ranks
                .rounds(&mut self.worker.cache, (Part::Envelope, message))
                .len();
            for found in self.find(
                (ranked, &own),
                Some((message, &smallvec![None; count], sender)),
            ) {
                all.extend((!all.contains(&found)).then_some(found));
            }
        }
        let [old, new] = [&own, pins].map(|it| Rounds::from_iter(it.iter().flatten().copied()));
        let moved = all.iter().map(|it| self.moved(it, (&old, &new))).collect();
        self.tables.own.insert(key, (pool.len(), all));
        moved
    }
}

impl Space for RankedSteps<'_> {
    fn cache(&mut self) -> &mut Cache {
        &mut self.worker.cache
    }

    fn steps(&mut self, local: Id, envelope: Option<Id>) -> Range<StepId> {
        let key = (local, envelope, self.now, self.residue);
        if let Some(known) = self.tables.known.get(&key) {
            return known.clone();
        }
        let (first, mut seen) = (self.tables.all.len() as StepId, HashSet::default());
        for &from in &*self.worker.cache.members(local) {
            let Tables { ranks, classes, .. } = &mut *self.tables;
            let mut pins = Pins::from_iter(
                ranks
                    .rounds(&mut self.worker.cache, (Part::Local, from))
                    .into_iter()
                    .map(Some),
            );
            if local >= SET {
                let kept = classes.of(self.worker, ranks, from).1;
                pins.iter_mut()
                    .for_each(|it| *it = it.filter(|round| kept.contains(round)));
            }
            let all = match envelope {
                None => self.own_steps(from, &pins),
                Some(it) => {
                    let rounds = ranks.rounds(&mut self.worker.cache, (Part::Envelope, it));
                    self.find(
                        (from, &pins),
                        Some((it, &rounds.into_iter().map(Some).collect(), None)),
                    )
                }
            };
            for found in all
                .into_iter()
                .filter(|it| it.residue.is_none_or(|own| own == self.residue))
            {
                // Any delivery stands for the message, which only a report would name.
                let input = found
                    .own_input
                    .unwrap_or(Input::Deliver(envelope.unwrap_or_default()));
                let (event, outcome) = (
                    (self.worker.cache.model.actor(from), input),
                    Arc::new(found.outcome),
                );
                if seen.insert((Arc::clone(&outcome), found.effect.clone())) {
                    if outcome.changes_state || !found.effect.is_empty() {
                        self.worker
                            .cache
                            .note(Mark::Changed, (event.0, Input::Restart));
                    }
                    self.tables.all.push((
                        Step {
                            from,
                            event,
                            outcome,
                        },
                        found.effect,
                        self.now,
                    ));
                }
            }
        }
        let range = first..self.tables.all.len() as StepId;
        self.tables.known.entry(key).or_insert(range).clone()
    }

    fn step(&self, id: StepId) -> &Step {
        &self.tables.all[id as usize].0
    }

    fn histories(&mut self, history: Id, id: StepId) -> SmallVec<[Id; 2]> {
        let (
            Tables {
                ranks,
                all,
                histories,
                ..
            },
            cache,
        ) = (&mut *self.tables, &mut self.worker.cache);
        let (_, effect, now) = &all[id as usize];
        if effect.is_empty() {
            return smallvec![history];
        }
        let next = histories
            .entry((history, effect.clone(), *now))
            .or_insert_with(|| {
                let next = effect
                    .iter()
                    .fold(history, |it, record| cache.recorded(it, *record));
                let (value, map) = ((Part::History, next), RoundMap::default());
                ranks.apply(cache, value, &map);
                if map.of_facts.into_inner().iter().any(|it| it != now) {
                    ranks.blame(
                        cache,
                        value,
                        "gets a fact about another round than that of the step",
                    );
                } else if ranks.rounds(cache, value).iter().any(|it| it > now) {
                    ranks.blame(cache, value, "mentions a future round");
                }
                next
            });
        smallvec![*next]
    }

    fn forgets(&mut self, _: Id, _: Id) -> bool {
        false
    }
}
