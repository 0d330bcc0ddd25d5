use clap::{ArgAction, Args};
use itertools::Itertools;
use serde::Serialize;
use stateright::Model;

use super::*;
use quorate_checker::check::{AnyModel, any_model};
use quorate_checker::entry::{Family, no_flags};
use quorate_checker::features::Features;
use quorate_checker::instances::{DEFAULT, Instance};
use quorate_checker::{Claimed, Condition, Property, Settings};

/// A toy model whose features are named after colours. Each step of a run either uses one enabled
/// feature or crashes.
#[derive(Args, Clone, Copy, Default, Serialize)]
struct Steps {
    #[arg(long)]
    steps: u8,
    #[arg(long, action = ArgAction::Set)]
    red: bool,
    #[arg(long, action = ArgAction::Set)]
    green: bool,
    #[arg(long, action = ArgAction::Set)]
    blue: bool,
    #[arg(long, action = ArgAction::Set)]
    crashes: bool,
}

impl Model for Steps {
    type State = Vec<&'static str>;
    type Action = &'static str;

    fn init_states(&self) -> Vec<Self::State> {
        vec![Vec::new()]
    }

    fn actions(&self, run: &Self::State, actions: &mut Vec<&'static str>) {
        let all = [
            (self.red, "red"),
            (self.green, "green"),
            (self.blue, "blue"),
            (self.crashes, "crash"),
        ];
        // Red and blue exclude each other: a run can use either one, but never both.
        let is_enabled = |name| match name {
            "red" => !run.contains(&"blue"),
            "blue" => !run.contains(&"red"),
            _ => true,
        };
        let enabled = all
            .into_iter()
            .filter(|(is_on, name)| *is_on && is_enabled(*name));
        actions.extend(
            enabled
                .map(|(_, name)| name)
                .filter(|_| run.len() < self.steps.into()),
        );
    }

    fn next_state(&self, run: &Self::State, action: &'static str) -> Option<Self::State> {
        Some([&run[..], &[action]].concat())
    }
}

/// If `HAS_BUG` is true, the run "crash, green, blue" violates the invariant.
struct Colours<const HAS_BUG: bool>;

impl<const HAS_BUG: bool> Family for Colours<HAS_BUG> {
    type Parameters = Steps;
    const NAME: &'static str = "colours";
    const SUMMARY: &'static str = "takes steps";
    const FEATURES: Option<&'static dyn Features> = Some(&FeatureFiles {
        declaration: "
        base: --steps 2
        feature red: --red true | red
        feature green: --green true | green
        feature blue: --blue true | blue
        fault crash: --crashes true | crash
        size longer: --steps 3
        never red,green,crash: a reason
        states per instance: 100
        states per column: 1,000",
        ..FeatureFiles::EMPTY
    });

    fn instances() -> Vec<Instance<Steps>> {
        vec![Instance::new(DEFAULT, "no feature", Steps::default())]
    }

    fn model(&model: &Steps) -> Box<dyn AnyModel> {
        let is_right = |_: &Steps, run: &Vec<&str>| !HAS_BUG || *run != ["crash", "green", "blue"];
        any_model(move || Claimed {
            model,
            properties: vec![
                Property::holds("right", Condition::always(is_right)),
                Property::holds("unreachable", Condition::sometimes(|_, _| false)),
            ],
            fairness: Vec::new(),
        })
    }
}

fn generated(entry: &dyn Entry, array: &Array, threads: usize) -> Result<Array, String> {
    let declaration = &FeatureFiles::of(entry).parse().0;
    generate(
        &Matrix {
            entry,
            declaration,
            array,
        },
        threads,
        &|_| (),
    )
}

fn lines(array: &Array) -> Vec<String> {
    let text = array.text(&FeatureFiles::of(&Colours::<false>).parse().0);
    text.lines()
        .filter(|line| !line.starts_with('#'))
        .map(str::to_owned)
        .collect()
}

#[test]
fn the_generator_covers_each_pair_that_can_occur_at_the_smallest_size() {
    let array = generated(&Colours::<false>, &Array::default(), 1).expect("no bug");
    let expected = [
        "mix-1: red, green",
        "mix-2: green, blue",
        "mix-3: red, crash",
        "mix-4: green, blue, crash, longer",
        "needs a larger size: green, blue, crash, longer",
        "cannot occur together: red, blue",
        "cannot occur together: red, blue, crash",
    ];
    assert_eq!(lines(&array), expected);
    let in_parallel = generated(&Colours::<false>, &Array::default(), 3).expect("no bug");
    assert_eq!(lines(&in_parallel), expected);
}

#[test]
fn the_generator_keeps_the_instances_that_it_is_given() {
    let declaration = FeatureFiles::of(&Colours::<false>).parse().0;
    let given = Array::parse(&declaration, "mix-7: green, blue\r\n").expect("valid");
    let array = generated(&Colours::<false>, &given, 1).expect("no bug");
    assert_eq!(
        lines(&array)[..2],
        ["mix-7: green, blue", "mix-8: red, green"]
    );
    let again = generated(&Colours::<false>, &array, 1).expect("no bug");
    assert_eq!(lines(&again), lines(&array));
}

#[test]
fn the_generator_names_a_combination_that_violates_a_property() {
    let found = generated(&Colours::<true>, &Array::default(), 1).err();
    assert_eq!(found.as_deref(), Some("green,blue,crash,longer"));
}

#[test]
fn an_instance_fails_if_its_features_occur_only_in_different_runs() {
    let entry: &dyn Entry = &Colours::<false>;
    let verdicts = |name| {
        let report = entry.check(name, &no_flags(entry), &Settings::default());
        let properties = report.expect("a valid name").properties.into_iter();
        properties
            .map(|property| (property.name, property.holds))
            .collect_vec()
    };
    assert_eq!(
        verdicts("red,green"),
        [("right", Some(true)), (TOGETHER, Some(true))]
    );
    assert_eq!(
        verdicts("red,blue"),
        [("right", Some(true)), (TOGETHER, Some(false))]
    );
}

#[test]
fn the_deep_run_has_every_cell_that_is_not_empty_and_an_empty_cell_has_a_reason() {
    let entry = &Colours::<false>;
    let array = generated(entry, &Array::default(), 1).expect("no bug");
    let declaration = &FeatureFiles::of(entry).parse().0;
    let matrix = Matrix {
        entry,
        declaration,
        array: &array,
    };
    let expected = "green,blue,deep red,green,deep blue,deep green,deep red,deep \
        green,blue,crash,longer,deep blue,crash,deep green,crash,deep red,crash,deep";
    assert_eq!(matrix.deep_instances().join(" "), expected);
    for (cell, reason) in [
        ("red,green,crash", "a reason"),
        ("red,blue", "no run"),
        ("red,liveness", "no liveness property"),
    ] {
        let coverage = matrix.coverage(Combination::parse(declaration, cell).expect("known names"));
        assert!(
            matches!(coverage, Coverage::Empty(why) if why.contains(reason)),
            "{cell}"
        );
    }
}

#[test]
fn flags_combine_by_the_larger_number_and_alternative_values_need_a_rule() {
    let text = "
        base: --n 5 --mode plain
        feature a: --n 2 --mode a
        feature b: --n 1 --mode b
        feature c: --n 3 --mode c --list 1 --list 2
        when a,b: --mode both
        deep: --n 4";
    let declaration = Declaration::parse(text).expect("valid");
    let flags = |names| {
        let combination = Combination::parse(&declaration, names)?;
        declaration.flags(combination, false)
    };
    assert_eq!(flags("b,a").expect("valid"), "--mode both --n 2");
    assert_eq!(
        flags("c,deep").expect("valid"),
        "--list 1 --list 2 --mode c --n 4"
    );
    assert!(flags("a,c").expect_err("alternatives").0.contains("--mode"));
    assert!(flags("a,d").expect_err("unknown").0.contains("'d'"));
}

#[test]
fn a_wrong_declaration_is_refused_with_its_cause() {
    for (text, cause) in [
        ("feature a --n 1", "colon"),
        ("feture a: --n 1", "unknown keyword"),
        ("feature a: --n --m 1", "a flag and a value at '--n'"),
        ("feature a: --n 1\nfault a: --m 1", "'a' is declared twice"),
        ("never a: why", "'a', which is not declared"),
        ("states per column: many", "a number"),
    ] {
        let error = Declaration::parse(text).err().expect(text);
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn an_empty_cell_says_whether_its_features_cannot_occur_together_or_the_search_gave_up() {
    let (entry, declaration) = (
        &Colours::<false>,
        &FeatureFiles::of(&Colours::<false>).parse().0,
    );
    for (line, reason) in [
        ("cannot occur together: red, blue", "cannot occur together"),
        ("the search gave up: red, blue", "gave up"),
    ] {
        let array = &Array::parse(declaration, line).expect("valid");
        let matrix = Matrix {
            entry,
            declaration,
            array,
        };
        let cell = Combination::parse(declaration, "red,blue").expect("valid");
        assert!(
            matches!(matrix.coverage(cell), Coverage::Empty(why) if why.contains(reason)),
            "{line}"
        );
    }
}
