//! Mutual TLS for etcd, with P-256 keys like those of `quorate bench --tls`.

use std::fs;
use std::path::Path;

use anyhow::Result;
use etcd_client::{Certificate, ConnectOptions, Identity, TlsOptions};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

/// Issues one certificate for all nodes and clients. Returns etcd's flags and the clients' options.
pub fn create(directory: &Path) -> Result<(Vec<String>, ConnectOptions)> {
    let mut parameters = CertificateParams::default();
    parameters
        .distinguished_name
        .push(DnType::CommonName, "authority");
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(
        parameters,
        KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?,
    )?;
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let certificate =
        CertificateParams::new(["127.0.0.1".to_owned()])?.signed_by(&key, &authority)?;
    let (authority, certificate, key) = (authority.pem(), certificate.pem(), key.serialize_pem());
    let mut flags = vec![
        "--client-cert-auth".to_owned(),
        "--peer-client-cert-auth".to_owned(),
    ];
    for (name, text) in [
        ("trusted-ca", &authority),
        ("cert", &certificate),
        ("key", &key),
    ] {
        let file = directory.join(name);
        fs::write(&file, text)?;
        flags.extend(["", "peer-"].map(|side| format!("--{side}{name}-file={}", file.display())));
    }
    let tls = TlsOptions::new().ca_certificate(Certificate::from_pem(authority));
    let tls = tls.identity(Identity::from_pem(certificate, key));
    Ok((flags, ConnectOptions::new().with_tls(tls)))
}
