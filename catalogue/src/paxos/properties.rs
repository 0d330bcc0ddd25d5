//! Safety properties of Paxos: agreement on one value, and the invariants that imply agreement.
//!
//! P1, P2 and their stronger forms are from Lamport, *Paxos Made Simple*, 2001, §2.2.

use std::collections::BTreeMap;

use quorate::paxos::{Ballot, Message, Paxos, Phase, Progress, Quorums, State};
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_checker::Property;
use quorate_system::mutant::Like;
use quorate_system::scoped::{self, All, Any, without_network};
use quorate_system::{Envelope, Interned, NetworkKind, Process, SystemState};

use super::Model;
use super::application::{Clients, Value, View};
use super::parameters::Parameters;
use crate::presentation::properties;
use crate::property;
use crate::register::History;

/// Paxos, or one of its mutants.
pub trait AnyPaxos: Like<Paxos<Value>> + 'static {
    /// The acceptors, and the sets of acceptors that form quorums.
    fn quorums(&self) -> &Quorums;
}

pub(super) type ModelState<P> = SystemState<P, Clients>;

properties! {
    /// No two processes ever learn different values, and no process learns two values.
    pub AGREEMENT = "agreement: one value is learned, by all and for ever",
        title "Agreement: at most one value is ever learned";
    /// A value that is reported as chosen was proposed.
    pub VALIDITY = "validity: what is learned was proposed",
        title "Validity: only a proposed value is learned";
    /// P2: at most one value is ever chosen.
    pub CHOSEN_ONCE = "one value is chosen (P2)",
        title "At most one value is chosen (P2)";
    /// P2b: if a value is chosen, every higher ballot proposes it.
    pub HIGHER_BALLOTS = "once a value is chosen every higher ballot proposes it (P2b)",
        title "Every higher ballot proposes the chosen value (P2b)";
    /// A ballot proposes one value.
    pub ONE_VALUE_A_BALLOT = "a ballot proposes one value",
        title "Each ballot proposes at most one value";
    /// An acceptor makes each promise or vote durable before sending it.
    pub ANSWERS_ARE_DURABLE = "what an acceptor has answered is on its disk",
        title "An acceptor persists its state before it responds";
    /// An acceptor's promised ballot never decreases, even across a crash.
    pub PROMISES_GROW = "promises never decrease",
        title "An acceptor's promised ballot never decreases";
    /// Recovery restores the state that the process considered durable.
    pub RECOVERY_READS_BACK = "recovery reads back what was believed durable",
        title "Recovery restores exactly the durable state";
    /// A process learns a value only if a quorum has accepted that value in one ballot.
    pub LEARNED_IS_CHOSEN = "what is learned is chosen",
        title "Only a chosen value is learned";
    /// A proposer adopts another proposer's value, because that value may have been chosen.
    pub ADOPTS = "a proposer proposes another's value",
        title "A proposer adopts another proposer's value";
    /// Single-decree Paxos behaves as a linearizable write-once register.
    pub LINEARIZABLE = "a register that is a decree is linearizable",
        title "A decree is a linearizable write-once register";
    /// A value is chosen in some run.
    pub CHOSEN = "a value is chosen";
    pub(super) LEARNED = "a value is learned";
    REJECTED = "a proposer is rejected";
    TWO_VALUES = "two ballots propose different values";
    MID_BALLOT = "a proposer comes up again in mid-ballot",
        title "A proposer restarts during a ballot";
    // The assertions of the actor model.
    PREPARES = "a Prepare has a ballot of its sender's own, which is never used again",
        title "A proposer prepares only its own ballots, each once";
    PROPOSES = "an Accept has the highest vote that a quorum has reported",
        title "A proposer proposes the highest vote that a quorum has reported";
    RESPONDS = "an acceptor's response states its promise and its vote",
        title "An acceptor's response states its actual promise and vote";
    FORCES = "a ballot, promise or vote is forced before it is sent",
        title "A new ballot, promise or vote is forced to disk before it is sent";
    DECIDES = "a decision rests on a quorum of equal votes",
        title "A value is learned only from a quorum of equal votes, or a decision";
}

/// The properties that apply under these parameters.
pub fn properties<P: AnyPaxos>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    let mut properties = vec![
        property::every_view(AGREEMENT, agree),
        property::every_view(VALIDITY, is_valid),
        Property::holds(RECOVERY_READS_BACK, scoped::recovery_reads_back()),
        property::every_process_step(PROMISES_GROW, promises_grow),
        property::some_view(LEARNED, |_: &Model<P>, view| !view.chosen.is_empty()),
    ];
    if parameters.reads > 0 {
        properties.push(property::every_view(LINEARIZABLE, |_: &Model<P>, view| {
            let history = view.history.as_ref();
            history.is_none_or(History::is_linearizable)
        }));
    }
    if parameters.proposers > 1 {
        properties.push(property::some_process(REJECTED, is_rejected));
    }
    // The following properties read the network to learn which messages were sent earlier. That
    // works only on a lossless `NetworkKind::Set`, which keeps messages after delivering them.
    if environment.network == NetworkKind::Set && environment.drops == 0 {
        properties.extend([
            Property::holds(CHOSEN_ONCE, scoped::recorded(All, is_chosen_once)),
            Property::holds(LEARNED_IS_CHOSEN, scoped::recorded(All, learned_is_chosen)),
            Property::holds(
                HIGHER_BALLOTS,
                scoped::recorded(All, higher_ballots_propose_it),
            ),
            Property::holds(
                ONE_VALUE_A_BALLOT,
                scoped::recorded(All, one_value_a_ballot),
            ),
            Property::holds(
                ANSWERS_ARE_DURABLE,
                scoped::messages(All, answers_are_durable),
            ),
            Property::holds(
                CHOSEN,
                scoped::recorded(Any, |model: &Model<P>, _, sent| {
                    !chosen_by(model, sent).is_empty()
                }),
            ),
        ]);
        if parameters.proposers > 1 {
            properties.extend([
                without_network(property::sometimes(ADOPTS, adopts_anothers)),
                Property::holds(TWO_VALUES, scoped::recorded(Any, two_values)),
            ]);
        }
    }
    if environment.crashes > 0 && environment.recovery {
        properties.push(property::some_process(MID_BALLOT, is_in_mid_ballot));
    }
    properties
}

/// Whether all processes report the same value.
pub(super) fn agree<P: AnyPaxos>(_: &Model<P>, view: &View) -> bool {
    view.values().len() <= 1
}

/// Every `Accept` and `Accepted` sent so far. The model's network keeps them after delivery.
type Sent = [Interned<Envelope<Message<Value>>>];

/// The ballot and value of every proposal ever sent.
fn proposals(sent: &Sent) -> impl Iterator<Item = (Ballot, Value)> + '_ {
    sent.iter().filter_map(|envelope| match &envelope.message {
        Message::Accept { ballot, value } => Some((*ballot, *value)),
        _ => None,
    })
}

/// The proposals that a quorum has ever accepted, in ballot order.
///
/// This function reads the votes from the network. The result is complete only if the network keeps
/// messages after delivering them, as a lossless `NetworkKind::Set` does.
pub fn chosen<P: AnyPaxos>(model: &Model<P>, state: &ModelState<P>) -> Vec<(Ballot, Value)> {
    chosen_by(model, &state.network.in_flight().collect::<Vec<_>>())
}

fn is_chosen_once<P: AnyPaxos>(model: &Model<P>, _: &View, sent: &Sent) -> bool {
    (chosen_by(model, sent).windows(2)).all(|two| two[0].1 == two[1].1)
}

fn learned_is_chosen<P: AnyPaxos>(model: &Model<P>, view: &View, sent: &Sent) -> bool {
    let chosen = chosen_by(model, sent);
    let mut learned = view.values().into_iter();
    learned.all(|value| chosen.iter().any(|(_, chosen)| *chosen == value))
}

fn chosen_by<P: AnyPaxos>(model: &Model<P>, sent: &Sent) -> Vec<(Ballot, Value)> {
    let protocol = model.protocol();
    let mut accepted: BTreeMap<(Ballot, Value), ProcessSet> = BTreeMap::new();
    for envelope in sent {
        if let Message::Accepted { ballot, value } = &envelope.message
            && protocol.quorums().contains(envelope.from)
        {
            accepted
                .entry((*ballot, *value))
                .or_default()
                .insert(envelope.from);
        }
    }
    let quorums = protocol.quorums();
    accepted.retain(|_, by| quorums.is_quorum(Phase::Two, *by));
    accepted.into_keys().collect()
}

pub(super) fn is_valid<P: AnyPaxos>(model: &Model<P>, view: &View) -> bool {
    let clients = model.application();
    let proposed = |value: &Value| (1..=clients.proposers).contains(&u16::from(*value));
    view.values().iter().all(proposed)
}

fn higher_ballots_propose_it<P: AnyPaxos>(model: &Model<P>, _: &View, sent: &Sent) -> bool {
    let chosen = chosen_by(model, sent);
    let Some((first, value)) = chosen.first() else {
        return true;
    };
    let mut higher = proposals(sent).filter(|(ballot, _)| ballot > first);
    higher.all(|(_, proposed)| proposed == *value)
}

fn one_value_a_ballot<P: AnyPaxos>(_: &Model<P>, _: &View, sent: &Sent) -> bool {
    let mut values = BTreeMap::new();
    proposals(sent).all(|(ballot, value)| *values.entry(ballot).or_insert(value) == value)
}

fn answers_are_durable<P: AnyPaxos>(
    envelope: &Envelope<Message<Value>>,
    sender: &Process<P>,
    _: &Process<P>,
) -> bool {
    let durable = &sender.durable;
    match &envelope.message {
        Message::Promise { ballot, .. } => durable.promised >= Some(*ballot),
        Message::Accepted { ballot, .. } => {
            let accepted = durable.accepted.as_ref().map(|(ballot, _)| *ballot);
            accepted >= Some(*ballot) && durable.promised >= Some(*ballot)
        }
        _ => true,
    }
}

/// The promised ballot never decreases, on disk or in memory. A crash erases the memory, so an
/// acceptor that has just recovered is compared with the ballot on its disk.
pub(super) fn promises_grow<P: AnyPaxos>(before: &Process<P>, now: &Process<P>) -> bool {
    let knows = match now.state() {
        Some(State::Acceptor(acceptor)) => acceptor.promised,
        _ => return now.durable.promised >= before.durable.promised,
    };
    let knew = match before.state() {
        Some(State::Acceptor(acceptor)) => acceptor.promised,
        _ => before.durable.promised,
    };
    now.durable.promised >= before.durable.promised && knows >= knew
}

fn proposers<P: AnyPaxos>(
    state: &ModelState<P>,
) -> impl Iterator<Item = (ProcessId, &quorate::paxos::Proposer<Value>)> {
    state.live().filter_map(|(id, knows)| match knows {
        State::Proposer(proposer) => Some((id, proposer)),
        State::Acceptor(_) | State::Learner(_) => None,
    })
}

fn waiting<P: AnyPaxos>(process: &Process<P>) -> Option<(Option<Ballot>, Option<Ballot>)> {
    match process.state()? {
        State::Proposer(proposer) => match proposer.progress {
            Progress::Waiting { heard } => Some((Some(heard), proposer.ballot())),
            _ => None,
        },
        State::Acceptor(_) | State::Learner(_) => None,
    }
}

fn is_rejected<P: AnyPaxos>(process: &Process<P>) -> bool {
    waiting(process).is_some_and(|(heard, own)| heard > own)
}

fn adopts_anothers<P: AnyPaxos>(model: &Model<P>, state: &ModelState<P>) -> bool {
    proposers(state).any(|(id, proposer)| match &proposer.progress {
        Progress::Accepting { value } => *value != model.application().value(id),
        _ => false,
    })
}

fn two_values<P: AnyPaxos>(_: &Model<P>, _: &View, sent: &Sent) -> bool {
    let first = proposals(sent).next();
    first.is_some_and(|(_, value)| proposals(sent).any(|(_, other)| other != value))
}

fn is_in_mid_ballot<P: AnyPaxos>(process: &Process<P>) -> bool {
    waiting(process).is_some_and(|(heard, own)| heard == own)
}

impl<R: quorate::paxos::Rules + 'static> AnyPaxos for quorate::paxos::Paxos<Value, R> {
    fn quorums(&self) -> &Quorums {
        self.quorums()
    }
}

impl<P: AnyPaxos> AnyPaxos for quorate_system::mutant::Mutated<P> {
    fn quorums(&self) -> &Quorums {
        self.protocol.quorums()
    }
}
