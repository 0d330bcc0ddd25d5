//! Reports worst-case times for models whose timers have durations.

use std::time::Duration;

use serde::Serialize;

use super::run::RunReport;
use crate::properties::in_milliseconds;

/// The worst-case time to reach the goal of a liveness property. It is reported only if the
/// property holds.
///
/// The time is measured from the moment the network becomes stable. For "P leads to Q", it is
/// measured from the moment P becomes true, if that is later. In JSON, times are in milliseconds.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct WorstCase {
    /// The name of the property.
    pub property: &'static str,
    /// The longest time that any run takes to reach the property's goal, or `None` if there is no
    /// bound. There is no bound if the goal can become true and then false again arbitrarily late.
    #[serde(rename = "milliseconds", serialize_with = "in_milliseconds")]
    pub time: Option<Duration>,
    /// The deadline for reaching the goal, if [`Liveness::within`](crate::Liveness::within) set
    /// one.
    #[serde(rename = "deadline_milliseconds", serialize_with = "in_milliseconds")]
    pub deadline: Option<Duration>,
    /// A run that takes the worst-case time.
    #[serde(skip)]
    pub run: Option<RunReport>,
}

/// A time such as "1,150 ms" or "0.5 ms".
pub(crate) fn milliseconds(time: Duration) -> String {
    let mut whole = time.as_millis().to_string();
    for at in (1..whole.len()).rev().skip(2).step_by(3) {
        whole.insert(at, ',');
    }
    let fraction = format!(".{:06}", time.subsec_nanos() % 1_000_000);
    let fraction = fraction.trim_end_matches('0').trim_end_matches('.');
    format!("{whole}{fraction} ms")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_has_grouped_digits_and_no_trailing_zeros() {
        let times = [0, 500, 900_000, 1_150_000, 1_234_567_010].map(Duration::from_micros);
        assert_eq!(
            times.map(milliseconds),
            ["0 ms", "0.5 ms", "900 ms", "1,150 ms", "1,234,567.01 ms"]
        );
    }
}
