//! Decides whether a figure differs between two runs by more than noise and drift can explain.
//!
//! The rounds of a run show its noise, which Welch's t-test on their logarithms allows for. They
//! cannot show drift, which shifts a whole run. The test therefore asks whether the change exceeds
//! a margin, and not whether it exceeds zero. Only times have an allowance for drift.
//!
//! The tolerance of a time is the product of three factors: the test's confidence interval, the
//! larger of the measured changes in the speed of the disk and of the processors, and
//! [`UNSEEN_DRIFT`]. All verdicts of a run share one error probability, by Bonferroni's correction.

use std::f64::consts::FRAC_PI_2;

/// With fewer rounds, a run says too little about its noise.
const ROUNDS_MIN: usize = 3;
/// The probability that chance marks any figure of a run is below this.
const FALSE_MARKS_MAX: f64 = 0.05;
/// The factor by which a time may drift although the machine's probes show nothing.
const UNSEEN_DRIFT: f64 = 1.15;
/// The least change of a count that is marked: this share of it, plus this much per operation.
/// Heartbeats and the operations at the ends of a round add a little even to an exact count.
const COUNT_RESOLUTION: f64 = 0.01;

/// The test for all figures of one run.
#[derive(Clone, Copy)]
pub(super) struct Test {
    /// The number of figures. They share the probability of a false mark equally (Bonferroni).
    pub(super) comparisons: usize,
    /// The factor, at least 1, by which the machine's measured speed differs between the runs.
    pub(super) drift: f64,
}

/// The result for one figure.
pub(super) struct Finding {
    /// The new geometric mean, divided by the old one.
    ratio: f64,
    /// The largest factor, up or down, that noise and drift can explain.
    pub(super) tolerance: f64,
}

impl Finding {
    pub(super) fn has_risen(&self) -> bool {
        self.ratio > self.tolerance
    }

    pub(super) fn has_fallen(&self) -> bool {
        self.ratio < 1.0 / self.tolerance
    }
}

impl Test {
    /// Compares the latencies or throughputs of two runs' rounds. Returns `None` if either run has
    /// too few.
    pub(super) fn compare_times(self, old: &[f64], new: &[f64]) -> Option<Finding> {
        self.compare(old, new, self.drift * UNSEEN_DRIFT)
    }

    /// Like [`Self::compare_times`], for counts per operation.
    pub(super) fn compare_counts(self, old: &[f64], new: &[f64]) -> Option<Finding> {
        // Zero has no logarithm. Adding one also gives the resolution its absolute part.
        let positive = |counts: &[f64]| Vec::from_iter(counts.iter().map(|count| count + 1.0));
        self.compare(&positive(old), &positive(new), 1.0 + COUNT_RESOLUTION)
    }

    /// Compares positive values. `margin` is the factor that is allowed beyond their noise.
    fn compare(self, old: &[f64], new: &[f64], margin: f64) -> Option<Finding> {
        if old.len().min(new.len()) < ROUNDS_MIN {
            return None;
        }
        let (old, new) = (Estimate::of(old), Estimate::of(new));
        let variance = old.variance + new.variance;
        let mut noise = 0.0;
        if variance > 0.0 {
            // The Welch-Satterthwaite equation. Rounding down errs on the safe side.
            let part = |run: &Estimate| (run.variance / variance).powi(2) / run.freedom;
            let freedom = (1.0 / (part(&old) + part(&new))).max(old.freedom.min(new.freedom));
            let probability = FALSE_MARKS_MAX / self.comparisons as f64;
            noise = critical_t(freedom as i32, probability) * variance.sqrt();
        }
        Some(Finding {
            ratio: (new.mean - old.mean).exp(),
            tolerance: noise.exp() * margin,
        })
    }
}

/// The mean of the logarithms of a run's rounds.
struct Estimate {
    mean: f64,
    /// The variance of that mean.
    variance: f64,
    /// The degrees of freedom of that variance.
    freedom: f64,
}

impl Estimate {
    fn of(values: &[f64]) -> Self {
        let count = values.len() as f64;
        let logarithms = values.iter().map(|value| value.ln());
        let mean = logarithms.clone().sum::<f64>() / count;
        let squares: f64 = logarithms.map(|it| (it - mean).powi(2)).sum();
        let freedom = count - 1.0;
        Self {
            mean,
            variance: squares / freedom / count,
            freedom,
        }
    }
}

/// The value that the magnitude of Student's t exceeds with this probability.
///
/// With t = √freedom · tan(angle), the angle's density is proportional to cos(angle)^(freedom − 1).
pub(super) fn critical_t(freedom: i32, probability: f64) -> f64 {
    let wanted = (1.0 - probability) * cosine_integral(freedom - 1, FRAC_PI_2);
    let (mut low, mut high) = (0.0_f64, FRAC_PI_2);
    while high - low > 1e-9 {
        let middle = low.midpoint(high);
        if cosine_integral(freedom - 1, middle) < wanted {
            low = middle;
        } else {
            high = middle;
        }
    }
    f64::from(freedom).sqrt() * high.tan()
}

/// The integral of cos(x)^power from 0 to `angle`, by the reduction formula.
fn cosine_integral(power: i32, angle: f64) -> f64 {
    let (sine, cosine) = angle.sin_cos();
    let mut integral = if power % 2 == 0 { angle } else { sine };
    for step in (2 + power % 2..=power).step_by(2) {
        integral =
            (cosine.powi(step - 1) * sine + f64::from(step - 1) * integral) / f64::from(step);
    }
    integral
}
