//! The runs that the guide shows for the four main protocols, each as a small actor model.
//!
//! Three of them are known limits, which a fair run repeats forever. Finding such a run needs no
//! exhaustive search, so those models keep only the states that can belong to it.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::{FixedInstance, InstanceSummary};
use serde_json::json;

mod duel;
mod gone_for_good;
mod split_votes;
mod star;

/// One of these runs.
struct Run {
    /// The name of its model in the catalogue.
    model: &'static str,
    instance: &'static str,
    summary: &'static str,
    bounds: &'static str,
    /// The command that checks other sizes of the protocol.
    command: &'static str,
    check: fn() -> Box<dyn AnyModel>,
}

const RUNS: [Run; 4] = [
    Run {
        model: "two-phase-commit",
        instance: "gone-for-good",
        summary: "a permanent crash blocks the protocol",
        bounds: "2 participants, 1 transaction, 1 permanent crash",
        command: "cargo actors check 2pc",
        check: gone_for_good::check,
    },
    Run {
        model: "paxos",
        instance: "duel",
        summary: "duelling proposers can livelock",
        bounds: "2 proposers, 2 acceptors, any number of ballots, at most 4 messages in flight",
        command: "cargo actors check paxos",
        check: duel::check,
    },
    Run {
        model: "raft",
        instance: "split-votes",
        summary: "split votes can repeat forever under asynchrony",
        bounds: "3 servers, any number of terms, one term at a time",
        command: "cargo actors check raft",
        check: split_votes::check,
    },
    Run {
        model: "multi-paxos",
        instance: "star",
        summary: "the centre of a star leads and commits, although its log lags",
        bounds: "4 servers in a star, with Pre-Vote",
        command: "cargo actors check multi-paxos",
        check: star::check,
    },
];

/// The runs of one of the catalogue's models.
pub(crate) fn instances(model: &'static str) -> impl Iterator<Item = FixedInstance> {
    let runs = RUNS.into_iter().filter(move |run| run.model == model);
    runs.map(|run| FixedInstance {
        listed: InstanceSummary {
            model: run.model,
            instance: run.instance,
            summary: run.summary,
            flags: String::new(),
            by_default: true,
            is_deep: false,
            is_generated: false,
            parameters: json!({ "bounds": run.bounds }),
        },
        command: run.command.to_owned(),
        model: Box::new(run.check),
    })
}
