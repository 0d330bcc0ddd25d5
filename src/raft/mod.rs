//! Raft: a replicated log, and a state machine that applies it.
//!
//! *Sources.* Section numbers refer to "the paper": D. Ongaro, J. Ousterhout, *In Search of an
//! Understandable Consensus Algorithm (Extended Version)*, 2014. "The thesis" is D. Ongaro,
//! *Consensus: Bridging Theory and Practice*, Stanford, 2014.
//!
//! ```text
//! client      leader                          follower
//! Propose  →  appends, lazily
//!             AppendEntries                →  checks the preceding entry, appends, forced; Appended
//!             a quorum has the entries:    ←
//!             commits, applies, Replied
//!             Commit                       →  commits, applies
//! ```
//!
//! # Driving a server
//!
//! 1. *Start.* Rebuild the durable state from all records with
//!    [`DiskState::apply`](crate::protocol::DiskState::apply), and pass it to the server in
//!    [`Input::Start`]. Then step the server with one input at a time.
//! 2. *Batches.* Combine waiting commands into one [`Request::Propose`], and waiting queries into
//!    one [`Request::Read`]. A batch of commands costs one record. Each follower receives the batch
//!    in one message, unless the batch is too large.
//! 3. *Effects.* Pass them in order through one [`HoldBack`](crate::protocol::HoldBack) queue. A
//!    follower's response waits for its record. A leader writes to its disk in parallel with
//!    replication (thesis §10.2.1), and requests an [`Input::Durable`] for its record.
//! 4. *Group commit.* Sync many records at once, and then release the effects that waited for them.
//! 5. *Timers.* [`LogTimeouts`] gives each timer's duration. It also
//!    gives the heartbeat counts that [`Extensions`] needs. The election timeout must be above the
//!    round-trip time, and must be randomised (§5.6, §9.3).
//! 6. *Messages.* They may be lost, duplicated and delayed. Reordering should be rare, because a
//!    leader treats it as loss. While a large message is arriving, step the receiver with the
//!    message's [keep-alive](Message::keep_alive).
//! 7. *Outputs.* [`Output::Replied`] answers a session's command, and [`Output::Answered`] answers
//!    a query. [`Output::Refused`] returns a rejected request with the reason. A client that gets
//!    no response may retry at any server. A command with a session is applied only once.
//! 8. *Snapshots.* When the log has grown too long, submit [`Request::Compact`]. If the state is
//!    large, first submit [`Request::TakeSnapshot`] and write the snapshot in the background.
//!    Submit [`Request::Compact`] once the snapshot is on disk.
//! 9. *Alarms.* After [`Output::Alarm`], the server ignores all inputs. Keep its disk, and do not
//!    start it again.
//!
//! # Reading order
//!
//! [`Rules`] has a method for each decision that a server makes, and cites its source. [`Message`],
//! [`Record`], [`Request`] and [`Output`] are the interface. The modules `state` and `log` hold the
//! state of Figure 2, and `roles` defines the context of a handler. The handlers are in `election`,
//! `replication`, `commitment`, `snapshot`, `reads`, `lease`, `transfer`, `reconfiguration` and
//! `rollback`. The code at the end of this module dispatches inputs to them.
//!
//! [`Membership`] says which servers vote, and [`WithMembers`] shows how to change it. [`Limits`]
//! bounds queues and buffers. [`Extensions`] enables the optional features from the thesis.
//! [`replicated_log`](crate::replicated_log) has the parts shared with Multi-Paxos, such as
//! sessions.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::marker::PhantomData;

use derive_where::derive_where;

use crate::codec;
use crate::protocol::{
    ClockAssumptions, Effects, Input, LogEvent, ProcessId, ProcessSet, Protocol, Step, TimerKind,
    with_timers,
};
use crate::replicated_log::server_ids;
use crate::timing::{Durations, LogTimeouts, Timeouts};
use roles::{LeaderStep, ServerStep};

pub mod commitment;
mod configuration;
mod display;
pub mod election;
mod extensions;
mod lease;
mod log;
mod membership;
mod messages;
mod or_membership;
mod reads;
mod reconfiguration;
mod records;
pub mod replication;
mod roles;
mod rollback;
mod rules;
mod snapshot;
mod state;
mod timeouts;
mod transfer;
mod with_members;

pub(crate) use crate::replicated_log::number;
#[doc(no_inline)]
pub use crate::replicated_log::{
    Alarm, Applied, Batch, ChangeError, Chunk, ClientId, ConfigurationError, ENTRY_BYTES, Entries,
    Entry, Index, Installing, Limits, Membership, Origin, Outcome, Output, PendingReads, Position,
    Progress, Proposal, Refusal, Register, Request, SESSIONS_MAX, Sending, SentSnapshot, Session,
    Sessions, Snapshot, Stage, StateMachine, Term, Ticket, Timer, Transfer,
};
pub use configuration::Configuration;
pub use extensions::Extensions;
pub use lease::Lease;
pub use log::Log;
pub use membership::Members;
pub use messages::Message;
pub use or_membership::OrMembership;
pub(crate) use reconfiguration::concern_members;
pub use records::{Durable, Record};
pub use rules::{Published, Purpose, Rules};
pub use state::{Follower, Leader, Role, State};
pub use with_members::{Encoding, MemberState, WithMembers};

/// The Raft protocol for the state machine `M`, configured with a cluster size, rules and limits.
#[derive_where(Clone, Debug; R)]
pub struct Raft<M, R: Rules = Published> {
    servers: usize,
    /// All valid server ids: `0..servers`.
    ids: ProcessSet,
    first_voters: ProcessSet,
    lag_max: u64,
    limits: Limits,
    extensions: Extensions,
    rules: R,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> Raft<M> {
    /// Creates the protocol with the published rules, for the given number of servers.
    ///
    /// # Errors
    ///
    /// If there are no servers, or more than a [`ProcessSet`] holds, or if a limit that must be
    /// positive is zero.
    pub fn new(servers: usize, limits: Limits) -> Result<Self, ConfigurationError> {
        Self::with_rules(servers, limits, Published)
    }
}

impl<M: StateMachine, R: Rules> Raft<M, R> {
    /// Like [`Raft::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`Raft::new`].
    pub fn with_rules(
        servers: usize,
        limits: Limits,
        rules: R,
    ) -> Result<Self, ConfigurationError> {
        let ids = server_ids(servers, &limits)?;
        Ok(Self {
            servers,
            ids,
            first_voters: ids,
            lag_max: 0,
            limits,
            extensions: Extensions::default(),
            rules,
            machine: PhantomData,
        })
    }

    /// Sets the extensions. By default, all are disabled.
    #[must_use]
    pub fn with_extensions(self, extensions: Extensions) -> Self {
        Self { extensions, ..self }
    }

    /// Enables or disables [leases](Extensions::leases), and keeps the other extensions.
    #[must_use]
    pub fn with_leases(mut self, leases: bool) -> Self {
        self.extensions.leases = leases;
        self
    }

    /// Sets the cluster's initial voters, which must be the same on all servers. The remaining
    /// servers wait until a [membership change](WithMembers) adds them.
    ///
    /// # Errors
    ///
    /// If the set is empty, or contains an id outside `0..servers`.
    pub fn with_voters(self, first_voters: ProcessSet) -> Result<Self, ConfigurationError> {
        if first_voters.is_empty() || !first_voters.without(self.ids).is_empty() {
            let servers = self.servers;
            return Err(ConfigurationError::NotServers { servers });
        }
        Ok(Self {
            first_voters,
            ..self
        })
    }

    /// Sets how many committed entries a learner may lack and still be promoted to voter. With the
    /// default of 0, a learner might never be promoted while clients keep writing.
    /// [`Rules::may_lag`] also limits the size and the kind of the missing entries.
    #[must_use]
    pub fn with_lag_max(self, lag_max: u64) -> Self {
        Self { lag_max, ..self }
    }

    /// Replaces the rules, and keeps all other settings.
    pub fn by_rules<Other: Rules>(self, rules: Other) -> Raft<M, Other> {
        Raft {
            servers: self.servers,
            ids: self.ids,
            first_voters: self.first_voters,
            lag_max: self.lag_max,
            limits: self.limits,
            extensions: self.extensions,
            rules,
            machine: PhantomData,
        }
    }

    /// The limits on queues and buffers.
    pub fn limits(&self) -> &Limits {
        &self.limits
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    fn on_request(&mut self, request: Request<M>) {
        match request {
            Request::Propose(proposals) => match self.as_leader() {
                Some(mut leader) => leader.on_propose(proposals),
                None => self.redirect(Request::Propose(proposals)),
            },
            Request::Read(reads) => match self.as_leader() {
                Some(mut leader) => leader.on_read(reads),
                None => self.redirect(Request::Read(reads)),
            },
            Request::TakeSnapshot => self.on_take_snapshot(),
            Request::Compact => self.on_compact(),
            Request::Transfer(to) => match self.as_leader() {
                Some(mut leader) => leader.on_transfer(to),
                None => self.redirect(Request::Transfer(to)),
            },
        }
    }

    fn on_message(&mut self, from: ProcessId, message: Message<M>) {
        // Accept messages from non-members too, because this server's view of the membership may be
        // outdated (thesis §4.1).
        let is_peer = from != self.me && self.protocol.ids.contains(from);
        if !is_peer || !message.is_possible() || self.is_from_rival(from, &message) {
            return;
        }
        if self.ignores(from, &message) || self.promise_forbids(&message) {
            return self.refuse_vote(from, &message);
        }
        let is_new_term = self.adopt_term(message.term());
        let asks_for_vote = matches!(
            message,
            Message::RequestVote { .. } | Message::RequestVoteInTransfer { .. }
        );
        if is_new_term && !asks_for_vote {
            self.persist_term();
        }
        if let Some(alarm) = self.alarm_for(&message) {
            return self.raise(alarm);
        }
        match message {
            Message::RequestVote { term, last } => {
                self.on_request_vote(from, term, last, is_new_term, false);
            }
            Message::RequestVoteInTransfer { term, last } => {
                self.on_request_vote(from, term, last, is_new_term, true);
            }
            Message::Vote { term, granted } => self.on_vote(from, term, granted),
            Message::RequestPreVote { term, last } => self.on_request_pre_vote(from, term, last),
            Message::PreVote { term, granted } => self.on_pre_vote(from, term, granted),
            Message::TimeoutNow { term } => self.on_timeout_now(term),
            // Only the message's term matters, and `adopt_term` has already handled it.
            Message::StaleTerm { .. } => {}
            // `alarm_for` has already checked it.
            Message::Reminder { .. } => {}
            Message::AppendEntries {
                term,
                previous,
                entries,
                commit,
                round,
            } => {
                if let Some(mut follower) = self.follow(from, term) {
                    follower.on_append_entries(from, previous, entries, commit, round);
                }
            }
            Message::Commit { term, last, commit } => {
                if let Some(mut follower) = self.follow(from, term) {
                    follower.on_commit(from, last, commit);
                }
            }
            Message::InstallSnapshot {
                term,
                last,
                number,
                chunks,
                chunk,
                round,
            } => {
                if let Some(mut follower) = self.follow(from, term) {
                    follower.on_install_snapshot(from, last, number, chunks, chunk, round);
                }
            }
            Message::Appended { term, round, .. }
            | Message::NotAppended { term, round, .. }
            | Message::Received { term, round, .. } => {
                if let Some(mut leader) = self.as_leader() {
                    leader.on_response(from, term, round, message);
                }
            }
        }
    }
}

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Handles a follower's response, which may be from an earlier term.
    fn on_response(&mut self, from: ProcessId, term: Term, round: u64, response: Message<M>) {
        if M::CHANGES_MEMBERS && !self.members().replicas().contains(from) {
            return;
        }
        let rules = &self.protocol.rules;
        let confirms = rules.confirms(self.state.term, term);
        if rules.counts_answer(self.state.term, term) {
            match response {
                Message::Appended { matched, .. } => {
                    self.on_appended(from, matched);
                    self.hand_over(from);
                }
                Message::NotAppended {
                    rejected,
                    conflict,
                    first,
                    ..
                } => self.on_not_appended(from, rejected, conflict, first),
                Message::Received { last, next, .. } => self.on_received(from, last, next),
                _ => {}
            }
        }
        if confirms {
            self.on_heard(from);
            self.on_round(from, round);
        }
    }
}

impl<M: StateMachine, R: Rules> Protocol for Raft<M, R> {
    type State = State<M>;
    type Message = Message<M>;
    type Timer = Timer;
    type Durable = Durable<M>;
    type Request = Request<M>;
    type Output = Output<M>;

    const CHECKS_ITS_VALUES: bool = true;

    fn processes(&self) -> usize {
        self.servers
    }

    fn name(&self, process: ProcessId) -> String {
        format!("server {}", number(process))
    }

    fn initial(&self, _: ProcessId) -> State<M> {
        State {
            term: 0,
            voted_for: None,
            log: Log::default(),
            snapshot: None,
            commit: 0,
            applied: Applied::default(),
            taken: None,
            installing: None,
            role: Role::Follower(Follower::default()),
            has_promised: false,
            alarm: None,
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<M>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        if state.alarm.is_some() {
            return;
        }
        let timers = |state: &State<M>| state.timers(self.extensions.minimum_timeout);
        with_timers(state, timers, input, effects, |state, input, effects| {
            debug_assert!(state.is_consistent(), "before {input:?}: {state:?}");
            let mut server = Step::new(self, me, &mut *state, effects);
            match input {
                Input::Start(durable) => server.start(durable),
                Input::Receive { from, message } => server.on_message(from, message),
                Input::Timeout(Timer::Election) => server.campaign(),
                Input::Submit(request) => server.on_request(request),
                Input::Timeout(Timer::Heartbeat) => server.on_heartbeat(),
                Input::Timeout(Timer::Silence) => server.become_follower(None),
                Input::Timeout(Timer::Promise) => server.on_promise_timeout(),
                Input::Timeout(Timer::Lease) => {
                    if let Some(mut leader) = server.as_leader() {
                        leader.on_lease_timeout();
                    }
                }
                Input::Durable(index) => {
                    if let Some(mut leader) = server.as_leader() {
                        leader.on_durable(index);
                    }
                }
            }
            if M::CHANGES_MEMBERS {
                server.reconfigure();
            }
            debug_assert!(state.is_consistent(), "after the step: {state:?}");
        });
    }

    fn assert_consistent(&self, state: &State<M>) {
        assert!(state.is_consistent(), "after the step: {state:?}");
    }

    fn timers(&self, state: &State<M>) -> Vec<Timer> {
        state.timers(self.extensions.minimum_timeout).to_vec()
    }

    /// Uses the term as the epoch, because a leader's heartbeats restart the election timers of
    /// servers in the same or an earlier term (§5.2).
    fn timer_kind(&self, state: &State<M>, timer: &Timer) -> TimerKind {
        let epoch = state.term;
        match (timer, &state.role) {
            (Timer::Election, _) => TimerKind::Campaigns { epoch },
            (Timer::Silence, Role::Follower(Follower { leader: Some(id) })) => {
                TimerKind::Suspects(*id)
            }
            (Timer::Silence | Timer::Lease | Timer::Promise, _) => TimerKind::Plain,
            (Timer::Heartbeat, _) => TimerKind::Heartbeat { epoch },
        }
    }

    fn check_request(&self, state: &State<M>, request: &Request<M>) -> Result<(), codec::Error> {
        let is_leader = matches!(state.role, Role::Leader(_));
        request.check(&state.applied, state.taken.as_deref(), is_leader)
    }

    fn default_timeout(&self, state: &State<M>, timer: &Timer) -> Option<Durations> {
        Some(LogTimeouts::default().deployed().range(state, timer))
    }

    fn clock_assumptions(&self) -> Option<ClockAssumptions<Timer>> {
        self.extensions.leases.then(|| self.lease_assumptions())
    }

    fn has_leases(&self) -> bool {
        self.extensions.leases
    }

    fn claims_leadership(&self, message: &Message<M>) -> bool {
        self.extensions.pre_vote && message.is_request()
    }

    fn has_snapshot_chunk(message: &Message<M>) -> bool {
        matches!(message, Message::InstallSnapshot { .. })
    }

    fn log_event(output: &Output<M>) -> Option<LogEvent> {
        output.event()
    }

    fn durable(&self, state: &State<M>) -> Durable<M> {
        Durable {
            term: state.term,
            voted_for: state.voted_for,
            log: state.log.without_tail(),
            snapshot: state.snapshot.clone(),
        }
    }
}
