//! The default runs detect the bugs of the museum, and its page shows today's results.

use quorate_checker::Settings;
use quorate_checker::cli::{AddedCommand, Format};
use quorate_checker::entry::{InstanceSummary, Purpose};
use quorate_checker::instances::Method;
use quorate_checker::report::Outcome;
use quorate_models::catalogue;
use quorate_models::museum::{EXHIBITS, Exhibit, MuseumCommand};

/// The instance in which the exhibit's bug shows.
fn instance_of(exhibit: &Exhibit) -> InstanceSummary {
    let model = catalogue::model(exhibit.model).unwrap();
    let mut mutants = model.mutants().into_iter();
    let name = mutants
        .find(|it| it.mutant == exhibit.mutant)
        .unwrap()
        .instance;
    // The default run checks the default size of a main protocol with lost writes.
    let name = if name == "default" && exhibit.is_of_main_protocol() {
        "lost-writes"
    } else {
        name
    };
    let mut instances = model.instances().into_iter();
    instances.find(|it| it.instance == name).unwrap()
}

#[test]
fn the_size_of_each_exhibit_is_a_row_of_the_default_run() {
    let missed = EXHIBITS.iter().filter(|it| !instance_of(it).by_default);
    let missed = Vec::from_iter(missed.map(|it| (it.model, it.mutant)));
    assert!(missed.is_empty(), "{missed:?}");
}

/// A row may check less than `--mutant` does: only safety, or safety only before stabilisation.
#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_row_of_each_exhibit_detects_its_bug() {
    let mut missed = Vec::new();
    for exhibit in EXHIBITS.iter().filter(|it| it.is_of_main_protocol()) {
        let model = catalogue::model(exhibit.model).unwrap();
        let listed = instance_of(exhibit);
        let selection = model.selection().in_instance(listed.instance);
        let planted = model
            .build(&selection.planting(exhibit.mutant), Purpose::Check)
            .unwrap();
        let mutant = planted.label.mutant.clone().unwrap();
        let settings = Settings {
            properties: Some(&[mutant.breaks]),
            fails_fast: true,
            ..Settings::default()
        };
        let report = planted.report(&settings).into_mutant(&mutant);
        let claims = planted.check.exhibit(None).claims();
        let kind = claims
            .iter()
            .find(|it| it.name == report.breaks)
            .unwrap()
            .kind;
        let is_checked = listed.declared.method == Some(Method::Search)
            || matches!(kind, "always" | "every step");
        if !is_checked || !report.found {
            missed.push((exhibit.model, exhibit.mutant));
        }
    }
    assert!(missed.is_empty(), "{missed:?}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_page_is_what_the_command_writes() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let arguments = ["museum", "--markdown", file.path().to_str().unwrap()];
    let matches = MuseumCommand.command().get_matches_from(arguments);
    let outcome = MuseumCommand.run("cargo catalogue", &matches, Format::Table);
    assert_eq!(outcome.unwrap(), Outcome::AsExpected);
    assert_eq!(
        std::fs::read_to_string(file.path()).unwrap(),
        include_str!("../../../docs/evidence/museum.md"),
        "`cargo catalogue museum --markdown docs/evidence/museum.md` writes it"
    );
}
