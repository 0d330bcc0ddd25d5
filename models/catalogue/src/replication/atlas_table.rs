//! The atlas: tables of the guarantees that each replicated object provides in each environment.
//!
//! This module only formats existing reports, and runs no model. Both the `atlas` command and each
//! model's own report use it.

use std::collections::BTreeMap;

use itertools::Itertools;
use quorate_checker::entry::UsageError;
use quorate_checker::report::{AddedTable, Cell, PropertyReport, Report, json_line};
use serde::Serialize;

use super::delays::Delays;
use super::promise::Promise;

/// A replicated object of the atlas.
#[derive(Clone, Copy)]
pub struct Listed {
    /// The name for `cap --object`.
    pub short_name: &'static str,
    /// The name in JSON.
    pub name: &'static str,
    title: &'static str,
    pub model: &'static str,
    pub instance: &'static str,
}

const fn listed([short_name, title, model, instance, name]: [&'static str; 5]) -> Listed {
    Listed {
        short_name,
        name,
        title,
        model,
        instance,
    }
}

/// The objects to compare. Each has its short name, its title, its model, its instance and its name
/// in JSON.
#[rustfmt::skip]
pub const OBJECTS: [Listed; 22] = [
    listed(["single-copy", "single copy", "primary-backup", "one-copy",
        "one copy"]),
    listed(["primary-backup", "primary-backup, sync", "primary-backup", "default",
        "primary and backup, synchronous"]),
    listed(["backup-reads", "primary-backup, sync, backup reads", "primary-backup", "reads-anywhere",
        "… synchronous, reads anywhere"]),
    listed(["async-backup", "primary-backup, async", "primary-backup", "asynchronous",
        "… asynchronous"]),
    listed(["async-backup-reads", "primary-backup, async, backup reads", "primary-backup", "asynchronous-reads-anywhere",
        "… asynchronous, reads anywhere"]),
    listed(["t-connected", "t-connected register", "t-connected", "default",
        "a centre, or a time-out (t-connected)"]),
    listed(["raft", "Raft log", "log-based", "default",
        "a log by consensus (Raft)"]),
    listed(["raft-local-reads", "Raft log, local reads", "log-based", "local-reads",
        "… reads of the process's own replica"]),
    listed(["paxos", "write-once register (Paxos)", "write-once", "default",
        "written once, a decree each (Paxos)"]),
    listed(["abd", "ABD", "quorum-registers", "default",
        "quorums, two phases (ABD)"]),
    listed(["abd-single-writer", "ABD, single writer", "quorum-registers", "one-writer",
        "… one writer, without query phase"]),
    listed(["abd-no-write-back", "ABD, no write-back", "quorum-registers", "no-write-back",
        "… reads without write-back"]),
    listed(["lww-quorums", "LWW quorums", "quorum-registers", "last-writer-wins",
        "quorums, last writer wins"]),
    listed(["lww-single-writer", "LWW quorums, single writer", "quorum-registers", "last-writer-wins-one-writer",
        "… one writer"]),
    listed(["lww-any-replica", "LWW, any one replica", "quorum-registers", "any-replica",
        "one replica of several, last writer wins"]),
    listed(["lww-local-replica", "LWW, local replica", "quorum-registers", "own-replica",
        "… each client at a replica of its own"]),
    listed(["causal-memory", "causal memory", "operation-based", "memory",
        "causal memory"]),
    listed(["op-register", "op-based LWW register", "operation-based", "register",
        "… last writer wins"]),
    listed(["op-set", "op-based OR-set", "operation-based", "default",
        "set by operation (OR-set)"]),
    listed(["state-register", "state-based LWW register", "state-based", "register",
        "register by state, last writer wins"]),
    listed(["state-counter", "state-based PN-counter", "state-based", "counter",
        "counter by state (PN-counter)"]),
    listed(["state-set", "state-based OR-set", "state-based", "default",
        "set by state (OR-set)"]),
];

/// Looks up the display title for `name` in `OBJECTS`. Returns `name` itself if it is not listed
/// there, as with the name of a mutant.
pub fn title(name: &str) -> &str {
    let object = OBJECTS.into_iter().find(|object| object.name == name);
    object.map_or(name, |object| object.title)
}

/// An environment in which the replicated objects are checked: a set of network and timing
/// assumptions. Each environment has its own table of results.
pub struct Surroundings {
    /// The environment's name in the JSON output.
    pub name: &'static str,
    /// The heading of this environment's table.
    pub heading: &'static str,
    /// The flags that select the environment.
    pub flags: &'static str,
    /// Whether to try every permanent partition.
    pub partitions: bool,
    /// The only model that is checked in this environment, if the others are not.
    pub only: Option<&'static str>,
}

pub const ENVIRONMENTS: [Surroundings; 3] = [
    Surroundings {
        name: "unreliable: messages are lost, repeated and overtaken until the system stabilises",
        heading: "Unreliable: messages are lost, duplicated and reordered until the system stabilises",
        flags: "",
        partitions: false,
        only: None,
    },
    Surroundings {
        name: "cut for good: at some moment the network parts into two groups, any two, for ever",
        heading: "Permanent partition: the network splits into any two groups",
        flags: "--restarts false",
        partitions: true,
        only: None,
    },
    Surroundings {
        name: "timely: no timer fires before all messages have arrived",
        heading: "Timely: no message is lost, and no timer fires while one is in flight",
        flags: "--timers accurate --restarts false",
        partitions: false,
        only: Some("t-connected"),
    },
];

/// The index in `ENVIRONMENTS` of the unreliable network.
pub const UNRELIABLE: usize = 0;
/// The index in `ENVIRONMENTS` of the permanent partition.
pub const CUT: usize = 1;

/// The results of checking one replicated object, such as a primary-backup register.
pub struct Checked<'a> {
    pub name: &'static str,
    pub delays: Delays,
    pub report: &'a Report,
}

/// Builds a table of the guarantees that `model`'s replicated objects provide in an unreliable
/// network. Each object is an instance of the model, and gets a row if it has a report in
/// `reports`.
///
/// `delays` takes the name of an instance, and returns its read and write latency in message
/// delays.
pub fn of_model(
    model: &str,
    reports: &[Report],
    delays: &dyn Fn(&str) -> Result<Delays, UsageError>,
) -> Vec<AddedTable> {
    let objects = OBJECTS.into_iter();
    let objects = objects.filter(|object| object.model == model);
    let checked = objects.filter_map(|Listed { name, instance, .. }| {
        let report = reports.iter().find(|report| report.instance == instance)?;
        let delays = delays(instance).expect("each row has an instance");
        Some(Checked {
            name,
            delays,
            report,
        })
    });
    let environment = &ENVIRONMENTS[UNRELIABLE];
    vec![AddedTable {
        heading: environment.heading.to_owned(),
        ..table(environment.name.to_owned(), &checked.collect_vec())
    }]
}

/// Returns the strongest satisfied consistency models if `holds`, else the weakest violated ones.
/// `follows(a, b)` must say whether the verdict on model `a` follows from the verdict on model `b`.
fn extremes(
    report: &Report,
    holds: bool,
    follows: fn(of: Promise, from: Promise) -> bool,
) -> Vec<&PropertyReport> {
    let judged = report.properties.iter().filter_map(|property| {
        let promise: Promise = property.name.parse().ok()?;
        let is_model = matches!(promise, Promise::Consistency(_));
        (is_model && property.holds == Some(holds)).then_some((promise, property))
    });
    let judged: Vec<(Promise, &PropertyReport)> = judged.collect();
    let is_needless = |promise: Promise| {
        let mut others = judged.iter().filter(|(other, _)| *other != promise);
        others.any(|(other, _)| follows(promise, *other))
    };
    let needed = judged.iter().filter(|(promise, _)| !is_needless(*promise));
    needed.map(|(_, property)| *property).collect()
}

/// The name of a consistency model, shortened to fit a column: see [`LEGEND`].
fn abbreviated(property: &PropertyReport) -> String {
    property.name.replace("-in-one-order", "*")
}

/// The strongest consistency models that hold.
fn kept(report: &Report) -> String {
    let kept = extremes(report, true, |of, from| from.implies(of));
    match &kept[..] {
        [] => "–".to_owned(),
        kept => kept.iter().copied().map(abbreviated).join(", "),
    }
}

/// The weakest violated consistency models, each with the length of a counterexample.
fn broken(report: &Report) -> String {
    let broken = extremes(report, false, |of, from| of.implies(from));
    let broken = broken
        .iter()
        .map(|property| format!("{} ({})", abbreviated(property), steps(property)));
    let broken = broken.collect_vec();
    match broken.is_empty() {
        true => "–".to_owned(),
        false => broken.join(", "),
    }
}

pub fn steps(property: &PropertyReport) -> usize {
    let run = property.counterexample.as_ref();
    run.map_or(0, |run| run.steps.len())
}

/// The report on one guarantee, or `None` if it was not checked. A guarantee is skipped if it does
/// not apply, or if a checked guarantee implies it.
pub fn property(report: &Report, promise: Promise) -> Option<&PropertyReport> {
    let mut properties = report.properties.iter();
    properties.find(|property| property.name == promise.name())
}

/// True if the search showed that the guarantee `promise` holds.
///
/// `AtOnce` (every request is answered immediately) implies `Available`, and `SameAtEveryMoment` implies
/// `Convergent`.
///
/// This function does not infer a weaker consistency model from a stronger one, because the weaker
/// model may be undefined for the object's data type.
pub fn is_kept(report: &Report, promise: Promise) -> bool {
    let holds = |promise| property(report, promise).is_some_and(|claim| claim.holds == Some(true));
    let mut stronger = [Promise::AtOnce, Promise::SameAtEveryMoment].into_iter();
    holds(promise) || stronger.any(|it| it.implies(promise) && holds(it))
}

/// The verdict on a guarantee, in a word or two.
fn verdict(report: &Report, promise: Promise) -> String {
    match property(report, promise) {
        _ if promise == Promise::Available && is_kept(report, Promise::AtOnce) => {
            "immediate".to_owned()
        }
        None if is_kept(report, promise) => "yes".to_owned(),
        None => "–".to_owned(),
        Some(property) => match property.holds {
            Some(true) => "yes".to_owned(),
            Some(false) => format!("no ({})", steps(property)),
            None => "undecided".to_owned(),
        },
    }
}

const LEGEND: &str = "\
satisfies: the strongest models that hold; violates: the weakest that do not
(n): steps in a counterexample; –: none, or not checked
*: with one order of writes for all sessions; LWW: last writer wins
delays: message delays of a write and of a read";

/// Builds a table that shows which guarantees each replicated object in `checked` provides.
pub fn table(heading: String, checked: &[Checked<'_>]) -> AddedTable {
    let row = |&Checked {
                   name,
                   delays,
                   report,
               }: &Checked<'_>| {
        let Delays { write, read } = delays;
        let words = [
            title(name).to_owned(),
            kept(report),
            broken(report),
            verdict(report, Promise::Available),
            verdict(report, Promise::Convergent),
            verdict(report, Promise::SameAtEveryMoment),
            format!("{write}, {read}"),
        ];
        let words = words.into_iter().map(Cell::Words);
        words.chain([Cell::Number(report.states.unique)]).collect()
    };
    let object = |&Checked {
                      name,
                      delays,
                      report,
                  }: &Checked<'_>| {
        let Delays { write, read } = delays;
        let (keeps, others): (Vec<Promise>, Vec<Promise>) =
            Promise::all().partition(|promise| is_kept(report, *promise));
        let (breaks, not_defined): (Vec<Promise>, Vec<Promise>) = others
            .into_iter()
            .partition(|promise| property(report, *promise).is_some());
        let names = |promises: Vec<Promise>| promises.into_iter().map(Promise::name).collect();
        json_line(&Line {
            object: name,
            write_delays: write,
            read_delays: read,
            environment: &heading,
            exhausted: report.exhausted,
            states: report.states.unique,
            keeps: names(keeps),
            breaks: breaks
                .into_iter()
                .filter_map(|promise| property(report, promise))
                .map(|property| (property.name, steps(property)))
                .collect(),
            reasons: not_defined
                .iter()
                .map(|promise| (promise.name(), "defined only for read/write registers"))
                .collect(),
            not_defined: names(not_defined),
            explore: arguments(report),
            runs: report
                .properties
                .iter()
                .filter(|property| property.name.parse::<Promise>().is_ok())
                .filter_map(|property| Some((property.name, property.address.as_deref()?)))
                .collect(),
        })
    };
    AddedTable {
        columns: vec![
            "object",
            "satisfies",
            "violates",
            "available",
            "converges",
            "always equal",
            "delays",
            "states",
        ],
        rows: checked.iter().map(row).collect(),
        footing: Some(LEGEND),
        objects: checked.iter().map(object).collect(),
        is_complete: checked.iter().all(|row| row.report.exhausted),
        heading,
    }
}

/// The JSON output for one object in one environment.
#[derive(Serialize)]
struct Line<'a> {
    object: &'a str,
    environment: &'a str,
    /// The latency of a fault-free write, in message delays.
    write_delays: usize,
    read_delays: usize,
    exhausted: bool,
    states: usize,
    /// The guarantees that hold.
    keeps: Vec<&'static str>,
    /// The length of a counterexample for each violated guarantee. An undecided guarantee
    /// is listed with length 0.
    breaks: BTreeMap<&'static str, usize>,
    /// The guarantees that were not checked, because they do not apply.
    not_defined: Vec<&'static str>,
    /// The reason for each entry of `not_defined`.
    reasons: BTreeMap<&'static str, &'static str>,
    /// The arguments to pass to `cargo catalogue explore` to view the counterexamples.
    explore: Vec<String>,
    /// For each violated guarantee, a link that opens a counterexample in the Explorer.
    runs: BTreeMap<&'static str, &'a str>,
}

/// The arguments that select the model, the instance and the overridden parameters of `report`.
pub(super) fn arguments(report: &Report) -> Vec<String> {
    // The instance's name is followed by `name=value` for each override.
    let mut words = report.instance.split(' ');
    let instance = words.next().unwrap_or_default();
    let mut arguments = Vec::from([report.model, "--instance", instance].map(str::to_owned));
    for (name, value) in words.filter_map(|word| word.split_once('=')) {
        arguments.push(format!("--{}", name.replace('_', "-")));
        arguments.push(value.trim_matches('"').to_owned());
    }
    arguments
}
