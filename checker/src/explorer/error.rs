//! Errors that prevent the Explorer from serving.

use std::io;

use thiserror::Error;

/// The reason why the Explorer cannot start.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum ServeError {
    /// The address is not `HOST:PORT`, or the host does not resolve.
    #[error("invalid address “{0}” ({1}): use a host and a port, such as localhost:3000")]
    Address(String, io::Error),
    /// The address is already in use.
    #[error("{0} is already in use: choose another port, or 0 for any free port")]
    InUse(String),
    /// The operating system denied permission to bind the address.
    #[error("no permission to listen on {0}: use a port above 1023, or 0 for any free port")]
    Forbidden(String),
    /// Binding the address failed for another reason.
    #[error("cannot listen on {0} ({1}): use an address of this machine, such as localhost:3000")]
    Other(String, io::Error),
    /// The URL could not be written to standard output.
    #[error("cannot print the Explorer's address ({0}): check that standard output is open")]
    Output(io::Error),
}

impl ServeError {
    pub(super) fn refused(address: &str, cause: io::Error) -> Self {
        let address = address.to_owned();
        match cause.kind() {
            io::ErrorKind::AddrInUse => Self::InUse(address),
            io::ErrorKind::PermissionDenied => Self::Forbidden(address),
            _ => Self::Other(address, cause),
        }
    }
}
