//! Describes states and actions in words, for the Explorer and for counterexamples.

use std::fmt::{self, Debug};

use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Message, Role};
use quorate::roster::{Change, Roster};
use quorate_checker::shown::{Fact, Panel, ShownAction, Shows};

use super::action::{Action, describe};
use super::machine::Machine;
use super::node::Host;
use super::world::{Cluster, World, ids};

#[derive(Clone, Copy, Debug)]
pub(super) struct InWords;

impl Shows<Cluster> for InWords {
    fn state(&self, _: &Cluster, world: &World) -> Vec<Panel> {
        let busy = world.connections.iter().map(|((from, to), connection)| {
            let messages = connection.messages.iter().map(kind).join(", ");
            format!("{} → {} {messages}", from.0, to.0)
                .trim_end()
                .to_owned()
        });
        let network =
            Panel::around("network").with(Fact::new("connections", busy.format("; ").to_string()));
        let cluster = Panel::around("cluster")
            .with(Fact::new("committed roster", roster(&world.roster)))
            .with(Fact::new(
                "acknowledged writes",
                world.client.acknowledged.0.count_ones().to_string(),
            ));
        let nodes = ids().map(|node| panel(node, world.host(node)));
        nodes.chain([network, cluster]).collect()
    }

    fn is_disruptive(&self, _: &Cluster, _: &World, action: &Action) -> bool {
        use Action::{Crash, Drop, Relocate, Wipe};
        matches!(action, Crash(_) | Drop(..) | Wipe(_) | Relocate)
    }

    fn action(&self, model: &Cluster, world: &World, action: &Action) -> ShownAction {
        let (kind, words) = match *action {
            Action::Deliver(from, to) => describe(
                *action,
                kind(&world.connections[&(from, to)].messages[0]),
                "",
            ),
            Action::Request(caller, _) => {
                describe(*action, "", &change(&model.change_of(world, caller)))
            }
            _ => describe(*action, "", ""),
        };
        ShownAction {
            words,
            process: None,
            kind,
        }
    }
}

/// The command line prints the final state of a counterexample in this format.
impl Debug for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "roster {}", roster(&self.roster))?;
        for node in ids().filter(|node| self.roster.membership.used.contains(*node)) {
            write!(f, ". Node {} {}", node.0, condition(self.host(node)))?;
            if let Some(it) = self.process(node) {
                let (port, disk) = (it.listens_at.port(), it.peering.disk().name());
                write!(
                    f,
                    " at {port} on disk {disk} with {} entries",
                    it.raft.log.last().index
                )?;
            }
        }
        Ok(())
    }
}

fn condition(host: &Host) -> String {
    let raft = match host {
        Host::Empty => return "has no store".to_owned(),
        Host::Stopped(_) => return "is stopped".to_owned(),
        Host::Retired => return "is removed or refused".to_owned(),
        Host::Running(process) => &process.raft,
    };
    let role = match raft.role {
        Role::Follower(_) => "follows",
        Role::PreCandidate { .. } | Role::Candidate { .. } => "campaigns",
        Role::Leader(_) => "leads",
    };
    format!("{role} in term {}", raft.term)
}

fn change(change: &Change) -> String {
    match change {
        Change::Add { address } => format!("add a member at port {}", address.port()),
        Change::Remove { node } => format!("remove node {}", node.0),
        Change::Replace { node, .. } => format!("replace node {}", node.0),
        Change::SetAddress { node, address } => {
            format!("move node {} to port {}", node.0, address.port())
        }
        Change::Join { disk, .. } => format!("register disk {}", disk.name()),
        _ => "change the members".to_owned(),
    }
}

fn kind(message: &Message<Machine>) -> &'static str {
    match message {
        Message::RequestPreVote { .. } => "RequestPreVote",
        Message::PreVote { .. } => "PreVote",
        Message::RequestVote { .. } | Message::RequestVoteInTransfer { .. } => "RequestVote",
        Message::Vote { .. } => "Vote",
        Message::AppendEntries { .. } => "AppendEntries",
        Message::Appended { .. } => "Appended",
        Message::NotAppended { .. } => "NotAppended",
        Message::Commit { .. } => "Commit",
        Message::InstallSnapshot { .. } => "InstallSnapshot",
        Message::Received { .. } => "Received",
        Message::TimeoutNow { .. } => "TimeoutNow",
        Message::StaleTerm { .. } => "StaleTerm",
        Message::Reminder { .. } => "Reminder",
    }
}

fn roster(roster: &Roster) -> String {
    let members = |nodes: ProcessSet| {
        let members = roster.current().filter(|(node, _)| nodes.contains(*node));
        (members.map(|(node, it)| format!("{} at {}", node.0, it.address.port()))).join(", ")
    };
    let (voters, learners) = (roster.membership.voting(), roster.membership.learners());
    let mut text = format!("version {}; voters {}", roster.version, members(voters));
    if !learners.is_empty() {
        text += &format!("; learners {}", members(learners));
    }
    text
}

fn panel(node: ProcessId, host: &Host) -> Panel {
    let fact = |name, value: String, meaning| Fact::new(name, value).meaning(meaning);
    let state = fact(
        "state",
        condition(host),
        "The role in Raft, or why the node is down.",
    );
    let mut panel = Panel::new(format!("node {}", node.0)).with(state);
    let Host::Running(process) = host else {
        panel.down = true;
        return panel;
    };
    let (raft, peering) = (&process.raft, &process.peering);
    let log = format!("{} of {} committed", raft.commit, raft.log.last().index);
    let port = process.listens_at.port().to_string();
    panel
        .with(fact("log", log, "The number of entries."))
        .with(fact(
            "disk",
            peering.disk().name().to_owned(),
            "The identity of the store.",
        ))
        .with(fact(
            "port",
            port,
            "Where the node listens. Ports from 900 on are unusable.",
        ))
        .with(fact(
            "roster",
            roster(peering.roster()),
            "The members, as the node knows them.",
        ))
}
