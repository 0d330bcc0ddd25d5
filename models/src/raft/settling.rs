//! The goals of Raft after any faults on an unreliable network, with any minority down forever.

use quorate::protocol::ProcessId;
use quorate::raft::Request;
use quorate_checker::{Condition, Property};

use super::Model;
use super::bounded_liveness::ANSWERS_READS;
use super::parameters::Parameters;
use super::predicates::leading;
use super::properties::{AnyRaft, ModelState};
use super::transfers::ENDS;
use crate::presentation::properties;
use crate::system::scoped::{running_eventually_always, without_network};
use crate::system::{Process, Settling};

properties! {
    pub(super) SETTLES = "one leader stays, and all running servers commit its log",
        title "One leader stays, and all running servers commit its log";
    pub(super) RESPONDS = "a client that retries gets its response",
        title "A client that retries eventually gets its response";
}

pub(super) fn goals<P: AnyRaft>(parameters: &Parameters) -> (Vec<Property<Model<P>>>, Settling<P>) {
    let goal = |name, holds: fn(&[&Process<P>]) -> bool| {
        Property::holds(name, running_eventually_always(holds))
    };
    let mut goals = vec![goal(SETTLES, all_commit_one_log)];
    if parameters.transfers > 0 {
        goals.push(goal(ENDS, |running| {
            (running.iter().filter_map(|it| leading(it))).all(|(_, it)| it.transfer.is_none())
        }));
    }
    if parameters.reads > 0 {
        goals.push(goal(ANSWERS_READS, |running| {
            (running.iter().filter_map(|it| leading(it))).all(|(_, it)| it.reads.is_empty())
        }));
    }
    let minority = usize::from(parameters.servers - 1) / 2;
    let mut settling = (Settling::default().merging())
        .tolerating(minority, (0..parameters.servers).map(ProcessId));
    if parameters.persistent {
        let is_answered =
            Condition::eventually_always(|model: &Model<P>, state: &ModelState<P>| {
                (0..model.application().commands).all(|client| state.view.has_answer(client))
            });
        goals.push(without_network(Property::holds(RESPONDS, is_answered)));
        settling = settling.retrying(|request| matches!(request, Request::Propose(_)));
    }
    (goals, settling)
}

/// Whether all follow one leader, and have committed its whole log.
fn all_commit_one_log<P: AnyRaft>(running: &[&Process<P>]) -> bool {
    let mut leaders = running
        .iter()
        .filter_map(|it| Some((it.id, leading(it)?.0)));
    leaders.any(|(id, leader)| {
        let last = leader.log.last().index;
        running.iter().all(|process| {
            process.state().is_some_and(|server| {
                (server.term, server.leader(process.id)) == (leader.term, Some(id))
                    && server.commit == last
            })
        })
    })
}
