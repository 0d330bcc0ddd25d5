//! Checks the [`Driver`] by itself, against [its contract](quorate#the-driver-contract).
//!
//! A protocol's model reaches only the queues that this protocol builds in a small cluster. Here, one
//! process requests any sequence of a few effects, while syncs and crashes come at any moment.
//! `driver/contract.rs` states what the driver must then do.

use std::fmt::{self, Debug};

use itertools::{Itertools, iproduct};
use quorate::protocol::{Driver, Input, ProcessId};
use stateright::{Model, Property};

mod contract;
mod family;
mod recorder;
mod script;

use contract::{Clause, Contract, Synced};
pub use family::DriverFamily;
use recorder::{Bug, Recorder};
use script::{Kind, Numbered, Script};

const PROCESS: ProcessId = ProcessId(0);

#[derive(Clone, Copy, Debug)]
struct DriverModel {
    /// The number of effects that the process may request.
    effects: u8,
    bug: Option<Bug>,
}

#[derive(Clone, Hash, PartialEq)]
struct State {
    driver: Driver<Script>,
    contract: Contract,
    /// The number of effects so far.
    requested: u8,
    /// Models inspect each step and nodes do not, so the driver has a path for each.
    inspects: bool,
}

#[derive(Clone, PartialEq)]
enum Action {
    /// The process takes a step with these effects.
    Step(Vec<Numbered>),
    /// The process crashes, and its first step afterwards has these effects.
    Restart(Vec<Numbered>),
    Sync(Synced),
}

impl Model for DriverModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let state = |inspects| State {
            driver: Driver::start(
                &Script,
                PROCESS,
                Vec::new(),
                &mut Recorder::new(inspects, None),
            ),
            contract: Contract::default(),
            requested: 0,
            inspects,
        };
        vec![state(false), state(true)]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.contract.broken.is_some() {
            return;
        }
        for effects in self.next_effects(state) {
            actions.push(Action::Step(effects.clone()));
            actions.push(Action::Restart(effects));
        }
        for count in 1..=state.driver.pending().len() {
            actions.push(Action::Sync(Synced::Oldest(count)));
        }
        actions.push(Action::Sync(Synced::All));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        let mut recorder = Recorder::new(state.inspects, self.bug);
        let mut synced = Synced::Oldest(0);
        match action {
            Action::Step(effects) => {
                next.request(&effects);
                next.driver
                    .step(&Script, PROCESS, Input::Submit(effects), &mut recorder);
            }
            Action::Restart(effects) => {
                next.contract = Contract::default();
                next.request(&effects);
                next.driver = Driver::start(&Script, PROCESS, effects, &mut recorder);
            }
            Action::Sync(records) => {
                synced = records;
                match records {
                    Synced::Oldest(count) => {
                        next.driver.durable(&Script, PROCESS, count, &mut recorder)
                    }
                    Synced::All => next.driver.all_durable(&Script, PROCESS, &mut recorder),
                }
            }
        }
        let pending = next.driver.pending().copied().collect_vec();
        next.contract.judge(&recorder.done, synced, &pending);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(Clause::Waits.name(), |_, it: &State| {
                it.keeps(Clause::Waits)
            }),
            Property::always(Clause::Prompt.name(), |_, it: &State| {
                it.keeps(Clause::Prompt)
            }),
            Property::always(Clause::Once.name(), |_, it: &State| it.keeps(Clause::Once)),
            Property::always(Clause::Syncs.name(), |_, it: &State| {
                it.keeps(Clause::Syncs)
            }),
            Property::sometimes("all effects wait at once", |model: &Self, it: &State| {
                it.contract.waiting.len() == usize::from(model.effects)
            }),
        ]
    }
}

impl DriverModel {
    /// Each list of one or two effects that the next step may have.
    fn next_effects(&self, state: &State) -> Vec<Vec<Numbered>> {
        let left = self.effects - state.requested;
        let of_each_kind = |later: u8| Kind::ALL.map(|kind| kind.numbered(state.requested + later));
        let mut lists = Vec::new();
        if left >= 1 {
            lists.extend(of_each_kind(1).map(|only| vec![only]));
        }
        if left >= 2 {
            lists.extend(
                iproduct!(of_each_kind(1), of_each_kind(2)).map(|(one, next)| vec![one, next]),
            );
        }
        lists
    }
}

impl State {
    fn request(&mut self, effects: &[Numbered]) {
        self.requested += effects.len() as u8;
        self.contract.waiting.extend(effects);
    }

    fn keeps(&self, clause: Clause) -> bool {
        let broken = self.contract.broken.as_ref();
        broken.is_none_or(|breach| breach.clause != clause)
    }
}

impl Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let caller = if self.inspects { "a model" } else { "a node" };
        write!(f, "the driver of {caller} owes {:?}", self.contract.waiting)?;
        match &self.contract.broken {
            Some(breach) => write!(f, ", and {}", breach.description),
            None => Ok(()),
        }
    }
}

impl Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Step(effects) => write!(f, "the process requests {effects:?}"),
            Self::Restart(effects) => write!(f, "the process restarts, and requests {effects:?}"),
            Self::Sync(Synced::Oldest(1)) => write!(f, "the oldest record becomes durable"),
            Self::Sync(Synced::Oldest(count)) => {
                write!(f, "the {count} oldest records become durable")
            }
            Self::Sync(Synced::All) => write!(f, "all records become durable, also new ones"),
        }
    }
}
