//! Runs each builder method and flag in each kind of search, and compares what happens with the
//! table in the manual. `declarations.txt` has the cases.

mod cells;
mod model;
mod program;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use itertools::Itertools;
use quorate_test_support::Text;

use crate::durations::GOAL;
use crate::panic_of;
use cells::{COLUMNS, Case, PHASED, Run, Runs, WORDS};
pub use model::heads;
use program::phased;

/// These build or start a check, or only say where its output goes.
const NO_DECLARATIONS: &str = "show_actors show_history show_operations describe_run \
    new erased actors main main_with_args check assert_properties sample \
    for_stateright assert_with_stateright assert_liveness_with_stateright hosted \
    with_disks with_own_disks with_timer_bounds guarded guarded_quotient has_property model counting trivial_before_stabilisation \
    --help --deep --list --svg --plot --explore --address";

/// Reads a file of the repository at run time, so that an edit needs no build.
fn read(file: &str) -> &'static str {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    std::fs::read_to_string(root.join(file)).unwrap().leak()
}

fn table() -> BTreeMap<&'static str, String> {
    let rows = read("checker/src/builder/declarations.md").lines();
    let rows = rows.filter_map(|it| it.strip_prefix("| `")?.split_once("` |"));
    let of_row = |(names, cells): (&'static str, &'static str)| {
        names
            .split("`, `")
            .map(|it| (it, cells.replace([' ', '|'], "")))
    };
    rows.flat_map(of_row).collect()
}

fn cases() -> impl Iterator<Item = Case<'static>> {
    let lines = read("tests/checker/declarations.txt").lines();
    lines
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .map(Case::parse)
}

/// The letters of one declaration. In each column, the last of its `cases` that applies decides.
fn row(runs: &mut Runs, cases: &[Case]) -> String {
    let mut letters = String::new();
    for column in COLUMNS {
        let applies = |case: &&Case| case.columns.is_empty() || case.columns.contains(&column);
        let case = cases.iter().rfind(applies).unwrap();
        match runs.cell(case, column) {
            Ok(letter) => letters.push(letter),
            Err(outputs) => {
                println!("No letter fits {} in {column}. {outputs}", case.name());
                letters.push('?');
            }
        }
    }
    letters
}

#[test]
fn each_cell_of_the_table_says_what_its_search_does() {
    if let Ok(words) = std::env::var(WORDS) {
        program::main(&words);
    }
    let table = table();
    let mut runs = Runs::default();
    let mut wrong = Vec::new();
    for (name, cases) in &cases().chunk_by(Case::name) {
        let observed = row(&mut runs, &cases.collect_vec());
        if observed.contains('?') || table[name] != observed {
            wrong.push(format!("{name} is {observed}, not {}", table[name]));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[track_caller]
fn assert_has_no_letter(line: &str) {
    assert_eq!(row(&mut Runs::default(), &[Case::parse(line)]), "????????");
}

#[test]
fn an_option_that_does_nothing_is_not_honoured() {
    assert_has_no_letter("nothing | with invariant | exits 1 | shows demand | named demand");
    assert_has_no_letter("--time=600 | with invariant | exits 1 | shows demand");
}

#[test]
fn an_unexpected_panic_or_error_is_no_refusal() {
    assert_has_no_letter("panic | refused cannot check that");
    assert_has_no_letter("nothing | with --misspelt");
    assert_has_no_letter("misspelt");
}

#[test]
fn an_option_that_changes_a_verdict_does_not_count_as_the_same() {
    assert_has_no_letter("skip | with invariant | same");
}

#[test]
fn every_builder_method_and_every_flag_has_a_row_and_a_case() {
    let checker = Path::new(env!("CARGO_MANIFEST_DIR"));
    let files = checker.join("src/builder").read_dir().unwrap();
    let files = (files.map(|it| it.unwrap().path()))
        .chain([checker.join("engine/src/search/actors/model/liveness.rs")]);
    let source = files
        .map(|it| std::fs::read_to_string(it).unwrap())
        .join("");
    let is_builder = |block: &&str| {
        ["> ModelCheck<", "> Liveness<"]
            .iter()
            .any(|it| block.lines().next().unwrap().contains(it))
    };
    let methods = (source.split("\nimpl").filter(is_builder))
        .flat_map(|it| it.split("\n    pub fn ").skip(1));
    let help = ["check", "simulate", "sample"]
        .map(|it| Run::of(&format!("{PHASED} goal {it} --help")).text)
        .concat();
    let flags = help
        .lines()
        .filter_map(|it| it.get(6..).filter(|it| it.starts_with("--")));
    let mut all = BTreeSet::from_iter(
        methods
            .chain(flags)
            .map(|it| it.split(['(', '<', ' ']).next().unwrap()),
    );
    all.retain(|it| !NO_DECLARATIONS.split(' ').contains(it));
    assert_eq!(all, table().into_keys().collect());
    assert_eq!(all, cases().map(|it| it.name()).collect());
}

#[test]
fn an_assertion_fails_on_a_violated_property_in_every_search_unless_it_is_skipped_on_purpose() {
    let demands = cases()
        .take_while(|case| case.name() != "skip")
        .filter(|case| case.name() != "quantile" && case.columns.is_empty());
    for (case, search) in demands.cartesian_product(["", "by_rounds", "timed_from_start"]) {
        let calls = format!("true {PHASED} {} {} {search}", case.context, case.option);
        let check = phased(&calls.split_whitespace().collect_vec());
        panic_of(|| check.assert_properties()).assert_contains("Search: ");
    }
    let check = phased(&["true", "with_durations", "rounds", "liveness", "by_rounds"]);
    panic_of(|| check.clone().assert_properties()).assert_contains("goal: not checked");
    panic_of(|| check.clone().skip(["typo"]).check()).assert_contains("no property \"typo\"");
    let check = check.safety_only_before_stabilisation().skip([GOAL]);
    assert_eq!(check.assert_properties().unchecked, [GOAL]);
}
