//! Runs the searches of the Explorer, whose verdicts have the qualifications of a report.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use quorate_engine::check::{Checked, Early, ErasedCheck, selected};

use super::choices::Choices;
use super::explanations::report;
use super::invariants::check_along_counterexamples;
use super::views::explaining;
use crate::families::request::Request;
use crate::reports::actors::ActorView;
use crate::reports::model_view::{Found, ModelView, Watched};
use crate::reports::report::{Report, Stop};
use crate::reports::shown::AsTree;
use crate::search::erased::ErasedModel;
use crate::tell;

pub fn exhibit(mut check: ErasedCheck, mut choices: Choices) -> ModelView {
    // Only the Explorer decides when its search stops.
    choices.flags.stop_early = None;
    let drops_symmetry =
        std::mem::take(&mut check.has_representative) && choices.flags.symmetry == Some(true);
    let check = Arc::new(check);
    let (properties, fairness) = selected(check.claimed.parts(), &check.names(&Default::default()));
    let (model, fairness) = (Arc::new(check.claimed.model.clone()), fairness.to_vec());
    let view = ActorView::of(&check, &choices.actor_names, &choices.views);
    let view = view.map(|view| explaining(view, &check, choices.run_descriptions.clone()));
    let search = move |_: &ErasedModel, properties: &[_], _: &[_], watched: Watched<'_>| {
        if drops_symmetry {
            tell!("note: the Explorer searches without symmetry");
        }
        search(&check, &choices, properties.len(), watched)
    };
    match view {
        Some(view) => ModelView::of_shared(model, properties, fairness, view, search),
        None => ModelView::of_shared(model, properties, fairness, AsTree, search),
    }
}

/// `declared` is the number of the user's properties.
fn search(check: &ErasedCheck, choices: &Choices, declared: usize, watched: Watched<'_>) -> Found {
    let model = &check.claimed.model;
    let early = |it| _ = watched.early.map(|early| early(Found::of(model, &it)));
    let early: Early<'_> = watched.early.and(Some(&early));
    let settings = choices.applied_to(watched.settings);
    let mut checked = check.run(&settings, early);
    check_along_counterexamples(check, &mut checked);
    for it in checked.facts.settled.iter().map(|it| &it.measured) {
        it.time.inspect(|time| (watched.worst_case)(it.name, *time));
    }
    let mut found = Found::of(model, &checked.found);
    if let Some(stop) = checked.stop {
        found.stopped = Some(stop.to_string());
        found.is_bounded = matches!(stop, Stop::Depth(_));
    }
    // The check may have appended a built-in property: after stabilisation, the actors must not
    // exchange messages forever without a timer firing. If the search could not confirm that, the
    // Explorer drops its verdict, and reports the search as incomplete instead.
    if let Some(added) = checked.found.verdicts.get(declared) {
        found.verdicts.truncate(declared);
        (found.exhausted, found.is_bounded) = (false, false);
        found.stopped = Some(format!(
            "because it cannot confirm that {}",
            added.property.name
        ));
    }
    let request = Request {
        named: Default::default(),
        settings: settings.clone(),
    };
    // A report formats the model's values, and a panic there must not cost the verdicts.
    let describe = || report(check, &checked, choices, &request, &settings);
    if let Ok(report) = catch_unwind(AssertUnwindSafe(describe)) {
        qualify(&mut found, &checked, &report);
    }
    found
}

fn qualify(found: &mut Found, checked: &Checked, report: &Report) {
    for verdict in checked.found.verdicts.iter().take(found.verdicts.len()) {
        let mut reported = report.properties.iter();
        let reported = reported.find(|it| it.name == verdict.property.name);
        found
            .reasons
            .push(reported.map(|it| it.reason.clone()).unwrap_or_default());
    }
    let qualifications = &mut found.qualifications;
    qualifications.unchecked.clone_from(&report.unchecked);
    let assumptions = &mut qualifications.assumptions;
    assumptions.extend(report.disks.map(str::to_owned));
    assumptions.extend_from_slice(&report.restrictions);
    assumptions.extend(report.timing.map(str::to_owned));
    assumptions.extend(report.stray_messages.iter().map(ToString::to_string));
}
