//! Quorate's Paxos as a Stateright actor. Stateright checks it, explores it and runs it over UDP.
//!
//! `cargo run --release -p quorate-examples --bin stateright-paxos`

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::net::{SocketAddrV4, UdpSocket};
use std::process::ExitCode;
use std::time::Duration;

use quorate::paxos::{self, Durable, Message, Output, Paxos, Quorums, Record, Request, Timer};
use quorate::protocol::{DiskState, Driver, Input, Outside, ProcessId, Protocol};
use serde::{Deserialize, Serialize};
use stateright::actor::{Actor, ActorModel, ActorModelState, Envelope, Id, Network, Out};
use stateright::report::WriteReporter;
use stateright::{Checker, Expectation, HasDiscoveries, Model};

const USAGE: &str = r#"Usage:
  stateright-paxos check [ACCEPTORS] [--no-storage]
  stateright-paxos explore [ACCEPTORS] [--no-storage] [HOST:PORT]
  stateright-paxos spawn [IP:PORT ...]

check and explore model two proposers, ACCEPTORS acceptors (default 2) and a learner. Any process
may crash and recover. --no-storage makes a crash lose all records, which violates agreement.
With three acceptors, there are more than a million states. explore listens on 127.0.0.1:3000
by default.

spawn runs two proposers, the acceptors and a learner on the given UDP addresses, in that order.
The default is 127.0.0.1:3001 to 127.0.0.1:3006. Each process keeps its records in the file
IP:PORT.storage in the current directory. Delete these files to choose a new value. To propose:

  echo '{"Propose":"X"}' | nc -u -w 1 127.0.0.1 3001"#;

/// The values that the model's client proposes, one to each proposer.
const PROPOSALS: [char; 2] = ['A', 'B'];

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
enum Msg {
    /// A client's request to a proposer.
    Propose(char),
    /// The response. The value may be that of another proposal.
    Chosen(char),
    Paxos(Message<char>),
}

/// A proposer, an acceptor or a learner.
#[derive(Clone)]
struct Process {
    paxos: Paxos<char>,
    me: ProcessId,
    /// The actor of each process. An id is an index in a model, and a socket address in `spawn`.
    ids: Vec<Id>,
    has_storage: bool,
    retransmits: bool,
}

#[derive(Clone, Debug, Hash, PartialEq)]
struct State {
    driver: Driver<Paxos<char>>,
    /// The clients that wait for a response.
    clients: BTreeSet<Id>,
}

/// Turns the effects of Paxos into Stateright's commands.
struct Commands<'a> {
    process: &'a Process,
    clients: &'a mut BTreeSet<Id>,
    out: &'a mut Out<Process>,
}

impl Outside<Paxos<char>> for Commands<'_> {
    fn send(&mut self, to: ProcessId, message: Message<char>) {
        let to = self.process.ids[to.index()];
        self.out.send(to, Msg::Paxos(message));
    }

    fn emit(&mut self, output: Output<char>) {
        // A busy proposer refuses a second value. That client also waits for the chosen one.
        if let Output::Chosen(value) = output {
            let clients = std::mem::take(self.clients);
            self.out.broadcast(&clients, &Msg::Chosen(value));
        }
    }

    fn set_timer(&mut self, timer: Timer) {
        if self.process.retransmits || timer == Timer::Campaign {
            let delay = Duration::from_millis(200)..Duration::from_millis(600);
            self.out.set_timer(timer, delay);
        }
    }

    fn cancel_timer(&mut self, timer: Timer) {
        self.out.cancel_timer(timer);
    }
}

impl Process {
    fn step(&self, state: &mut Cow<State>, input: Input<Paxos<char>>, out: &mut Out<Self>) {
        let State { driver, clients } = state.to_mut();
        let mut commands = Commands {
            process: self,
            clients,
            out,
        };
        driver.step(&self.paxos, self.me, input, &mut commands);
        // The driver holds back each message until the records before it are saved.
        while let pending @ 1.. = driver.hold_back.len() {
            if self.has_storage {
                let records = self.paxos.durable(&driver.state).records();
                commands.out.save(records);
            }
            driver.durable(&self.paxos, self.me, pending, &mut commands);
        }
    }
}

impl Actor for Process {
    type Msg = Msg;
    type Timer = Timer;
    type State = State;
    type Storage = Vec<Record<char>>;
    type Random = ();

    fn on_start(&self, _: Id, records: &Option<Self::Storage>, out: &mut Out<Self>) -> State {
        let mut durable = Durable::default();
        for record in records.iter().flatten() {
            durable.apply(record);
        }
        let mut clients = BTreeSet::new();
        let mut commands = Commands {
            process: self,
            clients: &mut clients,
            out,
        };
        let driver = Driver::start(&self.paxos, self.me, durable, &mut commands);
        State { driver, clients }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let sender = (0..).zip(&self.ids).find(|(_, id)| **id == src);
        match (msg, sender) {
            (Msg::Propose(value), _) if self.me.index() < PROPOSALS.len() => {
                state.to_mut().clients.insert(src);
                self.step(state, Input::Submit(Request::Propose(value)), out);
            }
            (Msg::Paxos(message), Some((from, _))) => {
                let from = ProcessId(from);
                self.step(state, Input::Receive { from, message }, out);
            }
            _ => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<State>, timer: &Timer, out: &mut Out<Self>) {
        self.step(state, Input::Timeout(*timer), out);
    }

    fn name(&self) -> String {
        let name = self.paxos.name(self.me);
        // Stateright adds the number itself.
        name.trim_end_matches(char::is_numeric).trim().to_owned()
    }
}

/// Two proposers, the acceptors and a learner, with these ids.
fn processes(ids: Vec<Id>) -> Result<Vec<Process>, String> {
    let acceptors = ids.len().saturating_sub(PROPOSALS.len() + 1);
    let paxos = Quorums::majorities(acceptors)
        .and_then(|quorums| Paxos::new(PROPOSALS.len(), 1, quorums))
        .map_err(|error| error.to_string())?;
    let process = |me| Process {
        paxos: paxos.clone(),
        me: ProcessId(me),
        ids: ids.clone(),
        has_storage: true,
        retransmits: true,
    };
    Ok((0..).take(ids.len()).map(process).collect())
}

/// The values in the responses. The client is not an actor, so they stay in the network.
fn responses(state: &ActorModelState<Process>) -> Vec<char> {
    let value = |envelope: Envelope<&Msg>| match envelope.msg {
        Msg::Chosen(value) => Some(*value),
        _ => None,
    };
    state.network.iter_deliverable().filter_map(value).collect()
}

fn model(acceptors: u8, has_storage: bool) -> Result<ActorModel<Process>, String> {
    let count = PROPOSALS.len() + usize::from(acceptors) + 1;
    let processes = processes(Id::vec_from(0..count))?;
    let requests = PROPOSALS.iter().enumerate().map(|(to, value)| Envelope {
        src: Id::from(count),
        dst: Id::from(to),
        msg: Msg::Propose(*value),
    });
    let model = ActorModel::new((), ())
        .actors(processes.into_iter().map(|process| Process {
            has_storage,
            // The network delays messages without limit, and retransmissions would fill it.
            retransmits: false,
            ..process
        }))
        .init_network(Network::new_unordered_nonduplicating(requests))
        .max_crashes(1)
        // Each proposer has one ballot.
        .within_boundary(|_, state| {
            (state.actor_states.iter()).all(|actor| match &actor.driver.state {
                paxos::State::Proposer(proposer) => proposer.ballot().is_none_or(|b| b.round == 1),
                _ => true,
            })
        })
        .property(Expectation::Always, "agreement", |_, state| {
            responses(state).windows(2).all(|pair| pair[0] == pair[1])
        })
        .property(Expectation::Always, "validity", |_, state| {
            let is_pending = |value: &char| {
                let mut in_flight = state.network.iter_deliverable();
                in_flight.any(|envelope| *envelope.msg == Msg::Propose(*value))
            };
            let was_proposed = |value| PROPOSALS.contains(value) && !is_pending(value);
            responses(state).iter().all(was_proposed)
        })
        .property(Expectation::Sometimes, "A is chosen", |_, state| {
            responses(state) == ['A', 'A']
        })
        .property(Expectation::Sometimes, "B is chosen", |_, state| {
            responses(state) == ['B', 'B']
        });
    Ok(model)
}

fn check(model: ActorModel<Process>) -> ExitCode {
    let checker = (model.checker())
        .threads(std::thread::available_parallelism().map_or(1, usize::from))
        .finish_when(HasDiscoveries::AnyFailures)
        .spawn_bfs()
        .join_and_report(&mut WriteReporter::new(&mut std::io::stdout()));
    let mut status = ExitCode::SUCCESS;
    for property in checker.model().properties() {
        let needs_discovery = property.expectation == Expectation::Sometimes;
        if checker.discovery(property.name).is_some() != needs_discovery {
            status = ExitCode::FAILURE;
        }
    }
    status
}

fn spawn(arguments: &[String]) -> Result<ExitCode, String> {
    let defaults = [3001, 3002, 3003, 3004, 3005, 3006].map(|port| format!("127.0.0.1:{port}"));
    let texts = match arguments.len() {
        0 => &defaults,
        1..4 => return Err("spawn needs at least four addresses".to_owned()),
        _ => arguments,
    };
    let (mut ids, mut sockets) = (Vec::new(), Vec::new());
    for text in texts {
        let address: SocketAddrV4 = text.parse().map_err(|error| format!("{text}: {error}"))?;
        if address.port() == 0 || address.ip().is_unspecified() {
            return Err(format!("{text}: an id needs a specific address and port"));
        }
        // If an address is in use, Stateright would keep running the other processes.
        sockets.push(UdpSocket::bind(address).map_err(|error| format!("{text}: {error}"))?);
        ids.push(Id::from(address));
    }
    drop(sockets);
    let actors: Vec<_> = ids.iter().copied().zip(processes(ids.clone())?).collect();
    for (id, process) in &actors {
        println!("{id} {}", process.paxos.name(process.me));
    }
    // Stateright does not sync the files, so the records survive a restart but not a power failure.
    stateright::actor::spawn(
        serde_json::to_vec,
        |bytes| serde_json::from_slice(bytes),
        serde_json::to_vec,
        |bytes| serde_json::from_slice(bytes),
        actors,
    )
    .map_err(|_| "a process panicked")?;
    Ok(ExitCode::SUCCESS)
}

fn run(command: &str, arguments: &[String]) -> Result<ExitCode, String> {
    if command == "spawn" {
        return spawn(arguments);
    }
    let (mut acceptors, mut has_storage, mut address) = (2, true, "127.0.0.1:3000");
    for argument in arguments {
        match argument.parse() {
            Ok(count) => acceptors = count,
            Err(_) if argument == "--no-storage" => has_storage = false,
            Err(_) if command == "explore" && argument.contains(':') => address = argument,
            Err(_) => return Err(format!("unexpected argument '{argument}'")),
        }
    }
    let model = model(acceptors, has_storage)?;
    if command == "check" {
        return Ok(check(model));
    }
    println!("Explorer: http://{address}");
    model.checker().serve(address);
    Ok(ExitCode::SUCCESS)
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let result = match arguments.first().map(String::as_str) {
        Some(command @ ("check" | "explore" | "spawn")) => run(command, &arguments[1..]),
        None | Some("--help" | "-h") => {
            println!("{USAGE}");
            Ok(ExitCode::SUCCESS)
        }
        Some(other) => Err(format!("unknown command '{other}'")),
    };
    result.unwrap_or_else(|error| {
        eprintln!("error: {error}\n\n{USAGE}");
        ExitCode::from(2)
    })
}
