//! The only reader of PEM files.
//!
//! The parser of rustls skips a block whose label it does not know, or whose first line it does not
//! recognise. This module therefore finds the blocks itself, and passes each one to that parser.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustls::pki_types::pem::{PemObject, SectionKind};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::Error;
use crate::small_file;

const BEGIN: &str = "-----BEGIN";
const END: &str = "-----END";
/// `openssl ecparam -genkey` writes this block before a key, which names its curve again.
const CURVE: &str = "-----BEGIN EC PARAMETERS-----";

/// The blocks of a PEM file. A certificate and its key may share a file.
#[derive(Debug, Default)]
pub struct Pem {
    /// The certificates, in the order of the file.
    pub certificates: Vec<CertificateDer<'static>>,
    pub(super) keys: Vec<PrivateKeyDer<'static>>,
}

impl Pem {
    /// Reads all blocks, and ignores the text between them.
    ///
    /// # Errors
    ///
    /// If the file is unreadable, or a block is neither a certificate nor a private key.
    pub fn read(file: &Path) -> Result<Self, Error> {
        let bytes = small_file::read_undecoded(file).map_err(|error| Error::new(file, error))?;
        let mut pem = Self::default();
        for (number, block) in (1..).zip(blocks(&Self::ascii(&bytes))) {
            // The error must not quote the block, which may be a key.
            pem.add(&block).ok_or_else(|| {
                let why = format_args!(
                    "PEM block {number} is damaged, or is neither a CERTIFICATE nor an unencrypted \
                     PRIVATE KEY: repair or delete it"
                );
                Error::new(file, why)
            })?;
        }
        Ok(pem)
    }

    /// The ASCII text of a file. PEM has no other characters, so this decodes UTF-8, UTF-16 and
    /// Latin-1 alike, even if files with different encodings and byte order marks were joined.
    pub fn ascii(bytes: &[u8]) -> String {
        let kept = bytes.iter().filter(|byte| (1..0x80).contains(*byte));
        kept.copied().map(char::from).collect()
    }

    /// Returns `None` if the block is unusable.
    fn add(&mut self, block: &str) -> Option<()> {
        if block.starts_with(CURVE) && block.contains("-----END EC PARAMETERS-----") {
            return Some(());
        }
        let (kind, der) = <(SectionKind, Vec<u8>)>::from_pem_slice(block.as_bytes()).ok()?;
        match kind {
            SectionKind::Certificate => self.certificates.push(der.into()),
            _ => self.keys.push(PrivateKeyDer::from_pem(kind, der)?),
        }
        Some(())
    }
}

/// Splits a text into its blocks. A block that lacks its first or its last line is one of them.
fn blocks(text: &str) -> Vec<String> {
    // `cat` joins two lines if the first file does not end with a line break.
    let text = text.replace("----------BEGIN", "-----\n-----BEGIN");
    let mut blocks: Vec<String> = Vec::new();
    let mut is_inside = false;
    for line in text.split(['\r', '\n']).map(str::trim) {
        let begins = line.contains(BEGIN) || is_mistyped_begin(line);
        let ends = line.contains(END);
        if begins || (ends && !is_inside) {
            blocks.push(String::new());
            is_inside = true;
        }
        if is_inside && let Some(block) = blocks.last_mut() {
            block.push_str(line);
            block.push('\n');
        }
        if ends {
            is_inside = false;
        }
    }
    blocks
}

/// Whether a line was meant to begin a certificate, but has the wrong case or too few dashes.
fn is_mistyped_begin(line: &str) -> bool {
    let words = line.trim_matches(['-', ' ']);
    line.starts_with('-') && words.eq_ignore_ascii_case("BEGIN CERTIFICATE")
}

/// Reads the certificates in a file. Fails if there are none.
pub(super) fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let certificates = Pem::read(file)?.certificates;
    if certificates.is_empty() {
        return Err(Error::new(file, "expected certificates in PEM"));
    }
    Ok(certificates)
}

/// Reads the private key in a file.
///
/// # Errors
///
/// If other users have access to the file, or it does not have exactly one key.
pub fn read_key(file: &Path) -> Result<PrivateKeyDer<'static>, Error> {
    let metadata = fs::metadata(file).map_err(|error| Error::new(file, error))?;
    // Allow group read access if root owns the key, because service managers pass secrets that way.
    let forbidden = if metadata.uid() == 0 { 0o037 } else { 0o077 };
    if metadata.mode() & forbidden != 0 {
        let why = "other users have access to this private key: run `chmod 600` on it";
        return Err(Error::new(file, why));
    }
    let mut keys = Pem::read(file)?.keys;
    if keys.len() > 1 {
        let why = format_args!("expected one private key, but found {}", keys.len());
        return Err(Error::new(file, why));
    }
    keys.pop()
        .ok_or_else(|| Error::new(file, "expected an unencrypted private key in PEM"))
}
