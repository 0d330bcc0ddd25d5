//! Cuts: the ways in which a network may part.

use quorate::protocol::{ProcessId, ProcessSet};

/// The most processes that a model may have: a partition has 2<sup>n-1</sup>-1 cuts of n processes.
pub const PROCESSES_MAX: u16 = 16;

/// Every way to part `processes` processes in two groups, each once: the group without process 0.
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

/// Every way to cut `processes` processes in one direction: the group that hears nothing of the others, which hear it.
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
