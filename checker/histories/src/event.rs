//! An event records that a process invokes an operation, or learns the operation's outcome.

use std::fmt;
use std::str::FromStr;

use crate::datum::Datum;

/// The invocation or completion of an operation.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Event {
    /// The process.
    pub process: Process,
    /// The kind of the event.
    pub kind: EventKind,
    /// The type of operation, such as a read or a write.
    pub function: Function,
    /// The key of the operation's object, or `nil` if there is only one object.
    pub key: Datum,
    /// The argument of the operation, or its result.
    pub value: Datum,
    /// The event's time, in nanoseconds since an origin that all events share.
    pub time: Option<u64>,
}

impl Event {
    /// In a history of several objects, an event's value may be a pair `[key value]`. This function
    /// splits that pair into the fields `key` and `value`.
    pub(crate) fn split_key(&mut self) -> Result<(), String> {
        match std::mem::take(&mut self.value) {
            Datum::List(pair) if pair.len() == 2 => {
                let mut pair = pair.into_iter();
                self.key = pair.next().unwrap_or_default();
                self.value = pair.next().unwrap_or_default();
            }
            // Only an invocation must have a `[key value]` pair. The event that completes the
            // operation may have just a result or an error.
            other if self.kind != EventKind::Invoke => self.value = other,
            other => return Err(format!("--keyed requires [key value], not {other}")),
        }
        Ok(())
    }
}

/// A process: a sequential client.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Process {
    /// A numbered process, as in Jepsen.
    Number(i64),
    /// A named process.
    Name(String),
}

impl Process {
    /// Whether this process is the fault injector rather than a client.
    pub(crate) fn is_nemesis(&self) -> bool {
        matches!(self, Self::Name(name) if name == "nemesis")
    }
}

impl TryFrom<Datum> for Process {
    type Error = String;

    fn try_from(datum: Datum) -> Result<Self, String> {
        match datum {
            Datum::Integer(number) => Ok(Self::Number(number)),
            Datum::Text(name) | Datum::Name(name) => Ok(Self::Name(name)),
            number if number.is_number() => Err(format!(
                "a process number must be a signed 64-bit integer, not {number}"
            )),
            other => Err(format!("process must be a number or a name, not {other}")),
        }
    }
}

impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => write!(f, "{number}"),
            Self::Name(name) => f.write_str(name),
        }
    }
}

/// The kind of an event: the beginning of an operation, or its outcome.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum EventKind {
    /// The operation began.
    Invoke,
    /// The operation took effect.
    Ok,
    /// The operation did not take effect, and never will.
    Fail,
    /// The outcome is unknown, and may remain so.
    Info,
}

impl FromStr for EventKind {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        match name {
            "invoke" => Ok(Self::Invoke),
            "ok" => Ok(Self::Ok),
            "fail" => Ok(Self::Fail),
            "info" => Ok(Self::Info),
            other => Err(format!(
                "type must be invoke, ok, fail or info, not {other}"
            )),
        }
    }
}

/// Defines `Function`, with each function's name in history files.
macro_rules! functions {
    ($($name:literal => $function:ident,)*) => {
        /// The type of an operation, such as a read or a write (`:f` in Jepsen).
        #[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
        pub enum Function {
            $(#[doc = concat!("`", $name, "`")] $function,)*
        }

        impl Function {
            /// True if the value of an `ok` event only echoes the argument, as it does for a write.
            pub(crate) fn repeats_argument(self) -> bool {
                !matches!(
                    self,
                    Self::Read
                        | Self::Get
                        | Self::Delete
                        | Self::Dequeue
                        | Self::Acquire
                        | Self::Release
                        | Self::Txn
                )
            }

            /// The function's name in history files.
            pub(crate) fn name(self) -> &'static str {
                match self {
                    $(Self::$function => $name,)*
                }
            }
        }

        impl FromStr for Function {
            type Err = String;

            fn from_str(name: &str) -> Result<Self, String> {
                match name {
                    $($name => Ok(Self::$function),)*
                    other => {
                        let known = [$($name),*].join(", ");
                        Err(format!("unknown function {other}; expected one of: {known}"))
                    }
                }
            }
        }
    };
}

functions! {
    "read" => Read,
    "write" => Write,
    "cas" => Cas,
    "get" => Get,
    "put" => Put,
    "append" => Append,
    "delete" => Delete,
    "add" => Add,
    "remove" => Remove,
    "enqueue" => Enqueue,
    "dequeue" => Dequeue,
    "acquire" => Acquire,
    "release" => Release,
    "txn" => Txn,
}
