//! A replica, which stores the latest version that it has received for each register.

use super::{Message, Record, RegistersStep, Rules, Version};
use crate::protocol::{Data, ProcessId};
use crate::replication::Ticket;

impl<K: Data, V: Data, R: Rules> RegistersStep<'_, K, V, R> {
    pub(super) fn on_query(&mut self, from: ProcessId, ticket: Ticket, key: &K) {
        let version = self.state.versions.get(key).cloned();
        self.send(from, Message::Latest { ticket, version });
    }

    pub(super) fn on_store(
        &mut self,
        from: ProcessId,
        ticket: Ticket,
        key: K,
        version: Version<V>,
    ) {
        if !self.allows(&key, &version) {
            return;
        }
        self.store(key, version);
        self.send(from, Message::Stored { ticket });
    }

    /// Stores a version, unless the process has a later one.
    pub(super) fn store(&mut self, key: K, version: Version<V>) {
        let held = self.state.versions.get(&key).map(|held| held.tag);
        if self.protocol.rules.is_later(version.tag, held) {
            self.state.versions.insert(key.clone(), version.clone());
            self.persist(Record { key, version });
        }
    }
}
