//! A server that restarts from an earlier copy of its disk, and the alarms that this must raise.
//!
//! Whenever that server saves its disk, it sends itself a copy. The network can deliver each copy at
//! any later moment, and the server then restarts from it. Both logs assume that this never happens,
//! so agreement and linearizability fail by design, and the properties here replace them.

use std::collections::BTreeSet;

use quorate::protocol::Input;
use quorate::replicated_log::{Alarm, Index, Position};
use quorate_actors::assertions::{Assertions, Step};
use quorate_checker::ModelCheck;

use super::Model;
use super::history::History;
use super::logs::Log;
use super::machine::{Entry, Machine};
use super::scenario::Scenario;
use super::state::State;
use super::view::View;

pub const KEEPS_COMMITTED: &str = "a running server never replaces an entry that it has committed";
pub const STOPS_AT_CONFLICT: &str = "a server stops if a leader contradicts a committed entry";
pub const STOPS_AT_REMINDER: &str = "a server that is reminded of an entry that it has lost stops";
pub const STOPS_OR_AGREES: &str = "a server stops, or all servers agree and catch up";

/// What a server reports to the history.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Event {
    /// A rollback has taken this entry from the log.
    Lost(Position),
    /// The server goes on without this entry, although a leader has reminded it of the entry.
    IgnoredReminder(Position),
}

/// The part of the history that concerns rollbacks.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct Losses {
    lost: BTreeSet<Position>,
    /// A lost entry whose reminder has not stopped the server.
    ignored: Option<Position>,
}

impl Losses {
    /// Returns `None` if the event changes nothing.
    pub(super) fn after(&self, event: Event) -> Option<Self> {
        let mut next = self.clone();
        match event {
            Event::Lost(entry) => _ = next.lost.insert(entry),
            Event::IgnoredReminder(entry) if self.lost.contains(&entry) => {
                next.ignored = Some(entry);
            }
            Event::IgnoredReminder(_) => {}
        }
        (next != *self).then_some(next)
    }

    pub(super) fn describe(&self) -> Option<String> {
        let entry = self.ignored?;
        Some(format!(
            "A rollback has taken the entry {entry:?} from a server. A leader has reminded that \
             server of the entry, and it has not stopped."
        ))
    }
}

/// The entries that a server had before a rollback, and lacks after it.
pub fn lost_entries<M: Machine>(before: &View<'_, M>, after: &View<'_, M>) -> Vec<Event> {
    let had = before.entries.iter().map(|(position, _)| *position);
    had.filter(|it| !has(after, *it)).map(Event::Lost).collect()
}

/// The event of a server that has received `message`, and has not stopped. It may ignore the
/// reminder of a deposed leader, because a later leader can have replaced the entry.
pub fn ignored_reminder<L: Log>(
    server: &View<'_, L::Machine>,
    message: &L::Message,
) -> Option<Event> {
    let (term, entry) = L::reminder(message)?;
    (term >= server.term && !has(server, entry)).then_some(Event::IgnoredReminder(entry))
}

fn has<M: Machine>(server: &View<'_, M>, entry: Position) -> bool {
    entry.index <= server.commit || server.entries.iter().any(|(own, _)| *own == entry)
}

pub fn assertions<L: Log>() -> Assertions<L> {
    Assertions::new()
        .assert(KEEPS_COMMITTED, keeps_committed_entries)
        .assert(STOPS_AT_CONFLICT, stops_at_conflict)
}

fn entry_at<'a, M: Machine>(server: &View<'a, M>, index: Index) -> Option<&'a Entry<M>> {
    let mut entries = server.entries.iter();
    entries
        .find(|(it, _)| it.index == index)
        .map(|(_, entry)| *entry)
}

fn keeps_committed_entries<L: Log>(step: &Step<'_, L>) -> bool {
    let before = L::view(step.process, step.before);
    let after = L::view(step.process, step.after);
    let mut committed = before.committed();
    committed.all(|(position, entry)| entry_at(&after, position.index) == Some(entry))
}

fn stops_at_conflict<L: Log>(step: &Step<'_, L>) -> bool {
    let Input::Receive { message, .. } = step.input else {
        return true;
    };
    let server = L::view(step.process, step.before);
    let is_contradicted = L::sent_entries(message).into_iter().any(|(sent, entry)| {
        let is_committed = sent.index <= server.commit;
        let differs = entry_at(&server, sent.index).is_some_and(|own| own != entry);
        sent.term >= server.term && is_committed && differs
    });
    !is_contradicted || L::alarm(step.after).is_some()
}

/// Adds the property that is no assertion, and a witness for each alarm that the scenario allows.
pub fn add_properties<L: Log>(
    mut check: ModelCheck<Model<L>>,
    scenario: &Scenario,
) -> ModelCheck<Model<L>> {
    check = check.invariant(STOPS_AT_REMINDER, |it| {
        it.history(|history: &History<L>| history.losses.ignored.is_none())
    });
    let is_first_leader = scenario.rolled_back == Some(1);
    if scenario.count('w') < 2 || is_first_leader || scenario.absent.is_some() {
        return check;
    }
    let alarm = |state: &State<L>| L::alarm(state.protocol()?);
    // A leader finds out at its second command that a follower has lost the first.
    if scenario.log_commands != Some(1) {
        check = check.witness("a server stops because it has lost an entry", |it| {
            it.some_actor(alarm, |alarm, _| matches!(alarm, Some(Alarm::Lost { .. })))
        });
    }
    // Among three servers, one rollback is enough to elect a leader without a committed entry.
    if scenario.has_rivals() && scenario.servers == 3 {
        check = check.witness("a server stops because a leader contradicts it", |it| {
            it.some_actor(alarm, |alarm, _| {
                matches!(alarm, Some(Alarm::Contradicted { .. }))
            })
        });
    }
    check
}
