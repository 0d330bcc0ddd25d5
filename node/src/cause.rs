//! The cause of a failed request: a text for people, and a kind for programs.

use std::fmt::{self, Display};

/// Why the last attempt of a request failed.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Cause {
    pub(crate) kind: CauseKind,
    pub(crate) text: String,
}

/// The causes that a caller treats specially.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) enum CauseKind {
    /// One side has refused the other's credentials.
    Denied,
    /// The node belongs to another cluster of the same name.
    WrongStore,
    #[default]
    Other,
}

impl Cause {
    /// The text, whose wording may change between releases.
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl From<String> for Cause {
    fn from(text: String) -> Self {
        let kind = CauseKind::Other;
        Self { kind, text }
    }
}

impl From<&str> for Cause {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}
