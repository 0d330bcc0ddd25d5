//! Compares atomic commit protocols by the failures that they survive.

use quorate_checker::report::{AddedTable, Cell, json_line};
use quorate_checker::{Answer, Fairness, Settings, Strength};
use quorate_system::scoped::without_network;
use quorate_system::{Action, Environment, NetworkKind, System, SystemState, Timers, explore};
use serde::Serialize;

use super::application::Clients;
use super::cases::{epochs, participant};
use super::cost::{PARTICIPANTS, clients};
use super::{AnyAtomicCommit, agreement};
use crate::property;

/// The result of an exhaustive search of one protocol in one environment.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
pub struct Survival {
    /// True if all processes that decide reach the same decision.
    pub is_atomic: bool,
    /// Whether every participant that has voted Yes decides, provided that it eventually stays up.
    pub decides: bool,
    /// How many states were visited.
    pub states: usize,
}

/// The results for one protocol.
#[derive(Clone, Debug, Serialize)]
pub struct Compared {
    /// The protocol's name.
    pub protocol: &'static str,
    /// The result for each of [`environments`]. A result is `None` if its search ended early, for
    /// example at the time limit.
    pub survivals: Vec<Option<Survival>>,
}

/// The results of each protocol in each environment.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Comparison {
    /// The number of participants in each protocol.
    pub participants: u16,
    /// A description of each environment's faults.
    pub environments: Vec<&'static str>,
    /// The results for each protocol.
    pub protocols: Vec<Compared>,
}

/// The environments of the comparison, from the mildest faults to the worst. Unless an environment
/// says otherwise, messages are delivered once, and no timeout falsely suspects a process.
pub fn environments() -> Vec<(&'static str, Environment)> {
    let synchronous = Environment {
        network: NetworkKind::Bag,
        timers: Timers::Accurate,
        ..Environment::default()
    };
    let crashes = |crashes, recovery| Environment {
        crashes,
        down_max: crashes,
        recovery,
        ..synchronous.clone()
    };
    let everybody = PARTICIPANTS as u8 + 1;
    vec![
        ("nothing", synchronous.clone()),
        ("one process, for good", crashes(1, false)),
        ("all but one, for good", crashes(everybody - 1, false)),
        (
            "all but one, and come up again",
            crashes(everybody - 1, true),
        ),
        ("all, and come up again", crashes(everybody, true)),
        (
            "the network parts, for good",
            Environment {
                partitions: 1,
                heals: false,
                ..synchronous.clone()
            },
        ),
        (
            "the network parts, and heals",
            Environment {
                partitions: 1,
                ..synchronous
            },
        ),
        (
            "nothing, but timers err and messages arrive twice",
            Environment::default(),
        ),
    ]
}

/// Checks one protocol in each environment of the comparison. `protocol` constructs the protocol,
/// and `options` limits the searches.
pub fn compared<P>(name: &'static str, protocol: impl Fn() -> P, options: &Settings<'_>) -> Compared
where
    P: AnyAtomicCommit + 'static,
    System<P, Clients>: Sync,
    SystemState<P, Clients>: Send + Sync,
    Action<P>: Send,
{
    let environments = environments().into_iter();
    Compared {
        protocol: name,
        survivals: environments
            .map(|(_, environment)| survival(protocol(), environment, options))
            .collect(),
    }
}

fn survival<P>(protocol: P, environment: Environment, options: &Settings<'_>) -> Option<Survival>
where
    P: AnyAtomicCommit + 'static,
    System<P, Clients>: Sync,
    SystemState<P, Clients>: Send + Sync,
    Action<P>: Send,
{
    const ATOMIC: &str = "agreement";
    const DECIDES: &str = "whoever has voted Yes and stays up decides";
    let mut fairness: Vec<Fairness<System<P, Clients>>> =
        vec![System::deliveries(), property::timers(Strength::Strong)];
    if environment.crashes > 0 && environment.recovery {
        fairness.push(System::recoveries());
    }
    if environment.partitions > 0 && environment.heals {
        fairness.push(System::heals());
    }
    let properties = [
        property::always(ATOMIC, |_, state: &SystemState<P, Clients>| {
            agreement(&state.view)
        }),
        property::leads_to(
            DECIDES,
            epochs(&environment) * usize::from(PARTICIPANTS),
            waits,
            |system, state, case| !waits(system, state, case),
        ),
    ];
    let system = System::new(protocol, clients(false), environment);
    let exploration = explore(
        &system,
        &properties.map(without_network),
        &fairness,
        options,
    );
    let holds = |name| {
        let verdict = exploration.verdict(name);
        verdict.map(|verdict| verdict.answer == Answer::Holds)
    };
    let survival = Survival {
        is_atomic: holds(ATOMIC)?,
        decides: holds(DECIDES)?,
        states: exploration.progress.unique,
    };
    exploration.exhausted().then_some(survival)
}

/// `case` identifies a transaction and a participant. Returns whether that participant has voted
/// Yes, is up, and has not decided.
fn waits<P>(system: &System<P, Clients>, state: &SystemState<P, Clients>, case: usize) -> bool
where
    P: AnyAtomicCommit + 'static,
{
    let (transaction, participant) = participant(system.application(), case);
    let is_up = state.processes[participant.index()].is_up();
    let told = state.view.transactions.get(&transaction);
    let told = told.filter(|told| told.prepared.contains(participant));
    is_up && told.is_some_and(|told| !told.has_decided(participant))
}

impl Survival {
    /// Describes which guarantees hold and which are violated.
    pub fn words(self) -> &'static str {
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
Two-phase commit uses presumed abort.";

/// Rewords an environment's name for the printed table. JSON output keeps the name unchanged.
fn label(environment: &str) -> &str {
    match environment {
        "nothing" => "none",
        "one process, for good" => "one process crashes permanently",
        "all but one, for good" => "all but one crash permanently",
        "all but one, and come up again" => "all but one crash and recover",
        "all, and come up again" => "all crash and recover",
        "the network parts, for good" => "permanent partition",
        "the network parts, and heals" => "temporary partition",
        "nothing, but timers err and messages arrive twice" => "inaccurate timeouts, duplicates",
        other => other,
    }
}

impl Comparison {
    /// The table that is printed with a protocol's check results.
    pub(crate) fn table(&self) -> AddedTable {
        // Strip any parenthesised suffix from the names, so that the table fits in 80 columns.
        let names = self.protocols.iter().map(|compared| {
            let name = compared.protocol;
            name.split_once(" (").map_or(name, |(short, _)| short)
        });
        let rows = self.environments.iter().enumerate().map(|(at, what)| {
            let protocols = self.protocols.iter();
            let fares = protocols.map(|compared| match compared.survivals[at] {
                Some(survival) => survival.words(),
                None => "undecided",
            });
            let words = std::iter::once(label(what)).chain(fares);
            words.map(|words| Cell::Words(words.to_owned())).collect()
        });
        let participants = self.participants;
        AddedTable {
            heading: format!("Fault tolerance of atomic commit ({participants} participants)"),
            columns: std::iter::once("faults").chain(names).collect(),
            rows: rows.collect(),
            footing: Some(FOOTING),
            objects: vec![json_line(self)],
            is_complete: self.is_complete(),
        }
    }

    /// Whether every search visited every state.
    pub(crate) fn is_complete(&self) -> bool {
        let mut protocols = self.protocols.iter();
        protocols.all(|compared| compared.survivals.iter().all(Option::is_some))
    }
}
