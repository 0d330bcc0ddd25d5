//! What the messages of Multi-Paxos promise about the step that sends them.

use quorate::multi_paxos::{Message, Role};
use quorate::protocol::Input;
use quorate_checker::Claimed;

use super::parameters::Parameters;
use super::{Model, Paxos};
use crate::presentation::properties;
use crate::system::promises::{ProtocolStep, promise};

properties! {
    pub(super) ASKS = "a leader resends a chunk only after a response, and never at a timeout";
    pub(super) DEFERS = "a server that has a snapshot campaigns before it supports one that lacks it";
    pub(super) WHOLE_LOG = "the target of a transfer has the whole log";
    pub(super) NO_LATE_TRANSFER = "the transfer of an earlier ballot starts no campaign";
}

/// Adds the promises that apply under these parameters.
pub(super) fn add(checked: &mut Claimed<Model>, parameters: &Parameters) {
    if parameters.snapshots > 0 {
        promise(checked, ASKS, asks_before_it_resends);
    }
    if parameters.snapshots > 0 && parameters.pre_vote {
        promise(checked, DEFERS, campaigns_before_it_supports);
    }
    if parameters.transfers > 0 {
        promise(checked, WHOLE_LOG, hands_over_a_whole_log);
        promise(checked, NO_LATE_TRANSFER, ignores_late_transfers);
    }
}

fn asks_before_it_resends(step: &ProtocolStep<'_, Paxos>) -> bool {
    !matches!(step.input, Input::Timeout(_))
        || (step.sent()).all(|(_, it)| !matches!(it, Message::Install { .. }))
}

fn campaigns_before_it_supports(step: &ProtocolStep<'_, Paxos>) -> bool {
    let lacks_snapshot = matches!(
        step.received(),
        Some((_, Message::RequestPreVoteHolding { held, .. })) if held.after < step.before.log.before()
    );
    let supports = (step.sent()).any(|(_, it)| matches!(it, Message::PreVote { .. }));
    !(lacks_snapshot && supports) || step.before.has_failed
}

fn hands_over_a_whole_log(step: &ProtocolStep<'_, Paxos>) -> bool {
    let mut targets = (step.sent()).filter(|(_, it)| matches!(it, Message::TimeoutNow { .. }));
    targets.all(|(to, _)| {
        matches!(&step.after.role, Role::Leader(it) if it.progress[to].matched == step.after.log.last())
    })
}

fn ignores_late_transfers(step: &ProtocolStep<'_, Paxos>) -> bool {
    let promised = step.before.promised;
    !matches!(step.received(), Some((_, Message::TimeoutNow { ballot })) if *ballot < promised)
        || step.after == step.before
}
