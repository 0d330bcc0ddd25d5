//! Both sides of a TLS handshake, and the identity that it establishes.

use std::fmt::{self, Debug};
use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rustls::pki_types::CertificateDer;
use rustls::{AlertDescription, CommonState};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, copy, sink};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use super::certificate::{self, defect};
use super::credentials::{Credentials, any_name};
use super::{IsRemoved, Mode, Principal, Tls};
use crate::advice::Audience;
use crate::environment::{sleep, timeout};
use crate::locks::lock;
use crate::network_error::Error;

/// The size of the socket's read buffer. rustls reads 4 KiB at a time, so buffering a whole TLS
/// record saves system calls.
const BUFFER_BYTES: usize = 17 << 10;
/// The longest time for which a refused connection stays open.
const LINGER: Duration = Duration::from_secs(1);
/// The maximum interval between checks of an open connection's certificate. Simply sleeping until
/// the certificate expires would miss a jump in the system clock.
const RECHECK: Duration = Duration::from_secs(3600);
/// The phrases by which error messages refer to the other side's certificate.
const OF_NODE: &str = "the node's certificate";
const PRESENTED: &str = "the presented certificate";

type Socket = BufReader<TcpStream>;

/// The remote side's certificate, after it has been verified.
pub(crate) struct Authenticated {
    pub(crate) principal: Principal,
    chain: Vec<CertificateDer<'static>>,
    tls: Tls,
    verified_by: Arc<Credentials>,
    /// When the handshake started. This is a lower bound on when the chain was verified.
    verified_at: SystemTime,
}

impl Tls {
    /// Performs the dialling side's handshake. Fails unless the remote side is a cluster node.
    pub(crate) async fn connect(
        &self,
        stream: TcpStream,
    ) -> Result<(client::TlsStream<Socket>, Authenticated), Error> {
        let (credentials, start) = (self.0.credentials(), SystemTime::now());
        let socket = BufReader::with_capacity(BUFFER_BYTES, stream);
        let connector = TlsConnector::from(Arc::clone(&credentials.client));
        let stream = connector.connect(any_name(), socket).await;
        let stream = stream.map_err(explain_dialled)?;
        let other = self.authenticate(stream.get_ref().1, credentials, start, OF_NODE)?;
        let Principal::Node(node) = other.principal else {
            let found = &other.principal;
            return Err(Error::denied(format_args!(
                "{OF_NODE} has the wrong name: {found}"
            )));
        };
        let expiry = other.verified_by.roots.expiry(&other.chain, start);
        lock(&self.0.dialled).extend(expiry.map(|at| (node, at)));
        Ok((stream, other))
    }

    /// Performs the listening side's handshake. `first` has the bytes that were already read from
    /// the stream.
    ///
    /// The inner `Result` is an error if an otherwise valid certificate has the wrong name, a
    /// revoked key or an expired root. The caller can then send that error over the returned stream.
    pub(crate) async fn accept_after(
        &self,
        mut first: &[u8],
        stream: TcpStream,
    ) -> Result<(server::TlsStream<Socket>, Result<Authenticated, Error>), Error> {
        let (credentials, start) = (self.0.credentials(), SystemTime::now());
        let socket = BufReader::with_capacity(BUFFER_BYTES, stream);
        let acceptor = TlsAcceptor::from(Arc::clone(&credentials.server));
        let handshake = acceptor.accept_with(socket, |session| {
            // Skip an empty slice, because rustls would treat it as the end of the stream.
            if !first.is_empty() {
                let read = session.read_tls(&mut first);
                read.expect("a new session has space for a few bytes");
            }
        });
        match handshake.into_fallible().await {
            Ok(stream) => {
                let other = self.authenticate(stream.get_ref().1, credentials, start, PRESENTED);
                Ok((stream, other))
            }
            Err((error, socket)) => {
                linger(socket).await;
                Err(explain(error.into()))
            }
        }
    }

    /// Accepts a TLS connection for a non-Quorate protocol, such as HTTP, from any node or client
    /// of the cluster. The caller must limit the number and the duration of these connections.
    ///
    /// # Errors
    ///
    /// If the handshake fails, the certificate is refused, or it names a removed member.
    pub async fn accept(
        &self,
        stream: TcpStream,
    ) -> Result<impl AsyncRead + AsyncWrite + Send + Unpin + use<>, Error> {
        let (stream, other) = self.accept_after(&[], stream).await?;
        self.check_not_removed(&other?.principal)?;
        Ok(stream)
    }

    /// Sets the function by which this node learns of removals.
    pub(crate) fn set_removals(&self, is_removed: IsRemoved) {
        *lock(&self.0.is_removed) = Some(is_removed);
    }

    /// Refuses a node that was removed from the cluster.
    pub(crate) fn check_not_removed(&self, principal: &Principal) -> Result<(), Error> {
        match (principal, &*lock(&self.0.is_removed)) {
            (&Principal::Node(node), Some(is_removed)) if is_removed(node) => {
                Err(Error::denied(Error::Removed { node }))
            }
            _ => Ok(()),
        }
    }

    /// Checks that a caller may use plain text. `cluster` is the name in its hello, if it has one.
    /// A denial tells `recover` that this cluster still runs, so another name gets another error.
    pub(crate) fn admit_plain_text(
        &self,
        cluster: Option<&str>,
        audience: Audience,
    ) -> Result<(), Error> {
        if self.mode() != Mode::Require {
            Ok(())
        } else if cluster.is_some_and(|name| name != self.0.cluster) {
            Err(Error::NotThisCluster)
        } else {
            Err(Error::denied(format_args!(
                "the node requires TLS, but received plain text: {}",
                audience.tls_for_client()
            )))
        }
    }

    fn authenticate(
        &self,
        session: &CommonState,
        verified_by: Arc<Credentials>,
        verified_at: SystemTime,
        subject: &str,
    ) -> Result<Authenticated, Error> {
        let chain = session.peer_certificates().unwrap_or_default().to_vec();
        let certificate = chain.first().ok_or(Error::Foreign)?;
        let trusted = verified_by.roots.check(&chain);
        let principal = trusted.and_then(|()| verified_by.identify(certificate, &self.0.cluster));
        Ok(Authenticated {
            principal: principal.map_err(|why| Error::denied(format_args!("{subject} {why}")))?,
            chain,
            tls: self.clone(),
            verified_by,
            verified_at,
        })
    }
}

impl Authenticated {
    /// Waits until the certificate expires or is revoked, or until its authority is no longer
    /// trusted after a reload.
    pub(crate) async fn until_invalid(&self) -> Error {
        let mut reloads = self.tls.0.credentials.subscribe();
        let mut expiry = self.verified_by.roots.expiry(&self.chain, self.verified_at);
        let mut is_due = false;
        loop {
            let current = Arc::clone(&reloads.borrow_and_update());
            let mut verified = Ok(());
            // Verify the chain only if a check is due or the authorities have changed. Verifying
            // the signatures of all connections at every reload would stall the node.
            if is_due || current.roots != self.verified_by.roots {
                expiry = current.roots.expiry(&self.chain, SystemTime::now());
                verified = current.verify(&self.chain);
            }
            let valid = verified.and(current.identify(&self.chain[0], &self.tls.0.cluster));
            if let Err(why) = valid {
                return Error::denied(format_args!("the certificate of {} {why}", self.principal));
            }
            let end = expiry.map(certificate::invalid_from);
            let left = end.map(|end| end.duration_since(SystemTime::now()).unwrap_or_default());
            is_due = tokio::select! {
                _ = reloads.changed() => false,
                () = sleep(left.unwrap_or(RECHECK).min(RECHECK)) => true,
            };
        }
    }
}

impl Debug for Authenticated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.principal.fmt(f)
    }
}

/// Drains a refused connection until the remote side closes it. Closing a socket with unread data
/// sends a TCP reset, so the remote side might never read why it was refused.
pub(crate) async fn linger(mut stream: impl AsyncRead + AsyncWrite + Unpin) {
    let drain = async {
        stream.shutdown().await?;
        copy(&mut stream.take(1 << 16), &mut sink()).await
    };
    // Ignore errors and timeouts, because the connection is closed anyway.
    let _ = timeout(LINGER, drain).await;
}

fn cause(error: &io::Error) -> Option<&rustls::Error> {
    error.get_ref()?.downcast_ref()
}

fn explain_dialled(error: io::Error) -> Error {
    match cause(&error) {
        Some(rustls::Error::InvalidMessage(_)) => Error::NoTls,
        Some(invalid @ rustls::Error::InvalidCertificate(_)) => {
            Error::denied(format_args!("{OF_NODE} {}", defect(invalid)))
        }
        Some(_) => explain(error.into()),
        None => Error::Network(io::Error::other(format!(
            "the TLS handshake was cut short ({error}): the node may be stopping, or too old for \
             TLS"
        ))),
    }
}

/// Converts a permanent TLS failure into `Error::Denied`. Returns other errors unchanged.
pub(crate) fn explain(error: Error) -> Error {
    let Error::Network(network) = &error else {
        return error;
    };
    let refused = |why| format!("the remote side refused our certificate, which {why}");
    Error::denied(match cause(network) {
        Some(invalid @ rustls::Error::InvalidCertificate(_)) => {
            format!("{PRESENTED} {}", defect(invalid))
        }
        Some(rustls::Error::AlertReceived(alert)) => match alert {
            AlertDescription::CertificateExpired => {
                refused("has expired or is not valid yet: renew it, or check the clocks")
            }
            AlertDescription::UnknownCA | AlertDescription::DecryptError => refused(
                "is from an unknown authority: check its ca.pem, and append intermediate \
                 authorities to the certificate",
            ),
            AlertDescription::UnsupportedCertificate => refused("has the wrong extended key usage"),
            AlertDescription::CertificateUnknown => refused(
                "is invalid, perhaps because it has CA:TRUE: the remote side logs the cause",
            ),
            other => format!("the remote side refused the TLS handshake with the alert {other:?}"),
        },
        Some(rustls::Error::NoCertificatesPresented) => "no certificate was presented".to_owned(),
        Some(rustls::Error::PeerIncompatible(why)) => {
            format!("the remote side does not support TLS 1.3 with our algorithms ({why:?})")
        }
        _ => return error,
    })
}
