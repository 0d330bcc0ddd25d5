//! Bugs in Raft's reads and sessions.

use quorate::protocol::{Effect, Input};
use quorate::raft::{
    Batch, ClientId, Entry, Index, Message, Output, Request, Role, Rules, State, StateMachine, Term,
};
use quorate_actors::logs::alarms::NO_ALARM;
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::LINEARIZABLE;
use quorate_actors::logs::mutants::summaries::{
    FORGETS_COMMITS, IGNORES_REMINDERS, NEVER_REMINDS, SUSPECTS,
};
use quorate_actors::service::rollbacks::{
    KEEPS_COMMITTED, STOPS_AT_CONFLICT, STOPS_AT_REMINDER, STOPS_OR_AGREES,
};
use quorate_actors::{with_constant, wrong_rule};

use super::super::assertions::names;
use super::{Bug, Effects, Mutants, Raft, unsent};

/// The bugs that need no particular state machine.
pub fn on_any_machine<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::overriding(ReadsBeforeOwnEntry::RULE, &ReadsBeforeOwnEntry)
            .named(
                "reads-before-own-entry",
                LINEARIZABLE,
                "a new leader serves reads before its first commit",
            )
            .at("reads"),
        with_constant!(Rules, fn confirms(Term, Term) -> bool = true)
            .named(
                "counts-earlier-rounds",
                names::READS,
                "responses from an earlier term confirm a read",
            )
            .at("leads-again"),
        Bug::<M>::rewriting(|_, _, mut effects| {
            effects.retain(|it| !matches!(it, Effect::Emit(Output::Refused { .. })));
            effects
        })
        .named(
            "refuses-silently",
            names::REQUESTS,
            "a server does not tell a client that it has rejected its request",
        )
        .at("retries"),
        with_constant!(Rules, fn may_use(ClientId, ClientId) -> bool = true)
            .named(
                "lets-strangers-in",
                "a stranger's command is not applied",
                "any client can use a session that it guesses",
            )
            .at("stranger"),
        Bug::rewriting(repeats_first_reply)
            .named(
                "repeats-first-reply",
                "linearizable",
                "a session answers every command with its first reply",
            )
            .at("late-retries"),
        Bug::rewriting(names_the_next_session)
            .named(
                "names-the-next-session",
                names::REPLIES,
                "a client is told the index after that of its new session",
            )
            .at("eviction"),
    ]
}

/// The bugs for the state machine of the models with clients.
pub fn on_clients_machine() -> Mutants<Machine> {
    vec![
        with_constant!(Rules, fn has_lost(u64, u64, bool) -> bool = true)
            .named("stops-on-suspicion", NO_ALARM, SUSPECTS)
            .at("reads"),
        with_constant!(Rules, fn has_lost(u64, u64, bool) -> bool = false)
            .named("ignores-reminders", STOPS_AT_REMINDER, IGNORES_REMINDERS)
            .at("rollback"),
        with_constant!(Rules, fn is_final(Index, Index) -> bool = false)
            .named(
                "replaces-committed-entries",
                KEEPS_COMMITTED,
                "a follower lets a leader replace an entry that it has committed",
            )
            .at("rollback-and-election"),
        Bug::<Machine>::rewriting(|_, _, all| {
            unsent(all, |it| matches!(it, Message::Reminder { .. }))
        })
        .named("never-reminds", STOPS_OR_AGREES, NEVER_REMINDS)
        .at("rollback"),
        Bug::<Machine>::tampering(forgets_commits)
            .named(
                "new-leader-resets-commits",
                STOPS_AT_CONFLICT,
                FORGETS_COMMITS,
            )
            .at("rollback-and-election"),
        Bug::<Machine>::tampering(overwrites_for_a_retry)
            .named(
                "overwrites-for-a-retry",
                "Leader Append-Only",
                "a leader replaces the first copy of a retried command by a no-op",
            )
            .at("retries"),
        Bug::<Machine>::tampering(replicates_no_origins)
            .named(
                "replicates-no-origins",
                "Log Matching",
                "a follower stores commands without their sessions",
            )
            .at("retries"),
    ]
}

fn repeats_first_reply<M: StateMachine>(
    before: &State<M>,
    _: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    for effect in &mut effects {
        let mut sessions = before.applied.sessions.iter();
        if let Effect::Emit(Output::Replied { origin, reply }) = effect
            && let Some((_, session)) = sessions.find(|(index, _)| *index == origin.session)
            && let Some(earlier) = &session.reply
        {
            reply.clone_from(earlier);
        }
    }
    effects
}

fn names_the_next_session<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    for effect in &mut effects {
        if let Effect::Emit(Output::Opened { session, .. }) = effect {
            *session += 1;
        }
    }
    effects
}

fn overwrites_for_a_retry(server: &mut State<Machine>, input: &mut Input<Raft<Machine>>) {
    let last = server.log.last();
    if let (Input::Submit(Request::Propose(_)), Role::Leader(_)) = (input, &server.role)
        && last.index > server.commit
    {
        server.log.truncate(last.index - 1);
        server.log.append(Batch::new(last.term, vec![Entry::NoOp]));
    }
}

fn replicates_no_origins(_: &mut State<Machine>, input: &mut Input<Raft<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::AppendEntries { entries, .. } = message
    {
        let mut stripped = Vec::new();
        for batch in entries.batches() {
            let mut own = batch.to_vec();
            for entry in &mut own {
                if let Entry::Command { origin, .. } = entry {
                    *origin = None;
                }
            }
            stripped.push(Batch::new(batch.term(), own));
        }
        *entries = stripped.into_iter().collect();
    }
}

wrong_rule!(ReadsBeforeOwnEntry for raft:
    fn read_index(&self, commit: Index, _: Index) -> Index {
        commit
    }
);

fn forgets_commits(server: &mut State<Machine>, input: &mut Input<Raft<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::AppendEntries { term, .. } = message
        && *term > server.term
    {
        server.commit = server.log.before().index;
    }
}
