//! A bounded set of connections, in which no single host or identity can crowd out the others.

use std::collections::HashMap;
use std::hash::Hash;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use tokio_util::sync::CancellationToken;

use crate::environment::rarely;

/// The open connections, oldest first, each with its source (such as a host) and a cancellation
/// token. Cancelling the token closes the connection, and a cancelled token marks a free slot.
#[derive(Debug)]
pub(super) struct Slots<Source> {
    pub(super) max: usize,
    taken: Vec<(Source, SocketAddr, CancellationToken)>,
}

impl<Source: Eq + Hash> Slots<Source> {
    pub(super) fn new(max: usize) -> Self {
        Self {
            max: max.max(1),
            taken: Vec::new(),
        }
    }

    /// Adds a connection. Above the limit, the source with the most connections loses its oldest
    /// one. Returns the address of the evicted connection, if any.
    pub(super) fn add(
        &mut self,
        source: Source,
        from: SocketAddr,
        token: CancellationToken,
    ) -> Option<SocketAddr> {
        self.taken.retain(|(.., token)| !token.is_cancelled());
        self.taken.push((source, from, token));
        if self.taken.len() <= self.max {
            return None;
        }
        let mut counts = HashMap::<_, usize>::new();
        for (source, ..) in &self.taken {
            *counts.entry(source).or_default() += 1;
        }
        let most = counts.values().max()?;
        let mut sources = self.taken.iter().map(|(source, ..)| source);
        let oldest = sources.position(|source| counts[source] == *most)?;
        let (_, from, token) = self.taken.remove(oldest);
        token.cancel();
        Some(from)
    }
}

/// The host that an unauthenticated connection is counted against. IPv6 addresses are truncated to
/// 64 bits, because one host may own a whole /64.
pub(super) fn host(from: SocketAddr) -> IpAddr {
    match from.ip().to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address => address,
    }
}

/// Runs a connection's task until its token is cancelled. Cancels the token when the task ends,
/// which frees the slot.
pub(super) async fn occupy(token: CancellationToken, task: impl Future) {
    let _ends = token.clone().drop_guard();
    tokio::select! {
        biased;
        () = rarely(token.cancelled()) => {}
        _ = task => {}
    }
}
