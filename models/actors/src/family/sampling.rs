//! Prepares the models for random runs, with FIFO links and disk latency as in a deployment.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use quorate::protocol::Protocol;
use quorate_checker::check::AnyModel;
use quorate_checker::{CheckableActor, Liveness};

use crate::Check;
use crate::adapter::Node;
use crate::adapter::disk::SlowDisk;

/// The property that eventually there is always a leader. The time until it holds is the election
/// time, which chapter 9 of Ongaro's thesis also measures.
pub fn has_leader<P: Protocol + Clone + 'static>(
    servers: u8,
    leads: fn(&P::State) -> bool,
) -> Liveness<Node<P>> {
    let servers = usize::from(servers);
    Liveness::eventually_always("a leader exists", move |running| {
        running.iter().any(|it| leads(it.1))
    })
    .tolerating((servers - 1) / 2, 0..servers)
}

/// Prepares a model for sampling. Links are FIFO, as in a deployment. `sync` is the latency of a disk sync.
pub fn with_delays<P, H>(mut check: Check<P, H>, sync: Duration) -> Box<dyn AnyModel>
where
    P: Protocol + Clone + 'static,
    Node<P>: CheckableActor,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    if !sync.is_zero() {
        check = check.hosted(move |node| Box::new(SlowDisk::new(node, sync)));
    }
    Box::new(check.ordered_links())
}
