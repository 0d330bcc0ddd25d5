//! Says in sentences how a history violates the safety properties.

use itertools::Itertools;

use super::{History, SUBMITTED, chosen};

pub(super) fn conflicts(history: &History) -> Vec<String> {
    let mut lines = Vec::new();
    for ((slot, one), (next_slot, other)) in chosen(history).tuple_windows() {
        if slot == next_slot {
            lines.push(format!(
                "In slot {slot}, the values {one:?} and {other:?} were both chosen."
            ));
        }
    }
    for (slot, value) in chosen(history) {
        if !history.contains(&(SUBMITTED, value.clone())) {
            lines.push(format!(
                "In slot {slot}, {value:?} was chosen, but the client never proposed it."
            ));
        }
    }
    if !lines.is_empty() {
        lines.push(format!(
            "The history has pairs of a slot and a value. Slot {SUBMITTED} has the client's commands."
        ));
    }
    lines
}
