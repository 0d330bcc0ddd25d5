//! The revocation list. Each line has at most one hash of a public key, and `#` begins a comment.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::Path;

use super::files::{key_hash, read_certificates};
use super::{Error, certificate};
use crate::environment::secret;
use crate::small_file::{self, PUBLIC};

/// The prefix of the comment line that holds a revocation list's id.
const ID_PREFIX: &str = "# list ";

/// The parsed contents of a revocation list.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct Revoked {
    /// The SHA-256 hashes of the keys, in lower-case hexadecimal.
    pub(super) keys: BTreeSet<String>,
    /// A random id that [`revoke`] writes when it creates the list. A changed id shows that the
    /// list was lost and recreated, rather than edited. The old list's keys then stay revoked.
    pub(super) id: Option<u128>,
}

impl Revoked {
    pub(super) fn to_text(&self) -> String {
        let keys = self.keys.iter().map(|key| format!("{key}\n"));
        self.id.map(id_line).into_iter().chain(keys).collect()
    }
}

fn id_line(id: u128) -> String {
    format!("{ID_PREFIX}{id:032x}\n")
}

fn parse_id(line: &str) -> Option<u128> {
    let digits = line.trim().strip_prefix(ID_PREFIX)?;
    u128::from_str_radix(digits, 16)
        .ok()
        .filter(|_| digits.len() == 32)
}

/// Reads a revocation list. Returns `None` if the file is missing.
pub(super) fn read(list: &Path) -> Result<Option<Revoked>, Error> {
    let bytes = match small_file::read(list) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        bytes => bytes.map_err(|error| Error::new(list, error))?,
    };
    let (text, mut keys) = (String::from_utf8_lossy(&bytes), BTreeSet::new());
    for (number, line) in (1..).zip(text.lines()) {
        let hash = line.split_once('#').map_or(line, |(hash, _)| hash).trim();
        if hash.len() == 64 && hash.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            keys.insert(hash.to_ascii_lowercase());
        } else if !hash.is_empty() {
            let why = format!("line {number} is not the SHA-256 hash of a public key");
            return Err(Error::new(list, why));
        }
    }
    let id = text.lines().find_map(parse_id);
    Ok(Some(Revoked { keys, id }))
}

/// Returns whether the public key in the file `certificate` is on the revocation list.
///
/// # Errors
///
/// If either file is unreadable or malformed.
pub fn is_revoked(certificate: &Path, list: &Path) -> Result<bool, Error> {
    let revoked = read(list)?.unwrap_or_default();
    Ok(revoked.keys.contains(&key_hash(certificate)?))
}

/// Adds the public key in the file `certificate` to a revocation list. After a node
/// [reloads](super::Tls::reload) the list, it refuses every certificate for that key, from any
/// authority.
///
/// Creates the list if it is missing. The new list does not readmit keys that a node remembers from
/// an earlier list.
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
        Err(error) if error.kind() == ErrorKind::NotFound => {
            id_line(u128::from_le_bytes(secret())).into_bytes()
        }
        bytes => bytes?,
    };
    // End the last line first, so that the new hash does not become part of a comment.
    if bytes.last().is_some_and(|last| *last != b'\n') {
        bytes.push(b'\n');
    }
    bytes.extend(line.as_bytes());
    small_file::replace(list, &bytes, PUBLIC)
}
