//! Decides, with the exact binomial test, whether a given percentage of runs meets a deadline.

/// The significance level. It applies separately to two one-sided tests: that enough runs meet the
/// deadline, and that too few do.
const ERROR: f64 = 0.05;

/// The binomial CDF: P(X ≤ `count`) for X ~ Binomial(`runs`, `chance`).
fn at_most(count: usize, runs: usize, chance: f64) -> f64 {
    // Compute each term in log space, because the first terms underflow in a large sample.
    let terms = (0..=count).scan(runs as f64 * (-chance).ln_1p(), |term, late| {
        let ratio = (runs - late) as f64 / (late + 1) as f64 * chance / (1.0 - chance);
        Some(std::mem::replace(term, *term + ratio.ln()).exp())
    });
    terms.sum()
}

/// In a sample of `runs` runs, `late` runs missed a deadline. Tests whether a random run meets that
/// deadline with a probability of at least `percent`. Returns `None` if the sample is inconclusive.
pub fn meets(percent: f64, late: usize, runs: usize) -> Option<bool> {
    let chance = 1.0 - percent / 100.0;
    if at_most(late, runs, chance) <= ERROR {
        return Some(true);
    }
    (late > 0 && at_most(late - 1, runs, chance) >= 1.0 - ERROR).then_some(false)
}

#[cfg(test)]
mod tests {
    use super::meets;

    #[test]
    fn the_sample_sizes_are_those_of_wilks_and_a_large_sample_is_decided() {
        for (percent, late, runs) in [(95.0, 0, 59), (95.0, 1, 93), (99.0, 0, 299), (99.0, 1, 473)]
        {
            assert_eq!(
                [runs - 1, runs].map(|it| meets(percent, late, it)),
                [None, Some(true)]
            );
        }
        assert_eq!(
            [9_800, 10_000, 10_200].map(|it| meets(99.0, it, 1_000_000)),
            [Some(true), None, Some(false)]
        );
        assert_eq!(meets(99.0, 0, 0), None);
    }
}
