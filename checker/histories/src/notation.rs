//! Parses the operations in a history file, and formats them for reports. Each type of object, such
//! as a register or a queue, has its own notation.

use std::collections::BTreeMap;

use quorate::consistency::{
    Call, Counter, CounterRequest, CounterResponse, Map, MapRequest, MapResponse, MultiRegister,
    Mutex, MutexRequest, MutexResponse, Part, QueueRequest, QueueResponse, Register,
    RegisterRequest, RegisterResponse, Set, SetRequest, SetResponse, Specification,
};

use crate::datum::{Data, Datum, DatumId};
use crate::event::Function;
use crate::queue::{self, DrainableQueue, Turn};

/// How an object's operations are written in files.
pub(crate) trait Notation: Specification + Sized {
    /// The name of the object's type.
    const NAME: &'static str;

    /// Whether `--ignore-nil-reads` applies. In the other types, nil is an ordinary value.
    const IGNORES_NIL_READS: bool = false;

    /// Creates the object, with the given initial value if there is one.
    ///
    /// # Errors
    ///
    /// If the value is invalid for this type of object.
    fn new(initial: Option<Datum>, data: &mut Data) -> Result<Self, String>;

    /// Infers the initial value from the operations, for use when the user gave none. By default,
    /// nothing is inferred.
    fn inferred(self, _: &[Call<Self>]) -> Self {
        self
    }

    /// Builds a request from an operation's name (`function`, such as `write`) and its `argument`.
    ///
    /// # Errors
    ///
    /// If the object has no such function, or the argument is invalid for the function.
    fn request(
        &self,
        function: Function,
        argument: Datum,
        data: &mut Data,
    ) -> Result<Self::Request, String>;

    /// Parses the `result` that the file records for `request`.
    ///
    /// # Errors
    ///
    /// If the result is invalid for the request.
    fn response(
        &self,
        request: &Self::Request,
        result: Datum,
        data: &mut Data,
    ) -> Result<Self::Response, String>;

    /// If the request is a compare-and-swap, returns the response that means "the comparison failed".
    /// Returns `None` for any other request.
    fn refusal(&self, _: &Self::Request) -> Option<Self::Response> {
        None
    }

    /// Discards the operation's `nil` results, and returns whether there were any. This treats a
    /// read of nil as Knossos does: the value is unknown, so any state allows the read.
    fn ignore_nil_reads(_: &mut Call<Self>, _nil: DatumId) -> bool {
        false
    }

    /// Makes a dequeue wait for its turn within a drain. Only a queue has drains.
    fn set_turn(_: &mut Self::Request, _: Turn) {}

    /// Formats an operation for a report.
    fn tell(
        &self,
        request: &Self::Request,
        response: Option<&Self::Response>,
        data: &Data,
    ) -> String;
}

fn unknown<T>(object: &str, function: Function) -> Result<T, String> {
    Err(format!(
        "a {object} does not support the function {}",
        function.name()
    ))
}

fn without_initial(initial: Option<Datum>, object: &str) -> Result<(), String> {
    match initial {
        None => Ok(()),
        Some(_) => Err(format!(
            "a {object} has a fixed initial state, so --initial does not apply"
        )),
    }
}

/// Splits the argument of a compare-and-swap into the expected value and the new value.
fn pair(argument: Datum) -> Result<(Datum, Datum), String> {
    match argument {
        Datum::List(values) => match <[Datum; 2]>::try_from(values) {
            Ok([expected, new]) => Ok((expected, new)),
            Err(values) => Err(format!(
                "cas requires two values, [expected new], but has {}",
                values.len()
            )),
        },
        other => Err(format!(
            "cas requires two values, [expected new], not {other}"
        )),
    }
}

fn number(datum: &Datum) -> Result<i64, String> {
    match datum {
        Datum::Integer(number) => Ok(*number),
        other => Err(format!(
            "a counter value must be a signed 64-bit integer, not {other}"
        )),
    }
}

/// A compare-and-swap as text. `is_swapped` is `None` if the outcome is unknown.
fn told_swap(expected: &str, new: &str, is_swapped: Option<bool>) -> String {
    match is_swapped {
        Some(false) => format!("cas {expected} {new}: failed"),
        _ => format!("cas {expected} {new}"),
    }
}

impl Notation for Register<DatumId> {
    const NAME: &'static str = "register";
    const IGNORES_NIL_READS: bool = true;

    fn new(initial: Option<Datum>, data: &mut Data) -> Result<Self, String> {
        let initial = data.id(initial.unwrap_or_default());
        Ok(Self { initial })
    }

    fn request(
        &self,
        function: Function,
        argument: Datum,
        data: &mut Data,
    ) -> Result<Self::Request, String> {
        match function {
            Function::Read => Ok(RegisterRequest::Read),
            Function::Write => Ok(RegisterRequest::Write(data.id(argument))),
            Function::Cas => {
                let (expected, new) = pair(argument)?;
                let (expected, new) = (data.id(expected), data.id(new));
                Ok(RegisterRequest::Swap { expected, new })
            }
            other => unknown(Self::NAME, other),
        }
    }

    fn response(
        &self,
        request: &Self::Request,
        result: Datum,
        data: &mut Data,
    ) -> Result<Self::Response, String> {
        Ok(match request {
            RegisterRequest::Read => RegisterResponse::Value(data.id(result)),
            RegisterRequest::Write(_) => RegisterResponse::Written,
            RegisterRequest::Swap { .. } => RegisterResponse::Swapped(true),
        })
    }

    fn refusal(&self, request: &Self::Request) -> Option<Self::Response> {
        let is_swap = matches!(request, RegisterRequest::Swap { .. });
        is_swap.then_some(RegisterResponse::Swapped(false))
    }

    fn ignore_nil_reads(call: &mut Call<Self>, nil: DatumId) -> bool {
        let is_nil = call.response == Some(RegisterResponse::Value(nil));
        if is_nil {
            (call.returned, call.response) = (None, None);
        }
        is_nil
    }

    fn tell(
        &self,
        request: &Self::Request,
        response: Option<&Self::Response>,
        data: &Data,
    ) -> String {
        match (request, response) {
            (RegisterRequest::Read, Some(RegisterResponse::Value(value))) => {
                format!("read {}", data.get(*value))
            }
            (RegisterRequest::Read, _) => "read".into(),
            (RegisterRequest::Write(value), _) => format!("write {}", data.get(*value)),
            (RegisterRequest::Swap { expected, new }, response) => {
                let is_swapped = response.map(|r| *r == RegisterResponse::Swapped(true));
                let [expected, new] = [expected, new].map(|id| data.get(*id).to_string());
                told_swap(&expected, &new, is_swapped)
            }
        }
    }
}

fn text(datum: Datum) -> Option<String> {
    match datum {
        Datum::Nil => None,
        Datum::Text(text) | Datum::Name(text) => Some(text),
        other => Some(other.to_string()),
    }
}

fn told_text(value: Option<&String>) -> String {
    value.map_or_else(|| "nil".into(), |value| format!("{value:?}"))
}

impl Notation for Map {
    const NAME: &'static str = "map";

    fn new(initial: Option<Datum>, _: &mut Data) -> Result<Self, String> {
        let absent = initial.and_then(text);
        Ok(Self { absent })
    }

    /// If some read returns `""` and none returns nil, infers that absent keys have the value `""`.
    fn inferred(self, operations: &[Call<Self>]) -> Self {
        let mut values = operations.iter().filter_map(|call| match &call.response {
            Some(MapResponse::Value(value)) => Some(value),
            _ => None,
        });
        let is_text = values.clone().all(Option::is_some);
        let empty = Some(String::new());
        match is_text && values.any(|value| *value == empty) {
            true => Self { absent: empty },
            false => self,
        }
    }

    fn request(
        &self,
        function: Function,
        argument: Datum,
        _: &mut Data,
    ) -> Result<MapRequest, String> {
        match function {
            Function::Get | Function::Read => Ok(MapRequest::Get),
            Function::Put | Function::Write => Ok(MapRequest::Put(text(argument))),
            Function::Append => match text(argument) {
                Some(text) => Ok(MapRequest::Append(text)),
                None => Err("append requires a string".into()),
            },
            Function::Delete => Ok(MapRequest::Put(None)),
            Function::Cas => {
                let (expected, new) = pair(argument)?;
                let (expected, new) = (text(expected), text(new));
                Ok(MapRequest::Swap { expected, new })
            }
            other => unknown(Self::NAME, other),
        }
    }

    fn response(
        &self,
        request: &MapRequest,
        result: Datum,
        _: &mut Data,
    ) -> Result<MapResponse, String> {
        Ok(match request {
            MapRequest::Get => MapResponse::Value(text(result)),
            MapRequest::Put(_) | MapRequest::Append(_) => MapResponse::Done,
            MapRequest::Swap { .. } => MapResponse::Swapped(true),
        })
    }

    fn refusal(&self, request: &MapRequest) -> Option<MapResponse> {
        let is_swap = matches!(request, MapRequest::Swap { .. });
        is_swap.then_some(MapResponse::Swapped(false))
    }

    fn tell(&self, request: &MapRequest, response: Option<&MapResponse>, _: &Data) -> String {
        match (request, response) {
            (MapRequest::Get, Some(MapResponse::Value(value))) => {
                format!("get {}", told_text(value.as_ref()))
            }
            (MapRequest::Get, _) => "get".into(),
            (MapRequest::Put(None), _) => "delete".into(),
            (MapRequest::Put(value), _) => format!("put {}", told_text(value.as_ref())),
            (MapRequest::Append(text), _) => format!("append {text:?}"),
            (MapRequest::Swap { expected, new }, response) => {
                let is_swapped = response.map(|r| *r == MapResponse::Swapped(true));
                let [expected, new] = [expected, new].map(|value| told_text(value.as_ref()));
                told_swap(&expected, &new, is_swapped)
            }
        }
    }
}

/// One read or write within a transaction, paired with the read's result (nil for a write).
type ReadPart = (Part<DatumId, DatumId>, Datum);

fn parts(datum: Datum, data: &mut Data) -> Result<Vec<ReadPart>, String> {
    let Datum::List(parts) = datum else {
        return Err(format!(
            "txn requires a list like [[:read :x nil] [:write :y 1]], not {datum}"
        ));
    };
    let mut part = |datum: Datum| {
        let told = datum.to_string();
        let Datum::List(fields) = datum else {
            return Err(format!(
                "expected [:read key value] or [:write key value] in txn, found {told}"
            ));
        };
        match <[Datum; 3]>::try_from(fields) {
            Ok([Datum::Name(function) | Datum::Text(function), key, value]) => {
                let key = data.id(key);
                match &*function {
                    "read" | "r" => Ok((Part::Read(key), value)),
                    "write" | "w" => Ok((Part::Write(key, data.id(value)), Datum::Nil)),
                    other => Err(format!("txn supports only read and write, not {other}")),
                }
            }
            _ => Err(format!(
                "expected [:read key value] or [:write key value] in txn, found {told}"
            )),
        }
    };
    parts.into_iter().map(&mut part).collect()
}

impl Notation for MultiRegister<DatumId> {
    const NAME: &'static str = "multi-register";
    const IGNORES_NIL_READS: bool = true;

    fn new(initial: Option<Datum>, data: &mut Data) -> Result<Self, String> {
        let initial = data.id(initial.unwrap_or_default());
        Ok(Self { initial })
    }

    fn request(
        &self,
        function: Function,
        argument: Datum,
        data: &mut Data,
    ) -> Result<Self::Request, String> {
        match function {
            Function::Txn => {
                let parts = parts(argument, data)?;
                Ok(parts.into_iter().map(|(part, _)| part).collect())
            }
            other => unknown(Self::NAME, other),
        }
    }

    fn response(
        &self,
        request: &Self::Request,
        result: Datum,
        data: &mut Data,
    ) -> Result<Self::Response, String> {
        let parts = parts(result, data)?;
        if !parts.iter().map(|(part, _)| part).eq(request) {
            return Err("the reads and writes of the txn differ from its invocation".into());
        }
        let reads = parts.into_iter();
        let reads = reads.filter(|(part, _)| matches!(part, Part::Read(_)));
        Ok(reads.map(|(_, value)| data.id(value)).collect())
    }

    fn ignore_nil_reads(call: &mut Call<Self>, nil: DatumId) -> bool {
        let Some(values) = call.response.as_mut().filter(|it| it.contains(&nil)) else {
            return false;
        };
        let mut results = values.iter();
        (call.request)
            .retain(|part| matches!(part, Part::Write(..)) || results.next() != Some(&nil));
        values.retain(|value| *value != nil);
        if call.request.is_empty() {
            (call.returned, call.response) = (None, None);
        }
        true
    }

    fn tell(
        &self,
        request: &Self::Request,
        response: Option<&Self::Response>,
        data: &Data,
    ) -> String {
        let mut values = response.into_iter().flatten();
        let parts = request.iter().map(|part| match part {
            Part::Read(key) => match values.next() {
                Some(value) => format!("{} is {}", data.get(*key), data.get(*value)),
                None => format!("read {}", data.get(*key)),
            },
            Part::Write(key, value) => format!("{} := {}", data.get(*key), data.get(*value)),
        });
        parts.collect::<Vec<_>>().join(", ")
    }
}

impl Notation for Counter {
    const NAME: &'static str = "counter";

    fn new(initial: Option<Datum>, _: &mut Data) -> Result<Self, String> {
        let initial = initial.map_or(Ok(0), |initial| number(&initial))?;
        Ok(Self { initial })
    }

    fn request(
        &self,
        function: Function,
        argument: Datum,
        _: &mut Data,
    ) -> Result<CounterRequest, String> {
        match function {
            Function::Read => Ok(CounterRequest::Read),
            Function::Add => Ok(CounterRequest::Add(number(&argument)?)),
            other => unknown(Self::NAME, other),
        }
    }

    fn response(
        &self,
        request: &CounterRequest,
        result: Datum,
        _: &mut Data,
    ) -> Result<CounterResponse, String> {
        match request {
            CounterRequest::Read => Ok(CounterResponse::Value(number(&result)?)),
            CounterRequest::Add(_) => Ok(CounterResponse::Added),
        }
    }

    fn tell(
        &self,
        request: &CounterRequest,
        response: Option<&CounterResponse>,
        _: &Data,
    ) -> String {
        match (request, response) {
            (CounterRequest::Read, Some(CounterResponse::Value(value))) => format!("read {value}"),
            (CounterRequest::Read, _) => "read".into(),
            (CounterRequest::Add(number), _) => format!("add {number}"),
        }
    }
}

impl Notation for Set<DatumId> {
    const NAME: &'static str = "set";

    fn new(initial: Option<Datum>, _: &mut Data) -> Result<Self, String> {
        without_initial(initial, Self::NAME)?;
        Ok(Self::default())
    }

    fn request(
        &self,
        function: Function,
        argument: Datum,
        data: &mut Data,
    ) -> Result<Self::Request, String> {
        match function {
            Function::Read => Ok(SetRequest::Read),
            Function::Add => Ok(SetRequest::Add(data.id(argument))),
            Function::Remove => Ok(SetRequest::Remove(data.id(argument))),
            other => unknown(Self::NAME, other),
        }
    }

    fn response(
        &self,
        request: &Self::Request,
        result: Datum,
        data: &mut Data,
    ) -> Result<Self::Response, String> {
        let elements = match (request, result) {
            (SetRequest::Add(_) | SetRequest::Remove(_), _) => return Ok(SetResponse::Done),
            (SetRequest::Read, Datum::Nil) => Vec::new(),
            (SetRequest::Read, Datum::List(elements)) => elements,
            (SetRequest::Read, other) => {
                return Err(format!(
                    "a read of a set must return a list of elements, not {other}"
                ));
            }
        };
        let mut ids = Vec::from_iter(elements.into_iter().map(|element| data.id(element)));
        ids.sort_unstable();
        let repeated = ids.windows(2).filter(|pair| pair[0] == pair[1]);
        let repetitions = Vec::from_iter(repeated.map(|pair| data.repetition(pair[0])));
        ids.extend(repetitions);
        Ok(SetResponse::Elements(ids.into_iter().collect()))
    }

    fn tell(
        &self,
        request: &Self::Request,
        response: Option<&Self::Response>,
        data: &Data,
    ) -> String {
        match (request, response) {
            (SetRequest::Read, Some(SetResponse::Elements(elements))) => {
                let mut is_duplicated = BTreeMap::new();
                for id in elements {
                    *is_duplicated.entry(data.get(*id)).or_default() |= data.is_repetition(*id);
                }
                let text = |(element, is_duplicated): (&Datum, bool)| match is_duplicated {
                    true => format!("{element} (duplicated)"),
                    false => element.to_string(),
                };
                let elements = Vec::from_iter(is_duplicated.into_iter().map(text));
                format!("read {{{}}}", elements.join(" "))
            }
            (SetRequest::Read, _) => "read".into(),
            (SetRequest::Add(element), _) => format!("add {}", data.get(*element)),
            (SetRequest::Remove(element), _) => format!("remove {}", data.get(*element)),
        }
    }
}

impl Notation for DrainableQueue {
    const NAME: &'static str = "queue";

    fn new(initial: Option<Datum>, _: &mut Data) -> Result<Self, String> {
        without_initial(initial, Self::NAME)?;
        Ok(Self::default())
    }

    fn request(
        &self,
        function: Function,
        argument: Datum,
        data: &mut Data,
    ) -> Result<Self::Request, String> {
        let operation = match function {
            Function::Enqueue => QueueRequest::Enqueue(data.id(argument)),
            Function::Dequeue => QueueRequest::Dequeue,
            other => return unknown(Self::NAME, other),
        };
        Ok(queue::Request {
            operation,
            turn: None,
        })
    }

    fn set_turn(request: &mut Self::Request, turn: Turn) {
        request.turn = Some(turn);
    }

    fn response(
        &self,
        request: &Self::Request,
        result: Datum,
        data: &mut Data,
    ) -> Result<Self::Response, String> {
        Ok(match (&request.operation, result) {
            (QueueRequest::Enqueue(_), _) => QueueResponse::Enqueued,
            (QueueRequest::Dequeue, Datum::Nil) => QueueResponse::Dequeued(None),
            (QueueRequest::Dequeue, element) => QueueResponse::Dequeued(Some(data.id(element))),
        })
    }

    fn tell(
        &self,
        request: &Self::Request,
        response: Option<&Self::Response>,
        data: &Data,
    ) -> String {
        match (&request.operation, response) {
            (QueueRequest::Enqueue(element), _) => format!("enqueue {}", data.get(*element)),
            (QueueRequest::Dequeue, Some(QueueResponse::Dequeued(Some(element)))) => {
                format!("dequeue {}", data.get(*element))
            }
            (QueueRequest::Dequeue, Some(_)) => "dequeue nil".into(),
            (QueueRequest::Dequeue, None) => "dequeue".into(),
        }
    }
}

impl Notation for Mutex {
    const NAME: &'static str = "mutex";

    fn new(initial: Option<Datum>, _: &mut Data) -> Result<Self, String> {
        without_initial(initial, Self::NAME)?;
        Ok(Self)
    }

    fn request(&self, function: Function, _: Datum, _: &mut Data) -> Result<MutexRequest, String> {
        match function {
            Function::Acquire => Ok(MutexRequest::Acquire),
            Function::Release => Ok(MutexRequest::Release),
            other => unknown(Self::NAME, other),
        }
    }

    fn response(&self, _: &MutexRequest, _: Datum, _: &mut Data) -> Result<MutexResponse, String> {
        Ok(MutexResponse)
    }

    fn tell(&self, request: &MutexRequest, _: Option<&MutexResponse>, _: &Data) -> String {
        match request {
            MutexRequest::Acquire => "acquire".into(),
            MutexRequest::Release => "release".into(),
        }
    }
}
