//! The ledger's client. It sends transfers to the coordinator, and balance queries to the account's
//! shard.

use std::time::Duration;

use super::service::{ACCOUNT_MAX, Answer, CHANGES_MAX, Operation, Status};
use crate::backoff::{Backoff, has_time};
use crate::compiled::Compiled;
use crate::environment::{deadline_in, elapsed, now, sleep};
use crate::pending::{DISK_NEARLY_FULL, FULL};
use crate::storage::DiskDelay;
use crate::tls::Tls;
use crate::transport::{Address, CallError, Calls};
use quorate::atomic_commit::{COORDINATOR, Decision};
use quorate::ledger::{Amount, Change, Obstacle, shard_of};
use quorate::protocol::ProcessId;

/// The bounds of the random pause after a transfer has found an account locked. It doubles each time.
const LOCK_PAUSE_MIN: Duration = Duration::from_millis(1);
const LOCK_PAUSE_MAX: Duration = Duration::from_millis(64);
/// Such a transfer is retried only if the remaining time suffices for this many of its slowest
/// attempts. A later attempt might time out, and turn a known outcome into an unknown one. An attempt
/// that commits waits for more syncs than one that aborts.
const LOCK_RETRY_ATTEMPTS: u32 = 4;
/// The least such time, because an attempt that aborts may wait for no sync at all.
const LOCK_RETRY_TIME_MIN: Duration = Duration::from_millis(250);

/// The coordinator's decision to abort a transfer, which then has no effect.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Aborted {
    /// `None` if a shard voted No, or did not vote in time.
    pub obstacle: Option<Obstacle>,
}

impl From<Aborted> for CallError {
    fn from(aborted: Aborted) -> Self {
        match aborted.obstacle {
            Some(obstacle) => Self::not_done(obstacle.to_string()),
            None => Self::not_done("a shard voted No or did not vote in time"),
        }
    }
}

/// A client of a ledger.
#[derive(Debug)]
pub struct Client {
    calls: Calls<Answer>,
    patience: Duration,
}

impl Client {
    /// Creates a client for the named cluster and protocol. `nodes` lists the coordinator's
    /// address, followed by the shards' addresses in id order. `patience` is the total timeout of
    /// each request, including retries.
    pub fn new(
        cluster: &str,
        protocol: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
        patience: Duration,
    ) -> Self {
        let calls = Calls::new(cluster, protocol, nodes);
        Self { calls, patience }
    }

    /// Sets the client's TLS credentials. With `None`, the client connects in plain text.
    #[must_use]
    pub fn with_tls(mut self, tls: Option<Tls>) -> Self {
        self.calls = self.calls.with_tls(tls);
        self
    }

    /// The id and address of each node.
    pub fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        self.calls.nodes()
    }

    /// The shard that keeps this account.
    pub fn shard(&self, account: &str) -> ProcessId {
        shard_of(account, self.calls.count().saturating_sub(1))
    }

    /// Applies all changes atomically. The client retries a transfer that was aborted because an
    /// account was locked, but never one whose outcome is unknown.
    ///
    /// # Errors
    ///
    /// If the transfer is refused, aborts or times out. The [`CallError`] says whether it may have
    /// taken effect.
    pub async fn transfer(&self, changes: Vec<Change>) -> Result<(), CallError> {
        Ok(self.run_transfer(changes).await??)
    }

    /// Like [`Client::transfer`], but the inner result says whether the transfer aborted, and why.
    ///
    /// # Errors
    ///
    /// If the transfer is refused or times out.
    pub async fn try_transfer(
        &self,
        changes: Vec<Change>,
    ) -> Result<Result<(), Aborted>, CallError> {
        self.run_transfer(changes).await
    }

    fn run_transfer(
        &self,
        changes: Vec<Change>,
    ) -> Compiled<'_, Result<Result<(), Aborted>, CallError>> {
        Box::pin(async move {
            let deadline = deadline_in(self.patience);
            let operation = Operation::Transfer(changes);
            let mut backoff = Backoff::until(deadline);
            let mut lock_pause = LOCK_PAUSE_MIN;
            let mut retry_time = LOCK_RETRY_TIME_MIN;
            let answer = loop {
                let began = now();
                let attempt = self.calls.ask(COORDINATOR, &operation, deadline).await;
                retry_time = retry_time.max(LOCK_RETRY_ATTEMPTS * elapsed(began));
                match attempt {
                    Ok(Answer::Full) if has_time(deadline) => backoff.pause(true).await,
                    Ok(Answer::Finished {
                        decision: Decision::Abort,
                        obstacle: Some(Obstacle::Locked { .. }),
                        ..
                    }) if deadline_in(retry_time) < deadline => {
                        sleep(lock_pause.mul_f64(fastrand::f64())).await;
                        lock_pause = LOCK_PAUSE_MAX.min(2 * lock_pause);
                    }
                    Ok(answer) => break answer,
                    Err(why) if has_time(deadline) && !why.is_unknown() && !why.is_denied() => {
                        backoff.pause(why.is_overload()).await;
                    }
                    Err(why) => return Err(why.into()),
                }
            };
            match answer {
                Answer::Finished {
                    decision: Decision::Commit,
                    ..
                } => Ok(Ok(())),
                Answer::Finished { obstacle, .. } => Ok(Err(Aborted { obstacle })),
                other => Err(unexpected(&other)),
            }
        })
    }

    /// Reads an account's balance. Retries while an undecided transaction locks the account.
    ///
    /// # Errors
    ///
    /// If the request is refused, or times out because the shard is unreachable or the account is
    /// locked.
    pub async fn balance(&self, account: &str) -> Result<Amount, CallError> {
        self.read_balance(account).await
    }

    fn read_balance<'a>(&'a self, account: &'a str) -> Compiled<'a, Result<Amount, CallError>> {
        Box::pin(async move {
            let deadline = deadline_in(self.patience);
            let operation = Operation::Balance(account.to_owned());
            let mut backoff = Backoff::until(deadline);
            loop {
                let answer = self.calls.ask(self.shard(account), &operation, deadline);
                let (why, is_overload) = match answer.await {
                    Ok(Answer::Balance(Ok(balance))) => return Ok(balance),
                    Ok(Answer::Balance(Err(obstacle @ Obstacle::Locked { .. }))) => {
                        (obstacle.to_string(), false)
                    }
                    Ok(Answer::Balance(Err(obstacle))) => {
                        return Err(CallError::not_done(obstacle.to_string()));
                    }
                    Ok(Answer::Full) => (FULL.to_owned(), true),
                    Ok(other) => return Err(unexpected(&other)),
                    Err(why) if why.is_denied() => return Err(why.into()),
                    Err(why) => (why.to_string(), why.is_overload()),
                };
                if !has_time(deadline) {
                    return Err(CallError::not_done(why));
                }
                backoff.pause(is_overload).await;
            }
        })
    }

    /// Requests a node's own view of its status.
    ///
    /// # Errors
    ///
    /// If the node does not respond in time.
    pub async fn status(&self, node: ProcessId) -> Result<Status, CallError> {
        let deadline = deadline_in(self.patience);
        match self.calls.inspect(node, Operation::Status, deadline).await {
            Ok(Answer::Status(status)) => Ok(status),
            Ok(other) => Err(unexpected(&other)),
            Err(why) => Err(CallError::not_done(why)),
        }
    }

    /// The delay of a node's disk, if the node reported one with its latest [status](Self::status).
    pub fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        self.calls.disk_delay(node)
    }
}

fn unexpected(answer: &Answer) -> CallError {
    match answer {
        Answer::TooLong => CallError::not_done(format!(
            "an account name is limited to {ACCOUNT_MAX} bytes, and a transfer to {CHANGES_MAX} \
             changes"
        )),
        Answer::Full => CallError::not_done(FULL),
        Answer::DiskNearlyFull => CallError::not_done(DISK_NEARLY_FULL),
        other => CallError::senseless(other),
    }
}
