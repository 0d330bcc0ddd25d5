//! The flag `--refinement`, which checks the refinement of the actor model at an instance's size.

use clap::{ArgAction, Args};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::UsageError;
use serde::Serialize;
use serde_json::Value;

use crate::refinement::Subject;

mod restarts;
pub(crate) mod settles;

pub use restarts::Restarts;
pub use settles::Settles;

/// The parameters for which the actor models' refinement has no counterpart.
const UNSUPPORTED: [&str; 12] = [
    "absent",
    "batches",
    "breaks_ties",
    "first_lags",
    "first_unheard",
    "hub",
    "keep_alives",
    "keeps_tail",
    "proposals",
    "reads",
    "star",
    "takes_first",
];

/// The parameters of the refinement check.
#[derive(Args, Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub struct Refinement {
    /// Check that every step follows the abstract protocol that `prove` proves
    ///
    /// This checks the actor model at the instance's size, with any number of losses, duplicates
    /// and restarts.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub refinement: bool,
}

/// The refinement check that replaces a model with these parameters, if they have `--refinement`.
pub(crate) fn model(
    parameters: &impl Serialize,
    mutant: Option<&str>,
) -> Option<Result<Box<dyn AnyModel>, UsageError>> {
    let subject = subject(&serde_json::json!(parameters))?;
    Some(subject.and_then(|it| it.check(mutant)))
}

/// The actor model of that check.
pub(crate) fn subject(parameters: &Value) -> Option<Result<Subject, UsageError>> {
    (parameters["refinement"] == true).then(|| {
        let subject = arguments(parameters).and_then(|it| Subject::parse(&it));
        subject.map_err(|why| UsageError(format!("--refinement checks the actor model: {}", why.0)))
    })
}

/// Translates the parameters of one of the four main protocols for [`Subject::parse`].
fn arguments(parameters: &Value) -> Result<String, UsageError> {
    let has = |name: &str| parameters.get(name).is_some();
    let get = |name: &str| {
        let value = &parameters[name];
        value.as_u64().unwrap_or((*value == true).into())
    };
    if let Some(name) = UNSUPPORTED.iter().find(|it| get(it) > 0) {
        let flag = name.replace('_', "-");
        return Err(UsageError(format!("it has no --{flag}")));
    }
    let mut words = if has("participants") {
        format!("2pc --restarts {}", get("crashes"))
    } else if has("acceptors") {
        let quorum = |name| match get(name) {
            0 => get("acceptors") / 2 + 1,
            size => size,
        };
        // The actor model counts the ballots of each proposer.
        let ballots = get("ballots").div_ceil(get("proposers"));
        let (one, two) = (quorum("phase_1"), quorum("phase_2"));
        format!("paxos --ballots {ballots} --quorums {one},{two}")
    } else if has("terms") {
        format!("raft --terms {}", get("terms"))
    } else {
        format!("multi-paxos --ballots {}", get("ballots"))
    };
    let sizes = "participants transactions proposers acceptors learners servers commands slot";
    for name in sizes.split(' ') {
        if has(name) {
            words += &format!(" --{name} {}", get(name));
        }
    }
    for (name, flag) in [
        ("cooperative", "--cooperative"),
        ("inquiries", "--early-timers"),
        ("heartbeats", "--early-timers"),
        ("pre_vote", "--pre-vote"),
        ("check_quorum", "--check-quorum"),
        ("ignores_candidates", "--deployed"),
        ("entries_max", "--single-entries"),
        ("unmarked_max", "--stored-commits"),
    ] {
        if get(name) > 0 {
            words += &format!(" {flag}");
        }
    }
    for (name, flag) in [
        ("snapshots", "--compactors"),
        ("transfers", "--transferors"),
    ] {
        if get(name) > 0 {
            words += &format!(" {flag} {}", get(name).min(get("servers")));
        }
    }
    if parameters["disk"] == "buffered" {
        words += " --lost-writes all";
    }
    Ok(words)
}
