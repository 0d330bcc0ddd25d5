//! The history has the clients' requests and responses, and what the servers report about the log.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::hash::Hash;

use derive_where::derive_where;
use itertools::Itertools;
use quorate::raft::OrMembership;
use quorate::replicated_log::{Index, Proposal, Ticket};
use quorate_actors::assertions::Observations;
use quorate_actors::clients::linearizability::{self, blame, is_linearizable};
use stateright::actor::Envelope;

use super::client::addressee;
use super::logs::Log;
use super::machine::{Machine, Operation, Output, Reply, Request, Specification};
use super::rollbacks::Losses;
use super::state::Message;
use super::tickets::owner;

type Judged<M> = linearizability::Operation<Specification<M>>;

/// Stateright's history variable, as the invariants read it. A crash does not erase it.
pub trait Record<L: Log>: Clone + Debug + Hash + PartialEq + Send + Sync + 'static {
    fn new() -> Self;

    /// Returns `None` if the message changes nothing.
    fn after_sending(&self, sent: Envelope<&Message<L>>) -> Option<Self>;

    /// The history after a client has accepted a response.
    fn with_response(&self, response: &Output<L::Machine>) -> Option<Self>;

    /// Whether one copy of the machine could have given all replies, if each operation took effect
    /// at some moment between its request and its response (Herlihy and Wing, 1990).
    fn is_linearizable(&self) -> bool;

    /// The newest session that a server has reported as ended to its client.
    fn newest_ended(&self) -> Option<Index>;

    /// Whether a client has sent this request. `None` stands for a new session.
    fn has_request(&self, ticket: Ticket, operation: &Option<Operation<L::Machine>>) -> bool;

    fn log(&self) -> &L::History;

    /// What the servers have reported about their steps.
    fn observations(&self) -> &Observations;

    /// The lines that end a counterexample.
    fn describe(&self) -> Vec<String>;
}

/// The complete history of a scenario.
#[derive_where(Clone, Hash, PartialEq)]
pub struct History<L: Log> {
    pub(super) calls: BTreeMap<Ticket, Call<L::Machine>>,
    log: L::History,
    observations: Observations,
    pub(super) losses: Losses,
}

/// A client's request, and its outcome so far.
#[derive_where(Clone, Hash, PartialEq)]
pub struct Call<M: Machine> {
    /// `None` if the request opens a session.
    pub operation: Option<Operation<M>>,
    /// The operations that had returned when this operation began.
    pub after: Vec<Ticket>,
    pub outcome: Outcome<M>,
}

#[derive_where(Clone, Hash, PartialEq)]
pub enum Outcome<M: Machine> {
    Pending,
    Opened,
    Returned(Reply<M>),
    /// The history was linearizable until the client received this reply.
    Impossible(Reply<M>),
    /// This session has ended, and the command may or may not have been applied.
    Ended(Index),
}

impl<L: Log> History<L> {
    /// The elections and commits that the servers have reported.
    pub fn reports(&self) -> &L::History {
        &self.log
    }

    /// The commands and the queries, with their tickets. One with an unknown outcome is pending.
    fn operations(&self) -> (Vec<Ticket>, Vec<Judged<L::Machine>>) {
        let calls = || {
            self.calls
                .iter()
                .filter_map(|(ticket, call)| Some((*ticket, call, call.operation.clone()?)))
        };
        let tickets = calls().map(|(ticket, ..)| ticket).collect_vec();
        let mut operations = Vec::new();
        for (_, call, request) in calls() {
            let result = match &call.outcome {
                Outcome::Returned(reply) | Outcome::Impossible(reply) => Some(reply.clone()),
                Outcome::Pending | Outcome::Opened | Outcome::Ended(_) => None,
            };
            let after = tickets
                .iter()
                .positions(|it| call.after.contains(it))
                .collect();
            operations.push(linearizability::Operation {
                request,
                result,
                after,
            });
        }
        (tickets, operations)
    }

    fn with_request(&self, request: &Request<L::Machine>) -> Option<Self> {
        let (ticket, operation) = contents(request)?;
        // The client sends its request to every server.
        if self.calls.contains_key(&ticket) {
            return None;
        }
        let mut next = self.clone();
        let mut after = Vec::new();
        if operation.is_some() {
            for (earlier, call) in &self.calls {
                if let Outcome::Returned(_) | Outcome::Impossible(_) = call.outcome {
                    after.push(*earlier);
                }
            }
        }
        let call = Call {
            operation,
            after,
            outcome: Outcome::Pending,
        };
        next.calls.insert(ticket, call);
        Some(next)
    }
}

impl<L: Log> Record<L> for History<L> {
    fn new() -> Self {
        Self {
            calls: BTreeMap::new(),
            log: L::first_history(),
            observations: Observations::new(),
            losses: Losses::default(),
        }
    }

    fn is_linearizable(&self) -> bool {
        let mut calls = self.calls.values();
        !calls.any(|call| matches!(call.outcome, Outcome::Impossible(_)))
    }

    fn newest_ended(&self) -> Option<Index> {
        let ended = self.calls.values().filter_map(|call| match call.outcome {
            Outcome::Ended(session) => Some(session),
            _ => None,
        });
        ended.max()
    }

    fn has_request(&self, ticket: Ticket, operation: &Option<Operation<L::Machine>>) -> bool {
        self.calls
            .get(&ticket)
            .is_some_and(|it| it.operation == *operation)
    }

    fn log(&self) -> &L::History {
        &self.log
    }

    fn observations(&self) -> &Observations {
        &self.observations
    }

    fn after_sending(&self, sent: Envelope<&Message<L>>) -> Option<Self> {
        match sent.msg {
            Message::Request(request) => self.with_request(request),
            Message::Observation(observation) => {
                let mut next = self.clone();
                next.observations.insert(*observation);
                Some(next)
            }
            Message::Rollback(event) => Some(Self {
                losses: self.losses.after(*event)?,
                ..self.clone()
            }),
            Message::Report(output) => Some(Self {
                log: L::record(&self.log, sent.src, output)?,
                ..self.clone()
            }),
            _ => None,
        }
    }

    fn with_response(&self, response: &Output<L::Machine>) -> Option<Self> {
        let client = addressee(response)?;
        let ticket = *self.calls.keys().rfind(|it| owner(**it) == client)?;
        let mut next = self.clone();
        let outcome = match response {
            Output::Replied { reply, .. } | Output::Answered { reply, .. } => {
                next.calls.get_mut(&ticket)?.outcome = Outcome::Returned(reply.clone());
                let (_, operations) = next.operations();
                if self.is_linearizable()
                    && !is_linearizable(&Specification::default(), &operations)
                {
                    Outcome::Impossible(reply.clone())
                } else {
                    Outcome::Returned(reply.clone())
                }
            }
            Output::Ended { origin } => Outcome::Ended(origin.session),
            _ => Outcome::Opened,
        };
        next.calls.get_mut(&ticket)?.outcome = outcome;
        Some(next)
    }

    fn describe(&self) -> Vec<String> {
        if self.calls.is_empty() {
            return vec!["No client has sent a request.".to_owned()];
        }
        let mut lines = Vec::from_iter(self.losses.describe());
        lines.push("The clients' history:".to_owned());
        for (ticket, call) in &self.calls {
            let mut line = format!("  client {}, request {ticket}", owner(*ticket));
            if !call.after.is_empty() {
                line += &format!(" (after {})", call.after.iter().join(", "));
            }
            lines.push(format!("{line}: {call:?}"));
        }
        for (ticket, call) in &self.calls {
            if let Outcome::Impossible(reply) = &call.outcome {
                lines.push(format!(
                    "The response to request {ticket} is impossible. Whichever order the \
                     operations took effect in, a single machine would not return {reply:?}."
                ));
            }
        }
        let (tickets, operations) = self.operations();
        if !self.is_linearizable()
            && let Some(blame) = blame(&Specification::default(), &operations)
            && let Some(missed) = blame.missed
        {
            lines.push(format!(
                "Request {} has missed request {}, which had taken effect before it began.",
                tickets[blame.culprit], tickets[missed]
            ));
        }
        lines
    }
}

/// The ticket and the operation of a client's request.
pub fn contents<M: Machine>(request: &Request<M>) -> Option<(Ticket, Option<Operation<M>>)> {
    match request {
        Request::Read(reads) => {
            let (ticket, query) = reads.first()?;
            Some((*ticket, Some(Operation::Query(query.clone()))))
        }
        Request::Propose(proposals) => match proposals.first()?.clone() {
            Proposal::OpenSession { ticket, .. } => Some((ticket, None)),
            Proposal::Command {
                command: OrMembership::Machine(tagged),
                ..
            } => Some((tagged.ticket, Some(Operation::Command(tagged.command)))),
            Proposal::Command { .. } => None,
        },
        _ => None,
    }
}

impl<M: Machine> Debug for Call<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.operation {
            Some(Operation::Command(command)) => write!(f, "command {command:?}")?,
            Some(Operation::Query(query)) => write!(f, "query {query:?}")?,
            None => write!(f, "a new session")?,
        }
        match &self.outcome {
            Outcome::Pending => write!(f, " is pending"),
            Outcome::Opened => write!(f, " is open"),
            Outcome::Returned(reply) => write!(f, " returned {reply:?}"),
            Outcome::Impossible(reply) => write!(f, " returned the impossible {reply:?}"),
            Outcome::Ended(session) => write!(f, " found session {session} ended"),
        }
    }
}

impl<L: Log> Debug for History<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("History")
            .field("requests", &self.calls)
            .field("log", &format_args!("{}", L::show_history(&self.log)))
            .finish()
    }
}
