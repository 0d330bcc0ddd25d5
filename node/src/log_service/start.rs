//! The startup sequence of a member. The node opens its store, checks that the store is its own,
//! joins the cluster unless it is one of the initial nodes, and determines its address.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate::roster::{Address, Change, Disks, Incarnation, Peering, Relocation, Roster};
use thiserror::Error;

use super::{Client, Encoded, MemberSettings};
use crate::advice::Audience;
use crate::compatibility::RAFT_KEY_VALUE;
use crate::environment::{Listener, roster_rules};
use crate::schema::Schema;
use crate::storage::{self, Batch, FixedSettings, Identity, Store};
use crate::tls::Tls;
use crate::transport::{self, CallError, listen};

/// How long a joining node waits for a leader.
const JOIN_PATIENCE: Duration = Duration::from_secs(60);
/// If a node cannot listen on its address, it asks its peers whether it has a new address. This is
/// the timeout of that request.
const MOVE_PATIENCE: Duration = Duration::from_secs(3);

/// The configuration for starting a member, taken from command-line flags and files.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Startup<'a> {
    cluster: &'a str,
    nodes: &'a [Address],
    me: ProcessId,
    directory: &'a Path,
    /// The name of the protocol in handshakes and stores.
    pub(crate) protocol: &'static str,
    pub(crate) schema: Schema,
    pub(crate) audience: Audience,
    /// The random id (incarnation) of each initial node's store, if the cluster file lists them.
    /// These ids reveal when a node's disk has been replaced.
    pub disks: Disks,
    /// The contents of the roster file.
    pub roster: Option<&'a Roster>,
    /// The settings that must match those recorded in the store.
    pub fixed: FixedSettings,
    /// The number of bytes to preallocate when a joining node creates its store.
    pub room: u64,
    /// The node's credentials, or `None` for plain text.
    pub tls: Option<Tls>,
    /// Whether the node may listen on an address that is not [local](Address::is_local).
    pub allows_remote: bool,
}

/// A member whose store is open, and whose address is known.
#[derive(Debug)]
pub struct Located {
    store: Store,
    /// The roster that records this node's join, or `None` if it is one of the initial nodes.
    joined: Option<Roster>,
    relocation: Option<Relocation>,
    address: Address,
    /// The roster in effect.
    roster: Arc<Roster>,
    newest: Roster,
}

/// An error that prevents a member from starting.
#[derive(Debug, Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the text of each error explains it")]
pub enum StartError {
    #[error(transparent)]
    Store(#[from] storage::Error),
    #[error("cannot create the store: {0}")]
    Create(storage::Error),
    #[error(
        "node {} was removed from the cluster, and ids are never reused: delete its directory, and \
         run `quorate member add` to use this machine again",
        .0.0
    )]
    Removed(ProcessId, Box<Roster>),
    #[error("the roster file names another store for this node")]
    OtherDisk,
    #[error("the node has not joined the cluster")]
    NotJoined,
    #[error(
        "node {} is not a member: run `quorate member add` or `quorate member replace` first, and \
         use the id that it prints",
        .0.0
    )]
    NotMember(ProcessId),
    #[error(
        "the cluster was created with {first} nodes, but the cluster file has {listed}: use the \
         same file on all nodes, without entries for added ones"
    )]
    OtherSize { first: usize, listed: usize },
    #[error("cannot reach the cluster: {0}")]
    Unreachable(CallError),
    #[error("cannot join the cluster: {0}")]
    Join(CallError),
    #[error("cannot listen on {0}: {1}")]
    Listen(Address, transport::Error),
}

impl<'a> Startup<'a> {
    /// Creates the default configuration for the node `me`. `nodes` lists the addresses of the
    /// cluster's initial nodes.
    pub fn new(cluster: &'a str, nodes: &'a [Address], me: ProcessId, directory: &'a Path) -> Self {
        Self {
            cluster,
            nodes,
            me,
            directory,
            protocol: RAFT_KEY_VALUE,
            schema: Schema::default(),
            audience: Audience::Command,
            disks: Disks::new(),
            roster: None,
            fixed: FixedSettings::new(),
            room: 0,
            tls: None,
            allows_remote: false,
        }
    }

    /// Checks that this node, which must be one of the initial nodes, may create a new store.
    ///
    /// # Errors
    ///
    /// If the roster file shows that the node has run before.
    pub fn check_new(&self) -> Result<(), StartError> {
        self.check_disk(None)
    }

    /// Opens the store, and returns it with the node's roster.
    ///
    /// A node that was added to an existing cluster must *join* on its first start: it creates a
    /// store, and registers the store with the leader. Joining requires `may_join`, unless an
    /// interrupted join has already created the store.
    ///
    /// # Errors
    ///
    /// If the store is unusable or not the node's own, or the node is not a member.
    pub async fn open(&self, may_join: bool) -> Result<(Store, Roster), StartError> {
        self.roster
            .map_or(Ok(()), |it| self.check_not_removed(it))?;
        let (store, roster) = if self.is_listed() {
            let store = self.open_store()?;
            let roster = Roster::stored(&store)?.unwrap_or_else(|| self.listed());
            (store, roster)
        } else {
            self.open_added(may_join).await?
        };
        store.check_schema(&self.schema)?;
        self.check_disk(Some(&store.incarnation()?))?;
        self.check_not_removed(&roster)?;
        Ok((store, roster))
    }

    /// Finds the node's address. `store` and `roster` come from [`Startup::open`].
    ///
    /// # Errors
    ///
    /// If the store cannot be read, or no known roster lists the node.
    pub fn locate(
        &self,
        store: Store,
        roster: Roster,
        relocation: Option<Relocation>,
    ) -> Result<Located, StartError> {
        let (disk, listed) = (store.incarnation()?, self.listed());
        let peering = Peering::new(self.me, disk, Arc::new(roster.clone()), relocation.clone());
        let newest = self.roster.filter(|it| it.version > roster.version);
        let address = peering.address_at_start(&roster_rules(), self.roster.unwrap_or(&listed));
        Ok(Located {
            store,
            relocation,
            address: address.ok_or(StartError::NotMember(self.me))?.clone(),
            roster: Arc::clone(peering.roster()),
            newest: newest.unwrap_or(peering.roster()).clone(),
            joined: (!self.is_listed()).then_some(roster),
        })
    }

    /// Listens on the member's address.
    ///
    /// If listening fails, the address may have changed while the node was down, so the node asks
    /// its peers for the current address. The answer need not come from a leader, because the
    /// cluster may be unable to elect one until the node is back.
    ///
    /// # Errors
    ///
    /// If the node cannot listen on the latest address that it finds.
    pub async fn listen(&self, member: &mut Located) -> Result<Listener, StartError> {
        let mut bound = listen(&member.address, self.allows_remote).await;
        if bound.is_err() && member.roster.current().count() > 1 {
            let client = self.client(MOVE_PATIENCE).with_roster(&member.roster);
            if let Some(roster) = client.find_roster().await
                && roster.version > member.newest.version
                && let Some(address) = roster.address(self.me)
            {
                (member.address, member.newest) = (address.clone(), roster);
                bound = listen(&member.address, self.allows_remote).await;
            }
        }
        bound.map_err(|error| StartError::Listen(member.address.clone(), error))
    }

    async fn open_added(&self, may_join: bool) -> Result<(Store, Roster), StartError> {
        let has_joined = self.roster.is_some_and(|it| it.disk(self.me).is_some());
        let store = match self.open_store() {
            Ok(store) => match Roster::stored(&store)? {
                Some(roster) => return Ok((store, roster)),
                None => Some(store),
            },
            Err(storage::Error::Empty | storage::Error::Unfinished) if !has_joined => None,
            Err(error) => return Err(error.into()),
        };
        // An empty store shows that an earlier join was interrupted, so resume that join.
        let has_begun = store.as_ref().map(|it| it.bytes(self.me)).transpose()? == Some(0);
        match may_join || has_begun {
            true => self.join(store).await,
            false => Err(StartError::NotJoined),
        }
    }

    async fn join(&self, store: Option<Store>) -> Result<(Store, Roster), StartError> {
        let (node, client) = (self.me, self.client(JOIN_PATIENCE));
        tracing::info!(node = node.0, "asking the leader to join");
        let mut roster = client
            .overview()
            .await
            .map_err(StartError::Unreachable)?
            .roster;
        self.check_not_removed(&roster)?;
        roster.member(node).ok_or(StartError::NotMember(node))?;
        let (first, listed) = (roster.first.len(), self.nodes.len());
        if first != listed {
            return Err(StartError::OtherSize { first, listed });
        }
        let mut store = match store {
            Some(store) => store,
            None if roster.disk(node).is_some() => return Err(storage::Error::Empty.into()),
            None => Store::create(self.directory, &self.identity(), self.room)
                .map_err(StartError::Create)?,
        };
        store.keep_version(&self.schema.version)?;
        let disk = store.incarnation()?;
        client
            .change(Change::Join { node, disk })
            .await
            .map_err(StartError::Join)?;
        // Repeat until the roster lists this store, because a deposed leader may still respond with
        // an older roster.
        while roster.disk(node).is_none() {
            roster = client.overview().await.map_err(StartError::Join)?.roster;
        }
        // Save the roster now, so that the node can restart without a leader even if the rest of
        // this startup fails.
        let mut batch = Batch::new();
        batch.keep_roster(node, &roster)?;
        store.write(batch)?;
        tracing::info!(node = node.0, "joined the cluster");
        Ok((store, roster))
    }

    fn open_store(&self) -> Result<Store, storage::Error> {
        let (store, recovery) = Store::open(self.directory, &self.identity())?;
        store.check_settings(&self.fixed)?;
        let (records, was_interrupted) = (recovery.records, recovery.was_interrupted);
        tracing::info!(records, was_interrupted, "opened the store");
        Ok(store)
    }

    fn check_disk(&self, disk: Option<&Incarnation>) -> Result<(), StartError> {
        let in_file = self.roster.and_then(|roster| roster.disk(self.me));
        (roster_rules().starts(in_file, disk).then_some(())).ok_or(StartError::OtherDisk)
    }

    fn check_not_removed(&self, roster: &Roster) -> Result<(), StartError> {
        match roster.is_removed(self.me) {
            true => Err(StartError::Removed(self.me, Box::new(roster.clone()))),
            false => Ok(()),
        }
    }

    fn is_listed(&self) -> bool {
        self.me.index() < self.nodes.len()
    }

    fn listed(&self) -> Roster {
        Roster::new(self.nodes, &self.disks)
    }

    fn identity(&self) -> Identity {
        Identity {
            cluster: self.cluster.to_owned(),
            node: self.me.0.into(),
            protocol: self.protocol.to_owned(),
        }
    }

    /// Requests about the members carry no values of the machine, so any client can send them.
    fn client(&self, patience: Duration) -> Client<Encoded> {
        let client = Client::new(self.protocol, self.cluster, self.nodes.to_vec(), patience);
        let client = client
            .with_audience(self.audience)
            .with_tls(self.tls.clone())
            .with_schema(self.schema.clone())
            .with_disks(self.disks.clone());
        self.roster.into_iter().fold(client, Client::with_roster)
    }
}

impl Located {
    /// The address on which the node listens.
    pub fn address(&self) -> &Address {
        &self.address
    }

    /// The newest roster that the node has found.
    pub fn newest_roster(&self) -> &Roster {
        &self.newest
    }

    /// Moves the node's address and rosters into `settings`, for use by
    /// [`assemble`](crate::key_value::assemble). Returns the store.
    pub fn into_store(self, settings: &mut MemberSettings) -> Store {
        (settings.joined, settings.relocation) = (self.joined, self.relocation);
        settings.listens_at = Some((self.address, self.newest.version));
        settings.found = Some(self.newest);
        self.store
    }
}
