//! The museum: bugs of public implementations, reproduced as mutants of the actor models.

use std::path::PathBuf;

use clap::{Arg, ArgMatches, Command, value_parser};
use quorate_actors::FAMILIES;
use quorate_checker::Settings;
use quorate_checker::cli::{AddedCommand, Format, json, print, write_file};
use quorate_checker::entry::UsageError;
use quorate_checker::report::{MutantReport, Outcome};
use serde::Serialize;

use crate::catalogue;

/// A past bug of a public implementation, or of Quorate itself.
#[derive(Clone, Copy, Debug)]
pub struct Exhibit {
    /// The mutant that has the bug.
    pub mutant: &'static str,
    /// The model of that mutant, by its name on the command line.
    pub model: &'static str,
    /// Reports of the bug, each as a repository and an issue or pull request number. The main
    /// report comes first.
    pub seen: &'static [(&'static str, u32)],
    /// Whether Quorate had the bug itself.
    pub here: bool,
    /// How the bug was found, according to the first report in `seen`.
    pub found: Found,
    /// The kind of property that the bug violates.
    pub harm: Harm,
}

/// How a bug was found.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Found {
    /// By reading the code, or comparing it with the paper.
    Reading,
    /// By a test.
    Test,
    /// In a system in production.
    Use,
    /// The report does not say.
    Unsaid,
}

/// The kind of property that a bug violates.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Harm {
    /// Servers disagree, or clients see wrong results.
    Safety,
    /// The cluster makes no progress, or pauses needlessly.
    Liveness,
}

const fn of_model(model: &'static str, mutant: &'static str, harm: Harm, found: Found) -> Exhibit {
    Exhibit {
        mutant,
        model,
        seen: &[],
        here: false,
        found,
        harm,
    }
}

const fn of_raft(mutant: &'static str, harm: Harm, found: Found) -> Exhibit {
    of_model("raft", mutant, harm, found)
}

const fn of_multi_paxos(mutant: &'static str, harm: Harm, found: Found) -> Exhibit {
    of_model("multi-paxos", mutant, harm, found)
}

impl Exhibit {
    const fn seen_in(self, seen: &'static [(&'static str, u32)]) -> Self {
        Self { seen, ..self }
    }

    const fn and_here(self) -> Self {
        Self { here: true, ..self }
    }
}

/// All reproduced bugs.
pub const EXHIBITS: &[Exhibit] = &{
    use Found::{Reading, Test, Unsaid, Use};
    use Harm::{Liveness, Safety};
    [
        of_raft("figure-8", Safety, Reading).seen_in(&[
            ("logcabin/logcabin", 44),
            ("canonical/raft", 220),
            ("async-raft/async-raft", 108),
            ("bakwc/PySyncObj", 169),
            ("nats-io/nats-server", 7955),
        ]),
        of_raft("heartbeat-commits-too-much", Safety, Test).seen_in(&[
            ("scylladb/scylladb", 9965),
            ("atomix/copycat", 265),
            ("rabbitmq/ra", 508),
        ]),
        of_raft("replaces-all", Safety, Reading).seen_in(&[
            ("willemt/raft", 37),
            ("redpanda-data/redpanda", 17895),
            ("lerna-stack/akka-entity-replication", 152),
        ]),
        of_raft("any-log-will-do", Safety, Reading).seen_in(&[("ktoso/akka-raft", 51)]),
        of_raft("elects-the-longest-log", Safety, Unsaid)
            .seen_in(&[("sile/noraft", 22), ("streed/simpleRaft", 10)]),
        of_raft("ignores-voted-for", Safety, Test).seen_in(&[
            ("camunda/camunda", 5356),
            ("ktoso/akka-raft", 56),
            ("eliben/raft", 27),
            ("microsoft/CCF", 5891),
        ]),
        of_raft("counts-old-votes", Safety, Reading).seen_in(&[("andreev-io/little-raft", 44)]),
        of_raft("restart-loses-term", Safety, Reading).seen_in(&[("wenweihu86/raft-java", 57)]),
        of_raft("counts-pre-votes", Safety, Reading).seen_in(&[("canonical/raft", 196)]),
        of_raft("entries-not-forced", Safety, Reading).seen_in(&[("tikv/tikv", 994)]),
        of_raft("counts-unsynced-entries", Safety, Reading).seen_in(&[("deventlab/d-engine", 329)]),
        of_raft("conflict-stays-behind-snapshot", Liveness, Test)
            .seen_in(&[("hashicorp/raft", 697), ("databendlabs/openraft", 559)]),
        of_raft("reads-without-quorum", Safety, Test).seen_in(&[
            ("jgroups-extras/jgroups-raft", 208),
            ("deventlab/d-engine", 381),
            ("moby/swarmkit", 1341),
        ]),
        of_raft("reads-before-own-entry", Safety, Reading).seen_in(&[
            ("etcd-io/etcd", 7331),
            ("tikv/tikv", 1634),
            ("RedisLabs/redisraft", 22),
        ]),
        of_raft("keeps-its-vote", Liveness, Unsaid).seen_in(&[("butaneprotocol/oracles", 18)]),
        of_raft("does-not-count-itself", Liveness, Reading)
            .seen_in(&[("chapin666/simple-raft", 1)]),
        of_raft("pre-candidates-refuse", Liveness, Use).seen_in(&[("rabbitmq/ra", 439)]),
        of_raft("hears-candidates", Liveness, Test)
            .seen_in(&[("etcd-io/etcd", 12959)])
            .and_here(),
        of_raft("never-steps-down", Liveness, Test)
            .seen_in(&[
                ("databendlabs/openraft", 2080),
                ("cockroachdb/cockroach", 6219),
                ("valkey-io/valkey", 3861),
            ])
            .and_here(),
        of_raft("hands-over-early", Liveness, Unsaid)
            .seen_in(&[("redpanda-data/redpanda", 2606), ("hashicorp/raft", 487)]),
        of_raft("hands-over-once", Liveness, Test).seen_in(&[("canonical/go-dqlite", 271)]),
        of_raft("no-vote-in-transfer", Liveness, Unsaid).seen_in(&[("baidu/braft", 262)]),
        of_raft("never-aborts-transfers", Liveness, Use)
            .seen_in(&[("databendlabs/openraft", 1747)]),
        of_raft("never-sends-snapshots", Liveness, Use).seen_in(&[("camunda/camunda", 4451)]),
        of_raft("single-server-change", Safety, Reading)
            .seen_in(&[("atomix/copycat", 23), ("AxonIQ/axon-server-se", 120)]),
        of_raft("leaves-joint-early", Safety, Reading)
            .seen_in(&[("camunda/camunda", 60086), ("camunda/camunda", 61854)]),
        of_raft("old-majority-commits", Safety, Unsaid).seen_in(&[("databendlabs/openraft", 364)]),
        of_raft("effective-when-committed", Safety, Reading).seen_in(&[
            ("etcd-io/etcd", 7625),
            ("etcd-io/etcd", 11284),
            ("camunda/camunda", 57389),
        ]),
        of_raft("snapshot-has-uncommitted", Safety, Reading).seen_in(&[("canonical/raft", 250)]),
        of_raft("restarts-with-first-voters", Safety, Unsaid)
            .seen_in(&[("deventlab/d-engine", 431)]),
        of_raft("wiped-member-returns", Safety, Unsaid).seen_in(&[
            ("databendlabs/openraft", 2002),
            ("cockroachdb/cockroach", 756),
        ]),
        of_raft("reuses-ids", Safety, Unsaid).seen_in(&[("RedisLabs/redisraft", 2)]),
        of_raft("removes-last-voter", Liveness, Unsaid)
            .seen_in(&[("lni/dragonboat", 75), ("databendlabs/databend", 9780)]),
        of_raft("stays-joint", Liveness, Reading).seen_in(&[("etcd-io/etcd", 12136)]),
        of_raft("drops-outgoing-votes", Liveness, Test).seen_in(&[("scylladb/scylladb", 10618)]),
        of_raft("promotes-at-once", Liveness, Test).seen_in(&[("f-rustrated/EastGuard", 150)]),
        of_raft("retires-early", Liveness, Unsaid)
            .seen_in(&[("baidu/braft", 432), ("cowsql/raft", 150)]),
        of_raft("never-retires", Liveness, Unsaid).seen_in(&[("logcabin/logcabin", 205)]),
        of_raft("never-resigns", Liveness, Unsaid)
            .seen_in(&[("etcd-io/etcd", 11038), ("canonical/raft", 234)]),
        of_raft("hears-removed-servers", Liveness, Unsaid).seen_in(&[("logcabin/logcabin", 56)]),
        of_raft("learner-never-campaigns", Liveness, Reading)
            .seen_in(&[("etcd-io/etcd", 12359)])
            .and_here(),
        of_multi_paxos("promise-omits-compacted", Safety, Unsaid)
            .seen_in(&[("haraldng/omnipaxos", 58)]),
        of_multi_paxos("needs-prepare", Liveness, Unsaid).seen_in(&[("haraldng/omnipaxos", 67)]),
        of_multi_paxos("acknowledges-any-ballot", Safety, Reading)
            .seen_in(&[("haraldng/omnipaxos", 101)]),
        of_multi_paxos("merges-at-wrong-offset", Safety, Test).seen_in(&[("Cjen1/OCons", 21)]),
        of_multi_paxos("counts-earlier-promises", Safety, Unsaid)
            .seen_in(&[("luohaha/MyPaxos", 18)]),
        of_multi_paxos("accept-keeps-promise", Safety, Unsaid)
            .seen_in(&[("scylladb/scylladb", 6139)]),
        of_multi_paxos("rolls-back-its-disk", Safety, Test)
            .seen_in(&[("palantir/atlasdb", 1504), ("palantir/atlasdb", 1508)]),
        of_model("2pc", "abort-while-voting", Safety, Reading)
            .seen_in(&[("citusdata/citus", 1030)]),
        of_model("quorum-registers", "never-hands-off", Liveness, Test).and_here(),
    ]
};

/// One bug's entry in the JSON output.
#[derive(Debug, Serialize)]
struct Row {
    #[serde(flatten)]
    report: MutantReport,
    command: String,
    seen: Vec<String>,
    found_there: Found,
    harm: Harm,
}

impl Exhibit {
    /// Whether `cargo actors` has the model. Only `cargo catalogue` has the others.
    pub fn is_of_main_protocol(&self) -> bool {
        let mut families = FAMILIES.iter();
        families.any(|it| it.presentation().alias.unwrap_or(it.name()) == self.model)
    }

    /// The command that prints the mutant's counterexample.
    fn command(&self) -> String {
        let Self { model, mutant, .. } = self;
        if self.is_of_main_protocol() {
            format!("cargo actors check {model} --mutant {mutant}")
        } else {
            format!("cargo catalogue mutants {model} --mutant {mutant}")
        }
    }

    /// Checks the mutant at its size.
    ///
    /// # Errors
    ///
    /// If there is no such mutant.
    pub fn check(&self) -> Result<MutantReport, UsageError> {
        // The counterexample, and thus the page, must not depend on the machine.
        let settings = Settings {
            threads: 1,
            ..Settings::default()
        };
        catalogue::model(self.model)?.check_mutant(self.mutant, &settings)
    }

    /// Formats this bug and the checker's `report` as a row of the Markdown table.
    fn row(&self, report: &MutantReport) -> String {
        let seen = self.seen.iter().map(|(repository, number)| {
            let name = short_name(repository, *number);
            format!("[{name}](https://github.com/{repository}/issues/{number})")
        });
        let seen = seen.chain(self.here.then(|| "Quorate itself".to_owned()));
        let seen: Vec<String> = seen.collect();
        let (harm, found) = (self.harm.name(), self.found.name());
        let steps = steps(report);
        format!(
            "| {} | {} | {found} | {harm} | {} | {steps} | `{}` |",
            report.summary,
            seen.join(", "),
            report.breaks,
            self.command(),
        )
    }

    fn line(&self, report: &MutantReport) -> String {
        let result = match report.found {
            true => "detected",
            false => "MISSED",
        };
        let seen = match self.seen.first() {
            Some((repository, number)) => short_name(repository, *number),
            None => "Quorate itself".to_owned(),
        };
        line([self.mutant, self.harm.name(), result, &steps(report), &seen])
    }
}

/// A line of the terminal's table. The widths are fixed, so that each line can be printed as soon
/// as its check ends.
fn line([mutant, harm, result, steps, seen]: [&str; 5]) -> String {
    format!("{mutant:<30}  {harm:<8}  {result:<8}  {steps:>5}  {seen}")
}

/// Formats an issue reference without the repository's owner, such as `etcd#7331`.
fn short_name(repository: &str, number: u32) -> String {
    let name = repository.rsplit('/').next().unwrap_or(repository);
    format!("{name}#{number}")
}

fn steps(report: &MutantReport) -> String {
    let steps = report.steps;
    steps.map_or("–".to_owned(), |steps| steps.to_string())
}

impl Harm {
    fn name(self) -> &'static str {
        match self {
            Self::Safety => "safety",
            Self::Liveness => "liveness",
        }
    }
}

impl Found {
    fn name(self) -> &'static str {
        match self {
            Self::Reading => "code review",
            Self::Test => "testing",
            Self::Use => "production use",
            Self::Unsaid => "–",
        }
    }
}

/// `cargo catalogue museum`.
#[derive(Debug)]
pub struct MuseumCommand;

impl AddedCommand for MuseumCommand {
    fn command(&self) -> Command {
        let markdown = Arg::new("markdown")
            .long("markdown")
            .value_name("FILE")
            .help("Write the catalogue to FILE as Markdown")
            .value_parser(value_parser!(PathBuf));
        Command::new("museum")
            .about("Reproduce and detect bugs from public implementations of the protocols")
            .arg(markdown)
    }

    fn run(&self, _: &str, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let mut rows = Vec::new();
        let mut all_are_found = true;
        if matches!(format, Format::Table) {
            print(&line(["mutant", "harm", "result", "steps", "reported in"]));
        }
        for exhibit in EXHIBITS {
            let report = exhibit.check()?;
            all_are_found &= report.found;
            rows.push(exhibit.row(&report));
            match format {
                Format::Table => print(&exhibit.line(&report)),
                Format::Json => json(&Row {
                    command: exhibit.command(),
                    seen: exhibit
                        .seen
                        .iter()
                        .map(|(of, number)| format!("{of}#{number}"))
                        .collect(),
                    found_there: exhibit.found,
                    harm: exhibit.harm,
                    report,
                }),
            }
        }
        if let Some(path) = matches.get_one::<PathBuf>("markdown") {
            let page = format!("{PREFACE}{}\n{EPILOGUE}", rows.join("\n"));
            write_file(path, &page)?;
        }
        Ok(match all_are_found {
            true => Outcome::AsExpected,
            false => Outcome::NotAsExpected,
        })
    }
}

/// The page's text before the table.
const PREFACE: &str = "\
# The museum of bugs

These bugs come from public implementations of Raft, Paxos and two-phase commit, and from Quorate itself. Each bug is planted in
Quorate's code as a *mutant* of an [actor model](../checking/actor-model.md). The descriptions are model-written, and the original bugs may have
had other consequences.

The default run of `cargo actors` detects each bug except the last, whose protocol only `cargo catalogue` checks. Each command in the
table prints a counterexample, at a size of the default run.

```sh
cargo actors check raft --mutant figure-8                   # slow; exit status 1
cargo actors explore raft --mutant figure-8                 # step through the run in the browser; runs until Ctrl-C
cargo catalogue museum --markdown docs/evidence/museum.md   # generate this page; slow
```

*Found by* refers to the first linked report. *Steps* is the length of the counterexample, which may not be the shortest. For a liveness
property, the steps are counted until the run repeats or misses its deadline.

| bug | reported in | found by | harm | violated property | steps | command |
| --- | --- | --- | --- | --- | --- | --- |
";

/// The page's text after the table.
const EPILOGUE: &str = "
## Not a bug

Four servers form a star: the first is connected to all the others, which are not connected to each other. If the first
server's log is behind, correct Raft never elects a leader, with or without Pre-Vote. The other servers refuse to vote
for the first, and each of them can get only two of four votes. Ng, Haridi and Carbone call this the *constrained
election* (*Omni-Paxos*, EuroSys 2023).

```sh
cargo actors check raft --servers 4 --terms 1 --commands 0 --pre-vote --check-quorum \\
    --broken-links 2-3,2-4,3-4 --early-safety --lost-writes none --property office  # exit status 1; no server leads
cargo catalogue check multi-paxos --instance star  # Multi-Paxos commits in the same star
```
";
