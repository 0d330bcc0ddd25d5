//! A record of the commands that a machine has applied, in bounded space.

use std::fmt::{self, Debug};

use quorate::replicated_log::Ticket;
use serde::{Deserialize, Serialize};

use super::tickets::owner;

const RECENT_MAX: usize = 8;
const FNV_PRIME: u64 = 0x100_0000_01b3;

#[derive(Clone, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Audit {
    /// The tickets of the last commands, in order.
    recent: Vec<Ticket>,
    /// The number of earlier commands.
    forgotten: usize,
    /// A hash of their tickets, so that two machines that have diverged stay different.
    digest: u64,
    /// Each client's last ticket among them.
    last_forgotten: Vec<Ticket>,
    pub has_repeated: bool,
}

impl Audit {
    pub(crate) fn push(&mut self, ticket: Ticket) {
        self.has_repeated |= self.contains(ticket);
        if self.recent.len() == RECENT_MAX {
            let oldest = self.recent.remove(0);
            self.forgotten += 1;
            self.digest = (self.digest ^ oldest).wrapping_mul(FNV_PRIME);
            self.last_forgotten.retain(|it| owner(*it) != owner(oldest));
            self.last_forgotten.push(oldest);
        }
        self.recent.push(ticket);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.recent.is_empty()
    }

    /// A client's commands are applied in order, so a forgotten ticket covers its predecessors.
    pub(crate) fn contains(&self, ticket: Ticket) -> bool {
        let covers = |last: &Ticket| owner(*last) == owner(ticket) && ticket <= *last;
        self.recent.contains(&ticket) || self.last_forgotten.iter().any(covers)
    }

    /// Compares the commands that both records still have.
    pub(crate) fn is_prefix_of(&self, other: &Self) -> bool {
        let Some(offset) = other.forgotten.checked_sub(self.forgotten) else {
            return false;
        };
        other
            .recent
            .starts_with(self.recent.get(offset..).unwrap_or_default())
    }
}

impl Debug for Audit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.forgotten > 0 {
            write!(f, "{} commands and ", self.forgotten)?;
        }
        self.recent.fmt(f)
    }
}
