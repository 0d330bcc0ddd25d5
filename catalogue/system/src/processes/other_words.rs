//! Protocol-independent helpers for renumbering ballots and terms.

use quorate::protocol::{Effect, HoldBack, Pending, Protocol, RecordOf, Release};

/// Copies `hold_back`, a process's queue of unflushed disk writes, with its ballots or terms
/// renumbered.
///
/// The queue holds disk records, and the messages and outputs that wait for those records. The
/// callbacks `record`, `message` and `output` each renumber one kind of item. Every call receives
/// `words`, so that the callbacks can share mutable state.
pub fn hold_back_in_other_words<P: Protocol, W>(
    hold_back: &HoldBack<P>,
    words: &mut W,
    record: impl Fn(&RecordOf<P>, &mut W) -> RecordOf<P>,
    message: impl Fn(&P::Message, &mut W) -> P::Message,
    output: impl Fn(&P::Output, &mut W) -> P::Output,
) -> HoldBack<P> {
    hold_back_of(hold_back.pending().map(|pending| {
        Pending {
            record: record(&pending.record, words),
            forced: pending.forced,
            releases: (pending.releases.iter())
                .map(|release| match release {
                    Release::Send { to, message: sent } => Release::Send {
                        to: *to,
                        message: message(sent, words),
                    },
                    Release::Emit(told) => Release::Emit(output(told, words)),
                    Release::Durable(position) => Release::Durable(*position),
                })
                .collect(),
        }
    }))
}

/// Builds a queue of unflushed disk writes. `pending` must list the oldest write first.
pub(crate) fn hold_back_of<P: Protocol>(
    pending: impl IntoIterator<Item = Pending<P>>,
) -> HoldBack<P> {
    let mut hold_back = HoldBack::new();
    let mut released = Vec::new();
    for pending in pending {
        let write = match pending.forced {
            true => Effect::Persist(pending.record),
            false => Effect::Append(pending.record),
        };
        hold_back.push(write, &mut released);
        for release in pending.releases {
            let held = match release {
                Release::Send { to, message } => Effect::Send { to, message },
                Release::Emit(output) => Effect::Emit(output),
                Release::Durable(position) => Effect::ReportDurable(position),
            };
            hold_back.push(held, &mut released);
        }
    }
    assert!(released.is_empty(), "what waits for records was released");
    hold_back
}
