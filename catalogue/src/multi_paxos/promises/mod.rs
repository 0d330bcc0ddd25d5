//! Checks the precondition of each message and output of Multi-Paxos.
//!
//! These properties restate the paper's rules independently of [`quorate::multi_paxos::Rules`].
//! They catch a wrong step immediately, long before two servers disagree.

use quorate::multi_paxos::{
    Ballot, Candidate, Leader, Log, Message, Output, Published, Role, Slot, Span, State,
};
use quorate::protocol::{Input, ProcessId};
use quorate::replicated_log::{self, Entries, Entry, Register};
use quorate_checker::Claimed;
use quorate_system::promises::{ProtocolStep, promise};

use super::parameters::Parameters;
use super::{Model, Paxos, protocol};
use crate::logs::check_quorum::{KEEPS_LEADER, keeps_leader};
use crate::presentation::properties;

mod acceptor;
mod candidate;
mod leader;
mod leadership;
mod learner;
mod snapshots;

properties! {
    BALLOTS = "a message has the promised ballot, and only its owner proposes in it";
    pub(super) REPORTS = "a promise reports each vote that the candidate does not share";
    pub(super) NAMES = "a server names only votes that it holds";
    COUNTS = "a candidate leads only with the complete promises of a quorum";
    ADOPTS = "a new leader proposes, in each slot, the highest vote that was reported";
    PROPOSES = "a leader sends only its own votes and commit index";
    ACCEPTS = "a vote changes only to the proposal of the promised ballot";
    pub(super) KEEPS_VOTES = "no step loses a vote, unless a snapshot covers its slot";
    ACKNOWLEDGES = "an acknowledgement covers only votes of this ballot and chosen slots";
    pub(super) FORCES = "a promise, a vote or a snapshot is durable before a message reveals it";
    TRACKS = "a leader records only progress that was reported in its ballot";
    COMMITS = "a commit has a quorum of durable votes in one ballot, or the leader's word";
    APPLIES = "a server applies the chosen entries in order, and responds only to those";
    READS = "a read is answered only after a quorum has confirmed a later round";
    SNAPSHOTS = "a snapshot has the applied state, and is installed from its own chunks";
    pub(super) RESTARTS_TIMER = "a leader's message restarts the election timer, unless it is rejected";
    pub(super) ASKS = "a leader resends a chunk only after a response, and never at a timeout";
    pub(super) DEFERS = "a server that has a snapshot campaigns before it supports one that lacks it";
    pub(super) SPARES = "a server offers a span in place of a snapshot of the same votes";
    pub(super) NEVER_WAITS = "a leader forces no record, so its heartbeats never wait for its disk";
    pub(super) WHOLE_LOG = "the target of a transfer has the whole log";
    pub(super) NO_LATE_TRANSFER = "the transfer of an earlier ballot starts no campaign";
}

type Step<'a> = ProtocolStep<'a, Paxos>;
type Vote<'a> = (Slot, Ballot, &'a Entry<u8>);

/// Adds the step properties that apply under these parameters.
pub(super) fn add(checked: &mut Claimed<Model>, parameters: &Parameters) {
    let (servers, published) = (parameters.servers, protocol(parameters, Published));
    promise(checked, BALLOTS, move |it| {
        leadership::keeps_to_ballots(it, servers)
    });
    promise(checked, REPORTS, acceptor::reports_its_votes);
    promise(checked, NAMES, candidate::names_its_votes);
    promise(checked, COUNTS, move |it| {
        candidate::counts_promises(it, servers)
    });
    promise(checked, ADOPTS, candidate::adopts_highest_votes);
    promise(checked, PROPOSES, leader::sends_what_it_has);
    promise(checked, ACCEPTS, acceptor::accepts_only_proposals);
    promise(checked, KEEPS_VOTES, acceptor::keeps_votes);
    promise(checked, ACKNOWLEDGES, acceptor::acknowledges_truthfully);
    promise(checked, FORCES, move |it| {
        acceptor::forces_first(it, &published)
    });
    promise(checked, TRACKS, leader::tracks_reports);
    promise(checked, COMMITS, move |it| {
        learner::commits_safely(it, servers)
    });
    promise(checked, APPLIES, learner::applies_chosen_entries);
    promise(checked, READS, move |it| {
        leader::confirms_reads(it, servers)
    });
    promise(checked, RESTARTS_TIMER, leadership::restarts_election_timer);
    if parameters.snapshots > 0 {
        promise(checked, SNAPSHOTS, snapshots::are_whole);
        promise(checked, ASKS, snapshots::asks_before_it_resends);
        promise(checked, NEVER_WAITS, leadership::forces_nothing);
    }
    if parameters.snapshot_spans {
        promise(checked, SPARES, snapshots::offers_spans);
    }
    if let period @ 1.. = parameters.check_quorum {
        promise(checked, KEEPS_LEADER, move |it| {
            keeps_leader(it, leadership::responder(it), servers, period)
        });
    }
    if parameters.snapshots > 0 && parameters.pre_vote {
        promise(checked, DEFERS, leadership::campaigns_before_it_supports);
    }
    if parameters.transfers > 0 {
        promise(checked, WHOLE_LOG, leadership::hands_over_a_whole_log);
        promise(
            checked,
            NO_LATE_TRANSFER,
            leadership::ignores_late_transfers,
        );
    }
}

fn leader(state: &State<Register>) -> Option<&Leader<Register>> {
    match &state.role {
        Role::Leader(leader) => Some(leader),
        _ => None,
    }
}

fn candidate(state: &State<Register>) -> Option<&Candidate<Register>> {
    match &state.role {
        Role::Candidate(candidate) => Some(candidate),
        _ => None,
    }
}

/// The state before `step`, or `None` if `step` changes the promised ballot.
fn in_ballot<'a>(step: &Step<'a>) -> Option<&'a State<Register>> {
    Some(step.before).filter(|it| it.promised == step.after.promised)
}

/// The log before the step. For a starting server, this is the log on disk.
fn old_log<'a>(step: &Step<'a>) -> &'a Log<u8> {
    match step.input {
        Input::Start(disk) => &disk.log,
        _ => &step.before.log,
    }
}

/// Returns the received message and its sender, if the message is for the promised ballot.
fn current<'a>(step: &Step<'a>) -> Option<(ProcessId, &'a Message<Register>)> {
    (step.received()).filter(|(_, it)| it.ballot() == step.after.promised)
}

fn current_from<'a>(step: &Step<'a>, server: ProcessId) -> Option<&'a Message<Register>> {
    current(step).and_then(|(from, message)| (from == server).then_some(message))
}

fn responses<'a>(step: &Step<'a>) -> impl Iterator<Item = &'a replicated_log::Output<Register>> {
    step.outputs().filter_map(|output| match output {
        Output::Common(output) => Some(output),
        _ => None,
    })
}

fn is_quorum(servers: u16, has: impl Fn(ProcessId) -> bool) -> bool {
    2 * (0..servers).filter(|id| has(ProcessId(*id))).count() > usize::from(servers)
}

/// Converts `entries` to votes. The first entry is for slot `after + 1`.
fn indexed(after: Slot, entries: &Entries<u8>) -> impl Iterator<Item = Vote<'_>> {
    let all = (entries.batches()).flat_map(|it| it.iter().map(|entry| (it.term(), entry)));
    (after + 1..)
        .zip(all)
        .map(|(slot, (ballot, entry))| (slot, ballot, entry))
}

/// True if `log` has `entry` in `slot`, or if the snapshot covers `slot`.
fn has_value(log: &Log<u8>, (slot, _, entry): Vote<'_>) -> bool {
    slot <= log.before() || log.votes().any(|own| (own.0, own.2) == (slot, entry))
}

fn has_run(log: &Log<u8>, after: Slot, through: Slot, ballot: Ballot) -> bool {
    (after..through).all(|before| log.ballot(before + 1) == Some(ballot))
}

fn matches_snapshot(state: &State<Register>, span: &Span) -> bool {
    (state.snapshot.iter()).any(|it| it.last.term == span.ballot && it.last.index <= span.through)
}

/// Callers check that the server's log has a vote of `span.ballot` in each slot of `span`. This
/// function returns the slot after which that check starts, which is normally `span.after`.
///
/// The server's snapshot can stand in for the compacted slots, if its last slot has the ballot
/// `span.ballot` and is at most `span.through`. The check then skips the compacted slots.
fn backed_from(state: &State<Register>, span: &Span) -> Slot {
    match matches_snapshot(state, span) {
        true => span.after.max(state.log.before()),
        false => span.after,
    }
}
