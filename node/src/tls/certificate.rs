//! Reads the certificate fields that Quorate needs. Error strings complete the sentence "The
//! certificate …".

use std::net::IpAddr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use ring::digest::{SHA256, digest};
use rustls::pki_types::CertificateDer;
use rustls::{CertificateError, Error};
use time::OffsetDateTime;
use webpki::EndEntityCert;
use yasna::tags::TAG_UTCTIME;
use yasna::{ASN1Result, BERReader, Tag, TagClass};

use super::Principal;
use super::principal::SCHEME;

/// The encoded object identifier 2.5.29.17.
const SUBJECT_ALT_NAME: &[u8] = &[0x06, 0x03, 0x55, 0x1d, 0x11];
/// The encoded object identifier 2.5.29.19.
const BASIC_CONSTRAINTS: &[u8] = &[0x06, 0x03, 0x55, 0x1d, 0x13];
/// The encoded object identifier 2.5.29.15.
const KEY_USAGE: &[u8] = &[0x06, 0x03, 0x55, 0x1d, 0x0f];
/// The bit `keyCertSign` in the first byte of a key usage.
const SIGNS_CERTIFICATES: u8 = 0x04;
const VERSION: Tag = context(0);
const EXTENSIONS: Tag = context(3);
const DNS_NAME: Tag = context(2);
const IP_ADDRESS: Tag = context(7);

const fn context(tag_number: u64) -> Tag {
    Tag {
        tag_class: TagClass::ContextSpecific,
        tag_number,
    }
}

fn parse<'a>(certificate: &'a CertificateDer<'a>) -> Result<EndEntityCert<'a>, String> {
    EndEntityCert::try_from(certificate)
        .map_err(|error| format!("is not a valid X.509 v3 certificate ({error})"))
}

pub(super) fn principal(certificate: &CertificateDer, cluster: &str) -> Result<Principal, String> {
    let uris = Vec::from_iter(parse(certificate)?.valid_uri_names());
    Principal::among(&uris, cluster)
}

/// Whether a certificate names a node or a client of any cluster.
pub(super) fn has_principal(certificate: &CertificateDer) -> bool {
    parse(certificate).is_ok_and(|it| it.valid_uri_names().any(|uri| uri.starts_with(SCHEME)))
}

/// The SHA-256 hash of the public key, in hexadecimal.
///
/// Revocation lists name keys, because a holder could evade a list of certificate hashes. Anyone
/// can turn an ECDSA signature into another valid one, and so change the certificate's hash.
pub(super) fn key_hash(certificate: &CertificateDer) -> Result<String, String> {
    let hash = digest(&SHA256, &parse(certificate)?.subject_public_key_info());
    let bytes = hash.as_ref().iter();
    Ok(bytes.map(|byte| format!("{byte:02x}")).collect())
}

/// The expiry of a chain: the earliest `notAfter` of the leaf and the intermediates. Intermediates
/// that had already expired at `verified_at` are ignored, because the verification cannot have used
/// them.
pub(super) fn expiry(chain: &[CertificateDer], verified_at: SystemTime) -> Option<SystemTime> {
    let mut times = chain.iter().map(|it| Some(validity(it).ok()?.not_after));
    let leaf = times.next()?;
    let intermediates = times.flatten().filter(|at| invalid_from(*at) > verified_at);
    intermediates.chain(leaf).min()
}

/// The first instant at which a certificate has expired. `notAfter` is inclusive, so this is one
/// second later.
pub(super) fn invalid_from(not_after: SystemTime) -> SystemTime {
    not_after + Duration::from_secs(1)
}

/// Splits a DER sequence into its elements, without decoding them.
fn fields(sequence: &[u8]) -> ASN1Result<Vec<Vec<u8>>> {
    yasna::parse_der(sequence, |it| it.collect_sequence_of(|it| it.read_der()))
}

/// Returns element `index` of a DER sequence, or an empty vector if there is no such element.
fn field(sequence: &[u8], index: usize) -> ASN1Result<Vec<u8>> {
    Ok(fields(sequence)?.into_iter().nth(index).unwrap_or_default())
}

/// The DNS names and IP addresses among the subject alternative names (RFC 5280, section 4.2.1.6).
/// They are parsed here, because webpki does not expose IP addresses.
pub(super) fn hosts(certificate: &[u8]) -> ASN1Result<Vec<String>> {
    let mut hosts = Vec::new();
    let Some(names) = extension(certificate, SUBJECT_ALT_NAME)? else {
        return Ok(hosts);
    };
    for name in fields(&names)? {
        let name = yasna::parse_der(&name, |it| it.read_tagged_der())?;
        let bytes = name.value();
        if name.tag() == DNS_NAME {
            hosts.push(String::from_utf8_lossy(bytes).into_owned());
        } else if name.tag() == IP_ADDRESS {
            let address = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
            let address = address.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from));
            hosts.extend(address.map(|it| it.to_string()));
        }
    }
    Ok(hosts)
}

/// The encoded value of the extension with this object identifier.
fn extension(certificate: &[u8], wanted: &[u8]) -> ASN1Result<Option<Vec<u8>>> {
    let last = fields(&field(certificate, 0)?)?.pop().unwrap_or_default();
    let last = yasna::parse_der(&last, |it| it.read_tagged_der())?;
    if last.tag() != EXTENSIONS {
        return Ok(None);
    }
    for extension in fields(last.value())? {
        if let [id, .., value] = &fields(&extension)?[..]
            && id == wanted
        {
            return yasna::parse_der(value, |it| it.read_bytes()).map(Some);
        }
    }
    Ok(None)
}

/// A root may have version 1, which omits the first field and has no extensions.
fn has_version_1(certificate: &[u8]) -> ASN1Result<bool> {
    let first = field(&field(certificate, 0)?, 0)?;
    Ok(yasna::parse_der(&first, |it| it.read_tagged_der())?.tag() != VERSION)
}

/// Whether a certificate's key may sign certificates (RFC 5280, sections 4.2.1.3 and 4.2.1.9).
pub(super) fn is_authority(certificate: &[u8]) -> ASN1Result<bool> {
    if let Some(usage) = extension(certificate, KEY_USAGE)? {
        let (bits, _) = yasna::parse_ber(&usage, |it| it.read_bitvec_bytes())?;
        if bits.first().is_none_or(|it| it & SIGNS_CERTIFICATES == 0) {
            return Ok(false);
        }
    }
    let Some(constraints) = extension(certificate, BASIC_CONSTRAINTS)? else {
        return has_version_1(certificate);
    };
    // The first field, `cA`, is omitted if it is false.
    Ok(yasna::parse_der(&field(&constraints, 0)?, |it| it.read_bool()) == Ok(true))
}

/// The period in which a certificate is valid, including both ends.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Validity {
    pub(super) not_before: SystemTime,
    pub(super) not_after: SystemTime,
}

/// Finds the validity period (RFC 5280, section 4.1), which webpki does not expose.
pub(super) fn validity(certificate: &[u8]) -> ASN1Result<Validity> {
    let index = if has_version_1(certificate)? { 3 } else { 4 };
    let period = field(&field(certificate, 0)?, index)?;
    let time = |index| {
        yasna::parse_der(&field(&period, index)?, |time: BERReader| {
            Ok(SystemTime::from(match time.lookahead_tag()? {
                TAG_UTCTIME => *time.read_utctime()?.datetime(),
                _ => *time.read_generalized_time()?.datetime(),
            }))
        })
    };
    Ok(Validity {
        not_before: time(0)?,
        not_after: time(1)?,
    })
}

/// Formats a certificate's time for messages, such as `2031-05-04 13:07 UTC`.
///
/// # Panics
///
/// If the year has more than four digits, which no certificate can express.
pub fn format_time(time: SystemTime) -> String {
    let time = OffsetDateTime::from(time);
    format!(
        "{} {:02}:{:02} UTC",
        time.date(),
        time.hour(),
        time.minute()
    )
}

/// The reason why a certificate has failed verification.
pub(super) fn defect(error: &Error) -> String {
    let at = |seconds| format_time(UNIX_EPOCH + Duration::from_secs(seconds));
    let Error::InvalidCertificate(error) = error else {
        return format!("is invalid: {error}");
    };
    match error {
        CertificateError::ExpiredContext { not_after, .. } => {
            format!("expired on {}: renew it", at(not_after.as_secs()))
        }
        CertificateError::NotValidYetContext { not_before, .. } => {
            let start = at(not_before.as_secs());
            format!("is not valid before {start}: check the clocks")
        }
        CertificateError::UnknownIssuer | CertificateError::BadSignature => {
            "is from an unknown authority: check ca.pem, and append intermediate authorities to \
             the certificate"
                .to_owned()
        }
        CertificateError::InvalidPurpose | CertificateError::InvalidPurposeContext { .. } => {
            "has the wrong extended key usage: a client needs clientAuth, and a node also \
             serverAuth"
                .to_owned()
        }
        CertificateError::Other(other)
            if matches!(
                other.0.downcast_ref(),
                Some(webpki::Error::CaUsedAsEndEntity)
            ) =>
        {
            "is that of an authority: issue it with basicConstraints=CA:FALSE".to_owned()
        }
        other => format!("is invalid: {other}"),
    }
}
