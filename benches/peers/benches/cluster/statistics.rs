//! Summaries of repeated measurements.

/// The element with the median key, or the lower of the two in the middle.
pub fn median_by<T>(values: &[T], key: impl Fn(&T) -> f64) -> &T {
    let mut sorted: Vec<&T> = values.iter().collect();
    sorted.sort_by(|one, other| key(one).total_cmp(&key(other)));
    sorted[(sorted.len() - 1) / 2]
}

/// The median and the range of one or more values.
pub struct Spread {
    pub median: f64,
    pub minimum: f64,
    pub maximum: f64,
}

impl Spread {
    pub fn of(values: Vec<f64>) -> Self {
        Self {
            median: *median_by(&values, |value| *value),
            minimum: values.iter().copied().fold(f64::INFINITY, f64::min),
            maximum: values.iter().copied().fold(f64::NEG_INFINITY, f64::max),
        }
    }
}
