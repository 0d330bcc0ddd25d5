//! The clients' operations, which are the history of the actor model.

use std::fmt::{self, Debug};
use std::sync::OnceLock;

use derive_where::derive_where;
use quorate::consistency::{
    self, Budget, Call, Consistency, Counter, CounterRequest, CounterResponse, Register,
    RegisterRequest, RegisterResponse, Set, SetRequest, SetResponse, Specification, satisfies,
};

use super::objects::{Objects, Reply};
use super::site::{Access, Completion, Invocation};
use super::workload::{Action, Update, Workload};
use super::{Key, Value};
use crate::register;

/// The step limit for a consistency check. Histories in models are too short to reach it.
const BUDGET: Budget = Budget { steps: 1 << 32 };

pub type Operation = consistency::Operation<Action, Reply>;

/// Each operation that a client has invoked, its response, and which operations it overlaps.
#[derive(Clone)]
#[derive_where(Hash, PartialEq)]
pub struct History {
    operations: consistency::History<Action, Reply>,
    /// The verdict on each of `Consistency::ALL`, once it is known. Many states share one history.
    #[derive_where(skip)]
    verdicts: [OnceLock<bool>; Consistency::ALL.len()],
}

impl History {
    pub(crate) fn new() -> Self {
        Self::of(consistency::History::new())
    }

    fn of(operations: consistency::History<Action, Reply>) -> Self {
        Self {
            operations,
            verdicts: Default::default(),
        }
    }

    pub fn operations(&self) -> &[Operation] {
        self.operations.operations()
    }

    pub(crate) fn with_invocation(&self, invocation: &Invocation) -> Self {
        let (mut next, client) = (self.operations.clone(), invocation.client.into());
        let Access { key, action } = invocation.operation;
        let invoked = next.invoke(client, key.into(), action);
        invoked.expect("a client has one operation at a time");
        Self::of(next)
    }

    pub(crate) fn with_completion(&self, completion: &Completion) -> Self {
        let mut next = self.operations.clone();
        let responded = next.respond(completion.client.into(), completion.reply.clone());
        responded.expect("only a waiting client gets a response");
        Self::of(next)
    }

    /// Whether every invoked operation has a response.
    pub(crate) fn is_answered(&self) -> bool {
        self.operations().iter().all(|it| it.response.is_some())
    }

    /// Whether each client of `workload` has got a response to each of its operations.
    pub(crate) fn completes(&self, workload: &Workload) -> bool {
        let mut clients = (0..).zip(&workload.0);
        self.is_answered()
            && clients.all(|(session, client)| {
                let own = self.operations().iter().filter(|it| it.session == session);
                let own = own.map(|it| (key_of(it), it.request));
                own.eq(client.operations.iter().copied())
            })
    }

    /// Whether the history satisfies a consistency model, which must be defined for `objects`.
    pub(crate) fn satisfies(&self, model: Consistency, objects: Objects) -> bool {
        let place = Consistency::ALL.iter().position(|it| *it == model);
        let verdict = &self.verdicts[place.expect("the list has every model")];
        *verdict.get_or_init(|| self.judge(model, objects))
    }

    fn judge(&self, model: Consistency, objects: Objects) -> bool {
        match objects {
            Objects::Registers => self.judged(
                model,
                &Register { initial: 0 },
                |action| Value::of(action).map_or(RegisterRequest::Read, RegisterRequest::Write),
                |reply| number(reply).map_or(RegisterResponse::Written, RegisterResponse::Value),
            ),
            Objects::WriteOnceRegisters => self.judged(
                model,
                &register::Register {
                    holds: 0,
                    once: true,
                },
                |action| {
                    Value::of(action).map_or(register::Operation::Read, register::Operation::Write)
                },
                |reply| number(reply).unwrap_or(0),
            ),
            Objects::Counters => self.judged(
                model,
                &Counter { initial: 0 },
                |action| i64::of(action).map_or(CounterRequest::Read, CounterRequest::Add),
                |reply| number(reply).map_or(CounterResponse::Added, CounterResponse::Value),
            ),
            Objects::Sets => self.judged(
                model,
                &Set::default(),
                |action| match action {
                    Action::Add(element) => SetRequest::Add(element),
                    Action::Remove(element) => SetRequest::Remove(element),
                    _ => SetRequest::Read,
                },
                |reply| match reply {
                    Reply::Elements(elements) => SetResponse::Elements(elements.clone()),
                    _ => SetResponse::Done,
                },
            ),
        }
    }

    /// Judges the operations in the terms of `specification`.
    fn judged<S: Specification>(
        &self,
        model: Consistency,
        specification: &S,
        request: fn(Action) -> S::Request,
        response: fn(&Reply) -> S::Response,
    ) -> bool {
        let calls = self.operations().iter().map(|it| Call::<S> {
            session: it.session,
            object: it.object,
            invoked: it.invoked,
            returned: it.returned,
            request: request(it.request),
            response: it.response.as_ref().map(response),
        });
        let holds = satisfies(model, specification, &Vec::from_iter(calls), BUDGET);
        let holds = holds.expect("the consistency model is defined for these objects");
        holds.expect("the history of a model is small")
    }

    /// Each operation as a phrase, such as "client 0 reads x = 1".
    pub(crate) fn phrases(&self) -> Vec<String> {
        self.operations().iter().map(phrase).collect()
    }
}

fn number<T: TryFrom<i64>>(reply: &Reply) -> Option<T> {
    match reply {
        Reply::Number(number) => T::try_from(*number).ok(),
        _ => None,
    }
}

fn key_of(operation: &Operation) -> Key {
    Key::from_u32(operation.object).expect("each object's number is its name")
}

pub(crate) fn phrase(operation: &Operation) -> String {
    let (client, action) = (operation.session, operation.request);
    let words = action.words(key_of(operation));
    match (&operation.response, action) {
        (None, _) => format!("client {client} {words} (no response)"),
        (Some(Reply::Done), _) => format!("client {client} {words}"),
        (Some(value), Action::Read) => format!("client {client} {words} = {value:?}"),
        (Some(value), _) => format!("client {client} {words} and gets {value:?}"),
    }
}

impl Debug for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.phrases()).finish()
    }
}
