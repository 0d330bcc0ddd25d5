//! The copy of the revocation list in a node's data directory. It keeps keys revoked if the list
//! disappears, for example when a volume is not mounted.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use super::files::read_list;
use super::{Error, Files};

/// The hashes of revoked keys.
pub(super) type Revoked = BTreeSet<String>;

const WAYS_OUT: &str = "restore it, or create an empty one to readmit all keys";

/// The revoked keys at start: those in the list, or those in the copy if the list is missing.
pub(super) fn load(files: &Files) -> Result<Revoked, Error> {
    let listed = read_list(&files.revoked)?;
    let Some(copy) = &files.last_revoked else {
        return Ok(listed.unwrap_or_default());
    };
    let kept = read_list(copy).map(Option::unwrap_or_default);
    if let Some(listed) = listed {
        // The list replaces a damaged copy.
        warn_of_readmitted(files, &kept.unwrap_or_default(), &listed);
        return Ok(listed);
    }
    let list = files.revoked.display();
    let kept = kept.map_err(|error| error.and(format_args!("{list} is missing: {WAYS_OUT}")))?;
    without_list(files, kept)
}

/// The revoked keys after a reload.
pub(super) fn reload(files: &Files, previous: &Revoked) -> Result<Revoked, Error> {
    read_list(&files.revoked)?.map_or_else(|| without_list(files, previous.clone()), Ok)
}

/// Reports a missing list that had these keys. Only a holder that keeps a copy can continue.
fn without_list(files: &Files, previous: Revoked) -> Result<Revoked, Error> {
    if !previous.is_empty() {
        let error = Error::new(
            &files.revoked,
            format_args!("the file has disappeared: {WAYS_OUT}"),
        );
        if files.last_revoked.is_none() {
            return Err(error);
        }
        tracing::error!(%error, keys = previous.len(), "the keys of the last list stay revoked");
    }
    Ok(previous)
}

pub(super) fn warn_of_readmitted(files: &Files, previous: &Revoked, current: &Revoked) {
    let keys = previous.difference(current).count();
    if keys > 0 {
        tracing::warn!(
            keys,
            list = %files.revoked.display(),
            "readmitted keys that the list no longer has: restore it if they should stay revoked"
        );
    }
}

/// Replaces the copy atomically and durably, unless it is up to date.
pub(super) fn keep(files: &Files, revoked: &Revoked) -> Result<(), Error> {
    let Some(copy) = &files.last_revoked else {
        return Ok(());
    };
    if read_list(copy).is_ok_and(|kept| kept.unwrap_or_default() == *revoked) {
        return Ok(());
    }
    let text = String::from_iter(revoked.iter().flat_map(|hash| [hash, "\n"]));
    replace(copy, &text).map_err(|error| Error::new(copy, error))
}

fn replace(file: &Path, text: &str) -> std::io::Result<()> {
    let unfinished = file.with_added_extension("unfinished");
    let mut options = File::options();
    options.write(true).create(true).truncate(true).mode(0o600);
    let mut opened = options.open(&unfinished)?;
    opened.write_all(text.as_bytes())?;
    opened.sync_all()?;
    fs::rename(unfinished, file)?;
    File::open(std::path::absolute(file)?.with_file_name(""))?.sync_all()
}
