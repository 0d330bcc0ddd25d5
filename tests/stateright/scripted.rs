//! Actors whose behaviour is a table, written by hand or drawn at random.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stateright::actor::{
    Actor, ActorModel, Envelope, Id, LossyNetwork, Network, Out, model_timeout,
};

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum On {
    Start,
    Message(u8),
    Timer(u8),
    Random(u8),
}

#[derive(Clone, Copy, Debug)]
pub enum Do {
    Become(u8),
    Increment,
    Send(usize, u8),
    Set(u8),
    /// The timer, with its least and its most milliseconds.
    SetFor(u8, u16, u16),
    Cancel(u8),
    Choose(u8, u8),
    Save,
}

/// A rule for this state applies to every state that has no rule of its own.
pub const ANY: u8 = u8::MAX;

#[derive(Clone, Debug, Default)]
pub struct Scripted(pub BTreeMap<(u8, On), Vec<Do>>);

pub fn script(rules: &[(u8, On, &[Do])]) -> Scripted {
    Scripted(
        rules
            .iter()
            .map(|(state, on, does)| ((*state, *on), does.to_vec()))
            .collect(),
    )
}

impl Scripted {
    fn react(&self, state: &mut Cow<u32>, on: On, out: &mut Out<Self>) {
        let own = u8::try_from(**state)
            .ok()
            .and_then(|state| self.0.get(&(state, on)));
        for action in own.or(self.0.get(&(ANY, on))).into_iter().flatten() {
            match *action {
                Do::Become(next) => *state.to_mut() = next.into(),
                Do::Increment => *state.to_mut() += 1,
                Do::Send(to, message) => out.send(to.into(), message),
                Do::Set(timer) => out.set_timer(timer, model_timeout()),
                Do::SetFor(timer, least, most) => {
                    let [least, most] = [least, most].map(|it| Duration::from_millis(it.into()));
                    out.set_timer(timer, least..most);
                }
                Do::Cancel(timer) => out.cancel_timer(timer),
                Do::Choose(one, other) => out.choose_random("coin", vec![one, other]),
                Do::Save => out.save(**state),
            }
        }
    }
}

impl Actor for Scripted {
    type Msg = u8;
    type Timer = u8;
    type State = u32;
    type Storage = u32;
    type Random = u8;

    fn on_start(&self, _: Id, saved: &Option<u32>, out: &mut Out<Self>) -> u32 {
        let mut state = Cow::Owned(saved.unwrap_or(0));
        self.react(&mut state, On::Start, out);
        *state
    }

    fn on_msg(&self, _: Id, state: &mut Cow<u32>, _: Id, message: u8, out: &mut Out<Self>) {
        self.react(state, On::Message(message), out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<u32>, timer: &u8, out: &mut Out<Self>) {
        self.react(state, On::Timer(*timer), out);
    }

    fn on_random(&self, _: Id, state: &mut Cow<u32>, option: &u8, out: &mut Out<Self>) {
        self.react(state, On::Random(*option), out);
    }
}

/// The history is a set of messages.
pub type Scripts = ActorModel<Scripted, (), BTreeSet<u8>>;

/// The actors on a network that loses and duplicates.
pub fn lossy(actors: impl IntoIterator<Item = Scripted>) -> Scripts {
    ActorModel::new((), BTreeSet::new())
        .actors(actors)
        .lossy_network(LossyNetwork::Yes)
}

/// Two actors with three states each. Messages mostly cause higher ones, so most exchanges end.
pub fn random(seed: u64) -> Scripts {
    let mut random = fastrand::Rng::with_seed(seed);
    let mut actor = |me: usize| {
        let inputs = [
            On::Start,
            On::Message(0),
            On::Message(1),
            On::Message(2),
            On::Timer(0),
            On::Timer(1),
            On::Random(0),
            On::Random(1),
        ];
        let mut rules = BTreeMap::new();
        for (state, on) in (0..3).flat_map(|state| inputs.map(|on| (state, on))) {
            let sent = match on {
                On::Message(message) if random.u8(..12) > 0 => message + 1,
                _ => random.u8(..2),
            };
            let timers = 1 + u8::from(me == 0);
            let possible = [
                (45, Do::Become(random.u8(..3).max(random.u8(..3)))),
                (35, Do::Send(if sent == 3 { 2 } else { 1 - me }, sent)),
                (30, Do::Set(random.u8(..timers))),
                (10, Do::Cancel(random.u8(..timers))),
                (if me == 1 { 4 } else { 0 }, Do::Choose(0, 1)),
                (if me == 0 { 20 } else { 0 }, Do::Save),
            ];
            let does = possible
                .into_iter()
                .filter(|(percent, _)| random.u8(..100) < *percent);
            rules.insert((state, on), does.map(|it| it.1).collect());
        }
        Scripted(rules)
    };
    let request = addressed(2, 0, 0);
    lossy([actor(0), actor(1)])
        .init_network(Network::new_unordered_duplicating([request]))
        .max_crashes((seed % 2) as usize)
        .record_msg_in(|_, history, it| (*it.msg == 2).then(|| history | &[2].into()))
        .record_msg_out(|_, history, it| (*it.msg == 3).then(|| history | &[3].into()))
}

/// A message from actor `src` to actor `dst`.
pub fn addressed<M>(src: usize, dst: usize, msg: M) -> Envelope<M> {
    let (src, dst) = (Id::from(src), Id::from(dst));
    Envelope { src, dst, msg }
}
