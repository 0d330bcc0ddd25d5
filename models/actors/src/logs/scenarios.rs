//! A scenario's bounds and assumptions in words.

use itertools::Itertools;

use crate::family::words::counted;
use crate::service::{Name, Scenario};

/// A client's script in words, such as "writes, then reads".
fn script_in_words(script: &str) -> String {
    let operation = |letter| match letter {
        'w' => "writes",
        'r' => "reads",
        _ => "opens a session",
    };
    script.chars().map(operation).join(", then ")
}

/// The scenario's name and its bounds, apart from the number of servers.
pub fn bounds(name: Name, scenario: &Scenario) -> String {
    let mut parts = Vec::new();
    for (number, script) in (1..).zip(&scenario.scripts) {
        parts.push(format!("client {number} {}", script_in_words(script)));
    }
    let leaders = scenario.owners.iter().join(", then server ");
    parts.push(format!("only server {leaders} may lead during faults"));
    if scenario.leases {
        let rounds = counted(scenario.reads, "round");
        parts.push(format!(
            "a leader reads by leases, and begins at most {rounds}"
        ));
    } else if usize::from(scenario.reads) != scenario.scripts.concat().matches('r').count().max(1) {
        parts.push(format!(
            "a leader accepts {}",
            counted(scenario.reads, "read")
        ));
    }
    if scenario.copies > 1 {
        parts.push(format!(
            "a log may have a command {} times",
            scenario.copies
        ));
    }
    for server in &scenario.compacting {
        parts.push(format!("server {server} takes snapshots"));
    }
    if scenario.tail > 0 {
        parts.push(format!(
            "a leader keeps {} of the compacted entries",
            scenario.tail
        ));
    }
    if let Some(target) = scenario.transfer_to {
        parts.push(format!(
            "server 1 transfers its leadership to server {target}"
        ));
    }
    if scenario.changes_members() {
        let voters = scenario.next_voters.iter().join(", ");
        parts.push(format!("the voters change to {{{voters}}}"));
    }
    if !scenario.then_voters.is_empty() {
        let voters = scenario.then_voters.iter().join(", ");
        parts.push(format!("they then change to {{{voters}}}"));
    }
    if scenario.lag > 0 {
        parts.push(format!(
            "a new voter may lack {} of the committed entries",
            scenario.lag
        ));
    }
    if scenario.invalid_changes {
        parts.push("the operator also requests invalid changes".to_owned());
    }
    if let Some(absent) = scenario.absent {
        if scenario.has_absent_learner() {
            parts.push(format!("server {absent} never starts"));
        } else {
            parts.push(format!("server {absent} is down during faults"));
        }
    }
    if let Some(count) = scenario.stale_entries {
        parts.push(format!(
            "server 1 has failed to replicate {count} of its entries"
        ));
    }
    if let Some(count) = scenario.log_commands {
        parts.push(format!(
            "a leader's log has at most {}",
            counted(count, "command")
        ));
    }
    if let Some(server) = scenario.rolled_back {
        parts.push(format!(
            "server {server} may restart from any earlier state of its disk"
        ));
    }
    if scenario.keep_alives {
        parts.push("keep-alives precede long messages".to_owned());
    }
    if scenario.late_messages {
        parts.push("the very first messages may arrive again".to_owned());
    }
    if scenario.single_entries {
        parts.push("a message has 1 entry".to_owned());
    }
    if scenario.stored_commits {
        parts.push("each commit is written to disk".to_owned());
    }
    if scenario.stranger {
        parts.push("a stranger uses the session of client 1".to_owned());
    }
    if scenario.batches {
        parts.push("requests arrive in pairs".to_owned());
    }
    if scenario.lost_writes.is_some() {
        parts.push("a crash loses unsynced writes".to_owned());
    }
    if scenario.early_heartbeats {
        let interval = scenario.settings.heartbeat_milliseconds;
        parts.push(format!("leaders send heartbeats every {interval} ms"));
    }
    let name = format!("{name:?}").to_lowercase();
    format!("“{name}”: {}", parts.join("; "))
}

/// The restrictions that the checker cannot see, because the actors enforce them. `term` is the
/// log's word for its rounds.
pub fn assumptions(scenario: &Scenario, term: &str) -> Vec<String> {
    let mut lines = vec![
        "the search continues a run that has elected server 1, opened one session for each \
         client, which is the limit, and compacted the logs"
            .to_owned(),
    ];
    if !scenario.late_messages {
        lines.push("no message of that run is still in flight".to_owned());
    }
    lines.push(match &scenario.owners[1..] {
        [] => format!("until stabilisation, no timeout begins a {term}"),
        later => format!(
            "until stabilisation, only server {} may time out for a new {term}",
            later.iter().join(", then server ")
        ),
    });
    lines.push(format!(
        "timed retries aside, a leader accepts at most {}, and its log has at most {} of each \
         command and 1 of each request for a session",
        counted(scenario.reads, "read"),
        scenario.copies,
    ));
    if scenario.rolled_back.is_some() {
        lines.push("no server restarts, except from a rolled-back disk".to_owned());
    }
    if scenario.leases {
        lines.push("a leader also accepts each read that its lease answers".to_owned());
    }
    if !scenario.compacting.is_empty() {
        lines.push(format!(
            "a server takes a snapshot only of a changed machine, and in the {term} of its last \
             committed entry"
        ));
    }
    if scenario.transfer_to.is_some() {
        lines.push(format!("a transfer begins only in the first {term}"));
    }
    if scenario.changes_members() {
        lines.push("only server 1 begins the first membership change".to_owned());
    }
    lines
}
