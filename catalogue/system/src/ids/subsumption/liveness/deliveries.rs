//! Finds the quiescent states that can follow a timeout, by trying every order of message
//! deliveries and disk flushes. A state is *quiescent* if it enables no delivery and no flush.

use foldhash::HashMap;
use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_checker::synchronous::Mask;
use smallvec::SmallVec;

use super::goals::{Goals, Marks, Seen};
use crate::ids::cache::{Cache, Key};
use crate::ids::evaluator::{all_but_network, whole_key};
use crate::ids::invariants::Invariants;
use crate::ids::state::{Counters, State, VIEW, parts, parts_mut};
use crate::ids::{Action, Id, IdSystem, Input, Scratch};

/// If a run takes this many deliveries and disk flushes in a row, the search assumes that the
/// processes will keep exchanging messages forever.
const DELIVERIES_MAX: usize = 500;
/// The `ends` cache is cleared between searches if it holds more states than this.
const CACHED_STATES_MAX: usize = 200_000;
const CHECK_EVERY: usize = 1 << 14;

/// A run in which the processes keep exchanging messages and never become quiescent. The run either
/// repeats a state or is longer than `DELIVERIES_MAX`.
pub struct Endless {
    pub actions: Vec<Action>,
    /// The number of actions before the cycle, if `actions` has a cycle.
    pub cycle: Option<usize>,
}

/// The reason why the successors of a quiescent state could not be computed.
pub enum DeliveryError {
    Endless(Endless),
    /// A liveness goal distinguishes between interchangeable processes, so symmetry is unsound.
    Asymmetric,
    Limit(quorate_checker::End),
}

/// A callback that checks the resource limits, and returns `Some` if the search must stop. Its
/// argument is the number of states visited since the last such check. With `None`, it only tests
/// for cancellation, which is cheap.
pub type Limit<'a> = &'a dyn Fn(Option<usize>) -> Option<quorate_checker::End>;

type Context<'a> = (&'a IdSystem<'a>, Limit<'a>);

/// A state in which nothing is left to deliver or flush, and a bit mask of liveness properties.
///
/// Different delivery orders may give several paths to the same state. The mask holds each property
/// that is *unmet* on at least one of those paths:
///
/// * "Eventually always P" is unmet if P is false in some state of the path.
/// * "P leads to Q" is unmet if P is true and Q is false in every state of the path.
/// * Any other property is unmet if its goal is false in every state of the path.
pub type End = (State, Mask);

#[derive(Clone, Copy)]
enum Mode {
    /// The search explores the steps of all processes. `Marks` records which predicates of the
    /// liveness properties were true in the previous state.
    Whole(Marks),
    /// The search explores the steps of only some processes. It assumes that a subset of those
    /// processes reply to messages without changing their state. The field is that subset.
    Part(ProcessSet),
}

impl Mode {
    #[inline]
    fn key(self, system: &IdSystem<'_>, state: &[Id]) -> Key {
        let [low, high] = whole_key(system, state);
        match self {
            Self::Whole(_) => [low, high],
            Self::Part(set) => [set.iter().fold(!low, |bits, id| bits ^ 1 << id.0), high],
        }
    }
}

enum Halt {
    DeliveryError(DeliveryError),
    Changes(ProcessId),
}

pub struct Deliveries<'a> {
    pub goals: Goals<'a>,
    /// Whether the search uses symmetry reduction.
    ///
    /// A liveness property may have one goal per process, and permuting the processes reorders
    /// those goals. Under symmetry, the search therefore records only that a property has an unmet
    /// goal, and not which goal is unmet.
    pub is_symmetric: bool,
    /// Whether a liveness predicate gave different results for a state and for a permutation of
    /// that state. If so, symmetry reduction is unsound. Tested only if `is_symmetric`.
    pub has_seen_asymmetry: bool,
    pub scratch: Scratch,
    pub seen: Seen,
    pub invariants: Invariants<'a>,
    /// The indexes of the violated invariants. `Runner::take_violated` empties this list.
    pub violated: Vec<usize>,
    marks: Cache<Marks>,
    /// For each visited state, caches the states that can result once all messages are delivered
    /// and all writes are flushed. The value is the id of an interned list.
    ends: HashMap<Key, Id>,
    /// Caches [`Self::search_part`], which is often called with the same arguments.
    parts: Cache<(Id, Option<ProcessId>)>,
    /// The depth-first stack. Each entry is a state's hash and the action that led to that state.
    path: Vec<(Key, Action)>,
    buffers: Vec<Vec<Action>>,
    /// The number of states visited since the resource limits were last checked.
    uncounted: usize,
}

impl<'a> Deliveries<'a> {
    pub fn new(goals: Goals<'a>, is_symmetric: bool) -> Self {
        Self {
            scratch: Scratch {
                keeps_view: goals.placeholders.is_some(),
                ignores_turns: is_symmetric,
                ..Scratch::default()
            },
            invariants: Invariants::new(goals.subject, goals.checked),
            violated: Vec::new(),
            goals,
            is_symmetric,
            has_seen_asymmetry: false,
            seen: Seen::default(),
            marks: Cache::default(),
            ends: HashMap::default(),
            parts: Cache::default(),
            path: Vec::new(),
            buffers: Vec::new(),
            uncounted: 0,
        }
    }

    #[inline]
    pub fn marks(&mut self, system: &IdSystem<'_>, state: &[Id]) -> Marks {
        (self.marks).recall(all_but_network(system, state), || {
            let marks = self.goals.marks(state);
            self.has_seen_asymmetry |=
                self.is_symmetric && self.goals.is_asymmetric_in(system, state, marks);
            marks
        })
    }

    /// Adds the invariants that `state` violates to `self.violated`, and stops checking them.
    #[inline]
    pub fn check(&mut self, state: &[Id], changed: Option<ProcessId>) {
        self.invariants.check(state, changed, &mut self.violated);
        self.invariants.retain(|it| !self.violated.contains(it));
    }

    #[inline]
    pub fn due(&self, marks: Marks) -> Mask {
        match self.is_symmetric && self.goals.with_trigger != 0 {
            true => self.goals.without_cases(marks.due()),
            false => marks.due(),
        }
    }

    /// Returns the quiescent states that `next` can reach by deliveries and disk flushes. They are
    /// sorted by content hash, so the order is deterministic.
    ///
    /// `next` is the result of taking `action` in a quiescent state. `marks` records which
    /// predicates of the liveness properties were true before `action`.
    pub fn ends(
        &mut self,
        context @ (system, _): Context<'_>,
        marks: Marks,
        action: Action,
        next: &[Id],
    ) -> Result<Vec<End>, DeliveryError> {
        if self.ends.len() > CACHED_STATES_MAX {
            self.ends.clear();
        }
        // `ends_by_parts` is a partial-order reduction, so it skips intermediate states. The
        // skipped states cannot change a verdict if two conditions hold:
        //
        // 1. Every liveness property has the form "eventually always P". `goals.placeholders` is
        //    `Some` only if that is so.
        // 2. Every P is false just before `action`, or every P is false just after `action`.
        //
        // A run that repeats this step forever then makes every P false infinitely often. Such a
        // run violates every property, regardless of the skipped states.
        let is_blind = self.goals.placeholders.is_some()
            && (marks.reached == 0 || self.marks(system, next).reached == 0);
        let by_parts = is_blind.then(|| self.ends_by_parts(context, action, next));
        let mut ends = match by_parts.flatten() {
            Some(ends) => ends
                .into_iter()
                .map(|end| (end, self.goals.eventually_always))
                .collect_vec(),
            None => {
                self.path.clear();
                let list = match self.search(context, Mode::Whole(marks), action, next) {
                    Ok(list) => list,
                    Err(Halt::DeliveryError(trouble)) => return Err(trouble),
                    Err(Halt::Changes(_)) => unreachable!("no process is taken for unchanging"),
                };
                let ends = unpacked(system.tables.list(list));
                ends.map(|(end, due)| (system.tables.list(end).into(), due))
                    .collect()
            }
        };
        ends.sort_by_cached_key(|(end, _)| whole_key(system, end));
        ends.dedup();
        Ok(ends)
    }

    /// Finds the quiescent states that `state` can reach, with a partial-order reduction.
    ///
    /// Often only a few processes interact after `action`. This function tries every order of
    /// deliveries only for those processes, the set `inside`. The other processes receive their
    /// messages last, in one fixed order. States that differ only in the other processes can
    /// therefore share a cached result of `search_part`.
    ///
    /// At first, `inside` contains only the process that took `action`. The function adds another
    /// process, and searches again, if that process:
    ///
    /// * sends a message, buffers a write, or emits an output that the client could react to; or
    /// * receives two different messages, one of which changes its state.
    ///
    /// The set `unchanging` holds the members of `inside` that only reply and keep their state.
    /// They receive each message immediately. This is sound because their replies can be delayed.
    fn ends_by_parts(
        &mut self,
        context @ (system, _): Context<'_>,
        action: Action,
        state: &[Id],
    ) -> Option<Vec<State>> {
        let (tables, mut inside) = (system.tables, ProcessSet::from_iter(action.process()));
        let mut unchanging = ProcessSet::default();
        loop {
            let list = match self.search_part(context, action, state, (inside, unchanging))? {
                (_, Some(changed)) => {
                    unchanging.remove(changed);
                    continue;
                }
                (list, None) => list,
            };
            let (before, mut ends) = (inside, Vec::new());
            for (end, _) in unpacked(tables.list(list)) {
                let (processes, outboxes) = parts(tables.list(end));
                let mut whole = State::from(state);
                whole[VIEW] = tables.list(end)[VIEW];
                let (own, own_outboxes) = parts_mut(&mut whole);
                own_outboxes.fill(self.goals.empty_outbox);
                (before.iter()).for_each(|id| own[id.index()] = processes[id.index()]);
                let held = || outboxes.iter().flat_map(|it| &system.outbox(*it).in_flight);
                for message in held() {
                    let (to, receiver) = (message.to, parts(&whole).0[message.to.index()]);
                    if inside.contains(to) || !system.process(receiver).is_up {
                        continue;
                    }
                    let outcome = system.outcome(receiver, Input::Receive(message.id));
                    let changes = outcome.process != receiver;
                    if outcome.sent.is_some()
                        || self.goals.concern_client(system, state, outcome.outputs)
                        || system.process(outcome.process).has_pending
                        || changes && held().any(|it| it.to == to && it != message)
                    {
                        inside.insert(to);
                        if !changes {
                            unchanging.insert(to);
                        }
                    }
                    // Two copies of a message may each change the receiver. In that case, `whole`
                    // is now the state between the two deliveries. No other code visits that state,
                    // so check the invariants here.
                    if changes && receiver != parts(state).0[to.index()] {
                        self.check(&whole, None);
                    }
                    parts_mut(&mut whole).0[to.index()] = outcome.process;
                }
                ends.push(whole);
            }
            if inside == before {
                return Some(ends);
            }
        }
    }

    /// Runs only the processes in `inside`, until they are quiescent. Messages to other processes
    /// stay in flight. The search assumes that the processes in `unchanging` keep their state and
    /// emit no output that the client could react to. Returns:
    ///
    /// * `Some((list, None))` on success, where `list` is the interned list of quiescent states;
    /// * `Some((_, Some(process)))` if the assumption is wrong for `process`;
    /// * `None` if the processes may exchange messages forever, or a resource limit is reached.
    fn search_part(
        &mut self,
        context @ (system, _): Context<'_>,
        action: Action,
        state: &[Id],
        (inside, unchanging): (ProcessSet, ProcessSet),
    ) -> Option<(Id, Option<ProcessId>)> {
        let (mut part, (_, placeholders)) = (State::from(state), self.goals.placeholders.as_ref()?);
        for id in system
            .tables
            .process_ids()
            .filter(|id| !inside.contains(*id))
        {
            parts_mut(&mut part).0[id.index()] = placeholders[id.index()];
        }
        Counters::update(&mut part, |it| it.campaigned = None);
        let mode = Mode::Part(unchanging);
        let key = mode.key(system, &part);
        self.parts.get(key).or_else(|| {
            self.path.clear();
            self.scratch.holds_messages = true;
            let searched = self.search(context, mode, action, &part);
            self.scratch.holds_messages = false;
            let result = match searched {
                Ok(list) => (list, None),
                Err(Halt::Changes(process)) => (0, Some(process)),
                Err(Halt::DeliveryError(_)) => return None,
            };
            self.parts.insert(key, result);
            Some(result)
        })
    }

    /// Searches depth-first from `state`, which `action` has just produced. Returns the id of the
    /// interned list of reachable quiescent states.
    fn search(
        &mut self,
        context @ (system, _): Context<'_>,
        mode: Mode,
        action: Action,
        state: &[Id],
    ) -> Result<Id, Halt> {
        let key = mode.key(system, state);
        if let (Mode::Whole(before), 1..) = (mode, self.goals.with_trigger) {
            let marks = self.marks(system, state);
            self.seen.step(before, marks);
        }
        if let Some(ends) = self.ends.get(&key) {
            return Ok(*ends);
        }
        let is_due = (self.ends.len() + 1).is_multiple_of(CHECK_EVERY);
        if let Some(end) = context.1(is_due.then(|| std::mem::take(&mut self.uncounted))) {
            return Err(Halt::DeliveryError(DeliveryError::Limit(end)));
        }
        self.uncounted += 1;
        self.check(state, action.process());
        let repeats = self.path.iter().position(|(known, _)| *known == key);
        self.path.push((key, action));
        if repeats.is_some() || self.path.len() > DELIVERIES_MAX {
            return Err(Halt::DeliveryError(DeliveryError::Endless(Endless {
                actions: self.path.iter().map(|(_, action)| *action).collect(),
                cycle: repeats.map(|at| at + 1),
            })));
        }
        let (tables, mut next) = (system.tables, State::from(state));
        let mut actions = self.buffers.pop().unwrap_or_default();
        actions.clear();
        system.arrivals(state, &mut actions);
        let (mode, due) = match mode {
            Mode::Whole(_) => {
                let marks = self.marks(system, state);
                (Mode::Whole(marks), self.due(marks))
            }
            Mode::Part(unchanging) => {
                let mut inputs = actions.iter().filter_map(|it| Some((*it, it.input()?)));
                if let Some((first, (id, input))) = inputs.find(|(_, it)| unchanging.contains(it.0))
                {
                    let process = parts(state).0[id.index()];
                    let outcome = system.outcome(process, input);
                    if outcome.process != process
                        || self.goals.concern_client(system, state, outcome.outputs)
                    {
                        return Err(Halt::Changes(id));
                    }
                    actions.clear();
                    actions.push(first);
                }
                (mode, 0)
            }
        };
        let mut lists = SmallVec::<Id, 8>::new();
        for &action in &actions {
            // Recurse even if the step changes nothing, so that the self-loop is reported as a
            // cycle.
            next.copy_from_slice(state);
            system.apply_settled(&mut next, action, &mut self.scratch);
            let list = self.search(context, mode, action, &next)?;
            if !lists.contains(&list) {
                lists.push(list);
            }
        }
        self.buffers.push(actions);
        let (ends, goals) = (|list: &Id| unpacked(tables.list(*list)), &self.goals);
        let list = match lists[..] {
            [] => tables.intern_list(&packed((tables.intern_list(state), due))),
            [list] if ends(&list).all(|it| goals.joined(due, it.1) == it.1) => list,
            _ => {
                let all = lists.iter().flat_map(ends).sorted_unstable();
                let united = all.coalesce(|one, next| match one.0 == next.0 {
                    true => Ok((one.0, one.1 | next.1)),
                    false => Err((one, next)),
                });
                let words = united.flat_map(|(end, later)| packed((end, goals.joined(due, later))));
                tables.intern_list(&words.collect_vec())
            }
        };
        self.path.pop();
        self.ends.insert(key, list);
        Ok(list)
    }
}

fn packed((state, due): (Id, Mask)) -> [Id; 3] {
    [state, due as Id, (due >> 32) as Id]
}

fn unpacked(words: &[Id]) -> impl Iterator<Item = (Id, Mask)> {
    (words.as_chunks::<3>().0.iter()).map(|it| (it[0], Mask::from(it[1]) | Mask::from(it[2]) << 32))
}
