//! The safety, reachability and liveness properties of Multi-Paxos.

use itertools::Itertools;
use quorate::multi_paxos::{Durable, Leader, Message, Record, Role, State};
use quorate::protocol::{DiskState, ProcessId};
use quorate::replicated_log::{Entry, Proposal, Register};
use quorate_checker::{Condition, Property};
use quorate_system::scoped::{self, All, Any};
use quorate_system::{Action, Process, Settling, SystemState, Timers};

use super::application::{Clients, STAR_VOTE, View};
use super::parameters::Parameters;
use super::{Model, Paxos};
use crate::logs::goals::Goals;
use crate::logs::queues;
use crate::presentation::properties;
use crate::raft::application::FORGED;
use crate::register::History;

type Server = Process<Paxos>;
type ModelState = SystemState<Paxos, Clients>;

properties! {
    pub(super) AGREEMENT = "at most one value is chosen in each slot";
    pub(super) VALIDITY = "only proposed values are chosen";
    pub(super) LATER_LEADERS = "leaders of higher ballots have every chosen value",
        title "P2b: leaders of higher ballots have every chosen value";
    pub(super) REPLICAS_AGREE = "servers at the same slot have the same state";
    pub(super) GROWS = "a server's promise, log and commit index never shrink";
    pub(super) READS_BACK = "recovery restores exactly the durable state";
    REWRITES = "a rewritten disk has the same contents, with or without a new snapshot";
    pub(super) LINEARIZABLE = "the replicated register is linearizable";
    pub(super) APPLIED_ONCE = "a session's command is applied at most once";
    pub(super) NOT_FORGED = "a forged command is never applied";
    pub(super) STAYS = "no candidate deposes a leader that a majority follows";

    CHOOSES = "a command is chosen";
    ADOPTS = "a new leader adopts a value";
    SHORTER_LOG = "a leader is elected with a shorter log than its voter's";
    OVERWRITES = "a vote is overwritten with another value";
    pub(super) FETCHES = "a candidate installs an acceptor's snapshot";
    pub(super) SHARES = "a new leader commits the votes that a quorum shares";
    HANDS_OVER = "a leader tells the target of a transfer to take over";
    READS = "a read completes";

    pub(super) ENDS = "every transfer of leadership ends";
    ANSWERS_READS = "no read waits at a leader forever";
    RESPONDS = "a client that retries eventually gets its response";
}

/// The safety and reachability properties that apply under these parameters.
pub(super) fn safety(parameters: &Parameters) -> Vec<Property<Model>> {
    let Parameters {
        servers,
        ballots,
        commands,
        ref environment,
        ..
    } = *parameters;
    let has_sessions = parameters.proposals > 0;
    let has_values = commands > 0 && !parameters.star;
    let has_rivals = ballots > 1 && environment.timers != Timers::Accurate && has_values;
    let is_steady = environment.timers == Timers::Accurate && environment.crashes == 0;
    let steps = scoped::process_steps;
    let all = [
        (true, AGREEMENT, of_view(one_value_a_slot)),
        (true, VALIDITY, of_view(only_proposed_values)),
        (
            true,
            LATER_LEADERS,
            scoped::processes_with_view(All, has_chosen_values),
        ),
        (true, REPLICAS_AGREE, scoped::pairs(All, replicas_agree)),
        (true, GROWS, steps(All, grows as fn(&_, &_) -> _)),
        (true, READS_BACK, scoped::recovery_reads_back()),
        (true, REWRITES, scoped::processes(All, survives_rewriting)),
        (
            has_sessions,
            LINEARIZABLE,
            of_view(|view| view.clients.history.iter().all(History::is_linearizable)),
        ),
        (
            has_sessions,
            APPLIED_ONCE,
            of_applied(|it| it.iter().all_unique()),
        ),
        (
            parameters.stranger,
            NOT_FORGED,
            of_applied(|it| !it.contains(&FORGED)),
        ),
        (
            parameters.pre_vote
                && parameters.heartbeats
                && is_steady
                && servers <= 3
                && parameters.transfers == 0,
            STAYS,
            Condition::every_step(the_leader_stays),
        ),
        (
            commands > 0 || parameters.star,
            CHOOSES,
            scoped::processes(Any, |it| !applied(it).is_empty()),
        ),
        (has_rivals && servers > 1, ADOPTS, steps(Any, adopts)),
        (
            has_rivals && servers > 1 || parameters.star,
            SHORTER_LOG,
            steps(Any, had_a_shorter_log),
        ),
        (
            has_rivals && servers > 2 && commands > 1,
            OVERWRITES,
            steps(Any, overwrites),
        ),
        (
            // `FETCHES` requires a candidate to install a snapshot. With `--snapshot-spans`, a
            // server gets a snapshot only if it has missed a chosen value. That takes three
            // servers, because in a cluster of two, both servers accept every chosen value.
            has_rivals
                && servers > 1 + u16::from(parameters.snapshot_spans)
                && parameters.snapshots > 0,
            FETCHES,
            steps(Any, fetches),
        ),
        (
            has_rivals && servers > 1,
            SHARES,
            steps(Any, commits_shared_votes),
        ),
        (parameters.transfers > 0, HANDS_OVER, steps(Any, hands_over)),
        (
            parameters.reads > 0,
            READS,
            scoped::views(Any, a_read_completes),
        ),
    ];
    let applicable = all.into_iter().filter(|(applies, ..)| *applies);
    let own = applicable.map(|(_, name, condition)| Property::holds(name, condition));
    let limits = crate::raft::limits(&parameters.of_raft());
    own.chain([queues::within(limits)]).collect()
}

/// The liveness properties, which assume that faults stop. Any minority may stay down forever.
pub(super) fn goals(parameters: &Parameters) -> (Vec<Property<Model>>, Settling<Paxos>) {
    let commands = parameters.commands;
    let are_answered = Box::new(move |view: &View| view.clients.has_answers(commands));
    let goals = Goals {
        // The number of servers, and how many of the first servers must stay up. That is one (the
        // centre) in a star topology, and otherwise none.
        servers: (parameters.servers, parameters.star.into()),
        transfers_end: (parameters.transfers > 0).then_some(ENDS),
        reads_end: (parameters.reads > 0).then_some(ANSWERS_READS),
        retries_end: parameters.persistent.then_some((RESPONDS, are_answered)),
    };
    goals.build()
}

fn of_view(holds: fn(&View) -> bool) -> Condition<Model> {
    scoped::views(All, move |_: &Model, view| holds(view))
}

fn of_applied(holds: fn(&[u8]) -> bool) -> Condition<Model> {
    scoped::processes(All, move |server| holds(applied(server)))
}

fn applied(server: &Server) -> &[u8] {
    server.state().map_or(&[], |it| &it.applied.machine.0)
}

fn leading(server: &Server) -> Option<(&State<Register>, &Leader<Register>)> {
    match server.state()? {
        state @ State {
            role: Role::Leader(leader),
            ..
        } => Some((state, leader)),
        _ => None,
    }
}

// Safety

fn one_value_a_slot(view: &View) -> bool {
    view.chosen.keys().map(|(slot, _)| slot).all_unique()
}

fn only_proposed_values(view: &View) -> bool {
    let asked = view.clients.asked.iter().map(|(proposal, _)| proposal);
    let proposals = view.clients.proposed.keys().chain(asked);
    view.chosen.keys().all(|(_, entry)| {
        let proposal = match *entry {
            Entry::NoOp => return false,
            Entry::OpenSession { client, ticket, .. } => Proposal::OpenSession { client, ticket },
            Entry::Command { origin, command } => Proposal::Command { origin, command },
        };
        *entry == STAR_VOTE.1 || proposals.clone().contains(&proposal)
    })
}

fn has_chosen_values(server: &Server, view: &View) -> bool {
    leading(server).is_none_or(|(leader, _)| {
        view.chosen.iter().all(|((slot, entry), ballot)| {
            *ballot >= leader.promised
                || *slot <= leader.log.before()
                || (leader.log.votes()).any(|(at, _, own)| (at, own) == (*slot, entry))
        })
    })
}

fn replicas_agree(one: &Server, other: &Server) -> bool {
    let both = one.state().zip(other.state());
    both.is_none_or(|(one, other)| one.commit != other.commit || one.applied == other.applied)
}

fn grows(before: &Server, now: &Server) -> bool {
    let commits = before.state().zip(now.state());
    now.durable.promised >= before.durable.promised
        && now.durable.log.last() >= before.durable.log.last()
        && commits.is_none_or(|(before, now)| now.commit >= before.commit)
}

/// A real node sometimes replaces all the records on its disk. It gets the new contents from
/// `Durable::records`, or from `State::durable_with` if it is adding a snapshot. This function
/// checks that both methods preserve the server's durable state.
fn survives_rewriting(server: &Server) -> bool {
    let mut rewritten = Durable::default();
    (server.durable.records().iter()).for_each(|record| rewritten.apply(record));
    let taken = server.state().and_then(|it| Some((it, it.taken.as_ref()?)));
    rewritten == server.durable
        && taken.is_none_or(|(state, snapshot)| {
            let mut expected = server.durable.clone();
            server.pending().for_each(|it| expected.apply(&it.record));
            expected.apply(&Record::Snapshot(snapshot.clone()));
            state.durable_with(snapshot) == expected
        })
}

/// Returns the leader, if a majority is connected to it and follows it.
///
/// Returns `None` if an election may already be under way. There are two signs of an election: a
/// running server has promised a higher ballot, or a pre-vote message in flight could help a rival.
fn steady_leader(model: &Model, state: &ModelState) -> Option<ProcessId> {
    let leaders = state.live().filter(|(id, it)| it.leader(*id) == Some(*id));
    let (leader, own) = leaders.max_by_key(|(_, it)| it.promised)?;
    let follows = |id: ProcessId| {
        let is_cut = model.is_cut(state, leader, id) || model.is_cut(state, id, leader);
        let server = state.processes[id.index()].state();
        !is_cut && server.is_some_and(|it| it.leader(id) == Some(leader))
    };
    let is_threatened = state.live().any(|(_, it)| it.promised > own.promised)
        || state.network.in_flight().any(|it| match it.message {
            Message::PreVote { .. } => it.to != leader,
            Message::RequestPreVote { .. } | Message::RequestPreVoteHolding { .. } => {
                it.from != leader && !follows(it.to)
            }
            _ => false,
        });
    let followers = state.live().filter(|(id, _)| follows(*id)).count();
    (2 * followers > state.processes.len() && !is_threatened).then_some(leader)
}

fn the_leader_stays(
    model: &Model,
    state: &ModelState,
    action: &Action<Paxos>,
    next: &ModelState,
) -> bool {
    let leader = steady_leader(model, state);
    // After lost messages, CheckQuorum may rightly make the leader step down by itself.
    let may_step_down =
        state.drops > 0 && matches!(action, Action::Timeout(id, _) if Some(*id) == leader);
    matches!(action, Action::Partition(_))
        || may_step_down
        || leader.is_none()
        || steady_leader(model, next) == leader
}

// Reachability

/// The state of a candidate before and after the step in which it becomes the leader.
fn elected<'a>(before: &'a Server, now: &'a Server) -> Option<[&'a State<Register>; 2]> {
    let before = before
        .state()
        .filter(|it| matches!(it.role, Role::Candidate(_)))?;
    Some([before, leading(now)?.0])
}

fn adopts(before: &Server, now: &Server) -> bool {
    elected(before, now).is_some_and(|[_, now]| now.log.last() > now.commit)
}

fn commits_shared_votes(before: &Server, now: &Server) -> bool {
    elected(before, now).is_some_and(|[before, now]| now.commit > before.commit)
}

/// True if the leader is transferring leadership to a server that has the whole log.
fn hands_over(_: &Server, now: &Server) -> bool {
    leading(now).is_some_and(|(state, leader)| {
        let target = leader.transfer.and_then(|it| it.to);
        target.is_some_and(|it| leader.progress[it].matched == state.log.last())
    })
}

fn had_a_shorter_log(before: &Server, now: &Server) -> bool {
    elected(before, now).is_some_and(|[before, now]| now.log.last() > before.log.last())
}

fn overwrites(before: &Server, now: &Server) -> bool {
    let (before, now) = (&before.durable.log, &now.durable.log);
    let mut pairs = before.votes().zip(now.votes());
    pairs.any(|((slot, _, old), (same, _, new))| slot == same && old != new)
}

fn fetches(before: &Server, now: &Server) -> bool {
    before
        .state()
        .zip(now.state())
        .is_some_and(|(before, now)| {
            matches!(now.role, Role::Candidate(_)) && now.commit > before.commit
        })
}

fn a_read_completes(model: &Model, view: &View) -> bool {
    let parameters = &model.application().parameters;
    (view.clients).has_read(parameters.commands, parameters.reads)
}
