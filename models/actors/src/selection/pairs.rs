//! The checks that the default run generates from each protocol's features.

use std::sync::LazyLock;

use quorate::protocol::Protocol;
use quorate_checker::entry::UsageError;

use super::{Flags, Method, Model, Row};
use crate::adapter::Code;
use crate::features::{self, Feature};

static ROWS: LazyLock<Vec<Row>> = LazyLock::new(|| {
    let mut rows = Vec::new();
    for (model, pair) in features::pairs::all() {
        let mut row = Row::new(model, &pair.flags, Method::Search, pair.seconds);
        row.features = Some(pair.names);
        rows.push(row);
    }
    rows
});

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
