//! Assigns a time to each timeout of a run, by solving the run's difference constraints.

use foldhash::HashMap;

use super::zones::TimerList;
use crate::search::actors::ids::table::Id;
use crate::search::actors::model::span::Ticks;
use crate::search::actors::verdicts::findings::TimedEvent;

/// The maximum number of times that `lasso` unrolls a cycle. Beyond that, the verdict is undecided,
/// and says that no run with times was found.
const LAPS_MAX: usize = 1 << 12;

/// A part of a run that takes no time. It begins when a timer fires or when the network becomes
/// synchronous, and it includes the message deliveries that follow.
#[derive(Clone)]
pub struct Segment {
    /// The timeout that begins this `Segment`: a list of the timers that were pending, and the
    /// position in that list of the timer that fires. `None` if no timer fires.
    pub fired: Option<(TimerList, usize)>,
    /// The timers that the segment sets.
    pub set: Vec<Id>,
    /// The checker measures how long a run takes to reach the goal of a liveness property. If this
    /// flag is set, that measurement starts again from zero here.
    pub restarts: bool,
    pub moves: Vec<TimedEvent>,
}

/// Finds out when each pending timer was last set.
///
/// `result[i][j] == Some(k)` means that the `j`th timer pending before `segments[i]` was last set
/// during `segments[k]`. `None` means that the timer was set before the network stabilised.
fn setters(segments: &[&Segment]) -> Vec<Vec<Option<usize>>> {
    let mut last = HashMap::default();
    let of_segments = segments.iter().enumerate().map(|(at, segment)| {
        let pending = segment
            .fired
            .iter()
            .flat_map(|(timer_list, _)| timer_list.iter());
        let setters = pending.map(|(id, _)| last.get(id).copied()).collect();
        last.extend(segment.set.iter().map(|id| (*id, at)));
        setters
    });
    of_segments.collect()
}

/// Each of `segments` is an instantaneous part of a run, such as a timeout and the deliveries that
/// follow. Returns the latest time at which each can occur, given the timers' minimum and maximum
/// durations. Uses the Bellman-Ford algorithm.
///
/// Time 0 is at the last `Segment` whose `restarts` flag is true, or else at `segments[0]`.
fn times(segments: &[&Segment]) -> Vec<i64> {
    // A constraint `(a, b, most)` means `times[a] - times[b] <= most`.
    let mut constraints: Vec<(usize, usize, i64)> = Vec::new();
    for ((at, segment), setters) in segments.iter().enumerate().zip(setters(segments)) {
        let Some((timer_list, fired)) = &segment.fired else {
            continue;
        };
        constraints.push((at - 1, at, 0));
        for (timer, ((_, span), setter)) in timer_list.iter().zip(setters).enumerate() {
            constraints.push((at, setter.unwrap_or(0), span.most.into()));
            if let Some(setter) = setter.filter(|_| timer == *fired) {
                constraints.push((setter, at, -i64::from(span.least)));
            }
        }
    }
    let mut times = vec![i64::MAX / 2; segments.len()];
    times[segments.iter().rposition(|it| it.restarts).unwrap_or(0)] = 0;
    for _ in 0..segments.len() {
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

fn moves(segments: &[&Segment], times: &[i64]) -> Vec<TimedEvent> {
    let mut all = Vec::new();
    for (at, segment) in segments.iter().enumerate() {
        let first = all.len();
        all.extend(&segment.moves);
        if segment.fired.is_some() {
            all[first] = (
                Some((times[at] - times[at - 1]) as Ticks),
                segment.moves[0].1,
            );
        }
    }
    all
}

/// Assigns times to a finite run, so that its last timeout fires as late as possible.
pub fn finite(segments: &[Segment]) -> Vec<TimedEvent> {
    let segments = Vec::from_iter(segments);
    moves(&segments, &times(&segments))
}

/// Assigns times to a run that follows `stem` and then repeats `cycle` forever. Returns the timed
/// steps, and the index of the first step of the repeating part.
///
/// The delays between timeouts may differ from one iteration of `cycle` to the next, so the
/// repeating part may span several iterations. Returns `None` if the delays do not repeat within
/// `LAPS_MAX` iterations.
pub fn lasso(stem: &[Segment], cycle: &[Segment]) -> Option<(Vec<TimedEvent>, usize)> {
    let counts = std::iter::successors(Some(4), |laps| Some(laps * 2));
    counts
        .take_while(|laps| *laps <= LAPS_MAX)
        .find_map(|laps| {
            let repeated = cycle.iter().cycle().take(laps * cycle.len());
            let segments = Vec::from_iter(stem.iter().chain(repeated));
            let (times, setters, mut seen) =
                (times(&segments), setters(&segments), HashMap::default());
            (stem.len()..segments.len())
                .step_by(cycle.len())
                .find_map(|lap| {
                    let age = |it: &Option<usize>| {
                        (it.is_some(), times[lap - 1] - times[it.unwrap_or(0)])
                    };
                    let begins: usize =
                        seen.insert(Vec::from_iter(setters[lap].iter().map(age)), lap)?;
                    let before = segments[..begins].iter().map(|it| it.moves.len()).sum();
                    Some((moves(&segments[..lap], &times), before))
                })
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::actors::ids::Input;
    use crate::search::actors::model::span::Span;

    /// Two timers take turns. The second falls behind by one tick in each lap, for `period` laps.
    fn drifting_lasso(period: Ticks) -> Option<(Vec<TimedEvent>, usize)> {
        let span = |most| Span {
            least: period,
            most,
        };
        let timers: TimerList = [(0, span(period)), (1, span(period + 1))].into();
        let start = Segment {
            fired: None,
            set: vec![0, 1],
            restarts: false,
            moves: Vec::new(),
        };
        let timeout = |timer: Id| Segment {
            fired: Some((timers.clone(), timer as usize)),
            set: vec![timer],
            restarts: false,
            moves: vec![(None, (0, Input::Timeout(timer)))],
        };
        lasso(&[start], &[timeout(0), timeout(1)])
    }

    #[test]
    fn a_cycle_gets_no_times_if_its_delays_repeat_only_beyond_the_limit_on_laps() {
        assert!(drifting_lasso(LAPS_MAX as Ticks - 10).is_some());
        assert!(drifting_lasso(LAPS_MAX as Ticks + 10).is_none());
    }
}
