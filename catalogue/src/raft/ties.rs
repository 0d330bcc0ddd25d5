//! Checks how Raft breaks a tie when two servers request pre-votes at the same time.
//!
//! If tie-breaking is on, the server with the less up-to-date log defers to its rival. If the logs
//! are equally up to date, the server with the higher id defers.

use std::cmp::Reverse;

use quorate::protocol::{Effect, Input, ProcessSet};
use quorate::raft::{Message, Register, Role, State, Timer};
use quorate_checker::Claimed;
use quorate_system::promises::{ProtocolStep, promise};

use super::Model;
use super::properties::AnyRaft;
use crate::presentation::properties;

properties! {
    pub(super) DEFERS = "a pre-candidate defers to a better rival once, if ties are broken";
    pub(super) RESUMES = "a pre-candidate that defers campaigns at its timeout, with a quorum";
}

pub(super) fn add<P: AnyRaft>(checked: &mut Claimed<Model<P>>, servers: u16, breaks_ties: bool) {
    promise(checked, DEFERS, move |step| defers_once(step, breaks_ties));
    if breaks_ties {
        promise(checked, RESUMES, move |step| resumes(step, servers));
    }
}

fn pre_votes(state: &State<Register>) -> Option<ProcessSet> {
    match state.role {
        Role::PreCandidate { votes } => Some(votes),
        _ => None,
    }
}

fn defers_once<P: AnyRaft>(step: &ProtocolStep<'_, P>, breaks_ties: bool) -> bool {
    let Some((rival, Message::RequestPreVote { term, last })) = step.received() else {
        return true;
    };
    let Some(votes) = pre_votes(step.before) else {
        return true;
    };
    let (me, own) = (step.process, step.before.log.last());
    let is_better = *term == step.before.term && (*last, Reverse(rival)) > (own, Reverse(me));
    let must_defer = breaks_ties && is_better && votes.contains(me);
    let withdraws = votes.contains(me) && pre_votes(step.after).is_some_and(|it| !it.contains(me));
    let restarts = (step.effects.iter()).any(|it| matches!(it, Effect::SetTimer(Timer::Election)));
    withdraws == must_defer && restarts == must_defer
}

fn resumes<P: AnyRaft>(step: &ProtocolStep<'_, P>, servers: u16) -> bool {
    let deferring = pre_votes(step.before).filter(|votes| !votes.contains(step.process));
    deferring.is_none_or(|votes| {
        let campaigns = step
            .sent()
            .any(|(_, it)| matches!(it, Message::RequestVote { .. }));
        let expires = matches!(step.input, Input::Timeout(Timer::Election));
        campaigns == (expires && 2 * (votes.len() + 1) > servers.into())
    })
}
