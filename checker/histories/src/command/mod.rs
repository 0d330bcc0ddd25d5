//! Defines and interprets the flags of `cargo catalogue history`.

mod inputs;
mod judging;
mod question;
mod report;
mod watch;

use std::num::{NonZeroU32, NonZeroU64};
use std::path::PathBuf;

use clap::builder::EnumValueParser;
use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use quorate::consistency::{Budget, Consistency};
use quorate_checker::cli::{AddedCommand, Format};
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;

use self::judging::Judging;
use self::question::Question;
use self::watch::Limits;
use crate::datum::Datum;
use crate::files::edn;
use crate::history::{FailedCas, ObjectKind, Reading};
use crate::text::escaped;
use crate::workloads::Workload;

/// The command `history`.
///
/// The command cannot interrupt a consistency check that is in progress. After the command reaches
/// its `--time` or `--memory` limit, the check continues in the background until it exhausts its
/// step budget or the process exits.
#[derive(Clone, Copy, Debug)]
pub struct HistoryCommand;

const DELTA_ATOMIC: &str = "delta-atomic";
const K_ATOMIC: &str = "k-atomic";
const ALL: &str = "all";

const AFTER_HELP: &str = "\
A history file contains JSON events, one per line or in an array:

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
  time     The timestamp, which orders the events. Optional, except that
           delta-atomic requires whole nanoseconds.

Jepsen's history.edn, history.txt and jepsen.log are also accepted, and so are
gzip and UTF-16 with a byte order mark. A store directory gives one verdict for
each run. The report lists what was assumed: the format, the object, the keys
and the initial value.

Exit status:
  0  Every history satisfies the model (with --consistency all: every model
     was decided)
  1  A history violates the model
  2  Invalid usage, a file is invalid or ambiguous, or a directory has no
     history
  3  Undecided: nothing took effect, a skipped file may be a damaged history,
     or --steps, --time or --memory stopped the check";

impl AddedCommand for HistoryCommand {
    fn command(&self) -> Command {
        let models = Consistency::ALL.iter().map(|model| model.name());
        Command::new("history")
            .about("Check recorded histories against a consistency model")
            .after_long_help(AFTER_HELP)
            .arg(
                Arg::new("file")
                    .value_name("FILE")
                    .help("History files, directories such as Jepsen's store, or - for standard input")
                    .value_parser(value_parser!(PathBuf))
                    .required(true)
                    .num_args(1..),
            )
            .arg(
                option("object", "OBJECT")
                    .help("Type of object [default: inferred from the operations]")
                    .value_parser(EnumValueParser::<ObjectKind>::new()),
            )
            .arg(
                option("consistency", "MODEL")
                    .help("Consistency model, or `all` to find the strongest that hold")
                    .value_parser(clap::builder::PossibleValuesParser::new(models.chain([
                        DELTA_ATOMIC,
                        K_ATOMIC,
                        ALL,
                    ])))
                    .default_value(Consistency::Linearizable.name()),
            )
            .arg(
                option("workload", "WORKLOAD")
                    .help("Check a set, counter or queue for eventual consistency instead")
                    .value_parser(EnumValueParser::<Workload>::new())
                    .conflicts_with_all(["consistency", "object", "svg"]),
            )
            .arg(
                option("delta", "NANOSECONDS")
                    .help("Staleness bound for delta-atomic [default: find the smallest]")
                    .value_parser(value_parser!(u64)),
            )
            .arg(
                option("k", "COUNT")
                    .help("Staleness bound for k-atomic, in writes [default: find the smallest]")
                    .value_parser(value_parser!(NonZeroU32)),
            )
            .arg(
                switch("keyed")
                    .help("Read values as [key value] pairs (independent keys) [default: inferred]"),
            )
            .arg(
                switch("no-keys")
                    .help("Read pairs as ordinary values")
                    .conflicts_with("keyed"),
            )
            .arg(
                switch("ignore-times")
                    .help("Order events by their lines, even if they have times"),
            )
            .arg(
                switch("overlap-ties")
                    .help("Treat equal times as concurrent, even if the lines are in time order")
                    .conflicts_with("ignore-times"),
            )
            .arg(
                option("initial", "VALUE")
                    .help("Initial value in EDN, or a map by register [default: nil; counter: 0]")
                    .allow_hyphen_values(true),
            )
            .arg(
                option("failed-cas", "MEANING")
                    .help("How to interpret a failed compare-and-swap")
                    .value_parser(EnumValueParser::<FailedCas>::new())
                    .default_value("not-done"),
            )
            .arg(
                switch("ignore-nil-reads")
                    .help("Accept a register's read of nil in any state, as Knossos does")
                    .conflicts_with("workload"),
            )
            .arg(
                option("steps", "COUNT")
                    .help("Limit on search steps, after which the verdict is undecided")
                    .value_parser(value_parser!(u64))
                    .default_value("10000000"),
            )
            .arg(
                option("time", "SECONDS")
                    .help("Stop the whole command after this many seconds")
                    .value_parser(value_parser!(NonZeroU64)),
            )
            .arg(
                option("memory", "MIB")
                    .help("Stop the whole command when resident memory has grown by this many MiB")
                    .value_parser(value_parser!(NonZeroU64))
                    .default_value("8192"),
            )
            .arg(
                option("svg", "FILE")
                    .help("Draw the violations in this SVG file")
                    .value_parser(value_parser!(PathBuf))
                    .action(ArgAction::Set),
            )
    }

    fn run(&self, _: &str, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let initial = matches.get_one::<String>("initial");
        let workload = matches.get_one::<Workload>("workload").copied();
        let object = matches.get_one("object").copied();
        let consistency: &String = matches.get_one("consistency").expect("has a default");
        let judging = Judging {
            reading: Reading {
                object: object.or(workload.map(Workload::object)),
                initial: initial.map(|text| datum(text)).transpose()?,
                failed_cas: *matches.get_one("failed-cas").expect("has a default"),
                is_keyed: matches.get_flag("keyed"),
                has_no_keys: matches.get_flag("no-keys"),
                ignores_times: matches.get_flag("ignore-times"),
                ignores_nil_reads: matches.get_flag("ignore-nil-reads"),
                overlaps_ties: matches.get_flag("overlap-ties"),
            },
            question: question(consistency, matches)?,
            budget: Budget::new(*matches.get_one("steps").expect("has a default")),
            format,
            svg: matches.get_one("svg").cloned(),
        };
        let limit = |flag| matches.get_one::<NonZeroU64>(flag).map(|limit| limit.get());
        let limits = Limits {
            seconds: limit("time"),
            mebibytes: limit("memory").expect("has a default"),
        };
        let paths = matches.get_many::<PathBuf>("file").expect("is required");
        let paths: Vec<PathBuf> = paths.cloned().collect();
        watch::run(limits, format, move |output| judging.all(&paths, output))
    }
}

/// A flag that takes a value. Its id is its long name.
fn option(name: &'static str, value_name: &'static str) -> Arg {
    Arg::new(name).long(name).value_name(value_name)
}

/// A flag without a value. Its id is its long name.
fn switch(name: &'static str) -> Arg {
    Arg::new(name).long(name).action(ArgAction::SetTrue)
}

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
    if let Some(workload) = matches.get_one("workload") {
        return Ok(Question::Workload(*workload));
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
    let error = || format!("--initial: {} is not a valid EDN value", escaped(text));
    edn::value(text).ok_or_else(|| UsageError(error()))
}
