//! How long the default run goes on after a violation.

use std::time::Duration;

use quorate_actors::selection::{Pace, Row};

const SECOND: Duration = Duration::from_secs(1);

/// The first whole second at which `is_overdue` holds.
fn limit(is_overdue: impl Fn(Duration) -> bool) -> u32 {
    (0..100_000).find(|it| is_overdue(SECOND * *it)).unwrap()
}

#[test]
fn a_slower_machine_gives_each_check_and_the_whole_run_more_time() {
    let rows = Row::default_run();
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
    let rows = Row::default_run();
    let of_run =
        |lanes| limit(|it| Pace::new(&rows, lanes).is_overdue(&rows[0], Duration::ZERO, it));
    assert_eq!(of_run(1).div_ceil(2), of_run(2));
}
