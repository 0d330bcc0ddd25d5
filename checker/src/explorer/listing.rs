//! Lists the models for `/api/models` and for the cards of the front page.

use serde_json::{Value, json};

use crate::families::checks::InstanceSummary;
use crate::families::entry::Entry;
use crate::families::sections::Sections;

/// Builds the entry for `model` in the response of `/api/models`.
pub fn listed(model: &dyn Entry) -> Value {
    let tours = model.tours().into_iter();
    let tours = tours.map(|tour| json!({ "tour": tour.name, "title": tour.title }));
    let presentation = model.presentation();
    let (instances, mutants) = (model.instances(), model.mutants().into_iter());
    let sections = Sections::of(model, instances.clone());
    let names = |section: &[InstanceSummary]| Vec::from_iter(section.iter().map(|it| it.instance));
    json!({
        "model": model.name(),
        "summary": model.summary(),
        "instances": instances,
        "sections": {
            "headline": names(&sections.headline),
            "other": names(&sections.other),
        },
        "mutants": mutants.map(|it| it.with_title(presentation.title(it.breaks))).collect::<Vec<_>>(),
        "tours": tours.collect::<Vec<_>>(),
    })
}

/// Returns the card for `model` on the Explorer's front page.
pub fn card(model: &dyn Entry) -> Value {
    let tours = model.tours().into_iter().map(|tour| {
        let texts = tour.runs.iter().flat_map(|run| &run.texts);
        json!({ "tour": tour.name, "title": tour.title, "stops": texts.count() })
    });
    let presentation = model.presentation();
    json!({
        "model": model.name(),
        "heading": presentation.heading.unwrap_or(model.name()),
        "summary": model.summary(),
        "query": model.selection().query(),
        "tours": tours.collect::<Vec<_>>(),
    })
}
