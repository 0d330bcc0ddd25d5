//! The operator's requests in a walk. They never end, so each server issues its own.

use std::time::Duration;

use quorate::protocol::ProcessId;
use stateright::actor::{Actor, Id, Out};

use super::super::logs::Log;
use super::super::machine::{Machine, Request};
use super::super::operator;
use super::super::scenario::Scenario;
use super::super::state::{Message, Timer};
use super::super::view::View;

/// Walks prefer short timers, so this makes a chore rarer than an election timeout.
pub const INTERVAL: Duration = Duration::from_millis(1400);

/// Starts the timers of a new leader.
pub fn begin(scenario: &Scenario, out: &mut Out<impl Actor<Timer = Timer>>) {
    out.set_timer(Timer::Transfer, INTERVAL..INTERVAL);
    if scenario.changes_members() {
        out.set_timer(Timer::Reconfigure, INTERVAL..INTERVAL);
    }
}

/// The request for which one of those timers stands, unless it is obsolete.
pub fn request<M: Machine>(
    scenario: &Scenario,
    server: &View<'_, M>,
    timer: Timer,
) -> Option<Request<M>> {
    server.leader?;
    if timer == Timer::Reconfigure {
        let is_first = server.membership_at(server.last).is_none();
        return is_first.then(|| operator::propose(scenario.first_change()));
    }
    // The target rotates. In its own turn, the leader lets the protocol choose.
    let target = ProcessId(((server.term + server.last) % scenario.all_servers() as u64) as u16);
    Some(Request::Transfer((target != server.id).then_some(target)))
}

/// Takes a snapshot after `every` entries, and then compacts. Both requests pass through the
/// network, so other steps come between them. The next commit repeats a lost request.
pub fn compact<L: Log>(
    every: u64,
    before: &View<'_, L::Machine>,
    after: &View<'_, L::Machine>,
    out: &mut Out<impl Actor<Msg = Message<L>>>,
) {
    if after.commit == before.commit && after.taken == before.taken {
        return;
    }
    let own = Id::from(after.id.index());
    if after.taken.is_some() {
        out.send(own, Message::Request(Request::Compact));
    } else if after.commit >= after.compacted() + every {
        out.send(own, Message::Request(Request::TakeSnapshot));
    }
}
