//! The history of a [`ClientModel`](super::ClientModel).

use std::collections::BTreeMap;
use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::protocol::Protocol;
use quorate_checker::words::words;
use stateright::semantics::SequentialSpec;

use super::linearizability::Operation;
use super::member::{Completion, Invocation};
use super::remote::Response;
use crate::assertions::{Observation, Observations};

/// A client, and an index of its script.
type Place = (u16, usize);

/// The requests that have reached a process, and the responses that have reached their clients.
///
/// A request counts from its first arrival, because its client could have sent it just then. That
/// is the stricter choice for linearizability.
#[derive_where(Clone, Default, Hash, PartialEq)]
pub struct Calls<P: Protocol> {
    calls: BTreeMap<Place, Call<P>>,
    observations: Observations,
}

/// One request of a client.
#[derive_where(Clone, Debug, Hash, PartialEq)]
#[non_exhaustive]
pub struct Call<P: Protocol> {
    /// The client. Clients count from 0.
    pub client: u16,
    /// How many requests of this client precede it.
    pub index: usize,
    /// The request.
    pub request: P::Request,
    /// The output that the client has accepted as its response.
    pub response: Option<P::Output>,
    /// The calls that had returned when this one began.
    after: Vec<Place>,
}

impl<P: Protocol> Call<P> {
    /// Such as "request 2 of client 0 (Read)".
    pub(super) fn name(&self) -> String {
        format!(
            "{} ({})",
            name((self.client, self.index)),
            words(&self.request)
        )
    }
}

fn name((client, index): Place) -> String {
    format!("request {} of client {client}", index + 1)
}

impl<P: Protocol> Calls<P> {
    /// The calls, client by client.
    pub fn iter(&self) -> impl Iterator<Item = &Call<P>> {
        self.calls.values()
    }

    pub(super) fn observations(&self) -> &Observations {
        &self.observations
    }

    pub(super) fn with_observation(&self, observation: Observation) -> Self {
        let mut next = self.clone();
        next.observations.insert(observation);
        next
    }

    /// Returns `None` for a repeated request.
    pub(super) fn with_invocation(&self, invocation: &Invocation<P::Request>) -> Option<Self> {
        let place = (invocation.client, invocation.index);
        if self.calls.contains_key(&place) {
            return None;
        }
        let returned = self.calls.iter().filter(|(_, it)| it.response.is_some());
        let call = Call {
            client: invocation.client,
            index: invocation.index,
            request: invocation.operation.clone(),
            response: None,
            after: returned.map(|(place, _)| *place).collect(),
        };
        let mut next = self.clone();
        next.calls.insert(place, call);
        Some(next)
    }

    /// Returns `None` for a repeated response.
    pub(super) fn with_completion(
        &self,
        completion: &Completion<Response<P::Output>>,
    ) -> Option<Self> {
        let mut next = self.clone();
        let call = next
            .calls
            .get_mut(&(completion.client, completion.reply.index))?;
        if call.response.is_some() {
            return None;
        }
        call.response = Some(completion.reply.output.clone());
        Some(next)
    }

    /// The calls in the terms of a specification, in the order of [`Self::iter`].
    pub(super) fn operations<S: SequentialSpec>(
        &self,
        operation: impl Fn(&P::Request) -> S::Op,
        result: impl Fn(&P::Request, &P::Output) -> S::Ret,
    ) -> Vec<Operation<S>> {
        let number = |place: &Place| self.calls.range(..place).count();
        let operation = |call: &Call<P>| Operation {
            request: operation(&call.request),
            result: call.response.as_ref().map(|it| result(&call.request, it)),
            after: call.after.iter().map(number).collect(),
        };
        self.iter().map(operation).collect()
    }

    /// The lines that end a counterexample.
    pub(super) fn describe(&self) -> Vec<String> {
        let mut lines = vec!["The clients' operations:".to_owned()];
        for call in self.iter() {
            let mut line = match &call.response {
                Some(response) => format!("- {} returned {}", call.name(), words(response)),
                None => format!("- {} has no response", call.name()),
            };
            // Each client's own order goes without saying.
            let others = call
                .after
                .iter()
                .filter(|(client, _)| *client != call.client);
            let latest = BTreeMap::from_iter(others.copied());
            for (number, place) in latest.into_iter().enumerate() {
                line += if number == 0 {
                    "; it began after "
                } else {
                    " and "
                };
                line += &name(place);
            }
            lines.push(line);
        }
        if self.calls.is_empty() {
            lines.clear();
        }
        lines
    }
}

impl<P: Protocol> Debug for Calls<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut list = f.debug_list();
        for call in self.iter() {
            match &call.response {
                Some(response) => list.entry(&format_args!("{:?} → {response:?}", call.request)),
                None => list.entry(&format_args!("{:?} is pending", call.request)),
            };
        }
        list.finish()
    }
}
