//! Forwards requests to the leader. Some clients know only the addresses in their cluster file, so
//! they cannot be redirected to a leader that has any other address.

use std::sync::Arc;
use std::time::Duration;

use quorate::codec;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::roster::Disks;
use quorate::timing::transmission;
use tokio::sync::Semaphore;

use super::extension::Call;
use super::versioned::Outgoing;
use super::waiting::{naming_only, refusal_if_unsent};
use super::{Operation, OperationOf, Refusal, Values};
use crate::environment::{Milestone, Tunable, deadline_in, reach, spawn};
use crate::tls::Tls;
use crate::transport::{Address, Caller, Calls};
use crate::window::count_shed;

/// The maximum number of forwarded requests that may await the leader's response.
const PENDING_MAX: Tunable = Tunable::new("forwarded requests", 1, 1 << 10);
/// How long to wait for the leader's response to a forwarded request, apart from transmission.
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Forwarder<V: Values> {
    calls: Arc<Calls<Result<V::Answer, Refusal>>>,
    slots: Arc<Semaphore>,
}

impl<V: Values> Forwarder<V> {
    pub(super) fn new(cluster: &str, protocol: &str, disks: Disks, tls: Option<Tls>) -> Self {
        let calls = Calls::new(cluster, protocol, Vec::<Address>::new()).with_tls(tls);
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
        operation: OperationOf<V>,
        caller: Caller,
        listed: ProcessSet,
    ) {
        let Ok(slot) = Arc::clone(&self.slots).try_acquire_owned() else {
            count_shed();
            return caller.answer(Err::<(), _>(Refusal::Full));
        };
        reach(Milestone::Forwarded);
        let calls = Arc::clone(&self.calls);
        calls.set_address(leader, address.clone());
        // A command crosses two links: to the leader, and from there to its followers.
        let timeout = match &operation {
            Operation::Execute { command, .. } => TIMEOUT + 2 * transmission(codec::size(command)),
            _ => TIMEOUT,
        };
        let if_unsent = refusal_if_unsent(&operation, leader);
        let call = Call::Operation(operation);
        spawn(async move {
            // Send a versioned request, so that the receiver does not forward it again. Use the
            // maximum version, so that the receiver does not reject it as outdated.
            let request = Outgoing {
                call: &call,
                version: Some(u64::MAX),
            };
            let response = calls.ask(leader, request, deadline_in(timeout)).await;
            let response = response.unwrap_or_else(|why| match why.is_unknown() {
                true => Err(Refusal::Deposed { leader: None }),
                false => Err(Refusal::NotLeader { leader: None }),
            });
            let response = response.map_err(|refusal| naming_only(listed, refusal));
            if caller.try_answer(response).is_err() {
                caller.answer(Err::<(), _>(naming_only(listed, if_unsent)));
            }
            drop(slot);
        });
    }
}
