//! Liveness of Raft once faults end: one server eventually leads permanently, and all running
//! servers eventually have every committed entry.
//!
//! While faults can occur, `--terms` bounds the terms. Afterwards, servers may use `--terms-left`
//! more terms to elect a leader. If a run needs even more, the result is *inconclusive*, so running
//! out of terms cannot cause a wrong verdict.

use quorate::protocol::ProcessId;
use quorate::raft::{Index, Request, Role};
use quorate_checker::{Condition, Fairness, Property, Strength};
use quorate_system::scoped::without_network;
use quorate_system::{Action, Disk, System};

use super::Model;
use super::parameters::Parameters;
use super::predicates::leading;
use super::properties::{AnyRaft, ModelState};
use crate::presentation::properties;
use crate::property;

properties! {
    /// One server eventually leads permanently.
    pub LEADS_FOR_GOOD = "once faults end, all that are up come to follow one leader",
        title "Once faults end, all running servers follow one leader";
    /// Lagging followers catch up from the log or from a snapshot.
    pub CATCHES_UP = "once faults end, whoever is up comes to have what is committed",
        title "Once faults end, every running server catches up";
    /// A leader's log is eventually committed on all running servers.
    pub COMMITS = "once faults end, all commit what a leader takes, or it leads no more",
        title "Once faults end, a leader commits its entries or steps down";
    /// A retried command is eventually applied.
    pub APPLIES = "once faults end, what is asked again is applied by all that are up",
        title "Once faults end, running servers apply every retried command";
    pub(super) ANSWERS_READS = "once faults end, a leader answers or rejects each read",
        title "Once faults end, a leader eventually answers or rejects every read";
    RETRIES = "each client asks each leader until it is answered",
        title "client retries at each leader";
}

/// The liveness properties to check. There are none unless faults eventually end and a quorum of
/// servers stays up.
pub fn properties<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    if !environment.stabilises || !parameters.has_quorum() {
        return Vec::new();
    }
    let servers = usize::from(parameters.servers);
    let claim = |name, condition| {
        without_network(Property::holds(name, condition).bounded(is_out_of_terms))
    };
    let mut properties = vec![
        claim(
            LEADS_FOR_GOOD,
            Condition::eventually_always(|_: &Model<P>, state: &ModelState<P>| {
                !state.stable || all_follow_one(state)
            }),
        ),
        claim(
            CATCHES_UP,
            Condition::leads_to(
                servers,
                |_: &Model<P>, state: &ModelState<P>, case| {
                    state.stable && lags(state, server(case))
                },
                |_: &Model<P>, state: &ModelState<P>, case| !lags(state, server(case)),
            ),
        ),
        claim(
            COMMITS,
            Condition::leads_to(
                servers,
                |_: &Model<P>, state: &ModelState<P>, case| {
                    state.stable && has_uncommitted(state, server(case))
                },
                |_: &Model<P>, state: &ModelState<P>, case| !has_uncommitted(state, server(case)),
            ),
        ),
    ];
    if parameters.reads > 0 {
        // Clients make finitely many reads, so it suffices to check that eventually none is
        // pending.
        properties.push(claim(
            ANSWERS_READS,
            Condition::eventually_always(|_: &Model<P>, state: &ModelState<P>| {
                let mut leaders = state
                    .processes()
                    .filter_map(|(_, process)| leading(process));
                !state.stable || leaders.all(|(_, leader)| leader.reads.is_empty())
            }),
        ));
    }
    if parameters.persistent {
        properties.push(claim(
            APPLIES,
            Condition::leads_to(
                servers * usize::from(parameters.commands),
                |_: &Model<P>, state: &ModelState<P>, case| {
                    let (server, _) = server_and_command(state, case);
                    state.stable && state.processes[server.index()].is_up()
                },
                |_: &Model<P>, state: &ModelState<P>, case| {
                    let (server, command) = server_and_command(state, case);
                    let knows = state.processes[server.index()].state();
                    knows.is_none_or(|knows| knows.applied.machine.0.contains(&command))
                },
            ),
        ));
    }
    properties
}

/// The fairness assumptions. Once faults end, timers fire only when the system is idle. With
/// `--persistent`, clients resend a command to each leader until they receive a response.
pub(crate) fn fairness<P: AnyRaft>(parameters: &Parameters) -> Vec<Fairness<Model<P>>> {
    let environment = &parameters.environment;
    let mut fairness = vec![System::deliveries(), property::timers(Strength::Strong)];
    if environment.disk == Disk::Buffered {
        fairness.push(System::flushes());
    }
    if parameters.needs_recovery() {
        fairness.push(System::recoveries());
    }
    if parameters.persistent {
        fairness.push(Fairness::weak(
            RETRIES,
            |_, action: &Action<P>| match action {
                Action::Submit(server, request) => match &**request {
                    Request::Propose(_) => Some(u64::from(server.0)),
                    _ => None,
                },
                _ => None,
            },
        ));
    }
    fairness
}

fn server(case: usize) -> ProcessId {
    ProcessId(u16::try_from(case).expect("few servers"))
}

fn server_and_command<P: AnyRaft>(state: &ModelState<P>, case: usize) -> (ProcessId, u8) {
    let servers = state.processes.len();
    let command = u8::try_from(case / servers).expect("few commands") + 1;
    (server(case % servers), command)
}

/// Whether there is a leader that all other running servers follow.
fn all_follow_one<P: AnyRaft>(state: &ModelState<P>) -> bool {
    let mut leaders = state
        .live()
        .filter(|(_, knows)| matches!(knows.role, Role::Leader(_)));
    let Some((leader, leads)) = leaders.next() else {
        return false;
    };
    let mut others = state.live().filter(|(server, _)| *server != leader);
    others.all(|(_, knows)| match &knows.role {
        Role::Follower(follower) => knows.term == leads.term && follower.leader == Some(leader),
        Role::PreCandidate { .. } | Role::Candidate { .. } | Role::Leader(_) => false,
    })
}

/// Whether `server` is up and its commit index is below the highest committed index.
fn lags<P: AnyRaft>(state: &ModelState<P>, server: ProcessId) -> bool {
    let committed: Index = state.view.committed.keys().max().copied().unwrap_or(0);
    let knows = state.processes[server.index()].state();
    knows.is_some_and(|knows| knows.commit < committed)
}

/// Whether `server` is a leader with entries that some running server has not committed.
pub(super) fn has_uncommitted<P: AnyRaft>(state: &ModelState<P>, server: ProcessId) -> bool {
    let knows = state.processes[server.index()].state();
    let leads = knows.filter(|knows| matches!(knows.role, Role::Leader(_)));
    let last = leads.map(|leader| leader.log.last().index);
    last.is_some_and(|last| state.live().any(|(_, knows)| knows.commit < last))
}

/// True if some running non-leader cannot campaign because it has reached the maximum term.
pub(super) fn is_out_of_terms<P: AnyRaft>(model: &Model<P>, state: &ModelState<P>) -> bool {
    let clients = model.application();
    let terms = clients.terms + clients.terms_left;
    let mut live = state.live();
    live.any(|(_, knows)| knows.term >= terms && !matches!(knows.role, Role::Leader(_)))
}
