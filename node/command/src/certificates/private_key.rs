//! Reads a private key in any encoding that a node accepts: PKCS #8, SEC1 or PKCS #1.
//!
//! rcgen reads only PKCS #8, which is one of the other encodings behind the identifier of its
//! algorithm (RFC 5208, section 5).

use std::path::Path;

use anyhow::{Context, Result};
use quorate_node::tls;
use rcgen::KeyPair;
use rustls_pki_types::PrivateKeyDer;
use rustls_pki_types::alg_id::{ECDSA_P256, ECDSA_P384, RSA_ENCRYPTION};

const INTEGER: u8 = 0x02;
const OCTET_STRING: u8 = 0x04;
const SEQUENCE: u8 = 0x30;

pub(super) fn read(file: &Path) -> Result<KeyPair> {
    // The parser's errors may quote the key.
    parse(&tls::read_key(file)?).with_context(|| {
        let file = file.display();
        format!("cannot use {file}: expected a P-256, P-384, Ed25519 or RSA key")
    })
}

fn parse(key: &PrivateKeyDer) -> Option<KeyPair> {
    let algorithms: &[_] = match key {
        PrivateKeyDer::Sec1(_) => &[ECDSA_P256, ECDSA_P384],
        PrivateKeyDer::Pkcs1(_) => &[RSA_ENCRYPTION],
        _ => return KeyPair::try_from(key).ok(),
    };
    algorithms.iter().find_map(|algorithm| {
        let fields = [
            der(INTEGER, &[0]),
            der(SEQUENCE, algorithm),
            der(OCTET_STRING, key.secret_der()),
        ];
        KeyPair::try_from(der(SEQUENCE, &fields.concat())).ok()
    })
}

/// Encodes a value with its tag and its length.
fn der(tag: u8, value: &[u8]) -> Vec<u8> {
    let length = value.len().to_be_bytes();
    let digits = &length[value.len().leading_zeros() as usize / 8..];
    match value.len() {
        short @ ..0x80 => [&[tag, short as u8], value].concat(),
        _ => [&[tag, 0x80 | digits.len() as u8], digits, value].concat(),
    }
}
