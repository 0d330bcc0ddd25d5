//! Applies actions for the subsumption search. Requires `NetworkKind::Set`.
//!
//! That search splits a state in two: the messages in flight, and everything else. The second part
//! is called the *tuple*.
//!
//! A few messages in flight are stored in the tuple nevertheless, because a property may test that
//! they are absent from the network. `Application::is_recorded` selects these messages.

use super::derived::Derived;
use super::obsolete::Touched;
use super::state::{Counters, State, VIEW, parts, parts_mut};
use super::{Action, Id, IdSystem, Message, Scratch, ViewUpdate};

impl<'a> IdSystem<'a> {
    /// Whether a message could be delivered if it were in flight.
    #[inline]
    pub(super) fn can_deliver(&self, state: &[Id], message: Message) -> bool {
        let one_way = self.tables.environment.one_way;
        self.process(parts(state).0[message.to.index()]).takes_input
            && !Counters::read(state).is_cut(one_way, message.from, message.to)
    }

    /// Applies `action`, which must be enabled, to the state `tuple`. Writes the successor to
    /// `next`, and returns all messages that the step sends.
    ///
    /// The subsumption search stores most messages separately from the state. `next` therefore gets
    /// only the sent messages for which `is_recorded` returns true.
    #[inline]
    pub(super) fn step_recording(
        &self,
        tuple: &[Id],
        action: Action,
        next: &mut [Id],
        scratch: &mut Scratch,
        mut is_recorded: impl FnMut(Id) -> bool,
    ) -> &'a [Id] {
        next.copy_from_slice(tuple);
        let Some((id, input)) = self.apply_to_environment(next, action, scratch) else {
            return &[];
        };
        let (processes, outboxes) = parts_mut(next);
        let outcome = self.outcome(processes[id.index()], input);
        processes[id.index()] = outcome.process;
        let sent = outcome.sent.map_or(&[][..], |sent| self.tables.list(sent));
        if let Some(list) = outcome.sent
            && sent.iter().any(|message| is_recorded(*message))
        {
            let outbox = &mut outboxes[id.index()];
            *outbox = self.outbox_after(*outbox, Derived::Recorded, list, |in_flight| {
                for &message in sent.iter().filter(|message| is_recorded(**message)) {
                    self.send(in_flight, message);
                }
            });
        }
        if let Some(outputs) = outcome.outputs {
            next[VIEW] = self.view_after(next[VIEW], ViewUpdate::Outputs(outputs));
        }
        if next != tuple {
            self.forget(next, Touched::All, scratch);
        }
        sent
    }

    /// Returns the messages that `action` sends. Returns `None` if it sends nothing, or if it
    /// changes the state of the acting process.
    #[inline]
    pub(super) fn sent_without_change(&self, tuple: &[Id], action: Action) -> Option<&'a [Id]> {
        let (id, input) = action.input()?;
        let process = parts(tuple).0[id.index()];
        let outcome = self.outcome(process, input);
        let sent = outcome.sent.filter(|_| outcome.process == process);
        sent.map(|sent| self.tables.list(sent))
    }

    /// Returns a copy of the state `tuple` in which `messages` are also in flight.
    pub(super) fn joined(&self, tuple: &[Id], messages: &[Id]) -> State {
        let mut state = State::from(tuple);
        for (sender, outbox) in self.tables.process_ids().zip(parts_mut(&mut state).1) {
            let mut in_flight = self.outbox(*outbox).in_flight.to_vec();
            let is_own = |id: &&Id| self.tables.message(**id).message.from == sender;
            for &message in messages.iter().filter(is_own) {
                self.send(&mut in_flight, message);
            }
            *outbox = self.tables.intern_outbox(&in_flight);
        }
        state
    }

    /// Returns one copy of `state` per message in flight. Each copy has only that message in its
    /// network.
    pub fn with_single_messages(&self, state: &[Id]) -> Vec<(Message, State)> {
        let mut empty = State::from(state);
        parts_mut(&mut empty).1.fill(self.tables.intern_outbox(&[]));
        let outboxes = parts(state).1.iter();
        let messages = outboxes.flat_map(|outbox| self.outbox(*outbox).in_flight.to_vec());
        messages
            .map(|it| (it, self.joined(&empty, &[it.id])))
            .collect()
    }
}
