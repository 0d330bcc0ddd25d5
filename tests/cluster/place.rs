//! A node's place: its number, its address, its peers and its files. Nodes of each protocol have one.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::LineWriter;
use std::net::SocketAddr;
use std::path::PathBuf;

use quorate::protocol::{ProcessId, Protocol};
use quorate_node::runtime::{Node, NodeSettings, Service, Trace, disks_with_tls};
use quorate_node::storage::{Disks, Identity, Store};
use quorate_node::tls::{Files, Mode, Tls};
use quorate_node::transport::{Hello, Speaker, bind};
use serde::{Deserialize, Serialize};

use crate::disk::PowerLoss;

/// The name of the clusters here.
pub const CLUSTER: &str = "faults";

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

    /// A node there. One that does not know the others' disks accepts any.
    pub async fn node<P: Protocol, S: Service<P>>(
        self,
        name: &str,
        protocol: P,
        service: S,
        store: Store,
        trace: Option<Trace>,
        knows_disks: bool,
    ) -> Node<P, S> {
        let me = ProcessId(self.node);
        let tls = self.credentials();
        let peers = self.peers.into_iter();
        let peers = peers
            .map(|(peer, address)| (ProcessId(peer), address.into()))
            .collect();
        let listener = bind(&self.address.into(), !self.address.ip().is_loopback())
            .await
            .expect("an address");
        let settings = NodeSettings {
            // Faults hit checkpoints, too.
            log_bytes_max: 1 << 12,
            ..NodeSettings::default()
        };
        let mut hello = Hello {
            cluster: CLUSTER.to_owned(),
            protocol: name.to_owned(),
            speaker: Speaker::Node(me),
            disks: Disks::new(),
        };
        if knows_disks {
            let known = disks_with_tls(
                &store,
                me,
                &hello,
                &listener,
                &peers,
                &settings.transport,
                tls.as_ref(),
            );
            hello.disks = known.await.expect("a disk that works");
        }
        Node {
            protocol,
            me,
            store,
            service,
            hello,
            listener,
            peers,
            settings,
            trace,
        }
    }
}
