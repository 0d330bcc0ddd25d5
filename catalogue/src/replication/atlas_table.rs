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

pub const LOCAL_READS: &str = "local-reads";

/// The replicated objects to compare, as (JSON name, display title, model, instance).
pub const OBJECTS: [(&str, &str, &str, &str); 22] = [
    ("one copy", "single copy", "primary-backup", "one-copy"),
    (
        "primary and backup, synchronous",
        "primary-backup, sync",
        "primary-backup",
        "default",
    ),
    (
        "… synchronous, reads anywhere",
        "primary-backup, sync, backup reads",
        "primary-backup",
        "reads-anywhere",
    ),
    (
        "… asynchronous",
        "primary-backup, async",
        "primary-backup",
        "asynchronous",
    ),
    (
        "… asynchronous, reads anywhere",
        "primary-backup, async, backup reads",
        "primary-backup",
        "asynchronous-reads-anywhere",
    ),
    (
        "a centre, or a time-out (t-connected)",
        "t-connected register",
        "t-connected",
        "default",
    ),
    (
        "a log by consensus (Raft)",
        "Raft log",
        "log-based",
        "default",
    ),
    (
        "… reads of the process's own replica",
        "Raft log, local reads",
        "log-based",
        LOCAL_READS,
    ),
    (
        "written once, a decree each (Paxos)",
        "write-once register (Paxos)",
        "write-once",
        "default",
    ),
    (
        "quorums, two phases (ABD)",
        "ABD",
        "quorum-registers",
        "default",
    ),
    (
        "… one writer, without query phase",
        "ABD, single writer",
        "quorum-registers",
        "one-writer",
    ),
    (
        "… reads without write-back",
        "ABD, no write-back",
        "quorum-registers",
        "no-write-back",
    ),
    (
        "quorums, last writer wins",
        "LWW quorums",
        "quorum-registers",
        "last-writer-wins",
    ),
    (
        "… one writer",
        "LWW quorums, single writer",
        "quorum-registers",
        "last-writer-wins-one-writer",
    ),
    (
        "one replica of several, last writer wins",
        "LWW, any one replica",
        "quorum-registers",
        "any-replica",
    ),
    (
        "… each client at a replica of its own",
        "LWW, local replica",
        "quorum-registers",
        "own-replica",
    ),
    (
        "causal memory",
        "causal memory",
        "operation-based",
        "memory",
    ),
    (
        "… last writer wins",
        "op-based LWW register",
        "operation-based",
        "register",
    ),
    (
        "set by operation (OR-set)",
        "op-based OR-set",
        "operation-based",
        "default",
    ),
    (
        "register by state, last writer wins",
        "state-based LWW register",
        "state-based",
        "register",
    ),
    (
        "counter by state (PN-counter)",
        "state-based PN-counter",
        "state-based",
        "counter",
    ),
    (
        "set by state (OR-set)",
        "state-based OR-set",
        "state-based",
        "default",
    ),
];

/// Looks up the display title for `name` in `OBJECTS`. Returns `name` itself if it is not listed
/// there, as with the name of a mutant.
pub fn title(name: &str) -> &str {
    let object = OBJECTS.into_iter().find(|object| object.0 == name);
    object.map_or(name, |object| object.1)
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
    /// Extra flags for the objects built on a replicated log, to limit their large state spaces.
    pub of_logs: &'static str,
    /// An extra workload for the Raft log with local reads. It uses two registers, because
    /// sequential consistency can hold for each register and still fail for the pair.
    pub of_local_reads: &'static str,
    /// Extra bounds for the write-once registers, which use single-decree Paxos.
    pub of_decrees: &'static str,
}

pub const ENVIRONMENTS: [Surroundings; 4] = [
    Surroundings {
        name: "timely: no timer fires before all messages have arrived",
        heading: "Timely: no timer fires while a message is in flight",
        flags: "--timers accurate",
        of_logs: "",
        of_local_reads: "",
        of_decrees: "",
    },
    Surroundings {
        name: "asynchronous: messages are late, repeated and overtaken, and each arrives in the end",
        heading: "Asynchronous: messages are delayed, duplicated and reordered, but not lost",
        flags: "",
        of_logs: "",
        of_local_reads: "",
        of_decrees: "",
    },
    Surroundings {
        name: "cut for good: at some moment the network parts into two groups, any two, for ever",
        heading: "Permanent partition: the network splits into any two groups at any time",
        flags: "--timers accurate --partitions 1 --heals false",
        of_logs: "--terms 2",
        of_local_reads: "",
        of_decrees: "",
    },
    Surroundings {
        name: "cut and healed: the network parts and heals, and what was sent across the cut arrives then",
        heading: "Healed partition: messages sent across the partition arrive after it heals",
        flags: "--timers accurate --partitions 1",
        of_logs: "--terms 2 --terms-left 2 --link-max 1 --clients 0:wx/1:rx,rx",
        of_local_reads: "--clients 0:wx,ry/1:wy,rx",
        of_decrees: "--terms 4 --link-max 2 --clients 0:wx/1:wx --clients 0:wx/1:rx,rx",
    },
];

/// The index in `ENVIRONMENTS` of the asynchronous network.
pub const ASYNCHRONOUS: usize = 1;
/// The index in `ENVIRONMENTS` of the permanent partition.
pub const CUT: usize = 2;

/// The results of checking one replicated object, such as a primary-backup register.
pub struct Checked<'a> {
    pub name: &'static str,
    pub delays: Delays,
    pub report: &'a Report,
}

/// Builds a table of the guarantees that `model`'s replicated objects provide in an asynchronous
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
    let objects = objects.filter(|(_, _, of_model, _)| *of_model == model);
    let checked = objects.filter_map(|(name, _, _, instance)| {
        let report = reports.iter().find(|report| report.instance == instance)?;
        let delays = delays(instance).expect("each row has an instance");
        Some(Checked {
            name,
            delays,
            report,
        })
    });
    let environment = &ENVIRONMENTS[ASYNCHRONOUS];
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

/// The weakest violated consistency models, each with the length of a shortest counterexample.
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
/// `AtOnce` (every request is answered immediately) implies `Available`.
///
/// This function does not infer a weaker consistency model from a stronger one, because the weaker
/// model may be undefined for the object's data type.
pub fn is_kept(report: &Report, promise: Promise) -> bool {
    let holds = |promise| property(report, promise).is_some_and(|claim| claim.holds == Some(true));
    holds(promise) || promise == Promise::Available && holds(Promise::AtOnce)
}

/// The verdict on a guarantee, in a word or two.
fn verdict(report: &Report, promise: Promise) -> String {
    match property(report, promise) {
        _ if promise == Promise::Available && is_kept(report, Promise::AtOnce) => {
            "immediate".to_owned()
        }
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
(n): steps in a shortest counterexample; –: none, or not checked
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
                .map(|promise| (promise.name(), why_not_defined(*promise)))
                .collect(),
            not_defined: names(not_defined),
            explore: report.arguments(),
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

fn why_not_defined(promise: Promise) -> &'static str {
    match promise {
        Promise::Consistency(_) => "defined only for read/write registers",
        _ => {
            "with inaccurate timeouts, elections may fail forever, and the bound on terms would \
             hide that"
        }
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
    /// The length of a shortest counterexample for each violated guarantee. An undecided guarantee
    /// is listed with length 0.
    breaks: BTreeMap<&'static str, usize>,
    /// The guarantees that were not checked, because they do not apply.
    not_defined: Vec<&'static str>,
    /// The reason for each entry of `not_defined`.
    reasons: BTreeMap<&'static str, &'static str>,
    /// The arguments to pass to `cargo catalogue explore` to view the counterexamples.
    explore: Vec<String>,
    /// For each violated guarantee, a link that opens a shortest counterexample in the Explorer.
    runs: BTreeMap<&'static str, &'a str>,
}
