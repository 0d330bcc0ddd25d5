//! The state of a [`System`](super::System), and its `Debug` format.

use std::fmt::{self, Debug};
use std::marker::PhantomData;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use smallvec::SmallVec;

use super::{Application, Stage, journal};
use crate::ids::interned::{Identity, Interned};
use crate::ids::state::{Counters, cut_bits, cut_set};
use crate::processes::process::InternedProcess;
use crate::processes::text::Notation;
use crate::processes::{Network, Process, text};

/// A handle to an interned `Application::View`, the history of requests and outputs.
pub type InternedView<P, A> = Interned<<A as Application<P>>::View, ViewMemo<P, A>>;

/// The checker's own data about an interned `Application::View`, such as its id.
#[derive_where(Debug)]
pub struct ViewMemo<P, A> {
    pub(crate) identity: Identity,
    /// The progress of the client that starts after stabilisation.
    pub(crate) stage: Stage,
    pub(crate) system: PhantomData<fn() -> (P, A)>,
}

/// A state of a [`System`](super::System). Large values, such as the processes, are interned.
/// Dereference a handle to read its value.
#[derive_where(Eq, Hash, PartialEq)]
pub struct SystemState<P: Protocol + 'static, A: Application<P> + 'static> {
    /// The processes, indexed by id.
    pub processes: SmallVec<InternedProcess<P>, 8>,
    /// The messages in flight.
    pub network: Network<P::Message>,
    /// A history variable that records the clients' requests and the protocol's outputs.
    pub view: InternedView<P, A>,
    /// The number of crashes so far.
    pub crashes: u8,
    /// The number of messages dropped so far.
    pub drops: u8,
    /// The number of network partitions so far.
    pub partitions: u8,
    /// One side of the current partition, or empty if there is no partition. In a two-way
    /// partition, this is the side that excludes process 0. In a
    /// [one-way](super::Environment::one_way) partition, it is the side that cannot receive.
    pub cut: ProcessSet,
    /// Whether the environment has stabilised.
    pub stable: bool,
    /// The last process to start an election. This is recorded only if processes take turns to
    /// campaign (`Campaigns::InTurn`), and only while timers are accurate.
    pub campaigned: Option<ProcessId>,
}

/// Faster than a derived `Clone`, because `SmallVec::clone` copies its elements one by one.
impl<P: Protocol + 'static, A: Application<P> + 'static> Clone for SystemState<P, A> {
    fn clone(&self) -> Self {
        let outboxes = SmallVec::from(self.network.outboxes.as_slice());
        Self {
            processes: SmallVec::from(self.processes.as_slice()),
            network: Network { outboxes },
            ..*self
        }
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> SystemState<P, A> {
    /// The running processes and their states.
    pub fn live(&self) -> impl Iterator<Item = (ProcessId, &P::State)> {
        self.processes().filter_map(|(id, process)| {
            let state = process.state()?;
            Some((id, state))
        })
    }

    /// The leader according to the oracle Ω: the running process with the lowest id, if any.
    pub fn leader(&self) -> Option<ProcessId> {
        self.live().map(|(id, _)| id).next()
    }

    /// All processes with their ids.
    pub fn processes(&self) -> impl Iterator<Item = (ProcessId, &Process<P>)> {
        self.processes
            .iter()
            .map(|process| (process.id, &**process))
    }

    /// Lists the processes that differ between two states, as `(in self, in other)` pairs.
    pub fn changed<'a>(
        &'a self,
        other: &'a Self,
    ) -> impl Iterator<Item = (&'a Process<P>, &'a Process<P>)> {
        let both = self.processes.iter().zip(&other.processes);
        both.filter(|(here, there)| here != there)
            .map(|(here, there)| (&**here, &**there))
    }

    pub(crate) fn counters(&self) -> Counters {
        Counters {
            crashes: self.crashes,
            drops: self.drops,
            partitions: self.partitions,
            stable: self.stable,
            cut: cut_bits(self.cut),
            campaigned: self.campaigned,
        }
    }

    /// Returns a copy of this state whose network panics when it is read. The panic exposes a
    /// property that reads the network although it has declared that it does not.
    pub(crate) fn without_network(&self) -> Self {
        Self {
            processes: SmallVec::from(self.processes.as_slice()),
            network: Network::hidden(),
            ..*self
        }
    }

    /// How many processes are down.
    pub fn down(&self) -> usize {
        self.processes.iter().filter(|p| !p.is_up()).count()
    }
}

/// Prints one line per process and per message.
impl<P: Protocol + 'static, A: Application<P> + 'static> Debug for SystemState<P, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_parts(&self.processes, &self.network, f)?;
        write_rest(&self.view, self.counters(), self.processes.len(), f)
    }
}

fn write_parts<P: Protocol + 'static>(
    processes: &[InternedProcess<P>],
    network: &Network<P::Message>,
    f: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    for process in processes {
        match process.state() {
            Some(knows) => writeln!(f, "process {:?}: {knows:?}", process.id)?,
            None => writeln!(f, "process {:?}: down", process.id)?,
        }
        writeln!(f, "   disk: {:?}", process.durable)?;
        for pending in process.pending() {
            let how = if pending.forced { "forced" } else { "lazy" };
            writeln!(f, "   pending, {how}: {:?}", pending.record)?;
            for release in &pending.releases {
                let held =
                    journal::release(release, &|id| format!("process {id:?}"), Notation::PLAIN);
                writeln!(f, "      holds back {held}")?;
            }
        }
    }
    for (number, envelope) in network.in_flight().enumerate() {
        if number == 0 {
            writeln!(f, "network:")?;
        }
        writeln!(f, "   {envelope:?}")?;
    }
    Ok(())
}

pub(crate) fn write_rest(
    view: &dyn Debug,
    counters: Counters,
    processes: usize,
    f: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    writeln!(f, "application: {view:?}")?;
    write!(
        f,
        "faults: {} crashes, {} drops",
        counters.crashes, counters.drops
    )?;
    write!(f, ", {} partitions", counters.partitions)?;
    if counters.cut != 0 {
        let names = (0..)
            .take(processes)
            .map(|id| format!("{:?}", ProcessId(id)));
        let sides = text::sides(cut_set(counters.cut), false, &names.collect::<Vec<_>>());
        write!(f, "\npartition: {sides}")?;
    }
    if counters.stable {
        write!(f, "\nstable")?;
    }
    if let Some(id) = counters.campaigned {
        write!(f, "\nmost recent campaign: process {id:?}")?;
    }
    Ok(())
}
