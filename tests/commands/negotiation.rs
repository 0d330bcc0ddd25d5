//! Connections whose negotiation a restart interrupts, on a simulated clock.

use std::time::Duration;

use quorate_node::environment::sleep;
use quorate_simulation::harness::{kill, levels};

use crate::uneven_disks::on_both_logs;

#[test]
fn a_peer_that_restarts_during_the_negotiation_is_not_taken_for_an_older_program() {
    on_both_logs(async |_| {
        for step in 0..100 {
            kill(1);
            sleep(Duration::from_millis(1) * step).await;
            kill(2);
            sleep(Duration::from_secs(1)).await;
            let levels = levels(2).await.unwrap();
            let lacks_reports = levels
                .excess()
                .any(|it| it.name.contains("without a report"));
            assert!(!lacks_reports, "after {step} steps");
        }
    });
}
