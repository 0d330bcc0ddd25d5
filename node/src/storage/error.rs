//! Storage errors.

use std::io;

use super::tables::{FORMAT, FORMAT_WITH_LEASES};
use super::{Contradiction, Identity, VERSION};
use crate::advice::Audience;
use quorate::codec;
use quorate::protocol::ProcessId;
use thiserror::Error;

/// An error in opening, reading or writing a store. The message includes the underlying cause.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The directory or disk for a new store is not empty.
    #[error(
        "the directory is not empty: a new node needs an empty directory, and an existing node \
         starts without --new"
    )]
    NotEmpty,
    /// The directory has no store. The node may be new, or may have lost its data.
    #[error("the directory has no store")]
    Empty,
    /// The directory has only a store whose creation has not finished.
    #[error(
        "the directory has only an unfinished store: if this node has never run, start it as a new \
         node, and otherwise use its original directory"
    )]
    Unfinished,
    /// The store belongs to another node, cluster or protocol.
    #[error("the data belongs to node {} of cluster {:?} ({}), not to node {} of cluster {:?} ({}): \
         use this node's own directory",
                .found.node,
                .found.cluster,
                .found.protocol,
                .expected.node,
                .expected.cluster,
                .expected.protocol)]
    Foreign {
        /// The identity recorded in the store.
        found: Identity,
        /// The identity of the node that tried to open the store.
        expected: Identity,
    },
    /// The cluster file lists a different store for the node.
    #[error("{}", replaced(*node, Audience::Command))]
    Replaced {
        /// The node.
        node: ProcessId,
    },
    /// The cluster file's `disks` list, which identifies each node's store, has changed since this
    /// node first ran.
    #[error("{}", other_disks(Audience::Command))]
    OtherDisks,
    /// A safety-critical setting differs from the value recorded in the store.
    #[error(
        "this data belongs to a cluster with {setting} = {kept}, not {given}: undo the change, because it could lose acknowledged writes or weaken consistency"
    )]
    OtherSetting {
        /// The name of the setting.
        setting: String,
        /// The stored value.
        kept: String,
        /// The configured value.
        given: String,
    },
    /// The store has an unsupported format.
    #[error(
        "the store has format {found}, but this program supports only {FORMAT} to \
         {FORMAT_WITH_LEASES}: run the version that wrote it"
    )]
    Format {
        /// The store's format, or 0 if none is recorded.
        found: u64,
    },
    /// A store of format 4 was opened without its log file.
    #[error(
        "the store has a log file: open it with `Store::open` or `Store::open_on_disks`, or \
         convert it with `Store::remove_log_file`"
    )]
    NeedsLog,
    /// A store of a cluster with leases would have no log file.
    #[error(
        "a node with leases needs a store with a log file, because that keeps out the releases \
         without leases"
    )]
    LeasesNeedLog,
    /// A record has an unsupported version.
    #[error(
        "record {number} of process {process:?} has version {found}, but this program supports \
         only {VERSION}: run the version that wrote it"
    )]
    Version {
        /// The process that wrote the record.
        process: ProcessId,
        /// The record's number in the process's log.
        number: u64,
        /// The version of the record.
        found: u8,
    },
    /// A record cannot be decoded.
    #[error("record {number} of process {process:?} cannot be read")]
    Unreadable {
        /// The process that wrote the record.
        process: ProcessId,
        /// The record's number in the process's log.
        number: u64,
    },
    /// A record is missing or incomplete, although later records exist.
    #[error(
        "record {number} of process {process:?} is missing or incomplete, although later records \
         exist"
    )]
    Missing {
        /// The process that wrote the record.
        process: ProcessId,
        /// The record's number in the process's log.
        number: u64,
    },
    /// Durable data is missing or damaged.
    #[error("the data is damaged ({0})")]
    Damaged(String),
    /// The store has lost synced commits: it is behind its high-water mark, a separate record of
    /// the last synced commit. There are two possible causes:
    ///
    /// * The last commit is damaged.
    /// * A file was replaced by an older copy. Any number of commits may then be missing.
    ///
    /// [`Store::gap`](super::Store::gap) measures the loss. To open the store anyway, delete
    /// [`MARK_FILE_NAME`](super::MARK_FILE_NAME).
    #[error(
        "the data is damaged or an older copy: it lacks writes that were synced and may have been acknowledged"
    )]
    LostCommit,
    /// The cluster has contradicted the store, so no node may run on it. It can still be read.
    #[error(transparent)]
    Contradicted(Contradiction),
    /// One of the store's files was removed, moved or replaced while the store was open.
    #[error("a file of the store was removed, moved or replaced while the node was running")]
    Removed,
    /// The disk has too little free space for the preallocation.
    #[error(
        "cannot preallocate {room} bytes, because the disk has only {free} free: free some space, \
         or preallocate less"
    )]
    NoRoom {
        /// The number of bytes to preallocate.
        room: u64,
        /// The disk's free space, in bytes.
        free: u64,
    },
    /// The store is already open.
    #[error("the store is in use: stop the process that has it open, or use another directory")]
    InUse,
    /// An I/O operation failed.
    #[error("{}", disk_failure(.0))]
    Disk(io::Error),
    /// The store accepts no writes, because an earlier write failed.
    #[error("the store accepts no writes after a failed write: restart the node")]
    Stopped,
    /// The store was [opened read-only](super::Store::open_read_only).
    #[error("the store was opened read-only: open it with `Store::open` to write to it")]
    ReadOnly,
    /// The protocol's code panicked while its records were being replayed or encoded.
    #[error("the thread that writes snapshots and checkpoints has panicked: this is a bug")]
    Panicked,
    /// A record cannot be encoded.
    #[error("a record cannot be encoded: {0}")]
    NotEncoded(&'static str),
    /// The storage engine has failed.
    #[error("the storage engine has failed: {0}")]
    Engine(redb::Error),
    /// An incompatible version of the application has written the store.
    #[error(
        "version {kept} of the application has written this store, but this is version {given}: \
         run that version, or list it as compatible if both encode and apply commands alike"
    )]
    OtherApplication {
        /// The stored version.
        kept: u32,
        /// This program's version.
        given: u32,
    },
    /// The stored values would mean something else to this program, because a type has changed.
    #[error("{0}")]
    OtherLayout(String),
    /// A checkpoint does not rebuild the disk, so it must not replace the log.
    #[error("a checkpoint cannot replace the log: {0}")]
    Checkpoint(codec::Error),
}

impl Error {
    /// The message, with advice that the audience can follow.
    pub(crate) fn text_for(&self, audience: Audience) -> String {
        match self {
            Self::Replaced { node } => replaced(*node, audience),
            Self::OtherDisks => other_disks(audience),
            other => other.to_string(),
        }
    }

    /// Whether the node's data is missing or damaged. Such a node must not rejoin its cluster,
    /// because it may have forgotten votes, promises or acknowledged writes.
    pub fn is_data_loss(&self) -> bool {
        matches!(
            self,
            Self::Empty
                | Self::Unreadable { .. }
                | Self::Missing { .. }
                | Self::Damaged(_)
                | Self::LostCommit
                | Self::Removed
        )
    }
}

fn replaced(node: ProcessId, audience: Audience) -> String {
    format!(
        "this is not the store that {} lists for node {}: use the node's original directory. If \
         that is lost, leave the node out, because it could help elect a leader that lacks \
         acknowledged writes. With Raft, {}",
        audience.description(),
        node.0,
        audience.replace(node)
    )
}

fn other_disks(audience: Audience) -> String {
    format!(
        "{} lists different `disks` than when this node first ran: restore the original file",
        audience.description()
    )
}

fn disk_failure(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::StorageFull => format!(
            "the disk is full ({error}): free some space and restart the node; acknowledged \
             writes are safe"
        ),
        _ => format!(
            "disk error ({error}): the node has stopped writing; fix the disk and restart the node"
        ),
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            // redb reports this for a file that is not a redb database.
            io::ErrorKind::InvalidData => Self::Damaged(error.to_string()),
            io::ErrorKind::UnexpectedEof => Self::Damaged("the file is truncated".to_owned()),
            _ => Self::Disk(error),
        }
    }
}

impl From<redb::Error> for Error {
    fn from(error: redb::Error) -> Self {
        match error {
            redb::Error::Io(error) => error.into(),
            redb::Error::Corrupted(what) => Self::Damaged(what),
            redb::Error::RepairAborted | redb::Error::UpgradeRequired(_) => {
                Self::Damaged(error.to_string())
            }
            redb::Error::DatabaseAlreadyOpen => Self::InUse,
            redb::Error::PreviousIo => Self::Stopped,
            error => Self::Engine(error),
        }
    }
}

macro_rules! from_redb {
    ($($error:ident)*) => {$(
        impl From<redb::$error> for Error {
            fn from(error: redb::$error) -> Self {
                redb::Error::from(error).into()
            }
        }
    )*};
}

from_redb! {
    BackendError CommitError CompactionError DatabaseError StorageError TableError TransactionError
}
