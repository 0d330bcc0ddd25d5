//! Decides when a check has overrun its usual time. A bug can make some checks endless, for example
//! by letting a log grow forever, while others find it at once.

use std::time::Duration;

use crate::families::checks::Row;

/// A check may take this many times as long as usual, and one more second.
const TOLERANCE: f32 = 2.0;

/// The estimate of the machine's speed begins as if checks of this many seconds had taken exactly
/// their listed time. A few short checks then cannot distort it.
const FIRST_SECONDS: f32 = 2.0;

/// Estimates the usual times of checks on this machine, from those that have passed.
#[derive(Clone, Debug)]
pub struct Pace {
    /// The listed seconds of the whole run, for each check that runs at a time.
    run_seconds: f32,
    /// The listed seconds of the checks that have passed.
    listed_seconds: f32,
    /// The seconds that those checks have taken.
    measured_seconds: f32,
}

impl Pace {
    /// The pace of a run that checks `lanes` of its `rows` at a time.
    pub fn new(rows: &[Row], lanes: usize) -> Self {
        let seconds: f32 = rows.iter().filter_map(|row| row.schedule.seconds).sum();
        Self {
            run_seconds: seconds / lanes as f32,
            listed_seconds: FIRST_SECONDS,
            measured_seconds: FIRST_SECONDS,
        }
    }

    /// Notes that the check of `row` has passed in the time `elapsed`.
    pub fn note_pass(&mut self, row: &Row, elapsed: Duration) {
        if let Some(seconds) = row.schedule.seconds {
            self.listed_seconds += seconds;
            self.measured_seconds += elapsed.as_secs_f32();
        }
    }

    /// How much longer than listed the checks take.
    fn factor(&self) -> f32 {
        self.measured_seconds / self.listed_seconds
    }

    /// Whether a check that has taken `elapsed` has overrun its usual time.
    pub fn has_overrun(&self, row: &Row, elapsed: Duration) -> bool {
        let allowed = row
            .schedule
            .seconds
            .map(|it| TOLERANCE * self.factor() * it + 1.0);
        allowed.is_some_and(|it| elapsed.as_secs_f32() > it)
    }

    /// Whether a check that has taken `elapsed` should stop after a failure, if the run has taken
    /// `run_elapsed`.
    pub fn is_overdue(&self, row: &Row, elapsed: Duration, run_elapsed: Duration) -> bool {
        let is_run_late = run_elapsed.as_secs_f32() >= self.factor() * self.run_seconds;
        self.has_overrun(row, elapsed) || row.schedule.seconds.is_some() && is_run_late
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::families::built::Purpose;

    const SECOND: Duration = Duration::from_secs(1);

    fn rows() -> Vec<Row> {
        let mut row = Row::new(Purpose::Check, "model", Vec::new());
        row.schedule.seconds = Some(6.0);
        vec![row; 30]
    }

    /// The first whole second at which `is_overdue` holds.
    fn limit(is_overdue: impl Fn(Duration) -> bool) -> u32 {
        (0..100_000).find(|it| is_overdue(SECOND * *it)).unwrap()
    }

    #[test]
    fn a_slower_machine_gives_each_check_and_the_whole_run_more_time() {
        let rows = rows();
        let limits = |elapsed: Duration| {
            let mut pace = Pace::new(&rows, 2);
            pace.note_pass(&rows[0], elapsed);
            let of_check = limit(|it| pace.is_overdue(&rows[0], it, Duration::ZERO));
            let of_run = limit(|it| pace.is_overdue(&rows[0], Duration::ZERO, it));
            assert!(elapsed < SECOND * of_check && of_check < of_run);
            (of_check, of_run)
        };
        let (fast, slow) = (limits(3 * SECOND), limits(60 * SECOND));
        assert!(fast.0 < 12 && 5 * fast.0 < slow.0 && 5 * fast.1 < slow.1);
    }

    #[test]
    fn twice_as_many_checks_at_a_time_halve_the_time_of_the_run() {
        let rows = rows();
        let of_run =
            |lanes| limit(|it| Pace::new(&rows, lanes).is_overdue(&rows[0], Duration::ZERO, it));
        assert_eq!(of_run(1).div_ceil(2), of_run(2));
    }

    #[test]
    fn a_check_of_unknown_cost_is_never_overdue() {
        let long = 100_000 * SECOND;
        assert!(!Pace::new(&rows(), 2).is_overdue(
            &Row::new(Purpose::Check, "model", Vec::new()),
            long,
            long
        ));
    }
}
