//! The parts of `quorate-actors` that a user's own model reuses. As in a user's tests, the generic code
//! that this suite instantiates is not optimised.

mod clients;
mod command_line;
mod protocol_model;
#[path = "../checker/reports.rs"]
#[expect(dead_code, reason = "other suites use the rest")]
mod reports;
mod service;
mod state_machine;

/// A user's copy of the service compiles outside its package.
#[path = "../../models/actors/src/service/mod.rs"]
#[allow(dead_code, unused_imports, unfulfilled_lint_expectations)]
mod copied_service;

/// So do copies of the four models.
#[path = "../../models/actors/src"]
#[allow(dead_code, unused_imports)]
mod copied_models {
    mod multi_paxos;
    mod paxos;
    mod raft;
    mod two_phase_commit;
}
