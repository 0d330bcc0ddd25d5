//! Drives an observed cluster of Raft servers, and writes its transcript.

use std::ops::{Deref, DerefMut};

use quorate::protocol::{self, Input, ProcessId};
use quorate::raft::{
    self, Batch, ClientId, Entries, Entry, Index, Limits, Origin, Position, Proposal, Raft,
    Register, Role, Term, Ticket, Timer,
};

use super::transcript::Transcript;
use crate::observed::{Observed, Observer};
use crate::setters::LimitsSetters;

pub type Effect = protocol::Effect<Observer<Raft<Register>>>;
pub type Envelope = quorate::cluster::Envelope<Message>;
pub type Message = raft::Message<Register>;
pub type Record = raft::Record<Register>;
pub type Durable = raft::Durable<Register>;
pub type Request = raft::Request<Register>;
pub type Output = raft::Output<Register>;
pub type State = raft::State<Register>;
pub type Leader = raft::Leader<Register>;
pub type Follower = raft::Follower;

pub const ONE: ProcessId = ProcessId(0);
pub const TWO: ProcessId = ProcessId(1);
pub const THREE: ProcessId = ProcessId(2);
pub const FOUR: ProcessId = ProcessId(3);
pub const FIVE: ProcessId = ProcessId(4);

pub type Servers = Observed<Raft<Register>>;

pub struct Cluster {
    servers: Servers,
    pub transcript: Transcript,
}

impl Deref for Cluster {
    type Target = Servers;

    fn deref(&self) -> &Servers {
        &self.servers
    }
}

impl DerefMut for Cluster {
    fn deref_mut(&mut self) -> &mut Servers {
        &mut self.servers
    }
}

/// A log whose entries are of these terms. Equal positions hold equal entries.
pub fn log(terms: &[Term]) -> raft::Log<u8> {
    let mut log = raft::Log::default();
    for (index, term) in (1..).zip(terms) {
        log.append(Batch::new(*term, vec![entry(*term, index)]));
    }
    log
}

/// The entry that [`log`] has there.
pub fn entry(term: Term, index: Index) -> Entry<u8> {
    logged(u8::try_from(10 * term + index).expect("small"))
}

/// The entry of a [`command`].
pub fn logged(command: u8) -> Entry<u8> {
    Entry::Command {
        origin: None,
        command,
    }
}

/// Entries of these terms, the first of which comes at `first`, as [`log`] has them.
pub fn entries(first: Index, terms: &[Term]) -> Entries<u8> {
    let before = vec![0; usize::try_from(first - 1).expect("small")];
    let log = log(&[&before, terms].concat());
    log.slice(first, usize::MAX, |_| 1).0
}

/// A disk with a term and such a log.
pub fn disk(term: Term, terms: &[Term]) -> Durable {
    Durable {
        term,
        log: log(terms),
        ..Durable::default()
    }
}

/// A command that nobody has to be answered for.
pub fn command(command: u8) -> Proposal<u8> {
    Proposal::Command {
        origin: None,
        command,
    }
}

/// The client of all sessions, unless a test is about several.
pub const CLIENT: ClientId = ClientId([7; 16]);

/// A command of a session.
pub fn numbered(session: Index, sequence: u64, command: u8) -> Proposal<u8> {
    let origin = Some(origin(session, sequence));
    Proposal::Command { origin, command }
}

/// The origin of a command.
pub fn origin(session: Index, sequence: u64) -> Origin {
    Origin {
        client: CLIENT,
        session,
        sequence,
    }
}

/// To open a session.
pub fn open_session(ticket: u64) -> Proposal<u8> {
    let client = CLIENT;
    Proposal::OpenSession { client, ticket }
}

pub fn position(term: Term, index: Index) -> Position {
    Position { term, index }
}

/// What a leader of this term, which has committed to `commit`, sends.
pub fn append(term: Term, previous: (Term, u64), terms: &[Term], commit: u64) -> Message {
    Message::AppendEntries {
        term,
        previous: position(previous.0, previous.1),
        entries: entries(previous.1 + 1, terms),
        commit,
        round: 0,
    }
}

pub fn appended(term: Term, matched: u64) -> Message {
    Message::Appended {
        term,
        matched,
        round: 0,
    }
}

pub fn not_appended(term: Term, rejected: Index, conflict: Option<Term>, first: Index) -> Message {
    Message::NotAppended {
        term,
        rejected,
        conflict,
        first,
        round: 0,
    }
}

pub fn request_vote(term: Term, last: Position) -> Message {
    Message::RequestVote { term, last }
}

/// The response of a follower that expects chunk `next` of the snapshot that ends at `last`.
pub fn received_up_to(term: Term, last: Position, next: u64) -> Message {
    Message::Received {
        term,
        last,
        next,
        round: 0,
    }
}

pub fn commit_notice(term: Term, last: Position, commit: Index) -> Message {
    Message::Commit { term, last, commit }
}

impl Cluster {
    /// So many servers by the published rules, all up, with empty disks.
    pub fn new(servers: usize) -> Self {
        Self::with_limits(servers, Limits::default())
    }

    pub fn with_limits(servers: usize, limits: Limits) -> Self {
        let raft = Raft::new(servers, limits).expect("a sensible number");
        Self::of(raft, vec![Durable::default(); servers])
    }

    /// Servers that come up with these disks.
    pub fn on(disks: Vec<Durable>) -> Self {
        let raft = Raft::new(disks.len(), Limits::default()).expect("a sensible number");
        Self::of(raft, disks)
    }

    /// Servers of which the first leads in term 1, and everybody knows.
    pub fn led(servers: usize) -> Self {
        Self::led_with(servers, Limits::default())
    }

    pub fn led_with(servers: usize, limits: Limits) -> Self {
        let mut cluster = Self::with_limits(servers, limits);
        cluster.elect_and_settle(ONE);
        cluster
    }

    pub fn of(protocol: Raft<Register>, disks: Vec<Durable>) -> Self {
        Self::each(vec![protocol; disks.len()], disks)
    }

    /// Servers each of which steps its own protocol.
    pub fn each(protocols: Vec<Raft<Register>>, disks: Vec<Durable>) -> Self {
        Self {
            servers: Observed::each(protocols, disks),
            transcript: Transcript::off(),
        }
    }

    /// What a live server knows.
    pub fn state(&self, id: ProcessId) -> &State {
        self.servers.state(id).expect("a live server")
    }

    pub fn leads(&self, id: ProcessId) -> bool {
        matches!(self.servers.state(id), Some(state) if matches!(state.role, Role::Leader(_)))
    }

    pub fn leader(&self, id: ProcessId) -> &Leader {
        match &self.state(id).role {
            Role::Leader(leader) => leader,
            other => panic!("not a leader: {other:?}"),
        }
    }

    pub fn follower(&self, id: ProcessId) -> &Follower {
        match &self.state(id).role {
            Role::Follower(follower) => follower,
            other => panic!("not a follower: {other:?}"),
        }
    }

    pub fn is_candidate(&self, id: ProcessId) -> bool {
        matches!(self.state(id).role, Role::Candidate { .. })
    }

    /// What a server's state machine holds.
    pub fn applied(&self, id: ProcessId) -> &[u8] {
        &self.state(id).applied.machine.0
    }

    /// The terms of a server's log.
    pub fn terms(&self, id: ProcessId) -> Vec<Term> {
        let log = &self.state(id).log;
        log.entries().map(|(term, _)| term).collect()
    }

    /// Steps a server, and whatever that brings at once: records that are durable, and reports of it. Returns what it
    /// wanted done.
    pub fn step(&mut self, me: ProcessId, input: Input<Raft<Register>>) -> Vec<Effect> {
        self.drive(me, |servers| servers.input(me, input))
    }

    /// Acts on one server, and returns the effects of its steps.
    fn drive(&mut self, me: ProcessId, act: impl FnOnce(&mut Servers)) -> Vec<Effect> {
        let Self {
            servers,
            transcript,
        } = self;
        let first = servers.transitions(me).len();
        // A fast disk is flushed here, so that the transcript shows each flush between the steps.
        let is_slow = std::mem::replace(&mut servers.disks_are_slow, true);
        transcript.record(servers, me, act);
        while !is_slow && servers.pending(me) > 0 {
            transcript.record(servers, me, |servers| servers.flush(me, usize::MAX));
        }
        servers.disks_are_slow = is_slow;
        servers.effects(me, first)
    }

    /// Makes the oldest pending records of a server durable: so many, if there are.
    pub fn flush(&mut self, me: ProcessId, records_max: usize) {
        self.transcript.happens(|| {
            let records = if records_max == 1 {
                "record"
            } else {
                "records"
            };
            format!("{}'s pending {records} durable", name(me))
        });
        assert!(self.is_up(me), "{me:?} is down");
        self.drive(me, |servers| servers.flush(me, records_max));
    }

    /// Makes all pending records of all servers durable.
    pub fn flush_all(&mut self) {
        for server in self.ids() {
            while self.pending(server) > 0 {
                self.flush(server, usize::MAX);
            }
        }
    }

    /// Comes up with what is on disk.
    pub fn start(&mut self, me: ProcessId) -> Vec<Effect> {
        self.transcript.happens(|| format!("{} starts", name(me)));
        assert!(!self.is_up(me), "{me:?} is up");
        self.drive(me, |servers| servers.restart(me))
    }

    /// Forgets all but the disk.
    pub fn crash(&mut self, me: ProcessId) {
        self.transcript.happens(|| format!("{} crashes", name(me)));
        self.servers.crash(me);
    }

    pub fn restart(&mut self, me: ProcessId) -> Vec<Effect> {
        self.crash(me);
        self.start(me)
    }

    pub fn fire(&mut self, me: ProcessId, timer: Timer) -> Vec<Effect> {
        let happens = || format!("{}'s timer {timer:?} fires", name(me));
        self.transcript.happens(happens);
        self.step(me, Input::Timeout(timer))
    }

    pub fn campaign(&mut self, me: ProcessId) -> Vec<Effect> {
        self.fire(me, Timer::Election)
    }

    pub fn beat(&mut self, me: ProcessId) -> Vec<Effect> {
        self.fire(me, Timer::Heartbeat)
    }

    pub fn submit(&mut self, me: ProcessId, request: Request) -> Vec<Effect> {
        let happens = || format!("a client submits {request:?} to {}", name(me));
        self.transcript.happens(happens);
        self.step(me, Input::Submit(request))
    }

    pub fn propose(
        &mut self,
        me: ProcessId,
        proposals: impl IntoIterator<Item = Proposal<u8>>,
    ) -> Vec<Effect> {
        self.submit(me, Request::Propose(proposals.into_iter().collect()))
    }

    pub fn read(&mut self, me: ProcessId, ticket: Ticket) -> Vec<Effect> {
        self.submit(me, Request::Read(vec![(ticket, ())]))
    }

    pub fn compact(&mut self, me: ProcessId) -> Vec<Effect> {
        self.submit(me, Request::Compact)
    }

    /// A message arrives, which was in flight or was not.
    pub fn receive(&mut self, from: ProcessId, to: ProcessId, message: Message) -> Vec<Effect> {
        self.transcript
            .happens(|| format!("{} receives {message:?} from {}", name(to), name(from)));
        self.step(to, Input::Receive { from, message })
    }

    /// Delivers what is at this place of the network. Whoever is down gets nothing.
    pub fn deliver_at(&mut self, place: usize) -> Vec<Effect> {
        let Envelope { from, to, message } = self.in_flight.remove(place).expect("a message");
        match self.is_up(to) {
            true => self.receive(from, to, message),
            false => {
                self.transcript
                    .happens(|| format!("{message:?} from {} is not delivered", name(from)));
                Vec::new()
            }
        }
    }

    /// Delivers the oldest message from one to another.
    pub fn deliver(&mut self, from: ProcessId, to: ProcessId) -> Vec<Effect> {
        let mut network = self.in_flight.iter();
        let place = network.position(|envelope| (envelope.from, envelope.to) == (from, to));
        self.deliver_at(place.expect("a message in flight"))
    }

    /// Delivers, in order, until nothing is in flight.
    pub fn settle(&mut self) {
        while !self.in_flight.is_empty() {
            self.deliver_at(0);
        }
    }

    /// Delivers, in order, what goes between these servers, until nothing does. The rest stays in flight.
    pub fn settle_among(&mut self, servers: &[ProcessId]) {
        let is_among = |envelope: &Envelope| {
            servers.contains(&envelope.from) && servers.contains(&envelope.to)
        };
        while let Some(place) = self.in_flight.iter().position(is_among) {
            self.deliver_at(place);
        }
    }

    /// Loses what is in flight and like this.
    pub fn lose(&mut self, mut is_lost: impl FnMut(&Envelope) -> bool) {
        let (lost, rest) = std::mem::take(&mut self.in_flight)
            .into_iter()
            .partition::<Vec<_>, _>(|envelope| is_lost(envelope));
        self.in_flight = rest.into();
        for Envelope { from, to, message } in lost {
            self.transcript.happens(|| {
                format!(
                    "the network loses {message:?} from {} to {}",
                    name(from),
                    name(to)
                )
            });
        }
    }

    pub fn lose_all(&mut self) {
        self.lose(|_| true);
    }

    /// Campaigns, and everybody answers. Nothing that it sends as a leader is delivered yet.
    pub fn elect(&mut self, me: ProcessId) {
        self.campaign(me);
        for other in self.ids() {
            if other != me && self.is_up(other) {
                self.round_trip(me, other);
            }
        }
        assert!(self.leads(me), "{:?}", self.state(me));
    }

    pub fn campaign_and_settle(&mut self, me: ProcessId) {
        self.campaign(me);
        self.settle();
    }

    /// Campaigns, and delivers only the messages between `servers`.
    pub fn campaign_among(&mut self, me: ProcessId, servers: &[ProcessId]) {
        self.campaign(me);
        self.settle_among(servers);
    }

    pub fn elect_and_settle(&mut self, me: ProcessId) {
        self.elect(me);
        self.settle();
    }

    pub fn beat_and_settle(&mut self, me: ProcessId) {
        self.beat(me);
        self.settle();
    }

    pub fn propose_and_settle(
        &mut self,
        me: ProcessId,
        proposals: impl IntoIterator<Item = Proposal<u8>>,
    ) {
        self.propose(me, proposals);
        self.settle();
    }

    /// Delivers the oldest message from `from` to `to`, and then the oldest in the other direction.
    pub fn round_trip(&mut self, from: ProcessId, to: ProcessId) {
        self.deliver(from, to);
        self.deliver(to, from);
    }

    /// Begins a part of the transcript.
    pub fn part(&mut self, title: &str) {
        self.transcript.part(title);
    }

    /// The one message in flight from one to another, taken out.
    pub fn take(&mut self, from: ProcessId, to: ProcessId) -> Message {
        let messages = self.in_flight(from, to);
        assert_eq!(messages.len(), 1, "{messages:?}");
        let is_other = |envelope: &Envelope| (envelope.from, envelope.to) != (from, to);
        self.in_flight.retain(is_other);
        messages.into_iter().next().expect("one")
    }
}

/// Limits under which a log keeps nothing that a snapshot covers, so that a follower that lacks it is sent the snapshot.
pub fn without_tail() -> Limits {
    Limits::default().with_tail_bytes_max(0)
}

/// A server's name for people.
pub fn name(server: ProcessId) -> String {
    format!("server {}", server.0 + 1)
}

/// What effects say that is to be told.
pub fn told(effects: &[Effect]) -> Vec<Output> {
    let outputs = effects.iter().filter_map(|effect| match effect {
        Effect::Emit(output) => Some(output.clone()),
        _ => None,
    });
    outputs.collect()
}

/// What effects say that is to be sent.
pub fn sent(effects: &[Effect]) -> Vec<(ProcessId, Message)> {
    let messages = effects.iter().filter_map(|effect| match effect {
        Effect::Send { to, message } => Some((*to, message.clone())),
        _ => None,
    });
    messages.collect()
}

/// Whether effects start this timer anew.
pub fn sets(effects: &[Effect], timer: Timer) -> bool {
    effects.contains(&Effect::SetTimer(timer))
}

/// What effects force to disk.
pub fn forced(effects: &[Effect]) -> Vec<Record> {
    let records = effects.iter().filter_map(|effect| match effect {
        Effect::Persist(record) => Some(record.clone()),
        _ => None,
    });
    records.collect()
}
