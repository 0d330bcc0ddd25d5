//! Chooses the steps of a walk before stabilisation. It takes only faults that the model declares.
//!
//! A delivery consumes its message. On a duplicating network, that is a `Deliver` and then a `Drop`.
//! If that network is not lossy, the message stays in it, but the walk does not deliver it again.

use std::collections::VecDeque;
use std::hash::BuildHasher;

use fastrand::Rng;
use foldhash::HashSet;
use foldhash::quality::FixedState;
use itertools::Itertools;
use stateright::actor::{ActorModelAction, Id, Network};

use super::partitions::Cut;
use super::position::{Message, Position, delivery};
use super::queue::{Queue, Queued};
use super::weights::{Habits, any_magnitude, weighted};
use crate::search::actors::erased::Action;
use crate::search::actors::model::network::in_flight;
use crate::search::actors::model::step::actor_of;
use crate::search::short::Short;
use crate::search::simulate::pick;

/// A single message may be delayed for as many turns as the walk has steps, and for at least this
/// many. This affects only how soon a walk finds a bug.
const DELAY_MIN: usize = 1024;
/// The delay of a refused message doubles at most this often. This affects only speed.
const DOUBLINGS_MAX: u32 = 10;
/// After this many turns without a new state, cuts and delays end, and the walk draws new habits.
const STALE: usize = 100;
/// The walk ends if that happens this often in a row. It has then only repeated itself, so this
/// affects only how soon a walk finds a bug.
const RENEWALS_MAX: usize = 3;

/// The result of [`Faults::turn`].
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Turn {
    /// The position has one more action.
    Stepped,
    Idle,
    /// The walk has its length, or finds no new state.
    Over,
}

pub struct Faults {
    random: Rng,
    habits: Habits,
    reads_network: bool,
    /// Whether each crash is followed by its recovery, so that nobody is down at the end.
    pub restarts_at_once: bool,
    queue: Queue,
    cut: Cut,
    roles: Vec<isize>,
    /// The actions that complete the last choice.
    forced: VecDeque<Action>,
    /// The delivery that is being repeated, and the number of copies that may still follow.
    copies: Option<(Action, usize)>,
    /// The actor that has last sent a message. A leader is the most likely one.
    last_sender: usize,
    turn: usize,
    /// The steps that actors have taken. Drops do not count.
    pub steps: usize,
    steps_max: usize,
    /// The hash of each actor's state.
    hashes: Vec<u64>,
    /// The hashes of all actors' states together.
    pub seen: HashSet<u64>,
    last_discovery: usize,
    /// The fewest messages in flight since the last new state.
    least_backlog: usize,
}

impl Faults {
    pub fn new(
        position: &Position<'_>,
        mut random: Rng,
        steps_max: usize,
        reads_network: bool,
    ) -> Self {
        let states = &position.state.actors.actor_states;
        let mut faults = Self {
            habits: Habits::draw(&mut random, reads_network),
            random,
            reads_network,
            restarts_at_once: false,
            queue: Queue::default(),
            cut: Cut::default(),
            roles: states.iter().map(|own| own.kind()).collect(),
            forced: VecDeque::new(),
            copies: None,
            last_sender: 0,
            turn: 0,
            steps: 0,
            steps_max,
            hashes: states
                .iter()
                .map(|own| FixedState::default().hash_one(own))
                .collect(),
            seen: HashSet::default(),
            last_discovery: 0,
            least_backlog: usize::MAX,
        };
        faults.note_state();
        for message in in_flight(&position.state.actors.network) {
            faults.post(position, message);
        }
        faults
    }

    /// A length of at most `most` steps, so that walks end in early states too.
    pub fn any_length(random: &mut Rng, most: usize) -> usize {
        any_magnitude(random, most.saturating_add(1)) - 1
    }

    /// Takes at most one step.
    pub fn turn(&mut self, position: &mut Position<'_>) -> Turn {
        let before = position.actions.len();
        if let Some(action) = self.next_copy(position) {
            self.take(position, &action);
        } else if let Some(action) = self.forced.pop_front() {
            self.take(position, &action);
        } else if self.steps >= self.steps_max
            || self.turn - self.last_discovery >= STALE * RENEWALS_MAX
            || self.roles.is_empty()
        {
            return Turn::Over;
        } else {
            self.turn += 1;
            self.update_faults(position);
            self.choose(position);
        }
        if position.actions.len() > before {
            Turn::Stepped
        } else {
            Turn::Idle
        }
    }

    fn update_faults(&mut self, position: &Position<'_>) {
        if (self.turn - self.last_discovery).is_multiple_of(STALE) {
            self.habits = Habits::draw(&mut self.random, self.reads_network);
            self.cut = Cut::default();
            self.queue.release(usize::MAX);
        }
        self.queue.release(self.turn);
        if self.turn >= self.cut.until {
            self.cut = Cut::default();
            if self.habits.cut.occurs(&mut self.random) {
                let victim = self.victim();
                self.cut = Cut::draw(&mut self.random, &self.roles, victim);
                self.cut.until = self.turn + Cut::duration(&mut self.random, self.steps_max);
            }
        }
        if position.model.is_lossy()
            && self.habits.limits_links
            && let Some(excess) = self
                .queue
                .take_excess(&mut self.random, is_ordered(position))
        {
            self.forced
                .push_back(ActorModelAction::Drop(excess.message));
        }
    }

    fn victim(&mut self) -> usize {
        if self.random.bool() {
            return self.last_sender;
        }
        pick(&mut self.random, 0..self.roles.len()).expect("the model has actors")
    }

    fn choose(&mut self, position: &mut Position<'_>) {
        if self.habits.crash.occurs(&mut self.random) {
            return self.crash(position);
        }
        if self.habits.recovery.occurs(&mut self.random)
            && let Some(id) = pick(&mut self.random, position.crashed())
            && self.take(position, &ActorModelAction::Recover(id))
        {
            return;
        }
        let messages = self
            .queue
            .count(|src, dst| is_open(&self.cut, position, src, dst));
        let choosers = self.choosers(position).count();
        let weights = [
            if messages > 0 { Habits::DELIVERIES } else { 0 },
            if choosers > 0 { self.habits.choices } else { 0 },
            if messages > self.habits.backlog {
                1
            } else {
                self.habits.timeouts
            },
        ];
        let action = match weighted(&mut self.random, &weights) {
            Some(0) => return self.deliver(position),
            Some(1) => self.random_choice(position),
            _ => self.timeout(position),
        };
        if let Some(action) = action {
            self.take(position, &action);
        }
    }

    fn crash(&mut self, position: &mut Position<'_>) {
        let id = Id::from(self.victim());
        let (crash, recovery) = (ActorModelAction::Crash(id), ActorModelAction::Recover(id));
        if self.restarts_at_once {
            // A bound may allow the crash, but not the recovery.
            let mut trial = position.clone();
            if trial.take(&crash).is_none() || trial.take(&recovery).is_none() {
                return;
            }
            self.forced.push_front(recovery);
        }
        self.take(position, &crash);
    }

    fn choosers<'a>(&'a self, position: &'a Position<'_>) -> impl Iterator<Item = Id> {
        let choices = position.state.actors.random_choices.iter();
        let pending = choices.positions(|own| !own.map.is_empty()).map(Id::from);
        pending.filter(|id| !self.cut.holds_choices(*id))
    }

    fn random_choice(&mut self, position: &Position<'_>) -> Option<Action> {
        let choosers = self.choosers(position).collect_vec();
        let actor = pick(&mut self.random, choosers)?;
        let choices = &position.state.actors.random_choices[usize::from(actor)].map;
        let key = pick(&mut self.random, choices.keys().sorted_short())?.clone();
        let random = pick(&mut self.random, &choices[&key])?.clone();
        Some(ActorModelAction::SelectRandom { actor, key, random })
    }

    fn timeout(&mut self, position: &Position<'_>) -> Option<Action> {
        let (mut timers, mut weights) = (Vec::new(), Vec::new());
        let mut offer = |id: Id, timer, frequency: u64| {
            if !self.cut.holds_timeouts(id) && !position.model.is_postponed(timer) {
                timers.push((id, timer));
                weights.push(self.habits.of_timer(timer) * frequency);
            }
        };
        if let Some(clocks) = &position.state.clocks {
            let longest = clocks.timers.values().map(|clock| clock.span.most).max()?;
            let limit = if self.habits.prefers_short_timers {
                32
            } else {
                1
            };
            for ((id, timer), clock) in &clocks.timers {
                offer(*id, timer, limit.min(u64::from(longest / clock.span.most)));
            }
        } else {
            for (index, own) in position.state.actors.timers_set.iter().enumerate() {
                for timer in own.iter().sorted_short() {
                    offer(index.into(), timer, 1);
                }
            }
        }
        let (id, timer) = timers[weighted(&mut self.random, &weights)?];
        Some(ActorModelAction::Timeout(id, timer.clone()))
    }

    fn deliver(&mut self, position: &mut Position<'_>) {
        let in_order = self.habits.keeps_order || is_ordered(position);
        let is_open = |src, dst| is_open(&self.cut, position, src, dst);
        let Some(mut queued) = self.queue.take(&mut self.random, in_order, is_open) else {
            return;
        };
        if self.habits.loss.occurs(&mut self.random)
            && self.take(position, &ActorModelAction::Drop(queued.message.clone()))
        {
            return;
        }
        let is_taken = self.take(position, &delivery(queued.message.clone()));
        let duplicates = matches!(
            position.state.actors.network,
            Network::UnorderedDuplicating(..)
        );
        if is_taken && !duplicates {
            return;
        }
        if is_ordered(position) {
            return self.queue.push_front(queued);
        }
        // The receiver may accept the message later. Without losses, it may rely on that.
        if !is_taken && !position.model.is_lossy() {
            queued.refusals = DOUBLINGS_MAX.min(queued.refusals + 1);
            let until = self.turn + (1 << queued.refusals);
            return self.queue.delay(queued, until);
        }
        if is_taken && let Some(count) = self.habits.copies(self.turn) {
            self.copies = Some((delivery(queued.message.clone()), count));
        }
        if self.habits.duplicate.occurs(&mut self.random) {
            self.delay(queued);
        } else {
            self.discard(queued.message);
        }
    }

    /// The next copy of the last message, unless it would leave its receiver and the history as
    /// they are.
    fn next_copy(&mut self, position: &mut Position<'_>) -> Option<Action> {
        let (action, count) = self.copies.take()?;
        if count == 0 || self.steps >= self.steps_max || !position.is_changed_by(&action) {
            return None;
        }
        self.copies = Some((action.clone(), count - 1));
        Some(action)
    }

    fn delay(&mut self, queued: Queued) {
        let until = self.turn + any_magnitude(&mut self.random, self.steps_max.max(DELAY_MIN));
        self.queue.delay(queued, until);
    }

    fn discard(&mut self, message: Message) {
        if !self.habits.leaves_messages {
            self.forced.push_back(ActorModelAction::Drop(message));
        }
    }

    fn post(&mut self, position: &Position<'_>, message: Message) {
        if usize::from(message.dst) >= self.roles.len() {
            return self.discard(message);
        }
        let queued = Queued {
            message,
            refusals: 0,
        };
        let may_overtake = !self.habits.keeps_order && !is_ordered(position);
        if may_overtake && self.habits.long_delay.occurs(&mut self.random) {
            self.delay(queued);
        } else {
            self.queue.push(queued);
        }
    }

    /// Returns whether the model has this step.
    fn take(&mut self, position: &mut Position<'_>, action: &Action) -> bool {
        let Some(actor) = actor_of(action).map(usize::from) else {
            return position.take(action).is_some();
        };
        let old = position.state.actors.actor_states[actor].clone();
        let Some(sent) = position.take(action) else {
            return false;
        };
        self.steps += 1;
        for message in sent {
            self.last_sender = actor;
            self.post(position, message);
        }
        let new = &position.state.actors.actor_states[actor];
        if !new.is(&old) {
            self.hashes[actor] = FixedState::default().hash_one(new);
            self.note_state();
        } else if self.turn - self.last_discovery > STALE {
            // The progress of stateless actors shows only in their messages or in the history.
            let actors = &position.state.actors;
            let progress = (&self.hashes, action, &actors.history);
            self.note_hash(FixedState::default().hash_one(progress));
            // So does a backlog of equal messages that gets shorter.
            let backlog = actors.network.len();
            if backlog < self.least_backlog {
                self.last_discovery = self.turn;
            }
            self.least_backlog = self.least_backlog.min(backlog);
        }
        true
    }

    fn note_state(&mut self) {
        self.note_hash(FixedState::default().hash_one(&self.hashes));
    }

    fn note_hash(&mut self, hash: u64) {
        if self.seen.insert(hash) {
            self.last_discovery = self.turn;
            self.least_backlog = usize::MAX;
        }
    }
}

fn is_ordered(position: &Position<'_>) -> bool {
    matches!(position.state.actors.network, Network::Ordered(_))
}

fn is_open(cut: &Cut, position: &Position<'_>, src: Id, dst: Id) -> bool {
    position.is_up(dst) && !cut.blocks(src, dst)
}
