//! The typed client of a user's state machine.

use std::marker::PhantomData;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use derive_where::derive_where;
use quorate::codec::VALUE_BYTES_MAX;
use quorate::protocol::{Data, ProcessId};
use quorate::replicated_log::StateMachine;
use quorate::roster::{Address, Change};
use tokio::sync::{Semaphore, SemaphorePermit};

use super::hosted::ON_RAFT;
use super::settings::Settings;
use crate::environment::timeout;
use crate::locks::lock;
use crate::log_service::{self, Encoded, Overview, Session, Status};
use crate::network_error::UNRELATED_STORES;
use crate::transport::CallError;
use crate::values;

/// The maximum number of sessions that one client opens. More would not raise its throughput.
const SESSIONS_MAX: usize = 1 << 10;

/// A client of a [`Cluster`](super::Cluster). It finds the leader, retries until its
/// [timeout](super::Cluster::timeout), and follows membership changes. Clones share their
/// connections and sessions. Its futures need a tokio runtime.
#[derive_where(Clone, Debug)]
pub struct Client<M> {
    shared: Arc<Shared>,
    machine: PhantomData<fn() -> M>,
}

#[derive(Debug)]
struct Shared {
    inner: log_service::Client<Encoded>,
    /// The sessions without a pending command. Concurrent commands need one each.
    idle: Mutex<Vec<Session>>,
    /// Has one permit for each session that the client may open.
    permits: Semaphore,
    /// How long a command waits for a permit. The rest of its timeout is for the command itself,
    /// whose outcome would otherwise often be unknown.
    wait_max: Duration,
    has_fixed_members: bool,
}

/// Returns a session to the idle ones, even if its command is cancelled. The session's next command
/// has a higher number, so the cancelled one cannot take effect after it.
struct Lease<'a> {
    session: Option<Session>,
    idle: &'a Mutex<Vec<Session>>,
    _permit: SemaphorePermit<'a>,
}

impl Drop for Lease<'_> {
    fn drop(&mut self) {
        if let Some(session) = self.session.take() {
            lock(self.idle).push(session);
        }
    }
}

impl Shared {
    async fn execute(&self, command: Bytes) -> Result<Result<Bytes, String>, CallError> {
        let deadline = self.inner.deadline();
        let permit = self.permit().await?;
        let mut lease = Lease {
            session: lock(&self.idle).pop(),
            idle: &self.idle,
            _permit: permit,
        };
        let session = match &mut lease.session {
            Some(session) => session,
            none => none.insert(self.inner.session(deadline).await?),
        };
        self.inner.execute(session, command, deadline).await
    }

    async fn permit(&self) -> Result<SemaphorePermit<'_>, CallError> {
        // Most commands need no timer.
        if let Ok(permit) = self.permits.try_acquire() {
            return Ok(permit);
        }
        match timeout(self.wait_max, self.permits.acquire()).await {
            Ok(permit) => Ok(permit.expect("the semaphore is never closed")),
            Err(_) => Err(CallError::not_done(
                "earlier commands of this client still occupy all of its sessions: check that a \
                 majority is up, send fewer commands at once, or raise `Cluster::timeout`",
            )),
        }
    }

    /// Extends the cause of a failure if the nodes cannot form a cluster.
    fn explain(&self, error: CallError) -> CallError {
        let Some([one, other]) = self.inner.nodes_with_unrelated_stores() else {
            return error;
        };
        let is_unknown = matches!(error, CallError::Unknown { .. });
        let mut why = error.into_cause();
        why.text += &format!(". Nodes {} and {} {UNRELATED_STORES}", one.0, other.0);
        CallError::new(is_unknown, why)
    }

    fn check_has_roster(&self) -> Result<(), CallError> {
        if self.has_fixed_members {
            return Err(CallError::not_done(
                "Multi-Paxos has fixed members: only Raft can change them",
            ));
        }
        Ok(())
    }
}

fn encode(value: &impl Data) -> Result<Bytes, CallError> {
    let bytes = values::encode_equal(value, VALUE_BYTES_MAX);
    let bytes = bytes.map_err(|error| CallError::not_done(error.to_string()))?;
    Ok(bytes.into())
}

fn decode<T: Data>(reply: Result<Bytes, String>) -> Result<T, String> {
    values::decode_unaltered(&reply?).map_err(|error| error.to_string())
}

impl<M: StateMachine> Client<M> {
    pub(super) fn new(inner: log_service::Client<Encoded>, settings: &Settings) -> Self {
        // Leave half of the cluster's sessions to other clients.
        let sessions = (settings.sessions_max / 2).clamp(1, SESSIONS_MAX);
        let shared = Shared {
            inner,
            idle: Mutex::default(),
            permits: Semaphore::new(sessions),
            wait_max: settings.timeout / 4 * 3,
            has_fixed_members: settings.protocol != ON_RAFT,
        };
        Self {
            shared: Arc::new(shared),
            machine: PhantomData,
        }
    }

    /// Applies a command at most once, however often it must be retried, and returns the reply.
    /// If the future is dropped, the command may still take effect.
    ///
    /// # Errors
    ///
    /// * [`CallError::NotDone`] if the command has no effect, for example because it does not
    ///   survive the [codec](quorate::codec).
    /// * [`CallError::Unknown`] if it may have taken effect: no leader has responded in time, or the
    ///   reply does not survive the codec.
    pub async fn execute(&self, command: &M::Command) -> Result<M::Reply, CallError> {
        let reply = self.shared.execute(encode(command)?).await;
        let reply = reply.map_err(|error| self.shared.explain(error))?;
        decode(reply).map_err(|why| CallError::Unknown {
            why: format!("the command was applied, but {why}").into(),
        })
    }

    /// Answers a query linearizably: the reply reflects every command that has completed before.
    ///
    /// # Errors
    ///
    /// If the query panics, the query or its reply does not survive the [codec](quorate::codec), or
    /// no leader responds in time.
    pub async fn query(&self, query: &M::Query) -> Result<M::Reply, CallError> {
        let reply = self.shared.inner.read(Some(encode(query)?)).await;
        let reply = reply.map_err(|error| self.shared.explain(error))?;
        decode(reply).map_err(CallError::not_done)
    }

    /// Requests a node's own view of its status.
    ///
    /// # Errors
    ///
    /// If the node does not respond in time.
    pub async fn status(&self, node: ProcessId) -> Result<Status, CallError> {
        let result = self.shared.inner.status(node).await;
        result.map_err(|error| self.shared.explain(error))
    }

    /// Transfers the leadership to `to`, or else to any follower, and returns the new leader.
    ///
    /// # Errors
    ///
    /// If the transfer fails, or no node responds in time.
    pub async fn transfer_leadership(&self, to: Option<ProcessId>) -> Result<ProcessId, CallError> {
        let result = self.shared.inner.transfer_leadership(to).await;
        result.map_err(|error| self.shared.explain(error))
    }

    /// The leader of a Raft cluster, and its view of the members.
    ///
    /// # Errors
    ///
    /// If the cluster runs Multi-Paxos, or no leader responds in time.
    pub async fn members(&self) -> Result<Overview, CallError> {
        self.shared.check_has_roster()?;
        let overview = self.shared.inner.overview().await;
        overview.map_err(|error| self.shared.explain(error))
    }

    /// Replaces a member of a Raft cluster by a new one, at `address` or else at the same address.
    /// Returns the id with which to [start](super::Cluster::start) the new node. That node takes
    /// over the vote once it has caught up.
    ///
    /// # Errors
    ///
    /// As for [`Client::change`].
    pub async fn replace(
        &self,
        node: ProcessId,
        address: Option<Address>,
    ) -> Result<ProcessId, CallError> {
        self.change(Change::Replace { node, address }).await
    }

    /// Adds, removes or moves a member of a Raft cluster, and returns its id. With TLS, this needs
    /// a client's certificate with the role `admin`.
    ///
    /// # Errors
    ///
    /// If the change is refused, or is not committed in time. Repeating it is safe.
    pub async fn change(&self, change: Change) -> Result<ProcessId, CallError> {
        self.shared.check_has_roster()?;
        let result = self.shared.inner.change(change).await;
        result.map_err(|error| self.shared.explain(error))
    }
}
