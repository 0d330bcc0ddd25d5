//! Checks that a leader's in-flight messages and pending reads stay within its [`Limits`]. If these
//! queues grew without bound, a search would never end.

use quorate::replicated_log::{Limits, Register};
use quorate_actors::assertions::leaders::is_within_limits;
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
    let leading = server.leading.as_ref();
    leading.is_none_or(|it| is_within_limits(it.progress, it.reads, limits))
}
