//! A service that passes client requests straight to the protocol, and responds with its outputs.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate::protocol::Protocol;
use serde::{Deserialize, Serialize};

use super::Deployment;
use crate::environment::{elapsed, now};
use crate::runtime;
use crate::tls::ClientRole;
use crate::transport::{Caller, Outbox, Request};

/// A node's response to a client.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Answer<O> {
    Output(O),
    /// Too many requests are pending. This one was not submitted.
    Full,
}

struct Call<R> {
    request: R,
    caller: Caller,
    since: Instant,
}

pub(super) struct Service<P: Protocol> {
    deployment: Deployment<P>,
    /// The requests that are not yet submitted, oldest first.
    queued: VecDeque<Call<P::Request>>,
    /// The requests that have been submitted but not yet answered, oldest first.
    pending: VecDeque<Call<P::Request>>,
}

impl<P: Protocol> Service<P> {
    pub(super) fn new(deployment: Deployment<P>) -> Self {
        Self {
            deployment,
            queued: VecDeque::new(),
            pending: VecDeque::new(),
        }
    }
}

impl<P: Protocol + Send + 'static> runtime::Service<P> for Service<P> {
    type Request = Request<P::Request>;

    fn ask(&mut self, _: &P::State, client: &Arc<Outbox>, request: Self::Request) {
        // Drop expired requests. A protocol need not answer every request, and unanswered ones
        // would otherwise count towards `pending_max` forever.
        let timeout = self.deployment.timeout;
        let expired = (self.pending).partition_point(|call| elapsed(call.since) >= timeout);
        self.pending.drain(..expired);
        // Any request may change the state, so every request requires the role `write`.
        let Some(caller) = Caller::new(client, request.number).require(ClientRole::Write) else {
            return;
        };
        if self.queued.len() + self.pending.len() >= self.deployment.pending_max {
            return caller.answer(Answer::<P::Output>::Full);
        }
        self.queued.push_back(Call {
            request: request.query,
            caller,
            since: now(),
        });
    }

    /// Submits one request at a time, so that no output is matched to a request that the process
    /// has not received yet.
    fn submit(&mut self, _: &P::State) -> Vec<P::Request> {
        let Some(call) = self.queued.pop_front() else {
            return Vec::new();
        };
        let request = call.request.clone();
        self.pending.push_back(call);
        vec![request]
    }

    fn tell(&mut self, output: P::Output) {
        self.pending.retain(|call| {
            let is_answered = (self.deployment.answers)(&call.request, &output);
            if is_answered {
                call.caller.answer(Answer::Output(&output));
            }
            !is_answered
        });
    }

    fn turned(&mut self, _: &P::State) {}

    fn leave(&mut self, _: &P::State) -> bool {
        true
    }

    fn duration(&mut self, timer: &P::Timer) -> Duration {
        (self.deployment.durations)(timer)
    }
}
