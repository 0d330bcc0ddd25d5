//! The workload of the membership model. An operator changes the cluster's members, while clients
//! read and write a replicated register.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};
use std::ops::Deref;

use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{
    ClientId, Configuration, Durable, Index, Members, Membership, Message, OrMembership, Origin,
    Output, Proposal, Request, Role, Rules, Stage, State, Term, Ticket, Timer,
};
use quorate_actors::shown::raft as shown;
use quorate_checker::shown::Fact;
use quorate_system::{
    Action, Application, Envelope, Environment, Event, Knowledge, Process, Timers,
};

use super::parameters::Parameters;
use super::{Machine, ModelState, MutatedRaft};
use crate::logs::features::is_exercised;
use crate::raft::predicates::record;
use crate::raft::spent::{is_late, is_rejected};
use crate::register::{History, Operation, Register};
use crate::steps;

/// The search has two rules for discarding obsolete messages. Rule 0 discards late responses. Rule
/// 1, `REJECTED`, discards requests that the receiver will always reject.
///
/// A rejection can still raise the term of the request's sender. Rule 1 therefore applies only once
/// the sender has reached the model's bound on terms.
const REJECTED: usize = 1;

const CLIENT: ClientId = ClientId([0; 16]);

/// The id of the writing client in the register's operation history. Each read counts as a separate
/// client, whose id is the read's `Ticket`. Tickets start at 1.
const WRITER: u16 = 0;

type AnyProposal = Proposal<OrMembership<u8>>;

/// Models the register's clients and an operator who changes the membership.
pub struct Operator {
    parameters: Parameters,
    /// The Raft rules that the servers follow. The model uses the rules to predict a server's
    /// behaviour, such as whether a timeout would start an election.
    pub(super) rules: &'static dyn Rules,
}

impl Deref for Operator {
    type Target = Parameters;

    fn deref(&self) -> &Parameters {
        &self.parameters
    }
}

impl Debug for Operator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.parameters.fmt(f)
    }
}

/// The application's record of a run: the requests that it has submitted, and what the servers have
/// reported. If a server refuses a proposal or a read, the application may submit it again.
#[derive(Clone, Default, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct View {
    /// The leaders of each term.
    pub leaders: BTreeMap<Term, ProcessSet>,
    /// The committed log entries. `committed[index][entry_term]` is the earliest term in which a
    /// server committed that entry. In a correct run, each index has just one entry.
    pub committed: BTreeMap<Index, BTreeMap<Term, Term>>,
    /// How many times each proposal was submitted, not counting the times when it was refused.
    pub proposed: BTreeMap<AnyProposal, u8>,
    session: Option<Index>,
    /// The number of writes for which the client has received a response.
    written: u8,
    reads: BTreeSet<Ticket>,
    snapshots: u8,
    transfers: u8,
    /// The register's history, if there are readers.
    pub(super) history: Option<History>,
}

impl View {
    fn times(&self, proposal: &AnyProposal) -> u8 {
        self.proposed.get(proposal).copied().unwrap_or(0)
    }

    /// The membership changes that were proposed and not refused.
    pub fn changes(&self) -> impl Iterator<Item = Membership> {
        self.proposed.keys().filter_map(|proposal| match proposal {
            Proposal::Command {
                command: OrMembership::Membership(membership),
                ..
            } => Some(*membership),
            _ => None,
        })
    }

    fn withdraw(&mut self, request: &Request<Machine>) {
        match request {
            Request::Propose(proposals) => {
                for proposal in proposals {
                    self.proposed
                        .entry(proposal.clone())
                        .and_modify(|times| *times -= 1);
                }
                self.proposed.retain(|_, times| *times > 0);
            }
            Request::Read(reads) => self.reads.retain(|ticket| !reads.contains(&(*ticket, ()))),
            Request::TakeSnapshot | Request::Compact | Request::Transfer(_) => {}
        }
    }

    fn answer(&mut self, client: u16, reply: &OrMembership<u8>) {
        if let (Some(history), OrMembership::Machine(value)) = (&mut self.history, reply) {
            history.answer(client, *value);
        }
    }
}

/// Returns the first step of a change from the membership `base` to the voters `goal`. If `base`
/// does not allow that change, builds the step anyway, so that leaders also see invalid requests.
fn change(base: Membership, goal: ProcessSet) -> Membership {
    base.change_to(goal).unwrap_or_else(|_| {
        let mut invalid = base;
        (invalid.stage, invalid.next, invalid.used) =
            (Stage::CatchingUp, goal, base.used.either(goal));
        invalid
    })
}

fn proposal_of(membership: Membership) -> AnyProposal {
    Proposal::Command {
        origin: None,
        command: OrMembership::Membership(membership),
    }
}

fn reader(ticket: Ticket) -> u16 {
    u16::try_from(ticket).expect("few readers")
}

impl Operator {
    pub(super) fn new(parameters: Parameters, rules: &'static dyn Rules) -> Self {
        Self { parameters, rules }
    }

    pub(super) fn members(&self, server: &State<Machine>) -> Members {
        server.members(self.voters.0)
    }

    pub(super) fn may_campaign(&self, id: ProcessId, server: &State<Machine>) -> bool {
        self.rules.may_campaign(id, &self.members(server))
    }

    /// Once the network is synchronous, the model suppresses useless elections, because the number
    /// of terms is bounded. An election is useless if no quorum is running. It is also useless if
    /// `server` is a candidate that would receive a leader's heartbeat before timing out.
    fn would_waste_a_term(
        &self,
        state: &ModelState,
        id: ProcessId,
        server: &State<Machine>,
    ) -> bool {
        let sends_heartbeats = |(_, other): (_, &State<Machine>)| {
            matches!(other.role, Role::Leader(_)) && self.members(other).replicas().contains(id)
        };
        !has_quorums(self, state)
            || matches!(server.role, Role::Candidate { .. }) && state.live().any(sends_heartbeats)
    }

    /// Returns a request to replace the initial voters with the first voter set in `--goals`.
    pub(super) fn first_change(&self) -> Request<Machine> {
        Request::Propose(vec![proposal_of(change(self.first(), self.goals.0[0].0))])
    }

    /// Lists the membership changes that the operator may request next. A change may be based on
    /// any past or pending membership, so the leader also sees outdated and premature requests.
    fn changes(&self, view: &View) -> Vec<AnyProposal> {
        let later = view
            .changes()
            .flat_map(|change| [change, change.finished()]);
        let bases = later.chain([self.first()]).collect_vec();
        let goals = self.goals.0.iter().map(|goal| goal.0);
        let goals = goals.filter(|goal| view.changes().all(|change| change.next != *goal));
        let pairs = goals.cartesian_product(bases);
        let pairs = pairs.filter(|(goal, base)| base.next != *goal);
        pairs
            .map(|(goal, base)| change(base, goal))
            .unique()
            .map(proposal_of)
            .collect()
    }

    fn write(&self, view: &View) -> Option<AnyProposal> {
        let command = |origin, value| Proposal::Command {
            origin,
            command: OrMembership::Machine(value),
        };
        if self.proposals == 0 {
            let mut commands = (1..=self.commands).map(|value| command(None, value));
            return commands.find(|command| view.times(command) == 0);
        }
        let value = (view.written < self.commands).then(|| view.written + 1)?;
        let (client, sequence) = (CLIENT, value.into());
        let (proposal, attempts) = match view.session {
            None => (Proposal::OpenSession { client, ticket: 0 }, 1),
            Some(session) => {
                let origin = Origin {
                    client,
                    session,
                    sequence,
                };
                (command(Some(origin), value), self.proposals)
            }
        };
        (view.times(&proposal) < attempts).then_some(proposal)
    }
}

impl Application<MutatedRaft> for Operator {
    type View = View;

    fn recognises(
        &self,
        predicate: &str,
        action: &Action<MutatedRaft>,
        _: &[Event<MutatedRaft>],
    ) -> bool {
        predicate == "snapshot"
            && matches!(
                steps::received(action),
                Some(Message::InstallSnapshot { .. })
            )
    }

    fn initial(&self) -> View {
        let register = Register {
            holds: 0,
            once: false,
        };
        View {
            history: (self.reads > 0).then(|| History::new(register)),
            ..View::default()
        }
    }

    fn is_disruptive(&self, _: &View, _: ProcessId, request: &Request<Machine>) -> bool {
        matches!(request, Request::Transfer(_))
    }

    fn is_exhausted(&self, view: &View) -> bool {
        match self.proposals {
            0 => self.write(view).is_none(),
            _ => view.written == self.commands,
        }
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request<Machine>)>) {
        let proposals = self.changes(view).into_iter().chain(self.write(view));
        let mut to_leaders = proposals.map(|it| Request::Propose(vec![it])).collect_vec();
        let read = (1..=self.reads.into()).find(|ticket| !view.reads.contains(ticket));
        to_leaders.extend(read.map(|ticket| Request::Read(vec![(ticket, ())])));
        if view.transfers < self.transfers {
            to_leaders.push(Request::Transfer(None));
        }
        for server in (0..).map(ProcessId).take(self.servers()) {
            if view
                .leaders
                .values()
                .any(|leaders| leaders.contains(server))
            {
                requests.extend(to_leaders.iter().map(|request| (server, request.clone())));
            }
            if view.snapshots < self.snapshots {
                requests.push((server, Request::Compact));
            }
        }
    }

    fn submitted(&self, view: &View, _: ProcessId, request: &Request<Machine>) -> Option<View> {
        let mut next = view.clone();
        match request {
            Request::Propose(proposals) => {
                for proposal in proposals {
                    *next.proposed.entry(proposal.clone()).or_insert(0) += 1;
                    if let Some(history) = &mut next.history
                        && let Proposal::Command { command, .. } = proposal
                        && let OrMembership::Machine(value) = command
                    {
                        history.invoke(WRITER, Operation::Write(*value));
                    }
                }
            }
            Request::Read(reads) => {
                for (ticket, ()) in reads {
                    next.reads.insert(*ticket);
                    next.history
                        .as_mut()?
                        .invoke(reader(*ticket), Operation::Read);
                }
            }
            Request::Transfer(_) => next.transfers += 1,
            Request::TakeSnapshot | Request::Compact => return None,
        }
        Some(next)
    }

    fn told(&self, view: &View, server: ProcessId, output: &Output<Machine>) -> Option<View> {
        let mut next = view.clone();
        record(&mut next.leaders, &mut next.committed, server, output);
        match output {
            Output::Compacted { .. } => next.snapshots += 1,
            Output::Opened { session, .. } => next.session = next.session.or(Some(*session)),
            Output::Replied { origin, reply } if origin.sequence > view.written.into() => {
                next.written += 1;
                next.answer(WRITER, reply);
            }
            Output::Answered { ticket, reply } => next.answer(reader(*ticket), reply),
            Output::Refused { request, .. } => next.withdraw(request),
            _ => {}
        }
        (next != *view).then_some(next)
    }

    fn facts(
        &self,
        _: &MutatedRaft,
        process: &Process<MutatedRaft>,
        server: &State<Machine>,
    ) -> Vec<Fact> {
        let members = self.members(server);
        let status = match members.is_committed {
            true => "committed",
            false => "not known to be committed",
        };
        let configuration = Fact::new("configuration", format!("{:?}, {status}", members.latest)).meaning(
            "The last configuration in the log (§6). In a joint one, a quorum needs a majority of \
             each set. Servers that are only in the set \u{201c}next\u{201d} are learners.",
        );
        let mut facts = shown::facts(process.id, server, &process.durable);
        facts.insert(1, configuration);
        facts
    }

    fn facts_on_disk(&self, durable: &Durable<Machine>) -> Vec<Fact> {
        shown::facts_on_disk(durable)
    }

    /// Whether a server uses the protocol feature named `feature` in the step from `before` to
    /// `now`. Always false while the server still has the initial membership.
    fn exercises(&self, feature: &str, before: &State<Machine>, now: &State<Machine>) -> bool {
        let (earlier, latest) = (self.members(before).latest, self.members(now).latest);
        let leader = |server: &State<Machine>| match &server.role {
            Role::Leader(leader) => Some((leader.transfer.is_some(), leader.round)),
            _ => None,
        };
        latest != self.first()
            && match feature {
                "three-servers" => true,
                "cancel" => {
                    earlier.stage == Stage::CatchingUp
                        && latest.next == earlier.voters
                        && latest.used == earlier.used
                }
                "sessions" => !now.applied.machine.machine.0.is_empty(),
                "read" => leader(now).is_some_and(|(_, round)| round > 0),
                "transfer" => leader(now).is_some_and(|(is_transferring, _)| is_transferring),
                _ => is_exercised(feature, before, now),
            }
    }

    fn forgets(&self) -> bool {
        true
    }

    /// `TimeoutNow` makes its receiver start an election in the next term. The network drops the
    /// message if that term would exceed the bound on terms.
    fn is_lost(&self, envelope: &Envelope<Message<Machine>>) -> bool {
        matches!(envelope.message, Message::TimeoutNow { term } if term >= self.last_term())
    }

    fn spent_rules(&self) -> usize {
        match self.forgets_spent {
            true => REJECTED + 1,
            false => 0,
        }
    }

    fn is_past_for_sender(
        &self,
        rule: usize,
        _: &Envelope<Message<Machine>>,
        sender: Knowledge<'_, MutatedRaft>,
    ) -> bool {
        rule != REJECTED || sender.durable.term >= self.last_term()
    }

    fn is_past_for_receiver(
        &self,
        rule: usize,
        Envelope { from, message, .. }: &Envelope<Message<Machine>>,
        receiver: Knowledge<'_, MutatedRaft>,
    ) -> bool {
        match rule {
            REJECTED => is_rejected(message, *from, receiver.durable),
            _ => is_late(message, receiver.state, receiver.durable.term),
        }
    }

    fn permits(&self, id: ProcessId, server: &State<Machine>, timer: &Timer) -> bool {
        match timer {
            Timer::Election if self.may_campaign(id, server) => server.term < self.last_term(),
            // This server may not campaign, so the timeout only makes it forget its leader.
            Timer::Election => server.leader(id).is_some(),
            Timer::Heartbeat => self.heartbeats,
            Timer::Silence => true,
        }
    }

    fn may_withhold(&self, id: ProcessId, server: &State<Machine>, timer: &Timer) -> bool {
        let is_limited = self.environment.stabilises || !self.early.0.contains(id);
        // Never suppress a timeout in term 0, because `--start elected` and `--start joint` build
        // their initial state by running the first election.
        *timer == Timer::Election && is_limited && server.term > 0
    }

    fn withholds(
        &self,
        environment: &Environment,
        state: &ModelState,
        id: ProcessId,
        timer: &Timer,
    ) -> bool {
        let server = state.processes[id.index()].state();
        server.is_some_and(|server| {
            self.may_withhold(id, server, timer)
                && match environment.timers {
                    Timers::Accurate => false,
                    _ if state.stable => self.would_waste_a_term(state, id, server),
                    _ => server.term >= self.terms || !self.early.0.contains(id),
                }
        })
    }
}

impl Debug for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcomes = crate::raft::application::View {
            leaders: self.leaders.clone(),
            committed: self.committed.clone(),
            history: self.history.clone(),
            ..Default::default()
        };
        outcomes.fmt(f)
    }
}

pub(super) fn running(state: &ModelState) -> ProcessSet {
    state.live().map(|(id, _)| id).collect()
}

/// Whether the running servers form a quorum. Servers may disagree on the membership, so this must
/// hold for the newest membership in each running server's log. False if all servers are down.
pub(super) fn has_quorums(operator: &Operator, state: &ModelState) -> bool {
    let up = running(state);
    let is_served = |(_, server)| has_majorities(operator.members(server).latest, up);
    !up.is_empty() && state.live().all(is_served)
}

/// Whether `servers` are a quorum (Raft paper, §6). This function does not ask `Rules`, because a
/// mutant (a variant with a deliberate bug) may define quorums wrongly.
pub(super) fn has_majorities(membership: Membership, servers: ProcessSet) -> bool {
    let is_majority = |voters| Configuration { voters }.is_quorum(servers);
    is_majority(membership.voters)
        && (membership.stage != Stage::Joint || is_majority(membership.next))
}
