//! The commands that list and change the members of a Raft cluster.

use std::time::Duration;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use quorate::protocol::ProcessId;
use quorate_node::key_value::{Change, Client, Overview};
use quorate_node::transport::{Address, CallError};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use self::roster_file::RosterFile;
use crate::client::ClientArguments;
use crate::config::Cluster;
use crate::output::{Exit, Rows, hints, note};
use crate::runtime::single_threaded;

mod relocate;
pub(crate) mod relocation_file;
pub(crate) mod roster_file;

/// The time between two requests for the progress of a change.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The shortest time between two lines of progress.
const NOTE_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the members, as the leader sees them.
    List {
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Add a member, and wait until it has caught up and votes.
    ///
    /// Start the new node with `quorate serve --join`.
    ///
    /// `quorate cluster` starts the node itself.
    Add {
        /// The address of the new member.
        address: Address,
        #[command(flatten)]
        options: Options,
    },
    /// Remove a member.
    ///
    /// Removing a learner cancels its `add` or `replace`.
    Remove {
        /// The member's id.
        node: u16,
        #[command(flatten)]
        options: Options,
    },
    /// Replace a member by a new one, which gets a new id.
    ///
    /// Start the new node with `quorate serve --join`.
    ///
    /// `quorate cluster` starts the node itself.
    Replace {
        /// The old member's id.
        node: u16,
        /// The new member's address [default: that of the old member].
        #[arg(long)]
        address: Option<Address>,
        #[command(flatten)]
        options: Options,
    },
    /// Change the address of a member, which keeps its id and its data.
    SetAddress {
        /// The member's id.
        node: u16,
        /// The new address.
        address: Address,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Give a stopped node the new addresses of all members.
    ///
    /// Stop all nodes, edit `nodes`, and run this for each data directory.
    Relocate(relocate::Arguments),
}

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Return as soon as the change has begun.
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    client: ClientArguments,
}

pub(crate) fn run(command: Command) -> Result<Exit> {
    let (change, Options { no_wait, client }) = match command {
        Command::List { client } => {
            return single_threaded()?.block_on(Operator::new(client)?.list());
        }
        Command::Relocate(arguments) => return relocate::run(&arguments),
        Command::Add { address, options } => (Change::Add { address }, options),
        Command::Remove { node, options } => {
            let node = ProcessId(node);
            (Change::Remove { node }, options)
        }
        Command::Replace {
            node,
            address,
            options,
        } => {
            let node = ProcessId(node);
            (Change::Replace { node, address }, options)
        }
        Command::SetAddress {
            node,
            address,
            client,
        } => {
            let (node, no_wait) = (ProcessId(node), false);
            (
                Change::SetAddress { node, address },
                Options { no_wait, client },
            )
        }
    };
    single_threaded()?.block_on(Operator::new(client)?.change(change, !no_wait))
}

struct Operator {
    arguments: ClientArguments,
    client: Client,
    file: RosterFile,
}

impl Operator {
    fn new(arguments: ClientArguments) -> Result<Self> {
        let cluster = Cluster::read_of_raft(&arguments, "member")?;
        Ok(Self {
            client: cluster.key_client(arguments.timeout),
            file: RosterFile::beside(&arguments.config, &cluster),
            arguments,
        })
    }

    /// Updates the roster file. The command has succeeded even if that fails.
    fn remember(&self, overview: &Overview) {
        if let Err(error) = self.file.update(&overview.roster) {
            note(format_args!("quorate: {error:#}"));
        }
    }

    async fn list(self) -> Result<Exit> {
        let overview = self.client.overview().await?;
        self.remember(&overview);
        let membership = overview.roster.membership;
        let mut rows = Rows::new(&["node", "address", "role", "state", "lag", "change"]);
        for (node, member) in overview.roster.current() {
            let progress = overview.progress[&node];
            let role = match membership.voting().contains(node) {
                _ if node == overview.leader => "leader",
                true => "voter",
                false => "learner",
            };
            let state = match progress.is_up {
                true => "up",
                false if member.disk.is_none() => "not started",
                false => "down",
            };
            let change = match (membership.voters, membership.next) {
                (_, next) if !next.contains(node) => "leaving".into(),
                (voters, _) if !voters.contains(node) => "joining".into(),
                _ => Value::Null,
            };
            let cells = [role.into(), state.into(), progress.lag.into(), change];
            rows.add_node(node, &member.address, Ok(cells));
        }
        rows.print(self.arguments.format)?;
        Ok(Exit::Done)
    }

    async fn change(self, change: Change, waits: bool) -> Result<Exit> {
        let node = self.client.change(change.clone()).await?;
        let (mut noted, mut next_note) = (String::new(), Instant::now());
        loop {
            let overview = self.client.overview().await;
            let overview = overview.map_err(|error| CallError::Unknown {
                why: format!("{}; repeat the command to continue", error.why()).into(),
            })?;
            let (is_done, text) = describe(&change, node, &overview)?;
            if is_done || !waits {
                self.remember(&overview);
                let member = overview.roster.members.get(&node);
                let address = member.map(|member| &member.address);
                let json = json!({"node": node.0, "address": address, "done": is_done});
                self.arguments.format.print(text, json)?;
                return Ok(Exit::Done);
            }
            if text != noted && next_note <= Instant::now() {
                note(&text);
                (noted, next_note) = (text, Instant::now() + NOTE_INTERVAL);
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// Whether a change that concerns `node` is complete, and its state in words.
fn describe(change: &Change, node: ProcessId, overview: &Overview) -> Result<(bool, String)> {
    let (roster, id) = (&overview.roster, node.0);
    match change {
        Change::Remove { .. } if roster.is_removed(node) => {
            return Ok((true, format!("node {id} was removed")));
        }
        Change::Remove { .. } => return Ok((false, format!("node {id} is being removed"))),
        Change::SetAddress { address, .. } => {
            return Ok((true, format!("node {id} is at {address}")));
        }
        _ if roster.is_removed(node) => bail!("the change was cancelled: node {id} was removed"),
        _ => {}
    }
    let Some((member, progress)) = roster.member(node).zip(overview.progress.get(&node)) else {
        return Ok((false, "waiting for the current leader".to_owned()));
    };
    let is_done = roster.membership.voters.contains(node);
    let state = match (member.replaces, progress.snapshot) {
        _ if is_done && !progress.is_up => "is a voter, but is down".to_owned(),
        (Some(old), _) if is_done => format!("has replaced node {}", old.0),
        (None, _) if is_done => "is a voter".to_owned(),
        _ if member.disk.is_none() => hints::complete(&format!(
            "has not started. Unless `quorate cluster` starts it, run:\n  `quorate serve --join \
             --node {id} --directory DIR`"
        )),
        _ if !progress.is_up => "does not respond yet".to_owned(),
        (_, Some((received, all))) => format!("has {received} of {all} parts of a snapshot"),
        (_, None) => format!("is {} entries behind", progress.lag),
    };
    Ok((is_done, format!("node {id} at {} {state}", member.address)))
}
