//! Every property has a title.

use itertools::Itertools;
use quorate_actors::FAMILIES;
use quorate_checker::entry::Purpose;
use quorate_models::catalogue::MODELS;

#[test]
fn every_property_of_every_instance_and_mutant_has_a_title_of_its_own() {
    let mut assertions = Vec::new();
    for family in FAMILIES {
        let built = family.build(&family.selection(), Purpose::Check);
        assertions.extend(built.unwrap().label.assertions);
    }
    for model in MODELS {
        let presentation = model.presentation();
        let mut names = Vec::new();
        let mut instances = model.instances();
        // The properties of `cargo actors` have names that are written for people, and no titles.
        if FAMILIES.iter().any(|it| it.name() == model.name()) {
            instances.retain(|it| it.parameters["refinement"] == true);
        } else {
            names.extend(model.mutants().iter().map(|it| it.breaks));
        }
        for listed in instances {
            let opened = model.open(&model.selection().in_instance(listed.instance));
            names.extend(opened.unwrap().exhibit.claims().iter().map(|it| it.name));
        }
        // So have the assertions, which belong to the actor models.
        names.retain(|name| !assertions.contains(name));
        let names = names.into_iter().unique().collect_vec();
        for name in &names {
            let entries = presentation.titles.lines().filter(|line| line == name);
            assert_eq!(entries.count(), 1, "{}: {name}", model.name());
        }
        let titles = names.iter().map(|name| presentation.title(name));
        assert_eq!(titles.duplicates().collect_vec(), [""; 0]);
    }
}
