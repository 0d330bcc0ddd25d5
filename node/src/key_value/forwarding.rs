//! Forwards requests to the leader. Some clients know only the addresses in their cluster file, so
//! they cannot be redirected to a leader that has any other address.

use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::StateMachine;
use quorate::roster::Disks;
use quorate::timing::transmission;
use tokio::sync::Semaphore;

use super::extension::{Call, Request};
use super::{Answer, Map, Operation, PROTOCOL, Refusal};
use crate::environment::{Milestone, Tunable, deadline_in, reach, spawn};
use crate::tls::Tls;
use crate::transport::{Address, Caller, Calls};
use crate::window::count_shed;

/// The maximum number of forwarded requests that may await the leader's response.
const PENDING_MAX: Tunable = Tunable::new("forwarded requests", 1, 1 << 10);
/// How long to wait for the leader's response to a forwarded request, apart from transmission.
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Forwarder {
    calls: Arc<Calls<Result<Answer, Refusal>>>,
    slots: Arc<Semaphore>,
}

impl Forwarder {
    pub(super) fn new(cluster: &str, disks: Disks, tls: Option<Tls>) -> Self {
        let calls = Calls::new(cluster, PROTOCOL, Vec::<Address>::new()).with_tls(tls);
        calls.expect_disks(disks);
        Self {
            calls: Arc::new(calls),
            slots: Arc::new(Semaphore::new(PENDING_MAX.get())),
        }
    }

    /// The number of forwarded requests that the leader has not answered yet.
    pub(super) fn pending(&self) -> usize {
        PENDING_MAX.get().abs_diff(self.slots.available_permits())
    }

    /// Forwards an operation to the leader, and relays the response to the caller. `listed` holds
    /// the nodes whose addresses the caller knows. Any others are removed from the response.
    pub(super) fn forward(
        &self,
        (leader, address): (ProcessId, &Address),
        operation: Operation,
        caller: Caller,
        listed: ProcessSet,
    ) {
        let Ok(slot) = Arc::clone(&self.slots).try_acquire_owned() else {
            count_shed();
            return caller.answer(Err::<Answer, _>(Refusal::Full));
        };
        reach(Milestone::Forwarded);
        let calls = Arc::clone(&self.calls);
        calls.set_address(leader, address.clone());
        // A command crosses two links: to the leader, and from there to its followers.
        let timeout = match &operation {
            Operation::Execute { command, .. } => TIMEOUT + 2 * transmission(Map::size(command)),
            _ => TIMEOUT,
        };
        // Send a versioned request, so that the receiver does not forward it again. Use the maximum
        // version, so that the receiver does not reject it as outdated.
        let request = Request::Versioned(u64::MAX, Call::Operation(operation));
        spawn(async move {
            let response = calls.ask(leader, request, deadline_in(timeout)).await;
            let response = response.unwrap_or_else(|why| match why.is_unknown() {
                true => Err(Refusal::Deposed { leader: None }),
                false => Err(Refusal::NotLeader { leader: None }),
            });
            caller.answer(naming_only(listed, response));
            drop(slot);
        });
    }
}

/// Removes from a response the nodes whose addresses the client does not know.
pub(super) fn naming_only(
    known: ProcessSet,
    mut response: Result<Answer, Refusal>,
) -> Result<Answer, Refusal> {
    match &mut response {
        Err(Refusal::NotLeader { leader } | Refusal::Deposed { leader }) => {
            leader.take_if(|leader| !known.contains(*leader));
        }
        Ok(Answer::Status(status)) => {
            status.leader.take_if(|leader| !known.contains(*leader));
            status.matched.retain(|(node, _)| known.contains(*node));
            status.forgetful.retain(|node| known.contains(*node));
        }
        Ok(_) | Err(_) => {}
    }
    response
}
