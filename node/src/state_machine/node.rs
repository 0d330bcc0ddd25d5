//! A node that runs on a thread of its own.

#![expect(clippy::disallowed_methods, reason = "its thread is not simulated")]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use derive_where::derive_where;
use quorate::replicated_log::StateMachine;
use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use super::application::{Leadership, Publish};
use super::client::Client;
use super::start::{Launch, Run};
use crate::deployment::{Error, event_loop};
use crate::environment::thread_builder;
use crate::tls::Tls;

/// How long a node that has stopped waits until the program can see its last change of leadership.
const LAST_CHANGE_WAIT: Duration = Duration::from_millis(500);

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

/// Passes changes of the leadership to `watched` from a thread of its own. Writing to that channel
/// blocks while the program holds its value, and that must not block the node. The returned
/// receiver disconnects once the thread has ended.
fn relay(watched: watch::Sender<Leadership>) -> Result<(Publish, mpsc::Receiver<()>), Error> {
    let (changes, queue) = mpsc::channel();
    let (is_running, ended) = mpsc::channel();
    let builder = thread::Builder::new().name("leadership".to_owned());
    let spawned = builder.spawn(move || {
        for change in queue {
            watched.send_replace(change);
        }
        drop(watched);
        drop(is_running);
    });
    spawned.map_err(Error::EventLoop)?;
    let publish = move |change| {
        changes
            .send(change)
            .expect("the thread outlives its queue's sender");
    };
    Ok((Box::new(publish), ended))
}

impl Thread {
    fn spawn(run: Run, launch: Launch, watched: watch::Sender<Leadership>) -> Result<Self, Error> {
        let stop = launch.stop.clone();
        let (publish, relay_ended) = relay(watched)?;
        let application = launch.application(publish);
        let (on_end, ended) = oneshot::channel();
        let handle = thread_builder(format!("node-{}", launch.me.0)).spawn(move || {
            let serve = || event_loop()?.block_on(run(launch, application));
            let result = catch_unwind(AssertUnwindSafe(serve));
            // This times out only if the program holds the channel's value.
            let _ = relay_ended.recv_timeout(LAST_CHANGE_WAIT);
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
        let mut client = launch.settings.client(tls.clone()).with_reserve();
        let settings = launch.settings.clone();
        let peers = Arc::clone(&launch.peers);
        let (publisher, mut leadership) = watch::channel(Leadership::default());
        let thread = Thread::spawn(run, launch, publisher)?;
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
            client: Client::new(client, &settings),
            leadership,
            tls,
            thread,
        })
    }

    /// A client for the node's own process, which works whether or not this node leads. With TLS,
    /// it uses the node's certificate. It is served even if other clients have taken all slots.
    pub fn client(&self) -> &Client<M> {
        &self.client
    }

    /// Watches this node's view of who leads. The channel closes when the node stops. While
    /// the program holds a borrowed value, the node keeps running, but the channel is not updated.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.clone()
    }

    /// The node's credentials, which can be [reloaded](Tls::reload) while it runs. The node notices
    /// revocations by itself.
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
    /// If the disk fails, or [`StateMachine::apply`] panics. The error then names the command's
    /// index in the log.
    pub async fn wait(self) -> Result<(), Error> {
        self.thread.wait().await
    }
}
