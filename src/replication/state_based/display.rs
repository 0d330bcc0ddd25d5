//! Compact `Debug` output for the Explorer, counterexamples and logs.

use core::fmt::{self, Debug};

use super::{Copy, DataType, Message, State};
use crate::protocol::Data;

impl<S: Debug> Debug for Copy<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} in version {}", self.state, self.version)
    }
}

impl<K: Debug, S: Debug> Debug for Message<K, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Copy { key, copy } => write!(f, "Copy({key:?}: {copy:?})"),
            Message::Merged { key, version } => write!(f, "Merged({key:?}, version {version})"),
        }
    }
}

impl<K: Data, T: DataType> Debug for State<K, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.copies.fmt(f)?;
        match self.behind.is_empty() {
            true => Ok(()),
            false => write!(f, "; unacknowledged: {:?}", self.behind),
        }
    }
}
