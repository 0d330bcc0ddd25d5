//! Shows a server's role, vote and log in the Explorer. Names follow Figure 2 of the Raft paper.

use quorate::protocol::ProcessId;
use quorate::raft::{Durable, Lease, Role, State, StateMachine};
use quorate_checker::shown::{Fact, Log, LogEntry, Mark, Value};
use quorate_checker::words::words;
use stateright::actor::Id;

/// Describes the server `id` of an actor model. A server that is down has no `state`.
pub fn of_actor<M: StateMachine>(
    id: Id,
    state: Option<&State<M>>,
    disk: Option<&Durable<M>>,
) -> Vec<Fact> {
    let empty = Durable::default();
    let disk = disk.unwrap_or(&empty);
    match state {
        Some(state) => facts(ProcessId(usize::from(id) as u16), state, disk),
        None => facts_on_disk(disk),
    }
}

/// Describes the volatile and durable state of the running server `me` for the Explorer.
pub fn facts<M: StateMachine>(me: ProcessId, state: &State<M>, durable: &Durable<M>) -> Vec<Fact> {
    let role = match &state.role {
        // Omit the leader's fields. The function `log` already shows `matchIndex` and `nextIndex`.
        Role::Leader(_) => "leader".to_owned(),
        role => words(role),
    };
    let voted_for = match state.voted_for {
        Some(candidate) => server(candidate),
        None => "nobody".to_owned(),
    };
    let mut facts = vec![
        Fact::new("role", role).meaning(
            "The server's role in its current term: follower, candidate or leader (§5.1).",
        ),
        Fact::new("currentTerm", state.term.to_string())
            .meaning("The latest term that the server has seen (Figure 2)."),
        Fact::new("votedFor", voted_for)
            .meaning("The candidate that received the server's vote in this term (Figure 2)."),
        Fact::new("log", log(me, state, durable)).meaning(
            "The log entries and their terms. A leader also keeps each follower's matchIndex and \
             nextIndex (Figure 2).",
        ),
    ];
    if let Some(lease) = lease(state) {
        let meaning = "A leader answers reads at once while its lease runs and a quorum has echoed \
                       its round. A follower's promise keeps it from voting (thesis §6.4.1).";
        facts.push(Fact::new("lease", lease).meaning(meaning));
    }
    if let Some(snapshot) = &state.snapshot {
        let meaning =
            "The snapshot replaces the entries up to this position, written term.index (§7).";
        facts.push(Fact::new("snapshot", words(snapshot)).meaning(meaning));
    }
    if let Some(taken) = &state.taken {
        let meaning = "A snapshot that is being written. The log is compacted once it is durable.";
        facts.push(Fact::new("new snapshot", words(taken)).meaning(meaning));
    }
    if let Some(installing) = &state.installing {
        let meaning = "A snapshot from the leader, which arrives in chunks (§7).";
        facts.push(Fact::new("installing", words(installing)).meaning(meaning));
    }
    let machine = Value::of(&state.applied.machine);
    facts.push(
        Fact::new("state machine", machine).meaning("The result of applying committed entries."),
    );
    facts
}

/// Describes a crashed server for the Explorer. Only the term and the log on its disk are shown.
pub fn facts_on_disk<M: StateMachine>(durable: &Durable<M>) -> Vec<Fact> {
    let entries = durable.log.entries().map(|(term, entry)| LogEntry {
        term,
        words: words(entry),
        durable: true,
    });
    let log = Log {
        snapshot: durable.log.before().index,
        entries: entries.collect(),
        marks: Vec::new(),
    };
    vec![
        Fact::new("currentTerm", durable.term.to_string())
            .meaning("The term on disk, which the server recovers (Figure 2)."),
        Fact::new("log", log).meaning("The log on disk, which the server recovers (Figure 2)."),
    ]
}

fn lease<M: StateMachine>(state: &State<M>) -> Option<String> {
    let Role::Leader(leader) = &state.role else {
        return state.has_promised.then(|| "has promised".to_owned());
    };
    match leader.lease {
        Lease::Absent => None,
        Lease::Running { round } => Some(format!("runs since round {round}")),
        Lease::Renounced => Some("renounced".to_owned()),
    }
}

/// A server's display name. Servers are numbered from 1, as in all other output.
fn server(id: ProcessId) -> String {
    format!("server {}", id.index() + 1)
}

fn log<M: StateMachine>(me: ProcessId, state: &State<M>, durable: &Durable<M>) -> Log {
    let snapshot = state.log.before().index;
    let entries = (snapshot + 1..).zip(state.log.entries());
    let entries = entries.map(|(index, (term, entry))| LogEntry {
        term,
        words: words(entry),
        durable: durable.log.term(index) == Some(term),
    });
    let mark = |index, name| Mark { index, name };
    let mut marks = vec![mark(state.commit, "commit".to_owned())];
    if let Role::Leader(leader) = &state.role {
        for (place, progress) in leader.progress.iter().enumerate() {
            // The leader's progress entry for itself is unused.
            if place != me.index() {
                let number = place + 1;
                marks.push(mark(
                    progress.matched,
                    format!("matchIndex[server {number}]"),
                ));
                marks.push(mark(progress.next, format!("nextIndex[server {number}]")));
            }
        }
    }
    Log {
        snapshot,
        entries: entries.collect(),
        marks,
    }
}
