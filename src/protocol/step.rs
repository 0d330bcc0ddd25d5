//! The context of a step. Handlers get the context as `self`, so their arguments are only the
//! input.

use super::{Effects, ProcessId, Protocol, RecordOf};

/// One step of a process.
///
/// `S` is the state that the step may change: either the whole state of the process, or the part
/// that belongs to one role.
pub(crate) struct Step<'a, P: Protocol + ?Sized, S> {
    pub protocol: &'a P,
    /// The process that takes the step.
    pub me: ProcessId,
    /// The process's state, or the part of it that the handler may change.
    pub state: S,
    /// Receives the step's effects, in order.
    pub effects: &'a mut dyn Effects<P>,
}

impl<'a, P: Protocol + ?Sized, S> Step<'a, P, S> {
    pub fn new(protocol: &'a P, me: ProcessId, state: S, effects: &'a mut dyn Effects<P>) -> Self {
        Self {
            protocol,
            me,
            state,
            effects,
        }
    }

    /// Writes a forced record: see [`Effect::Persist`](super::Effect::Persist).
    pub fn persist(&mut self, record: RecordOf<P>) {
        self.effects.persist(record);
    }

    /// Writes a lazy record: see [`Effect::Append`](super::Effect::Append).
    pub fn append(&mut self, record: RecordOf<P>) {
        self.effects.append(record);
    }

    pub fn send(&mut self, to: ProcessId, message: P::Message) {
        self.effects.send(to, message);
    }

    /// Sends the same message to every process in `to`.
    pub fn send_all(&mut self, to: impl IntoIterator<Item = ProcessId>, message: &P::Message) {
        self.effects.send_all(to, message);
    }

    /// Hands an output to the application.
    pub fn emit(&mut self, output: P::Output) {
        self.effects.emit(output);
    }

    /// Starts a timer, or restarts it.
    pub fn set_timer(&mut self, timer: P::Timer) {
        self.effects.set_timer(timer);
    }
}
