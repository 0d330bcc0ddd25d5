//! Models forget messages that come late. Bugs that lean on those, or on ids, are found all the same.

use std::collections::HashSet;

use quorate::paxos::{self, Ballot};
use quorate::protocol::{Effect, ProcessId, ProcessSet, Protocol};
use quorate::raft::{
    self, Configuration, Entries, Output, Position, Purpose, Raft, Record, Register, State, Term,
};
use quorate_checker::{Claimed, End, Settings};
use quorate_models::{paxos as paxos_models, raft as raft_models};
use quorate_system::mutant::instead;
use quorate_system::reduction::{self, Forgetful, SPENT};
use quorate_system::{
    Action, Application, Environment, FullLinks, NetworkKind, System, SystemState, explore,
};
use stateright::Model;

use crate::nothing_is_lost::{all_states, assert_nothing_is_lost};
use crate::setters::{EnvironmentSetters, PaxosSetters, RaftSetters};

type RaftBug = raft_models::mutants::Bug;
type PaxosBug = paxos_models::mutants::Bug;
type Message = raft::Message<Register>;
type Server = State<Register>;
type RaftEffects = Vec<Effect<Raft<Register, &'static dyn raft::Rules>>>;

/// Defines a type whose rules are the published ones but for one.
macro_rules! wrong_rule {
    ($protocol:ident, $name:ident, fn $($rule:tt)*) => {
        struct $name;
        impl $protocol::Rules for $name {
            fn $($rule)*
        }
    };
}

wrong_rule!(
    raft,
    CountsVotesOfTheTermBefore,
    fn counts_vote(&self, current: Term, answered: Term, granted: bool) -> bool {
        granted && answered + 1 >= current
    }
);
wrong_rule!(
    raft,
    CountsRefusalsOfTheTermBefore,
    fn counts_vote(&self, current: Term, answered: Term, granted: bool) -> bool {
        answered + 1 == current || granted && answered == current
    }
);
wrong_rule!(
    raft,
    LearnsFromTheTermBefore,
    fn counts_answer(&self, current: Term, answered: Term) -> bool {
        answered + 1 >= current
    }
);
wrong_rule!(
    raft,
    ConfirmedByTheTermBefore,
    fn confirms(&self, current: Term, answered: Term) -> bool {
        answered + 1 >= current
    }
);
wrong_rule!(
    raft,
    VotesInTermsThatAreOver,
    fn may_vote(
        &self,
        current: Term,
        asked: Term,
        voted_for: Option<ProcessId>,
        candidate: ProcessId,
    ) -> bool {
        asked <= current && voted_for.is_none_or(|other| other == candidate)
    }
);
wrong_rule!(
    raft,
    PrefersLowerIds,
    fn may_vote(
        &self,
        current: Term,
        asked: Term,
        voted_for: Option<ProcessId>,
        candidate: ProcessId,
    ) -> bool {
        asked == current && voted_for.is_none_or(|other| candidate <= other)
    }
);
wrong_rule!(
    raft,
    FirstServerIsEnough,
    fn is_quorum(&self, of: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
        servers.contains(ProcessId(0)) || of.is_quorum(servers)
    }
);

wrong_rule!(
    paxos,
    CountsEarlierPromises,
    fn counts_promise(&self, current: Option<Ballot>, promised: Ballot) -> bool {
        Some(promised) <= current
    }
);
wrong_rule!(
    paxos,
    GivesUpForEarlierBallots,
    fn gives_up(&self, current: Option<Ballot>, rejected: Ballot) -> bool {
        Some(rejected) <= current
    }
);
wrong_rule!(
    paxos,
    ComparesRounds,
    fn accepts(&self, promised: Option<Ballot>, _: Option<Ballot>, ballot: Ballot) -> bool {
        promised.is_none_or(|promised| promised.round <= ballot.round)
    }
);
wrong_rule!(
    paxos,
    AcceptsOneRoundLate,
    fn accepts(&self, promised: Option<Ballot>, _: Option<Ballot>, ballot: Ballot) -> bool {
        promised.is_none_or(|promised| promised.round <= ballot.round + 1)
    }
);

wrong_rule!(
    paxos,
    ReliesOnOrderBetweenLinks,
    fn accepts(&self, promised: Option<Ballot>, accepted: Option<Ballot>, ballot: Ballot) -> bool {
        accepted.is_none() || promised <= Some(ballot)
    }
);

/// A process sends the second of these messages in the place of the first.
macro_rules! says {
    ($bug:ident, $message:pat => $other:expr) => {
        $bug::Effects(|_, _, effects| {
            instead(effects, |message| match *message {
                $message => Some($other),
                _ => None,
            })
        })
    };
}

fn rejects_a_leader(effects: &RaftEffects) -> bool {
    effects.iter().any(|effect| {
        let Effect::Send { message, .. } = effect else {
            return false;
        };
        matches!(message, Message::StaleTerm { .. })
    })
}

fn writes_when_it_rejects(_: &Server, knows: &Server, mut effects: RaftEffects) -> RaftEffects {
    if rejects_a_leader(&effects) {
        let (term, voted_for) = (knows.term, knows.voted_for);
        effects.insert(0, Effect::Persist(Record::Term { term, voted_for }));
    }
    effects
}

fn says_that_it_leads_when_it_rejects(
    _: &Server,
    knows: &Server,
    mut effects: RaftEffects,
) -> RaftEffects {
    if rejects_a_leader(&effects) {
        effects.push(Effect::Emit(Output::Leads { term: knows.term }));
    }
    effects
}

fn responds_to_everything(
    before: &Server,
    knows: &Server,
    mut effects: RaftEffects,
) -> RaftEffects {
    if before == knows && effects.is_empty() {
        let term = knows.term;
        effects.extend([0, 1].map(|to| Effect::Send {
            to: ProcessId(to),
            message: Message::StaleTerm { term },
        }));
    }
    effects
}

/// No model would show it in which a campaign is one step.
fn votes_for_a_rival(_: &Server, knows: &Server, effects: RaftEffects) -> RaftEffects {
    let is_candidate = matches!(knows.role, raft::Role::Candidate { .. });
    instead(effects, |message| match *message {
        Message::Vote { term, .. } if is_candidate => Some(Message::Vote {
            term,
            granted: true,
        }),
        _ => None,
    })
}

const START: Position = Position { term: 0, index: 0 };

fn heartbeat(term: Term) -> Message {
    Message::AppendEntries {
        term,
        previous: START,
        entries: Entries::default(),
        commit: 0,
        round: 0,
    }
}

fn raft_bugs() -> Vec<(&'static str, RaftBug, raft_models::parameters::Parameters)> {
    type Parameters = raft_models::parameters::Parameters;
    let elections = || {
        Parameters::default()
            .with_commands(0)
            .with_replicates(false)
    };
    let crash = || {
        Parameters::default()
            .with_servers(2)
            .with_commands(0)
            .with_environment(Environment::default().with_crashes(1))
    };
    let reads = || crash().with_proposals(1).with_reads(1);
    let rule = |rules| RaftBug::Rule("", rules);
    vec![
        (
            "a candidate counts votes of the term before",
            rule(&CountsVotesOfTheTermBefore),
            elections(),
        ),
        (
            "a candidate counts refusals of the term before",
            rule(&CountsRefusalsOfTheTermBefore),
            elections(),
        ),
        (
            "a leader learns from responses of the term before",
            rule(&LearnsFromTheTermBefore),
            crash(),
        ),
        (
            "a response of the term before confirms a read",
            rule(&ConfirmedByTheTermBefore),
            reads(),
        ),
        (
            "a server votes in terms that are over",
            rule(&VotesInTermsThatAreOver),
            elections(),
        ),
        (
            "a server changes its vote to a lower id",
            rule(&PrefersLowerIds),
            elections(),
        ),
        (
            "a candidate votes for a rival during its own campaign",
            RaftBug::Effects(votes_for_a_rival),
            elections(),
        ),
        (
            "the first server is a quorum",
            rule(&FirstServerIsEnough),
            elections(),
        ),
        (
            "a server writes when it rejects a leader",
            RaftBug::Effects(writes_when_it_rejects),
            crash(),
        ),
        (
            "a server says that it leads when it rejects a leader",
            RaftBug::Effects(says_that_it_leads_when_it_rejects),
            crash(),
        ),
        (
            "a server responds to everything",
            RaftBug::Effects(responds_to_everything),
            crash(),
        ),
        (
            "a server acknowledges what a stale leader has sent",
            says!(RaftBug, Message::StaleTerm { term } => Message::Appended {
                term,
                matched: 1,
                round: 0,
            }),
            crash(),
        ),
        (
            "a server rejects entries of a stale leader as it does those of its own",
            says!(RaftBug, Message::StaleTerm { term } => Message::NotAppended {
                term,
                rejected: 1,
                conflict: None,
                first: 1,
                round: 0,
            }),
            crash(),
        ),
        (
            "a server votes for a stale leader",
            says!(RaftBug, Message::StaleTerm { term } => Message::Vote {
                term,
                granted: true,
            }),
            crash(),
        ),
        (
            "a server sends a stale leader a pre-vote",
            says!(RaftBug, Message::StaleTerm { term } => Message::PreVote {
                term,
                granted: true,
            }),
            crash(),
        ),
        (
            "a server tells a stale leader to campaign",
            says!(RaftBug, Message::StaleTerm { term } => Message::TimeoutNow { term }),
            crash(),
        ),
        (
            "a server asks a stale leader for its vote",
            says!(RaftBug, Message::StaleTerm { term } => Message::RequestVote { term, last: START }),
            crash(),
        ),
        (
            "a server sends a stale leader a heartbeat",
            says!(RaftBug, Message::StaleTerm { term } => heartbeat(term)),
            crash(),
        ),
        (
            "a server tells a stale leader of a commit",
            says!(RaftBug, Message::StaleTerm { term } => Message::Commit {
                term,
                last: START,
                commit: 0,
            }),
            crash(),
        ),
        (
            "a server grants every vote",
            says!(RaftBug, Message::Vote { term, granted: false } => Message::Vote {
                term,
                granted: true,
            }),
            elections(),
        ),
        (
            "a server sends a candidate that it rejects a pre-vote",
            says!(RaftBug, Message::Vote { term, granted: false } => Message::PreVote {
                term,
                granted: true,
            }),
            elections(),
        ),
        (
            "a server asks a candidate that it rejects for its vote",
            says!(RaftBug, Message::Vote { term, granted: false } => Message::RequestVote { term, last: START }),
            elections(),
        ),
        (
            "a server sends a candidate that it rejects a heartbeat",
            says!(RaftBug, Message::Vote { term, granted: false } => heartbeat(term)),
            crash(),
        ),
    ]
}

fn paxos_bugs() -> Vec<(&'static str, PaxosBug)> {
    let rule = |rules| PaxosBug::Rule("", rules);
    vec![
        (
            "a proposer counts promises of earlier ballots",
            rule(&CountsEarlierPromises),
        ),
        (
            "a proposer gives up because an earlier ballot was rejected",
            rule(&GivesUpForEarlierBallots),
        ),
        (
            "an acceptor compares rounds, whoever's they are",
            rule(&ComparesRounds),
        ),
        (
            "an acceptor assumes that no other proposer's Prepare overtakes its first Accept",
            rule(&ReliesOnOrderBetweenLinks),
        ),
        (
            "an acceptor accepts one round late",
            rule(&AcceptsOneRoundLate),
        ),
        (
            "an acceptor says that it has accepted what it rejects",
            says!(PaxosBug, paxos::Message::Rejected { ballot, .. } => paxos::Message::Accepted {
                ballot,
                value: 1,
            }),
        ),
        (
            "an acceptor tells whom it rejects of a decision",
            says!(PaxosBug, paxos::Message::Rejected { .. } => paxos::Message::Decision { value: 1 }),
        ),
    ]
}

/// The claims that a search of the smaller model refutes.
fn found<P, A>(build: impl Fn() -> Claimed<System<P, A>>) -> Vec<&'static str>
where
    P: Protocol + 'static,
    A: Application<P> + 'static,
    System<P, A>: Model<State = SystemState<P, A>, Action = Action<P>> + Send + Sync,
    SystemState<P, A>: Clone + std::hash::Hash + PartialEq + Send + Sync,
    Action<P>: Clone + Send,
{
    let checked = build();
    let (model, properties, fairness) = checked.parts();
    let options = Settings::default();
    let exploration = explore(model, properties, fairness, &options);
    if let End::Panicked = exploration.end {
        return vec!["the protocol's own code panics"];
    }
    assert!(exploration.exhausted());
    let verdicts = exploration.verdicts.iter();
    let broken = verdicts.filter(|verdict| !verdict.as_expected());
    let mut found: Vec<_> = broken.map(|verdict| verdict.property.name).collect();
    let whole = || build().model.whole();
    let finding = reduction::check(model, &exploration, whole, &options);
    if finding.is_some_and(|finding| finding.holds == Some(false)) {
        found.push(SPENT);
    }
    found
}

/// The whole model is that in which nothing is forgotten.
#[test]
fn forgetting_spent_messages_of_raft_loses_no_state_and_no_step() {
    type Parameters = raft_models::parameters::Parameters;
    for (commands, crashes) in [(0, 1), (1, 0)] {
        let forgetful = Parameters::default()
            .with_servers(2)
            .with_commands(commands)
            .with_environment(Environment::default().with_crashes(crashes));
        let whole = Parameters {
            forgets_spent: false,
            ..forgetful.clone()
        };
        let build = |parameters| {
            let protocol = raft_models::mutants::unmutated(parameters);
            raft_models::model(parameters, protocol).model
        };
        assert_nothing_is_lost(&build(&forgetful), &build(&whole));
    }
}

/// The property that one of these bugs must violate. Most give a spent message an effect.
fn violated_by(bug: &str) -> &'static str {
    match bug {
        "the first server is a quorum" => raft_models::properties::ELECTION_SAFETY,
        "an acceptor compares rounds, whoever's they are"
        | "an acceptor assumes that no other proposer's Prepare overtakes its first Accept"
        | "an acceptor accepts one round late" => paxos_models::properties::CHOSEN_ONCE,
        _ => SPENT,
    }
}

#[test]
fn each_bug_that_leans_on_late_messages_or_on_ids_is_found() {
    assert_eq!(
        raft_bugs().len() + paxos_bugs().len(),
        30,
        "as in docs/evidence/reductions.md"
    );
    for (bug, put, parameters) in raft_bugs() {
        let by = |rules: &'static dyn raft::Rules| raft_models::protocol(&parameters, rules);
        let right = found(|| raft_models::model(&parameters, by(&raft::Published)));
        assert!(right.is_empty(), "without a bug: {right:?}");
        let wrong = || put.put_into(|wrong| by(wrong.unwrap_or(&raft::Published)));
        let found = found(|| raft_models::model(&parameters, wrong()));
        println!("{bug}: {}", found.join("; "));
        assert!(found.contains(&violated_by(bug)), "{bug}: {found:?}");
    }
    let parameters = paxos_models::parameters::Parameters::default().with_acceptors(2);
    let by = |rules: &'static dyn paxos::Rules| paxos_models::protocol(&parameters, rules);
    let unmutated = || paxos_models::mutants::unmutated(&parameters);
    let right = found(|| paxos_models::model(&parameters, unmutated()));
    assert!(right.is_empty(), "without a bug: {right:?}");
    for (bug, put) in paxos_bugs() {
        let wrong = || put.put_into(|wrong| by(wrong.unwrap_or(&paxos::Published)));
        let found = found(|| paxos_models::model(&parameters, wrong()));
        println!("{bug}: {}", found.join("; "));
        assert!(found.contains(&violated_by(bug)), "{bug}: {found:?}");
    }
}

#[test]
fn short_links_in_order_show_only_states_of_the_whole_model_and_not_all_of_them() {
    let reached = |environment: Environment| {
        let parameters = raft_models::parameters::Parameters::default()
            .with_servers(2)
            .with_environment(environment);
        let protocol = raft_models::mutants::unmutated(&parameters);
        let states = all_states(&raft_models::model(&parameters, protocol).model);
        let servers = states.into_iter().map(|state| state.processes);
        servers
            .map(|servers| format!("{servers:?}"))
            .collect::<HashSet<_>>()
    };
    let whole = reached(Environment::default());
    for full_links in [FullLinks::PushOut, FullLinks::HoldUp] {
        let short = reached(Environment {
            network: NetworkKind::Fifo,
            link_max: 1,
            full_links,
            ..Environment::default()
        });
        println!("{full_links:?}: {} of {}", short.len(), whole.len());
        assert!(short.is_subset(&whole) && short != whole);
    }
}

/// Models read timers off the state, and nodes set those that a step tells them.
#[test]
fn a_timer_that_a_step_does_not_tell_is_noticed() {
    let bug = RaftBug::Effects(|before, knows, mut effects| {
        let is_told = before.term == knows.term;
        effects.retain(|effect| is_told || !matches!(effect, Effect::SetTimer(_)));
        effects
    });
    let parameters = raft_models::parameters::Parameters::default();
    let by = |rules: &'static dyn raft::Rules| raft_models::protocol(&parameters, rules);
    let found = found(|| raft_models::model(&parameters, bug.put_into(|_| by(&raft::Published))));
    assert_eq!(found, ["the protocol's own code panics"]);
}
