//! Two models as `System`s, which the tests in `tests/specs` compare with TLC. No command checks
//! them.

pub mod quorum_registers;
pub mod three_phase_commit;
