//! Renumbers interned values with the user's functions, and checks those functions.

use std::sync::Arc;

use foldhash::HashMap;

use super::numberings::{Numbering, numberings};
use super::orders::{Move, Order, Rounds, ascending, every_order, grid};
use crate::search::actors::Declined;
use crate::search::actors::erased::Renumbering;
use crate::search::actors::ids::network::HISTORY;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Outcome, Part, Record};
use crate::search::actors::model::renumbering::{AnyRounds, RoundMap};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::recording::Effect;
use crate::search::actors::rounds::worker::Worker;

/// The orders of two values' rounds multiply, so one value may mention only this many. With more,
/// the verdict is undecided, and says why.
const ROUNDS_MAX: usize = 8;

/// An interned value of any kind.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Value {
    pub part: Part,
    pub id: Id,
}

impl Value {
    pub fn new(part: Part, id: Id) -> Self {
        Self { part, id }
    }

    pub fn local(id: Id) -> Self {
        Self::new(Part::Local, id)
    }

    pub fn history(id: Id) -> Self {
        Self::new(Part::History, id)
    }

    pub fn envelope(id: Id) -> Self {
        Self::new(Part::Envelope, id)
    }
}

/// One thread's access to the model, with a cache of renumbered values.
pub struct Ranks {
    pub worker: Worker,
    hint: Renumbering,
    rounds: HashMap<Value, Rounds>,
    placed: HashMap<(Value, Rounds), Id>,
    without_facts: HashMap<Id, Id>,
    orders: HashMap<(usize, usize), Arc<[Order]>>,
    numberings: HashMap<usize, Arc<[Numbering]>>,
    /// The rounds that steps create when they leave round 0.
    first_rounds: Rounds,
    /// The first condition that failed where no error can be returned.
    failure: Option<String>,
}

impl Ranks {
    pub fn new(worker: Worker, hint: &Renumbering) -> Self {
        Self {
            worker,
            hint: hint.clone(),
            rounds: HashMap::default(),
            placed: HashMap::default(),
            without_facts: HashMap::default(),
            orders: HashMap::default(),
            numberings: HashMap::default(),
            first_rounds: Rounds::new(),
            failure: None,
        }
    }

    pub fn settings(&self) -> AnyRounds {
        self.hint.settings
    }

    pub fn cache(&mut self) -> &mut Cache {
        &mut self.worker.cache
    }

    pub fn initial_history(&self) -> Id {
        let (tuple, _) = self.worker.cache.model.initial();
        tuple[HISTORY]
    }

    /// The error for a value that breaks a condition. `what` continues a sentence about it.
    pub fn blame(&self, value: Value, what: &str) -> Declined {
        if let Err(cause) = self.check() {
            return cause;
        }
        let noun = match value.part {
            Part::Local => "state",
            Part::History => "history",
            Part::Envelope => "message",
            Part::Action => "action",
        };
        let text = self.worker.cache.model.show(value.part, value.id);
        Declined(format!("the {noun} “{text}” {what}"))
    }

    /// Remembers a failed condition for [`Self::check`].
    pub fn require(&mut self, condition: Result<(), Declined>) {
        if let Err(Declined(why)) = condition {
            self.failure.get_or_insert(why);
        }
    }

    pub fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    /// No result of this thread counts until this check has passed.
    pub fn check(&self) -> Result<(), Declined> {
        match &self.failure {
            Some(why) => Err(Declined::new(why)),
            None => Ok(()),
        }
    }

    fn apply(&mut self, value: Value, map: &RoundMap) -> Id {
        let model = &mut self.worker.cache.model;
        model.converted(
            (value.part, value.id),
            (&self.hint.functions, map),
            &|actor| actor,
        )
    }

    /// The rounds that a value mentions.
    pub fn rounds(&mut self, value: Value) -> Rounds {
        if let Some(known) = self.rounds.get(&value) {
            return known.clone();
        }
        let identity = RoundMap::default();
        let same = self.apply(value, &identity);
        let rounds = ascending(identity.seen.into_inner());
        self.require(self.renumbering_keeps_the_rest(value, same));
        self.require(self.mentions_few_rounds(value, &rounds));
        self.rounds.insert(value, rounds.clone());
        rounds
    }

    fn renumbering_keeps_the_rest(&self, value: Value, same: Id) -> Result<(), Declined> {
        if same != value.id {
            return Err(self.blame(value, "changes although its rounds keep their numbers"));
        }
        Ok(())
    }

    fn mentions_few_rounds(&self, value: Value, rounds: &[Round]) -> Result<(), Declined> {
        if rounds.len() > ROUNDS_MAX {
            return Err(self.blame(value, "keeps collecting rounds"));
        }
        Ok(())
    }

    /// Gives a value's rounds the numbers `to`.
    pub fn placed(&mut self, value: Value, to: &[Round]) -> Id {
        let key = (value, Rounds::from(to));
        if let Some(known) = self.placed.get(&key) {
            return *known;
        }
        let map = RoundMap {
            pairs: self
                .rounds(value)
                .into_iter()
                .zip(to.iter().copied())
                .collect(),
            ..RoundMap::default()
        };
        let new = self.apply(value, &map);
        let got = self.rounds(Value::new(value.part, new));
        self.require(self.renumbering_takes_effect(value, &got, to));
        self.placed.insert(key, new);
        new
    }

    fn renumbering_takes_effect(
        &self,
        value: Value,
        got: &[Round],
        given: &[Round],
    ) -> Result<(), Declined> {
        if got != given {
            return Err(self.blame(value, "does not get the numbers that it is given"));
        }
        Ok(())
    }

    pub fn ranked(&mut self, value: Value) -> Id {
        let count = self.rounds(value).len();
        self.placed(value, &grid(count))
    }

    pub fn moved(&mut self, value: Value, by: Move<'_>) -> Id {
        let rounds = self.rounds(value);
        self.placed(value, &by.of_each(&rounds))
    }

    pub fn moved_input(&mut self, input: Input, by: Move<'_>) -> Input {
        match input {
            Input::Deliver(id) => Input::Deliver(self.moved(Value::envelope(id), by)),
            Input::Timeout(id) => Input::Timeout(self.moved(Value::new(Part::Action, id), by)),
            Input::Choose(id) => Input::Choose(self.moved(Value::new(Part::Action, id), by)),
            Input::Restart | Input::Crash => input,
        }
    }

    /// `Outcome::set` is empty, because this search ignores durations.
    pub fn moved_outcome(&mut self, outcome: &Outcome, by: Move<'_>) -> Outcome {
        let mut new = outcome.clone();
        new.local = self.moved(Value::local(new.local), by);
        for envelope in &mut new.sent {
            *envelope = self.moved(Value::envelope(*envelope), by);
        }
        new
    }

    pub fn moved_effect(&mut self, effect: &[Record], by: Move<'_>) -> Effect {
        let mut new = Effect::from(effect);
        for record in &mut new {
            record.envelope = self.moved(Value::envelope(record.envelope), by);
        }
        new
    }

    /// A history in which each `PerRound` is empty.
    pub fn without_facts(&mut self, history: Id) -> Id {
        if let Some(known) = self.without_facts.get(&history) {
            return *known;
        }
        let map = RoundMap {
            forgets: true,
            ..RoundMap::default()
        };
        let new = self.apply(Value::history(history), &map);
        self.without_facts.insert(history, new);
        new
    }

    /// The round of each fact that [`Self::without_facts`] would remove.
    pub fn rounds_of_facts(&mut self, history: Id) -> Vec<Round> {
        let identity = RoundMap::default();
        self.apply(Value::history(history), &identity);
        identity.of_facts.into_inner()
    }

    /// Caches [`every_order`]. After a failure there are none, so that the search soon ends.
    pub fn orders(&mut self, one: usize, other: usize) -> Arc<[Order]> {
        if self.has_failed() {
            return Arc::new([]);
        }
        let known = self.orders.entry((one, other));
        Arc::clone(known.or_insert_with(|| every_order(one, other).into()))
    }

    pub fn numberings(&mut self, count: usize) -> Arc<[Numbering]> {
        let period = self.hint.settings.period;
        let known = self.numberings.entry(count);
        Arc::clone(known.or_insert_with(|| numberings(count, period, &self.first_rounds).into()))
    }

    pub fn first_rounds(&self) -> &Rounds {
        &self.first_rounds
    }

    pub fn set_first_rounds(&mut self, rounds: &Rounds) {
        self.first_rounds.clone_from(rounds);
        self.numberings.clear();
    }
}
