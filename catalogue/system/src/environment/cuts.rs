//! Enumerates the possible network partitions.

use quorate::protocol::{ProcessId, ProcessSet};

/// The maximum number of processes in a model with partitions. The limit exists because n processes
/// can be partitioned in 2<sup>n-1</sup>-1 ways.
pub const PROCESSES_MAX: u16 = 16;

/// Lists every way to split the processes in two. Each item is the side that lacks process 0.
///
/// # Panics
///
/// If there are no processes, or more than [`PROCESSES_MAX`].
pub fn cuts(processes: usize) -> impl Iterator<Item = ProcessSet> {
    let others = processes.checked_sub(1).expect("a process");
    assert!(processes <= usize::from(PROCESSES_MAX));
    (1..1_u16 << others).map(|group| {
        let all = (0..PROCESSES_MAX - 1).filter(move |place| group >> place & 1 == 1);
        all.map(|place| ProcessId(place + 1)).collect()
    })
}

/// Lists every one-way partition. Each is represented by the group whose incoming messages are
/// blocked.
///
/// # Panics
///
/// See [`cuts`].
pub fn one_way_cuts(processes: usize) -> impl Iterator<Item = ProcessSet> {
    let all = (0..PROCESSES_MAX).map(ProcessId).take(processes);
    cuts(processes).flat_map(move |group| {
        let others = all.clone().filter(|process| !group.contains(*process));
        [group, others.collect()]
    })
}
