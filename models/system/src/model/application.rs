//! The application above the processes.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;

use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::shown::{Fact, Value};

use super::SystemState;
use crate::environment::Environment;
use crate::ids::interned::{Interned, size};
use crate::processes::{Action, Envelope, Event, Knowledge, Process};

/// The application above the processes: what it may ask, and what it remembers of what it was told.
///
/// Its view is the history over which claims are stated. Processes' crashes do not erase it.
pub trait Application<P: Protocol> {
    /// The application's requests, and the outputs that it has received. It is best canonical: if a repeated output changes
    /// nothing, there are fewer states.
    type View: Clone + Debug + Eq + Hash;

    /// The view at the beginning.
    fn initial(&self) -> Self::View;

    /// The views that a run may begin with: that one, unless the model has several applications to choose from.
    fn initials(&self) -> Vec<Self::View> {
        vec![self.initial()]
    }

    /// The contents of a process's disk at the beginning: none, unless the model is about what follows from others.
    fn disk(&self, _process: ProcessId) -> P::Durable {
        P::Durable::default()
    }

    /// Adds the requests that may be made now, each with the process that receives it, in a fixed order.
    fn requests(&self, view: &Self::View, requests: &mut Vec<(ProcessId, P::Request)>);

    /// The view after a request has been submitted, or nothing if it stays as it is.
    fn submitted(
        &self,
        view: &Self::View,
        process: ProcessId,
        request: &P::Request,
    ) -> Option<Self::View>;

    /// The view after a process has released an output, or nothing if it stays as it is.
    fn told(&self, view: &Self::View, process: ProcessId, output: &P::Output)
    -> Option<Self::View>;

    /// The facts of a process that is up, as the Explorer shows them: those that the paper has names for.
    fn facts(&self, _protocol: &P, _process: &Process<P>, knows: &P::State) -> Vec<Fact> {
        vec![Fact::new("", Value::of(knows))]
    }

    /// A value that people should see in place of a message, a record, a request, an output, a
    /// process's state or disk, or the view. `None` shows the original. [`Self::facts`] does not use it.
    fn shown(_value: &dyn Any) -> Option<Box<dyn Debug>> {
        None
    }

    /// Further facts of a process that is down, such as the log on its disk.
    fn facts_on_disk(&self, _durable: &P::Durable) -> Vec<Fact> {
        Vec::new()
    }

    /// Whether a request gets in the way of others, as an abort does. The Explorer's Play button
    /// avoids such requests unless it injects faults.
    fn is_disruptive(&self, _view: &Self::View, _to: ProcessId, _request: &P::Request) -> bool {
        false
    }

    /// Whether the clients have started all the operations that the parameters allow. The
    /// Explorer's free play says so.
    fn is_exhausted(&self, _view: &Self::View) -> bool {
        false
    }

    /// Whether a step between these states of a process exercises a feature. This is asked about
    /// each [declared](quorate_checker::entry::Family::FEATURES) feature that names no predicate.
    fn exercises(&self, _feature: &str, _before: &P::State, _after: &P::State) -> bool {
        false
    }

    /// Whether a step satisfies a predicate that a
    /// [declared](quorate_checker::entry::Family::FEATURES) feature names after `=>`. The
    /// environment defines `crash`, `recovery`, `lost-write`, `loss`, `partition` and `healing`.
    fn recognises(&self, _predicate: &str, _action: &Action<P>, _events: &[Event<P>]) -> bool
    where
        P: 'static,
    {
        false
    }

    /// Whether messages are forgotten: those that are [lost](Application::is_lost), and those that are
    /// [spent](crate::System::is_spent).
    fn forgets(&self) -> bool {
        false
    }

    /// Whether the network always loses such a message: a bound of the model, where it is about what happens without.
    fn is_lost(&self, _envelope: &Envelope<P::Message>) -> bool {
        false
    }

    /// By how many rules messages are spent, at most 64. A message is spent if for one of them, by its number from 0, all three
    /// conditions are true: [on its sender](Application::is_past_for_sender), [on its
    /// receiver](Application::is_past_for_receiver) and [on the view](Application::is_past_for_view).
    ///
    /// A spent message can change nothing any more, whatever happens: neither its receiver nor anybody who would be
    /// answered, now or after a crash. That is [checked](crate::System::check_forgetting) at the end of a search.
    fn spent_rules(&self) -> usize {
        0
    }

    /// The condition of a rule on a message's sender: true for good, once it is true of a process and a message that was
    /// sent.
    fn is_past_for_sender(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _sender: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// The condition of a rule on a message's receiver: true for good, once it is true of a process and a message that was
    /// sent.
    fn is_past_for_receiver(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _receiver: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// Whether any rule has a condition on the view.
    const SPENDS_BY_VIEW: bool = false;

    /// The condition of a rule on the view, true for good once it is true: where processes forget what they were asked, the
    /// view tells whether they will be asked again.
    fn is_past_for_view(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _view: &Self::View,
    ) -> bool {
        true
    }

    /// Messages that are asked about as if they had been sent, besides those that were: where states are taken for one that
    /// differ in numbers only, the messages that were sent, with other numbers.
    fn with_other_numbers(
        &self,
        _sent: &[Interned<Envelope<P::Message>>],
    ) -> Vec<Envelope<P::Message>> {
        Vec::new()
    }

    /// Whether properties may depend on the absence of such a message: see
    /// [`scoped::recorded`](crate::scoped::recorded). Subsumption compares only states that have
    /// the same recorded messages.
    fn is_recorded(&self, _envelope: &Envelope<P::Message>) -> bool {
        false
    }

    /// The fact about a run that a message gives away, as a hash. Merging unites two states only if
    /// their messages have the same set of keys. Any choice is sound. Too few keys cause spurious
    /// violations, and too many cost states.
    fn merge_key(&self, _envelope: &Envelope<P::Message>) -> Option<u64> {
        None
    }

    /// A number that tends to grow as a process runs. Subsumption expands the states with the least
    /// progress first. Any measure is sound, but a poor one can make the search ten times slower.
    /// The default is the size of the process's disk.
    fn progress(&self, process: Knowledge<'_, P>) -> u32 {
        size(process.durable)
    }

    /// Whether a timer that is set may fire: a bound of the model, where what processes number would grow without
    /// end.
    fn permits(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
        true
    }

    /// Whether [`Application::withholds`] can be true of a timer at a process in this state. If not,
    /// the search does not call it, which saves building a typed state.
    fn may_withhold(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
        true
    }

    /// Whether a timer that is set, and may fire by [`Application::permits`], may not fire in this state: a bound of the
    /// model on what processes do together.
    fn withholds(
        &self,
        _environment: &Environment,
        _state: &SystemState<P, Self>,
        _process: ProcessId,
        _timer: &P::Timer,
    ) -> bool
    where
        Self: Sized + 'static,
        P: 'static,
    {
        false
    }
}
