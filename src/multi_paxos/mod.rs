//! Multi-Paxos: one instance of Paxos for each slot of a log, and a state machine that applies the
//! chosen values in order.
//!
//! *Sources.* L. Lamport: *Paxos Made Simple*, 2001, to which plain section numbers refer. H.
//! Howard, R. Mortier: *Paxos vs Raft*, 2020. D. Ongaro's thesis, 2014, for reads and Pre-Vote.
//!
//! Every server is a proposer, an acceptor and a learner. One ballot covers all slots, so a leader
//! runs phase 1 once, and only phase 2 from then on (§3). In the diagram, a *forced* write must be
//! durable before the server sends anything further, whereas a *lazy* write need not be.
//!
//! ```text
//! client      proposer                               acceptor
//!             Prepare                             →  promises, forced
//!             adopts the highest vote in each slot ← Promise, with its votes
//!             proposes all adopted values again
//! Propose  →  accepts, lazily
//!             Accept                              →  accepts, forced
//!             a quorum has accepted the slots:    ←  Accepted
//!             commits, applies, Replied
//!             Commit                              →  commits, applies
//! ```
//!
//! Any server that can reach a quorum can lead, because it catches up in phase 1. The members are
//! fixed. Requests, timers and the driver's duties are the same as in [Raft](crate::raft).
//!
//! ```
//! use quorate::cluster::Cluster;
//! use quorate::multi_paxos::MultiPaxos;
//! use quorate::protocol::ProcessId;
//! use quorate::replicated_log::{Limits, Proposal, Register, Request, Timer};
//!
//! let mut cluster = Cluster::new(MultiPaxos::<Register>::new(3, Limits::default())?, 0);
//! let (leader, follower) = (ProcessId(0), ProcessId(1));
//! cluster.expire(leader, Timer::Election);
//! cluster.settle();
//! let write = Proposal::Command { origin: None, command: 7 };
//! cluster.submit(leader, Request::Propose(vec![write]));
//! cluster.settle();
//! assert_eq!(cluster.state(follower).unwrap().applied.machine, Register(vec![7]));
//! # Ok::<(), quorate::replicated_log::ConfigurationError>(())
//! ```
//!
//! Read [`Rules`], [`Message`] and [`State`] first. The handlers are in `acceptor`, `candidate`
//! (phase 1), `leader` (phase 2), `learner`, `reads`, `snapshot`, `span`, `transfer` and `rollback`.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::marker::PhantomData;

use derive_where::derive_where;

use crate::codec;
use crate::protocol::{
    Effects, Input, LogEvent, ProcessId, ProcessSet, Protocol, Step, TimerKind, with_timers,
};
use crate::replicated_log::{
    self, ConfigurationError, Limits, Refusal, Request, StateMachine, Timer, number, server_ids,
};
use crate::timing::{Durations, LogTimeouts, Timeouts};

pub mod acceptor;
pub mod candidate;
mod display;
pub mod extensions;
mod hint;
mod leader;
pub mod learner;
mod log;
mod messages;
mod reads;
mod records;
mod rollback;
mod rules;
mod snapshot;
mod span;
mod state;
mod timeouts;
mod transfer;

pub use crate::paxos::Phase;
pub use extensions::Extensions;
pub use log::Log;
pub use messages::{Message, Output};
pub use records::{Durable, Record};
pub use rules::{Published, Rules};
pub use span::Span;
pub use state::{Candidate, Leader, Role, State};

/// A ballot number. With `n` servers, the server with id `i` owns `i + 1`, `i + 1 + n` and so on.
pub type Ballot = u64;
/// An index into the log. The first slot is 1.
pub type Slot = u64;

/// The Multi-Paxos protocol, configured with its servers, rules and limits.
#[derive_where(Clone, Debug; R)]
pub struct MultiPaxos<M, R: Rules = Published> {
    servers: ProcessSet,
    limits: Limits,
    extensions: Extensions,
    rules: R,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> MultiPaxos<M> {
    /// Creates the protocol with the published rules and the given number of servers.
    ///
    /// # Errors
    ///
    /// If there are no servers, or more than a [`ProcessSet`] holds, or if a limit that must be
    /// positive is zero.
    pub fn new(servers: usize, limits: Limits) -> Result<Self, ConfigurationError> {
        Ok(Self {
            servers: server_ids(servers, &limits)?,
            limits,
            extensions: Extensions::default(),
            rules: Published,
            machine: PhantomData,
        })
    }
}

impl<M: StateMachine, R: Rules> MultiPaxos<M, R> {
    /// Sets the extensions. By default, all are disabled.
    #[must_use]
    pub fn with_extensions(self, extensions: Extensions) -> Self {
        Self { extensions, ..self }
    }

    /// Replaces the rules, and keeps all other settings.
    pub fn by_rules<Other: Rules>(self, rules: Other) -> MultiPaxos<M, Other> {
        MultiPaxos {
            servers: self.servers,
            limits: self.limits,
            extensions: self.extensions,
            rules,
            machine: PhantomData,
        }
    }

    fn is_quorum(&self, phase: Phase, servers: ProcessSet) -> bool {
        self.rules
            .is_quorum(phase, servers.len(), self.servers.len())
    }
}

type ServerStep<'a, M, R> = Step<'a, MultiPaxos<M, R>, &'a mut State<M>>;

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    fn on_request(&mut self, request: Request<M>) {
        match request {
            Request::Propose(proposals) => self.on_propose(proposals),
            Request::Read(reads) => self.on_read(reads),
            Request::TakeSnapshot => self.on_take_snapshot(),
            Request::Compact => self.on_compact(),
            Request::Transfer(to) => self.on_transfer(to),
        }
    }

    fn on_message(&mut self, from: ProcessId, message: Message<M>) {
        if from == self.me || !self.protocol.servers.contains(from) || !message.is_possible() {
            return;
        }
        if let Some(alarm) = self.alarm_for(&message) {
            return self.raise(message.ballot(), alarm);
        }
        match message {
            Message::RequestPreVote { .. } | Message::Fingerprint { .. } => {}
            // `alarm_for` has already checked these two.
            Message::Reminder { .. } => {}
            Message::Accept { ballot, .. } if let Some((slot, value)) = message.resent_value() => {
                self.on_resent_value(ballot, slot, value);
            }
            Message::Accept { ballot, .. } if let Some((slot, hint)) = message.hint() => {
                self.on_hint(from, ballot, slot, hint);
            }
            Message::RequestPreVoteHolding { ballot, held } => {
                self.on_request_pre_vote(from, ballot, held);
            }
            Message::PreVote { ballot } => self.on_pre_vote(from, ballot),
            Message::Prepare {
                ballot,
                after,
                chunk,
            } => self.on_prepare(from, ballot, after, chunk),
            Message::PrepareHolding { ballot, held } => {
                self.on_prepare(from, ballot, self.shared(held, held.after), 0);
            }
            Message::Promising { ballot } => self.on_promising(from, ballot),
            Message::Promise {
                ballot,
                after,
                votes,
                last,
            } => self.on_promise(from, ballot, after, votes, last),
            Message::Compacted { ballot, part } => self.on_compacted(from, ballot, part),
            Message::Accept {
                ballot,
                after,
                entries,
                commit,
                round,
            } => self.on_accept(from, ballot, (after, entries), commit, round),
            Message::Commit { ballot, commit } => self.on_commit(from, ballot, commit),
            Message::Learn { ballot, chosen } => self.on_learn(from, ballot, chosen),
            Message::TimeoutNow { ballot } => self.on_timeout_now(ballot),
            Message::Install {
                ballot,
                part,
                round,
            } => self.on_install(from, ballot, part, round),
            Message::Accepted { ballot, round, .. }
            | Message::Missing { ballot, round, .. }
            | Message::Received { ballot, round, .. } => {
                self.on_response(from, ballot, round, message);
            }
            Message::Rejected { ballot } => _ = self.promise(Phase::One, ballot),
        }
    }

    fn peers(&self) -> impl Iterator<Item = ProcessId> + use<M, R> {
        let mut peers = self.protocol.servers;
        peers.remove(self.me);
        peers.iter()
    }

    fn output(&mut self, output: replicated_log::Output<M>) {
        self.emit(Output::Common(output));
    }

    fn refuse(&mut self, request: Request<M>, why: Refusal) {
        self.output(replicated_log::Output::Refused { request, why });
    }

    /// Refuses a request because this server is not the leader, and names the leader if it is
    /// known.
    fn redirect(&mut self, request: Request<M>) {
        let leader = self.state.leader(self.me);
        self.refuse(request, Refusal::NotLeader { leader });
    }
}

impl<M: StateMachine, R: Rules> Protocol for MultiPaxos<M, R> {
    type State = State<M>;
    type Message = Message<M>;
    type Timer = Timer;
    type Durable = Durable<M>;
    type Request = Request<M>;
    type Output = Output<M>;

    const CHECKS_ITS_VALUES: bool = true;

    fn processes(&self) -> usize {
        self.servers.len()
    }

    fn name(&self, process: ProcessId) -> String {
        format!("server {}", number(process))
    }

    fn initial(&self, _: ProcessId) -> State<M> {
        State::default()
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
        let timers = |state: &State<M>| state.timers(self.extensions.pre_vote);
        with_timers(state, timers, input, effects, |state, input, effects| {
            let mut server = Step::new(self, me, state, effects);
            match input {
                Input::Start(durable) => server.start(durable),
                Input::Receive { from, message } => server.on_message(from, message),
                Input::Submit(request) => server.on_request(request),
                Input::Timeout(Timer::Election) => server.campaign(),
                Input::Timeout(Timer::Heartbeat) => server.on_heartbeat(),
                Input::Timeout(Timer::Silence) => server.become_follower(None),
                // Multi-Paxos never sets these timers.
                Input::Timeout(Timer::Lease | Timer::Promise) => {}
                Input::Durable(slot) => server.on_durable(slot),
            }
        });
    }

    fn timers(&self, state: &State<M>) -> Vec<Timer> {
        state.timers(self.extensions.pre_vote).to_vec()
    }

    fn timer_kind(&self, state: &State<M>, timer: &Timer) -> TimerKind {
        let epoch = state.promised;
        match (timer, &state.role) {
            (Timer::Election, _) => TimerKind::Campaigns { epoch },
            (Timer::Silence, Role::Follower(Some(leader))) => TimerKind::Suspects(*leader),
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

    fn claims_leadership(&self, message: &Message<M>) -> bool {
        self.extensions.pre_vote && message.is_request()
    }

    fn has_snapshot_chunk(message: &Message<M>) -> bool {
        matches!(message, Message::Install { .. } | Message::Compacted { .. })
    }

    fn log_event(output: &Output<M>) -> Option<LogEvent> {
        match output {
            Output::Chosen { .. } => Some(LogEvent::Committed),
            Output::Common(output) => output.event(),
        }
    }

    fn durable(&self, state: &State<M>) -> Durable<M> {
        Durable {
            promised: state.promised,
            log: state.log.behind(state.log.before()),
            snapshot: state.snapshot.clone(),
        }
    }
}
