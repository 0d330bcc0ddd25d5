//! `cargo models history`: judges histories of files.

use std::fs::{self, File};
use std::io::{BufReader, stdin};
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};

use clap::builder::EnumValueParser;
use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use clojure_reader::edn;
use quorate::consistency::{Budget, Consistency, Inapplicable, Least};
use quorate_checker::cli::{AddedCommand, Format, json, paragraph, print};
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;
use serde::Serialize;

use crate::datum::Datum;
use crate::history::{
    FailedCas, FileHistory, Finding, Judgement, ObjectKind, Reading, Reason, ToldOperation, read,
    read_live,
};
use crate::picture;

/// The command `history`.
#[derive(Clone, Copy, Debug)]
pub struct HistoryCommand;

/// Names of models that are families, and of all models.
const DELTA_ATOMIC: &str = "delta-atomic";
const K_ATOMIC: &str = "k-atomic";
const ALL: &str = "all";

/// The name of standard input, in place of a file's.
const STANDARD_INPUT: &str = "-";

/// The endings of files' names that are read in a directory.
const ENDINGS: [&str; 6] = ["edn", "json", "jsonl", "log", "ndjson", "txt"];

/// How many operations a picture in text has: the last of a violation.
const PICTURE_MAX: usize = 24;

const AFTER_HELP: &str = "\
A history file contains one JSON event per line:

  {\"process\":3, \"type\":\"invoke\", \"f\":\"write\", \"key\":\"x\", \"value\":5}

Fields (others are ignored):
  process  The client's number or name. It runs one operation at a time.
  type     invoke: the operation started
           ok:     it took effect
           fail:   it did not take effect, and never will
           info:   its outcome is unknown
  f        The function, such as read, write or cas (see --object).
  key      The object's name. Optional if there is only one object.
  value    The argument or the result. Optional. A cas that ends with ok and
           the value false did not find the expected value.
  time     The timestamp in nanoseconds. Required only for delta-atomic.

Jepsen's EDN histories (maps with the same fields) and logs are also accepted.

Exit status:
  0  Every history satisfies the model (with --consistency all: every model
     was decided)
  1  A history violates the model
  2  Invalid usage, or a file is not a valid history
  3  Undecided";

impl AddedCommand for HistoryCommand {
    fn command(&self) -> Command {
        let models = Consistency::ALL.iter().map(|model| model.name());
        Command::new("history")
            .about("Check recorded histories against a consistency model")
            .after_long_help(AFTER_HELP)
            .arg(
                Arg::new("file")
                    .value_name("FILE")
                    .help("History files, directories of them, or - for standard input")
                    .required(true)
                    .num_args(1..),
            )
            .arg(
                Arg::new("object")
                    .long("object")
                    .value_name("OBJECT")
                    .help("Type of object [default: inferred from the operations]")
                    .value_parser(EnumValueParser::<ObjectKind>::new()),
            )
            .arg(
                Arg::new("consistency")
                    .long("consistency")
                    .value_name("MODEL")
                    .help("Consistency model, or `all` to find the strongest that hold")
                    .value_parser(clap::builder::PossibleValuesParser::new(models.chain([
                        DELTA_ATOMIC,
                        K_ATOMIC,
                        ALL,
                    ])))
                    .default_value(Consistency::Linearizable.name()),
            )
            .arg(
                Arg::new("delta")
                    .long("delta")
                    .value_name("NANOSECONDS")
                    .help("Staleness bound for delta-atomic [default: find the smallest]")
                    .value_parser(value_parser!(u64)),
            )
            .arg(
                Arg::new("k")
                    .long("k")
                    .value_name("COUNT")
                    .help("Staleness bound for k-atomic, in writes [default: find the smallest]")
                    .value_parser(value_parser!(NonZeroU32)),
            )
            .arg(
                Arg::new("keyed")
                    .long("keyed")
                    .help("Read values as [key value] pairs (Jepsen's independent keys)")
                    .action(ArgAction::SetTrue),
            )
            .arg(
                Arg::new("initial")
                    .long("initial")
                    .value_name("VALUE")
                    .help("Initial value of each object, in EDN [default: nil; 0 for a counter]")
                    .allow_hyphen_values(true),
            )
            .arg(
                Arg::new("failed-cas")
                    .long("failed-cas")
                    .value_name("MEANING")
                    .help("How to interpret a failed compare-and-swap")
                    .value_parser(EnumValueParser::<FailedCas>::new())
                    .default_value("not-done"),
            )
            .arg(
                Arg::new("steps")
                    .long("steps")
                    .value_name("COUNT")
                    .help("Limit on search steps, after which the verdict is undecided")
                    .value_parser(value_parser!(u64))
                    .default_value("10000000"),
            )
            .arg(
                Arg::new("svg")
                    .long("svg")
                    .value_name("FILE")
                    .help("Draw the violations in this SVG file")
                    .value_parser(value_parser!(PathBuf))
                    .action(ArgAction::Set),
            )
    }

    fn run(&self, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let initial = matches.get_one::<String>("initial");
        let initial = initial.map(|text| datum(text)).transpose()?;
        let reading = Reading {
            object: matches.get_one("object").copied(),
            initial,
            failed_cas: *matches.get_one("failed-cas").expect("has a default"),
            is_keyed: matches.get_flag("keyed"),
        };
        let consistency: &String = matches.get_one("consistency").expect("has a default");
        let session = Judging {
            reading,
            question: question(consistency, matches)?,
            budget: Budget::new(*matches.get_one("steps").expect("has a default")),
            format,
        };
        let paths = matches.get_many::<String>("file").expect("is required");
        let mut files = Vec::new();
        for path in paths {
            match Path::new(path) {
                directory if directory.is_dir() => files_of(directory, &mut files)?,
                _ => files.push(path.clone()),
            }
        }
        let mut pictures = Vec::new();
        let mut outcome = Outcome::AsExpected;
        let mut bad_files = 0;
        for file in &files {
            match session.file(file, &mut pictures) {
                Ok(of_file) => outcome = outcome.max(of_file),
                Err(error) => {
                    bad_files += 1;
                    eprintln!("error: {error}");
                }
            }
        }
        if let Some(path) = matches.get_one::<PathBuf>("svg") {
            let written = fs::write(path, picture::svg(&pictures));
            written.map_err(|error| UsageError(format!("{}: {error}", path.display())))?;
        }
        match bad_files {
            0 => Ok(outcome),
            _ => Err(UsageError(format!(
                "could not check {bad_files} of {}",
                counted(files.len(), "file")
            ))),
        }
    }
}

/// The question that these flags ask.
fn question(consistency: &str, matches: &ArgMatches) -> Result<Question, UsageError> {
    let delta = matches.get_one::<u64>("delta");
    let k = matches.get_one::<NonZeroU32>("k");
    for (flag, is_given, of) in [
        ("--delta", delta.is_some(), DELTA_ATOMIC),
        ("--k", k.is_some(), K_ATOMIC),
    ] {
        if is_given && consistency != of {
            return Err(UsageError(format!(
                "{flag} applies to --consistency {of} only"
            )));
        }
    }
    Ok(match consistency {
        DELTA_ATOMIC => delta.map_or(Question::LeastDelta, |delta| {
            Question::Is(Consistency::DeltaAtomic(*delta))
        }),
        K_ATOMIC => k.map_or(Question::LeastK, |k| Question::Is(Consistency::KAtomic(*k))),
        name => {
            let mut models = Consistency::ALL.into_iter();
            let named = models.find(|model| model.name() == name);
            named.map_or(Question::Strongest, Question::Is)
        }
    })
}

fn datum(text: &str) -> Result<Datum, UsageError> {
    let read = edn::read_string(text);
    let read =
        read.map_err(|_| UsageError(format!("--initial: {text} is not a valid EDN value")))?;
    Ok(Datum::from(&read))
}

/// The files of a directory and of those in it that may have histories, in the order of their names.
fn files_of(directory: &Path, files: &mut Vec<String>) -> Result<(), UsageError> {
    let error = |error| UsageError(format!("{}: {error}", directory.display()));
    let mut paths = Vec::new();
    for entry in fs::read_dir(directory).map_err(error)? {
        paths.push(entry.map_err(error)?.path());
    }
    paths.sort();
    for path in paths {
        let ending = path.extension().and_then(|ending| ending.to_str());
        if path.is_dir() {
            files_of(&path, files)?;
        } else if ending.is_some_and(|ending| ENDINGS.contains(&ending)) {
            files.push(path.to_string_lossy().into_owned());
        } else {
            eprintln!("{}: skipped (unknown file extension)", path.display());
        }
    }
    Ok(())
}

/// A question about a history.
#[derive(Clone, Copy)]
enum Question {
    /// Whether it satisfies this model.
    Is(Consistency),
    /// The strongest models that it satisfies.
    Strongest,
    /// The least Δ for which it is Δ-atomic.
    LeastDelta,
    /// The least k for which it is k-atomic.
    LeastK,
}

/// How files are judged.
struct Judging {
    reading: Reading,
    question: Question,
    budget: Budget,
    format: Format,
}

/// A judgement as JSON.
#[derive(Serialize)]
struct JsonJudgement<'a> {
    file: &'a str,
    kind: &'static str,
    consistency: String,
    /// Missing if the judgement is about all objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    object: Option<&'a str>,
    operations: usize,
    verdict: &'static str,
    #[serde(flatten)]
    reason: Option<&'a Reason>,
    #[serde(skip_serializing_if = "Option::is_none")]
    violation: Option<&'a [ToldOperation]>,
}

/// The models that hold, the strongest of them, and the undecided ones, as JSON.
#[derive(Serialize)]
struct JsonStrongest<'a> {
    file: &'a str,
    kind: &'static str,
    operations: usize,
    strongest: Vec<&'static str>,
    holding: Vec<&'static str>,
    undecided: Vec<&'static str>,
}

/// The least member of a family that holds, as JSON.
#[derive(Serialize)]
struct JsonLeast<'a> {
    file: &'a str,
    kind: &'static str,
    operations: usize,
    consistency: &'static str,
    verdict: &'static str,
    least: Option<u64>,
}

impl Judging {
    /// Judges a file, and keeps the pictures of violations.
    fn file(
        &self,
        file: &str,
        pictures: &mut Vec<(String, Vec<ToldOperation>)>,
    ) -> Result<Outcome, UsageError> {
        let history = match file {
            STANDARD_INPUT => read_live(stdin().lock(), &self.reading),
            path => {
                let opened = File::open(path);
                let opened = opened.map_err(|error| UsageError(format!("{path}: {error}")))?;
                read(BufReader::with_capacity(1 << 16, opened), &self.reading)
            }
        };
        let history = history.map_err(|error| match error.line {
            Some(line) => UsageError(format!("{file}:{line}: {}", error.message)),
            None => UsageError(format!("{file}: {}", error.message)),
        })?;
        if history.operations() == 0 {
            return Err(UsageError(format!(
                "{file}: the history has no operations to check"
            )));
        }
        let asks_of_time = matches!(
            self.question,
            Question::LeastDelta | Question::Is(Consistency::DeltaAtomic(_))
        );
        if asks_of_time && !history.has_times() {
            return Err(UsageError(format!(
                "{file}: delta-atomic requires a time field in every event"
            )));
        }
        match self.question {
            Question::Is(consistency) => {
                let judged = history.judge(consistency, self.budget);
                let judged = judged.map_err(|error| UsageError(format!("{file}: {error}")))?;
                self.report(file, &*history, consistency, &judged, pictures);
                let outcomes = judged.iter().map(|judgement| match judgement.finding {
                    Finding::Holds(_) => Outcome::AsExpected,
                    Finding::Violated(_) => Outcome::NotAsExpected,
                    Finding::Undecided => Outcome::NotExhausted,
                });
                Ok(outcomes.max().unwrap_or(Outcome::AsExpected))
            }
            Question::Strongest => self.strongest(file, &*history),
            Question::LeastDelta => {
                let least = history.least_delta(self.budget);
                self.least(file, &*history, DELTA_ATOMIC, "delta", least)
            }
            Question::LeastK => {
                let least = history.least_k(self.budget);
                self.least(file, &*history, K_ATOMIC, "k", least)
            }
        }
    }

    /// Reports the least member of a family that holds.
    fn least(
        &self,
        file: &str,
        history: &dyn FileHistory,
        family: &'static str,
        parameter: &'static str,
        least: Result<Least<u64>, Inapplicable>,
    ) -> Result<Outcome, UsageError> {
        let least = least.map_err(|error| UsageError(format!("{file}: {error}")))?;
        let (verdict, told, outcome) = match least {
            Least::Is(least) => (
                "holds",
                format!("{family}: the smallest {parameter} is {least}"),
                Outcome::AsExpected,
            ),
            Least::None => (
                "violated",
                format!("not {family} for any {parameter}"),
                Outcome::NotAsExpected,
            ),
            Least::Undecided => (
                "undecided",
                format!("{family}: undecided"),
                Outcome::NotExhausted,
            ),
        };
        match self.format {
            Format::Table => {
                self.heading(file, history);
                print(&format!("  {told}"));
            }
            Format::Json => {
                let judgement = JsonLeast {
                    file,
                    kind: history.object_kind(),
                    operations: history.operations(),
                    consistency: family,
                    verdict,
                    least: match least {
                        Least::Is(least) => Some(least),
                        Least::None | Least::Undecided => None,
                    },
                };
                json(&judgement);
            }
        }
        Ok(outcome)
    }

    /// Judges a file by all models, and names the strongest that hold.
    fn strongest(&self, file: &str, history: &dyn FileHistory) -> Result<Outcome, UsageError> {
        let (mut holding, mut violated, mut undecided) = (Vec::new(), Vec::new(), Vec::new());
        for consistency in Consistency::ALL {
            // A model that is not about such operations is not asked.
            match history.satisfies(consistency, self.budget) {
                Ok(Some(true)) => holding.push(consistency),
                Ok(Some(false)) => violated.push(consistency),
                Ok(None) => undecided.push(consistency),
                Err(_) => {}
            }
        }
        // What a model that holds implies holds, and what implies a model that is violated is violated.
        undecided.retain(|model: &Consistency| {
            !holding.iter().any(|holding| holding.implies(*model))
                && !violated.iter().any(|violated| model.implies(*violated))
        });
        let is_strongest = |model: &Consistency| {
            let mut others = holding.iter().filter(|other| *other != model);
            !others.any(|other| other.implies(*model))
        };
        let names = |models: &[Consistency]| models.iter().map(|model| model.name()).collect();
        let strongest: Vec<Consistency> = holding.iter().copied().filter(is_strongest).collect();
        let (strongest, undecided): (Vec<&str>, Vec<&str>) = (names(&strongest), names(&undecided));
        match self.format {
            Format::Table => {
                self.heading(file, history);
                paragraph(&format!("  strongest: {}", listed(&strongest)));
                if !undecided.is_empty() {
                    paragraph(&format!("  undecided: {}", listed(&undecided)));
                }
            }
            Format::Json => {
                let judgement = JsonStrongest {
                    file,
                    kind: history.object_kind(),
                    operations: history.operations(),
                    strongest,
                    holding: names(&holding),
                    undecided: undecided.clone(),
                };
                json(&judgement);
            }
        }
        Ok(match undecided.is_empty() {
            true => Outcome::AsExpected,
            false => Outcome::NotExhausted,
        })
    }

    fn heading(&self, file: &str, history: &dyn FileHistory) {
        print(&format!(
            "{file}: {}, {}, {}",
            history.object_kind(),
            counted(history.operations(), "operation"),
            counted(history.sessions(), "process"),
        ));
    }

    fn report(
        &self,
        file: &str,
        history: &dyn FileHistory,
        consistency: Consistency,
        judged: &[Judgement],
        pictures: &mut Vec<(String, Vec<ToldOperation>)>,
    ) {
        if self.format == Format::Table {
            self.heading(file, history);
        }
        for judgement in judged {
            let (verdict, told) = match &judgement.finding {
                Finding::Holds(_) => ("holds", consistency.to_string()),
                Finding::Violated(_) => ("violated", format!("not {consistency}")),
                Finding::Undecided => ("undecided", format!("{consistency}: undecided")),
            };
            let object = judgement.object.as_deref();
            match self.format {
                Format::Json => {
                    let (reason, violation) = match &judgement.finding {
                        Finding::Holds(reason) => (Some(reason), None),
                        Finding::Violated(operations) => (None, Some(&operations[..])),
                        Finding::Undecided => (None, None),
                    };
                    let judgement = JsonJudgement {
                        file,
                        kind: history.object_kind(),
                        consistency: consistency.to_string(),
                        object,
                        operations: judgement.operations,
                        verdict,
                        reason,
                        violation,
                    };
                    json(&judgement);
                }
                Format::Table => match object {
                    Some(object) => print(&format!(
                        "  {object}: {told} ({})",
                        counted(judgement.operations, "operation")
                    )),
                    None => print(&format!("  {told}")),
                },
            }
            if let Finding::Violated(operations) = &judgement.finding {
                if self.format == Format::Table {
                    let hidden = operations.len().saturating_sub(PICTURE_MAX);
                    if hidden > 0 {
                        print(&format!(
                            "    {} omitted (--format json and --svg show all)",
                            counted(hidden, "earlier operation")
                        ));
                    }
                    for line in picture::text(&operations[hidden..]).lines() {
                        print(&format!("    {line}"));
                    }
                }
                let object = object
                    .map(|object| format!(", {object}"))
                    .unwrap_or_default();
                pictures.push((format!("{file}{object}: {told}"), operations.clone()));
            }
        }
    }
}

fn listed(names: &[&str]) -> String {
    match names {
        [] => "none".into(),
        names => names.join(", "),
    }
}

fn counted(count: usize, thing: &str) -> String {
    match (count, thing.ends_with('s')) {
        (1, _) => format!("1 {thing}"),
        (_, true) => format!("{count} {thing}es"),
        (_, false) => format!("{count} {thing}s"),
    }
}
