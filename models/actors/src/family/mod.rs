//! What the [`Family`](quorate_checker::entry::Family) of each protocol has in common with the others.
//!
//! This module is public for copies of the models and for `quorate-models`, and may change in any
//! release.

use clap::{Arg, Args, Command};
use quorate_checker::entry::{Example, Purpose};
use quorate_checker::presentation::{Frame, Presentation};

pub mod features;
pub mod instances;
pub mod pairs;
mod parameters;
pub mod sampling;
pub mod words;

pub use parameters::{ModelSize, Parameters};

/// The heading of the flags of a size in the help.
pub(crate) const PARAMETERS: &str = "Parameters";

const FRAME: Frame = Frame {
    introduction: "Quorate's own checker covers every run of four small models. In those runs, \
        messages are lost, repeated and reordered, and processes restart. Liveness assumes that \
        these faults end, and that messages then arrive without delay. “Within 4 s” means at most 4 \
        simulated seconds after the faults have ended.",
    topics: "They add reads, snapshots, membership changes, Raft's extensions and pairs of features.",
    assumptions: "Each ✓ is an exhaustive search, by our own checker unless it names Stateright's. \
        Both use our reductions. Safety is checked while faults occur: messages are lost, repeated \
        and reordered, and processes restart. The four main models send no heartbeats then, and \
        only our checks of two-phase commit and Paxos lose unsynced writes. For liveness, new \
        faults stop, terms and ballots become unlimited, and messages take no time. Times are worst \
        cases from then on.",
};

/// The flags that only searches of safety have, which `sample` does not list.
const OF_SAFETY: [&str; 6] = [
    "rounds",
    "entries",
    "slots",
    "any-terms",
    "any-ballots",
    "live",
];

/// `size` continues `heading` in the summary.
pub fn presentation(heading: &'static str, size: &'static str) -> Presentation {
    let mut presentation = Presentation::default();
    presentation.heading = Some(heading);
    presentation.size = Some(size);
    presentation.frame = FRAME;
    presentation.guides = Some(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/guide"));
    // `describe` has the words for the bounds.
    presentation.bounds = |_| String::new();
    presentation
}

/// Adds the flags that a command takes. `common` has the long names of those that `-h` lists.
pub fn offered_flags<S: ModelSize>(purpose: Purpose, command: Command, common: &[&str]) -> Command {
    let all = Parameters::<S>::augment_args(Command::new("model").next_help_heading(PARAMETERS));
    command.args(offered(&all, purpose, common))
}

fn offered(all: &Command, purpose: Purpose, common: &[&str]) -> Vec<Arg> {
    let mut flags = Vec::new();
    for flag in all.get_arguments() {
        let name = flag.get_long().unwrap_or_default();
        let is_taken = match name {
            "sync-ms" => purpose == Purpose::Sample,
            "walk" => purpose == Purpose::Explore,
            "early-safety" => matches!(purpose, Purpose::Check | Purpose::Explore),
            _ => true,
        };
        let is_common = common.contains(&name) || ["lost-writes", "sync-ms"].contains(&name);
        let is_hidden = purpose == Purpose::Sample && OF_SAFETY.contains(&name);
        if is_taken {
            flags.push(flag.clone().hide_short_help(!is_common).hide(is_hidden));
        }
    }
    flags
}

/// The parts of the help's examples that differ between the protocols.
#[derive(Debug)]
pub struct Examples {
    /// A size that takes about a second or less.
    pub small: &'static str,
    pub mutant: &'static str,
    /// The flags of a check that shows another side of the model.
    pub further: &'static str,
    /// Whether that check finds a violation.
    pub further_fails: bool,
}

impl Examples {
    /// `tests/actors/help.rs` runs the examples, and understands the marks that "Documentation" in
    /// CONTRIBUTING.md lists.
    pub fn of(&self, purpose: Purpose) -> Vec<Example> {
        const FAILS: &str = "exit status 1";
        const SERVES: &str = "runs until Ctrl-C";
        let planted = format!("--mutant {}", self.mutant);
        let further = if self.further_fails { FAILS } else { "" };
        let examples = match purpose {
            Purpose::Check => vec![(self.small, ""), (&planted, FAILS), (self.further, further)],
            Purpose::Simulate => vec![("--seeds 2", ""), ("--seed 100 --time 60", "slow")],
            Purpose::Sample => vec![
                ("--runs 5 --from start", ""),
                ("--runs 5 --from start --delay-ms 5..10", ""),
            ],
            Purpose::Explore => vec![(self.small, SERVES), (&planted, SERVES)],
        };
        let owned = |(flags, comment): (&str, _)| (flags.to_owned(), comment);
        examples.into_iter().map(owned).collect()
    }
}
