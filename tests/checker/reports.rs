//! Makes, reads and compares reports. The suite `actors` includes this file too.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use itertools::Itertools;
use quorate_checker::check::AnyModel;
use quorate_checker::report::{PropertyReport, Report};
use quorate_checker::{CheckableActor, ModelCheck, PartialSynchrony, Search, Settings};
use quorate_test_support::Text;
use stateright::actor::ActorModel;

pub fn property<'a>(report: &'a Report, name: &str) -> &'a PropertyReport {
    let found = report.properties.iter().find(|p| p.name == name);
    found.unwrap_or_else(|| panic!("no verdict on {name}: {report:?}"))
}

pub fn report_of(check: &impl AnyModel, search: Search) -> Report {
    let settings = Settings {
        search,
        ..Settings::default()
    };
    let named = ("model", String::new(), serde_json::json!({}));
    check.check_instance(named, &settings)
}

pub type Seen = Arc<Mutex<BTreeSet<String>>>;

/// Adds an invariant that notes each pair of states, and each state with each history.
pub fn noting<A, H>(model: ActorModel<A, (), H>, seen: &Seen) -> ModelCheck<ActorModel<A, (), H>>
where
    A: CheckableActor,
    H: Clone + std::fmt::Debug + std::hash::Hash + PartialEq + Send + Sync + 'static,
{
    let seen = Arc::clone(seen);
    let note = move |text: String| {
        seen.lock().unwrap().insert(text);
        true
    };
    let (other, view) = (note.clone(), |own: &A::State| format!("{own:?}"));
    ModelCheck::new(model).invariant("noted", |it| {
        it.each_pair(view, move |one, two| note(format!("{one} {two}")))
            .each_actor(view, move |own, history| {
                other(format!("{own} {history:?}"))
            })
    })
}

/// Rounds must meet all that subsumption meets, and may only leave a verdict undecided.
#[track_caller]
pub fn compared_with_rounds<A, H>(
    case: &str,
    make: impl Fn(&Seen) -> ModelCheck<PartialSynchrony<A, (), H>>,
) -> Report
where
    A: CheckableActor,
    H: Clone + std::fmt::Debug + std::hash::Hash + PartialEq + Send + Sync + 'static,
{
    let [real, met] = [(); 2].map(|()| Seen::default());
    let [exact, rounds] =
        [make(&real), make(&met).by_rounds()].map(|it| report_of(&it, Search::Automatic));
    assert!(
        real.lock().unwrap().is_subset(&met.lock().unwrap()),
        "{case}"
    );
    for it in rounds
        .properties
        .iter()
        .filter(|it| it.holds.is_some() && it.kind != "reduction")
    {
        assert_eq!(
            it.holds,
            property(&exact, it.name).holds,
            "{case}: {}",
            it.name
        );
    }
    rounds
}

/// The verdicts and the worst cases.
pub fn results(report: &Report) -> String {
    let verdicts = report.properties.iter();
    let times = report.worst_cases.iter().map(|it| (it.property, it.time));
    let verdicts = verdicts.map(|it| (it.name, it.holds, it.vacuous));
    format!("{:?}", (verdicts.collect_vec(), times.collect_vec()))
}

/// Returns the report with symmetry, which must have the results of the one without.
#[track_caller]
pub fn compared_with_symmetry<M: AnyModel>(with: &M, without: &M, case: &str) -> (Report, Report) {
    let [with, without] = [with, without].map(|it| report_of(it, Search::Automatic));
    assert_eq!(results(&with), results(&without), "{case}");
    assert_eq!(without.symmetry, None);
    (with, without)
}

#[track_caller]
pub fn assert_blames(report: &Report, blame: &str) {
    let own = || report.properties.iter().filter(|it| it.kind == "always");
    assert!(own().all(|it| it.holds != Some(true)), "{blame}");
    own()
        .flat_map(|it| it.reason.clone())
        .collect::<String>()
        .assert_contains(blame);
}
