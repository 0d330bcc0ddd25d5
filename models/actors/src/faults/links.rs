//! The value of `--broken-links`, and the servers that can still reach each other.

use std::fmt::{self, Debug, Display};
use std::str::FromStr;

use itertools::{Itertools, iproduct};
use serde::{Serialize, Serializer};
use stateright::actor::Id;

/// The most servers that a model of a log has.
const SERVERS_MAX: usize = 9;

/// The links between servers that deliver nothing after stabilisation.
///
/// The text `1-2,3to1` breaks both directions between servers 1 and 2, and the direction from
/// server 3 to server 1. Servers count from 1 in the text, and from 0 in an [`Id`].
#[derive(Clone, Copy, Eq, PartialEq)]
pub struct BrokenLinks {
    /// Indexed by the sender, and then by the receiver.
    is_broken: [[bool; SERVERS_MAX]; SERVERS_MAX],
}

/// One item of the list. The fields are indexes of servers.
pub(super) struct Link {
    pub from: usize,
    pub to: usize,
    pub is_mutual: bool,
}

impl BrokenLinks {
    /// Whether messages arrive in both directions between two servers.
    pub(crate) fn connects(&self, one: Id, other: Id) -> bool {
        let (one, other) = (usize::from(one), usize::from(other));
        !self.is_broken[one][other] && !self.is_broken[other][one]
    }

    /// The least number of servers that has all these links.
    pub(crate) fn servers(&self) -> usize {
        let counts = self.links().into_iter().map(|it| it.from.max(it.to) + 1);
        counts.max().unwrap_or(0)
    }

    /// A phrase such as "no link between servers 1 and 2".
    pub(crate) fn in_words(&self) -> String {
        let phrase = |link: Link| {
            let (from, to) = (link.from + 1, link.to + 1);
            if link.is_mutual {
                format!("no link between servers {from} and {to}")
            } else {
                format!("no link from server {from} to server {to}")
            }
        };
        self.links().into_iter().map(phrase).join(", ")
    }

    pub(super) fn links(&self) -> Vec<Link> {
        let mut links = Vec::new();
        for (from, to) in iproduct!(0..SERVERS_MAX, 0..SERVERS_MAX) {
            let is_mutual = self.is_broken[to][from];
            let is_listed = is_mutual && to < from;
            if self.is_broken[from][to] && !is_listed {
                links.push(Link {
                    from,
                    to,
                    is_mutual,
                });
            }
        }
        links
    }
}

impl FromStr for Link {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let index = |number: &str| match number.trim().parse() {
            Ok(server @ 1..=SERVERS_MAX) => Ok(server - 1),
            _ => Err(format!(
                "{number:?} is not a server from 1 to {SERVERS_MAX}"
            )),
        };
        let Some((from, to)) = text.split_once('-').or_else(|| text.split_once("to")) else {
            return Err(format!(
                "{text:?} is not a link: write 1-2 for both directions, or 1to2 for one"
            ));
        };
        let (from, to) = (index(from)?, index(to)?);
        if from == to {
            return Err(format!("the link {text:?} needs two different servers"));
        }
        Ok(Self {
            from,
            to,
            is_mutual: text.contains('-'),
        })
    }
}

impl FromStr for BrokenLinks {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut is_broken = [[false; SERVERS_MAX]; SERVERS_MAX];
        for item in text.split(',') {
            let link: Link = item.parse()?;
            is_broken[link.from][link.to] = true;
            if link.is_mutual {
                is_broken[link.to][link.from] = true;
            }
        }
        Ok(Self { is_broken })
    }
}

impl Display for BrokenLinks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let item = |link: Link| {
            let separator = if link.is_mutual { "-" } else { "to" };
            format!("{}{separator}{}", link.from + 1, link.to + 1)
        };
        f.write_str(&self.links().into_iter().map(item).join(","))
    }
}

impl Debug for BrokenLinks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "BrokenLinks({self})")
    }
}

impl Serialize for BrokenLinks {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
