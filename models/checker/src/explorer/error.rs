//! Errors that prevent the Explorer from serving.

use std::io;

use thiserror::Error;

/// Why nothing can be served.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum ServeError {
    /// This is not a host and a port, or there is no such host.
    #[error(
        "“{0}” is no address to serve at ({1}): give a host and a port, such as \
                 localhost:3000"
    )]
    Address(String, io::Error),
    /// Something else serves there.
    #[error(
        "something serves at {0} already: stop it, or give another port; port 0 \
                 takes a free one"
    )]
    InUse(String),
    /// The operating system does not allow it.
    #[error(
        "serving at {0} is not allowed: give a port from 1024 up; port 0 takes a free \
                 one"
    )]
    Forbidden(String),
    /// The operating system has another reason.
    #[error(
        "cannot serve at {0} ({1}): give a host name of this machine, such as \
                 localhost:3000"
    )]
    Other(String, io::Error),
    /// Nobody could be told where it serves.
    #[error("cannot print where the Explorer serves ({0}): connect the standard output")]
    Output(io::Error),
    /// Stateright's Explorer needs a port of its own on this machine, and got none.
    #[error("Stateright's Explorer found no free port on this machine ({0}): try again")]
    Stateright(io::Error),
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
