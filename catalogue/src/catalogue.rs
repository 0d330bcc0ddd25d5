//! Lists the models that the command line offers.

use quorate_checker::entry::{Entry, UsageError, find};

use crate::ledger::entry::LedgerEntry;
use crate::membership::entry::MembershipEntry;
use crate::multi_paxos::entry::MultiPaxosEntry;
use crate::paxos::entry::PaxosEntry;
use crate::raft::entry::RaftEntry;
use crate::registers::RegistersEntry;
use crate::replication::protocols::{
    LogBased, OperationBased, PrimaryBackup, QuorumRegisters, StateBased, TConnected, WriteOnce,
};
use crate::roster::entry::RosterEntry;
use crate::sketches::entry::SketchesEntry;
use crate::three_phase_commit::entry::ThreePhaseCommitEntry;
use crate::two_phase_commit::entry::TwoPhaseCommitEntry;

/// All models. This is a `static` because a `const` would make each crate that uses the list
/// compile the models' code again.
pub static MODELS: &[&dyn Entry] = &[
    &TwoPhaseCommitEntry,
    &PaxosEntry,
    &RaftEntry,
    &MultiPaxosEntry,
    &ThreePhaseCommitEntry,
    &MembershipEntry,
    &RosterEntry,
    &RegistersEntry,
    &PrimaryBackup,
    &TConnected,
    &QuorumRegisters,
    &LogBased,
    &WriteOnce,
    &OperationBased,
    &StateBased,
    &LedgerEntry,
    &SketchesEntry,
];

/// Looks up a model by name.
///
/// # Errors
///
/// If no model has this name.
pub fn model(name: &str) -> Result<&'static dyn Entry, UsageError> {
    find(MODELS, name)
}
