//! Builder methods for protocols whose safety depends on clocks.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use super::ModelCheck;
use crate::search::actors::{CheckableActor, PartialSynchrony};

impl<A, C, H> ModelCheck<PartialSynchrony<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    /// Assumes that the selected timers fire only after their minimum duration, even before
    /// stabilisation. A process needs this for a promise that it must keep for some time.
    ///
    /// The search still covers any delays, the model's losses, duplicates and restarts, and *pauses*:
    /// any amount of time can pass between two steps. Other timers fire at any moment. A
    /// counterexample shows its times.
    ///
    /// Calls are cumulative, and imply [`with_durations`](Self::with_durations). The durations of the
    /// selected timers are widened by the [drift](Self::clock_drift), and then rounded outwards to
    /// the [resolution](Self::resolution).
    ///
    /// At stabilisation, a timer may have any time left, so safety is checked only until then.
    /// Symmetry and rounds are not used, and [`deadlock_free`](Self::deadlock_free) cannot pass.
    ///
    /// ```
    /// # use std::borrow::Cow;
    /// # use quorate_checker::stateright::actor::{Actor, ActorModel, Id, Out};
    /// use std::time::Duration;
    ///
    /// const MS: Duration = Duration::from_millis(1);
    ///
    /// #[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
    /// enum Timer { Lease, Promise }
    ///
    /// /// The holder has a lease of 90 ms. The grantor waits for 100 ms, and then tells the holder
    /// /// that it has taken over. The holder's state becomes 2 if it still has its lease.
    /// enum Process { Holder, Grantor }
    /// # impl Actor for Process {
    /// #     type Msg = (); type Timer = Timer; type State = u8; type Storage = (); type Random = ();
    /// #     fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
    /// #         match self {
    /// #             Self::Holder => out.set_timer(Timer::Lease, 90 * MS..90 * MS),
    /// #             Self::Grantor => out.set_timer(Timer::Promise, 100 * MS..100 * MS),
    /// #         }
    /// #         0
    /// #     }
    /// #     fn on_timeout(&self, _: Id, state: &mut Cow<u8>, timer: &Timer, out: &mut Out<Self>) {
    /// #         *state.to_mut() = 1;
    /// #         if *timer == Timer::Promise { out.send(Id::from(0), ()) }
    /// #     }
    /// #     fn on_msg(&self, _: Id, state: &mut Cow<u8>, _: Id, _: (), _: &mut Out<Self>) {
    /// #         if **state == 0 { *state.to_mut() = 2 }
    /// #     }
    /// # }
    ///
    /// let check = quorate_checker::actors(ActorModel::new((), ()).actors([Process::Holder, Process::Grantor]))
    ///     .always("the lease ends first", |states, _| *states[0] != 2)
    ///     .partial_synchrony()
    ///     .never_early(|timer| *timer == Timer::Promise)
    ///     .never_late(|timer| *timer == Timer::Lease);
    /// check.clone().clock_drift(0.04).assert_properties();
    /// assert_eq!(check.clock_drift(0.06).check().properties[0].holds, Some(false));
    /// ```
    pub fn never_early(
        mut self,
        is_selected: impl Fn(&A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        let bounds = &mut self.model_mut().timer_bounds;
        bounds.never_early.push(Arc::new(is_selected));
        self.with_durations()
    }

    /// Assumes that an actor notices when a selected timer is *overdue*, even before stabilisation.
    /// Once more than the timer's maximum duration has passed, the actor can only fire such timers,
    /// or crash. A process needs this for a lease that it must stop using in time.
    ///
    /// The actor can still pause with an overdue timer, while others go on. A property must
    /// therefore judge what an actor does, and not what it believes.
    /// [`never_early`](Self::never_early) describes the search, and has an example.
    pub fn never_late(
        mut self,
        is_selected: impl Fn(&A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        let bounds = &mut self.model_mut().timer_bounds;
        bounds.never_late.push(Arc::new(is_selected));
        self.with_durations()
    }

    /// Lets each timer that is [never early](Self::never_early) or [never late](Self::never_late) be
    /// off by this fraction of its duration, in either direction. With 0.05, a timer of 300 ms lasts
    /// from 285 to 315 ms. The default is 0.
    ///
    /// # Panics
    ///
    /// Unless `fraction` is at least 0 and less than 1.
    #[track_caller]
    pub fn clock_drift(mut self, fraction: f64) -> Self {
        assert!(
            (0.0..1.0).contains(&fraction),
            "the drift must be at least 0 and less than 1, but is {fraction}"
        );
        self.model_mut().timer_bounds.drift = fraction;
        self
    }

    /// Makes every timer obey its [durations](Self::with_durations) from the start, and lets no
    /// actor pause. Safety is checked with any delays, and with the model's losses, duplicates and
    /// restarts. This suits only small models. It is cheaper, and also covers pauses, to declare
    /// only the timers that must be [never early](Self::never_early) or
    /// [never late](Self::never_late).
    ///
    /// Liveness is checked in *timed runs*: messages take no time and arrive exactly once, and no
    /// actor restarts. If the model's network loses or duplicates messages, or if `max_crashes` is
    /// positive, only a counterexample decides a liveness property, unless you
    /// [give those faults up](Self::assume_no_transient_faults).
    ///
    /// In a timed run, each actor that a [`Liveness`](crate::Liveness) property tolerates may crash at
    /// any moment, and then stays down. Worst-case times and deadlines count from the last crash. The
    /// other liveness properties, such as [`leads_to`](ModelCheck::leads_to), cover only the runs
    /// without a crash.
    pub fn timed_from_start(mut self) -> Self {
        self.model_mut().is_timed_from_start = true;
        self.with_durations()
    }

    /// Checks a model that is [timed from its start](Self::timed_from_start) only in timed runs,
    /// which lack delays, lost messages, duplicates and restarts. **A property then passes even if
    /// one such fault violates it.** Tolerated actors still crash. A [sample](Self::sample) adds
    /// delays.
    pub fn assume_no_transient_faults(mut self) -> Self {
        self.model_mut().assumes_no_transient_faults = true;
        self
    }
}
