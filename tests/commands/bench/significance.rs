//! How often `--baseline` marks a row, in seeded simulations of its statistical test.

use std::f64::consts::TAU;

use fastrand::Rng;

use self::shipped::{Test, critical_t};

#[path = "../../../node/command/src/bench/significance.rs"]
mod shipped;

/// The speed, the messages and the syncs of the 16 rows of `--protocol all`.
const FIGURES: usize = 48;
const RUNS: u32 = 400;

/// The standard deviations are those of logarithms, so 0.1 is about 10%.
#[derive(Clone, Copy, Debug)]
struct Machine {
    rounds: usize,
    /// The standard deviation of a round, in the old and in the new run.
    noise: [f64; 2],
    /// The standard deviation of the change in speed between two runs, which the probes measure.
    drift: f64,
    /// The standard deviation of each figure's own change, and of the probes' error.
    unseen_drift: f64,
    /// The probability that a round has half its speed.
    stalls: f64,
}

const QUIET: Machine = Machine {
    rounds: 5,
    noise: [0.03; 2],
    drift: 0.0,
    unseen_drift: 0.0,
    stalls: 0.0,
};

/// A standard normal value, by the Box-Muller transform.
fn normal(chance: &mut Rng) -> f64 {
    (-2.0 * (1.0 - chance.f64()).ln()).sqrt() * (TAU * chance.f64()).cos()
}

impl Machine {
    fn rounds(self, chance: &mut Rng, level: f64, noise: f64) -> Vec<f64> {
        let round = |_| {
            let stall = if chance.f64() < self.stalls { 0.5 } else { 1.0 };
            stall * (level + noise * normal(chance)).exp()
        };
        (0..self.rounds).map(round).collect()
    }

    /// The share of runs in which a figure is marked, if the code multiplies the first few `figures`
    /// by `factor`. The others are not looked at.
    fn marked_runs(
        self,
        figures: usize,
        factor: f64,
        is_marked: impl Fn(Test, &[f64], &[f64]) -> bool,
    ) -> f64 {
        let (chance, mut marked) = (&mut Rng::with_seed(1), 0);
        for _ in 0..RUNS {
            let drift = self.drift * normal(chance);
            let test = Test {
                comparisons: FIGURES,
                drift: (drift + self.unseen_drift * normal(chance)).abs().exp(),
            };
            let has_mark = (0..figures).any(|_| {
                let level = factor.ln() + drift + self.unseen_drift * normal(chance);
                let old = self.rounds(chance, 0.0, self.noise[0]);
                is_marked(test, &old, &self.rounds(chance, level, self.noise[1]))
            });
            marked += u32::from(has_mark);
        }
        f64::from(marked) / f64::from(RUNS)
    }
}

fn has_changed(test: Test, old: &[f64], new: &[f64]) -> bool {
    let finding = test.compare_times(old, new).unwrap();
    finding.has_risen() || finding.has_fallen()
}

#[test]
fn fewer_than_one_unchanged_run_in_twenty_has_a_mark() {
    let noisy = Machine {
        noise: [0.1; 2],
        ..QUIET
    };
    let drifting = Machine {
        drift: 0.15,
        unseen_drift: 0.04,
        ..QUIET
    };
    for machine in [
        QUIET,
        noisy,
        drifting,
        Machine { rounds: 3, ..noisy },
        Machine {
            rounds: 20,
            ..drifting
        },
        Machine {
            noise: [0.01, 0.2],
            ..QUIET
        },
        Machine {
            stalls: 0.1,
            ..drifting
        },
    ] {
        let share = machine.marked_runs(FIGURES, 1.0, has_changed);
        println!("{share} with {machine:?}");
        assert!(share < 0.05, "{share} with {machine:?}");
    }
}

#[test]
fn a_rule_that_marks_ranges_without_overlap_fails_the_same_simulation() {
    let is_above = |one: &[f64], other: &[f64]| one.iter().all(|a| other.iter().all(|b| a > b));
    let are_apart = |_, old: &[f64], new: &[f64]| is_above(old, new) || is_above(new, old);
    let share = Machine { rounds: 3, ..QUIET }.marked_runs(16, 1.0, are_apart);
    assert!(share > 0.5, "{share}");
}

#[test]
fn a_loss_of_a_third_is_nearly_always_marked_on_a_quiet_machine() {
    let has_fallen =
        |test: Test, old: &[f64], new: &[f64]| test.compare_times(old, new).unwrap().has_fallen();
    let share = QUIET.marked_runs(1, 2.0 / 3.0, has_fallen);
    assert!(share > 0.9, "{share}");
}

#[test]
fn a_count_has_no_allowance_for_drift_but_a_resolution() {
    let test = Test {
        comparisons: FIGURES,
        drift: 1.4,
    };
    let marks = |old: f64, new: f64| {
        let finding = test.compare_counts(&[old; 5], &[new; 3]).unwrap();
        (finding.has_fallen(), finding.has_risen())
    };
    assert_eq!(marks(11.0, 12.0), (false, true));
    assert_eq!(marks(12.0, 11.0), (true, false));
    assert_eq!(marks(0.0, 0.1), (false, true));
    for (old, new) in [(0.0, 0.0), (11.0, 11.0), (11.0, 11.05), (0.001, 0.002)] {
        assert_eq!(marks(old, new), (false, false), "{old} to {new}");
    }
    let noisy = test.compare_counts(&[10.0, 11.0, 12.0], &[11.0, 12.0, 13.0]);
    assert!(!noisy.unwrap().has_risen());
    assert!(!has_changed(test, &[11.0; 5], &[12.0; 5]));
}

#[test]
fn the_critical_values_are_those_of_students_distribution() {
    for (freedom, probability, value) in [
        (2, 0.05, 4.303),
        (3, 0.01, 5.841),
        (4, 0.001, 8.610),
        (9, 0.001, 4.781),
        (120, 0.05, 1.980),
    ] {
        assert!((critical_t(freedom, probability) - value).abs() < 1e-3);
    }
}
