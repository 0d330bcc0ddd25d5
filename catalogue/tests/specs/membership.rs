//! A state of the membership model as the variables of `Membership.tla`.

use std::collections::BTreeMap;

use quorate::raft::{
    Entry, Index, Log, Membership, Message, OrMembership, Position, Progress, Role, Sending, Stage,
    StateMachine, Term,
};
use quorate_checker::{Fairness, Property};
use quorate_models::membership::parameters::Parameters;
use quorate_models::membership::{Machine, Model, ModelState, MutatedRaft, model};
use quorate_models::raft::properties::{
    ELECTION_SAFETY, LEADER_APPEND_ONLY, LEADER_COMPLETENESS, LOG_MATCHING, STATE_MACHINE_SAFETY,
};
use quorate_system::Process;

use super::environment::{environment, with_environment};
use super::instance::Instance;
use super::raft::{candidate, committed, server, servers};
use super::spec::{self, Changed, Named, Spec};
use super::value::Value;

type Command = OrMembership<u8>;

/// `Membership.tla`.
pub struct MembershipSpec;

impl Spec for MembershipSpec {
    const NAME: &'static str = "Membership";

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Change", "move"),
        ("Campaign", "move"),
        ("ForgetLeader", "move"),
        ("Receive", "move"),
        ("Crash", "move"),
        ("Recover", "move"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[];

    const CHANGED: &'static [Changed] = &[
        Changed::without("the majority of the new voters")
            .replaces(r#"/\ c.stage = "joint" => IsMajority(S, c.next)"#)
            .by("")
            .differs_in("move"),
        Changed::without("the campaigns of learners")
            .replaces(r"MayCampaign(i) == i \in Replicas(server[i])")
            .by(r"MayCampaign(i) == i \in Replicas(server[i]) \ Learners(Latest(server[i]))")
            .differs_in("move"),
        Changed::without("ignoring candidates that are no voters")
            .replaces(r"isIgnored == HasLeader(s) /\ j \notin Voting(Latest(s))")
            .by("isIgnored == FALSE")
            .differs_in("move"),
    ];

    type Model = Model;

    fn model(instance: &Instance) -> Model {
        let list = |set: &Value| match members(set)[..] {
            [] => "none".to_owned(),
            ref all => all
                .iter()
                .map(ToString::to_string)
                .collect::<Vec<_>>()
                .join(","),
        };
        let goals: Vec<_> = members(instance.constant("Goals"))
            .into_iter()
            .map(list)
            .collect();
        let mut parameters = Parameters::default();
        parameters.voters = list(instance.constant("FirstVoters"))
            .parse()
            .expect("servers");
        parameters.goals = goals.join("/").parse().expect("sets of servers");
        parameters.terms = instance.number("TermsMax").into();
        parameters.forgets_spent = false;
        parameters.environment = environment(instance);
        instance.assert_valid(parameters.validate());
        assert_eq!(parameters.servers(), usize::from(instance.count("Servers")));
        model(&parameters, None).model
    }

    fn render(instance: &Instance, state: &ModelState) -> BTreeMap<String, Value> {
        let terms = 1..=Term::from(instance.number("TermsMax"));
        let elected = terms.map(|term| state.view.leaders.get(&term).copied().unwrap_or_default());
        let variables = [
            (
                "server",
                Value::sequence(state.processes().map(|(_, it)| process(it))),
            ),
            (
                "accepted",
                Value::set(state.view.changes().map(configuration)),
            ),
            ("elected", Value::sequence(elected.map(servers))),
            ("committed", committed(&state.view.committed)),
        ];
        with_environment(
            instance,
            state,
            server,
            |it| message(&it.message),
            variables,
        )
    }

    fn invariants() -> Vec<Named<Property<Model>>> {
        let names = [
            ("ElectionSafety", ELECTION_SAFETY),
            ("LogMatching", LOG_MATCHING),
            ("LeaderCompleteness", LEADER_COMPLETENESS),
            ("StateMachineSafety", STATE_MACHINE_SAFETY),
        ];
        spec::named(names, model(&Parameters::default(), None).properties)
    }

    fn steps() -> Vec<Named<Property<Model>>> {
        let names = [("LeaderAppendOnly", LEADER_APPEND_ONLY)];
        spec::named(names, model(&Parameters::default(), None).properties)
    }

    fn claims(_: &Instance) -> Vec<Named<Property<Model>>> {
        Vec::new()
    }

    fn fairness() -> Vec<Named<Fairness<Model>>> {
        Vec::new()
    }
}

fn members(set: &Value) -> Vec<&Value> {
    match set {
        Value::Set(members) => members.iter().collect(),
        other => panic!("{other} is not a set"),
    }
}

/// Disks are atomic, so the term, the vote and the log are those on the disk.
fn process(process: &Process<MutatedRaft>) -> Value {
    let (disk, state) = (&process.durable, process.state());
    assert!(state.is_none_or(
        |it| (it.term, it.voted_for, &it.log) == (disk.term, disk.voted_for, &disk.log)
    ));
    let follower =
        |leader| Value::record([("state", "follower".into()), ("leader", candidate(leader))]);
    let role = match state.map(|state| &state.role) {
        None => follower(None),
        Some(Role::Follower(role)) => follower(role.leader),
        Some(Role::Candidate { votes }) => {
            Value::record([("state", "candidate".into()), ("votes", servers(*votes))])
        }
        Some(Role::Leader(leader)) => Value::record([
            ("state", "leader".into()),
            ("first", leader.first.into()),
            ("durable", leader.durable.into()),
            (
                "progress",
                Value::sequence(leader.progress.iter().map(|it| progress(it, &disk.log))),
            ),
        ]),
        Some(Role::PreCandidate { .. }) => panic!("the spec has no Pre-Vote"),
    };
    Value::record([
        ("term", disk.term.into()),
        ("votedFor", candidate(disk.voted_for)),
        ("log", Value::sequence(disk.log.entries().map(entry))),
        ("commit", state.map_or(0, |state| state.commit).into()),
        ("role", role),
    ])
}

fn progress(progress: &Progress<Machine>, log: &Log<Command>) -> Value {
    let in_flight = match &progress.sending {
        Sending::Probe => None,
        Sending::Pipeline { in_flight } => Some(in_flight),
        Sending::Snapshot(_) => panic!("the spec has no snapshots"),
    };
    let size = |entry: &Entry<Command>| match entry {
        Entry::Command { command, .. } => Machine::size(command),
        _ => size_of::<Index>(),
    };
    // The code keeps a message's size, and the spec its first index.
    let messages = in_flight.into_iter().flatten().map(|&(last, bytes)| {
        let first = (1..=last).find(|first| log.bytes(first - 1, last, size) == bytes);
        Value::sequence([first.expect("whole entries").into(), last.into()])
    });
    Value::record([
        ("match", progress.matched.into()),
        ("next", progress.next.into()),
        ("probing", in_flight.is_none().into()),
        ("inFlight", Value::sequence(messages)),
    ])
}

fn configuration(membership: Membership) -> Value {
    let stage = match membership.stage {
        Stage::Stable => "stable",
        Stage::CatchingUp => "catchingUp",
        Stage::Joint => "joint",
        other => panic!("the spec has no {other:?}"),
    };
    Value::record([
        ("stage", stage.into()),
        ("voters", servers(membership.voters)),
        ("next", servers(membership.next)),
        ("used", servers(membership.used)),
    ])
}

fn entry((term, entry): (Term, &Entry<Command>)) -> Value {
    let value = match entry {
        Entry::NoOp => Value::record([("stage", "none".into())]),
        Entry::Command {
            origin: None,
            command: OrMembership::Membership(membership),
        } => configuration(*membership),
        other => panic!("the spec has no {other:?}"),
    };
    Value::record([("term", term.into()), ("val", value)])
}

fn message(message: &Message<Machine>) -> Value {
    let at = |position: &Position| {
        vec![
            ("index", position.index.into()),
            ("logTerm", position.term.into()),
        ]
    };
    let (kind, fields) = match message {
        Message::RequestVote { last, .. } => ("RequestVote", at(last)),
        Message::Vote { granted, .. } => ("Vote", vec![("granted", (*granted).into())]),
        Message::StaleTerm { .. } => ("StaleTerm", Vec::new()),
        Message::Reminder { .. } => unreachable!("no instance has `rollback_checks`"),
        Message::AppendEntries {
            previous,
            entries,
            commit,
            ..
        } => {
            let batches = entries.batches();
            let entries =
                batches.flat_map(|batch| batch.iter().map(|it| entry((batch.term(), it))));
            let more = vec![
                ("entries", Value::sequence(entries)),
                ("commit", (*commit).into()),
            ];
            ("AppendEntries", [at(previous), more].concat())
        }
        Message::Commit { last, commit, .. } => (
            "Commit",
            [at(last), vec![("commit", (*commit).into())]].concat(),
        ),
        Message::Appended { matched, .. } => ("Appended", vec![("match", (*matched).into())]),
        Message::NotAppended {
            rejected,
            conflict,
            first,
            ..
        } => (
            "NotAppended",
            vec![
                ("index", (*rejected).into()),
                ("conflict", conflict.unwrap_or(0).into()),
                ("first", (*first).into()),
            ],
        ),
        other => panic!("the spec has no {other:?}"),
    };
    let common = [("type", kind.into()), ("term", message.term().into())];
    Value::record(common.into_iter().chain(fields))
}
