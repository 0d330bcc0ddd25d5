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
use quorate_checker::report::{AddedTable, CheckReport, Engine, Outcome};
use quorate_checker::svg::{Attribute, Svg};

use super::atlas_table::{
    self, ASYNCHRONOUS, CUT, Checked, ENVIRONMENTS, LOCAL_READS, OBJECTS, Surroundings, Technique,
    is_kept, property, steps,
};
use super::delays::Delays;
use super::entry::{AnyReplication, ReplicationEntry};
use super::log_based::entry::LogBased;
use super::operation_based::entry::OperationBased;
use super::primary_backup::entry::PrimaryBackup;
use super::promise::Promise;
use super::quorum::entry::QuorumRegisters;
use super::state_based::entry::StateBased;
use super::t_connected::entry::TConnected;
use super::write_once::entry::WriteOnce;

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

const PRIMARY: &dyn AnyReplication = &ReplicationEntry(PrimaryBackup);
const CENTRE: &dyn AnyReplication = &ReplicationEntry(TConnected);
const QUORUMS: &dyn AnyReplication = &ReplicationEntry(QuorumRegisters);
const LOG: &dyn AnyReplication = &ReplicationEntry(LogBased);
const DECREES: &dyn AnyReplication = &ReplicationEntry(WriteOnce);
const BY_OPERATION: &dyn AnyReplication = &ReplicationEntry(OperationBased);
const BY_STATE: &dyn AnyReplication = &ReplicationEntry(StateBased);

/// The rows.
pub static ROWS: [Row; 22] = {
    let mut rows = [const { row(0) }; OBJECTS.len()];
    let mut index = 1;
    while index < rows.len() {
        rows[index] = row(index);
        index += 1;
    }
    rows
};

/// Pairs the object at this index of [`OBJECTS`] with its model.
const fn row(index: usize) -> Row {
    let (name, technique, instance) = OBJECTS[index];
    let model = match technique {
        Technique::Primary => PRIMARY,
        Technique::Centre => CENTRE,
        Technique::Quorums => QUORUMS,
        Technique::Log => LOG,
        Technique::Decrees => DECREES,
        Technique::ByOperation => BY_OPERATION,
        Technique::ByState => BY_STATE,
    };
    Row {
        name,
        model,
        instance,
    }
}

/// Tabulates the objects of one model whose instances were checked, in an asynchronous network.
pub fn lines(model: &str, checked: &[CheckReport]) -> Vec<AddedTable> {
    atlas_table::of_model(model, checked, &|instance| {
        let way = WAYS.iter().find(|way| way.name() == model);
        way.expect("each row has a model").delays(instance)
    })
}

/// The results of checks of replicated objects, a line each.
pub fn table<'a>(
    heading: String,
    checked: impl IntoIterator<Item = (&'static Row, &'a CheckReport)>,
) -> AddedTable {
    let checked = checked.into_iter().map(|(row, report)| Checked {
        name: row.name,
        delays: row.delays(),
        report,
    });
    atlas_table::table(heading, &checked.collect_vec())
}

/// The failed claims of a check that are no promises: those of reductions, for example. If there is one, the verdicts on promises prove nothing.
pub fn failed_premises(report: &CheckReport) -> Vec<&'static str> {
    let claims = report.properties.iter();
    let premises = claims.filter(|claim| claim.name.parse::<Promise>().is_err());
    let failed = premises.filter(|claim| claim.holds == Some(!claim.expected));
    failed.map(|claim| claim.name).collect()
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
