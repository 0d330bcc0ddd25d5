//! Clients that reach the processes over the network, as those of a `Deployment` do.

use std::fmt::{self, Debug};
use std::sync::Arc;

use derive_where::derive_where;
use itertools::Itertools;
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::Ticket;

use super::member::{Completion, Invocation};
use super::{Answer, Clients, Sent};

pub(super) type Script<P> = Vec<(ProcessId, <P as Protocol>::Request)>;

/// The clients of a [`ClientModel`](super::ClientModel).
#[derive_where(Clone, Debug)]
pub struct Remote<P: Protocol> {
    pub(super) scripts: Arc<[Script<P>]>,
    pub(super) answers: fn(&P::Request, &P::Output) -> bool,
}

/// An output, with the index of the request that it answers.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Response<O> {
    pub(super) index: usize,
    pub(super) output: O,
}

/// For each client, the receiver and the index of its pending request, unless it has finished.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Awaited(pub(super) Vec<Option<(ProcessId, usize)>>);

/// Each client repeats its request. During faults, the network's duplicates stand for this.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Retry;

impl<P: Protocol> Remote<P> {
    /// The request of `client` at `index`, and its receiver.
    pub(super) fn operation(
        &self,
        client: u16,
        index: usize,
    ) -> Option<(ProcessId, Invocation<P::Request>)> {
        let (process, operation) = self.scripts[usize::from(client)].get(index)?.clone();
        Some((
            process,
            Invocation {
                client,
                index,
                operation,
            },
        ))
    }

    pub(super) fn awaited(&self, awaited: &Awaited) -> Vec<(ProcessId, Invocation<P::Request>)> {
        let all = (0..).zip(&awaited.0);
        all.filter_map(|(client, pending)| self.operation(client, (*pending)?.1))
            .collect()
    }
}

impl<P> Clients for Remote<P>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
{
    type Protocol = P;
    type Operation = P::Request;
    type Reply = Response<P::Output>;
    type Progress = Awaited;
    type Signal = Retry;

    const ARE_LOCAL: bool = false;

    fn request(&self, _: Ticket, request: &P::Request) -> P::Request {
        request.clone()
    }

    fn answer(
        &self,
        _: Ticket,
        invocation: &Invocation<P::Request>,
        output: &P::Output,
    ) -> Answer<Self::Reply> {
        if !(self.answers)(&invocation.operation, output) {
            return Answer::Unrelated;
        }
        Answer::Reply(Response {
            index: invocation.index,
            output: output.clone(),
        })
    }

    fn begin(&self) -> (Awaited, Sent<Self>) {
        let pending = self.scripts.iter().map(|script| Some((script[0].0, 0)));
        let awaited = Awaited(pending.collect());
        let first = self.awaited(&awaited);
        (awaited, first)
    }

    fn on_signal(&self, awaited: &mut Awaited, Retry: &Retry) -> Sent<Self> {
        self.awaited(awaited)
    }

    fn on_completion(
        &self,
        awaited: &mut Awaited,
        completion: &Completion<Self::Reply>,
    ) -> Sent<Self> {
        let pending = &mut awaited.0[usize::from(completion.client)];
        if pending.is_none_or(|(_, index)| index != completion.reply.index) {
            return Vec::new();
        }
        let next = self.operation(completion.client, completion.reply.index + 1);
        *pending = next
            .as_ref()
            .map(|(to, invocation)| (*to, invocation.index));
        Vec::from_iter(next)
    }
}

impl<O: Debug> Debug for Response<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} for request {}", self.output, self.index + 1)
    }
}

impl Debug for Awaited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut all = self
            .0
            .iter()
            .enumerate()
            .map(|(client, pending)| match pending {
                Some((_, index)) => format!("client {client} is at request {}", index + 1),
                None => format!("client {client} has finished"),
            });
        f.write_str(&all.join(", "))
    }
}

impl Debug for Retry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the signal to retry")
    }
}
