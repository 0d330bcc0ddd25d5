//! Every property has a title.

use itertools::Itertools;
use quorate_checker::entry::{Subject, no_flags};
use quorate_models::catalogue::MODELS;

#[test]
fn every_property_of_every_instance_and_mutant_has_a_title_of_its_own() {
    for model in MODELS {
        let (presentation, flags) = (model.presentation(), no_flags(*model));
        let mut names = model.mutants().iter().map(|m| m.breaks).collect_vec();
        // The names of the fixed instances' properties are written for people.
        let fixed = model.fixed_instances();
        for listed in model
            .instances()
            .iter()
            .filter(|it| fixed.iter().all(|own| own.listed.instance != it.instance))
        {
            let opened = model.open(Subject::Instance(listed.instance), &flags);
            names.extend(opened.unwrap().exhibit.claims().iter().map(|it| it.name));
        }
        // So are those of the assertions, which belong to the actor models.
        let all = quorate_actors::selection::Model::all();
        let assertions = all.iter().flat_map(|it| it.assertions()).collect_vec();
        names.retain(|name| !assertions.contains(name));
        let names = names.into_iter().unique().collect_vec();
        for name in &names {
            let entries = presentation.titles.lines().filter(|line| line == name);
            assert_eq!(entries.count(), 1, "{}: {name}", model.name());
            let title = presentation.title(name);
            assert!(title.starts_with(char::is_uppercase), "{title}");
            assert!(title.chars().count() <= 75, "{title}");
        }
        let titles = names.iter().map(|name| presentation.title(name));
        assert_eq!(titles.duplicates().collect_vec(), [""; 0]);
    }
}
