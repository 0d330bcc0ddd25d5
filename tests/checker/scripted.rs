//! Actors whose behaviour is a table, written by hand or drawn at random.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stateright::actor::{Actor, ActorModel, Envelope, Id, LossyNetwork, Out, model_timeout};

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

/// A message from actor `src` to actor `dst`.
pub fn addressed<M>(src: usize, dst: usize, msg: M) -> Envelope<M> {
    let (src, dst) = (Id::from(src), Id::from(dst));
    Envelope { src, dst, msg }
}
