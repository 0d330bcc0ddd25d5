//! The certificate authority that `quorate` creates for a cluster.

use std::collections::BTreeSet;
use std::fs;
use std::net::IpAddr;
use std::path::Path;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, bail};
use quorate::protocol::ProcessId;
use quorate_node::small_file::{self, PRIVATE, PUBLIC};
use quorate_node::tls::{self, ClientRole, Files, Pem, Principal};
use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose, SanType,
};

use super::private_key;
use crate::config::Cluster;
use crate::output::quoted;

/// The file with the authority's private key.
pub(crate) const KEY: &str = "ca.key";
/// The default lifetime of a node's or a client's certificate.
pub(crate) const DAYS: u32 = 365;
const AUTHORITY_DAYS: u32 = 20 * 365;
/// Certificates are backdated, because the clocks of other machines may be behind.
const SKEW: Duration = Duration::from_secs(3600);

/// An authority whose key is on this machine.
pub(crate) struct Authority<'a> {
    directory: &'a Path,
    cluster: &'a Cluster,
    issuer: Issuer<'static, KeyPair>,
}

impl<'a> Authority<'a> {
    /// Creates an authority, and adds it to those that the directory already trusts.
    pub(crate) fn create(directory: &'a Path, cluster: &'a Cluster) -> Result<Self> {
        let (key_file, trusted) = (directory.join(KEY), directory.join(Files::AUTHORITIES));
        if key_file.exists() {
            bail!(
                "{} already exists: to replace the authority, move that file away first",
                key_file.display()
            );
        }
        let created = small_file::create_directory(directory);
        created.with_context(|| format!("cannot create {}", directory.display()))?;
        let key = new_key()?;
        let certificate = authority_parameters(&key).self_signed(&key)?.pem();
        let mut roots = earlier_roots(&trusted)?;
        roots.extend(certificate.bytes());
        write(&trusted, roots, PUBLIC)?;
        write(&key_file, key.serialize_pem(), PRIVATE)?;
        Self::open(directory, cluster)
    }

    pub(crate) fn open(directory: &'a Path, cluster: &'a Cluster) -> Result<Self> {
        let (key_file, trusted) = (directory.join(KEY), directory.join(Files::AUTHORITIES));
        if !key_file.exists() {
            bail!(
                "{} does not exist: issue certificates on the machine that has it, or create an \
                 authority with `quorate certificate authority`",
                key_file.display()
            );
        }
        let key = private_key::read(&key_file)?;
        check_own_root(&trusted, &key)?;
        Ok(Self {
            directory,
            cluster,
            issuer: Issuer::new(authority_parameters(&key), key),
        })
    }

    /// The certificate also names the node's hosts, which HTTPS clients of the metrics port check.
    pub(crate) fn issue_node(&self, node: u16, more_hosts: &[String], days: u32) -> Result<Files> {
        let mut members = self.cluster.members().into_iter();
        let address = members.find(|(id, _)| *id == node).map(|(_, it)| it);
        let addresses = address
            .into_iter()
            .chain(self.cluster.metrics.get(usize::from(node)));
        let hosts = addresses.map(|address| address.host());
        let hosts = hosts.chain(more_hosts.iter().map(String::as_str));
        let hosts = Vec::from_iter(BTreeSet::from_iter(hosts.map(canonical_host)));
        let mut parameters = CertificateParams::new(hosts).context("a host name is invalid")?;
        parameters.extended_key_usages = vec![ServerAuth, ClientAuth];
        let files = Files::of_node(self.directory, ProcessId(node));
        self.issue(parameters, &Principal::Node(ProcessId(node)), days, files)
    }

    /// The hosts that a node's current certificate names, even if it is revoked or has expired.
    pub(crate) fn hosts_of(&self, node: u16) -> Result<Vec<String>> {
        let file = Files::of_node(self.directory, ProcessId(node)).certificate;
        match file.exists() {
            true => Ok(tls::host_names(&file)?),
            false => Ok(Vec::new()),
        }
    }

    pub(crate) fn issue_client(&self, name: &str, role: ClientRole, days: u32) -> Result<Files> {
        let mut parameters = CertificateParams::default();
        parameters.extended_key_usages = vec![ClientAuth];
        let files = Files::of_client(self.directory, name);
        self.check_role(name, role, &files)?;
        let name = name.to_owned();
        self.issue(parameters, &Principal::Client { name, role }, days, files)
    }

    /// Refuses a lower role while a copy of the earlier certificate would still grant the higher one.
    fn check_role(&self, name: &str, role: ClientRole, files: &Files) -> Result<()> {
        if !is_in_force(files)? {
            return Ok(());
        }
        for earlier in [ClientRole::Write, ClientRole::Admin] {
            let principal = Principal::Client {
                name: name.to_owned(),
                role: earlier,
            };
            let uri = principal.uri(&self.cluster.name);
            if earlier > role && any_certificate_contains(&files.certificate, uri.as_bytes())? {
                bail!(
                    "the earlier certificate of {name} would keep the role {earlier}: first run \
                     `quorate certificate revoke {}`",
                    quoted(&files.certificate)
                );
            }
        }
        Ok(())
    }

    /// A renewal keeps a key that is not revoked. It therefore replaces one file atomically, and
    /// revoking the latest certificate also revokes the earlier ones.
    fn issue(
        &self,
        mut parameters: CertificateParams,
        principal: &Principal,
        days: u32,
        files: Files,
    ) -> Result<Files> {
        if is_in_force(&files)? {
            check_renewable(&files)?;
        } else {
            write(&files.key, new_key()?.serialize_pem(), PRIVATE)?;
        }
        describe(&mut parameters, principal.to_string(), days);
        let uri = principal.uri(&self.cluster.name).try_into()?;
        parameters.subject_alt_names.push(SanType::URI(uri));
        parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        parameters.is_ca = IsCa::ExplicitNoCa;
        parameters.use_authority_key_identifier_extension = true;
        // By default the serial number derives from the key, and a renewal would repeat it.
        parameters.serial_number = Some(fastrand::u64(1..).into());
        let certificate = parameters.signed_by(&private_key::read(&files.key)?, &self.issuer)?;
        write(&files.certificate, certificate.pem(), PUBLIC)?;
        Ok(files)
    }
}

/// Fails unless `trusted` has a root for this key that nodes accept now. It has several if the root
/// was renewed.
fn check_own_root(trusted: &Path, key: &KeyPair) -> Result<()> {
    let name = authority_name(key);
    let mut defect = None;
    for root in Pem::read(trusted)?.certificates {
        if contains(&root, name.as_bytes()) {
            match tls::check_root(&root) {
                Ok(()) => return Ok(()),
                Err(why) => defect = Some(why),
            }
        }
    }
    match defect {
        Some(why) => bail!("no node would accept a new certificate, because it {why}"),
        None => bail!(
            "{} has no authority that `quorate` created with {KEY}: use your own authority's tools \
             to issue its certificates",
            trusted.display()
        ),
    }
}

/// The contents of `ca.pem`, with its comments, in a form to which a root can be appended.
fn earlier_roots(file: &Path) -> Result<Vec<u8>> {
    if !file.exists() {
        return Ok(Vec::new());
    }
    Pem::read(file)?;
    let mut bytes = fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;
    // Other programs could not read a file that is partly in UTF-16.
    if bytes.contains(&0) {
        bytes = Pem::ascii(&bytes).into_bytes();
    }
    bytes.push(b'\n');
    Ok(bytes)
}

/// Whether a client has a certificate in `directory` that is not known to have the role `admin`.
pub(crate) fn is_restricted(directory: &Path, cluster: &Cluster, name: &str) -> bool {
    let file = Files::of_client(directory, name).certificate;
    let admin = Principal::Client {
        name: name.to_owned(),
        role: ClientRole::Admin,
    };
    let uri = admin.uri(&cluster.name);
    file.exists() && !any_certificate_contains(&file, uri.as_bytes()).unwrap_or(false)
}

/// Whether the certificate exists, and is not revoked.
fn is_in_force(files: &Files) -> Result<bool> {
    Ok(files.certificate.exists() && !tls::is_revoked(&files.certificate, &files.revoked)?)
}

/// One spelling for each IP address and each DNS name.
fn canonical_host(host: &str) -> String {
    let address = host.parse::<IpAddr>();
    address.map_or_else(|_| host.to_ascii_lowercase(), |it| it.to_string())
}

/// A renewal with another key would overwrite a certificate that stays valid, and that the operator
/// could then not revoke.
fn check_renewable(files: &Files) -> Result<()> {
    let Files {
        certificate, key, ..
    } = files;
    let defect = if !key.exists() {
        "does not exist"
    } else if !any_certificate_contains(certificate, private_key::read(key)?.public_key_raw())? {
        "does not match it"
    } else {
        return Ok(());
    };
    bail!(
        "cannot renew {}, because {} {defect}: restore the key. For a new key, move the \
         certificate away, and revoke it once the new one is in use",
        certificate.display(),
        key.display()
    )
}

/// The name derives from the key, so issuing needs no parser for the authority's certificate.
fn authority_name(key: &KeyPair) -> String {
    let bytes = key.public_key_raw().iter().rev().take(8);
    let id = String::from_iter(bytes.map(|byte| format!("{byte:02x}")));
    format!("Quorate authority {id}")
}

fn authority_parameters(key: &KeyPair) -> CertificateParams {
    let mut parameters = CertificateParams::default();
    describe(&mut parameters, authority_name(key), AUTHORITY_DAYS);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    parameters
}

/// Sets the common name and the validity period.
fn describe(parameters: &mut CertificateParams, name: String, days: u32) {
    parameters.distinguished_name.push(DnType::CommonName, name);
    let now = SystemTime::now();
    parameters.not_before = (now - SKEW).into();
    parameters.not_after = (now + Duration::from_hours(24) * days).into();
}

/// Handshakes run on a node's thread, and ring is fastest with P-256 among the NIST curves.
fn new_key() -> Result<KeyPair> {
    Ok(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?)
}

fn any_certificate_contains(file: &Path, part: &[u8]) -> Result<bool> {
    let mut certificates = Pem::read(file)?.certificates.into_iter();
    Ok(certificates.any(|it| contains(&it, part)))
}

fn contains(certificate: &[u8], part: &[u8]) -> bool {
    certificate.windows(part.len()).any(|it| it == part)
}

/// Replaces a file atomically, because a node may reload it at any time.
fn write(file: &Path, text: impl AsRef<[u8]>, mode: u32) -> Result<()> {
    let written = small_file::lock_directory_of(file)
        .and_then(|_lock| small_file::replace(file, text.as_ref(), mode));
    written.with_context(|| format!("cannot write {}", file.display()))
}
