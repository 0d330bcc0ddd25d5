//! The protocols of `cargo actors`. Each folder declares the flags, sizes, mutants, notation and
//! sentences of one.

use quorate_checker::entry::Flags;

use crate::selection::{ActorEntry, Model, Row};

mod logs;
pub mod multi_paxos;
pub mod paxos;
pub mod raft;
pub mod two_phase_commit;

/// A new protocol needs one line here.
pub static ALL: &[ActorEntry] = &[
    ActorEntry::of(&two_phase_commit::DECLARATION),
    ActorEntry::of(&paxos::DECLARATION),
    ActorEntry::of(&raft::DECLARATION),
    ActorEntry::of(&multi_paxos::DECLARATION),
];

impl ActorEntry {
    /// The protocol with this name in a report or on the command line.
    ///
    /// # Panics
    ///
    /// If there is no such protocol.
    pub fn named(name: &str) -> &'static Self {
        let has_name = |it: &&Self| [it.names().report, it.names().command].contains(&name);
        ALL.iter().find(has_name).expect("there is such a protocol")
    }
}

impl Model {
    /// All protocols at their default sizes.
    pub fn all() -> Vec<Self> {
        ALL.iter().map(ActorEntry::model).collect()
    }

    /// The same protocol with exactly these `flags`, such as `--ballots 2 --mutant skips-phase-1`.
    ///
    /// # Panics
    ///
    /// If the flags are invalid.
    #[must_use]
    pub fn at(&self, flags: &str) -> Self {
        let flags = Flags::of_text(flags);
        let model = self.sized(&flags.without(["--mutant"]), flags.value("--mutant"));
        model.expect("the flags are valid")
    }
}

impl Row {
    /// The checks of the default run.
    pub fn default_run() -> Vec<Self> {
        let models = Model::all().into_iter();
        models.flat_map(|it| it.default_checks().rows()).collect()
    }

    /// The model at this row's size.
    pub fn sized_model(&self) -> Model {
        ActorEntry::named(self.model)
            .model()
            .at(&self.model_flags())
    }
}
