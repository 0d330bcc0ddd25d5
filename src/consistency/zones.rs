//! Checks a register for linearizability without a search, if no value is written more than once.
//!
//! A value's *cluster* consists of its write and the reads that return it. The cluster's *zone* is
//! the interval between the cluster's earliest return and its latest invocation.
//!
//! * In a *forward* zone, the return comes first. The register must hold the value throughout the
//!   zone.
//! * Any other zone is *backward*. All of the cluster's operations are in progress throughout the
//!   zone.
//!
//! A history is linearizable if and only if it meets three conditions (Gibbons, Korach: *Testing
//! Shared Memories*, SIAM J. Comput. 26(4), 1997, theorem 4.2):
//!
//! 1. No read precedes the write of its value.
//! 2. No two forward zones overlap.
//! 3. No backward zone lies inside a forward zone.

use alloc::vec;
use alloc::vec::Vec;

use hashbrown::HashMap;

use super::history::{Moment, Operation};
use super::specification::{Access, Call, Specification, access};

/// Whether the history is linearizable.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Zones {
    /// A linearization, as indices into the input.
    Order(Vec<usize>),
    /// The indices of a subhistory that is not linearizable.
    Contradiction(Vec<usize>),
}

/// The write and the reads of one value.
struct Cluster {
    /// `None` for the initial value, which is written at [`BEFORE_ALL`].
    write: Option<usize>,
    reads: usize,
    /// The earliest return, and the operation that returned.
    first_return: (Moment, Option<usize>),
    /// The latest invocation, and the operation that was invoked.
    last_invocation: (Moment, Option<usize>),
}

/// A time before every event. [`moments`] adds one to all times, so that no event has this time.
const BEFORE_ALL: Moment = 0;

impl Cluster {
    fn of_initial_value() -> Self {
        Self {
            write: None,
            reads: 0,
            first_return: (BEFORE_ALL, None),
            last_invocation: (BEFORE_ALL, None),
        }
    }

    fn of_write<Q, A>(place: usize, write: &Operation<Q, A>) -> Self {
        let (invoked, returned) = moments(write);
        Self {
            write: Some(place),
            reads: 0,
            first_return: (returned, Some(place)),
            last_invocation: (invoked, Some(place)),
        }
    }

    fn add_read<Q, A>(&mut self, place: usize, read: &Operation<Q, A>) {
        self.reads += 1;
        let (invoked, returned) = moments(read);
        if returned < self.first_return.0 {
            self.first_return = (returned, Some(place));
        }
        if invoked > self.last_invocation.0 {
            self.last_invocation = (invoked, Some(place));
        }
    }

    fn is_forward(&self) -> bool {
        self.first_return.0 < self.last_invocation.0
    }

    fn left(&self) -> Moment {
        self.first_return.0.min(self.last_invocation.0)
    }

    fn right(&self) -> Moment {
        self.first_return.0.max(self.last_invocation.0)
    }

    /// The write, and the operations that determine the zone's endpoints.
    fn witnesses(&self) -> impl Iterator<Item = usize> {
        let witnesses = [self.write, self.first_return.1, self.last_invocation.1];
        witnesses.into_iter().flatten()
    }
}

/// The invocation and response times, each increased by one to come after `BEFORE_ALL`.
fn moments<Q, A>(operation: &Operation<Q, A>) -> (Moment, Moment) {
    let returned = operation.returned.unwrap_or(Moment::MAX);
    (
        operation.invoked.saturating_add(1),
        returned.saturating_add(1),
    )
}

/// Checks the operations of one object. Returns `None` unless they are reads and writes of a
/// register, and all written values are unique.
pub(super) fn zones<S: Specification>(specification: &S, operations: &[&Call<S>]) -> Option<Zones> {
    let accesses = || operations.iter().map(|call| access(specification, call));
    let initial = specification.as_register()?.initial_value();
    let mut clusters = vec![Cluster::of_initial_value()];
    let mut of_value: HashMap<&S::Value, usize> = HashMap::from_iter([(initial, 0)]);
    for (place, access) in accesses().enumerate() {
        match access? {
            Access::Write(value) => {
                if of_value.insert(value, clusters.len()).is_some() {
                    return None;
                }
                clusters.push(Cluster::of_write(place, operations[place]));
            }
            Access::Read(_) | Access::Unread => {}
            Access::Swap { .. } | Access::FailedSwap { .. } => return None,
        }
    }
    let mut cluster_of = vec![None; operations.len()];
    for (place, access) in accesses().enumerate() {
        match access? {
            Access::Write(value) => cluster_of[place] = of_value.get(value).copied(),
            Access::Read(value) => {
                let Some(cluster) = of_value.get(value).copied() else {
                    return Some(Zones::Contradiction(vec![place]));
                };
                let write = clusters[cluster].write;
                if let Some(write) = write
                    && operations[place].precedes(operations[write])
                {
                    return Some(Zones::Contradiction(vec![place, write]));
                }
                clusters[cluster].add_read(place, operations[place]);
                cluster_of[place] = Some(cluster);
            }
            _ => {}
        }
    }
    let has_effect = |cluster: &Cluster| {
        let write = cluster.write.map(|write| operations[write]);
        cluster.reads > 0 || write.is_none_or(|write| write.returned.is_some())
    };
    let mut by_left: Vec<usize> = (0..clusters.len()).collect();
    by_left.retain(|cluster| has_effect(&clusters[*cluster]));
    by_left.sort_by_cached_key(|cluster| {
        let cluster = &clusters[*cluster];
        (cluster.left(), cluster.is_forward(), cluster.right())
    });
    if let Some((one, other)) = contradiction(&clusters, &by_left) {
        let mut witnesses: Vec<usize> = one.witnesses().chain(other.witnesses()).collect();
        witnesses.sort_unstable();
        witnesses.dedup();
        return Some(Zones::Contradiction(witnesses));
    }
    Some(Zones::Order(order(
        operations,
        &clusters,
        &by_left,
        &cluster_of,
    )))
}

/// Finds two clusters whose zones conflict. `by_left` is sorted by the zones' left endpoints.
fn contradiction<'a>(
    clusters: &'a [Cluster],
    by_left: &[usize],
) -> Option<(&'a Cluster, &'a Cluster)> {
    let mut forward: Option<&Cluster> = None;
    for cluster in by_left.iter().map(|cluster| &clusters[*cluster]) {
        if let Some(forward) = forward {
            let overlaps = cluster.left() < forward.right();
            let is_inside = forward.left() < cluster.left() && cluster.right() < forward.right();
            if (cluster.is_forward() && overlaps) || is_inside {
                return Some((forward, cluster));
            }
        }
        if cluster.is_forward() {
            forward = Some(cluster);
        }
    }
    None
}

/// Orders the clusters by their left endpoints, with each write before its reads. If no zones
/// conflict, this order respects real time.
fn order<Q, A>(
    operations: &[&Operation<Q, A>],
    clusters: &[Cluster],
    by_left: &[usize],
    cluster_of: &[Option<usize>],
) -> Vec<usize> {
    let mut order = Vec::with_capacity(operations.len());
    // For each cluster, the position in `order` for its next read.
    let mut next = vec![None; clusters.len()];
    for cluster in by_left {
        let Cluster { write, reads, .. } = clusters[*cluster];
        order.extend(write);
        next[*cluster] = Some(order.len());
        order.resize(order.len() + reads, usize::MAX);
    }
    for (place, cluster) in cluster_of.iter().enumerate() {
        if let Some(cluster) = *cluster
            && clusters[cluster].write != Some(place)
            && let Some(next) = &mut next[cluster]
        {
            order[*next] = place;
            *next += 1;
        }
    }
    for cluster in by_left {
        let end = next[*cluster].expect("it has a place");
        order[end - clusters[*cluster].reads..end].sort_by_key(|read| operations[*read].invoked);
    }
    order
}
