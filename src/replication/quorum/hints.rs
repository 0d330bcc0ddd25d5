//! Hinted handoff (DeCandia et al. 2007, section 4.6).
//!
//! After an operation completes, its coordinator keeps the version as a *hint*, and resends it
//! until all replicas hold it. The replicas therefore converge without a further read or write.
//!
//! Unlike in Dynamo, only the coordinator keeps the hint. The hint is lost in each of these cases:
//!
//! - The coordinator fails permanently.
//! - The coordinator crashes before its own copy of the version is durable.
//! - The coordinator restarts, and another process wrote the version.

use alloc::collections::BTreeMap;

use derive_where::derive_where;

use super::{Message, RegistersStep, Rules, Timer, Version};
use crate::protocol::{Data, ProcessId, ProcessSet};
use crate::replication::Ticket;

/// The maximum number of versions sent to one replica each time the handoff timer fires.
pub const HANDED_OFF_MAX: usize = 1024;

/// A version from a completed operation, kept until every replica has acknowledged it.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Hint<V> {
    /// The ticket of the operation that propagated the version.
    pub ticket: Ticket,
    /// The version to resend.
    pub version: Version<V>,
    /// The replicas that have not acknowledged the version.
    pub lacking: ProcessSet,
}

/// A coordinator's hints. Each register has at most one, for its latest version.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Hints<K, V> {
    by_register: BTreeMap<K, Hint<V>>,
    /// A secondary index into `by_register`.
    by_replica: BTreeMap<(ProcessId, Ticket), K>,
}

impl<K, V> Hints<K, V> {
    /// The hints, by register.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &Hint<V>)> {
        self.by_register.iter()
    }

    /// Whether there are no hints.
    pub fn is_empty(&self) -> bool {
        self.by_register.is_empty()
    }
}

impl<K: Clone + Ord, V> Hints<K, V> {
    /// The hints that `replica` has not acknowledged yet, oldest operation first.
    fn of_replica(&self, replica: ProcessId) -> impl Iterator<Item = (&K, &Hint<V>)> {
        let registers = self.by_replica.range((replica, 0)..=(replica, Ticket::MAX));
        registers.filter_map(|(_, key)| self.by_register.get_key_value(key))
    }

    fn replace(&mut self, key: K, hint: Hint<V>) {
        if let Some(earlier) = self.by_register.remove(&key) {
            for replica in earlier.lacking.iter() {
                self.by_replica.remove(&(replica, earlier.ticket));
            }
        }
        for replica in hint.lacking.iter() {
            (self.by_replica).insert((replica, hint.ticket), key.clone());
        }
        if !hint.lacking.is_empty() {
            self.by_register.insert(key, hint);
        }
    }

    /// Marks a hint as acknowledged by `replica`. Drops the hint once all replicas have the
    /// version.
    fn remove(&mut self, replica: ProcessId, ticket: Ticket) {
        let key = self.by_replica.remove(&(replica, ticket));
        if let Some(key) = key
            && let Some(hint) = self.by_register.get_mut(&key)
        {
            hint.lacking.remove(replica);
            if hint.lacking.is_empty() {
                self.by_register.remove(&key);
            }
        }
    }
}

impl<K: Data, V: Data, R: Rules> RegistersStep<'_, K, V, R> {
    /// Rebuilds the hints from the stored versions after a restart, because hints are volatile.
    pub(super) fn resume_hand_off(&mut self, versions: &BTreeMap<K, Version<V>>) {
        if !self.protocol.configuration.hands_off {
            return;
        }
        let own = Some(self.me).filter(|me| self.protocol.is_replica(*me));
        let stored = ProcessSet::from_iter(own);
        for (key, version) in versions {
            if (self.protocol.rules).hands_off_again(self.me, version.tag) {
                self.hand_off(version.tag.ticket, key.clone(), version.clone(), stored);
            }
        }
    }

    /// If handoff is enabled, records a hint for the replicas that are not in the set `stored`.
    pub(super) fn hand_off(
        &mut self,
        ticket: Ticket,
        key: K,
        version: Version<V>,
        stored: ProcessSet,
    ) {
        let earlier = self.state.hints.by_register.get(&key);
        let earlier = earlier.map(|hint| hint.version.tag);
        if self.protocol.configuration.hands_off
            && self.protocol.rules.is_later(version.tag, earlier)
        {
            let lacking = self.protocol.replicas_beyond(stored).collect();
            let hint = Hint {
                ticket,
                version,
                lacking,
            };
            self.with_hints(|hints| hints.replace(key, hint));
        }
    }

    /// Handles an acknowledgement that arrives after its operation has completed.
    pub(super) fn on_handed_off(&mut self, replica: ProcessId, ticket: Ticket) {
        let mut hints =
            (self.state.hints.by_replica).range((replica, ticket)..=(replica, Ticket::MAX));
        if let Some((&(_, hinted), _)) = hints.next()
            && self.protocol.rules.clears_hint(hinted, ticket)
        {
            self.with_hints(|hints| hints.remove(replica, hinted));
        }
    }

    /// Applies `change` to the hints, and keeps the handoff timer running only while hints remain.
    fn with_hints(&mut self, change: impl FnOnce(&mut Hints<K, V>)) {
        let had = !self.state.hints.is_empty();
        change(&mut self.state.hints);
        match (had, !self.state.hints.is_empty()) {
            (false, true) => self.set_timer(Timer::HandOff),
            (true, false) => self.effects.cancel_timer(Timer::HandOff),
            _ => {}
        }
    }

    /// Sends each replica up to `HANDED_OFF_MAX` versions that it may lack. The limit is per
    /// replica, so a replica that is down does not delay the others.
    pub(super) fn on_hand_off(&mut self) {
        for replica in self.protocol.replicas_beyond(ProcessSet::default()) {
            let hints = self.state.hints.of_replica(replica);
            for (key, hint) in hints.take(HANDED_OFF_MAX) {
                let store = Message::Store {
                    ticket: hint.ticket,
                    key: key.clone(),
                    version: hint.version.clone(),
                };
                self.effects.send(replica, store);
            }
        }
        if !self.state.hints.is_empty() {
            self.set_timer(Timer::HandOff);
        }
    }
}
