//! Multi-Paxos mutants. Each names the property that it must violate, and the instance to check.

use quorate::multi_paxos::{
    Ballot, Durable, Message, MultiPaxos, Phase, Published, Record, Role, Rules, Slot, State,
};
use quorate::protocol::{DiskState, Effect, ProcessId};
use quorate::replicated_log::{
    Batch, ClientId, Entries, Entry, Position, Register, Sending, Timer, is_probe,
};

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
use crate::mutant::{self, instead, unforced};
use crate::reduction::SPENT;
use crate::system::refinement::REFINES;

type Protocol = MultiPaxos<Register, &'static dyn Rules>;
type Mutant = mutant::Mutant<&'static dyn Rules, Protocol>;
type Bug = mutant::Bug<&'static dyn Rules, Protocol>;
type Effects = Vec<Effect<Protocol>>;

/// Builds a bug that overrides one method of `Rules`.
macro_rules! rule {
    (fn $rule:ident $($rest:tt)*) => {{
        struct Wrong;
        impl Rules for Wrong {
            fn $rule $($rest)*
        }
        Bug::Rule(stringify!($rule), &Wrong)
    }};
}

const fn mutant(
    (name, summary): (&'static str, &'static str),
    (breaks, instance): (&'static str, &'static str),
    bug: Bug,
) -> Mutant {
    Mutant {
        name,
        summary,
        breaks,
        instance,
        bug,
    }
}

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
    let is_rejection = |it: &_| {
        matches!(
            it,
            Effect::Send {
                message: Message::Rejected { .. },
                ..
            }
        )
    };
    if all.iter().any(is_rejection) && !matches!(now.role, Role::Leader(_)) {
        all.push(Effect::SetTimer(Timer::Election));
    }
    all
}

pub(super) const MUTANTS: &[Mutant] = &[
    mutant(
        ("shared-ballots", "all servers use the same ballot numbers"),
        (AGREEMENT, "two-commands"),
        rule!(
            fn ballot(&self, promised: Ballot, _: ProcessId, _: u64) -> Ballot {
                promised + 1
            }
        ),
    ),
    mutant(
        (
            "promises-once",
            "an acceptor rejects the Prepare for a promise's next chunk",
        ),
        (FETCHES, "snapshot"),
        rule!(
            fn promises(&self, promised: Ballot, ballot: Ballot) -> bool {
                promised < ballot
            }
        ),
    ),
    mutant(
        (
            "accepts-below-promise",
            "an acceptor accepts in a lower ballot than it has promised",
        ),
        (AGREEMENT, "two-commands"),
        rule!(
            fn accepts(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "needs-prepare",
            "an acceptor that has missed Prepare never follows the leader",
        ),
        (SETTLES, "two-commands"),
        rule!(
            fn accepts(&self, promised: Ballot, ballot: Ballot) -> bool {
                promised == ballot
            }
        ),
    ),
    mutant(
        (
            "accept-keeps-promise",
            "accepting does not raise the promise",
        ),
        (REFINES, "refinement"),
        rule!(
            fn promised(&self, phase: Phase, before: Ballot, ballot: Ballot) -> Ballot {
                if phase == Phase::One {
                    before.max(ballot)
                } else {
                    before
                }
            }
        ),
    ),
    mutant(
        (
            "counts-earlier-promises",
            "a candidate counts the promises of its earlier ballots",
        ),
        (LATER_LEADERS, "second-ballot"),
        rule!(
            fn counts_promise(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "first-chunk-suffices",
            "a promise counts before all its chunks have arrived",
        ),
        (LATER_LEADERS, "chunks"),
        rule!(
            fn is_complete(&self, _: Slot, _: Slot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "keeps-own-votes",
            "a candidate adopts votes only for the slots that it lacks",
        ),
        (LATER_LEADERS, "four-ballots"),
        rule!(
            fn adopts(&self, _: Ballot, _: Ballot) -> bool {
                false
            }
        ),
    ),
    mutant(
        (
            "ignores-own-ballots",
            "a reported vote replaces the candidate's own, even a higher one",
        ),
        (LATER_LEADERS, "three-ballots"),
        rule!(
            fn adopts(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "records-adopted-ballot",
            "a new leader records the adopted ballot instead of its own",
        ),
        (REFINES, "refinement"),
        rule!(
            fn ballot_of_vote(&self, _: Ballot, adopted: Ballot) -> Ballot {
                adopted
            }
        ),
    ),
    mutant(
        (
            "skips-phase-1",
            "a candidate leads without any promise but its own",
        ),
        (AGREEMENT, "two-commands"),
        rule!(
            fn is_quorum(&self, phase: Phase, count: usize, servers: usize) -> bool {
                phase == Phase::One || Published.is_quorum(phase, count, servers)
            }
        ),
    ),
    mutant(
        (
            "acknowledges-any-ballot",
            "a follower acknowledges its votes of earlier ballots",
        ),
        (AGREEMENT, "two-commands"),
        rule!(
            fn acknowledges(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "counts-earlier-responses",
            "a leader counts acknowledgements of its earlier ballots",
        ),
        (SPENT, "leads-again"),
        rule!(
            fn counts_response(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "commits-old-votes",
            "a follower commits slots that it accepted in an earlier ballot",
        ),
        (AGREEMENT, "two-commands"),
        rule!(
            fn commits_to(&self, leader: Slot, _: Slot) -> Slot {
                leader
            }
        ),
    ),
    mutant(
        (
            "reads-before-recovery",
            "a new leader reads before the recovered slots are applied",
        ),
        (LINEARIZABLE, "reads"),
        rule!(
            fn read_slot(&self, commit: Slot, _: Slot) -> Slot {
                commit
            }
        ),
    ),
    mutant(
        (
            "reads-without-quorum",
            "a leader reads without confirming its ballot",
        ),
        (LINEARIZABLE, "reads"),
        rule!(
            fn is_confirmed(&self, _: u64, _: u64) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "grants-any-pre-vote",
            "a server with a live leader grants pre-votes",
        ),
        (STAYS, "returns"),
        rule!(
            fn grants_pre_vote(&self, _: bool) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "forgets-responses",
            "a quorum must respond within one heartbeat interval",
        ),
        (KEEPS_LEADER, "quorum-of-five"),
        rule!(
            fn forgets_responses(&self, _: bool) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "downloads-own-votes",
            "a server gets a snapshot of votes that it has",
        ),
        (SPARES, "snapshot-spans"),
        rule!(
            fn vouches_for(&self, _: Ballot, _: Ballot) -> bool {
                false
            }
        ),
    ),
    mutant(
        (
            "vouches-for-any-vote",
            "a snapshot stands in for votes of any ballot",
        ),
        (REPORTS, "snapshot-spans-rivals"),
        rule!(
            fn vouches_for(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "snapshot-delays-heartbeats",
            "a leader's heartbeats wait for its snapshot",
        ),
        (NEVER_WAITS, "snapshot-buffered"),
        rule!(
            fn forces_snapshot(&self, _: bool) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "snapshot-not-forced",
            "an acceptor can send a snapshot that is not durable",
        ),
        (FORCES, "snapshot-buffered"),
        rule!(
            fn forces_snapshot(&self, _: bool) -> bool {
                false
            }
        ),
    ),
    mutant(
        ("leads-on", "a leader without a quorum never steps down"),
        (SETTLES, "unheard"),
        rule!(
            fn leads_on(&self, _: u16, _: u16) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "installs-old-snapshots",
            "a server installs an outdated snapshot",
        ),
        (GROWS, "two-snapshots"),
        rule!(
            fn is_old_snapshot(&self, _: Slot, _: Slot) -> bool {
                false
            }
        ),
    ),
    mutant(
        (
            "mixes-snapshot-chunks",
            "a server mixes the chunks of two snapshots",
        ),
        (REPLICAS_AGREE, "two-snapshots"),
        rule!(
            fn continues_snapshot(&self, _: Position, _: Position) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "lets-strangers-in",
            "any client can use a session that it guesses",
        ),
        (NOT_FORGED, "stranger"),
        rule!(
            fn may_use(&self, _: ClientId, _: ClientId) -> bool {
                true
            }
        ),
    ),
    mutant(
        ("applies-again", "a retried command is applied again"),
        (APPLIED_ONCE, "sessions"),
        rule!(
            fn is_repeated(&self, _: u64, _: u64) -> bool {
                false
            }
        ),
    ),
    mutant(
        (
            "promise-omits-compacted",
            "a promise omits the slots that a snapshot has replaced",
        ),
        (LATER_LEADERS, "snapshot"),
        Bug::Effects(reports_nothing_compacted),
    ),
    mutant(
        (
            "merges-at-wrong-offset",
            "a promise's votes are merged at the wrong slots",
        ),
        (LATER_LEADERS, "two-commands"),
        Bug::Effects(reports_from_the_start),
    ),
    mutant(
        (
            "acknowledges-gaps",
            "a follower is synchronised from beyond the end of its log",
        ),
        (LATER_LEADERS, "two-commands"),
        Bug::Effects(acknowledges_gaps),
    ),
    mutant(
        (
            "sends-no-ops",
            "a leader sends no-ops in place of its entries",
        ),
        (VALIDITY, "two-commands"),
        Bug::Effects(sends_no_ops),
    ),
    mutant(
        (
            "promise-not-forced",
            "a server responds before its promise is durable",
        ),
        (LATER_LEADERS, "buffered"),
        Bug::Effects(|_, _, all| unforced(all, |it| matches!(it, Record::Promised { .. }))),
    ),
    mutant(
        (
            "votes-not-forced",
            "a follower acknowledges votes before they are durable",
        ),
        (LATER_LEADERS, "buffered"),
        Bug::Effects(|_, _, all| unforced(all, |it| matches!(it, Record::Accepted { .. }))),
    ),
    mutant(
        (
            "counts-itself-at-once",
            "a leader counts its own vote before it is durable",
        ),
        (LATER_LEADERS, "buffered"),
        Bug::Effects(|_, _, mut all| {
            all.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
            all
        }),
    ),
    mutant(
        ("rejoins-wiped", "an acceptor rejoins with an empty disk"),
        (AGREEMENT, "two-commands"),
        Bug::Recovered(|_, disk| *disk = Durable::default()),
    ),
    mutant(
        (
            "snapshot-forgets-promise",
            "compaction forgets the promised ballot",
        ),
        (GROWS, "snapshot"),
        Bug::Recovered(|_, disk| disk.promised *= u64::from(disk.snapshot.is_none())),
    ),
    mutant(
        (
            "truncates",
            "in recovery, a batch of votes erases the later slots, as in Raft",
        ),
        (LATER_LEADERS, "three-ballots-chunks"),
        Bug::Recovered(truncates),
    ),
    mutant(
        (
            "shares-any-vote",
            "votes of different ballots count as the same vote",
        ),
        (AGREEMENT, "three-ballots"),
        rule!(
            fn is_same_vote(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "learning-not-forced",
            "a follower acknowledges inherited slots before it has marked them on disk",
        ),
        (SETTLES, "buffered"),
        Bug::Effects(|_, _, all| unforced(all, |it| matches!(it, Record::Committed(_)))),
    ),
    mutant(
        (
            "supports-any-candidate",
            "a server supports a candidate that must download its snapshot",
        ),
        (DEFERS, "lagging-candidate"),
        rule!(
            fn supports(&self, _: bool, _: bool) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "supports-no-lagging-candidate",
            "a candidate that must download never gets a pre-vote",
        ),
        (SETTLES, "star-defers"),
        rule!(
            fn supports(&self, is_long_download: bool, _: bool) -> bool {
                !is_long_download
            }
        ),
    ),
    mutant(
        (
            "hands-over-early",
            "a leader hands over to a server that lacks entries",
        ),
        (WHOLE_LOG, "transfer"),
        rule!(
            fn may_take_over(&self, _: Slot, _: Slot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "obeys-late-transfers",
            "a server obeys the TimeoutNow of an earlier ballot",
        ),
        (NO_LATE_TRANSFER, "transfer-late"),
        rule!(
            fn takes_over(&self, _: Ballot, _: Ballot) -> bool {
                true
            }
        ),
    ),
    mutant(
        (
            "never-aborts-transfers",
            "a leader waits forever for the target of a transfer",
        ),
        (ENDS, "transfer"),
        rule!(
            fn gives_up_transfer(&self, _: u16, _: u16) -> bool {
                false
            }
        ),
    ),
    mutant(
        (
            "resends-without-asking",
            "a leader resends a chunk at each heartbeat, in place of a probe",
        ),
        (ASKS, "two-snapshots"),
        Bug::Effects(resends_without_asking),
    ),
    mutant(
        (
            "never-probes",
            "a leader never asks whether a chunk was lost",
        ),
        (SETTLES, "snapshot"),
        Bug::Effects(never_probes),
    ),
    mutant(
        (
            "jams-window",
            "a lost acknowledgement takes a slot of the leader's window forever",
        ),
        (SERVES, "two-commands"),
        rule!(
            fn frees_window(&self, last: Slot, acknowledged: Slot) -> bool {
                last == acknowledged
            }
        ),
    ),
    mutant(
        (
            "snapshot-drops-later-votes",
            "in recovery, a snapshot erases the votes behind it",
        ),
        (KEEPS_VOTES, "snapshot-votes-restart"),
        Bug::Recovered(drops_later_votes),
    ),
    mutant(
        (
            "compacts-the-whole-log",
            "a server also discards the votes that its snapshot does not cover",
        ),
        (KEEPS_VOTES, "snapshot-keeps-votes"),
        rule!(
            fn discards_through(&self, _: Slot, last: Slot) -> Slot {
                last
            }
        ),
    ),
    mutant(
        (
            "names-one-vote-more",
            "a candidate claims a vote that it lacks",
        ),
        (NAMES, "default"),
        Bug::Effects(names_one_vote_more),
    ),
    mutant(
        (
            "rejection-restarts-timer",
            "a rejected message postpones the receiver's campaign",
        ),
        (RESTARTS_TIMER, "three-ballots"),
        Bug::Effects(rejection_restarts_timer),
    ),
];
