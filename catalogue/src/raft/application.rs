//! Models the clients of a register replicated by Raft, and records the outputs they receive.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::ops::Deref;

use quorate::protocol::{Permute, ProcessId, ProcessSet, Protocol};
use quorate::raft::{
    Batch, ClientId, Durable, Entry, Index, Message, Origin, Output, Proposal, Register, Request,
    Role, State, Term, Ticket, Timer,
};
use quorate_actors::shown::raft as shown;
use quorate_checker::shown::Fact;
use quorate_system::framework::RequestOrder;
use quorate_system::{
    Action, Application, Envelope, Environment, Event, Interned, Knowledge, Process, SystemState,
    Timers,
};

use super::other_terms::with_other_terms;
use super::parameters::Parameters;
use super::predicates::{indexed, record};
use super::spent::{is_late, is_rejected};
use crate::register::{self, History, Operation};
use crate::steps;

/// A message with its sender and its receiver.
type Posted = Envelope<Message<Register>>;

/// The search discards obsolete messages by numbered rules. Rule 0 discards responses that arrive
/// too late to matter. Rule 1, `REJECTED`, discards requests that the receiver will always reject.
///
/// A rejection could still raise the sender's term. Rule 1 therefore applies only after the sender
/// has reached the model's bound on terms.
const REJECTED: usize = 1;

/// The clients, which request writes, reads and log compactions.
#[derive(Clone, Debug)]
pub struct Clients(pub Parameters);

impl Deref for Clients {
    type Target = Parameters;

    fn deref(&self) -> &Parameters {
        &self.0
    }
}

/// The clients' record of their requests and of the servers' outputs.
#[derive(Clone, Default, Eq, Hash, PartialEq, Permute)]
pub struct View {
    /// The servers that have led each term. In a correct run, a term has at most one leader.
    pub leaders: BTreeMap<Term, ProcessSet>,
    /// `committed[index][term]` describes the log entry with that index and term. The value is the
    /// earliest term in which a server reported the entry as committed. In a correct run, only one
    /// log entry is committed at each index.
    pub committed: BTreeMap<Index, BTreeMap<Term, Term>>,
    /// How often each proposal was made. If a server refuses a proposal, the count is decremented
    /// so that the client retries, except with `--requests any`. With `--persistent`, proposals are
    /// recorded in the field `asked` instead.
    pub proposed: BTreeMap<Proposal<u8>, u8>,
    /// The proposals of clients that retry at every leader (`--persistent`). Each proposal is
    /// paired with the term of the leader that received it.
    pub asked: BTreeSet<(Proposal<u8>, Term)>,
    /// The ids of the read requests that were made and not refused.
    pub reads: BTreeSet<Ticket>,
    /// The number of log compactions that the servers have reported.
    pub snapshots: u8,
    /// The servers that were asked to take a snapshot, but not yet to compact their logs.
    pub taking: ProcessSet,
    /// The number of requested leadership transfers.
    pub transfers: u8,
    /// Maps the id of each writer's `OpenSession` request to the session that it opened.
    pub sessions: BTreeMap<Ticket, Index>,
    /// The history of reads and writes, if clients use sessions. Each operation has its own client
    /// id in the history. The writes are numbered first, from 0, and then the reads.
    pub history: Option<History>,
}

impl View {
    pub(super) fn told(
        &mut self,
        clients: &Clients,
        process: ProcessId,
        output: &Output<Register>,
    ) {
        match output {
            Output::Leads { .. } | Output::Committed { .. } => {
                record(&mut self.leaders, &mut self.committed, process, output);
            }
            Output::Compacted { .. } => self.snapshots += 1,
            Output::Opened { ticket, session } => {
                self.sessions.entry(*ticket).or_insert(*session);
            }
            Output::Replied { origin, reply } => {
                let answered = self.commands().find(|(own, _)| own == origin);
                self.answered(answered.map(|(_, command)| u64::from(command) - 1), *reply);
            }
            Output::Answered { ticket, reply } => {
                self.answered(Some(u64::from(clients.commands) + ticket), *reply);
            }
            Output::Refused { request, .. } => match request {
                // With `--requests any`, clients do not retry a refused proposal.
                Request::Propose(_) if clients.requests == RequestOrder::Any => {}
                Request::Propose(entries) => entries.iter().for_each(|entry| self.refused(entry)),
                Request::Read(reads) => reads.iter().for_each(|(ticket, ())| {
                    self.reads.remove(ticket);
                }),
                Request::TakeSnapshot | Request::Compact | Request::Transfer(_) => {}
            },
            Output::Ended { .. } | Output::Malformed { .. } | Output::Alarm(_) => {}
        }
    }

    /// Whether at most one server has led each term.
    pub(crate) fn has_one_leader_a_term(&self) -> bool {
        self.leaders.values().all(|led| led.len() == 1)
    }

    /// Whether all entries committed at the same index have the same term.
    pub(crate) fn has_one_entry_an_index(&self) -> bool {
        self.committed.values().all(|terms| terms.len() == 1)
    }

    fn refused(&mut self, entry: &Proposal<u8>) {
        if let Some(times) = self.proposed.get_mut(entry) {
            *times -= 1;
            if *times == 0 {
                self.proposed.remove(entry);
            }
        }
    }

    fn answered(&mut self, client: Option<u64>, holds: u8) {
        let client = client.and_then(|client| u16::try_from(client).ok());
        if let (Some(history), Some(client)) = (&mut self.history, client) {
            history.answer(client, holds);
        }
    }

    pub(crate) fn has_answer(&self, client: u8) -> bool {
        let client = client.into();
        let history = self.history.as_ref();
        history.is_some_and(|history| history.invoked(client) > 0 && !history.waits(client))
    }

    /// Whether every write has received a response. `commands` is the model's number of writes.
    pub(crate) fn has_answers(&self, commands: u8) -> bool {
        (0..commands).all(|client| self.has_answer(client))
    }

    /// Whether some read has received a response. `commands` and `reads` are the numbers of writes
    /// and reads in the model. The history numbers the reads after the writes.
    pub(crate) fn has_read(&self, commands: u8, reads: u8) -> bool {
        (commands..commands.saturating_add(reads)).any(|client| self.has_answer(client))
    }

    fn commands(&self) -> impl Iterator<Item = (Origin, u8)> {
        let asked = self.asked.iter().map(|(entry, _)| entry);
        self.proposed
            .keys()
            .chain(asked)
            .filter_map(|entry| match entry {
                Proposal::Command { origin, command } => Some(((*origin)?, *command)),
                Proposal::OpenSession { .. } => None,
            })
    }

    fn origin(&self, command: u8) -> Option<Origin> {
        let proposed = self.commands().find(|(_, other)| *other == command);
        proposed.map(|(origin, _)| origin)
    }

    fn times(&self, entry: &Proposal<u8>) -> u8 {
        self.proposed.get(entry).copied().unwrap_or(0)
    }

    pub(crate) fn last_led(&self, server: ProcessId) -> Option<Term> {
        let mut led = self.leaders.iter().rev();
        led.find_map(|(term, servers)| servers.contains(server).then_some(*term))
    }

    /// Whether `entry` was proposed to `server` in the last term that `server` led.
    fn was_asked(&self, server: ProcessId, entry: &Proposal<u8>) -> bool {
        let term = self.last_led(server);
        term.is_some_and(|term| self.asked.contains(&(entry.clone(), term)))
    }
}

impl Clients {
    /// Whether `server` is down from the start of the run.
    pub(crate) fn is_absent(&self, server: ProcessId) -> bool {
        server.0 >= self.servers - self.absent
    }

    /// The request, if any, that `server` may receive at any time under `--requests any`. Server 0
    /// gets command 1, server 1 gets command 2, and so on until the commands run out.
    pub(crate) fn any_order(&self, server: ProcessId) -> Option<Request<Register>> {
        let command = u8::try_from(server.0 + 1).ok()?;
        let origin = None;
        let is_asked = command <= self.commands;
        is_asked.then(|| Request::Propose(vec![Proposal::Command { origin, command }]))
    }

    /// The proposals that may be made next.
    fn entries(&self, view: &View) -> Vec<Proposal<u8>> {
        if self.proposals == 0 {
            // Propose the commands in order. A refusal resets a command's count in `view` to 0, so
            // that command is proposed again.
            let mut commands = (1..=self.commands).map(|command| Proposal::Command {
                origin: None,
                command,
            });
            let next = commands.find(|command| view.times(command) == 0);
            return Vec::from_iter(next);
        }
        let clients = (0..self.commands).flat_map(|number| self.entries_of(view, number));
        let guessed = view.sessions.get(&0).filter(|_| self.stranger);
        let forged = guessed.map(|session| command(STRANGER, *session, FORGED));
        let forged = forged.filter(|entry| view.times(entry) == 0);
        clients.chain(forged).collect()
    }

    /// The proposals that may be made next to get command `number` (counted from 0) executed.
    ///
    /// Every command needs a session. Either a new client first proposes `OpenSession`, or the
    /// client that completed the previous command sends this command in its existing session.
    fn entries_of(&self, view: &View, number: u8) -> Vec<Proposal<u8>> {
        let (ticket, value) = (Ticket::from(number), number + 1);
        let client = client_id(ticket);
        let open = Proposal::OpenSession { client, ticket };
        let in_session = |origin| Proposal::Command {
            origin: Some(origin),
            command: value,
        };
        let mut entries = match (view.origin(value), view.sessions.get(&ticket)) {
            (Some(origin), _) => vec![in_session(origin)],
            (None, Some(session)) => vec![command(client, *session, value)],
            (None, None) => {
                let is_opening =
                    view.times(&open) > 0 || view.asked.iter().any(|(e, _)| *e == open);
                let previous = view.origin(number);
                let previous = previous.filter(|_| !is_opening && view.has_answer(number - 1));
                let next = previous.map(|origin| Origin {
                    sequence: origin.sequence + 1,
                    ..origin
                });
                [open].into_iter().chain(next.map(in_session)).collect()
            }
        };
        // Whether the client that sent command `number` has also sent the following command. If so,
        // command `number` may arrive again even though it was answered. This models a delayed
        // retry.
        let is_followed = || {
            let next = value.checked_add(1).and_then(|next| view.origin(next));
            !self.persistent && next.is_some_and(|origin| origin.sequence > 1)
        };
        entries.retain(|entry| {
            let times = match entry {
                Proposal::OpenSession { .. } => 1,
                Proposal::Command { .. } => self.proposals,
            };
            (self.persistent || view.times(entry) < times)
                && (!view.has_answer(number) || is_followed())
        });
        entries
    }

    /// True if the server is up or if it may recover.
    pub(crate) fn takes_part<P: Protocol>(
        &self,
        environment: &Environment,
        server: ProcessId,
        process: &Process<P>,
    ) -> bool {
        !self.is_absent(server) && (environment.recovery || process.is_up())
    }

    /// True if `term` exceeds some server's term by at least `ahead_max`. Servers that are
    /// permanently down do not count. When terms are unbounded, the model stops a server that is
    /// this far ahead from starting another election.
    pub(crate) fn is_far_ahead<P>(
        &self,
        environment: &Environment,
        state: &SystemState<P, Self>,
        term: Term,
    ) -> bool
    where
        P: Protocol<Durable = Durable<Register>> + 'static,
        Self: Application<P>,
    {
        let processes = state
            .processes()
            .filter(|(server, process)| self.takes_part(environment, *server, process));
        let last = processes.map(|(_, process)| process.durable.term).min();
        last.is_some_and(|last| term >= last + self.ahead_max)
    }

    fn may_read(&self, view: &View) -> bool {
        !self.reads_last || view.has_answers(self.commands)
    }
}

/// Whether any server has ever been leader. A past leader is recognised by a no-op on some disk,
/// because each leader begins its term with a no-op.
pub fn somebody_has_led<P>(state: &SystemState<P, Clients>) -> bool
where
    P: Protocol<State = State<Register>, Durable = Durable<Register>> + 'static,
    Clients: Application<P>,
{
    let leads = |knows: &State<Register>| matches!(knows.role, Role::Leader(_));
    state.live().any(|(_, knows)| leads(knows))
        || state.processes().any(|(_, process)| {
            let mut entries = process.durable.log.entries();
            entries.any(|(_, entry)| *entry == Entry::NoOp)
        })
}

fn client_id(ticket: Ticket) -> ClientId {
    ClientId(u128::from(ticket).to_le_bytes())
}

/// The id of a client that tries to use another client's session.
const STRANGER: ClientId = ClientId([u8::MAX; 16]);
/// The command that `STRANGER` sends.
pub(crate) const FORGED: u8 = u8::MAX;

fn command(client: ClientId, session: Index, command: u8) -> Proposal<u8> {
    let origin = Some(Origin {
        client,
        session,
        sequence: 1,
    });
    Proposal::Command { origin, command }
}

impl<P> Application<P> for Clients
where
    P: Protocol<
            Request = Request<Register>,
            Output = Output<Register>,
            State = State<Register>,
            Message = Message<Register>,
            Durable = Durable<Register>,
            Timer = Timer,
        >,
{
    type View = View;

    fn facts(&self, _: &P, process: &Process<P>, knows: &State<Register>) -> Vec<Fact> {
        shown::facts(process.id, knows, &process.durable)
    }

    fn facts_on_disk(&self, durable: &Durable<Register>) -> Vec<Fact> {
        shown::facts_on_disk(durable)
    }

    fn is_disruptive(&self, _: &View, _: ProcessId, request: &Request<Register>) -> bool {
        matches!(request, Request::Transfer(_))
    }

    fn is_exhausted(&self, view: &View) -> bool {
        match self.proposals {
            0 => self.entries(view).is_empty(),
            _ => (1..=self.commands).all(|command| view.origin(command).is_some()),
        }
    }

    fn exercises(&self, feature: &str, before: &State<Register>, now: &State<Register>) -> bool {
        let mut entries = now.log.entries().map(|(_, entry)| entry);
        match feature {
            "two-commands" => now.applied.machine.0.len() > 1,
            "stranger" => entries.any(|entry| {
                matches!(
                    entry,
                    Entry::Command {
                        command: FORGED,
                        ..
                    }
                )
            }),
            _ => crate::logs::features::is_exercised(feature, before, now),
        }
    }

    fn recognises(&self, predicate: &str, action: &Action<P>, events: &[Event<P>]) -> bool
    where
        P: 'static,
    {
        match (predicate, steps::received(action)) {
            // Predicate names count servers from 1, but process ids start at 0.
            ("append-at-2", Some(Message::AppendEntries { .. })) => steps::is_at(action, 1),
            ("append-at-3", Some(Message::AppendEntries { .. })) => steps::is_at(action, 2),
            ("transfer-election", Some(Message::RequestVoteInTransfer { .. })) => true,
            ("batch", _) => {
                matches!(steps::submitted(action), Some(Request::Propose(all)) if all.len() > 1)
            }
            ("heartbeat", _) => steps::fired(action) == Some(&Timer::Heartbeat),
            ("denied-vote", _) => steps::sent(events).any(|message| {
                matches!(
                    message,
                    Message::Vote { granted: false, .. } | Message::PreVote { granted: false, .. }
                )
            }),
            ("answer", _) => {
                steps::outputs(events).any(|output| matches!(output, Output::Answered { .. }))
            }
            _ => false,
        }
    }

    fn initial(&self) -> View {
        let register = register::Register {
            holds: 0,
            once: false,
        };
        View {
            history: (self.proposals > 0).then(|| History::new(register)),
            ..View::default()
        }
    }

    fn disk(&self, server: ProcessId) -> Durable<Register> {
        let mut durable = Durable::default();
        if self.first_lags {
            durable.term = 1;
            if server.0 > 0 {
                let entry = Entry::Command {
                    origin: None,
                    command: 1,
                };
                durable.log.append(Batch::new(1, vec![entry]));
            }
        }
        durable
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request<Register>)>) {
        let servers = (0..self.servers).map(ProcessId);
        if self.requests == RequestOrder::Any {
            let asked = servers.filter_map(|server| Some((server, self.any_order(server)?)));
            requests.extend(asked.filter(|(_, request)| match request {
                Request::Propose(entries) => entries.iter().all(|entry| view.times(entry) == 0),
                _ => false,
            }));
            return;
        }
        let entries = self.entries(view);
        for server in servers {
            if view.leaders.values().any(|led| led.contains(server)) {
                let open = entries.iter();
                let open = open.filter(|entry| !view.was_asked(server, entry));
                let propose =
                    |entry: &Proposal<u8>| (server, Request::Propose(vec![entry.clone()]));
                requests.extend(open.map(propose));
                let reads_here = self.reads_at == 0 || server.0 < self.reads_at;
                let mut tickets = 0..Ticket::from(self.reads);
                let next = tickets.find(|ticket| !view.reads.contains(ticket));
                if let Some(ticket) = next.filter(|_| reads_here && self.may_read(view)) {
                    requests.push((server, Request::Read(vec![(ticket, ())])));
                }
                // A leadership transfer starts a new term, so allow none if the leader's term has
                // reached the bound `self.terms`.
                let is_last_term = view.last_led(server) >= Some(self.terms);
                if view.transfers < self.transfers && !is_last_term {
                    let others = (0..self.servers).map(ProcessId).filter(|to| *to != server);
                    let to = others.map(Some).chain([None]);
                    requests.extend(to.map(|to| (server, Request::Transfer(to))));
                }
            }
            let snapshots = usize::from(view.snapshots) + view.taking.len();
            if view.taking.contains(server) {
                requests.push((server, Request::Compact));
            } else if snapshots < usize::from(self.snapshots) {
                let request = match self.takes_first {
                    true => Request::TakeSnapshot,
                    false => Request::Compact,
                };
                requests.push((server, request));
            }
        }
    }

    fn submitted(
        &self,
        view: &View,
        process: ProcessId,
        request: &Request<Register>,
    ) -> Option<View> {
        let mut next = view.clone();
        match request {
            Request::Propose(entries) => {
                for entry in entries {
                    match view.last_led(process).filter(|_| self.persistent) {
                        Some(term) => {
                            next.asked.insert((entry.clone(), term));
                        }
                        None => *next.proposed.entry(entry.clone()).or_insert(0) += 1,
                    }
                    if let (Some(history), Proposal::Command { command, .. }) =
                        (&mut next.history, entry)
                    {
                        let client = u16::from(*command) - 1;
                        if *command != FORGED && history.invoked(client) == 0 {
                            history.invoke(client, Operation::Write(*command));
                        }
                    }
                }
            }
            Request::Read(reads) => {
                next.reads.extend(reads.iter().map(|(ticket, ())| *ticket));
                for (ticket, ()) in reads {
                    let client = u16::from(self.commands) + u16::try_from(*ticket).expect("few");
                    if let Some(history) = &mut next.history {
                        history.invoke(client, Operation::Read);
                    }
                }
            }
            Request::TakeSnapshot => next.taking.insert(process),
            Request::Compact if view.taking.contains(process) => next.taking.remove(process),
            Request::Compact => return None,
            Request::Transfer(_) => next.transfers += 1,
        }
        Some(next)
    }

    fn told(&self, view: &View, process: ProcessId, output: &Output<Register>) -> Option<View> {
        // With unbounded terms (`terms == 0`), record nothing. The search renumbers the terms in
        // servers and messages, so a term recorded here would become stale.
        if self.terms == 0 {
            return None;
        }
        let mut next = view.clone();
        next.told(self, process, output);
        (next != *view).then_some(next)
    }

    fn forgets(&self) -> bool {
        true
    }

    fn is_lost(&self, envelope: &Posted) -> bool {
        let is_absent = |server| self.is_absent(server);
        let is_hub = |server: ProcessId| server.0 == 0;
        is_absent(envelope.from)
            || is_absent(envelope.to)
            || self.hub && !is_hub(envelope.from) && !is_hub(envelope.to)
            || !self.replicates
                && matches!(
                    envelope.message,
                    Message::AppendEntries { .. }
                        | Message::Commit { .. }
                        | Message::InstallSnapshot { .. }
                )
    }

    fn spent_rules(&self) -> usize {
        match (self.forgets_spent, self.terms) {
            (false, _) => 0,
            // The result is the number of rules for discarding obsolete messages. The last rule, at
            // index `REJECTED`, needs a bound on terms. `--terms 0` sets none, so omit that rule.
            (true, 0) => REJECTED,
            (true, _) => REJECTED + 1,
        }
    }

    fn is_past_for_sender(&self, rule: usize, _: &Posted, sender: Knowledge<'_, P>) -> bool {
        rule != REJECTED || sender.durable.term >= self.terms + self.terms_left
    }

    fn is_past_for_receiver(
        &self,
        rule: usize,
        envelope: &Posted,
        receiver: Knowledge<'_, P>,
    ) -> bool {
        let Envelope { from, message, .. } = envelope;
        match rule {
            REJECTED => is_rejected(message, *from, receiver.durable),
            _ => is_late(message, receiver.state, receiver.durable.term),
        }
    }

    fn with_other_numbers(&self, sent: &[Interned<Posted>]) -> Vec<Posted> {
        match self.terms {
            0 => with_other_terms(sent),
            _ => Vec::new(),
        }
    }

    /// `--search merging` merges states that differ only in their messages, which can cause
    /// spurious violations. To limit the merging, this function gives a key to each important
    /// message: a vote request, a granted vote or a replicated command. Two states merge only if
    /// their messages have the same set of keys.
    fn merge_key(&self, envelope: &Posted) -> Option<u64> {
        let hasher = BuildHasherDefault::<DefaultHasher>::new();
        match &envelope.message {
            Message::RequestVote { .. }
            | Message::RequestVoteInTransfer { .. }
            | Message::Vote { granted: true, .. } => Some(hasher.hash_one(envelope)),
            Message::AppendEntries {
                previous, entries, ..
            } => {
                let all = indexed(*previous, entries);
                let commands = all.filter(|(_, _, entry)| **entry != Entry::NoOp);
                commands.last().map(|command| hasher.hash_one(command))
            }
            _ => None,
        }
    }

    /// Estimates how far a server has advanced, so that the search can expand early states first.
    ///
    /// The search adds up the estimates of all servers, and then adds the size of the clients'
    /// state. The factor 12 makes the servers count more than the clients in that sum.
    fn progress(&self, server: Knowledge<'_, P>) -> u32 {
        let Durable { term, log, .. } = server.durable;
        u32::try_from(12 * (term + log.last().index)).unwrap_or(u32::MAX)
    }

    fn permits(&self, process: ProcessId, knows: &State<Register>, timer: &Timer) -> bool {
        match timer {
            Timer::Election if self.is_absent(process) => false,
            Timer::Election => self.terms == 0 || knows.term < self.terms + self.terms_left,
            Timer::Heartbeat | Timer::Silence => self.heartbeats,
        }
    }

    fn may_withhold(&self, _: ProcessId, knows: &State<Register>, timer: &Timer) -> bool {
        *timer == Timer::Election && knows.term >= self.terms
    }

    fn withholds(
        &self,
        environment: &Environment,
        state: &SystemState<P, Self>,
        process: ProcessId,
        timer: &Timer,
    ) -> bool
    where
        P: 'static,
    {
        let knows = state.processes[process.index()].state();
        let Some(knows) = knows.filter(|_| *timer == Timer::Election) else {
            return false;
        };
        match self.terms {
            0 if somebody_has_led(state) => true,
            // The last two arms block elections to keep terms small. Skip those arms once faults
            // have ended. Skip them with accurate timers too: servers then campaign one at a time,
            // so a leader is elected before any server's term gets far ahead of the others.
            _ if state.stable || environment.timers == Timers::Accurate => false,
            0 => self.is_far_ahead(environment, state, knows.term),
            terms => knows.term >= terms,
        }
    }
}

impl Debug for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (term, led) in &self.leaders {
            write!(f, "term {term} led by ")?;
            let names = led.iter().map(|server| format!("server {}", server.0 + 1));
            write!(f, "{}; ", names.collect::<Vec<_>>().join(" and "))?;
        }
        let committed = self.committed.iter().map(|(index, terms)| {
            let terms: Vec<String> = terms.keys().map(Term::to_string).collect();
            format!("entry {index} (term {})", terms.join(" and "))
        });
        let committed: Vec<String> = committed.collect();
        match committed.is_empty() {
            true => write!(f, "nothing committed"),
            false => write!(f, "committed {}", committed.join(", ")),
        }?;
        register::append(f, self.history.as_ref(), |value| value)
    }
}
