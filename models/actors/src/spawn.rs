//! Runs a model's actors over UDP, with [`stateright::actor::spawn`].
//!
//! A datagram is one [`Message`] as JSON. Each process keeps its records in the file
//! `IP:PORT.storage` in the current directory.
//!
//! This module is only for experiments. The files survive a killed process, but are not synced to
//! disk, and the network is not authenticated. For durable storage, use `quorate cluster`.

use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::io::ErrorKind;
use std::net::{SocketAddrV4, UdpSocket};

use itertools::Itertools;
use quorate::protocol::{DiskState, Protocol, RecordOf};
use quorate_checker::entry::Family;
use stateright::actor::{Actor, ActorModel, Command, Id, Out};

use crate::adapter::{Message, MessageOf, Node, client};

/// The maximum number of clients that a process remembers.
const CLIENTS_MAX: usize = 64;

/// Gives addresses to a number of processes.
#[doc(hidden)]
pub type Addresses<'a> = &'a dyn Fn(usize) -> Result<Vec<SocketAddrV4>, String>;

/// A family of `cargo actors`, whose command `spawn` runs its actors.
#[doc(hidden)]
pub trait Spawn: Family {
    /// Prepares the actors to run over UDP.
    fn cluster(
        _parameters: &Self::Parameters,
        _mutant: Option<&str>,
        _addresses: Addresses<'_>,
    ) -> Result<Cluster, String> {
        Err(format!("{} cannot run over UDP", Self::NAME))
    }
}

/// Processes that are ready to run.
pub struct Cluster {
    /// The name and the address of each process.
    pub processes: Vec<(String, SocketAddrV4)>,
    /// The requests that a client should send, as (receiver's index in `processes`, JSON message).
    pub requests: Vec<(usize, String)>,
    /// These sockets reserve the addresses until the processes start.
    sockets: Vec<UdpSocket>,
    run: Box<dyn FnOnce() -> bool + Send>,
}

impl Cluster {
    /// Assigns `addresses` to the actors of `model`, in order.
    ///
    /// # Errors
    ///
    /// If the number of addresses is wrong, an address is unusable, or a storage file is damaged.
    /// Also if the protocol has clock assumptions, which Stateright's runtime does not keep.
    pub fn new<P, H>(
        model: &ActorModel<Node<P>, (), H>,
        addresses: &[SocketAddrV4],
    ) -> Result<Self, String>
    where
        P: Protocol + Clone + Send + 'static,
        H: Clone + Debug + Hash,
    {
        if addresses.len() != model.actors.len() {
            return Err(format!("the model needs {} addresses", model.actors.len()));
        }
        if (model.actors.iter()).any(|it| it.protocol.clock_assumptions().is_some()) {
            return Err("the protocol relies on its clocks, so it needs a `Deployment`".to_owned());
        }
        let sockets = addresses.iter().map(claim::<P>).try_collect()?;
        let ids = addresses.iter().copied().map(Id::from).collect_vec();
        let actors = model.actors.iter().enumerate().map(|(index, node)| {
            let (node, me) = (node.clone(), Id::from(index));
            (
                ids[index],
                Addressed {
                    node,
                    me,
                    ids: ids.clone(),
                },
            )
        });
        let actors = actors.collect_vec();
        // In two-phase commit, the participants must get their work before the coordinator is asked
        // to commit. The coordinator has the lowest id, so sort by descending receiver id.
        let requests = model.init_network.iter_deliverable();
        let requests = requests.sorted_by_key(|it| (std::cmp::Reverse(it.dst), it.msg));
        let json = |message| serde_json::to_string(message).expect("messages are plain data");
        Ok(Self {
            processes: model
                .actors
                .iter()
                .map(Node::name)
                .zip(addresses.iter().copied())
                .collect(),
            requests: requests.map(|it| (it.dst.into(), json(it.msg))).collect(),
            sockets,
            run: Box::new(move || {
                let (read, write) = (
                    |bytes: &[u8]| serde_json::from_slice(bytes),
                    serde_json::to_vec,
                );
                stateright::actor::spawn(write, read, encoded::<P>, restored::<P>, actors).is_ok()
            }),
        })
    }

    /// Runs the processes until the program ends.
    ///
    /// # Errors
    ///
    /// If all processes have panicked. After a single panic, the other processes keep running.
    pub fn run(self) -> Result<(), String> {
        drop(self.sockets);
        (self.run)()
            .then_some(())
            .ok_or_else(|| "the processes panicked".to_owned())
    }
}

impl Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Cluster").field(&self.processes).finish()
    }
}

fn file_of(address: SocketAddrV4) -> String {
    format!("{address}.storage")
}

fn encoded<P: Protocol>(disk: &P::Durable) -> serde_json::Result<Vec<u8>> {
    serde_json::to_vec(&disk.records())
}

/// Replaces the storage file atomically. Stateright's own `save` truncates the file first, so
/// killing the process could erase all records.
fn save<P: Protocol>(address: SocketAddrV4, disk: &P::Durable) -> std::io::Result<()> {
    let file = file_of(address);
    let temporary = format!("{file}.new");
    std::fs::write(&temporary, encoded::<P>(disk)?)?;
    std::fs::rename(temporary, file)
}

fn restored<P: Protocol>(bytes: &[u8]) -> serde_json::Result<P::Durable> {
    let (records, mut disk): (Vec<RecordOf<P>>, _) =
        (serde_json::from_slice(bytes)?, P::Durable::default());
    records.iter().for_each(|record| disk.apply(record));
    Ok(disk)
}

/// Binds a process's `address`, and validates that process's storage file. Stateright itself would
/// skip a process whose address is in use, and would ignore a damaged file.
fn claim<P: Protocol>(address: &SocketAddrV4) -> Result<UdpSocket, String> {
    if address.port() == 0 || address.ip().is_unspecified() {
        return Err(format!(
            "{address}: an id needs a specific address and port"
        ));
    }
    let file = file_of(*address);
    match std::fs::read(&file).map(|bytes| restored::<P>(&bytes)) {
        Ok(Err(error)) => Err(format!(
            "{file} is damaged, or belongs to another protocol: {error}"
        )),
        Err(error) if error.kind() != ErrorKind::NotFound => Err(format!("{file}: {error}")),
        _ => UdpSocket::bind(address).map_err(|error| format!("{address}: {error}")),
    }
}

/// Wraps a [`Node`], and translates between its process ids and socket addresses.
struct Addressed<P: Protocol> {
    node: Node<P>,
    me: Id,
    /// The socket address of each process. Stateright encodes a socket address as an `Id`.
    ids: Vec<Id>,
}

/// The clients that recently sent a request. The process sends its outputs to all of them.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct Clients {
    ids: Vec<Id>,
    have_response: bool,
}

impl Clients {
    fn add(&mut self, client: Id) {
        if std::mem::take(&mut self.have_response) || self.ids.len() == CLIENTS_MAX {
            self.ids.clear();
        }
        if !self.ids.contains(&client) {
            self.ids.push(client);
        }
    }
}

impl<P: Protocol + Clone> Addressed<P> {
    fn step(
        &self,
        (state, clients): &mut (P::State, Clients),
        out: &mut Out<Self>,
        handle: impl FnOnce(&mut Cow<P::State>, &mut Out<Node<P>>),
    ) {
        let (mut next, mut commands) = (Cow::Borrowed(&*state), Out::new());
        handle(&mut next, &mut commands);
        if let Cow::Owned(next) = next {
            *state = next;
        }
        for command in commands {
            match command {
                Command::Send(_, output @ Message::Output(_)) => {
                    out.broadcast(&clients.ids, &output);
                    clients.have_response = true;
                }
                Command::Send(to, message) => out.send(self.ids[usize::from(to)], message),
                Command::SetTimer(timer, range) => out.set_timer(timer, range),
                Command::CancelTimer(timer) => out.cancel_timer(timer),
                Command::Save(disk) => {
                    let address = self.ids[usize::from(self.me)].into();
                    if let Err(error) = save::<P>(address, &disk) {
                        panic!("{}: {error}", file_of(address));
                    }
                }
                Command::ChooseRandom(..) => unreachable!("a node makes no random choice"),
            }
        }
    }
}

impl<P: Protocol + Clone> Actor for Addressed<P> {
    type Msg = MessageOf<P>;
    type State = (P::State, Clients);
    type Storage = P::Durable;
    type Timer = P::Timer;
    type Random = ();

    fn on_start(&self, _: Id, disk: &Option<P::Durable>, out: &mut Out<Self>) -> Self::State {
        let mut commands = Out::new();
        let mut state = (
            self.node.on_start(self.me, disk, &mut commands),
            Clients::default(),
        );
        self.step(&mut state, out, |_, own| *own = commands);
        state
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<Self::State>,
        src: Id,
        msg: Self::Msg,
        out: &mut Out<Self>,
    ) {
        let from = match (&msg, self.ids.iter().position(|id| *id == src)) {
            (Message::Peer(_), Some(peer)) => Id::from(peer),
            (Message::Request(_), _) => {
                state.to_mut().1.add(src);
                client(&self.node.protocol)
            }
            _ => return,
        };
        self.step(state.to_mut(), out, |state, out| {
            self.node.on_msg(self.me, state, from, msg, out)
        });
    }

    fn on_timeout(
        &self,
        _: Id,
        state: &mut Cow<Self::State>,
        timer: &P::Timer,
        out: &mut Out<Self>,
    ) {
        self.step(state.to_mut(), out, |state, out| {
            self.node.on_timeout(self.me, state, timer, out)
        });
    }
}
