//! Injects bugs into a protocol without changing its code. The negative controls of models and of
//! real clusters share this wrapper.
//!
//! This module is public for Quorate's other packages, and may change in any release.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::{self, Debug};

use crate::codec;
use crate::protocol::{
    ClockAssumptions, Effect, EffectList, Effects, Input, LogEvent, ProcessId, Protocol, RecordOf,
    TimerKind,
};
use crate::timing::Durations;

/// Rewrites the effects of a step, given the states before and after the step.
pub type RewriteEffects<P> = fn(
    before: &<P as Protocol>::State,
    after: &<P as Protocol>::State,
    effects: Vec<Effect<P>>,
) -> Vec<Effect<P>>;

/// Rewrites the durable state that a process recovers at start-up.
pub type RewriteRecovered<P> = fn(me: ProcessId, durable: &mut <P as Protocol>::Durable);

/// Rewrites the snapshot that replaces a process's log.
pub type RewriteReplaced<P> = fn(durable: &mut <P as Protocol>::Durable);

/// Selects the timers that the mutant never sets.
pub type ForgottenTimer<P> = fn(timer: &<P as Protocol>::Timer) -> bool;

/// Wraps a protocol, and optionally rewrites its effects, recovery and timers.
#[derive(Clone)]
pub struct Mutated<P: Protocol> {
    /// The protocol that is mutated.
    pub protocol: P,
    /// Rewrites the effects of each step.
    pub effects: Option<RewriteEffects<P>>,
    /// Rewrites the state recovered from disk.
    pub recovered: Option<RewriteRecovered<P>>,
    /// Selects the timers that the mutant fails to set.
    pub forgotten: Option<ForgottenTimer<P>>,
    /// Rewrites the snapshot that replaces the log ([`Protocol::durable`]).
    pub replaced: Option<RewriteReplaced<P>>,
}

impl<P: Protocol> Mutated<P> {
    /// Wraps `protocol` without injecting a bug.
    pub fn of(protocol: P) -> Self {
        Self {
            protocol,
            effects: None,
            recovered: None,
            forgotten: None,
            replaced: None,
        }
    }

    fn is_forgotten(&self, timer: &P::Timer) -> bool {
        self.forgotten
            .is_some_and(|is_forgotten| is_forgotten(timer))
    }
}

impl<P: Protocol + Debug> Debug for Mutated<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mutated")
            .field("protocol", &self.protocol)
            .field("effects", &self.effects.is_some())
            .field("recovered", &self.recovered.is_some())
            .field("forgotten", &self.forgotten.is_some())
            .field("replaced", &self.replaced.is_some())
            .finish()
    }
}

impl<P: Protocol> Protocol for Mutated<P> {
    type State = P::State;
    type Message = P::Message;
    type Timer = P::Timer;
    type Durable = P::Durable;
    type Request = P::Request;
    type Output = P::Output;

    const CHECKS_ITS_VALUES: bool = P::CHECKS_ITS_VALUES;

    fn processes(&self) -> usize {
        self.protocol.processes()
    }

    fn name(&self, process: ProcessId) -> String {
        self.protocol.name(process)
    }

    fn initial(&self, me: ProcessId) -> P::State {
        self.protocol.initial(me)
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut P::State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let mut input = inner_input(input);
        if let (Input::Start(durable), Some(rewrite)) = (&mut input, self.recovered) {
            rewrite(me, durable);
        }
        let before = self.effects.map(|_| state.clone());
        let mut wanted = EffectList::new();
        self.protocol.step(me, state, input, &mut wanted);
        let mut wanted = wanted.take();
        if let (Some(rewrite), Some(before)) = (self.effects, before) {
            wanted = rewrite(&before, state, wanted);
        }
        wanted.retain(
            |effect| !matches!(effect, Effect::SetTimer(timer) if self.is_forgotten(timer)),
        );
        for effect in wanted {
            effects.push(outer_effect(effect));
        }
    }

    fn assert_consistent(&self, state: &P::State) {
        self.protocol.assert_consistent(state);
    }

    fn timers(&self, state: &P::State) -> Vec<P::Timer> {
        let mut timers = self.protocol.timers(state);
        timers.retain(|timer| !self.is_forgotten(timer));
        timers
    }

    fn timer_kind(&self, state: &P::State, timer: &P::Timer) -> TimerKind {
        self.protocol.timer_kind(state, timer)
    }

    fn durable(&self, state: &P::State) -> P::Durable {
        let mut durable = self.protocol.durable(state);
        if let Some(rewrite) = self.replaced {
            rewrite(&mut durable);
        }
        durable
    }

    fn check_request(&self, state: &P::State, request: &P::Request) -> Result<(), codec::Error> {
        self.protocol.check_request(state, request)
    }

    fn default_timeout(&self, state: &P::State, timer: &P::Timer) -> Option<Durations> {
        self.protocol.default_timeout(state, timer)
    }

    fn clock_assumptions(&self) -> Option<ClockAssumptions<P::Timer>> {
        self.protocol.clock_assumptions()
    }

    fn has_leases(&self) -> bool {
        self.protocol.has_leases()
    }

    fn claims_leadership(&self, message: &P::Message) -> bool {
        self.protocol.claims_leadership(message)
    }

    fn has_snapshot_chunk(message: &P::Message) -> bool {
        P::has_snapshot_chunk(message)
    }

    fn log_event(output: &P::Output) -> Option<LogEvent> {
        P::log_event(output)
    }
}

/// Replaces `Persist` with `Append` for the records that `is_lazy` selects. Messages and outputs
/// then no longer wait until those records are durable.
pub fn unforced<P: Protocol>(
    effects: Vec<Effect<P>>,
    is_lazy: fn(&RecordOf<P>) -> bool,
) -> Vec<Effect<P>> {
    let weaken = |effect| match effect {
        Effect::Persist(record) if is_lazy(&record) => Effect::Append(record),
        other => other,
    };
    effects.into_iter().map(weaken).collect()
}

/// The input as the wrapped protocol gets it.
fn inner_input<P: Protocol>(input: Input<Mutated<P>>) -> Input<P> {
    match input {
        Input::Start(durable) => Input::Start(durable),
        Input::Receive { from, message } => Input::Receive { from, message },
        Input::Timeout(timer) => Input::Timeout(timer),
        Input::Submit(request) => Input::Submit(request),
        Input::Durable(position) => Input::Durable(position),
    }
}

fn outer_effect<P: Protocol>(effect: Effect<P>) -> Effect<Mutated<P>> {
    match effect {
        Effect::Persist(record) => Effect::Persist(record),
        Effect::Append(record) => Effect::Append(record),
        Effect::ReportDurable(position) => Effect::ReportDurable(position),
        Effect::Send { to, message } => Effect::Send { to, message },
        Effect::Emit(output) => Effect::Emit(output),
        Effect::SetTimer(timer) => Effect::SetTimer(timer),
        Effect::CancelTimer(timer) => Effect::CancelTimer(timer),
    }
}
