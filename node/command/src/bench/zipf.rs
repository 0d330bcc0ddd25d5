//! Zipf's distribution, for skewed keys.

/// Draws a number below `count`. The probability of `k` is proportional to `(k + 1)^-exponent`.
///
/// This is rejection sampling under the envelope `min(1, x^-exponent)`, so it needs no table.
pub(crate) fn draw(count: u64, exponent: f64) -> u64 {
    let rest = 1.0 - exponent;
    // The general formulas lose their precision near an exponent of 1.
    let is_harmonic = rest.abs() < 1e-6;
    let area = match is_harmonic {
        true => 1.0 + (count as f64).ln(),
        false => ((count as f64).powf(rest) - exponent) / rest,
    };
    loop {
        let x = match fastrand::f64() * area {
            below if below < 1.0 => return 0,
            below if is_harmonic => (below - 1.0).exp(),
            below => (below * rest + exponent).powf(1.0 / rest),
        };
        if fastrand::f64() < (x / (x.floor() + 1.0)).powf(exponent) {
            return (x as u64).min(count - 1);
        }
    }
}
