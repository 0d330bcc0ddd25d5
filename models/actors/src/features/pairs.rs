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

static ALL: LazyLock<[(&str, Vec<Pair>); 4]> = LazyLock::new(|| {
    [
        ("2pc", pairs(&two_phase_commit::all())),
        ("paxos", pairs(&paxos::all())),
        ("raft", pairs(&logs::all::<Raft<Versioned>>())),
        ("multi-paxos", pairs(&logs::all::<MultiPaxos<Versioned>>())),
    ]
});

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

/// The pairs of the model with this name on the command line.
pub(crate) fn of(model: &str) -> &'static [Pair] {
    let found = ALL.iter().find(|(own, _)| *own == model);
    found.map_or(&[], |(_, pairs)| pairs)
}

/// The flags of the pair with these `names`, such as `"reads,snapshots"`.
fn size(model: &str, names: &str) -> &'static str {
    let found = of(model)
        .iter()
        .find(|pair| names.split(',').eq(pair.names));
    let pair = found.unwrap_or_else(|| panic!("{model} has no pair {names}"));
    &pair.flags
}

pub(crate) fn of_commit(names: &str) -> &'static str {
    size("2pc", names)
}

pub(crate) fn of_paxos(names: &str) -> &'static str {
    size("paxos", names)
}

/// Multi-Paxos has the sizes of Raft, except for those that change members.
pub(crate) fn of_logs(names: &str) -> &'static str {
    size("raft", names)
}
