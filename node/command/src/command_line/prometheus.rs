//! The metrics of a node, for Prometheus: over HTTP, at an address of its own.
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
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use quorate_node::transport::{self, Address};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{interval, sleep, timeout};

/// The highest number of connections. Another one closes the oldest.
const CONNECTIONS_MAX: usize = 8;
/// The longest time for a request and its answer.
const TIME_MAX: Duration = Duration::from_secs(5);
/// The time between two summaries of what was measured. Otherwise measurements would need memory until somebody asks.
const SUMMARY: Duration = Duration::from_secs(5);

/// Measures from now on, and answers whoever asks at this address.
///
/// # Errors
///
/// If the address is taken, or is not an address of this machine alone and others are not allowed.
pub(crate) async fn serve(address: &Address, allows_remote: bool) -> Result<()> {
    let listener = transport::bind(address, allows_remote).await?;
    let measured = PrometheusBuilder::new().install_recorder()?;
    tokio::spawn(answer_all(listener, measured.clone()));
    tokio::spawn(async move {
        let mut summary = interval(SUMMARY);
        loop {
            summary.tick().await;
            let measured = measured.clone();
            // Under load this takes tens of milliseconds. A panic was reported already.
            let _ = spawn_blocking(move || measured.run_upkeep()).await;
        }
    });
    Ok(())
}

async fn answer_all(listener: TcpListener, measured: PrometheusHandle) -> Infallible {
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
                let answer = timeout(TIME_MAX, answer(stream, measured.clone()));
                answers.push_back(tokio::spawn(answer));
            }
            // The system may lack files.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn answer(stream: TcpStream, measured: PrometheusHandle) -> hyper::Result<()> {
    let service = service_fn(async |request: Request<Incoming>| {
        let mut answer = Response::new(Full::<Bytes>::default());
        match (request.method(), request.uri().path()) {
            (&Method::GET, "/metrics") => {
                let measured = measured.clone();
                // The node's thread has other things to do.
                let rendered = spawn_blocking(move || measured.render()).await;
                *answer.body_mut() = Bytes::from(rendered.unwrap_or_default()).into();
                let text = HeaderValue::from_static("text/plain; version=0.0.4");
                answer.headers_mut().insert(CONTENT_TYPE, text);
            }
            _ => *answer.status_mut() = StatusCode::NOT_FOUND,
        }
        Ok::<_, Infallible>(answer)
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).keep_alive(false);
    http.serve_connection(TokioIo::new(stream), service).await
}
