//! The checks that the default run generates from each protocol's features.

use std::sync::LazyLock;

use quorate::protocol::Protocol;
use quorate_checker::entry::UsageError;

use super::{Flags, Method, Model, Row};
use crate::features::{self, Feature, Pair};
use crate::mutants::Code;
use crate::mutants::scenarios::{MultiPaxos, Raft};

static ROWS: LazyLock<Vec<Row>> = LazyLock::new(|| {
    let mut rows = Vec::new();
    for (model, pairs) in [
        ("2pc", features::pairs(&features::two_phase_commit::all())),
        ("paxos", features::pairs(&features::paxos::all())),
        ("raft", features::pairs(&features::logs::all::<Raft>())),
        (
            "multi-paxos",
            features::pairs(&features::logs::all::<MultiPaxos>()),
        ),
    ] {
        rows.extend(pairs.into_iter().map(|pair| row(model, pair)));
    }
    rows
});

fn row(model: &'static str, pair: Pair) -> Row {
    let mut row = Row::new(model, pair.flags.leak(), Method::Search, pair.seconds);
    row.features = Some(pair.names);
    row
}

/// The flags of the pair with these `names`, such as `"reads,snapshots"`.
fn size(model: &str, names: &str) -> &'static str {
    let wanted = names.split_once(',').map(<[&str; 2]>::from);
    let mut rows = Row::pairs().iter();
    let row = rows.find(|row| row.model == model && row.features == wanted);
    row.unwrap_or_else(|| panic!("{model} has no pair {names}"))
        .flags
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

impl Row {
    /// One check for each pair of a protocol's features.
    pub fn pairs() -> &'static [Self] {
        &ROWS
    }
}

impl Model {
    /// Makes the check of `code` demand a run with the features that `--together` names.
    pub(super) fn demand_features<P: Protocol, R: ?Sized, N>(
        &self,
        mut code: Code<P, R>,
        all: &[Feature<P, N>],
    ) -> Result<Code<P, R>, UsageError> {
        code.demanded = features::occurrences(all, self.together())?;
        Ok(code)
    }

    /// For the commands that check no witness.
    pub(super) fn refuse_features(&self) -> Result<(), UsageError> {
        if self.together().is_empty() {
            return Ok(());
        }
        let why = "--together adds a witness, which this command does not check";
        Err(UsageError(why.to_owned()))
    }

    pub(super) fn together(&self) -> &[String] {
        let (Self::TwoPhaseCommit(Flags { together, .. })
        | Self::Paxos(Flags { together, .. })
        | Self::Raft(Flags { together, .. })
        | Self::MultiPaxos(Flags { together, .. })) = self;
        together
    }
}
