//! The HTTP port of a node: `/metrics` for Prometheus, and the probes `/health` and `/ready`.
//!
//! Nothing that is asked there may disturb the node. So there are few connections, each for one request and a short time.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Duration;

use anyhow::Result;
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use quorate_node::runtime::Readiness;
use quorate_node::tls::Tls;
use quorate_node::transport::{self, Address};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::{interval, sleep, timeout};

use super::metrics::Metrics;

/// The highest number of connections. Another one closes the oldest.
const CONNECTIONS_MAX: usize = 8;
/// The longest time for a request and its answer.
const TIME_MAX: Duration = Duration::from_secs(5);
/// The time between two summaries of what was measured. Otherwise measurements would need memory until somebody asks.
const SUMMARY: Duration = Duration::from_secs(5);

/// Measures from now on, and answers at this address. With `tls`, callers need a certificate.
/// `is_data_protected` says whether the node's clients need one.
///
/// # Errors
///
/// If the address is taken, or is not an address of this machine alone and others are not allowed.
pub(crate) async fn serve(
    address: &Address,
    allows_remote: bool,
    tls: Option<Tls>,
    is_data_protected: bool,
    readiness: Readiness,
) -> Result<()> {
    let listener = transport::bind(address, allows_remote).await?;
    let measured = Metrics::install(tls.is_some() || !is_data_protected)?;
    tokio::spawn(answer_all(listener, tls, measured.clone(), readiness));
    tokio::spawn(async move {
        let mut summary = interval(SUMMARY);
        loop {
            summary.tick().await;
            measured.summarise().await;
        }
    });
    Ok(())
}

async fn answer_all(
    listener: TcpListener,
    tls: Option<Tls>,
    measured: Metrics,
    readiness: Readiness,
) -> Infallible {
    let mut answers: VecDeque<JoinHandle<_>> = VecDeque::new();
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                answers.retain(|answer| !answer.is_finished());
                if answers.len() >= CONNECTIONS_MAX
                    && let Some(oldest) = answers.pop_front()
                {
                    oldest.abort();
                }
                let answer = timeout(
                    TIME_MAX,
                    admit(stream, tls.clone(), measured.clone(), readiness.clone()),
                );
                answers.push_back(tokio::spawn(answer));
            }
            // The system may lack files.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn admit(
    stream: TcpStream,
    tls: Option<Tls>,
    measured: Metrics,
    readiness: Readiness,
) -> Result<()> {
    let Some(tls) = tls else {
        return answer(Box::new(stream), Some(measured), readiness).await;
    };
    let mut first = [0];
    stream.peek(&mut first).await?;
    // HTTP begins with the name of a method, and TLS with a control character.
    if first[0].is_ascii_alphabetic() {
        return answer(Box::new(stream), None, readiness).await;
    }
    answer(
        Box::new(tls.accept(stream).await?),
        Some(measured),
        readiness,
    )
    .await
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// A caller that should have used TLS gets no `measured`, and is refused.
async fn answer(
    stream: Box<dyn Stream>,
    measured: Option<Metrics>,
    readiness: Readiness,
) -> Result<()> {
    let service = service_fn(async |request: Request<Incoming>| {
        let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
        let (status, body) = match (request.uri().path(), &measured) {
            (_, None) => (
                StatusCode::BAD_REQUEST,
                "this port requires HTTPS and a client certificate\n".into(),
            ),
            ("/metrics", Some(measured)) if is_read => match measured.report().await {
                Some(report) => (StatusCode::OK, Bytes::from(report)),
                None => (StatusCode::INTERNAL_SERVER_ERROR, Bytes::new()),
            },
            // This task shares its thread with the node, so an answer shows that the node is alive.
            ("/health", _) if is_read => (StatusCode::OK, "ok\n".into()),
            ("/ready", _) if is_read => match readiness.is_ready() {
                true => (StatusCode::OK, "ready\n".into()),
                false => (StatusCode::SERVICE_UNAVAILABLE, "not ready\n".into()),
            },
            _ => (StatusCode::NOT_FOUND, Bytes::new()),
        };
        let mut answer = Response::new(Full::new(body));
        *answer.status_mut() = status;
        let text = HeaderValue::from_static("text/plain; version=0.0.4");
        answer.headers_mut().insert(CONTENT_TYPE, text);
        Ok::<_, Infallible>(answer)
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).keep_alive(false);
    Ok(http.serve_connection(TokioIo::new(stream), service).await?)
}
