//! The atlas: what clients of each replicated object can rely on, in each environment, computed.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{available_parallelism, scope};

use clap::{Arg, ArgMatches, Command, value_parser};
use itertools::Itertools;
use quorate_checker::Options;
use quorate_checker::cli::{AddedCommand, Format, print, tables};
use quorate_checker::entry::UsageError;
use quorate_checker::report::{
    AddedTable, Cell, CheckReport, Engine, Outcome, PropertyReport, json_line,
};
use quorate_checker::svg::{Attribute, Svg};
use serde::Serialize;

use super::delays::Delays;
use super::entry::AnyReplication;
use super::log_based::entry::LOG_BASED;
use super::operation_based::entry::OPERATION_BASED;
use super::primary_backup::entry::PRIMARY_BACKUP;
use super::promise::Promise;
use super::quorum::entry::QUORUM_REGISTERS;
use super::state_based::entry::STATE_BASED;
use super::t_connected::entry::T_CONNECTED;
use super::write_once::entry::WRITE_ONCE;

/// A row: a replicated object.
pub struct Row {
    /// The object in a few words.
    pub name: &'static str,
    /// Its model.
    pub model: &'static dyn AnyReplication,
    /// The instance whose protocol and clients are those of the row.
    pub instance: &'static str,
}

impl Debug for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({} {})", self.name, self.model.name(), self.instance)
    }
}

const fn row(
    name: &'static str,
    model: &'static dyn AnyReplication,
    instance: &'static str,
) -> Row {
    Row {
        name,
        model,
        instance,
    }
}

/// The ways to replicate objects. A static like [`MODELS`](crate::catalogue::MODELS), and for the same reason.
pub static WAYS: [&dyn AnyReplication; 7] = [
    PRIMARY,
    CENTRE,
    QUORUMS,
    LOG,
    DECREES,
    BY_OPERATION,
    BY_STATE,
];

const PRIMARY: &dyn AnyReplication = &PRIMARY_BACKUP;
const CENTRE: &dyn AnyReplication = &T_CONNECTED;
const QUORUMS: &dyn AnyReplication = &QUORUM_REGISTERS;
const LOG: &dyn AnyReplication = &LOG_BASED;
const DECREES: &dyn AnyReplication = &WRITE_ONCE;
const BY_OPERATION: &dyn AnyReplication = &OPERATION_BASED;
const BY_STATE: &dyn AnyReplication = &STATE_BASED;

const LOCAL_READS: &str = "local-reads";

/// The rows.
pub static ROWS: [Row; 22] = [
    row("one copy", PRIMARY, "one-copy"),
    row("primary and backup, synchronous", PRIMARY, "default"),
    row("… synchronous, reads anywhere", PRIMARY, "reads-anywhere"),
    row("… asynchronous", PRIMARY, "asynchronous"),
    row(
        "… asynchronous, reads anywhere",
        PRIMARY,
        "asynchronous-reads-anywhere",
    ),
    row("a centre, or a time-out (t-connected)", CENTRE, "default"),
    row("a log by consensus (Raft)", LOG, "default"),
    row("… reads of the process's own replica", LOG, LOCAL_READS),
    row("written once, a decree each (Paxos)", DECREES, "default"),
    row("quorums, two phases (ABD)", QUORUMS, "default"),
    row("… one writer, without query phase", QUORUMS, "one-writer"),
    row("… reads without write-back", QUORUMS, "no-write-back"),
    row("quorums, last writer wins", QUORUMS, "last-writer-wins"),
    row("… one writer", QUORUMS, "last-writer-wins-one-writer"),
    row(
        "one replica of several, last writer wins",
        QUORUMS,
        "any-replica",
    ),
    row(
        "… each client at a replica of its own",
        QUORUMS,
        "own-replica",
    ),
    row("causal memory", BY_OPERATION, "memory"),
    row("… last writer wins", BY_OPERATION, "register"),
    row("set by operation (OR-set)", BY_OPERATION, "default"),
    row("register by state, last writer wins", BY_STATE, "register"),
    row("counter by state (PN-counter)", BY_STATE, "counter"),
    row("set by state (OR-set)", BY_STATE, "default"),
];

/// An environment, in which all objects are checked.
struct Surroundings {
    /// Its name.
    name: &'static str,
    /// Its assumptions.
    summary: &'static str,
    /// The flags that make it.
    flags: &'static str,
    /// Further flags for objects on a log, whose state spaces are larger: bounds.
    of_logs: &'static str,
    /// More clients for a log that is read locally. Its sequential consistency is not local, so it needs two registers.
    of_local_reads: &'static str,
    /// Bounds for registers that are a decree each.
    of_decrees: &'static str,
}

const ENVIRONMENTS: [Surroundings; 4] = [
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
const ASYNCHRONOUS: usize = 1;
const CUT: usize = 2;

impl Surroundings {
    fn heading(&self) -> String {
        format!("{}: {}", self.name, self.summary)
    }
}

/// The line of each object whose instance is among these checks, which were made in an asynchronous network.
pub fn lines(model: &str, checked: &[CheckReport]) -> Vec<AddedTable> {
    let objects = ROWS.iter().filter(|object| object.model.name() == model);
    let lines = objects.filter_map(|object| {
        let mut checked = checked.iter();
        let report = checked.find(|report| report.instance == object.instance)?;
        Some((object, report))
    });
    vec![table(ENVIRONMENTS[ASYNCHRONOUS].heading(), lines)]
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

fn steps(property: &PropertyReport) -> usize {
    let run = property.counterexample.as_ref();
    run.map_or(0, |run| run.steps.len())
}

/// The claim of a promise; `None` if it is not about such objects, or follows from another one that is claimed.
fn property(report: &CheckReport, promise: Promise) -> Option<&PropertyReport> {
    let mut properties = report.properties.iter();
    properties.find(|property| property.name == promise.name())
}

/// Whether the search has shown that a promise is kept. A stronger consistency model does not count: the weaker one may not be defined for these
/// objects.
fn is_kept(report: &CheckReport, promise: Promise) -> bool {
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

/// The results of checks of replicated objects, a line each.
pub fn table<'a>(
    heading: String,
    checked: impl IntoIterator<Item = (&'static Row, &'a CheckReport)>,
) -> AddedTable {
    let checked: Vec<(&Row, &CheckReport)> = checked.into_iter().collect();
    let row = |(object, report): &(&Row, &CheckReport)| {
        let Delays { write, read } = object.delays();
        let words = [
            object.name.to_owned(),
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
    let object = |(object, report): &(&Row, &CheckReport)| {
        let Delays { write, read } = object.delays();
        let (keeps, others): (Vec<Promise>, Vec<Promise>) =
            Promise::all().partition(|promise| is_kept(report, *promise));
        let (breaks, not_defined): (Vec<Promise>, Vec<Promise>) = others
            .into_iter()
            .partition(|promise| property(report, *promise).is_some());
        let names = |promises: Vec<Promise>| promises.into_iter().map(Promise::name).collect();
        json_line(&Line {
            object: object.name,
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
        is_complete: checked.iter().all(|(_, report)| report.exhausted),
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

/// The failed claims of a check that are no promises: those of reductions, for example. If there is one, the verdicts on promises prove nothing.
pub fn failed_premises(report: &CheckReport) -> Vec<&'static str> {
    let claims = report.properties.iter();
    let premises = claims.filter(|claim| claim.name.parse::<Promise>().is_err());
    let failed = premises.filter(|claim| claim.holds == Some(!claim.expected));
    failed.map(|claim| claim.name).collect()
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

/// The command `atlas`.
#[derive(Clone, Copy, Debug)]
pub struct AtlasCommand;

impl AddedCommand for AtlasCommand {
    fn command(&self) -> Command {
        let file = |name: &'static str, help: &'static str| {
            Arg::new(name)
                .long(name)
                .value_name("FILE")
                .help(help)
                .value_parser(value_parser!(PathBuf))
        };
        Command::new("atlas")
            .about(
                "Computes what clients of each replicated object can rely on, in each environment",
            )
            .arg(file(
                "markdown",
                "Writes the atlas into this file, as a page of Markdown",
            ))
            .arg(file("svg", "Draws all verdicts into this file"))
    }

    fn run(&self, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let mut atlas = Vec::new();
        for environment in &ENVIRONMENTS {
            let reports = check_all(environment)?;
            for report in &reports {
                if let Some(claim) = failed_premises(report).first() {
                    let arguments = report.arguments().join(" ");
                    eprintln!(
                        "no atlas, because \"{claim}\" fails: see `cargo models check {arguments}`"
                    );
                    return Ok(Outcome::NotAsExpected);
                }
            }
            let table = table(environment.heading(), named(&reports));
            match format {
                Format::Table => tables(std::slice::from_ref(&table)),
                Format::Json => table.objects.iter().for_each(|object| print(object)),
            }
            atlas.push((table, reports));
        }
        let write = |file: &str, content: &dyn Fn() -> String| {
            let Some(path) = matches.get_one::<PathBuf>(file) else {
                return Ok(());
            };
            let written = std::fs::write(path, content());
            written.map_err(|error| UsageError(format!("{}: {error}", path.display())))
        };
        write("markdown", &|| {
            markdown(atlas.iter().map(|(table, _)| table))
        })?;
        write("svg", &|| svg(&atlas[ASYNCHRONOUS].1, &atlas[CUT].1))?;
        Ok(match atlas.iter().all(|(table, _)| table.is_complete) {
            true => Outcome::AsExpected,
            false => Outcome::NotExhausted,
        })
    }
}

/// Reports of all objects, with the objects' names.
fn named(reports: &[CheckReport]) -> impl Iterator<Item = (&'static Row, &CheckReport)> {
    ROWS.iter().zip(reports)
}

/// Checks all objects in an environment, as many at a time as the machine has cores.
fn check_all(environment: &Surroundings) -> Result<Vec<CheckReport>, UsageError> {
    let next = AtomicUsize::new(0);
    let checked = Mutex::new(BTreeMap::new());
    let check = || {
        while let place = next.fetch_add(1, Ordering::Relaxed)
            && let Some(object) = ROWS.get(place)
        {
            let report = object.check(environment);
            let mut checked = checked.lock().expect("no check panics");
            checked.insert(place, report);
        }
    };
    let cores = available_parallelism().map_or(1, usize::from);
    scope(|scope| (0..cores).for_each(|_| drop(scope.spawn(check))));
    let checked = checked.into_inner().expect("no check panics");
    checked.into_values().collect()
}

impl Row {
    /// The message delays of its operations.
    pub fn delays(&self) -> Delays {
        let delays = self.model.delays(self.instance);
        delays.expect("each row has an instance")
    }

    /// Checks the object in an environment.
    fn check(&self, environment: &Surroundings) -> Result<CheckReport, UsageError> {
        let command = Command::new(self.model.name()).no_binary_name(true);
        let command = self.model.flags(command);
        let bounds = match self.model.name() {
            name if name == LOG.name() => environment.of_logs,
            name if name == DECREES.name() => environment.of_decrees,
            _ => "",
        };
        let clients = match self.instance {
            LOCAL_READS => environment.of_local_reads,
            _ => "",
        };
        let flags = [environment.flags, bounds, clients].map(str::split_whitespace);
        let flags = command.get_matches_from(flags.into_iter().flatten());
        let options = Options {
            threads: 1,
            ..Options::default()
        };
        let engine = Engine::Quorate;
        self.model.check(self.instance, &flags, engine, &options)
    }
}

/// The text above the tables of the page.
const PREFACE: &str = "\
# The atlas of consistency

What clients of each replicated object can rely on, in four environments. `cargo models atlas --markdown docs/atlas.md --svg
docs/atlas.svg` computes this page: each verdict is from a search that visited every reachable state.

![All verdicts in an asynchronous network](atlas.svg)

* *Clients can rely on* the strongest consistency models that all histories satisfy, and so on all weaker ones (`cargo models
  lattice`). They cannot rely on the models of the next column, nor on any stronger one. In brackets is the length of a shortest run
  that violates the model. Counters, sets and write-once registers are checked against six models:
  the others are defined only for registers that take every write.
* *Available*: every request at a process that stays up is answered in the end; *at once*, if no other process is asked. *Copies
  converge*: from some time on they are equal. In brackets is the length of a run after which that does not happen. Both are asked of a
  log only where timers do not err: otherwise nobody need be elected (`cargo models check raft --instance split-votes`). So it is with
  decrees of Paxos (`cargo models check paxos --instance duel`). *Eventual delivery* has no column: a process that takes a write has it, so
  copies become equal only if the others get it, or a later one in its place.
  Copies that converge *agree in the end*, so that has no column either. *At once* also excludes waiting for a disk.
* *Writes-follow-reads* and *monotonic-writes*, each taken alone, ask very little of a history of registers: a read shows one write, and not
  what else was visible to it. That a row keeps them says nothing about the order of writes inside its replicas.
* *Message delays* are those of a lone write, and of a lone read, when nothing fails, at the process where they take longest. A read of ABD
  that meets a write under way has a second phase, and so has one of Paxos: these are not counted.
* `cargo models --format json atlas` also says how to see each run in the Explorer.
* The clients of a run are few, make 2 to 8 operations on at most 3 objects, and each stays at one process. `cargo models --format
  json list primary-backup`, and the same of the other models, prints them. There are 2 or 3 replicas, or a primary and a backup. Five
  rows of quorums also have a client without a replica. The clocks of *last writer wins* are logical ones. No process crashes: instances of their own have crashes, and messages that are lost for good.
* A log has many states. So its clients are fewer, links keep messages in order and do not repeat them, and there
  is one term, or two with a cut and two more after it. Where the cut heals one client writes and one reads the same register, and a link
  holds one message: a further one takes its place. With local reads there are also two clients that write one register and read another.
  `cargo models cap` has no bound on terms.
* Write-once registers, each a decree, have few clients and links in order, too, and ballots of two rounds. Where the cut heals, two
  clients write, or one writes and one reads; there are four rounds, and a link holds two messages.
* In the asynchronous rows of Raft and Paxos, campaigns begin at any moment, but heartbeats and resends wait until all messages have arrived.
* During a cut no process and no oracle looks across it. Time is common to both sides: an accurate timer waits for the messages within each
  side, and processes of both sides campaign in one round of turns.
* [Consistency](consistency.md) says what follows.
";

/// The atlas as a page of Markdown.
fn markdown<'a>(tables: impl Iterator<Item = &'a AddedTable>) -> String {
    let mut text = PREFACE.to_owned();
    for table in tables {
        let columns = table.columns.join(" | ");
        let rule = table.columns.iter().map(|_| "---").join(" | ");
        let rows = table
            .rows
            .iter()
            .map(|row| format!("| {} |\n", row.iter().join(" | ")));
        let rows: String = rows.collect();
        let heading = &table.heading;
        text.push_str(&format!(
            "\n**{heading}**\n\n| {columns} |\n| {rule} |\n{rows}"
        ));
    }
    text
}

/// All verdicts as an SVG document: a row for each object, a column for each consistency model. A violated one has the steps of a
/// shortest run against it.
fn svg(asynchronous: &[CheckReport], cut: &[CheckReport]) -> String {
    const CELL: i32 = 34;
    const LEFT: i32 = 260;
    const TOP: i32 = 210;
    let models = Promise::all().filter(|promise| matches!(promise, Promise::Consistency(_)));
    let columns: Vec<(String, &[CheckReport], Promise)> = models
        .map(|model| (model.name().to_owned(), asynchronous, model))
        .chain([
            (
                "equal at every moment".to_owned(),
                asynchronous,
                Promise::SameAtEveryMoment,
            ),
            (
                "copies converge".to_owned(),
                asynchronous,
                Promise::Convergent,
            ),
            ("available while cut".to_owned(), cut, Promise::Available),
        ])
        .collect();
    let width = LEFT + CELL * columns.len() as i32 + TOP / 2;
    let height = TOP + CELL * ROWS.len() as i32 + 8;
    let mut svg = Svg::default();
    svg.open(
        "svg",
        &[
            ("xmlns", &"http://www.w3.org/2000/svg"),
            ("class", &"quorate-atlas"),
            ("width", &width),
            ("height", &height),
            ("viewBox", &format!("0 0 {width} {height}")),
        ],
    );
    svg.text(
        "style",
        &[],
        ".quorate-atlas { font: 13px sans-serif; background: white; } .quorate-atlas rect { stroke: white; stroke-width: 2; }
         .quorate-atlas .kept { fill: #3b6ea5; } .quorate-atlas .broken { fill: #f3d9d3; } .quorate-atlas .not-defined { fill: #eeeeee; } .quorate-atlas .steps { text-anchor: middle; }",
    );
    for (column, (name, reports, promise)) in (0..).zip(&columns) {
        let x = LEFT + CELL * column;
        let turn = format!("translate({}, {}) rotate(-55)", x + CELL / 2 + 4, TOP - 8);
        svg.text("text", &[("transform", &turn)], name);
        for (row, report) in (0..).zip(*reports) {
            let y = TOP + CELL * row;
            let (class, text) = match property(report, *promise) {
                _ if is_kept(report, *promise) => ("kept", None),
                Some(property) => ("broken", Some(steps(property).to_string())),
                None => ("not-defined", Some("–".to_owned())),
            };
            svg.leaf(
                "rect",
                &[
                    ("class", &class),
                    ("x", &x),
                    ("y", &y),
                    ("width", &CELL),
                    ("height", &CELL),
                ],
            );
            if let Some(text) = text {
                let place: [Attribute<'_>; 3] = [
                    ("class", &"steps"),
                    ("x", &(x + CELL / 2)),
                    ("y", &(y + CELL / 2 + 5)),
                ];
                svg.text("text", &place, &text);
            }
        }
    }
    for (row, object) in (0..).zip(&ROWS) {
        let y = TOP + CELL * row + CELL / 2 + 5;
        svg.text("text", &[("x", &8), ("y", &y)], object.name);
    }
    svg.close("svg");
    svg.finish()
}
