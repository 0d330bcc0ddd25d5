//! Warnings before certificates expire, and their reload by a running node.

use std::future::pending;
use std::io;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use metrics::gauge;
use quorate_node::tls::{Tls, format_time};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::output::note;

const DAY: Duration = Duration::from_hours(24);
/// The time before a certificate's expiry at which warnings begin.
const NOTICE: Duration = DAY.saturating_mul(30);

fn is_soon(expiry: SystemTime) -> bool {
    expiry < SystemTime::now() + NOTICE
}

/// Warns about a client's own certificate, and those of the nodes that it has dialled.
pub(crate) fn warn_of_expiry(tls: &Tls) {
    let nodes = tls.expiry_of_nodes().into_iter();
    let nodes = nodes.map(|(node, expiry)| (format!("node {}", node.0), expiry));
    for (holder, expiry) in nodes.chain([("this client".to_owned(), tls.expiry())]) {
        if is_soon(expiry) {
            let expiry = format_time(expiry);
            note(format_args!(
                "warning: renew the certificate of {holder}, valid until {expiry}, and \
                 its authority if that expires then"
            ));
        }
    }
}

/// A handler of SIGHUP, whose default action would kill the process.
pub(crate) struct Hangups(Signal);

impl Hangups {
    pub(crate) fn catch() -> io::Result<Self> {
        signal(SignalKind::hangup()).map(Self)
    }

    pub(crate) async fn next(&mut self) {
        if self.0.recv().await.is_none() {
            pending().await
        }
    }

    /// Reloads the certificates at each signal. Also keeps the metric of their expiry up to date.
    pub(crate) async fn handle(mut self, tls: Option<Tls>) {
        let Some(tls) = tls else {
            loop {
                self.next().await;
                tracing::info!(
                    "ignored SIGHUP: restart the node to apply changes to the cluster file"
                );
            }
        };
        loop {
            let expiry = tls.expiry();
            report_expiry(expiry);
            tokio::select! {
                biased;
                () = self.next() => reload(tls.clone()).await,
                () = tls.until_expiry_differs(expiry) => {}
                () = sleep(DAY) => {}
            }
        }
    }
}

async fn reload(tls: Tls) {
    match spawn_blocking(move || tls.reload()).await {
        Ok(Ok(())) => tracing::info!("reloaded the certificates"),
        Ok(Err(error)) => tracing::error!(%error, "the reload is incomplete"),
        Err(error) => tracing::error!(%error, "the reload is incomplete"),
    }
}

fn report_expiry(expiry: SystemTime) {
    let seconds = expiry.duration_since(UNIX_EPOCH).unwrap_or_default();
    gauge!("quorate_certificate_expiry_timestamp_seconds").set(seconds);
    if is_soon(expiry) {
        let until = format_time(expiry);
        tracing::warn!(
            until,
            "this node's certificate expires soon: renew it, and its authority if that expires \
             then, and send SIGHUP"
        );
    }
}
