//! Makes each measurement of puts long enough to include a snapshot of the system.

use std::time::Duration;

use anyhow::Result;
use quorate_command::load::Measured;

use crate::arguments::Arguments;
use crate::contender::Contender;
use crate::workload::Workload;

/// The factor by which a round may be slower than the trial, and still include a snapshot.
const MARGIN: f64 = 1.4;

/// Estimates the rate of puts in a trial, and extends their time if `--seconds-max` allows that.
pub async fn lengthen(
    contender: &Contender,
    workload: &Workload,
    arguments: &Arguments,
) -> Result<Workload> {
    let puts = contender.puts_per_snapshot(workload);
    let Some(puts) = puts.filter(|_| arguments.seconds_max > workload.time) else {
        return Ok(*workload);
    };
    eprintln!("{workload}, trial: {}", contender.name());
    let trial = contender.measure(workload, &arguments.directory).await?;
    let needed = Duration::from_secs_f64(MARGIN * puts / trial[0].measured.operations_per_second);
    let put_time = match needed <= arguments.seconds_max {
        true => needed.max(workload.time),
        false => workload.time,
    };
    Ok(Workload {
        put_time,
        ..*workload
    })
}

/// A warning if a round had too few puts to be sure of a snapshot.
pub fn warning(contender: &Contender, workload: &Workload, puts: &Measured) -> Option<String> {
    let needed = contender.puts_per_snapshot(workload)?;
    (puts.operations_per_second * workload.put_time.as_secs_f64() < needed).then(|| {
        format!(
            "{} put, {} clients: a round had fewer than {needed:.0} puts, so it may include no snapshot",
            puts.system, puts.clients
        )
    })
}
