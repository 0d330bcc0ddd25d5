//! Enumerates the permutations of interchangeable processes.

use std::sync::atomic::{AtomicBool, AtomicUsize};

use itertools::Itertools;
use quorate::protocol::{Permutation, ProcessId, ProcessSet};

use super::Id;
use super::interned::Memo;
use crate::environment::cuts::PROCESSES_MAX;

/// The permutations that symmetry reduction uses, and the statistics that it collects.
pub struct Symmetry {
    /// Sets of processes that are interchangeable among themselves.
    pub interchangeable: Vec<ProcessSet>,
    /// Every permutation that maps each set in `interchangeable` to itself, paired with its
    /// inverse. The identity comes first.
    pub permutations: Vec<(Permutation, Permutation)>,
    /// Symmetry reduction sorts a state's interchangeable processes by hash. This cache holds the
    /// permutations that sort them; there are several if hashes are equal. The key is the rank of
    /// each process's hash. For example, the hashes `[70, 20, 20]` have the key `[2, 0, 0]`.
    ///
    /// Each value is the id of an interned list of indexes into `permutations`.
    pub sorting: Memo<Ranks, Id>,
    /// The number of states covered so far, counting all distinct permutations of each state.
    pub states: AtomicUsize,
    /// The number of permuted states on which the properties were re-evaluated to check symmetry.
    pub compared: AtomicUsize,
    /// True if a property gave different results on a state and on a permutation of that state.
    pub differs: AtomicBool,
    /// The liveness properties, which are skipped under symmetry reduction.
    pub left_out: Vec<&'static str>,
}

/// Symmetry reduction sorts each set of interchangeable processes by hash. This array holds each
/// process's rank in that order. A hash covers the process's state and outbox, and does not change
/// when process ids are permuted.
pub type Ranks = [u8; PROCESSES_MAX as usize];

impl Symmetry {
    pub fn new(
        interchangeable: Vec<ProcessSet>,
        processes: usize,
        left_out: Vec<&'static str>,
    ) -> Self {
        let identity: Vec<ProcessId> = (0..).map(ProcessId).take(processes).collect();
        let arrangements = interchangeable.iter().map(|alike| {
            let alike: Vec<ProcessId> = alike.iter().collect();
            let count = alike.len();
            alike.into_iter().permutations(count)
        });
        let permutations = arrangements.multi_cartesian_product().map(|arranged| {
            let mut to = identity.clone();
            for (alike, arranged) in interchangeable.iter().zip(arranged) {
                for (from, process) in alike.iter().zip(arranged) {
                    to[from.index()] = process;
                }
            }
            let permutation = Permutation::new(to);
            let inverse = permutation.inverse();
            (permutation, inverse)
        });
        Self {
            permutations: permutations.collect(),
            interchangeable,
            sorting: Memo::default(),
            states: AtomicUsize::new(0),
            differs: AtomicBool::new(false),
            compared: AtomicUsize::new(0),
            left_out,
        }
    }

    /// Lists the indexes of all permutations except the identity. The list is rotated by
    /// `content_hash`, so that a caller that takes only the first index does not always get the
    /// same permutation.
    pub fn others(&self, content_hash: u128) -> impl Iterator<Item = usize> + use<> {
        let others = self.permutations.len() - 1;
        let first = content_hash % others.max(1) as u128;
        (0..others).map(move |next| 1 + (first as usize + next) % others)
    }
}
