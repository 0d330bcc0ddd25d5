//! The copy of the revocation list in a node's data directory. The copy keeps keys revoked if the
//! list disappears, for example because a volume is not mounted. They stay revoked even if a new
//! list is then created in its place.

use super::list::{self, Revoked};
use super::{Error, Files};
use crate::small_file::{self, PRIVATE};

const WAYS_OUT: &str = "restore it, or create an empty one to readmit all keys";

/// Loads the revoked keys at startup, falling back on the node's copy if the list is missing.
pub(super) fn load(files: &Files) -> Result<Revoked, Error> {
    let listed = list::read(&files.revoked)?;
    let Some(copy) = &files.last_revoked else {
        return Ok(listed.unwrap_or_default());
    };
    let kept = list::read(copy).map(Option::unwrap_or_default);
    if let Some(listed) = listed {
        // Ignore a damaged copy, because the list itself is available.
        let kept = kept.unwrap_or_default();
        let current = with_list(files, &kept, listed);
        warn_of_readmitted(files, &kept, &current);
        return Ok(current);
    }
    let list = files.revoked.display();
    let kept = kept.map_err(|error| error.and(format_args!("{list} is missing: {WAYS_OUT}")))?;
    without_list(files, kept)
}

/// The revoked keys after a reload.
pub(super) fn reload(files: &Files, previous: &Revoked) -> Result<Revoked, Error> {
    match list::read(&files.revoked)? {
        Some(listed) => Ok(with_list(files, previous, listed)),
        None => without_list(files, previous.clone()),
    }
}

/// Returns the keys to treat as revoked, now that `listed` has been read from the file.
///
/// - If `listed` has the id of `previous`, or no id, it counts as an operator's edit. Only the
///   listed keys are revoked.
/// - If `listed` has another id, the file was recreated. The previous keys stay revoked too.
fn with_list(files: &Files, previous: &Revoked, listed: Revoked) -> Revoked {
    let keys = previous.keys.difference(&listed.keys).count();
    if keys == 0 || listed.id.is_none() || listed.id == previous.id {
        return listed;
    }
    tracing::error!(
        keys,
        list = %files.revoked.display(),
        "the list was started again, and lacks keys that stay revoked: append a node's \
         last-revoked.txt to it, or delete its line \"# list\" to readmit them"
    );
    // Give the union no id. Suppose that it had the id of either list. Reloading that list would
    // then look like an operator's edit that removes the other list's keys.
    let keys = &previous.keys | &listed.keys;
    Revoked { keys, id: None }
}

/// Keeps the `previous` keys revoked when the list is missing. Fails if there are such keys and
/// `files.last_revoked` is `None`.
fn without_list(files: &Files, previous: Revoked) -> Result<Revoked, Error> {
    let keys = previous.keys.len();
    if keys > 0 {
        let error = Error::new(
            &files.revoked,
            format_args!("the file has disappeared: {WAYS_OUT}"),
        );
        if files.last_revoked.is_none() {
            return Err(error);
        }
        tracing::error!(%error, keys, "the keys of the last list stay revoked");
    }
    Ok(previous)
}

pub(super) fn warn_of_readmitted(files: &Files, previous: &Revoked, current: &Revoked) {
    let keys = previous.keys.difference(&current.keys).count();
    if keys > 0 {
        tracing::warn!(
            keys,
            list = %files.revoked.display(),
            "readmitted keys that the list no longer has: restore it if they should stay revoked"
        );
    }
}

/// Atomically and durably writes the node's copy of the revocation list, unless it is up to date.
pub(super) fn keep(files: &Files, revoked: &Revoked) -> Result<(), Error> {
    let Some(copy) = &files.last_revoked else {
        return Ok(());
    };
    let written = match list::read(copy) {
        Ok(None) if revoked.keys.is_empty() => Ok(()),
        Ok(Some(kept)) if kept == *revoked => small_file::sync_name(copy),
        _ => small_file::replace(copy, revoked.to_text().as_bytes(), PRIVATE),
    };
    written.map_err(|error| Error::new(copy, error))
}
