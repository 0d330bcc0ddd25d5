//! A key-value map, in which each key is checked as a separate object.

use alloc::string::String;

use super::super::specification::{Access, Accesses, AsRegister, Specification};

/// One key of a map of strings, with get, put, append, delete and compare-and-swap. An absent key
/// has the value `None`.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Map {
    /// The string that the service returns for an absent key, such as `""`. It is `None` if the
    /// service distinguishes an absent key from every string.
    pub absent: Option<String>,
}

impl Map {
    /// Normalises the service's representation of an absent key to `None`.
    fn told<'a>(&self, value: &'a Option<String>) -> &'a Option<String> {
        if *value == self.absent { &None } else { value }
    }
}

/// Requests on one key of a [`Map`].
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum MapRequest {
    /// Returns the value.
    Get,
    /// Replaces the value. `None` deletes the key.
    Put(Option<String>),
    /// Appends a string to the value. An absent key counts as the empty string.
    Append(String),
    /// Replaces the value if it is the expected one.
    Swap {
        /// The value that the key must have for the swap to succeed.
        expected: Option<String>,
        /// The value to store if the swap succeeds.
        new: Option<String>,
    },
}

/// Responses of a [`Map`].
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum MapResponse {
    /// The value that a get returned.
    Value(Option<String>),
    /// A put, delete or append completed.
    Done,
    /// Whether a swap found the expected value.
    Swapped(bool),
}

impl Specification for Map {
    type State = Option<String>;
    type Request = MapRequest;
    type Response = MapResponse;
    type Value = Option<String>;

    fn initial(&self) -> Option<String> {
        None
    }

    fn step(
        &self,
        state: &Option<String>,
        request: &MapRequest,
        response: Option<&MapResponse>,
    ) -> Option<Option<String>> {
        use MapResponse::{Done, Swapped, Value};
        let is = |value| state == self.told(value);
        match (request, response) {
            (MapRequest::Get, Some(Value(value))) => is(value).then(|| state.clone()),
            (MapRequest::Get, None) => Some(state.clone()),
            (MapRequest::Put(value), Some(Done) | None) => Some(self.told(value).clone()),
            (MapRequest::Append(text), Some(Done) | None) => {
                let mut value = state.clone().unwrap_or_default();
                value.push_str(text);
                Some(self.told(&Some(value)).clone())
            }
            (MapRequest::Swap { expected, new }, Some(Swapped(true))) => {
                is(expected).then(|| self.told(new).clone())
            }
            (MapRequest::Swap { expected, .. }, Some(Swapped(false))) => {
                (!is(expected)).then(|| state.clone())
            }
            (MapRequest::Swap { expected, new }, None) => {
                let new = if is(expected) { self.told(new) } else { state };
                Some(new.clone())
            }
            _ => None,
        }
    }

    fn is_read(&self, request: &MapRequest, response: Option<&MapResponse>) -> bool {
        *request == MapRequest::Get || response == Some(&MapResponse::Swapped(false))
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        Some(self)
    }
}

impl Accesses for Map {
    type Request = MapRequest;
    type Response = MapResponse;
    type Value = Option<String>;

    fn access<'a>(
        &self,
        request: &'a MapRequest,
        response: Option<&'a MapResponse>,
    ) -> Option<Access<&'a Option<String>>> {
        Some(match (request, response) {
            (MapRequest::Get, Some(MapResponse::Value(value))) => Access::Read(self.told(value)),
            (MapRequest::Get, _) => Access::Unread,
            (MapRequest::Put(value), _) => Access::Write(self.told(value)),
            // An append is not a plain write, because its result depends on the old value.
            (MapRequest::Append(_), _) => return None,
            (MapRequest::Swap { expected, .. }, Some(MapResponse::Swapped(false))) => {
                Access::FailedSwap {
                    expected: self.told(expected),
                }
            }
            (MapRequest::Swap { expected, new }, _) => Access::Swap {
                expected: self.told(expected),
                new: self.told(new),
            },
        })
    }

    fn initial_value(&self) -> &Option<String> {
        &None
    }

    fn write(&self, value: &Option<String>) -> (MapRequest, MapResponse) {
        (MapRequest::Put(value.clone()), MapResponse::Done)
    }
}
