//! What goes to one peer: dialled again, whenever it must be.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::{
    Address, Connection, Counters, Error, Hello, Outbox, Speaker, TransportSettings, count,
};
use quorate::protocol::ProcessId;

/// The connection to one peer. It is dialled again whenever it breaks.
pub(super) struct Link {
    pub(super) hello: Hello,
    pub(super) peer: ProcessId,
    pub(super) address: Address,
    pub(super) outbox: Arc<Outbox>,
    pub(super) counters: Arc<Counters>,
    pub(super) settings: TransportSettings,
}

impl Link {
    /// Sends what is in the outbox, for ever.
    pub(super) async fn keep_up(self) {
        let (peer, address) = (self.peer.0, self.address.clone());
        let mut wait = self.settings.redial_min;
        let mut told = String::new();
        loop {
            let error = match self.dial().await {
                Ok(connection) => {
                    count(&self.counters.dialled);
                    tracing::info!(peer, %address, "connected to peer");
                    wait = self.settings.redial_min;
                    self.outbox.open();
                    let error = send_until_it_breaks(connection, &self.outbox).await;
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

    async fn dial(&self) -> Result<Connection, Error> {
        let connection = Connection::dial(&self.address, &self.hello, &self.settings).await?;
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
        error = sender.send_all(outbox) => error,
        // Nothing comes by a connection that this side has dialled, but its end.
        end = receiver.next::<()>() => end.err().unwrap_or(Error::Closed),
    }
}

/// Between half and all of it: peers that were cut off together do not dial together.
fn with_chance(wait: Duration) -> Duration {
    wait.mul_f64(0.5 + fastrand::f64() / 2.0)
}
