//! A node that runs on a thread of its own.

#![expect(clippy::disallowed_methods, reason = "its thread is not simulated")]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use derive_where::derive_where;
use quorate::replicated_log::StateMachine;
use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use super::client::Client;
use super::hosted::{Application, Leadership};
use super::start::{Launch, Run};
use crate::deployment::{Error, event_loop};
use crate::tls::Tls;

/// A running node. Dropping it is like [`Node::shutdown`], but blocks and ignores errors.
#[derive_where(Debug)]
#[must_use = "the node stops when this is dropped"]
pub struct Node<M> {
    client: Client<M>,
    leadership: watch::Receiver<Leadership>,
    tls: Option<Tls>,
    thread: Thread,
}

#[derive(Debug)]
struct Thread {
    stop: CancellationToken,
    ended: oneshot::Receiver<Result<(), Error>>,
    /// `None` once the thread has been joined.
    handle: Option<JoinHandle<()>>,
}

impl Thread {
    fn spawn(run: Run, launch: Launch, application: Application) -> Result<Self, Error> {
        let stop = launch.stop.clone();
        let (on_end, ended) = oneshot::channel();
        let builder = thread::Builder::new().name(format!("node-{}", launch.me.0));
        let handle = builder.spawn(move || {
            let serve = || event_loop()?.block_on(run(launch, application));
            let result = catch_unwind(AssertUnwindSafe(serve));
            // Sending fails only if nobody wants the result.
            let _ = on_end.send(result.unwrap_or_else(|panic| Err(Error::of_panic(&*panic))));
        });
        let handle = Some(handle.map_err(Error::EventLoop)?);
        Ok(Self {
            stop,
            ended,
            handle,
        })
    }

    async fn wait(mut self) -> Result<(), Error> {
        (&mut self.ended)
            .await
            .expect("the thread catches its panics")
    }
}

impl Drop for Thread {
    fn drop(&mut self) {
        self.stop.cancel();
        if let Some(handle) = self.handle.take() {
            // The thread reports its failures through `ended`.
            let _ = handle.join();
        }
    }
}

impl<M: StateMachine> Node<M> {
    pub(super) async fn start(run: Run, launch: Launch) -> Result<Self, Error> {
        let tls = launch.tls.clone();
        let mut client = launch.settings.client(tls.clone());
        let protocol = launch.settings.protocol;
        let peers = Arc::clone(&launch.peers);
        let (publisher, mut leadership) = watch::channel(Leadership::default());
        let application = launch.application(publisher);
        let thread = Thread::spawn(run, launch, application)?;
        if leadership.changed().await.is_err() {
            return Err(thread
                .wait()
                .await
                .expect_err("nobody has stopped the node"));
        }
        // All initial nodes may have been replaced.
        if let Some(peers) = peers.get() {
            client = client.with_roster(&peers.roster());
        }
        Ok(Self {
            client: Client::new(client, protocol),
            leadership,
            tls,
            thread,
        })
    }

    /// A client for the node's own process, which works whether or not this node leads. With TLS,
    /// it uses the node's certificate.
    pub fn client(&self) -> &Client<M> {
        &self.client
    }

    /// Watches this node's view of who leads. The channel closes when the node stops.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.clone()
    }

    /// The node's credentials, which can be [reloaded](Tls::reload) while it runs.
    pub fn tls(&self) -> Option<&Tls> {
        self.tls.as_ref()
    }

    /// Stops the node, and closes its store. A leader first transfers its leadership.
    ///
    /// # Errors
    ///
    /// As for [`Node::wait`].
    pub async fn shutdown(self) -> Result<(), Error> {
        self.thread.stop.cancel();
        self.wait().await
    }

    /// Waits until the node fails, or is removed from its cluster. Dropping the future stops the
    /// node. Killing the program is safe too: the node recovers at its next start.
    ///
    /// # Errors
    ///
    /// If the disk fails, or the state machine panics.
    pub async fn wait(self) -> Result<(), Error> {
        self.thread.wait().await
    }
}
