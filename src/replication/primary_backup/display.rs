//! Compact `Debug` output for the Explorer, counterexamples and logs.

use core::fmt::{self, Debug};

use super::{Copies, Durable, Member, Message, Primary, Record, Replicated, State, Written};

impl<V: Debug> Debug for Written<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} by write {}", self.value, self.number)
    }
}

impl<K: Debug, V: Debug> Debug for Replicated<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            key,
            written,
            newest,
        } = self;
        write!(f, "{key:?} = {written:?} of {newest}")
    }
}

impl<K: Debug, V: Debug> Debug for Copies<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "after write {}: {:?}", self.number, self.registers)?;
        match self.number < self.newest {
            true => write!(f, ", catching up with {}", self.newest),
            false => Ok(()),
        }
    }
}

impl<K: Debug, V: Debug> Debug for Message<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Forward { request, .. } => write!(f, "Forward({request:?})"),
            Message::Respond(output) => write!(f, "Respond({output:?})"),
            Message::Replicate { after, write } => write!(f, "Replicate({write:?}, after {after})"),
            Message::Replicated { number } => write!(f, "Replicated({number})"),
        }
    }
}

impl<K: Debug, V: Debug> Debug for Record<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Record::Write { key, value, origin } => {
                write!(f, "Write({key:?} = {value:?}")?;
                match origin {
                    Some(origin) => {
                        write!(f, ", request {} of {:?})", origin.ticket, origin.process)
                    }
                    None => write!(f, ")"),
                }
            }
            Record::Replicated(write) => write!(f, "Replicated({write:?})"),
            Record::Applied(process, applied) => write!(f, "Applied(of {process:?}: {applied:?})"),
        }
    }
}

impl<K: Debug, V: Debug> Debug for Durable<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.copies.fmt(f)?;
        match self.applied.is_empty() {
            true => Ok(()),
            false => write!(f, "; applied {:?}", self.applied),
        }
    }
}

impl<K: Debug, V: Debug> Debug for Primary<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:?}; backups have writes up to {:?}",
            self.copies, self.backups
        )?;
        match self.waiting.is_empty() {
            true => Ok(()),
            false => write!(f, "; writes awaiting backups: {:?}", self.waiting),
        }
    }
}

impl<K: Debug, V: Debug> Debug for Member<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.copies.fmt(f)?;
        for ticket in self.pending.keys() {
            write!(f, "; request {ticket} is forwarded")?;
        }
        for (ticket, key) in &self.reads {
            write!(f, "; request {ticket} waits to read {key:?}")?;
        }
        Ok(())
    }
}

impl<K: Debug, V: Debug> Debug for State<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            State::Primary(primary) => primary.fmt(f),
            State::Member(member) => member.fmt(f),
        }
    }
}
