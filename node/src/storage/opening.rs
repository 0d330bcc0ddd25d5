//! Creates and opens stores.

use std::ops::Bound;
use std::path::Path;
use std::sync::{Arc, RwLock};

use quorate::protocol::ProcessId;
use redb::{Builder, Database};

use super::engine::{Engine, shared};
use super::entry::Numbering;
use super::integrity::Integrity;
use super::log::Log;
use super::mark::{self, Gap, Mark};
use super::overlay::Unlocked;
use super::reader::Contents;
use super::record::{self, Reference};
use super::tables::{
    self, CLOSED_KEY, FORMAT, FORMAT_KEY, FORMAT_WITH_LEASES, FORMAT_WITH_LOG, FORMAT_WITH_ROSTER,
    IDENTITY, IDENTITY_KEY, INCARNATION_KEY, OPENED_KEY, RECORDS,
};
use super::verified::VerifiedDisk;
use super::{
    BlobId, Contradiction, Disk, Error, Identity, Incarnation, LOG_FILE_NAME, MARK_FILE_NAME,
    Recovery, Store, blobs, directory, free_bytes, migration,
};
use crate::environment::{Access, cache_bytes, file_system};

/// The size of redb's cache in bytes. It is small, because data is written once and read once.
const CACHE_BYTES: usize = 16 << 20;

/// A callback that opens or creates the log file. It is called only after the redb file is locked.
trait LogFile<T>: FnOnce() -> Result<T, Error> {}

impl<T, F: FnOnce() -> Result<T, Error>> LogFile<T> for F {}

impl Store {
    /// Creates a new node's store in a directory that is empty or does not exist, and preallocates
    /// about `room` bytes. The store has format 4.
    ///
    /// # Errors
    ///
    /// If the directory is not empty, or cannot be written.
    pub fn create(directory: &Path, identity: &Identity, room: u64) -> Result<Self, Error> {
        if let Some(contradiction) = Contradiction::recorded_in(directory) {
            return Err(Error::Contradicted(contradiction));
        }
        let disk = directory::create(directory)?;
        let log = || {
            check_room(directory, room)?;
            directory::create_log(directory).map(Some)
        };
        let mut store = match Self::initialise(disk, log, identity, room) {
            Ok(store) => store,
            Err(Error::InUse) => return Err(Error::InUse),
            Err(error) => {
                // Remove the incomplete files, because they may have filled the disk.
                directory::abandon(directory)?;
                return Err(error);
            }
        };
        directory::finish(directory)?;
        store.attach(directory)?;
        Ok(store)
    }

    /// Creates a new node's store on one empty disk, and preallocates about `room` bytes. The store
    /// has format 2, which has no log file and writes more slowly than format 4.
    ///
    /// # Errors
    ///
    /// If the disk is not empty, or cannot be written.
    pub fn create_on(disk: impl Disk, identity: &Identity, room: u64) -> Result<Self, Error> {
        Self::initialise(Box::new(disk), || Ok(None), identity, room)
    }

    /// Like [`Store::create`], on two empty disks instead of two files.
    ///
    /// # Errors
    ///
    /// If a disk is not empty, or cannot be written.
    pub fn create_on_disks(
        tables: impl Disk,
        log: impl Disk,
        identity: &Identity,
        room: u64,
    ) -> Result<Self, Error> {
        let log: Box<dyn Disk> = Box::new(log);
        Self::initialise(Box::new(tables), || Ok(Some(log)), identity, room)
    }

    fn initialise(
        disk: Box<dyn Disk>,
        log: impl LogFile<Option<Box<dyn Disk>>>,
        identity: &Identity,
        room: u64,
    ) -> Result<Self, Error> {
        if disk.len()? != 0 {
            return Err(Error::NotEmpty);
        }
        let (disk, integrity) = VerifiedDisk::new(disk, Access::Write);
        let database = builder().create_with_backend(disk)?;
        let log = log()?.map(|file| Log::create(file, room, integrity.clone()));
        let log = log.transpose()?;
        if log.is_none() {
            tables::set_aside(&database, room)?;
        }
        let format = log.as_ref().map_or(FORMAT, |_| FORMAT_WITH_LOG);
        let engine = Engine::new(database, log);
        engine.save(|transaction| {
            tables::put_number(transaction, FORMAT_KEY, format)?;
            tables::put(transaction, IDENTITY_KEY, identity)?;
            tables::put(transaction, INCARNATION_KEY, &draw_incarnation())?;
            transaction.open_table(RECORDS)?;
            blobs::create_tables(transaction)
        })?;
        Ok(Self::of(engine, integrity)?.0)
    }

    /// Opens the store of a node that has run before. Does not upgrade the store's format.
    ///
    /// # Errors
    ///
    /// If the store is missing, damaged, in use or [contradicted](Contradiction), or has another
    /// identity.
    pub fn open(directory: &Path, identity: &Identity) -> Result<(Self, Recovery), Error> {
        Self::open_in(directory, Access::Write, Some(identity))
    }

    /// Opens a store without changing its directory, which may be read-only. Any crash recovery
    /// happens in memory. Writes fail with [`Error::ReadOnly`], and no node can open the store
    /// until the returned value is dropped.
    ///
    /// # Errors
    ///
    /// As for [`Store::open`], except that the store may be contradicted.
    pub fn open_read_only(
        directory: &Path,
        identity: &Identity,
    ) -> Result<(Self, Recovery), Error> {
        Self::open_in(directory, Access::Read, Some(identity))
    }

    /// Like [`Store::open_read_only`], but takes no lock. If the store's node starts meanwhile,
    /// reads may fail.
    pub(crate) fn peek(directory: &Path, identity: &Identity) -> Result<(Self, Recovery), Error> {
        Self::check_unused(directory)?;
        let tables = Box::new(Unlocked(directory::open(directory, Access::Read)?));
        let log = || directory::open_log(directory, Access::Read);
        let (store, records) = Self::load(tables, log, Access::Read, Some(identity))?;
        store.begin_in(directory, Access::Read, records)
    }

    /// Fails if a node runs on the store. This never keeps one from starting.
    pub(crate) fn check_unused(directory: &Path) -> Result<(), Error> {
        let tables = directory::open(directory, Access::Read)?;
        let (start, end) = (Bound::Included(0), Bound::Included(0));
        // The holder of a lock may also be a reader, whose lock can be shared.
        let is_used = matches!(tables.query_lock_range(start, end), Ok(true))
            && matches!(tables.try_lock_shared_range(start, end), Ok(false));
        if is_used { Err(Error::InUse) } else { Ok(()) }
    }

    /// Opens a store, and fails if it is behind its high-water mark. If `identity` is `None`, the
    /// store may belong to any node.
    pub(super) fn open_in(
        directory: &Path,
        access: Access,
        identity: Option<&Identity>,
    ) -> Result<(Self, Recovery), Error> {
        if access != Access::Read
            && let Some(contradiction) = Contradiction::recorded_in(directory)
        {
            return Err(Error::Contradicted(contradiction));
        }
        let (store, records) = Self::load_from(directory, access, identity)?;
        store.begin_in(directory, access, records)
    }

    fn begin_in(
        mut self,
        directory: &Path,
        access: Access,
        records: u64,
    ) -> Result<(Self, Recovery), Error> {
        // Check the mark before `begin_run` increments `opened`. With a higher `opened`, a store
        // that has lost a commit could pass this check at the next restart.
        if self.gap_in(directory)?.is_some() {
            return Err(Error::LostCommit);
        }
        let recovery = self.begin_run(records)?;
        match access {
            Access::Read => self.is_read_only = true,
            _ => self.attach(directory)?,
        }
        Ok((self, recovery))
    }

    /// Measures how far a store is behind its high-water mark, without changing the directory.
    /// Returns `None` if the store is not behind. Use this to diagnose [`Error::LostCommit`].
    ///
    /// # Errors
    ///
    /// As for [`Store::open`].
    pub fn gap(directory: &Path) -> Result<Option<Gap>, Error> {
        let (store, _) = Self::load_from(directory, Access::Read, None)?;
        store.gap_in(directory)
    }

    fn gap_in(&self, directory: &Path) -> Result<Option<Gap>, Error> {
        let Some(incarnation) = self.read_identity(INCARNATION_KEY)? else {
            return Ok(None);
        };
        let has_log = shared(&self.engine).log.is_some();
        let mark = mark::read(directory, &incarnation)?;
        Ok(mark.and_then(|mark| Gap::between(self.progress(), mark, has_log)))
    }

    fn load_from(
        directory: &Path,
        access: Access,
        identity: Option<&Identity>,
    ) -> Result<(Self, u64), Error> {
        let log = || directory::open_log(directory, access);
        Self::load(directory::open(directory, access)?, log, access, identity)
    }

    /// Opens an existing store that was created by [`Store::create_on`].
    ///
    /// # Errors
    ///
    /// As for [`Store::open`], or [`Error::NeedsLog`] if the store has format 4.
    pub fn open_on(disk: impl Disk, identity: &Identity) -> Result<(Self, Recovery), Error> {
        let log = || Err(Error::NeedsLog);
        let (mut store, records) = Self::load(Box::new(disk), log, Access::Write, Some(identity))?;
        let recovery = store.begin_run(records)?;
        Ok((store, recovery))
    }

    /// Like [`Store::open`], but uses two disks instead of two files. `log` is ignored unless the
    /// store has format 4.
    ///
    /// # Errors
    ///
    /// If the store is missing, damaged or in use, or has another identity.
    pub fn open_on_disks(
        tables: impl Disk,
        log: impl Disk,
        identity: &Identity,
    ) -> Result<(Self, Recovery), Error> {
        let log: Box<dyn Disk> = Box::new(log);
        let (mut store, records) =
            Self::load(Box::new(tables), || Ok(log), Access::Write, Some(identity))?;
        let recovery = store.begin_run(records)?;
        Ok((store, recovery))
    }

    /// Loads and verifies a store. Returns it with the number of its records.
    fn load(
        disk: Box<dyn Disk>,
        log: impl LogFile<Box<dyn Disk>>,
        access: Access,
        identity: Option<&Identity>,
    ) -> Result<(Self, u64), Error> {
        if disk.len()? == 0 {
            return Err(Error::Empty);
        }
        let mut builder = builder();
        // Always verify the file. By default, redb skips this if the file was closed cleanly.
        builder.set_check_integrity_on_open(true);
        let (disk, integrity) = VerifiedDisk::new(disk, access);
        let database = builder.create_with_backend(disk)?;
        let format = check_format(&database)?;
        identity.map_or(Ok(()), |identity| check_identity(&database, identity))?;
        migration::add_missing_tables(&database)?;
        let log = match format {
            FORMAT_WITH_LOG | FORMAT_WITH_LEASES => {
                Some(Log::open(log()?, &database, integrity.clone())?)
            }
            _ => None,
        };
        Self::of(Engine::new(database, log), integrity)
    }

    /// Builds a store by scanning its records, to find the end of each log and the blobs in use.
    /// Also returns the number of records.
    fn of(engine: Engine, integrity: Integrity) -> Result<(Self, u64), Error> {
        let (mut numbering, mut records, mut referred) = (Numbering::default(), 0, Vec::new());
        let contents = Contents::new(&engine)?;
        contents.visit(0..=u16::MAX, &mut |process, number, bytes| {
            let expected = numbering.next.insert(process, number + 1);
            if expected.is_some_and(|expected| expected != number) {
                let (process, number) = (ProcessId(process), number.saturating_sub(1));
                return Err(Error::Missing { process, number });
            }
            records += u64::from(bytes != record::RESERVED);
            referred.extend(Reference::decode(bytes));
            Ok(())
        })?;
        // A log that was replaced by an empty one has no records, so its numbering continues from
        // its recorded start.
        for (process, begin) in &contents.begins {
            numbering.next.entry(*process).or_insert(begin.first);
        }
        drop(contents);
        let blobs = blobs::all(&engine.database)?;
        let next_blob = blobs.last().map_or(0, BlobId::next);
        let is_obsolete = |blob: &BlobId| referred.iter().all(|other| other.blob() != *blob);
        let obsolete = blobs.into_iter().filter(is_obsolete).collect();
        referred.retain(|reference| matches!(reference, Reference::Checkpoint(_)));
        let store = Self {
            next_blob,
            obsolete,
            checkpoints: referred.into_iter().map(Reference::blob).collect(),
            opened: tables::get_number(&engine.database, OPENED_KEY)?.unwrap_or(0),
            engine: Arc::new(RwLock::new(engine)),
            integrity,
            mark: None,
            numbering,
            has_failed: false,
            is_read_only: false,
        };
        Ok((store, records))
    }

    /// Durably clears the clean-shutdown flag and increments `opened`.
    fn begin_run(&mut self, records: u64) -> Result<Recovery, Error> {
        self.opened += 1;
        let engine = shared(&self.engine);
        let has = |key: &str| Ok::<_, Error>(tables::get_bytes(&engine.database, key)?.is_some());
        let (was_closed, has_incarnation) = (has(CLOSED_KEY)?, has(INCARNATION_KEY)?);
        engine.save(|transaction| {
            // Stores from earlier releases have no incarnation.
            if !has_incarnation {
                tables::put(transaction, INCARNATION_KEY, &draw_incarnation())?;
            }
            transaction.open_table(IDENTITY)?.remove(CLOSED_KEY)?;
            tables::put_number(transaction, OPENED_KEY, self.opened)
        })?;
        Ok(Recovery {
            was_interrupted: !was_closed,
            records,
        })
    }

    /// Binds the store to its directory. From now on, each write checks that the files still exist,
    /// and advances the high-water mark.
    fn attach(&mut self, directory: &Path) -> Result<(), Error> {
        let has_log = shared(&self.engine).log.is_some();
        self.integrity.watch_files(directory, has_log)?;
        let mark = Mark::new(directory, &self.incarnation()?)?;
        mark.write(self.progress())?;
        self.mark = Some(mark);
        // Give both files to the store's owner, because root may have created them. Errors are
        // ignored, because both files are already open.
        for name in [MARK_FILE_NAME, LOG_FILE_NAME] {
            let _ = directory::share(directory, name);
        }
        // Sync the directory every time, because the run that created the store may have crashed
        // after renaming the redb file but before making the rename durable.
        Ok(file_system().sync_directory(directory)?)
    }
}

fn builder() -> Builder {
    let mut builder = Builder::new();
    builder.set_cache_size(cache_bytes().unwrap_or(CACHE_BYTES));
    builder
}

fn draw_incarnation() -> Incarnation {
    Incarnation::new(format!("{:016x}", fastrand::u64(..)))
}

pub(super) fn check_room(directory: &Path, room: u64) -> Result<(), Error> {
    match free_bytes(directory)? {
        free if free < room => Err(Error::NoRoom { room, free }),
        _ => Ok(()),
    }
}

/// Returns the store's format number, or an error if this release does not support it.
pub(super) fn check_format(database: &Database) -> Result<u64, Error> {
    match tables::get_number(database, FORMAT_KEY)?.unwrap_or_default() {
        known @ (FORMAT | FORMAT_WITH_ROSTER | FORMAT_WITH_LOG | FORMAT_WITH_LEASES) => Ok(known),
        found => Err(Error::Format { found }),
    }
}

fn check_identity(database: &Database, expected: &Identity) -> Result<(), Error> {
    match tables::get::<Identity>(database, IDENTITY_KEY)? {
        Some(found) if found == *expected => Ok(()),
        Some(found) => Err(Error::Foreign {
            found,
            expected: expected.clone(),
        }),
        None => Err(tables::unreadable(IDENTITY_KEY)),
    }
}
