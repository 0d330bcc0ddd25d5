//! The history of a walk, which keeps only the recent past.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::sync::Arc;

use derive_where::derive_where;
use quorate::raft::OrMembership;
use quorate::replicated_log::{Index, Term, Ticket};
use quorate_actors::assertions::Observations;
use stateright::actor::{Envelope, Id};

use super::super::client::addressee;
use super::super::history::{Record, contents};
use super::super::logs::Log;
use super::super::machine::{Operation, Output, Request};
use super::super::state::Message;
use super::super::tickets::owner;
use super::super::versioned::{Version, Versioned};
use super::events::{Event, Note};
use super::order::Order;

const COMMITS_MAX: usize = 24;
const ELECTIONS_MAX: usize = 6;

/// The history variable of a walk. Its size is bounded.
#[derive_where(Clone, Hash, PartialEq)]
pub struct Recent<L: Log> {
    /// Each client's last request.
    calls: BTreeMap<u8, Call>,
    order: Order,
    /// Describes the first response that is not linearizable.
    impossible: Option<String>,
    newest_ended: Option<Index>,
    log: Arc<L::History>,
    /// The last reports of elections, from which `log` gets its leaders.
    elections: Arc<Vec<(Id, L::Output)>>,
    /// The highest term that has a leader.
    term: Term,
    /// The last target of a transfer that has campaigned, and its term.
    target: Option<(Id, Term)>,
    /// One bit for each [`Event`].
    events: u32,
    /// The number of commands and queries that have returned.
    pub(super) operations: u64,
    observations: Observations,
}

#[derive(Clone, Debug, Hash, PartialEq)]
struct Call {
    ticket: Ticket,
    /// `None` if the request opens a session.
    operation: Option<Operation<Versioned>>,
    /// The newest version that had been returned when the request began.
    floor: Version,
}

impl<L: Log<Machine = Versioned>> Record<L> for Recent<L> {
    fn new() -> Self {
        Self {
            calls: BTreeMap::new(),
            order: Order::default(),
            impossible: None,
            newest_ended: None,
            log: Arc::new(L::first_history()),
            elections: Arc::default(),
            term: 0,
            target: None,
            events: 0,
            operations: 0,
            observations: Observations::new(),
        }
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
            Message::Report(output) => match output.clone().into() {
                Output::Leads { term } => Some(self.with_leader(sent.src, term, output)),
                _ => self.with_commit(sent.src, output),
            },
            Message::Note(Note::Event(event)) => self.with_event(*event),
            Message::Note(Note::Reads { term }) if *term < self.term => {
                self.with_event(Event::DeposedRead)
            }
            Message::Note(Note::TakesOver { term }) => Some(Self {
                target: Some((sent.src, *term)),
                ..self.clone()
            }),
            _ => None,
        }
    }

    fn with_response(&self, response: &Output<Versioned>) -> Option<Self> {
        let call = self.calls.get(&addressee(response)?)?;
        let operation = call.operation.as_ref()?;
        let mut next = self.clone();
        match (response, operation) {
            (Output::Ended { origin }, Operation::Command(value)) => {
                next.order.abandon_write(*value);
                next.newest_ended = self.newest_ended.max(Some(origin.session));
                next.add(Event::Evicted);
            }
            (Output::Replied { reply, .. } | Output::Answered { reply, .. }, _) => {
                next.operations += 1;
                let verdict = match (reply, operation) {
                    (OrMembership::Machine(reply), Operation::Command(value)) => {
                        next.order.end_write(*value, call.floor, *reply)
                    }
                    (OrMembership::Machine(reply), Operation::Query(())) => {
                        next.order.end_read(call.floor, *reply)
                    }
                    _ => Err("it is a membership"),
                };
                if let Err(why) = verdict {
                    let Call { ticket, floor, .. } = call;
                    next.impossible.get_or_insert(format!(
                        "Request {ticket} began after a client had seen {floor:?}. Its response \
                         {reply:?} is impossible: {why}."
                    ));
                }
            }
            _ => return None,
        }
        Some(next)
    }

    fn is_linearizable(&self) -> bool {
        self.impossible.is_none()
    }

    fn newest_ended(&self) -> Option<Index> {
        self.newest_ended
    }

    /// The operations of a client's earlier requests are forgotten.
    fn has_request(&self, ticket: Ticket, operation: &Option<Operation<Versioned>>) -> bool {
        self.calls.get(&owner(ticket)).is_some_and(|last| {
            ticket < last.ticket || ticket == last.ticket && *operation == last.operation
        })
    }

    fn log(&self) -> &L::History {
        &self.log
    }

    fn describe(&self) -> Vec<String> {
        self.impossible.iter().cloned().collect()
    }
}

impl<L: Log<Machine = Versioned>> Recent<L> {
    pub(super) fn has(&self, event: Event) -> bool {
        self.events & (1 << event as u32) != 0
    }

    fn add(&mut self, event: Event) {
        self.events |= 1 << event as u32;
    }

    fn with_event(&self, event: Event) -> Option<Self> {
        if self.has(event) {
            return None;
        }
        let mut next = self.clone();
        next.add(event);
        Some(next)
    }

    fn with_request(&self, request: &Request<Versioned>) -> Option<Self> {
        let (ticket, operation) = contents(request)?;
        // The client sends its request to every server.
        if self.has_request(ticket, &operation) {
            return None;
        }
        let mut next = self.clone();
        if let Some(Operation::Command(value)) = operation {
            next.order.begin_write(value);
        }
        let floor = self.order.newest;
        next.calls.insert(
            owner(ticket),
            Call {
                ticket,
                operation,
                floor,
            },
        );
        Some(next)
    }

    fn with_commit(&self, server: Id, output: &L::Output) -> Option<Self> {
        let mut log = L::record(&self.log, server, output)?;
        L::keep_commits(&mut log, COMMITS_MAX);
        if log == *self.log {
            return None;
        }
        Some(Self {
            log: Arc::new(log),
            ..self.clone()
        })
    }

    fn with_leader(&self, server: Id, term: Term, output: &L::Output) -> Self {
        let mut next = self.clone();
        next.term = self.term.max(term);
        next.add(Event::Election);
        if self.target == Some((server, term)) {
            next.add(Event::Transferred);
        }

        let elections = Arc::make_mut(&mut next.elections);
        let log = Arc::make_mut(&mut next.log);
        if elections.len() == ELECTIONS_MAX {
            elections.remove(0);
            L::forget_leaders(log);
        }
        elections.push((server, output.clone()));
        for (leader, output) in elections {
            if let Some(longer) = L::record(log, *leader, output) {
                *log = longer;
            }
        }
        next
    }
}

impl<L: Log> Debug for Recent<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("History")
            .field("requests", &self.calls)
            .field("newest", &self.order.newest)
            .field("log", &format_args!("{}", L::show_history(&self.log)))
            .finish()
    }
}
