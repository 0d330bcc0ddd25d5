//! Runs any [`Protocol`] as a cluster of durable nodes, with a ready-made service and client.
//!
//! A [`Deployment`] describes the cluster. Its methods block, so a program needs no async runtime,
//! and must not call them from within one. `docs/your-own/tutorial.md` has a complete example.
//!
//! A client sends a [`Protocol::Request`] to a node, which submits it to its process. The response
//! is the first later output of that process that answers the request. For redirects, sessions or
//! batching, implement [`runtime::Service`](crate::runtime::Service) instead.
//!
//! # Stores
//!
//! [`Deployment::create`] creates the stores of all nodes at once, and [`Deployment::start`] never
//! creates one. So a node that has lost its disk cannot rejoin with an empty one. Each store also
//! identifies the others, and nodes refuse a peer whose store comes from another call of `create`.

use std::fmt::{self, Debug};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::{ProcessId, Protocol};

use crate::transport::Address;

mod client;
mod error;
mod server;
mod service;
mod stores;

pub use client::{Client, Throughput};
pub use error::Error;
pub use server::Server;

/// The protocol name that every deployment uses in stores and handshakes. Deployments of different
/// protocols are distinguished only by their cluster names.
const PROTOCOL: &str = "custom protocol";

type Answers<P> = fn(&<P as Protocol>::Request, &<P as Protocol>::Output) -> bool;
type Durations<P> = Arc<dyn Fn(&<P as Protocol>::Timer) -> Duration + Send + Sync>;

/// A protocol, the addresses of its nodes, and the settings that nodes and clients share.
#[derive(Clone)]
pub struct Deployment<P: Protocol> {
    name: String,
    protocol: P,
    addresses: Vec<Address>,
    answers: Answers<P>,
    durations: Durations<P>,
    timeout: Duration,
    pending_max: usize,
    allows_remote: bool,
    /// The directory with the certificates, and the name of the client.
    tls: Option<(PathBuf, String)>,
}

impl<P: Protocol + Clone + Send + 'static> Deployment<P> {
    /// A cluster with one node for each process. `addresses` are in the order of the processes'
    /// ids. `answers` says whether an output is the response to a request.
    ///
    /// # Errors
    ///
    /// If an address is invalid or repeated, or there is not exactly one for each process.
    pub fn new(
        name: &str,
        protocol: P,
        addresses: impl IntoIterator<Item: AsRef<str>>,
        answers: fn(&P::Request, &P::Output) -> bool,
    ) -> Result<Self, Error> {
        let mut parsed = Vec::new();
        for address in addresses {
            let address: Address = address.as_ref().parse()?;
            if parsed.contains(&address) {
                return Err(Error::RepeatedAddress(address));
            }
            parsed.push(address);
        }
        let (addresses, processes) = (parsed.len(), protocol.processes());
        if addresses != processes {
            return Err(Error::AddressCount {
                addresses,
                processes,
            });
        }
        Ok(Self {
            name: name.to_owned(),
            protocol,
            addresses: parsed,
            answers,
            durations: Arc::new(|_| Duration::from_millis(100)),
            timeout: Duration::from_secs(5),
            pending_max: 1024,
            allows_remote: false,
            tls: None,
        })
    }

    /// Sets the duration of each timer. The function is called whenever a timer is set, so it may
    /// randomise the duration. The default is 100 ms.
    #[must_use]
    pub fn timers(
        mut self,
        duration: impl Fn(&P::Timer) -> Duration + Send + Sync + 'static,
    ) -> Self {
        self.durations = Arc::new(duration);
        self
    }

    /// Sets how long a client waits for a response, and how long a node keeps a request pending.
    /// The default is 5 seconds.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Sets the number of pending requests at which a node refuses more: 1024 by default. A node
    /// compares each output with every pending request.
    #[must_use]
    pub fn pending_max(mut self, count: usize) -> Self {
        self.pending_max = count;
        self
    }

    /// Lets nodes listen on addresses that other machines can reach. Without [TLS](Self::tls),
    /// traffic is neither encrypted nor authenticated, so the network must be trusted.
    #[must_use]
    pub fn allow_remote(mut self) -> Self {
        self.allows_remote = true;
        self
    }

    /// Requires mutual TLS, which also lets nodes listen on any address. Nodes and clients load
    /// their [`Files`](crate::tls::Files) from `directory` when they start. Clients use the
    /// certificate of the named `client`, and need the role `write` for every request.
    ///
    /// A node keeps a copy of the revocation list beside its store, and uses the copy if the list
    /// is missing at start.
    #[must_use]
    pub fn tls(mut self, directory: impl AsRef<Path>, client: &str) -> Self {
        self.tls = Some((directory.as_ref().to_owned(), client.to_owned()));
        self
    }

    /// Creates the stores of a new cluster: `node-0`, `node-1` and so on in `directory`. To use
    /// several machines, move each store to its machine before its node first starts.
    ///
    /// # Errors
    ///
    /// If the directory is not empty, or cannot be written.
    pub fn create(&self, directory: impl AsRef<Path>) -> Result<(), Error> {
        stores::create(&self.name, self.nodes(), directory.as_ref())
    }

    /// Starts a node on a thread of its own. `directory` contains the node's store, as after
    /// [`create`](Self::create).
    ///
    /// # Errors
    ///
    /// If there is no such node, its store is missing, damaged, in use or another node's, or it
    /// cannot listen on its address or use its certificate.
    pub fn start(&self, node: ProcessId, directory: impl AsRef<Path>) -> Result<Server, Error> {
        Server::start(self, node, directory.as_ref())
    }

    /// A client of this cluster. It connects to a node when it first sends a request there.
    ///
    /// # Errors
    ///
    /// If the system lacks the resources for an event loop, or the TLS files are unusable.
    pub fn client(&self) -> Result<Client<P>, Error> {
        Client::new(self)
    }

    fn nodes(&self) -> impl Iterator<Item = ProcessId> {
        (0..).map(ProcessId).take(self.addresses.len())
    }
}

impl<P: Protocol> Debug for Deployment<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Deployment")
            .field("name", &self.name)
            .field("addresses", &self.addresses)
            .finish_non_exhaustive()
    }
}

fn address_of(addresses: &[Address], node: ProcessId) -> Result<&Address, Error> {
    let nodes = addresses.len();
    (addresses.get(node.index())).ok_or(Error::NoSuchNode { node, nodes })
}

fn event_loop() -> Result<tokio::runtime::Runtime, Error> {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().build().map_err(Error::EventLoop)
}
