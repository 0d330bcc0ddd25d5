//! The model's parameters, and a parser for lists of membership changes.

use std::net::SocketAddr;

use clap::{ArgAction, Args};
use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::roster::{Address, Change};
use serde::Serialize;

use crate::refusal::refuse;

/// The maximum number of node ids, including those of added nodes.
pub(super) const IDS: usize = 5;

/// The parameters of a model. Nodes are numbered from 0, as in `quorate member`.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Parameters {
    /// Number of nodes with which the cluster was created
    #[arg(long, value_name = "COUNT")]
    pub nodes: u16,
    /// Changes that are made before the search begins, such as add,add (or none)
    #[arg(long, value_name = "CHANGES")]
    pub before: String,
    /// Changes to request: add, remove:ID, replace:ID or move:ID. Append :new for a new address, or
    /// :wrong for an unusable one. Use / between lists that run concurrently
    #[arg(long, value_name = "CHANGES")]
    pub operators: String,
    /// Nodes that are down from the start, such as 1,2 (or none)
    #[arg(long, value_name = "IDS")]
    pub down: String,
    /// Whether nodes that were added are started
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub joins: bool,
    /// Number of writes, not counting the write that sets up the initial state
    #[arg(long, value_name = "COUNT")]
    pub commands: u8,
    /// Number of times that a leader compacts its log
    #[arg(long, value_name = "COUNT")]
    pub snapshots: u8,
    /// Whether a leader sends one entry at a time
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub slow: bool,
    /// Number of crashes
    #[arg(long, value_name = "COUNT")]
    pub crashes: u8,
    /// Whether crashed nodes restart (for the nodes in --down, see --returns)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub recovery: bool,
    /// Whether the nodes that are down from the start return
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub returns: bool,
    /// Number of connections that break, and lose their messages
    #[arg(long, value_name = "COUNT")]
    pub drops: u8,
    /// Nodes that may lose their disk and restart as new (or none); at most one does
    #[arg(long, value_name = "IDS")]
    pub wipes: String,
    /// Whether the wiped node is cut off from its peers for some time
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub isolated: bool,
    /// Whether a node that lost its disk rejoins without the leader's consent
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub forced: bool,
    /// Whether nodes have a roster file
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub roster_file: bool,
    /// Whether the client knows the roster
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub client_roster: bool,
    /// Whether all nodes may be stopped, and moved to new addresses
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub relocates: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        let none = || NONE.to_owned();
        Self {
            nodes: 1,
            before: none(),
            operators: none(),
            down: none(),
            joins: true,
            commands: 0,
            snapshots: 0,
            slow: false,
            crashes: 0,
            recovery: false,
            returns: false,
            drops: 0,
            wipes: none(),
            isolated: false,
            forced: false,
            roster_file: false,
            client_roster: false,
            relocates: false,
        }
    }
}

const NONE: &str = "none";

/// The parsed form of the string-valued parameters.
#[derive(Clone, Debug)]
pub(super) struct Scenario {
    pub(super) before: Vec<Change>,
    pub(super) operators: Vec<Vec<Change>>,
    pub(super) down: ProcessSet,
    pub(super) wipes: ProcessSet,
}

/// The kinds of addresses. Each discriminant is the first port of that kind's range.
#[derive(Clone, Copy, Debug)]
pub(super) enum Place {
    First = 100,
    Added = 200,
    New = 300,
    Relocated = 400,
    /// An address on which no node can listen.
    Wrong = 900,
}

impl Place {
    pub(super) fn address(self, number: u16) -> Address {
        SocketAddr::from(([127, 0, 0, 1], self as u16 + number)).into()
    }
}

pub(super) fn is_wrong(address: &Address) -> bool {
    address.port() >= Place::Wrong as u16
}

fn items(text: &str, separator: char) -> impl Iterator<Item = &str> {
    text.split(separator).filter(move |_| text != NONE)
}

fn id(text: &str) -> Result<ProcessId, String> {
    let id = text.parse().ok().map(ProcessId);
    let id = id.filter(|id| id.index() < IDS);
    id.ok_or_else(|| format!("{text:?} is not a node: use an id from 0 to {}", IDS - 1))
}

/// Parses a membership change. If it needs a new address, `number` makes the port unique.
fn change(text: &str, number: u16) -> Result<Change, String> {
    let (rest, place) = match text.rsplit_once(':') {
        Some((rest, "new")) => (rest, Some(Place::New.address(number))),
        Some((rest, "wrong")) => (rest, Some(Place::Wrong.address(number))),
        _ => (text, None),
    };
    Ok(match (rest.split_once(':'), place) {
        (None, address) if rest == "add" => Change::Add {
            address: address.unwrap_or_else(|| Place::Added.address(number)),
        },
        (Some(("remove", node)), None) => Change::Remove { node: id(node)? },
        (Some(("replace", node)), address) => Change::Replace {
            node: id(node)?,
            address,
        },
        (Some(("move", node)), address) => Change::SetAddress {
            node: id(node)?,
            address: address.unwrap_or_else(|| Place::New.address(number)),
        },
        _ => {
            refuse!("{text:?} is not a change: use add, remove:ID, replace:ID or move:ID");
        }
    })
}

impl Parameters {
    pub(super) fn scenario(&self) -> Result<Scenario, String> {
        let mut numbers = 0..CHANGES_MAX;
        let mut changes = |text| -> Result<Vec<Change>, String> {
            let too_many = || format!("use at most {CHANGES_MAX} changes");
            let read = |text| change(text, numbers.next().ok_or_else(too_many)?);
            items(text, ',').map(read).collect()
        };
        let scenario = Scenario {
            before: changes(&self.before)?,
            operators: items(&self.operators, '/').map(changes).try_collect()?,
            down: items(&self.down, ',').map(id).try_collect()?,
            wipes: items(&self.wipes, ',').map(id).try_collect()?,
        };
        let all = scenario.operators.iter().flatten().chain(&scenario.before);
        let added = all.filter(|it| matches!(it, Change::Add { .. } | Change::Replace { .. }));
        let nodes = usize::from(self.nodes);
        if nodes == 0 || nodes + added.count() > IDS {
            refuse!("--nodes must be at least 1, and at most {IDS} with the nodes that are added");
        }
        if scenario
            .down
            .iter()
            .any(|node| node.0 == 0 || node.0 >= self.nodes)
        {
            refuse!("--down must name first nodes other than node 0, which leads");
        }
        if scenario.down.len() > (nodes - 1) / 2 {
            refuse!("--down must leave a majority");
        }
        if self.commands > 6 {
            refuse!("--commands must be at most 6");
        }
        Ok(scenario)
    }

    /// The bounds in words, for reports.
    pub(super) fn bounds(&self) -> String {
        let list = |label: &str, list: &str| (list != NONE).then(|| format!("{label} {list}"));
        let count = |label: &str, count: u16| (count > 0).then(|| format!("{label}: {count}"));
        let parts = [
            count("first nodes", self.nodes),
            list("after", &self.before),
            list("operators", &self.operators),
            count("writes", self.commands.into()),
            count("snapshots", self.snapshots.into()),
            list("down:", &self.down),
            count("crashes", self.crashes.into()),
            count("broken connections", self.drops.into()),
            list("one wiped disk of", &self.wipes),
            self.relocates.then(|| "a relocation".to_owned()),
        ];
        let parts = parts.into_iter().flatten().join("; ");
        format!("{parts}; FIFO connections; atomic disks; accurate timeouts")
    }
}

const CHANGES_MAX: u16 = 8;
