//! Gives the service one interface to both logs.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::RefUnwindSafe;

use quorate::protocol::{ProcessId, Protocol};
use quorate::replicated_log::{self, Alarm, Entries, Index, Position, Term, Timer};
use quorate::timing::Timeouts;
use quorate::{multi_paxos, raft};
use quorate_actors::assertions::Assertions;
use quorate_actors::logs::waits;
use quorate_actors::shown;
use quorate_actors::{multi_paxos as paxos_model, raft as raft_model};
use quorate_checker::shown::Fact;
use stateright::actor::Id;

use super::machine::{Entry, Machine, Output, Replicated, Request};
use super::membership;
use super::scenario::{FIRST_LEADER, FIRST_TERM, Scenario};
use super::view::{Leader, View};

/// Raft as the log of a service with the machine `M`.
pub type Raft<M> = raft::Raft<Replicated<M>, &'static dyn raft::Rules>;

/// Multi-Paxos as the log of a service with the machine `M`.
pub type MultiPaxos<M> = multi_paxos::MultiPaxos<Replicated<M>, &'static dyn multi_paxos::Rules>;

/// [`Raft`] or [`MultiPaxos`]. Other packages cannot implement this trait.
pub trait Log:
    Protocol<
        State: Send + Sync,
        Durable: Send + Sync,
        Request = Request<Self::Machine>,
        Output: Into<Output<Self::Machine>>,
        Timer = Timer,
    > + Clone
    + Send
    + Sync
    + 'static
{
    /// The service's state machine.
    type Machine: Machine;
    /// The protocol's `Rules`, as a trait object.
    type Rules: ?Sized;
    /// The past elections and commits, as far as the log's invariants need them.
    type History: Clone + Debug + Hash + PartialEq + Send + Sync;

    /// The protocol's word for the period of one leader.
    const ROUND: &str = "term";
    /// The protocol's word for a position in the log.
    const POSITION: &str = "index";
    /// Whether the log supports membership changes.
    const CHANGES_MEMBERS: bool;
    /// Whether the log can serve reads from a lease.
    const HAS_LEASES: bool;
    /// The largest factor by which failed elections stretch the timeouts.
    const BACK_OFF_MAX: u32;

    /// One server's protocol, with the nodes' options.
    fn of_server(id: ProcessId, scenario: &Scenario, rules: &'static Self::Rules) -> Self;

    /// The assertions of the log's own model.
    fn assertions(scenario: &Scenario) -> Assertions<Self>;

    /// The durations of the timers.
    fn timeouts(
        scenario: &Scenario,
    ) -> impl Timeouts<Self::State, Timer> + Debug + RefUnwindSafe + Send + Sync + 'static;

    /// The term for which the server `id` campaigns if it is in `term`.
    fn next_term(term: Term, id: ProcessId, servers: u8) -> Term;

    /// The parts of a state that both logs have.
    fn view(id: ProcessId, state: &Self::State) -> View<'_, Self::Machine>;

    /// The alarm that has stopped the server, if any.
    fn alarm(state: &Self::State) -> Option<Alarm>;

    /// A sentence that says what the server `id` waits for, if anything.
    fn describe_wait(id: Id, state: &Self::State) -> Option<String>;

    /// The term of a leader's reminder, and the entry whose acknowledgement it recalls.
    fn reminder(message: &Self::Message) -> Option<(Term, Position)>;

    /// The entries that a leader sends in `message`, each with the leader's term and its index.
    fn sent_entries(message: &Self::Message) -> Vec<(Position, &Entry<Self::Machine>)>;

    /// Whether a server ignores a message in this state and in all later ones.
    fn is_spent(state: &Self::State, message: &Self::Message) -> bool;

    /// What a node delivers while `message` is arriving, unless that has no payload.
    fn keep_alive(message: &Self::Message) -> Option<Self::Message>;

    /// The history when the search begins.
    fn first_history() -> Self::History;

    /// The history after a server's output, or `None` if the output does not concern it.
    fn record(history: &Self::History, server: Id, output: &Self::Output) -> Option<Self::History>;

    /// Forgets all but the last `count` committed entries.
    fn keep_commits(history: &mut Self::History, count: usize);

    /// Forgets all elections.
    fn forget_leaders(history: &mut Self::History);

    /// Formats the history for a counterexample.
    fn show_history(history: &Self::History) -> String;

    /// What the Explorer shows of the server `id`. A server that is down has no `state`.
    fn facts(id: Id, state: Option<&Self::State>, disk: Option<&Self::Durable>) -> Vec<Fact>;
}

impl<M: Machine> Log for Raft<M> {
    type Machine = M;
    type Rules = dyn raft::Rules;
    type History = raft_model::History;

    const CHANGES_MEMBERS: bool = true;
    const HAS_LEASES: bool = true;
    const BACK_OFF_MAX: u32 = 4;

    fn of_server(id: ProcessId, scenario: &Scenario, rules: &'static Self::Rules) -> Self {
        Self::with_rules(scenario.all_servers(), scenario.limits(id), rules)
            .and_then(|it| it.with_voters(scenario.first_voters()))
            .expect("the scenario is valid")
            .with_lag_max(scenario.lag.into())
            .with_leases(scenario.leases)
            .deployed(&scenario.settings.timeouts())
    }

    fn timeouts(
        scenario: &Scenario,
    ) -> impl Timeouts<Self::State, Timer> + Debug + RefUnwindSafe + Send + Sync + 'static {
        scenario.settings
    }

    fn assertions(scenario: &Scenario) -> Assertions<Self> {
        let (voters, limits) = (scenario.first_voters(), scenario.limits(FIRST_LEADER));
        let mut extensions = scenario.settings.raft_extensions();
        extensions.leases = scenario.leases;
        let all = raft_model::assertions(voters, extensions, limits);
        if scenario.changes_members() {
            membership::add_assertions(all, voters).assert(
                membership::MINIMUM_RESTARTS,
                membership::restarts_minimum_timeout,
            )
        } else {
            all
        }
    }

    fn show_history(history: &Self::History) -> String {
        format!("{history:?}")
    }

    fn facts(id: Id, state: Option<&Self::State>, disk: Option<&Self::Durable>) -> Vec<Fact> {
        shown::raft::of_actor(id, state, disk)
    }

    fn next_term(term: Term, _: ProcessId, _: u8) -> Term {
        term + 1
    }

    fn view(id: ProcessId, state: &Self::State) -> View<'_, M> {
        let leader = match &state.role {
            raft::Role::Leader(leader) => Some(Leader {
                inherited: leader.first - 1,
                has_lease: matches!(leader.lease, raft::Lease::Running { .. }),
                progress: &leader.progress,
                reads_begun: leader.round,
                pending_reads: &leader.reads,
                is_transferring: leader.transfer.is_some(),
                heard: leader.heard,
                unanswered: leader.unanswered,
            }),
            _ => None,
        };
        let first = state.log.before().index + 1;
        let mut entries = Vec::with_capacity((state.log.last().index + 1 - first) as usize);
        for (index, (term, entry)) in (first..).zip(state.log.entries()) {
            entries.push((Position { term, index }, entry));
        }
        View {
            id,
            term: state.term,
            is_pre_candidate: matches!(state.role, raft::Role::PreCandidate { .. }),
            is_candidate: matches!(state.role, raft::Role::Candidate { .. }),
            leader,
            snapshot: state.snapshot.as_deref(),
            taken: state.taken.as_ref().map(|it| it.last),
            entries,
            last: state.log.last().index,
            commit: state.commit,
            applied: &state.applied,
        }
    }

    fn alarm(state: &Self::State) -> Option<Alarm> {
        state.alarm
    }

    fn describe_wait(id: Id, state: &Self::State) -> Option<String> {
        waits::in_raft(id, state)
    }

    fn reminder(message: &Self::Message) -> Option<(Term, Position)> {
        match *message {
            raft::Message::Reminder { term, acknowledged } => Some((term, acknowledged)),
            _ => None,
        }
    }

    fn sent_entries(message: &Self::Message) -> Vec<(Position, &Entry<M>)> {
        match message {
            raft::Message::AppendEntries {
                term,
                previous,
                entries,
                ..
            } => numbered(*term, previous.index, entries),
            _ => Vec::new(),
        }
    }

    fn is_spent(state: &Self::State, message: &Self::Message) -> bool {
        raft_model::is_spent(state, message)
    }

    fn keep_alive(message: &Self::Message) -> Option<Self::Message> {
        match message {
            raft::Message::AppendEntries { entries, .. } if entries.is_empty() => None,
            _ => message.keep_alive(),
        }
    }

    fn first_history() -> Self::History {
        let elected = Output::<M>::Leads { term: FIRST_TERM };
        Self::record(&Default::default(), FIRST_LEADER.index().into(), &elected)
            .expect("the history records elections")
    }

    fn record(history: &Self::History, server: Id, output: &Output<M>) -> Option<Self::History> {
        history.after(server, output)
    }

    fn keep_commits(history: &mut Self::History, count: usize) {
        history.keep_commits(count);
    }

    fn forget_leaders(history: &mut Self::History) {
        history.forget_leaders();
    }
}

impl<M: Machine> Log for MultiPaxos<M> {
    type Machine = M;
    type Rules = dyn multi_paxos::Rules;
    type History = BTreeSet<(Index, Entry<M>)>;

    const ROUND: &str = "ballot";
    const POSITION: &str = "slot";
    const CHANGES_MEMBERS: bool = false;
    const HAS_LEASES: bool = false;
    const BACK_OFF_MAX: u32 = 16;

    fn of_server(id: ProcessId, scenario: &Scenario, rules: &'static Self::Rules) -> Self {
        multi_paxos::MultiPaxos::new(scenario.all_servers(), scenario.limits(id))
            .expect("the scenario is valid")
            .by_rules(rules)
            .deployed(&scenario.settings.timeouts())
    }

    fn timeouts(
        scenario: &Scenario,
    ) -> impl Timeouts<Self::State, Timer> + Debug + RefUnwindSafe + Send + Sync + 'static {
        scenario.settings
    }

    fn assertions(scenario: &Scenario) -> Assertions<Self> {
        let extensions = scenario.settings.multi_paxos_extensions();
        let limits = scenario.limits(FIRST_LEADER);
        paxos_model::assertions::service_assertions(scenario.servers, extensions, limits)
    }

    fn show_history(history: &Self::History) -> String {
        format!("{{{}}}", paxos_model::in_words(history).join(", "))
    }

    fn facts(id: Id, state: Option<&Self::State>, disk: Option<&Self::Durable>) -> Vec<Fact> {
        shown::multi_paxos::of_actor(id, state, disk)
    }

    fn next_term(term: Term, id: ProcessId, servers: u8) -> Term {
        multi_paxos::Rules::ballot(&multi_paxos::Published, term, id, servers.into())
    }

    fn view(id: ProcessId, state: &Self::State) -> View<'_, M> {
        let leader = match &state.role {
            multi_paxos::Role::Leader(leader) => Some(Leader {
                inherited: leader.recovered,
                has_lease: false,
                progress: &leader.progress,
                reads_begun: leader.round,
                pending_reads: &leader.reads,
                is_transferring: leader.transfer.is_some(),
                heard: leader.heard,
                unanswered: leader.unanswered,
            }),
            _ => None,
        };
        let votes = state
            .log
            .votes()
            .filter(|(slot, ..)| *slot > state.log.before());
        let entries = votes.map(|(index, term, entry)| (Position { term, index }, entry));
        View {
            id,
            term: state.promised,
            is_pre_candidate: matches!(state.role, multi_paxos::Role::PreCandidate(_)),
            is_candidate: matches!(state.role, multi_paxos::Role::Candidate(_)),
            leader,
            snapshot: state.snapshot.as_deref(),
            taken: state.taken.as_ref().map(|it| it.last),
            entries: entries.collect(),
            last: state.log.last(),
            commit: state.commit,
            applied: &state.applied,
        }
    }

    fn alarm(state: &Self::State) -> Option<Alarm> {
        state.alarm
    }

    fn describe_wait(id: Id, state: &Self::State) -> Option<String> {
        waits::in_multi_paxos(id, state)
    }

    fn reminder(message: &Self::Message) -> Option<(Term, Position)> {
        match *message {
            multi_paxos::Message::Reminder {
                ballot: term,
                acknowledged: index,
            } => Some((term, Position { term, index })),
            _ => None,
        }
    }

    fn sent_entries(message: &Self::Message) -> Vec<(Position, &Entry<M>)> {
        let term = message.ballot();
        if let Some((index, value)) = message.resent_value() {
            return vec![(Position { term, index }, value)];
        }
        match message {
            multi_paxos::Message::Accept { after, entries, .. } => numbered(term, *after, entries),
            _ => Vec::new(),
        }
    }

    fn is_spent(state: &Self::State, message: &Self::Message) -> bool {
        paxos_model::is_spent(state, message)
    }

    fn keep_alive(message: &Self::Message) -> Option<Self::Message> {
        match message {
            multi_paxos::Message::Accept { entries, .. } if entries.is_empty() => None,
            multi_paxos::Message::Promise { votes, .. } if votes.is_empty() => None,
            _ => message.keep_alive(),
        }
    }

    fn first_history() -> Self::History {
        BTreeSet::new()
    }

    fn record(history: &Self::History, _: Id, output: &Self::Output) -> Option<Self::History> {
        paxos_model::with_chosen(history, output)
    }

    fn keep_commits(history: &mut Self::History, count: usize) {
        while history.len() > count {
            history.pop_first();
        }
    }

    fn forget_leaders(_: &mut Self::History) {}
}

/// Gives each of `entries` its index, of which the first follows `after`.
fn numbered<C>(
    term: Term,
    after: Index,
    entries: &Entries<C>,
) -> Vec<(Position, &replicated_log::Entry<C>)> {
    let mut all = Vec::new();
    for (number, entry) in (1..).zip(entries.batches().flat_map(|batch| batch.iter())) {
        let index = after + number;
        all.push((Position { term, index }, entry));
    }
    all
}
