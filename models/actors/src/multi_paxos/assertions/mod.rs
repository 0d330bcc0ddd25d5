//! Checks the precondition of each message and output of Multi-Paxos.
//!
//! These assertions restate the paper's rules independently of [`quorate::multi_paxos::Rules`].
//! They catch a wrong step immediately, long before two servers disagree.

use quorate::multi_paxos::{
    Ballot, Candidate, Extensions, Leader, Log, Message, MultiPaxos, Output, Role, Rules, Slot,
    Span, State,
};
use quorate::protocol::{Input, ProcessId};
use quorate::replicated_log::{self, Entries, Entry, Limits, StateMachine};
use quorate_actors::assertions::leaders::{KEEPS_LEADER, WITHIN_LIMITS, is_within_limits};
use quorate_actors::assertions::{self, Assertions};

mod acceptor;
mod candidate;
mod leader;
mod leadership;
mod learner;
mod snapshots;

pub const BALLOTS: &str = "a message has the promised ballot, and only its owner proposes in it";
pub const REPORTS: &str = "a promise reports each vote that the candidate does not share";
pub const NAMES: &str = "a server names only votes that it holds";
pub const COUNTS: &str = "a candidate leads only with the complete promises of a quorum";
pub const ADOPTS: &str = "a new leader proposes, in each slot, the highest vote that was reported";
pub const PROPOSES: &str = "a leader sends only its own votes and commit index";
pub const ACCEPTS: &str = "a vote changes only to the proposal of the promised ballot";
pub const KEEPS_VOTES: &str = "no step loses a vote, unless a snapshot covers its slot";
pub const ACKNOWLEDGES: &str =
    "an acknowledgement covers only votes of this ballot and chosen slots";
pub const FORCES: &str = "a promise, a vote or a snapshot is durable before a message reveals it";
pub const TRACKS: &str = "a leader records only progress that was reported in its ballot";
pub const COMMITS: &str =
    "a commit has a quorum of durable votes in one ballot, or the leader's word";
pub const APPLIES: &str =
    "a server applies the chosen entries in order, and responds only to those";
pub const READS: &str = "a read is answered only after a quorum has confirmed a later round";
pub const SNAPSHOTS: &str =
    "a snapshot has the applied state, and is installed from its own chunks";
pub const RESTARTS_TIMER: &str =
    "a leader's message restarts the election timer, unless it is rejected";
pub const ASKS: &str = "a leader resends a chunk only after a response, and never at a timeout";
pub const DEFERS: &str =
    "a server that has a snapshot campaigns before it supports one that lacks it";
pub const SUPPORTS: &str = "a server whose own campaign has failed supports any candidate";
pub const SPARES: &str = "a server offers a span in place of a snapshot of the same votes";
pub const NEVER_WAITS: &str =
    "a leader forces no record, so its heartbeats never wait for its disk";
pub const WHOLE_LOG: &str = "the target of a transfer has the whole log";
pub const NO_LATE_TRANSFER: &str = "the transfer of an earlier ballot starts no campaign";

type Protocol<M> = MultiPaxos<M, &'static dyn Rules>;
type Step<'a, M> = assertions::Step<'a, Protocol<M>>;
type Vote<'a, C> = (Slot, Ballot, &'a Entry<C>);

/// The assertions about elections and commands.
pub fn assertions<M: StateMachine>(
    servers: u8,
    extensions: Extensions,
    limits: Limits,
) -> Assertions<Protocol<M>> {
    let (servers, published) = (u16::from(servers), published(servers));
    let all = Assertions::new()
        .assert(BALLOTS, move |it| leadership::keeps_to_ballots(it, servers))
        .assert(REPORTS, acceptor::reports_its_votes)
        .assert(NAMES, candidate::names_its_votes)
        .assert(COUNTS, move |it| candidate::counts_promises(it, servers))
        .assert(ADOPTS, candidate::adopts_highest_votes)
        .assert(PROPOSES, leader::sends_what_it_has)
        .assert(ACCEPTS, acceptor::accepts_only_proposals)
        .assert(KEEPS_VOTES, acceptor::keeps_votes)
        .assert(ACKNOWLEDGES, acceptor::acknowledges_truthfully)
        .assert(FORCES, move |it| acceptor::forces_first(it, &published))
        .assert(TRACKS, leader::tracks_reports)
        .assert(COMMITS, move |it| learner::commits_safely(it, servers))
        .assert(APPLIES, learner::applies_chosen_entries)
        .assert(RESTARTS_TIMER, leadership::restarts_election_timer)
        .assert(WITHIN_LIMITS, move |it| {
            leader(it.after).is_none_or(|own| is_within_limits(&own.progress, &own.reads, &limits))
        });
    match extensions.check_quorum {
        Some(period) => all.assert(KEEPS_LEADER, move |it| {
            leadership::checks_quorum(it, servers, period)
        }),
        None => all,
    }
}

/// The same, and those about reads, snapshots and transfers, which only a service has.
pub fn service_assertions<M: StateMachine>(
    servers: u8,
    extensions: Extensions,
    limits: Limits,
) -> Assertions<Protocol<M>> {
    let published = published(servers);
    let all = assertions(servers, extensions, limits)
        .assert(READS, move |it| leader::confirms_reads(it, servers.into()))
        .assert(SNAPSHOTS, move |it| snapshots::are_whole(it, &published))
        .assert(ASKS, snapshots::asks_before_it_resends)
        .assert(NEVER_WAITS, leadership::forces_nothing)
        .assert(DEFERS, leadership::campaigns_before_it_supports)
        .assert(SUPPORTS, leadership::supports_after_failing)
        .assert(WHOLE_LOG, leadership::hands_over_a_whole_log)
        .assert(NO_LATE_TRANSFER, leadership::ignores_late_transfers);
    if extensions.snapshot_spans {
        all.assert(SPARES, snapshots::offers_spans)
    } else {
        all
    }
}

/// The protocol that says which part of a state is durable.
fn published<M: StateMachine>(servers: u8) -> MultiPaxos<M> {
    MultiPaxos::new(servers.into(), Limits::default()).expect("there is a server")
}

fn leader<M: StateMachine>(state: &State<M>) -> Option<&Leader<M>> {
    match &state.role {
        Role::Leader(leader) => Some(leader),
        _ => None,
    }
}

fn candidate<M: StateMachine>(state: &State<M>) -> Option<&Candidate<M>> {
    match &state.role {
        Role::Candidate(candidate) => Some(candidate),
        _ => None,
    }
}

/// The state before `step`, or `None` if `step` changes the promised ballot.
fn in_ballot<'a, M: StateMachine>(step: &Step<'a, M>) -> Option<&'a State<M>> {
    Some(step.before).filter(|it| it.promised == step.after.promised)
}

/// The log before the step. For a starting server, this is the log on disk.
fn old_log<'a, M: StateMachine>(step: &Step<'a, M>) -> &'a Log<M::Command> {
    match step.input {
        Input::Start(disk) => &disk.log,
        _ => &step.before.log,
    }
}

/// Returns the received message and its sender, if the message is for the promised ballot.
fn current<'a, M: StateMachine>(step: &Step<'a, M>) -> Option<(ProcessId, &'a Message<M>)> {
    (step.received()).filter(|(_, it)| it.ballot() == step.after.promised)
}

fn current_from<'a, M: StateMachine>(
    step: &Step<'a, M>,
    server: ProcessId,
) -> Option<&'a Message<M>> {
    current(step).and_then(|(from, message)| (from == server).then_some(message))
}

fn responses<'a, M: StateMachine>(
    step: &Step<'a, M>,
) -> impl Iterator<Item = &'a replicated_log::Output<M>> {
    step.outputs().filter_map(|output| match output {
        Output::Common(output) => Some(output),
        _ => None,
    })
}

fn is_quorum(servers: u16, has: impl Fn(ProcessId) -> bool) -> bool {
    2 * (0..servers).filter(|id| has(ProcessId(*id))).count() > usize::from(servers)
}

/// Converts `entries` to votes. The first entry is for slot `after + 1`.
fn indexed<C>(after: Slot, entries: &Entries<C>) -> impl Iterator<Item = Vote<'_, C>> {
    let all = (entries.batches()).flat_map(|it| it.iter().map(|entry| (it.term(), entry)));
    (after + 1..)
        .zip(all)
        .map(|(slot, (ballot, entry))| (slot, ballot, entry))
}

/// True if `log` has `entry` in `slot`, or if the snapshot covers `slot`.
fn has_value<C: PartialEq>(log: &Log<C>, (slot, _, entry): Vote<'_, C>) -> bool {
    slot <= log.before() || log.votes().any(|own| (own.0, own.2) == (slot, entry))
}

fn has_run<C>(log: &Log<C>, after: Slot, through: Slot, ballot: Ballot) -> bool {
    (after..through).all(|before| log.ballot(before + 1) == Some(ballot))
}

fn matches_snapshot<M: StateMachine>(state: &State<M>, span: &Span) -> bool {
    (state.snapshot.iter()).any(|it| it.last.term == span.ballot && it.last.index <= span.through)
}

/// Callers check that the server's log has a vote of `span.ballot` in each slot of `span`. This
/// function returns the slot after which that check starts, which is normally `span.after`.
///
/// The server's snapshot can stand in for the compacted slots, if its last slot has the ballot
/// `span.ballot` and is at most `span.through`. The check then skips the compacted slots.
fn backed_from<M: StateMachine>(state: &State<M>, span: &Span) -> Slot {
    match matches_snapshot(state, span) {
        true => span.after.max(state.log.before()),
        false => span.after,
    }
}
