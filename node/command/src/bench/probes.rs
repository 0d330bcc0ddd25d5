//! The speed of the machine, measured with work that does not depend on Quorate's code.

use std::io::{self, Read, Write};
use std::thread;
use std::time::{Duration, Instant};

use quorate_command::load::{Disk, Range};

use super::Arguments;

/// How long the processors are measured before each round.
const PROBE_TIME: Duration = Duration::from_millis(100);

/// One reading for each round, so that the medians cover the whole run.
#[derive(Default)]
pub(super) struct Probes {
    disks: Vec<Disk>,
    system_calls_per_second: Vec<f64>,
}

impl Probes {
    /// Measures the disk of local clusters. For a baseline, also measures the processors.
    pub(super) fn measure(&mut self, arguments: &Arguments) -> io::Result<()> {
        if arguments.config.is_none() {
            self.disks.push(Disk::measure(&arguments.directory)?);
        }
        if arguments.has_baseline() {
            self.system_calls_per_second.push(calls_of_all_cores()?);
        }
        Ok(())
    }

    pub(super) fn disk(&self) -> Option<Disk> {
        let rates = Vec::from_iter(self.disks.iter().map(|disk| disk.syncs_per_second));
        Some(Disk {
            file_system: self.disks.first()?.file_system.clone(),
            syncs_per_second: Range::of(&rates).median,
        })
    }

    pub(super) fn system_calls_per_second(&self) -> Option<f64> {
        let rates = &self.system_calls_per_second;
        (!rates.is_empty()).then(|| Range::of(rates).median)
    }
}

/// Uses every core, so that the rate also falls if another program is busy.
fn calls_of_all_cores() -> io::Result<f64> {
    let (cores, begin) = (thread::available_parallelism()?.get(), Instant::now());
    thread::scope(|scope| {
        let threads = Vec::from_iter((0..cores).map(|_| scope.spawn(|| calls_per_second(begin))));
        let rates = threads.into_iter().map(|thread| thread.join());
        rates
            .map(|rate| rate.expect("a probe does not panic"))
            .sum()
    })
}

/// Passes a byte through a pipe repeatedly. Like a node's, most of that time is the kernel's.
fn calls_per_second(begin: Instant) -> io::Result<f64> {
    let (mut reader, mut writer) = io::pipe()?;
    let mut calls = 0_u32;
    while calls == 0 || begin.elapsed() < PROBE_TIME {
        writer.write_all(&[0])?;
        reader.read_exact(&mut [0])?;
        calls += 2;
    }
    Ok(f64::from(calls) / begin.elapsed().as_secs_f64())
}
