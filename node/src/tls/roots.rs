//! The trusted root certificates and their expiry, which webpki ignores.

use std::path::Path;
use std::slice;
use std::time::SystemTime;

use rustls::RootCertStore;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, TrustAnchor, UnixTime};
use webpki::{EndEntityCert, KeyUsage, anchor_from_trusted_cert};

use super::Error;
use super::certificate::{self, format_time, invalid_from};
use super::files::read_certificates;

#[derive(Clone, PartialEq)]
struct Root {
    anchor: TrustAnchor<'static>,
    not_after: SystemTime,
}

/// The certificates of `ca.pem`, including those that have expired.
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
        let invalid = |why: String| Error::new(file, format!("a certificate is invalid ({why})"));
        let mut roots = Vec::new();
        for root in read_certificates(file)? {
            let anchor = anchor_from_trusted_cert(&root).map_err(|it| invalid(it.to_string()))?;
            let not_after = certificate::not_after(&root).map_err(|it| invalid(it.to_string()))?;
            roots.push(Root {
                anchor: anchor.to_owned(),
                not_after: not_after.into(),
            });
        }
        Ok(Self { roots, algorithms })
    }

    pub(super) fn store(&self) -> RootCertStore {
        self.roots.iter().map(|it| it.anchor.clone()).collect()
    }

    /// Checks that a chain, which rustls has verified, leads to a root that has not expired. The
    /// error completes the sentence "The certificate …".
    pub(super) fn check(&self, chain: &[CertificateDer]) -> Result<(), String> {
        let now = SystemTime::now();
        // This saves verifying the signatures again.
        if self.roots.iter().all(|it| now < invalid_from(it.not_after)) {
            return Ok(());
        }
        match self.latest_of(chain) {
            Some(not_after) if now < invalid_from(not_after) => Ok(()),
            Some(not_after) => Err(format!(
                "has a root in ca.pem that expired on {}: renew or replace the authority",
                format_time(not_after)
            )),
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
        if self.roots.iter().all(|root| own <= root.not_after) {
            return Some(own);
        }
        Some(self.latest_of(chain).map_or(own, |root| root.min(own)))
    }

    /// The latest `notAfter` of the roots to which a chain leads. There are several if a root was
    /// renewed with the same key, or if an intermediate authority is cross-signed.
    fn latest_of(&self, chain: &[CertificateDer]) -> Option<SystemTime> {
        let (leaf, intermediates) = chain.split_first()?;
        let (leaf, now) = (EndEntityCert::try_from(leaf).ok()?, UnixTime::now());
        let leads_to = |root: &&Root| {
            let (algorithms, anchors) = (self.algorithms.all, slice::from_ref(&root.anchor));
            let usages = [KeyUsage::client_auth(), KeyUsage::server_auth()];
            usages.into_iter().any(|usage| {
                leaf.verify_for_usage(algorithms, anchors, intermediates, now, usage, None, None)
                    .is_ok()
            })
        };
        let roots = self.roots.iter().filter(leads_to);
        roots.map(|root| root.not_after).max()
    }
}
