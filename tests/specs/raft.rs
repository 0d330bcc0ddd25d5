//! `Raft.tla` and the actor model of Raft.
//!
//! The rendering checks the parts of a state that follow from the rest, such as the applied commands.
//! It also checks that there are no snapshots, reads, sessions or transfers, which the spec omits.

use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use quorate::raft::{
    Durable, ENTRY_BYTES, Entries, Entry, Follower, Index, Leader, Log, Message, Output, Position,
    Progress, Proposal, Record, Register, Request, Role, Sending, Sessions, Term,
};
use quorate_actors::adapter::{self, Code, MessageOf};
use quorate_actors::raft::{History, Raft, Size, check};
use quorate_checker::Liveness;
use quorate_checker::check::AnyModel;
use quorate_engine::search::actors::erased::Action;
use stateright::actor::Id;

use super::deliveries::may_arrive;
use super::instance::Instance;
use super::spec::{Changed, Named, Spec, named};
use super::state::{State, Variables};
use super::translator::{Translator, process};
use super::value::{Fields, Value};

type Server = quorate::raft::State<Register>;

/// A property that the model does not claim, so that the checkers also agree on a violation.
const WITHOUT_QUORUM: &str = "a server leads, even without a quorum";

/// The five properties of the paper's Figure 3.
pub const SAFETY: &[(&str, &str)] = &[
    ("ElectionSafety", "Election Safety"),
    ("LeaderAppendOnly", "Leader Append-Only"),
    ("LogMatching", "Log Matching"),
    ("LeaderCompleteness", "Leader Completeness"),
    ("StateMachineSafety", "State Machine Safety"),
];

/// `Raft.tla`.
pub struct RaftSpec;

impl Spec for RaftSpec {
    const NAME: &'static str = "Raft";

    const FIRST_ID: u64 = 1;

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Propose", "one"),
        ("Campaign", "one"),
        ("AskBeforeCampaign", "pre-vote"),
        ("RefusePreVote", "pre-vote"),
        ("CastPreVote", "pre-vote"),
        ("CountPreVote", "pre-vote"),
        ("CastVote", "lossy"),
        ("CountVote", "lossy"),
        ("StepDown", "two"),
        ("TakeEntries", "lossy"),
        ("HearOfCommit", "lossy"),
        ("CountAppended", "lossy"),
        ("BackOff", "conflict"),
        ("Heartbeat", "check-quorum"),
        ("Flush", "one"),
        ("Crash", "one"),
        ("Recover", "one"),
        ("Drop", "lossy"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Receive", "live-two", "Settles"),
        ("SomebodyCampaigns", "live-two", "Settles"),
        ("Heartbeat", "live-two", "Settles"),
        ("Flush", "live-two", "Settles"),
    ];

    const CHANGED: &'static [Changed] = &[
        Changed::without("a server that two majorities have in common")
            .replaces("IsQuorum(S) == 2 * Cardinality(S) > Cardinality(Servers)")
            .by("IsQuorum(S) == 2 * Cardinality(S) >= Cardinality(Servers)")
            .differs_in("lossy"),
        Changed::without("one vote a term")
            .replaces(r"mayVote == m.term >= currentTerm[i] /\ voted \in {Nobody, m.from}")
            .by("mayVote == m.term >= currentTerm[i]")
            .differs_in("election-two"),
        Changed::without("voting only for whose log is up to date (5.4.1)")
            .replaces(r"grants == mayVote /\ IsUpToDate(m.lastLogTerm, m.lastLogIndex, log[i])")
            .by("grants == mayVote")
            .differs_in("two"),
        Changed::without("committing entries of its own term only (5.4.2)")
            .replaces(r"IsQuorum(has(n)) /\ log'[i][n].term = currentTerm'[i]}")
            .by("IsQuorum(has(n))}")
            .differs_in("restarts"),
        Changed::without("keeping entries that do not conflict (5.3)")
            .replaces("after == IF conflicts = {} THEN Len(log[i]) ELSE Min(conflicts) - 1")
            .by("after == before")
            .differs_in("commands"),
        Changed::without("deleting entries that conflict (5.3)")
            .replaces("after == IF conflicts = {} THEN Len(log[i]) ELSE Min(conflicts) - 1")
            .by("after == Len(log[i])")
            .differs_in("conflict"),
        Changed::without("agreeing in the term of the entry before (5.3)")
            .replaces("agrees == HasEntry(i, before, m.prevLogTerm)")
            .by("agrees == before <= Len(log[i])")
            .differs_in("conflict"),
        Changed::without("committing no further than the log is known to agree")
            .replaces("Max({@, Min({m.leaderCommit, lastNew})})]")
            .by("Max({@, Min({m.leaderCommit, Len(log'[i])})})]")
            .differs_in("heartbeats"),
        Changed::without("looking further back a term at a time")
            .replaces("agreesPerhaps == IF same = {} THEN m.first ELSE Max(same) + 1")
            .by("agreesPerhaps == m.rejected")
            .differs_in("restarts"),
        Changed::without("a vote's being durable before it is told")
            .replaces("THEN <<Forced(TermRecord(i))>> ELSE <<>>,")
            .by("THEN <<Lazy(TermRecord(i))>> ELSE <<>>,")
            .differs_in("lost-writes"),
        Changed::without("an entry's being durable before it is acknowledged")
            .replaces("ELSE <<Forced(AppendRecord(after, new))>>")
            .by("ELSE <<Lazy(AppendRecord(after, new))>>")
            .differs_in("lost-writes"),
        Changed::without(
            "a leader's counting itself when its own disk has the entry (thesis 10.2.1)",
        )
        .replaces(r#"IF LostWrites = "none" THEN Len(log[i]) + 1 ELSE 0"#)
        .by("Len(log[i]) + 1")
        .differs_in("lost-writes"),
        Changed::without("syncing the lazy records before a forced one")
            .replaces(r#"LostWrites = "lazy" -> LastForced(queue)"#)
            .by(r#"LostWrites = "lazy" -> IF Len(queue) = 1 THEN LastForced(queue) ELSE 0"#)
            .differs_in("lazy-writes"),
        Changed::without("refusing pre-votes while a leader is heard (thesis 9.6)")
            .replaces("Ignores(m) == HearsLeader(m.to)")
            .by("Ignores(m) == FALSE")
            .differs_in("pre-vote"),
        Changed::without("stepping down when no quorum answers (thesis 6.2)")
            .replaces(r"stepsDown == CheckQuorum > 0 /\ unanswered >= CheckQuorum")
            .by("stepsDown == FALSE")
            .differs_in("check-quorum"),
        Changed::without("telling of a commit whoever lacks nothing")
            .replaces("<<Commit(i, j)>>")
            .by("<<>>")
            .differs_in("lossy"),
    ];

    const STEPS: &'static [&'static str] = &["LeaderAppendOnly", "TermsGrow", "CommitsGrow"];

    fn check(instance: &Instance) -> Box<dyn AnyModel> {
        let size = size(instance);
        let mut check = check(size, Code::default());
        if instance.properties == ["LeadsWithoutQuorum"] {
            let leads = Liveness::eventually_always(WITHOUT_QUORUM, |running| {
                let mut roles = running.iter().map(|(_, it): &(Id, &Server)| &it.role);
                roles.any(|role| matches!(role, Role::Leader(_)))
            });
            let down = instance.number("StayDownMax").into();
            check = check.liveness(leads.tolerating(down, 0..usize::from(size.servers)));
        }
        let instance = instance.clone();
        Box::new(check.bound(move |server| may_campaign(&instance, server)))
    }

    fn allows(instance: &Instance, action: &Action) -> bool {
        let Action::Deliver { src, dst, msg } = action else {
            return true;
        };
        let adapter::Message::Peer(message) = msg.revealed::<MessageOf<Raft>>() else {
            return true;
        };
        let (spec, from, to) = (Rendering::of(instance), process(*src), process(*dst));
        may_arrive(
            instance,
            spec.message(from, to, message),
            spec.id(from),
            spec.id(to),
        )
    }

    fn render(instance: &Instance, state: &State<'_>) -> Variables {
        Rendering::of(instance).state(state)
    }

    fn safety(_: &Instance) -> Vec<Named> {
        named(SAFETY)
    }

    fn liveness(_: &Instance) -> Vec<Named> {
        named(&[
            ("Settles", "all running servers commit one leader's log"),
            ("LeadsWithoutQuorum", WITHOUT_QUORUM),
        ])
    }
}

fn size(instance: &Instance) -> Size {
    let mut size = Size::default();
    size.servers = u8::try_from(instance.count("Servers")).expect("few servers");
    size.terms = instance.number("TermsMax");
    size.commands = instance.number("CommandsMax");
    size.early_timers = instance.flag("Heartbeats");
    size.single_entries = instance.flag("SingleEntries");
    size.faults.lost_writes = instance.lost_writes();
    // A short period of CheckQuorum needs heartbeats that are slower than elections. The terms would
    // then grow forever after stabilisation.
    size.early_safety = instance.number("CheckQuorum") > 0;
    let settings = &mut size.settings;
    settings.pre_vote = instance.flag("PreVoting");
    let heartbeats = instance.number("CheckQuorum");
    if heartbeats > 0 {
        // CheckQuorum's period is four minimum election timeouts.
        settings.check_quorum = true;
        settings.heartbeat_milliseconds =
            4 * settings.election_milliseconds / u32::from(heartbeats);
        assert_eq!(
            settings.timeouts().check_quorum().get(),
            u16::from(heartbeats)
        );
    }
    size
}

/// The bound of `FirstCandidates` and `LaterCandidates`. It rejects the state that an election timeout
/// leads to, in which the server has only its own vote.
fn may_campaign(instance: &Instance, own: &Server) -> bool {
    let (votes, term) = match own.role {
        Role::PreCandidate { votes, .. } => (votes, own.term + 1),
        Role::Candidate { votes } => (votes, own.term),
        Role::Follower(_) | Role::Leader(_) => return true,
    };
    let candidates = if term == 1 {
        "FirstCandidates"
    } else {
        "LaterCandidates"
    };
    votes.iter().any(|id| instance.has(candidates, &server(id)))
}

struct Rendering {
    servers: u16,
}

impl Rendering {
    fn of(instance: &Instance) -> Self {
        Self {
            servers: instance.count("Servers"),
        }
    }

    fn state(&self, state: &State<'_>) -> Variables {
        // What a server that is down knows is what it knew before it first started.
        let protocol = quorate::raft::Raft::new(1, Default::default()).expect("there is a server");
        let initial: Server = protocol.initial(ProcessId(0));
        let knows = |id: ProcessId| state.memory(Id::from(id.index())).unwrap_or(&initial);
        self.servers().map(knows).for_each(assert_applied);
        let history: &History = state.history();
        let variables = [
            ("currentTerm", self.each(|id| knows(id).term.into())),
            ("votedFor", self.each(|id| candidate(knows(id).voted_for))),
            ("log", self.each(|id| log(&knows(id).log))),
            ("commitIndex", self.each(|id| knows(id).commit.into())),
            ("role", self.each(|id| self.role(id, knows(id)))),
            ("elected", elected(history)),
            ("committed", committed(history)),
            ("stable", false.into()),
            ("campaigned", candidate(None)),
        ];
        self.variables(state, variables)
    }

    fn servers(&self) -> impl Iterator<Item = ProcessId> {
        (0..self.servers).map(ProcessId)
    }

    /// A function of servers.
    fn each(&self, value: impl Fn(ProcessId) -> Value) -> Value {
        Value::function(self.servers().map(|id| (server(id), value(id))))
    }

    fn role(&self, me: ProcessId, knows: &Server) -> Value {
        match &knows.role {
            Role::Follower(Follower { leader }) => {
                assert!(knows.installing.is_none());
                let leader = candidate(*leader);
                Value::record([("state", "follower".into()), ("leader", leader)])
            }
            Role::PreCandidate { votes, .. } => Value::record([
                ("state", "preCandidate".into()),
                ("votesGranted", servers(*votes)),
            ]),
            Role::Candidate { votes } => Value::record([
                ("state", "candidate".into()),
                ("votesGranted", servers(*votes)),
            ]),
            Role::Leader(leader) => self.leader(me, knows, leader),
        }
    }

    fn leader(&self, me: ProcessId, knows: &Server, leader: &Leader<Register>) -> Value {
        assert!(leader.reads.is_empty() && leader.round == 0 && leader.transfer.is_none());
        assert!(leader.progress.iter().all(|progress| progress.round == 0));
        let mut entries = (1..).zip(knows.log.entries());
        let own = entries.find(|(_, (term, _))| *term == knows.term);
        assert_eq!(own, Some((leader.first, (knows.term, &Entry::NoOp))));
        let of = |id: ProcessId| &leader.progress[id];
        assert_eq!(
            (of(me).matched, of(me).next, &of(me).sending),
            (0, leader.first, &Sending::Probe),
            "of itself a leader learns nothing that way"
        );
        let probing = self
            .servers()
            .filter(|id| *id != me && of(*id).sending == Sending::Probe);
        Value::record([
            ("state", "leader".into()),
            ("nextIndex", self.each(|id| of(id).next.into())),
            (
                "matchIndex",
                self.each(|id| match id == me {
                    true => leader.durable.into(),
                    false => of(id).matched.into(),
                }),
            ),
            ("probing", Value::set(probing.map(server))),
            ("inFlight", self.each(|id| in_flight(of(id)))),
            ("heard", servers(leader.heard)),
            ("unanswered", u64::from(leader.unanswered).into()),
        ])
    }
}

/// It has applied the commands that it knows to be committed.
fn assert_applied(knows: &Server) {
    let through = usize::try_from(knows.commit).expect("a short log");
    let committed = knows.log.entries().take(through);
    let commands = committed.map(|(_, entry)| entry_value(entry));
    let commands: Vec<u8> = commands.filter(|command| *command != NO_OP).collect();
    assert_eq!(knows.applied.machine, Register(commands));
    assert_eq!(knows.applied.sessions, Sessions::default());
    assert_eq!(knows.snapshot, None);
}

/// What was sent ahead: the first and the last index of each message.
fn in_flight(progress: &Progress<Register>) -> Value {
    let in_flight = match &progress.sending {
        Sending::Probe => None,
        Sending::Pipeline { in_flight } => Some(in_flight),
        Sending::Snapshot { .. } => panic!("there are no snapshots"),
    };
    let in_flight = in_flight.into_iter().flatten();
    Value::sequence(in_flight.map(|(last, bytes)| {
        assert_eq!(bytes % ENTRY_BYTES, 0);
        let first = last + 1 - (bytes / ENTRY_BYTES) as Index;
        Value::record([("first", first.into()), ("last", (*last).into())])
    }))
}

pub fn elected(history: &History) -> Value {
    Value::set(
        history.leaders().facts().map(|&(term, id)| {
            Value::record([("term", term.into()), ("server", server(process(id)))])
        }),
    )
}

pub fn committed(history: &History) -> Value {
    Value::set(history.committed().iter().map(|(&(index, term), &by)| {
        Value::record([
            ("index", index.into()),
            ("term", term.into()),
            ("by", by.into()),
        ])
    }))
}

impl Translator<Raft> for Rendering {
    const HAS_LAZY_RECORDS: bool = true;
    const FIRST_ID: u64 = RaftSpec::FIRST_ID;

    /// Only a leader's own entries are lazy, and it requests a report of their last index.
    fn report(lazy: &Record<Register>) -> Option<u64> {
        let Record::Append { after, entries } = lazy else {
            panic!("{lazy:?} must be forced");
        };
        Some(after + entries.len() as Index)
    }

    fn disk(&self, _: ProcessId, durable: &Durable<Register>) -> Value {
        assert_eq!(durable.snapshot, None);
        Value::record([
            ("currentTerm", durable.term.into()),
            ("votedFor", candidate(durable.voted_for)),
            ("log", log(&durable.log)),
        ])
    }

    fn record(&self, _: ProcessId, record: &Record<Register>) -> Value {
        match record {
            Record::Term { term, voted_for } => Value::record([
                ("type", "Term".into()),
                ("term", (*term).into()),
                ("votedFor", candidate(*voted_for)),
            ]),
            Record::Append { after, entries: of } => Value::record([
                ("type", "Append".into()),
                ("after", (*after).into()),
                ("entries", entries(of)),
            ]),
            Record::Snapshot { .. } | Record::Committed { .. } => {
                panic!("there are no snapshots, and nothing is marked as committed")
            }
        }
    }

    fn output(&self, _: ProcessId, output: &Output<Register>) -> Value {
        match output {
            Output::Leads { term } => {
                Value::record([("type", "Leads".into()), ("term", (*term).into())])
            }
            Output::Committed {
                by,
                term,
                first,
                last,
            } => {
                assert_eq!(first, last, "entries are taken one by one");
                Value::record([
                    ("type", "Committed".into()),
                    ("by", (*by).into()),
                    ("index", (*first).into()),
                    ("term", (*term).into()),
                ])
            }
            other => panic!("the spec has no {other:?}"),
        }
    }

    fn request(&self, _: ProcessId, request: &Request<Register>) -> (&'static str, Fields) {
        if let Request::Propose(proposals) = request
            && let [
                Proposal::Command {
                    origin: None,
                    command,
                },
            ] = proposals[..]
        {
            return ("Propose", vec![("val", u64::from(command).into())]);
        }
        panic!("the spec has no {request:?}")
    }

    fn message(
        &self,
        _: ProcessId,
        _: ProcessId,
        message: &Message<Register>,
    ) -> (&'static str, Fields) {
        let (kind, mut fields) = match message {
            Message::RequestVote { last, .. } | Message::RequestPreVote { last, .. } => (
                match message {
                    Message::RequestVote { .. } => "RequestVote",
                    _ => "RequestPreVote",
                },
                vec![
                    ("lastLogTerm", last.term.into()),
                    ("lastLogIndex", last.index.into()),
                ],
            ),
            Message::StaleTerm { .. } => ("StaleTerm", Vec::new()),
            Message::Vote { granted, .. } => ("Vote", vec![("granted", (*granted).into())]),
            Message::PreVote { granted, .. } => ("PreVote", vec![("granted", (*granted).into())]),
            Message::AppendEntries {
                previous: Position { term, index },
                entries: sent,
                commit,
                round: 0,
                ..
            } => (
                "AppendEntries",
                vec![
                    ("prevLogIndex", (*index).into()),
                    ("prevLogTerm", (*term).into()),
                    ("entries", entries(sent)),
                    ("leaderCommit", (*commit).into()),
                ],
            ),
            Message::Commit {
                last: Position { term, index },
                commit,
                ..
            } => (
                "Commit",
                vec![
                    ("lastLogIndex", (*index).into()),
                    ("lastLogTerm", (*term).into()),
                    ("leaderCommit", (*commit).into()),
                ],
            ),
            Message::Appended {
                matched, round: 0, ..
            } => ("Appended", vec![("matched", (*matched).into())]),
            Message::NotAppended {
                rejected,
                conflict,
                first,
                round: 0,
                ..
            } => (
                "NotAppended",
                vec![
                    ("rejected", (*rejected).into()),
                    ("conflict", conflict.unwrap_or(0).into()),
                    ("first", (*first).into()),
                ],
            ),
            other => panic!("the spec has no {other:?}"),
        };
        fields.push(("term", message.term().into()));
        (kind, fields)
    }
}

/// What stands for an entry that does nothing.
const NO_OP: u8 = 0;

fn entry_value(entry: &Entry<u8>) -> u8 {
    match entry {
        Entry::NoOp => NO_OP,
        Entry::Command {
            origin: None,
            command,
        } => *command,
        other => panic!("there are no sessions: {other:?}"),
    }
}

fn entry(term: Term, entry: &Entry<u8>) -> Value {
    Value::record([
        ("term", term.into()),
        ("val", u64::from(entry_value(entry)).into()),
    ])
}

fn log(log: &Log<u8>) -> Value {
    assert_eq!(log.before(), Position::default());
    Value::sequence(log.entries().map(|(term, of)| entry(term, of)))
}

fn entries(entries: &Entries<u8>) -> Value {
    let batches = entries.batches();
    let entries = batches.flat_map(|batch| batch.iter().map(|of| entry(batch.term(), of)));
    Value::sequence(entries)
}

/// Servers are numbered from 1.
pub fn server(id: ProcessId) -> Value {
    (u64::from(id.0) + 1).into()
}

/// A server, or nobody.
pub fn candidate(id: Option<ProcessId>) -> Value {
    id.map_or(Value::Integer(0), server)
}

pub fn servers(servers: ProcessSet) -> Value {
    Value::set(servers.iter().map(server))
}
