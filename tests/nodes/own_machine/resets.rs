//! A network that resets connections must not be mistaken for a peer that rejects a command.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_test_support::free_addresses;
use tokio::io::{AsyncReadExt, copy};
use tokio::net::{TcpListener, TcpStream};

use super::jobs::add;
use super::own_process::standard_error_of;
use super::served::{Log, Served};

/// A connection carries this many bytes, which suffice for several commands.
const BYTES: u64 = 4096;

/// Starts a proxy that closes each connection after [`BYTES`], and counts those. Returns its address.
async fn resetting_proxy(to: String, resets: Arc<AtomicUsize>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        loop {
            let (mut inbound, _) = listener.accept().await.unwrap();
            let mut outbound = TcpStream::connect(&to).await.unwrap();
            let resets = Arc::clone(&resets);
            tokio::spawn(async move {
                let (from_dialler, mut to_dialler) = inbound.split();
                let (mut from_listener, mut to_listener) = outbound.split();
                let mut from_dialler = from_dialler.take(BYTES);
                tokio::select! {
                    _ = copy(&mut from_dialler, &mut to_listener) => {}
                    _ = copy(&mut from_listener, &mut to_dialler) => {}
                }
                if from_dialler.limit() == 0 {
                    resets.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
    });
    address
}

#[test]
fn a_leader_that_commits_between_resets_of_its_connection_does_not_give_way() {
    let errors = standard_error_of(|| {
        let (addresses, resets) = (free_addresses(2), Arc::new(AtomicUsize::new(0)));
        // Multi-Paxos has no roster, so node 0 can be given another address for node 1.
        let mut served = Served::new(Log::MultiPaxos.at(&addresses), 0);
        served.start(1).unwrap();
        let proxy = served.run(resetting_proxy(addresses[1].clone(), resets.clone()));
        served.cluster = Log::MultiPaxos.at(&[addresses[0].clone(), proxy]);
        served.start(0).unwrap();
        served.elect(0);
        while resets.load(Ordering::Relaxed) < 6 {
            served.execute(add(200));
        }
    });
    if let Some(errors) = errors {
        assert!(!errors.contains("as a leader or a candidate"), "{errors}");
    }
}
