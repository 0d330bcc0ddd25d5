//! Two-phase commit, Paxos, Raft and Multi-Paxos, with the families of `cargo actors`. The catalogue
//! adds instances, the guide's runs, tours and `--refinement` to each.

mod family;
mod guide;
mod multi_paxos;
mod parameters;
mod paxos;
pub mod paxos_cost;
mod raft;
mod two_phase_commit;

use family::Extended;

pub(crate) static TWO_PHASE_COMMIT: Extended<two_phase_commit::TwoPhaseCommit> = Extended::NEW;
pub(crate) static PAXOS: Extended<paxos::Paxos> = Extended::NEW;
pub(crate) static RAFT: Extended<raft::Raft> = Extended::NEW;
pub(crate) static MULTI_PAXOS: Extended<multi_paxos::MultiPaxos> = Extended::NEW;
