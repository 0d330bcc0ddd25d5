//! Invariants about the next election while Raft's members change.
//!
//! They ask the protocol's rules who could win. The election need not take place, so they cover
//! the candidates and the terms that a scenario's bounds exclude.

use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Members, Position, Purpose, Rules};
use quorate::replicated_log::{Index, Term};
use quorate_checker::ModelCheck;

use super::Model;
use super::history::Record;
use super::logs::Raft;
use super::machine::Machine;
use super::quorums::is_quorum;
use super::safety::says;
use super::scenario::Scenario;
use super::state::State;

const ELECTABLE: &str = "a server that could win an election has every committed entry";
const CAN_ELECT: &str = "every quorum can elect one of its servers";

pub fn add_invariants<M: Machine, H: Record<Raft<M>>>(
    check: ModelCheck<Model<Raft<M>, H>>,
    scenario: &Scenario,
    rules: &'static dyn Rules,
) -> ModelCheck<Model<Raft<M>, H>> {
    // A walk has no bounds, so its elections do take place.
    if !scenario.changes_members() || scenario.walk.is_some() {
        return check;
    }
    let (first, servers) = (scenario.first_voters(), scenario.all_servers());
    let elector = move |state: &State<Raft<M>>| Elector::of(state, first, servers, rules);
    let with_log = move |state: &State<Raft<M>>| Some((elector(state)?, Terms::of(state)?));
    check
        .invariant(ELECTABLE, |it| {
            it.jointly(with_log, |all, _| {
                electable_servers_are_complete(&all.iter().copied().flatten().collect_vec())
            })
        })
        .describe_violation(
            ELECTABLE,
            says("A quorum would vote for a server that lacks a committed entry."),
        )
        .invariant(CAN_ELECT, |it| {
            it.jointly(elector, |all, _| {
                quorums_can_elect(&all.iter().copied().flatten().collect_vec())
            })
        })
        .describe_violation(
            CAN_ELECT,
            says("Some servers are a quorum of all their memberships, but none of them can win."),
        )
}

/// A server as a voter and as a candidate.
#[derive(Debug, Hash, PartialEq)]
struct Elector {
    id: ProcessId,
    last: Position,
    may_campaign: bool,
    /// The sets of servers whose votes elect it, according to the protocol's rules.
    winning: Vec<ProcessSet>,
    /// The sets of servers that have the majorities of its latest membership.
    quorums: Vec<ProcessSet>,
}

impl Elector {
    fn of<M: Machine>(
        state: &State<Raft<M>>,
        first: ProcessSet,
        servers: usize,
        rules: &dyn Rules,
    ) -> Option<Self> {
        let State::Server(id, server) = state else {
            return None;
        };
        let members: Members = server.members(first);
        let in_effect = rules.in_effect(&members);
        let mut elector = Self {
            id: *id,
            last: server.log.last(),
            may_campaign: rules.may_campaign(*id, &members),
            winning: Vec::new(),
            quorums: Vec::new(),
        };
        for set in (0..).map(ProcessId).take(servers).powerset() {
            let set = ProcessSet::from_iter(set);
            if rules.has_quorum(in_effect, Purpose::Election, set) {
                elector.winning.push(set);
            }
            if is_quorum(set, members.latest) {
                elector.quorums.push(set);
            }
        }
        Some(elector)
    }

    /// Whether those of `voters` whose logs are no more up to date than its own would elect it.
    fn wins<'a>(&self, voters: impl Iterator<Item = &'a Self>) -> bool {
        let votes = voters.filter(|it| it.last <= self.last).map(|it| it.id);
        self.may_campaign && self.winning.contains(&votes.collect())
    }
}

/// The terms of a server's entries, and its last committed entry.
#[derive(Debug, Hash, PartialEq)]
struct Terms {
    compacted: Index,
    terms: Vec<Term>,
    commit: Index,
}

impl Terms {
    fn of<M: Machine>(state: &State<Raft<M>>) -> Option<Self> {
        let server = state.protocol()?;
        let before = server.log.before();
        let entries = server.log.entries().map(|(term, _)| term);
        Some(Self {
            compacted: before.index,
            terms: [before.term].into_iter().chain(entries).collect(),
            commit: server.commit,
        })
    }

    fn at(&self, index: Index) -> Option<&Term> {
        self.terms.get(index.checked_sub(self.compacted)? as usize)
    }

    /// By Log Matching, it is enough to compare the last of those entries.
    fn has_commits_of(&self, other: &Self) -> bool {
        other.commit < self.compacted || self.at(other.commit) == other.at(other.commit)
    }
}

/// Leader Completeness, for every server that could become the next leader.
fn electable_servers_are_complete(all: &[&(Elector, Terms)]) -> bool {
    all.iter().all(|(server, log)| {
        all.iter().all(|(_, other)| log.has_commits_of(other))
            || !server.wins(all.iter().map(|(voter, _)| voter))
    })
}

/// Servers may disagree on the membership. A set counts only if it is a quorum for all of them.
fn quorums_can_elect(all: &[&Elector]) -> bool {
    all.iter().copied().powerset().skip(1).all(|survivors| {
        let up: ProcessSet = survivors.iter().map(|it| it.id).collect();
        !survivors.iter().all(|it| it.quorums.contains(&up))
            || (survivors.iter()).any(|it| it.wins(survivors.iter().copied()))
    })
}
