//! Compact `Debug` output for the Explorer, counterexamples and logs.

use core::fmt::{self, Debug};

use super::{Message, Pending, Phase, State, Tag, Version};

impl Debug for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            number,
            writer,
            ticket,
        } = self;
        write!(f, "{number}.{writer:?}.{ticket}")
    }
}

impl<V: Debug> Debug for Version<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} tagged {:?}", self.value, self.tag)
    }
}

impl<K: Debug, V: Debug> Debug for Message<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Query { ticket, key } => write!(f, "Query({key:?}, request {ticket})"),
            Message::Latest { ticket, version } => match version {
                Some(version) => write!(f, "Latest({version:?}, request {ticket})"),
                None => write!(f, "Latest(none, request {ticket})"),
            },
            Message::Store {
                ticket,
                key,
                version,
            } => write!(f, "Store({key:?} = {version:?}, request {ticket})"),
            Message::Stored { ticket } => write!(f, "Stored(request {ticket})"),
        }
    }
}

impl<K: Debug, V: Debug> Debug for Pending<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = &self.key;
        match &self.phase {
            Phase::QueryTag {
                value,
                answered,
                number,
            } => write!(
                f,
                "write {key:?} = {value:?}: query phase, {answered:?} answered, latest tag {number}"
            ),
            Phase::QueryVersion {
                answered,
                latest,
                holders,
            } => {
                write!(f, "read {key:?}: query phase, {answered:?} answered")?;
                match latest {
                    Some(latest) => write!(f, ", {holders:?} hold {latest:?}"),
                    None => Ok(()),
                }
            }
            Phase::Propagate {
                version,
                stored,
                is_read,
            } => {
                let operation = if *is_read { "read" } else { "write" };
                write!(
                    f,
                    "{operation} {key:?}: propagation phase, {stored:?} hold {version:?}"
                )
            }
        }
    }
}

impl<K: Debug, V: Debug> Debug for State<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "holds {:?}", self.versions)?;
        for (ticket, pending) in &self.pending {
            write!(f, "; request {ticket}, {pending:?}")?;
        }
        for (key, hint) in self.hints.iter() {
            write!(
                f,
                "; {key:?} = {:?}, handed off to {:?}",
                hint.version, hint.lacking
            )?;
        }
        Ok(())
    }
}
