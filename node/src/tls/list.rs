//! The revocation list. Each line has at most one hash of a public key, and `#` begins a comment.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::Path;

use super::files::key_hash;
use super::pem::read_certificates;
use super::{Error, certificate};
use crate::small_file::{self, PRIVATE, PUBLIC};

/// The SHA-256 hashes of public keys, in lower-case hexadecimal.
pub(super) type Keys = BTreeSet<String>;

/// Adds the keys of a revocation list to `keys`. A missing file has none.
///
/// A malformed line is an error, but the keys of all other lines are still added.
pub(super) fn read_into(list: &Path, keys: &mut Keys) -> Result<(), Error> {
    let bytes = match small_file::read(list) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        bytes => bytes.map_err(|error| Error::new(list, error))?,
    };
    let mut result = Ok(());
    for (number, line) in (1..).zip(String::from_utf8_lossy(&bytes).lines()) {
        let hash = line.split_once('#').map_or(line, |(hash, _)| hash).trim();
        if hash.len() == 64 && hash.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            keys.insert(hash.to_ascii_lowercase());
        } else if !hash.is_empty() && result.is_ok() {
            let why = format!("line {number} is not the SHA-256 hash of a public key");
            result = Err(Error::new(list, why));
        }
    }
    result
}

/// Atomically and durably adds keys to a node's copy of the revocation list.
pub(super) fn add_to_copy(copy: &Path, keys: &Keys) -> io::Result<()> {
    if keys.is_empty() {
        return Ok(());
    }
    // A program that restarts a node may still hold the earlier node's `Tls`, which writes too.
    let _lock = small_file::lock_directory_of(copy)?;
    let mut kept = Keys::new();
    // The node read the copy when it started, so `keys` can repair any later damage.
    let is_intact = read_into(copy, &mut kept).is_ok();
    if is_intact && kept.is_superset(keys) {
        return small_file::sync_name(copy);
    }
    let text = String::from_iter(kept.union(keys).map(|key| format!("{key}\n")));
    small_file::replace(copy, text.as_bytes(), PRIVATE)
}

/// Returns whether the public key in the file `certificate` is on the revocation list.
///
/// # Errors
///
/// If either file is unreadable or malformed.
pub fn is_revoked(certificate: &Path, list: &Path) -> Result<bool, Error> {
    let mut revoked = Keys::new();
    read_into(list, &mut revoked)?;
    Ok(revoked.contains(&key_hash(certificate)?))
}

/// Adds the public key in the file `certificate` to a revocation list, which is created if it is
/// missing. Within seconds, each node and client that reads this list refuses every certificate for that key,
/// from any authority. Nodes and clients on other machines need a copy of the list.
///
/// # Errors
///
/// If either file is unreadable or malformed, the certificate names no node or client, or the list
/// cannot be written.
pub fn revoke(certificate: &Path, list: &Path) -> Result<(), Error> {
    let mut line = String::new();
    if !is_revoked(certificate, list)? {
        // Nodes check only the keys of leaf certificates, so listing an authority's key would
        // revoke nothing.
        if !certificate::has_principal(&read_certificates(certificate)?[0]) {
            let why = "the certificate names no node or client, and an authority cannot be \
                       revoked: revoke the certificates that it has issued, or replace the root in \
                       ca.pem";
            return Err(Error::new(certificate, why));
        }
        let name = certificate.file_name().unwrap_or_default();
        line = format!("{} # {name:?}\n", key_hash(certificate)?);
    }
    // Rewrite the list even if it already has the key, because the earlier write may not be
    // durable.
    append(list, &line).map_err(|error| Error::new(list, error))
}

fn append(list: &Path, line: &str) -> io::Result<()> {
    let list = match list.is_symlink() {
        true => &list.canonicalize()?,
        false => list,
    };
    let _lock = small_file::lock_directory_of(list)?;
    let mut bytes = match small_file::read(list) {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        bytes => bytes?,
    };
    // End the last line first, so that the new hash does not become part of a comment.
    if bytes.last().is_some_and(|last| *last != b'\n') {
        bytes.push(b'\n');
    }
    bytes.extend(line.as_bytes());
    small_file::replace(list, &bytes, PUBLIC)
}
