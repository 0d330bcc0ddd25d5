//! Draws the options of a check, and says which runs the check then claims to cover.

use fastrand::Rng;
use quorate_reference::{Case, Guard, Runs, Stabilisation, TimerBounds, Timers, Transport};

fn sometimes(random: &mut Rng) -> bool {
    random.u8(..4) == 0
}

/// Every run of the `ActorModel`.
pub fn all_runs(_: &mut Rng, case: &mut Case) -> Runs {
    case.remove_durations();
    Runs::Asynchronous
}

/// The runs before stabilisation, within the restrictions.
pub fn early_runs(random: &mut Rng, _: &mut Case) -> Runs {
    Runs::Stabilising(Stabilisation {
        bound: sometimes(random).then_some(2),
        postponed: Vec::from_iter(sometimes(random).then_some(1)),
        ..Stabilisation::default()
    })
}

fn stabilisation(random: &mut Rng, case: &Case, timers: Timers) -> Stabilisation {
    let mut options = Stabilisation {
        timers,
        postponed: [vec![], vec![0], vec![1], vec![0, 1]][random.usize(..4)].clone(),
        has_only_early_safety: sometimes(random),
        held_back_by: sometimes(random).then(|| random.u8(..3)),
        ..Stabilisation::default()
    };
    if case.crashes > 0 && random.bool() {
        let first = if case.is_symmetric { 0 } else { 1 };
        options.tolerated = (first..case.actors.len()).collect();
    }
    match random.u8(..12) {
        0 => options.broken = vec![(0, 1)],
        1 => options.broken = vec![(0, 1), (1, 0)],
        2 => options.deaf = Some(1),
        _ => {}
    }
    options
}

/// The runs that stabilise, and whose timers then take turns.
pub fn runs_with_turns(random: &mut Rng, case: &mut Case) -> Runs {
    case.remove_durations();
    Runs::Stabilising(stabilisation(random, case, Timers::TakeTurns))
}

fn with_durations(random: &mut Rng, case: &Case) -> Stabilisation {
    let mut options = stabilisation(random, case, Timers::HaveDurations);
    options.has_ordered_links = sometimes(random);
    if sometimes(random) {
        options.client = Some((3, case.requests_of(random.u8(..2))));
    }
    options
}

/// The runs that stabilise, and whose timers then have durations.
pub fn runs_with_durations(random: &mut Rng, case: &mut Case) -> Runs {
    Runs::Stabilising(with_durations(random, case))
}

/// The runs with durations of a check that has no liveness property. Its timers fire only after
/// stabilisation, so that their durations matter.
pub fn runs_with_late_timers(random: &mut Rng, _: &mut Case) -> Runs {
    Runs::Stabilising(Stabilisation {
        timers: Timers::HaveDurations,
        postponed: vec![0, 1],
        bound: random.bool().then_some(0),
        ..Stabilisation::default()
    })
}

/// The runs with durations, in which a sample evaluates the invariants at every step.
pub fn sampled_runs(random: &mut Rng, case: &mut Case) -> Runs {
    Runs::Stabilising(Stabilisation {
        has_only_early_safety: false,
        ..with_durations(random, case)
    })
}

/// The `ActorModel`'s own liveness properties are checked on runs that stabilise with all actors up.
pub fn runs_with_all_up(random: &mut Rng, case: &mut Case) -> Runs {
    let mut timers = Timers::HaveDurations;
    if random.bool() {
        case.remove_durations();
        timers = Timers::TakeTurns;
    }
    Runs::Stabilising(Stabilisation {
        tolerated: Vec::new(),
        deaf: None,
        ..stabilisation(random, case, timers)
    })
}

/// The runs in which timers have durations from the start.
pub fn timed_runs(random: &mut Rng, case: &mut Case) -> Runs {
    Runs::Stabilising(Stabilisation {
        postponed: Vec::new(),
        has_only_early_safety: false,
        has_ordered_links: sometimes(random),
        ..stabilisation(random, case, Timers::FromStart)
    })
}

fn one_sided(random: &mut Rng) -> TimerBounds {
    let options: [[&[u8]; 2]; 6] = [
        [&[0], &[1]],
        [&[1], &[0]],
        [&[0, 1], &[0]],
        [&[0], &[0, 1]],
        [&[0, 1], &[0, 1]],
        [&[], &[1]],
    ];
    let [never_early, never_late] = options[random.usize(..options.len())];
    TimerBounds {
        never_early: never_early.to_vec(),
        never_late: never_late.to_vec(),
        drift: 0,
        has_pauses: true,
    }
}

fn drift(random: &mut Rng) -> u8 {
    [0, 0, 0, 20][random.usize(..4)]
}

/// The runs before stabilisation, in which some timers are never early or never late.
pub fn runs_with_clocks(random: &mut Rng, _: &mut Case) -> Runs {
    Runs::Stabilising(Stabilisation {
        bound: sometimes(random).then_some(2),
        timer_bounds: Some(TimerBounds {
            drift: drift(random),
            ..one_sided(random)
        }),
        ..Stabilisation::default()
    })
}

/// The same runs, which then stabilise.
pub fn stabilising_runs_with_clocks(random: &mut Rng, case: &mut Case) -> Runs {
    Runs::Stabilising(Stabilisation {
        timer_bounds: Some(one_sided(random)),
        has_only_early_safety: true,
        postponed: Vec::new(),
        ..with_durations(random, case)
    })
}

/// The runs with delays and faults, in which every timer obeys its durations and no actor pauses.
pub fn timed_runs_with_faults(random: &mut Rng, _: &mut Case) -> Runs {
    Runs::Stabilising(Stabilisation {
        timer_bounds: Some(TimerBounds {
            never_early: vec![0, 1],
            never_late: vec![0, 1],
            drift: drift(random),
            has_pauses: false,
        }),
        ..Stabilisation::default()
    })
}

fn guard(random: &mut Rng, case: &mut Case) -> Guard {
    case.remove_durations();
    if case.transport == Transport::Ordered {
        case.transport = Transport::Unordered;
    }
    let has_client = case.actors.len() > 2 || sometimes(random);
    Guard {
        processes: case.actors.len() - usize::from(has_client && random.bool()),
        crashes: case.crashes,
        losses: case.is_lossy.into(),
        is_without_recovery: random.bool(),
        has_partition: sometimes(random),
        early: sometimes(random).then(|| random.u8(..2)),
        monitored: sometimes(random).then_some(0),
        repeats_requests: sometimes(random),
        ..Guard::default()
    }
}

/// The runs with accurate timeouts and counted faults.
pub fn guarded_runs(random: &mut Rng, case: &mut Case) -> Runs {
    Runs::Guarded(guard(random, case))
}

/// The runs of a guard that gives up equal messages, the states of crashed actors, or both.
pub fn reduced_guarded_runs(random: &mut Rng, case: &mut Case) -> Runs {
    let merges_equal_messages = !sometimes(random);
    Runs::Guarded(Guard {
        merges_equal_messages,
        erases_crashed_states: !merges_equal_messages || random.bool(),
        ..guard(random, case)
    })
}
