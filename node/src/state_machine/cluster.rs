//! Describes a cluster, and makes its stores, nodes and clients.

use std::marker::PhantomData;
use std::path::Path;
use std::time::Duration;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::StateMachine;
use quorate::roster::{Address, Roster};
use serde::Serialize;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::application::Leadership;
use super::client::Client;
use super::hosted::{ON_MULTI_PAXOS, ON_RAFT};
use super::node::Node;
use super::settings::{Certificates, Settings};
use super::start::{Launch, Run, run_multi_paxos, run_raft};
use crate::deployment::{Error, parse_addresses};
use crate::layout::{Role, Types};
use crate::schema::{Schema, Version};
use crate::tls::{Files, Tls};

/// A cluster that replicates the state machine `M`. Nodes and clients use the same description.
#[derive_where(Clone, Debug)]
#[must_use = "a cluster only describes its nodes: call `start` or `client`"]
pub struct Cluster<M> {
    settings: Settings,
    run: Run,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine> Cluster<M> {
    /// Describes a Raft cluster. `addresses` are those of its initial nodes, whose ids count from
    /// 0. The list stays the same when members are replaced.
    ///
    /// # Errors
    ///
    /// If an address is invalid or repeated, or there are none or more than 64. If the name has
    /// more than 2,048 bytes.
    pub fn raft(name: &str, addresses: impl IntoIterator<Item: AsRef<str>>) -> Result<Self, Error> {
        Self::new(name, ON_RAFT, parse_addresses(addresses)?, run_raft::<M>)
    }

    /// Describes a Multi-Paxos cluster, whose members cannot be replaced.
    ///
    /// # Errors
    ///
    /// As for [`Cluster::raft`].
    pub fn multi_paxos(
        name: &str,
        addresses: impl IntoIterator<Item: AsRef<str>>,
    ) -> Result<Self, Error> {
        let addresses = parse_addresses(addresses)?;
        Self::new(name, ON_MULTI_PAXOS, addresses, run_multi_paxos::<M>)
    }

    fn new(
        name: &str,
        protocol: &'static str,
        addresses: Vec<Address>,
        run: Run,
    ) -> Result<Self, Error> {
        crate::cluster_name::check(name).map_err(Error::Setting)?;
        let (count, max) = (addresses.len(), ProcessSet::PROCESSES_MAX);
        if !(1..=max).contains(&count) {
            return Err(Error::Setting(format!(
                "a cluster needs 1 to {max} addresses, not {count}"
            )));
        }
        let mut types = Types::default();
        types.add::<M::Command>(Role::Command);
        types.add::<M::Query>(Role::Query);
        types.add::<M::Reply>(Role::Reply);
        types.add::<M::Chunk>(Role::Chunk);
        Ok(Self {
            settings: Settings::new(name, protocol, addresses, Schema::new(types)),
            run,
            machine: PhantomData,
        })
    }

    /// States the version of your application, which is 0 by default. `compatible` lists the other
    /// versions that apply all values as this one does. A store, a peer or a client of any other
    /// version is refused, unless it lists this one. An incompatible edit of a type is refused
    /// whatever the versions are.
    pub fn version(mut self, number: u32, compatible: impl IntoIterator<Item = u32>) -> Self {
        self.settings.schema.version = Version::new(number, compatible);
        self
    }

    /// States that the variant, field or type which was called `old` is now called `new`, and has
    /// kept its meaning. A field of a tuple is called by its position, such as `"0"`.
    ///
    /// Stores, peers and clients refuse a new name for a variant or a field, unless this or serde's
    /// `alias` states the renaming. The statement excuses no other change.
    pub fn renamed(mut self, old: &str, new: &str) -> Self {
        self.settings.schema.types_mut().note_rename(old, new);
        self
    }

    /// Gives a valid value of a type whose `Deserialize` rejects most values. The program needs one
    /// to read the layout of what follows that type in a tuple, or of the values of a map with such
    /// keys. [`Error::UnreadableType`] names the type.
    pub fn sample<T: Serialize + 'static>(mut self, value: &T) -> Self {
        self.settings.schema.types_mut().add_sample(value);
        self
    }

    /// Lets the program start although it cannot read the layout at `place`, which
    /// [`Error::UnreadableType`] names. **An edit of that part, or of a later field of its tuple,
    /// can then silently change stored values.** A part that can be read is always compared.
    pub fn unchecked(mut self, place: &str) -> Self {
        self.settings.schema.types_mut().note_unchecked(place);
        self
    }

    /// Sets the minimum election timeout, which is 300 ms by default. Heartbeats are six times as
    /// frequent. The state machine runs on the node's event loop, so its methods must take well
    /// under this time, even for a batch of commands.
    pub fn election_timeout(mut self, timeout: Duration) -> Self {
        self.settings.service.election = timeout;
        self.settings.service.heartbeat = timeout / 6;
        self
    }

    /// Lets a Raft leader answer queries from a lease, without waiting for a round of messages.
    ///
    /// **A query can then return stale data if a clock drifts by more than 5 %, or stops**, as that
    /// of a paused virtual machine may. The choice is fixed once a node has run, and nodes that
    /// disagree about it refuse each other. Multi-Paxos does not start with it.
    pub fn reads_by_lease(mut self) -> Self {
        self.settings.leases = true;
        self
    }

    /// Sets how many bytes of committed commands trigger a snapshot. The default is 64 MiB.
    pub fn snapshot_bytes(mut self, bytes: u64) -> Self {
        self.settings.service.snapshot_bytes = bytes;
        self
    }

    /// Sets the number of sessions above which the least recently used are evicted. The default is
    /// 16,384. Each session keeps its latest reply. A client opens one for each concurrent command,
    /// up to 1,024 or half of this limit, whichever is less. Further commands wait for a session.
    pub fn sessions_max(mut self, count: usize) -> Self {
        self.settings.sessions_max = count;
        self
    }

    /// Sets how long a client tries one request. The default is 10 seconds.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.settings.timeout = timeout;
        self
    }

    /// Lets nodes listen on addresses that other machines can reach. Without [TLS](Self::tls),
    /// traffic is neither encrypted nor authenticated, so the network must be trusted.
    pub fn allow_remote(mut self) -> Self {
        self.settings.allows_remote = true;
        self
    }

    /// Requires mutual TLS, which also lets nodes listen on any address. Nodes and clients load
    /// their [`Files`] from `directory`. [`Cluster::client`] uses the certificate of the named
    /// `client`, whose role must be `read` for queries, and `write` for commands.
    ///
    /// A node notices additions to the revocation list within seconds, and then also reloads its
    /// certificate. It keeps the revoked keys beside its store, so they stay revoked.
    pub fn tls(mut self, directory: impl AsRef<Path>, client: &str) -> Self {
        self.settings.certificates = Some(Certificates {
            directory: directory.as_ref().to_owned(),
            client: client.to_owned(),
        });
        self
    }

    /// Adds a roster from [`Client::members`]. Clients and joining nodes need one only if no member
    /// is left at an initial address.
    pub fn roster(mut self, roster: Roster) -> Self {
        self.settings.roster = Some(roster);
        self
    }

    /// Creates the stores of a new cluster: `node-0`, `node-1` and so on in `directory`. To use
    /// several machines, call this only once, and move each store to its machine before its node
    /// first starts. Nodes whose stores were created separately refuse each other.
    ///
    /// # Errors
    ///
    /// If the directory is not empty, or cannot be written.
    pub fn create(&self, directory: impl AsRef<Path>) -> Result<(), Error> {
        self.settings.stores(directory.as_ref()).create()
    }

    /// Starts a node on its own thread, and waits until it has recovered its state. `directory` is
    /// the parent directory of the node's store, as in [`create`](Self::create).
    ///
    /// A node whose id comes from [`Client::replace`] creates its store at its first start, and
    /// needs a leader for that. A node that has lost its store never starts again, because it has
    /// forgotten what it acknowledged: replace it.
    ///
    /// # Errors
    ///
    /// * The node is not a member, cannot listen on its address, or cannot use its certificate.
    /// * The store is missing, damaged or in use, or belongs to another node or to a `Deployment`.
    /// * This program cannot read the records, or has incompatible types or an incompatible
    ///   [version](Self::version).
    /// * A type needs a [sample](Self::sample).
    pub async fn start(
        &self,
        node: ProcessId,
        directory: impl AsRef<Path>,
    ) -> Result<Node<M>, Error> {
        let launch = Launch::new(self.settings.clone(), node, directory.as_ref().to_owned())?;
        Node::start(self.run, launch).await
    }

    /// Runs a node on the calling task until `stop` is cancelled, because the simulation has no
    /// threads. This may change in any release.
    #[doc(hidden)]
    pub async fn run_without_thread(
        &self,
        node: ProcessId,
        directory: &Path,
        stop: CancellationToken,
        leadership: watch::Sender<Leadership>,
    ) -> Result<(), Error> {
        let mut launch = Launch::new(self.settings.clone(), node, directory.to_owned())?;
        launch.stop = stop;
        let application = launch.application(Box::new(move |change| {
            leadership.send_replace(change);
        }));
        (self.run)(launch, application).await
    }

    /// Creates a remote client, which connects to each node on demand.
    ///
    /// # Errors
    ///
    /// If the TLS files are unusable, or a type needs a [sample](Self::sample).
    pub fn client(&self) -> Result<Client<M>, Error> {
        self.settings.check_types()?;
        let mut tls = None;
        if let Some(Certificates { directory, client }) = &self.settings.certificates {
            let files = Files::of_client(directory, client);
            tls = Some(Tls::for_client(files, &self.settings.name)?);
        }
        Ok(Client::new(self.settings.client(tls), &self.settings))
    }
}
