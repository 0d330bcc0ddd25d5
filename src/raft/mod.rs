//! Raft: a replicated log, and a state machine that applies it.
//!
//! *Sources.* D. Ongaro, J. Ousterhout: *In Search of an Understandable Consensus Algorithm (Extended Version)*, 2014,
//! "the paper": a section without a source is one of it; D. Ongaro: *Consensus: Bridging Theory and Practice*, Stanford, 2014,
//! "the thesis".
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
//! # What a driver owes the core, in this order
//!
//! 1. *One process, one thread of control.* Step the server with [`Input::Start`] and what its disk holds (the fold of all
//!    its records, [`DiskState::apply`](crate::protocol::DiskState::apply)) before anything else; then with one input at a time.
//! 2. *Batches.* Put commands that arrive meanwhile into one [`Request::Propose`], and queries into one [`Request::Read`]: a
//!    step costs one message to each follower and one record, however many entries there are.
//! 3. *Effects, in order, through one [`HoldBack`](crate::protocol::HoldBack) queue.* A follower's response waits for its
//!    record. A leader's messages do not wait for the leader's record: the leader overlaps its disk with the network (thesis
//!    §10.2.1), and requests an [`Input::Durable`] when its record is durable.
//! 4. *One sync for many records*; then the effects that waited for them.
//! 5. *Timers.* [`LogTimeouts`](crate::timing::LogTimeouts) has their durations, and the number of heartbeats for [`Extensions`].
//!    The heartbeat must be well above the time of a message and its response, and the election timeout is random (§5.6, §9.3).
//! 6. *Messages* may be lost, duplicated and delayed. They should rarely overtake each other: a leader takes that for loss.
//!    While a long message is arriving, step its receiver with its [keep-alive](Message::keep_alive).
//! 7. *Outputs.* [`Output::Replied`] answers a session's command, [`Output::Answered`] a query. [`Output::Refused`] returns a
//!    rejected request with the reason. A client without an answer retries, at any server; its command is applied once if it has
//!    a session.
//! 8. *Snapshots.* When the log has grown too long, submit [`Request::Compact`]. If the state is large: submit [`Request::TakeSnapshot`]
//!    first, write the snapshot to the disk in the background, and submit [`Request::Compact`] once it is there.
//!
//! # The modules, in the order in which to read them
//!
//! [`Rules`] names every decision with its source. [`Message`], [`Record`], [`Request`] and [`Output`] are the interface. `state`
//! is Figure 2's state, `log` the log, `roles` the context of a handler. Then come the handlers: `election`, `replication`,
//! `commitment`, `snapshot`, `reads`, `transfer` and `reconfiguration`. The dispatch is
//! at the end of this module. [`Membership`] says which servers vote, and [`WithMembers`] shows how
//! to change it. [`Limits`] bounds everything that may pile up. [`Extensions`] are the thesis's
//! optional ones. [`replicated_log`](crate::replicated_log) has the parts that Multi-Paxos uses too, such as sessions.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::marker::PhantomData;

use derive_where::derive_where;

use crate::protocol::{
    Effects, Input, ProcessId, ProcessSet, Protocol, Step, TimerKind, with_timers,
};
use crate::replicated_log::server_ids;
use roles::{LeaderStep, ServerStep};

mod commitment;
mod configuration;
mod display;
mod election;
mod extensions;
mod log;
mod membership;
mod messages;
mod or_membership;
mod reads;
mod reconfiguration;
mod records;
mod replication;
mod roles;
mod rules;
mod snapshot;
mod state;
mod transfer;
mod with_members;

pub(crate) use crate::replicated_log::number;
#[doc(no_inline)]
pub use crate::replicated_log::{
    Applied, Batch, ChangeError, Chunk, ClientId, ConfigurationError, ENTRY_BYTES, Entries, Entry,
    Index, Installing, Limits, Membership, Origin, Outcome, Output, PendingReads, Position,
    Progress, Proposal, Refusal, Register, Request, SESSIONS_MAX, Sending, SentSnapshot, Session,
    Sessions, Snapshot, Stage, StateMachine, Term, Ticket, Timer, Transfer,
};
pub use configuration::Configuration;
pub use extensions::Extensions;
pub use log::Log;
pub use membership::Members;
pub use messages::Message;
pub use or_membership::OrMembership;
pub(crate) use reconfiguration::concern_members;
pub use records::{Durable, Record};
pub use rules::{Published, Purpose, Rules};
pub use state::{Follower, Leader, Role, State};
pub use with_members::{Encoding, MemberState, WithMembers};

/// The protocol: servers, rules, limits.
#[derive_where(Clone, Debug; R)]
pub struct Raft<M, R: Rules = Published> {
    servers: usize,
    /// The ids below `servers`.
    ids: ProcessSet,
    first_voters: ProcessSet,
    lag_max: u64,
    has_minimum_timeout: bool,
    limits: Limits,
    extensions: Extensions,
    rules: R,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> Raft<M> {
    /// The published protocol, for this number of servers.
    ///
    /// # Errors
    ///
    /// If there are no servers, or more than a [`ProcessSet`] holds, or if a limit lets nothing happen.
    pub fn new(servers: usize, limits: Limits) -> Result<Self, ConfigurationError> {
        Self::with_rules(servers, limits, Published)
    }
}

impl<M: StateMachine, R: Rules> Raft<M, R> {
    /// The protocol by other rules.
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
            has_minimum_timeout: false,
            limits,
            extensions: Extensions::default(),
            rules,
            machine: PhantomData,
        })
    }

    /// This protocol with these extensions.
    #[must_use]
    pub fn with_extensions(self, extensions: Extensions) -> Self {
        Self { extensions, ..self }
    }

    /// Starts the cluster with only these voters. The other servers wait until a
    /// [change](WithMembers) adds them. All servers must be given the same first voters.
    ///
    /// # Errors
    ///
    /// If the set is empty, or has an id that is not below the number of servers.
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

    /// Promotes a learner once it lacks at most this many committed entries. The default is 0,
    /// which a learner may never reach while clients keep writing. [`Rules::may_lag`] also limits
    /// the size and the kind of these entries.
    #[must_use]
    pub fn with_lag_max(self, lag_max: u64) -> Self {
        Self { lag_max, ..self }
    }

    /// Makes a follower ignore candidates only for the *minimum* election timeout after it last
    /// heard from its leader (thesis §4.2.3). Otherwise it does so until its own random timeout,
    /// and a failover waits for the slowest server of a majority.
    ///
    /// A follower that has a leader then sets [`Timer::Heartbeat`], which must run for the minimum
    /// election timeout.
    #[must_use]
    pub fn with_minimum_timeout(self) -> Self {
        Self {
            has_minimum_timeout: true,
            ..self
        }
    }

    /// This protocol with the same settings, by other rules.
    pub fn by_rules<Other: Rules>(self, rules: Other) -> Raft<M, Other> {
        Raft {
            servers: self.servers,
            ids: self.ids,
            first_voters: self.first_voters,
            lag_max: self.lag_max,
            has_minimum_timeout: self.has_minimum_timeout,
            limits: self.limits,
            extensions: self.extensions,
            rules,
            machine: PhantomData,
        }
    }

    /// The limits.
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
        // A sender need not be in this server's membership, which may be outdated (thesis §4.1).
        let is_peer = from != self.me && self.protocol.ids.contains(from);
        if !is_peer || !message.is_possible() {
            return;
        }
        if self.ignores(from, &message) {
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
            // A deposed leader has adopted the term above.
            Message::StaleTerm { .. } => {}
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
    /// A server responds to a message of this leader, or of an earlier leader's term.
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
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<M>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let timers = |state: &State<M>| state.timers(self.has_minimum_timeout);
        with_timers(state, timers, input, effects, |state, input, effects| {
            debug_assert!(state.is_consistent(), "before {input:?}: {state:?}");
            let mut server = Step::new(self, me, &mut *state, effects);
            match input {
                Input::Start(durable) => server.start(durable),
                Input::Receive { from, message } => server.on_message(from, message),
                Input::Timeout(Timer::Election) => server.campaign(),
                Input::Submit(request) => server.on_request(request),
                Input::Timeout(Timer::Heartbeat) => server.on_heartbeat(),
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

    fn timers(&self, state: &State<M>) -> Vec<Timer> {
        state.timers(self.has_minimum_timeout).to_vec()
    }

    /// Heartbeats of a leader restart the election timers of its term, and those of earlier terms (§5.2).
    fn timer_kind(&self, state: &State<M>, timer: &Timer) -> TimerKind {
        let epoch = state.term;
        match (timer, &state.role) {
            (Timer::Election, _) => TimerKind::Campaigns { epoch },
            (Timer::Heartbeat, Role::Follower(Follower { leader: Some(id) })) => {
                TimerKind::Suspects(*id)
            }
            (Timer::Heartbeat, _) => TimerKind::Heartbeat { epoch },
        }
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
