//! Converts a store to or from format 4, which keeps the log in a separate file.
//!
//! The format changes in a single transaction, so after a crash the store is valid in either the
//! old or the new format. A store in format 2 or 3 ignores a leftover log file.

use std::path::Path;

use super::engine::{Engine, exclusive};
use super::log::Log;
use super::opening::{check_format, check_room};
use super::tables::{
    self, FORMAT, FORMAT_KEY, FORMAT_WITH_LEASES, FORMAT_WITH_LOG, FORMAT_WITH_ROSTER, IDENTITY,
    LOG_KEY, OPENED_KEY, ROSTER_KEY,
};
use super::{Error, LOG_FILE_NAME, Store, directory};
use crate::environment::{Access, file_system};

/// The format of a store before and after a conversion. They are equal if nothing was converted.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Conversion {
    /// The earlier format.
    pub from: u64,
    /// The current format.
    pub to: u64,
}

impl Store {
    /// Converts a stopped node's store to format 4, which older releases cannot open. `room` is the
    /// approximate number of bytes to preallocate for the log file. Existing records stay in the
    /// database until the log is next replaced.
    ///
    /// # Errors
    ///
    /// As for [`Store::open`], or if the disk has too little space.
    pub fn add_log_file(directory: &Path, room: u64) -> Result<Conversion, Error> {
        Self::convert(directory, |store, engine| {
            if engine.log.is_some() {
                return Ok(());
            }
            directory::remove_log(directory)?;
            check_room(directory, room)?;
            let file = directory::create_log(directory)?;
            let shared = directory::share(directory, LOG_FILE_NAME).map_err(Error::from);
            let log = shared.and_then(|()| Log::create(file, room, store.integrity.clone()));
            let log = log.or_else(|error| {
                directory::remove_log(directory)?;
                Err(error)
            })?;
            file_system().sync_directory(directory)?;
            log.save(&engine.database, |transaction| {
                tables::put_number(transaction, FORMAT_KEY, FORMAT_WITH_LOG)
            })?;
            engine.log = Some(log);
            Ok(())
        })
    }

    /// Converts a stopped node's store to format 2, or to format 3 if it has a roster. The
    /// conversion copies the log file's records to the database, so the disk needs space for both
    /// copies.
    ///
    /// # Errors
    ///
    /// As for [`Store::open`], or if the disk has too little space, or if the node has leases.
    pub fn remove_log_file(directory: &Path) -> Result<Conversion, Error> {
        Self::convert(directory, |store, engine| {
            if check_format(&engine.database)? == FORMAT_WITH_LEASES {
                return Err(Error::LeasesNeedLog);
            }
            if let Some(mut log) = engine.log.take() {
                log.empty(&engine.database)?;
                let roster = tables::get_bytes(&engine.database, ROSTER_KEY)?;
                let format = roster.map_or(FORMAT, |_| FORMAT_WITH_ROSTER);
                tables::commit_twice(&engine.database, |transaction| {
                    transaction.open_table(IDENTITY)?.remove(LOG_KEY)?;
                    // Count an extra opening, so that the store does not appear to have lost
                    // commits. The high-water mark includes the number of openings and the log
                    // position. The extra opening makes up for the position, which disappears with
                    // the log file.
                    tables::put_number(transaction, OPENED_KEY, store.opened + 1)?;
                    tables::put_number(transaction, FORMAT_KEY, format)
                })?;
            }
            directory::remove_log(directory)
        })
    }

    fn convert(
        directory: &Path,
        convert: impl FnOnce(&Self, &mut Engine) -> Result<(), Error>,
    ) -> Result<Conversion, Error> {
        let (store, _) = Self::open_in(directory, Access::Write, None)?;
        let mut engine = exclusive(&store.engine);
        let from = check_format(&engine.database)?;
        convert(&store, &mut engine)?;
        let to = check_format(&engine.database)?;
        drop(engine);
        store.close()?;
        Ok(Conversion { from, to })
    }
}
