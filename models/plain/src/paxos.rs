//! Paxos (Lamport, *Paxos Made Simple*, 2001). The protocol's code is in `src/paxos/`.
//!
//! A proposer picks a ballot, and asks the acceptors to promise that they will vote in no lower
//! one. Each promise reports the acceptor's latest vote. With promises from a majority, the
//! proposer asks for votes on the value of the highest reported vote, or on its own value if there
//! is none. A value is *chosen* once a majority has voted for it in one ballot.
//!
//! In this model, each proposer tries one ballot, and messages arrive in any order. The model
//! leaves out retries, resent and duplicated messages, lost writes, and liveness after a fault.
//! `cargo actors` adds them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display};
use std::sync::Arc;

use quorate::paxos::{Ballot, Learner, Message, Paxos, Quorums, Request, Rules, State};
use quorate::protocol::Protocol;
use stateright::Expectation;
use stateright::actor::{ActorModel, ActorModelState, Envelope, Id, Network};

use crate::adapter::{Msg, Process};

/// The sizes that `cargo plain` checks. The Explorer shows the first.
pub const SIZES: [Size; 2] = [
    Size {
        acceptors: 3,
        restarts: false,
    },
    Size {
        acceptors: 2,
        restarts: true,
    },
];

/// The value of each proposer.
const PROPOSALS: [Value; 2] = ['A', 'B'];

const LEARNERS: usize = 1;

/// The size of a model.
#[derive(Clone, Copy, Debug)]
pub struct Size {
    /// The number of acceptors.
    pub acceptors: usize,
    /// Whether processes crash and restart, one at a time and any number of times.
    pub restarts: bool,
}

impl Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let proposers = PROPOSALS.len();
        write!(
            f,
            "Paxos, {proposers} proposers, {} acceptors",
            self.acceptors
        )?;
        if self.restarts {
            write!(f, ", with restarts")?;
        }
        Ok(())
    }
}

/// The bug that `--bug` plants: a promise does not report the acceptor's latest vote.
#[derive(Debug)]
pub struct Bug;

impl Rules for Bug {
    fn reports(&self, _accepted: Ballot) -> bool {
        false
    }
}

/// The history: the acceptors that have ever voted for each value in each ballot. The present state
/// cannot show what is chosen, because an acceptor remembers only its latest vote.
pub type Votes = BTreeMap<(Ballot, Value), BTreeSet<Id>>;

type Value = char;
type PaxosActor = Process<Paxos<Value, &'static dyn Rules>>;
type PaxosModel = ActorModel<PaxosActor, Size, Votes>;
type PaxosState = ActorModelState<PaxosActor, Votes>;

/// Builds the model. The nodes use the rules [`quorate::paxos::Published`].
pub fn model(size: Size, rules: &'static dyn Rules) -> PaxosModel {
    let quorums = Quorums::majorities(size.acceptors).expect("the size is valid");
    let paxos = Paxos::with_rules(PROPOSALS.len(), LEARNERS, quorums, rules);
    let paxos = paxos.expect("the size is valid");

    // The proposers have the first ids. The acceptors and the learner follow.
    let processes = (0..paxos.processes()).map(|index| Process {
        protocol: paxos.clone(),
        first_request: PROPOSALS.get(index).copied().map(Request::Propose),
        // Without timeouts, nothing is resent and no ballot is retried.
        may_fire: Arc::new(|_, _| false),
    });

    let model = ActorModel::new(size, Votes::new())
        .actors(processes)
        .init_network(Network::new_unordered_nonduplicating([]))
        .record_msg_out(record_vote)
        .property(
            Expectation::Always,
            "at most one value is chosen",
            |model, state| chosen(model, state).len() <= 1,
        )
        .property(
            Expectation::Always,
            "a chosen value was proposed",
            |model, state| chosen(model, state).is_subset(&BTreeSet::from(PROPOSALS)),
        )
        .property(
            Expectation::Always,
            "a learned value is chosen",
            |model, state| learned(state).is_subset(&chosen(model, state)),
        );

    if size.restarts {
        // Stateright judges `eventually` where a run ends, and a run with restarts never ends.
        model
            .max_crashes(1)
            .property(Expectation::Sometimes, "a value is learned", |_, state| {
                !learned(state).is_empty()
            })
    } else {
        model.property(Expectation::Eventually, "a value is learned", |_, state| {
            !learned(state).is_empty()
        })
    }
}

fn record_vote(
    _: &Size,
    votes: &Votes,
    envelope: Envelope<&Msg<Message<Value>, Request<Value>>>,
) -> Option<Votes> {
    let Msg::Peer(Message::Accepted { ballot, value }) = *envelope.msg else {
        return None;
    };
    let mut votes = votes.clone();
    let voters = votes.entry((ballot, value)).or_default();
    voters.insert(envelope.src);
    Some(votes)
}

/// The values for which a majority of the acceptors has voted in one ballot (§2.2).
fn chosen(model: &PaxosModel, state: &PaxosState) -> BTreeSet<Value> {
    let mut values = BTreeSet::new();
    for ((_ballot, value), voters) in &state.history {
        if 2 * voters.len() > model.cfg.acceptors {
            values.insert(*value);
        }
    }
    values
}

/// The values that the learners hold to be chosen.
fn learned(state: &PaxosState) -> BTreeSet<Value> {
    let mut values = BTreeSet::new();
    for process in &state.actor_states {
        if let State::Learner(Learner::Learned(value)) = process.memory {
            values.insert(value);
        }
    }
    values
}
