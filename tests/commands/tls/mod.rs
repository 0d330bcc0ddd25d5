//! Mutual TLS and roles, on clusters that `quorate` runs on loopback.

use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use quorate_node::key_value::{Answer, Client, PROTOCOL, Refusal};
use quorate_node::storage::Disks;
use quorate_node::tls::{Files, Tls};
use quorate_node::transport::{Calls, Connection, Error, Hello, Speaker, TransportSettings};
use quorate_test_support::{Cluster, PATIENCE, Running, quorate};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, SanType};

mod issuing;
mod lifecycle;
mod limits;
mod openssl;
mod pem;
mod recovery;
mod refusals;
mod revocation;
mod roots;

/// The exit status of a denied request.
const DENIED: i32 = 7;

/// The operations on a cluster with TLS.
trait Secured: Sized {
    fn secured(flags: &str) -> (Self, Running);
    fn tls_file(&self, name: &str) -> PathBuf;
    fn denies(&self, line: &str) -> String;
    fn credentials_of(&self, client: &str) -> Tls;
    fn lend_certificate(&self, node: u16);
    fn revoke(&self, stem: &str) -> String;
    fn listed(&self) -> Vec<SocketAddr>;
    fn client_with(&self, tls: Option<Tls>) -> Client;
    fn calls_with(&self, tls: Option<Tls>) -> Calls<Result<Answer, Refusal>>;
    async fn dial(&self, speaker: Speaker, tls: Option<&Tls>) -> Result<Connection, Error>;
}

impl Secured for Cluster {
    /// Runs a new cluster with TLS and these flags.
    fn secured(flags: &str) -> (Self, Running) {
        Self::running(&Vec::from_iter(flags.split_whitespace().chain(["--tls"])))
    }

    fn tls_file(&self, name: &str) -> PathBuf {
        self.data().join("tls").join(name)
    }

    /// Asserts that a command is denied, and returns its output on one line. The timeout exceeds
    /// the patience of the test, so a command that keeps retrying fails.
    #[track_caller]
    fn denies(&self, line: &str) -> String {
        let mut command = quorate(line.split(' '));
        command.args(["--timeout", "1000000", "--config"]);
        command.arg(self.file());
        let mut running = Running::start_piped(command);
        let (status, errors) = running.ends();
        let output = std::io::read_to_string(running.child.stdout.take().unwrap()).unwrap();
        assert_eq!(status.code(), Some(DENIED), "{line}: {output}{errors}");
        Vec::from_iter(output.split_whitespace().chain(errors.split_whitespace())).join(" ")
    }

    fn credentials_of(&self, client: &str) -> Tls {
        Tls::for_client(Files::of_client(&self.tls_file(""), client), &self.name()).unwrap()
    }

    /// Gives a node's certificate and key to the client `node-ID`.
    fn lend_certificate(&self, node: u16) {
        for extension in ["pem", "key"] {
            let name = format!("node-{node}.{extension}");
            fs::copy(
                self.tls_file(&name),
                self.tls_file(&format!("client-{name}")),
            )
            .unwrap();
        }
    }

    /// Revokes `STEM.pem`, and returns the command's output.
    fn revoke(&self, stem: &str) -> String {
        let file = self.tls_file(&format!("{stem}.pem"));
        self.prints(0, ["certificate", "revoke", file.to_str().unwrap()])
    }

    /// The addresses of the first nodes, of which there may be fewer than three.
    fn listed(&self) -> Vec<SocketAddr> {
        let file: toml::Table = fs::read_to_string(self.file()).unwrap().parse().unwrap();
        file["nodes"].clone().try_into().unwrap()
    }

    fn client_with(&self, tls: Option<Tls>) -> Client {
        Client::new(&self.name(), self.listed(), PATIENCE).with_tls(tls)
    }

    fn calls_with(&self, tls: Option<Tls>) -> Calls<Result<Answer, Refusal>> {
        Calls::new(&self.name(), PROTOCOL, self.listed()).with_tls(tls)
    }

    /// Dials node 0.
    async fn dial(&self, speaker: Speaker, tls: Option<&Tls>) -> Result<Connection, Error> {
        let hello = Hello {
            cluster: self.name(),
            protocol: PROTOCOL.to_owned(),
            speaker,
            disks: Disks::new(),
        };
        let (address, settings) = (self.addresses()[0].into(), TransportSettings::default());
        Connection::dial(&address, &hello, &settings, tls).await
    }
}

/// Waits until the node closes a connection.
async fn until_closed(connection: &mut Connection) {
    let next = tokio::time::timeout(PATIENCE, connection.receiver.next::<()>()).await;
    assert!(
        matches!(next, Ok(Ok(None) | Err(Error::Network(_)))),
        "{next:?}"
    );
}

/// An authority that issues certificates which `quorate certificate` would not.
struct TestAuthority(CertifiedIssuer<'static, KeyPair>);

impl TestAuthority {
    fn new(name: &str) -> Self {
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self(CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap())
    }

    /// Creates an authority that nodes trust from their next start.
    fn trusted_by(cluster: &Cluster) -> Self {
        let (authority, file) = (Self::new("trusted"), cluster.tls_file("ca.pem"));
        fs::write(
            &file,
            fs::read_to_string(&file).unwrap() + &authority.0.pem(),
        )
        .unwrap();
        authority
    }

    /// Writes `STEM.pem` and `STEM.key`. The certificate names an admin, unless `edit` changes it.
    fn issue(&self, cluster: &Cluster, stem: &str, edit: impl FnOnce(&mut CertificateParams)) {
        let mut parameters = CertificateParams::default();
        parameters.subject_alt_names = vec![uri(&cluster.name(), "client/tester/admin")];
        edit(&mut parameters);
        let (key, key_file) = (
            KeyPair::generate().unwrap(),
            cluster.tls_file(&format!("{stem}.key")),
        );
        let certificate = parameters.signed_by(&key, &self.0).unwrap();
        fs::write(cluster.tls_file(&format!("{stem}.pem")), certificate.pem()).unwrap();
        fs::write(&key_file, key.serialize_pem()).unwrap();
        fs::set_permissions(key_file, fs::Permissions::from_mode(0o600)).unwrap();
    }
}

fn uri(cluster: &str, path: &str) -> SanType {
    SanType::URI(format!("quorate://{cluster}/{path}").try_into().unwrap())
}
