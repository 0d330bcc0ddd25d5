//! Pairs each invocation with its completion to form an operation.

use hashbrown::{HashMap, HashSet};
use quorate::consistency::{Call, Consistency, Moment, Object, Operation, Session};

use super::clock::{Clock, Order};
use super::guess::{CHOICE, Records};
use super::{FailedCas, Reading, uses_real_time};
use crate::context::Origin;
use crate::datum::{Data, Datum, ELEMENTS_MAX};
use crate::event::{EventKind, Function, Process};
use crate::files::FileError;
use crate::files::record::{Record, Synonym};
use crate::notation::Notation;
use crate::queue::Turn;

/// The names that the history file uses for its client processes and objects. The checker replaces
/// each name with an integer id, which is the name's index in these lists.
#[derive(Default)]
pub(super) struct Names {
    pub processes: Vec<Process>,
    pub objects: Vec<Datum>,
}

/// The operations that did not fail, in the order of their invocations.
///
/// A `drain` empties a queue. It becomes one dequeue for each element, and a last dequeue that
/// finds the queue empty.
pub(super) struct Paired<S: Notation> {
    /// The dequeues of a drain follow one another in the drain's session, as soon as the drain has
    /// begun. Their session order is therefore exact, but their times are not.
    pub operations: Vec<Call<S>>,
    /// The same operations with exact times, if another event overlaps some drain.
    in_real_time: Option<Vec<Call<S>>>,
    pub origins: Vec<Origin>,
    pub names: Names,
    /// The number of client processes in the file. `names.processes` may be longer, because the
    /// dequeues in `in_real_time` have made-up processes.
    pub sessions: usize,
    pub order: Order,
}

impl<S: Notation> Paired<S> {
    /// The operations that are checked against `consistency`. An operation has the same index for
    /// every model.
    pub fn operations_for(&self, consistency: Consistency) -> &[Call<S>] {
        match &self.in_real_time {
            Some(operations) if uses_real_time(consistency) => operations,
            _ => &self.operations,
        }
    }

    /// Lets each dequeue of an overlapped drain last as long as the whole drain, because its order
    /// relative to the other events is unknown. A [`Turn`] keeps it in order within the drain, and
    /// a made-up process gives it a row in a picture.
    fn overlap(&mut self, drain: &Drain) {
        let ends = [drain.invoked, drain.returned];
        let is_tied = ends.iter().any(|end| self.order.tie(*end).is_some());
        if drain.elements == 0 || (drain.returned == drain.invoked + DRAIN_SPACING && !is_tied) {
            return;
        }
        let operations = (self.in_real_time).get_or_insert_with(|| self.operations.clone());
        let first = (self.operations).partition_point(|call| call.invoked < drain.invoked);
        let processes = &mut self.names.processes;
        for position in 0..=drain.elements {
            let dequeue = &mut operations[first + position];
            let is_last = position == drain.elements;
            let turn = Turn {
                drain: first,
                position,
                is_last,
            };
            S::set_turn(&mut dequeue.request, turn);
            dequeue.invoked = drain.invoked;
            dequeue.returned = Some(drain.returned);
            if !is_last {
                let name = format!("{}.{}", processes[dequeue.session as usize], position + 1);
                dequeue.session = processes.len() as Session;
                processes.push(Process::Name(name));
            }
        }
    }
}

struct Drain {
    invoked: Moment,
    returned: Moment,
    /// The number of elements that the drain removed.
    elements: usize,
}

pub(super) fn pair<S: Notation>(
    records: &mut Records<'_>,
    specification: &S,
    data: &mut Data,
    reading: &Reading,
) -> Result<Paired<S>, FileError> {
    let mut builder = Builder {
        specification,
        data,
        failed_cas: reading.failed_cas,
        sessions: Sessions {
            has_keys_in_values: records.keys.are_in_values(),
            ..Sessions::default()
        },
        operations: Vec::new(),
        failed: Vec::new(),
        drained: Vec::new(),
    };
    while let Some(record) = records.next() {
        let record = record?;
        let place = record.place;
        builder.sessions.require_key(&record)?;
        builder.add(record).map_err(|error| place.error(error))?;
    }
    builder.finish(reading.overlaps_ties)
}

#[derive(Clone, Copy)]
struct Pending {
    index: usize,
    function: Function,
    synonym: Option<Synonym>,
    object: Object,
    lacks_key: bool,
}

/// Matches each client process's invocations with their completions.
#[derive(Default)]
struct Sessions {
    names: Names,
    sessions: HashMap<Process, Session>,
    objects: HashMap<Datum, Object>,
    pending: Vec<Option<Pending>>,
    origins: Vec<Origin>,
    clock: Clock,
    has_keys_in_values: bool,
}

const UNKNOWN_DRAIN: &str = "the outcome of this drain is unknown, so any element may be gone";

impl Sessions {
    /// With `--keyed`, a successful read must say which key it read, either in its invocation or in
    /// its completion. Returns an error if this event completes a read that has no key in either.
    fn require_key(&self, Record { event, .. }: &Record) -> Result<(), FileError> {
        if self.has_keys_in_values
            && (event.kind, &event.key) == (EventKind::Ok, &Datum::Nil)
            && let Some(session) = self.sessions.get(&event.process)
            && let Some(read) = self.pending[*session as usize].filter(|read| read.lacks_key)
        {
            let message = "--keyed requires [key value] in this read or in its result";
            return Err(FileError::at(self.origins[read.index].line.into(), message));
        }
        Ok(())
    }

    /// Registers an event, which invokes or completes an operation. Returns `(client process id,
    /// index of the event in the history, operation)`.
    fn add(&mut self, record: &Record) -> Result<(Session, u64, Pending), String> {
        let event = &record.event;
        let process = &event.process;
        let session = number(&mut self.sessions, &mut self.names.processes, process)?;
        if self.pending.len() == session as usize {
            self.pending.push(None);
        }
        let pending = &mut self.pending[session as usize];
        let operation = match (event.kind, pending.take()) {
            (EventKind::Invoke, Some(earlier)) => {
                return Err(format!(
                    "process {process} invokes an operation while its operation from line {} is \
                     pending",
                    self.origins[earlier.index].line
                ));
            }
            (EventKind::Invoke, None) => {
                self.origins.push(Origin {
                    line: record.place.line,
                    is_final: false,
                    precedes_failed_read: false,
                });
                *pending.insert(Pending {
                    index: self.origins.len() - 1,
                    function: event.function,
                    synonym: record.synonym,
                    lacks_key: record.lacks_key,
                    object: number(&mut self.objects, &mut self.names.objects, &event.key)?,
                })
            }
            (_, None) => {
                return Err(format!(
                    "process {process} completes an operation but has none pending"
                ));
            }
            (_, Some(mut operation)) => {
                let line = self.origins[operation.index].line;
                if operation.lacks_key && event.key != Datum::Nil {
                    let objects = &mut self.names.objects;
                    operation.object = number(&mut self.objects, objects, &event.key)?;
                }
                let key = &self.names.objects[operation.object as usize];
                let has_other_key = event.key != Datum::Nil && event.key != *key;
                if has_other_key && self.has_keys_in_values {
                    return Err(format!(
                        "process {process} completes a different operation from the one it \
                         invoked on line {line}: the key is {}, not {key}; {CHOICE}",
                        event.key
                    ));
                }
                if (event.function, record.synonym) != (operation.function, operation.synonym)
                    || has_other_key
                {
                    return Err(format!(
                        "process {process} completes a different operation from the one it \
                         invoked on line {line}"
                    ));
                }
                operation
            }
        };
        if event.kind == EventKind::Info && record.synonym == Some(Synonym::Drain) {
            return Err(UNKNOWN_DRAIN.into());
        }
        self.origins[operation.index].is_final |= record.is_final;
        Ok((session, self.clock.tick(session, record)?, operation))
    }
}

fn number<T: Clone + Eq + std::hash::Hash>(
    numbers: &mut HashMap<T, u32>,
    names: &mut Vec<T>,
    name: &T,
) -> Result<u32, String> {
    // Avoid hashing if there is only one name. This is common, because most histories operate on a
    // single object.
    if let [only] = &names[..]
        && only == name
    {
        return Ok(0);
    }
    if let Some(number) = numbers.get(name) {
        return Ok(*number);
    }
    let number = u32::try_from(names.len()).map_err(|_| "too many processes or objects")?;
    names.push(name.clone());
    numbers.insert(name.clone(), number);
    Ok(number)
}

struct Builder<'a, S: Notation> {
    specification: &'a S,
    data: &'a mut Data,
    failed_cas: FailedCas,
    sessions: Sessions,
    /// The operations so far. Their `invoked` and `returned` fields hold event indices until
    /// [`finish`](Self::finish) converts them to logical timestamps.
    operations: Vec<Call<S>>,
    failed: Vec<usize>,
    /// The results of the `drain` operations, which empty a queue. Each pair holds the drain's
    /// index in `operations`, and the elements that it removed.
    drained: Vec<(usize, Vec<S::Response>)>,
}

/// A `drain` operation empties a queue. The checker inserts one dequeue for each drained element,
/// and each dequeue needs two timestamps. If a history has a drain, all its timestamps are
/// multiplied by this factor to make room for the dequeues.
const DRAIN_SPACING: Moment = 2 * ELEMENTS_MAX as Moment + 2;

impl<S: Notation> Builder<'_, S> {
    fn add(&mut self, record: Record) -> Result<(), String> {
        let (session, moment, pending) = self.sessions.add(&record)?;
        let (specification, data) = (self.specification, &mut *self.data);
        let (event, function) = (record.event, pending.function);
        if event.kind == EventKind::Invoke {
            self.operations.push(Operation {
                session,
                object: pending.object,
                invoked: moment,
                returned: None,
                request: specification.request(function, event.value, data)?,
                response: None,
            });
            return Ok(());
        }
        let operation = &mut self.operations[pending.index];
        operation.object = pending.object;
        let request = &operation.request;
        let refusal = specification.refusal(request);
        operation.response = match (event.kind, event.value) {
            (EventKind::Ok, Datum::Bool(false)) if refusal.is_some() => refusal,
            (EventKind::Ok, value) if function.repeats_argument() => {
                if !matches!(value, Datum::Nil | Datum::Bool(true))
                    && specification.request(function, value, data).as_ref() != Ok(request)
                {
                    return Err(format!(
                        "process {} completes its {} with a different value from the one on line {}",
                        event.process,
                        function.name(),
                        self.sessions.origins[pending.index].line
                    ));
                }
                Some(specification.response(request, Datum::Nil, data)?)
            }
            (EventKind::Ok, value) if pending.synonym == Some(Synonym::Drain) => {
                let mut responses = Vec::new();
                for element in drained_elements(value)? {
                    responses.push(specification.response(request, element, data)?);
                }
                self.drained.push((pending.index, responses));
                Some(specification.response(request, Datum::Nil, data)?)
            }
            (EventKind::Ok, value) => Some(specification.response(request, value, data)?),
            (EventKind::Fail, _) if self.failed_cas == FailedCas::FoundAnother => refusal,
            _ => None,
        };
        match operation.response {
            Some(_) => operation.returned = Some(moment),
            None if event.kind == EventKind::Fail || pending.lacks_key => {
                self.failed.push(pending.index)
            }
            None => {}
        }
        Ok(())
    }

    fn finish(mut self, overlaps_ties: bool) -> Result<Paired<S>, FileError> {
        let mut pending = self.sessions.pending.iter().flatten();
        if let Some(drain) = pending.find(|pending| pending.synonym == Some(Synonym::Drain)) {
            let line = self.sessions.origins[drain.index].line;
            return Err(FileError::at(line.into(), UNKNOWN_DRAIN));
        }
        let has_drains = !self.drained.is_empty();
        let clock = std::mem::take(&mut self.sessions.clock);
        let mut order = clock.finish(!has_drains, overlaps_ties, &self.sessions.names.processes)?;
        let moments = order.moments.take();
        let spacing = if has_drains { DRAIN_SPACING } else { 1 };
        let moment = |event| spacing * moments.as_ref().map_or(event, |all| all[event as usize]);
        for operation in &mut self.operations {
            operation.invoked = moment(operation.invoked);
            operation.returned = operation.returned.map(moment);
        }
        for tie in &mut order.ties {
            *tie = (spacing * tie.0, spacing * tie.1);
        }
        self.mark_failed_reads();
        let drains = self.expand_drains();
        let (mut operations, mut origins) = (self.operations, self.sessions.origins);
        if !self.failed.is_empty() {
            let mut is_kept = vec![true; operations.len()];
            for index in self.failed {
                is_kept[index] = false;
            }
            retain(&mut operations, &is_kept);
            retain(&mut origins, &is_kept);
        }
        if order.is_sorted || has_drains {
            let indices = sorted_indices(operations.iter().map(|call| call.invoked).collect());
            operations = indices.iter().map(|at| operations[*at].clone()).collect();
            origins = indices.iter().map(|at| origins[*at]).collect();
        }
        let mut paired = Paired {
            operations,
            in_real_time: None,
            origins,
            sessions: self.sessions.names.processes.len(),
            names: self.sessions.names,
            order,
        };
        for drain in &drains {
            paired.overlap(drain);
        }
        Ok(paired)
    }

    fn mark_failed_reads(&mut self) {
        let mut failed = HashSet::new();
        for (call, origin) in self.operations.iter().zip(&mut self.sessions.origins).rev() {
            origin.precedes_failed_read = failed.contains(&(call.session, call.object));
            if call.returned.is_none() && self.specification.is_read(&call.request, None) {
                failed.insert((call.session, call.object));
            }
        }
    }

    /// Adds one dequeue for each element that a drain removed. These dequeues run one after
    /// another, and the drain itself remains as the last one.
    fn expand_drains(&mut self) -> Vec<Drain> {
        let origins = &mut self.sessions.origins;
        let mut drains = Vec::new();
        for (index, responses) in self.drained.drain(..) {
            let drain = &self.operations[index];
            drains.push(Drain {
                invoked: drain.invoked,
                returned: drain.returned.expect("a drain with a result has returned"),
                elements: responses.len(),
            });
            for response in responses {
                let mut dequeue = self.operations[index].clone();
                dequeue.returned = Some(dequeue.invoked + 1);
                dequeue.response = Some(response);
                self.operations[index].invoked += 2;
                self.operations.push(dequeue);
                origins.push(origins[index]);
            }
        }
        drains
    }
}

fn drained_elements(result: Datum) -> Result<Vec<Datum>, String> {
    match result {
        Datum::Nil => Ok(Vec::new()),
        Datum::List(elements) => Ok(elements),
        other => Err(format!(
            "a drain must return a list of elements, not {other}"
        )),
    }
}

fn retain<T>(items: &mut Vec<T>, is_kept: &[bool]) {
    let mut is_kept = is_kept.iter();
    items.retain(|_| is_kept.next() == Some(&true));
}

fn sorted_indices(moments: Vec<Moment>) -> Vec<usize> {
    let mut indices: Vec<usize> = (0..moments.len()).collect();
    indices.sort_by_key(|index| moments[*index]);
    indices
}
