//! Defines `Application`, which submits requests to the processes and records their outputs.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;

use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::shown::{Fact, Value};

use super::SystemState;
use crate::environment::Environment;
use crate::ids::interned::{Interned, size};
use crate::processes::{Action, Envelope, Event, Knowledge, Process};

/// The client of a protocol, which submits requests and records outputs.
///
/// Properties are stated over the application's view, a history that survives process crashes.
pub trait Application<P: Protocol> {
    /// The history of requests and outputs. Prefer a canonical form: if a repeated output leaves
    /// the view unchanged, there are fewer states.
    type View: Clone + Debug + Eq + Hash;

    /// The view at the beginning.
    fn initial(&self) -> Self::View;

    /// The views that a run may begin with. The default is `initial` alone.
    fn initials(&self) -> Vec<Self::View> {
        vec![self.initial()]
    }

    /// The initial contents of a process's disk. The default is an empty disk.
    fn disk(&self, _process: ProcessId) -> P::Durable {
        P::Durable::default()
    }

    /// Adds the enabled requests, each with its receiver, in a deterministic order.
    fn requests(&self, view: &Self::View, requests: &mut Vec<(ProcessId, P::Request)>);

    /// The view after a request is submitted, or `None` if the view is unchanged.
    fn submitted(
        &self,
        view: &Self::View,
        process: ProcessId,
        request: &P::Request,
    ) -> Option<Self::View>;

    /// The view after a process releases an output, or `None` if the view is unchanged.
    fn told(&self, view: &Self::View, process: ProcessId, output: &P::Output)
    -> Option<Self::View>;

    /// The facts that the Explorer shows for a running process, usually the paper's variables.
    fn facts(&self, _protocol: &P, _process: &Process<P>, knows: &P::State) -> Vec<Fact> {
        vec![Fact::new("", Value::of(knows))]
    }

    /// Overrides how a message, record, request, output, process state, disk or view is displayed.
    /// Return `None` to display the value itself. [`Self::facts`] does not use this function.
    fn shown(_value: &dyn Any) -> Option<Box<dyn Debug>> {
        None
    }

    /// Additional facts to show for a crashed process, such as the log on its disk.
    fn facts_on_disk(&self, _durable: &P::Durable) -> Vec<Fact> {
        Vec::new()
    }

    /// Whether a request gets in the way of others, as an abort does. The Explorer's Play button
    /// avoids such requests unless it injects faults.
    fn is_disruptive(&self, _view: &Self::View, _to: ProcessId, _request: &P::Request) -> bool {
        false
    }

    /// Whether the clients have started all the operations that the parameters allow. If so, the
    /// Explorer tells the user that no new operation is left.
    fn is_exhausted(&self, _view: &Self::View) -> bool {
        false
    }

    /// Whether a process's step from `before` to `after` exercises `feature`. This is called for
    /// each [declared](quorate_checker::entry::Family::FEATURES) feature, unless the declaration
    /// names a predicate for `recognises`.
    fn exercises(&self, _feature: &str, _before: &P::State, _after: &P::State) -> bool {
        false
    }

    /// Whether a step satisfies the named predicate. A [feature
    /// declaration](quorate_checker::entry::Family::FEATURES) gives that name after `=>`. The
    /// predicates `crash`, `recovery`, `lost-write`, `loss`, `partition` and `healing` are built
    /// in.
    fn recognises(&self, _predicate: &str, _action: &Action<P>, _events: &[Event<P>]) -> bool
    where
        P: 'static,
    {
        false
    }

    /// Whether [lost](Application::is_lost) and [spent](crate::System::is_spent) messages are
    /// removed from states.
    fn forgets(&self) -> bool {
        false
    }

    /// Whether the network always loses this message. Use it to model runs without such messages.
    fn is_lost(&self, _envelope: &Envelope<P::Message>) -> bool {
        false
    }

    /// The number of rules for spent messages, at most 64. Rules are numbered from 0. A message is
    /// spent if a rule's conditions hold [on its sender](Application::is_past_for_sender),
    /// [on its receiver](Application::is_past_for_receiver) and
    /// [on the view](Application::is_past_for_view).
    ///
    /// Neither a spent message nor the replies to it may ever change a process, even after a crash.
    /// This is [checked](crate::System::check_forgetting) at the end of a search.
    fn spent_rules(&self) -> usize {
        0
    }

    /// Whether the sender meets the condition of `rule` for treating this message as spent
    /// (obsolete). Once true for a sent message, the result must stay true.
    fn is_past_for_sender(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _sender: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// Whether the receiver meets the condition of `rule` for treating this message as spent
    /// (obsolete). Once true for a sent message, the result must stay true.
    fn is_past_for_receiver(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _receiver: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// Whether any rule for spent messages uses `is_past_for_view`.
    const SPENDS_BY_VIEW: bool = false;

    /// Whether the view meets the condition of `rule` for treating this message as spent
    /// (obsolete). Once true, the result must stay true.
    ///
    /// This is useful if processes forget old requests. Only the view then shows whether a request
    /// can be submitted again.
    fn is_past_for_view(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _view: &Self::View,
    ) -> bool {
        true
    }

    /// Returns extra messages for `System::check_forgetting` to check. A model that renumbers
    /// ballots or terms should return copies of the `sent` messages with every other possible
    /// ballot or term.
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

    /// Controls which states a merging search combines. Two states are merged only if their
    /// messages have the same set of keys. A good key hashes whatever the message reveals about the
    /// run so far.
    ///
    /// Any choice is sound. Too few distinct keys cause spurious violations, and too many leave
    /// more states to search.
    fn merge_key(&self, _envelope: &Envelope<P::Message>) -> Option<u64> {
        None
    }

    /// A number that tends to grow as a process runs. Subsumption expands the states with the least
    /// progress first. Any measure is sound, but a poor one can make the search ten times slower.
    /// The default is the size of the process's disk.
    fn progress(&self, process: Knowledge<'_, P>) -> u32 {
        size(process.durable)
    }

    /// Whether a running timer may fire. Use it to bound ballots or terms that would grow forever.
    fn permits(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
        true
    }

    /// Whether [`Application::withholds`] can be true for this timer and process state. If not, the
    /// search skips that call, which saves building a typed state.
    fn may_withhold(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
        true
    }

    /// Whether `state` disables a timer although [`Application::permits`] allows it. Use this for
    /// bounds that depend on several processes.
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
