//! The guard's fairness, and its assumptions in words.

use std::sync::atomic::Ordering;

use stateright::Model;
use stateright::actor::ActorModelAction;

use super::{Guarded, GuardedAction, Partition};
use crate::properties::{Fairness, Strength};
use crate::search::FingerprintBits::Bits64;
use crate::search::distinct::Distinct;
use crate::search::fingerprint::fingerprint;

impl Guarded {
    /// Each message of a process arrives, unless it is a duplicate.
    pub(crate) fn each_delivery(&self) -> Fairness<Self> {
        let first_requester = self.first_requester();
        let deliveries = Distinct::new(Bits64);
        Fairness::weak("delivery of each message", move |_, action| match action {
            GuardedAction::Actors(delivery @ ActorModelAction::Deliver { src, .. })
                if usize::from(*src) < first_requester =>
            {
                let identity = deliveries.identify(delivery, fingerprint(delivery, Bits64));
                Some((identity.fingerprint >> 64) as u64)
            }
            _ => None,
        })
    }

    /// A weaker assumption than [`Self::each_delivery`], for a quotient, which may rename messages.
    pub(crate) fn each_link<M: Model<Action = GuardedAction>>(&self) -> Fairness<M> {
        let first_requester = self.first_requester();
        let actors = self.model.actors.len();
        Fairness::weak("delivery on each link", move |_, action| match action {
            GuardedAction::Actors(ActorModelAction::Deliver { src, dst, .. })
                if usize::from(*src) < first_requester =>
            {
                Some((usize::from(*src) * actors + usize::from(*dst)) as u64)
            }
            _ => None,
        })
    }

    /// The fairness of the guard's actions, for a model `M` that has the same actions. Faults,
    /// duplicates and the requests that clients may repeat never have to happen.
    pub(crate) fn fairness<M: Model<Action = GuardedAction>>(
        &self,
        deliveries: Fairness<M>,
    ) -> Vec<Fairness<M>> {
        use ActorModelAction::{Recover, SelectRandom, Timeout};
        use GuardedAction::Actors;
        let timers = Distinct::new(Bits64);
        let choices = Fairness::weak(
            "each sync or random choice",
            move |_, action| match action {
                Actors(SelectRandom { actor, .. }) => Some(usize::from(*actor) as u64),
                _ => None,
            },
        );
        let recoveries =
            Fairness::weak("recovery of each crashed actor", |_, action| match action {
                Actors(Recover(id)) => Some(usize::from(*id) as u64),
                _ => None,
            });
        let mut timeouts = Fairness::weak("expiry of each timer", move |_, action| match action {
            Actors(timeout @ Timeout(..)) => {
                let timer = timers.identify(timeout, fingerprint(timeout, Bits64));
                Some((timer.fingerprint >> 64) as u64)
            }
            _ => None,
        });
        // The messages of one timeout disable all other timers for a while.
        timeouts.strength = Strength::Strong;
        let mut fairness = vec![deliveries, timeouts, choices];
        if self.crashes_max > 0 && !self.guard.faults.stays_down {
            fairness.push(recoveries);
        }
        if self.ends_duplicates {
            fairness.push(Fairness::weak("the end of duplicates", |_, action| {
                (*action == GuardedAction::EndDuplicates).then_some(0)
            }));
        }
        fairness
    }

    /// The guard's assumptions, as lines of a report.
    #[doc(hidden)]
    pub fn assumptions(&self) -> Vec<String> {
        let faults = &self.guard.faults;
        let mut lines = vec!["a timer fires only while no message can arrive".to_owned()];
        if self.duplicates() {
            lines.push("no timer waits for a duplicate".to_owned());
        }
        if self.processes() < self.model.actors.len() {
            lines.push("clients never crash, and no process waits for their messages".to_owned());
        }
        for (name, _) in &self.guard.early {
            lines.push(format!("{name} may also fire while messages are in flight"));
        }
        if !self.guard.due.is_empty() {
            lines.push("no timer suspects a process that its owner can reach".to_owned());
        }
        lines.push(match (self.crashes_max, !faults.stays_down) {
            (0, _) => "no process crashes".to_owned(),
            (1, true) => "one process may crash, and it recovers".to_owned(),
            (1, false) => "one process may crash, and it stays down".to_owned(),
            (most, true) => format!("there are at most {most} crashes, and each process recovers"),
            (most, false) => format!("at most {most} processes crash, and they stay down"),
        });
        lines.push(match (self.losses_max, self.crashes_max) {
            (0, 0) => "no message is lost".to_owned(),
            (0, _) => "only the messages of a crashed sender can be lost".to_owned(),
            (1, _) => "one message of a running sender can be lost".to_owned(),
            (most, _) => format!("at most {most} messages of running senders are lost"),
        });
        match faults.partition {
            Partition::Never => {}
            Partition::AtAnyTime => lines.push("a partition never heals".to_owned()),
            Partition::FromStart(_) => {
                lines.push("one fixed partition exists from the start, and never heals".to_owned())
            }
        }
        if faults.merges_equal_messages {
            lines.push("equal messages in flight count as one".to_owned());
        }
        if faults.erases_crashed_states && self.crashes_max > 0 {
            lines.push("a crash erases the state that properties see".to_owned());
        }
        lines
    }

    /// Why finding nothing proves nothing, if a search has met the cap on equal messages.
    pub(crate) fn exceeded_cap(&self) -> Option<String> {
        self.exceeds_cap.load(Ordering::Relaxed).then(|| {
            format!(
                "A run has more than {} equal messages in flight, and the search does not follow it. \
                 `Guard::copies` raises that cap. `Guard::merge_equal_messages` counts equal \
                 messages as one.",
                self.guard.faults.copies_max
            )
        })
    }
}
