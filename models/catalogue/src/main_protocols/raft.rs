//! What the catalogue adds to Raft.

use quorate_actors::faults::LostWrites;
use quorate_actors::logs::{WithClients, scenario};
use quorate_actors::mutants::code;
use quorate_actors::raft::{RaftFamily, Size, mutants};
use quorate_actors::service::Name;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::UsageError;
use quorate_checker::instances::{Sentence, Tier};

use super::family::{Additions, GuideRun};
use super::guide;
use super::parameters::{InstanceOf, REFINES, Refinement, guide_run, on_request, refinement};
use crate::refinement::Operator;

pub struct Raft;

type Instances = Vec<InstanceOf<WithClients<Size>>>;

impl Additions for Raft {
    type Size = WithClients<Size>;
    type Base = RaftFamily;

    const RUN: GuideRun = GuideRun {
        instance: "split-votes",
        bounds: "3 servers, any number of terms, one term at a time",
        check: guide::split_votes::check,
    };
    const TOURS: &'static str = include_str!("tours-raft.txt");
    const FLAGS: &'static [&'static str] = &["--compactors", "--transferors", "--repeats"];

    fn instances() -> Instances {
        let purpose = "split votes can repeat forever under asynchrony";
        let limit = Sentence::limit("Known limit: votes may split forever under asynchrony.");
        itertools::concat([
            for_tours(),
            REFINES.shown_by(refinements()),
            larger_refinements(),
            vec![guide_run(Self::RUN.instance, purpose).showing(limit)],
        ])
    }

    fn refinement(
        size: Self::Size,
        flags: Refinement,
        mutant: Option<&str>,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let code = code(mutants::for_refinement(), mutant)?;
        Ok(crate::refinement::raft::check(
            size.log,
            flags.operator,
            code,
        ))
    }

    fn has_clients(size: &Self::Size) -> bool {
        size.clients.scenario.is_some()
    }

    fn validate(size: &Self::Size, flags: Refinement) -> Result<(), String> {
        flags.operator.validate(size.log.servers)
    }

    fn in_words(flags: Refinement) -> String {
        flags.operator.bounds()
    }
}

fn size(servers: u8, terms: u8, commands: u8) -> WithClients<Size> {
    let mut size = Size::default();
    size.servers = servers;
    size.terms = terms;
    size.commands = commands;
    size.into()
}

fn for_tours() -> Instances {
    let purpose = "the default size of `cargo actors`, with atomic disks and safety only during \
         faults";
    let mut actors = on_request("actors", purpose, WithClients::default());
    actors.parameters.base.early_safety = true;
    let mut figure_8 = size(3, 4, 1);
    figure_8.log.rounds = true;
    figure_8.log.entries = Some(2);
    figure_8.log.single_entries = true;
    let three_to_one = scenario(Name::Membership)
        .next_voters(&[1])
        .compacting(&[0])
        .absent(0);
    vec![
        actors,
        on_request(
            "figure-8",
            "the size of the mutant `figure-8`, for the guided tour",
            figure_8,
        ),
        on_request(
            "three-to-one",
            "three voters become one, for the guided tour",
            three_to_one,
        ),
    ]
}

fn refinements() -> Instances {
    let purpose = "refinement while a follower installs a snapshot";
    let mut snapshot = refinement("refinement-snapshot", purpose, size(3, 1, 0));
    snapshot.parameters.base.given.log.early_timers = true;
    snapshot.parameters.refinement.operator.compactors = 1;
    let purpose = "refinement with the nodes' options and leadership transfers";
    let mut transfer = refinement("refinement-transfer", purpose, size(2, 2, 1));
    transfer.parameters.base.given.log.settings.deployed = true;
    transfer.parameters.refinement.operator.transferors = 2;
    vec![
        refinement(
            "refinement",
            "refinement of elections and replication over two terms",
            size(3, 2, 0),
        ),
        refinement(
            "refinement-buffered",
            "refinement with crashes that lose unsynced writes",
            size(2, 2, 1).lost_writes(LostWrites::All),
        ),
        snapshot,
        transfer,
    ]
}

fn larger_refinements() -> Instances {
    let mut three_terms = size(3, 3, 0);
    three_terms.log.single_entries = true;
    let mut walked = size(7, 12, 5).lost_writes(LostWrites::All);
    walked.log.settings.deployed = true;
    walked.log.early_timers = true;
    let purpose = "refinement with seven servers, for random walks";
    let mut walks = refinement("refinement-walks", purpose, walked);
    walks.parameters.refinement.operator = Operator::FOR_WALKS;
    vec![
        refinement(
            "large-refinement",
            "refinement at the default size of `cargo actors check raft`",
            WithClients::default(),
        )
        .in_tier(Tier::Deep),
        refinement(
            "refinement-three-terms",
            "refinement over three terms, with one entry per message",
            three_terms,
        )
        .in_tier(Tier::Deep),
        walks.in_tier(Tier::OnRequest),
    ]
}
