//! Makes the instances of a protocol. Each is exactly one check, so a size that loses no writes has
//! atomic disks.
//!
//! The sizes are chosen by the bugs that they find per second, and `tests/actors/` plants bugs in each.
//! A sentence may sum up several checks, but it claims only what one of them shows as a whole. It names
//! only the properties that a planted bug violates at that size.

use std::time::Duration;

use quorate_checker::Search;
use quorate_checker::instances::{DEFAULT, Deadline, Instance, Method, Tier};

use super::{ModelSize, Parameters};

/// An instance of the protocol whose size has the type `S`.
pub type InstanceOf<S> = Instance<Parameters<S>>;

/// An instance whose model chooses its own search.
pub fn named<P>(name: &'static str, purpose: &'static str, parameters: P) -> Instance<P> {
    Instance::new(name, purpose, parameters).searched_by(Search::Declared)
}

/// The size to which flags apply, and which `check MODEL` reports.
pub fn default_size<S: ModelSize>() -> InstanceOf<S> {
    let purpose = "the size to which flags apply, and which `check MODEL` reports";
    named(DEFAULT, purpose, Parameters::default()).in_tier(Tier::OnRequest)
}

/// Checks `size` with `method`.
pub fn by<S: ModelSize>(
    method: Method,
    name: &'static str,
    purpose: &'static str,
    size: S,
) -> InstanceOf<S> {
    named(name, purpose, Parameters::exactly(size)).checked_by(method)
}

/// Checks every property, but safety only before stabilisation, which is several times as fast.
pub fn search<S: ModelSize>(name: &'static str, purpose: &'static str, size: S) -> InstanceOf<S> {
    let mut instance = by(Method::Search, name, purpose, size);
    instance.parameters.early_safety = true;
    instance
}

/// Checks only safety before stabilisation.
pub fn safety<S: ModelSize>(name: &'static str, purpose: &'static str, size: S) -> InstanceOf<S> {
    search(name, purpose, size).checked_by(Method::Safety)
}

/// Puts each of `instances` into `tier`.
pub fn in_tier<P>(
    tier: Tier,
    instances: impl IntoIterator<Item = Instance<P>>,
) -> Vec<Instance<P>> {
    instances.into_iter().map(|it| it.in_tier(tier)).collect()
}

/// On links of 30 to 40 ms, 95% of the runs must reach the goal of `property` in time.
pub fn deadline(property: &'static str, milliseconds: u64) -> Deadline {
    Deadline {
        property,
        within: Duration::from_millis(milliseconds),
        percent: 95.0,
        runs: 200,
        delays: [30, 40].map(Duration::from_millis),
        is_from_start: false,
    }
}

/// Samples runs of `size` with message delays.
pub fn delays<S: ModelSize>(deadline: Deadline, size: S) -> InstanceOf<S> {
    let purpose = "random runs with message delays meet a deadline";
    by(Method::Sample(deadline), "delays", purpose, size)
}

/// Samples runs of `size` with the longest links and the slowest disks that nodes support.
pub fn slow_disks<S: ModelSize>(mut deadline: Deadline, size: S) -> InstanceOf<S> {
    deadline.runs = 100;
    deadline.delays = [90, 100].map(Duration::from_millis);
    let purpose = "random runs with long links and slow disks meet a deadline";
    let mut instance = by(Method::Sample(deadline), "slow-disks", purpose, size);
    instance.parameters.sync_ms = Some(300);
    instance
}
