//! Compares the schemas of two programs' application.
//!
//! Directly after the hello, the dialling side announces its version, and the listener responds with
//! its own. A program that states no version need not announce any, and has version 0.
//!
//! The listener also sends its layouts, to a peer after its offer, and to a client that requests them.
//! The dialling side compares them before it sends a value. Clients of 0.2.0 request version 1 of
//! the layouts, because they cannot decode version 2.

use super::connection::within;
use super::{Connection, Error, Receiver, Sender, TransportSettings};
use crate::compatibility::{LAYOUTS_1_REQUEST, LAYOUTS_2_REQUEST};
use crate::layout::{Boundary, Layouts};
use crate::schema::{Schema, Version};

fn compare(own: &Version, other: &Version) -> Result<(), Error> {
    if !own.agrees_with(other) {
        return Err(Error::OtherApplication {
            one: own.number.min(other.number),
            other: own.number.max(other.number),
        });
    }
    Ok(())
}

/// Checks the version of a node that has been dialled. If the node's hello offers its layouts, as it
/// does to a client, checks those in the same round trip.
pub(super) async fn check_listener(
    connection: &mut Connection,
    settings: &TransportSettings,
    own: &Schema,
) -> Result<(), Error> {
    let has_layouts = connection.hello.has_layouts();
    if own.version == Version::default() && !has_layouts {
        return Ok(());
    }
    let Connection {
        receiver, sender, ..
    } = connection;
    sender.announce(&own.version).await?;
    if has_layouts {
        sender.signal(LAYOUTS_2_REQUEST).await?;
    }
    let other = within(settings.hello_timeout, receiver.announcement()).await?;
    compare(&own.version, &other.ok_or(Error::Foreign)?)?;
    if has_layouts {
        check_layouts(receiver, settings, own).await?;
    }
    Ok(())
}

/// Receives the listener's layouts, and compares them with this program's.
pub(super) async fn check_layouts(
    receiver: &mut Receiver,
    settings: &TransportSettings,
    own: &Schema,
) -> Result<(), Error> {
    let other = within(settings.hello_timeout, receiver.next::<Layouts>()).await?;
    let other = other.ok_or(Error::Closed)?;
    let checked = own.types.layouts().check(&other, "that node");
    checked.map_err(Error::OtherLayout)
}

/// Sends the layouts to a peer.
pub(super) async fn send_layouts(sender: &mut Sender, own: &Schema) -> Result<(), Error> {
    sender.send(&own.types.layouts().at(Boundary::Peer)).await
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

/// Like [`respond`], but also sends the layouts if the client requests them.
pub(super) async fn respond_to_client(
    receiver: &mut Receiver,
    sender: &mut Sender,
    own: &Schema,
) -> Result<(), Error> {
    let compared = respond(receiver, sender, &own.version).await;
    let is_connected = matches!(compared, Ok(()) | Err(Error::OtherApplication { .. }));
    if !is_connected {
        return compared;
    }
    let layouts = || own.types.layouts().at(Boundary::Client);
    if receiver.has_signal(LAYOUTS_2_REQUEST).await? {
        sender.send(&layouts()).await?;
    } else if receiver.has_signal(LAYOUTS_1_REQUEST).await? {
        sender.send(&layouts().in_version_1()).await?;
    }
    compared
}
