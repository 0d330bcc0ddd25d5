//! What a driver must do with the effects of a process, stated on their order alone.

use super::script::Kind::{
    AwaitedReport, Cancellation, ForcedRecord, LazyRecord, Message, Output, Report, Timer,
};
use super::script::Numbered;

/// A part of the contract.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub enum Clause {
    Waits,
    Prompt,
    Once,
    Syncs,
}

impl Clause {
    pub fn name(self) -> &'static str {
        match self {
            Self::Waits => "no effect overtakes one that it must wait for",
            Self::Prompt => "no effect waits longer than it must",
            Self::Once => "no effect is carried out twice",
            Self::Syncs => "exactly the synced records become durable",
        }
    }
}

/// Whether `effect` must wait for one that the process has requested `earlier`.
fn must_follow(effect: Numbered, earlier: Numbered) -> bool {
    match effect.kind {
        ForcedRecord | LazyRecord => is_record(earlier),
        Message | Output => matches!(earlier.kind, ForcedRecord | Message | Output),
        Report | AwaitedReport => !matches!(earlier.kind, Timer | Cancellation),
        Timer | Cancellation => false,
    }
}

fn is_record(effect: Numbered) -> bool {
    matches!(effect.kind, ForcedRecord | LazyRecord)
}

/// The records that a call of the driver reports as durable.
#[derive(Clone, Copy, PartialEq)]
pub enum Synced {
    Oldest(usize),
    /// These include the records that the process writes during the call.
    All,
}

#[derive(Clone, Hash, PartialEq)]
pub struct Breach {
    pub clause: Clause,
    /// Continues the words "the driver".
    pub description: String,
}

#[derive(Clone, Default, Hash, PartialEq)]
pub struct Contract {
    /// The effects that are requested but not carried out, oldest first.
    pub waiting: Vec<Numbered>,
    /// The first breach.
    pub broken: Option<Breach>,
}

impl Contract {
    /// Judges one call of the driver, which has carried out the effects in `done`. It then lists the
    /// records in `pending`.
    pub fn judge(&mut self, done: &[Numbered], synced: Synced, pending: &[Numbered]) {
        for effect in done {
            self.carry_out(*effect);
        }
        let is_as_reported = match synced {
            Synced::Oldest(count) => done.iter().filter(|it| is_record(**it)).count() == count,
            Synced::All => pending.is_empty(),
        };
        let unsynced = self.waiting.iter().filter(|it| is_record(**it));
        if !is_as_reported || !unsynced.eq(pending) {
            self.breach(Clause::Syncs, format!("lists {pending:?} as not durable"));
        }
        if let Some(effect) = self.first_ready(|it| !is_record(it)) {
            self.breach(Clause::Prompt, format!("holds back {effect:?} for nothing"));
        }
    }

    fn carry_out(&mut self, effect: Numbered) {
        let Some(place) = self.waiting.iter().position(|it| *it == effect) else {
            return self.breach(Clause::Once, format!("has repeated {effect:?}"));
        };
        let mut awaited = self.awaited_at(place);
        if let Report | AwaitedReport = effect.kind {
            // A report also follows the later messages and outputs that the same sync releases.
            awaited = awaited.or(self.first_ready(|it| matches!(it.kind, Message | Output)));
        }
        if let Some(awaited) = awaited {
            let description = format!("has carried out {effect:?} before {awaited:?}");
            self.breach(Clause::Waits, description);
        }
        self.waiting.remove(place);
        self.waiting.extend(effect.reaction());
    }

    /// An effect for which the one at `place` must still wait.
    fn awaited_at(&self, place: usize) -> Option<Numbered> {
        let mut earlier = self.waiting[..place].iter().copied();
        earlier.find(|it| must_follow(self.waiting[place], *it))
    }

    /// The oldest of the selected effects that has nothing left to wait for.
    fn first_ready(&self, is_selected: fn(Numbered) -> bool) -> Option<Numbered> {
        let mut all = self.waiting.iter().copied().enumerate();
        let ready = all.find(|(place, it)| is_selected(*it) && self.awaited_at(*place).is_none());
        ready.map(|(_, effect)| effect)
    }

    fn breach(&mut self, clause: Clause, description: String) {
        self.broken.get_or_insert(Breach {
            clause,
            description,
        });
    }
}
