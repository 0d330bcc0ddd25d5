//! What a protocol declares, so that `cargo actors` has it.

use std::fmt::Debug;
use std::net::SocketAddrV4;
use std::time::Duration;

use clap::{ArgMatches, Args, Command};
use quorate::protocol::Protocol;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Label, Purpose, UsageError};
use serde_json::Value;

use super::choice::{Choice, Planted};
use super::rows::DefaultChecks;
use super::sampled::SampledLine;
use crate::assertions::Assertions;
use crate::service::{Name, Scenario};
use crate::spawn::Cluster;

/// A protocol of `cargo actors`.
#[derive(Debug)]
pub struct Declaration {
    pub names: Names,
    /// The protocol in a line.
    pub summary: &'static str,
    /// Explains the abbreviations in a counterexample.
    pub notation: &'static str,
    pub examples: Examples,
    /// Adds the flags of the size.
    pub flags: fn(Command) -> Command,
    /// The long names of the flags that `-h` lists. `--help` lists all.
    pub common_flags: &'static [&'static str],
    /// Reads the flags of the size.
    pub size: ReadSize,
    /// The planted bugs.
    pub mutants: fn() -> Vec<Planted>,
    pub checks: fn() -> DefaultChecks,
    pub sampled_lines: fn() -> Vec<SampledLine>,
    /// Set if each seed of `simulate` draws a model of its own.
    pub draw: Option<Draw>,
}

pub type ReadSize = fn(&ArgMatches, &Choice) -> Result<Box<dyn Size>, UsageError>;

/// Draws the model of a seed, with the given number of servers if there is one.
pub type Draw = fn(u64, Option<u8>, &Choice) -> Result<Drawn, UsageError>;

/// The model of one walk.
pub struct Drawn {
    pub check: Box<dyn AnyModel>,
    /// A JSON object.
    pub parameters: Value,
}

/// The names of a model.
#[derive(Clone, Copy, Debug)]
pub struct Names {
    /// The name in JSON.
    pub report: &'static str,
    /// The name on the command line.
    pub command: &'static str,
    /// The name in headings.
    pub heading: &'static str,
    /// The heading of a user's variant.
    pub(crate) variant: &'static str,
}

/// The parts of the help's examples that differ between the protocols.
#[derive(Debug)]
pub struct Examples {
    /// A size that takes about a second or less.
    pub small: &'static str,
    pub mutant: &'static str,
    /// The flags of a check that shows another side of the model.
    pub further: &'static str,
    /// Whether that check finds a violation.
    pub further_fails: bool,
}

/// Gives addresses to a number of processes.
pub type Addresses<'a> = &'a dyn Fn(usize) -> Result<Vec<SocketAddrV4>, String>;

/// One size of a protocol's model.
pub trait Size: Debug + Send + Sync {
    /// A JSON object with one entry for each flag.
    fn parameters(&self) -> Value;

    /// The size in words, such as "3 servers, 2 terms, 1 command".
    fn bounds(&self) -> String;

    /// The part of the size that matters without bounds, such as "5 servers".
    fn processes(&self) -> String;

    /// The names of the assertions that the protocol has with any options.
    fn assertions(&self) -> Vec<&'static str>;

    /// Adds what a report must say about this size.
    fn describe(&self, _label: &mut Label, _purpose: Purpose, _choice: &Choice) {}

    /// The scenario with clients, if the flags choose one.
    fn scenario(&self) -> Option<&(Name, Scenario)> {
        None
    }

    fn can_lose_writes(&self) -> bool {
        true
    }

    /// The flags that shrink this size until it takes only seconds with lost writes, one text for each
    /// resulting size. Such disks disable the symmetry and `spent`, which larger sizes need. An empty
    /// text means that this size is small enough.
    ///
    /// A variant keeps its servers or acceptors, because its quorums may need all of them.
    fn smaller(&self, is_variant: bool) -> Vec<String>;

    /// The model with its properties.
    fn check(&self, choice: &Choice) -> Result<Box<dyn AnyModel>, UsageError>;

    /// The model for runs with message delays. Each disk sync takes the time `sync`.
    fn sampled(&self, choice: &Choice, sync: Duration) -> Result<Box<dyn AnyModel>, UsageError>;

    /// Prepares the actors to run over UDP.
    fn cluster(&self, choice: &Choice, addresses: Addresses<'_>) -> Result<Cluster, UsageError>;
}

/// The value that `S` has if no flag is given.
pub fn by_default<S: Args>() -> S {
    let matches = S::augment_args(Command::new("size")).get_matches_from(["size"]);
    S::from_arg_matches(&matches).expect("every flag has a default")
}

pub fn names_of<P: Protocol>(assertions: Assertions<P>) -> Vec<&'static str> {
    let all = assertions.with_disk_checks();
    all.iter().map(|(name, _)| name).collect()
}

/// The flag that lowers a number to `smaller`, or nothing if the number has that value already.
pub fn lowering(flag: &str, own: u8, smaller: u8) -> String {
    if smaller == own {
        String::new()
    } else {
        format!(" --{flag}={smaller}")
    }
}
