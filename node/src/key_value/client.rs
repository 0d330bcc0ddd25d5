//! The key-value client. It finds the leader, retries requests, and reports unknown outcomes.

use std::fmt::{self, Display};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use tokio::time::Instant;

use super::extension::{Call, Overview, Response};
use super::operations::{Answer, Operation, Refusal, Status};
use super::routing::Router;
use super::{Backup, Change, Chunk, Command, MULTI_PAXOS, PROTOCOL, Query, Reply};
use crate::backoff::{Backoff, Clue, Failures, has_time};
use crate::compiled::Compiled;
use crate::environment::{deadline_in, secret};
use crate::pending::FULL;
use crate::storage::DiskDelay;
use crate::tls::Tls;
use crate::transport::{Address, CallError, Calls, NoAnswer, Roster, Speaker};
use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Index, Origin};
use quorate::roster::Disks;

/// The initial timeout of one attempt, after which the client tries another node.
const TURN: Duration = Duration::from_millis(500);
/// The factor by which an attempt to transfer leadership gets more time. A transfer includes an
/// election, and a retry at the new leader could transfer the leadership back.
const TRANSFER_TURNS: u32 = 10;

/// A client of a key-value cluster. It connects to each node on demand.
///
/// The client follows membership changes, as long as it can reach one current member.
#[derive(Debug)]
pub struct Client {
    id: ClientId,
    cluster: String,
    router: Router,
    /// The total timeout of a request, including retries.
    patience: Duration,
    /// The initial timeout of one attempt, after which the client tries another node.
    turn: Duration,
    /// The node that the next request goes to.
    next: AtomicU16,
}

/// A client's session. Its commands are applied in order and at most once, even if they are
/// retried.
#[derive(Debug)]
pub struct Session {
    client: Arc<Client>,
    session: Index,
    sequence: u64,
}

impl Client {
    /// Creates a client of the named Raft cluster. `nodes` are in the order of their ids.
    /// `patience` is the total timeout of each request, including retries.
    ///
    /// # Panics
    ///
    /// If `nodes` is empty, or the operating system's random number generator fails.
    pub fn new(
        cluster: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
        patience: Duration,
    ) -> Self {
        Self::speaking(
            PROTOCOL,
            cluster,
            nodes.into_iter().map(Into::into).collect(),
            patience,
        )
    }

    /// Like [`Client::new`], but for a Multi-Paxos cluster, which does not support membership
    /// requests.
    ///
    /// # Panics
    ///
    /// As for [`Client::new`].
    pub fn of_multi_paxos(
        cluster: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
        patience: Duration,
    ) -> Self {
        Self::speaking(
            MULTI_PAXOS,
            cluster,
            nodes.into_iter().map(Into::into).collect(),
            patience,
        )
    }

    fn speaking(protocol: &str, cluster: &str, nodes: Vec<Address>, patience: Duration) -> Self {
        let router = Router::new(Calls::new(cluster, protocol, nodes));
        // Start at a random node, because the first one may be down.
        let next = AtomicU16::new(fastrand::u16(..router.calls.count()));
        Self {
            id: ClientId(secret()),
            cluster: cluster.to_owned(),
            router,
            patience,
            turn: TURN,
            next,
        }
    }

    /// Sets the timeout of one attempt, after which the client tries another node. The default is
    /// 500 ms. Each time a node times out, the same request waits twice as long for that node on
    /// its next attempt.
    #[must_use]
    pub fn with_turn(self, turn: Duration) -> Self {
        Self { turn, ..self }
    }

    /// Sets the TLS credentials. With `None`, connections are not encrypted.
    #[must_use]
    pub fn with_tls(mut self, tls: Option<Tls>) -> Self {
        self.router.calls = self.router.calls.with_tls(tls);
        self
    }

    /// Sets the unique ids (incarnations) of the cluster's initial stores. The client refuses a
    /// node that reports other ids. The client also learns the expected ids whenever it adopts a
    /// roster.
    #[must_use]
    pub fn with_disks(self, disks: Disks) -> Self {
        self.router.calls.expect_disks(disks);
        self
    }

    /// Starts with the members in this roster, instead of the nodes given to [`Client::new`].
    #[must_use]
    pub fn with_roster(self, roster: &Roster) -> Self {
        self.router.learn(roster);
        self
    }

    /// Requests a membership change, and waits until it is committed. Returns the id of the
    /// affected member. For a replacement, this is the new member's id.
    ///
    /// The promotion of a learner or the removal of a voter may finish later. Use
    /// [`Client::overview`] to follow the progress.
    ///
    /// # Errors
    ///
    /// If the change is refused, or is not committed in time. Repeating it is safe.
    pub async fn change(&self, change: Change) -> Result<ProcessId, CallError> {
        match self.call(&Call::Change(change), self.deadline()).await? {
            (_, Response::Accepted(node)) => Ok(node),
            (_, Response::Rejected(why)) => Err(CallError::not_done(why)),
            (_, other) => Err(CallError::senseless(&other)),
        }
    }

    /// The leader's view of the members.
    ///
    /// # Errors
    ///
    /// If no leader responds in time.
    pub async fn overview(&self) -> Result<Overview, CallError> {
        match self.call(&Call::Overview, self.deadline()).await {
            Ok((_, Response::Overview(overview))) => Ok(*overview),
            Ok((_, other)) => Err(CallError::senseless(&other)),
            Err(Failed { why, .. }) => Err(CallError::not_done(why)),
        }
    }

    /// Returns the newest roster that any node sends while the client tries to reach the leader.
    /// This can succeed even if there is no leader.
    pub(super) async fn find_roster(&self) -> Option<Roster> {
        let of_leader = self.overview().await.map(|overview| overview.roster);
        self.router.roster().or(of_leader.ok())
    }

    /// Runs a request, such as [`Client::status`], for all members concurrently. If the responses
    /// reveal that the members have changed, repeats the request for all current members.
    pub async fn ask_members<T>(
        &self,
        ask: impl AsyncFn(ProcessId) -> T,
    ) -> Vec<(ProcessId, Address, T)> {
        loop {
            let members = self.router.members();
            let results = join_all(members.iter().map(|(node, _)| ask(*node))).await;
            if members == self.router.members() {
                let rows = members.into_iter().zip(results);
                return (rows.map(|((node, address), result)| (node, address, result))).collect();
            }
        }
    }

    /// Opens a session.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no leader responds in time.
    pub async fn session(self: &Arc<Self>) -> Result<Session, CallError> {
        self.session_by(self.deadline()).await
    }

    async fn session_by(self: &Arc<Self>, deadline: Instant) -> Result<Session, CallError> {
        let client = self.id;
        match self.ask(Operation::Open { client }, deadline).await {
            Ok(Answer::Opened(session)) => Ok(Session {
                client: Arc::clone(self),
                session,
                sequence: 0,
            }),
            Ok(other) => Err(CallError::senseless(&other)),
            // The request may have opened a session, but an unused session is harmless, so report a
            // definite failure.
            Err(Failed { why, .. }) => Err(CallError::not_done(why)),
        }
    }

    /// Performs a linearizable read.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no leader responds in time.
    pub async fn read(&self, query: Query) -> Result<Reply, CallError> {
        match self.ask(Operation::Read(query), self.deadline()).await {
            Ok(Answer::Replied(reply)) => Ok(reply),
            Ok(other) => Err(CallError::senseless(&other)),
            Err(Failed { why, .. }) => Err(CallError::not_done(why)),
        }
    }

    /// Reads the value of a key linearizably. Returns `None` if the key is absent.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no leader responds in time.
    pub async fn get(&self, key: Bytes) -> Result<Option<Bytes>, CallError> {
        match self.read(Query::Get { key }).await? {
            Reply::Value(value) => Ok(value),
            other => Err(CallError::senseless(&Answer::Replied(other))),
        }
    }

    /// Requests a node's own view of its status.
    ///
    /// # Errors
    ///
    /// If the node does not respond in time.
    pub async fn status(&self, node: ProcessId) -> Result<Status, CallError> {
        match self.inspect(node, Operation::Status).await? {
            Answer::Status(status) => Ok(status),
            other => Err(CallError::senseless(&other)),
        }
    }

    /// The delay of a node's disk, if the node reported one with its latest [status](Self::status).
    pub fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        self.router.calls.disk_delay(node)
    }

    /// Transfers leadership, and returns the new leader. If `to` is `None`, the target is the first
    /// follower to have the whole log.
    ///
    /// # Errors
    ///
    /// If the transfer fails, or no node answers in time.
    pub async fn transfer_leadership(&self, to: Option<ProcessId>) -> Result<ProcessId, CallError> {
        let (operation, deadline) = (Operation::TransferLeadership { to }, self.deadline());
        // Find a node that responds, because the transfer would wait long for a silent one.
        (self.ask(Operation::Status, deadline).await).map_err(|it| CallError::not_done(it.why))?;
        match self.ask(operation, deadline).await {
            Ok(Answer::Leads(leader)) => Ok(leader),
            Ok(other) => Err(CallError::senseless(&other)),
            Err(failed) => Err(failed.into()),
        }
    }

    /// Takes a consistent backup, which includes all writes acknowledged before the call.
    ///
    /// # Errors
    ///
    /// If the leader refuses or discards the backup, or a part does not arrive in time.
    pub async fn backup(&self) -> Result<Backup, CallError> {
        let backup = fastrand::u64(..);
        let begin = Operation::BeginBackup { backup };
        let (node, summary, parts) = match self.ask_leader(begin, self.deadline()).await {
            Ok((node, Answer::Backup { summary, parts })) => (node, summary, parts),
            Ok((_, other)) => return Err(CallError::senseless(&other)),
            Err(Failed { why, .. }) => return Err(CallError::not_done(why)),
        };
        let mut chunks = Vec::new();
        for part in 0..parts {
            chunks.push(self.copy_part(node, backup, part).await?);
        }
        Ok(Backup {
            cluster: self.cluster.clone(),
            summary,
            chunks,
        })
    }

    /// Downloads one part of a backup from `node`. Only that node has the backup, so each attempt
    /// waits until the request's deadline instead of failing over.
    fn copy_part(
        &self,
        node: ProcessId,
        backup: u64,
        part: u64,
    ) -> Compiled<'_, Result<Chunk, CallError>> {
        Box::pin(async move {
            let copy = Call::Operation(Operation::CopyPart { backup, part });
            let deadline = self.deadline();
            let mut backoff = Backoff::until(deadline);
            loop {
                match self
                    .router
                    .ask(Speaker::Client, node, &copy, deadline.into())
                    .await
                {
                    Ok(Response::Answer(Answer::Part(chunk))) => return Ok(chunk),
                    Ok(Response::Refusal(refusal)) => {
                        return Err(CallError::not_done(Trouble::Refused(refusal)));
                    }
                    Ok(other) => return Err(CallError::senseless(&other)),
                    // Retry, because the node keeps the backup even if the connection breaks.
                    Err(why) if has_time(deadline) && !why.is_denied() => {
                        backoff.pause(why.is_overload()).await
                    }
                    Err(why) => return Err(CallError::not_done(why)),
                }
            }
        })
    }

    /// Requests the recent hashes of a node's map. Each hash is paired with the index of the last
    /// entry applied at the time.
    ///
    /// # Errors
    ///
    /// If the node does not answer in time.
    pub async fn hashes(&self, node: ProcessId) -> Result<Vec<(Index, u64)>, CallError> {
        match self.inspect(node, Operation::Hashes).await? {
            Answer::Hashes(hashes) => Ok(hashes),
            other => Err(CallError::senseless(&other)),
        }
    }

    /// Sends one request over an operator connection, which is exempt from the node's client limit.
    fn inspect(
        &self,
        node: ProcessId,
        operation: Operation,
    ) -> Compiled<'_, Result<Answer, CallError>> {
        Box::pin(async move {
            let deadline = self.deadline();
            let call = Call::Operation(operation);
            match self
                .router
                .ask(Speaker::Operator, node, &call, deadline.into())
                .await
            {
                Ok(Response::Answer(answer)) => Ok(answer),
                Ok(Response::Refusal(refusal)) => {
                    Err(CallError::not_done(Trouble::Refused(refusal)))
                }
                Ok(other) => Err(CallError::senseless(&other)),
                Err(why) => Err(CallError::not_done(why)),
            }
        })
    }

    /// The nodes that were passed to [`Client::new`]. Some may no longer be members.
    pub fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        self.router.calls.nodes()
    }

    /// The deadline of a request that begins now.
    fn deadline(&self) -> Instant {
        deadline_in(self.patience)
    }

    async fn ask(&self, operation: Operation, deadline: Instant) -> Result<Answer, Failed> {
        let answered = self.ask_leader(operation, deadline).await;
        answered.map(|(_, answer)| answer)
    }

    /// Sends an operation to the leader, with retries until the deadline. Also returns the node
    /// that responded.
    async fn ask_leader(
        &self,
        operation: Operation,
        deadline: Instant,
    ) -> Result<(ProcessId, Answer), Failed> {
        match self.call(&Call::Operation(operation), deadline).await? {
            (node, Response::Answer(answer)) => Ok((node, answer)),
            (_, other) => Err(Failed {
                is_unknown: true,
                has_ended: false,
                why: format!("unexpected response: {other:?}"),
            }),
        }
    }

    /// Retries a call until the leader gives a final response, or the deadline passes.
    fn call<'a>(
        &'a self,
        call: &'a Call,
        deadline: Instant,
    ) -> Compiled<'a, Result<(ProcessId, Response), Failed>> {
        Box::pin(async move {
            let turn = match call {
                Call::Operation(Operation::TransferLeadership { .. }) => {
                    self.turn.saturating_mul(TRANSFER_TURNS)
                }
                _ => self.turn,
            };
            let mut is_unknown = false;
            let mut failures = Failures::default();
            let mut backoff = Backoff::until(deadline);
            loop {
                let node = ProcessId(self.next.load(Ordering::Relaxed));
                let ask = |wait| self.router.ask(Speaker::Client, node, call, wait);
                let trouble = match backoff.attempt(node, turn, ask).await {
                    Ok(Response::Refusal(refusal)) => Trouble::Refused(refusal),
                    Ok(Response::Pending) => Trouble::Pending,
                    Ok(response) => return Ok((node, response)),
                    Err(why) => Trouble::NoAnswer(why),
                };
                is_unknown |= trouble.is_unknown();
                // `NotTransferred` makes the outcome known: the leader has aborted the leadership
                // transfer, so this call's earlier attempts have failed too.
                is_unknown &= !matches!(trouble, Trouble::Refused(Refusal::NotTransferred));
                let has_ended = matches!(trouble, Trouble::Refused(Refusal::Ended));
                let is_final = has_ended
                    || matches!(
                        trouble,
                        Trouble::Refused(
                            Refusal::TooLong { .. }
                                | Refusal::NotTransferred
                                | Refusal::DiskNearlyFull
                        )
                    );
                failures.record(node, trouble.clue(), trouble.to_string());
                let is_denied = match trouble {
                    Trouble::Refused(Refusal::NotLeader {
                        leader: Some(leader),
                    }) => failures.has_denied(leader),
                    _ => failures.is_denied_by_all(self.router.count()),
                };
                // Do not start an attempt that cannot succeed.
                if is_final || is_denied || !has_time(deadline) {
                    let why = match is_final {
                        true => trouble.to_string(),
                        false => failures.cause(),
                    };
                    return Err(Failed {
                        is_unknown,
                        has_ended,
                        why,
                    });
                }
                let leader = match trouble {
                    Trouble::Refused(
                        Refusal::NotLeader { leader } | Refusal::Deposed { leader },
                    ) => leader.filter(|leader| self.router.is_member(*leader)),
                    Trouble::Refused(_) | Trouble::Pending => Some(node),
                    Trouble::NoAnswer(_) => None,
                };
                let next = leader.unwrap_or_else(|| self.router.after(node));
                // Switch nodes only if no concurrent request has already done so.
                let order = Ordering::Relaxed;
                let _ = self.next.compare_exchange(node.0, next.0, order, order);
                if leader.is_none_or(|leader| leader == node) {
                    backoff.pause(trouble.is_overload()).await;
                }
            }
        })
    }
}

impl Session {
    /// The client that opened this session.
    pub fn client(&self) -> &Arc<Client> {
        &self.client
    }

    /// Executes a command at most once, with retries until the client's timeout.
    ///
    /// # Errors
    ///
    /// If the command is refused or times out. The [`CallError`] says whether it may have taken
    /// effect.
    pub async fn execute(&mut self, command: Command) -> Result<Reply, CallError> {
        let deadline = self.client.deadline();
        let (mut backoff, mut is_reopened) = (Backoff::until(deadline), false);
        loop {
            self.sequence += 1;
            let operation = Operation::Execute {
                origin: Origin {
                    client: self.client.id,
                    session: self.session,
                    sequence: self.sequence,
                },
                command: command.clone(),
            };
            match self.client.ask(operation, deadline).await {
                Ok(Answer::Replied(reply)) => return Ok(reply),
                Ok(other) => return Err(CallError::senseless(&other)),
                // The session has expired. The command was not applied, so retry it in a new
                // session.
                Err(failed) if failed.has_ended && !failed.is_unknown && has_time(deadline) => {
                    // Back off if the new session has expired too, which suggests that too many
                    // clients are evicting each other's sessions.
                    if std::mem::replace(&mut is_reopened, true) {
                        backoff.pause(true).await;
                    }
                    *self = self.client.session_by(deadline).await?;
                    // Give up if little time remains, because the command would probably time out
                    // with an unknown outcome.
                    if !has_time(deadline) {
                        return Err(failed.into());
                    }
                }
                Err(failed) => return Err(failed.into()),
            }
        }
    }

    /// Sets the value of a key.
    ///
    /// # Errors
    ///
    /// As for [`Session::execute`].
    pub async fn put(&mut self, key: Bytes, value: Bytes) -> Result<(), CallError> {
        match self.execute(Command::Put { key, value }).await? {
            Reply::Done => Ok(()),
            other => Err(CallError::senseless(&Answer::Replied(other))),
        }
    }

    /// Deletes a key. Returns whether it existed.
    ///
    /// # Errors
    ///
    /// As for [`Session::execute`].
    pub async fn delete(&mut self, key: Bytes) -> Result<bool, CallError> {
        self.swap(Command::Delete { key }).await
    }

    /// Sets a key to `new` if its value equals `expected`, and returns whether it did. In both
    /// arguments, `None` means that the key is absent.
    ///
    /// # Errors
    ///
    /// As for [`Session::execute`].
    pub async fn compare_and_swap(
        &mut self,
        key: Bytes,
        expected: Option<Bytes>,
        new: Option<Bytes>,
    ) -> Result<bool, CallError> {
        self.swap(Command::CompareAndSwap { key, expected, new })
            .await
    }

    async fn swap(&mut self, command: Command) -> Result<bool, CallError> {
        match self.execute(command).await? {
            Reply::Swapped(swapped) => Ok(swapped),
            other => Err(CallError::senseless(&Answer::Replied(other))),
        }
    }
}

/// The final failure of a request, after any retries.
struct Failed {
    /// Whether the request may have taken effect.
    is_unknown: bool,
    /// Whether the session has expired.
    has_ended: bool,
    why: String,
}

impl From<Failed> for CallError {
    fn from(failed: Failed) -> Self {
        Self::new(failed.is_unknown, failed.why)
    }
}

/// The failure of one attempt.
#[derive(Debug)]
enum Trouble {
    NoAnswer(NoAnswer),
    Refused(Refusal),
    /// The leader has not yet finished the membership change.
    Pending,
}

impl Trouble {
    fn clue(&self) -> Clue {
        match self {
            Self::NoAnswer(why) => why.clue(),
            Self::Refused(Refusal::NotLeader { .. } | Refusal::Deposed { .. }) => Clue::Unanswered,
            Self::Refused(_) | Self::Pending => Clue::Reason,
        }
    }

    /// Whether the node has too many requests or connections.
    fn is_overload(&self) -> bool {
        match self {
            Self::NoAnswer(why) => why.is_overload(),
            Self::Refused(refusal) => *refusal == Refusal::Full,
            Self::Pending => false,
        }
    }

    /// Whether the request may have taken effect.
    fn is_unknown(&self) -> bool {
        match self {
            Self::NoAnswer(why) => why.is_unknown(),
            Self::Refused(refusal) => matches!(refusal, Refusal::Deposed { .. }),
            Self::Pending => true,
        }
    }
}

impl Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoAnswer(why) => write!(f, "{why}"),
            Self::Refused(Refusal::NotLeader { .. } | Refusal::Deposed { .. }) => {
                write!(
                    f,
                    "no leader responded in time: raise the timeout, or check with `status` that \
                     a majority is up"
                )
            }
            Self::Pending => write!(
                f,
                "the leader waits for a majority: check `quorate status`, and repeat the command"
            ),
            Self::Refused(Refusal::Full) => write!(f, "{FULL}"),
            Self::Refused(Refusal::Ended) => write!(f, "the session has expired"),
            Self::Refused(Refusal::TooLong { key_max, value_max }) => {
                write!(
                    f,
                    "a key is limited to {key_max} bytes, and a value to {value_max} bytes"
                )
            }
            Self::Refused(Refusal::DiskNearlyFull) => {
                write!(
                    f,
                    "a disk is nearly full, and no leader has a majority with space: delete keys, or \
                     free space on the nodes that `quorate status` names"
                )
            }
            Self::Refused(Refusal::NoBackup) => {
                write!(
                    f,
                    "the node has restarted or discarded the backup: start a new backup"
                )
            }
            Self::Refused(Refusal::NotTransferred) => {
                write!(
                    f,
                    "leadership was not transferred: the target must be another node that is up \
                     and reachable"
                )
            }
        }
    }
}
