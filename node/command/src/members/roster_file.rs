//! The copy of the latest roster that is kept beside a cluster file.
//!
//! Clients and `quorate cluster` find the members there after the nodes in the cluster file have
//! been replaced. A node takes its peers from its store and its log, unless only this file
//! knows that the node has moved.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use quorate::roster::{Rules, Standard};
use quorate_node::key_value::Client;
use quorate_node::small_file::{self, PUBLIC};
use quorate_node::storage::Disks;
use quorate_node::transport::{Address, Roster};
use serde::{Deserialize, Serialize};

use crate::config::{Cluster, Protocol};
use crate::output::note;

/// The version of the format. Version 1 has neither `version` nor `addresses`, and its readers
/// ignore both.
const VERSION: u32 = 2;

#[derive(Deserialize, Serialize)]
struct Contents {
    #[serde(default)]
    version: u32,
    cluster: String,
    roster: Roster,
    /// The addresses that members have had, and those that `nodes` has listed.
    #[serde(default)]
    addresses: BTreeSet<Address>,
}

/// The roster file of one cluster.
#[derive(Clone, Debug)]
pub(crate) struct RosterFile {
    config: PathBuf,
    cluster: String,
    nodes: Vec<Address>,
    disks: Disks,
}

impl RosterFile {
    pub(crate) fn beside(config: &Path, cluster: &Cluster) -> Self {
        Self {
            config: config.to_owned(),
            cluster: cluster.name.clone(),
            nodes: cluster.nodes.clone(),
            disks: cluster.disks(),
        }
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.config.with_extension("members.json")
    }

    fn contents(&self) -> Option<Contents> {
        let contents: Contents = serde_json::from_slice(&fs::read(self.path()).ok()?).ok()?;
        let has_disks = Standard.trusts(&self.disks, &contents.roster.first_disks());
        (contents.cluster == self.cluster && has_disks).then_some(contents)
    }

    /// `None` if the file is missing or unreadable, or belongs to another cluster.
    pub(crate) fn read(&self) -> Option<Roster> {
        Some(self.contents()?.roster)
    }

    /// Refuses a cluster file whose `nodes` were edited, because the roster would override them.
    pub(crate) fn check_nodes(&self) -> Result<()> {
        let Some(contents) = self.contents() else {
            return Ok(());
        };
        let checked = check_nodes(&self.nodes, &contents.addresses, &contents.roster);
        if checked.is_err() && contents.version < VERSION {
            // Version 1 cannot tell an edit from a member that has moved.
            note(format_args!(
                "quorate: `nodes` is ignored in favour of the addresses in {}",
                self.path().display()
            ));
            return Ok(());
        }
        checked.with_context(|| format!("{} contradicts the cluster file", self.path().display()))
    }

    /// Replaces the file atomically and durably, unless it is up to date.
    pub(crate) fn update(&self, roster: &Roster) -> Result<()> {
        self.replace_unless(roster, |known| known.version >= roster.version)
    }

    /// Replaces the file with a roster that has the same version, but new addresses.
    pub(crate) fn relocate(&self, roster: &Roster) -> Result<()> {
        self.replace_unless(roster, |known| known.version > roster.version)
    }

    fn replace_unless(&self, roster: &Roster, keeps: impl Fn(&Roster) -> bool) -> Result<()> {
        let replace = || -> Result<()> {
            // The nodes on one machine share the file.
            let config = File::open(&self.config)?;
            config.lock()?;
            let known = self.contents();
            if roster.version == 0 {
                return Ok(());
            }
            if known.as_ref().is_some_and(|it| keeps(&it.roster)) {
                return Ok(small_file::sync_name(&self.path())?);
            }
            let mut addresses = known.map(|known| known.addresses).unwrap_or_default();
            addresses.extend(self.nodes.iter().cloned());
            addresses.extend(roster.members.values().map(|it| it.address.clone()));
            let contents = Contents {
                version: VERSION,
                cluster: self.cluster.clone(),
                roster: roster.clone(),
                addresses,
            };
            let contents = serde_json::to_vec_pretty(&contents)?;
            Ok(small_file::replace(&self.path(), &contents, PUBLIC)?)
        };
        replace().with_context(|| format!("cannot write {}", self.path().display()))
    }
}

/// Checks that each entry of `nodes` was accepted before, or is the address of a member.
pub(crate) fn check_nodes(
    nodes: &[Address],
    accepted: &BTreeSet<Address>,
    roster: &Roster,
) -> Result<()> {
    let is_member = |address: &Address| roster.members.values().any(|it| it.address == *address);
    match nodes
        .iter()
        .find(|it| !accepted.contains(it) && !is_member(it))
    {
        None => Ok(()),
        Some(edited) => bail!(
            "`nodes` was edited to {edited}, but since the members have changed, the cluster keeps \
             their addresses itself. Undo the edit, and move a node with `quorate member \
             set-address`. To move all nodes, stop them and run `quorate member relocate`. If \
             that was done on other machines, copy their cluster.members.json"
        ),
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
        let client = match self.protocol {
            Protocol::MultiPaxos => {
                Client::of_multi_paxos(&self.name, self.nodes.clone(), patience)
            }
            _ => Client::new(&self.name, self.nodes.clone(), patience),
        };
        let client = client
            .with_tls(self.credentials.clone())
            .with_disks(self.disks());
        match &self.roster {
            Some(roster) => client.with_roster(roster),
            None => client,
        }
    }
}
