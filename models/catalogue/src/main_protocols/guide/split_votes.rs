//! The servers of Raft split their votes in every term, although no message is lost.
//!
//! An election timer may fire at any moment. States that differ only in the numbers of their terms
//! count as one, so the run is an exact cycle.

use std::sync::Arc;

use quorate::raft::{Register, Role, State, Term, Timer};
use quorate_actors::adapter::{Message, Node, names};
use quorate_actors::mutants::Code;
use quorate_actors::raft::{Raft, Size, model};
use quorate_actors::renumber::Renumber;
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, ModelCheck, Property};
use stateright::actor::{ActorModel, ActorModelState, Network};

use super::SPLIT_VOTES;

type Actors = ActorModelState<Node<Raft>>;

pub fn check() -> Box<dyn AnyModel> {
    let servers = model(Size::default(), Code::default()).actors;
    let (names, guard) = (names(&servers), Guard::new(servers.len()));
    let model = ActorModel::new((), ())
        .actors(servers)
        .init_network(Network::new_unordered_nonduplicating([]))
        .within_boundary(|_, actors| may_split(actors));
    let elects =
        Condition::eventually(|_, actors: &Actors| actors.actor_states.iter().any(|it| leads(it)));
    let check = ModelCheck::erased(model)
        .actor_names(names)
        .property(Property::fails(SPLIT_VOTES, elects))
        .describe_history(|()| {
            vec!["Each repetition has the same steps in higher terms.".to_owned()]
        });
    let guard = guard.early("election timers", |timer| *timer == Timer::Election);
    Box::new(check.guarded_quotient(guard.merge_equal_messages(), |actors, _| canonical(actors)))
}

fn leads(server: &State<Register>) -> bool {
    matches!(server.role, Role::Leader(_))
}

fn terms(actors: &Actors) -> impl Iterator<Item = Term> {
    actors.actor_states.iter().map(|server| server.term)
}

/// Keeps the states in which all messages belong to the latest term, no server lags by more than a
/// term, and no leader has replicated its log or stepped down.
fn may_split(actors: &Actors) -> bool {
    let latest = terms(actors).max().unwrap_or(0);
    let mut is_current = true;
    for envelope in actors.network.iter_all() {
        if let Message::Peer(message) = envelope.msg {
            let _ = message.renumbered(&mut |term| {
                is_current &= term == 0 || term == latest;
                term
            });
        }
    }
    let mut servers = actors.actor_states.iter();
    is_current && servers.all(|it| it.term + 1 >= latest && (it.log.last().index == 0 || leads(it)))
}

/// Shifts all terms, so that the lowest is at most 1. The term 0 also stands for an empty log.
fn canonical(actors: &Actors) -> Actors {
    let shift = terms(actors).min().unwrap_or(0).saturating_sub(1);
    let lower = &mut |term: Term| if term == 0 { 0 } else { term - shift };
    let mut new = actors.clone();
    for server in &mut new.actor_states {
        Arc::make_mut(server).renumber(lower);
    }
    for disk in new.actor_storages.iter_mut().flatten() {
        disk.renumber(lower);
    }
    let envelopes = actors.network.iter_all().map(|envelope| {
        let mut envelope = envelope.to_cloned_msg();
        if let Message::Peer(message) = &mut envelope.msg {
            message.renumber(lower);
        }
        envelope
    });
    new.network = Network::new_unordered_nonduplicating(envelopes);
    new
}
