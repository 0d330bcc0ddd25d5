//! The `list` command.

use console::measure_text_width;

use super::layout::{self, json, paragraph, print, shortened};
use super::options::Options;
use super::program::{CommandLine, Format};
use crate::families::built::Purpose;
use crate::families::checks::InstanceSummary;
use crate::families::entry::Entry;
use crate::families::sections::Sections;

/// The maximum width of the name column. A longer name overflows without affecting other rows.
const NAME_WIDTH_MAX: usize = 26;

/// Prints one line for each item: its name, and as much of its summary as fits.
fn items(items: &[(String, &str)]) {
    let names = items.iter().map(|(name, _)| measure_text_width(name));
    let name_width = names.max().unwrap_or(0).min(NAME_WIDTH_MAX);
    for (name, summary) in items {
        let name = format!("  {name:name_width$}  ");
        let rest = layout::width().saturating_sub(measure_text_width(&name));
        print(&format!("{name}{}", shortened(summary, rest)));
    }
}

/// Lists the models, or the instances and mutants of one.
pub fn run(line: &CommandLine, entry: Option<&dyn Entry>, options: &Options) {
    match (entry, options.format) {
        (Some(entry), Format::Json) => as_json(entry),
        (Some(entry), Format::Table) => model(line, entry, options.verbose),
        (None, Format::Json) => line.models.iter().for_each(|entry| as_json(*entry)),
        (None, Format::Table) => models(line),
    }
}

fn models(line: &CommandLine) {
    let item = |model: &&dyn Entry| (model.name().to_owned(), model.summary());
    print("Models:");
    items(&line.models.iter().map(item).collect::<Vec<_>>());
    print(&format!(
        "\nTo list a model's instances and mutants: {} list MODEL",
        line.name
    ));
}

fn instances(heading: &str, all: &[InstanceSummary], verbose: Option<&dyn Entry>) {
    if all.is_empty() {
        return;
    }
    match all.iter().all(|listed| listed.by_default) {
        true => print(&format!("\n{heading}:")),
        false => print(&format!("\n{heading} (* is checked only on request):")),
    }
    let named = all.iter().map(|listed| {
        let star = if listed.by_default { "" } else { "*" };
        (format!("{}{star}", listed.instance), listed.summary)
    });
    let Some(model) = verbose else {
        return items(&named.collect::<Vec<_>>());
    };
    for ((name, summary), listed) in named.zip(all) {
        let selection = model.selection().in_instance(listed.instance);
        let built = model.build(&selection, Purpose::Check);
        let bounds = built.map_or_else(|why| why.0, |built| built.label.bounds);
        paragraph(&format!("  {name}: {summary}\n    bounds: {bounds}"));
        if !listed.flags.is_empty() {
            paragraph(&format!("    flags: {}", listed.flags.words().join(" ")));
        }
    }
}

fn model(line: &CommandLine, model: &dyn Entry, is_verbose: bool) {
    let presentation = model.presentation();
    paragraph(&format!("{}: {}", model.name(), model.summary()));
    let sections = Sections::of(model, model.instances());
    let verbose = is_verbose.then_some(model);
    instances("Headline instances", &sections.headline, verbose);
    match sections.headline.is_empty() {
        true => instances("Instances", &sections.other, verbose),
        false => instances("Other instances", &sections.other, verbose),
    }
    let mutants = model.mutants();
    if !mutants.is_empty() {
        print("\nMutants:");
    }
    if is_verbose {
        for listed in mutants {
            paragraph(&format!(
                "  {}: {}\n    `{} --mutant` shows that it violates: {}",
                listed.mutant,
                listed.summary,
                model.purpose_of_mutant(&listed).command(),
                presentation.title(listed.breaks)
            ));
        }
        return;
    }
    let named = mutants.iter().map(|m| (m.mutant.to_owned(), m.summary));
    items(&named.collect::<Vec<_>>());
    print(&format!(
        "\nFor bounds and flags: {} list {} --verbose",
        line.name,
        model.name()
    ));
}

fn as_json(model: &dyn Entry) {
    let presentation = model.presentation();
    model.instances().iter().for_each(json);
    for mutant in model.mutants() {
        json(&mutant.with_title(presentation.title(mutant.breaks)));
    }
}
