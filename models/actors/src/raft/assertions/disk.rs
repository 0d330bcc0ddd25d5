//! What a server writes to its disk, and which effects wait for that (Figure 2; thesis §10.2.1).

use quorate::protocol::{Effect, Input};
use quorate::raft::{Message, Output, Record, StateMachine};

use super::{Step, leader, leader_in_term};

/// A leader replicates its entries while it writes them, but counts them only once they are durable.
pub fn forces_first<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (before, after) = (step.before, step.after);
    let reported = match *step.input {
        Input::Start(_) => return true,
        Input::Durable(index) => index,
        _ => 0,
    };
    let mut lacks_term = (before.term, before.voted_for) != (after.term, after.voted_for);
    let mut lacks_log =
        (before.log.before(), before.log.last()) != (after.log.before(), after.log.last());
    let mut written = before.log.last().index;
    for effect in step.effects {
        if let Effect::Persist(record) | Effect::Append(record) = effect
            && let Record::Append { after, entries } = record
        {
            written = after + entries.len() as u64;
        }
        match effect {
            Effect::Persist(Record::Term { .. }) => lacks_term = false,
            Effect::Persist(Record::Append { .. } | Record::Snapshot { .. }) => lacks_log = false,
            Effect::Send { .. } | Effect::Emit(Output::Leads { .. }) if lacks_term => return false,
            Effect::Send {
                message: Message::Appended { .. },
                ..
            } if lacks_log => return false,
            Effect::ReportDurable(index) if *index > written => return false,
            _ => {}
        }
    }
    let durable = leader_in_term(step).map_or(0, |it| it.durable.max(reported));
    !lacks_term && leader(after).is_none_or(|it| it.durable <= durable)
}

pub fn marks_only_committed_entries<M: StateMachine>(step: &Step<'_, M>) -> bool {
    step.after.log.committed() <= step.after.commit
}
