//! `cargo catalogue lattice`: compares the strength of consistency models on all small histories.
//!
//! Model A is stronger than model B if B admits every history that A admits. The command enumerates
//! three kinds of histories on two registers:
//!
//! * Reads and writes with real-time order.
//! * Longer histories with only session order.
//! * Histories in which each read returns both registers.
//!
//! Every operation completes. Each value is written once, so a read identifies its write.

use std::collections::BTreeMap;

use clap::{Arg, ArgMatches, Command, value_parser};
use itertools::Itertools;
use quorate::consistency::{
    Budget, Call, Consistency, MultiRegister, Part, Register, RegisterRequest, RegisterResponse,
    Specification, satisfies,
};
use quorate_checker::cli::{AddedCommand, Format, json, paragraph, print, write_file};
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;
use quorate_checker::svg::Svg;
use serde::Serialize;

use crate::history::{ToldOperation, uses_real_time};
use crate::picture;

type Registers = Register<u32>;
const REGISTERS: Registers = Register { initial: 0 };

type Snapshots = MultiRegister<u32>;
const SNAPSHOTS: Snapshots = MultiRegister { initial: 0 };

const NAMES: [&str; 2] = ["x", "y"];

/// The consistency checker's work limit, which suffices for small histories.
const BUDGET: Budget = Budget { steps: 1_000_000 };

/// For each pair of consistency models, a smallest history that satisfies the first model and
/// violates the second.
#[derive(Debug, Default)]
pub struct Witnesses {
    found: BTreeMap<(Consistency, Consistency), Vec<ToldOperation>>,
    /// The number of histories that were checked.
    pub histories: usize,
}

impl Witnesses {
    /// A history that `first` admits and `second` does not.
    pub(crate) fn get(&self, first: Consistency, second: Consistency) -> Option<&[ToldOperation]> {
        self.found.get(&(first, second)).map(Vec::as_slice)
    }

    fn add<S: Specification>(
        &mut self,
        specification: &S,
        models: &[Consistency],
        operations: &[Call<S>],
        tell: impl Fn(&Call<S>) -> String,
    ) {
        self.histories += 1;
        let admits = |model: &Consistency| {
            let holds = satisfies(*model, specification, operations, BUDGET);
            let holds = holds.expect("the model is about these operations");
            holds.expect("the history is small")
        };
        let (admitting, others): (Vec<Consistency>, Vec<Consistency>) =
            models.iter().partition(|model| admits(model));
        for pair in admitting.into_iter().cartesian_product(others) {
            self.found.entry(pair).or_insert_with(|| {
                let told = operations.iter().map(|call| ToldOperation {
                    process: call.session.to_string(),
                    invoked: 2 * call.invoked,
                    returned: call.returned.map(|returned| 2 * returned + 1),
                    text: tell(call),
                });
                told.collect()
            });
        }
    }
}

/// The maximum number of operations in each kind of enumerated history.
#[derive(Clone, Copy, Debug)]
pub struct Sizes {
    /// The maximum number of operations in a history with real-time order.
    pub timed: usize,
    /// The maximum number of operations in a history with only session order.
    pub untimed: usize,
    /// The maximum number of operations in a history whose reads return both registers at once.
    pub snapshots: usize,
}

/// Searches for histories that distinguish the models.
pub fn witnesses(sizes: Sizes) -> Witnesses {
    let mut witnesses = Witnesses::default();
    let all = Consistency::ALL.into_iter();
    let of_registers: Vec<Consistency> = all
        .filter(|model| *model != Consistency::ConsistentPrefix)
        .collect();
    for size in 1..=sizes.timed {
        timed(size, &mut |shape| {
            fill(shape, &mut |operations| {
                witnesses.add(&REGISTERS, &of_registers, operations, tell_access);
            });
        });
    }
    let of_sessions = of_registers
        .iter()
        .copied()
        .filter(|model| !uses_real_time(*model));
    let of_sessions: Vec<Consistency> = of_sessions.collect();
    for size in 1..=sizes.untimed {
        for shape in untimed(size) {
            fill(&shape, &mut |operations| {
                witnesses.add(&REGISTERS, &of_sessions, operations, tell_access);
            });
        }
    }
    let of_snapshots = [
        Consistency::Linearizable,
        Consistency::Sequential,
        Consistency::Pram,
        Consistency::ConsistentPrefix,
    ];
    for size in 1..=sizes.snapshots {
        for shape in untimed(size) {
            fill_snapshots(&shape, &mut |operations| {
                witnesses.add(&SNAPSHOTS, &of_snapshots, operations, tell_parts);
            });
        }
    }
    if sizes.untimed < SEVEN.len() {
        witnesses.add(&REGISTERS, &of_sessions, &seven(), tell_access);
    }
    witnesses
}

/// The smallest history that satisfies causal convergence but violates both causal memory and PRAM.
/// Each entry is `(session, register, is_write, value)`. The history is hard-coded, because finding
/// it with `--untimed 7` takes minutes.
const SEVEN: [(u32, u32, bool, u32); 7] = [
    (0, 0, true, 1),
    (0, 1, false, 0),
    (0, 1, false, 7),
    (0, 0, false, 1),
    (1, 1, true, 5),
    (1, 0, true, 6),
    (1, 1, true, 7),
];

fn seven() -> Vec<Call<Registers>> {
    let operations = (0..).zip(SEVEN);
    let calls = operations.map(|(moment, (session, object, is_write, value))| {
        // Session 1 starts at index 4 of `SEVEN`. Shift it so that both sessions start at time 0.
        let moment = moment - 4 * u64::from(session);
        access((session, moment, moment), object, is_write, value)
    });
    calls.collect()
}

/// Builds a write or a read of `value`. `at` is `(session, invocation time, return time)`.
fn access(at: (u32, u64, u64), object: u32, is_write: bool, value: u32) -> Call<Registers> {
    let (request, response) = match is_write {
        true => (RegisterRequest::Write(value), RegisterResponse::Written),
        false => (RegisterRequest::Read, RegisterResponse::Value(value)),
    };
    call::<Registers>(at, object, request, response)
}

fn tell_access(call: &Call<Registers>) -> String {
    let name = NAMES[call.object as usize];
    match (&call.request, &call.response) {
        (RegisterRequest::Write(value), _) => format!("{name} := {value}"),
        (_, Some(RegisterResponse::Value(value))) => format!("{name} is {value}"),
        _ => unreachable!("all outcomes are known, and nothing is swapped"),
    }
}

fn tell_parts(call: &Call<Snapshots>) -> String {
    let mut values = call.response.iter().flatten();
    let parts = call.request.iter().map(|part| match part {
        Part::Write(key, value) => format!("{} := {value}", NAMES[*key as usize]),
        Part::Read(key) => {
            let value = values.next().expect("each read has a value");
            format!("{} is {value}", NAMES[*key as usize])
        }
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// The timing of a history, without its requests or values: `(session, invoked, returned)` for each
/// operation.
type Shape = Vec<(u32, u64, u64)>;

/// Enumerates the ways in which `size` operations can be assigned to client sessions and can
/// overlap in time. Calls `then` with each arrangement. Arrangements that differ only in the
/// numbering of sessions count as one.
fn timed(size: usize, then: &mut impl FnMut(&Shape)) {
    // Extends `shape` by one time step (`phase`), and recurses. In each step, some operations
    // begin, and then some pending operations return.
    fn extend(
        shape: &mut Vec<(u32, u64, Option<u64>)>,
        size: usize,
        phase: u64,
        then: &mut impl FnMut(&Shape),
    ) {
        let open: Vec<usize> = (0..shape.len())
            .filter(|op| shape[*op].2.is_none())
            .collect();
        let left = size - shape.len();
        if left == 0 {
            // No further operation begins, so the order of the remaining returns does not matter.
            // Let all pending operations return at the same time.
            let whole = shape.iter().map(|(session, invoked, returned)| {
                (*session, *invoked, returned.unwrap_or(phase))
            });
            then(&whole.collect());
            return;
        }
        let sessions = shape.iter().map(|(session, ..)| *session).max();
        let sessions = sessions.map_or(0, |most| most + 1);
        // `phase` is the current time step. Choose which pending operations returned at the end of
        // the previous step. At least one must have returned, because otherwise the two steps could
        // be merged without changing which operations overlap.
        let ended: Vec<Vec<usize>> = match phase {
            0 => vec![Vec::new()],
            _ => open
                .into_iter()
                .powerset()
                .filter(|ended| !ended.is_empty())
                .collect(),
        };
        for ended in ended {
            for op in &ended {
                shape[*op].2 = Some(phase - 1);
            }
            let busy: Vec<u32> = shape
                .iter()
                .filter(|(_, _, returned)| returned.is_none())
                .map(|(session, ..)| *session)
                .collect();
            let idle: Vec<u32> = (0..sessions)
                .filter(|session| !busy.contains(session))
                .collect();
            for again in idle.into_iter().powerset() {
                for new in 0..=left as u32 {
                    let begun = again.len() + new as usize;
                    if begun == 0 || begun > left {
                        continue;
                    }
                    let before = shape.len();
                    let begin = again.iter().copied().chain(sessions..sessions + new);
                    shape.extend(begin.map(|session| (session, phase, None)));
                    extend(shape, size, phase + 1, then);
                    shape.truncate(before);
                }
            }
            for op in &ended {
                shape[*op].2 = None;
            }
        }
    }
    extend(&mut Vec::new(), size, 0, then);
}

/// Every way to divide `size` operations among sessions. Each session's nth operation is at time n.
fn untimed(size: usize) -> Vec<Shape> {
    /// The ways to write `sum` as a non-increasing list of positive integers up to `largest`.
    fn parts(sum: usize, largest: usize) -> Vec<Vec<usize>> {
        if sum == 0 {
            return vec![Vec::new()];
        }
        let firsts = (1..=sum.min(largest)).rev();
        let all = firsts.flat_map(|first| {
            let rest = parts(sum - first, first).into_iter();
            rest.map(move |rest| [vec![first], rest].concat())
        });
        all.collect()
    }
    let shapes = parts(size, size).into_iter().map(|lengths| {
        let sessions = (0..).zip(lengths);
        let ops = sessions.flat_map(|(session, length)| {
            (0..length as u64).map(move |number| (session, number, number))
        });
        ops.collect()
    });
    shapes.collect()
}

/// Calls `then` with every history that has the sessions and timing of `shape`. Each operation
/// writes or reads one of two registers. A read returns the initial value or a value written to its
/// register.
fn fill(shape: &Shape, then: &mut impl FnMut(&[Call<Registers>])) {
    let kinds = (0..NAMES.len() as u32).cartesian_product([true, false]);
    for ops in std::iter::repeat_n(kinds, shape.len()).multi_cartesian_product() {
        // The two registers are symmetric, so require the first operation to use register 0.
        if ops[0].0 != 0 {
            continue;
        }
        let values = ops.iter().enumerate().map(|(op, (object, is_write))| {
            if *is_write {
                return vec![op as u32 + 1];
            }
            let writes = ops.iter().enumerate();
            let writes = writes.filter(|(_, (other, is_write))| *is_write && other == object);
            let written = writes.map(|(write, _)| write as u32 + 1);
            std::iter::once(0).chain(written).collect::<Vec<u32>>()
        });
        for values in values.multi_cartesian_product() {
            let calls = shape.iter().zip(&ops).zip(values);
            let calls = calls
                .map(|((at, (object, is_write)), value)| access(*at, *object, *is_write, value));
            then(&calls.collect::<Vec<_>>());
        }
    }
}

/// Like `fill`, but each operation either writes one register or reads both registers at once.
fn fill_snapshots(shape: &Shape, then: &mut impl FnMut(&[Call<Snapshots>])) {
    // The written register, or `None` for a read.
    let kinds = [None, Some(0_u32), Some(1)];
    for ops in std::iter::repeat_n(kinds, shape.len()).multi_cartesian_product() {
        if ops.iter().flatten().next() == Some(&1) {
            continue;
        }
        let written = |register: u32| {
            let writes = ops.iter().enumerate();
            let writes = writes.filter(move |(_, key)| **key == Some(register));
            std::iter::once(0).chain(writes.map(|(write, _)| write as u32 + 1))
        };
        let operations = ops.iter().enumerate().map(|(op, key)| match key {
            Some(key) => vec![(vec![Part::Write(*key, op as u32 + 1)], Vec::new())],
            None => {
                let values = written(0).cartesian_product(written(1).collect::<Vec<_>>());
                let reads = vec![Part::Read(0), Part::Read(1)];
                values.map(|(x, y)| (reads.clone(), vec![x, y])).collect()
            }
        });
        for operations in operations.multi_cartesian_product() {
            let calls = shape.iter().zip(operations);
            let calls =
                calls.map(|(at, (request, response))| call::<Snapshots>(*at, 0, request, response));
            then(&calls.collect::<Vec<_>>());
        }
    }
}

fn call<S: Specification>(
    (session, invoked, returned): (u32, u64, u64),
    object: u32,
    request: S::Request,
    response: S::Response,
) -> Call<S> {
    Call::<S> {
        session,
        object,
        invoked,
        returned: Some(returned),
        request,
        response: Some(response),
    }
}

/// The command `lattice`.
#[derive(Clone, Copy, Debug)]
pub struct LatticeCommand;

impl AddedCommand for LatticeCommand {
    fn command(&self) -> Command {
        let size = |name: &'static str, help: &'static str, default: &'static str| {
            Arg::new(name)
                .long(name)
                .value_name("COUNT")
                .help(help)
                .value_parser(value_parser!(u8).range(1..=9))
                .default_value(default)
        };
        Command::new("lattice")
            .about("Compare the strength of consistency models on all small histories")
            .arg(size(
                "timed",
                "Maximum operations in a history with real-time order",
                "4",
            ))
            .arg(size(
                "untimed",
                "Maximum operations in a history with session order only",
                "6",
            ))
            .arg(size(
                "snapshots",
                "Maximum operations in a history with multi-register reads",
                "4",
            ))
            .arg(
                Arg::new("svg")
                    .long("svg")
                    .value_name("FILE")
                    .help("Draw the lattice in this SVG file")
                    .value_parser(value_parser!(std::path::PathBuf)),
            )
    }

    fn run(&self, _: &str, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let size = |name| usize::from(*matches.get_one::<u8>(name).expect("has a default"));
        let sizes = Sizes {
            timed: size("timed"),
            untimed: size("untimed"),
            snapshots: size("snapshots"),
        };
        let witnesses = witnesses(sizes);
        let relations = relations(&witnesses);
        match format {
            Format::Table => report(&relations, &witnesses),
            Format::Json => {
                for relation in &relations {
                    json(&relation);
                }
            }
        }
        if let Some(path) = matches.get_one::<std::path::PathBuf>("svg") {
            write_file(path, &svg())?;
        }
        let outcomes = relations.iter().map(|relation| match relation.finding {
            Finding::Shown => Outcome::AsExpected,
            Finding::Missing => Outcome::NotExhausted,
            Finding::Refuted => Outcome::NotAsExpected,
        });
        Ok(outcomes.max().unwrap_or(Outcome::AsExpected))
    }
}

/// Whether one consistency model is expected to imply another, and the result of testing that
/// expectation on all small histories.
#[derive(Debug, Serialize)]
pub struct Relation {
    /// The left side of the relation "`model` implies `other`".
    #[serde(serialize_with = "by_name")]
    pub model: Consistency,
    /// The right side of the relation.
    #[serde(serialize_with = "by_name")]
    pub other: Consistency,
    /// Whether `other` is expected to admit every history of `model`.
    pub implies: bool,
    /// Whether the tested histories agree with `implies`.
    pub finding: Finding,
    /// A smallest history that `model` admits and `other` does not.
    pub history: Option<Vec<ToldOperation>>,
}

fn by_name<S: serde::Serializer>(model: &Consistency, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(model.name())
}

/// The result of looking for a counterexample to "consistency model A implies model B". A
/// counterexample is a history that satisfies A but violates B.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Finding {
    /// The result is as expected: a counterexample was found if and only if one should exist.
    Shown,
    /// A counterexample should exist, but none was found among the histories of the tested sizes.
    Missing,
    /// A history contradicts the expected implication.
    Refuted,
}

/// `ConsistentPrefix` is a condition on snapshot reads, which return several registers at once. It
/// is therefore compared only with the consistency models that support snapshot reads.
fn are_compared(model: Consistency, other: Consistency) -> bool {
    let has_snapshots = |model| {
        matches!(
            model,
            Consistency::Linearizable
                | Consistency::Sequential
                | Consistency::Pram
                | Consistency::ConsistentPrefix
        )
    };
    let prefix = Consistency::ConsistentPrefix;
    model != other
        && ((model != prefix && other != prefix) || (has_snapshots(model) && has_snapshots(other)))
}

/// Pairs up the consistency models. For each pair, reports whether the first model is expected to
/// imply the second, and whether `witnesses` agrees.
pub fn relations(witnesses: &Witnesses) -> Vec<Relation> {
    let all = Consistency::ALL;
    let pairs = all.into_iter().cartesian_product(all);
    let compared = pairs.filter(|(model, other)| are_compared(*model, *other));
    let relations = compared.map(|(model, other)| {
        let history = witnesses.get(model, other);
        let implies = model.implies(other);
        Relation {
            model,
            other,
            implies,
            finding: match (implies, history) {
                (true, None) | (false, Some(_)) => Finding::Shown,
                (false, None) => Finding::Missing,
                (true, Some(_)) => Finding::Refuted,
            },
            history: history.map(<[ToldOperation]>::to_vec),
        }
    });
    relations.collect()
}

fn report(relations: &[Relation], witnesses: &Witnesses) {
    let find = |model, other| {
        let mut relations = relations.iter();
        relations.find(|relation| relation.model == model && relation.other == other)
    };
    let show = |relation: &Relation| {
        let (model, other) = (relation.model, relation.other);
        match (&relation.history, relation.finding) {
            (Some(history), _) => {
                print(&format!("  {model} but not {other}:"));
                for line in picture::text(history).lines() {
                    print(&format!("    {line}"));
                }
            }
            (None, Finding::Missing) => {
                print(&format!("  {model} but not {other}:"));
                print("    no such history within the size limits");
            }
            (None, _) => {}
        }
    };
    print(&format!("Checked {} histories.", witnesses.histories));
    let prefix = Consistency::ConsistentPrefix;
    let compared =
        Consistency::ALL.map(|other| are_compared(prefix, other).then_some(other.name()));
    paragraph(&format!(
        "{prefix} constrains only reads of several registers at once, so it is compared only \
         with these models: {}.",
        compared.iter().flatten().join(", ")
    ));
    print("\nStronger > weaker, with a smallest history that only the weaker model admits:\n");
    for model in Consistency::ALL {
        for weaker in model.weaker() {
            print(&format!("{model} > {weaker}"));
            [find(model, weaker), find(weaker, model)]
                .into_iter()
                .flatten()
                .for_each(show);
        }
    }
    print("\nIncomparable models, with a smallest history that only one of them admits:\n");
    for [model, other] in Consistency::ALL.into_iter().array_combinations() {
        if are_compared(model, other) && !model.implies(other) && !other.implies(model) {
            print(&format!("{model} | {other}"));
            [find(model, other), find(other, model)]
                .into_iter()
                .flatten()
                .for_each(show);
        }
    }
}

/// Draws the lattice as an SVG document, with stronger models above weaker models.
pub fn svg() -> String {
    fn row(model: Consistency) -> usize {
        let stronger = Consistency::ALL.into_iter();
        let stronger = stronger.filter(|other| other.weaker().contains(&model));
        stronger.map(|other| row(other) + 1).max().unwrap_or(0)
    }
    const WIDTH: i32 = 270;
    const HEIGHT: i32 = 90;
    let rows = Consistency::ALL
        .into_iter()
        .into_group_map_by(|model| row(*model));
    let most = rows.values().map(Vec::len).max().unwrap_or(0) as i32;
    let place = |model: Consistency| {
        let number = row(model);
        let beside = &rows[&number];
        let index = beside.iter().position(|other| *other == model);
        let index = index.expect("each model is in its row") as i32;
        let left = (most - beside.len() as i32) * WIDTH / 2;
        let x = left + index * WIDTH + WIDTH / 2;
        (x, number as i32 * HEIGHT + HEIGHT / 2)
    };
    let (width, height) = (most * WIDTH, rows.len() as i32 * HEIGHT);
    let mut svg = Svg::default();
    svg.open(
        "svg",
        &[
            ("xmlns", &"http://www.w3.org/2000/svg"),
            ("class", &"quorate-lattice"),
            ("width", &width),
            ("height", &height),
        ],
    );
    svg.text(
        "style",
        &[],
        ".quorate-lattice { font: 13px sans-serif; } .quorate-lattice rect { fill: #d7e8f7; stroke: #3b6ea5; }
         .quorate-lattice line { stroke: #3b6ea5; } .quorate-lattice text { text-anchor: middle; dominant-baseline: central; }",
    );
    for model in Consistency::ALL {
        for weaker in model.weaker() {
            svg.line("quorate-stronger", place(model), place(weaker));
        }
    }
    for model in Consistency::ALL {
        let (x, y) = place(model);
        let (half_width, half_height) = (WIDTH / 2 - 8, 15);
        svg.leaf(
            "rect",
            &[
                ("x", &(x - half_width)),
                ("y", &(y - half_height)),
                ("width", &(2 * half_width)),
                ("height", &(2 * half_height)),
                ("rx", &6),
            ],
        );
        svg.text("text", &[("x", &x), ("y", &y)], model.name());
    }
    svg.close("svg");
    svg.finish()
}
