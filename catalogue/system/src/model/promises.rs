//! Checks assertions about single calls of `Protocol::step`, such as the precondition for sending a
//! message or emitting an output. Such an assertion is called a *promise*. It is unrelated to a
//! promise in Paxos.
//!
//! A promise is evaluated once for each distinct step of a process, when that step is first cached.
//! It therefore adds almost no cost to a search.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, MutexGuard, PoisonError};

use derive_where::derive_where;
use foldhash::HashMap;
use quorate::protocol::Protocol;
use quorate_checker::{Claimed, Condition, OnStep, Property};

use super::{Application, System, SystemState};
use crate::ids::scope::{Purpose, Reads, scoped};
use crate::ids::tables::Tables;
use crate::ids::{Id, Input};
pub use crate::processes::process::ProtocolStep;
use crate::processes::process::{Observer, TypedInput};
use crate::processes::{Action, Event, InternedProcess, Process};

type Promise<P> = Box<dyn Fn(&ProtocolStep<'_, P>) -> bool + Send + Sync>;
type Stepped<P> = (Process<P>, Vec<Event<P>>);
type Cause<P> = (InternedProcess<P>, TypedInput<P>);
/// An assertion about everything that a process does in response to one input. In contrast, a
/// `Promise` sees a single call of `Protocol::step`, and one input can cause zero or more calls.
type Audit<P> = Box<dyn Fn(Cause<P>, &Stepped<P>) -> bool + Send + Sync>;

/// Adds a *promise*: an assertion that every call of `Protocol::step` must satisfy, even a call
/// that changes no state.
///
/// The initial start-up of each process is not checked. Also, a model may discard messages that can
/// no longer have any effect. Those are never delivered, so the assertion does not see them.
///
/// # Panics
///
/// If the system has taken a step already, or has 64 promises.
pub fn promise<P: Protocol + 'static, A: Application<P> + 'static>(
    checked: &mut Claimed<System<P, A>>,
    name: &'static str,
    holds: impl Fn(&ProtocolStep<'_, P>) -> bool + Send + Sync + 'static,
) {
    assert!(
        checked.model.tables.processes.is_empty(),
        "the promise {name:?} is added after the system has taken a step"
    );
    let property = checked.model.add_promise(name, Box::new(holds));
    checked.properties.push(property);
}

#[derive_where(Default)]
pub(crate) struct Promises<P: Protocol + 'static> {
    all: Vec<Promise<P>>,
    /// `(bit, assertion)`: an assertion about a process's whole response to an input, and the index
    /// of the bit that records its violations in `broken`.
    audit: Option<(usize, Audit<P>)>,
    /// The assertions that each step violates, as a bit mask. A step is a process state and an
    /// input.
    broken: Mutex<HashMap<(Id, Input), u64>>,
    /// Assertions are evaluated only when a step is added to the transition cache. This field is
    /// true if the search bypasses that cache, as the search of an `ActorSystem` does.
    /// `keeps_promise` then adds each step to the cache, so that the assertions still run.
    pub misses_steps: bool,
}

impl<P: Protocol + 'static> Promises<P> {
    fn broken(&self) -> MutexGuard<'_, HashMap<(Id, Input), u64>> {
        self.broken.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn watch(
        &self,
        tables: &Tables,
        step: (Id, Input),
        cause: Cause<P>,
        take: &dyn Fn(Option<Observer<'_, P>>) -> Stepped<P>,
    ) -> Stepped<P> {
        if self.all.is_empty() {
            return take(None);
        }
        let bits = Cell::new(0);
        let stepped = take(Some(&|call| {
            for (at, holds) in self.all.iter().enumerate() {
                bits.set(bits.get() | u64::from(!holds(call)) << at);
            }
        }));
        if let Some((at, holds)) = &self.audit {
            bits.set(bits.get() | u64::from(!holds(cause, &stepped)) << at);
        }
        if bits.get() != 0 {
            self.broken().insert(step, bits.get());
            tables.has_broken_promise.store(true, Ordering::Relaxed);
        }
        stepped
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// Builds the property "every process step satisfies `holds`". Call at most once per system.
    pub(crate) fn audit_steps(&mut self, name: &'static str, holds: Audit<P>) -> Property<Self> {
        self.promises.audit = Some((self.promises.all.len(), holds));
        self.add_promise(name, Box::new(|_| true))
    }

    fn add_promise(&mut self, name: &'static str, holds: Promise<P>) -> Property<Self> {
        let at = self.promises.all.len();
        assert!(at < 64, "a system has at most 64 promises");
        self.promises.all.push(holds);
        let is_kept: OnStep<Self> = scoped(
            Reads::Promise.only_for(Purpose::Invariant),
            Arc::new(move |system, state, action, _| system.keeps_promise(at, state, *action)),
        );
        Property::holds(name, Condition::EveryStep(is_kept))
    }

    fn keeps_promise(&self, at: usize, state: &SystemState<P, A>, action: Action<P>) -> bool {
        let is_any_broken = self.tables.has_broken_promise.load(Ordering::Relaxed);
        if !is_any_broken && !self.promises.misses_steps {
            return true;
        }
        self.id_of_action(action).input().is_none_or(|(id, input)| {
            let process = self.id_of_process(state.processes[id.index()]);
            self.on_ids().outcome(process, input);
            let broken = self.promises.broken().get(&(process, input)).copied();
            broken.is_none_or(|bits| bits >> at & 1 == 0)
        })
    }
}
