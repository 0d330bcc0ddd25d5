//! A client's connections to the nodes of a cluster.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::{Arc, Mutex};

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared, WeakShared};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::runtime;
use tokio::time::Instant;

use super::calling::{Calling, Decode};
use super::{
    Address, Connection, Error, Hello, NoAnswer, Speaker, TransportSettings, application, frame,
    lock,
};
use crate::backoff::Wait;
use crate::environment::{elapsed, now, roster_rules, timeout_at};
use crate::schema::Schema;
use crate::storage::DiskDelay;
use crate::tls::Tls;
use quorate::protocol::ProcessId;
use quorate::roster::Disks;

/// A client's connections, one for each node and tokio runtime. They are opened on demand, and shared
/// by concurrent requests.
#[derive(Debug)]
pub struct Calls<A> {
    hello: Hello,
    nodes: Vec<Address>,
    /// The addresses given to `set_address`. They override those in `nodes`.
    learned: Mutex<HashMap<ProcessId, Address>>,
    /// The known ids (incarnations) of the founding nodes' disks. A node that reports different ids
    /// belongs to another cluster.
    disks: Mutex<Disks>,
    disk_delays: Mutex<HashMap<ProcessId, Option<DiskDelay>>>,
    /// When each node last sent a hello that offers its layouts.
    offers: Arc<Mutex<HashMap<ProcessId, Instant>>>,
    settings: TransportSettings,
    tls: Option<Tls>,
    schema: Schema,
    decode: Decode<A>,
    /// Whether to connect as an operator if a node has no slot for a client.
    uses_reserve: bool,
    connections: Mutex<HashMap<Key, Arc<Calling<A>>>>,
    /// The pending attempt to connect to each node. Concurrent requests share it, so that they use
    /// only one of the node's connection slots.
    dialling: Mutex<HashMap<Key, WeakShared<Dial<A>>>>,
}

/// A connection works only while the runtime that has opened it is running, so runtimes share none.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
struct Key {
    node: ProcessId,
    /// `None` in a simulation.
    runtime: Option<runtime::Id>,
}

impl Key {
    fn of(node: ProcessId) -> Self {
        let runtime = runtime::Handle::try_current().ok().map(|it| it.id());
        Self { node, runtime }
    }
}

type Dial<A> = BoxFuture<'static, Result<Arc<Calling<A>>, Arc<Error>>>;

impl<A: DeserializeOwned + Send + 'static> Calls<A> {
    /// Creates a connection pool, without dialling yet. `nodes` lists the addresses in id order.
    pub fn new(
        cluster: &str,
        protocol: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
    ) -> Self {
        Self {
            hello: Hello {
                cluster: cluster.to_owned(),
                protocol: protocol.to_owned(),
                speaker: Speaker::Client,
                disks: Disks::new(),
            },
            nodes: nodes.into_iter().map(Into::into).collect(),
            learned: Mutex::default(),
            disks: Mutex::default(),
            disk_delays: Mutex::default(),
            offers: Arc::default(),
            dialling: Mutex::default(),
            settings: TransportSettings::default(),
            tls: None,
            schema: Schema::default(),
            decode: frame::decode_guarded,
            uses_reserve: false,
            connections: Mutex::default(),
        }
    }

    /// Sets the TLS credentials for new connections. `None` means plain text.
    #[must_use]
    pub fn with_tls(self, tls: Option<Tls>) -> Self {
        Self { tls, ..self }
    }

    pub(crate) fn with_schema(self, schema: Schema) -> Self {
        Self { schema, ..self }
    }

    /// Replaces the function that turns the bytes of a response into an answer.
    pub(crate) fn with_decoding(self, decode: Decode<A>) -> Self {
        Self { decode, ..self }
    }

    /// Lets a node's own program use the few slots of operators while the clients' are taken.
    pub(crate) fn with_reserve(self) -> Self {
        Self {
            uses_reserve: true,
            ..self
        }
    }

    /// The id and address of each node.
    pub fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        (0..).map(ProcessId).zip(&self.nodes)
    }

    /// The number of nodes.
    pub fn count(&self) -> u16 {
        u16::try_from(self.nodes.len()).unwrap_or(u16::MAX)
    }

    pub(crate) fn address(&self, node: ProcessId) -> Option<Address> {
        let learned = lock(&self.learned).get(&node).cloned();
        learned.or_else(|| self.nodes.get(node.index()).cloned())
    }

    /// Sets the address of a node for its next connection.
    pub(crate) fn set_address(&self, node: ProcessId, address: Address) {
        lock(&self.learned).insert(node, address);
    }

    /// Records the cluster's disk ids. From now on, a node that reports different ones is refused.
    pub(crate) fn expect_disks(&self, disks: Disks) {
        lock(&self.disks).extend(disks);
    }

    /// Returns a connection to `node`. Client requests share one connection, but each operator
    /// request opens its own.
    ///
    /// A new connection takes up to four round trips, so it gets half as long again as a response.
    /// A node that has answered by then, and offers its layouts, gets that time again to send them.
    /// The time that the connection has taken is added to `wait`.
    pub(crate) async fn connection(
        &self,
        speaker: Speaker,
        node: ProcessId,
        wait: &mut Wait,
    ) -> Result<Arc<Calling<A>>, NoAnswer> {
        if let Some(connection) = self.known(node).filter(|_| speaker == Speaker::Client) {
            return self.trusted(node, connection);
        }
        let began = now();
        let until = wait.extended(wait.until.saturating_duration_since(began.into()) / 2);
        let mut dial = pin!(async {
            match speaker {
                Speaker::Client => self.connect(node).await,
                _ => self.dial(node, speaker).await,
            }
        });
        let connection = match timeout_at(until, &mut dial).await {
            Ok(dialled) => dialled.map_err(NoAnswer::NotConnected),
            Err(_) if lock(&self.offers).get(&node) >= Some(&began.into()) => {
                connected(Wait { until, ..*wait }.extended(elapsed(began)), dial).await
            }
            Err(_) => Err(NoAnswer::NotConnected(Error::Silent.into())),
        };
        wait.until = wait.extended(elapsed(began));
        let connection = connection?;
        lock(&self.disk_delays).insert(node, connection.disk_delay);
        self.trusted(node, connection)
    }

    /// The delay of a node's disk, as the node reported it on the latest new connection.
    pub(crate) fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        *lock(&self.disk_delays).get(&node)?
    }

    /// Two connected nodes that expect different stores, and therefore refuse each other.
    pub(crate) fn nodes_with_unrelated_stores(&self) -> Option<[ProcessId; 2]> {
        let connections = lock(&self.connections);
        let (first, its) = connections.iter().min_by_key(|(key, _)| key.node)?;
        let others = connections.iter();
        let unrelated =
            others.filter(|(_, other)| !roster_rules().trusts(&its.disks, &other.disks));
        Some([first.node, unrelated.map(|(key, _)| key.node).min()?])
    }

    /// Opens an operator connection to a node at an explicit address.
    pub(crate) async fn connection_at(
        &self,
        node: ProcessId,
        address: Address,
        deadline: Instant,
    ) -> Result<Arc<Calling<A>>, NoAnswer> {
        let dial = self.dial_at(node, Some(address), Speaker::Operator);
        self.trusted(node, connected(deadline, dial).await?)
    }

    fn trusted(
        &self,
        node: ProcessId,
        connection: Arc<Calling<A>>,
    ) -> Result<Arc<Calling<A>>, NoAnswer> {
        match roster_rules().trusts(&lock(&self.disks), &connection.disks) {
            true => Ok(connection),
            false => Err(NoAnswer::NotConnected(Error::WrongStore { node }.into())),
        }
    }

    /// Sends a request to a node once, and waits for the response.
    ///
    /// # Errors
    ///
    /// If the node is unknown or unreachable, denies the request, or does not respond by the
    /// deadline.
    pub async fn ask(
        &self,
        node: ProcessId,
        query: impl Serialize,
        deadline: Instant,
    ) -> Result<A, NoAnswer> {
        self.attempt(node, query, deadline.into()).await
    }

    pub(crate) async fn attempt(
        &self,
        node: ProcessId,
        query: impl Serialize,
        mut wait: Wait,
    ) -> Result<A, NoAnswer> {
        let connection = self.connection(Speaker::Client, node, &mut wait).await?;
        connection.ask(query, wait).await
    }

    /// Like [`Calls::ask`], for a query that is encoded already.
    pub(crate) async fn ask_encoded(
        &self,
        node: ProcessId,
        query: &[u8],
        deadline: Instant,
    ) -> Result<A, NoAnswer> {
        let mut wait = deadline.into();
        let connection = self.connection(Speaker::Client, node, &mut wait).await?;
        connection.send_encoded(query)?.response(wait).await
    }

    /// Like [`Calls::ask`], but opens a separate operator connection, which does not count towards
    /// the node's limit on client connections. Use it for status requests.
    ///
    /// # Errors
    ///
    /// If the node is unknown or unreachable, denies the request, or does not respond by the
    /// deadline.
    pub async fn inspect(
        &self,
        node: ProcessId,
        query: impl Serialize,
        deadline: Instant,
    ) -> Result<A, NoAnswer> {
        let connection = self
            .connection(Speaker::Operator, node, &mut deadline.into())
            .await?;
        connection.ask(query, deadline.into()).await
    }

    /// The connection to a node, if there is one.
    pub(crate) fn known(&self, node: ProcessId) -> Option<Arc<Calling<A>>> {
        let key = Key::of(node);
        let mut connections = lock(&self.connections);
        let known = connections.get(&key)?;
        // A stalled connection must close, because it may hold the node's last slot.
        if known.is_stalled() {
            connections.remove(&key);
            return None;
        }
        known.is_up().then(|| Arc::clone(known))
    }

    async fn connect(&self, node: ProcessId) -> Result<Arc<Calling<A>>, Arc<Error>> {
        let key = Key::of(node);
        let calling = self.shared_dial(key).await?;
        let mut connections = lock(&self.connections);
        // A runtime that has ended never replaces its connection.
        connections.retain(|other, it| other.node != node || it.is_up());
        connections.insert(key, Arc::clone(&calling));
        Ok(calling)
    }

    /// Joins the pending attempt to connect to a node, or starts a new one.
    fn shared_dial(&self, key: Key) -> Shared<Dial<A>> {
        let mut dialling = lock(&self.dialling);
        dialling.retain(|_, dial| dial.upgrade().is_some());
        let latest = dialling.get(&key).and_then(WeakShared::upgrade);
        latest
            .filter(|dial| dial.peek().is_none())
            .unwrap_or_else(|| {
                let dial = self.dial_as_client(key.node).shared();
                dialling.extend(dial.downgrade().map(|dial| (key, dial)));
                dial
            })
    }

    fn dial_as_client(&self, node: ProcessId) -> Dial<A> {
        let as_client = self.dial(node, Speaker::Client);
        if !self.uses_reserve {
            return as_client;
        }
        let as_operator = self.dial(node, Speaker::Operator);
        Box::pin(async move {
            match as_client.await {
                Err(error) if matches!(*error, Error::Refused { .. }) => as_operator.await,
                dialled => dialled,
            }
        })
    }

    fn dial(&self, node: ProcessId, speaker: Speaker) -> Dial<A> {
        self.dial_at(node, self.address(node), speaker)
    }

    fn dial_at(&self, node: ProcessId, address: Option<Address>, speaker: Speaker) -> Dial<A> {
        let settings = self.settings.clone();
        let hello = Hello {
            speaker,
            ..self.hello.clone()
        };
        let tls = self.tls.clone();
        let (schema, decode) = (self.schema.clone(), self.decode);
        let offers = Arc::clone(&self.offers);
        Box::pin(async move {
            let address = address.ok_or(Error::Stranger { node })?;
            let mut connection =
                Connection::dial(&address, &hello, &settings, tls.as_ref()).await?;
            if connection.hello.has_layouts() {
                lock(&offers).insert(node, now().into());
            }
            application::check_listener(&mut connection, &settings, &schema).await?;
            match connection.hello.speaker {
                Speaker::Node(found) if found == node => {
                    Ok(Arc::new(Calling::new(connection, &settings, decode)))
                }
                other => Err(Arc::new(Error::OtherNode {
                    found: other.node(),
                    expected: node,
                })),
            }
        })
    }
}

async fn connected<C>(
    deadline: Instant,
    connection: impl Future<Output = Result<C, Arc<Error>>>,
) -> Result<C, NoAnswer> {
    let in_time = timeout_at(deadline, connection).await;
    in_time
        .unwrap_or_else(|_| Err(Error::Silent.into()))
        .map_err(NoAnswer::NotConnected)
}
