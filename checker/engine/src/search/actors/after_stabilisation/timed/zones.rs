//! A *zone* bounds the expiry times of the pending timers. Zones are the *state classes* of
//! Berthomieu and Menasche, *An enumerative approach for analyzing time Petri nets* (1983).
//!
//! There are finitely many zones, because times are relative to the present and every timer has a
//! maximum duration. The search for cycles merges only equal zones. Merging a zone into a larger
//! one could lose or invent a cycle.

use std::sync::Arc;

use foldhash::HashMap;

use crate::search::actors::ids::table::Id;
use crate::search::actors::model::span::Span;

/// A list of pending timers, as `(timeout id, duration range)`.
pub type TimerList = Arc<[(Id, Span)]>;

/// A difference-bound matrix over the points in time `t[0]`, `t[1]` and so on. `t[0]` is the
/// present, and `t[i + 1]` is the expiry of the timer `timer_list[i]`.
#[derive(Eq, Hash, PartialEq)]
pub struct Zone {
    pub timer_list: TimerList,
    /// Row `i`, column `j` holds the maximum of the time difference `t[i] - t[j]`, in ticks.
    bounds: Vec<i64>,
    /// Used to compute the worst-case latency. Imagine a stopwatch that starts when faults stop, or
    /// when the trigger of a leads-to property occurs. `latest[i]` is the stopwatch's highest
    /// possible reading at time `t[i]`, minus its highest possible reading now.
    latest: Vec<i64>,
}

impl Zone {
    fn empty() -> Self {
        Self {
            timer_list: Arc::new([]),
            bounds: vec![0],
            latest: vec![0],
        }
    }

    fn bound(&self, row: usize, column: usize) -> i64 {
        self.bounds[row * self.latest.len() + column]
    }

    /// The ticks that this zone adds to the worst-case latency: the latest time at which a run can
    /// leave the zone, minus the latest time at which a run can enter it. The result does not
    /// depend on which timer fires next.
    pub fn wait(&self) -> i64 {
        self.latest[1..].iter().copied().min().unwrap_or(0)
    }

    /// Whether a timer can be the first to expire.
    pub fn can_fire(&self, timer: usize) -> bool {
        (1..self.latest.len()).all(|other| self.bound(other, timer + 1) >= 0)
    }

    /// The part of this zone in which no other timer expires before `timer`.
    fn with_first(&self, timer: usize) -> Self {
        let (size, first) = (self.latest.len(), timer + 1);
        let mut part = Self {
            timer_list: Arc::clone(&self.timer_list),
            bounds: self.bounds.clone(),
            latest: self.latest.clone(),
        };
        for column in 0..size {
            let others = (1..size).map(|other| self.bound(other, column));
            let least = others.min().expect("a timer fires");
            for row in 0..size {
                let bound = &mut part.bounds[row * size + column];
                *bound = (*bound).min(self.bound(row, first) + least);
            }
            part.latest[column] = self.latest[column].min(self.bound(column, first) + self.wait());
        }
        part
    }

    fn renamed(&self, images: &[Id], all: &TimerList) -> Self {
        let source = |id: Id| images.iter().position(|it| *it == id);
        let timer_list: TimerList = all
            .iter()
            .filter(|it| source(it.0).is_some())
            .copied()
            .collect();
        self.moved(0, &timer_list, |id, span| {
            source(id).map(|it| it + 1).ok_or(span)
        })
    }

    /// Advances time, and returns a new zone for the timers in `timer_list`. Each row of this
    /// zone's matrix stands for a point in time, and `now` is the row to advance to.
    ///
    /// For each timer, `kept` returns:
    ///
    /// * `Ok(row)` if the timer keeps running, where `row` is its row in this zone;
    /// * `Err(span)` if the timer is new or restarted, where `span` bounds its remaining time.
    fn moved(
        &self,
        now: usize,
        timer_list: &TimerList,
        kept: impl Fn(Id, Span) -> Result<usize, Span>,
    ) -> Self {
        let timers = timer_list.iter().map(|(id, span)| match kept(*id, *span) {
            Ok(position) => (position, 0, 0),
            Err(left) => (now, i64::from(left.least), i64::from(left.most)),
        });
        let sources: Vec<(usize, i64, i64)> = std::iter::once((now, 0, 0)).chain(timers).collect();
        let mut bounds = Vec::with_capacity(sources.len().pow(2));
        for (row, &(one, _, most)) in sources.iter().enumerate() {
            for (column, &(other, least, _)) in sources.iter().enumerate() {
                bounds.push(match row == column {
                    true => 0,
                    false => self.bound(one, other) + most - least,
                });
            }
        }
        let latest =
            (sources.iter()).map(|(at, _, most)| self.latest[*at] + most - self.latest[now]);
        Self {
            timer_list: Arc::clone(timer_list),
            bounds,
            latest: latest.collect(),
        }
    }
}

/// A transition of the zone graph.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Firing {
    /// The id of the source zone, and the index in that zone of the timer that fires. `None` for
    /// the initial transition, at which faults stop and no timer fires.
    pub fired: Option<(u32, u32)>,
    /// The id of the list of timers pending after the step.
    pub timer_list: u32,
    /// The timers that the step starts or restarts, as the id of an interned list.
    pub set: u32,
    /// Bit `i` is set if the new zone should omit timer `i` of `timer_list`. A timer can be omitted
    /// if nothing constrains when it fires, and firing it has no effect except to restart it. See
    /// "Free timers" in `graph.rs`.
    pub free: u64,
    /// Whether this step resets the clock that measures how long the run has waited for its
    /// liveness goal.
    pub restarts: bool,
}

/// Interns zones and lists of timers. Ids start at 0.
#[derive(Default)]
pub struct Zones {
    zones: Vec<Arc<Zone>>,
    numbers: HashMap<Arc<Zone>, u32>,
    timer_lists: Vec<TimerList>,
    timer_list_ids: HashMap<TimerList, u32>,
    successors: HashMap<Firing, u32>,
}

fn intern<T: Clone + Eq + std::hash::Hash>(
    (all, numbers): (&mut Vec<T>, &mut HashMap<T, u32>),
    value: T,
) -> u32 {
    *numbers.entry(value).or_insert_with_key(|value| {
        all.push(value.clone());
        all.len() as u32 - 1
    })
}

impl Zones {
    pub fn get(&self, zone: u32) -> Arc<Zone> {
        Arc::clone(&self.zones[zone as usize])
    }

    /// Returns a copy of `zone` in which timer `i` has the id `images[i]`. The list `timer_list`
    /// gives the order of the timers in the copy, so it must contain every id in `images`.
    pub fn renamed(&mut self, zone: u32, images: &[Id], timer_list: u32) -> u32 {
        let image =
            self.zones[zone as usize].renamed(images, &self.timer_lists[timer_list as usize]);
        intern((&mut self.zones, &mut self.numbers), Arc::new(image))
    }

    /// Whether the zone `outer` allows all expiry times that the zone `inner` allows.
    pub fn includes(&self, outer: u32, inner: u32) -> bool {
        outer == inner || {
            let [outer, inner] = [outer, inner].map(|it| &self.zones[it as usize]);
            outer
                .bounds
                .iter()
                .zip(&inner.bounds)
                .all(|(wide, own)| wide >= own)
                && outer.timer_list == inner.timer_list
        }
    }

    /// Returns the smallest zone that includes `one` and `other`. Both must have the same timers.
    ///
    /// A zone also tracks how long a run has waited for its liveness goal (`Zone::latest`). The new
    /// zone does not inherit that information: it assumes that the wait begins now.
    pub fn hull(&mut self, one: u32, other: u32) -> u32 {
        let [one, other] = [one, other].map(|it| self.get(it));
        let bounds = Vec::from_iter(
            one.bounds
                .iter()
                .zip(&other.bounds)
                .map(|it| *it.0.max(it.1)),
        );
        let hull = Zone {
            timer_list: Arc::clone(&one.timer_list),
            latest: bounds.iter().step_by(one.latest.len()).copied().collect(),
            bounds,
        };
        intern((&mut self.zones, &mut self.numbers), Arc::new(hull))
    }

    pub fn timers(&self, timer_list: u32) -> TimerList {
        Arc::clone(&self.timer_lists[timer_list as usize])
    }

    pub fn intern_timers(&mut self, timer_list: TimerList) -> u32 {
        intern(
            (&mut self.timer_lists, &mut self.timer_list_ids),
            timer_list,
        )
    }

    /// Returns the id of the zone that the transition `firing` leads to. `set` lists the timers
    /// that the transition starts. If the timer that fired runs again afterwards, `set` must
    /// include it.
    pub fn after(&mut self, firing: Firing, set: &[Id]) -> u32 {
        if let Some(known) = self.successors.get(&firing) {
            return *known;
        }
        let (part, now) = match firing.fired {
            Some((zone, timer)) => (
                self.get(zone).with_first(timer as usize),
                timer as usize + 1,
            ),
            None => (Zone::empty(), 0),
        };
        let is_free = |at: usize| firing.free.unbounded_shr(at as u32) & 1 == 1;
        let pending = self.timer_lists[firing.timer_list as usize]
            .iter()
            .enumerate();
        let timer_list: TimerList = pending
            .filter(|(at, _)| !is_free(*at))
            .map(|it| *it.1)
            .collect();
        let mut next = part.moved(now, &timer_list, |id, span| {
            match part.timer_list.iter().position(|it| it.0 == id) {
                _ if set.contains(&id) => Err(span),
                Some(timer) => Ok(timer + 1),
                None => Err(span.begun()),
            }
        });
        if firing.restarts {
            next.latest = (0..next.latest.len()).map(|it| next.bound(it, 0)).collect();
        }
        let number = intern((&mut self.zones, &mut self.numbers), Arc::new(next));
        self.successors.insert(firing, number);
        number
    }
}
