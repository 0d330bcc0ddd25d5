//! [`NewWork`]: a client that checks that the system serves new requests once faults have stopped.

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol};

use crate::processes::Process;

type Requests<P> = fn(&[&Process<P>]) -> Vec<(ProcessId, <P as Protocol>::Request)>;
type Recognises<P> = fn(ProcessId, &<P as Protocol>::Output) -> bool;

const REQUESTS_MAX: usize = 100;

/// A client that makes one request after another once the network has [stabilised](super::settle).
/// Use it to detect a system that looks healthy but can no longer serve requests.
///
/// The client acts only while no message is in flight. It may wait for any finite time before its
/// first request. After a response, it sends its next request before any timer fires.
#[derive_where(Clone, Debug)]
#[must_use]
pub struct NewWork<P: Protocol> {
    pub(super) property: &'static str,
    #[derive_where(skip(Debug))]
    asks_again: Recognises<P>,
    #[derive_where(skip(Debug))]
    calls: Vec<(Requests<P>, Recognises<P>)>,
}

impl<P: Protocol> NewWork<P> {
    /// Creates a client with no requests yet.
    ///
    /// The checker verifies that every request eventually gets a response, and reports the result
    /// under the name `property`. The client retries its current request whenever a process emits
    /// an output for which `asks_again` returns true.
    pub fn new(property: &'static str, asks_again: Recognises<P>) -> Self {
        Self {
            property,
            asks_again,
            calls: Vec::new(),
        }
    }

    /// Adds a request to the end of the client's sequence.
    ///
    /// `choices` is given the running processes, and returns the `(receiver, request)` pairs that
    /// the client may choose from. If the list is empty, the client waits. With symmetry reduction,
    /// `choices` must treat interchangeable processes alike.
    ///
    /// `is_response` says whether a process's output is the response to this request.
    ///
    /// # Panics
    ///
    /// If the client already has 100 requests.
    pub fn then(mut self, choices: Requests<P>, is_response: Recognises<P>) -> Self {
        assert!(
            self.calls.len() < REQUESTS_MAX,
            "a client has at most {REQUESTS_MAX} requests"
        );
        self.calls.push((choices, is_response));
        self
    }

    /// The client's progress once every request has a response. `Stage` counts each request and
    /// each response, hence the factor of 2.
    pub(crate) fn last(&self) -> Stage {
        Stage(2 * self.calls.len() as u8)
    }

    pub(super) fn requests(
        &self,
        stage: Stage,
        running: &[&Process<P>],
    ) -> Vec<(ProcessId, P::Request)> {
        let call = self.calls.get(stage.responses()).filter(|_| !stage.waits());
        call.map_or_else(Vec::new, |(choices, _)| choices(running))
    }

    pub(super) fn after(&self, stage: Stage, by: ProcessId, output: &P::Output) -> Stage {
        match self.calls.get(stage.responses()).filter(|_| stage.waits()) {
            Some((_, is_response)) if is_response(by, output) => Stage(stage.0 + 1),
            Some(_) if (self.asks_again)(by, output) => Stage(stage.0 - 1),
            _ => stage,
        }
    }

    pub(super) fn words(&self, stage: Stage) -> Option<String> {
        let (responses, all) = (stage.responses(), self.calls.len());
        let waits = if stage.waits() { ", and waits" } else { "" };
        (stage.has_begun())
            .then(|| format!("the new client has {responses} of {all} responses{waits}"))
    }
}

/// The client's progress: twice the number of responses, plus one if a request is outstanding.
///
/// The value is stored with the application's state, in `SystemState::view`, so that it does not
/// make the states of a search longer.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct Stage(pub u8);

impl Stage {
    pub fn has_begun(self) -> bool {
        self.0 > 0
    }

    fn responses(self) -> usize {
        usize::from(self.0 / 2)
    }

    fn waits(self) -> bool {
        self.0 % 2 == 1
    }
}
