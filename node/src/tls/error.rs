//! The error type for TLS files that cannot be used.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use thiserror::Error;

/// A certificate, key or revocation list cannot be used. The message never contains key material.
#[derive(Debug, Error)]
#[error("cannot use {}: {why}", file.display())]
pub struct Error {
    file: PathBuf,
    why: String,
}

impl Error {
    pub(super) fn new(file: &Path, why: impl Display) -> Self {
        Self {
            file: file.to_owned(),
            why: why.to_string(),
        }
    }

    /// Appends a clause to the reason.
    pub(super) fn and(mut self, more: impl Display) -> Self {
        self.why = format!("{}, and {more}", self.why);
        self
    }
}
