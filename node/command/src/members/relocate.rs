//! The command that gives a stopped node the new addresses of all members.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Result, anyhow, bail};
use quorate::protocol::ProcessId;
use quorate::roster::Relocation;
use quorate_node::key_value::PROTOCOL;
use quorate_node::storage::{self, Store};
use quorate_node::transport::{Address, Roster};

use super::relocation_file;
use super::roster_file::RosterFile;
use crate::config::{Cluster, Protocol, saved_settings};
use crate::output::{Exit, print_line};
use crate::store;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The cluster file, whose `nodes` has the new addresses of the first nodes.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// The id of the stopped node.
    #[arg(long, value_name = "ID")]
    node: u16,
    /// Its data directory.
    #[arg(long, value_name = "DIR")]
    directory: PathBuf,
    /// The new addresses of members that were added later.
    #[arg(value_name = "ID=ADDRESS", value_parser = assignment)]
    addresses: Vec<(ProcessId, Address)>,
}

fn assignment(text: &str) -> Result<(ProcessId, Address)> {
    let parts = text.split_once('=');
    let parts = parts.and_then(|(id, address)| Some((ProcessId(id.parse().ok()?), address)));
    let (node, address) =
        parts.ok_or_else(|| anyhow!("expected ID=ADDRESS, such as 3=10.0.0.4:4100"))?;
    Ok((node, address.parse()?))
}

fn addresses(roster: &Roster) -> BTreeMap<ProcessId, Address> {
    (roster
        .current()
        .map(|(node, it)| (node, it.address.clone())))
    .collect()
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    let (cluster, directory) = (
        Cluster::read_edited(&arguments.config)?,
        &arguments.directory,
    );
    if cluster.protocol != Protocol::Raft {
        bail!(
            "the nodes of {} take their addresses from `nodes`: edit that",
            cluster.protocol
        );
    }
    let identity = store::identity(&cluster, PROTOCOL, ProcessId(arguments.node));
    // The open store keeps the node from starting meanwhile.
    let (store, _) = Store::open(directory, &identity).map_err(|error| match error {
        storage::Error::InUse => {
            anyhow!("node {} is running: stop all nodes first", arguments.node)
        }
        error => anyhow!("{}: {error}", directory.display()),
    })?;
    let listed = |cluster: &Cluster| Roster::new(&cluster.nodes, &cluster.disks());
    let stored = Roster::stored(&store)?;
    let before = match &stored {
        Some(stored) => Some(stored.clone()),
        None => saved_settings::read(directory)?.as_ref().map(listed),
    };
    let known = [Some(listed(&cluster)), cluster.roster.clone(), stored];
    let known = known.into_iter().flatten().max_by_key(|it| it.version);
    let known = known.expect("the cluster file gives a roster");
    let mut to = addresses(&listed(&cluster));
    for (node, address) in &arguments.addresses {
        if known.member(*node).is_none() {
            bail!(
                "node {} is not a member, as far as this node knows: check the id, or copy a \
                 current cluster.members.json beside the cluster file",
                node.0
            );
        }
        to.insert(*node, address.clone());
    }
    let relocation = Relocation::new(before.as_ref().map(addresses).unwrap_or_default(), to);
    let moved = relocation.applied_to(&known);
    for (node, member) in moved.current() {
        // Of two members, the later one is checked. It may share the address of the one it replaces.
        let later = moved.membership.servers().iter().filter(|it| *it >= node);
        let except = later.chain(member.replaces).collect();
        moved.check_address(&member.address, except, cluster.allows_remote_nodes())?;
    }
    RosterFile::beside(&arguments.config, &cluster).relocate(&moved)?;
    relocation_file::write(directory, relocation, None)?;
    saved_settings::keep(directory, &cluster)?;
    store.close()?;
    for (node, address) in addresses(&moved) {
        print_line(format!("node {} is at {address}", node.0))?;
    }
    Ok(Exit::Done)
}
