//! Checks a `StateMachine` of your own, with one call in a test.
//!
//! ```no_run
//! use quorate::replicated_log::Register;
//! use quorate_actors::state_machine::MachineCheck;
//!
//! MachineCheck::<Register>::new([1, 2], [()]).assert_properties();
//! ```
//!
//! A model caches its steps and never encodes a value, so it would hide nondeterminism and faults
//! of the codec. The check therefore has two parts:
//!
//! 1. It applies every short sequence of the commands to separately built copies of the machine.
//!    The copies must agree, snapshots must restore them, and all values must survive the
//!    [codec](quorate::codec). One copy is built a second later, which exposes a clock whose value
//!    reaches the state or a reply.
//! 2. It model-checks safety in a small size of each [scenario](crate::service::Name), on Raft and
//!    on Multi-Paxos. Most have one leader and one server down, and the membership change is a
//!    removal. The clients use the first two commands and the first query, so the first
//!    part has covered each state of the machine. [`service`](crate::service) has larger sizes.
//!
//! The machine is its own specification, so test its logic separately. All copies run in one
//! process, so a dependence on the host remains hidden. So does a clock that changes no result
//! within a second, as in `expires <= SystemTime::now()`. Put the time into the command instead.

use derive_where::derive_where;

use crate::service::Machine;

mod fault;
mod outcome;
mod repeatable;
mod scenarios;
mod sequences;

/// No scenario has more commands.
const DEPTH_MIN: usize = 2;
const DEFAULT_DEPTH_MAX: usize = 6;
const DEFAULT_SEQUENCES_MAX: usize = 4096;

/// A check of the state machine `M`. The [module](self) says what it covers.
#[derive_where(Clone, Debug)]
#[must_use = "nothing is checked until you call `assert_properties`"]
pub struct MachineCheck<M: Machine> {
    commands: Vec<M::Command>,
    queries: Vec<M::Query>,
    depth: usize,
}

impl<M: Machine> MachineCheck<M> {
    /// Only these values are checked. Include each variant, and each optional field both with and
    /// without a value.
    pub fn new(
        commands: impl IntoIterator<Item = M::Command>,
        queries: impl IntoIterator<Item = M::Query>,
    ) -> Self {
        let commands = Vec::from_iter(commands);
        let depth = (DEPTH_MIN..=DEFAULT_DEPTH_MAX)
            .rfind(|depth| commands.len().saturating_pow(*depth as u32) <= DEFAULT_SEQUENCES_MAX);
        Self {
            commands,
            queries: Vec::from_iter(queries),
            depth: depth.unwrap_or(DEPTH_MIN),
        }
    }

    /// Checks every sequence of up to `length` commands, but at least of 2. The default is the
    /// greatest length up to 6 that has at most 4,096 sequences. The whole list of commands is
    /// always checked in its own order too.
    pub fn depth(mut self, length: usize) -> Self {
        self.depth = length.max(DEPTH_MIN);
        self
    }

    /// Runs the check, and prints its bounds.
    ///
    /// # Panics
    ///
    /// If there is no command, or the machine has a fault. The message names the fault and the
    /// commands that lead to it.
    #[track_caller]
    pub fn assert_properties(self) {
        assert!(
            !self.commands.is_empty(),
            "the check needs at least one command"
        );
        println!("Checking every sequence of up to {} commands", self.depth);
        if let Err(counterexample) = sequences::check(&self) {
            panic!("{counterexample}");
        }
        scenarios::assert_properties(self);
    }
}
