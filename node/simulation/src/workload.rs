//! The parts that the clients of all protocols share.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use fastrand::Rng;
use quorate::consistency::Moment;
use quorate_node::environment::{sleep, timeout};
use quorate_node::transport::CallError;

use crate::bounds::Bounds;
use crate::cluster::POLL;
use crate::events::Event;
use crate::history::{Action, History, Key, Value};
use crate::outcome::{Violation, count, history, violate};
use crate::plan::Plan;
use crate::settings::Settings;
use crate::world::machine::{self, FIRST_CLIENT, HARNESS, Machine, Undo};
use crate::world::network::traffic;
use crate::world::{clock, scheduler};

/// Resets cannot explain so many new connections in a row.
const REDIALS_MAX: u32 = 20;
/// The keys from this one on are written only once.
const FIRST_UNIQUE: Key = 1_000_000;

/// The state that all clients of a run share.
pub(crate) struct Workload {
    plan: Plan,
    numbers: Cell<Key>,
    /// The size of the values that go with those numbers.
    bytes: Cell<u64>,
    /// The acknowledged writes that nothing overwrites.
    pub(crate) permanent: RefCell<BTreeMap<Key, u64>>,
    successes: RefCell<BTreeMap<Machine, Success>>,
    /// The node that a check has disabled. New keys of the ledger avoid it.
    pub(crate) absent: Cell<Option<Machine>>,
    /// Whether all nodes are healed. A client that fails then has no reason to restart.
    pub(crate) is_healed: Cell<bool>,
}

/// The latest operation of a client that has succeeded.
#[derive(Clone, Copy, Default)]
struct Success {
    began: Duration,
    /// The number of successes in a row, in quick succession, for which the client has connected.
    redials: u32,
}

impl Workload {
    pub(crate) fn new(plan: &Plan) -> Rc<Self> {
        Rc::new(Self {
            plan: plan.clone(),
            numbers: Cell::new(0),
            bytes: Cell::new(0),
            permanent: RefCell::default(),
            successes: RefCell::default(),
            absent: Cell::new(None),
            is_healed: Cell::new(false),
        })
    }

    pub(crate) fn bounds(&self) -> Bounds<'_> {
        Bounds {
            protocol: self.plan.protocol,
            settings: &self.plan.settings,
            backlog: (self.numbers.get().into(), self.bytes.get()),
        }
    }

    /// Repeats an attempt until it succeeds, for as long as a recovery may take.
    pub(crate) async fn recovers<T, E: Display>(
        &self,
        violation: Violation,
        goal: &str,
        attempt: impl AsyncFnMut() -> Result<T, E>,
    ) -> Option<T> {
        eventually(violation, goal, self.bounds().recovery(), attempt).await
    }

    /// Performs an operation of one of the run's clients, which must end within their patience.
    pub(crate) async fn timed<T>(
        &self,
        operation: impl Future<Output = Result<T, CallError>>,
    ) -> Result<T, CallError> {
        let (began, client, patience) = (
            clock::time(),
            machine::current(),
            self.plan.settings.patience,
        );
        let dials = || {
            (0..HARNESS)
                .map(|node| traffic((client, node)).dials)
                .sum::<u64>()
        };
        let before = dials();
        let result = operation.await;
        let took = clock::time() - began;
        if took > patience {
            let client = machine::name(client);
            let evidence = format!("{client} has waited {took:.1?} with a timeout of {patience:?}");
            violate(Violation::Late, evidence);
        }
        if result.is_ok() {
            let successes = &mut self.successes.borrow_mut();
            let last = successes.entry(client).or_default();
            // A node may close a connection that was idle for longer.
            let has_redialled = dials() > before && began - last.began < Duration::from_secs(1);
            let redials = if has_redialled { last.redials + 1 } else { 0 };
            *last = Success { began, redials };
            if redials == REDIALS_MAX {
                let client = machine::name(client);
                let evidence =
                    format!("{client} has connected again for each of {REDIALS_MAX} requests");
                violate(Violation::ExcessTraffic, evidence);
            }
        }
        result
    }

    /// Checks that the clients that have seen the faults are served again.
    pub(crate) async fn check_clients(&self) {
        self.is_healed.set(true);
        let (since, settings) = (clock::time(), &self.plan.settings);
        let all_succeed = async || {
            let mut clients = FIRST_CLIENT..FIRST_CLIENT + settings.clients;
            let successes = self.successes.borrow();
            match clients.find(|it| successes.get(it).is_none_or(|it| it.began < since)) {
                Some(client) => Err(format!("{} has none", machine::name(client))),
                None => Ok(()),
            }
        };
        // Some operations fail for their own reasons, such as an overdraft.
        let bound = self.bounds().recovery() + 2 * settings.patience + 40 * settings.think_time;
        eventually(
            Violation::Late,
            "a success of each client",
            bound,
            all_succeed,
        )
        .await;
    }

    /// A number that was never returned before.
    pub(crate) fn number(&self) -> u64 {
        let number = self.numbers.replace(self.numbers.get() + 1).into();
        self.bytes.update(|bytes| bytes + self.size(number) as u64);
        number
    }

    /// Such a number whose value is short.
    pub(crate) fn short_number(&self) -> u64 {
        let mut numbers = std::iter::repeat_with(|| self.number());
        (numbers.find(|number| self.size(*number) == 8)).expect("most values are short")
    }

    fn size(&self, number: u64) -> usize {
        let Settings {
            long_value,
            long_every,
            ..
        } = self.plan.settings;
        if number.is_multiple_of(long_every) {
            long_value
        } else {
            8
        }
    }

    pub(crate) fn unique_key(&self) -> Key {
        FIRST_UNIQUE + self.number() as Key
    }

    /// One of `width` keys. The window advances after `lifetime` numbers, so that no key collects
    /// more writes with unknown outcomes than the history checker can search.
    pub(crate) fn shared_key(&self, rng: &mut Rng, width: Key, lifetime: Key) -> Key {
        self.numbers.get() / lifetime + rng.u32(..width)
    }

    pub(crate) fn encode(&self, number: u64) -> Bytes {
        number.to_le_bytes().repeat(self.size(number) / 8).into()
    }

    /// Bytes that no client has written become a number that no client has written.
    pub(crate) fn decode(&self, bytes: Option<Bytes>) -> Value {
        let bytes = bytes?;
        let number = bytes.first_chunk().map(|word| u64::from_le_bytes(*word));
        Some(
            number
                .filter(|it| self.encode(*it) == bytes)
                .unwrap_or(u32::MAX.into()),
        )
    }
}

/// Starts the clients, each on its own machine.
pub(crate) fn start_clients<F: Future<Output = ()> + 'static>(
    plan: &Plan,
    client: impl Fn(u16, Rng) -> F,
) -> Undo {
    Undo::all((0..plan.settings.clients).map(|number| {
        let (machine, rng) = (FIRST_CLIENT + number, Rng::new());
        scheduler::spawn(machine, Box::pin(client(number, rng)));
        Undo::new(move || scheduler::kill(machine))
    }))
}

/// The pause between two operations of a client. Every third operation follows at once.
pub(crate) async fn think(plan: &Plan, rng: &mut Rng) {
    let percent = if rng.u8(..3) == 0 { 0 } else { rng.u32(..300) };
    sleep(plan.settings.think_time * percent / 100).await;
}

/// Performs an operation and records it. `intent` is its effect if the outcome stays unknown.
pub(crate) async fn record(
    key: Key,
    intent: Option<Action>,
    call: impl Future<Output = Result<Action, CallError>>,
) -> Result<Action, CallError> {
    let invoked = history(History::tick);
    intent.inspect(|intent| history(|it| it.invoke(invoked, key, *intent)));
    let result = call.await;
    tracing::debug!(key, ?intent, ?result);
    settle(invoked, key, &result);
    result
}

pub(crate) fn settle(invoked: Moment, key: Key, result: &Result<Action, CallError>) {
    match result {
        Ok(action) => {
            count(Event::Operation);
            history(|it| it.complete(invoked, key, *action));
        }
        Err(CallError::NotDone { .. }) => history(|it| it.forget(invoked, key)),
        Err(CallError::Unknown { .. }) => count(Event::UnknownOutcome),
    }
}

pub(crate) fn check_kept(key: Key, acknowledged: Value, found: Value) {
    if let Some(value) = acknowledged.filter(|_| acknowledged != found) {
        let found = found.map_or("no value".to_owned(), |it| it.to_string());
        violate(
            Violation::LostWrite,
            format!("key {key} has {found}, but {value} was acknowledged"),
        );
    }
}

/// Repeats an attempt until it succeeds. After `bound`, records a violation and returns `None`. The
/// bound begins once the segments and writes that a fault has delayed have finished.
pub(crate) async fn eventually<T, E: Display>(
    violation: Violation,
    goal: &str,
    bound: Duration,
    mut attempt: impl AsyncFnMut() -> Result<T, E>,
) -> Option<T> {
    let mut why = "no response".to_owned();
    let attempts = async {
        loop {
            match attempt().await {
                Ok(result) => return result,
                Err(error) => why = error.to_string(),
            }
            sleep(5 * POLL).await;
        }
    };
    let result = timeout(clock::aftermath() + bound, attempts).await.ok();
    if result.is_none() {
        violate(
            violation,
            format!("expected {goal} within {bound:.1?}: {why}"),
        );
    }
    result
}
