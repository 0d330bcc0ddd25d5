//! Multi-Paxos mutants. Each names the property that it must violate, and the instance to check.

use quorate::multi_paxos::{
    Ballot, Durable, Message, MultiPaxos, Phase, Published, Record, Role, Rules, Slot, State,
};
use quorate::protocol::{DiskState, Effect, ProcessId};
use quorate::replicated_log::{
    Batch, ClientId, Entries, Entry, Register, Sending, Timer, is_probe,
};
use quorate_actors::mutants::wrong_rules;
use quorate_system::mutant::instead;
use quorate_system::reduction::SPENT;
use quorate_system::refinement::REFINES;

use super::promises::{
    ASKS, DEFERS, FORCES, KEEPS_VOTES, NAMES, NEVER_WAITS, NO_LATE_TRANSFER, REPORTS,
    RESTARTS_TIMER, SPARES, WHOLE_LOG,
};
use super::properties::{
    AGREEMENT, APPLIED_ONCE, ENDS, FETCHES, GROWS, LATER_LEADERS, LINEARIZABLE, NOT_FORGED,
    REPLICAS_AGREE, STAYS, VALIDITY,
};
use crate::logs::check_quorum::KEEPS_LEADER;
use crate::logs::goals::{SERVES, SETTLES};
use crate::mutant::{self, constant_rule, not_forced, rule, sent_message};

type Protocol = MultiPaxos<Register, &'static dyn Rules>;
type Mutant = mutant::Mutant<&'static dyn Rules, Protocol>;
type Bug = crate::mutant::Bug<&'static dyn Rules, Protocol>;
type Effects = Vec<Effect<Protocol>>;

/// Bug: an acceptor that has compacted the requested slots reports that it has no votes.
fn reports_nothing_compacted(_: &State<Register>, _: &State<Register>, all: Effects) -> Effects {
    instead(all, |message| match *message {
        Message::Compacted { ballot, .. } => Some(Message::Promise {
            ballot,
            after: 0,
            votes: Entries::default(),
            last: 0,
        }),
        _ => None,
    })
}

/// Bug: a `Promise` carries the log's first votes instead of the votes for the requested slots.
fn reports_from_the_start(_: &State<Register>, now: &State<Register>, mut all: Effects) -> Effects {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Promise { votes, .. } = message
        {
            let first = now.log.votes().take(votes.len());
            *votes = (first.map(|(_, ballot, it)| Batch::new(ballot, vec![it.clone()]))).collect();
        }
    }
    all
}

fn acknowledges_gaps(_: &State<Register>, _: &State<Register>, all: Effects) -> Effects {
    instead(all, |message| match *message {
        Message::Missing {
            ballot,
            after,
            round,
            ..
        } => Some(Message::Accepted {
            ballot,
            through: after,
            round,
        }),
        _ => None,
    })
}

fn sends_no_ops(_: &State<Register>, _: &State<Register>, mut all: Effects) -> Effects {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Accept {
                ballot, entries, ..
            } = message
            && !entries.is_empty()
        {
            *entries = Batch::new(*ballot, vec![Entry::NoOp; entries.len()]).into();
        }
    }
    all
}

fn is_a_probe(message: &Message<Register>) -> bool {
    matches!(message, Message::Accept { after, .. } if is_probe(*after))
}

fn never_probes(_: &State<Register>, _: &State<Register>, mut all: Effects) -> Effects {
    all.retain(|it| !matches!(it, Effect::Send { message, .. } if is_a_probe(message)));
    all
}

fn resends_without_asking(_: &State<Register>, now: &State<Register>, mut all: Effects) -> Effects {
    for effect in &mut all {
        if let (Effect::Send { to, message }, Role::Leader(leader)) = (effect, &now.role)
            && let (true, Sending::Snapshot(sent)) =
                (is_a_probe(message), &leader.progress[*to].sending)
            && let Some(part) = sent.snapshot.part(sent.received)
        {
            let (ballot, round) = (now.promised, leader.round);
            *message = Message::Install {
                ballot,
                part,
                round,
            };
        }
    }
    all
}

/// Bug: a restarting server drops the votes at the end of its log if their ballots are lower than
/// an earlier slot's ballot. This imitates Raft, where terms never decrease along the log.
fn truncates(_: ProcessId, disk: &mut Durable<Register>) {
    let highest = disk.log.votes().map(|(_, ballot, _)| ballot).max();
    let records = std::mem::take(disk).records();
    for mut record in records {
        if let Record::Accepted { entries, .. } = &mut record {
            let mut batches: Vec<_> = entries.batches().cloned().collect();
            while batches.pop_if(|it| Some(it.term()) < highest).is_some() {}
            *entries = batches.into_iter().collect();
        }
        disk.apply(&record);
    }
}

/// Bug: a restarting server drops its whole log if it has a snapshot. This imitates Raft, which
/// discards a log that conflicts with a snapshot.
fn drops_later_votes(_: ProcessId, disk: &mut Durable<Register>) {
    let has_snapshot = disk.snapshot.is_some();
    for record in std::mem::take(disk).records() {
        if !(has_snapshot && matches!(record, Record::Accepted { .. })) {
            disk.apply(&record);
        }
    }
}

fn names_one_vote_more(_: &State<Register>, _: &State<Register>, all: Effects) -> Effects {
    instead(all, |message| match *message {
        Message::PrepareHolding { ballot, mut held } => {
            held.through += 1;
            Some(Message::PrepareHolding { ballot, held })
        }
        _ => None,
    })
}

fn rejection_restarts_timer(
    _: &State<Register>,
    now: &State<Register>,
    mut all: Effects,
) -> Effects {
    let is_rejection = |it: &_| matches!(sent_message(it), Some(Message::Rejected { .. }));
    if all.iter().any(is_rejection) && !matches!(now.role, Role::Leader(_)) {
        all.push(Effect::SetTimer(Timer::Election));
    }
    all
}

pub(super) const MUTANTS: &[Mutant] = &[
    mutant::named("shared-ballots")
        .summary("all servers use the same ballot numbers")
        .violates(AGREEMENT, "two-commands")
        .bug(rule!(
            fn ballot(&self, promised: Ballot, _: ProcessId, _: u64) -> Ballot {
                promised + 1
            }
        )),
    mutant::named("promises-once")
        .summary("an acceptor rejects the Prepare for a promise's next chunk")
        .violates(FETCHES, "snapshot")
        .bug(rule!(
            fn promises(&self, promised: Ballot, ballot: Ballot) -> bool {
                promised < ballot
            }
        )),
    mutant::named("accepts-below-promise")
        .summary("an acceptor accepts in a lower ballot than it has promised")
        .violates(AGREEMENT, "two-commands")
        .bug(Bug::Rule("accepts", &wrong_rules::AcceptsBelowPromise)),
    mutant::named("needs-prepare")
        .summary("an acceptor that has missed Prepare never follows the leader")
        .violates(SETTLES, "two-commands")
        .bug(rule!(
            fn accepts(&self, promised: Ballot, ballot: Ballot) -> bool {
                promised == ballot
            }
        )),
    mutant::named("accept-keeps-promise")
        .summary("accepting does not raise the promise")
        .violates(REFINES, "refinement")
        .bug(rule!(
            fn promised(&self, phase: Phase, before: Ballot, ballot: Ballot) -> Ballot {
                if phase == Phase::One {
                    before.max(ballot)
                } else {
                    before
                }
            }
        )),
    mutant::named("counts-earlier-promises")
        .summary("a candidate counts the promises of its earlier ballots")
        .violates(LATER_LEADERS, "second-ballot")
        .bug(constant_rule!(fn counts_promise(Ballot, Ballot) -> bool = true)),
    mutant::named("first-chunk-suffices")
        .summary("a promise counts before all its chunks have arrived")
        .violates(LATER_LEADERS, "chunks")
        .bug(constant_rule!(fn is_complete(Slot, Slot) -> bool = true)),
    mutant::named("keeps-own-votes")
        .summary("a candidate adopts votes only for the slots that it lacks")
        .violates(LATER_LEADERS, "four-ballots")
        .bug(constant_rule!(fn adopts(Ballot, Ballot) -> bool = false)),
    mutant::named("ignores-own-ballots")
        .summary("a reported vote replaces the candidate's own, even a higher one")
        .violates(LATER_LEADERS, "three-ballots")
        .bug(constant_rule!(fn adopts(Ballot, Ballot) -> bool = true)),
    mutant::named("records-adopted-ballot")
        .summary("a new leader records the adopted ballot instead of its own")
        .violates(REFINES, "refinement")
        .bug(rule!(
            fn ballot_of_vote(&self, _: Ballot, adopted: Ballot) -> Ballot {
                adopted
            }
        )),
    mutant::named("skips-phase-1")
        .summary("a candidate leads without any promise but its own")
        .violates(AGREEMENT, "two-commands")
        .bug(rule!(
            fn is_quorum(&self, phase: Phase, count: usize, servers: usize) -> bool {
                phase == Phase::One || Published.is_quorum(phase, count, servers)
            }
        )),
    mutant::named("acknowledges-any-ballot")
        .summary("a follower acknowledges its votes of earlier ballots")
        .violates(AGREEMENT, "two-commands")
        .bug(constant_rule!(fn acknowledges(Ballot, Ballot) -> bool = true)),
    mutant::named("counts-earlier-responses")
        .summary("a leader counts acknowledgements of its earlier ballots")
        .violates(SPENT, "leads-again")
        .bug(constant_rule!(fn counts_response(Ballot, Ballot) -> bool = true)),
    mutant::named("commits-old-votes")
        .summary("a follower commits slots that it accepted in an earlier ballot")
        .violates(AGREEMENT, "two-commands")
        .bug(rule!(
            fn commits_to(&self, leader: Slot, _: Slot) -> Slot {
                leader
            }
        )),
    mutant::named("reads-before-recovery")
        .summary("a new leader reads before the recovered slots are applied")
        .violates(LINEARIZABLE, "reads")
        .bug(Bug::Rule("read_slot", &wrong_rules::ReadsBeforeRecovery)),
    mutant::named("reads-without-quorum")
        .summary("a leader reads without confirming its ballot")
        .violates(LINEARIZABLE, "reads")
        .bug(Bug::Rule("is_confirmed", &wrong_rules::ReadsWithoutQuorum)),
    mutant::named("grants-any-pre-vote")
        .summary("a server with a live leader grants pre-votes")
        .violates(STAYS, "returns")
        .bug(constant_rule!(fn grants_pre_vote(bool) -> bool = true)),
    mutant::named("forgets-responses")
        .summary("a quorum must respond within one heartbeat interval")
        .violates(KEEPS_LEADER, "quorum-of-five")
        .bug(constant_rule!(fn forgets_responses(bool) -> bool = true)),
    mutant::named("downloads-own-votes")
        .summary("a server gets a snapshot of votes that it has")
        .violates(SPARES, "snapshot-spans")
        .bug(constant_rule!(fn vouches_for(Ballot, Ballot) -> bool = false)),
    mutant::named("vouches-for-any-vote")
        .summary("a snapshot stands in for votes of any ballot")
        .violates(REPORTS, "snapshot-spans-rivals")
        .bug(constant_rule!(fn vouches_for(Ballot, Ballot) -> bool = true)),
    mutant::named("snapshot-delays-heartbeats")
        .summary("a leader's heartbeats wait for its snapshot")
        .violates(NEVER_WAITS, "snapshot-buffered")
        .bug(constant_rule!(fn forces_snapshot(bool) -> bool = true)),
    mutant::named("snapshot-not-forced")
        .summary("an acceptor can send a snapshot that is not durable")
        .violates(FORCES, "snapshot-buffered")
        .bug(constant_rule!(fn forces_snapshot(bool) -> bool = false)),
    mutant::named("leads-on")
        .summary("a leader without a quorum never steps down")
        .violates(SETTLES, "unheard")
        .bug(constant_rule!(fn leads_on(u16, u16) -> bool = true)),
    mutant::named("installs-old-snapshots")
        .summary("a server installs an outdated snapshot")
        .violates(GROWS, "two-snapshots")
        .bug(Bug::Rule(
            "is_old_snapshot",
            &wrong_rules::InstallsOldSnapshots,
        )),
    mutant::named("mixes-snapshot-chunks")
        .summary("a server mixes the chunks of two snapshots")
        .violates(REPLICAS_AGREE, "two-snapshots")
        .bug(Bug::Rule(
            "continues_snapshot",
            &wrong_rules::MixesSnapshotChunks,
        )),
    mutant::named("lets-strangers-in")
        .summary("any client can use a session that it guesses")
        .violates(NOT_FORGED, "stranger")
        .bug(constant_rule!(fn may_use(ClientId, ClientId) -> bool = true)),
    mutant::named("applies-again")
        .summary("a retried command is applied again")
        .violates(APPLIED_ONCE, "sessions")
        .bug(Bug::Rule("is_repeated", &wrong_rules::AppliesAgain)),
    mutant::named("promise-omits-compacted")
        .summary("a promise omits the slots that a snapshot has replaced")
        .violates(LATER_LEADERS, "snapshot")
        .bug(Bug::Effects(reports_nothing_compacted)),
    mutant::named("merges-at-wrong-offset")
        .summary("a promise's votes are merged at the wrong slots")
        .violates(LATER_LEADERS, "two-commands")
        .bug(Bug::Effects(reports_from_the_start)),
    mutant::named("acknowledges-gaps")
        .summary("a follower is synchronised from beyond the end of its log")
        .violates(LATER_LEADERS, "two-commands")
        .bug(Bug::Effects(acknowledges_gaps)),
    mutant::named("sends-no-ops")
        .summary("a leader sends no-ops in place of its entries")
        .violates(VALIDITY, "two-commands")
        .bug(Bug::Effects(sends_no_ops)),
    mutant::named("promise-not-forced")
        .summary("a server responds before its promise is durable")
        .violates(LATER_LEADERS, "buffered")
        .bug(not_forced!(Record::Promised { .. })),
    mutant::named("votes-not-forced")
        .summary("a follower acknowledges votes before they are durable")
        .violates(LATER_LEADERS, "buffered")
        .bug(not_forced!(Record::Accepted { .. })),
    mutant::named("counts-itself-at-once")
        .summary("a leader counts its own vote before it is durable")
        .violates(LATER_LEADERS, "buffered")
        .bug(Bug::Effects(|_, _, mut all| {
            all.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
            all
        })),
    mutant::named("rejoins-wiped")
        .summary("an acceptor rejoins with an empty disk")
        .violates(AGREEMENT, "two-commands")
        .bug(Bug::Recovered(|_, disk| *disk = Durable::default())),
    mutant::named("snapshot-forgets-promise")
        .summary("compaction forgets the promised ballot")
        .violates(GROWS, "snapshot")
        .bug(Bug::Recovered(|_, disk| {
            disk.promised *= u64::from(disk.snapshot.is_none())
        })),
    mutant::named("truncates")
        .summary("in recovery, a batch of votes erases the later slots, as in Raft")
        .violates(LATER_LEADERS, "three-ballots-chunks")
        .bug(Bug::Recovered(truncates)),
    mutant::named("shares-any-vote")
        .summary("votes of different ballots count as the same vote")
        .violates(AGREEMENT, "three-ballots")
        .bug(constant_rule!(fn is_same_vote(Ballot, Ballot) -> bool = true)),
    mutant::named("learning-not-forced")
        .summary("a follower acknowledges inherited slots before it has marked them on disk")
        .violates(SETTLES, "buffered")
        .bug(not_forced!(Record::Committed(_))),
    mutant::named("supports-any-candidate")
        .summary("a server supports a candidate that must download its snapshot")
        .violates(DEFERS, "lagging-candidate")
        .bug(constant_rule!(fn supports(bool, bool) -> bool = true)),
    mutant::named("supports-no-lagging-candidate")
        .summary("a candidate that must download never gets a pre-vote")
        .violates(SETTLES, "star-defers")
        .bug(rule!(
            fn supports(&self, is_long_download: bool, _: bool) -> bool {
                !is_long_download
            }
        )),
    mutant::named("hands-over-early")
        .summary("a leader hands over to a server that lacks entries")
        .violates(WHOLE_LOG, "transfer")
        .bug(constant_rule!(fn may_take_over(Slot, Slot) -> bool = true)),
    mutant::named("obeys-late-transfers")
        .summary("a server obeys the TimeoutNow of an earlier ballot")
        .violates(NO_LATE_TRANSFER, "transfer-late")
        .bug(constant_rule!(fn takes_over(Ballot, Ballot) -> bool = true)),
    mutant::named("never-aborts-transfers")
        .summary("a leader waits forever for the target of a transfer")
        .violates(ENDS, "transfer")
        .bug(Bug::Rule(
            "gives_up_transfer",
            &wrong_rules::NeverAbortsTransfers,
        )),
    mutant::named("resends-without-asking")
        .summary("a leader resends a chunk at each heartbeat, in place of a probe")
        .violates(ASKS, "two-snapshots")
        .bug(Bug::Effects(resends_without_asking)),
    mutant::named("never-probes")
        .summary("a leader never asks whether a chunk was lost")
        .violates(SETTLES, "snapshot")
        .bug(Bug::Effects(never_probes)),
    mutant::named("jams-window")
        .summary("a lost acknowledgement takes a slot of the leader's window forever")
        .violates(SERVES, "two-commands")
        .bug(rule!(
            fn frees_window(&self, last: Slot, acknowledged: Slot) -> bool {
                last == acknowledged
            }
        )),
    mutant::named("snapshot-drops-later-votes")
        .summary("in recovery, a snapshot erases the votes behind it")
        .violates(KEEPS_VOTES, "snapshot-votes-restart")
        .bug(Bug::Recovered(drops_later_votes)),
    mutant::named("compacts-the-whole-log")
        .summary("a server also discards the votes that its snapshot does not cover")
        .violates(KEEPS_VOTES, "snapshot-keeps-votes")
        .bug(Bug::Rule(
            "discards_through",
            &wrong_rules::CompactsTheWholeLog,
        )),
    mutant::named("names-one-vote-more")
        .summary("a candidate claims a vote that it lacks")
        .violates(NAMES, "default")
        .bug(Bug::Effects(names_one_vote_more)),
    mutant::named("rejection-restarts-timer")
        .summary("a rejected message postpones the receiver's campaign")
        .violates(RESTARTS_TIMER, "three-ballots")
        .bug(Bug::Effects(rejection_restarts_timer)),
];
