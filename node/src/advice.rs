//! The advice in errors, which depends on whether their reader can use the `quorate` program.
//!
//! Some errors travel as text, so the node that refuses a request words the refusal.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::roster::Objection;

/// The reader of an error.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Audience {
    /// The operator of the `quorate` program, who has its commands and a cluster file.
    Command,
    /// The author of a program with its own cluster, which the `quorate` program cannot reach.
    Library,
}

impl Audience {
    pub(crate) fn of_cluster(is_users: bool) -> Self {
        if is_users {
            Self::Library
        } else {
            Self::Command
        }
    }

    /// The command or method that shows the status of the nodes.
    pub(crate) fn status(self) -> &'static str {
        match self {
            Self::Command => "`quorate status`",
            Self::Library => "`Client::status`",
        }
    }

    /// The command or method that changes a member's address.
    pub(crate) fn set_address(self) -> &'static str {
        match self {
            Self::Command => "`quorate member set-address`",
            Self::Library => "`Client::change`",
        }
    }

    /// The instruction to replace a member.
    pub(crate) fn replace(self, node: ProcessId) -> String {
        match self {
            Self::Command => format!("run `quorate member replace {}`", node.0),
            Self::Library => "call `Client::replace`".to_owned(),
        }
    }

    /// The instruction to allow plain text between machines.
    pub(crate) fn allow_remote(self) -> &'static str {
        match self {
            Self::Command => "set allow-remote = true",
            Self::Library => "call `allow_remote`",
        }
    }

    /// The place that lists the initial nodes.
    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::Command => "the cluster file",
            Self::Library => "the cluster's description",
        }
    }

    /// The instruction to let all nodes list the same initial nodes.
    pub(crate) fn same_description(self) -> &'static str {
        match self {
            Self::Command => "use the same cluster file on all nodes",
            Self::Library => "use the same addresses on all nodes",
        }
    }

    /// The instruction to let a client follow a cluster that was created again.
    pub(crate) fn follow_new_cluster(self) -> &'static str {
        match self {
            Self::Command => "use its cluster file, and delete the old cluster.members.json",
            Self::Library => "restart this client",
        }
    }

    /// The instruction to give a client TLS.
    pub(crate) fn tls_for_client(self) -> &'static str {
        match self {
            Self::Command => "use a cluster file with its [tls] table",
            Self::Library => "call `tls` for the client too",
        }
    }

    /// The instruction to give a node TLS.
    pub(crate) fn tls_for_node(self) -> &'static str {
        match self {
            Self::Command => "give it and its callers the same [tls] table in the cluster file",
            Self::Library => "call `tls` for it and its callers",
        }
    }

    /// The instruction to make space on a disk.
    pub(crate) fn free_space(self) -> &'static str {
        match self {
            Self::Command => "delete keys, or free space",
            Self::Library => "free space",
        }
    }

    /// Why a leader refuses a membership change. An objection's own text advises commands.
    pub(crate) fn objection(self, objection: &Objection) -> String {
        if self == Self::Command {
            return objection.to_string();
        }
        match objection {
            Objection::Unknown(node) => {
                format!("node {node} is not a member: see `Client::members`")
            }
            Objection::UnderWay(node) => format!(
                "node {node} is still catching up, and only one change runs at a time: wait for \
                 it, or cancel it with `Client::change`"
            ),
            Objection::AddressInUse(address, node) => format!(
                "{address} is the address of node {node}: choose another address, or call \
                 `Client::replace` if that node has lost its data"
            ),
            Objection::Indispensable(node) => format!(
                "node {node} cannot move, because without it no majority is up that could correct \
                 a wrong address: start the members that are down, finish or cancel the change \
                 that is under way, or call `Client::replace` instead"
            ),
            Objection::StillUp(node, address) => format!(
                "node {node} is still up at {address}: stop it, or give its replacement another \
                 address"
            ),
            Objection::Remote(address) => format!(
                "{address} can be reached from other machines, but traffic is neither encrypted \
                 nor authenticated: use a loopback address, or require TLS or call `allow_remote` \
                 on all nodes"
            ),
            Objection::NoIds => format!(
                "the cluster has used all {} node ids, and ids are never reused: copy the data to \
                 a new cluster through clients",
                ProcessSet::PROCESSES_MAX
            ),
            Objection::OtherDisk(node) => format!(
                "node {node} has run on a different store, and may have forgotten votes and \
                 writes: use its original directory, or call `Client::replace`"
            ),
            // These name no command or setting.
            other => other.to_string(),
        }
    }
}
