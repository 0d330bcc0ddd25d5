//! Computes successor states for the subsumption search. Each thread has its own `Expander`.

use quorate::protocol::ProcessId;
use quorate_checker::stepper::Monitor;
use quorate_checker::subsumption::{Antichains, Candidate, NO_PARENT, Number};
use smallvec::SmallVec;

use super::Expansion;
use super::admission::Method;
use super::evidence::Evidence;
use super::messages::{Delivery, MessageCache};
use crate::ids::cache::{Cache, Key, key};
use crate::ids::evaluator::whole_key;
use crate::ids::model::{Reduction, Subject};
use crate::ids::orbits::Smallest;
use crate::ids::record_cache::RecordCache;
use crate::ids::state::{Counters, State, VIEW, parts, parts_mut};
use crate::ids::{Action, Id, IdSystem, Message, Part, Scratch};

/// Symmetry reduction is sound only if permuting the process ids affects neither the properties nor
/// the transitions. The search tests both on the first `SAMPLE_FIRST` states. After that, it tests
/// the properties on one state in `PERMUTE_EVERY`, and the transitions on one in `COMPARE_EVERY`.
const SAMPLE_FIRST: Number = 4096;
const PERMUTE_EVERY: Number = 8;
const COMPARE_EVERY: Number = 1024;

/// A state in two parts: `messages` holds the messages in flight, and `tuple` holds everything
/// else. A state subsumes another if it has the same `tuple` and a superset of the `messages`.
///
/// Some properties test that a message is absent, so an extra message could hide a violation. Such
/// messages are therefore kept in `tuple`, where they must match exactly.
#[derive(Clone, Default)]
pub struct Split {
    pub tuple: State,
    pub messages: Vec<Id>,
    /// `(process, count)`: `process` took the step that led to this state, and the first `count`
    /// elements of `messages` come from the parent state. The other processes did not change, so
    /// `Steps::close` need not compute their replies to those old messages again.
    inherited: Option<(ProcessId, usize)>,
}

/// A callback that receives a successor state and the actions that lead to it.
///
/// If the `bool` is true, the state should be stored, to be checked and expanded later. If it is
/// false, `Steps::restart` generates the state's successors itself. The state is then never stored,
/// so the callback must check the properties on it right away.
type Visit<'v, 'a> = dyn FnMut(&mut Steps<'a>, &IdSystem<'_>, &mut Split, &[Action], bool) + 'v;

pub struct Expander<'a> {
    record_cache: RecordCache<'a>,
    pub steps: Steps<'a>,
}

pub struct Steps<'a> {
    subject: &'a dyn Subject,
    is_symmetric: bool,
    scratch: Scratch,
    message_cache: MessageCache<'a>,
    evidence: Evidence<'a>,
    progress: Cache<u32>,
    /// A cache for symmetry reduction. Maps the hash of a state (without its messages) to the
    /// permutation that makes the state canonical, and to the hash of the canonical form. A state
    /// with several such permutations is not cached.
    orbits: Cache<(usize, Key)>,
    buffers: Vec<(Split, Vec<Action>)>,
    image: Vec<Id>,
}

impl<'a> Expander<'a> {
    pub fn new(subject: &'a dyn Subject, methods: &[Method]) -> Self {
        let steps = Steps {
            subject,
            is_symmetric: subject.reduction() == Reduction::Orbits,
            scratch: Scratch::hiding_network(),
            message_cache: MessageCache::new(subject),
            evidence: Evidence::new(subject, methods),
            progress: Cache::default(),
            orbits: Cache::default(),
            buffers: Vec::new(),
            image: Vec::new(),
        };
        let record_cache = RecordCache::new();
        Self {
            record_cache,
            steps,
        }
    }

    pub fn begin_batch(&mut self, open: &[usize]) {
        self.steps.evidence.look_for(open);
        self.record_cache.update(self.steps.subject.system().tables);
    }

    /// Returns the initial states, ready for insertion into the set of stored states.
    pub(super) fn begin(&mut self) -> Expansion {
        let (steps, mut expansion) = (&mut self.steps, Expansion::default());
        let system = &steps.subject.system();
        for state in steps.subject.init_states() {
            let mut split = steps.split(system, &state);
            steps.close(system, &mut split, &mut |_| ());
            expansion.generated += 1;
            (expansion.candidates).push(steps.candidate(system, &split, NO_PARENT));
        }
        steps.evidence.witnessed.clear();
        expansion
    }

    /// Evaluates the properties on the stored states whose indexes are `numbers`, and returns their
    /// successors. `kept` holds the states stored so far. A successor is omitted if one of those
    /// states subsumes it.
    pub(super) fn expand(
        &mut self,
        numbers: &[Number],
        kept: &Antichains,
        monitor: &Monitor<'_>,
    ) -> Expansion {
        let (steps, mut expansion) = (&mut self.steps, Expansion::default());
        let system = &IdSystem {
            record_cache: &self.record_cache,
            ..steps.subject.system()
        };
        for &number in numbers {
            if monitor.is_cancelled() {
                break;
            }
            let (tuple, messages) = kept.state(number);
            steps.evaluate(system, tuple, messages, number);
            let mut visit = |steps: &mut Steps<'a>,
                             system: &IdSystem<'_>,
                             next: &mut Split,
                             _: &[Action],
                             is_kept: bool| {
                expansion.generated += 1;
                if !is_kept {
                    steps.evaluate_unpermuted(system, (&next.tuple, &next.messages), Some(tuple));
                } else if !steps.is_subsumed(system, next, kept) {
                    steps.close(system, next, &mut |_| ());
                    (expansion.candidates).push(steps.candidate(system, next, number));
                }
            };
            steps.successors(system, tuple, messages, &mut visit);
            let witnessed = steps.evidence.witnessed.drain(..);
            (expansion.witnesses).extend(witnessed.map(|property| (property, number)));
        }
        expansion
    }
}

impl<'a> Steps<'a> {
    pub fn split(&mut self, system: &IdSystem<'_>, state: &[Id]) -> Split {
        let (mut tuple, mut messages) = (State::from(state), Vec::new());
        for outbox in parts_mut(&mut tuple).1 {
            let in_flight = system.outbox(*outbox).in_flight.iter();
            let (recorded, others): (Vec<_>, Vec<_>) = in_flight
                .partition(|message| self.message_cache.attributes(message.id).is_recorded);
            *outbox = system.tables.intern_outbox(&recorded);
            messages.extend(others.iter().map(|message| message.id));
        }
        Split {
            tuple,
            messages,
            inherited: None,
        }
    }

    fn evaluate_unpermuted(
        &mut self,
        system: &IdSystem<'_>,
        state: (&[Id], &[Id]),
        parent: Option<&[Id]>,
    ) {
        (self.evidence).scoped_state(system, state, parent, &mut self.message_cache);
        self.evidence.opaque_state(system, state.0, state.1);
    }

    /// Evaluates the properties on a stored state.
    ///
    /// Symmetry reduction assumes that the properties treat all processes alike. To test this, a
    /// sample of the states is also evaluated with the process ids permuted. Any violation or
    /// example found that way is attributed to the original state. If replaying the run to the
    /// original state does not reproduce the finding, the property is asymmetric.
    fn evaluate(&mut self, system: &IdSystem<'_>, tuple: &[Id], messages: &[Id], number: Number) {
        self.evaluate_unpermuted(system, (tuple, messages), None);
        let is_sampled =
            |every| self.is_symmetric && (number < SAMPLE_FIRST || number.is_multiple_of(every));
        let (permutes, compares) = (is_sampled(PERMUTE_EVERY), is_sampled(COMPARE_EVERY));
        let others = || {
            system
                .symmetry()
                .others((number / PERMUTE_EVERY + number % PERMUTE_EVERY).into())
        };
        let count = if number < SAMPLE_FIRST { usize::MAX } else { 1 };
        for at in permutes.then(others).into_iter().flatten().take(count) {
            let mut other = State::from(tuple);
            system.permute(tuple, at, &mut other);
            self.message_cache.permute(messages, at, &mut self.image);
            (self.evidence).scoped_state(
                system,
                (&other, &self.image),
                None,
                &mut self.message_cache,
            );
        }
        if compares {
            self.evidence.sample(system, tuple, messages);
        }
    }

    /// Calls `visit` on the successors of the state `(tuple, messages)`. Skips steps whose only
    /// effect is to send messages: the caller must already have applied those with `close`.
    pub fn successors(
        &mut self,
        system: &IdSystem<'_>,
        tuple: &[Id],
        messages: &[Id],
        visit: &mut Visit<'_, 'a>,
    ) {
        let (mut next, mut actions) = self.buffers.pop().unwrap_or_default();
        actions.clear();
        system.bounded_actions(tuple, &mut self.scratch, &mut actions);
        let timeouts = actions
            .iter()
            .filter(|it| matches!(it, Action::Timeout(..)));
        let timeouts: SmallVec<Action, 8> = timeouts.copied().collect();
        for &id in messages {
            let matters = match self.message_cache.delivery(system, tuple, id) {
                Delivery::Ignored => {
                    self.evidence.sees_stuttering(system)
                        && system.can_deliver(tuple, self.message_cache.attributes(id).message)
                }
                Delivery::Answered => self.evidence.sees_replies(system),
                Delivery::Other => true,
            };
            if matters {
                actions.push(Action::Deliver(self.message_cache.attributes(id).message));
            }
        }
        for &action in &actions {
            if !self.step(system, (tuple, messages), action, &mut next) {
                continue;
            }
            match action {
                Action::Crash(..) if self.is_unnoticed(system, tuple, &timeouts, &next.tuple) => {
                    self.restart(system, &mut next, &mut vec![action], &timeouts, visit);
                }
                _ => visit(self, system, &mut next, &[action], true),
            }
        }
        self.buffers.push((next, actions));
    }

    /// Whether a crash, which led from `before` to `after`, is invisible to the other processes. If
    /// so, their next steps could equally have happened before the crash.
    ///
    /// The crash must leave the clients' state unchanged, and must enable no new timeout.
    /// `timeouts` lists those that were already enabled.
    fn is_unnoticed(
        &mut self,
        system: &IdSystem<'_>,
        before: &[Id],
        timeouts: &[Action],
        after: &[Id],
    ) -> bool {
        let mut enabled = Vec::new();
        if system.has_withheld_timers(after) {
            system.timeouts(after, &mut self.scratch, &mut enabled);
        }
        before[VIEW] == after[VIEW] && enabled.iter().all(|action| timeouts.contains(action))
    }

    /// Expands `down`, the state after the actions in `crashes`, but tries only recoveries and
    /// further crashes.
    ///
    /// Skipping the other steps is sound because the running processes cannot notice these crashes.
    /// Any step that they could take in `down` was also possible before the crashes, and the search
    /// explores it from that earlier state.
    fn restart(
        &mut self,
        system: &IdSystem<'_>,
        down: &mut Split,
        crashes: &mut Vec<Action>,
        timeouts: &[Action],
        visit: &mut Visit<'_, 'a>,
    ) {
        visit(self, system, down, crashes, false);
        let (mut next, mut actions) = self.buffers.pop().unwrap_or_default();
        actions.clear();
        system.faults(&down.tuple, &mut actions);
        for &action in &actions {
            // Skip recoveries after two or more crashes, because "crash A, crash B, recover A"
            // reaches the same states as "crash A, recover A, crash B".
            let follows = match action {
                Action::Recover(id) => crashes.len() == 1 && crashes[0].process() == Some(id),
                _ => matches!(action, Action::Crash(..)),
            };
            if follows && self.step(system, (&down.tuple, &down.messages), action, &mut next) {
                crashes.push(action);
                if matches!(action, Action::Crash(..))
                    && self.is_unnoticed(system, &down.tuple, timeouts, &next.tuple)
                {
                    self.restart(system, &mut next, crashes, timeouts, visit);
                } else {
                    visit(self, system, &mut next, crashes, true);
                }
                crashes.pop();
            }
        }
        self.buffers.push((next, actions));
    }

    /// Applies `action`, writes the successor to `next`, and evaluates the step properties. Returns
    /// `false` if the step changed nothing except the messages in flight. In that case, `next` is
    /// incomplete and must not be used.
    #[inline]
    fn step(
        &mut self,
        system: &IdSystem<'_>,
        state @ (tuple, messages): (&[Id], &[Id]),
        action: Action,
        next: &mut Split,
    ) -> bool {
        let sent = self.step_tuple(system, tuple, action, &mut next.tuple);
        let is_changed = *next.tuple != *tuple;
        // Check the step properties even if the step only resends a message that is already in
        // flight. This state also stands for the states that it subsumes. Some of those lack the
        // message, and for them the step is a real change.
        if is_changed
            || self.evidence.sees_stuttering(system)
            || sent.iter().any(|id| self.stays(system, tuple, *id))
        {
            self.evidence.step(system, state, action, &next.tuple);
        }
        if !is_changed {
            return false;
        }
        next.messages.clear();
        let actor = action.process();
        let is_any_touched = system.tables.forgetting.by_view && next.tuple[VIEW] != tuple[VIEW];
        for &id in messages {
            let Message { from, to, .. } = self.message_cache.attributes(id).message;
            let is_touched = is_any_touched || actor == Some(from) || actor == Some(to);
            if !is_touched
                || !(self.message_cache).is_spent(system, &next.tuple, id, &mut self.scratch)
            {
                next.messages.push(id);
            }
        }
        next.inherited = actor.map(|actor| (actor, next.messages.len()));
        for &id in sent {
            if !next.messages.contains(&id) && self.stays(system, &next.tuple, id) {
                next.messages.push(id);
            }
        }
        true
    }

    #[inline]
    fn step_tuple<'s>(
        &mut self,
        system: &IdSystem<'s>,
        tuple: &[Id],
        action: Action,
        next: &mut State,
    ) -> &'s [Id] {
        next.resize(tuple.len(), 0);
        let is_recorded = |id| self.message_cache.attributes(id).is_recorded;
        system.step_recording(tuple, action, next, &mut self.scratch, is_recorded)
    }

    #[inline]
    fn stays(&mut self, system: &IdSystem<'_>, tuple: &[Id], id: Id) -> bool {
        let attributes = *self.message_cache.attributes(id);
        !attributes.is_lost
            && !attributes.is_recorded
            && !(self.message_cache).is_spent(system, tuple, id, &mut self.scratch)
    }

    /// Some steps send messages and change nothing else. Applies those steps until no new message
    /// appears, and calls `taken` with each action that adds a message. The intermediate states
    /// need not be stored, because the final state subsumes them.
    pub fn close(
        &mut self,
        system: &IdSystem<'_>,
        Split {
            tuple,
            messages,
            inherited,
        }: &mut Split,
        taken: &mut dyn FnMut(Action),
    ) {
        let (mut next, mut actions) = self.buffers.pop().unwrap_or_default();
        actions.clear();
        system.inputs(tuple, &mut actions);
        system.timeouts(tuple, &mut self.scratch, &mut actions);
        let mut seen = 0;
        while !actions.is_empty() || seen < messages.len() {
            let Some(action) = actions.pop().or_else(|| {
                let message = self.message_cache.attributes(messages[seen]).message;
                let is_old =
                    inherited.is_some_and(|(actor, old)| seen < old && message.to != actor);
                seen += 1;
                match self.message_cache.delivery(system, tuple, message.id) {
                    Delivery::Ignored => None,
                    Delivery::Answered if is_old => None,
                    Delivery::Answered | Delivery::Other => Some(Action::Deliver(message)),
                }
            }) else {
                continue;
            };
            let Some(sent) = system.sent_without_change(tuple, action) else {
                continue;
            };
            let count = messages.len();
            for &id in sent {
                if !messages.contains(&id) && self.stays(system, tuple, id) {
                    messages.push(id);
                }
            }
            if messages.len() > count {
                self.step_tuple(system, tuple, action, &mut next.tuple);
                if next.tuple == *tuple {
                    (self.evidence).step(system, (tuple, &messages[..count]), action, tuple);
                    taken(action);
                } else {
                    messages.truncate(count);
                }
            }
        }
        self.buffers.push((next, actions));
    }

    /// `tuple` is a state without its messages. Returns its canonical form under symmetry
    /// reduction, and every permutation of process ids that produces that form.
    #[inline]
    fn canonical(&self, system: &IdSystem<'_>, tuple: &[Id]) -> (State, Smallest) {
        let mut canonical = State::from(tuple);
        if !self.is_symmetric {
            return (canonical, Smallest::from(&[0]));
        }
        let smallest = system.smallest_permutations(tuple);
        if smallest[0] != 0 {
            system.permute(tuple, smallest[0], &mut canonical);
        }
        (canonical, smallest)
    }

    #[inline]
    fn is_subsumed(&mut self, system: &IdSystem<'_>, state: &Split, kept: &Antichains) -> bool {
        let own = whole_key(system, &state.tuple);
        let (smallest, key) = match self.is_symmetric.then(|| self.orbits.get(own)) {
            None => (Smallest::from(&[0]), own),
            Some(Some((at, key))) => (Smallest::from(&[at]), key),
            Some(None) => {
                let (tuple, smallest) = self.canonical(system, &state.tuple);
                let key = whole_key(system, &tuple);
                if let [at] = smallest[..] {
                    self.orbits.insert(own, (at, key));
                }
                (smallest, key)
            }
        };
        smallest.iter().any(|at| {
            let summary = (self.message_cache).permute(&state.messages, *at, &mut self.image);
            kept.subsumes(key, (summary, &self.image), &mut self.message_cache)
        })
    }

    pub fn candidate(&mut self, system: &IdSystem<'_>, state: &Split, parent: Number) -> Candidate {
        let (tuple, smallest) = self.canonical(system, &state.tuple);
        let mut images: SmallVec<(_, Vec<Id>), 1> = SmallVec::new();
        for at in smallest {
            let summary = (self.message_cache).permute(&state.messages, at, &mut self.image);
            if images.iter().all(|(known, _)| *known != summary) {
                images.push((summary, self.image.clone()));
            }
        }
        Candidate {
            parent,
            key: whole_key(system, &tuple),
            progress: self.progress(system, &tuple),
            tuple,
            images,
        }
    }

    /// Estimates how late in a run a state occurs. The search expands early states first, because
    /// their successors may subsume later states, which then need no expansion.
    fn progress(&mut self, system: &IdSystem<'_>, tuple: &[Id]) -> u32 {
        let mut of = |kind, id, part| {
            (self.progress).recall(key(kind, id, 0), || system.callbacks.progress(part))
        };
        let mut sum = of(0, tuple[VIEW], Part::View(tuple[VIEW]));
        let (processes, outboxes) = parts(tuple);
        for (&process, &outbox) in processes.iter().zip(outboxes) {
            let recorded = system.outbox(outbox).in_flight.len() as u32;
            sum = (sum.saturating_add(recorded)).saturating_add(of(
                1,
                process,
                Part::Process(process),
            ));
        }
        let counters = Counters::read(tuple);
        sum.saturating_add(u32::from(counters.crashes) + u32::from(counters.partitions))
    }
}
