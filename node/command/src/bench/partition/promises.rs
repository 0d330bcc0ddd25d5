//! The consistency models that the atlas promises for each kind of replicated object.
//! `tests/catalogue/instances/expectations.rs` checks them against the instances of the models.

use quorate::consistency::Consistency::{self, CausalMemory, Linearizable, Regular, Sequential};
use quorate::consistency::{Agreement, Arbitration, Guarantee};

const READ_YOUR_WRITES: Consistency =
    Consistency::Guarantee(Guarantee::ReadYourWrites, Arbitration::OfAll);
const MONOTONIC_READS: Consistency =
    Consistency::Guarantee(Guarantee::MonotonicReads, Arbitration::OfAll);
const WRITES_FOLLOW_READS: Consistency =
    Consistency::Guarantee(Guarantee::WritesFollowReads, Arbitration::OfEach);

pub const SYNCHRONOUS_BACKUPS: &[Consistency] = &[Linearizable];
pub const ASYNCHRONOUS_BACKUPS: &[Consistency] = &[Linearizable];
pub const READS_AT_BACKUPS: &[Consistency] = &[Sequential, Regular(Agreement::OnWrites)];
pub const T_CONNECTED: &[Consistency] = &[READ_YOUR_WRITES, MONOTONIC_READS, WRITES_FOLLOW_READS];
pub const ABD: &[Consistency] = &[Linearizable];
pub const LAST_WRITER_WINS: &[Consistency] = &[READ_YOUR_WRITES, WRITES_FOLLOW_READS];
pub const ANY_REPLICA: &[Consistency] = &[READ_YOUR_WRITES, WRITES_FOLLOW_READS, MONOTONIC_READS];
pub const CAUSAL_MEMORY: &[Consistency] = &[CausalMemory];
pub const MERGED_REGISTERS: &[Consistency] =
    &[READ_YOUR_WRITES, WRITES_FOLLOW_READS, MONOTONIC_READS];
