//! What goes to one peer: dialled again, whenever it must be.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::connection::{Opening, within};
use super::{
    Address, Connection, Counters, Error, Hello, Outbox, Peers, Program, Roster, Speaker,
    TransportSettings, count,
};
use crate::tls::Tls;
use quorate::protocol::ProcessId;

/// The connection to one peer. It is dialled again whenever it breaks.
pub(super) struct Link {
    pub(super) hello: Hello,
    pub(super) peer: ProcessId,
    /// `None` if the members are fixed.
    pub(super) peers: Option<Peers>,
    pub(super) tls: Option<Tls>,
    pub(super) outbox: Arc<Outbox>,
    pub(super) counters: Arc<Counters>,
    pub(super) settings: TransportSettings,
}

impl Link {
    /// Keeps the connection up whenever the roster has the peer as a member that has joined.
    pub(super) async fn follow(self, peers: Peers) {
        let is_reachable = |roster: &Roster| {
            let has_joined = roster.member(self.peer).is_some_and(|it| it.disk.is_some());
            has_joined && !roster.is_displaced(self.peer)
        };
        loop {
            let roster = peers.until(is_reachable).await;
            tokio::select! {
                () = peers.until_gone(self.peer) => {}
                _ = peers.until(|roster| roster.is_displaced(self.peer)) => {}
                () = self.keep_up(&roster.members[&self.peer].address) => {}
            }
            self.outbox.close();
            peers.set_connected(self.peer, None);
        }
    }

    /// Sends what is in the outbox, for ever.
    pub(super) async fn keep_up(&self, address: &Address) {
        let peer = self.peer.0;
        let mut wait = self.settings.redial_min;
        let mut told = String::new();
        loop {
            let error = match self.connect(address).await {
                Ok((connection, program)) => {
                    count(&self.counters.dialled);
                    tracing::info!(peer, %address, "connected to peer");
                    wait = self.settings.redial_min;
                    self.outbox.open();
                    let error = self.send(connection, program).await;
                    self.outbox.close();
                    error
                }
                Err(error) => error,
            }
            .to_string();
            // Once for each reason, and not each time.
            if error != told {
                tracing::warn!(peer, %address, %error, "no connection to peer, retrying");
                told = error;
            }
            sleep(with_chance(wait)).await;
            wait = (wait * 2).min(self.settings.redial_max);
        }
    }

    /// Sends until the connection breaks, or the peer's program is no longer supported.
    async fn send(&self, connection: Connection, program: Program) -> Error {
        let sending = send_until_it_breaks(connection, &self.outbox);
        let Some(peers) = &self.peers else {
            return sending.await;
        };
        peers.set_connected(self.peer, Some(program));
        let error = tokio::select! {
            biased;
            error = peers.until_unsupported(self.peer, program) => error,
            error = sending => error,
        };
        peers.set_connected(self.peer, None);
        error
    }

    /// Dials, and exchanges greetings if the members can change.
    async fn connect(&self, address: &Address) -> Result<(Connection, Program), Error> {
        let Some(peers) = &self.peers else {
            return Ok((self.dial(address).await?, Program::Outdated));
        };
        if !address.is_local() && !peers.allows_remote {
            let address = address.clone();
            return Err(Error::NotLoopback { address });
        }
        let mut connection = self.dial(address).await?;
        connection.sender.greet(&peers.greeting()).await?;
        let response = connection.receiver.opening::<()>();
        match within(self.settings.hello_timeout, response).await? {
            Some(Opening::Greeting(greeting)) => {
                Ok((connection, peers.admit(self.peer, Some(greeting))?))
            }
            Some(Opening::Message(())) => Err(Error::Foreign),
            None => {
                let connection = self.dial(address).await?;
                Ok((connection, peers.admit(self.peer, None)?))
            }
        }
    }

    async fn dial(&self, address: &Address) -> Result<Connection, Error> {
        let tls = self.tls.as_ref();
        let connection =
            Connection::dial_with_tls(address, &self.hello, &self.settings, tls).await?;
        match connection.hello.speaker {
            Speaker::Node(found) if found == self.peer => Ok(connection),
            Speaker::NewNode(found) if found == self.peer => Err(Error::New),
            other => Err(Error::OtherNode {
                found: other.node(),
                expected: self.peer,
            }),
        }
    }
}

async fn send_until_it_breaks(connection: Connection, outbox: &Outbox) -> Error {
    let Connection {
        mut receiver,
        mut sender,
        ..
    } = connection;
    tokio::select! {
        error = receiver.until_invalid() => error,
        error = sender.send_all(outbox) => error,
        // Nothing comes by a connection that this side has dialled, but its end.
        end = receiver.next::<()>() => end.err().unwrap_or(Error::Closed),
    }
}

/// Between half and all of it: peers that were cut off together do not dial together.
fn with_chance(wait: Duration) -> Duration {
    wait.mul_f64(0.5 + fastrand::f64() / 2.0)
}
