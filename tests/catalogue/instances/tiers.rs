//! Every instance runs in a tier, or is listed as not run regularly.

use quorate_models::catalogue::MODELS;

const PARTS: &str = include_str!("../../../.ci/parts");
const RUN: &str = include_str!("../../../.ci/run");
const TESTED_TOURS: &str = include_str!("../models/tours.rs");
const TESTED_SKETCHES: &str = include_str!("../models/sketches.rs");
const TESTED_WALKS: &str = include_str!("../models/refinement.rs");
const CONTRIBUTING: &str = include_str!("../../../CONTRIBUTING.md");

#[test]
fn exactly_the_instances_outside_all_tiers_are_listed_as_not_run_regularly() {
    assert!(RUN.contains(" tools/checks\n"));
    assert!(PARTS.contains("\n    optimised catalogue --deep\n"));
    let mut outside = Vec::new();
    for model in MODELS {
        let mutants = model.mutants();
        for listed in model.instances().iter().filter(|it| !it.by_default) {
            let name = listed.instance;

            let is_tested = model.name() == "sketches" && TESTED_SKETCHES.contains(name)
                || name == "refinement-walks" && TESTED_WALKS.contains(name)
                || TESTED_TOURS.contains(&format!("(\"{}\", \"{name}\")", model.name()));
            // `cargo actors` checks this size, with atomic disks only if lost writes take too long.
            if name == "actors" {
                continue;
            }
            // tests/catalogue/models/mutants.rs checks the instance of each mutant without the mutant.
            // For a main protocol, that is the default size, which `cargo actors` checks.
            if !listed.is_deep && !is_tested && mutants.iter().all(|it| it.instance != name) {
                outside.push(format!("{} --instance {name}", model.name()));
            }
        }
    }
    let (_, section) = CONTRIBUTING
        .split_once("# Checks that are not run regularly")
        .unwrap();
    let commands = section.split("\n#").next().unwrap().split('`');
    let listed = commands.filter_map(|it| it.strip_prefix("cargo catalogue check "));
    assert_eq!(outside, Vec::from_iter(listed));
}
