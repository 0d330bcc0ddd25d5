//! `Membership.tla` and the service's scenario of a membership change.
//!
//! Leaders send no periodic heartbeats here, so the rendering omits the fields that only those read.

use quorate::raft::{
    Entry, Follower, Log, Membership, Message, OrMembership, Position, Progress, Proposal,
    Register, Request, Role, Sending, Stage, StateMachine, Term,
};
use quorate_actors::service::{self, History, Name, Participant, Scenario, Workload};
use quorate_checker::check::AnyModel;
use quorate_engine::search::actors::erased::Action;
use stateright::actor::{Actor, Envelope, Id};

use super::deliveries::may_arrive;
use super::instance::Instance;
use super::raft::{SAFETY, candidate, committed, elected, server, servers};
use super::spec::{Changed, Named, Spec, named};
use super::state::{State, Variables};
use super::translator::process;
use super::value::{Fields, Value};

type Raft = service::Raft<Register>;
type Memory = <Participant<Raft> as Actor>::State;
type Storage = <Participant<Raft> as Actor>::Storage;
type ServiceMessage = <Participant<Raft> as Actor>::Msg;

/// The last entry of the only snapshot: the first leader's no-op.
const COMPACTED: Position = Position { term: 1, index: 1 };

/// `Membership.tla`.
pub struct MembershipSpec;

impl Spec for MembershipSpec {
    const NAME: &'static str = "Membership";

    const FIRST_ID: u64 = 1;

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Change", "move"),
        ("Transfer", "transfer"),
        ("Campaign", "move"),
        ("ForgetLeader", "move"),
        ("Receive", "move"),
        ("Crash", "twice"),
        ("Recover", "twice"),
        ("Drop", "lossy"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[];

    const CHANGED: &'static [Changed] = &[
        Changed::without("the majority of the new voters")
            .replaces(r#"/\ c.stage = "joint" => IsMajority(S, c.next)"#)
            .by("")
            .differs_in("move"),
        Changed::without("the campaigns of learners")
            .replaces(r"MayCampaign(s) == s.id \in Replicas(s)")
            .by(r"MayCampaign(s) == s.id \in Replicas(s) \ Learners(Latest(s))")
            .differs_in("move"),
        Changed::without("ignoring candidates while a leader is heard (thesis 4.2.3)")
            .replaces(r#"IF HasLeader(s) THEN refusal("Vote")"#)
            .by(r#"IF FALSE THEN refusal("Vote")"#)
            .differs_in("campaign"),
        Changed::without("the successor of a removed leader (thesis 4.2.2)")
            .replaces("successor == IF ready = {} THEN {} ELSE {Min(ready)}")
            .by("successor == {}")
            .differs_in("move"),
        Changed::without("handing over to a server that has the whole log (thesis 3.10)")
            .replaces(r"j \in OtherVoters(s) /\ HasWholeLog(s, j)")
            .by(r"j \in OtherVoters(s)")
            .differs_in("transfer"),
        Changed::without("voting for the target of a transfer (thesis 4.2.3)")
            .replaces(r#"m.type = "RequestVoteInTransfer" -> OnRequestVote(t, j, m)"#)
            .by(r#"m.type = "RequestVoteInTransfer" /\ ~HasLeader(s) -> OnRequestVote(t, j, m)"#)
            .differs_in("transfer"),
        Changed::without("pausing a change during a transfer")
            .replaces("ELSE IF s.role.transfer # Nobody THEN t")
            .by("")
            .differs_in("transfer"),
        Changed::without("the commit of one change before the next begins")
            .replaces(r#"/\ c.stage = "stable" /\ IsCommitted(s)"#)
            .by(r#"/\ c.stage = "stable""#)
            .differs_in("twice"),
        Changed::without("resending one entry more than necessary")
            .replaces("THEN hint - 1 ELSE hint")
            .by("THEN hint ELSE hint")
            .differs_in("restarts"),
        Changed::without("reminding a follower of its acknowledgement")
            .replaces(r#"THEN Send(s, {j}, [type |-> "Reminder""#)
            .by(r#"THEN Send(s, {}, [type |-> "Reminder""#)
            .differs_in("restarts"),
    ];

    const STEPS: &'static [&'static str] = &["LeaderAppendOnly"];

    fn check(instance: &Instance) -> Box<dyn AnyModel> {
        let all = 1..=u8::try_from(instance.count("Servers")).expect("few servers");
        let members = |name| {
            let is_member = |it: &u8| instance.has(name, &u64::from(*it).into());
            Vec::from_iter(all.clone().filter(is_member))
        };
        let one = |name| Some(instance.number(name)).filter(|it| *it != 0);
        let voters = u8::try_from(instance.count("FirstVoters")).expect("few servers");
        let mut scenario = Scenario::with_servers(Name::Membership, voters);
        scenario.compacting.clear();
        scenario.absent = None;
        scenario.next_voters = members("NextVoters");
        scenario.then_voters = members("ThenVoters");
        scenario.transfer_to = one("TransferTo");
        scenario.owners = vec![1];
        scenario.owners.extend(one("SecondOwner"));
        let workload = Workload::<Register>::new(Vec::new(), Vec::new());
        Box::new(service::on_raft(&scenario, &workload).expect("a valid scenario"))
    }

    fn allows(instance: &Instance, action: &Action) -> bool {
        let Action::Deliver { src, dst, msg } = action else {
            return true;
        };
        let message @ ServiceMessage::Peer(_) = msg.revealed() else {
            return true;
        };
        may_arrive(
            instance,
            content(message),
            server(process(*src)),
            server(process(*dst)),
        )
    }

    fn render(_: &Instance, state: &State<'_>) -> Variables {
        let history = state.history::<History<Raft>>().reports();
        let up = state.ids().filter(|id| state.is_up(*id));
        let variables = [
            (
                "server",
                Value::sequence(state.ids().map(|id| own_state(state, id))),
            ),
            ("up", Value::set(up.map(|id| server(process(id))))),
            (
                "messages",
                Value::set(state.messages().into_iter().map(envelope)),
            ),
            ("elected", elected(history)),
            ("committed", committed(history)),
        ];
        variables
            .map(|(name, value)| (name.to_owned(), value))
            .into()
    }

    fn safety(_: &Instance) -> Vec<Named> {
        named(SAFETY)
    }

    fn liveness(_: &Instance) -> Vec<Named> {
        Vec::new()
    }
}

/// Disks are atomic, so the term, the vote and the log are those on the disk.
fn own_state(state: &State<'_>, id: Id) -> Value {
    let Some(Storage::Server(disk)) = state.saved(id) else {
        panic!("{id:?} has no atomic disk");
    };
    let restarted = Role::Follower(Follower::default());
    let (commit, own_role) = match state.memory(id) {
        Some(Memory::Server(_, own)) => {
            assert_eq!((own.term, own.voted_for), (disk.term, disk.voted_for));
            assert!(own.log == disk.log && own.installing.is_none() && own.alarm.is_none());
            (own.commit, &own.role)
        }
        Some(other) => panic!("the spec has no {other:?}"),
        None => (disk.log.before().index, &restarted),
    };
    Value::record([
        ("term", disk.term.into()),
        ("votedFor", candidate(disk.voted_for)),
        ("log", log(&disk.log)),
        ("commit", commit.into()),
        ("role", role(own_role)),
    ])
}

fn role<M: StateMachine>(role: &Role<M>) -> Value {
    match role {
        Role::Follower(Follower { leader }) => {
            Value::record([("state", "follower".into()), ("leader", candidate(*leader))])
        }
        Role::PreCandidate { votes, defers } => {
            assert!(!defers, "the spec breaks no ties");
            Value::record([("state", "preCandidate".into()), ("votes", servers(*votes))])
        }
        Role::Candidate { votes } => {
            Value::record([("state", "candidate".into()), ("votes", servers(*votes))])
        }
        Role::Leader(leader) => Value::record([
            ("state", "leader".into()),
            ("first", leader.first.into()),
            ("durable", leader.durable.into()),
            ("transfer", candidate(leader.transfer.and_then(|it| it.to))),
            (
                "progress",
                Value::sequence(leader.progress.iter().map(progress)),
            ),
        ]),
    }
}

fn progress<M: StateMachine>(progress: &Progress<M>) -> Value {
    let (mode, in_flight) = match &progress.sending {
        Sending::Probe => ("probe", 0),
        Sending::Pipeline { in_flight } => {
            assert!(in_flight.len() <= 1, "a pipeline has room for one message");
            ("pipeline", in_flight.front().map_or(0, |(last, _)| *last))
        }
        Sending::Snapshot(_) => ("snapshot", 0),
    };
    Value::record([
        ("match", progress.matched.into()),
        ("next", progress.next.into()),
        ("mode", mode.into()),
        ("inFlight", in_flight.into()),
    ])
}

/// The spec's logs include the compacted entry.
fn log<C>(log: &Log<OrMembership<C>>) -> Value {
    if log.last().index == 0 {
        return Value::sequence([]);
    }
    assert_eq!(log.before(), COMPACTED);
    let compacted = entry::<C>((COMPACTED.term, &Entry::NoOp));
    Value::sequence([compacted].into_iter().chain(log.entries().map(entry)))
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

fn entry<C>((term, entry): (Term, &Entry<OrMembership<C>>)) -> Value {
    let value = match entry {
        Entry::NoOp => Value::record([("stage", "none".into())]),
        Entry::Command {
            origin: None,
            command: OrMembership::Membership(membership),
        } => configuration(*membership),
        _ => panic!("the spec has no clients"),
    };
    Value::record([("term", term.into()), ("val", value)])
}

fn envelope(envelope: Envelope<&ServiceMessage>) -> Value {
    let (kind, fields) = content(envelope.msg);
    Value::record(fields.into_iter().chain([
        ("type", kind.into()),
        ("from", server(process(envelope.src))),
        ("to", server(process(envelope.dst))),
    ]))
}

/// A message's `type`, and its other fields except `from` and `to`.
fn content(message: &ServiceMessage) -> (&'static str, Fields) {
    match message {
        ServiceMessage::Peer(message) => {
            let (kind, mut fields) = between_servers(message);
            fields.push(("term", message.term().into()));
            (kind, fields)
        }
        ServiceMessage::Request(Request::Transfer(to)) => {
            ("Transfer", vec![("target", candidate(*to))])
        }
        ServiceMessage::Request(Request::Propose(proposals))
            if let [
                Proposal::Command {
                    origin: None,
                    command: OrMembership::Membership(change),
                },
            ] = proposals[..] =>
        {
            ("Change", vec![("change", configuration(change))])
        }
        other => panic!("the spec has no {other:?}"),
    }
}

fn between_servers<C, M>(message: &Message<M>) -> (&'static str, Fields)
where
    M: StateMachine<Command = OrMembership<C>>,
{
    let at = |position: &Position| {
        vec![
            ("index", position.index.into()),
            ("logTerm", position.term.into()),
        ]
    };
    match message {
        Message::RequestVote { last, .. } => ("RequestVote", at(last)),
        Message::RequestVoteInTransfer { last, .. } => ("RequestVoteInTransfer", at(last)),
        Message::RequestPreVote { last, .. } => ("RequestPreVote", at(last)),
        Message::PreVote { granted, .. } => ("PreVote", vec![("granted", (*granted).into())]),
        Message::TimeoutNow { .. } => ("TimeoutNow", Vec::new()),
        Message::InstallSnapshot {
            last: COMPACTED,
            number: 0,
            chunks: 1,
            ..
        } => ("InstallSnapshot", Vec::new()),
        Message::Vote { granted, .. } => ("Vote", vec![("granted", (*granted).into())]),
        Message::StaleTerm { .. } => ("StaleTerm", Vec::new()),
        Message::Reminder { acknowledged, .. } => ("Reminder", at(acknowledged)),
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
    }
}
