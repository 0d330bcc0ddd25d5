//! Single-decree Paxos (Lamport, *Paxos Made Simple*, 2001).
//!
//! Proposers compete to have one value chosen by the acceptors. In phase 1, a proposer picks a new
//! *ballot*. Each acceptor promises to vote in no lower ballot, and reports its last vote. Once a
//! majority has promised, the proposer adopts the value of the highest-ballot vote reported. It
//! keeps its own value only if no acceptor has reported a vote.
//!
//! In phase 2, the proposer asks the acceptors to vote for its value. A value is *chosen* once a
//! majority has voted for it in one ballot. Any two majorities overlap, so every higher ballot
//! adopts a chosen value. A rejected proposer waits a random time, so that its rival can finish.
//!
//! ```text
//! proposer ── Prepare(ballot) ────────────────────────▶ acceptor
//!          ◀─ Promise(ballot, last vote) or Rejected ──
//!          ── Accept(ballot, value) ──────────────────▶
//!          ◀─ Accepted or Rejected ────────────────────          ── Accepted ─▶ learner
//! ```
//!
//! The handlers are in `src/paxos/`: [`proposer.rs`], [`acceptor.rs`] and [`learner.rs`]. Each of
//! their decisions is one of the [`Rules`].
//!
//! In this model, the client gives each proposer its own value: A, B, and so on. The
//! [assumptions](crate#assumptions) are the same for every model in this crate.
//!
//! [`proposer.rs`]: quorate::paxos::proposer
//! [`acceptor.rs`]: quorate::paxos::acceptor
//! [`learner.rs`]: quorate::paxos::learner

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use itertools::{Itertools, iproduct};
use quorate::paxos::{
    Learner, Output, Progress, Proposer, Quorums, Request, Rules, State, Timer, Vote,
};
use quorate::timing::PaxosTimeouts;
use quorate_actors::Check;
use quorate_actors::adapter::{Code, Message, MessageOf, Node, envelopes};
use quorate_actors::assertions::WithObservations;
use quorate_actors::faults::LostWrites;
use quorate_checker::{Liveness, ModelCheck, Running};
use stateright::actor::{ActorModel, Envelope, LossyNetwork, Network};

mod assertions;
mod explanations;
mod family;
mod features;
mod hints;
mod instances;
#[doc(hidden)]
pub mod mutants;
mod parameters;
mod quorums;
#[doc(hidden)]
pub mod view;

pub use assertions::{assertions, message_assertions};
use explanations::with_explanations;
pub use family::PaxosFamily;
use hints::with_hints;
pub use parameters::Size;
pub use quorums::QuorumSizes;

/// The protocol that the nodes run, with letters as values.
pub type Paxos = quorate::paxos::Paxos<char, &'static dyn Rules>;

type Unphased = ModelCheck<ActorModel<Node<Paxos>, (), Chosen>>;
type Phased = Check<Paxos, Chosen>;

const DECIDES: &str = "a proposed value leads to a decision";
const SURVIVES: &str = "one running proposer is enough";
const LEARNED: &str = "a chosen value is learned";
/// For each of the first two values, the names of its witnesses.
const WITNESSES: [(char, &str, &str); 2] = [
    ('A', "A is chosen", "A is learned"),
    ('B', "B is chosen", "B is learned"),
];

/// Builds the actors, their network and their faults, without properties.
pub fn model(size: Size, code: Code<Paxos, dyn Rules>) -> ActorModel<Node<Paxos>, (), Chosen> {
    let acceptors = size.acceptors.into();
    let (quorums, rules) = match size.quorums {
        Some(sizes) => sizes.configure(acceptors, code.rules),
        None => {
            let majorities = Quorums::majorities(acceptors).expect("majorities are valid quorums");
            (majorities, code.rules)
        }
    };
    let protocol = Paxos::with_rules(size.proposers.into(), size.learners.into(), quorums, rules)
        .expect("there is a proposer");
    let mut requests = Vec::from_iter(protocol.proposers().zip(('A'..).map(Request::Propose)));
    if size.more_requests {
        requests.extend(protocol.proposers().zip(('a'..).map(Request::Propose)));
        requests.extend(protocol.learners().map(|id| (id, Request::Read)));
    }
    // The network duplicates client requests. `admits` could filter out the duplicates, but there
    // is no need, because a proposer already ignores or refuses them.
    let admits = |_: &_, _: &_| true;
    let nodes = code.planted(Node::all(&protocol, admits, size.settings.timeouts()));
    let network = Network::new_unordered_duplicating(envelopes(&nodes, requests.into_iter()));
    ActorModel::new((), Chosen::default())
        .actors(nodes)
        .init_network(network)
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(crashes_max(size))
        .record_msg_out(record)
}

/// The model with its properties and bounds.
pub fn check(size: Size, code: Code<Paxos, dyn Rules>) -> Check<Paxos, Chosen> {
    let assertions = code.select(assertions(size));
    let mut model = model(size, code);
    assertions.attach(&mut model.actors);

    let check = safety(with_explanations(model, size), size);
    let check = assertions.add_to(check, Chosen::observations);
    let check = check.partial_synchrony().with_durations();
    let check = liveness(check, size);
    with_hints(bounds(check, size), size)
}

/// What no run may violate, and the witnesses that the bounds allow the interesting runs.
fn safety(mut check: Unphased, size: Size) -> Unphased {
    check = check
        .invariant("agreement", |it| it.history(agreement))
        .invariant("validity", |it| it.jointly(proposal, validity));
    for (value, chosen, learned) in WITNESSES.into_iter().take(size.proposers.into()) {
        check = check
            .witness(chosen, |it| {
                it.jointly(vote, move |votes, _| is_chosen(size, value, votes))
            })
            .witness(learned, |it| it.history(move |all| all.contains(&value)));
    }
    if size.proposers > 1 {
        check = check.witness("a proposer adopts another's value", |it| {
            it.some_actor(has_adopted, |has, _| *has)
        });
    }
    check
}

/// What must happen after stabilisation, and by when.
fn liveness(mut check: Phased, size: Size) -> Phased {
    let decides = if size.lost_writes == Some(LostWrites::All) {
        // A crash may erase a proposal that is not synced yet, and that needs no decision.
        Liveness::eventually_always(DECIDES, is_decided_if_proposed)
    } else {
        Liveness::leads_to(DECIDES, is_proposed, is_decided)
    };
    // "A proposal leads to a decision" would be too strong here, because the only proposer with a
    // value may crash and stay down. Require a decision only if a running proposer has a value.
    let mut survives = Liveness::eventually_always(SURVIVES, is_decided_if_proposed);
    for down in leaving_one_proposer(size) {
        survives = survives.tolerating_together(down);
    }
    check = check
        .liveness(
            decides
                .within_without_delays(deadline(size))
                .tolerating(spare_acceptors(size), acceptors(size)),
        )
        .liveness(survives.within_without_delays(deadline(size)));
    if can_lose_all_proposers(size) {
        check = check.liveness(
            Liveness::eventually_always(LEARNED, move |running| {
                is_learned_if_chosen(size, running)
            })
            .tolerating_together(proposers(size))
            .within_without_delays(deadline(size)),
        );
    }
    if size.proposers > 1 && !quorums(size).intersect(size.acceptors) {
        // Two chosen values violate these goals too, but agreement shows that more clearly.
        check = check.skip([DECIDES, SURVIVES]);
    }
    check
}

/// Which runs the check covers.
fn bounds(mut check: Phased, size: Size) -> Phased {
    check = check.bound(move |state| {
        let ballot = proposer(state).and_then(Proposer::ballot);
        ballot.is_none_or(|ballot| ballot.round <= size.ballots.into())
    });
    if size.early_safety {
        check = check.safety_only_before_stabilisation();
    }
    if !size.early_timers {
        // The learner asks for the result whenever its `Inquire` timer fires. Disable that timer
        // until the network stabilises, because the requests would multiply the number of states.
        check = check.postpone("the learner's inquiries", |timer| *timer == Timer::Inquire);
    }
    if let Some(lost) = size.lost_writes {
        check = lost.add_to(check);
    }
    check
}

// The client, and the record of chosen values

/// The values that any process has reported as chosen. A crash does not erase them.
pub type Chosen = WithObservations<BTreeSet<char>>;

fn record(_: &(), chosen: &Chosen, envelope: Envelope<&MessageOf<Paxos>>) -> Option<Chosen> {
    match envelope.msg {
        Message::Output(Output::Chosen(value)) => {
            let mut next = chosen.clone();
            next.insert(*value);
            Some(next)
        }
        Message::Observation(observation) => Some(chosen.with_observation(*observation)),
        _ => None,
    }
}

/// The sizes that the properties expect. They do not come from `Quorums`, which is under test.
fn quorums(size: Size) -> QuorumSizes {
    let majority = size.acceptors / 2 + 1;
    size.quorums.unwrap_or(QuorumSizes::new(majority, majority))
}

/// How many acceptors may stay down, so that both phases still have a quorum.
fn spare_acceptors(size: Size) -> usize {
    usize::from(size.acceptors - quorums(size).largest())
}

fn crashes_max(size: Size) -> usize {
    (spare_acceptors(size) + usize::from(size.proposers) - 1).max(1)
}

/// Whether the model has the property [`LEARNED`], for which all proposers stay down.
fn can_lose_all_proposers(size: Size) -> bool {
    crashes_max(size) >= usize::from(size.proposers)
}

fn proposers(size: Size) -> Range<usize> {
    0..size.proposers.into()
}

fn acceptors(size: Size) -> Range<usize> {
    let first = proposers(size).end;
    first..first + usize::from(size.acceptors)
}

/// Each set of actors that may stay down together: all proposers but one, and the spare acceptors.
fn leaving_one_proposer(size: Size) -> Vec<Vec<usize>> {
    let spares = acceptors(size).combinations(spare_acceptors(size));
    let sets = iproduct!(proposers(size), spares).map(|(survivor, spare)| {
        let others = proposers(size).filter(|it| *it != survivor);
        others.chain(spare).collect_vec()
    });
    sets.filter(|down| !down.is_empty()).collect()
}

fn proposer(state: &State<char>) -> Option<&Proposer<char>> {
    match state {
        State::Proposer(proposer) => Some(proposer),
        State::Acceptor(_) | State::Learner(_) => None,
    }
}

/// The value that a proposer has received from the client. The value survives a crash.
fn proposal(state: &State<char>) -> Option<char> {
    proposer(state)?.campaign.map(|(_, value)| value)
}

/// An acceptor's latest vote.
fn vote(state: &State<char>) -> Option<Vote<char>> {
    match state {
        State::Acceptor(acceptor) => acceptor.accepted,
        State::Proposer(_) | State::Learner(_) => None,
    }
}

/// Whether the latest votes of a quorum are for `value` in one ballot.
fn is_chosen(size: Size, value: char, votes: &[&Option<Vote<char>>]) -> bool {
    let votes = votes.iter().copied().flatten();
    let ballots = votes
        .filter(|(_, it)| *it == value)
        .map(|(ballot, _)| ballot);
    let quorum = usize::from(quorums(size).phase_2);
    ballots.counts().into_values().any(|count| count >= quorum)
}

// Safety (§2.1)

/// At most one value is chosen.
///
/// This checks only the values that processes report. That is enough: the network can redeliver old
/// votes to a restarted learner, so every chosen value is reported in some run.
fn agreement(chosen: &Chosen) -> bool {
    chosen.len() <= 1
}

/// Every chosen value was proposed: a proposer has received the value from the client.
fn validity(proposals: &[&Option<char>], chosen: &Chosen) -> bool {
    // The client sends 'A' or 'a' to process 0, 'B' or 'b' to process 1, and so on.
    let proposed: BTreeSet<char> = (proposals.iter().zip('A'..))
        .filter_map(|(own, sent)| own.filter(|it| it.eq_ignore_ascii_case(&sent)))
        .collect();
    chosen.is_subset(&proposed)
}

/// Whether a proposer asks the acceptors to accept another proposer's value. Invariant P2c of
/// *Paxos Made Simple* can force it to do so.
fn has_adopted(state: &State<char>) -> bool {
    let progress = proposer(state).map(|it| &it.progress);
    matches!(progress, Some(Progress::Accepting { value }) if proposal(state) != Some(*value))
}

// Liveness (§2.4)

/// The time allowed for a decision, which is the sum of:
///
/// - the back-off delays of `size.ballots + size.proposers` consecutive ballots;
/// - one timeout before a lost message is resent;
/// - one timeout before the learner asks for the result.
fn deadline(size: Size) -> Duration {
    let timeouts = size.settings.timeouts();
    let rounds = 0..u32::from(size.ballots) + u32::from(size.proposers);
    let factors = rounds.map(|round| 2 << round.min(PaxosTimeouts::DOUBLINGS_MAX));
    2 * timeouts.resend + timeouts.campaign * factors.sum()
}

/// Whether a running proposer has received a value from the client. The network may lose every
/// client request, so the liveness properties require a decision only once this is true.
fn is_proposed(running: &Running<'_, Node<Paxos>>) -> bool {
    running.iter().any(|(_, state)| proposal(state).is_some())
}

fn is_decided_if_proposed(running: &Running<'_, Node<Paxos>>) -> bool {
    !is_proposed(running) || is_decided(running)
}

/// Every learner, and every proposer that has a proposal, knows the same value.
fn is_decided(running: &Running<'_, Node<Paxos>>) -> bool {
    // The learners have the last ids.
    let Some((_, State::Learner(Learner::Learned(value)))) = running.last() else {
        return false;
    };
    running.iter().all(|(_, state)| match state {
        State::Proposer(it) => {
            it.campaign.is_none() || it.progress == Progress::Decided { value: *value }
        }
        State::Learner(it) => *it == Learner::Learned(*value),
        State::Acceptor(_) => true,
    })
}

/// If a quorum has voted in one ballot, each learner knows a value. That needs no proposer,
/// because a learner can ask the acceptors for their votes (§2.3).
fn is_learned_if_chosen(size: Size, running: &Running<'_, Node<Paxos>>) -> bool {
    let mut ballots = Vec::new();
    let mut all_have_learned = true;
    for (_, state) in running {
        match state {
            State::Learner(Learner::Counting(_)) => all_have_learned = false,
            State::Acceptor(it) => ballots.extend(it.accepted.map(|(ballot, _)| ballot)),
            State::Learner(_) | State::Proposer(_) => {}
        }
    }
    let quorum = usize::from(quorums(size).phase_2);
    let votes = |ballot| ballots.iter().filter(|it| *it == ballot).count();
    all_have_learned || ballots.iter().all(|ballot| votes(ballot) < quorum)
}
