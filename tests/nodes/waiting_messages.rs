//! Messages that may wait for the next one to the same peer.

use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use quorate_node::runtime::{Readiness, Service, Site};
use quorate_node::storage::Store;
use quorate_node::transport::{Address, Outbox};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::storage::identity_of;

/// Each process sends the other a greeting whenever its timer expires, and outputs those it receives.
struct Greetings;

impl Protocol for Greetings {
    type State = ();
    type Message = ();
    type Timer = ();
    type Durable = ();
    type Request = ();
    type Output = ();

    fn processes(&self) -> usize {
        2
    }

    fn name(&self, me: ProcessId) -> String {
        me.0.to_string()
    }

    fn initial(&self, _: ProcessId) {}

    fn step(&self, me: ProcessId, (): &mut (), input: Input<Self>, out: &mut dyn Effects<Self>) {
        match input {
            Input::Start(()) | Input::Timeout(()) => {
                out.send(ProcessId(1 - me.0), ());
                out.set_timer(());
            }
            Input::Receive { .. } => out.emit(()),
            Input::Submit(()) | Input::Durable(_) => {}
        }
    }

    fn timers(&self, (): &()) -> Vec<()> {
        vec![()]
    }

    fn durable(&self, (): &()) {}
}

/// Lets every message wait, and stops the nodes when one arrives.
struct Unhurried(CancellationToken);

impl Service<Greetings> for Unhurried {
    type Request = ();

    fn may_wait(&self, (): &()) -> bool {
        true
    }

    fn tell(&mut self, (): ()) {
        self.0.cancel();
    }

    fn ask(&mut self, (): &(), _: &Arc<Outbox>, (): ()) {}

    fn submit(&mut self, (): &()) -> Vec<()> {
        Vec::new()
    }

    fn turned(&mut self, (): &()) {}

    fn leave(&mut self, (): &()) -> bool {
        true
    }

    fn duration(&mut self, (): &(), (): &()) -> Duration {
        Duration::from_millis(20)
    }
}

#[tokio::test]
async fn a_message_that_may_wait_is_sent_although_no_urgent_one_follows() {
    let listen = async || TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (first, second) = (listen().await, listen().await);
    let nodes = [&first, &second].map(|it| Address::from(it.local_addr().unwrap()));
    let stop = CancellationToken::new();
    let run = async |me: u16, listener: TcpListener| {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let identity = identity_of("pair", me.into(), "any");
        let store = Store::create(directory.path(), &identity, 0).unwrap();
        let site = Site::new(
            "pair",
            "any",
            ProcessId(me),
            nodes.to_vec(),
            store,
            listener,
        );
        let node = site.assemble(Greetings, Unhurried(stop.clone())).await;
        (node.unwrap().run(stop.clone(), &Readiness::default()).await).unwrap();
    };
    let both = async { tokio::join!(run(0, first), run(1, second)) };
    let ended = tokio::time::timeout(Duration::from_secs(30), both).await;
    ended.expect("a greeting has arrived");
}
