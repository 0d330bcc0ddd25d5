//! The outbound connection to a peer.

use std::convert::Infallible;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use super::peers::Direction;
use super::{
    Address, Agreement, Checks, Connection, Counters, Error, Hello, Outbox, Peers, Speaker,
    TransportSettings, application, count, receipts,
};
use crate::alert::alert;
use crate::environment::{elapsed, now, rarely, sleep};
use quorate::protocol::ProcessId;
use quorate::roster::Route;

/// The connection to one peer. It is dialled again whenever it breaks.
pub(super) struct Link {
    pub(super) hello: Hello,
    pub(super) peer: ProcessId,
    pub(super) checks: Checks,
    pub(super) outbox: Arc<Outbox>,
    pub(super) counters: Arc<Counters>,
    pub(super) settings: TransportSettings,
}

impl Link {
    /// Maintains the connection while the roster requires one, and follows changes of address.
    pub(super) async fn follow(self, peers: Peers) {
        loop {
            let (address, route) = peers.until_dialled(self.peer).await;
            tokio::select! {
                biased;
                () = rarely(peers.until_ended(&route)) => {}
                () = self.keep_up(&address, Some((&peers, &route))) => {}
            }
            self.close();
        }
    }

    /// Sends the outbox's frames forever, and reconnects with back-off after each failure. `member`
    /// is `None` if the cluster's membership is fixed.
    pub(super) async fn keep_up(&self, address: &Address, member: Option<(&Peers, &Route)>) {
        let peer = self.peer.0;
        let mut wait = self.settings.redial_min;
        let mut told = String::new();
        loop {
            let error = match self.negotiate(address, member).await {
                Ok(connection) => {
                    let opened = now();
                    count(&self.counters.dialled);
                    tracing::info!(peer, %address, "connected to peer");
                    wait = self.settings.redial_min;
                    self.outbox.open();
                    metrics::counter!("quorate_peer_connections_total").increment(1);
                    let error = tokio::select! {
                        biased;
                        never = rarely(self.share_disks()) => match never {},
                        error = self.send(connection, member) => error,
                    };
                    if elapsed(opened) >= self.settings.stall_timeout {
                        told.clear();
                    }
                    error
                }
                Err(error) => error,
            };
            let is_incompatible = match error {
                Error::OtherApplication { .. } | Error::OtherLayout(_) => true,
                Error::TooOld => self.checks.features.application.is_some(),
                _ => false,
            };
            let error = error.text_for(self.checks.audience());
            self.close();
            // Log only when the error changes, or a connection has lasted in between.
            if error != told {
                if is_incompatible {
                    alert(format_args!("no connection to node {peer}: {error}"));
                } else {
                    tracing::warn!(peer, %address, %error, "no connection to peer, retrying");
                }
                told = error;
            }
            sleep(with_chance(wait)).await;
            wait = (wait * 2).min(self.settings.redial_max);
        }
    }

    /// Connects to the peer, and completes all handshakes.
    async fn negotiate(
        &self,
        address: &Address,
        member: Option<(&Peers, &Route)>,
    ) -> Result<Connection, Error> {
        let mut connection = match (member, &self.checks.agreement) {
            (Some((peers, route)), _) => self.greet(address, peers, route).await?,
            (None, Some(agreement)) => self.compare(address, agreement).await?,
            (None, None) => self.dial(address).await?,
        };
        connection.offer(&self.settings).await?;
        if let Some(schema) = &self.checks.features.application {
            application::check_layouts(&mut connection.receiver, &self.settings, schema).await?;
        }
        Ok(connection)
    }

    /// Marks the peer as connected, and keeps sending it this node's reports on disk space.
    async fn share_disks(&self) -> Infallible {
        if let Some(neighbours) = &self.checks.features.neighbours {
            neighbours.on_connection(self.peer, true);
            neighbours.keep_informed(&self.outbox).await;
        }
        pending().await
    }

    fn close(&self) {
        self.outbox.close();
        if let Some(neighbours) = &self.checks.features.neighbours {
            neighbours.on_connection(self.peer, false);
        }
    }

    /// Sends frames until the connection breaks.
    async fn send(&self, connection: Connection, member: Option<(&Peers, &Route)>) -> Error {
        let (mut receiver, mut sender) = (connection.receiver, connection.sender);
        let (written, stall_timeout) = (sender.written.clone(), self.settings.stall_timeout);
        let _open = member.map(|(peers, route)| peers.register(route.clone(), Direction::Outbound));
        tokio::select! {
            biased;
            error = receiver.until_invalid() => error,
            error = sender.send_all(&self.outbox) => error,
            error = rarely(receipts::watch(&mut receiver, &written, stall_timeout)) => error,
            never = rarely(receipts::probe(&self.outbox, &written, stall_timeout)) => match never {},
        }
    }

    /// Dials a member, and exchanges rosters.
    async fn greet(
        &self,
        address: &Address,
        peers: &Peers,
        route: &Route,
    ) -> Result<Connection, Error> {
        if !address.is_local() && !peers.allows_remote {
            let address = address.clone();
            return Err(Error::NotLoopback { address });
        }
        let mut connection = self.dial(address).await?;
        let greeting = connection
            .exchange(&peers.greeting(), &self.settings)
            .await?;
        peers.admit(self.peer, greeting)?;
        if !peers.keeps(route) {
            // The peer's roster gives one of the two nodes a new address. Wait here, because
            // `follow` will cancel this attempt and dial again.
            return pending().await;
        }
        Ok(connection)
    }

    /// Dials a peer in a cluster with fixed membership, and checks that their settings agree.
    async fn compare(&self, address: &Address, agreement: &Agreement) -> Result<Connection, Error> {
        let mut connection = self.dial(address).await?;
        let other = connection
            .exchange(&agreement.settings, &self.settings)
            .await?;
        agreement.check(self.peer, &other)?;
        agreement.warn_of_differences(self.peer, &other);
        Ok(connection)
    }

    async fn dial(&self, address: &Address) -> Result<Connection, Error> {
        let tls = self.checks.tls.as_ref();
        let mut connection = Connection::dial(address, &self.hello, &self.settings, tls).await?;
        if let Some(schema) = &self.checks.features.application {
            application::check_listener(&mut connection, &self.settings, schema).await?;
        }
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

/// Applies jitter: returns 50% to 100% of `wait`, so that peers do not all redial at once after a
/// partition.
fn with_chance(wait: Duration) -> Duration {
    wait.mul_f64(0.5 + fastrand::f64() / 2.0)
}
