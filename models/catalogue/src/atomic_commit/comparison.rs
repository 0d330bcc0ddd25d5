//! Compares atomic commit protocols by the failures that they survive.

use quorate::timing::{CommitTimeouts, Timeouts};
use quorate_actors::adapter::Node;
use quorate_actors::guard::failure_detector;
use quorate_checker::check::AnyModel;
use quorate_checker::report::{AddedTable, Cell, json_line};
use quorate_checker::{Condition, Guard, Property, Search, Settings};
use serde::Serialize;
use stateright::actor::ActorModelState;

use super::actors::{Client, Commitment, History, Transactions, model, shown};

/// The faults of one row. Unless a field says otherwise, timeouts are accurate.
#[derive(Clone, Copy, Debug)]
struct Faults {
    /// The name in JSON.
    name: &'static str,
    label: &'static str,
    participants: usize,
    crashes: usize,
    recovers: bool,
    partitions: bool,
    /// Whether timers fire at any moment, and messages arrive any number of times.
    is_asynchronous: bool,
}

const NONE: Faults = Faults {
    name: "nothing",
    label: "none",
    participants: 2,
    crashes: 0,
    recovers: false,
    partitions: false,
    is_asynchronous: false,
};

/// The rows, from the mildest faults to the worst.
const FAULTS: [Faults; 7] = [
    NONE,
    Faults {
        name: "one process, for good",
        label: "one process crashes permanently",
        crashes: 1,
        ..NONE
    },
    Faults {
        name: "all but one, for good",
        label: "all but one crash permanently",
        crashes: 2,
        ..NONE
    },
    Faults {
        name: "one process crashes and recovers",
        label: "one process crashes and recovers",
        crashes: 1,
        recovers: true,
        ..NONE
    },
    Faults {
        name: "all, and come up again",
        label: "all crash and recover",
        participants: 1,
        crashes: 2,
        recovers: true,
        ..NONE
    },
    Faults {
        name: "the network parts, for good",
        label: "permanent partition",
        partitions: true,
        ..NONE
    },
    Faults {
        name: "nothing, but timers err and messages arrive twice",
        label: "inaccurate timeouts, duplicates",
        participants: 1,
        is_asynchronous: true,
        ..NONE
    },
];

/// The result of an exhaustive search of one protocol with the faults of one row.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
struct Survival {
    /// True if all processes that decide reach the same decision.
    is_atomic: bool,
    /// Whether every participant that has voted Yes decides, provided that it eventually stays up.
    decides: bool,
    /// How many states were visited.
    states: usize,
}

/// The results for one protocol.
#[derive(Clone, Debug, Serialize)]
pub struct Compared {
    protocol: &'static str,
    /// The result for each row. A result is `None` if its search ended early, for example at the time
    /// limit.
    survivals: Vec<Option<Survival>>,
}

/// The results of each protocol with the faults of each row.
#[derive(Clone, Debug, Serialize)]
pub struct Comparison {
    /// A description of each row's faults.
    environments: Vec<&'static str>,
    /// The number of participants in each row.
    participants: Vec<usize>,
    protocols: Vec<Compared>,
}

/// Checks one protocol with the faults of each row. `protocol` takes the number of participants, and
/// `settings` limit the searches.
pub fn compared<P: Commitment>(
    name: &'static str,
    protocol: impl Fn(usize) -> P,
    settings: &Settings<'_>,
) -> Compared
where
    CommitTimeouts: Timeouts<P::State, P::Timer>,
{
    let settings = Settings {
        search: Search::Full,
        properties: None,
        ..settings.clone()
    };
    let survival = |faults: Faults| {
        let report = check(&protocol(faults.participants), faults)
            .check_instance(Default::default(), &settings);
        let holds = |name| report.properties.iter().find(|it| it.name == name)?.holds;
        report.exhausted.then_some(Survival {
            is_atomic: holds(ATOMIC)?,
            decides: holds(DECIDES)?,
            states: report.states.unique,
        })
    };
    Compared {
        protocol: name,
        survivals: FAULTS.map(survival).into(),
    }
}

const ATOMIC: &str = "agreement";
const DECIDES: &str = "every running participant that has voted Yes decides";

fn check<P: Commitment>(protocol: &P, faults: Faults) -> impl AnyModel + use<P>
where
    CommitTimeouts: Timeouts<P::State, P::Timer>,
{
    let client = Client {
        transactions: Transactions::One,
        aborts: false,
    };
    let mut guard = match faults.is_asynchronous {
        true => Guard::new(protocol.processes()).early("all timers", |_| true),
        false => failure_detector(protocol),
    };
    if !faults.recovers {
        guard = guard.without_recovery();
    }
    // Retransmissions pile up at a process that is down, or if timers do not wait for them. The
    // properties read only the history.
    guard = guard.merge_equal_messages().erase_crashed_states();
    if faults.partitions {
        guard = guard.partition();
    }
    shown(model(protocol, client, faults.is_asynchronous).max_crashes(faults.crashes))
        .invariant(ATOMIC, |it| it.history(History::agreement))
        .property(Property::holds(
            DECIDES,
            Condition::eventually_always(|_, it| none_waits::<P>(it)),
        ))
        .guarded(guard)
}

/// Whether every participant that is in doubt is down.
pub(crate) fn none_waits<P: Commitment>(actors: &ActorModelState<Node<P>, History>) -> bool {
    let mut in_doubt = actors.history.in_doubt();
    in_doubt.all(|participant| actors.crashed[usize::from(participant)])
}

impl Survival {
    /// Describes which guarantees hold and which are violated.
    fn words(self) -> &'static str {
        match (self.is_atomic, self.decides) {
            (true, true) => "atomic, decides",
            (true, false) => "atomic, BLOCKS",
            (false, true) => "NOT ATOMIC, decides",
            (false, false) => "NOT ATOMIC, BLOCKS",
        }
    }
}

const FOOTING: &str = "\
atomic: no two processes decide differently.
decides: every participant that votes Yes and eventually stays up decides.
Timeouts are accurate and messages are not duplicated, except in the last row.
That row and the one in which all crash have 1 participant. The others have 2.
Two-phase commit uses presumed abort.";

impl Comparison {
    /// Puts the results of several protocols side by side.
    pub fn of(protocols: Vec<Compared>) -> Self {
        Self {
            environments: FAULTS.map(|it| it.name).into(),
            participants: FAULTS.map(|it| it.participants).into(),
            protocols,
        }
    }

    /// The table that is printed with a protocol's check results.
    pub fn table(&self) -> AddedTable {
        // Strip any parenthesised suffix from the names, so that the table fits in 80 columns.
        let names = self.protocols.iter().map(|compared| {
            let name = compared.protocol;
            name.split_once(" (").map_or(name, |(short, _)| short)
        });
        let rows = FAULTS.iter().enumerate().map(|(at, faults)| {
            let protocols = self.protocols.iter();
            let results = protocols.map(|it| it.survivals[at].map_or("undecided", Survival::words));
            let words = std::iter::once(faults.label).chain(results);
            words.map(|words| Cell::Words(words.to_owned())).collect()
        });
        let mut survivals = self.protocols.iter().flat_map(|it| &it.survivals);
        AddedTable {
            heading: "Fault tolerance of atomic commit".to_owned(),
            columns: std::iter::once("faults").chain(names).collect(),
            rows: rows.collect(),
            footing: Some(FOOTING),
            objects: vec![json_line(self)],
            is_complete: survivals.all(Option::is_some),
        }
    }
}
