//! What is shown of the models and of the checker: that searches agree, that reductions lose nothing, that each mutant is
//! found, and what holds beyond the instances that have names. One program, for all of it instantiates the same models.

mod actor_system;
mod combinations;
mod comparison;
mod diagram;
mod engines;
mod environment;
mod forgetting;
mod headlines;
mod id_engine;
mod interned;
mod liveness_bounds;
mod membership;
mod mutants;
mod named;
mod nothing_is_lost;
mod parameters;
mod paxos;
mod paxos_bounded_liveness;
mod paxos_liveness;
mod quotients;
mod raft_clients;
mod raft_controls;
mod raft_events;
mod raft_liveness;
mod raft_random;
mod reductions;
mod refinement;
mod register;
mod registers;
mod replication;
mod roster;
mod setters;
mod settling;
mod sketches;
mod subsets;
mod subsumption;
mod swarm;
mod symmetry;
mod three_phase_commit_parameters;
mod time;
mod tours;
// `quorate-system` has no unit tests of its own, which saves building it twice.
#[path = "../../system/src/ids/subsumption/liveness/turns.rs"]
mod turns;
mod two_phase_commit_liveness;
mod two_phase_commit_properties;
mod two_phase_commit_random;
mod two_phase_commit_subsets;
mod walker;
