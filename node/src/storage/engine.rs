//! The files of an open store. They are shared by the log writer and the blob thread.

use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use redb::{Database, WriteTransaction};

use super::entry::Entry;
use super::log::Log;
use super::tables::{self, FORMAT_KEY, FORMAT_WITH_ROSTER};
use super::{Error, Stall};

#[derive(Debug)]
pub(super) struct Engine {
    pub(super) database: Database,
    /// The log file, or `None` in formats 2 and 3.
    pub(super) log: Option<Log>,
    pub(super) stall: Stall,
}

impl Engine {
    pub(super) fn new(database: Database, log: Option<Log>) -> Self {
        let stall = Stall::default();
        Self {
            database,
            log,
            stall,
        }
    }

    /// Makes the entries of a batch durable.
    pub(super) fn write(&self, entries: Vec<Entry>) -> Result<(), Error> {
        if let Some(log) = &self.log {
            return log.append(&self.database, entries);
        }
        let transaction = self.database.begin_write()?;
        tables::apply(&transaction, &entries)?;
        if entries.iter().any(|it| matches!(it, Entry::Roster(_))) {
            tables::put_number(&transaction, FORMAT_KEY, FORMAT_WITH_ROSTER)?;
        }
        Ok(transaction.commit()?)
    }

    /// Durably commits a change to the identity table. If the store has a log file, the same
    /// transaction saves the log's end position.
    pub(super) fn save(
        &self,
        change: impl FnOnce(&WriteTransaction) -> Result<(), Error>,
    ) -> Result<(), Error> {
        match &self.log {
            Some(log) => log.save(&self.database, change),
            None => tables::commit_twice(&self.database, change),
        }
    }
}

/// Takes the shared lock, which is enough for both reads and writes.
pub(super) fn shared(engine: &RwLock<Engine>) -> RwLockReadGuard<'_, Engine> {
    // Poisoning can be ignored, because redb itself refuses further transactions if a panic has
    // left it inconsistent.
    engine.read().unwrap_or_else(PoisonError::into_inner)
}

/// Takes the exclusive lock, which is needed to shrink the files or convert their format.
pub(super) fn exclusive(engine: &RwLock<Engine>) -> RwLockWriteGuard<'_, Engine> {
    engine.write().unwrap_or_else(PoisonError::into_inner)
}
