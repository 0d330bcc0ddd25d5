//! A service that passes client requests straight to the protocol, and responds with its outputs.

use std::collections::VecDeque;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use quorate::protocol::{Data, Protocol};
use quorate::timing::FALLBACK_TIMEOUT;
use serde::{Deserialize, Serialize};

use super::Deployment;
use crate::environment::{elapsed, now};
use crate::runtime::{self, SlowSteps, draw};
use crate::tls::ClientRole;
use crate::transport::{Caller, Error, Outbox, Request, Unusable, Wire};
use crate::{panics, values};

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
    /// Is notified once the process has recovered its state.
    on_recovery: Option<mpsc::Sender<()>>,
    /// The shortest election timeout so far, if the protocol has any.
    election: Option<Duration>,
    slow_steps: SlowSteps,
    unusable: Arc<Unusable>,
}

impl<P: Protocol> Service<P> {
    pub(super) fn new(deployment: Deployment<P>, on_recovery: mpsc::Sender<()>) -> Self {
        Self {
            deployment,
            queued: VecDeque::new(),
            pending: VecDeque::new(),
            on_recovery: Some(on_recovery),
            election: None,
            slow_steps: SlowSteps::default(),
            unusable: Arc::default(),
        }
    }

    /// The check changes no state, so the node can go on if a user's code panics in it.
    fn check(&self, state: &P::State, request: &P::Request) -> Result<(), String> {
        let check = || {
            values::check_depth(request).map_err(|error| error.to_string())?;
            let checked = self.deployment.protocol.check_request(state, request);
            checked.map_err(|error| error.to_string())
        };
        panics::catch(check).unwrap_or_else(|panic| Err(format!("trying it has panicked: {panic}")))
    }
}

fn respond(caller: &Caller, output: &impl Data) {
    if let Ok(Err(error)) = panics::catch(|| values::check_complete(output)) {
        caller.report_unsendable(&error);
    } else if caller.try_answer(Answer::Output(output)).is_err() {
        caller.notify_unsent(&Error::Full);
    }
}

impl<P: Protocol + Send + 'static> runtime::Service<P> for Service<P> {
    type Request = Request<P::Request>;

    fn wire(&self) -> Wire<P::Message> {
        let mut wire = Wire::default();
        wire.features.application = Some(self.deployment.schema.clone());
        wire.features.unusable = Some(Arc::clone(&self.unusable));
        wire
    }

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
    fn submit(&mut self, state: &P::State) -> Vec<P::Request> {
        while let Some(call) = self.queued.pop_front() {
            if let Err(error) = self.check(state, &call.request) {
                call.caller.reject(error);
                continue;
            }
            let request = call.request.clone();
            self.pending.push_back(call);
            return vec![request];
        }
        Vec::new()
    }

    fn tell(&mut self, output: P::Output) {
        let waiting = self.pending.len();
        self.pending.retain(|call| {
            let is_answered = (self.deployment.answers)(&call.request, &output);
            if is_answered {
                respond(&call.caller, &output);
            }
            !is_answered
        });
        if self.pending.len() < waiting {
            self.deployment.unmatched = None;
        } else if waiting > 0
            && let Some(unmatched) = &self.deployment.unmatched
        {
            // Sending fails only once the benchmark has ended.
            let _ = unmatched.send(format!("{output:?}"));
        }
    }

    fn was_busy(&mut self, time: Duration) {
        if let Some(election) = self.election {
            self.slow_steps.note(time, election, "Deployment::timeouts");
        }
    }

    fn turned(&mut self, _: &P::State) {
        if let Some(on_recovery) = self.on_recovery.take() {
            // Sending fails only if the thread that started the node has ended.
            let _ = on_recovery.send(());
        }
    }

    fn leave(&mut self, _: &P::State) -> bool {
        true
    }

    fn duration(&mut self, state: &P::State, timer: &P::Timer) -> Duration {
        let protocol = &self.deployment.protocol;
        let duration = match &self.deployment.durations {
            Some(chosen) => chosen(state, timer),
            None => protocol
                .default_timeout(state, timer)
                .map_or(FALLBACK_TIMEOUT, draw),
        };
        if !protocol.timer_kind(state, timer).campaigns() {
            return duration;
        }
        if self.election.is_none_or(|shortest| duration < shortest) {
            self.election = Some(duration);
            self.unusable.set_election_timeout(duration);
        }
        duration.saturating_mul(self.deployment.patience)
    }
}
