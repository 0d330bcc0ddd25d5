//! Detects edits of a user's types that would change what encoded values mean.
//!
//! Postcard encodes by position. A type's *layout* has the names of its types, variants and fields,
//! and the kind of each primitive value. A program reads its layouts from `Deserialize` alone, and
//! compares them with those of its store and of each node that it dials. This module is public only
//! for tests, and may change in any release.

mod comparison;
mod flattening;
mod graph;
mod probe;
mod reading;
mod trial;
mod types;

use std::collections::BTreeMap;
use std::fmt::{self, Display};

use serde::{Deserialize, Serialize};

use comparison::{Renames, compare};
use graph::Layout;
pub use types::Types;

/// What an application uses a type for. The encoding is stored and sent, so it must not change.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[expect(missing_docs, reason = "each is named after an associated type")]
pub enum Role {
    Command,
    Query,
    Reply,
    Chunk,
    Record,
    Message,
    Request,
    Output,
}

/// Where values pass from one program to another.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Boundary {
    Store,
    Peer,
    Client,
}

impl Boundary {
    fn is_crossed_by(self, role: Role) -> bool {
        use Role::{Chunk, Command, Message, Output, Query, Record, Reply, Request};
        match self {
            Self::Store => matches!(role, Command | Reply | Chunk | Record),
            Self::Peer => matches!(role, Command | Reply | Chunk | Message),
            Self::Client => matches!(role, Command | Query | Reply | Request | Output),
        }
    }
}

/// The layouts of an application's types. The encoding is stored and sent, so it must not change.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct Layouts {
    by_role: BTreeMap<Role, Layout>,
    renames: Renames,
}

impl Layouts {
    /// The layouts of the values that cross a boundary.
    pub(crate) fn at(&self, boundary: Boundary) -> Self {
        let mut crossing = self.clone();
        (crossing.by_role).retain(|role, _| boundary.is_crossed_by(*role));
        crossing
    }

    /// Version 1 of the encoding, which clients of 0.2.0 request, and stores keep beside version 2.
    #[must_use]
    pub fn in_version_1(mut self) -> Self {
        for layout in self.by_role.values_mut() {
            layout.reduce_to_version_1();
        }
        self
    }

    /// Checks that each value which crosses a boundary means the same on both sides. `other` has the
    /// layouts of `holder`, such as "the store". Either side may be the later program. The error
    /// names the first difference, and takes this program for the later one.
    pub fn check(&self, other: &Self, holder: &str) -> Result<(), String> {
        for (role, here) in &self.by_role {
            let Some(there) = other.by_role.get(role) else {
                continue;
            };
            let root = role.to_string();
            if let Err(difference) = compare(&root, there, here, &self.renames)
                && compare(&root, here, there, &other.renames).is_err()
            {
                // The other side's names come from a disk or from the network.
                return Err(difference.describe(holder).replace(char::is_control, " "));
            }
        }
        Ok(())
    }
}

impl Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Command => "command",
            Self::Query => "query",
            Self::Reply => "reply",
            Self::Chunk => "chunk",
            Self::Record => "record",
            Self::Message => "message",
            Self::Request => "request",
            Self::Output => "output",
        })
    }
}
