//! Compact `Debug` output for the Explorer, counterexamples and logs.

use core::fmt::{self, Debug};

use super::{Message, Replica, State, Write};
use crate::protocol::Data;
use crate::raft::number;

impl<K: Debug, V: Debug> Debug for Write<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { origin, key, value } = self;
        let (ticket, server) = (origin.ticket, number(origin.process));
        write!(f, "{key:?} = {value:?} (request {ticket} at {server})")
    }
}

impl<K: Debug, V: Debug> Debug for Replica<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "version {}: {:?}", self.version, self.registers)
    }
}

impl<K: Data, V: Data> Debug for Message<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Raft(message) => message.fmt(f),
            Message::Forward { request, .. } => write!(f, "Forward({request:?})"),
            Message::Version { ticket, version } => {
                write!(f, "Version({version}, for request {ticket})")
            }
        }
    }
}

impl<K: Data, V: Data> Debug for State<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}; {:?}", self.server, self.server.applied.machine)?;
        for (ticket, pending) in &self.pending {
            match pending.version {
                Some(version) => write!(f, "; request {ticket} waits for version {version}")?,
                None => write!(f, "; request {ticket} is forwarded")?,
            }
        }
        Ok(())
    }
}
