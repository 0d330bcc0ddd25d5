//! Tracks the ages of the *bounded* timers before stabilisation. Those are the timers that the user
//! has declared never early or never late. Any other timer fires at any moment.
//!
//! A search knows only a zone of possible ages, so time needs no steps of its own. A report and the
//! Explorer have exact ages. Both obey the same [demands](Ages::demands).

use super::model::span::Ticks;
use super::model::waits;

pub mod schedule;
mod zone;

use zone::AgeZone;

/// The limits on the age at which a timer fires.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Limits {
    /// Set if the timer is never early.
    pub least: Option<Ticks>,
    /// Set if the timer is never late. A timer that is older is *overdue*.
    pub most: Option<Ticks>,
}

/// A bounded timer that is running. `K` tells an actor's timers apart.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct BoundedTimer<K> {
    pub owner: usize,
    pub key: K,
    pub limits: Limits,
}

/// The kind of a step, as far as time restricts it.
pub enum Cause<'a, K> {
    /// An actor crashes or recovers.
    Fault,
    /// This actor receives a message, or makes a random choice.
    Input(usize),
    /// A timer of this actor fires.
    Timeout(usize, &'a K),
    /// The system stabilises with messages in flight, which every actor then receives at once.
    Stabilisation,
}

/// A condition on the age of the timer with this index.
#[derive(Clone, Copy)]
pub enum Demand {
    AtLeast { timer: usize, ticks: Ticks },
    AtMost { timer: usize, ticks: Ticks },
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
enum Values {
    Symbolic(AgeZone),
    /// The times are ticks since the start of the run.
    Exact {
        now: u64,
        set_at: Vec<u64>,
    },
}

/// The bounded timers that are running, and their ages.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Ages<K> {
    /// Sorted by owner.
    timers: Vec<BoundedTimer<K>>,
    /// Whether an actor can pause, so that its timers become overdue.
    has_pauses: bool,
    values: Values,
}

impl<K: Clone + PartialEq> Ages<K> {
    /// The ages of timers that have just been set.
    pub fn new(timers: Vec<BoundedTimer<K>>, has_pauses: bool, is_symbolic: bool) -> Self {
        let values = if is_symbolic {
            Values::Symbolic(AgeZone::new())
        } else {
            Values::Exact {
                now: 0,
                set_at: Vec::new(),
            }
        };
        Self {
            values: values.continued(&vec![None; timers.len()], &timers),
            timers,
            has_pauses,
        }
    }

    pub fn timers(&self) -> &[BoundedTimer<K>] {
        &self.timers
    }

    /// What the ages must be for a step to occur.
    pub fn demands(&self, cause: &Cause<'_, K>) -> Vec<Demand> {
        let fired = self.timers.iter().position(|it| {
            matches!(*cause, Cause::Timeout(owner, key) if it.owner == owner && it.key == *key)
        });
        let mut demands = Vec::new();
        if let Some(timer) = fired
            && let Some(ticks) = self.timers[timer].limits.least
        {
            demands.push(Demand::AtLeast { timer, ticks });
        }
        // Otherwise two overdue timers would block each other.
        let is_never_late = fired.is_some_and(|it| self.timers[it].limits.most.is_some());
        for (timer, own) in self.timers.iter().enumerate() {
            let blocks_if_overdue = match *cause {
                _ if !self.has_pauses => true,
                Cause::Fault => false,
                Cause::Input(actor) => actor == own.owner,
                Cause::Timeout(actor, _) => actor == own.owner && !is_never_late,
                Cause::Stabilisation => true,
            };
            if blocks_if_overdue && let Some(ticks) = own.limits.most {
                demands.push(Demand::AtMost { timer, ticks });
            }
        }
        demands
    }

    /// Whether a step can occur.
    pub fn allows(&self, cause: &Cause<'_, K>) -> bool {
        self.values.meeting(&self.demands(cause)).is_some()
    }

    /// The ages after a step of `actor`, or `None` if the step cannot occur. `running` has the
    /// actor's bounded timers after the step, and `is_set` selects those that the step has set.
    pub fn after(
        &self,
        cause: &Cause<'_, K>,
        actor: usize,
        running: Vec<BoundedTimer<K>>,
        is_set: impl Fn(&K) -> bool,
    ) -> Option<Self> {
        let values = self.values.meeting(&self.demands(cause))?;
        let mut timers = self.timers.clone();
        let first = timers.partition_point(|it| it.owner < actor);
        let end = timers.partition_point(|it| it.owner <= actor);
        timers.splice(first..end, running);
        let mut sources = Vec::new();
        for timer in &timers {
            if timer.owner == actor && is_set(&timer.key) {
                sources.push(None);
            } else {
                sources.push(self.timers.iter().position(|it| it == timer));
            }
        }
        Some(Self {
            values: values.continued(&sources, &timers),
            timers,
            has_pauses: self.has_pauses,
        })
    }

    /// Whether every step that is possible with the ages `other` is possible with these. Both must
    /// have the same timers.
    pub fn includes(&self, other: &Self) -> bool {
        match (&self.values, &other.values) {
            (Values::Symbolic(own), Values::Symbolic(others)) => own.includes(others),
            (own, others) => own == others,
        }
    }

    /// The time since the start of the run, if the ages are exact.
    pub fn now(&self) -> Option<u64> {
        match self.values {
            Values::Symbolic(_) => None,
            Values::Exact { now, .. } => Some(now),
        }
    }

    /// Each timer with the time at which it was set, if the ages are exact.
    pub fn starts(&self) -> impl Iterator<Item = (&BoundedTimer<K>, u64)> {
        let set_at: &[u64] = match &self.values {
            Values::Symbolic(_) => &[],
            Values::Exact { set_at, .. } => set_at,
        };
        self.timers.iter().zip(set_at.iter().copied())
    }

    /// The most ticks that can pass before the next step.
    fn wait_max(&self) -> u64 {
        let mut most = u64::MAX;
        for (timer, set_at) in self.starts() {
            if !self.has_pauses
                && let (Some(ticks), Some(now)) = (timer.limits.most, self.now())
            {
                most = most.min(set_at + u64::from(ticks) - now);
            }
        }
        most
    }

    /// Lets time pass. Fails unless the ages are exact, and no timer must fire earlier.
    pub fn wait(&mut self, ticks: u64) -> Option<()> {
        let wait_max = self.wait_max();
        match &mut self.values {
            Values::Exact { now, .. } if ticks <= wait_max => *now += ticks,
            _ => return None,
        }
        Some(())
    }

    /// The waits that a model with exact ages offers, shortest first. They lead to each limit of a
    /// timer, and add up to any other time.
    pub fn offered_waits(&self) -> Vec<u64> {
        let Some(now) = self.now() else {
            return Vec::new();
        };
        let mut offered = Vec::new();
        for (timer, set_at) in self.starts() {
            for limit in [timer.limits.least, timer.limits.most]
                .into_iter()
                .flatten()
            {
                offered.push((set_at + u64::from(limit)).saturating_sub(now));
                offered.extend(waits(limit.max(1)).map(u64::from));
            }
        }
        let wait_max = self.wait_max();
        offered.retain(|it| (1..=wait_max).contains(it));
        offered.sort_unstable();
        offered.dedup();
        offered
    }
}

impl Values {
    fn meeting(&self, demands: &[Demand]) -> Option<Self> {
        match self {
            Self::Symbolic(zone) => zone.meeting(demands).map(Self::Symbolic),
            Self::Exact { now, set_at } => {
                let is_met = |demand: &Demand| match *demand {
                    Demand::AtLeast { timer, ticks } => now - set_at[timer] >= ticks.into(),
                    Demand::AtMost { timer, ticks } => now - set_at[timer] <= ticks.into(),
                };
                demands.iter().all(is_met).then(|| self.clone())
            }
        }
    }

    /// Timer `i` of `timers` continues the timer `sources[i]`, or else has just been set.
    fn continued<K>(&self, sources: &[Option<usize>], timers: &[BoundedTimer<K>]) -> Self {
        match self {
            Self::Symbolic(zone) => {
                let limits = Vec::from_iter(timers.iter().map(|it| it.limits));
                Self::Symbolic(zone.continued(sources, &limits))
            }
            Self::Exact { now, set_at } => {
                let start = |source: &Option<usize>| source.map_or(*now, |timer| set_at[timer]);
                Self::Exact {
                    now: *now,
                    set_at: sources.iter().map(start).collect(),
                }
            }
        }
    }
}
