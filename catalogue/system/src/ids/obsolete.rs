//! Removes two kinds of messages from states: obsolete messages, which can no longer have an
//! effect, and messages that `Application::is_lost` tells the network to drop.
//!
//! `reductions::forgetting` explains when it is sound to remove obsolete messages.

use quorate::protocol::ProcessId;

use super::cache::{Slots, spread};
use super::index::ID_BITS;
use super::state::{VIEW, parts, parts_mut};
use super::{Id, IdSystem, Message, RuleOperand, Scratch};

/// The messages that must be tested again after a step, because they may now be obsolete.
///
/// Whether a message is obsolete depends only on the states of its sender, its receiver and the
/// application. A step changes at most one process, so many messages need no new test.
#[derive(Clone, Copy)]
pub(super) enum Touched {
    All,
    /// The step changed this process's state, so test the messages from and to the process.
    Process(ProcessId),
    /// The step made this process send messages but left its state unchanged, so test only the
    /// messages from the process.
    Outbox(ProcessId),
}

/// The id of each process's state, and the id of the clients' state (`Application::View`).
type Nodes<'a> = (&'a [Id], Id);

impl IdSystem<'_> {
    /// Removes each message in `touched` that is obsolete, or for which `Application::is_lost` is
    /// true.
    #[inline]
    pub(super) fn forget(&self, state: &mut [Id], touched: Touched, scratch: &mut Scratch) {
        if !self.tables.forgetting.is_on {
            return;
        }
        let view = state[VIEW];
        let (processes, outboxes) = parts_mut(state);
        let mut sweep = |outbox: &mut Id, receiver| {
            *outbox = self.sweep((processes, view), *outbox, receiver, scratch);
        };
        match touched {
            Touched::All => outboxes.iter_mut().for_each(|outbox| sweep(outbox, None)),
            Touched::Outbox(id) => sweep(&mut outboxes[id.index()], None),
            Touched::Process(id) => {
                for (sender, outbox) in outboxes.iter_mut().enumerate() {
                    if sender == id.index() {
                        sweep(outbox, None);
                    } else if self.outbox(*outbox).receivers >> (id.0 % 64) & 1 == 1 {
                        sweep(outbox, Some(id));
                    }
                }
            }
        }
    }

    #[inline(always)]
    fn sweep(
        &self,
        nodes: Nodes<'_>,
        mut id: Id,
        receiver: Option<ProcessId>,
        scratch: &mut Scratch,
    ) -> Id {
        let (outbox, forgetting) = (self.outbox(id), self.tables.forgetting);
        let forgets_spent = forgetting.rules > 0 && !forgetting.keeps_spent;
        for &message in &outbox.in_flight {
            if receiver.is_none_or(|receiver| receiver == message.to)
                && (outbox.has_lost && self.tables.message(message.id).is_lost
                    || forgets_spent && self.is_obsolete_among(nodes, message, scratch))
            {
                id = self.without(id, message);
            }
        }
        id
    }

    /// A rule declares a message obsolete if the sender, the receiver and the application each meet
    /// a condition. Returns whether the receiver of `message` meets its condition in some rule.
    /// Always `false` if the model keeps obsolete messages.
    pub(super) fn is_past_for_receiver(
        &self,
        state: &[Id],
        message: Message,
        scratch: &mut Scratch,
    ) -> bool {
        let (forgetting, receiver) = (self.tables.forgetting, parts(state).0[message.to.index()]);
        forgetting.is_on
            && !forgetting.keeps_spent
            && self.past(message.id, RuleOperand::Receiver, receiver, scratch) != 0
    }

    /// Whether `message` is obsolete, which means that it can no longer have any effect.
    pub fn is_spent(&self, state: &[Id], message: Message, scratch: &mut Scratch) -> bool {
        self.is_obsolete_among((parts(state).0, state[VIEW]), message, scratch)
    }

    #[inline(always)]
    fn is_obsolete_among(
        &self,
        (processes, view): Nodes<'_>,
        message: Message,
        scratch: &mut Scratch,
    ) -> bool {
        let mut past = |operand, part| self.past(message.id, operand, part, scratch);
        let mut rules = past(RuleOperand::Receiver, processes[message.to.index()]);
        if rules != 0 {
            rules &= past(RuleOperand::Sender, processes[message.from.index()]);
        }
        if rules != 0 && self.tables.forgetting.by_view {
            rules &= past(RuleOperand::View, view);
        }
        rules != 0
    }

    /// Each rule for obsolete messages has three conditions: on the sender, the receiver and the
    /// application. `operand` selects one of the three, and `part` is the id of the state to test.
    /// Bit `i` of the result is set if the selected condition of rule `i` holds.
    #[inline(always)]
    fn past(&self, message: Id, operand: RuleOperand, part: Id, scratch: &mut Scratch) -> u64 {
        let cached = scratch.past.get(message, operand, part);
        cached.unwrap_or_else(|| self.evaluate_rules(message, operand, part, scratch))
    }

    #[cold]
    #[inline(never)]
    fn evaluate_rules(
        &self,
        message: Id,
        operand: RuleOperand,
        part: Id,
        scratch: &mut Scratch,
    ) -> u64 {
        let mut rules = [0];
        self.callbacks.past(message, operand, &[part], &mut rules);
        scratch.past.insert(message, operand, part, rules[0]);
        rules[0]
    }
}

/// A direct-mapped cache for the results of `IdSystem::past`. Each slot packs a key and a result
/// into one `u64`. Slots for the same process state are adjacent in memory, because a step looks up
/// several messages of one process.
#[derive(Default)]
pub(super) struct RuleCache(Slots<u64>);

impl RuleCache {
    /// The number of bits that a slot has left for the result, after the key. A result that does
    /// not fit is not cached.
    const RULE_BITS: u32 = u64::BITS - 2 * ID_BITS - 2;

    /// Packs the arguments into a cache key, and returns the key and its hash. The key is never
    /// zero, because zero marks an empty slot.
    #[inline]
    fn key(message: Id, operand: RuleOperand, part: Id) -> (u64, usize) {
        let row = u64::from(part) << 2 | (operand as u64 + 1);
        (
            row << ID_BITS | u64::from(message),
            spread(row) + message as usize,
        )
    }

    #[inline]
    fn get(&self, message: Id, operand: RuleOperand, part: Id) -> Option<u64> {
        let (key, hash) = Self::key(message, operand, part);
        let slot = self.0.get(hash)?;
        (slot >> Self::RULE_BITS == key).then_some(slot % (1 << Self::RULE_BITS))
    }

    fn insert(&mut self, message: Id, operand: RuleOperand, part: Id, rules: u64) {
        if rules >> Self::RULE_BITS == 0 {
            let (key, hash) = Self::key(message, operand, part);
            self.0.set(hash, key << Self::RULE_BITS | rules);
        }
    }
}
