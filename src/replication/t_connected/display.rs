//! Compact `Debug` output for the Explorer, counterexamples and logs.

use core::fmt::{self, Debug};

use super::{Copy, Message, State, Version, Write};

impl<V: Debug> Debug for Write<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} by write {}", self.value, self.number)
    }
}

impl<V: Debug> Debug for Version<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "{value:?} after writes {:?}", self.includes),
            None => write!(f, "not written"),
        }
    }
}

impl<V: Debug> Debug for Copy<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.version.fmt(f)?;
        match &self.own {
            Some(own) => write!(f, ", own {own:?} not included"),
            None => Ok(()),
        }
    }
}

impl<K: Debug, V: Debug> Debug for Message<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ticket = match self {
            Message::Ask { ticket, key, own } => {
                write!(f, "Ask({key:?}")?;
                if let Some(own) = own {
                    write!(f, " = {own:?}")?;
                }
                ticket
            }
            Message::Version {
                ticket,
                key,
                version,
            } => {
                write!(f, "Version({key:?}: {version:?}")?;
                ticket
            }
            Message::Acknowledge { key, includes } => {
                return write!(f, "Acknowledge({key:?} after writes {includes:?})");
            }
        };
        match ticket {
            Some(ticket) => write!(f, ", request {ticket})"),
            None => write!(f, ")"),
        }
    }
}

impl<K: Debug, V: Debug> Debug for State<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.copies.fmt(f)?;
        for ticket in self.pending.keys() {
            write!(f, "; request {ticket} waits for the centre")?;
        }
        match self.behind.is_empty() {
            true => Ok(()),
            false => write!(f, "; unacknowledged: {:?}", self.behind),
        }
    }
}
