//! Every property has a title.

use itertools::Itertools;
use quorate_actors::selection::Model;
use quorate_models::catalogue::MODELS;

#[test]
fn every_property_of_every_instance_and_mutant_has_a_title_of_its_own() {
    for model in MODELS {
        let presentation = model.presentation();
        let mut names = Vec::new();
        let mut instances = model.instances();
        // The properties of `cargo actors` have names that are written for people, and no titles.
        if Model::all()
            .iter()
            .any(|it| it.names().report == model.name())
        {
            instances.retain(|it| it.parameters["refinement"] == true);
        } else {
            names.extend(model.mutants().iter().map(|it| it.breaks));
        }
        for listed in instances {
            let opened = model.open(&model.selection().in_instance(listed.instance));
            names.extend(opened.unwrap().exhibit.claims().iter().map(|it| it.name));
        }
        // So have the assertions, which belong to the actor models.
        let assertions = Model::all()
            .iter()
            .flat_map(Model::assertions)
            .collect_vec();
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
