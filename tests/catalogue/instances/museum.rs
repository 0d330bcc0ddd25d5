//! The default runs detect the bugs of the museum, and its page shows today's results.

use quorate_actors::selection::{Method, Row};
use quorate_checker::Settings;
use quorate_checker::cli::{AddedCommand, Format};
use quorate_checker::entry::Purpose;
use quorate_checker::report::Outcome;
use quorate_models::catalogue;
use quorate_models::museum::{EXHIBITS, Exhibit, MuseumCommand};

/// The flags that detect the exhibit's bug, if its model is one of `cargo actors`.
fn size_of(exhibit: &Exhibit) -> Option<&'static str> {
    let mut planted = exhibit.main_model()?.planted().into_iter();
    Some(planted.find(|it| it.name == exhibit.mutant)?.size)
}

/// The search of the default run that has the exhibit's size.
fn row_of(exhibit: &Exhibit) -> Option<Row> {
    let size = size_of(exhibit)?;
    Row::default_run().into_iter().find(|row| {
        matches!(row.method, Method::Search | Method::SafetySearch)
            && (row.model, row.flags) == (exhibit.model, size)
    })
}

fn is_checked_by_default(exhibit: &Exhibit) -> bool {
    if exhibit.main_model().is_some() {
        return row_of(exhibit).is_some();
    }
    let model = catalogue::model(exhibit.model).unwrap();
    let (mutants, instances) = (model.mutants(), model.instances());
    let mutant = mutants.iter().find(|it| it.mutant == exhibit.mutant);
    let instance = mutant.unwrap().instance;
    (instances.iter()).any(|it| it.instance == instance && it.by_default)
}

#[test]
fn the_size_of_each_exhibit_is_a_row_of_the_default_run() {
    let missed = EXHIBITS.iter().filter(|it| !is_checked_by_default(it));
    let missed = Vec::from_iter(missed.map(|it| (it.model, it.mutant, size_of(it))));
    assert!(missed.is_empty(), "{missed:?}");
}

/// A row may check less than `--mutant` does: only safety, or safety only before stabilisation.
#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_row_of_each_exhibit_detects_its_bug() {
    let mut missed = Vec::new();
    for exhibit in EXHIBITS {
        let Some(row) = row_of(exhibit) else {
            continue;
        };
        let flags = format!("{} --mutant={}", row.model_flags(), exhibit.mutant);
        let planted = row.sized_model().at(&flags);
        let mutant = planted.label(Purpose::Check).mutant.unwrap();
        let settings = Settings {
            properties: Some(&[mutant.breaks]),
            fails_fast: true,
            ..Settings::default()
        };
        let report = planted
            .check()
            .unwrap()
            .check_instance(Default::default(), &settings);
        let report = report.into_mutant(&mutant);
        let claims = planted.check().unwrap().exhibit(None).claims();
        let kind = claims
            .iter()
            .find(|it| it.name == report.breaks)
            .unwrap()
            .kind;
        let is_checked = row.method == Method::Search || matches!(kind, "always" | "every step");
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
