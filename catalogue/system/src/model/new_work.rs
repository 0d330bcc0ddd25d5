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

    /// The client's progress once every request has a response.
    pub(crate) fn last(&self) -> Stage {
        Stage {
            responses: self.calls.len() as u8,
            waits: false,
        }
    }

    pub(super) fn requests(
        &self,
        stage: Stage,
        running: &[&Process<P>],
    ) -> Vec<(ProcessId, P::Request)> {
        let call = self
            .calls
            .get(usize::from(stage.responses))
            .filter(|_| !stage.waits);
        call.map_or_else(Vec::new, |(choices, _)| choices(running))
    }

    pub(super) fn after(&self, stage: Stage, by: ProcessId, output: &P::Output) -> Stage {
        match self
            .calls
            .get(usize::from(stage.responses))
            .filter(|_| stage.waits)
        {
            Some((_, is_response)) if is_response(by, output) => Stage {
                responses: stage.responses + 1,
                waits: false,
            },
            Some(_) if (self.asks_again)(by, output) => Stage {
                waits: false,
                ..stage
            },
            _ => stage,
        }
    }

    pub(super) fn words(&self, stage: Stage) -> Option<String> {
        let (responses, all) = (stage.responses, self.calls.len());
        let waits = if stage.waits { ", and waits" } else { "" };
        (stage.has_begun())
            .then(|| format!("the new client has {responses} of {all} responses{waits}"))
    }
}

/// The client's progress.
///
/// The value is stored with the application's state, in `SystemState::view`, so that it does not
/// make the states of a search longer.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct Stage {
    responses: u8,
    /// Whether a request is outstanding.
    waits: bool,
}

impl Stage {
    /// The stage after `position` requests and responses.
    pub fn at(position: u8) -> Self {
        Self {
            responses: position / 2,
            waits: position % 2 == 1,
        }
    }

    pub fn position(self) -> u8 {
        2 * self.responses + u8::from(self.waits)
    }

    pub fn has_begun(self) -> bool {
        self != Self::default()
    }
}
