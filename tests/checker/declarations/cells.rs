//! Decides a cell of the table, by running a program with and without a declaration.

use std::collections::BTreeMap;
use std::process::Command;

use itertools::Itertools;
use quorate_test_support::status_and_text;

/// The variable that passes a program's words to a child process.
pub const WORDS: &str = "QUORATE_TEST_CASE";
/// The calls of every column but the first.
pub const PHASED: &str = "partial_synchrony with_durations rounds";
pub const COLUMNS: [&str; 8] = [
    "plain",
    "default",
    "full",
    "rounds",
    "timed",
    "stateright",
    "simulate",
    "sample",
];

fn words_of(column: &str) -> String {
    let own = match column {
        "plain" => return "true check".to_owned(),
        "default" => "check",
        "full" => "check --search=full",
        "rounds" => "check --rounds=true",
        "timed" => "check timed_from_start",
        "stateright" => "check --engine=stateright-bfs",
        "simulate" => "simulate --seeds=100",
        "sample" => "sample --runs=60",
        _ => panic!("there is no column {column}"),
    };
    format!("true {PHASED} {own}")
}

/// A line of `declarations.txt`, which explains the fields.
#[derive(Clone, Default)]
pub struct Case<'a> {
    pub option: &'a str,
    pub columns: Vec<&'a str>,
    pub context: &'a str,
    status: Option<i32>,
    shown: Option<&'a str>,
    hidden: Option<&'a str>,
    names: Vec<&'a str>,
    refusals: Vec<&'a str>,
    may_be_same: bool,
    row: Option<&'a str>,
}

impl<'a> Case<'a> {
    pub fn parse(line: &'a str) -> Self {
        let mut fields = line.split('|').map(str::trim);
        let mut case = Self {
            option: fields.next().unwrap(),
            ..Self::default()
        };
        for field in fields {
            let (key, value) = field.split_once(' ').unwrap_or((field, ""));
            match key {
                "in" => case.columns = value.split(' ').collect(),
                "with" => case.context = value,
                "exits" => case.status = Some(value.parse().unwrap()),
                "shows" => case.shown = Some(value),
                "hides" => case.hidden = Some(value),
                "named" => case.names.push(value),
                "refused" => case.refusals.push(value),
                "same" => case.may_be_same = true,
                "row" => case.row = Some(value),
                _ => panic!("there is no field {key}: {line}"),
            }
        }
        case
    }

    /// The method or flag, as the table spells it.
    pub fn name(&self) -> &'a str {
        let without_value = self.option.split('=').next().unwrap();
        self.row.unwrap_or(without_value.trim_start_matches('.'))
    }

    /// The words of the control run. They lack the option even if the column has it.
    fn control(&self, column: &str) -> String {
        let all = format!("{} {}", words_of(column), self.context);
        let mut words = all.split_whitespace().unique().collect_vec();
        for removed in all.split_whitespace().filter_map(|it| it.strip_prefix('!')) {
            words.retain(|word| word.trim_start_matches('!') != removed);
        }
        words.retain(|word| *word != self.option);
        words.join(" ")
    }

    fn has_effect(&self, run: &Run) -> bool {
        run.has_verdict()
            && self.status.is_none_or(|status| run.status == status)
            && self.shown.is_none_or(|text| run.says(text))
            && self.hidden.is_none_or(|text| !run.says(text))
    }

    fn is_named(&self, run: &Run) -> bool {
        let marks = [
            "not checked",
            "Not ",
            "? no run",
            "note: this",
            "Liveness was not checked",
            "note: symmetry",
            "? witness",
        ];
        let unused = format!("note: {} has no effect", self.name());
        if run.has_verdict() && run.says(&unused) {
            return true;
        }
        // The items of a report continue on indented lines.
        let text = run.text.replace("\n              ", " ");
        let lines = text.lines().map(str::trim_start);
        let mut notes = lines.filter(|line| marks.iter().any(|mark| line.starts_with(mark)));
        run.has_verdict() && notes.any(|line| self.names.iter().any(|name| line.contains(name)))
    }

    fn is_refused(&self, run: &Run) -> bool {
        let name = self.name();
        let method = if self.option.starts_with('.') {
            "liveness"
        } else {
            self.option
        };
        let is_unknown = run.says(&format!("the compiler finds no method `{method}`"))
            || run.says(&format!("unexpected argument '{name}'"));
        run.status >= 2 && (is_unknown || self.refusals.iter().any(|text| run.says(text)))
    }
}

#[derive(Clone)]
pub struct Run {
    status: i32,
    pub text: String,
}

impl Run {
    pub fn of(words: &str) -> Self {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["declarations::each_cell", "--nocapture"]);
        // A backtrace takes longer than a search.
        command.env("RUST_BACKTRACE", "0");
        let (status, text) = status_and_text(command.env(WORDS, words));
        Self { status, text }
    }

    /// Ignores how the output is wrapped and aligned.
    fn says(&self, part: &str) -> bool {
        self.text.split_whitespace().join(" ").contains(part)
    }

    /// Whether the check passed, failed or was undecided.
    fn has_verdict(&self) -> bool {
        [0, 1, 3].contains(&self.status)
    }

    /// The lines with a verdict on one of the program's own properties.
    fn verdicts(&self) -> Vec<String> {
        let marks = ["✓ ", "✗ ", "≈ ", "? "];
        let lines = self.text.lines().map(str::trim_start);
        lines
            .filter(|line| marks.iter().any(|mark| line.starts_with(mark)))
            .filter(|line| !line.contains(" reduction ") && !line.contains(" compared "))
            .map(|line| line.split_whitespace().join(" "))
            .collect()
    }

    fn agrees_with(&self, other: &Self) -> bool {
        let verdicts = self.verdicts();
        self.status == other.status && !verdicts.is_empty() && verdicts == other.verdicts()
    }
}

/// Runs each program once, so that cases share their controls.
#[derive(Default)]
pub struct Runs(BTreeMap<String, Run>);

impl Runs {
    fn get(&mut self, words: &str) -> Run {
        let entry = self.0.entry(words.to_owned());
        entry.or_insert_with(|| Run::of(words)).clone()
    }

    /// Returns the cell's letter, or both outputs if no letter applies.
    pub fn cell(&mut self, case: &Case, column: &str) -> Result<char, String> {
        let words = case.control(column);
        let run = self.get(&format!("{words} {}", case.option));
        if case.is_refused(&run) {
            return Ok('R');
        }
        if case.is_named(&run) {
            return Ok('N');
        }
        let control = self.get(&words);
        // A control that crashed would differ from any run.
        let is_control_valid = control.has_verdict() || case.is_refused(&control);
        if is_control_valid && case.has_effect(&run) && !case.has_effect(&control) {
            return Ok('H');
        }
        if case.may_be_same && run.agrees_with(&control) {
            return Ok('S');
        }
        Err(format!(
            "`{words}` exits with {}:\n{}\nWith `{}`, it exits with {}:\n{}",
            control.status, control.text, case.option, run.status, run.text
        ))
    }
}
