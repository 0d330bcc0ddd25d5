//! The copy of the latest roster that is kept beside a cluster file.
//!
//! Clients and `quorate cluster` find the members there after the nodes in the cluster file have
//! been replaced. A node takes its peers from its store and its log.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use quorate_node::key_value::Client;
use quorate_node::storage::Disks;
use quorate_node::transport::{Address, Roster};
use serde::{Deserialize, Serialize};

use super::config::Cluster;

#[derive(Deserialize, Serialize)]
struct Contents {
    cluster: String,
    roster: Roster,
}

/// The roster file of one cluster.
#[derive(Clone, Debug)]
pub(crate) struct RosterFile {
    config: PathBuf,
    cluster: String,
}

impl RosterFile {
    pub(crate) fn beside(config: &Path, cluster: &str) -> Self {
        Self {
            config: config.to_owned(),
            cluster: cluster.to_owned(),
        }
    }

    fn path(&self) -> PathBuf {
        self.config.with_extension("members.json")
    }

    /// `None` if the file is missing or unreadable, or belongs to another cluster.
    pub(crate) fn read(&self) -> Option<Roster> {
        let contents: Contents = serde_json::from_slice(&fs::read(self.path()).ok()?).ok()?;
        (contents.cluster == self.cluster).then_some(contents.roster)
    }

    /// Replaces the file atomically, unless it is up to date.
    pub(crate) fn update(&self, roster: &Roster) -> Result<()> {
        let update = || -> Result<()> {
            // The nodes on one machine share the file.
            let config = File::open(&self.config)?;
            config.lock()?;
            if self.read().map_or(0, |known| known.version) >= roster.version {
                return Ok(());
            }
            let contents = Contents {
                cluster: self.cluster.clone(),
                roster: roster.clone(),
            };
            let unfinished = self.path().with_extension("json.unfinished");
            fs::write(&unfinished, serde_json::to_vec_pretty(&contents)?)?;
            Ok(fs::rename(unfinished, self.path())?)
        };
        update().with_context(|| format!("cannot write {}", self.path().display()))
    }

    /// Removes a file that an earlier cluster with the same name but other disks has left.
    pub(crate) fn remove_unless_of(&self, first_disks: &Disks) {
        if (self.read()).is_some_and(|roster| roster.first_disks() != *first_disks) {
            // Another node on this machine may have been quicker.
            let _ = fs::remove_file(self.path());
        }
    }
}

impl Cluster {
    /// The ids and addresses of the current members, as far as the files show them.
    pub(crate) fn members(&self) -> Vec<(u16, &Address)> {
        match &self.roster {
            Some(roster) => (roster.current())
                .map(|(node, member)| (node.0, &member.address))
                .collect(),
            None => (0..).zip(&self.nodes).collect(),
        }
    }

    /// The ids of the members that count for quorums.
    pub(crate) fn voters(&self) -> Vec<u16> {
        match &self.roster {
            Some(roster) => roster.membership.voters.iter().map(|it| it.0).collect(),
            None => self.numbers().collect(),
        }
    }

    /// A client of the key-value store.
    pub(crate) fn key_client(&self, patience: Duration) -> Client {
        let client = Client::new(&self.name, self.nodes.clone(), patience);
        let client = client.with_tls(self.credentials.clone());
        match &self.roster {
            Some(roster) => client.with_roster(roster),
            None => client,
        }
    }
}
