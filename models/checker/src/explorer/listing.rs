//! Lists the models for `/api/models` and for the cards of the front page.

use serde_json::{Value, json};

use super::free_play;
use crate::families::entry::Entry;
use crate::families::sections::Sections;
use crate::families::selection::Selection;
use crate::reports::listed::InstanceSummary;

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
            "generated": names(&sections.generated),
        },
        "mutants": mutants.map(|it| it.with_title(presentation.title(it.breaks))).collect::<Vec<_>>(),
        "tours": tours.collect::<Vec<_>>(),
    })
}

/// Returns the card for `model` on the Explorer's front page. If the model supports free play
/// (exploring without bounds), the card links to that mode.
pub fn card(model: &dyn Entry) -> Value {
    let tours = model.tours().into_iter().map(|tour| {
        let texts = tour.runs.iter().flat_map(|run| &run.texts);
        json!({ "tour": tour.name, "title": tour.title, "stops": texts.count() })
    });
    let presentation = model.presentation();
    let selection = Selection {
        model: model.name().to_owned(),
        instance: presentation.free_play_instance.map(str::to_owned),
        ..Selection::default()
    };
    let query = match presentation.free_play {
        Some(_) => format!("{}&{}", selection.query(), free_play::QUERY),
        None => selection.query(),
    };
    json!({
        "model": model.name(),
        "heading": presentation.heading.unwrap_or(model.name()),
        "summary": model.summary(),
        "query": query,
        "tours": tours.collect::<Vec<_>>(),
    })
}
