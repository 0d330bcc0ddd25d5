//! Paxos: agreement on one value in an asynchronous network.
//!
//! *Sources.* L. Lamport: *The Part-Time Parliament*, TOCS 16(2), 1998; *Paxos Made Simple*, 2001,
//! whose terminology and section 2 this module follows; H. Howard, D. Malkhi, A. Spiegelman:
//! *Flexible Paxos: Quorum Intersection Revisited*, 2016, for quorums that differ between the
//! phases.
//!
//! # One decree
//!
//! ```text
//! application     proposer                          acceptor                         learner
//! Propose(v)  →   picks a ballot, forces it
//!                 Prepare(ballot) to each       →   forces the promise, Promise      ↵
//!                 a quorum of promises:
//!                 Accept(ballot, value)         →   forces it, Accepted              →  a quorum in one ballot:
//!                 Chosen                        ←                                      Decision, Chosen
//! ```
//!
//! The proposer adopts the value of the highest-ballot vote that the promises report. It uses its
//! own value only if they report no vote. Once a value is chosen, every higher ballot proposes it,
//! because each phase 1 quorum intersects the quorum that chose the value.
//!
//! An acceptor that has promised a higher ballot rejects the request, and reports that ballot.
//! After a timeout, the proposer retries with a still higher ballot. Proposers resend unanswered
//! requests, and a learner queries the other processes until it learns the decision.
//!
//! # Assumptions
//!
//! Agreement needs no timing assumptions. Messages may be lost, duplicated and delayed, and
//! processes may crash and recover from their disks.
//!
//! Termination does need assumptions (Fischer, Lynch, Paterson, 1985), because two proposers can
//! preempt each other forever. A value is chosen if both of these conditions hold:
//!
//! * A quorum of acceptors stays up.
//! * Eventually, one proposer runs for long enough without competition.
//!
//! # Roles
//!
//! Proposers, acceptors and learners are separate processes. A node that combines roles hosts
//! several processes on one disk. Each instance of the protocol chooses one value (a *decree*).
//!
//! Read [`Rules`] and [`Quorums`] first. The handlers are in `proposer`, `acceptor` and `learner`.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use serde::{Deserialize, Serialize};

use crate::protocol::{
    Data, Effects, Input, NUMBER_MAX, Permute, ProcessId, ProcessSet, Protocol, RAISE_MAX, Step,
    TimerKind, with_timers,
};
use crate::timing::{Durations, PaxosTimeouts, Timeouts};

pub mod acceptor;
mod display;
pub mod learner;
pub mod proposer;
mod quorums;
mod records;
mod rules;
mod timeouts;

pub use acceptor::Acceptor;
pub use learner::Learner;
pub use proposer::{Progress, Proposer};
pub use quorums::{ConfigurationError, Phase, Quorums};
pub use records::{Durable, Record};
pub use rules::{Published, Rules};

/// A ballot number. Ballots are totally ordered. Each belongs to one proposer, which never reuses
/// it.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub struct Ballot {
    /// The round number, which starts at 1 and increases with each attempt.
    pub round: u64,
    /// The proposer that owns the ballot.
    pub proposer: ProcessId,
}

impl Ballot {
    /// Caps this ballot's round, so that a forged message cannot exhaust the round numbers. The cap
    /// is `reached.round` plus [`RAISE_MAX`], where `reached` is the process's current ballot.
    fn within_reach(self, reached: Option<Ballot>) -> Self {
        let highest = reached.map_or(0, |reached| reached.round) + RAISE_MAX;
        Self {
            round: self.round.min(highest),
            ..self
        }
    }
}

/// A ballot, and the value that an acceptor accepted in it.
pub type Vote<V> = (Ballot, V);

/// A message between processes. The first four variants are phases 1a to 2b of *Paxos Made Simple*.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Message<V> {
    /// A proposer asks an acceptor for a promise (1a).
    Prepare {
        /// The ballot to promise.
        ballot: Ballot,
    },
    /// An acceptor grants a promise, and reports its latest vote (1b).
    Promise {
        /// The acceptor will accept nothing below this ballot.
        ballot: Ballot,
        /// The last vote of the acceptor, if it has voted.
        accepted: Option<Vote<V>>,
    },
    /// A proposer asks an acceptor to accept a value (2a).
    Accept {
        /// The ballot of the proposal.
        ballot: Ballot,
        /// The proposed value.
        value: V,
    },
    /// An acceptor informs a learner that it has accepted a value (2b).
    Accepted {
        /// The ballot of the vote.
        ballot: Ballot,
        /// The accepted value.
        value: V,
    },
    /// An acceptor rejects a Prepare or an Accept, because it has promised a higher ballot.
    Rejected {
        /// The rejected ballot.
        ballot: Ballot,
        /// The higher ballot that the acceptor has promised.
        promised: Ballot,
    },
    /// A learner or a proposer announces the chosen value.
    Decision {
        /// The chosen value.
        value: V,
    },
    /// A learner asks for the decision.
    Inquire,
}

impl<V> Message<V> {
    /// Whether every ballot in the message has a round of at most [`NUMBER_MAX`].
    fn is_possible(&self) -> bool {
        let highest = match self {
            Message::Prepare { ballot }
            | Message::Accept { ballot, .. }
            | Message::Accepted { ballot, .. } => *ballot,
            Message::Promise { ballot, accepted } => match accepted {
                Some((accepted, _)) => *ballot.max(accepted),
                None => *ballot,
            },
            Message::Rejected { ballot, promised } => *ballot.max(promised),
            Message::Decision { .. } | Message::Inquire => return true,
        };
        highest.round <= NUMBER_MAX
    }
}

/// A timer of a process.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub enum Timer {
    /// Proposer: the random back-off after a rejection or a restart. When it expires, the proposer
    /// retries with a higher ballot.
    Campaign,
    /// Proposer: resend the current phase's request, which may have been lost.
    Resend,
    /// Learner: query the other processes for the decision.
    Inquire,
}

/// A request from the application to a process.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Request<V> {
    /// Proposer: propose this value. The response is [`Output::Chosen`], which may carry another
    /// proposer's value. A proposer takes only one value from the application.
    Propose(V),
    /// Learner: report the chosen value. Answered by [`Output::Chosen`] as soon as the learner
    /// knows the value.
    Read,
}

/// An output from a process to the application. It may be repeated after a restart.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Output<V> {
    /// Proposer or learner: the chosen value, which never changes.
    Chosen(V),
    /// The request was refused and has no effect.
    Refused(Refusal),
}

/// Why a request was refused.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub enum Refusal {
    /// The proposer is already proposing another value. It will still output the chosen value.
    Busy,
    /// The request is meant for another role.
    Role,
}

/// The state of a process, which depends on its role.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
pub enum State<V> {
    /// A proposer, which runs ballots.
    Proposer(Proposer<V>),
    /// An acceptor, which promises and votes.
    Acceptor(Acceptor<V>),
    /// A learner, which counts votes.
    Learner(Learner<V>),
}

/// Single-decree Paxos: the number of processes in each role, the quorums and the rules. Nodes use
/// the [`Published`] rules.
///
/// Process ids are assigned to the proposers first, then the acceptors, and then the learners.
#[derive(Clone, Debug)]
pub struct Paxos<V, R = Published> {
    proposers: u16,
    learners: u16,
    quorums: Quorums,
    rules: R,
    value: core::marker::PhantomData<fn() -> V>,
}

impl<V: Data> Paxos<V> {
    /// Creates the protocol with the published rules. `quorums` determines the number of acceptors.
    ///
    /// # Errors
    ///
    /// If there is no proposer, if proposers and acceptors together exceed
    /// [`ProcessSet::PROCESSES_MAX`], or if there are more than 65,535 processes.
    pub fn new(
        proposers: usize,
        learners: usize,
        quorums: Quorums,
    ) -> Result<Self, ConfigurationError> {
        Self::with_rules(proposers, learners, quorums, Published)
    }
}

impl<V: Data, R: Rules> Paxos<V, R> {
    /// Like [`Paxos::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`Paxos::new`].
    pub fn with_rules(
        proposers: usize,
        learners: usize,
        quorums: Quorums,
        rules: R,
    ) -> Result<Self, ConfigurationError> {
        let processes = proposers + quorums.acceptors() + learners;
        if proposers == 0 {
            return Err(ConfigurationError::NoProposers);
        }
        let proposers_max = ProcessSet::PROCESSES_MAX - quorums.acceptors();
        if proposers > proposers_max {
            return Err(ConfigurationError::TooManyProposers {
                proposers,
                proposers_max,
            });
        }
        if u16::try_from(processes).is_err() {
            return Err(ConfigurationError::TooManyProcesses { processes });
        }
        Ok(Self {
            proposers: proposers as u16,
            learners: learners as u16,
            quorums: quorums.from(ProcessId(proposers as u16)),
            rules,
            value: core::marker::PhantomData,
        })
    }

    /// The acceptors, and which sets of them are quorums.
    pub fn quorums(&self) -> &Quorums {
        &self.quorums
    }

    /// The proposers' ids.
    pub fn proposers(&self) -> impl Iterator<Item = ProcessId> + use<V, R> {
        (0..self.proposers).map(ProcessId)
    }

    /// The acceptors' ids.
    pub fn acceptors(&self) -> impl Iterator<Item = ProcessId> + use<V, R> {
        let first = self.proposers;
        (first..first + self.quorums.acceptors() as u16).map(ProcessId)
    }

    /// The learners' ids.
    pub fn learners(&self) -> impl Iterator<Item = ProcessId> + use<V, R> {
        let first = self.proposers + self.quorums.acceptors() as u16;
        (first..first + self.learners).map(ProcessId)
    }

    fn is_acceptor(&self, process: ProcessId) -> bool {
        self.quorums.contains(process)
    }

    fn is_proposer(&self, process: ProcessId) -> bool {
        process.0 < self.proposers
    }

    fn is_learner(&self, process: ProcessId) -> bool {
        process.index() < self.processes()
            && !self.is_proposer(process)
            && !self.is_acceptor(process)
    }
}

impl<V: Data, R: Rules> Protocol for Paxos<V, R> {
    type State = State<V>;
    type Message = Message<V>;
    type Timer = Timer;
    type Durable = Durable<V>;
    type Request = Request<V>;
    type Output = Output<V>;

    fn processes(&self) -> usize {
        usize::from(self.proposers) + self.quorums.acceptors() + usize::from(self.learners)
    }

    fn name(&self, process: ProcessId) -> String {
        let ProcessId(id) = process;
        if self.is_proposer(process) {
            return format!("proposer {id}");
        }
        match self.is_acceptor(process) {
            true => format!("acceptor {id}"),
            false => format!("learner {id}"),
        }
    }

    fn initial(&self, me: ProcessId) -> State<V> {
        if self.is_proposer(me) {
            return State::Proposer(Proposer::default());
        }
        match self.is_acceptor(me) {
            true => State::Acceptor(Acceptor::default()),
            false => State::Learner(Learner::default()),
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<V>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        if let Input::Receive { message, .. } = &input
            && !message.is_possible()
        {
            return;
        }
        with_timers(
            state,
            running_timers,
            input,
            effects,
            |state, input, effects| match state {
                State::Proposer(proposer) => {
                    Step::new(self, me, proposer, effects).on_input(input);
                }
                State::Acceptor(acceptor) => {
                    Step::new(self, me, acceptor, effects).on_input(input);
                }
                State::Learner(learner) => Step::new(self, me, learner, effects).on_input(input),
            },
        );
    }

    fn timers(&self, state: &State<V>) -> Vec<Timer> {
        running_timers(state).to_vec()
    }

    fn default_timeout(&self, state: &State<V>, timer: &Timer) -> Option<Durations> {
        Some(PaxosTimeouts::default().range(state, timer))
    }

    fn timer_kind(&self, _: &State<V>, timer: &Timer) -> TimerKind {
        match timer {
            Timer::Campaign => TimerKind::Campaigns { epoch: 0 },
            Timer::Resend | Timer::Inquire => TimerKind::Plain,
        }
    }

    fn durable(&self, state: &State<V>) -> Durable<V> {
        match state {
            State::Proposer(proposer) => Durable {
                campaign: proposer.campaign.clone(),
                ..Durable::default()
            },
            State::Acceptor(Acceptor { promised, accepted }) => Durable {
                promised: *promised,
                accepted: accepted.clone(),
                ..Durable::default()
            },
            State::Learner(_) => Durable::default(),
        }
    }
}

fn running_timers<V: Data>(state: &State<V>) -> &'static [Timer] {
    match state {
        State::Proposer(proposer) => proposer.timers(),
        State::Acceptor(_) => &[],
        State::Learner(learner) => learner.timers(),
    }
}
