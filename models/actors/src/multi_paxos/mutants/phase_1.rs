//! Bugs in single decisions, messages and records of Multi-Paxos, for any state machine.

use quorate::multi_paxos::{self, Ballot, Phase, Record, Slot};
use quorate::mutant::unforced;
use quorate::protocol::{Effect, ProcessId};
use quorate::replicated_log::{ClientId, StateMachine};

use super::timers::APPLIES;
use super::{ADVANCES, CATCHES_UP, QUORUM};
use super::{Code, MultiPaxos, Mutant, with_constant, with_rule};
use crate::alarms::NO_ALARM;
use crate::assertions::leaders::{KEEPS_LEADER, WITHIN_LIMITS};
use crate::features::pairs;
use crate::multi_paxos::assertions as asserted;
use crate::sizes::{self, scenarios};

mod rewrites;

const AGREEMENT: &str = "one value in each slot";
const RECOVERS: &str = "leaders recover all chosen slots";
const KEEPS_LOG: &str = "a restart loses no vote";

type Own<M> = Code<MultiPaxos<M>, dyn multi_paxos::Rules>;
type Mutants<M> = Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>>;

/// The mutants whose size is no scenario.
pub fn without_clients<M: StateMachine>() -> Mutants<M> {
    let mut mutants = all();
    mutants.retain(|it| !it.size.contains("--scenario"));
    mutants
}

/// The mutants whose size is a scenario.
pub fn with_clients<M: StateMachine>() -> Mutants<M> {
    let mut mutants = all();
    mutants.retain(|it| it.size.contains("--scenario"));
    mutants
}

fn all<M: StateMachine>() -> Mutants<M> {
    itertools::concat([phase_1(), phase_2(), disks(), snapshots(), leadership()])
}

/// Bugs in ballots, promises and the adoption of votes.
fn phase_1<M: StateMachine>() -> Mutants<M> {
    vec![
        Own::<M>::tampering(rewrites::forgets_own_votes)
            .named(
                "forgets-own-votes",
                asserted::ADOPTS,
                "a candidate adopts only the votes that other servers report",
            )
            .at(sizes::TWO_DEPLOYED_SERVERS),
        Own::<M>::tampering(rewrites::keep_alive_is_a_promise)
            .named(
                "counts-keep-alives",
                RECOVERS,
                "a candidate counts a promise that is still arriving",
            )
            .at(scenarios::SLOW_LINKS),
        with_rule!(
            multi_paxos::Rules,
            fn ballot(&self, promised: Ballot, _: ProcessId, _: u64) -> Ballot {
                promised + 1
            }
        )
        .named(
            "shared-ballots",
            AGREEMENT,
            "all servers use the same ballot numbers",
        )
        .at(sizes::TWO_DEPLOYED_SERVERS),
        with_rule!(
            multi_paxos::Rules,
            fn promises(&self, promised: Ballot, ballot: Ballot) -> bool {
                promised < ballot
            }
        )
        .named(
            "promises-once",
            asserted::BALLOTS,
            "an acceptor rejects the Prepare for a promise's next chunk",
        )
        .at(sizes::LOST_COMMITS),
        Own::<M>::tampering(rewrites::erases_votes)
            .named(
                "promise-erases-votes",
                asserted::KEEPS_VOTES,
                "an acceptor discards its votes when it promises a higher ballot",
            )
            .at(scenarios::RETRIES),
        Own::<M>::rewriting(rewrites::names_one_vote_more)
            .named(
                "names-one-vote-more",
                asserted::NAMES,
                "a candidate claims a vote that it lacks",
            )
            .at(sizes::LOST_COMMITS),
        with_constant!(multi_paxos::Rules, fn counts_promise(Ballot, Ballot) -> bool = true)
            .named(
                "counts-earlier-promises",
                asserted::COUNTS,
                "a candidate counts the promises of its earlier ballots",
            )
            .at(sizes::TWO_DEPLOYED_SERVERS),
        with_constant!(multi_paxos::Rules, fn is_complete(Slot, Slot) -> bool = true)
            .named(
                "first-chunk-suffices",
                RECOVERS,
                "a promise counts before all its chunks have arrived",
            )
            .at(scenarios::READS),
        with_constant!(multi_paxos::Rules, fn adopts(Ballot, Ballot) -> bool = false)
            .named(
                "keeps-own-votes",
                AGREEMENT,
                "a candidate adopts votes only for the slots that it lacks",
            )
            .at(sizes::FIVE_BALLOTS),
        with_constant!(multi_paxos::Rules, fn adopts(Ballot, Ballot) -> bool = true)
            .named(
                "ignores-own-ballots",
                AGREEMENT,
                "a reported vote replaces the candidate's own, even a higher one",
            )
            .at(sizes::TWO_SLOTS),
        with_constant!(multi_paxos::Rules, fn is_same_vote(Ballot, Ballot) -> bool = true)
            .named(
                "shares-any-vote",
                AGREEMENT,
                "votes of different ballots count as the same vote",
            )
            .at(sizes::TWO_SLOTS),
        Own::<M>::rewriting(rewrites::reports_from_the_start)
            .named(
                "merges-at-wrong-offset",
                AGREEMENT,
                "a promise's votes are merged at the wrong slots",
            )
            .at(sizes::TWO_SLOTS),
    ]
}

/// Bugs in proposals, acknowledgements and commits.
fn phase_2<M: StateMachine>() -> Mutants<M> {
    vec![
        Own::<M>::tampering(rewrites::counts_messages_twice)
            .named(
                "overfills-window",
                WITHIN_LIMITS,
                "each input makes a leader count its unacknowledged messages again",
            )
            .at(sizes::LOST_COMMITS),
        with_rule!(
            multi_paxos::Rules,
            fn promised(&self, phase: Phase, before: Ballot, ballot: Ballot) -> Ballot {
                if phase == Phase::One {
                    before.max(ballot)
                } else {
                    before
                }
            }
        )
        .named(
            "accept-keeps-promise",
            asserted::ACCEPTS,
            "accepting does not raise the promise",
        )
        .at(sizes::FIVE_ACCEPTORS),
        Own::<M>::rewriting(rewrites::sends_no_ops)
            .named(
                "sends-no-ops",
                asserted::PROPOSES,
                "a leader sends no-ops in place of its entries",
            )
            .at(sizes::LOST_COMMITS),
        with_constant!(multi_paxos::Rules, fn acknowledges(Ballot, Ballot) -> bool = true)
            .named(
                "acknowledges-any-ballot",
                AGREEMENT,
                "a follower acknowledges its votes of earlier ballots",
            )
            .at(sizes::TWO_SLOTS),
        Own::<M>::rewriting(rewrites::acknowledges_gaps)
            .named(
                "acknowledges-gaps",
                asserted::ACKNOWLEDGES,
                "a follower is synchronised from beyond the end of its log",
            )
            .at(sizes::TWO_DEPLOYED_SERVERS),
        with_constant!(multi_paxos::Rules, fn counts_response(Ballot, Ballot) -> bool = true)
            .named(
                "counts-earlier-responses",
                asserted::TRACKS,
                "a leader counts acknowledgements of its earlier ballots",
            )
            .at(sizes::TWO_DEPLOYED_SERVERS),
        with_rule!(
            multi_paxos::Rules,
            fn commits_to(&self, leader: Slot, _: Slot) -> Slot {
                leader
            }
        )
        .named(
            "commits-old-votes",
            asserted::COMMITS,
            "a follower commits slots that it accepted in an earlier ballot",
        )
        .at(scenarios::RETRIES),
        with_rule!(
            multi_paxos::Rules,
            fn frees_window(&self, last: Slot, acknowledged: Slot) -> bool {
                last == acknowledged
            }
        )
        .named(
            "jams-window",
            APPLIES,
            "a lost acknowledgement takes a slot of the leader's window forever",
        )
        .at(sizes::TWO_DEPLOYED_SERVERS),
        with_constant!(multi_paxos::Rules, fn may_use(ClientId, ClientId) -> bool = true)
            .named(
                "lets-strangers-in",
                asserted::APPLIES,
                "any client can use a session that it guesses",
            )
            .at(scenarios::STRANGER),
        Own::<M>::rewriting(rewrites::drops_reads)
            .named(
                "drops-pending-reads",
                asserted::READS,
                "a deposed leader neither answers nor refuses its pending reads",
            )
            .at(scenarios::READS),
    ]
}

/// Bugs in what a server writes, and in what it recovers.
fn disks<M: StateMachine>() -> Mutants<M> {
    vec![
        Own::<M>::rewriting(|_, _, all| unforced(all, |it| matches!(it, Record::Promised { .. })))
            .named(
                "promise-not-forced",
                asserted::FORCES,
                "a server responds before its promise is durable",
            )
            .at(sizes::LOST_COMMITS),
        Own::<M>::rewriting(|_, _, all| unforced(all, |it| matches!(it, Record::Accepted { .. })))
            .named(
                "votes-not-forced",
                AGREEMENT,
                "a follower acknowledges votes before they are durable",
            )
            .at(sizes::LOST_VOTES),
        Own::<M>::rewriting(|_, _, all| unforced(all, |it| matches!(it, Record::Committed(_))))
            .named(
                "learning-not-forced",
                NO_ALARM,
                "a follower acknowledges inherited slots before it has marked them on disk",
            )
            .at(sizes::LOST_COMMITS),
        Own::<M>::rewriting(|_, _, mut all| {
            all.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
            all
        })
        .named(
            "counts-itself-at-once",
            AGREEMENT,
            "a leader counts its own vote before it is durable",
        )
        .at(sizes::SOLE_VOTER),
        Own::<M>::recovering(rewrites::truncates)
            .named(
                "truncates",
                KEEPS_LOG,
                "in recovery, a batch of votes erases the later slots, as in Raft",
            )
            .at(scenarios::READS),
        Own::<M>::recovering(rewrites::drops_later_votes)
            .named(
                "snapshot-drops-later-votes",
                QUORUM,
                "in recovery, a snapshot erases the votes behind it",
            )
            .at(scenarios::TWO_SNAPSHOTS),
        Own::<M>::recovering(rewrites::forgets_promise)
            .named(
                "snapshot-forgets-promise",
                ADVANCES,
                "compaction forgets the promised ballot",
            )
            .at(scenarios::TWO_SNAPSHOTS),
    ]
}

/// Bugs in the transfer of snapshots.
fn snapshots<M: StateMachine>() -> Mutants<M> {
    vec![
        Own::<M>::rewriting(rewrites::reports_nothing_compacted)
            .named(
                "promise-omits-compacted",
                RECOVERS,
                "a promise omits the slots that a snapshot has replaced",
            )
            .at(scenarios::FETCHED_SNAPSHOT),
        with_constant!(multi_paxos::Rules, fn vouches_for(Ballot, Ballot) -> bool = false)
            .named(
                "downloads-own-votes",
                asserted::SPARES,
                "a server gets a snapshot of votes that it has",
            )
            .at(scenarios::FETCHED_SNAPSHOT),
        with_constant!(multi_paxos::Rules, fn vouches_for(Ballot, Ballot) -> bool = true)
            .named(
                "vouches-for-any-vote",
                asserted::REPORTS,
                "a snapshot stands in for votes of any ballot",
            )
            .at(scenarios::RIVAL_SNAPSHOTS),
        with_constant!(multi_paxos::Rules, fn forces_snapshot(bool) -> bool = true)
            .named(
                "snapshot-delays-heartbeats",
                asserted::NEVER_WAITS,
                "a leader's heartbeats wait for its snapshot",
            )
            .at(scenarios::TWO_SNAPSHOTS),
        Own::<M>::rewriting(rewrites::skips_a_chunk)
            .named(
                "skips-a-chunk",
                asserted::SNAPSHOTS,
                "a follower asks for the chunk after the one that it needs",
            )
            .at(scenarios::TWO_SNAPSHOTS),
        Own::<M>::rewriting(rewrites::resends_without_asking)
            .named(
                "resends-without-asking",
                asserted::ASKS,
                "a leader resends a chunk at each heartbeat, in place of a probe",
            )
            .at(scenarios::LOST_SNAPSHOT_AFTER_READ),
        Own::<M>::rewriting(rewrites::never_probes)
            .named(
                "never-probes",
                CATCHES_UP,
                "a leader never asks whether a chunk was lost",
            )
            .at(scenarios::LOST_SNAPSHOT_AFTER_READ),
    ]
}

/// Bugs in timers, pre-votes, CheckQuorum and transfers.
fn leadership<M: StateMachine>() -> Mutants<M> {
    vec![
        with_constant!(multi_paxos::Rules, fn forgets_responses(bool) -> bool = true)
            .named(
                "forgets-responses",
                KEEPS_LEADER,
                "a quorum must respond within one heartbeat interval",
            )
            .at(sizes::FOUR_ACCEPTORS),
        Own::<M>::rewriting(rewrites::rejection_restarts_timer)
            .named(
                "rejection-restarts-timer",
                asserted::RESTARTS_TIMER,
                "a rejected message postpones the receiver's campaign",
            )
            .at(sizes::LOST_COMMITS),
        with_constant!(multi_paxos::Rules, fn supports(bool, bool) -> bool = true)
            .named(
                "supports-any-candidate",
                asserted::DEFERS,
                "a server supports a candidate that must download its snapshot",
            )
            .at(scenarios::FETCHED_SNAPSHOT),
        with_rule!(
            multi_paxos::Rules,
            fn supports(&self, is_long_download: bool, _: bool) -> bool {
                !is_long_download
            }
        )
        .named(
            "supports-no-lagging-candidate",
            asserted::SUPPORTS,
            "a candidate that must download never gets a pre-vote",
        )
        .at(scenarios::RETURNING_LEADER),
        with_constant!(multi_paxos::Rules, fn may_take_over(Slot, Slot) -> bool = true)
            .named(
                "hands-over-early",
                asserted::WHOLE_LOG,
                "a leader hands over to a server that lacks entries",
            )
            .at(pairs::of_logs("transfer,heartbeats")),
        with_constant!(multi_paxos::Rules, fn takes_over(Ballot, Ballot) -> bool = true)
            .named(
                "obeys-late-transfers",
                asserted::NO_LATE_TRANSFER,
                "a server obeys the TimeoutNow of an earlier ballot",
            )
            .at(scenarios::TRANSFER),
    ]
}
