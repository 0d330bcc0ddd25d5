//! Builds a model's `--help` text. The text lists the model's main instances, and shows its
//! parameters in groups.

use clap::Command;
use itertools::Itertools;

use super::layout::wrap;
use crate::families::built::Purpose;
use crate::families::entry::Entry;

/// Clap's default help template, except that `{before-help}` is moved below the usage line.
const TEMPLATE: &str = "{about-with-newline}\n{usage-heading} {usage}\n\n{before-help}{all-args}";
const WIDTH: usize = 80;

/// Builds the subcommand that selects the model `entry`. Each model parameter becomes a flag.
pub fn with_parameters(entry: &dyn Entry, purpose: Purpose) -> Command {
    let (name, presentation) = (entry.name(), entry.presentation());
    let ungrouped = match presentation.parameter_groups.is_empty() {
        true => "Parameters",
        false => "Other parameters",
    };
    let command = entry.flags(purpose, Command::new(name).next_help_heading(ungrouped));
    let mut command = command.next_help_heading(None);
    if !presentation.parameter_groups.is_empty() {
        let flags = command.get_arguments();
        let flags = flags.filter_map(|flag| Some((flag.get_id().clone(), flag.get_long()?)));
        let flags = flags.sorted_by_cached_key(|(_, long)| presentation.rank_of_parameter(long));
        let flags = flags.map(|(id, long)| (id, presentation.group_of_parameter(long)));
        // Clap prints the headings in the order of their first flags, and `mut_arg` moves a flag to
        // the end of the list. Visiting the flags in sorted order thus sorts the headings too.
        for (order, (id, group)) in flags.collect_vec().into_iter().enumerate() {
            let heading = group.unwrap_or(ungrouped);
            command = command.mut_arg(id, |flag| flag.help_heading(heading).display_order(order));
        }
    }
    if presentation.headline_instances.is_empty() {
        return command;
    }
    let text = format!(
        "Headline instances: {}.\n`list {name}` describes the instances. Choose one with \
         --instance, and override its parameters with the flags below.",
        presentation.headline_instances.join(", ")
    );
    (command.help_template(TEMPLATE)).before_help(wrap(&text, WIDTH).join("\n"))
}
