//! Runs any [`Protocol`] as a cluster of durable nodes, with a ready-made service and client.
//!
//! A [`Deployment`] describes the cluster. A program needs no async runtime to use it. Its methods
//! block, so do not call them from async code. `docs/your-own/tutorial.md` has a complete example.
//! [`Deployment::bench`] measures a whole cluster on this machine, with slow links.
//!
//! Each node runs one process of the protocol. When a client sends a [`Protocol::Request`], the
//! node submits it to that process, and responds with the next output that answers it. To replicate
//! a state machine, use [`state_machine`](crate::state_machine) instead, which has sessions,
//! redirects and snapshots. For another service, implement
//! [`runtime::Service`](crate::runtime::Service).
//!
//! # Values
//!
//! Each record and each message must decode to an equal one. Otherwise the node stops with an error
//! that names the type, before it acknowledges the record or sends the message. A checkpoint replaces
//! the log only if it rebuilds the same disk.
//!
//! # Stores
//!
//! A node that has lost its disk cannot rejoin with empty state. [`Deployment::start`] never
//! creates a store. Only [`Deployment::create`] does, for all nodes at once. Each store records the
//! ids of the other stores, so nodes refuse a peer whose store was created separately.

use std::fmt::{self, Debug};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;

use quorate::protocol::{ProcessId, Protocol, RecordOf};
use quorate::timing::Timeouts;
use serde::Serialize;

use crate::layout::{Role, Types};
use crate::runtime::draw;
use crate::schema::{Schema, Version};
use crate::transport::Address;

mod bench;
mod client;
mod counts;
mod error;
mod in_memory;
mod measurement;
mod server;
mod service;
mod stores;

pub use bench::Bench;
pub use client::{Client, Throughput};
pub use error::Error;
#[doc(hidden)]
pub use in_memory::is_in_memory;
pub use measurement::Measurement;
pub use server::Server;
pub(crate) use stores::Stores;

/// The protocol name that every deployment uses in stores and handshakes. Deployments of different
/// protocols are distinguished only by their cluster names.
const PROTOCOL: &str = "custom protocol";

type Answers<P> = fn(&<P as Protocol>::Request, &<P as Protocol>::Output) -> bool;
type Durations<P> =
    Arc<dyn Fn(&<P as Protocol>::State, &<P as Protocol>::Timer) -> Duration + Send + Sync>;

/// A protocol, the addresses of its nodes, and the settings that nodes and clients share.
#[derive(Clone)]
pub struct Deployment<P: Protocol> {
    name: String,
    protocol: P,
    addresses: Vec<Address>,
    answers: Answers<P>,
    /// `None` leaves the durations to the protocol.
    durations: Option<Durations<P>>,
    /// The factor by which election timeouts are lengthened.
    patience: u32,
    /// Receives the outputs that answer no pending request, until one output does.
    unmatched: Option<Sender<String>>,
    schema: Schema,
    timeout: Duration,
    pending_max: usize,
    allows_remote: bool,
    /// The certificate directory and the client's name, if TLS is enabled.
    tls: Option<(PathBuf, String)>,
}

impl<P: Protocol + Clone + Send + 'static> Deployment<P> {
    /// Describes a cluster with one node per process. `addresses` must be ordered by process id.
    /// The function `answers` returns whether a given output is the response to a given request.
    ///
    /// # Errors
    ///
    /// If an address is invalid or repeated, or there is not exactly one for each process. If the
    /// name has more than 2,048 bytes.
    pub fn new(
        name: &str,
        protocol: P,
        addresses: impl IntoIterator<Item: AsRef<str>>,
        answers: fn(&P::Request, &P::Output) -> bool,
    ) -> Result<Self, Error> {
        crate::cluster_name::check(name).map_err(Error::Setting)?;
        let parsed = parse_addresses(addresses)?;
        let (addresses, processes) = (parsed.len(), protocol.processes());
        if addresses != processes {
            return Err(Error::AddressCount {
                addresses,
                processes,
            });
        }
        let mut types = Types::default();
        types.add::<RecordOf<P>>(Role::Record);
        types.add::<P::Message>(Role::Message);
        types.add::<P::Request>(Role::Request);
        types.add::<P::Output>(Role::Output);
        Ok(Self {
            name: name.to_owned(),
            protocol,
            addresses: parsed,
            answers,
            durations: None,
            patience: 1,
            unmatched: None,
            schema: Schema::new(types),
            timeout: Duration::from_secs(5),
            pending_max: 1024,
            allows_remote: false,
            tls: None,
        })
    }

    /// Sets the duration of each timer. The function is called whenever a timer is set, so it may
    /// randomise the duration. The default is the [protocol's](Protocol::default_timeout), or else
    /// 100 ms. A timer with [clock assumptions](Protocol::clock_assumptions) keeps its default.
    #[must_use]
    pub fn timers(
        mut self,
        duration: impl Fn(&P::Timer) -> Duration + Send + Sync + 'static,
    ) -> Self {
        self.durations = Some(Arc::new(move |_, timer| duration(timer)));
        self
    }

    /// Like [`timers`](Self::timers), but draws each duration from the range that the models check,
    /// such as that of [`LogTimeouts`](quorate::timing::LogTimeouts).
    #[must_use]
    pub fn timeouts(
        mut self,
        timeouts: impl Timeouts<P::State, P::Timer> + Send + Sync + 'static,
    ) -> Self {
        self.durations = Some(Arc::new(move |state, timer| {
            draw(timeouts.range(state, timer))
        }));
        self
    }

    /// States the version of your application, which is 0 by default. `compatible` lists the other
    /// versions that apply all values as this one does. A store, a peer or a client of any other
    /// version is refused, unless it lists this one. An incompatible edit of a type is refused
    /// whatever the versions are.
    #[must_use]
    pub fn version(mut self, number: u32, compatible: impl IntoIterator<Item = u32>) -> Self {
        self.schema.version = Version::new(number, compatible);
        self
    }

    /// States that the variant, field or type which was called `old` is now called `new`, and has
    /// kept its meaning. A field of a tuple is called by its position, such as `"0"`.
    ///
    /// Stores, peers and clients refuse a new name for a variant or a field, unless this or serde's
    /// `alias` states the renaming. The statement excuses no other change.
    #[must_use]
    pub fn renamed(mut self, old: &str, new: &str) -> Self {
        self.schema.types_mut().note_rename(old, new);
        self
    }

    /// Gives a valid value of a type whose `Deserialize` rejects most values. The program needs one
    /// to read the layout of what follows that type in a tuple, or of the values of a map with such
    /// keys. [`Error::UnreadableType`] names the type.
    #[must_use]
    pub fn sample<T: Serialize + 'static>(mut self, value: &T) -> Self {
        self.schema.types_mut().add_sample(value);
        self
    }

    /// Lets the program start although it cannot read the layout at `place`, which
    /// [`Error::UnreadableType`] names. **An edit of that part, or of a later field of its tuple,
    /// can then silently change stored values.** A part that can be read is always compared.
    #[must_use]
    pub fn unchecked(mut self, place: &str) -> Self {
        self.schema.types_mut().note_unchecked(place);
        self
    }

    /// Sets how long a client waits for a response, and how long a node keeps a request pending.
    /// The default is 5 seconds.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Sets the maximum number of pending requests per node. The default is 1024. A high limit can
    /// slow a node down, because it compares each output with every pending request.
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
    /// A node notices additions to the revocation list within seconds, and then also reloads its
    /// certificate. It keeps the revoked keys beside its store, so they stay revoked.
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
        self.stores(directory.as_ref()).create()
    }

    /// Starts a node on its own thread, and waits until it has recovered its state. `directory` is
    /// the parent directory of the node's store, as in [`create`](Self::create).
    ///
    /// # Errors
    ///
    /// * The node does not exist.
    /// * The node cannot listen on its address, or cannot use its certificate.
    /// * The store is missing, is damaged, is in use, or belongs to another node.
    /// * This program cannot read the records, or has incompatible types or an incompatible
    ///   [version](Self::version).
    /// * A type needs a [sample](Self::sample).
    pub fn start(&self, node: ProcessId, directory: impl AsRef<Path>) -> Result<Server, Error> {
        self.check_types()?;
        Server::start(self, node, directory.as_ref(), None)
    }

    /// Creates a client for this cluster. The client connects to each node on demand.
    ///
    /// # Errors
    ///
    /// If the system lacks the resources for an event loop, the TLS files are unusable, or a type
    /// needs a [sample](Self::sample).
    pub fn client(&self) -> Result<Client<P>, Error> {
        self.check_types()?;
        Client::new(self)
    }

    fn check_types(&self) -> Result<(), Error> {
        let checked = self.schema.types.check_readable();
        checked.map_err(Error::UnreadableType)
    }

    fn stores<'a>(&'a self, root: &'a Path) -> Stores<'a> {
        Stores {
            root,
            cluster: &self.name,
            protocol: PROTOCOL,
            schema: &self.schema,
            nodes: self.addresses.len(),
        }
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

pub(crate) fn parse_addresses(
    addresses: impl IntoIterator<Item: AsRef<str>>,
) -> Result<Vec<Address>, Error> {
    let mut parsed = Vec::new();
    for address in addresses {
        let address: Address = address.as_ref().parse()?;
        if parsed.contains(&address) {
            return Err(Error::RepeatedAddress(address));
        }
        parsed.push(address);
    }
    Ok(parsed)
}

pub(crate) fn address_of(addresses: &[Address], node: ProcessId) -> Result<&Address, Error> {
    let nodes = addresses.len();
    (addresses.get(node.index())).ok_or(Error::NoSuchNode { node, nodes })
}

pub(crate) fn event_loop() -> Result<tokio::runtime::Runtime, Error> {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().build().map_err(Error::EventLoop)
}
