//! A node that runs on a thread of its own.

use std::net::TcpListener;
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::mpsc;
use std::thread::JoinHandle;

use quorate::protocol::{ProcessId, Protocol};
use tokio_util::sync::CancellationToken;

use super::counts::Counts;
use super::service::Service;
use super::{Deployment, Error, PROTOCOL, address_of, event_loop};
use crate::environment::thread_builder;
use crate::panics;
use crate::runtime::{self, Readiness, Site};
use crate::tls::{Files, Mode, Tls};
use crate::transport::bind;

/// The size of the log, in bytes, that triggers a checkpoint. The limit is low because recovery
/// time depends on the number of records, and a record may be only a few bytes long.
const LOG_BYTES_MAX: usize = 1 << 20;

/// The parts that a benchmark gives a node.
pub(super) struct Measuring {
    /// A bound listener, so that no other program can take its port.
    pub listener: TcpListener,
    pub counts: Counts,
}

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
        measuring: Option<Measuring>,
    ) -> Result<Self, Error> {
        panics::warn_if_aborting();
        let addresses = &deployment.addresses;
        let address = address_of(addresses, me)?.clone();
        let stores = deployment.stores(directory);
        let store = stores.open(me)?;
        let disks = stores.disks(me, &store)?;
        let data = stores.directory(me);
        let tls = deployment.tls.as_ref().map(|(directory, _)| {
            let files = Files::of_node(directory, me).with_data_directory(&data);
            Tls::for_node(files, &deployment.name, me, Mode::Require)
        });
        let tls = tls.transpose()?;
        let allows_remote = deployment.allows_remote || tls.is_some();
        let event_loop = event_loop()?;
        let counts = measuring.as_ref().map(|it| it.counts.clone());
        let listener = event_loop.block_on(async {
            let Some(Measuring { listener, .. }) = measuring else {
                return bind(&address, allows_remote).await;
            };
            listener.set_nonblocking(true)?;
            Ok(tokio::net::TcpListener::from_std(listener)?)
        });
        let listener = listener.map_err(|error| Error::of_listener(address, error))?;
        tls.iter().try_for_each(Tls::keep_revoked)?;
        let mut site = Site::new(
            &deployment.name,
            PROTOCOL,
            me,
            addresses.clone(),
            store,
            listener,
        );
        site.disks = disks;
        site.tls = tls;
        site.settings.log_bytes_max = LOG_BYTES_MAX;
        let (on_recovery, recovered) = mpsc::channel();
        let service = Service::new(Deployment::clone(deployment), on_recovery);
        let assembly = event_loop.block_on(site.assemble(deployment.protocol.clone(), service));
        let assembly = assembly.map_err(|error| stores.explain(me, error))?;
        let stop = CancellationToken::new();
        let signal = stop.clone();
        let thread = thread_builder(format!("node-{}", me.0)).spawn(move || {
            let _recorder = counts
                .as_ref()
                .map(|it| metrics::set_default_local_recorder(it));
            event_loop.block_on(assembly.run(signal, &Readiness::default()))
        });
        let thread = thread.map_err(Error::EventLoop)?;
        if recovered.recv().is_ok() {
            let thread = Some(thread);
            return Ok(Self { stop, thread });
        }
        match thread.join() {
            Ok(ended) => Err(stores.explain(me, ended.expect_err("nobody has stopped the node"))),
            Err(panic) => Err(Error::of_panic(&*panic)),
        }
    }

    /// Blocks until the node stops. It is safe to kill the program meanwhile: the node recovers at
    /// its next start, as it would after a crash.
    ///
    /// # Errors
    ///
    /// If the disk fails, or a record or a message does not survive the [codec](quorate::codec).
    ///
    /// # Panics
    ///
    /// If the protocol panics.
    pub fn wait(mut self) -> Result<(), Error> {
        let thread = self.thread.take().expect("the thread is joined only once");
        let result = thread.join().unwrap_or_else(|panic| resume_unwind(panic));
        result.map_err(Error::Stopped)
    }

    /// Stops the node, and reports a failure as [`wait`](Self::wait) does.
    pub(super) fn stop(self) -> Result<(), Error> {
        self.stop.cancel();
        self.wait()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
        if let Some(thread) = self.thread.take() {
            // Ignore any failure, because `drop` cannot return it. Callers that need it use `wait`.
            let _ = thread.join();
        }
    }
}
