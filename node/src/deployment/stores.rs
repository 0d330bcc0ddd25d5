//! Creates and opens the stores of a deployment's nodes.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use quorate::protocol::ProcessId;

use super::Error;
use crate::compatibility::RAFT_STATE_MACHINE;
use crate::runtime;
use crate::schema::Schema;
use crate::storage::{self, Disks, Identity, Store, is_lost_and_found};

/// The stores of a cluster, which are `node-0`, `node-1` and so on in `root`.
pub(crate) struct Stores<'a> {
    pub(crate) root: &'a Path,
    pub(crate) cluster: &'a str,
    pub(crate) protocol: &'static str,
    pub(crate) schema: &'a Schema,
    /// The number of initial nodes.
    pub(crate) nodes: usize,
}

impl Stores<'_> {
    /// Creates a store for each node. Every store records the unique ids (incarnations) of all.
    pub(crate) fn create(&self) -> Result<(), Error> {
        // If the directory exists but cannot be read, creating the first store reports the cause.
        let mut entries = self.root.read_dir().into_iter().flatten().flatten();
        if entries.any(|entry| !is_lost_and_found(&entry)) {
            return Err(Error::NotEmpty(self.root.to_owned()));
        }
        let mut stores = Vec::new();
        let mut disks = Disks::new();
        for node in (0..).map(ProcessId).take(self.nodes) {
            let failure = |error| self.failure(node, error);
            let store = Store::create(&self.directory(node), &self.identity(node), 0);
            let store = store.map_err(failure)?;
            store.keep_version(&self.schema.version).map_err(failure)?;
            disks.insert(node, store.incarnation().map_err(failure)?);
            stores.push((node, store));
        }
        for (node, store) in stores {
            let kept = store.keep_disks(node, &disks).and_then(|()| store.close());
            kept.map_err(|error| self.failure(node, error))?;
        }
        Ok(())
    }

    /// Opens a node's store, and checks the schema of its application.
    pub(crate) fn open(&self, node: ProcessId) -> Result<Store, Error> {
        let failure = |error| self.failure(node, error);
        let opened = Store::open(&self.directory(node), &self.identity(node));
        let (store, _) = opened.map_err(failure)?;
        store.check_schema(self.schema).map_err(failure)?;
        Ok(store)
    }

    /// The unique id (incarnation) of every initial node's store, as such a node has recorded them.
    pub(crate) fn disks(&self, node: ProcessId, store: &Store) -> Result<Disks, Error> {
        let failure = |error| self.failure(node, error);
        match store.disks().map_err(failure)? {
            Some(disks) if disks.len() == self.nodes => Ok(disks),
            Some(disks) => Err(failure(storage::Error::OtherSetting {
                setting: "nodes".to_owned(),
                kept: disks.len().to_string(),
                given: self.nodes.to_string(),
            })),
            None => Err(Error::NoStore(self.directory(node))),
        }
    }

    pub(crate) fn directory(&self, node: ProcessId) -> PathBuf {
        self.root.join(format!("node-{}", node.0))
    }

    fn identity(&self, node: ProcessId) -> Identity {
        Identity {
            cluster: self.cluster.to_owned(),
            node: node.0.into(),
            protocol: self.protocol.to_owned(),
        }
    }

    pub(crate) fn failure(&self, node: ProcessId, error: storage::Error) -> Error {
        let directory = self.directory(node);
        match error {
            storage::Error::Empty | storage::Error::Unfinished => Error::NoStore(directory),
            storage::Error::Contradicted(cause) => Error::Contradicted {
                directory,
                cause,
                advice: self.way_out(),
            },
            error => Error::Store {
                directory,
                error: Box::new(error),
            },
        }
    }

    /// What an operator can do without a node. These clusters have no backups.
    fn way_out(&self) -> &'static str {
        if self.protocol == RAFT_STATE_MACHINE {
            "The other nodes keep serving while a majority is up. To get a complete cluster again, \
             call `Client::replace` with this node's id"
        } else {
            "Leave this node out, because this cluster cannot replace a node. To get a complete \
             cluster again, copy the data to a new one through clients"
        }
    }

    /// Names the node's directory, if its store has caused the error.
    pub(crate) fn explain(&self, node: ProcessId, error: runtime::Error) -> Error {
        match error {
            runtime::Error::Storage(error) => match Arc::try_unwrap(error) {
                Ok(error) => self.failure(node, error),
                Err(shared) => Error::Stopped(runtime::Error::Storage(shared)),
            },
            error => Error::Stopped(error),
        }
    }
}
