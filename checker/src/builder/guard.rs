//! Checks an `ActorModel` whose timeouts are accurate from the start.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use stateright::actor::{ActorModel, ActorModelState, Id};

use super::ModelCheck;
use crate::search::actors::{CheckableActor, Guard, Guarded};
use crate::search::quotient::Quotient;

impl<A, C, H> ModelCheck<ActorModel<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    /// Checks only the runs in which timeouts are accurate. Use this for a protocol whose *safety*
    /// depends on a failure detector, such as three-phase commit. If only liveness depends on
    /// timeouts, [`partial_synchrony`](Self::partial_synchrony) assumes less and is much faster.
    ///
    /// Add all properties before this call. The report lists the guard's assumptions:
    ///
    /// | | under the guard |
    /// | --- | --- |
    /// | timers | fire only while no message has yet to arrive and no random choice is pending, and only if they are [due](Guard::due) |
    /// | messages | arrive in any order, and each send arrives once, even if it is ignored; the number of equal ones in flight has a [cap](Guard::copies) |
    /// | duplicates | arrive at any later time, or never, if the network duplicates; until they end, equal messages in flight count as one |
    /// | crashes | are [counted](Guard::crashes); a crashed process keeps its state until it recovers, and its messages in flight may be lost |
    /// | other losses | are [counted](Guard::losses) |
    /// | [clients](Guard::new) that are actors | never crash; the timers of processes do not wait for their messages or choices |
    /// | other clients | each request arrives [any number of times](Guard::repeat_requests), or never; only the history sees a response |
    /// | fairness | the actors' messages arrive, random choices are made, timers fire, duplicates end, and crashed actors [recover](Guard::without_recovery) |
    /// | [deadlocks](Self::deadlock_free) | are not prevented by a fault, a duplicate, a repeated request, or a timer that may not fire |
    ///
    /// ```
    /// # use std::borrow::Cow;
    /// # use quorate_checker::stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};
    /// use quorate_checker::{Guard, ModelCheck};
    ///
    /// /// Actor 0 leads. Actor 1 takes over when its timer fires.
    /// struct Standby;
    /// # impl Actor for Standby {
    /// #     type Msg = (); type Timer = (); type State = bool; type Storage = (); type Random = ();
    /// #     fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
    /// #         if id == Id::from(1) { out.set_timer((), model_timeout()) }
    /// #         id == Id::from(0)
    /// #     }
    /// #     fn on_timeout(&self, _: Id, leads: &mut Cow<bool>, _: &(), _: &mut Out<Self>) { *leads.to_mut() = true }
    /// # }
    ///
    /// let model = ActorModel::new((), ()).actors([Standby, Standby]).max_crashes(1);
    /// let model = model.property(stateright::Expectation::Always, "one leader", |_, it| {
    ///     (0..2).any(|id| it.crashed[id] || !*it.actor_states[id])
    /// });
    /// let detector = Guard::new(2).due(|reachable, _, _| reachable.len() == 1);
    /// ModelCheck::erased(model).guarded(detector.without_recovery()).assert_properties();
    /// ```
    ///
    /// # Panics
    ///
    /// If the network is ordered, if the guard names a process or a crash that the model lacks, or if
    /// the check has a symmetry or a fairness assumption.
    #[track_caller]
    pub fn guarded(self, guard: Guard<A>) -> ModelCheck<Guarded> {
        ModelCheck {
            choices: self.choices,
            ..ModelCheck::of(self.check.guarded(guard))
        }
    }

    /// Like [`guarded`](Self::guarded), for a protocol whose rounds grow forever. States are equal
    /// if `canonical(state, one_side_of_the_partition)` is. An added property checks that one state in
    /// eight has the same steps as its canonical form.
    ///
    /// This method is public for the catalogue, and may change in any release.
    #[doc(hidden)]
    pub fn guarded_quotient(
        self,
        guard: Guard<A>,
        canonical: impl Fn(&ActorModelState<A, H>, &[Id]) -> ActorModelState<A, H>
        + Send
        + Sync
        + 'static,
    ) -> ModelCheck<Quotient<Guarded>> {
        ModelCheck {
            choices: self.choices,
            ..ModelCheck::of(self.check.guarded_quotient(guard, Arc::new(canonical)))
        }
    }
}
