//! The client. It finds the leader, retries requests, and reports unknown outcomes.

use std::fmt::Debug;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use tokio::time::Instant;

use super::extension::{Call, CallOf, Overview, Response, ResponseOf};
use super::operations::{Answer, Operation, OperationOf, Refusal, Status, Values};
use super::routing::Router;
use crate::advice::Audience;
use crate::backoff::{Backoff, Clue, Failures, has_time};
use crate::cause::Cause;
use crate::compiled::Compiled;
use crate::environment::{deadline_in, secret};
use crate::pending::FULL;
use crate::schema::Schema;
use crate::storage::DiskDelay;
use crate::tls::Tls;
use crate::transport::{Address, CallError, Calls, NoAnswer, Roster, Speaker};
use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Index, Origin};
use quorate::roster::{Change, Disks};

/// The initial timeout of one attempt, after which the client tries another node.
const TURN: Duration = Duration::from_millis(500);
/// The factor by which an attempt to transfer leadership gets more time. A transfer includes an
/// election, and a retry at the new leader could transfer the leadership back.
const TRANSFER_TURNS: u32 = 10;

/// A client of a cluster. [`key_value::Client`](crate::key_value::Client) documents its methods.
#[derive(Debug)]
pub(crate) struct Client<V: Values> {
    id: ClientId,
    router: Router<V>,
    /// The total timeout of a request, including retries.
    patience: Duration,
    /// The initial timeout of one attempt, after which the client tries another node.
    turn: Duration,
    /// The node that the next request goes to.
    next: AtomicU16,
    audience: Audience,
}

/// A client's session. Its commands are applied in order and at most once, even if they are
/// retried.
#[derive(Debug)]
pub(crate) struct Session {
    session: Index,
    sequence: u64,
}

impl<V: Values> Client<V> {
    pub(crate) fn new(
        protocol: &str,
        cluster: &str,
        nodes: Vec<Address>,
        patience: Duration,
    ) -> Self {
        let router = Router::new(Calls::new(cluster, protocol, nodes));
        // Start at a random node, because the first one may be down.
        let next = AtomicU16::new(fastrand::u16(..router.calls.count()));
        Self {
            id: ClientId(secret()),
            router,
            patience,
            turn: TURN,
            next,
            audience: Audience::Command,
        }
    }

    pub(crate) fn with_audience(self, audience: Audience) -> Self {
        Self { audience, ..self }
    }

    pub(crate) fn with_turn(self, turn: Duration) -> Self {
        Self { turn, ..self }
    }

    pub(crate) fn with_tls(mut self, tls: Option<Tls>) -> Self {
        self.router.calls = self.router.calls.with_tls(tls);
        self
    }

    pub(crate) fn with_schema(mut self, schema: Schema) -> Self {
        self.router.calls = self.router.calls.with_schema(schema);
        self
    }

    pub(crate) fn with_reserve(mut self) -> Self {
        self.router.calls = self.router.calls.with_reserve();
        self
    }

    pub(crate) fn members(&self) -> Vec<(ProcessId, Address)> {
        self.router.members()
    }

    pub(crate) fn with_disks(self, disks: Disks) -> Self {
        self.router.calls.expect_disks(disks);
        self
    }

    pub(crate) fn with_roster(self, roster: &Roster) -> Self {
        self.router.learn(roster);
        self
    }

    pub(crate) async fn change(&self, change: Change) -> Result<ProcessId, CallError> {
        match self.call(&Call::Change(change), self.deadline()).await? {
            (_, Response::Accepted(node)) => Ok(node),
            (_, other) => Err(CallError::senseless(&other)),
        }
    }

    pub(crate) async fn overview(&self) -> Result<Overview, CallError> {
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

    pub(crate) async fn session(&self, deadline: Instant) -> Result<Session, CallError> {
        let client = self.id;
        match self.ask(Operation::Open { client }, deadline).await {
            Ok(Answer::Opened(session)) => Ok(Session {
                session,
                sequence: 0,
            }),
            Ok(other) => Err(CallError::senseless(&other)),
            // The request may have opened a session, but an unused session is harmless, so report a
            // definite failure.
            Err(Failed { why, .. }) => Err(CallError::not_done(why)),
        }
    }

    pub(crate) async fn read(&self, query: V::Query) -> Result<V::Reply, CallError> {
        match self.ask(Operation::Read(query), self.deadline()).await {
            Ok(Answer::Replied(reply)) => Ok(reply),
            Ok(other) => Err(CallError::senseless(&other)),
            Err(Failed { why, .. }) => Err(CallError::not_done(why)),
        }
    }

    pub(crate) async fn status(&self, node: ProcessId) -> Result<Status, CallError> {
        match V::common(self.inspect(node, Operation::Status).await?) {
            Ok(Answer::Status(status)) => Ok(status),
            other => Err(CallError::senseless(&other)),
        }
    }

    pub(crate) fn nodes_with_unrelated_stores(&self) -> Option<[ProcessId; 2]> {
        self.router.calls.nodes_with_unrelated_stores()
    }

    pub(crate) fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        self.router.calls.disk_delay(node)
    }

    pub(crate) async fn transfer_leadership(
        &self,
        to: Option<ProcessId>,
    ) -> Result<ProcessId, CallError> {
        let (operation, deadline) = (Operation::TransferLeadership { to }, self.deadline());
        // Find a node that responds, because the transfer would wait long for a silent one.
        (self.ask(Operation::Status, deadline).await).map_err(|it| CallError::not_done(it.why))?;
        match self.ask(operation, deadline).await {
            Ok(Answer::Leads(leader)) => Ok(leader),
            Ok(other) => Err(CallError::senseless(&other)),
            Err(failed) => Err(failed.into()),
        }
    }

    /// Sends the leader an operation that changes no data. Also returns the node that responded.
    pub(crate) async fn read_at_leader(
        &self,
        operation: OperationOf<V>,
    ) -> Result<(ProcessId, V::Answer), CallError> {
        let answered = self.ask_leader(operation, self.deadline()).await;
        answered.map_err(|failed| CallError::not_done(failed.why))
    }

    /// Sends one node an operation that changes no data. Each attempt waits until the request's
    /// deadline instead of failing over.
    pub(crate) fn read_at(
        &self,
        node: ProcessId,
        operation: OperationOf<V>,
    ) -> Compiled<'_, Result<V::Answer, CallError>> {
        Box::pin(async move {
            let call = Call::Operation(operation);
            let deadline = self.deadline();
            let mut backoff = Backoff::until(deadline);
            loop {
                match self
                    .router
                    .ask(
                        Speaker::Client,
                        node,
                        &call,
                        deadline.into(),
                        &mut Vec::new(),
                    )
                    .await
                {
                    Ok(Response::Answer(answer)) => return Ok(answer),
                    // The connection has too many unread responses.
                    Ok(Response::Refusal(Refusal::Full)) if has_time(deadline) => {
                        backoff.pause(true).await
                    }
                    Ok(Response::Refusal(refusal)) => {
                        return Err(self.not_done(Trouble::Refused(refusal)));
                    }
                    Ok(other) => return Err(CallError::senseless(&other)),
                    Err(why) if has_time(deadline) && !why.is_denied() => {
                        backoff.pause(why.is_overload()).await
                    }
                    Err(why) => return Err(self.not_done(Trouble::NoAnswer(why))),
                }
            }
        })
    }

    /// Sends one node an operation whose failure is harmless. Waits for at most one attempt.
    pub(crate) fn try_once(&self, node: ProcessId, operation: OperationOf<V>) -> Compiled<'_, ()> {
        Box::pin(async move {
            let call = Call::Operation(operation);
            let wait = deadline_in(self.turn.min(self.patience)).into();
            let _ = (self.router)
                .ask(Speaker::Client, node, &call, wait, &mut Vec::new())
                .await;
        })
    }

    /// Like [`Self::try_once`], but only queues the request, and only on an open connection.
    pub(crate) fn notify(&self, node: ProcessId, operation: OperationOf<V>) {
        self.router.notify(node, &Call::Operation(operation));
    }

    /// Sends one request over an operator connection, which is exempt from the node's client limit.
    pub(crate) fn inspect(
        &self,
        node: ProcessId,
        operation: OperationOf<V>,
    ) -> Compiled<'_, Result<V::Answer, CallError>> {
        Box::pin(async move {
            let deadline = self.deadline();
            let call = Call::Operation(operation);
            match self
                .router
                .ask(
                    Speaker::Operator,
                    node,
                    &call,
                    deadline.into(),
                    &mut Vec::new(),
                )
                .await
            {
                Ok(Response::Answer(answer)) => Ok(answer),
                Ok(Response::Refusal(refusal)) => Err(self.not_done(Trouble::Refused(refusal))),
                Ok(other) => Err(CallError::senseless(&other)),
                Err(why) => Err(self.not_done(Trouble::NoAnswer(why))),
            }
        })
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        self.router.calls.nodes()
    }

    /// The deadline of a request that begins now.
    pub(crate) fn deadline(&self) -> Instant {
        deadline_in(self.patience)
    }

    fn not_done(&self, trouble: Trouble) -> CallError {
        CallError::not_done(trouble.cause_for(self.audience))
    }

    async fn ask(
        &self,
        operation: OperationOf<V>,
        deadline: Instant,
    ) -> Result<Answer<V::Reply>, Failed> {
        let (_, answer) = self.ask_leader(operation, deadline).await?;
        V::common(answer).map_err(|other| Failed::unexpected(&other))
    }

    /// Sends an operation to the leader, with retries until the deadline. Also returns the node
    /// that responded.
    async fn ask_leader(
        &self,
        operation: OperationOf<V>,
        deadline: Instant,
    ) -> Result<(ProcessId, V::Answer), Failed> {
        match self.call(&Call::Operation(operation), deadline).await? {
            (node, Response::Answer(answer)) => Ok((node, answer)),
            (_, other) => Err(Failed::unexpected(&other)),
        }
    }

    /// Retries a call until the leader gives a final response, or the deadline passes.
    fn call<'a>(
        &'a self,
        call: &'a CallOf<V>,
        deadline: Instant,
    ) -> Compiled<'a, Result<(ProcessId, ResponseOf<V>), Failed>> {
        Box::pin(async move {
            let turn = match call {
                Call::Operation(Operation::TransferLeadership { .. }) => {
                    self.turn.saturating_mul(TRANSFER_TURNS)
                }
                _ => self.turn,
            };
            let mut is_unknown = false;
            let mut is_deferred = false;
            let mut overdue = Vec::new();
            let mut failures = Failures::default();
            let mut backoff = Backoff::until(deadline);
            loop {
                let node = ProcessId(self.next.load(Ordering::Relaxed));
                let attempt = backoff.attempt(node, turn, |wait| {
                    (self.router).ask(Speaker::Client, node, call, wait, &mut overdue)
                });
                let trouble = match attempt.await {
                    Ok(Response::Refusal(refusal)) => Trouble::Refused(refusal),
                    // An earlier attempt may have reached a leader that accepted the call.
                    Ok(Response::Rejected(why)) => {
                        return Err(Failed {
                            is_unknown,
                            has_ended: false,
                            why: why.into(),
                        });
                    }
                    Ok(Response::Pending) => Trouble::Pending,
                    Ok(response) => return Ok((node, response)),
                    Err(why) => Trouble::NoAnswer(why),
                };
                is_unknown |= trouble.is_unknown();
                is_deferred |= matches!(trouble, Trouble::Pending);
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
                // An attempt that the deadline has cut short says less than an earlier refusal.
                let is_cut_short =
                    matches!(trouble, Trouble::NoAnswer(NoAnswer::Silent)) && !has_time(deadline);
                if !(is_cut_short && failures.has_given_reason(node)) {
                    failures.record(node, trouble.clue(), trouble.describe(call, self.audience));
                }
                let is_denied = match trouble {
                    Trouble::Refused(Refusal::NotLeader {
                        leader: Some(leader),
                    }) => failures.has_denied(leader),
                    _ => failures.is_denied_by_all(self.router.count()),
                };
                // Do not start an attempt that cannot succeed.
                if is_final || is_denied || !has_time(deadline) {
                    let why = if is_final {
                        trouble.cause_for(self.audience)
                    } else {
                        failures.cause()
                    };
                    return Err(Failed {
                        // Only the leader's final response settles a change that it has deferred.
                        is_unknown: is_unknown || is_deferred,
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

    /// Executes a command at most once. Replaces `session` if it has expired.
    pub(crate) async fn execute(
        &self,
        session: &mut Session,
        command: V::Command,
        deadline: Instant,
    ) -> Result<V::Reply, CallError> {
        let (mut backoff, mut is_reopened) = (Backoff::until(deadline), false);
        loop {
            session.sequence += 1;
            let operation = Operation::Execute {
                origin: Origin {
                    client: self.id,
                    session: session.session,
                    sequence: session.sequence,
                },
                command: command.clone(),
            };
            match self.ask(operation, deadline).await {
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
                    *session = self.session(deadline).await?;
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
}

/// The final failure of a request, after any retries.
struct Failed {
    /// Whether the request may have taken effect.
    is_unknown: bool,
    /// Whether the session has expired.
    has_ended: bool,
    why: Cause,
}

impl Failed {
    fn unexpected(response: &dyn Debug) -> Self {
        Self {
            is_unknown: true,
            has_ended: false,
            why: format!("unexpected response: {response:?}").into(),
        }
    }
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

    /// Explains why `call` has failed.
    fn describe<C, Q>(&self, call: &Call<C, Q>, audience: Audience) -> Cause {
        match (self, call) {
            // A leader without a free view responds as if it were overloaded.
            (
                Self::Refused(Refusal::Full),
                Call::Operation(Operation::BeginRange { .. } | Operation::BeginBackup { .. }),
            ) => "the leader's views were busy with other backups and ranges, or it was \
                  overloaded: raise the timeout, or try again later"
                .into(),
            _ => self.cause_for(audience),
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
            Self::Pending => false,
        }
    }

    /// The cause, with advice that the audience can follow.
    fn cause_for(&self, audience: Audience) -> Cause {
        let status = audience.status();
        let text = match self {
            Self::NoAnswer(why) => return why.cause_for(audience),
            Self::Refused(Refusal::NotLeader { .. } | Refusal::Deposed { .. }) => format!(
                "no leader responded in time: raise the timeout, or check with {status} that a \
                 majority is up"
            ),
            Self::Pending => {
                format!("the leader waits for a majority: check {status}, and repeat the command")
            }
            Self::Refused(Refusal::Full) => FULL.to_owned(),
            Self::Refused(Refusal::Ended) => "the session has expired".to_owned(),
            Self::Refused(Refusal::TooLong { key_max, value_max }) => {
                format!("a key is limited to {key_max} bytes, and a value to {value_max} bytes")
            }
            Self::Refused(Refusal::DiskNearlyFull) => format!(
                "a disk is nearly full, and no leader has a majority with space: {} on the nodes \
                 that {status} names",
                audience.free_space()
            ),
            Self::Refused(Refusal::NoView) => {
                "the node has lost the moment that was being read, because it has restarted, \
                 another reader has replaced the idle view, or this one was disconnected for a \
                 minute: start again"
                    .to_owned()
            }
            Self::Refused(Refusal::NotTransferred) => {
                "leadership was not transferred: the target must be another node that is up and \
                 reachable"
                    .to_owned()
            }
        };
        text.into()
    }
}
