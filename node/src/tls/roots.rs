//! The trusted root certificates and their validity, which webpki ignores.

use std::fmt::Display;
use std::path::Path;
use std::slice;
use std::time::SystemTime;

use rustls::RootCertStore;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, TrustAnchor, UnixTime};
use webpki::{EndEntityCert, KeyUsage, anchor_from_trusted_cert};

use super::certificate::{self, Validity, format_time, invalid_from};
use super::{Error, Pem};

#[derive(Clone, PartialEq)]
struct Root {
    anchor: TrustAnchor<'static>,
    validity: Validity,
}

impl Root {
    /// The error completes the sentence "The certificate …".
    fn parse(root: &CertificateDer) -> Result<Self, String> {
        let invalid = |why: &dyn Display| format!("is invalid ({why})");
        let anchor = anchor_from_trusted_cert(root).map_err(|why| invalid(&why))?;
        if !certificate::is_authority(root).map_err(|why| invalid(&why))? {
            return Err(
                "is not that of an authority: a root needs basicConstraints=CA:TRUE, and \
                        keyCertSign if it has a key usage"
                    .to_owned(),
            );
        }
        Ok(Self {
            anchor: anchor.to_owned(),
            validity: certificate::validity(root).map_err(|why| invalid(&why))?,
        })
    }

    /// The error completes the sentence "The certificate …".
    fn check(&self, now: SystemTime) -> Result<(), String> {
        if now < self.validity.not_before {
            return Err(format!(
                "has a root in ca.pem that is not valid before {}: check the clocks",
                format_time(self.validity.not_before)
            ));
        }
        if now >= invalid_from(self.validity.not_after) {
            return Err(format!(
                "has a root in ca.pem that expired on {}: renew or replace the authority",
                format_time(self.validity.not_after)
            ));
        }
        Ok(())
    }
}

/// The certificates of `ca.pem`, including those that are not valid now.
#[derive(Clone)]
pub(super) struct Roots {
    roots: Vec<Root>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl PartialEq for Roots {
    fn eq(&self, other: &Self) -> bool {
        self.roots == other.roots
    }
}

impl Roots {
    pub(super) fn read(file: &Path, algorithms: WebPkiSupportedAlgorithms) -> Result<Self, Error> {
        let pem = Pem::read(file)?;
        if !pem.keys.is_empty() {
            let why = "it contains a private key, which every node and client could read";
            return Err(Error::new(file, why));
        }
        if pem.certificates.is_empty() {
            return Err(Error::new(file, "expected certificates in PEM"));
        }
        let mut roots = Vec::new();
        for (number, root) in (1..).zip(&pem.certificates) {
            let unusable = |why| Error::new(file, format_args!("certificate {number} {why}"));
            roots.push(Root::parse(root).map_err(unusable)?);
        }
        Ok(Self { roots, algorithms })
    }

    pub(super) fn store(&self) -> RootCertStore {
        self.roots.iter().map(|it| it.anchor.clone()).collect()
    }

    /// Checks that a chain, which rustls has verified, leads to a root that is valid now. The
    /// error completes the sentence "The certificate …".
    pub(super) fn check(&self, chain: &[CertificateDer]) -> Result<(), String> {
        let now = SystemTime::now();
        // This saves verifying the signatures again.
        if self.roots.iter().all(|root| root.check(now).is_ok()) {
            return Ok(());
        }
        match self.best_of(chain, now) {
            Some(root) => root.check(now),
            None => Err("leads to no valid root in ca.pem".to_owned()),
        }
    }

    /// Like [`certificate::expiry`], but no later than the expiry of the chain's root.
    pub(super) fn expiry(
        &self,
        chain: &[CertificateDer],
        verified_at: SystemTime,
    ) -> Option<SystemTime> {
        let own = certificate::expiry(chain, verified_at)?;
        if self.roots.iter().all(|it| own <= it.validity.not_after) {
            return Some(own);
        }
        let root = self.best_of(chain, SystemTime::now());
        Some(root.map_or(own, |root| root.validity.not_after.min(own)))
    }

    /// Of the roots to which a chain leads, the one that expires last. Roots that are not valid yet
    /// are the last choice. There are several if a root was renewed with the same key, or if an
    /// intermediate authority is cross-signed.
    fn best_of(&self, chain: &[CertificateDer], now: SystemTime) -> Option<&Root> {
        let (leaf, intermediates) = chain.split_first()?;
        let (leaf, time) = (EndEntityCert::try_from(leaf).ok()?, UnixTime::now());
        let leads_to = |root: &&Root| {
            let (algorithms, anchors) = (self.algorithms.all, slice::from_ref(&root.anchor));
            let usages = [KeyUsage::client_auth(), KeyUsage::server_auth()];
            usages.into_iter().any(|usage| {
                leaf.verify_for_usage(algorithms, anchors, intermediates, time, usage, None, None)
                    .is_ok()
            })
        };
        let roots = self.roots.iter().filter(leads_to);
        roots.max_by_key(|Root { validity, .. }| (validity.not_before <= now, validity.not_after))
    }
}

/// Checks that nodes now accept the certificates of this root.
///
/// # Errors
///
/// If they do not. The text completes the sentence "The certificate …".
pub fn check_root(root: &CertificateDer) -> Result<(), String> {
    let root = Root::parse(root).map_err(|why| format!("has a root in ca.pem that {why}"))?;
    root.check(SystemTime::now())
}
