//! Defines the reachability properties of Multi-Paxos. Also detects whether a step uses one of the
//! protocol features that `features.txt` lists.

use quorate::multi_paxos::{Message, Output, Role, State};
use quorate::replicated_log::{self, Entry, Progress, Register, Request, Sending, Timer, is_probe};
use quorate_checker::{Condition, Property};
use quorate_system::scoped::{self, Any};
use quorate_system::{Action, Campaigns, Envelope, Event, NetworkKind, Process, Timers};

use super::parameters::{INSTANCES, Parameters};
use super::{Model, Paxos};
use crate::logs::LogState;
use crate::logs::situations::{
    *, {self as shared},
};
use crate::presentation::properties;
use crate::raft::application::FORGED;
use crate::{logs, steps};

properties! {
    DESCENDS = "ballots do not ascend along a log";
    INSTALLS_BELOW_VOTES = "a server installs a snapshot, and has votes behind it";
    COMPACTS_BELOW_VOTES = "a server takes a snapshot, and has votes behind it";
    MERGES_BEHIND_SNAPSHOT = "a candidate installs a snapshot, and leads with the votes behind it";
    OVERTAKES_OWN = "a server installs a snapshot while it writes an older one of its own";
    CHANGES_SNAPSHOT = "the chunks of a later snapshot interrupt those of an earlier one";
    PARTIAL_PROMISE = "a candidate has a part of a promise";
    LATE_PROMISE = "a promise of an earlier ballot reaches a candidate";
    LEADS_AGAIN = "a server leads in its second ballot";
    LATE_TRANSFER = "the TimeoutNow of an earlier ballot reaches its target";
    LOSES_SNAPSHOT = "a crash loses a snapshot that is not yet durable";
    KEEPS_ALIVE = "a keep-alive reaches a candidate or a follower";
    SUPPORTS_AFTER_FAILURE = "a server that has failed to lead grants a pre-vote";
    CHOOSES_FORGERY = "a forged command is chosen";
}

/// Pairs an instance's name with reachability properties that the instance must satisfy.
const PROMISED: &[(&str, &[&str])] = &[
    ("two-commands", &[LOSES_COMMITS]),
    ("three-ballots-restarts", &[LOSES_COMMITS]),
    ("four-ballots", &[LEADS_AGAIN]),
    ("second-ballot", &[LATE_PROMISE]),
    ("leads-again", &[LEADS_AGAIN]),
    ("chunks", &[PARTIAL_PROMISE, FILLS_WINDOW]),
    ("three-ballots-chunks", &[PARTIAL_PROMISE, FILLS_WINDOW]),
    ("buffered", &[LOSES_RECORD]),
    (
        "snapshot",
        &[
            INSTALLS,
            LOSES_CHUNKS,
            RESTORES_SNAPSHOT,
            RESTORES_MARKS,
            SENDS_TAIL,
        ],
    ),
    ("snapshot-and-votes", &[MERGES_BEHIND_SNAPSHOT]),
    ("snapshot-votes-restart", &[RESTORES_SNAPSHOT]),
    ("snapshot-keeps-votes", &[COMPACTS_BELOW_VOTES]),
    ("second-snapshot", &[OVERTAKES_OWN, CHANGES_SNAPSHOT]),
    ("snapshot-buffered", &[LOSES_SNAPSHOT]),
    ("two-snapshots", &[CHANGES_SNAPSHOT]),
    ("reads-restart", &[LOSES_READ]),
    ("sessions", &[REPEATS_COMMAND]),
    ("sessions-three", &[REPEATS_COMMAND]),
    ("retry", &[LOSES_PROPOSAL]),
    ("stranger", &[CHOOSES_FORGERY]),
    ("as-deployed", &[WINS_PRE_VOTE, STEPS_DOWN]),
    ("quorum-of-five", &[STEPS_DOWN]),
    ("returns", &[WINS_PRE_VOTE]),
    ("unheard", &[WINS_PRE_VOTE]),
    ("star-pre-vote", &[WINS_PRE_VOTE]),
    ("star-defers", &[SUPPORTS_AFTER_FAILURE]),
    ("lagging-candidate", &[SUPPORTS_AFTER_FAILURE]),
    ("slow-link", &[KEEPS_ALIVE, LOSES_CHUNKS]),
    ("slow-link-three", &[KEEPS_ALIVE]),
    ("transfer", &[LOSES_TRANSFER]),
    ("transfer-late", &[LATE_TRANSFER]),
];

/// The reachability properties under these parameters.
pub(super) fn witnesses(parameters: &Parameters) -> Vec<Property<Model>> {
    let environment = &parameters.environment;
    // Whether a follower's log can be longer than a new leader's. This happens if server A votes in
    // two slots, and server B then wins phase 1 with a quorum that excludes A.
    let has_longer_log = parameters.servers > 2
        && parameters.ballots > 1
        && parameters.commands > 1
        && !(parameters.star || parameters.first_unheard)
        && (
            environment.network,
            environment.timers,
            environment.campaigns,
        ) == (NetworkKind::Set, Timers::Asynchronous, Campaigns::InTurn);
    let mut names = Vec::from_iter(has_longer_log.then_some(DESCENDS));
    names.extend((has_longer_log && parameters.snapshots > 0).then_some(INSTALLS_BELOW_VOTES));
    let mut instances = INSTANCES.all().into_iter();
    if let Some(same) = instances.find(|it| it.parameters == *parameters) {
        let promised = PROMISED.iter().filter(|(name, _)| *name == same.name);
        names.extend(promised.flat_map(|(_, names)| *names));
    }
    (names
        .into_iter()
        .map(|name| Property::holds(name, condition(name))))
    .collect()
}

fn condition(name: &str) -> Condition<Model> {
    type Server = State<Register>;
    let of_state = |holds: fn(&Server) -> bool| {
        scoped::processes(Any, move |it: &Process<Paxos>| {
            it.state().is_some_and(holds)
        })
    };
    let of_step =
        |holds: fn(&Process<Paxos>, &Process<Paxos>) -> bool| scoped::process_steps(Any, holds);
    let of_message = |holds: fn(&Message<Register>, &Server, &Server) -> bool| {
        scoped::messages(
            Any,
            move |it: &Envelope<_>, from: &Process<Paxos>, to: &Process<Paxos>| {
                (from.state().zip(to.state()))
                    .is_some_and(|(from, to)| holds(&it.message, from, to))
            },
        )
    };
    match name {
        DESCENDS => of_state(|it| !it.log.votes().is_sorted_by_key(|(_, ballot, _)| ballot)),
        INSTALLS_BELOW_VOTES => of_step(|old, new| {
            (old.state().zip(new.state())).is_some_and(|(old, new)| {
                (old.commit + 1..old.log.last()).contains(&new.log.before())
            })
        }),
        COMPACTS_BELOW_VOTES => of_step(|old, new| {
            (old.state().zip(new.state())).is_some_and(|(old, new)| {
                let covered = new.log.before();
                old.log.before() < covered && covered <= old.commit && covered < old.log.last()
            })
        }),
        MERGES_BEHIND_SNAPSHOT => of_step(|old, new| {
            (old.state().zip(new.state())).is_some_and(|(old, new)| {
                matches!(
                    (&old.role, &new.role),
                    (Role::Candidate(_), Role::Leader(_))
                ) && old.log.before() > 0
                    && new.log.last() > old.log.last()
            })
        }),
        OVERTAKES_OWN => of_step(|old, new| {
            (old.state().zip(new.state()))
                .is_some_and(|(old, new)| old.taken.is_some() && new.log.before() > old.commit)
        }),
        CHANGES_SNAPSHOT => of_step(|old, new| {
            let arriving = |it: &Process<Paxos>| Some(it.state()?.installing.as_ref()?.1.last);
            (arriving(old).zip(arriving(new))).is_some_and(|(old, new)| old.index < new.index)
        }),
        PARTIAL_PROMISE => of_state(has_partial_promise),
        LATE_PROMISE => of_message(|it, _, to| {
            matches!(
                (it, &to.role),
                (Message::Promise { .. }, Role::Candidate(_))
            ) && it.ballot() < to.promised
        }),
        LEADS_AGAIN => of_state(
            |it| matches!(&it.role, Role::Leader(own) if it.promised > own.progress.iter().count() as u64),
        ),
        LATE_TRANSFER => of_message(
            |it, _, to| matches!(it, Message::TimeoutNow { ballot } if *ballot < to.promised),
        ),
        LOSES_SNAPSHOT => of_step(|old, new| {
            !new.is_up()
                && old
                    .state()
                    .is_some_and(|it| it.snapshot != new.durable.snapshot)
        }),
        KEEPS_ALIVE => of_message(|it, _, to| is_keep_alive(it) && it.ballot() == to.promised),
        SUPPORTS_AFTER_FAILURE => {
            of_message(|it, from, _| matches!(it, Message::PreVote { .. }) && from.has_failed)
        }
        CHOOSES_FORGERY => of_state(|it| {
            (it.log.votes()).any(|(slot, _, entry)| slot <= it.commit && is_forged(entry))
        }),
        _ => shared::condition(name),
    }
}

fn has_partial_promise(state: &State<Register>) -> bool {
    matches!(&state.role, Role::Candidate(it) if it.received.iter().any(|slot| *slot > 0))
}

fn is_keep_alive(message: &Message<Register>) -> bool {
    match message {
        Message::Accept { after, .. } if is_probe(*after) => {
            message.keep_alive().as_ref() == Some(message)
        }
        _ => matches!(message, Message::Promising { .. }),
    }
}

fn is_forged(entry: &Entry<u8>) -> bool {
    matches!(entry, Entry::Command { command, .. } if *command == FORGED)
}

/// Whether the step from `before` to `now` exercises `feature`, a name from `features.txt`.
pub(super) fn exercises(feature: &str, before: &State<Register>, now: &State<Register>) -> bool {
    let installs = now.log.before() > before.commit;
    match feature {
        "three-ballots" => matches!(now.role, Role::Leader(_)) && now.promised > 2,
        "two-commands" => now.applied.machine.0.len() > 1,
        "one-entry" => {
            let is_pipelined = |it: &Progress<_>| matches!(&it.sending, Sending::Pipeline { in_flight } if in_flight.len() > 1);
            has_partial_promise(now) || now.replica().progress().any(is_pipelined)
        }
        "second-snapshot" => before.snapshot.is_some() && now.snapshot != before.snapshot,
        "stranger" => now.log.votes().any(|(.., entry)| is_forged(entry)),
        "install" => installs && matches!(now.role, Role::Follower(_)),
        "fetch" => installs && matches!(now.role, Role::Candidate(_)),
        "small-window" => logs::features::is_exercised("flow-control", before, now),
        _ => logs::features::is_exercised(feature, before, now),
    }
}

/// Whether a step satisfies `predicate`, a name from `features.txt` such as `heartbeat`.
pub(super) fn recognises(predicate: &str, action: &Action<Paxos>, events: &[Event<Paxos>]) -> bool {
    match (predicate, steps::received(action)) {
        // Predicate names count servers from 1, but process ids start at 0.
        ("accept-at-2", Some(Message::Accept { .. })) => steps::is_at(action, 1),
        ("accept-at-3", Some(Message::Accept { .. })) => steps::is_at(action, 2),
        ("take-over", Some(Message::TimeoutNow { .. })) => steps::sent(events).next().is_some(),
        ("keep-alive", Some(message)) => is_keep_alive(message),
        ("heartbeat", _) => {
            steps::fired(action) == Some(&Timer::Heartbeat) && steps::sent(events).next().is_some()
        }
        ("batch", _) => {
            matches!(steps::submitted(action), Some(Request::Propose(all)) if all.len() > 1)
        }
        ("answer", _) => steps::outputs(events)
            .any(|it| matches!(it, Output::Common(replicated_log::Output::Answered { .. }))),
        _ => false,
    }
}
