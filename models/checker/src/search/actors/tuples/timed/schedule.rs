//! Gives each timeout of a run a time, by solving the run's difference constraints.

use foldhash::HashMap;

use super::super::replay::Move;
use super::zones::Shape;
use crate::search::actors::span::Ticks;
use crate::search::actors::table::Id;

/// A cycle is unrolled at most so many times to find a lap after which the timers' ages repeat.
const LAPS_MAX: usize = 1 << 12;

/// A timeout with its exchange, or the exchange at stabilisation.
#[derive(Clone)]
pub struct Leg {
    /// The timers that are pending before it, and the index of the one that fires.
    pub fired: Option<(Shape, usize)>,
    /// The timers that it sets.
    pub set: Vec<Id>,
    /// Whether the time of a *leads to* counts from here.
    pub restarts: bool,
    pub moves: Vec<Move>,
}

/// For each leg and each timer that is pending before it: the leg that has set the timer, unless it
/// was set before stabilisation.
fn setters(legs: &[&Leg]) -> Vec<Vec<Option<usize>>> {
    let mut last = HashMap::default();
    let of_legs = legs.iter().enumerate().map(|(at, leg)| {
        let pending = leg.fired.iter().flat_map(|(shape, _)| shape.iter());
        let setters = pending.map(|(id, _)| last.get(id).copied()).collect();
        last.extend(leg.set.iter().map(|id| (*id, at)));
        setters
    });
    of_legs.collect()
}

/// A time for each leg, each as long after the last restart as it can be (Bellman and Ford).
fn times(legs: &[&Leg]) -> Vec<i64> {
    // Each says that the time of the first leg exceeds that of the second by at most so much.
    let mut constraints: Vec<(usize, usize, i64)> = Vec::new();
    for ((at, leg), setters) in legs.iter().enumerate().zip(setters(legs)) {
        let Some((shape, fired)) = &leg.fired else {
            continue;
        };
        constraints.push((at - 1, at, 0));
        for (timer, ((_, span), setter)) in shape.iter().zip(setters).enumerate() {
            constraints.push((at, setter.unwrap_or(0), span.most.into()));
            if let Some(setter) = setter.filter(|_| timer == *fired) {
                constraints.push((setter, at, -i64::from(span.least)));
            }
        }
    }
    let mut times = vec![i64::MAX / 2; legs.len()];
    times[legs.iter().rposition(|it| it.restarts).unwrap_or(0)] = 0;
    for _ in 0..legs.len() {
        let before = times.clone();
        for &(later, earlier, most) in constraints.iter().chain(constraints.iter().rev()) {
            times[later] = times[later].min(times[earlier] + most);
        }
        if times == before {
            break;
        }
    }
    times
}

fn moves(legs: &[&Leg], times: &[i64]) -> Vec<Move> {
    let mut all = Vec::new();
    for (at, leg) in legs.iter().enumerate() {
        let first = all.len();
        all.extend(&leg.moves);
        if leg.fired.is_some() {
            all[first] = (Some((times[at] - times[at - 1]) as Ticks), leg.moves[0].1);
        }
    }
    all
}

/// The steps of a finite run, whose last timeout is as late as it can be.
pub fn finite(legs: &[Leg]) -> Vec<Move> {
    let legs = Vec::from_iter(legs);
    moves(&legs, &times(&legs))
}

/// The steps of a run that repeats `cycle` forever, and the number of those before it repeats. The
/// times may repeat only after several laps.
pub fn lasso(stem: &[Leg], cycle: &[Leg]) -> Option<(Vec<Move>, usize)> {
    let counts = std::iter::successors(Some(4), |laps| Some(laps * 2));
    counts
        .take_while(|laps| *laps <= LAPS_MAX)
        .find_map(|laps| {
            let repeated = cycle.iter().cycle().take(laps * cycle.len());
            let legs = Vec::from_iter(stem.iter().chain(repeated));
            let (times, setters, mut seen) = (times(&legs), setters(&legs), HashMap::default());
            (stem.len()..legs.len())
                .step_by(cycle.len())
                .find_map(|lap| {
                    let age = |it: &Option<usize>| {
                        (it.is_some(), times[lap - 1] - times[it.unwrap_or(0)])
                    };
                    let begins: usize =
                        seen.insert(Vec::from_iter(setters[lap].iter().map(age)), lap)?;
                    let before = legs[..begins].iter().map(|it| it.moves.len()).sum();
                    Some((moves(&legs[..lap], &times), before))
                })
        })
}
