//! What nodes have done, as they tell Prometheus.

use std::io;
use std::ops::Sub;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use http_body_util::{BodyExt, Empty};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use quorate_node::transport::Address;
use tokio::time::timeout;

/// The time within which a node must report its metrics.
const PATIENCE: Duration = Duration::from_secs(10);

/// The counters of all nodes of a cluster, added up: since each node was started, or, as a difference, between two moments.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Counted {
    /// How often they have synced their disks.
    pub syncs: f64,
    /// How many messages they have sent each other.
    pub messages: f64,
}

impl Counted {
    /// Asks the nodes that tell it at these addresses.
    ///
    /// # Errors
    ///
    /// If one does not answer, or does not tell it.
    pub async fn of_all(nodes: &[Address]) -> io::Result<Self> {
        let mut all = Self::default();
        for node in nodes {
            let Counted { syncs, messages } = Reading::of(node).await?.counted;
            all.syncs += syncs;
            all.messages += messages;
        }
        Ok(all)
    }
}

impl Sub for Counted {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self {
            syncs: self.syncs - other.syncs,
            messages: self.messages - other.messages,
        }
    }
}

/// The counters of each node at one moment.
pub(super) struct Readings<'a>(Vec<(&'a Address, io::Result<Reading>)>);

struct Reading {
    /// When the counters began.
    start: f64,
    counted: Counted,
    /// The requests that were refused under overload.
    shed: f64,
}

impl Reading {
    async fn of(node: &Address) -> io::Result<Self> {
        let told = told(node).await?;
        Ok(Self {
            start: value(&told, "quorate_start_timestamp_seconds")?,
            counted: Counted {
                syncs: value(&told, "quorate_syncs_total")?,
                messages: value(&told, "quorate_messages_sent_total")?,
            },
            shed: value(&told, "quorate_requests_shed_total")?,
        })
    }
}

impl<'a> Readings<'a> {
    pub(super) async fn of(nodes: &'a [Address]) -> Self {
        let readings = nodes
            .iter()
            .map(async |node| (node, Reading::of(node).await));
        Self(join_all(readings).await)
    }

    /// The sums of the nodes' counts and refusals since `earlier`, or the reason why the counters of
    /// a node do not cover that time.
    pub(super) fn since(&self, earlier: &Self) -> Result<(Counted, f64), String> {
        let (mut sum, mut shed) = (Counted::default(), 0.0);
        for ((node, now), (_, before)) in self.0.iter().zip(&earlier.0) {
            let unread = |error| format!("the metrics at {node} could not be read ({error})");
            let (before, now) = (
                before.as_ref().map_err(unread)?,
                now.as_ref().map_err(unread)?,
            );
            let more = now.counted - before.counted;
            if now.start != before.start || more.syncs < 0.0 || more.messages < 0.0 {
                return Err(format!("the node with the metrics at {node} has restarted"));
            }
            sum.syncs += more.syncs;
            sum.messages += more.messages;
            shed += now.shed - before.shed;
        }
        Ok((sum, shed))
    }
}

/// The value of one metric of the node that tells it at this address.
///
/// # Errors
///
/// If the node does not answer, or does not tell it.
pub async fn metric(node: &Address, name: &str) -> io::Result<f64> {
    value(&told(node).await?, name)
}

async fn told(node: &Address) -> io::Result<String> {
    timeout(PATIENCE, scrape(node)).await?
}

async fn scrape(node: &Address) -> io::Result<String> {
    let client = Client::builder(TokioExecutor::new()).build_http::<Empty<Bytes>>();
    let address = format!("http://{node}/metrics").parse();
    let answer = client.get(address.map_err(io::Error::other)?).await;
    let body = answer.map_err(io::Error::other)?.into_body();
    let bytes = body.collect().await.map_err(io::Error::other)?.to_bytes();
    String::from_utf8(bytes.into()).map_err(io::Error::other)
}

/// The value of a metric.
fn value(told: &str, name: &str) -> io::Result<f64> {
    let mut lines = told.lines();
    let value = lines.find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    value.ok_or_else(|| io::Error::other(format!("a node does not report the metric {name}")))
}
