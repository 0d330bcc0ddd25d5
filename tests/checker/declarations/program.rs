//! Turns the words of a case into a user's program. A word is a builder call or an argument.

use std::collections::BTreeSet;
use std::hint::black_box;
use std::process::ExitCode;
use std::sync::{Mutex, Once};

use quorate_checker::{AnyRounds, Condition, Liveness, ModelCheck, PartialSynchrony, Property};

use super::model::{Actors, History, VARIANTS, Wrapper, actors, heads};
use crate::durations::{GOAL, milliseconds};
use crate::scripted::{Scripted, addressed};

type Plain = ModelCheck<Actors>;
type Phased = ModelCheck<PartialSynchrony<Scripted, (), History>>;

/// The hints whose closures the search has called.
static CALLED: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());

fn called<T>(hint: &'static str, result: T) -> T {
    CALLED.lock().unwrap().insert(hint);
    result
}

/// Raises the resident memory during the search, when the first actor leaves its initial state.
fn leak(state: &u32) {
    static LEAK: Once = Once::new();
    if *state > 0 {
        LEAK.call_once(|| std::mem::forget(black_box(vec![1_u8; 64 << 20])));
    }
}

fn never(check: Plain, bad: u32) -> Plain {
    check.invariant("demand", |it| {
        it.each_actor(|own| *own, move |own, _| *own != bad)
    })
}

/// Applies a call that precedes `partial_synchrony`.
fn before(check: Plain, call: &str) -> Option<Plain> {
    Some(match call {
        "true" => check.invariant("true", |it| it.history(|_| true)),
        "leaking" => check.invariant("leaking", |it| it.each_actor(leak, |_, _| true)),
        "invariant" => never(check, 2),
        "early" => never(check, 3),
        "few_deliveries" => check.invariant("demand", |it| it.history(|it| it.deliveries < 3)),
        "always" => check.always("demand", |all, _| *all[1] != 2),
        "every_change" => check.every_change("demand", |_, new| *new != 2),
        "sometimes" => check.sometimes("demand", |_, _| false),
        "witness" => check.witness("demand", |it| it.history(|_| false)),
        "property" => {
            let condition = Condition::every_step(|_: &Actors, _, _, to| to.network.len() < 2);
            check.property(Property::holds("demand", condition))
        }
        "unscoped" => {
            let condition = Condition::always(|_: &Actors, it| *it.actor_states[1] != 2);
            check.property(Property::holds("demand", condition))
        }
        "ignore_network" => check.ignore_network(),
        "deadlock_free" => check.deadlock_free(|_, _| false),
        "stays_reachable" => check.stays_reachable("demand", |_, it| *it.actor_states[1] == 1),
        "leads_to" => check.leads_to(GOAL, |_, _| true, |_, it| *it.actor_states[2] == 1),
        "fairness" => check.fairness(heads()),
        "with_strong_fairness" => check.with_strong_fairness(),
        "without_default_fairness" => check.without_default_fairness(),
        "assume_redelivery" => check.assume_redelivery(),
        "actor_state" => check.actor_state(|it| it),
        "skip" => check.skip(["demand"]),
        "symmetry" => check.symmetry(),
        "symmetry_fn" => check.symmetry_fn(Clone::clone),
        "depth" => check.depth(1),
        "state_limit" => check.state_limit(5),
        "time_limit" => check.time_limit(milliseconds(0)),
        "memory_limit" => check.memory_limit(1 << 20),
        "thread_limit" => check.thread_limit(1),
        "stop_early" => check.stop_early(true),
        "trust_hash" => check.trust_hash(),
        "name" => check.name("christened"),
        "actor_names" => check.actor_names(["Alice", "Bob"]),
        "describe_violation" => {
            check.describe_violation("demand", |_| vec!["explained".to_owned()])
        }
        "describe_history" => check.describe_history(|_| vec!["described".to_owned()]),
        "nothing" => check,
        "panic" => panic!("this is no refusal"),
        _ if VARIANTS.contains(&call) => check,
        _ => return None,
    })
}

/// Applies a method of `Liveness`.
fn refine(goal: Liveness<Scripted>, call: &str) -> Liveness<Scripted> {
    let soon = milliseconds(5);
    match call {
        "tolerating" => goal.tolerating(1, [0]),
        "tolerating_together" => goal.tolerating_together([0]),
        "with_client" => goal.with_client(100 * soon, [addressed(3, 0, 9)]),
        "within" => goal.within(soon),
        "within_ample_time" => goal.within(9 * soon),
        "within_without_delays" => goal.within_without_delays(soon),
        "quantile" => goal.quantile(90.0, soon),
        "expected_to_fail" => goal.expected_to_fail(),
        _ => panic!("a goal has no call {call}"),
    }
}

/// Applies a call that follows `partial_synchrony`.
fn after(check: Phased, call: &str) -> Phased {
    match call {
        "liveness" => check.liveness(Liveness::eventually_always(GOAL, |_| false)),
        "with_liveness" => check.with_liveness(|it| it.eventually_always(GOAL, |_| false)),
        "all_run" => check
            .with_liveness(|it| it.eventually_always(GOAL, |all| all.len() == 3 && *all[0].1 != 0)),
        "served" => check.liveness(Liveness::eventually_always(GOAL, |all| *all[2].1 == 1)),
        "heard" => check.liveness(
            Liveness::eventually_always(GOAL, |all| *all[1].1 != 0).within(milliseconds(100)),
        ),
        "safety_after_stabilisation" => check.safety_after_stabilisation(),
        "safety_only_before_stabilisation" => check.safety_only_before_stabilisation(),
        "timers_take_turns" => check.timers_take_turns(),
        "links_replace_crashes" => check.links_replace_crashes(),
        "timed_from_start" => check.timed_from_start().assume_no_transient_faults(),
        "timed_with_faults" => check.timed_from_start(),
        "assume_no_transient_faults" => check.assume_no_transient_faults(),
        "never_early" => check.never_early(|timer| *timer == 1),
        "never_late" => check.never_late(|timer| *timer == 0),
        "clock_drift" => check.clock_drift(0.2),
        "ordered_links" => check.ordered_links(),
        "with_durations" => check.with_durations(),
        "resolution" => check.resolution(milliseconds(2)),
        "too_coarse" => check.resolution(milliseconds(3)),
        "due" => check.due(|_, id, _| id != 0.into()),
        "broken_link" => check.broken_link(1, 0),
        "broken_one_way" => check.broken_one_way(0, 1),
        "deaf" => check.deaf(1),
        "hide" => check.bound(|own| *own != 2),
        "bound" => check.bound(|own| *own != 3),
        "postpone" => check.postpone("late timers", |timer| *timer == 1),
        "spent" => check.spent(|_, _| called("spent", true)),
        "merging" => check.merging(),
        "interchangeable" => check.interchangeable(2..4),
        "interchangeable_by" => check.interchangeable_by(2..4, |it| it),
        "without_symmetry" => check.without_symmetry(),
        "rounds" => check.rounds(|_| called("rounds", 0), |own| *own),
        "history_key" => check.history_key(|_| called("history_key", ())),
        "any_rounds" => check.any_rounds(AnyRounds::with_period(1), |it| it),
        "by_rounds" => check.by_rounds(),
        _ => panic!("there is no call {call}"),
    }
}

/// Lists methods, and compiles only if `Plain` has none of them. The compiler would prefer an
/// inherent method to the fallback, and no inherent method returns `Missing`.
macro_rules! missing_methods {
    ($($method:ident),*) => {{
        struct Missing;
        trait Fallback: Sized {
            $(fn $method(self) -> Missing { Missing })*
        }
        impl Fallback for Plain {}
        $(let _: fn(Plain) -> Missing = Plain::$method;)*
        [$(stringify!($method)),*]
    }};
}

/// Reports the `calls` that do not compile without `partial_synchrony`.
fn refuse(calls: &[&str]) -> ExitCode {
    let missing = missing_methods!(
        liveness,
        with_liveness,
        safety_after_stabilisation,
        safety_only_before_stabilisation,
        timers_take_turns,
        links_replace_crashes,
        timed_from_start,
        assume_no_transient_faults,
        never_early,
        never_late,
        clock_drift,
        ordered_links,
        with_durations,
        resolution,
        due,
        broken_link,
        broken_one_way,
        deaf,
        bound,
        postpone,
        spent,
        merging,
        interchangeable,
        interchangeable_by,
        without_symmetry,
        rounds,
        history_key,
        any_rounds,
        by_rounds
    );
    for &call in calls {
        let method = if call == "goal" { "liveness" } else { call };
        if missing.contains(&method) {
            println!("the compiler finds no method `{method}`");
        }
    }
    ExitCode::from(2)
}

/// Makes the calls that precede `partial_synchrony`, and returns the others.
fn plain<'a>(calls: &[&'a str]) -> (Plain, Vec<&'a str>) {
    let mut check = ModelCheck::new(actors(calls));
    let mut later = Vec::new();
    for &call in calls {
        match before(check.clone(), call) {
            Some(next) => check = next,
            None => later.push(call),
        }
    }
    (check, later)
}

/// Makes all calls. Those that begin with a dot refine `goal`.
pub fn phased(calls: &[&str]) -> Phased {
    let (check, later) = plain(calls);
    let mut check = check.partial_synchrony();
    let mut goal = Liveness::<Scripted>::eventually_always(GOAL, |all| *all[0].1 != 0);
    for call in later {
        if let Some(method) = call.strip_prefix('.') {
            goal = refine(goal, method);
        } else if !["partial_synchrony", "goal"].contains(&call) {
            check = after(check, call);
        }
    }
    if calls.contains(&"goal") {
        check = check.liveness(goal);
    }
    check
}

fn wrapper(calls: &[&str]) -> ModelCheck<Wrapper> {
    let mut check = ModelCheck::new(Wrapper(actors(calls)));
    if calls.contains(&"actor_state") {
        check = check.actor_state(|it| &it.actors);
    }
    check.leads_to(GOAL, |_, _| true, |_, it| *it.actors.actor_states[0] != 0)
}

/// Runs the program, and ends this process with its exit status.
pub fn main(words: &str) -> ! {
    let is_argument =
        |word: &&str| word.starts_with('-') || ["check", "simulate", "sample"].contains(word);
    let (arguments, calls): (Vec<_>, Vec<_>) = words.split_whitespace().partition(is_argument);
    let arguments = ["model"].into_iter().chain(arguments);
    let status = if calls.contains(&"partial_synchrony") {
        phased(&calls).main_with_args(arguments)
    } else if calls.contains(&"wrapper") {
        wrapper(&calls).main_with_args(arguments)
    } else {
        match plain(&calls) {
            (check, later) if later.is_empty() => check.main_with_args(arguments),
            (_, later) => refuse(&later),
        }
    };
    for hint in CALLED.lock().unwrap().iter() {
        println!("the search called {hint}");
    }
    let code = (0..=u8::MAX).find(|code| status == ExitCode::from(*code));
    std::process::exit(code.unwrap().into())
}
