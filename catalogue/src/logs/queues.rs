//! Checks that a leader's in-flight messages and pending reads stay within its [`Limits`]. If these
//! queues grew without bound, a search would never end.

use quorate::replicated_log::{Limits, Register, Sending};
use quorate_checker::{Growth, Property};
use quorate_system::scoped::{self, All};
use quorate_system::{Application, Process, System};

use super::{AnyLog, Replica, replica};

pub(crate) fn within<P: AnyLog, A: Application<P> + 'static>(
    limits: Limits,
) -> Property<System<P, A>> {
    let holds = move |server: &Process<P>| replica(server).is_none_or(|it| fits(&it, &limits));
    Property::holds(Growth::WITHIN_LIMITS, scoped::processes(All, holds))
}

fn fits(server: &Replica<'_, Register>, limits: &Limits) -> bool {
    let mut windows = server.progress().map(|it| match &it.sending {
        Sending::Probe => 0,
        Sending::Pipeline { in_flight } => in_flight.len(),
        Sending::Snapshot(sent) => sent.in_flight.len(),
    });
    windows.all(|used| used <= limits.in_flight_messages_max)
        && server.pending_reads() <= limits.reads_max
}
