//! What the service needs to know about a state machine.

use std::fmt::Debug;
use std::time::Duration;

use quorate::raft;
use quorate::replicated_log::StateMachine;
use quorate::roster::{Changes, Update};

use super::{NewView, PageRequest, Response, Values, View, ViewId, WaitingClient};
use crate::environment::Levels;
use crate::schema::Schema;
use crate::storage::{self, Version1Log};

/// A state machine that also keeps the cluster's roster.
pub trait Machine: StateMachine {
    /// What clients send and receive.
    type Values: Values<Query = Self::Query, Reply = Self::Reply>;
    type Extras: Extras<Self>;

    /// The name of the service on Raft, in handshakes and stores.
    const ON_RAFT: &'static str;

    /// Whether a user has written the machine. Its snapshots must then read back before they
    /// replace the log, and a node's certificate lets the user's program call the service.
    const IS_USERS: bool;

    /// Turns a client's command into one of the log, or returns the response that refuses it.
    fn accept_command(
        command: <Self::Values as Values>::Command,
    ) -> Result<Self::Command, Response<()>>;

    fn accept_query(query: &Self::Query) -> Result<(), Response<()>>;

    /// Whether a query reads a page of a range, which costs far more than other queries.
    fn is_range(_query: &Self::Query) -> bool {
        false
    }

    /// A cheap query, with which a node only confirms that it leads.
    fn empty_query() -> Self::Query;

    /// Whether a node with a nearly full disk refuses the command.
    fn stores_a_value(command: &Self::Command) -> bool;

    /// The size that a snapshot would have, in bytes. If this is unknown, the node takes no early
    /// snapshots to reclaim space.
    fn live_bytes(&self) -> Option<u64> {
        None
    }

    /// The value of [`Status::keys`](super::Status::keys).
    fn keys(&self) -> u64 {
        0
    }

    /// Why the latest snapshot would not restore this machine, if that is known.
    fn snapshot_flaw(&self) -> Option<String> {
        None
    }

    fn changes(&self) -> &Changes;

    fn update_command(update: Update) -> Self::Command;

    /// Converts a Raft log from version 1 of the record format.
    fn migrate(log: Version1Log) -> Result<Vec<raft::Record<Self>>, storage::Error> {
        Err(log.refusal())
    }
}

/// The part of a node's service that only one kind of machine has.
pub trait Extras<M: StateMachine>: Debug + Send + 'static {
    /// Called at the end of each iteration of the event loop.
    fn turned(&mut self, state: &View<'_, M>);

    /// Called with the duration of each iteration.
    fn was_busy(&mut self, _time: Duration) {}

    /// The schema of a user's application.
    fn schema(&self) -> Option<Schema> {
        None
    }

    /// Called once a linearizable read has confirmed that the state is current.
    fn begin_view(
        &mut self,
        _view: NewView<M::Query>,
        client: &WaitingClient,
        _state: &View<'_, M>,
    ) {
        client.respond(unsupported(VIEWS));
    }

    fn send_page(&mut self, _request: PageRequest<M::Query>, client: &WaitingClient) {
        client.respond(unsupported(VIEWS));
    }

    fn release_view(&mut self, _view: ViewId, client: &WaitingClient) {
        client.respond(unsupported(VIEWS));
    }

    fn hashes(&self, client: &WaitingClient) {
        client.respond(unsupported("hashes"));
    }

    fn add_levels(&self, _levels: &mut Levels) {}
}

const VIEWS: &str = "backups and ranges";

fn unsupported(what: &str) -> Response<()> {
    Response::Rejected(format!("only the key-value store has {what}"))
}
