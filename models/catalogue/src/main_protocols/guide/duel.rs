//! Two proposers of Paxos interrupt each other forever, although no message is lost.
//!
//! A rejected proposer may begin its next ballot at any moment. States that differ only in the
//! numbers of their rounds count as one, so the livelock is an exact cycle.

use std::sync::Arc;

use itertools::{Itertools, MinMaxResult};
use quorate::paxos::{Ballot, Learner, State, Timer};
use quorate_actors::adapter::{Message, Node, names};
use quorate_actors::mutants::Code;
use quorate_actors::paxos::{Paxos, Size, model};
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, ModelCheck, Property};
use stateright::actor::{ActorModel, ActorModelState, Network};

use super::LIVELOCK;
use super::ballots::{Rename, renamed_durable, renamed_message, renamed_state};

type Actors = ActorModelState<Node<Paxos>>;

/// Besides the client's two requests. Both proposers can then have a ballot under way.
const MESSAGES_MAX: usize = 4;

pub fn check() -> Box<dyn AnyModel> {
    let mut size = Size::default();
    size.acceptors = 2;
    let ActorModel {
        actors,
        init_network,
        ..
    } = model(size, Code::default());
    let requests = init_network.iter_all().map(|it| it.to_cloned_msg());
    let (names, guard) = (names(&actors), Guard::new(actors.len()));
    let model = ActorModel::new((), ())
        .actors(actors)
        .init_network(Network::new_unordered_nonduplicating(requests))
        .within_boundary(|_, actors| may_duel(actors));
    let decides = Condition::leads_to(
        1,
        |_, actors: &Actors, _| !rounds(actors).is_empty(),
        |_, actors: &Actors, _| {
            matches!(
                **actors.actor_states.last().expect("there is a learner"),
                State::Learner(Learner::Learned(_))
            )
        },
    );
    let check = ModelCheck::erased(model)
        .actor_names(names)
        .property(Property::fails(LIVELOCK, decides))
        .describe_history(|()| {
            vec!["Each repetition has the same steps in higher rounds.".to_owned()]
        });
    let guard = guard.early("the proposers' Campaign timers", |timer| {
        *timer == Timer::Campaign
    });
    Box::new(check.guarded_quotient(guard.merge_equal_messages(), |actors, _| canonical(actors)))
}

/// Keeps the states in which few messages are in flight, no ballot lags by more than a round, and no
/// acceptor has voted.
fn may_duel(actors: &Actors) -> bool {
    let in_flight = actors
        .network
        .iter_all()
        .filter(|it| matches!(it.msg, Message::Peer(_)));
    let lags = matches!(rounds(actors).into_iter().minmax(), MinMaxResult::MinMax(least, most) if most > least + 1);
    let mut states = actors.actor_states.iter();
    let has_vote = states.any(|it| matches!(&**it, State::Acceptor(it) if it.accepted.is_some()));
    in_flight.count() <= MESSAGES_MAX && !lags && !has_vote
}

fn rounds(actors: &Actors) -> Vec<u64> {
    let mut rounds = Vec::new();
    renamed(actors, &mut |ballot| {
        rounds.push(ballot.round);
        ballot
    });
    rounds
}

/// Shifts all rounds, so that the lowest is the first. A proposer that has yet to begin would
/// choose the first round, so its rival's rounds keep their numbers.
fn canonical(actors: &Actors) -> Actors {
    let mut states = actors.actor_states.iter();
    if states.any(|it| matches!(&**it, State::Proposer(it) if it.ballot().is_none())) {
        return actors.clone();
    }
    let shift = rounds(actors)
        .into_iter()
        .min()
        .map_or(0, |least| least - 1);
    renamed(actors, &mut |ballot| Ballot {
        round: ballot.round - shift,
        ..ballot
    })
}

fn renamed(actors: &Actors, rename: Rename<'_>) -> Actors {
    let mut new = actors.clone();
    for state in &mut new.actor_states {
        *state = Arc::new(renamed_state(state, rename));
    }
    for disk in new.actor_storages.iter_mut().flatten() {
        *disk = renamed_durable(disk, rename);
    }
    let envelopes = actors.network.iter_all().map(|envelope| {
        let mut envelope = envelope.to_cloned_msg();
        if let Message::Peer(message) = &mut envelope.msg {
            *message = renamed_message(message, rename);
        }
        envelope
    });
    new.network = Network::new_unordered_nonduplicating(envelopes);
    new
}
