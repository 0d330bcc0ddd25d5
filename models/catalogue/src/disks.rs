//! Serialises the parameter `--lost-writes`, which several models have.

use quorate_actors::faults::Disks;
use serde::{Serialize, Serializer};

/// Writes the value of `--lost-writes`, so that a report can repeat the flag.
pub(crate) fn serialize_disks<S: Serializer>(disks: &Disks, to: S) -> Result<S::Ok, S::Error> {
    match disks {
        Some(lost) => lost.serialize(to),
        None => to.serialize_str("none"),
    }
}
