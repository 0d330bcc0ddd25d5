//! A delay on each link between the nodes of a local cluster. Clients reach the nodes without it.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::net::SocketAddr;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use tokio::runtime::Builder;
use tokio::sync::oneshot;

use super::proxy::{Condition, Link};

/// For each node, the addresses at which it reaches the nodes.
type Routes = Vec<Vec<SocketAddr>>;

/// Proxies in front of the nodes. They have their own thread, so that busy clients do not lengthen
/// the delays.
#[derive(Debug)]
pub struct DelayedNetwork {
    routes: Routes,
    /// The thread ends when this is dropped.
    _stop: oneshot::Sender<()>,
}

impl DelayedNetwork {
    /// The name of the proxies' threads, by which a benchmark tells their work from its clients'.
    pub const THREAD_NAME: &str = "quorate-delay";

    /// Starts the proxies for the nodes at `addresses`. `delay` takes the indexes of two nodes, the
    /// lower one first, and returns the one-way delay of both directions.
    ///
    /// # Errors
    ///
    /// If the system has no thread or no port to spare.
    pub fn new(
        addresses: &[SocketAddr],
        delay: impl Fn(usize, usize) -> Duration,
    ) -> io::Result<Self> {
        let mut delays = vec![vec![Duration::ZERO; addresses.len()]; addresses.len()];
        for (from, row) in delays.iter_mut().enumerate() {
            for (to, cell) in row.iter_mut().enumerate().filter(|(to, _)| *to != from) {
                *cell = delay(from.min(to), from.max(to));
            }
        }
        let runtime = Builder::new_current_thread()
            .thread_name(Self::THREAD_NAME)
            .enable_all()
            .build()?;
        let (stop, stopped) = oneshot::channel();
        let (send_routes, routes) = mpsc::channel();
        let addresses = addresses.to_vec();
        let thread = thread::Builder::new().name(Self::THREAD_NAME.to_owned());
        thread.spawn(move || {
            runtime.block_on(async {
                let mut proxies = BTreeMap::new();
                // Both fail only once the network has been dropped.
                let _ = send_routes.send(connect(&addresses, &delays, &mut proxies).await);
                let _ = stopped.await;
            });
        })?;
        Ok(Self {
            routes: routes.recv().map_err(io::Error::other)??,
            _stop: stop,
        })
    }

    /// The addresses of all nodes, as the node with this index must dial them.
    pub fn seen_by(&self, node: usize) -> &[SocketAddr] {
        &self.routes[node]
    }
}

/// Links with the same target and the same delay share a proxy. A link without delay has none.
async fn connect(
    addresses: &[SocketAddr],
    delays: &[Vec<Duration>],
    proxies: &mut BTreeMap<(SocketAddr, Duration), Link>,
) -> io::Result<Routes> {
    let mut routes = Routes::new();
    for row in delays {
        let mut seen = addresses.to_vec();
        for (address, &delay) in seen.iter_mut().zip(row) {
            if delay.is_zero() {
                continue;
            }
            let proxy = match proxies.entry((*address, delay)) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => entry.insert(Link::to(*address).await?),
            };
            proxy.set(Condition::Slow(delay));
            *address = proxy.address;
        }
        routes.push(seen);
    }
    Ok(routes)
}
