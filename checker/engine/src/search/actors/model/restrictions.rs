//! A user can restrict a model with `within_boundary`, with bounds on actor states, or by blocking
//! timers (`ModelCheck::postpone` and `ModelCheck::due`). This module records which steps these
//! restrictions remove, and which timers fire.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError, RwLock};

use derive_where::derive_where;
use itertools::Itertools;
use stateright::actor::{ActorModelAction, Id};

use super::{Liveness, PartialSynchrony};
use crate::search::actors::model::types::{Action, CheckableActor, History};
use crate::search::distinct::lock;
use crate::search::short::Short;

/// How the search treated a step.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub enum Mark {
    /// Taken before stabilisation, and changed an actor's state or the history variable.
    Changed,
    /// Taken before stabilisation, possibly without effect.
    Taken,
    /// Removed by a bound on the actor's state.
    Disabled,
    /// Removed by `within_boundary`.
    Outside,
    /// Removed by `postpone`.
    Postponed,
    /// The timer was running after stabilisation, or is bounded and was running before it.
    Pending,
    /// The timer fired after stabilisation.
    TakenLater,
    /// After stabilisation, the user's guard on timeouts (`ModelCheck::due`) blocked the timer.
    HeldBack,
}

impl Mark {
    fn bit(self) -> u8 {
        1 << self as u8
    }
}

#[derive_where(Default)]
pub struct Tally<T> {
    /// What happened to each timer during the search, such as firing or being postponed. The `u8`
    /// has one bit for each variant of `Mark`.
    timers: RwLock<BTreeMap<T, u8>>,
    /// Descriptions of the removed steps, such as "delivering Vote". The first set is for steps
    /// that exceed a bound on an actor's state. The second is for steps that fail
    /// `within_boundary`.
    removed: Mutex<[BTreeSet<String>; 2]>,
    has_changed: AtomicBool,
    /// The sets of actors that were down at stabilisation. Only the unreduced search records them.
    pub downs: Mutex<BTreeSet<Vec<Id>>>,
    /// The eventually-always properties whose goal was false at some point after stabilisation.
    /// Only the unreduced search records them.
    pub due: Mutex<BTreeSet<&'static str>>,
}

/// Describes which steps a search left out because of the model's restrictions, such as
/// `within_boundary`, and which properties may be vacuous.
pub struct Restrictions {
    /// The lines to print in the report, such as "never fired: Heartbeat".
    pub lines: Vec<String>,
    /// True if the restrictions removed all progress before stabilisation: they removed some steps,
    /// and no remaining step changed an actor's state or the history.
    pub remove_all: bool,
    /// The liveness properties that are meant to tolerate crashes, but name no actor that may
    /// crash: every call of `Liveness::tolerating` passed an empty list.
    pub tolerate_nobody: Vec<&'static str>,
    /// The liveness properties with an untested crash scenario. Such a property should hold while
    /// some set of actors stays down, but no run stabilised with exactly that set down. This list
    /// is valid only after an unreduced search.
    pub lack_crashes: Vec<&'static str>,
    /// The eventually-always properties that hold vacuously, because their goal is never false
    /// after stabilisation. This list is valid only after an unreduced search. It is empty if
    /// timers have durations.
    pub never_due: Vec<&'static str>,
}

pub fn kind(value: &impl Debug) -> String {
    let text = format!("{value:?}");
    let name = text.split(['(', '{']).next().unwrap_or_default().trim_end();
    if name.is_empty() { &text } else { name }.to_owned()
}

impl<T: Clone + Ord> Tally<T> {
    pub fn note_timer(&self, mark: Mark, timer: &T) {
        let marks = self
            .timers
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .get(timer)
            .copied();
        if marks.unwrap_or(0) & mark.bit() == 0 {
            let mut timers = self.timers.write().unwrap_or_else(PoisonError::into_inner);
            *timers.entry(timer.clone()).or_default() |= mark.bit();
        }
    }
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    pub(in crate::search::actors) fn note(&self, mark: Mark, action: &Action<A>) {
        if let ActorModelAction::Timeout(_, timer) = action {
            self.tally.note_timer(mark, timer);
        }
        if mark == Mark::Changed && !self.tally.has_changed.load(Relaxed) {
            self.tally.has_changed.store(true, Relaxed);
        }
        if matches!(mark, Mark::Disabled | Mark::Outside) {
            let steps = match action {
                ActorModelAction::Deliver { msg, .. } => format!("delivering {}", kind(msg)),
                ActorModelAction::Drop(_) => "losing a message".to_owned(),
                ActorModelAction::Timeout(_, timer) => format!("firing the timer {}", kind(timer)),
                ActorModelAction::Crash(_) | ActorModelAction::Recover(_) => {
                    "restarting an actor".to_owned()
                }
                ActorModelAction::SelectRandom { .. } => "making a random choice".to_owned(),
            };
            lock(&self.tally.removed)[usize::from(mark == Mark::Outside)].insert(steps);
        }
    }

    pub(crate) fn forget_marks(&self) {
        (self
            .tally
            .timers
            .write()
            .unwrap_or_else(PoisonError::into_inner))
        .clear();
        *lock(&self.tally.removed) = Default::default();
        self.tally.has_changed.store(false, Relaxed);
    }

    /// A line for each link that stays broken in some run.
    #[doc(hidden)]
    pub fn broken_links_in_words(&self) -> Vec<String> {
        let name = |id: Id| {
            let name = self.model.actors[usize::from(id)].name();
            if name.is_empty() {
                format!("actor {}", usize::from(id))
            } else {
                name
            }
        };
        let links = self.broken_links.iter().filter(|_| self.stabilises);
        links.map(|link| link.in_words(name)).collect()
    }

    /// What the model assumes about its clocks before stabilisation. It has set `timers`.
    fn timer_bounds_in_words(&self, timers: &[&A::Timer]) -> Vec<String> {
        let mut lines = Vec::new();
        if !self.has_ages() {
            return lines;
        }
        let kinds = |is_it: fn(&Self, &A::Timer) -> bool| {
            let own = timers.iter().filter(|timer| is_it(self, timer));
            own.map(kind).unique().join(" or ")
        };
        if self.is_timed_with_faults() {
            lines.push("every timer obeys its durations, and no actor pauses".to_owned());
        } else {
            if !self.timer_bounds.never_early.is_empty() {
                lines.push(match kinds(Self::is_never_early) {
                    own if own.is_empty() => "`never_early` selects no timer".to_owned(),
                    own => format!("no {own} timer fires early"),
                });
            }
            if !self.timer_bounds.never_late.is_empty() {
                lines.push(match kinds(Self::is_never_late) {
                    own if own.is_empty() => "`never_late` selects no timer".to_owned(),
                    own => format!("an overdue {own} timer fires before its actor's other steps"),
                });
            }
        }
        let percent = (self.timer_bounds.drift * 100.0) as f32;
        lines.push(if percent == 0.0 {
            "clocks do not drift".to_owned()
        } else {
            format!("clocks drift by at most {percent}%")
        });
        lines
    }

    /// The effects of the restrictions on all searches of this model so far.
    pub(crate) fn restrictions(&self) -> Restrictions {
        let timers = self
            .tally
            .timers
            .read()
            .unwrap_or_else(PoisonError::into_inner);
        let kinds = (timers.iter().map(|(timer, marks)| (kind(timer), *marks)))
            .into_grouping_map()
            .reduce(|all, _, marks| all | marks);
        let named = |with: u8, without: u8| {
            let own = kinds
                .iter()
                .filter(|it| it.1 & with != 0 && it.1 & without == 0);
            Some(own.map(|it| it.0).sorted_short().join(", ")).filter(|it| !it.is_empty())
        };
        let ([disabled, outside], mut lines) = (&*lock(&self.tally.removed), Vec::new());
        if !disabled.is_empty() {
            let steps = disabled.iter().join(", ");
            lines.push(format!(
                "steps that would exceed the model's size are left out: {steps}"
            ));
        } else if !self.bounds.is_empty() {
            lines.push("no step would exceed the model's size".to_owned());
        }
        if !outside.is_empty() {
            let steps = outside.iter().join(", ");
            lines.push(format!(
                "steps that would leave the model's boundary are left out: {steps}"
            ));
        }
        for (name, is_it) in &self.postponed {
            let own = timers
                .iter()
                .filter(|it| it.1 & Mark::Postponed.bit() != 0 && is_it(it.0));
            lines.push(match own.map(|it| kind(it.0)).unique().join(" or ") {
                own if own.is_empty() => format!("postponing {name} delays no timer"),
                own => format!("{name} start at stabilisation, so no {own} timer fires earlier"),
            });
        }
        lines.extend(self.timer_bounds_in_words(&Vec::from_iter(timers.keys())));
        lines.extend(self.broken_links_in_words());
        let (earlier, later) = (
            Mark::Changed.bit() | Mark::Taken.bit(),
            Mark::TakenLater.bit(),
        );
        if self.stabilises && !self.due.is_empty() {
            let held = |without| named(Mark::HeldBack.bit(), without);
            lines.push(
                held(0).map_or("`due` holds back no timer".to_owned(), |it| {
                    format!("`due` holds back the timer {it}")
                }),
            );
            lines.extend(held(later).map(|it| format!("never fired after stabilisation: {it}")));
        }
        lines.extend(named(u8::MAX, earlier | later).map(|it| format!("never fired: {it}")));
        let removes = !disabled.is_empty()
            || !outside.is_empty()
            || named(Mark::Postponed.bit(), 0).is_some();
        let (downs, due) = (lock(&self.tally.downs), lock(&self.tally.due));
        let those = |has: &dyn Fn(&Liveness<A>) -> bool| {
            self.liveness
                .iter()
                .filter(|it| has(it))
                .map(|it| it.name)
                .collect()
        };
        Restrictions {
            lines,
            remove_all: removes && !self.tally.has_changed.load(Relaxed),
            tolerate_nobody: those(&|it| it.tolerates_nobody && it.down.iter().all(Vec::is_empty)),
            lack_crashes: those(&|it| {
                !self.is_timed_from_start && !it.down[1..].iter().all(|set| downs.contains(set))
            }),
            never_due: those(&|it| {
                it.trigger.is_none() && self.durations.is_none() && !due.contains(it.name)
            }),
        }
    }
}
