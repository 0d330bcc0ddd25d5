//! A client that submits a fixed list of requests and records all outputs.

use std::collections::BTreeSet;
use std::sync::Arc;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol};

use super::Application;

pub(crate) type TimerGuard<P> =
    Arc<dyn Fn(ProcessId, &<P as Protocol>::State, &<P as Protocol>::Timer) -> bool + Send + Sync>;

/// The client workload of a [`ProtocolCheck`](crate::ProtocolCheck). It submits each request once,
/// in any order and at any time.
#[derive_where(Clone, Debug, Default)]
pub struct Script<P: Protocol> {
    pub(crate) requests: Vec<(ProcessId, P::Request)>,
    #[derive_where(skip(Debug))]
    pub(crate) timer_guard: Option<TimerGuard<P>>,
}

/// The requests and outputs of a run so far. Crashes do not erase them.
///
/// To keep the state space small, this struct does not record the order of requests and outputs, or
/// how often an output was emitted.
#[derive_where(Clone, Debug, Default, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct Observed<P: Protocol> {
    /// A sorted list of the submitted requests, each with the process that received it.
    pub submitted: Vec<(ProcessId, P::Request)>,
    /// The outputs, each with the process that emitted it.
    pub outputs: BTreeSet<(ProcessId, P::Output)>,
}

impl<P: Protocol> Application<P> for Script<P> {
    type View = Observed<P>;

    fn initial(&self) -> Observed<P> {
        Observed::default()
    }

    fn requests(&self, view: &Observed<P>, requests: &mut Vec<(ProcessId, P::Request)>) {
        // Compare counts, because the script may list the same request several times.
        for request in self.requests.iter().collect::<BTreeSet<_>>() {
            let count = |list: &[_]| list.iter().filter(|other| *other == request).count();
            if count(&view.submitted) < count(&self.requests) {
                requests.push(request.clone());
            }
        }
    }

    fn submitted(
        &self,
        view: &Observed<P>,
        process: ProcessId,
        request: &P::Request,
    ) -> Option<Observed<P>> {
        let mut view = view.clone();
        view.submitted.push((process, request.clone()));
        view.submitted.sort();
        Some(view)
    }

    fn told(
        &self,
        view: &Observed<P>,
        process: ProcessId,
        output: &P::Output,
    ) -> Option<Observed<P>> {
        let mut view = view.clone();
        let is_new = view.outputs.insert((process, output.clone()));
        is_new.then_some(view)
    }

    fn permits(&self, process: ProcessId, state: &P::State, timer: &P::Timer) -> bool {
        (self.timer_guard.as_ref()).is_none_or(|permits| permits(process, state, timer))
    }

    fn may_withhold(&self, _: ProcessId, _: &P::State, _: &P::Timer) -> bool {
        false
    }
}
