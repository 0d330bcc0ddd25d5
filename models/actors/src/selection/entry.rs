//! Gives a declared protocol to the command line and the Explorer.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command, value_parser};
use quorate_checker::Sampling;
use quorate_checker::entry::{
    self, Built, Checks, Claim, Entry, Example, Flags, Frame, InstanceSummary, MutantSummary,
    Purpose, Selection, Sizes, UsageError,
};
use quorate_checker::instances::{DEFAULT, Instance};
use quorate_checker::presentation::Presentation;

use super::choice::OwnRules;
use super::declaration::{Declaration, Names};
use super::model::{INSTANCE, Model, overridden, with_all_flags};
use super::rows::{Line, Method, Row, Section};

const FRAME: Frame = Frame {
    introduction: "Quorate's own checker covers every run of four small models. In those runs, \
        messages are lost, repeated and reordered, and processes restart. Liveness assumes that \
        these faults end, and that messages then arrive without delay. “Within 4 s” means at most 4 \
        simulated seconds after the faults have ended.",
    topics: "They add reads, snapshots, membership changes, Raft's extensions and pairs of features.",
    assumptions: "Each ✓ is an exhaustive search, by our own checker unless it names Stateright's. \
        Both use our reductions. Safety is checked while faults occur: messages are lost, repeated \
        and reordered, and processes restart. The four main models send no heartbeats then, and \
        only our checks of two-phase commit and Paxos lose unsynced writes. For liveness, new \
        faults stop, terms and ballots become unlimited, and messages take no time. Times are worst \
        cases from then on.",
};

const OTHER_SIZES: &str = "If the variant is not meant for this size or this property, list its \
    own checks with `Variant::checks`.";

/// The flags that only searches of safety have, which `sample` does not list.
const OF_SAFETY: [&str; 6] = [
    "rounds",
    "entries",
    "slots",
    "any-terms",
    "any-ballots",
    "live",
];

/// A protocol as a model of the command line.
#[derive(Clone, Debug)]
pub struct ActorEntry {
    declaration: &'static Declaration,
    /// The rules of a variant.
    pub(crate) rules: Option<OwnRules>,
    /// The checks that a variant lists, which replace all others.
    pub(crate) listed: Option<Vec<String>>,
}

impl ActorEntry {
    pub(crate) const fn of(declaration: &'static Declaration) -> Self {
        Self {
            declaration,
            rules: None,
            listed: None,
        }
    }

    /// The protocol's names in reports, commands and headings.
    pub fn names(&self) -> Names {
        self.declaration.names
    }

    /// The protocol at its default size.
    pub fn model(&self) -> Model {
        Model::of(self.declaration, self.rules.clone())
    }

    fn chosen(&self, selection: &Selection, purpose: Purpose) -> Result<Model, UsageError> {
        if let Some(name) = selection.instance.as_deref()
            && ![DEFAULT, INSTANCE].contains(&name)
        {
            let what = format!("instance of {}", self.name());
            return Err(UsageError::unknown(&what, name, [DEFAULT]));
        }
        let mutant = selection.mutant.as_deref();
        self.model().chosen(&selection.flags, mutant, purpose)
    }

    /// The check with these flags, which must choose the disks.
    fn row_with(&self, flags: &[String]) -> entry::Row {
        let mut row = entry::Row::of(&["check", self.declaration.names.command]);
        row.words.extend_from_slice(flags);
        row
    }

    fn section(&self, section: &Section) -> entry::Section {
        let line = |line: &Line| entry::Line {
            claim: Claim::Text {
                mark: line.mark,
                text: line.text.clone(),
            },
            rows: line.rows.iter().map(row).collect(),
        };
        entry::Section {
            name: self.heading().to_owned(),
            size: section.size.to_owned(),
            lines: section.lines.iter().map(line).collect(),
        }
    }

    fn heading(&self) -> &'static str {
        match self.rules {
            Some(_) => self.declaration.names.variant,
            None => self.declaration.names.heading,
        }
    }

    fn listed_checks(&self, listed: &[String]) -> Result<Checks, UsageError> {
        // These flags apply to the whole run, or would print something that a list has no place for.
        const OF_PROGRAM: &str = "--threads --time --memory --format --verbose --list --svg --deep \
            --worst-run";
        if listed.is_empty() {
            return Err(UsageError("`Variant::checks` lists no check".to_owned()));
        }
        let mut checks = Checks {
            source: Some("`Variant::checks`"),
            ..Checks::default()
        };
        for check in listed {
            let flags = Flags::of_text(check);
            if let Some(flag) = OF_PROGRAM.split(' ').find(|it| flags.has(it)) {
                return Err(UsageError(format!(
                    "the check \"{check}\" of `Variant::checks` is invalid: {flag} belongs on the \
                     command line"
                )));
            }
            let mut words = Vec::from_iter(check.split_whitespace().map(str::to_owned));
            if !flags.has("--lost-writes") {
                words.push("--lost-writes=lazy".to_owned());
            }
            let mut row = self.row_with(&words);
            row.name = Some(format!("{INSTANCE} {}", words.join(" ")));
            if !checks.rows.contains(&row) {
                checks.rows.push(row);
            }
        }
        Ok(checks)
    }
}

/// The approximate processor time of a smaller size that checks lost writes.
const SMALLER_SECONDS: f32 = 4.0;

fn row(own: &Row) -> entry::Row {
    let command = own.command();
    entry::Row {
        name: Some(format!("{INSTANCE} {}", own.flags).trim_end().to_owned()),
        seconds: Some(own.seconds),
        // Walks find most of their bugs with their first seeds, so they count as cheap.
        rank: match own.method {
            Method::Walks => 1.0,
            _ => own.seconds,
        },
        starts_first: own.starts_first,
        is_in_default_size: own.is_in_default_size,
        ..entry::Row::of(&Vec::from_iter(command.split(' ')))
    }
}

/// Whether a command with this purpose takes the flag with this long name.
fn takes(purpose: Purpose, flag: &str) -> bool {
    match flag {
        "sync-ms" => purpose == Purpose::Sample,
        "walk" => purpose == Purpose::Explore,
        "early-safety" => matches!(purpose, Purpose::Check | Purpose::Explore),
        _ => true,
    }
}

impl Entry for ActorEntry {
    fn name(&self) -> &'static str {
        self.declaration.names.report
    }

    fn summary(&self) -> &'static str {
        self.declaration.summary
    }

    fn presentation(&self) -> Presentation {
        let names = self.declaration.names;
        let mut presentation = Presentation::default();
        presentation.heading = Some(self.heading());
        presentation.alias = Some(names.command).filter(|it| *it != names.report);
        presentation
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        let instance = Instance::new(DEFAULT, "the default size", self.model().parameters());
        vec![instance.summary(self.name())]
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        if !self.has_mutants() {
            return Vec::new();
        }
        let model = self.model();
        model
            .planted()
            .iter()
            .map(|it| model.summary_of(it))
            .collect()
    }

    fn has_mutants(&self) -> bool {
        self.rules.is_none()
    }

    fn purpose_of_mutant(&self, name: &str) -> Purpose {
        let mut mutants = (self.declaration.mutants)().into_iter();
        (mutants.find(|it| it.name == name)).map_or(Purpose::Check, |it| it.purpose)
    }

    fn flags(&self, purpose: Purpose, command: Command) -> Command {
        if purpose == Purpose::Simulate && self.declaration.draw.is_some() {
            let servers = Arg::new("servers")
                .long("servers")
                .value_name("SERVERS")
                .value_parser(value_parser!(u8).range(3..=9))
                .help("Number of servers [default: each walk draws 3 or 5]");
            return command.arg(servers);
        }
        let all = with_all_flags(self.declaration);
        let mut flags = Vec::new();
        for flag in all.get_arguments() {
            let name = flag.get_long().unwrap_or_default();
            let is_common = self.declaration.common_flags.contains(&name)
                || ["lost-writes", "sync-ms"].contains(&name);
            let is_hidden =
                flag.is_hide_set() || purpose == Purpose::Sample && OF_SAFETY.contains(&name);
            if takes(purpose, name) {
                flags.push(flag.clone().hide_short_help(!is_common).hide(is_hidden));
            }
        }
        command.args(flags)
    }

    fn selection(&self) -> Selection {
        let program = std::env::args_os().next().map(std::path::PathBuf::from);
        let program = program.and_then(|it| Some(it.file_stem()?.display().to_string()));
        Selection {
            model: self.name().to_owned(),
            variant: self.rules.as_ref().map(|_| program.unwrap_or_default()),
            ..Selection::default()
        }
    }

    fn build(&self, selection: &Selection, purpose: Purpose) -> Result<Built, UsageError> {
        let mut built = self.chosen(selection, purpose)?.build(purpose)?;
        if purpose == Purpose::Explore {
            let name = [vec![DEFAULT.to_owned()], selection.flags.words()];
            built.label.instance = name.concat().join(" ");
        }
        built.label.selection = selection.clone();
        built.label.presentation = self.presentation();
        Ok(built)
    }

    fn sizes(&self, selection: &Selection, has_own_engine: bool) -> Result<Sizes, UsageError> {
        let model = self.chosen(selection, Purpose::Check)?;
        let (main, smaller) = model.searches(has_own_engine);
        let with = |flags: &Flags| Selection {
            flags: overridden(&selection.flags, flags),
            ..selection.clone()
        };
        Ok(Sizes {
            main: vec![with(&main)],
            smaller: smaller.iter().map(with).collect(),
        })
    }

    fn checks(&self) -> Result<Checks, UsageError> {
        if let Some(listed) = &self.listed {
            return self.listed_checks(listed);
        }
        let model = self.model();
        let (own, (main, smaller)) = (model.default_checks(), model.searches(true));
        let timed_row = |flags: &Flags, seconds| entry::Row {
            seconds: Some(seconds),
            ..self.row_with(&flags.joined())
        };
        let mut reported = vec![timed_row(&main, own.default_seconds)];
        for flags in &smaller {
            reported.push(timed_row(flags, SMALLER_SECONDS));
        }
        Ok(Checks {
            reported,
            rows: own.rows().iter().map(row).collect(),
            deep: own.deep().iter().map(row).collect(),
            summary: self.section(&own.summary),
            further: vec![self.section(&own.further)],
            source: None,
            advice: self.rules.as_ref().map(|_| OTHER_SIZES),
            frame: FRAME,
        })
    }

    /// The mutant of a sampled line brings that line's demand and delays, unless a flag says otherwise.
    fn prepare_sample(&self, selection: &Selection, settings: &mut Sampling, matches: &ArgMatches) {
        let model = self.chosen(selection, Purpose::Sample);
        let Some(line) = model.ok().and_then(|it| it.sampled_line()) else {
            return;
        };
        let is_given = |id| matches.value_source(id) == Some(ValueSource::CommandLine);
        if settings.within.is_none() && settings.property.is_empty() {
            let percent = settings.percent;
            line.apply_to(settings);
            if is_given("percent") {
                settings.percent = percent;
            }
        }
        if !is_given("delays") {
            settings.delays = line.delays[0]..=line.delays[1];
        }
    }

    fn liveness_assumptions(&self, selection: &Selection) -> Vec<String> {
        let model = self.chosen(selection, Purpose::Check);
        let has_scenario = model.is_ok_and(|it| it.scenario().is_some());
        Vec::from_iter(has_scenario.then(|| "--live".to_owned()))
    }

    /// `tests/actors/help.rs` runs the examples, and understands the marks that "Documentation" in
    /// CONTRIBUTING.md lists.
    fn examples(&self, purpose: Purpose) -> Vec<Example> {
        const FAILS: &str = "exit status 1";
        const SERVES: &str = "runs until Ctrl-C";
        let own = &self.declaration.examples;
        let planted = format!("--mutant {}", own.mutant);
        let further = if own.further_fails { FAILS } else { "" };
        let mut examples = match purpose {
            Purpose::Check => vec![(own.small, ""), (&planted, FAILS), (own.further, further)],
            Purpose::Simulate => vec![("--seeds 2", ""), ("--seed 100 --time 60", "slow")],
            Purpose::Sample => vec![
                ("--runs 5 --from start", ""),
                ("--runs 5 --from start --delay-ms 5..10", ""),
            ],
            Purpose::Explore => vec![(own.small, SERVES), (&planted, SERVES)],
        };
        if !self.has_mutants() {
            examples.truncate(1);
        }
        let owned = |(flags, comment): (&str, _)| (flags.to_owned(), comment);
        examples.into_iter().map(owned).collect()
    }
}
