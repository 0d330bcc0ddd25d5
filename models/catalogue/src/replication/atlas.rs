//! Computes the *atlas*, a table of the guarantees that each replicated object gives in each
//! environment.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::thread::available_parallelism;

use clap::{Arg, ArgMatches, Command, value_parser};
use itertools::Itertools;
use quorate_checker::Settings;
use quorate_checker::cli::{AddedCommand, Format, pool, print, print_tables, write_file};
use quorate_checker::entry::{Family, UsageError, parsed_flags};
use quorate_checker::report::{AddedTable, Outcome, Report};
use quorate_checker::svg::{Attribute, Svg};
use quorate_checker::tell;

use super::atlas_table::{
    self, CUT, Checked, ENVIRONMENTS, OBJECTS, Surroundings, UNRELIABLE, is_kept, property, steps,
    title,
};
use super::delays::Delays;
use super::family::AnyReplication;
use super::promise::Promise;
use super::protocols::{
    LogBased, OperationBased, PrimaryBackup, QuorumRegisters, StateBased, TConnected, WriteOnce,
};

/// One replicated object in the atlas, which is the table of consistency guarantees.
pub struct Row {
    /// The object's name for `cap --object`.
    pub short_name: &'static str,
    /// The object's name in JSON.
    pub name: &'static str,
    /// The model that checks this replicated object.
    pub model: &'static dyn AnyReplication,
    /// The name of the preset parameters with which `model` is checked.
    pub instance: &'static str,
}

impl Debug for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({} {})", self.name, self.model.name(), self.instance)
    }
}

/// One model per replication technique.
///
/// This is a `static` because a `const` would compile the models again in each crate that uses it.
pub(crate) static WAYS: [&dyn AnyReplication; 7] = [
    &PrimaryBackup,
    &TConnected,
    &QuorumRegisters,
    &LogBased,
    &WriteOnce,
    &OperationBased,
    &StateBased,
];

/// The rows of the atlas.
pub static ROWS: LazyLock<[Row; OBJECTS.len()]> = LazyLock::new(|| {
    OBJECTS.map(|object| {
        let found = WAYS.into_iter().find(|it| it.name() == object.model);
        Row {
            short_name: object.short_name,
            name: object.name,
            model: found.expect("each row names a model"),
            instance: object.instance,
        }
    })
});

/// Tabulates the reports in `checked`, with one line for each replicated object.
pub fn table<'a>(
    heading: String,
    checked: impl IntoIterator<Item = (&'static Row, &'a Report)>,
) -> AddedTable {
    let checked = checked.into_iter().map(|(row, report)| Checked {
        name: row.name,
        delays: row.delays(),
        report,
    });
    atlas_table::table(heading, &checked.collect_vec())
}

/// Some properties test the check itself, such as the soundness of a reduction. Returns the names
/// of those that failed. If any failed, the report's other verdicts cannot be trusted.
pub fn failed_premises(report: &Report) -> Vec<&'static str> {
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
            .about("Compute the guarantees of each replicated object (slow)")
            .arg(file("markdown", "Write the atlas to FILE as Markdown"))
            .arg(file("svg", "Draw the verdicts to FILE as SVG"))
    }

    fn run(
        &self,
        program: &str,
        matches: &ArgMatches,
        format: Format,
    ) -> Result<Outcome, UsageError> {
        let mut atlas = Vec::new();
        for environment in &ENVIRONMENTS {
            let reports = check_all(environment)?;
            for report in &reports {
                if let Some(claim) = failed_premises(report).first() {
                    let (title, arguments) = (
                        super::view::plain().title(claim),
                        super::atlas_table::arguments(report).join(" "),
                    );
                    tell!(
                        "error: cannot compute the atlas, because \"{title}\" is violated\n\
                         For details, run: {program} check {arguments}"
                    );
                    return Ok(Outcome::NotAsExpected);
                }
            }
            let table = AddedTable {
                heading: environment.heading.to_owned(),
                ..table(
                    environment.name.to_owned(),
                    rows(environment).into_iter().zip(&reports),
                )
            };
            match format {
                Format::Table => print_tables(std::slice::from_ref(&table)),
                Format::Json => table.objects.iter().for_each(|object| print(object)),
            }
            atlas.push((table, reports));
        }
        let write = |file: &str, content: &dyn Fn() -> String| {
            let Some(path) = matches.get_one::<PathBuf>(file) else {
                return Ok(());
            };
            write_file(path, &content())
        };
        write("markdown", &|| {
            markdown(atlas.iter().map(|(table, _)| table))
        })?;
        write("svg", &|| svg(&atlas[UNRELIABLE].1, &atlas[CUT].1))?;
        Ok(match atlas.iter().all(|(table, _)| table.is_complete) {
            true => Outcome::AsExpected,
            false => Outcome::NotExhausted,
        })
    }
}

fn rows(environment: &Surroundings) -> Vec<&'static Row> {
    let is_checked = |row: &&Row| environment.only.is_none_or(|it| it == row.model.name());
    ROWS.iter().filter(is_checked).collect()
}

/// Checks each replicated object of `environment`. Runs one check per core at a time.
fn check_all(environment: &Surroundings) -> Result<Vec<Report>, UsageError> {
    let (rows, cores) = (
        rows(environment),
        available_parallelism().map_or(1, usize::from),
    );
    let mut reports = Vec::new();
    let check = |index: usize| match environment.partitions {
        true => rows[index].check_partitions(environment.flags),
        false => rows[index].check(environment.flags),
    };
    pool::in_order(rows.len(), cores, check, |report| {
        reports.push(report);
        ControlFlow::Continue(())
    });
    reports.into_iter().collect()
}

impl Row {
    /// The latency of the object's operations, in message delays.
    pub fn delays(&self) -> Delays {
        let object = self.model.object(self.instance, None);
        object.expect("each row has an instance").delays()
    }

    /// Checks one partition after the other, and returns the report with the most violations.
    fn check_partitions(&self, flags: &str) -> Result<Report, UsageError> {
        let processes = self.model.object(self.instance, None)?.processes();
        // A network that loses messages can imitate any partition until it stabilises, so only
        // liveness then depends on the partition. Raft has too many states on such a network.
        let (timers, dependent) = match self.model.name() {
            LogBased::NAME => ("accurate", Promise::all().collect()),
            _ => (
                "asynchronous",
                vec![Promise::Available, Promise::Convergent],
            ),
        };
        let kept = |report: &Report| {
            let kept = dependent.iter().filter(|it| is_kept(report, **it));
            kept.map(|it| it.name()).collect::<BTreeSet<_>>()
        };
        let mut reports = Vec::new();
        // The other side has the last process, so that no partition occurs twice.
        for side in (0..processes - 1).powerset().skip(1) {
            let side = side.iter().format(",");
            let report = self.check(&format!("{flags} --timers {timers} --partition {side}"))?;
            if !report.exhausted || kept(&report).is_empty() {
                return Ok(report);
            }
            reports.push(report);
        }
        let is_worst = |one: &Report| reports.iter().all(|it| kept(one).is_subset(&kept(it)));
        let worst = reports.iter().position(is_worst);
        Ok(reports.swap_remove(worst.expect("one partition shows all that an object gives up")))
    }

    fn check(&self, flags: &str) -> Result<Report, UsageError> {
        let flags = parsed_flags(self.model, flags)?;
        let options = Settings {
            threads: 1,
            ..Settings::default()
        };
        self.model.check(self.instance, &flags, &options)
    }
}

const PREFACE: &str = "\
# The atlas of consistency

The atlas shows which guarantees each replicated object gives its clients in three environments. Every verdict comes from
an exhaustive search. [CAP and replicated objects](cap.md) discusses the results.

```sh
cargo catalogue atlas --markdown docs/comparing/atlas.md --svg docs/comparing/atlas.svg  # slow; generates this page
cargo catalogue --format json atlas                # slow; includes each counterexample's Explorer address
cargo catalogue --format json list primary-backup  # prints a model's instances with their workloads
cargo catalogue lattice                            # shows which consistency model implies which
```

![Verdicts in an unreliable network](atlas.svg)

Blue means that the property holds, red that it is violated, and grey that it was not checked. A number in a red cell,
or in brackets in a table, is the length of a shortest counterexample.

## Reading the tables

| column | meaning |
| --- | --- |
| object | LWW is last writer wins, with logical clocks. ABD is the quorum register of Attiya, Bar-Noy and Dolev. |
| satisfies | The strongest consistency models that every history satisfies. All weaker models also hold. |
| violates | The weakest consistency models that some history violates. All stronger models are also violated. |
| available | Every request to a process that stays up is eventually answered. |
| converges | The replicas eventually become equal and stay equal. |
| always equal | The replicas are equal in every state. |
| delays | The message delays of a write and of a read, without faults or contention, at the slowest process. |
| states | The number of states that the search has kept. |

* An asterisk marks a session guarantee with one order of writes for all sessions (`-in-one-order`).
* *Immediate* means available without waiting for another process. A replica may wait for its own disk.
* Counters, sets and write-once registers are checked against six consistency models. The others are defined only for
  read/write registers.
* Without hinted handoff, the quorum registers never resend a version to the replicas outside its quorum. A node of the
  write-once registers may likewise miss the decision. Both therefore converge only if no message is lost.
* Convergence implies eventual agreement. It also implies eventual delivery: the process that accepts a write stores it,
  so the replicas become equal only if the others receive that write or a later one.
* Writes-follow-reads and monotonic-writes are each very weak for registers, because a read reveals only one of the
  writes visible to it. They say nothing about the order of writes inside a replica.
* In ABD and Paxos, a read that overlaps a write may need a second phase, which the delays do not include.

## Bounds and assumptions

* A workload has 2 to 8 operations on at most 3 objects. Each client stays at one process.
* There are 2 or 3 replicas, or a primary and a backup. Five quorum rows also have a client without a local replica.
* In the unreliable network, timers fire at any moment until the system stabilises, and a partition that heals is one case
  of its losses and delays. Availability and convergence are checked after stabilisation, with the timeouts of real nodes.
* Processes restart any number of times in that network, unless the instance of the row has `--restarts false`. Other
  instances then cover restarts with fewer clients. In the other two environments, no process crashes.
* A permanent partition follows a period of an unreliable network. Only for Raft does it begin right after the first
  election, with accurate timeouts. Its terms are then unbounded. A row shows the partition that violates the most.
* The timely network lists only the object whose consistency depends on timing. The instances `reliable` of
  `quorum-registers` and `timely` of `write-once` show that those objects converge in it.
* Raft and Paxos have large state spaces, so either two clients write, or one writes and one reads. Local reads have two
  other workloads. Before stabilisation, Raft has one term and Paxos one round, without heartbeats or retransmissions.
  Afterwards their links are FIFO.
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
            "\n## {heading}\n\n| {columns} |\n| {rule} |\n{rows}"
        ));
    }
    text
}

/// Draws all verdicts as SVG, with a row for each object and a column for each consistency model.
/// Each violation shows the length of a shortest counterexample.
fn svg(asynchronous: &[Report], cut: &[Report]) -> String {
    const CELL: i32 = 34;
    const LEFT: i32 = 260;
    const TOP: i32 = 210;
    let models = Promise::all().filter(|promise| matches!(promise, Promise::Consistency(_)));
    let columns: Vec<(String, &[Report], Promise)> = models
        .map(|model| (model.name().to_owned(), asynchronous, model))
        .chain([
            (
                "always equal".to_owned(),
                asynchronous,
                Promise::SameAtEveryMoment,
            ),
            ("converges".to_owned(), asynchronous, Promise::Convergent),
            (
                "available in a partition".to_owned(),
                cut,
                Promise::Available,
            ),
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
    for (row, object) in (0..).zip(ROWS.iter()) {
        let y = TOP + CELL * row + CELL / 2 + 5;
        svg.text("text", &[("x", &8), ("y", &y)], title(object.name));
    }
    svg.close("svg");
    svg.finish()
}
