//! A node that runs on a thread of its own.

use std::panic::resume_unwind;
use std::path::Path;
use std::thread::{self, JoinHandle};

use quorate::protocol::{ProcessId, Protocol};
use tokio_util::sync::CancellationToken;

use super::service::Service;
use super::{Deployment, Error, PROTOCOL, address_of, event_loop, stores};
use crate::runtime::{self, Node, NodeSettings, Readiness};
use crate::tls::{Files, Mode, Tls};
use crate::transport::{self, Hello, Speaker, bind};

/// The size of the log at which a checkpoint replaces it. Records may be only a few bytes long, and
/// the time to recover depends on their number.
const LOG_BYTES_MAX: usize = 1 << 20;

/// A running node. Dropping it stops the node, and waits until its store is closed.
#[derive(Debug)]
#[must_use = "the node stops when this is dropped"]
pub struct Server {
    stop: CancellationToken,
    /// `None` once the thread has been joined.
    thread: Option<JoinHandle<Result<(), runtime::Error>>>,
}

impl Server {
    pub(super) fn start<P: Protocol + Clone + Send + 'static>(
        deployment: &Deployment<P>,
        me: ProcessId,
        directory: &Path,
    ) -> Result<Self, Error> {
        let addresses = &deployment.addresses;
        let address = address_of(addresses, me)?.clone();
        let (store, disks) = stores::open(&deployment.name, me, addresses.len(), directory)?;
        let tls = deployment.tls.as_ref().map(|(directory, _)| {
            Tls::for_node(
                Files::of_node(directory, me),
                &deployment.name,
                me,
                Mode::Require,
            )
        });
        let tls = tls.transpose()?;
        let allows_remote = deployment.allows_remote || tls.is_some();
        let event_loop = event_loop()?;
        let listener = match event_loop.block_on(bind(&address, allows_remote)) {
            Ok(listener) => listener,
            Err(transport::Error::NotLoopback { .. }) => return Err(Error::Remote(address)),
            Err(error) => return Err(Error::Listen { address, error }),
        };
        let nodes = deployment.nodes().zip(addresses.iter().cloned());
        let node = Node {
            protocol: deployment.protocol.clone(),
            me,
            store,
            service: Service::new(Deployment::clone(deployment)),
            hello: Hello {
                cluster: deployment.name.clone(),
                protocol: PROTOCOL.to_owned(),
                speaker: Speaker::Node(me),
                disks,
            },
            listener,
            peers: nodes.filter(|(node, _)| *node != me).collect(),
            settings: NodeSettings {
                log_bytes_max: LOG_BYTES_MAX,
                ..NodeSettings::default()
            },
            trace: None,
        };
        let stop = CancellationToken::new();
        let signal = stop.clone();
        let thread = thread::Builder::new()
            .name(format!("node-{}", me.0))
            .spawn(move || {
                event_loop.block_on(node.run_with_peers(signal, &Readiness::default(), None, tls))
            });
        let thread = Some(thread.map_err(Error::EventLoop)?);
        Ok(Self { stop, thread })
    }

    /// Blocks for as long as the node runs. Killing the program is safe: it is a crash, from which
    /// the node recovers at its next start.
    ///
    /// # Errors
    ///
    /// If the disk fails, or the store's records cannot be read.
    ///
    /// # Panics
    ///
    /// If the protocol panics.
    pub fn wait(mut self) -> Result<(), Error> {
        let thread = self.thread.take().expect("the thread is joined only once");
        let result = thread.join().unwrap_or_else(|panic| resume_unwind(panic));
        result.map_err(Error::Stopped)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
        if let Some(thread) = self.thread.take() {
            // Only `wait` can report a failure.
            let _ = thread.join();
        }
    }
}
