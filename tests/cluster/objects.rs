//! Replicated objects on nodes that are killed, paused and cut off: what their clients see is as consistent as the atlas says, and
//! what was acknowledged is everywhere in the end. Nodes with a bug are found by the same means.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::num::NonZeroU16;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use quorate::consistency::{
    self, Budget, Consistency, Register, RegisterRequest, RegisterResponse, Verdict, judge,
};
use quorate::mutant::{Mutated, RewriteRecovered, unforced};
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::operation_based::{self, OperationBased};
use quorate::replication::primary_backup::{self, PrimaryBackup, Reads, Replication};
use quorate::replication::quorum::{self, QuorumRegisters, Repair, Tags};
use quorate::replication::state_based::{self, StateBased};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{Output, Request, SetWrite};
use quorate_node::environment::{now, sleep};
use quorate_node::links::Condition;
use quorate_node::replication::{
    CAUSAL_REGISTERS, Client, Counters, MERGED_COUNTERS, MERGED_REGISTERS, MERGED_SETS, Objects,
    PRIMARY_BACKUP_REGISTERS, QUORUM_REGISTERS, Registers, ReplicationSettings, Service, Sets,
    T_CONNECTED_REGISTERS,
};
use quorate_node::runtime::{Readiness, Site};
use quorate_node::transport::{Address, CallError};
use quorate_simulation::harness::{Boot, Exit};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::failure::{Failure, Violation};
use crate::place::{CLUSTER, Place};
use crate::processes::Processes;
use crate::{Program, promises};

/// How many operations each client makes while a fault comes and goes: so few that every history can be judged.
const OPERATIONS: u64 = 50;
/// How many registers all clients write. Of the others each is written by one client, and read by all.
const SHARED: u32 = 2;
/// The longest pause between two operations of a client.
const PAUSE: Duration = Duration::from_millis(10);
/// How long clients work before a fault.
const BEFORE: Duration = Duration::from_millis(150);
/// How long a fault lasts.
const LASTING: Duration = Duration::from_millis(400);
/// How much later messages arrive by a slow link.
const SLOWNESS: Duration = Duration::from_millis(100);
/// Of five nodes, of which the first three have replicas. What node 3 writes arrives at replica 0 first. Node 4 reads there, and so sees
/// it; 1 and 2 read from each other, and do not see it yet.
const SLOW_LINKS: [(u16, u16); 5] = [(3, 1), (3, 2), (4, 2), (1, 0), (2, 0)];
/// The time after which a client gives up a request.
const TURN: Duration = Duration::from_millis(800);
/// How long what must come about may take.
const PATIENCE: Duration = Duration::from_secs(20);
/// Far more than a history of this length needs.
const BUDGET: Budget = Budget { steps: 50_000_000 };

/// Replicated objects, as nodes run them.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum Kind {
    PrimaryBackup,
    Asynchronous,
    ReadsAnywhere,
    TConnected,
    /// With two processes that have no replica: their reads show what happens without write-back.
    Abd,
    LastWriterWins,
    AnyReplica,
    CausalMemory,
    MergedRegisters,
    MergedSets,
    MergedCounters,
}

/// A bug of a node.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum Bug {
    None,
    AcknowledgesBeforeTheSync,
    ReadsWithoutWriteBack,
    /// The clock by which writes are ordered begins anew in a restart.
    ClockRestarts,
    /// The numbers by which the primary knows repeated requests begin anew in a restart.
    TicketsRestart,
}

/// Each bug, and the kinds in which it must be found.
pub const BUGS: &[(&str, Bug, &[Kind])] = &[
    (
        "replicated objects that are acknowledged before the sync are found",
        Bug::AcknowledgesBeforeTheSync,
        &[
            Kind::PrimaryBackup,
            Kind::TConnected,
            Kind::Abd,
            Kind::AnyReplica,
            Kind::CausalMemory,
            Kind::MergedRegisters,
            Kind::MergedSets,
        ],
    ),
    (
        "reads that skip their write-back are found",
        Bug::ReadsWithoutWriteBack,
        &[Kind::Abd],
    ),
    (
        "a clock that begins anew in a restart is found",
        Bug::ClockRestarts,
        &[Kind::AnyReplica, Kind::CausalMemory, Kind::MergedRegisters],
    ),
    (
        "tickets that begin anew in a restart are found",
        Bug::TicketsRestart,
        &[Kind::PrimaryBackup],
    ),
];

/// The arguments of a node.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Arguments {
    place: Place,
    kind: Kind,
    bug: Bug,
}

impl Kind {
    /// Registers of each kind.
    pub const REGISTERS: [Self; 9] = [
        Self::PrimaryBackup,
        Self::Asynchronous,
        Self::ReadsAnywhere,
        Self::TConnected,
        Self::Abd,
        Self::LastWriterWins,
        Self::AnyReplica,
        Self::CausalMemory,
        Self::MergedRegisters,
    ];

    pub fn nodes(self) -> u16 {
        match self {
            Self::Abd => 5,
            _ => 3,
        }
    }

    /// The name in handshakes.
    pub fn handshake(self) -> &'static str {
        match self {
            Self::PrimaryBackup | Self::Asynchronous | Self::ReadsAnywhere => {
                PRIMARY_BACKUP_REGISTERS
            }
            Self::TConnected => T_CONNECTED_REGISTERS,
            Self::Abd | Self::LastWriterWins | Self::AnyReplica => QUORUM_REGISTERS,
            Self::CausalMemory => CAUSAL_REGISTERS,
            Self::MergedRegisters => MERGED_REGISTERS,
            Self::MergedSets => MERGED_SETS,
            Self::MergedCounters => MERGED_COUNTERS,
        }
    }

    /// The strongest consistency models that the atlas promises: those of the instance that it is computed from.
    fn promises(self) -> &'static [Consistency] {
        match self {
            Self::PrimaryBackup => promises::SYNCHRONOUS_BACKUPS,
            Self::Asynchronous => promises::ASYNCHRONOUS_BACKUPS,
            Self::ReadsAnywhere => promises::READS_AT_BACKUPS,
            Self::TConnected => promises::T_CONNECTED,
            Self::Abd => promises::ABD,
            Self::LastWriterWins => promises::LAST_WRITER_WINS,
            Self::AnyReplica => promises::ANY_REPLICA,
            Self::CausalMemory => promises::CAUSAL_MEMORY,
            Self::MergedRegisters => promises::MERGED_REGISTERS,
            Self::MergedSets | Self::MergedCounters => &[],
        }
    }
}

fn primary_backup(replication: Replication, reads: Reads) -> PrimaryBackup<String, Bytes> {
    let configuration = primary_backup::Configuration {
        processes: 3,
        backups: 2,
        replication,
        reads,
    };
    PrimaryBackup::new(configuration).expect("a configuration that makes sense")
}

struct NeverWritesBack;

impl quorum::Rules for NeverWritesBack {
    fn writes_back(&self, _: quorate::protocol::ProcessSet, _: u16) -> bool {
        false
    }
}

fn quorums(
    bug: Bug,
    configuration: quorum::Configuration,
) -> QuorumRegisters<String, Bytes, &'static dyn quorum::Rules> {
    let rules: &'static dyn quorum::Rules = match bug {
        Bug::ReadsWithoutWriteBack => &NeverWritesBack,
        _ => &quorum::Published,
    };
    QuorumRegisters::with_rules(configuration, rules).expect("a configuration that makes sense")
}

/// Quorums of this size, where the last writer wins.
fn last_writer_wins(size: u16) -> quorum::Configuration {
    quorum::Configuration {
        read_quorum: size,
        write_quorum: size,
        tags: Tags::Clock,
        repair: Repair::Background,
        hands_off: true,
        ..quorum::Configuration::linearizable(3)
    }
}

/// Runs a node until it is killed.
pub async fn run(Arguments { place, kind, bug }: Arguments) {
    let store = place.store(kind.handshake(), true);
    let site = place.site(kind.handshake(), store, None).await;
    let ended = run_at(Start {
        site,
        kind,
        bug,
        boot: None,
    })
    .await;
    ended.expect("a disk that works");
}

/// A real node, or a simulated one if it has a `boot`.
pub struct Start {
    pub site: Site,
    pub kind: Kind,
    pub bug: Bug,
    pub boot: Option<Boot>,
}

pub async fn run_at(arguments: Start) -> Result<(), Exit> {
    let three = NonZeroU16::new(3).expect("it is 3");
    let forgets_tags = |_, durable: &mut quorum::Durable<String, Bytes>| {
        let versions = durable.0.values_mut();
        versions.for_each(|version| version.tag.number = 0);
    };
    match arguments.kind {
        Kind::PrimaryBackup => {
            let protocol = primary_backup(Replication::Synchronous, Reads::Primary);
            serve::<Registers, _>(arguments, protocol, |_, _| ()).await
        }
        Kind::Asynchronous => {
            let protocol = primary_backup(Replication::Asynchronous, Reads::Primary);
            serve::<Registers, _>(arguments, protocol, |_, _| ()).await
        }
        Kind::ReadsAnywhere => {
            let protocol = primary_backup(Replication::Synchronous, Reads::Any);
            serve::<Registers, _>(arguments, protocol, |_, _| ()).await
        }
        Kind::TConnected => {
            serve::<Registers, _>(arguments, TConnected::new(three), |_, _| ()).await
        }
        Kind::Abd => {
            let configuration = quorum::Configuration {
                coordinators: 2,
                ..quorum::Configuration::linearizable(3)
            };
            let protocol = quorums(arguments.bug, configuration);
            serve::<Registers, _>(arguments, protocol, forgets_tags).await
        }
        Kind::LastWriterWins => {
            let protocol = quorums(arguments.bug, last_writer_wins(2));
            serve::<Registers, _>(arguments, protocol, forgets_tags).await
        }
        Kind::AnyReplica => {
            let protocol = quorums(arguments.bug, last_writer_wins(1));
            serve::<Registers, _>(arguments, protocol, forgets_tags).await
        }
        Kind::CausalMemory => {
            let protocol = OperationBased::<_, operation_based::Register<Bytes>>::new(three);
            let forgets_clock = |_, durable: &mut operation_based::Durable<_, _>| {
                durable.clock = Default::default();
            };
            serve::<Registers, _>(arguments, protocol, forgets_clock).await
        }
        Kind::MergedRegisters => {
            let protocol = StateBased::<_, state_based::LastWriterWins<Bytes>>::new(three);
            serve::<Registers, _>(arguments, protocol, |_, durable| {
                let copies = durable.0.values_mut();
                let states = copies.filter_map(|copy| copy.state.as_mut());
                states.for_each(|state| state.tag.number = 0);
            })
            .await
        }
        Kind::MergedSets => {
            let protocol = StateBased::<_, state_based::ObservedRemoveSet<Bytes>>::new(three);
            serve::<Sets, _>(arguments, protocol, |_, _| ()).await
        }
        Kind::MergedCounters => {
            let protocol = StateBased::<_, state_based::Counter>::new(three);
            serve::<Counters, _>(arguments, protocol, |_, _| ()).await
        }
    }
}

async fn serve<O, P>(
    start: Start,
    protocol: P,
    clock_restarts: RewriteRecovered<P>,
) -> Result<(), Exit>
where
    O: Objects,
    P: Protocol<Request = Request<String, O::Write>, Output = Output<O::Value>>,
    P::Message: Send + 'static,
    P::State: Send + 'static,
{
    let Start {
        site, bug, boot, ..
    } = start;
    let mut protocol = Mutated::of(protocol);
    if bug == Bug::AcknowledgesBeforeTheSync {
        protocol.effects = Some(|_, _, effects| unforced(effects, |_| true));
    }
    if bug == Bug::ClockRestarts {
        protocol.recovered = Some(clock_restarts);
    }
    let opened = match bug {
        Bug::TicketsRestart => 0,
        _ => site.store.opened(),
    };
    let settings = ReplicationSettings {
        resend: Duration::from_millis(50),
    };
    let service = Service::<O, P::State>::new(settings, opened);
    let node = site.assemble(protocol, service).await?;
    match boot {
        Some(boot) => boot.run(node).await,
        None => Ok(node
            .run(CancellationToken::new(), &Readiness::default())
            .await?),
    }
}

/// A fault of nodes or links.
#[derive(Clone, Copy, Debug)]
enum Fault {
    OneKilled,
    AllKilled,
    OnePaused,
    OneCutOff,
    /// Some links are slow.
    LinksUneven,
}

impl Bug {
    /// The violations that this bug causes in objects of this kind.
    pub fn violations(self, kind: Kind) -> &'static [Violation] {
        match (self, kind) {
            (Self::None, _) => &[],
            (_, Kind::MergedSets | Kind::MergedCounters) => &[Violation::LostWrite],
            (Self::ReadsWithoutWriteBack, _) => &[Violation::InconsistentHistory],
            // The primary mistakes a new write for a repeated one. It drops the write, or
            // acknowledges it without applying it.
            (Self::TicketsRestart, _) => &[Violation::IgnoredWrite, Violation::InconsistentHistory],
            // A restarted node reuses the numbers of earlier writes, so replicas may also ignore
            // its later writes permanently.
            (Self::AcknowledgesBeforeTheSync | Self::ClockRestarts, _) => {
                &[Violation::InconsistentHistory, Violation::Divergence]
            }
        }
    }

    /// The faults that show this bug; all faults, if there is no bug.
    fn faults(self) -> [Fault; 6] {
        match self {
            Self::AcknowledgesBeforeTheSync => [Fault::AllKilled; 6],
            Self::ReadsWithoutWriteBack => [Fault::LinksUneven; 6],
            Self::ClockRestarts | Self::TicketsRestart => [Fault::OneKilled; 6],
            Self::None => [
                Fault::AllKilled,
                Fault::OneKilled,
                Fault::OnePaused,
                Fault::OneCutOff,
                Fault::LinksUneven,
                Fault::AllKilled,
            ],
        }
    }
}

impl Fault {
    async fn befall(self, processes: &mut Processes) {
        let one = fastrand::u16(processes.all());
        match self {
            Self::OneKilled => {
                processes.kill(one);
                sleep(LASTING).await;
                processes.restart(one);
            }
            Self::AllKilled => {
                processes.kill_all();
                processes.all().for_each(|node| processes.restart(node));
            }
            Self::OnePaused => {
                processes.pause(one, true);
                sleep(LASTING).await;
                processes.pause(one, false);
            }
            Self::OneCutOff => {
                processes.links_of(one, Condition::Cut);
                sleep(LASTING).await;
                processes.links_of(one, Condition::Good);
            }
            Self::LinksUneven => {
                let all = processes.all();
                for (from, to) in SLOW_LINKS {
                    if all.contains(&from) && all.contains(&to) {
                        processes.link_to(from, to, Condition::Slow(SLOWNESS));
                    }
                }
                sleep(2 * LASTING).await;
                all.for_each(|node| processes.links_of(node, Condition::Good));
            }
        }
    }
}

/// Real or simulated nodes, and their faults.
pub trait Faulty {
    const CLUSTER: &str;
    /// The rounds after which clients add to a new set or counter. Each write sends the whole set.
    const ROUNDS_PER_OBJECT: u64 = u64::MAX;

    fn addresses(&self) -> Vec<Address>;

    /// Repeats `work` while the next faults begin and end. Returns their name, or `None` if no fault
    /// is left.
    async fn next_faults(&mut self, work: impl AsyncFnMut()) -> Option<String>;
}

struct RealNodes {
    processes: Processes,
    faults: std::array::IntoIter<Fault, 6>,
}

impl Faulty for RealNodes {
    const CLUSTER: &str = CLUSTER;

    fn addresses(&self) -> Vec<Address> {
        self.processes
            .addresses
            .iter()
            .map(|it| (*it).into())
            .collect()
    }

    async fn next_faults(&mut self, mut work: impl AsyncFnMut()) -> Option<String> {
        let fault = self.faults.next()?;
        let befall = async {
            sleep(BEFORE).await;
            fault.befall(&mut self.processes).await;
        };
        tokio::join!(work(), befall);
        Some(format!("{fault:?}"))
    }
}

/// A client at each node.
fn clients<O: Objects, N: Faulty>(kind: Kind, nodes: &N, patience: Duration) -> Vec<Client<O>> {
    let client = |node| {
        Client::new(
            N::CLUSTER,
            kind.handshake(),
            nodes.addresses(),
            node,
            patience,
        )
    };
    (0..kind.nodes()).map(ProcessId).map(client).collect()
}

/// The value of a register: `None` before the first write.
type Value = Option<u64>;
type History = consistency::History<RegisterRequest<Value>, RegisterResponse<Value>>;

/// A client of registers, and what all have seen.
struct Worker<'a> {
    client: &'a Client<Registers>,
    session: u32,
    /// How many there are.
    sessions: u32,
    /// Names of registers begin with it.
    round: usize,
    history: Arc<Mutex<History>>,
}

impl Worker<'_> {
    fn note(&self, event: impl FnOnce(&mut History) -> Result<(), consistency::HistoryError>) {
        let mut history = self.history.lock().unwrap_or_else(PoisonError::into_inner);
        event(&mut history).expect("events in order");
    }

    async fn work(self) {
        let (session, own) = (self.session, SHARED + self.session);
        for number in 0..OPERATIONS {
            let register = match fastrand::u8(..4) {
                0 => fastrand::u32(..SHARED),
                1 => SHARED + fastrand::u32(..self.sessions),
                _ => own,
            };
            let name = format!("{}-{register}", self.round);
            let value = u64::from(session) * OPERATIONS + number;
            let may_write = register < SHARED || register == own;
            let request = match may_write && fastrand::bool() {
                true => RegisterRequest::Write(Some(value)),
                false => RegisterRequest::Read,
            };
            self.note(|history| history.invoke(session, register, request.clone()));
            let answer = match request {
                RegisterRequest::Read => {
                    let read = self.client.read(name).await;
                    read.map(|value| RegisterResponse::Value(value.map(|value| number_of(&value))))
                }
                _ => {
                    let written = self.client.write(name, value.to_string().into()).await;
                    written.map(|()| RegisterResponse::Written)
                }
            };
            self.note(|history| match answer {
                Ok(response) => history.respond(session, response),
                Err(CallError::NotDone { .. }) => history.fail(session),
                Err(CallError::Unknown { .. }) => history.give_up(session),
            });
            sleep(PAUSE.mul_f64(fastrand::f64())).await;
        }
    }
}

fn number_of(value: &Bytes) -> u64 {
    let text = std::str::from_utf8(value).expect("what was written");
    text.parse().expect("what was written")
}

/// Clients of registers work through all faults: what they have seen is judged for each.
async fn registers_withstand(kind: Kind, mut nodes: impl Faulty) -> Result<String, Failure> {
    let (mut answered, mut unknown, mut round) = (0, 0, 0);
    loop {
        let (clients, mut histories) = (clients(kind, &nodes, TURN), Vec::new());
        let work = async || {
            let history = Arc::new(Mutex::new(History::new()));
            round += 1;
            let workers = (0..).zip(&clients).map(|(session, client)| {
                let worker = Worker {
                    client,
                    session,
                    sessions: kind.nodes().into(),
                    round,
                    history: Arc::clone(&history),
                };
                worker.work()
            });
            join_all(workers).await;
            histories.push(history.lock().unwrap().clone());
        };
        let Some(fault) = nodes.next_faults(work).await else {
            break;
        };
        for history in histories {
            let operations = history.operations();
            let ended = operations.iter().filter(|it| it.returned.is_some()).count();
            answered += ended;
            unknown += operations.len() - ended;
            check(kind, &history).map_err(|failure| failure.during(&fault))?;
        }
        settles(kind, &nodes, round)
            .await
            .map_err(|failure| failure.during(&fault))?;
    }
    match answered > unknown {
        true => Ok(format!(
            "{answered} operations answered, {unknown} whose outcome is unknown"
        )),
        false => Err("clients were hardly served".to_owned().into()),
    }
}

/// That a history keeps what is promised.
fn check(kind: Kind, history: &History) -> Result<(), Failure> {
    let register = Register { initial: None };
    for &model in kind.promises() {
        let verdicts = judge(model, &register, history.operations(), BUDGET);
        for verdict in verdicts.map_err(|error| error.to_string())?.into_values() {
            match verdict {
                Verdict::Holds(_) => {}
                Verdict::Undecided => {
                    return Err(format!("whether it is {model} is undecided").into());
                }
                Verdict::Violated(violation) => {
                    let mut told = format!("it is not {model}:");
                    for operation in violation.operations {
                        write!(told, "\n  {operation:?}").expect("memory");
                    }
                    return Err(Violation::InconsistentHistory.shown_by(told));
                }
            }
        }
    }
    Ok(())
}

/// That what one node writes all see, each in its turn.
async fn settles(kind: Kind, nodes: &impl Faulty, fault: usize) -> Result<(), Failure> {
    let clients = clients::<Registers, _>(kind, nodes, PATIENCE);
    for (node, writer) in clients.iter().enumerate() {
        let value = Bytes::from(format!("{fault}-{node}"));
        let written = writer.write("settled".into(), value.clone()).await;
        if let Err(error) = written {
            let message = format!("node {node} does not write: {error}");
            let is_ignored = node > 0
                && matches!(error, CallError::Unknown { .. })
                && writer.read("settled".into()).await.is_ok()
                && clients[0].write("settled".into(), value).await.is_ok();
            return Err(match is_ignored {
                true => Violation::IgnoredWrite.shown_by(message),
                false => message.into(),
            });
        }
        for (reader, client) in clients.iter().enumerate() {
            let deadline = now() + PATIENCE;
            loop {
                match client.read("settled".into()).await {
                    Ok(Some(read)) if read == value => break,
                    _ if now() <= deadline => {}
                    Ok(read) => {
                        let evidence = format!("node {reader} reads {read:?}, not {value:?}");
                        return Err(Violation::Divergence.shown_by(evidence));
                    }
                    Err(error) => return Err(format!("node {reader} cannot read: {error}").into()),
                }
                sleep(PAUSE).await;
            }
        }
    }
    Ok(())
}

/// Clients add to an object through all faults. In the end all nodes show the same, and all that was acknowledged.
async fn additions_withstand<O: Objects, F: Faulty>(
    kind: Kind,
    mut nodes: F,
    addition: fn(u64) -> O::Write,
    count: fn(O::Value) -> u64,
) -> Result<String, Failure> {
    // The acknowledged additions to each object, and those with an unknown outcome.
    let (mut objects, mut round) = (BTreeMap::<String, (u64, u64)>::new(), 0);
    loop {
        let clients = clients::<O, _>(kind, &nodes, TURN);
        let work = async || {
            round += 1;
            let name = (round / F::ROUNDS_PER_OBJECT).to_string();
            let work = (0..).zip(&clients).map(async |(node, client)| {
                let (mut acknowledged, mut unknown) = (0, 0);
                for operation in 0..OPERATIONS {
                    let unique = (round * 100 + node) * OPERATIONS + operation;
                    match client.write(name.clone(), addition(unique)).await {
                        Ok(()) => acknowledged += 1,
                        Err(CallError::Unknown { .. }) => unknown += 1,
                        Err(CallError::NotDone { .. }) => {}
                    }
                    sleep(PAUSE.mul_f64(fastrand::f64())).await;
                }
                (acknowledged, unknown)
            });
            for (more, lost) in join_all(work).await {
                let (acknowledged, unknown) = objects.entry(name.clone()).or_default();
                *acknowledged += more;
                *unknown += lost;
            }
        };
        let Some(fault) = nodes.next_faults(work).await else {
            break;
        };
        for (name, &(acknowledged, unknown)) in &objects {
            let deadline = now() + PATIENCE;
            loop {
                let mut seen = Vec::new();
                for client in &clients {
                    seen.extend(client.read(name.clone()).await.ok().map(count));
                }
                let (least, most) = (acknowledged, acknowledged + unknown);
                let is_same = seen.iter().all(|count| *count == seen[0]);
                if seen.len() == clients.len() && is_same && (least..=most).contains(&seen[0]) {
                    break;
                }
                if now() > deadline {
                    let message = format!(
                        "after {fault} nodes show {seen:?} additions, of {least} to {most}"
                    );
                    return Err(if seen.len() < clients.len() {
                        message.into()
                    } else if seen.iter().all(|count| *count < least) {
                        Violation::LostWrite.shown_by(message)
                    } else {
                        Violation::Divergence.shown_by(message)
                    });
                }
                sleep(PAUSE).await;
            }
        }
    }
    Ok(format!("acknowledged and unknown additions: {objects:?}"))
}

/// Runs the clients of this kind through all faults. Returns a summary of their operations.
pub async fn exercise(kind: Kind, nodes: impl Faulty) -> Result<String, Failure> {
    match kind {
        Kind::MergedSets => {
            let add = |unique: u64| SetWrite::Add(unique.to_string().into());
            additions_withstand::<Sets, _>(kind, nodes, add, |elements| elements.len() as u64).await
        }
        Kind::MergedCounters => {
            let count = |sum| u64::try_from(sum).expect("a sum of additions");
            additions_withstand::<Counters, _>(kind, nodes, |_| 1, count).await
        }
        _ => registers_withstand(kind, nodes).await,
    }
}

/// Real nodes of this kind with this bug, and all faults.
pub fn withstand(kind: Kind, bug: Bug) -> Result<(), Failure> {
    crate::faults::run(async move {
        let program = move |place| Program::Objects(Arguments { place, kind, bug });
        let processes = Processes::start(kind.nodes(), Box::new(program)).await;
        let faults = bug.faults().into_iter();
        println!(
            "{kind:?}: {}",
            exercise(kind, RealNodes { processes, faults }).await?
        );
        Ok(())
    })
}
