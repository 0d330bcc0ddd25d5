//! Lists the models that the command line offers.

use quorate_checker::entry::{Entry, UsageError, find};

use crate::ledger::LedgerFamily;
use crate::main_protocols::{MULTI_PAXOS, PAXOS, RAFT, TWO_PHASE_COMMIT};
use crate::registers::RegistersFamily;
use crate::replication::protocols::{
    LogBased, OperationBased, PrimaryBackup, QuorumRegisters, StateBased, TConnected, WriteOnce,
};
use crate::roster::RosterFamily;
use crate::sketches::SketchesFamily;
use crate::three_phase_commit::ThreePhaseCommitFamily;

/// All models. This is a `static` because a `const` would make each crate that uses the list
/// compile the models' code again.
pub static MODELS: &[&dyn Entry] = &[
    &TWO_PHASE_COMMIT,
    &PAXOS,
    &RAFT,
    &MULTI_PAXOS,
    &ThreePhaseCommitFamily,
    &RosterFamily,
    &RegistersFamily,
    &PrimaryBackup,
    &TConnected,
    &QuorumRegisters,
    &LogBased,
    &WriteOnce,
    &OperationBased,
    &StateBased,
    &LedgerFamily,
    &SketchesFamily,
];

/// Looks up a model by name.
///
/// # Errors
///
/// If no model has this name.
pub fn model(name: &str) -> Result<&'static dyn Entry, UsageError> {
    find(MODELS, name)
}
