//! The size of each pair of features.

use std::sync::LazyLock;

use itertools::Itertools;
use quorate::protocol::Protocol;

use super::{Feature, Needs, logs, paxos, two_phase_commit};
use crate::service::{MultiPaxos, Raft, Versioned};

/// The check of two features.
pub(crate) struct Pair {
    pub names: [&'static str; 2],
    pub flags: String,
    pub seconds: f32,
}

pub(crate) static OF_COMMIT: Pairs = LazyLock::new(|| pairs(&two_phase_commit::all()));
pub(crate) static OF_PAXOS: Pairs = LazyLock::new(|| pairs(&paxos::all()));
pub(crate) static OF_RAFT: Pairs = LazyLock::new(|| pairs(&logs::all::<Raft<Versioned>>()));
pub(crate) static OF_MULTI_PAXOS: Pairs =
    LazyLock::new(|| pairs(&logs::all::<MultiPaxos<Versioned>>()));

type Pairs = LazyLock<Vec<Pair>>;

/// Every pair of `features` that one model can have.
fn pairs<P: Protocol, N: Needs>(features: &[Feature<P, N>]) -> Vec<Pair> {
    let mut all = Vec::new();
    for [one, other] in features.iter().array_combinations() {
        let mut needs = N::default();
        (one.needs)(&mut needs);
        (other.needs)(&mut needs);
        if let Some(flags) = needs.flags() {
            all.push(Pair {
                names: [one.name, other.name],
                flags,
                seconds: needs.seconds(),
            });
        }
    }
    all
}

/// The flags of the pair with these `names`, such as `"reads,snapshots"`.
fn size(pairs: &'static [Pair], names: &str) -> &'static str {
    let found = pairs.iter().find(|pair| names.split(',').eq(pair.names));
    &found
        .unwrap_or_else(|| panic!("there is no pair {names}"))
        .flags
}

pub(crate) fn of_commit(names: &str) -> &'static str {
    size(&OF_COMMIT, names)
}

pub(crate) fn of_paxos(names: &str) -> &'static str {
    size(&OF_PAXOS, names)
}

/// Multi-Paxos has the sizes of Raft, except for those that change members.
pub(crate) fn of_logs(names: &str) -> &'static str {
    size(&OF_RAFT, names)
}
