//! Bugs in the snapshots of Multi-Paxos.

use quorate::multi_paxos::{Ballot, Message, Role, Rules, State};
use quorate::protocol::{Effect, Input};
use quorate::replicated_log::{Entries, Index, Sending, StateMachine, is_probe};
use quorate_actors::logs::alarms::NO_ALARM;
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::{CATCHES_UP, PANICS, QUORUM};
use quorate_actors::logs::mutants::summaries::{IDLES, NEW_SESSIONS, RESTARTS_LOG};
use quorate_actors::{with_constant, wrong_rule};

use super::super::assertions as asserted;
use super::{Bug, Effects, MultiPaxos, Mutants, RECOVERS, instead};

/// The bugs that need no particular state machine.
pub fn on_any_machine<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::overriding(CompactsTheWholeLog::RULE, &CompactsTheWholeLog)
            .named(
                "compacts-the-whole-log",
                PANICS,
                "a server also discards the votes that its snapshot does not cover",
            )
            .at("snapshots"),
        with_constant!(Rules, fn forces_snapshot(bool) -> bool = false)
            .named(
                "sends-unsynced-snapshots",
                "a candidate fetches only durable snapshots",
                "an acceptor sends a candidate a snapshot that is not synced yet",
            )
            .at("fetched-snapshot"),
        Bug::<M>::rewriting(reports_nothing_compacted)
            .named(
                "promise-omits-compacted",
                RECOVERS,
                "a promise omits the slots that a snapshot has replaced",
            )
            .at("fetched-snapshot"),
        with_constant!(Rules, fn vouches_for(Ballot, Ballot) -> bool = false)
            .named(
                "downloads-own-votes",
                asserted::SPARES,
                "a server gets a snapshot of votes that it has",
            )
            .at("fetched-snapshot"),
        with_constant!(Rules, fn vouches_for(Ballot, Ballot) -> bool = true)
            .named(
                "vouches-for-any-vote",
                asserted::REPORTS,
                "a snapshot stands in for votes of any ballot",
            )
            .at("rival-snapshots"),
        with_constant!(Rules, fn forces_snapshot(bool) -> bool = true)
            .named(
                "snapshot-delays-heartbeats",
                asserted::NEVER_WAITS,
                "a leader's heartbeats wait for its snapshot",
            )
            .at("two-snapshots"),
        Bug::<M>::rewriting(skips_a_chunk)
            .named(
                "skips-a-chunk",
                asserted::SNAPSHOTS,
                "a follower asks for the chunk after the one that it needs",
            )
            .at("two-snapshots"),
        Bug::<M>::rewriting(resends_without_asking)
            .named(
                "resends-without-asking",
                asserted::ASKS,
                "a leader resends a chunk at each heartbeat, in place of a probe",
            )
            .at("lost-snapshot-after-read"),
        Bug::<M>::rewriting(never_probes)
            .named(
                "never-probes",
                CATCHES_UP,
                "a leader never asks whether a chunk was lost",
            )
            .at("lost-snapshot-after-read"),
    ]
}

/// The bugs for the state machine of the models with clients.
pub fn on_clients_machine() -> Mutants<Machine> {
    vec![
        with_constant!(Rules, fn knows_session_at(u64, u64) -> bool = true)
            .named("stops-at-a-later-snapshot", NO_ALARM, NEW_SESSIONS)
            .at("snapshots"),
        Bug::<Machine>::rewriting(acknowledges_votes_after_snapshot)
            .named(
                "acknowledges-votes-after-a-snapshot",
                asserted::ACKNOWLEDGES,
                "a follower that installs a snapshot also acknowledges its later votes",
            )
            .at("conflicting-snapshot"),
        Bug::<Machine>::tampering(idles)
            .named("idles-after-compaction", CATCHES_UP, IDLES)
            .at("live-snapshots"),
        Bug::<Machine>::tampering(restarts_log)
            .named("restarts-its-log", QUORUM, RESTARTS_LOG)
            .at("late-messages"),
        Bug::<Machine>::tampering(ignores_votes_after_snapshot)
            .named(
                "ignores-votes-after-a-snapshot",
                "leaders recover all chosen slots",
                "a candidate that has fetched a snapshot adopts no later vote",
            )
            .at("snapshots"),
    ]
}

/// An acceptor that has compacted the requested slots reports that it has no votes.
fn reports_nothing_compacted<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    all: Effects<M>,
) -> Effects<M> {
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

fn is_a_probe<M: StateMachine>(message: &Message<M>) -> bool {
    matches!(message, Message::Accept { after, entries, .. } if is_probe(*after) && entries.is_empty())
}

fn never_probes<M: StateMachine>(_: &State<M>, _: &State<M>, mut all: Effects<M>) -> Effects<M> {
    all.retain(|it| !matches!(it, Effect::Send { message, .. } if is_a_probe(message)));
    all
}

fn resends_without_asking<M: StateMachine>(
    _: &State<M>,
    now: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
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

fn skips_a_chunk<M: StateMachine>(_: &State<M>, _: &State<M>, mut all: Effects<M>) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Received { next, .. } = message
        {
            *next += 1;
        }
    }
    all
}

fn restarts_log(server: &mut State<Machine>, input: &mut Input<MultiPaxos<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::Accept { ballot, after, .. } = message
        && *ballot == server.promised
        && *after == 0
        && server.snapshot.is_some()
    {
        server.log = Default::default();
    }
}

fn idles(server: &mut State<Machine>, input: &mut Input<MultiPaxos<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::Missing { .. } = message
        && server.log.before() == server.log.last()
    {
        // Every server ignores this message.
        *message = Message::Rejected { ballot: 0 };
    }
}

fn acknowledges_votes_after_snapshot(
    before: &State<Machine>,
    after: &State<Machine>,
    all: Effects<Machine>,
) -> Effects<Machine> {
    if after.log.before() == before.log.before() {
        return all;
    }
    instead(all, |message| match *message {
        Message::Accepted { ballot, round, .. } => Some(Message::Accepted {
            ballot,
            through: after.log.last(),
            round,
        }),
        _ => None,
    })
}

fn ignores_votes_after_snapshot(
    server: &mut State<Machine>,
    input: &mut Input<MultiPaxos<Machine>>,
) {
    if let Input::Receive { message, .. } = input
        && let Message::Promise {
            after, votes, last, ..
        } = message
        && server
            .snapshot
            .as_ref()
            .is_some_and(|it| it.chunks.len() > 1)
    {
        *votes = Default::default();
        *last = *after;
    }
}

wrong_rule!(CompactsTheWholeLog for multi_paxos:
    fn discards_through(&self, _: Index, last: Index) -> Index {
        last
    }
);
