//! A whole state of a model, and what one handler does to it.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stateright::actor::{Actor, Command, Envelope, Id, Out};

use crate::generator::{Case, History, Peer, State, Transport};
use crate::properties::{Tuple, View};

/// A step, as a report names it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Event {
    /// A message arrives.
    Deliver(Envelope<u8>),
    /// A message is lost.
    Drop(Envelope<u8>),
    /// All messages in flight are lost. Only reports have this step.
    DropAll,
    /// An actor's timer fires.
    Timeout(usize, u8),
    /// An actor makes its random choice.
    Choose(usize, u8),
    /// An actor crashes.
    Crash(usize),
    /// An actor restarts.
    Recover(usize),
    /// An actor's oldest unsynced record becomes durable.
    Sync(usize),
    /// The processes split into two groups.
    Partition,
    /// Faults end.
    Stabilise,
    /// One millisecond passes.
    Tick,
}

/// The fewest and the most milliseconds that a timer has left.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct Clock {
    pub least: u8,
    pub most: u8,
    /// The least and the most milliseconds with which the timer was set.
    pub range: (u8, u8),
    /// The milliseconds since the timer was set, before stabilisation.
    pub age: u8,
}

impl Clock {
    pub fn new(range: (u8, u8)) -> Self {
        let (least, most) = range;
        Self {
            least,
            most,
            range,
            age: 0,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct Local {
    pub state: State,
    pub storage: Option<State>,
    pub timers: [Option<Clock>; 2],
    /// Whether each timer has had its turn in this round.
    pub has_fired: [bool; 2],
    pub is_choosing: bool,
    pub is_crashed: bool,
}

/// A record that a crash would lose.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(crate) struct Unsynced {
    pub writer: Id,
    record: State,
    /// The messages that wait for the record.
    held: BTreeSet<Envelope<u8>>,
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct World {
    pub locals: Vec<Local>,
    /// Sorted by writer. Each writer's oldest record comes first.
    pub unsynced: Vec<Unsynced>,
    pub history: History,
    /// The messages that have yet to arrive. Those of one link are in the order of their sending.
    pub owed: Vec<Envelope<u8>>,
    /// The messages that have arrived, and may arrive again.
    pub arrived: BTreeSet<Envelope<u8>>,
    /// Under a guard, the messages that arrive any number of times, or never.
    pub requests: BTreeSet<Envelope<u8>>,
    pub is_stable: bool,
    /// Whether each link is a queue.
    pub is_fifo: bool,
    /// The client that starts at stabilisation.
    pub client: Option<Clock>,
    /// The requests that this client has yet to send at this moment.
    pub batch: Vec<Envelope<u8>>,
    /// Under a guard, whether the network has stopped duplicating messages.
    pub duplicates_end: bool,
    pub crashes: usize,
    pub losses: usize,
    /// The processes on one side of a partition.
    pub apart: Vec<usize>,
}

impl World {
    /// The state after each actor has started.
    pub fn initial(case: &Case) -> Self {
        let mut world = Self {
            locals: vec![Local::default(); case.actors.len()],
            owed: case.requests.clone(),
            is_fifo: case.transport == Transport::Ordered,
            ..Self::default()
        };
        for actor in 0..case.actors.len() {
            world.apply(case, Event::Recover(actor));
        }
        world
    }

    /// The state after an actor's step. The caller takes a delivered message out of the network.
    pub fn after(&self, case: &Case, event: Event) -> Self {
        let mut next = self.clone();
        next.apply(case, event);
        next
    }

    fn apply(&mut self, case: &Case, event: Event) {
        let at = match event {
            Event::Deliver(envelope) => envelope.dst.into(),
            Event::Timeout(at, _) | Event::Choose(at, _) => at,
            Event::Crash(at) | Event::Recover(at) | Event::Sync(at) => at,
            _ => unreachable!("no actor takes this step"),
        };
        let id = Id::from(at);
        let actor = &case.actors[at];
        let local = &mut self.locals[at];
        let before = local.state;
        let mut state = Cow::Borrowed(&before);
        let mut out = Out::new();
        match event {
            Event::Deliver(Envelope { src, msg, .. }) => {
                actor.on_msg(id, &mut state, src, msg, &mut out);
                let is_ignored = matches!(state, Cow::Borrowed(_)) && out.is_empty();
                if !is_ignored || case.transport == Transport::Ordered {
                    case.record(&mut self.history, msg, (id, true));
                }
            }
            Event::Timeout(_, timer) => {
                local.timers[usize::from(timer)] = None;
                actor.on_timeout(id, &mut state, &timer, &mut out);
            }
            Event::Choose(_, option) => {
                local.is_choosing = false;
                actor.on_random(id, &mut state, &option, &mut out);
            }
            Event::Recover(_) => {
                local.is_crashed = false;
                state = Cow::Owned(actor.on_start(id, &local.storage, &mut out));
            }
            Event::Sync(_) => {
                let oldest = self.unsynced.iter().position(|it| it.writer == id);
                let synced = self.unsynced.remove(oldest.expect("a record is unsynced"));
                local.storage = Some(synced.record);
                self.owed.extend(synced.held);
            }
            _ => {
                self.unsynced.retain(|it| it.writer != id);
                local.is_crashed = true;
                local.is_choosing = false;
                local.timers = [None; 2];
            }
        }
        local.state = *state;
        self.carry_out(case, id, out);
    }

    fn carry_out(&mut self, case: &Case, src: Id, out: Out<Peer>) {
        let local = &mut self.locals[usize::from(src)];
        for command in out {
            match command {
                Command::Send(dst, msg) => {
                    case.record(&mut self.history, msg, (src, false));
                    let envelope = Envelope { src, dst, msg };
                    let last_forced = self
                        .unsynced
                        .iter_mut()
                        .rfind(|it| it.writer == src && Case::is_forced(src, &it.record));
                    match last_forced {
                        Some(unsynced) => _ = unsynced.held.insert(envelope),
                        None => self.owed.push(envelope),
                    }
                }
                Command::SetTimer(timer, range) => {
                    let range = (range.start.as_millis() as u8, range.end.as_millis() as u8);
                    local.timers[usize::from(timer)] = Some(Clock::new(range));
                }
                Command::CancelTimer(timer) => local.timers[usize::from(timer)] = None,
                Command::ChooseRandom(..) => local.is_choosing = true,
                Command::Save(record) if case.has_disks => {
                    self.unsynced.push(Unsynced {
                        writer: src,
                        record,
                        held: BTreeSet::new(),
                    });
                    self.unsynced.sort_by_key(|it| it.writer);
                }
                Command::Save(state) => local.storage = Some(state),
            }
        }
    }

    /// The owed messages that are next on their links, or all of them if links are no queues.
    pub fn next_messages(&self) -> BTreeSet<Envelope<u8>> {
        let mut next = BTreeSet::<Envelope<u8>>::new();
        for envelope in &self.owed {
            let is_ahead = |it: &Envelope<u8>| (it.src, it.dst) == (envelope.src, envelope.dst);
            if !self.is_fifo || !next.iter().any(is_ahead) {
                next.insert(*envelope);
            }
        }
        next
    }

    /// The state in which the oldest copy of a message is no longer owed.
    pub fn without(&self, envelope: Envelope<u8>) -> Self {
        let mut next = self.clone();
        if let Some(at) = next.owed.iter().position(|it| *it == envelope) {
            next.owed.remove(at);
        }
        next
    }

    pub fn without_messages(&self) -> Self {
        Self {
            owed: Vec::new(),
            arrived: BTreeSet::new(),
            ..self.clone()
        }
    }

    /// Makes equal networks equal values.
    pub fn sort_messages(&mut self) {
        if self.is_fifo {
            self.owed.sort_by_key(|it| (it.src, it.dst));
        } else {
            self.owed.sort();
        }
    }

    /// The clock of each timer that is set.
    pub fn clocks(&mut self) -> impl Iterator<Item = &mut Clock> {
        let timers = self.locals.iter_mut().flat_map(|it| &mut it.timers);
        timers.chain([&mut self.client]).flatten()
    }

    /// Each timer that is set, with its owner.
    pub fn timers(&self) -> Vec<(usize, u8)> {
        let mut all = Vec::new();
        for (owner, local) in self.locals.iter().enumerate() {
            for timer in 0..2 {
                if local.timers[usize::from(timer)].is_some() {
                    all.push((owner, timer));
                }
            }
        }
        all
    }

    /// Each option of each pending random choice, with its actor.
    pub fn choices(&self) -> Vec<(usize, u8)> {
        let choosing = (0..self.locals.len()).filter(|at| self.locals[*at].is_choosing);
        choosing.flat_map(|at| [(at, 0), (at, 1)]).collect()
    }

    pub fn ignores(&self, case: &Case, envelope: Envelope<u8>) -> bool {
        let at = usize::from(envelope.dst);
        case.actors[at].ignores(&self.locals[at].state, envelope.msg)
    }

    pub fn is_down(&self, id: Id) -> bool {
        self.locals
            .get(usize::from(id))
            .is_some_and(|it| it.is_crashed)
    }

    pub fn down(&self) -> Vec<usize> {
        (0..self.locals.len())
            .filter(|at| self.locals[*at].is_crashed)
            .collect()
    }

    pub fn tuple(&self) -> Tuple {
        (
            self.locals.iter().map(|it| it.state).collect(),
            self.history.clone(),
        )
    }

    /// All actors, of which the crashed ones have the states that they had before.
    pub fn view(&self) -> View {
        View {
            states: self.locals.iter().map(|it| Some(it.state)).collect(),
            crashed: self.locals.iter().map(|it| it.is_crashed).collect(),
            history: self.history.clone(),
        }
    }
}
