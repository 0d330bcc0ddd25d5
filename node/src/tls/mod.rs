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
mod pem;
mod principal;
mod reload;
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
#[doc(hidden)]
pub use pem::{Pem, read_key};
#[doc(hidden)]
pub use roots::check_root;

use credentials::Credentials;
use list::Keys;
use reload::Listed;

/// Says whether a node has been removed from the cluster.
pub(crate) type IsRemoved = Box<dyn Fn(ProcessId) -> bool + Send>;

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
    /// `None` if the members are fixed, or the node does not run yet.
    is_removed: Mutex<Option<IsRemoved>>,
    /// This lock also serialises all changes of `credentials`.
    listed: Mutex<Listed>,
    /// The keys that are durable in the node's copy, or `None` until [`Tls::keep_revoked`].
    copied: Mutex<Option<Keys>>,
}

impl Shared {
    fn credentials(&self) -> Arc<Credentials> {
        Arc::clone(&self.credentials.borrow())
    }
}

impl Tls {
    /// Loads the TLS files for a node in `cluster`. Until all clones are dropped, a background
    /// thread reads the revocation list every second. A change causes a [reload](Self::reload).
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
    /// until it connects to a node. Like a [node](Self::for_node), the client follows its
    /// revocation list, and closes its connections to revoked nodes.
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
        let mut listed = Keys::new();
        list::read_into(&files.revoked, &mut listed)?;
        let mut revoked = listed.clone();
        if let Some(copy) = &files.last_revoked {
            list::read_into(copy, &mut revoked).map_err(|error| {
                error.and(
                    "this file keeps keys revoked: replace it by another node's copy, or by a \
                     complete revocation list",
                )
            })?;
        }
        let credentials = Credentials::load(&files, cluster, node, revoked)?;
        let tls = Self(Arc::new(Shared {
            files,
            cluster: cluster.to_owned(),
            node,
            mode,
            credentials: watch::Sender::new(Arc::new(credentials)),
            dialled: Mutex::default(),
            is_removed: Mutex::default(),
            listed: Mutex::new(Listed {
                keys: listed,
                has_changed: false,
            }),
            copied: Mutex::default(),
        }));
        tls.watch().map_err(|error| {
            let why = format_args!("cannot start the thread that watches it ({error})");
            Error::new(&tls.0.files.revoked, why)
        })?;
        Ok(tls)
    }

    /// The time at which the certificate, one of its intermediate authorities or its root expires.
    /// Intermediate authorities that had expired when the files were loaded do not count.
    pub fn expiry(&self) -> SystemTime {
        self.0.credentials().expiry
    }

    /// Waits until a reload has changed the [expiry](Self::expiry) from `known`.
    #[doc(hidden)]
    pub async fn until_expiry_differs(&self, known: SystemTime) {
        let mut reloads = self.0.credentials.subscribe();
        let changed = reloads.wait_for(|it| it.expiry != known).await;
        drop(changed.expect("`self` holds the sender"));
    }

    /// The [expiry](Self::expiry) of each dialled node's certificate, as of the latest handshake.
    pub fn expiry_of_nodes(&self) -> BTreeMap<ProcessId, SystemTime> {
        lock(&self.0.dialled).clone()
    }

    pub(crate) fn mode(&self) -> Mode {
        self.0.mode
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
