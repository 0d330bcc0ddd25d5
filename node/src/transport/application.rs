//! Compares the versions of two programs' application, directly after the hello.
//!
//! The dialling side announces its version, and the listener responds with its own. A program that
//! states no version announces none, and has version 0. An older release mistakes the announcement
//! for an oversized frame and closes the connection, so it has version 0 too.

use super::connection::within;
use super::{Address, Connection, Error, Hello, Receiver, Sender, TransportSettings};
use crate::tls::Tls;
use crate::version::Version;

fn compare(own: &Version, other: &Version) -> Result<(), Error> {
    if !own.agrees_with(other) {
        return Err(Error::OtherApplication {
            one: own.number.min(other.number),
            other: own.number.max(other.number),
        });
    }
    Ok(())
}

/// Dials a node, and checks that its application agrees with `own`.
pub(super) async fn dial(
    address: &Address,
    hello: &Hello,
    settings: &TransportSettings,
    tls: Option<&Tls>,
    own: &Version,
) -> Result<Connection, Error> {
    let connect = || Connection::dial_with_tls(address, hello, settings, tls);
    if *own != Version::default() {
        // A node that stops closes the connection too, so one attempt proves nothing.
        for _ in 0..2 {
            let mut connection = connect().await?;
            connection.sender.announce(own).await?;
            let response = within(settings.hello_timeout, connection.receiver.announcement());
            if let Some(other) = response.await? {
                compare(own, &other)?;
                return Ok(connection);
            }
        }
        compare(own, &Version::default())?;
    }
    connect().await
}

/// Checks the dialling side's version, before its first message or request is read.
pub(super) async fn respond(
    receiver: &mut Receiver,
    sender: &mut Sender,
    own: &Version,
) -> Result<(), Error> {
    let Some(other) = receiver.announcement().await? else {
        return compare(own, &Version::default());
    };
    // Respond first, so that a refused caller can report the reason too.
    sender.announce(own).await?;
    compare(own, &other)
}
