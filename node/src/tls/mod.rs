//! Mutual TLS 1.3 between nodes, and between clients and nodes.
//!
//! TLS lies beneath the transport's frames, so protocols and models are unaware of it.
//!
//! A certificate identifies its holder, a [`Principal`], by a URI in its subject alternative names.
//! Host names are not checked, so a node can keep its certificate when it moves to another host.
//! The transport checks that a node's id matches its certificate, and each service checks its
//! clients' [roles](ClientRole). `docs/operating/deployment.md` has the threat model.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use quorate::protocol::ProcessId;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::locks::lock;

mod certificate;
mod credentials;
mod error;
mod files;
mod handshake;
mod list;
mod principal;
mod revocation;
mod roots;
mod verifier;

pub use error::Error;
pub use files::{Files, host_names};
pub(crate) use handshake::{Authenticated, explain, linger};
pub use list::{is_revoked, revoke};
pub use principal::{ClientRole, Principal};

// Only Quorate's own programs and tests use these.
#[doc(hidden)]
pub use certificate::format_time;

use credentials::Credentials;

/// How a node uses TLS. To migrate a plain-text cluster, switch all nodes to `Accept`, then all to
/// `Prefer`, then all to `Require`. Restart one node at a time.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Mode {
    /// The node accepts TLS and plain text, and dials in plain text.
    Accept,
    /// The node accepts TLS and plain text, and dials with TLS. It never falls back to plain text.
    Prefer,
    /// The node uses only TLS. The other modes protect nothing, because they admit anyone.
    #[default]
    Require,
}

/// The certificate, key and trusted authorities of a node or a client. Clones share them.
#[derive(Clone)]
pub struct Tls(Arc<Shared>);

struct Shared {
    files: Files,
    cluster: String,
    /// The node's id, or `None` for a client.
    node: Option<ProcessId>,
    mode: Mode,
    credentials: watch::Sender<Arc<Credentials>>,
    dialled: Mutex<BTreeMap<ProcessId, SystemTime>>,
    /// Whether a reload updates the copy of the revocation list. This lock also serialises reloads.
    keeps_revoked: Mutex<bool>,
}

impl Tls {
    /// Loads the TLS files for a node in `cluster`.
    ///
    /// # Errors
    ///
    /// If a file is unusable, or the node's own certificate fails the checks that its peers make.
    /// These checks use the authorities and the revocation list in `files`.
    pub fn for_node(
        files: Files,
        cluster: &str,
        node: ProcessId,
        mode: Mode,
    ) -> Result<Self, Error> {
        Self::load(files, cluster, Some(node), mode)
    }

    /// Loads the TLS files for a client of `cluster`. The client's certificate is not verified
    /// until it connects to a node.
    ///
    /// # Errors
    ///
    /// If a file is unusable.
    pub fn for_client(files: Files, cluster: &str) -> Result<Self, Error> {
        Self::load(files, cluster, None, Mode::Require)
    }

    fn load(
        files: Files,
        cluster: &str,
        node: Option<ProcessId>,
        mode: Mode,
    ) -> Result<Self, Error> {
        let credentials = Credentials::load(&files, cluster, node, revocation::load(&files)?)?;
        Ok(Self(Arc::new(Shared {
            files,
            cluster: cluster.to_owned(),
            node,
            mode,
            credentials: watch::Sender::new(Arc::new(credentials)),
            dialled: Mutex::default(),
            keeps_revoked: Mutex::new(false),
        })))
    }

    /// Reads the files again. A node keeps its connections, except those with a certificate that
    /// it would now refuse.
    ///
    /// # Errors
    ///
    /// A reload can fail for the same reasons as the first load. It also fails if a non-empty
    /// revocation list has disappeared and [`Files::last_revoked`] is `None`. After an error, the
    /// previous credentials stay in use.
    pub fn reload(&self) -> Result<(), Error> {
        let Shared {
            files,
            cluster,
            node,
            ..
        } = &*self.0;
        let keeps_revoked = lock(&self.0.keeps_revoked);
        let previous = self.credentials();
        let revoked = revocation::reload(files, &previous.revoked)?;
        let current = Arc::new(Credentials::load(files, cluster, *node, revoked)?);
        revocation::warn_of_readmitted(files, &previous.revoked, &current.revoked);
        // If the copy of the revocation list cannot be written, log the error and continue, because
        // a full disk must not prevent a revocation.
        if *keeps_revoked && let Err(error) = revocation::keep(files, &current.revoked) {
            tracing::error!(
                %error,
                "the copy of the revocation list is out of date: fix the disk, and reload again"
            );
        }
        self.0.credentials.send_replace(current);
        Ok(())
    }

    /// Writes the revoked keys to [`Files::last_revoked`], now and at each reload. Call this after
    /// the node has opened its store, so that a failed start leaves the data directory unchanged.
    ///
    /// # Errors
    ///
    /// If the copy cannot be written.
    pub fn keep_revoked(&self) -> Result<(), Error> {
        let mut keeps_revoked = lock(&self.0.keeps_revoked);
        *keeps_revoked = true;
        revocation::keep(&self.0.files, &self.credentials().revoked)
    }

    /// The time at which the certificate, one of its intermediate authorities or its root expires.
    /// Intermediate authorities that had expired when the files were loaded do not count.
    pub fn expiry(&self) -> SystemTime {
        self.credentials().expiry
    }

    /// The [expiry](Self::expiry) of each dialled node's certificate, as of the latest handshake.
    pub fn expiry_of_nodes(&self) -> BTreeMap<ProcessId, SystemTime> {
        lock(&self.0.dialled).clone()
    }

    pub(crate) fn mode(&self) -> Mode {
        self.0.mode
    }

    fn credentials(&self) -> Arc<Credentials> {
        Arc::clone(&self.0.credentials.borrow())
    }
}

/// Shows only the paths, so that no log can contain the key.
impl Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls")
            .field("files", &self.0.files)
            .field("mode", &self.0.mode)
            .finish_non_exhaustive()
    }
}
