//! The files that hold certificates, keys and revocations.

use std::path::{Path, PathBuf};

use quorate::protocol::ProcessId;

use super::pem::read_certificates;
use super::{Error, certificate};

/// The paths of a node's or client's TLS files. Certificates and keys are in PEM format.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Files {
    /// The trusted authorities.
    pub authorities: PathBuf,
    /// The certificate, followed by its intermediate authorities.
    pub certificate: PathBuf,
    /// The unencrypted private key. Other users must have no access to it.
    pub key: PathBuf,
    /// The revocation list, which [`revoke`](super::revoke) writes. The file need not exist.
    pub revoked: PathBuf,
    /// A node's [copy](super::Tls::keep_revoked) of all keys that it has seen on the revocation
    /// list. They stay revoked after a restart, whatever the list then contains.
    pub last_revoked: Option<PathBuf>,
}

impl Files {
    /// The default file name for the trusted certificate authorities.
    pub const AUTHORITIES: &str = "ca.pem";
    /// The default file name for the revocation list.
    pub const REVOKED: &str = "revoked.txt";

    /// Returns a node's default paths in `directory`, such as `node-ID.pem` and `node-ID.key`.
    pub fn of_node(directory: &Path, node: ProcessId) -> Self {
        Self::named(directory, &format!("node-{}", node.0))
    }

    /// Returns a client's default paths in `directory`, such as `client-NAME.pem` and
    /// `client-NAME.key`.
    pub fn of_client(directory: &Path, name: &str) -> Self {
        Self::named(directory, &format!("client-{name}"))
    }

    /// Places the copy of the revocation list in a node's data directory, as `last-revoked.txt`.
    #[must_use]
    pub fn with_data_directory(mut self, directory: &Path) -> Self {
        self.last_revoked = Some(directory.join("last-revoked.txt"));
        self
    }

    fn named(directory: &Path, stem: &str) -> Self {
        Self {
            authorities: directory.join(Self::AUTHORITIES),
            certificate: directory.join(format!("{stem}.pem")),
            key: directory.join(format!("{stem}.key")),
            revoked: directory.join(Self::REVOKED),
            last_revoked: None,
        }
    }
}

pub(super) fn key_hash(file: &Path) -> Result<String, Error> {
    let hash = certificate::key_hash(&read_certificates(file)?[0]);
    hash.map_err(|why| Error::new(file, format_args!("the certificate {why}")))
}

/// Reads the certificate in `file`, and returns the DNS names and IP addresses that it lists as
/// subject alternative names.
///
/// # Errors
///
/// If the file is unreadable or malformed.
pub fn host_names(file: &Path) -> Result<Vec<String>, Error> {
    let hosts = certificate::hosts(&read_certificates(file)?[0]);
    hosts.map_err(|_| Error::new(file, "the certificate is not a valid X.509 v3 certificate"))
}
