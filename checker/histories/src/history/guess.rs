//! Infers a history's object type from its first events. Also infers whether its values are
//! `[key value]` pairs, which Jepsen calls independent keys.

use std::collections::VecDeque;

use super::{Assumptions, ObjectKind, Reading};
use crate::datum::Datum;
use crate::event::{Event, EventKind, Function};
use crate::files::FileError;
use crate::files::record::{Record, Synonym, refusal};

pub(super) type Source<'a> = Box<dyn Iterator<Item = Result<Record, FileError>> + 'a>;

/// Yields a file's records, splitting `[key value]` pairs if the history has keys.
pub(super) struct Records<'a> {
    source: Source<'a>,
    ahead: VecDeque<Record>,
    pub keys: Keys,
}

impl<'a> Records<'a> {
    /// `keys` says whether the values in `source` are `[key value]` pairs. If `keys` is `None`,
    /// this function infers the answer from the first records.
    pub fn new(source: Source<'a>, keys: Option<Keys>) -> Result<Self, FileError> {
        let mut records = Self {
            source,
            ahead: VecDeque::new(),
            keys: Keys::Ignored,
        };
        records.keys = keys.map_or_else(|| guess_keys(&mut records), Ok)?;
        for record in &mut records.ahead {
            records.keys.apply(record)?;
        }
        Ok(records)
    }

    pub fn next(&mut self) -> Option<Result<Record, FileError>> {
        match self.ahead.is_empty() {
            true => self.read(),
            false => self.ahead.pop_front().map(Ok),
        }
    }

    pub fn is_json(&mut self) -> Result<bool, FileError> {
        Ok(self.peek(&mut 0)?.is_some_and(|record| record.is_json))
    }

    fn read(&mut self) -> Option<Result<Record, FileError>> {
        let mut next = self.source.next();
        if let Some(Ok(record)) = &mut next
            && let Err(error) = self.keys.apply(record)
        {
            next = Some(Err(error));
        }
        next
    }

    /// Returns the record at the cursor without consuming it, and advances the cursor.
    fn peek(&mut self, cursor: &mut usize) -> Result<Option<&Record>, FileError> {
        if *cursor == self.ahead.len() {
            let next = self.read().transpose()?;
            self.ahead.extend(next);
        }
        *cursor += 1;
        Ok(self.ahead.get(*cursor - 1))
    }
}

/// If an event's value is a two-element list, it may mean `[key value]`, or it may be an ordinary
/// value. This enum says which interpretation applies to a history, and why.
pub(super) enum Keys {
    /// A two-element list means `[key value]`, because the user passed `--keyed`.
    Given,
    /// A two-element list is an ordinary value, because the user passed `--no-keys` or because
    /// events have a separate `key` field.
    Ignored,
    /// A two-element list means `[key value]`, judging by operations such as `read [key nil]`.
    Inferred,
    /// A two-element list is an ordinary value, because an operation was invoked without a key.
    Absent {
        /// Whether every written or added value was a pair. `None` until a write or an add occurs.
        writes_pairs: Option<bool>,
    },
    /// A two-element list is an ordinary value, because a read of a set returned `[a b c]` instead
    /// of `[key [a b c]]`. The `u32` is the line number of that read.
    Contradicted(u32),
}

pub(super) const CHOICE: &str =
    "use --keyed if values are [key value] pairs, and --no-keys if they are not";

fn as_pair(value: &Datum) -> Option<(&Datum, &Datum)> {
    match value {
        Datum::List(pair) if pair.len() == 2 => Some((&pair[0], &pair[1])),
        _ => None,
    }
}

/// True for an event such as `read [key nil]`. A read takes no argument, so the first element of
/// the pair can only be a key.
fn has_only_a_key(event: &Event) -> bool {
    let has_argument = event.function.repeats_argument() || event.function == Function::Txn;
    !has_argument && matches!(as_pair(&event.value), Some((_, Datum::Nil)))
}

/// Whether an invocation is `cas [key [old new]]`.
fn is_keyed_cas(event: &Event) -> bool {
    event.function == Function::Cas
        && as_pair(&event.value).is_some_and(|(key, value)| {
            as_pair(value).is_some() && !matches!(key, Datum::List(_) | Datum::Nil)
        })
}

/// Refuses `cas [key expected new]`, which neither `--keyed` nor `--no-keys` makes valid.
fn refuse_flat_cas(record: &Record) -> Result<(), FileError> {
    let event = &record.event;
    let is_flat = event.function == Function::Cas
        && matches!(event.kind, EventKind::Invoke | EventKind::Ok)
        && event.key == Datum::Nil
        && matches!(&event.value, Datum::List(values) if values.len() == 3);
    if !is_flat {
        return Ok(());
    }
    let form = if record.is_json {
        "[key, [expected, new]]"
    } else {
        "[key [expected new]]"
    };
    Err(record.place.error(format_args!(
        "cas requires two values, [expected new], but has 3; if the first is a key, write it as \
         {form} and use --keyed"
    )))
}

/// Infers whether the history's values are `[key value]` pairs.
///
/// A write of a pair proves nothing, because a register may hold a pair. Only `read [key nil]`,
/// `cas [key [old new]]` and `txn [key steps]` show that there are keys.
fn guess_keys(records: &mut Records<'_>) -> Result<Keys, FileError> {
    let absent = Keys::Absent { writes_pairs: None };
    let (mut line_with_key, mut first_pair, mut has_adds) = (None, None, false);
    let mut cursor = 0;
    while let Some(Record { place, event, .. }) = records.peek(&mut cursor)? {
        if event.key != Datum::Nil {
            return Ok(Keys::Ignored);
        }
        let pair = as_pair(&event.value);
        let is_consistent = match (event.kind, event.function, pair) {
            (EventKind::Invoke, _, None) => false,
            (EventKind::Invoke, Function::Txn, Some((Datum::List(_), _))) => false,
            (EventKind::Invoke, Function::Txn, _) => return Ok(Keys::Inferred),
            (EventKind::Invoke, function, Some((_, value))) => {
                let is_cas = function == Function::Cas;
                if is_keyed_cas(event) || has_only_a_key(event) {
                    line_with_key.get_or_insert(place.line);
                }
                first_pair.get_or_insert(*place);
                has_adds |= function == Function::Add;
                !is_cas || as_pair(value).is_some()
            }
            (EventKind::Ok, function, _)
                if !function.repeats_argument() && line_with_key.is_some() =>
            {
                match event.value {
                    _ if pair.is_some() => return Ok(Keys::Inferred),
                    // This read returned a plain list, so the history has no keys. An earlier
                    // `add [1 2]` therefore added the element `[1 2]`, and did not add 2 under the
                    // key 1. Jepsen's set checkers make the same assumption.
                    Datum::List(_) if has_adds => return Ok(Keys::Contradicted(place.line)),
                    _ => event.value == Datum::Nil,
                }
            }
            _ => true,
        };
        match (is_consistent, line_with_key) {
            (true, _) => {}
            (false, None) => return Ok(absent),
            (false, Some(line)) => {
                return Err(place.error(format_args!(
                    "this value has no key, but the one on line {line} seems to have one; {CHOICE}"
                )));
            }
        }
    }
    match (line_with_key, first_pair) {
        (Some(_), _) => Ok(Keys::Inferred),
        (None, Some(place)) => Err(place.error(format_args!(
            "every value is a pair, but no read shows whether it contains a key; {CHOICE}"
        ))),
        (None, None) => Ok(absent),
    }
}

impl Keys {
    pub fn are_in_values(&self) -> bool {
        matches!(self, Self::Given | Self::Inferred)
    }

    /// If the history has keys, splits the record's `[key value]` pair. Fails if the record
    /// contradicts the earlier records about whether there are keys.
    fn apply(&mut self, record: &mut Record) -> Result<(), FileError> {
        refuse_flat_cas(record)?;
        let (place, event) = (record.place, &record.event);
        let is_invocation = event.kind == EventKind::Invoke;
        match self {
            Self::Inferred if is_invocation && as_pair(&event.value).is_none() => {
                let message = format!("this value has no key, but earlier ones do; {CHOICE}");
                return Err(place.error(message));
            }
            Self::Given
                if is_invocation
                    && matches!(event.function, Function::Read | Function::Get)
                    && event.value == Datum::Nil =>
            {
                record.lacks_key = true;
            }
            Self::Given | Self::Inferred => {
                record
                    .event
                    .split_key()
                    .map_err(|error| place.error(error))?;
            }
            Self::Absent { writes_pairs }
                if is_invocation
                    && (has_only_a_key(event)
                        || (is_keyed_cas(event) && *writes_pairs != Some(false))) =>
            {
                let message = format!("this value has a key, but earlier ones do not; {CHOICE}");
                return Err(place.error(message));
            }
            Self::Absent { writes_pairs } if is_invocation => {
                if event.function.repeats_argument() && event.function != Function::Cas {
                    *writes_pairs.get_or_insert(true) &= as_pair(&event.value).is_some();
                }
            }
            Self::Absent { .. } | Self::Ignored | Self::Contradicted(_) => {}
        }
        Ok(())
    }

    pub fn describe(&self, assumptions: &mut Assumptions) {
        let (keys, note) = match self {
            Self::Given | Self::Ignored => (None, None),
            Self::Inferred => (Some("independent"), None),
            Self::Absent { writes_pairs } => {
                let note = "The written pairs are taken as values, not as [key value], because \
                            other operations are invoked without a key. --keyed takes them as \
                            [key value].";
                let note = (*writes_pairs == Some(true)).then(|| note.to_owned());
                (Some("none"), note)
            }
            Self::Contradicted(line) => {
                let note = format!(
                    "The added pairs are taken as elements, because the read on line {line} does \
                     not return [key elements]. --keyed takes them as [key element]."
                );
                (Some("none"), Some(note))
            }
        };
        assumptions.keys = keys;
        assumptions.notes.extend(note);
    }
}

/// Infers the object type from the first operation that is specific to one type. Both sets and
/// counters support `add`, so the result of a read decides between them.
pub(super) fn object(
    records: &mut Records<'_>,
    reading: &Reading,
) -> Result<ObjectKind, FileError> {
    let (mut has_adds, mut has_swaps) = (false, false);
    // For each type of result, the file position of the first read that returned it.
    let (mut number, mut map, mut empty_list, mut list) = (None, None, None, None);
    let mut cursor = 0;
    while let Some(record) = records.peek(&mut cursor)? {
        let event = &record.event;
        match event.function {
            Function::Write => return Ok(ObjectKind::Register),
            Function::Txn => return Ok(ObjectKind::MultiRegister),
            Function::Get | Function::Put | Function::Append | Function::Delete => {
                return Ok(ObjectKind::Map);
            }
            Function::Remove => return Ok(ObjectKind::Set),
            Function::Enqueue | Function::Dequeue => return Ok(ObjectKind::Queue),
            Function::Acquire | Function::Release => return Ok(ObjectKind::Mutex),
            Function::Add if record.synonym == Some(Synonym::Broadcast) => {
                return Ok(ObjectKind::Set);
            }
            Function::Add if event.kind == EventKind::Invoke => match &event.value {
                Datum::Nil => has_adds = true,
                // `add 1.5` suggests a counter, not a set. Counters accept only integers, so the
                // user will get a clear error.
                value if value.is_number() => has_adds = true,
                _ => return Ok(ObjectKind::Set),
            },
            Function::Read if event.kind == EventKind::Ok => {
                let first = match &event.value {
                    value if value.is_number() => &mut number,
                    Datum::List(elements) if elements.is_empty() => &mut empty_list,
                    Datum::List(_) => &mut list,
                    value if value.is_map() => &mut map,
                    _ => continue,
                };
                first.get_or_insert(record.place);
            }
            Function::Cas => has_swaps = true,
            Function::Add | Function::Read => {}
        }
        match (has_adds, empty_list.or(list), number) {
            (true, Some(_), _) => return Ok(ObjectKind::Set),
            (true, _, Some(_)) => return Ok(ObjectKind::Counter),
            _ => {}
        }
    }
    match (map, list, empty_list) {
        _ if has_adds => Ok(ObjectKind::Counter),
        _ if has_swaps || reading.initial.is_some() => Ok(ObjectKind::Register),
        // A read that returns a map suggests Jepsen's bank workload. But bank histories have no
        // keys, so in a keyed history the map must be a register's value.
        (Some(_), ..) if reading.is_keyed => Ok(ObjectKind::Register),
        (Some(place), ..) => Err(place.error(format_args!(
            "the only operations are reads of maps, so {} (for a register of maps, use --object \
             register)",
            refusal("bank")
        ))),
        (_, Some(place), _) => Err(place.error(
            "every operation is a read, so this list may be a set, a register's value or a bank's \
             balances; use --object, or check a bank history with Elle",
        )),
        (.., Some(_)) => Ok(ObjectKind::Set),
        _ => Ok(ObjectKind::Register),
    }
}
