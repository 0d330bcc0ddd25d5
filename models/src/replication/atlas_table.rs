//! The objects and environments of the atlas, and the table of their verdicts.
//!
//! Both the `atlas` command and each model's own report use this table, so it runs no model itself.

use std::collections::BTreeMap;

use itertools::Itertools;
use quorate_checker::entry::UsageError;
use quorate_checker::report::{AddedTable, Cell, CheckReport, PropertyReport, json_line};
use serde::Serialize;

use self::Technique::{ByOperation, ByState, Centre, Decrees, Log, Primary, Quorums};
use super::delays::Delays;
use super::interface::Replication;
use super::promise::Promise;
use super::{
    log_based, operation_based, primary_backup, quorum, state_based, t_connected, write_once,
};

/// A replication technique. Each has one model.
#[derive(Clone, Copy)]
pub enum Technique {
    Primary,
    Centre,
    Quorums,
    Log,
    Decrees,
    ByOperation,
    ByState,
}

impl Technique {
    /// The name of its model on the command line.
    fn model(self) -> &'static str {
        match self {
            Primary => primary_backup::entry::PrimaryBackup::NAME,
            Centre => t_connected::entry::TConnected::NAME,
            Quorums => quorum::entry::QuorumRegisters::NAME,
            Log => log_based::entry::LogBased::NAME,
            Decrees => write_once::entry::WriteOnce::NAME,
            ByOperation => operation_based::entry::OperationBased::NAME,
            ByState => state_based::entry::StateBased::NAME,
        }
    }
}

pub const LOCAL_READS: &str = "local-reads";

/// The objects of the atlas: a description, a technique, and an instance of the technique's model.
pub const OBJECTS: [(&str, Technique, &str); 22] = [
    ("one copy", Primary, "one-copy"),
    ("primary and backup, synchronous", Primary, "default"),
    ("… synchronous, reads anywhere", Primary, "reads-anywhere"),
    ("… asynchronous", Primary, "asynchronous"),
    (
        "… asynchronous, reads anywhere",
        Primary,
        "asynchronous-reads-anywhere",
    ),
    ("a centre, or a time-out (t-connected)", Centre, "default"),
    ("a log by consensus (Raft)", Log, "default"),
    ("… reads of the process's own replica", Log, LOCAL_READS),
    ("written once, a decree each (Paxos)", Decrees, "default"),
    ("quorums, two phases (ABD)", Quorums, "default"),
    ("… one writer, without query phase", Quorums, "one-writer"),
    ("… reads without write-back", Quorums, "no-write-back"),
    ("quorums, last writer wins", Quorums, "last-writer-wins"),
    ("… one writer", Quorums, "last-writer-wins-one-writer"),
    (
        "one replica of several, last writer wins",
        Quorums,
        "any-replica",
    ),
    (
        "… each client at a replica of its own",
        Quorums,
        "own-replica",
    ),
    ("causal memory", ByOperation, "memory"),
    ("… last writer wins", ByOperation, "register"),
    ("set by operation (OR-set)", ByOperation, "default"),
    ("register by state, last writer wins", ByState, "register"),
    ("counter by state (PN-counter)", ByState, "counter"),
    ("set by state (OR-set)", ByState, "default"),
];

/// An environment, in which all objects are checked.
pub struct Surroundings {
    /// Its name.
    name: &'static str,
    /// Its assumptions.
    summary: &'static str,
    /// The flags that make it.
    pub flags: &'static str,
    /// Further flags for objects on a log, whose state spaces are larger: bounds.
    pub of_logs: &'static str,
    /// More clients for a log that is read locally. Its sequential consistency is not local, so it needs two registers.
    pub of_local_reads: &'static str,
    /// Bounds for registers that are a decree each.
    pub of_decrees: &'static str,
}

pub const ENVIRONMENTS: [Surroundings; 4] = [
    Surroundings {
        name: "timely",
        summary: "no timer fires before all messages have arrived",
        flags: "--timers accurate",
        of_logs: "",
        of_local_reads: "",
        of_decrees: "",
    },
    Surroundings {
        name: "asynchronous",
        summary: "messages are late, repeated and overtaken, and each arrives in the end",
        flags: "",
        of_logs: "",
        of_local_reads: "",
        of_decrees: "",
    },
    Surroundings {
        name: "cut for good",
        summary: "at some moment the network parts into two groups, any two, for ever",
        flags: "--timers accurate --partitions 1 --heals false",
        of_logs: "--terms 2",
        of_local_reads: "",
        of_decrees: "",
    },
    Surroundings {
        name: "cut and healed",
        summary: "the network parts and heals, and what was sent across the cut arrives then",
        flags: "--timers accurate --partitions 1",
        of_logs: "--terms 2 --terms-left 2 --link-max 1 --clients 0:wx/1:rx,rx",
        of_local_reads: "--clients 0:wx,ry/1:wy,rx",
        of_decrees: "--terms 4 --link-max 2 --clients 0:wx/1:wx --clients 0:wx/1:rx,rx",
    },
];

/// The places of two of them.
pub const ASYNCHRONOUS: usize = 1;
pub const CUT: usize = 2;

impl Surroundings {
    pub fn heading(&self) -> String {
        format!("{}: {}", self.name, self.summary)
    }
}

/// The results for one object.
pub struct Checked<'a> {
    pub name: &'static str,
    pub delays: Delays,
    pub report: &'a CheckReport,
}

/// Tabulates the objects of one model whose instances were checked, in an asynchronous network.
/// `delays` counts the message delays of an instance.
pub fn of_model(
    model: &str,
    reports: &[CheckReport],
    delays: &dyn Fn(&str) -> Result<Delays, UsageError>,
) -> Vec<AddedTable> {
    let objects = OBJECTS.into_iter();
    let objects = objects.filter(|(_, technique, _)| technique.model() == model);
    let checked = objects.filter_map(|(name, _, instance)| {
        let report = reports.iter().find(|report| report.instance == instance)?;
        let delays = delays(instance).expect("each row has an instance");
        Some(Checked {
            name,
            delays,
            report,
        })
    });
    let heading = ENVIRONMENTS[ASYNCHRONOUS].heading();
    vec![table(heading, &checked.collect_vec())]
}

/// The consistency models that hold, or those that do not, without those whose verdict follows from that on another.
fn extremes(
    report: &CheckReport,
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

/// The strongest consistency models that hold.
fn kept(report: &CheckReport) -> String {
    let kept = extremes(report, true, |of, from| from.implies(of));
    match &kept[..] {
        [] => "–".to_owned(),
        kept => kept.iter().map(|property| property.name).join(", "),
    }
}

/// The weakest that do not, each with the steps of a shortest run against it.
fn broken(report: &CheckReport) -> String {
    let broken = extremes(report, false, |of, from| of.implies(from));
    let broken = broken
        .iter()
        .map(|property| format!("{} ({})", property.name, steps(property)));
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

/// The claim of a promise; `None` if it is not about such objects, or follows from another one that is claimed.
pub fn property(report: &CheckReport, promise: Promise) -> Option<&PropertyReport> {
    let mut properties = report.properties.iter();
    properties.find(|property| property.name == promise.name())
}

/// Whether the search has shown that a promise is kept. A stronger consistency model does not count: the weaker one may not be defined for these
/// objects.
pub fn is_kept(report: &CheckReport, promise: Promise) -> bool {
    let holds = |promise| property(report, promise).is_some_and(|claim| claim.holds == Some(true));
    holds(promise) || promise == Promise::Available && holds(Promise::AtOnce)
}

/// The verdict on a promise, in a word or two.
fn verdict(report: &CheckReport, promise: Promise) -> String {
    match property(report, promise) {
        _ if promise == Promise::Available && is_kept(report, Promise::AtOnce) => {
            "at once".to_owned()
        }
        None => "–".to_owned(),
        Some(property) => match property.holds {
            Some(true) => "yes".to_owned(),
            Some(false) => format!("no ({})", steps(property)),
            None => "undecided".to_owned(),
        },
    }
}

/// Tabulates the checks, one row each.
pub fn table(heading: String, checked: &[Checked<'_>]) -> AddedTable {
    let row = |&Checked {
                   name,
                   delays,
                   report,
               }: &Checked<'_>| {
        let Delays { write, read } = delays;
        let words = [
            name.to_owned(),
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
            "replicated objects",
            "clients can rely on",
            "and not on (steps)",
            "available",
            "copies converge",
            "equal at every moment",
            "message delays of a write, a read",
            "states",
        ],
        rows: checked.iter().map(row).collect(),
        footing: None,
        objects: checked.iter().map(object).collect(),
        is_complete: checked.iter().all(|row| row.report.exhausted),
        heading,
    }
}

/// Why a row has no verdict on a promise.
fn why_not_defined(promise: Promise) -> &'static str {
    match promise {
        Promise::Consistency(_) => "it is defined only for registers that take every write",
        _ => {
            "with asynchronous timers campaigns may fail for ever, and the bound on terms would hide that"
        }
    }
}

/// A line of the atlas, for programs.
#[derive(Serialize)]
struct Line<'a> {
    object: &'a str,
    environment: &'a str,
    /// The message delays of a write, and of a read, when nothing fails.
    write_delays: usize,
    read_delays: usize,
    exhausted: bool,
    states: usize,
    /// The promises that are kept.
    keeps: Vec<&'static str>,
    /// The others, each with the steps of a shortest run against it; of one that is undecided, 0.
    breaks: BTreeMap<&'static str, usize>,
    /// The promises without a verdict.
    not_defined: Vec<&'static str>,
    /// The reason for each of them.
    reasons: BTreeMap<&'static str, &'static str>,
    /// The arguments of `cargo models explore`, which shows the runs.
    explore: Vec<String>,
    /// The addresses of shortest runs there, by the promise that they break.
    runs: BTreeMap<&'static str, &'a str>,
}
