//! Evaluates properties on one thread of a search, and caches the results.
//!
//! A property's `Scope` declares which parts of a state the property reads, and those parts form
//! the cache key. For example, an invariant may read one process at a time. The evaluator then
//! skips a state if each of its process states has already passed that invariant.

use std::sync::atomic::Ordering;

use quorate_checker::stepper::Plane;

use super::cache::{Cache, Key, key};
use super::model::{
    Class, ClassStep, Kind, Network, Outline, Predicate, Subject, assumptions, can_see_stuttering,
    outlines,
};
use super::scope::{Reads, Scope};
use super::state::{VIEW, parts};
use super::{Action, Id, IdSystem, Message};

/// Up to 64 predicates that read the same parts of a state, and are evaluated together.
struct Group<T> {
    scope: Scope,
    /// The caller's id for each predicate, such as the index of the predicate's property.
    indexes: Vec<usize>,
    predicates: Vec<T>,
    /// The predicate inputs that are known to yield no example or counterexample.
    cache: Cache<()>,
    /// Caches results as bit masks. The meaning of a bit depends on the group's predicates:
    ///
    /// * For liveness predicates, bit `i` is the value of `predicates[i]`.
    /// * For predicates that read one message, each bit stands for a message. A set bit means that
    ///   the message is neither an example nor a counterexample.
    bits: Cache<u64>,
}

impl<T> Group<T> {
    fn network(&self) -> Network {
        match self.scope.reads {
            Reads::Everything | Reads::EachMessage | Reads::Recorded | Reads::SameSteps(_) => {
                Network::Shown
            }
            _ => Network::Hidden,
        }
    }

    fn form<'a>(&self, class: Class<'a>) -> &'a [Id] {
        match self.scope.of_canonical {
            true => class.canonical,
            false => class.state,
        }
    }

    fn for_each(&self, mut bits: u64, mut visit: impl FnMut(usize)) {
        while bits != 0 {
            visit(self.indexes[bits.trailing_zeros() as usize]);
            bits &= bits - 1;
        }
    }
}

fn add<T>(groups: &mut Vec<Group<T>>, scope: Scope, index: usize, predicate: T) {
    let has_space = |group: &Group<T>| group.scope == scope && group.indexes.len() < 64;
    let at = groups.iter().position(has_space).unwrap_or_else(|| {
        groups.push(Group {
            scope,
            indexes: Vec::new(),
            predicates: Vec::new(),
            cache: Cache::default(),
            bits: Cache::default(),
        });
        groups.len() - 1
    });
    groups[at].indexes.push(index);
    groups[at].predicates.push(predicate);
}

/// Removes each property whose index is not in `open`. The cached results stay valid for the
/// remaining properties.
fn retain<T>(groups: &mut Vec<Group<T>>, open: &[usize]) {
    for group in groups.iter_mut() {
        let mut indexes = group.indexes.iter();
        (group.predicates).retain(|_| indexes.next().is_some_and(|index| open.contains(index)));
        group.indexes.retain(|index| open.contains(index));
    }
    groups.retain(|group| !group.indexes.is_empty());
}

/// Evaluates a model's properties. They are grouped by scope (the parts of a state that they read),
/// so that each group can share a cache.
pub struct PropertyEvaluator<'a> {
    subject: &'a dyn Subject,
    outlines: Vec<Outline>,
    caches: bool,
    of_states: Vec<Group<Predicate>>,
    of_steps: Vec<Group<usize>>,
    planes: Vec<Group<Predicate>>,
    /// Scratch space for the method `state`, which collects its cache misses here.
    missing: Vec<Key>,
}

impl<'a> PropertyEvaluator<'a> {
    pub fn new(subject: &'a dyn Subject, count: usize, caches: bool) -> Self {
        let mut evaluator = Self::with_scopes(subject, std::iter::empty());
        evaluator.caches = caches;
        for index in 0..count {
            evaluator.add(
                index,
                evaluator.scope(Some(&evaluator.outlines[index].goal)),
            );
        }
        evaluator
    }

    pub fn with_scopes(
        subject: &'a dyn Subject,
        scopes: impl Iterator<Item = (usize, Scope)>,
    ) -> Self {
        let mut evaluator = Self {
            subject,
            outlines: outlines(subject).collect(),
            caches: true,
            of_states: Vec::new(),
            of_steps: Vec::new(),
            planes: Vec::new(),
            missing: Vec::new(),
        };
        scopes.for_each(|(index, scope)| evaluator.add(index, scope));
        evaluator
    }

    fn add(&mut self, index: usize, scope: Scope) {
        match self.outlines[index].kind {
            Kind::Always | Kind::Sometimes => {
                add(&mut self.of_states, scope, index, Predicate::Witness(index));
            }
            Kind::EveryStep | Kind::SomeStep => add(&mut self.of_steps, scope, index, index),
            _ => {}
        }
    }

    fn scope(&self, declared: Option<&Scope>) -> Scope {
        let scope = declared.filter(|_| self.caches).cloned();
        let applies = |scope: &Scope| match &scope.reads {
            Reads::SameSteps(fairness) => {
                let addresses = assumptions(self.subject).map(|(.., address)| address);
                addresses.eq(fairness.iter().copied())
            }
            _ => true,
        };
        scope.filter(applies).unwrap_or(Scope::UNKNOWN)
    }

    /// Restricts later evaluations to the properties whose indexes are in `open`.
    pub fn look_for(&mut self, open: &[usize]) {
        retain(&mut self.of_states, open);
        retain(&mut self.of_steps, open);
    }

    /// Evaluates the state properties on `class.state`. If the state is an example or a
    /// counterexample for a property, appends the property's index to `witnessed`.
    ///
    /// The predecessor state `parent` must have been evaluated already, because this method skips
    /// the parts that the two states share.
    pub fn state(
        &mut self,
        system: &IdSystem<'_>,
        class: Class<'_>,
        parent: Option<Class<'_>>,
        mut has_same_steps: impl FnMut() -> bool,
        witnessed: &mut Vec<usize>,
    ) {
        let of_state = Difference::of(class.state, parent.map(|parent| parent.state));
        for group in &mut self.of_states {
            self.missing.clear();
            let is_settled = match &group.scope.reads {
                Reads::Everything | Reads::ProcessStep | Reads::Promise => false,
                Reads::SameSteps(_) => has_same_steps(),
                reads => {
                    let difference = match group.scope.of_canonical {
                        true => {
                            Difference::of(class.canonical, parent.map(|parent| parent.canonical))
                        }
                        false => of_state,
                    };
                    new_arguments(system, reads, group.form(class), difference, |key| {
                        if group.cache.get(key).is_none() {
                            self.missing.push(key);
                        }
                    });
                    self.missing.is_empty()
                }
            };
            if is_settled {
                continue;
            }
            match (self.subject).evaluate(class, group.network(), &group.predicates) {
                0 => (self.missing.iter()).for_each(|key| group.cache.insert(*key, ())),
                bits => group.for_each(bits, |index| witnessed.push(index)),
            }
        }
    }

    /// Evaluates the properties that read one message at a time. If a message is an example or a
    /// counterexample for a property, appends the property's index to `witnessed`.
    ///
    /// Each message comes with a number that identifies it in the cache. Different messages with
    /// the same sender and receiver must have different numbers.
    pub fn messages(
        &mut self,
        system: &IdSystem<'_>,
        tuple: &[Id],
        messages: &[(Message, u32)],
        witnessed: &mut Vec<usize>,
    ) {
        let (groups, processes) = (self.of_states.iter_mut(), parts(tuple).0);
        for group in groups.filter(|group| group.scope.reads == Reads::EachMessage) {
            for &(Message { id, from, to }, slot) in messages {
                let key = key(processes[from.index()], processes[to.index()], slot / 64);
                let known = group.bits.get(key).unwrap_or(0);
                if known >> (slot % 64) & 1 == 1 {
                    continue;
                }
                let state = &system.joined(tuple, &[id]);
                let canonical = state;
                let class = Class { state, canonical };
                match (self.subject).evaluate(class, Network::Shown, &group.predicates) {
                    0 => group.bits.insert(key, known | 1 << (slot % 64)),
                    bits => group.for_each(bits, |index| witnessed.push(index)),
                }
            }
        }
    }

    /// Whether some undecided property must also be evaluated on stuttering steps.
    #[inline]
    pub fn sees_stuttering(&self, system: &IdSystem<'_>) -> bool {
        (self.of_steps.iter()).any(|group| can_see_stuttering(system, &group.scope.reads))
    }

    /// Calls `witness` with each property index for which `step` is an example or a counterexample.
    #[inline]
    pub fn step(
        &mut self,
        system: &IdSystem<'_>,
        step: ClassStep<'_>,
        mut witness: impl FnMut(usize),
    ) {
        let (from, to) = (step.0.state, step.2.state);
        for group in &mut self.of_steps {
            let key = match group.scope.reads {
                Reads::ProcessStep => {
                    let mut pairs = parts(from).0.iter().zip(parts(to).0);
                    match pairs.find(|(before, after)| before != after) {
                        Some((before, after)) => Some(key(*before, *after, 0)),
                        None => continue,
                    }
                }
                // A promise is an assertion on protocol steps. It is checked when a step is first
                // computed, and a failure sets `has_broken_promise`. While that flag is clear,
                // there is no violation to report.
                Reads::Promise if !system.tables.has_broken_promise.load(Ordering::Relaxed) => {
                    continue;
                }
                _ => None,
            };
            if key.is_some_and(|key| group.cache.get(key).is_some()) {
                continue;
            }
            match (self.subject).evaluate_step(step, group.network(), &group.predicates) {
                0 => key.into_iter().for_each(|key| group.cache.insert(key, ())),
                bits => group.for_each(bits, &mut witness),
            }
        }
    }

    /// Evaluates the liveness predicates (`planes`), such as goals and triggers, on one state.
    /// Appends the index of each true predicate to `containing`.
    pub fn mark(
        &mut self,
        system: &IdSystem<'_>,
        class: Class<'_>,
        planes: &[Plane],
        containing: &mut Vec<usize>,
    ) {
        if self.planes.is_empty() {
            for (index, &plane) in planes.iter().enumerate() {
                let scope = self.scope(match plane {
                    Plane::Goal(property, _) => Some(&self.outlines[property].goal),
                    Plane::Trigger(property, _) => self.outlines[property].trigger.as_ref(),
                    Plane::Bound(property) => self.outlines[property].bound.as_ref(),
                });
                // The loop below caches results only for `Reads::AllButNetwork`. Treat every other
                // predicate as if it read the whole state.
                let scope = Some(scope).filter(|scope| scope.reads == Reads::AllButNetwork);
                let scope = scope.unwrap_or(Scope::UNKNOWN);
                add(&mut self.planes, scope, index, Predicate::In(plane));
            }
        }
        for group in &mut self.planes {
            let is_cached = group.scope.reads == Reads::AllButNetwork;
            let key = is_cached.then(|| all_but_network(system, group.form(class)));
            let bits = key.and_then(|key| group.bits.get(key)).unwrap_or_else(|| {
                let bits = (self.subject).evaluate(class, group.network(), &group.predicates);
                key.into_iter().for_each(|key| group.bits.insert(key, bits));
                bits
            });
            group.for_each(bits, |index| containing.push(index));
        }
    }
}

pub fn action_key(action: Action) -> Key {
    match action {
        Action::Deliver(message) => key(0, 0, message.id),
        Action::Drop(message) => key(1, 0, message.id),
        Action::Timeout(id, timer) => key(2, id.0.into(), timer),
        Action::Submit(id, request) => key(3, id.0.into(), request),
        Action::Flush(id) => key(4, id.0.into(), 0),
        Action::Crash(id, lost) => key(5, id.0.into(), lost),
        Action::Recover(id) => key(6, id.0.into(), 0),
        Action::Partition(cut) => key(7, 0, cut.into()),
        Action::Heal => key(8, 0, 0),
        Action::Stabilise => key(9, 0, 0),
    }
}

/// A 128-bit hash of a state without its network.
///
/// The function adds up the hashes of the processes. Each of those hashes covers the process id, so
/// swapping the states of two processes still changes the sum.
#[inline]
pub fn all_but_network(system: &IdSystem<'_>, state: &[Id]) -> Key {
    let counters = u128::from(state[1]) << 32 | u128::from(state[2]);
    let processes = parts(state).0.iter().map(|id| system.process_hash(*id));
    let hash = processes.fold(system.view_hash(state[VIEW]) ^ counters, u128::wrapping_add);
    [hash as u64, (hash >> 64) as u64 | 1]
}

/// A 128-bit hash of a state, including its network.
///
/// The network stores each sender's messages in an outbox, and the function adds up the hashes of
/// the outboxes. A sum ignores order, but that loses nothing: the hash of a non-empty outbox
/// already covers the sender's id.
#[inline]
pub fn whole_key(system: &IdSystem<'_>, state: &[Id]) -> Key {
    with_outboxes(system, state, all_but_network(system, state))
}

#[inline]
fn with_outboxes(system: &IdSystem<'_>, state: &[Id], [low, high]: Key) -> Key {
    let outboxes = parts(state).1.iter().map(|id| system.outbox_hash(*id));
    let hash = outboxes.fold(u128::from(high) << 64 | u128::from(low), u128::wrapping_add);
    [hash as u64, (hash >> 64) as u64 | 1]
}

/// Records which parts of a state differ from its predecessor. Bit `i % 64` of `processes` is set
/// if process `i` changed. The same bit of `outboxes` is set if the messages in flight from process
/// `i` changed.
#[derive(Clone, Copy)]
struct Difference {
    processes: u64,
    outboxes: u64,
    view: bool,
}

impl Difference {
    #[inline]
    fn of(state: &[Id], parent: Option<&[Id]>) -> Self {
        let Some(parent) = parent else {
            return Self {
                processes: u64::MAX,
                outboxes: u64::MAX,
                view: true,
            };
        };
        let bits = |new: &[Id], old: &[Id]| {
            let pairs = new.iter().zip(old).enumerate();
            pairs.fold(0, |bits, (at, (new, old))| {
                bits | u64::from(new != old) << (at % 64)
            })
        };
        let (new, old) = (parts(state), parts(parent));
        Self {
            processes: bits(new.0, old.0),
            outboxes: bits(new.1, old.1),
            view: state[VIEW] != parent[VIEW],
        }
    }
}

/// Visits each index below `count` for which bit `index % 64` of `bits` is set.
#[inline]
fn for_each_set(mut bits: u64, count: usize, mut visit: impl FnMut(usize)) {
    while bits != 0 {
        let mut at = bits.trailing_zeros() as usize;
        while at < count {
            visit(at);
            at += 64;
        }
        bits &= bits - 1;
    }
}

/// Calls `visit` with a cache key for each input that a predicate takes from `state`. For example,
/// if `reads` is `EachPair`, every pair of processes is one input.
///
/// `new` says what has changed since the previous state. Unchanged inputs may be skipped.
#[inline]
fn new_arguments(
    system: &IdSystem<'_>,
    reads: &Reads,
    state: &[Id],
    new: Difference,
    mut visit: impl FnMut(Key),
) {
    let ((processes, outboxes), view) = (parts(state), state[VIEW]);
    let count = processes.len();
    match reads {
        Reads::AllButNetwork => visit(all_but_network(system, state)),
        Reads::View if new.view => visit(key(view, 0, 0)),
        Reads::EachProcess => {
            for_each_set(new.processes, count, |at| visit(key(processes[at], 0, 0)))
        }
        Reads::EachProcessWithView if new.view => {
            processes
                .iter()
                .for_each(|process| visit(key(*process, view, 0)));
        }
        Reads::EachProcessWithView => {
            for_each_set(new.processes, count, |at| {
                visit(key(processes[at], view, 0))
            });
        }
        Reads::EachPair => for_each_set(new.processes, count, |at| {
            let own = processes[at];
            for &other in processes.iter().filter(|other| **other != own) {
                visit(key(own.min(other), own.max(other), 0));
            }
        }),
        Reads::EachMessage => {
            for (from, &outbox) in outboxes.iter().enumerate() {
                let is_new_sender = (new.processes | new.outboxes) >> (from % 64) & 1 == 1;
                let outbox = system.outbox(outbox);
                if !is_new_sender && outbox.receivers & new.processes == 0 {
                    continue;
                }
                for message in &outbox.in_flight {
                    if is_new_sender || new.processes >> (message.to.0 % 64) & 1 == 1 {
                        visit(key(
                            message.id,
                            processes[from],
                            processes[message.to.index()],
                        ));
                    }
                }
            }
        }
        Reads::Recorded if new.view || new.outboxes != 0 => {
            visit(with_outboxes(system, state, key(view, 0, 0)));
        }
        Reads::View
        | Reads::Running
        | Reads::Recorded
        | Reads::Everything
        | Reads::ProcessStep
        | Reads::Promise
        | Reads::SameSteps(_) => {}
    }
}
