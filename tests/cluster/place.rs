//! A node's place: its number, its address, its peers and its files. Nodes of each protocol have one.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::LineWriter;
use std::net::SocketAddr;
use std::path::PathBuf;

use quorate::protocol::ProcessId;
use quorate_node::runtime::{Site, Trace};
use quorate_node::storage::{Identity, Store};
use quorate_node::tls::{Files, Mode, Tls};
use quorate_node::transport::bind;
use serde::{Deserialize, Serialize};

use crate::disk::PowerLoss;

/// The name of the clusters here.
pub const CLUSTER: &str = "faults";

/// So small that faults also hit checkpoints.
pub const LOG_BYTES_MAX: usize = 1 << 12;

/// A node's place.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Place {
    pub node: u16,
    pub address: SocketAddr,
    pub peers: BTreeMap<u16, SocketAddr>,
    pub directory: PathBuf,
    pub trace: PathBuf,
    /// The directory of the certificates, if the node requires TLS.
    pub tls: Option<PathBuf>,
}

/// The owner of a node's data.
pub fn identity(node: u16, protocol: &str) -> Identity {
    Identity {
        cluster: CLUSTER.to_owned(),
        node: u64::from(node),
        protocol: protocol.to_owned(),
    }
}

impl Place {
    /// The store of this place, on a disk that forgets what was not synced; or, if it never syncs, everything.
    pub fn store(&self, protocol: &str, syncs: bool) -> Store {
        std::fs::create_dir_all(&self.directory).expect("a directory");
        let file = self.directory.join("disk");
        // Where nothing was ever synced there was no store.
        let is_new = std::fs::metadata(&file).map_or(0, |file| file.len()) == 0;
        let disk = PowerLoss::open(&file, syncs).expect("a file");
        let identity = identity(self.node, protocol);
        match is_new {
            true => Store::create_on(disk, &identity, 0).expect("a new store"),
            false => Store::open_on(disk, &identity).expect("the store").0,
        }
    }

    /// The trace of this place, which grows with each run.
    pub fn trace(&self) -> Trace {
        let mut options = File::options();
        let trace = options.append(true).create(true).open(&self.trace);
        Trace::new(LineWriter::new(trace.expect("a trace")))
    }

    pub fn credentials(&self) -> Option<Tls> {
        let me = ProcessId(self.node);
        let files = Files::of_node(self.tls.as_ref()?, me);
        Some(Tls::for_node(files, CLUSTER, me, Mode::Require).expect("a certificate"))
    }

    /// The site of a node here. Its peers are at the addresses of its own relays.
    pub async fn site(self, handshake: &str, store: Store, trace: Option<Trace>) -> Site {
        let tls = self.credentials();
        let listener = bind(&self.address.into(), !self.address.ip().is_loopback()).await;
        let mut nodes = self.peers;
        nodes.insert(self.node, self.address);
        let nodes = nodes.into_values().map(Into::into).collect();
        let (me, listener) = (ProcessId(self.node), listener.expect("an address"));
        let mut site = Site::new(CLUSTER, handshake, me, nodes, store, listener);
        site.settings.log_bytes_max = LOG_BYTES_MAX;
        (site.tls, site.trace) = (tls, trace);
        site
    }
}
