//! A blocking client, and a closed-loop throughput benchmark.

use std::cell::Cell;
use std::fmt::{self, Display};
use std::marker::PhantomData;
use std::num::NonZeroUsize;
use std::time::Duration;

use derive_where::derive_where;
use quorate::codec;
use quorate::protocol::{ProcessId, Protocol};
use tokio::runtime::Runtime;
use tokio::task::yield_now;

use super::service::Answer;
use super::{Deployment, Error, PROTOCOL, address_of, event_loop};
use crate::advice::Audience;
use crate::backoff::{Backoff, Clue, has_time};
use crate::environment::deadline_in;
use crate::load::{Measured, Pacing, Schedule};
use crate::pending::FULL;
use crate::tls::{Files, Tls};
use crate::transport::{self, Address, CallError, Calls, TransportSettings};
use crate::values;

/// A client of a [`Deployment`]. Threads may share it.
#[derive_where(Debug)]
pub struct Client<P: Protocol> {
    /// Responses stay encoded, because the check of an output needs its bytes.
    calls: Calls<Answer<Vec<u8>>>,
    addresses: Vec<Address>,
    timeout: Duration,
    event_loop: Runtime,
    protocol: PhantomData<fn() -> P>,
}

impl<P: Protocol> Client<P> {
    pub(super) fn new(deployment: &Deployment<P>) -> Result<Self, Error> {
        let addresses = deployment.addresses.clone();
        let tls = deployment.tls.as_ref().map(|(directory, name)| {
            Tls::for_client(Files::of_client(directory, name), &deployment.name)
        });
        let tls = tls.transpose()?;
        Ok(Self {
            calls: Calls::new(&deployment.name, PROTOCOL, addresses.clone())
                .with_tls(tls)
                .with_schema(deployment.schema.clone())
                .with_decoding(split_answer),
            addresses,
            timeout: deployment.timeout,
            event_loop: event_loop()?,
            protocol: PhantomData,
        })
    }

    /// Sends a request to a node, and waits for the output that answers it.
    ///
    /// While the node is unreachable, the client keeps trying to connect. It sends the request at
    /// most once, because a request need not be idempotent.
    ///
    /// # Errors
    ///
    /// If there is no such node, or it refuses the request, or the [timeout](Deployment::timeout)
    /// expires. The [`CallError`] says whether the request may still take effect.
    pub fn submit(&self, node: ProcessId, request: &P::Request) -> Result<P::Output, Error> {
        self.block_on(self.call(node, request))
    }

    /// Measures throughput in a closed loop: each client sends its next request as soon as the
    /// previous one is answered. The clients share one thread, and one connection to each node.
    ///
    /// `request(n)` returns the target node and the `n`th request, counting from 0.
    ///
    /// Each client sends at least one request, and stops sending once `duration` has elapsed.
    ///
    /// # Errors
    ///
    /// If there are more than 100,000 clients, or any request fails. The measurement stops at the
    /// first error.
    pub fn measure(
        &self,
        clients: NonZeroUsize,
        duration: Duration,
        request: impl Fn(u64) -> (ProcessId, P::Request),
    ) -> Result<Throughput, Error> {
        check_clients(clients)?;
        let sequence = Cell::new(0);
        let next = || request(sequence.replace(sequence.get() + 1));
        let run = self.load(clients, duration, &next, &Err)?;
        let latencies = run.sample("", "", clients.get()).measured;
        Ok(Throughput::new(run.operations(), run.elapsed(), &latencies))
    }

    /// Runs the closed loop of `quorate bench`.
    pub(super) fn load(
        &self,
        clients: NonZeroUsize,
        duration: Duration,
        next: &dyn Fn() -> (ProcessId, P::Request),
        on_error: &dyn Fn(Error) -> Result<(), Error>,
    ) -> Result<Schedule, Error> {
        // Each client sends at least one request.
        let schedule = Schedule::new(Pacing::default(), duration.max(Duration::from_nanos(1)));
        let submit = async |(): &mut ()| {
            let (node, request) = next();
            self.call(node, &request).await.map(drop)
        };
        self.block_on(schedule.run(&mut vec![(); clients.get()], &submit, on_error))?;
        Ok(schedule)
    }

    /// Runs a future to completion.
    ///
    /// Connections can close unnoticed between calls, while the event loop is not running. To
    /// detect that, this method yields twice before it starts the future. The first yield polls the
    /// sockets, and the second runs the connections' tasks.
    fn block_on<F: Future>(&self, future: F) -> F::Output {
        self.event_loop.block_on(async {
            yield_now().await;
            yield_now().await;
            future.await
        })
    }

    async fn call(&self, node: ProcessId, request: &P::Request) -> Result<P::Output, Error> {
        let address = address_of(&self.addresses, node)?;
        let deadline = deadline_in(self.timeout);
        let mut backoff = Backoff::until(deadline);
        let failure = |error: CallError| Error::Request {
            node,
            address: address.clone(),
            error,
        };
        // A node closes the whole connection if it cannot decode a request, and names no cause.
        let frame_max = TransportSettings::default().frame_max;
        let request = values::encode_intended(request, frame_max)
            .map_err(|error| failure(CallError::not_done(error.to_string())))?;
        let error = loop {
            match self.calls.ask_encoded(node, &request, deadline).await {
                Ok(Answer::Output(output)) => match values::decode_unaltered(&output) {
                    Ok(output) => return Ok(output),
                    Err(error) => break CallError::new(true, error.to_string()),
                },
                Ok(Answer::Full) => break CallError::not_done(FULL),
                Err(why) if why.clue() == Clue::Unreachable && has_time(deadline) => {
                    backoff.pause(false).await;
                }
                Err(why) => {
                    break CallError::new(why.is_unknown(), why.cause_for(Audience::Library));
                }
            }
        };
        Err(failure(error))
    }
}

/// Refuses a measurement whose clients could exhaust the memory.
pub(super) fn check_clients(clients: NonZeroUsize) -> Result<(), Error> {
    const CLIENTS_MAX: usize = 100_000;
    if clients.get() > CLIENTS_MAX {
        let why = format!("a measurement has at most {CLIENTS_MAX} clients");
        return Err(Error::Setting(why));
    }
    Ok(())
}

/// Decodes a response, apart from its output.
fn split_answer(bytes: &[u8]) -> Result<Answer<Vec<u8>>, transport::Error> {
    match postcard::take_from_bytes(bytes)
        .map_err(codec::decoding_cause)
        .map_err(transport::Error::Malformed)?
    {
        (Answer::Output(()), output) => Ok(Answer::Output(output.to_vec())),
        (Answer::Full, _) => Ok(Answer::Full),
    }
}

/// The result of [`Client::measure`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Throughput {
    /// The number of requests that were answered.
    pub requests: u64,
    /// The time from the first request to the last response.
    pub elapsed: Duration,
    /// The median latency.
    pub median: Duration,
    /// The 99th percentile of latency.
    pub p99: Duration,
}

impl Throughput {
    pub(super) fn new(requests: u64, elapsed: Duration, latencies: &Measured) -> Self {
        Self {
            requests,
            elapsed,
            median: Duration::from_secs_f64(latencies.p50_milliseconds / 1e3),
            p99: Duration::from_secs_f64(latencies.p99_milliseconds / 1e3),
        }
    }

    /// Requests per second.
    pub fn per_second(&self) -> f64 {
        self.requests as f64 / self.elapsed.as_secs_f64()
    }
}

impl Display for Throughput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} requests in {:.1?}: {:.0} per second, median latency {:.2?}, 99th percentile {:.2?}",
            self.requests,
            self.elapsed,
            self.per_second(),
            self.median,
            self.p99
        )
    }
}
