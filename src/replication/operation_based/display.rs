//! Compact `Debug` output for the Explorer, counterexamples and logs.

use core::fmt::{self, Debug};

use super::{DataType, Durable, Message, Record, State, Update};
use crate::protocol::Data;

impl<K: Debug, E: Debug> Debug for Update<K, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { needs, key, effect } = self;
        write!(f, "{key:?}: {effect:?}, after {needs:?}")
    }
}

impl<K: Debug, E: Debug> Debug for Message<K, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Update(update) => write!(f, "Update({update:?})"),
            Message::Delivered { number } => write!(f, "Delivered({number})"),
        }
    }
}

impl<K: Debug, E: Debug, S: Debug> Debug for Record<K, E, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Record::Written { update, .. } => write!(f, "Written({update:?})"),
            Record::Delivered { writer, update } => {
                write!(f, "Delivered({update:?}, of {writer:?})")
            }

            Record::Clock(clock) => write!(f, "Clock({clock:?})"),
            Record::Object(key, object) => write!(f, "Object({key:?} = {object:?})"),
            Record::Unconfirmed(number, update) => write!(f, "Unconfirmed({number}: {update:?})"),
        }
    }
}

impl<K: Data, T: DataType> Debug for Durable<K, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} after {:?}", self.objects, self.clock)
    }
}

impl<K: Data, T: DataType> Debug for State<K, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.stored.fmt(f)?;
        if !self.stored.unconfirmed.is_empty() {
            write!(f, "; delivered {:?}", self.delivered)?;
        }
        match self.early.is_empty() {
            true => Ok(()),
            false => write!(f, "; awaiting dependencies: {:?}", self.early),
        }
    }
}
