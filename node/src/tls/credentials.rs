//! Loads certificates and keys into rustls configurations.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::SystemTime;

use quorate::protocol::ProcessId;
use rustls::client::Resumption;
use rustls::client::danger::ServerCertVerifier;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use rustls::{ClientConfig, ServerConfig};

use super::certificate::{self, defect};
use super::list::Keys;
use super::pem::{read_certificates, read_key};
use super::roots::Roots;
use super::verifier::NodeVerifier;
use super::{Error, Files, Principal};

/// The TLS configuration built from the credential files. A reload replaces it. Session resumption
/// is off, so that every handshake verifies certificates.
#[derive(Clone)]
pub(super) struct Credentials {
    pub(super) client: Arc<ClientConfig>,
    pub(super) server: Arc<ServerConfig>,
    pub(super) expiry: SystemTime,
    pub(super) roots: Roots,
    verifier: Arc<dyn ClientCertVerifier>,
    pub(super) revoked: Keys,
}

impl Credentials {
    /// Loads the credentials from their files. If `node` is given, also verifies that the
    /// certificate is valid for that node.
    pub(super) fn load(
        files: &Files,
        cluster: &str,
        node: Option<ProcessId>,
        revoked: Keys,
    ) -> Result<Self, Error> {
        #[allow(deprecated, reason = "ring lacks only post-quantum algorithms")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let roots = Roots::read(
            &files.authorities,
            provider.signature_verification_algorithms,
        )?;
        let authorities = Arc::new(roots.store());
        let chain = read_certificates(&files.certificate)?;
        let invalid = |why: &str| Error::new(&files.certificate, format!("the certificate {why}"));
        certificate::key_hash(&chain[0]).map_err(|why| invalid(&why))?;
        let own = Arc::new(signer(files, chain.clone(), &provider)?);
        let verifier =
            WebPkiClientVerifier::builder_with_provider(authorities.clone(), provider.clone());
        let verifier = verifier.clear_root_hint_subjects().build();
        let verifier = verifier.map_err(|error| Error::new(&files.authorities, error))?;
        let node_verifier = Arc::new(NodeVerifier {
            authorities,
            algorithms: provider.signature_verification_algorithms,
        });
        let mut client = ClientConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&TLS13])
            .expect("ring supports TLS 1.3")
            .dangerous()
            .with_custom_certificate_verifier(node_verifier.clone())
            .with_client_cert_resolver(own.clone());
        client.resumption = Resumption::disabled();
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .expect("ring supports TLS 1.3")
            .with_client_cert_verifier(verifier.clone())
            .with_cert_resolver(own);
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;
        let expiry = roots.expiry(&chain, SystemTime::now());
        let credentials = Self {
            client: Arc::new(client),
            server: Arc::new(server),
            expiry: expiry.ok_or_else(|| invalid("has no valid expiry"))?,
            roots,
            verifier,
            revoked,
        };
        if let Some(node) = node {
            let verified = credentials.verify_own(&chain, &node_verifier, cluster, node);
            verified.map_err(|why| invalid(&why))?;
        }
        Ok(credentials)
    }

    /// Verifies a node's own certificate as its peers would, for both client and server use.
    fn verify_own(
        &self,
        chain: &[CertificateDer],
        as_server: &NodeVerifier,
        cluster: &str,
        node: ProcessId,
    ) -> Result<(), String> {
        self.verify(chain)?;
        match self.identify(&chain[0], cluster)? {
            found if found == Principal::Node(node) => {}
            found => return Err(format!("has the wrong name: {found}, not node {}", node.0)),
        }
        let now = UnixTime::now();
        let verified = as_server.verify_server_cert(&chain[0], &chain[1..], &any_name(), &[], now);
        verified.map(drop).map_err(|error| defect(&error))
    }

    /// Checks that a chain leads to a trusted authority at the current time.
    pub(super) fn verify(&self, chain: &[CertificateDer]) -> Result<(), String> {
        let verified = (self.verifier).verify_client_cert(&chain[0], &chain[1..], UnixTime::now());
        verified.map_err(|error| defect(&error))?;
        self.roots.check(chain)
    }

    /// Returns the node or client that an already verified certificate names. Fails if its key is
    /// revoked.
    pub(super) fn identify(
        &self,
        certificate: &CertificateDer,
        cluster: &str,
    ) -> Result<Principal, String> {
        let principal = certificate::principal(certificate, cluster)?;
        match self.revoked.contains(&certificate::key_hash(certificate)?) {
            true => Err(format!("was revoked: {principal} needs a new key")),
            false => Ok(principal),
        }
    }
}

/// A placeholder for the server name that rustls requires. It is an IP address, so it is not sent
/// as SNI.
pub(super) fn any_name() -> ServerName<'static> {
    ServerName::from(IpAddr::from(Ipv4Addr::UNSPECIFIED))
}

fn signer(
    files: &Files,
    chain: Vec<CertificateDer<'static>>,
    provider: &CryptoProvider,
) -> Result<SingleCertAndKey, Error> {
    let why = match CertifiedKey::from_der(chain, read_key(&files.key)?, provider) {
        Ok(key) => return Ok(key.into()),
        Err(rustls::Error::InconsistentKeys(_)) => {
            format!("the key does not match {}", files.certificate.display())
        }
        Err(_) => "expected a P-256, P-384, Ed25519 or RSA key (2048 to 4096 bits)".to_owned(),
    };
    Err(Error::new(&files.key, why))
}
