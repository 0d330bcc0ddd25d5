//! The environment of the process, which notes what the driver carries out.

use quorate::protocol::{Effect, EffectList, Effects, HoldBack, Outside, ProcessId, Protocol};

use super::script::{Numbered, Script};

/// A planted bug. It acts through the hooks with which a model inspects a step.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Bug {
    LooksAtNewestRecord,
    ForcesLazyRecords,
    RepeatsOutputs,
    DropsLazyRecords,
}

pub struct Recorder {
    inspects: bool,
    bug: Option<Bug>,
    /// The effects in the order in which the driver has carried them out.
    pub done: Vec<Numbered>,
}

impl Recorder {
    pub fn new(inspects: bool, bug: Option<Bug>) -> Self {
        Self {
            inspects,
            bug,
            done: Vec::new(),
        }
    }
}

impl Outside<Script> for Recorder {
    fn send(&mut self, _: ProcessId, message: Numbered) {
        self.done.push(message);
    }

    fn emit(&mut self, output: Numbered) {
        self.done.push(output);
    }

    fn set_timer(&mut self, timer: Numbered) {
        self.done.push(timer);
    }

    fn cancel_timer(&mut self, timer: Numbered) {
        self.done.push(timer);
    }

    fn record_durable(&mut self, record: Numbered) {
        self.done.push(record);
    }

    fn looks(&self) -> bool {
        self.inspects
    }

    fn rewrite(&mut self, _: &<Script as Protocol>::State, effects: &mut EffectList<Script>) {
        for effect in effects.take() {
            match (self.bug, effect) {
                (Some(Bug::ForcesLazyRecords), Effect::Append(record)) => effects.persist(record),
                (Some(Bug::DropsLazyRecords), Effect::Append(_)) => {}
                (Some(Bug::RepeatsOutputs), Effect::Emit(output)) => {
                    effects.emit(output);
                    effects.emit(output);
                }
                (_, effect) => effects.push(effect),
            }
        }
    }

    fn admits(&mut self, queue: &HoldBack<Script>, effect: &Effect<Script>) -> bool {
        if self.bug == Some(Bug::LooksAtNewestRecord)
            && let Effect::Send { to, message } = effect
            && queue.pending().last().is_some_and(|it| !it.forced)
        {
            self.send(*to, *message);
            return false;
        }
        true
    }
}
