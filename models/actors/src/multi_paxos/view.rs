//! Shows a server's role, promised ballot and accepted entries in the Explorer.

use quorate::multi_paxos::{self, Durable, Role, State};
use quorate::protocol::ProcessId;
use quorate::replicated_log::StateMachine;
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

/// Describes the volatile and durable state of the running server `me`.
pub fn facts<M: StateMachine>(me: ProcessId, state: &State<M>, disk: &Durable<M>) -> Vec<Fact> {
    let mark = |index, name| Mark { index, name };
    let mut marks = vec![mark(state.commit, "chosen".to_owned())];
    let role = match &state.role {
        Role::Leader(leader) => {
            let others = (1..).zip(&leader.progress).filter(|it| it.0 != me.0 + 1);
            for (number, progress) in others {
                marks.push(mark(
                    progress.matched,
                    format!("acknowledged[server {number}]"),
                ));
                marks.push(mark(progress.next, format!("next[server {number}]")));
            }
            "leader".to_owned()
        }
        role => words(role),
    };
    let mut facts = vec![
        Fact::new("role", role)
            .meaning("A candidate is in phase 1, and a leader is in phase 2 of its ballot (§3)."),
        Fact::new("promised", state.promised.to_string())
            .meaning("The server accepts nothing in a lower ballot, in any slot (§2.2)."),
        Fact::new("log", log(&state.log, disk, marks))
            .meaning("The latest vote in each slot: its ballot and its value (§3)."),
    ];
    if let Some(snapshot) = &state.snapshot {
        let meaning = "The snapshot replaces the votes up to this position, written ballot.slot.";
        facts.push(Fact::new("snapshot", words(snapshot)).meaning(meaning));
    }
    if let Some((_, installing)) = &state.installing {
        let meaning = "A snapshot that arrives in chunks, from the leader or from an acceptor.";
        facts.push(Fact::new("installing", words(installing)).meaning(meaning));
    }
    let machine = Value::of(&state.applied.machine);
    facts.push(Fact::new("state machine", machine).meaning("The result of the chosen commands."));
    facts
}

/// Describes a server that is down.
pub fn facts_on_disk<M: StateMachine>(disk: &Durable<M>) -> Vec<Fact> {
    let log = log(&disk.log, disk, Vec::new());
    vec![
        Fact::new("promised", disk.promised.to_string())
            .meaning("The promise on disk, which the server recovers."),
        Fact::new("log", log).meaning("The votes on disk, which the server recovers."),
    ]
}

fn log<M: StateMachine>(
    log: &multi_paxos::Log<M::Command>,
    disk: &Durable<M>,
    marks: Vec<Mark>,
) -> Log {
    let entries = log.votes().map(|(slot, ballot, entry)| LogEntry {
        term: ballot,
        words: words(entry),
        durable: disk.log.ballot(slot) == Some(ballot),
    });
    Log {
        snapshot: log.before(),
        entries: entries.collect(),
        marks,
    }
}
