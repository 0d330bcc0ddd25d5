//! Runs whole nodes, with their stores and clients, on a virtual clock, network and disk.
//!
//! A seed determines a [`Plan`], and a plan determines every step of its run. `quorate simulate` is
//! the command line, and `docs/evidence/simulation.md` says what is simulated.
//!
//! ```
//! use quorate_simulation::{Plan, Protocol, run};
//!
//! let plan = Plan::new(1, Protocol::Paxos);
//! let outcome = run(&plan);
//! assert!(outcome.violations.is_empty());
//! assert_eq!(outcome.digest, run(&plan).digest);
//! ```

mod bounds;
mod bursts;
mod cluster;
mod drills;
mod durability;
mod events;
mod faults;
mod history;
mod injection;
mod ledger;
mod mix;
mod observer;
mod outages;
mod outcome;
mod overload;
mod paxos;
mod plan;
mod protocol;
mod raft;
mod rest;
mod scenarios;
mod service;
mod settings;
mod shrink;
mod state_machine;
mod workload;
mod world;

pub use events::Event;
pub use faults::Fault;
pub use history::History;
pub use outcome::{Outcome, Violation};
pub use plan::Plan;
pub use protocol::Protocol;
pub use scenarios::run;
pub use shrink::shrink;
pub use world::scheduler::position;

/// The parts from which tests build nodes with planted bugs. They may change in any release.
#[doc(hidden)]
pub mod harness {
    pub use crate::cluster::{Boot, CLUSTER, Cluster, Exit, Running};
    pub use crate::injection::{
        add_client_latency, add_latency, count_dials, inject_faults, isolate, stall, throttle,
    };
    pub use crate::plan::{directed_plan, fast_plan};
    pub use crate::raft::{
        Absence, MemberBoot, read_at_deposed_leader, restart_with_stale_votes, scenario as raft,
    };
    pub use crate::scenarios::run_with;
    pub use crate::state_machine::MachineCluster;
    pub use crate::world::disk::space::leave_free;
    pub use crate::world::disk::{count_writes, crash_after, cut_power};
    pub use crate::world::inspection::levels;
    pub use crate::world::machine::current as current_machine;
    pub use crate::world::scheduler::kill;
    pub use crate::world::{Defects, simulate};
}
