//! The tutorial's replicated high-water mark, as a `Family` with one planted bug.

use clap::{ArgAction, Args};
use quorate::mutant::{Mutated, unforced};
use quorate::protocol::ProcessId;
use quorate_actors::ProtocolModel;
use quorate_checker::Search;
use quorate_checker::check::AnyModel;
use quorate_checker::cli::CommandLine;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use serde::Serialize;

#[path = "../../../examples/tutorial/lib.rs"]
mod protocol;

use protocol::HighWater;

pub const LINE: CommandLine = CommandLine {
    name: Marks::NAME,
    about: "Model-checks a replicated high-water mark",
    version: env!("CARGO_PKG_VERSION"),
    models: &[&Marks],
    commands: &[],
};

const SURVIVES: &str = "acknowledged numbers survive";

#[derive(Args, Clone, Copy, Debug, Serialize)]
struct Size {
    /// Number of requests, each for another node
    #[arg(long)]
    numbers: u16,
    /// Whether each write is durable at once
    #[arg(long, action = ArgAction::Set)]
    atomic: bool,
}

fn check(size: &Size, protocol: Mutated<HighWater>) -> Box<dyn AnyModel> {
    let mut model = ProtocolModel::new(protocol);
    for node in 0..size.numbers {
        model = model.request(ProcessId(node), u64::from(node) + 7);
    }
    if size.atomic {
        model = model.atomic_disks();
    }
    let check = model
        .check()
        .always(SURVIVES, |nodes, outputs| {
            let copies = |number| nodes.iter().filter(|node| node.mark >= number).count();
            outputs.iter().all(|(_, number)| copies(*number) >= 2)
        })
        .sometimes("a number is acknowledged", |_, outputs| !outputs.is_empty())
        .partial_synchrony()
        .with_liveness(|liveness| {
            liveness.eventually_always("all nodes agree", |nodes| {
                nodes.iter().all(|(_, node)| node.mark == nodes[0].1.mark)
            })
        });
    Box::new(check)
}

struct Marks;

impl Family for Marks {
    type Parameters = Size;
    const NAME: &'static str = "high-water";
    const SUMMARY: &'static str = "three nodes keep the highest number";

    fn instances() -> Vec<Instance<Size>> {
        let size = Size {
            numbers: 1,
            atomic: false,
        };
        let mut instance = Instance::new("default", "one request", size);
        instance.search = Some(Search::Subsumption);
        vec![instance]
    }

    fn model(size: &Size) -> Box<dyn AnyModel> {
        check(size, Mutated::of(HighWater))
    }

    fn mutants() -> Vec<MutantSummary> {
        vec![MutantSummary {
            model: Self::NAME,
            mutant: "never-syncs",
            summary: "a node replies before its write is durable",
            breaks: SURVIVES,
            instance: "default",
        }]
    }

    fn mutant(size: &Size, _: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let mut protocol = Mutated::of(HighWater);
        protocol.effects = Some(|_, _, effects| unforced(effects, |_| true));
        Ok(check(size, protocol))
    }
}
