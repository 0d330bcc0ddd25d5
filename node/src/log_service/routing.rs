//! A client's connections to the members of a cluster. They are updated as the membership changes.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard};

use quorate::protocol::ProcessId;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::extension::{Call, CallOf, Response, ResponseOf};
use super::versioned::Outgoing;
use super::{Operation, Values};
use crate::backoff::Wait;
use crate::locks::lock;
use crate::transport::{Address, Calls, Error, NoAnswer, Roster, Sent, Speaker};

#[derive(Debug)]
pub(super) struct Router<V: Values> {
    pub(super) calls: Calls<ResponseOf<V>>,
    known: Mutex<Known>,
    /// Allows only one call of `learn_from_occupant` at a time to fetch a roster.
    inquiry: Semaphore,
}

#[derive(Debug)]
struct Known {
    /// The latest roster, or `None` if the client has not seen a membership change yet.
    roster: Option<Roster>,
    /// The ids of the current members. This set is never empty.
    members: BTreeSet<ProcessId>,
}

impl Known {
    fn version(&self) -> u64 {
        self.roster.as_ref().map_or(0, |roster| roster.version)
    }
}

/// A call that has been sent to a node.
pub(super) struct Attempt<V: Values> {
    node: ProcessId,
    /// The roster version that the attempt has stated.
    version: Option<u64>,
    sent: Sent<ResponseOf<V>>,
}

/// Whether a node would do the work again for a retry. It recognises the retry of a command, but
/// would run a slow query twice, or open a second session.
fn is_repeated_by_retries<C, Q>(call: &Call<C, Q>) -> bool {
    matches!(
        call,
        Call::Operation(Operation::Read(_) | Operation::BeginRange { .. } | Operation::Open { .. })
    )
}

impl<V: Values> Router<V> {
    pub(super) fn new(calls: Calls<ResponseOf<V>>) -> Self {
        assert!(calls.count() > 0, "a cluster has nodes");
        let known = Known {
            roster: None,
            members: calls.nodes().map(|(node, _)| node).collect(),
        };
        let known = Mutex::new(known);
        Self {
            calls,
            known,
            inquiry: Semaphore::new(1),
        }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        lock(&self.known)
    }

    /// Adopts `roster` if it is newer than the client's. Returns whether the client's roster is now
    /// at least as new as `roster`.
    pub(super) fn learn(&self, roster: &Roster) -> bool {
        let mut known = self.known();
        if roster.version > known.version() && roster.current().next().is_some() {
            for (node, member) in roster.current() {
                self.calls.set_address(node, member.address.clone());
            }
            self.calls.expect_disks(roster.first_disks());
            known.roster = Some(roster.clone());
            known.members = roster.current().map(|(node, _)| node).collect();
        }
        known.version() >= roster.version
    }

    pub(super) fn roster(&self) -> Option<Roster> {
        self.known().roster.clone()
    }

    pub(super) fn members(&self) -> Vec<(ProcessId, Address)> {
        let member = |node: &ProcessId| Some((*node, self.calls.address(*node)?));
        self.known().members.iter().filter_map(member).collect()
    }

    pub(super) fn count(&self) -> usize {
        self.known().members.len()
    }

    pub(super) fn is_member(&self, node: ProcessId) -> bool {
        self.known().members.contains(&node)
    }

    /// The member that follows `node` in id order, wrapping around after the last member.
    pub(super) fn after(&self, node: ProcessId) -> ProcessId {
        let members = &self.known().members;
        let next = members.iter().find(|member| **member > node);
        *next.or(members.first()).expect("a cluster has nodes")
    }

    /// Sends a call to a node. If the node responds with a newer roster, the client adopts the
    /// roster and repeats the call.
    ///
    /// `overdue` collects the call's attempts that have timed out. If one of them went to this node,
    /// the client goes on waiting for it instead of sending the call again.
    pub(super) async fn ask(
        &self,
        speaker: Speaker,
        node: ProcessId,
        call: &CallOf<V>,
        mut wait: Wait,
        overdue: &mut Vec<Attempt<V>>,
    ) -> Result<ResponseOf<V>, NoAnswer> {
        overdue.retain(|attempt| attempt.sent.is_worth_awaiting());
        let earlier = overdue
            .extract_if(.., |attempt| attempt.node == node)
            .next();
        let mut attempt = match earlier {
            Some(attempt) => attempt,
            None => self.send(speaker, node, call, &mut wait).await?,
        };
        loop {
            match attempt.sent.response(wait).await {
                Ok(Response::Outdated(roster))
                    if Some(roster.version) > attempt.version && self.learn(&roster) =>
                {
                    // The roster may give the node a new address, so keep the connection.
                    attempt.version = Some(self.known().version());
                    let version = attempt.version;
                    attempt.sent = attempt.sent.connection().send(Outgoing { call, version })?;
                }
                Err(NoAnswer::Silent) if is_repeated_by_retries(call) => {
                    overdue.push(attempt);
                    return Err(NoAnswer::Silent);
                }
                result => return result,
            }
        }
    }

    async fn send(
        &self,
        speaker: Speaker,
        node: ProcessId,
        call: &CallOf<V>,
        wait: &mut Wait,
    ) -> Result<Attempt<V>, NoAnswer> {
        let connection = self.calls.connection(speaker, node, wait).await;
        if let Err(NoAnswer::NotConnected(error)) = &connection
            && let Error::OtherNode {
                found: Some(found), ..
            } = **error
        {
            self.learn_from_occupant(node, found, wait.until).await;
        }
        let connection = connection?;
        if !connection.has_rosters && !matches!(call, Call::Operation(_)) {
            let error = Error::FixedMembers { node };
            return Err(NoAnswer::NotConnected(error.into()));
        }
        let version = connection.has_rosters.then(|| self.known().version());
        let sent = connection.send(Outgoing { call, version })?;
        Ok(Attempt {
            node,
            version,
            sent,
        })
    }

    /// Sends a call if a connection to the node is open, and discards the response.
    pub(super) fn notify(&self, node: ProcessId, call: &CallOf<V>) {
        if let Some(connection) = self.calls.known(node) {
            // No roster is newer than this version, so the node does not ignore the call.
            let version = connection.has_rosters.then_some(u64::MAX);
            let _ = connection.send(Outgoing { call, version });
        }
    }

    /// Fetches the roster after an unexpected node, `found`, has responded at the address of
    /// `node`. This happens when a member has been replaced, or when addresses have changed.
    async fn learn_from_occupant(&self, node: ProcessId, found: ProcessId, deadline: Instant) {
        let (Ok(_permit), Some(address)) = (self.inquiry.try_acquire(), self.calls.address(node))
        else {
            return;
        };
        let call = &CallOf::<V>::Operation(Operation::Status);
        let version = Some(self.known().version());
        let status = Outgoing { call, version };
        if let Ok(connection) = self.calls.connection_at(found, address, deadline).await
            && connection.has_rosters
            && let Ok(Response::Outdated(roster)) = connection.ask(status, deadline.into()).await
        {
            self.learn(&roster);
        }
    }
}
