//! The model to which each case applies its declarations.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use quorate_checker::Fairness;
use stateright::actor::{ActorModel, ActorModelAction::SelectRandom, Id, LossyNetwork};
use stateright::{Model, Rewrite, RewritePlan};

use crate::scripted::{ANY, Do::*, On::*, Scripted, script};

pub type Actors = ActorModel<Scripted, (), History>;

/// `Hash` omits the count, so a search that trusts hashes misses a repeated delivery.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct History {
    pub deliveries: u8,
}

impl Hash for History {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Rewrite<Id> for History {
    fn rewrite<S>(&self, _: &RewritePlan<Id, S>) -> Self {
        self.clone()
    }
}

/// The words that change the model, instead of calling the builder.
pub const VARIANTS: [&str; 8] = [
    "booting",
    "reminded",
    "twins",
    "standby",
    "beacon",
    "endless",
    "crashing",
    "colliding",
];

/// Actor 0 reaches 3 only if its timers fire out of order, and actor 1 reaches 2 only if messages
/// overtake each other. Actor 2 tosses a coin until it shows heads.
pub fn actors(words: &[&str]) -> Actors {
    let sender = script(&[
        (0, Start, &[SetFor(0, 10, 10), SetFor(1, 12, 12)]),
        (0, Timer(0), &[Become(1), Send(1, 0), Send(1, 1)]),
        (0, Timer(1), &[Become(3)]),
        (ANY, Message(9), &[Become(0), Cancel(0), Cancel(1)]),
    ]);
    let receiver = script(&[(0, Message(0), &[Become(1)]), (0, Message(1), &[Become(2)])]);
    let again = SetFor(0, 4, 4);
    let coin = script(&[
        (0, Start, &[again]),
        (0, Timer(0), &[Choose(0, 1)]),
        (0, Random(0), &[again]),
        (0, Random(1), &[Become(1)]),
    ]);
    let mut model = ActorModel::new((), History::default())
        .actors([sender, receiver, coin])
        .lossy_network(LossyNetwork::Yes);
    if words.contains(&"endless") {
        model.actors[2] = script(&[(0, Start, &[again]), (ANY, Timer(0), &[Increment, again])]);
    }
    if words.contains(&"twins") {
        model.actors.push(model.actors[2].clone());
    }
    if words.contains(&"standby") {
        // The backup takes over 40 ms after it has received the primary's last heartbeat.
        let (beat, patience) = (SetFor(0, 10, 10), SetFor(0, 40, 40));
        let primary = script(&[
            (0, Start, &[Become(1), beat]),
            (1, Timer(0), &[Send(1, 0), beat]),
        ]);
        let backup = script(&[(0, Message(0), &[patience]), (0, Timer(0), &[Become(1)])]);
        model.actors = vec![primary, backup];
    }
    if words.contains(&"beacon") {
        let beat = SetFor(0, 10, 10);
        model.actors[0] = script(&[(0, Start, &[beat]), (0, Timer(0), &[Send(1, 0), beat])]);
    }
    if words.contains(&"booting") {
        // Actor 2 ignores the only request until its timer has fired.
        model.actors[2] = script(&[
            (0, Start, &[again, Send(2, 0)]),
            (0, Timer(0), &[Become(2)]),
            (2, Message(0), &[Become(1)]),
        ]);
        model = model.lossy_network(LossyNetwork::No);
    }
    if words.contains(&"reminded") {
        // Actor 2 ignores the request while it boots, and then asks for it. Actor 0 answers after a
        // timeout, which a restart cancels.
        model.actors[0] = script(&[
            (0, Start, &[Send(2, 0), Become(1), Save]),
            (1, Message(1), &[again]),
            (1, Timer(0), &[Send(2, 0)]),
        ]);
        model.actors[2] = script(&[
            (0, Start, &[again]),
            (0, Timer(0), &[Become(2), Save, Send(0, 1)]),
            (2, Message(0), &[Become(1), Save]),
        ]);
        model = model.lossy_network(LossyNetwork::No).max_crashes(1);
    }
    if words.contains(&"crashing") {
        model = model.max_crashes(1);
    }
    if words.contains(&"colliding") {
        model.actors[1] = script(&[(ANY, Message(0), &[Become(1)])]);
        model = model.record_msg_in(|_, history, envelope| {
            let deliveries = history.deliveries + 1;
            (*envelope.msg == 0 && deliveries <= 3).then_some(History { deliveries })
        });
    }
    model
}

pub fn heads<H: Clone + Debug + Hash + 'static>() -> Fairness<ActorModel<Scripted, (), H>> {
    Fairness::strong("heads", |_, it| {
        matches!(it, SelectRandom { random: 1, .. }).then_some(0)
    })
}

/// A model in which the checker cannot find the actors without `actor_state`.
pub struct Wrapper(pub Actors);

#[derive(Clone, Debug, Hash, PartialEq)]
pub struct Wrapped {
    pub actors: <Actors as Model>::State,
}

impl Model for Wrapper {
    type State = Wrapped;
    type Action = <Actors as Model>::Action;

    fn init_states(&self) -> Vec<Wrapped> {
        let states = self.0.init_states().into_iter();
        states.map(|actors| Wrapped { actors }).collect()
    }

    fn actions(&self, state: &Wrapped, actions: &mut Vec<Self::Action>) {
        self.0.actions(&state.actors, actions);
    }

    fn next_state(&self, state: &Wrapped, action: Self::Action) -> Option<Wrapped> {
        let actors = self.0.next_state(&state.actors, action)?;
        Some(Wrapped { actors })
    }
}
