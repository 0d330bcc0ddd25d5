//! Lists the steps of the round under search, for every order of the rounds that a step involves.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use foldhash::{HashMap, HashSet};
use smallvec::SmallVec;

use super::conditions::history::check_result;
use super::conditions::steps::{RankedStep, check_step, step_keeps_only_pinned_rounds};
use super::orders::{Move, NOW, grid, highest, until_limit};
use super::pins::{Pins, ending_now, joined, pinned};
use super::ranks::{Ranks, Value};
use super::reached::{Reached, Version};
use super::starts::Summaries;
use crate::search::actors::before_stabilisation::moves::{Space, Step, StepId};
use crate::search::actors::ids::sets::SET;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Outcome, Part, Record};
use crate::search::actors::model::Mark;
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::recording::{Effect, Recording, history_after};
use crate::search::distinct::lock;
use crate::search::monitor::Monitor;

/// The round under search.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Now {
    /// `NOW`, or 0 for the search of round 0.
    pub round: Round,
    /// The true round modulo the period.
    pub residue: u64,
}

/// A message that a step may receive.
struct Message {
    envelope: Id,
    pins: Pins,
    /// If the message is pooled and mentions the round that sent it, the rank of that round.
    sent_in: Option<usize>,
}

/// A step that ends in the round under search.
#[derive(Clone, Eq, Hash, PartialEq)]
struct Candidate {
    outcome: Outcome,
    effect: Effect,
    /// If the step creates the round, that round modulo the period.
    residue: Option<u64>,
    /// The input, unless it is a message.
    own_input: Option<Input>,
}

/// A step that a search has listed.
pub struct Listed {
    pub step: Step,
    pub effect: Effect,
    pub round: Round,
}

/// The steps of a ranked state that need no message of the round under search.
struct OwnSteps {
    /// The number of pooled messages that have been tried.
    tried: usize,
    candidates: Vec<Candidate>,
}

/// One thread's caches.
pub struct Tables {
    pub ranks: Ranks,
    pub summaries: Summaries,
    /// The version of [`Reached`] that the fields below are valid for.
    version: Version,
    own: HashMap<(Id, Pins, Round), OwnSteps>,
    /// Caches `Space::steps`, as indexes of `listed`.
    ranges: HashMap<(Id, Option<Id>, Now), Range<StepId>>,
    listed: Vec<Listed>,
    /// The number of steps that [`Self::take_new_steps`] has returned.
    taken: usize,
    /// The history that an effect gives in a round.
    pub histories: HashMap<(Id, Effect, Round), Id>,
}

impl Tables {
    pub fn new(ranks: Ranks) -> Self {
        Self {
            ranks,
            summaries: Summaries::default(),
            version: Version::default(),
            own: HashMap::default(),
            ranges: HashMap::default(),
            listed: Vec::new(),
            taken: 0,
            histories: HashMap::default(),
        }
    }

    /// Forgets the steps that new members, pooled messages or records may extend.
    pub fn refresh(&mut self, version: Version) {
        if version == self.version {
            return;
        }
        if version.late_records != self.version.late_records {
            self.own.clear();
        }
        self.ranges.clear();
        self.listed.clear();
        self.taken = 0;
        self.histories.clear();
        self.version = version;
    }

    /// The steps that have been listed since the last call.
    pub fn take_new_steps(&mut self) -> &[Listed] {
        let first = std::mem::replace(&mut self.taken, self.listed.len());
        &self.listed[first..]
    }
}

pub struct RankedSteps<'a> {
    pub tables: &'a mut Tables,
    pub reached: &'a Reached,
    /// The steps that some thread has passed to `check_step`.
    pub tested: &'a Mutex<HashSet<RankedStep>>,
    pub now: Now,
    pub monitor: &'a Monitor<'a>,
}

impl RankedSteps<'_> {
    /// The pins of the local state `from`. Of a member, the start knows only the kept rounds.
    fn pins(&mut self, from: Id, is_member: bool) -> Pins {
        let Tables {
            ranks, summaries, ..
        } = &mut *self.tables;
        let rounds = ranks.rounds(Value::local(from));
        if !is_member {
            return rounds.into_iter().map(Some).collect();
        }
        let kept = summaries.of(ranks, from).kept;
        let pin = |round: Round| kept.contains(&round).then_some(round);
        rounds.into_iter().map(pin).collect()
    }

    /// Checks a step and its images, because symmetry is only tested with ranks as numbers.
    fn check_once(&mut self, step: RankedStep) {
        if lock(self.tested).contains(&step) {
            return;
        }
        let ranks = &mut self.tables.ranks;
        let fixed_by = ranks.cache().fixing_step(step.from, step.input);
        for &by in ranks.cache().permutations(fixed_by).iter() {
            let image = RankedStep {
                from: ranks.cache().image(Part::Local, step.from, by),
                input: ranks.cache().input_image(step.input, by),
                count: step.count,
            };
            if lock(self.tested).insert(image) {
                let checked = check_step(ranks, image);
                ranks.require(checked);
            }
        }
    }

    /// The steps of `local` with a message, or else with its own inputs, in every order that the
    /// pins allow.
    fn in_every_order(
        &mut self,
        local: Id,
        pins: &Pins,
        message: Option<&Message>,
    ) -> Vec<Candidate> {
        let no_pins = Pins::new();
        let of_message = message.map_or(&no_pins, |message| &message.pins);
        // A state's highest round is the one that it is in.
        let has_entered = match pins.last() {
            Some(pin) => *pin == Some(self.now.round),
            None => self.now.round == 0,
        };
        let mut candidates = Vec::new();
        let orders = self.tables.ranks.orders(pins.len(), of_message.len());
        for order in until_limit(&orders, self.monitor) {
            let Some(joint) = joined(order, pins, of_message) else {
                continue;
            };
            let ranks = &mut self.tables.ranks;
            let from = ranks.placed(Value::local(local), &order.one);
            let inputs = match message {
                Some(message) => {
                    let envelope = ranks.placed(Value::envelope(message.envelope), &order.other);
                    vec![Input::Deliver(envelope)]
                }
                None => ranks.worker.own_inputs(from),
            };
            let sent_in = message.and_then(|message| message.sent_in);
            for input in inputs {
                let count = order.count;
                let step = RankedStep { from, input, count };
                self.check_once(step);
                let Some((outcome, round)) = self.tables.ranks.worker.step(from, input) else {
                    continue;
                };
                // If the round under search has sent this message, it is in the search's network.
                if sent_in.is_some_and(|rank| order.other[rank] == round) {
                    continue;
                }
                // The step ends in this round if the actor either enters it, or stays in it.
                let stays = round <= highest(&order.one);
                if stays == has_entered {
                    candidates.extend(self.in_this_round(step, &outcome, &joint));
                }
            }
        }
        candidates
    }

    /// Gives a ranked step the numbers of the search, if the pins let it end in the round under
    /// search.
    fn in_this_round(
        &mut self,
        step: RankedStep,
        outcome: &Outcome,
        pins: &Pins,
    ) -> Option<Candidate> {
        let round = self.tables.ranks.worker.round(outcome.local);
        let placement = ending_now(pins, round, self.now.round)?;
        let effect = self.effect(step.from, step.input, &outcome.sent);
        let ranks = &mut self.tables.ranks;
        let checked = step_keeps_only_pinned_rounds(ranks, outcome, &effect, &placement.ranked);
        ranks.require(checked);
        if ranks.has_failed() {
            return None;
        }
        let is_created = round > highest(&grid(step.count));
        let ranked = Candidate {
            outcome: outcome.clone(),
            effect,
            residue: is_created.then_some(round % ranks.settings().period),
            own_input: match step.input {
                Input::Deliver(_) => None,
                own => Some(own),
            },
        };
        Some(self.moved(&ranked, Move::new(&placement.ranked, &placement.numbers)))
    }

    fn moved(&mut self, candidate: &Candidate, by: Move<'_>) -> Candidate {
        let ranks = &mut self.tables.ranks;
        Candidate {
            outcome: ranks.moved_outcome(&candidate.outcome, by),
            effect: ranks.moved_effect(&candidate.effect, by),
            ..*candidate
        }
    }

    /// The steps that receive a message which the round under search has sent.
    fn with_current_message(&mut self, local: Id, pins: &Pins, envelope: Id) -> Vec<Candidate> {
        let rounds = self.tables.ranks.rounds(Value::envelope(envelope));
        let message = Message {
            envelope,
            pins: rounds.into_iter().map(Some).collect(),
            sent_in: None,
        };
        self.in_every_order(local, pins, Some(&message))
    }

    /// The timeouts, choices and restarts, and the steps that receive a pooled message. They depend
    /// only on the order of the state's own rounds, so all starts share them by rank.
    fn without_current_message(&mut self, local: Id, pins: &Pins) -> Vec<Candidate> {
        let ranked = self.tables.ranks.ranked(Value::local(local));
        let mut ranked_pins = pins.clone();
        for (pin, ranked_round) in ranked_pins.iter_mut().zip(grid(pins.len())) {
            if pin.is_some_and(|number| number != NOW) {
                *pin = Some(ranked_round);
            }
        }
        let key = (ranked, ranked_pins.clone(), self.now.round);
        let mut own = match self.tables.own.remove(&key) {
            Some(known) => known,
            None => OwnSteps {
                tried: 0,
                candidates: self.in_every_order(ranked, &ranked_pins, None),
            },
        };
        self.try_pooled_messages(ranked, &ranked_pins, &mut own);
        let (old, new) = (pinned(&ranked_pins), pinned(pins));
        let in_start = |candidate| self.moved(candidate, Move::new(&old, &new));
        let candidates = own.candidates.iter().map(in_start).collect();
        self.tables.own.insert(key, own);
        candidates
    }

    fn try_pooled_messages(&mut self, local: Id, pins: &Pins, own: &mut OwnSteps) {
        let actor = self.cache().model.actor(local);
        let inbox = &self.reached.pool[actor];
        for pooled in &inbox[own.tried..] {
            let rounds = self.tables.ranks.rounds(Value::envelope(pooled.envelope));
            let message = Message {
                envelope: pooled.envelope,
                pins: std::iter::repeat_n(None, rounds.len()).collect(),
                sent_in: pooled.sent_in,
            };
            for candidate in self.in_every_order(local, pins, Some(&message)) {
                if !own.candidates.contains(&candidate) {
                    own.candidates.push(candidate);
                }
            }
        }
        own.tried = inbox.len();
    }

    fn list(&mut self, from: Id, envelope: Option<Id>, candidate: Candidate) {
        let actor = self.cache().model.actor(from);
        if candidate.outcome.changes_state || !candidate.effect.is_empty() {
            self.cache().note(Mark::Changed, (actor, Input::Restart));
        }
        // No report shows a ranked step, so any message can stand for a pooled one.
        let delivery = Input::Deliver(envelope.unwrap_or_default());
        let step = Step {
            from,
            event: (actor, candidate.own_input.unwrap_or(delivery)),
            outcome: Arc::new(candidate.outcome),
        };
        self.tables.listed.push(Listed {
            step,
            effect: candidate.effect,
            round: self.now.round,
        });
    }
}

impl Recording for RankedSteps<'_> {
    fn is_no_op(&mut self, record: Record) -> bool {
        let ranks = &mut self.tables.ranks;
        let envelope = ranks.ranked(Value::envelope(record.envelope));
        let record = Record { envelope, ..record };
        let initial = ranks.initial_history();
        ranks.cache().recorded(initial, record) == initial
            && !self.reached.late_records.contains(&record)
    }
}

impl Space for RankedSteps<'_> {
    fn cache(&mut self) -> &mut Cache {
        self.tables.ranks.cache()
    }

    fn steps(&mut self, local: Id, envelope: Option<Id>) -> Range<StepId> {
        let key = (local, envelope, self.now);
        if let Some(known) = self.tables.ranges.get(&key) {
            return known.clone();
        }
        let first = self.tables.listed.len() as StepId;
        let mut seen = HashSet::default();
        for &from in self.cache().members(local).iter() {
            let pins = self.pins(from, local >= SET);
            let candidates = match envelope {
                Some(envelope) => self.with_current_message(from, &pins, envelope),
                None => self.without_current_message(from, &pins),
            };
            for candidate in candidates {
                let has_residue = candidate.residue.is_none_or(|own| own == self.now.residue);
                if has_residue && seen.insert((candidate.outcome.clone(), candidate.effect.clone()))
                {
                    self.list(from, envelope, candidate);
                }
            }
        }
        let range = first..self.tables.listed.len() as StepId;
        self.tables.ranges.insert(key, range.clone());
        range
    }

    fn step(&self, id: StepId) -> &Step {
        &self.tables.listed[id as usize].step
    }

    fn histories(&mut self, history: Id, id: StepId) -> SmallVec<Id, 2> {
        let tables = &mut *self.tables;
        let Listed { effect, round, .. } = &tables.listed[id as usize];
        if effect.is_empty() || tables.ranks.has_failed() {
            return SmallVec::from([history]);
        }
        let key = (history, effect.clone(), *round);
        if let Some(known) = tables.histories.get(&key) {
            return SmallVec::from([*known]);
        }
        let next = history_after(tables.ranks.cache(), history, effect);
        let checked = check_result(&mut tables.ranks, next, *round);
        tables.ranks.require(checked);
        tables.histories.insert(key, next);
        SmallVec::from([next])
    }

    fn forgets(&mut self, _: Id, _: Id) -> bool {
        false
    }
}
