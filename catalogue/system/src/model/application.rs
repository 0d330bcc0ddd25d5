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

/// A protocol's client. It submits requests and records outputs.
///
/// Properties read the client's history of requests and outputs (`View`), which survives crashes.
pub trait Application<P: Protocol> {
    /// The history of requests and outputs. To keep the state space small, make equivalent
    /// histories compare equal, for example by ignoring repeated outputs.
    type View: Clone + Debug + Eq + Hash;

    /// The client's history (`View`) at the start of a run.
    fn initial(&self) -> Self::View;

    /// All possible initial values of `View`. By default, `initial()` is the only one.
    fn initials(&self) -> Vec<Self::View> {
        vec![self.initial()]
    }

    /// The initial contents of a process's disk. The default is an empty disk.
    fn disk(&self, _process: ProcessId) -> P::Durable {
        P::Durable::default()
    }

    /// Adds the enabled requests, each with its receiver, in a deterministic order.
    fn requests(&self, view: &Self::View, requests: &mut Vec<(ProcessId, P::Request)>);

    /// Returns `view` updated with a submitted request, or `None` if nothing changes.
    fn submitted(
        &self,
        view: &Self::View,
        process: ProcessId,
        request: &P::Request,
    ) -> Option<Self::View>;

    /// Returns `view` updated with an output of `process`, or `None` if nothing changes.
    fn told(&self, view: &Self::View, process: ProcessId, output: &P::Output)
    -> Option<Self::View>;

    /// The variables that the Explorer shows for a running process, usually named as in the paper.
    fn facts(&self, _protocol: &P, _process: &Process<P>, knows: &P::State) -> Vec<Fact> {
        vec![Fact::new("", Value::of(knows))]
    }

    /// Overrides how a message, record, request, output, process state, disk or `View` is shown.
    /// Return `None` to show the value itself. The variables that [`Self::facts`] returns are not
    /// affected.
    fn shown(_value: &dyn Any) -> Option<Box<dyn Debug>> {
        None
    }

    /// Variables from the disk of a crashed process, such as its log, for the Explorer to show.
    fn facts_on_disk(&self, _durable: &P::Durable) -> Vec<Fact> {
        Vec::new()
    }

    /// Whether a request, such as an abort, disrupts other requests. The Explorer's Play button
    /// avoids such requests unless fault injection is on.
    fn is_disruptive(&self, _view: &Self::View, _to: ProcessId, _request: &P::Request) -> bool {
        false
    }

    /// Whether the clients have started all the operations that the parameters allow. If so, the
    /// Explorer tells the user that no new operation is left.
    fn is_exhausted(&self, _view: &Self::View) -> bool {
        false
    }

    /// Whether a process uses the protocol feature named `feature` in this step. The checker calls
    /// this for features whose [declaration](quorate_checker::entry::Family::FEATURES) does not say
    /// how to detect them.
    fn exercises(&self, _feature: &str, _before: &P::State, _after: &P::State) -> bool {
        false
    }

    /// Whether a step satisfies the predicate with the name `predicate`.
    ///
    /// The checker needs to detect the steps that use a protocol feature. A [feature
    /// declaration](quorate_checker::entry::Family::FEATURES) can name a predicate for this
    /// purpose, as in `=> snapshot`. The following predicates are built in, and need no
    /// implementation here: `crash`, `recovery`, `lost-write`, `loss`, `partition` and `healing`.
    fn recognises(&self, _predicate: &str, _action: &Action<P>, _events: &[Event<P>]) -> bool
    where
        P: 'static,
    {
        false
    }

    /// Whether to discard [lost](Self::is_lost) and [obsolete](crate::System::is_spent) messages.
    fn forgets(&self) -> bool {
        false
    }

    /// Whether the network always loses this message. Use it to model runs without such messages.
    fn is_lost(&self, _envelope: &Envelope<P::Message>) -> bool {
        false
    }

    /// The number of rules that identify obsolete messages, at most 64. Rules are numbered from 0.
    /// A message is obsolete if `is_past_for_sender`, `is_past_for_receiver` and `is_past_for_view`
    /// are all true for the same rule.
    ///
    /// Delivering an obsolete message, or a reply to one, must never change a process's state, even
    /// after a crash. This is checked at the end of a search.
    fn spent_rules(&self) -> usize {
        0
    }

    /// Whether the sender's state allows the search to discard this message as obsolete.
    ///
    /// A model may have several rules for discarding messages (see `spent_rules`), and `rule` is
    /// the index of the one to apply. Once the result is true for a sent message, it must stay
    /// true.
    fn is_past_for_sender(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _sender: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// Whether the receiver's state allows the search to discard this message as obsolete.
    ///
    /// A model may have several rules for discarding messages (see `spent_rules`), and `rule` is
    /// the index of the one to apply. Once the result is true, it must stay true.
    fn is_past_for_receiver(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _receiver: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// Set this to true if the application overrides `is_past_for_view`.
    const SPENDS_BY_VIEW: bool = false;

    /// Whether the client's history (`view`) allows the search to discard this message as obsolete.
    /// Use this if processes forget old requests, so that only the client knows whether a request
    /// can be submitted again.
    ///
    /// A model may have several rules for discarding messages (see `spent_rules`), and `rule` is
    /// the index of the one to apply. Once the result is true, it must stay true.
    fn is_past_for_view(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _view: &Self::View,
    ) -> bool {
        true
    }

    /// Returns every message that can result from renumbering the ballots or terms in `sent`. A
    /// model must implement this method if it uses renumbering to keep its state space finite.
    ///
    /// `System::check_forgetting` uses the result to verify that a message discarded as obsolete
    /// would have had no effect, even after renumbering.
    fn with_other_numbers(
        &self,
        _sent: &[Interned<Envelope<P::Message>>],
    ) -> Vec<Envelope<P::Message>> {
        Vec::new()
    }

    /// Whether this message is visible to the properties that inspect sent messages (see
    /// [`scoped::recorded`](crate::scoped::recorded)).
    ///
    /// The search normally skips a state if it has found the same state with extra messages. That
    /// is unsound if a property tests for the absence of one of those messages. The search
    /// therefore keeps both states if this method returns true for any of the extra messages.
    fn is_recorded(&self, _envelope: &Envelope<P::Message>) -> bool {
        false
    }

    /// Assigns a key to a message, to control the precision of the over-approximating search. That
    /// search merges states that differ only in their messages, provided that those messages yield
    /// the same set of keys. A message without a key never prevents a merge.
    ///
    /// A good key is a hash of the facts that the message reveals about the run so far.
    ///
    /// Any choice is sound. Too few distinct keys cause spurious violations, and too many leave
    /// more states to search.
    fn merge_key(&self, _envelope: &Envelope<P::Message>) -> Option<u64> {
        None
    }

    /// Estimates how far a process has advanced. The default is the size of its durable state. The
    /// subsumption search expands the states with the least progress first. Every estimate is
    /// sound, but a poor one can make the search ten times slower.
    fn progress(&self, process: Knowledge<'_, P>) -> u32 {
        size(process.durable)
    }

    /// Whether a running timer may fire. Use it to bound ballots or terms that would grow forever.
    fn permits(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
        true
    }

    /// Whether [`Application::withholds`] can be true for this timer and process state. If not, the
    /// search skips that call, and avoids building a `SystemState` for it.
    fn may_withhold(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
        true
    }

    /// True if the timer must not fire in `state`, even though [`Application::permits`] allows it.
    /// Use this for bounds that depend on several processes.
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
