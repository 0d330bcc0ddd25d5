//! Liveness goals of a replicated log once faults end. Any minority may stay down forever.

use quorate::protocol::ProcessId;
use quorate::replicated_log::{ClientId, Origin, Output, Proposal, Register, Request, Ticket};
use quorate_checker::{Condition, Property};
use quorate_system::scoped::{running_eventually_always, without_network};
use quorate_system::{Application, NewWork, Process, Settling, System, SystemState};

use super::{AnyLog, LogState, Replica, replica};
use crate::presentation::properties;

properties! {
    pub(crate) SETTLES = "one leader stays, and all running servers commit its log",
        title "One leader stays, and all running servers commit its log";
    pub(crate) SERVES = "a settled cluster responds to a new command and a new read";
}

/// To test liveness, an extra client starts after faults end. These constants are its id, the tag
/// on its requests, and the value that it writes. No other client uses these values.
const CLIENT: ClientId = ClientId([0x80; 16]);
const TICKET: Ticket = 1000;
const COMMAND: u8 = 200;

type OfView<V> = Box<dyn Fn(&V) -> bool + Send + Sync>;

/// The liveness properties to check. Each `Option` field enables one property, and gives the name
/// to show in reports.
pub(crate) struct Goals<V> {
    /// `(count, first)`: the cluster has `count` servers. Only the servers with ids in
    /// `first..count` may stay down forever.
    pub servers: (u16, u16),
    pub transfers_end: Option<&'static str>,
    pub reads_end: Option<&'static str>,
    /// The goal that every retrying client gets a response, as a property name and a predicate.
    /// `None` if clients do not retry.
    pub retries_end: Option<(&'static str, OfView<V>)>,
}

impl<V: 'static> Goals<V> {
    pub fn build<P: AnyLog, A: Application<P, View = V> + 'static>(
        self,
    ) -> (Vec<Property<System<P, A>>>, Settling<P>) {
        let of_each = |name, holds: fn(&Replica<'_, Register>) -> bool| {
            let all = move |running: &[&Process<P>]| {
                (running.iter().filter_map(|it| replica(it))).all(|it| holds(&it))
            };
            Property::holds(name, running_eventually_always(all))
        };
        let settles = |running: &[&Process<P>]| settled_leader(running).is_some();
        let mut goals = vec![Property::holds(SETTLES, running_eventually_always(settles))];
        goals.extend((self.transfers_end).map(|name| of_each(name, |it| !it.is_transferring())));
        goals.extend((self.reads_end).map(|name| of_each(name, |it| it.pending_reads() == 0)));
        let (servers, first_spare) = self.servers;
        let spare = (first_spare..servers).map(ProcessId);
        let mut settling = (Settling::default().merging())
            .tolerating(usize::from(servers - 1) / 2, spare)
            .serving(new_work());
        if let Some((name, are_answered)) = self.retries_end {
            let goal = move |_: &System<P, A>, state: &SystemState<P, A>| are_answered(&state.view);
            let goal = Property::holds(name, Condition::eventually_always(goal));
            goals.push(without_network(goal));
            settling = settling.retrying(|request| matches!(request, Request::Propose(_)));
        }
        (goals, settling)
    }
}

/// The leader, if all running servers follow it and have committed its whole log.
fn settled_leader<'a, P: AnyLog>(
    running: &[&'a Process<P>],
) -> Option<(ProcessId, Replica<'a, Register>)> {
    let all = || running.iter().filter_map(|it| Some((it.id, it.state()?)));
    let mut leaders = all().map(|(id, state)| (id, state.replica()));
    leaders.find(|(id, leader)| {
        leader.leading.is_some()
            && all().all(|(own, state)| {
                let server = state.replica();
                (server.term, state.known_leader(own), server.commit)
                    == (leader.term, Some(*id), leader.last)
            })
    })
}

/// Scripts a client that starts after faults end. It opens a session, writes, and then reads.
///
/// The client retries only when a new leader is elected. So if a stable leader rejects a request or
/// never responds, the client waits forever, and the check reports a liveness violation.
///
/// The client adds two log entries. That is enough to fill a flow-control window of size two, and
/// so to detect a leader that fails to free space in the window.
fn new_work<P: AnyLog>() -> NewWork<P> {
    fn common<P: AnyLog>(output: &P::Output) -> Output<Register> {
        output.clone().into()
    }
    let is_new_leader = |_, it: &_| matches!(common::<P>(it), Output::Leads { .. });
    NewWork::new(SERVES, is_new_leader)
        .then(
            |running| at_leader(running, open_session),
            |_, it| matches!(common::<P>(it), Output::Opened { ticket: TICKET, .. }),
        )
        .then(
            |running| at_leader(running, write),
            |_, it| matches!(common::<P>(it), Output::Replied { reply: COMMAND, .. }),
        )
        .then(
            |running| at_leader(running, |_| Some(Request::Read(vec![(TICKET, ())]))),
            |_, it| matches!(common::<P>(it), Output::Answered { ticket: TICKET, .. }),
        )
}

/// Builds a request for the leader that all running servers follow. Builds none if there is no such
/// leader, or if it is transferring leadership.
fn at_leader<P: AnyLog>(
    running: &[&Process<P>],
    request: fn(&Replica<'_, Register>) -> Option<Request<Register>>,
) -> Vec<(ProcessId, Request<Register>)> {
    let leader = settled_leader(running).filter(|(_, it)| !it.is_transferring());
    Vec::from_iter(leader.and_then(|(id, leader)| Some((id, request(&leader)?))))
}

fn open_session(_: &Replica<'_, Register>) -> Option<Request<Register>> {
    let (client, ticket) = (CLIENT, TICKET);
    Some(Request::Propose(vec![Proposal::OpenSession {
        client,
        ticket,
    }]))
}

fn write(leader: &Replica<'_, Register>) -> Option<Request<Register>> {
    let mut sessions = leader.applied.sessions.iter();
    let (session, _) = sessions.find(|(_, it)| it.client == CLIENT)?;
    let origin = Some(Origin {
        client: CLIENT,
        session,
        sequence: 1,
    });
    let command = COMMAND;
    Some(Request::Propose(vec![Proposal::Command {
        origin,
        command,
    }]))
}
