//! Draws actor models whose handlers are tables.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use fastrand::Rng;
use itertools::iproduct;
use stateright::actor::{
    Actor, ActorModel, Envelope, Id, LossyNetwork, Network, Out, model_timeout,
};
use stateright::{Rewrite, RewritePlan};

pub(crate) const TOP_LEVEL: u8 = 3;
/// A message causes only higher ones, so every exchange of messages ends.
const LAST_MESSAGE: u8 = 2;
/// The id of a client that is no actor.
pub(crate) const OUTSIDER: usize = 9;

/// The state of an actor.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct State {
    /// Selects the rules that apply.
    pub level: u8,
    /// The sender of an earlier message.
    pub peer: Option<Id>,
}

/// The two highest levels collide, as Stateright's sets `({1}, {})` and `({}, {1})` do.
impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.level.min(TOP_LEVEL - 1), self.peer).hash(hasher);
    }
}

impl Rewrite<Id> for State {
    fn rewrite<S>(&self, plan: &RewritePlan<Id, S>) -> Self {
        Self {
            level: self.level,
            peer: self.peer.rewrite(plan),
        }
    }
}

/// Each actor that has received (`true`) or sent (`false`) the last message.
pub type History = BTreeSet<(Id, bool)>;

/// Its configuration says whether the history is recorded.
pub type Model = ActorModel<Peer, bool, History>;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Input {
    Start,
    Message(u8),
    Timer(u8),
    Choice(u8),
}

#[derive(Clone, Copy, Debug)]
enum Target {
    Actor(usize),
    Others,
    Itself,
    Sender,
    Remembered,
}

#[derive(Clone, Copy, Debug)]
enum Effect {
    Become(u8),
    Remember,
    Send(Target, u8),
    Set { timer: u8, least: u8, most: u8 },
    Cancel(u8),
    Choose,
    Save,
}

/// The effects of an input at a level. An actor ignores an input that has none.
type Rules = BTreeMap<(u8, Input), Vec<Effect>>;

/// An actor that follows a table of rules.
#[derive(Clone, Debug)]
pub struct Peer {
    rules: Arc<Rules>,
    count: usize,
    has_durations: bool,
    /// Whether the timers of a start lack their durations.
    starts_untimed: bool,
}

impl Peer {
    /// Whether a message has no effect in this state.
    pub fn ignores(&self, state: &State, message: u8) -> bool {
        let effects = self.rules.get(&(state.level, Input::Message(message)));
        effects.is_none_or(Vec::is_empty)
    }

    fn react(&self, me: Id, sender: Id, input: Input, state: &mut Cow<State>, out: &mut Out<Self>) {
        let Some(effects) = self.rules.get(&(state.level, input)) else {
            return;
        };
        let has_durations = self.has_durations && !(self.starts_untimed && input == Input::Start);
        for effect in effects {
            match *effect {
                Effect::Become(level) => state.to_mut().level = level,
                Effect::Remember => state.to_mut().peer = Some(sender),
                Effect::Send(target, message) => {
                    for to in (0..self.count).map(Id::from) {
                        let is_receiver = match target {
                            Target::Actor(actor) => to == Id::from(actor),
                            Target::Others => to != me,
                            Target::Itself => to == me,
                            Target::Sender => to == sender,
                            Target::Remembered => Some(to) == state.peer,
                        };
                        if is_receiver {
                            out.send(to, message);
                        }
                    }
                }
                Effect::Set { timer, least, most } if has_durations => {
                    let [least, most] = [least, most].map(|it| Duration::from_millis(it.into()));
                    out.set_timer(timer, least..most);
                }
                Effect::Set { timer, .. } => out.set_timer(timer, model_timeout()),
                Effect::Cancel(timer) => out.cancel_timer(timer),
                Effect::Choose => out.choose_random("coin", vec![0, 1]),
                Effect::Save => out.save(**state),
            }
        }
    }
}

impl Actor for Peer {
    type Msg = u8;
    type Timer = u8;
    type State = State;
    type Storage = State;
    type Random = u8;

    fn on_start(&self, me: Id, saved: &Option<State>, out: &mut Out<Self>) -> State {
        let mut state = Cow::Owned(saved.unwrap_or_default());
        self.react(me, me, Input::Start, &mut state, out);
        *state
    }

    fn on_msg(&self, me: Id, state: &mut Cow<State>, from: Id, message: u8, out: &mut Out<Self>) {
        let sender = if usize::from(from) == OUTSIDER {
            me
        } else {
            from
        };
        self.react(me, sender, Input::Message(message), state, out);
    }

    fn on_timeout(&self, me: Id, state: &mut Cow<State>, timer: &u8, out: &mut Out<Self>) {
        self.react(me, me, Input::Timer(*timer), state, out);
    }

    fn on_random(&self, me: Id, state: &mut Cow<State>, option: &u8, out: &mut Out<Self>) {
        self.react(me, me, Input::Choice(*option), state, out);
    }
}

/// Stateright's networks. Each allows the runs of those before it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Transport {
    /// Each link is a queue.
    Ordered,
    /// Messages arrive once, in any order.
    Unordered,
    /// Messages may also arrive again.
    Duplicating,
}

/// A random model.
#[derive(Clone, Debug)]
pub struct Case {
    /// Two to four actors.
    pub actors: Vec<Peer>,
    /// Whether the actors differ only in their ids.
    pub is_symmetric: bool,
    /// The requests of a client that is no actor, which are in flight from the start.
    pub requests: Vec<Envelope<u8>>,
    /// The kind of network.
    pub transport: Transport,
    /// Whether the network loses messages.
    pub is_lossy: bool,
    /// How many actors may be down at once.
    pub crashes: usize,
    /// Whether a `Save` is a record that a crash can lose until it is synced.
    pub has_disks: bool,
    has_history: bool,
}

impl Case {
    /// Draws the actors and their environment.
    pub fn random(random: &mut Rng) -> Self {
        let is_symmetric = chance(random, 30);
        Self::random_with(random, is_symmetric)
    }

    /// Like [`Self::random`], but the actors differ only in their ids.
    pub fn symmetric(random: &mut Rng) -> Self {
        Self::random_with(random, true)
    }

    fn random_with(random: &mut Rng, is_symmetric: bool) -> Self {
        let count = one_of(random, &[2, 2, 2, 3, 3, 4]);
        let shape = Shape {
            count,
            is_symmetric,
            activity: one_of(random, &[100, 140, 180]) / count as u8,
            saves: chance(random, 40),
            flaps: chance(random, 15),
        };
        let common = Arc::new(shape.rules(random, 0));
        let mut actors = Vec::new();
        for me in 0..count {
            let own = Arc::new(shape.rules(random, me));
            actors.push(Peer {
                rules: if is_symmetric { common.clone() } else { own },
                count,
                has_durations: true,
                starts_untimed: false,
            });
        }
        let mut case = Self {
            actors,
            is_symmetric,
            requests: Vec::new(),
            transport: one_of(random, &TRANSPORTS),
            is_lossy: chance(random, 40),
            crashes: one_of(random, &[0, 0, 0, 1, 1, 2]),
            has_disks: false,
            has_history: chance(random, 30),
        };
        if chance(random, 30) {
            case.requests = case.requests_of(random.u8(..LAST_MESSAGE));
        }
        case
    }

    /// A request to actor 0, or to each actor if they are all alike.
    pub fn requests_of(&self, msg: u8) -> Vec<Envelope<u8>> {
        let receivers = if self.is_symmetric {
            self.actors.len()
        } else {
            1
        };
        let request = |dst: usize| Envelope {
            src: OUTSIDER.into(),
            dst: dst.into(),
            msg,
        };
        (0..receivers).map(request).collect()
    }

    /// Sets each timer with Stateright's `model_timeout()`.
    pub fn remove_durations(&mut self) {
        for actor in &mut self.actors {
            actor.has_durations = false;
        }
    }

    /// Does the same for the timers that a start sets, and for no others.
    pub fn remove_first_durations(&mut self) {
        for actor in &mut self.actors {
            actor.starts_untimed = true;
        }
    }

    /// Lets only a start set a timer and stay at level 0, so that a bound can hide all other timers.
    #[must_use]
    pub fn with_quiet_first_level(mut self) -> Self {
        for actor in &mut self.actors {
            for (&(level, input), effects) in Arc::make_mut(&mut actor.rules) {
                let sets_timer = effects.iter().any(|it| matches!(it, Effect::Set { .. }));
                if level == 0 && input != Input::Start && sets_timer {
                    effects.push(Effect::Become(1));
                }
            }
        }
        self
    }

    /// Makes the outcome depend on time. Each actor starts both timers, and some messages do nothing
    /// but restart one, as a heartbeat does.
    #[must_use]
    pub fn with_racing_timers(mut self, random: &mut Rng) -> Self {
        self.is_symmetric = false;
        for actor in &mut self.actors {
            let rules = Arc::make_mut(&mut actor.rules);
            let start = rules.entry((0, Input::Start)).or_default();
            start.extend([set(random, 0), set(random, 1)]);
            for (level, message) in iproduct!(0..=TOP_LEVEL, 0..=LAST_MESSAGE) {
                if chance(random, 25) {
                    let timer = random.u8(..2);
                    rules.insert((level, Input::Message(message)), vec![set(random, timer)]);
                }
            }
        }
        self
    }

    /// Turns the actors into processes with disks. Their levels only rise, so that they write
    /// finitely many records. A message separates any two records of one step.
    #[must_use]
    pub fn with_disks(mut self, random: &mut Rng) -> Self {
        self.has_disks = true;
        self.has_history = false;
        self.is_symmetric = false;
        for actor in &mut self.actors {
            for (&(level, input), effects) in Arc::make_mut(&mut actor.rules) {
                let rises = effects.iter().any(|it| matches!(it, Effect::Become(_)));
                effects.retain(|it| {
                    matches!(
                        it,
                        Effect::Send(..) | Effect::Set { .. } | Effect::Cancel(_)
                    )
                });
                if rises && level < TOP_LEVEL {
                    let at = random.usize(..=effects.len());
                    effects.splice(at..at, records(random, level, input));
                }
            }
        }
        self
    }

    /// Whether the messages after a record wait for it. Each actor has lazy records at another level.
    pub fn is_forced(writer: Id, record: &State) -> bool {
        usize::from(record.level) + usize::from(writer) != usize::from(TOP_LEVEL)
    }

    /// Each model that allows one more kind of fault.
    pub fn with_more_faults(&self) -> Vec<Self> {
        let mut all = Vec::new();
        let mut add = |change: fn(&mut Self)| {
            let mut case = self.clone();
            change(&mut case);
            all.push(case);
        };
        match self.transport {
            // Only an ordered network records an ignored message in the history.
            Transport::Ordered if self.has_history => {}
            Transport::Ordered => add(|case| case.transport = Transport::Unordered),
            Transport::Unordered => add(|case| case.transport = Transport::Duplicating),
            Transport::Duplicating => {}
        }
        if !self.is_lossy {
            add(|case| case.is_lossy = true);
        }
        if self.crashes < 2 {
            add(|case| case.crashes += 1);
        }
        all
    }

    /// The model as a user would give it to a checker.
    pub fn model(&self) -> Model {
        let requests = self.requests.clone();
        let network = match self.transport {
            Transport::Ordered => Network::new_ordered(requests),
            Transport::Unordered => Network::new_unordered_nonduplicating(requests),
            Transport::Duplicating => Network::new_unordered_duplicating(requests),
        };
        let losses = if self.is_lossy {
            LossyNetwork::Yes
        } else {
            LossyNetwork::No
        };
        ActorModel::new(self.has_history, History::new())
            .actors(self.actors.clone())
            .init_network(network)
            .lossy_network(losses)
            .max_crashes(self.crashes)
            .record_msg_in(|is_kept, history, it| {
                recorded(*is_kept, history, it.msg, (it.dst, true))
            })
            .record_msg_out(|is_kept, history, it| {
                recorded(*is_kept, history, it.msg, (it.src, false))
            })
    }

    /// Records that an actor has received or sent `message`.
    pub(crate) fn record(&self, history: &mut History, message: u8, entry: (Id, bool)) {
        if let Some(next) = recorded(self.has_history, history, &message, entry) {
            *history = next;
        }
    }
}

const TRANSPORTS: [Transport; 5] = [
    Transport::Ordered,
    Transport::Unordered,
    Transport::Unordered,
    Transport::Duplicating,
    Transport::Duplicating,
];

fn recorded(is_kept: bool, history: &History, message: &u8, entry: (Id, bool)) -> Option<History> {
    (is_kept && *message == LAST_MESSAGE).then(|| history | &[entry].into())
}

pub(crate) fn chance(random: &mut Rng, percent: u8) -> bool {
    random.u8(..100) < percent
}

pub(crate) fn one_of<T: Copy>(random: &mut Rng, options: &[T]) -> T {
    options[random.usize(..options.len())]
}

/// What the actors of one model have in common.
struct Shape {
    count: usize,
    is_symmetric: bool,
    /// The percentage of inputs that have a rule. More actors get fewer, to keep the model small.
    activity: u8,
    saves: bool,
    flaps: bool,
}

impl Shape {
    fn rules(&self, random: &mut Rng, me: usize) -> Rules {
        let messages = (0..=LAST_MESSAGE).map(Input::Message);
        let others = [
            Input::Timer(0),
            Input::Timer(1),
            Input::Choice(0),
            Input::Choice(1),
        ];
        let inputs = messages.chain(others).chain([Input::Start]);
        let mut rules = Rules::new();
        for (level, input) in iproduct!(0..=TOP_LEVEL, inputs) {
            let begins = me == 0 && level == 0 && matches!(input, Input::Start | Input::Timer(0));
            if begins || chance(random, self.activity) {
                rules.insert((level, input), self.effects(random, me, level, input));
            } else if let Input::Timer(timer) = input
                && chance(random, 40)
            {
                // A periodic timer that has nothing to do at this level.
                rules.insert((level, input), vec![set(random, timer)]);
            }
        }
        if self.flaps && me == 0 {
            flap(random, &mut rules);
        }
        rules
    }

    fn effects(&self, random: &mut Rng, me: usize, level: u8, input: Input) -> Vec<Effect> {
        let mut effects = Vec::new();
        if input != Input::Start && chance(random, 70) {
            let next = TOP_LEVEL.min(level + 1);
            let any = random.u8(..=TOP_LEVEL);
            effects.push(Effect::Become(one_of(random, &[next, next, next, any])));
        }
        let sent = match input {
            Input::Message(message) => message + 1,
            Input::Choice(_) => LAST_MESSAGE,
            Input::Start | Input::Timer(_) => random.u8(..=LAST_MESSAGE),
        };
        if sent <= LAST_MESSAGE && chance(random, 50) {
            let target = self.target(random, me, input);
            effects.push(Effect::Send(target, sent));
            if chance(random, 30) {
                effects.push(Effect::Send(target, one_of(random, &[sent, LAST_MESSAGE])));
            }
        }
        match input {
            Input::Start if level == 0 => effects.push(set(random, 0)),
            Input::Timer(timer) if chance(random, 50) => effects.push(set(random, timer)),
            Input::Message(_) if chance(random, 10) => effects.push(Effect::Remember),
            _ => {}
        }
        let timer = one_of(random, &[0, 0, 1]);
        match random.u8(..100) {
            0..15 => effects.push(set(random, timer)),
            15..30 => effects.push(Effect::Cancel(timer)),
            30..38 if matches!(input, Input::Start | Input::Timer(_)) => {
                effects.push(Effect::Choose)
            }
            _ => {}
        }
        if self.saves && chance(random, 25) {
            effects.push(Effect::Save);
        }
        effects
    }

    fn target(&self, random: &mut Rng, me: usize, input: Input) -> Target {
        let other = Target::Actor((me + random.usize(1..self.count)) % self.count);
        let anyone = if self.is_symmetric {
            Target::Others
        } else {
            other
        };
        match input {
            Input::Message(_) => one_of(random, &[anyone, Target::Sender, Target::Sender]),
            _ => one_of(
                random,
                &[
                    anyone,
                    anyone,
                    anyone,
                    Target::Others,
                    Target::Remembered,
                    Target::Itself,
                ],
            ),
        }
    }
}

/// Lets timer 1 switch between the first two levels, and only the first react to anything else. An
/// actor then makes progress only if a message or a timeout comes at the right time.
fn flap(random: &mut Rng, rules: &mut Rules) {
    let [first, second] = [0, 1].map(|timer| set(random, timer));
    rules.retain(|(level, _), _| *level != 1);
    rules.insert((0, Input::Start), vec![first, second]);
    rules.insert((0, Input::Timer(1)), vec![Effect::Become(1), second]);
    rules.insert((1, Input::Timer(0)), vec![first]);
    let mut back = vec![Effect::Become(0), second];
    let mut cause = Input::Timer(0);
    if random.bool() {
        rules.insert((0, cause), vec![first]);
        back.push(Effect::Send(Target::Itself, 0));
        cause = Input::Message(0);
    }
    rules.insert((1, Input::Timer(1)), back);
    rules.insert((0, cause), vec![Effect::Become(TOP_LEVEL)]);
}

/// Raises the level once or twice, and mostly records it.
fn records(random: &mut Rng, level: u8, input: Input) -> Vec<Effect> {
    let mut effects = vec![Effect::Become(level + 1)];
    if chance(random, 80) {
        effects.push(Effect::Save);
    }
    if level + 2 <= TOP_LEVEL && input != Input::Message(LAST_MESSAGE) && random.bool() {
        effects.extend([
            Effect::Send(Target::Others, LAST_MESSAGE),
            Effect::Become(level + 2),
            Effect::Save,
        ]);
    }
    effects
}

fn set(random: &mut Rng, timer: u8) -> Effect {
    let least = random.u8(1..4);
    let most = least + random.u8(..2);
    Effect::Set { timer, least, most }
}
