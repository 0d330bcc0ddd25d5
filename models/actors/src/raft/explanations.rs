//! Says in sentences why a run violates a property.

use std::fmt::{self, Debug};

use itertools::Itertools;
use quorate::raft::{Log, Term};
use quorate_actors::adapter::{Node, names};
use quorate_actors::alarms::{self, NO_ALARM};
use quorate_actors::logs::waits;
use quorate_checker::{ModelCheck, Running};
use stateright::actor::{ActorModel, Id};

use super::{History, Raft, Size, Unphased, goals, is_level, leader, new_command, office};

/// What a violation of Leader Completeness means.
pub const INCOMPLETE_LEADER: &str =
    "A leader lacks an entry that was committed in an earlier term.";

/// What a violation of Log Matching means.
pub const MISMATCHED_LOGS: &str =
    "Two logs have an entry with the same index and term, but differ at or before that entry.";

impl History {
    /// The terms with several leaders, and the indexes with several committed entries.
    pub fn conflicts(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for [(term, one), (other_term, other)] in self.leaders.facts().array_combinations() {
            if term == other_term {
                let [one, other] = [one, other].map(|id| usize::from(*id) + 1);
                lines.push(format!(
                    "Servers {one} and {other} were both elected in term {term}."
                ));
            }
        }
        for [(index, one), (other_index, other)] in self.committed.keys().array_combinations() {
            if index == other_index {
                lines.push(format!(
                    "At index {index}, entries of the terms {one} and {other} were both committed."
                ));
            }
        }
        lines
    }
}

/// A sentence for each committed entry that the server `id` lacks. `leader` has its term and its log
/// if it leads, and `histories[n]` is the history after `n` steps.
pub fn lost_entries<C>(
    id: Id,
    leader: Option<(Term, Log<C>)>,
    histories: &[&History],
) -> Vec<String> {
    let (Some((own_term, log)), Some(last)) = (leader, histories.last()) else {
        return Vec::new();
    };
    let server = usize::from(id) + 1;
    let mut lines = Vec::new();
    for (entry @ &(index, term), &by) in &last.committed {
        if own_term <= by || index < log.before().index || log.term(index) == Some(term) {
            continue;
        }
        let moment = match histories
            .iter()
            .position(|it| it.committed.contains_key(entry))
        {
            Some(0) | None => "before step 1".to_owned(),
            Some(step) => format!("in step {step}"),
        };
        let instead = match log.term(index) {
            Some(other) => format!("has an entry of term {other} there"),
            None => "has no entry there".to_owned(),
        };
        lines.push(format!(
            "The entry of term {term} at index {index} was committed {moment}, during term {by}. \
             Server {server} now leads term {own_term}, and {instead}."
        ));
    }
    lines
}

impl Debug for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let leaders = fmt::from_fn(|f| {
            let mut set = f.debug_set();
            for (term, leader) in self.leaders.facts() {
                set.entry(&format_args!("{leader:?} in term {term}"));
            }
            set.finish()
        });
        let committed = fmt::from_fn(|f| {
            let mut set = f.debug_set();
            for ((index, term), by) in &self.committed {
                set.entry(&format_args!("entry {term}.{index} in term {by}"));
            }
            set.finish()
        });
        f.debug_struct("History")
            .field("leaders", &leaders)
            .field("committed", &committed)
            .finish()
    }
}

/// Begins a check of `model` whose reports name the actors and explain each violation.
pub(super) fn with_explanations(
    model: ActorModel<Node<Raft>, (), History>,
    size: Size,
) -> Unphased {
    let [settles, applies] = goals(size);
    let names = names(&model.actors);
    ModelCheck::erased(model)
        .actor_names(names)
        .show_actors(super::view::of_actor)
        .describe_history(History::conflicts)
        .describe_run("Leader Completeness", |servers, histories| {
            let mut lines = Vec::new();
            for (id, server) in servers {
                lines.extend(lost_entries(*id, leader(server), histories));
            }
            lines
        })
        .describe_violation("Log Matching", |_| vec![MISMATCHED_LOGS.to_owned()])
        .describe_violation("Leader Completeness", |_| {
            vec![INCOMPLETE_LEADER.to_owned()]
        })
        .describe_violation(NO_ALARM, |servers| {
            alarms::describe(servers, |server| server.alarm)
        })
        .describe_violation(settles, move |running| {
            let lines = office(size).describe(running, "term", |leader, server| {
                let lack = "has not committed the leader's whole log in the leader's term";
                (!is_level(leader, server)).then_some(lack)
            });
            with_waits(lines, running)
        })
        .describe_violation(applies, move |running| {
            let lines = office(size).describe(running, "term", |_, server| {
                let has_applied = server.applied.machine.0.contains(&new_command(size));
                (!has_applied).then_some("has not applied the new command")
            });
            with_waits(lines, running)
        })
}

/// Adds what each server waits for, unless there are no `lines`, because the goal holds.
fn with_waits(mut lines: Vec<String>, running: &Running<'_, Node<Raft>>) -> Vec<String> {
    if !lines.is_empty() {
        lines.extend(
            running
                .iter()
                .filter_map(|(id, it)| waits::in_raft(*id, it)),
        );
    }
    lines
}
