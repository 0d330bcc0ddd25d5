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

use crate::cluster::POLL;
use crate::events::Event;
use crate::history::{Action, History, Key, Value};
use crate::outcome::{Violation, count, history, violate};
use crate::plan::Plan;
use crate::world::machine::{FIRST_CLIENT, Undo};
use crate::world::scheduler;

/// The time within which healed nodes must serve. A delay, a slow write and a handshake that began
/// during the faults can each take several seconds.
pub(crate) const RECOVERY: Duration = Duration::from_secs(30);
/// The keys from this one on are written only once.
const FIRST_UNIQUE: Key = 1_000_000;

/// The state that all clients of a run share.
#[derive(Default)]
pub(crate) struct Workload {
    numbers: Cell<Key>,
    long_value: usize,
    /// The acknowledged writes that nothing overwrites.
    pub(crate) permanent: RefCell<BTreeMap<Key, u64>>,
}

impl Workload {
    pub(crate) fn new(plan: &Plan) -> Rc<Self> {
        Rc::new(Self {
            long_value: plan.settings.long_value,
            ..Self::default()
        })
    }

    /// A number that was never returned before.
    pub(crate) fn number(&self) -> u64 {
        self.numbers.replace(self.numbers.get() + 1).into()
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
        let words = if number.is_multiple_of(8) {
            self.long_value / 8
        } else {
            1
        };
        number.to_le_bytes().repeat(words).into()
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

/// Repeats an attempt until it succeeds. After [`RECOVERY`], records a violation and returns `None`.
pub(crate) async fn eventually<T, E: Display>(
    violation: Violation,
    goal: &str,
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
    let result = timeout(RECOVERY, attempts).await.ok();
    if result.is_none() {
        violate(
            violation,
            format!("expected {goal} within {RECOVERY:?}: {why}"),
        );
    }
    result
}
