//! A follower that lags catches up while clients write: by a snapshot that takes longer to send than a leader takes to make the next.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use quorate_node::key_value::{Client, Status};
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::failure::{Failure, Violation};
use crate::faults::NODES;
use crate::node::Bug;
use crate::place::CLUSTER;
use crate::processes::Processes;
use crate::steadiness::{ELECTION, once, once_or_violated, start};

/// Clients that write, each one value after the other.
const CLIENTS: usize = 8;
/// Keys of each client.
const KEYS: usize = 16;
/// The size of a value, in bytes.
const VALUE_BYTES: usize = 16 << 10;
/// The size of all values, in bytes.
const STATE_BYTES: usize = CLIENTS * KEYS * VALUE_BYTES;
/// The delay of messages to and from the follower, once it is back. A snapshot takes at least four of them.
const DELAY: Duration = Duration::from_millis(200);

/// Starts clients that write until the set is dropped. They count the bytes that were acknowledged.
fn write(processes: &Processes, written: &Arc<AtomicU64>) -> JoinSet<()> {
    let mut clients = JoinSet::new();
    for number in 0..CLIENTS {
        let client = Client::new(CLUSTER, processes.addresses.clone(), ELECTION);
        let (client, written) = (Arc::new(client), Arc::clone(written));
        clients.spawn(async move {
            loop {
                let Ok(mut session) = client.session().await else {
                    continue;
                };
                for key in (0..KEYS).cycle() {
                    let key = format!("{number}.{key}");
                    let value = Bytes::from(vec![number as u8; VALUE_BYTES]);
                    if session.put(key.into(), value).await.is_err() {
                        break;
                    }
                    written.fetch_add(VALUE_BYTES as u64, Ordering::Relaxed);
                }
            }
        });
    }
    clients
}

/// A follower that was down while more was written than a snapshot has catches up on a slow link, while clients go on writing.
pub async fn a_follower_catches_up(bug: Bug) -> Result<(), Failure> {
    // One snapshot follows the other, also where clients write slowly.
    let mut processes = start(bug, VALUE_BYTES as u64).await;
    let follower = (processes.leader().await + 1) % NODES;
    processes.kill(follower);
    let written = Arc::new(AtomicU64::new(0));
    let _clients = write(&processes, &written);
    while written.load(Ordering::Relaxed) < 3 * STATE_BYTES as u64 {
        sleep(Duration::from_millis(10)).await;
    }
    processes.links_slow(follower, DELAY);
    processes.restart(follower);
    // First by the snapshot, then by the log behind it.
    for _ in 0..2 {
        let leader = once(&processes, processes.leader().await, |_| true).await?;
        let has_caught_up = |status: &Status| status.commit >= leader.commit;
        let lags = |status: &Status| status.leader.and(Some(Violation::LaggingFollower));
        once_or_violated(&processes, follower, has_caught_up, lags).await?;
    }
    Ok(())
}
