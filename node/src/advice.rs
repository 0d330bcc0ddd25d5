//! Rewords advice for a user's own cluster, which the `quorate` program cannot reach.
//!
//! Errors are worded for that program, and some arrive as text from a leader of any release.

use std::fmt::Display;

/// Each phrase with its replacement, in the order in which they are applied.
const PHRASES: [(&str, &str); 11] = [
    ("another --address", "another address"),
    ("set allow-remote = true", "call `allow_remote`"),
    ("delete keys, or free space", "free space"),
    (
        "stop it, and create a new cluster from one data directory with `quorate recover`",
        "copy the data to a new cluster through clients",
    ),
    (
        "use its cluster file, and delete the old cluster.members.json",
        "restart this client",
    ),
    (
        "use a cluster file with its [tls] table",
        "call `tls` for the client too",
    ),
    (
        "give it and its callers the same [tls] table in the cluster file",
        "call `tls` for it and its callers",
    ),
    ("the same cluster file", "the same addresses"),
    (
        "the same file on all nodes",
        "the same addresses on all nodes",
    ),
    ("the cluster file", "the cluster's description"),
    ("run `quorate ", "call `quorate "),
];

/// Each command, without its arguments, and the method that does the same.
const COMMANDS: [(&str, &str); 4] = [
    ("quorate status", "Client::status"),
    ("quorate member list", "Client::members"),
    ("quorate member replace", "Client::replace"),
    ("quorate member ", "Client::change"),
];

/// The text, with methods of `state_machine` in place of commands and settings of `quorate`.
pub(crate) fn for_library(text: impl Display) -> String {
    let mut text = text.to_string();
    for (phrase, replacement) in PHRASES {
        text = text.replace(phrase, replacement);
    }
    let mut parts = Vec::new();
    for part in text.split('`') {
        let command = COMMANDS.iter().find(|it| part.starts_with(it.0));
        parts.push(command.map_or(part, |it| it.1));
    }
    parts.join("`")
}

/// Applies [`for_library`] if the node belongs to a user's own cluster.
pub(crate) fn for_node(is_users: bool, text: impl Display) -> String {
    if is_users {
        for_library(text)
    } else {
        text.to_string()
    }
}
