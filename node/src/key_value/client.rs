//! The key-value client. It finds the leader, retries requests, and reports unknown outcomes.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use quorate::protocol::ProcessId;
use quorate::raft::Index;
use quorate::roster::{Change, Disks};

use super::{Answer, Backup, Command, Download, MULTI_PAXOS, Map, PROTOCOL, Pages, Query, Reply};
use crate::log_service::{self, Operation, Overview, Status};
use crate::storage::DiskDelay;
use crate::tls::Tls;
use crate::transport::{Address, CallError, Roster};

/// A client of a key-value cluster. It connects to each node on demand.
///
/// The client follows membership changes, as long as it can reach one current member.
#[derive(Debug)]
pub struct Client {
    cluster: String,
    inner: log_service::Client<Map>,
}

/// A client's session. Its commands are applied in order and at most once, even if they are
/// retried.
#[derive(Debug)]
pub struct Session {
    client: Arc<Client>,
    inner: log_service::Session,
}

impl Client {
    /// Creates a client of the named Raft cluster. `nodes` are in the order of their ids.
    /// `patience` is the total timeout of each request, including retries.
    ///
    /// # Panics
    ///
    /// If `nodes` is empty, or the operating system's random number generator fails.
    pub fn new(
        cluster: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
        patience: Duration,
    ) -> Self {
        Self::speaking(
            PROTOCOL,
            cluster,
            nodes.into_iter().map(Into::into).collect(),
            patience,
        )
    }

    /// Like [`Client::new`], but for a Multi-Paxos cluster, which does not support membership
    /// requests.
    ///
    /// # Panics
    ///
    /// As for [`Client::new`].
    pub fn of_multi_paxos(
        cluster: &str,
        nodes: impl IntoIterator<Item: Into<Address>>,
        patience: Duration,
    ) -> Self {
        Self::speaking(
            MULTI_PAXOS,
            cluster,
            nodes.into_iter().map(Into::into).collect(),
            patience,
        )
    }

    fn speaking(protocol: &str, cluster: &str, nodes: Vec<Address>, patience: Duration) -> Self {
        Self {
            cluster: cluster.to_owned(),
            inner: log_service::Client::new(protocol, cluster, nodes, patience),
        }
    }

    /// Sets the timeout of one attempt, after which the client tries another node. The default is
    /// 500 ms. Each time a node times out, the same request waits twice as long for that node on
    /// its next attempt.
    #[must_use]
    pub fn with_turn(self, turn: Duration) -> Self {
        let inner = self.inner.with_turn(turn);
        Self { inner, ..self }
    }

    /// Sets the TLS credentials. With `None`, connections are not encrypted.
    #[must_use]
    pub fn with_tls(self, tls: Option<Tls>) -> Self {
        let inner = self.inner.with_tls(tls);
        Self { inner, ..self }
    }

    /// Sets the unique ids (incarnations) of the cluster's initial stores. The client refuses a
    /// node that reports other ids. The client also learns the expected ids whenever it adopts a
    /// roster.
    #[must_use]
    pub fn with_disks(self, disks: Disks) -> Self {
        let inner = self.inner.with_disks(disks);
        Self { inner, ..self }
    }

    /// Starts with the members in this roster, instead of the nodes given to [`Client::new`].
    #[must_use]
    pub fn with_roster(self, roster: &Roster) -> Self {
        let inner = self.inner.with_roster(roster);
        Self { inner, ..self }
    }

    /// Requests a membership change, and waits until it is committed. Returns the id of the
    /// affected member. For a replacement, this is the new member's id.
    ///
    /// The promotion of a learner or the removal of a voter may finish later. Use
    /// [`Client::overview`] to follow the progress.
    ///
    /// # Errors
    ///
    /// If the change is refused, or is not committed in time. Repeating it is safe.
    pub async fn change(&self, change: Change) -> Result<ProcessId, CallError> {
        self.inner.change(change).await
    }

    /// The leader's view of the members.
    ///
    /// # Errors
    ///
    /// If no leader responds in time.
    pub async fn overview(&self) -> Result<Overview, CallError> {
        self.inner.overview().await
    }

    /// Runs a request, such as [`Client::status`], for all members concurrently. If the responses
    /// reveal that the members have changed, repeats the request for all current members.
    pub async fn ask_members<T>(
        &self,
        ask: impl AsyncFn(ProcessId) -> T,
    ) -> Vec<(ProcessId, Address, T)> {
        loop {
            let members = self.inner.members();
            let results = join_all(members.iter().map(|(node, _)| ask(*node))).await;
            if members == self.inner.members() {
                let rows = members.into_iter().zip(results);
                return (rows.map(|((node, address), result)| (node, address, result))).collect();
            }
        }
    }

    /// Opens a session.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no leader responds in time.
    pub async fn session(self: &Arc<Self>) -> Result<Session, CallError> {
        Ok(Session {
            inner: self.inner.session(self.inner.deadline()).await?,
            client: Arc::clone(self),
        })
    }

    /// Performs a linearizable read.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no leader responds in time.
    pub async fn read(&self, query: Query) -> Result<Reply, CallError> {
        self.inner.read(query).await
    }

    /// Reads the value of a key linearizably. Returns `None` if the key is absent.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no leader responds in time.
    pub async fn get(&self, key: Bytes) -> Result<Option<Bytes>, CallError> {
        match self.read(Query::Get { key }).await? {
            Reply::Value(value) => Ok(value),
            other => Err(CallError::senseless(&Answer::Replied(other))),
        }
    }

    /// Begins a linearizable read of at most `limit` pairs, whose keys are at least `from` and less
    /// than `to`. All pages show the map at one moment during this call.
    ///
    /// # Errors
    ///
    /// If the request is refused, or no leader responds or has a free view in time.
    pub async fn range(
        &self,
        from: Bytes,
        to: Option<Bytes>,
        limit: u64,
    ) -> Result<Pages<'_>, CallError> {
        Pages::begin(&self.inner, from, to, limit).await
    }

    /// Requests a node's own view of its status.
    ///
    /// # Errors
    ///
    /// If the node does not respond in time.
    pub async fn status(&self, node: ProcessId) -> Result<Status, CallError> {
        self.inner.status(node).await
    }

    /// The delay of a node's disk, if the node reported one with its latest [status](Self::status).
    pub fn disk_delay(&self, node: ProcessId) -> Option<DiskDelay> {
        self.inner.disk_delay(node)
    }

    /// Transfers leadership, and returns the new leader. If `to` is `None`, the target is the first
    /// follower to have the whole log.
    ///
    /// # Errors
    ///
    /// If the transfer fails, or no node answers in time.
    pub async fn transfer_leadership(&self, to: Option<ProcessId>) -> Result<ProcessId, CallError> {
        self.inner.transfer_leadership(to).await
    }

    /// Takes a consistent backup, which includes all writes acknowledged before the call.
    ///
    /// # Errors
    ///
    /// If the leader refuses the backup or loses its view, or a part does not arrive in time.
    pub async fn backup(&self) -> Result<Backup, CallError> {
        let mut download = self.begin_backup().await?;
        let mut chunks = Vec::new();
        while let Some(chunk) = download.next_part().await? {
            chunks.push(chunk);
        }
        Ok(Backup::new(download.header(), chunks))
    }

    /// Like [`Client::backup`], but the caller fetches one part at a time.
    ///
    /// # Errors
    ///
    /// If the leader refuses the backup, or does not respond in time.
    pub async fn begin_backup(&self) -> Result<Download<'_>, CallError> {
        Download::begin(&self.inner, &self.cluster).await
    }

    /// Requests the recent hashes of a node's map. Each hash is paired with the index of the last
    /// entry applied at the time.
    ///
    /// # Errors
    ///
    /// If the node does not answer in time.
    pub async fn hashes(&self, node: ProcessId) -> Result<Vec<(Index, u64)>, CallError> {
        match self.inner.inspect(node, Operation::Hashes).await? {
            Answer::Hashes(hashes) => Ok(hashes),
            other => Err(CallError::senseless(&other)),
        }
    }

    /// The nodes that were passed to [`Client::new`]. Some may no longer be members.
    pub fn nodes(&self) -> impl Iterator<Item = (ProcessId, &Address)> {
        self.inner.nodes()
    }
}

impl Session {
    /// The client that opened this session.
    pub fn client(&self) -> &Arc<Client> {
        &self.client
    }

    /// Executes a command at most once, with retries until the client's timeout.
    ///
    /// # Errors
    ///
    /// If the command is refused or times out. The [`CallError`] says whether it may have taken
    /// effect.
    pub async fn execute(&mut self, command: Command) -> Result<Reply, CallError> {
        let client = &self.client.inner;
        client
            .execute(&mut self.inner, command, client.deadline())
            .await
    }

    /// Sets the value of a key.
    ///
    /// # Errors
    ///
    /// As for [`Session::execute`].
    pub async fn put(&mut self, key: Bytes, value: Bytes) -> Result<(), CallError> {
        match self.execute(Command::Put { key, value }).await? {
            Reply::Done => Ok(()),
            other => Err(CallError::senseless(&Answer::Replied(other))),
        }
    }

    /// Deletes a key. Returns whether it existed.
    ///
    /// # Errors
    ///
    /// As for [`Session::execute`].
    pub async fn delete(&mut self, key: Bytes) -> Result<bool, CallError> {
        self.swap(Command::Delete { key }).await
    }

    /// Sets a key to `new` if its value equals `expected`, and returns whether it did. In both
    /// arguments, `None` means that the key is absent.
    ///
    /// # Errors
    ///
    /// As for [`Session::execute`].
    pub async fn compare_and_swap(
        &mut self,
        key: Bytes,
        expected: Option<Bytes>,
        new: Option<Bytes>,
    ) -> Result<bool, CallError> {
        self.swap(Command::CompareAndSwap { key, expected, new })
            .await
    }

    async fn swap(&mut self, command: Command) -> Result<bool, CallError> {
        match self.execute(command).await? {
            Reply::Swapped(swapped) => Ok(swapped),
            other => Err(CallError::senseless(&Answer::Replied(other))),
        }
    }
}
