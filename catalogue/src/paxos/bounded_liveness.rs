//! Liveness properties of Paxos with a bounded number of ballots.
//!
//! A single proposer needs one ballot, plus another after each crash. Two proposers can pre-empt
//! each other until they reach any bound on ballots. `BALLOT_DECIDES` therefore requires only that
//! each ballot leads to a decision or to a higher ballot.

use quorate::paxos::State;
use quorate_checker::{Claimed, Fairness, Property, Strength};
use quorate_system::scoped::without_network;
use quorate_system::{Disk, NetworkKind, System, SystemState, Timers};

use super::Model;
use super::application::Clients;
use super::liveness::{progress, waiting_process, waits};
use super::parameters::Parameters;
use super::properties::AnyPaxos;
use crate::presentation::properties;
use crate::property;

properties! {
    /// With a single proposer, a value is eventually chosen and learned, even under asynchrony.
    pub ALL_LEARN = "a proposal leads to a decision, and whoever is up learns it",
        title "A value is eventually learned (single proposer)",
        reason "The faults of this instance can use up the ballots, remove a quorum, or lose a \
                vote that the learner never asks for.";
    /// Only a higher ballot can prevent a ballot from reaching a decision.
    pub BALLOT_DECIDES = "a ballot leads to a decision, or to a higher ballot",
        title "Every ballot leads to a decision or a higher ballot";
}

/// All liveness properties, each marked as expected to hold.
pub fn claims<P: AnyPaxos>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let properties = [
        property::leads_to(
            ALL_LEARN,
            usize::from(parameters.proposers + parameters.learners),
            |model: &Model<P>, state, case| {
                may_decide(model, state) && waits(state, waiting_process(model, case))
            },
            |model: &Model<P>, state, case| {
                !may_decide(model, state) || !waits(state, waiting_process(model, case))
            },
        ),
        property::leads_to(
            BALLOT_DECIDES,
            usize::try_from(parameters.ballots).expect("few ballots"),
            |model: &Model<P>, state, case| ballots(model, state).any(|ballot| ballot == case),
            |model: &Model<P>, state, case| {
                !state.view.chosen.is_empty() || ballots(model, state).any(|ballot| ballot > case)
            },
        ),
    ];
    properties.map(without_network).into()
}

/// The properties that apply under these parameters, with their expected verdicts.
pub(crate) fn properties<P: AnyPaxos>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    let is_asynchronous = environment.timers == Timers::Asynchronous
        && !environment.stabilises
        && environment.partitions == 0
        && environment.link_max == 0;
    let applies = parameters.proposers == 1 && parameters.learners > 0 && is_asynchronous;
    let expected = |name: &str| {
        (applies && name == ALL_LEARN)
            .then(|| has_ballots(parameters) && has_quorum(parameters) && is_heard(parameters))
    };
    let claims = claims(parameters).into_iter();
    claims
        .filter_map(|claim| {
            let expected = expected(claim.name)?;
            Some(Property { expected, ..claim })
        })
        .collect()
}

/// The fairness assumptions that the properties may need under these parameters.
pub fn fairness<P: AnyPaxos>(parameters: &Parameters) -> Vec<Fairness<Model<P>>> {
    let environment = &parameters.environment;
    let mut fairness = vec![System::deliveries(), System::timers()];
    if environment.disk == Disk::Buffered {
        fairness.push(System::flushes());
    }
    if environment.crashes > 0 && environment.recovery {
        fairness.push(System::recoveries());
    }
    fairness
}

/// Adds the liveness property for partial synchrony, and keeps the proposers from using up all
/// their ballots before the network stabilises.
///
/// Before stabilisation, the proposers may use only `unstable.ballots` ballots. The caller must
/// build the model in `checked` with more ballots than that.
pub(super) fn reserve_ballots<P: AnyPaxos>(checked: &mut Claimed<Model<P>>, unstable: &Parameters) {
    let clients = Clients(unstable.clone());
    (checked.model).bound_unstable_campaigns(move |id, it| !clients.is_out_of_ballots(id, it));
    checked.model.liveness_begins_at_stabilisation();
    let is_at_bound = |model: &Model<P>, state: &SystemState<P, Clients>| {
        let mut live = state.live();
        live.any(|(id, it)| model.application().is_out_of_ballots(id, it))
            || model.is_held_up(state)
    };
    (checked.properties).push(progress(unstable).bounded(is_at_bound));
    checked.fairness = fairness(unstable);
    for assumption in &mut checked.fairness {
        // After stabilisation, timers are enabled only while the system is idle. A timer that fires
        // can make the system busy, which disables the other timers. Weak fairness would let this
        // starve a timer forever, so timers need strong fairness.
        if assumption.name == Model::<P>::timers().name {
            assumption.strength = Strength::Strong;
        }
    }
}

/// Whether the bound on ballots is high enough for a single proposer. The proposer needs one ballot
/// at first, and another each time it restarts after a crash.
fn has_ballots(parameters: &Parameters) -> bool {
    let environment = &parameters.environment;
    !environment.recovery || parameters.ballots > u64::from(environment.crashes)
}

fn has_quorum(parameters: &Parameters) -> bool {
    let environment = &parameters.environment;
    let majority = parameters.acceptors / 2 + 1;
    let needed = [parameters.phase_1, parameters.phase_2].map(|count| match count {
        0 => majority,
        count => count,
    });
    let left = (parameters.acceptors).saturating_sub(u16::from(environment.crashes));
    environment.recovery || needed.into_iter().all(|needed| left >= needed)
}

/// True if the loss of an acceptor's vote cannot block a learner forever. For example, with
/// `inquiries` the learner asks the acceptors again.
fn is_heard(parameters: &Parameters) -> bool {
    let environment = &parameters.environment;
    let crashes = environment.crashes > 0;
    let is_lossy = match environment.network {
        // A single drop cannot lose a vote permanently. The network can redeliver the `Accept`, and
        // the acceptor then repeats its vote.
        NetworkKind::Set => environment.drops > 1,
        // These networks never redeliver, so a single drop can lose a vote. So can a crash, which
        // may lose the messages in flight from the crashed process.
        NetworkKind::Bag | NetworkKind::Fifo => environment.drops > 0 || crashes,
    };
    let forgets = crashes && environment.recovery;
    parameters.inquiries || !is_lossy || !forgets && parameters.learners == 1
}

/// True if some proposer has started a ballot and is available, and some learner is available too.
/// A process is available if it is up or can recover.
fn may_decide<P: AnyPaxos>(model: &Model<P>, state: &SystemState<P, Clients>) -> bool {
    let recovers = model.environment().recovery;
    let proposes = state
        .processes()
        .any(|(_, process)| process.durable.campaign.is_some() && (recovers || process.is_up()));
    let mut live = state.live();
    proposes && (recovers || live.any(|(_, knows)| matches!(knows, State::Learner(_))))
}

/// Yields the rank of the ballot that each proposer last wrote to disk. The lowest possible ballot
/// has rank 0, the next lowest has rank 1, and so on, whichever proposer owns them.
fn ballots<'a, P: AnyPaxos>(
    model: &'a Model<P>,
    state: &'a SystemState<P, Clients>,
) -> impl Iterator<Item = usize> + 'a {
    let campaigns = state.processes().filter_map(|(_, p)| p.durable.campaign);
    campaigns.map(|(ballot, _)| {
        let rank = model.application().rank(ballot);
        usize::try_from(rank).expect("few ballots") - 1
    })
}
