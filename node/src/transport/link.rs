//! The outbound connection to a peer.

use std::convert::Infallible;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use super::control::{LAYOUTS, LONG_FRAMES, RECEIPTS};
use super::peers::Direction;
use super::{
    Address, Agreement, Checks, Connection, Counters, Error, Hello, Outbox, Peers, Program,
    Speaker, TransportSettings, application, count, receipts,
};
use crate::alert::alert;
use crate::environment::{elapsed, now, rarely, sleep};
use quorate::protocol::ProcessId;
use quorate::roster::Route;

type Connected = Result<(Connection, Program), Error>;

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
                Ok((connection, program, additions)) => {
                    let (opened, has_additions) = (now(), additions.is_some());
                    count(&self.counters.dialled);
                    tracing::info!(peer, %address, "connected to peer");
                    wait = self.settings.redial_min;
                    if self.checks.features.application.is_some() && additions >= Some(LONG_FRAMES)
                    {
                        self.outbox.allow_long_frames();
                    }
                    self.outbox.open(has_additions);
                    let error = tokio::select! {
                        biased;
                        never = rarely(self.share_disks(has_additions)) => match never {},
                        error = self.send(connection, program, additions, member) => error,
                    };
                    if elapsed(opened) >= self.settings.stall_timeout {
                        told.clear();
                    }
                    error
                }
                Err(error) => error,
            };
            let is_of_application = matches!(
                error,
                Error::OtherApplication { .. } | Error::OtherLayout(_)
            );
            let error = self.checks.reworded(error);
            self.close();
            // Log only when the error changes, or a connection has lasted in between.
            if error != told {
                if is_of_application {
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

    /// Connects to the peer. Also returns its version of the wire extensions, if it has any.
    ///
    /// If the peer seems to run an older release, negotiates once more to confirm. An older release
    /// reveals itself by closing the connection, but a restarting peer closes the connection too.
    async fn negotiate(
        &self,
        address: &Address,
        member: Option<(&Peers, &Route)>,
    ) -> Result<(Connection, Program, Option<u16>), Error> {
        let greets = member.is_some() || self.checks.agreement.is_some();
        let mut is_first = true;
        loop {
            let (connection, program, additions) = self.negotiate_once(address, member).await?;
            let seems_older = greets && matches!(program, Program::Outdated)
                || self.checks.features.negotiates && additions.is_none();
            if !(seems_older && std::mem::take(&mut is_first)) {
                return Ok((connection, program, additions));
            }
        }
    }

    async fn negotiate_once(
        &self,
        address: &Address,
        member: Option<(&Peers, &Route)>,
    ) -> Result<(Connection, Program, Option<u16>), Error> {
        let mut offers = self.checks.features.negotiates;
        loop {
            let (mut connection, program) = match (member, &self.checks.agreement) {
                (Some((peers, route)), _) => self.greet(address, peers, route).await,
                (None, Some(agreement)) => self.compare(address, agreement).await,
                (None, None) => self.dial_without_greeting(address).await,
            }?;
            if !offers {
                return Ok((connection, program, None));
            }
            let offered = connection.offer(&self.settings).await?;
            if let Some(schema) = &self.checks.features.application
                && offered.ok_or(Error::Closed)? >= LAYOUTS
            {
                let receiver = &mut connection.receiver;
                application::check_layouts(receiver, &self.settings, schema).await?;
            }
            if offered.is_some() {
                return Ok((connection, program, offered));
            }
            offers = false;
        }
    }

    /// Marks the peer as connected, and keeps sending it this node's reports on disk space.
    async fn share_disks(&self, has_additions: bool) -> Infallible {
        if let Some(neighbours) = &self.checks.features.neighbours {
            neighbours.on_connection(self.peer, true);
            if has_additions {
                neighbours.keep_informed(&self.outbox).await;
            }
        }
        pending().await
    }

    fn close(&self) {
        self.outbox.close();
        if let Some(neighbours) = &self.checks.features.neighbours {
            neighbours.on_connection(self.peer, false);
        }
    }

    /// Sends frames until the connection breaks, or the peer's release becomes unsupported.
    async fn send(
        &self,
        connection: Connection,
        program: Program,
        additions: Option<u16>,
        member: Option<(&Peers, &Route)>,
    ) -> Error {
        let (mut receiver, mut sender) = (connection.receiver, connection.sender);
        let written = (additions >= Some(RECEIPTS)).then(|| sender.written.clone());
        let stall_timeout = self.settings.stall_timeout;
        let probes = receipts::probe(&self.outbox, written.clone(), stall_timeout);
        let sending = async {
            tokio::select! {
                biased;
                error = receiver.until_invalid() => error,
                error = sender.send_all(&self.outbox) => error,
                error = rarely(receipts::watch(&mut receiver, written, stall_timeout)) => error,
                never = rarely(probes) => match never {},
            }
        };
        let Some((peers, route)) = member else {
            return sending.await;
        };
        let _open = peers.register(route.clone(), Direction::Outbound(program));
        tokio::select! {
            biased;
            error = rarely(peers.until_unsupported(self.peer, program)) => error,
            error = sending => error,
        }
    }

    /// Dials a member, and exchanges rosters.
    async fn greet(&self, address: &Address, peers: &Peers, route: &Route) -> Connected {
        if !address.is_local() && !peers.allows_remote {
            let address = address.clone();
            return Err(Error::NotLoopback { address });
        }
        let mut connection = self.dial(address).await?;
        let greeting = connection
            .exchange(&peers.greeting(), &self.settings)
            .await?;
        if greeting.is_none() {
            connection = self.dial(address).await?;
        }
        let program = peers.admit(self.peer, greeting)?;
        if !peers.keeps(route) {
            // The peer's roster gives one of the two nodes a new address. Wait here, because
            // `follow` will cancel this attempt and dial again.
            return pending().await;
        }
        Ok((connection, program))
    }

    /// Dials a peer in a cluster with fixed membership, and checks that their settings agree.
    async fn compare(&self, address: &Address, agreement: &Agreement) -> Connected {
        let mut connection = self.dial(address).await?;
        let Some(other) = connection
            .exchange(&agreement.settings, &self.settings)
            .await?
        else {
            return self.dial_without_greeting(address).await;
        };
        agreement.check(self.peer, &other)?;
        agreement.warn_of_differences(self.peer, &other);
        Ok((connection, Program::Current))
    }

    async fn dial_without_greeting(&self, address: &Address) -> Connected {
        Ok((self.dial(address).await?, Program::Outdated))
    }

    async fn dial(&self, address: &Address) -> Result<Connection, Error> {
        let tls = self.checks.tls.as_ref();
        let mut connection =
            Connection::dial_with_tls(address, &self.hello, &self.settings, tls).await?;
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
