//! Declares a task as a user would, and reads the verdicts from the report.

use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use quorate_checker::check::AnyModel;
use quorate_checker::report::{Report, RunReport};
use quorate_checker::{
    Condition, Guarded, Liveness, ModelCheck, PartialSynchrony, Running, Settings,
};
use quorate_reference::{
    Event, History, Model, Peer, Predicate, Property, Runs, Stabilisation, State, Timers, View,
    Wait,
};
use stateright::actor::{ActorModelState, Envelope, Id};

use crate::laws::{Task, Verdict};

pub type Actors = ActorModelState<Peer, History>;
pub type Phased = ModelCheck<PartialSynchrony<Peer, bool, History>>;

/// Stateright keeps each ignored message, so a model that the reference exhausts may be infinite.
pub const STATES_MAX: usize = 5000;
/// The name of the invariant that records each tuple.
const NOTED: &str = "noted";

fn view_of_tuple(states: &[Arc<State>], history: &History) -> View {
    View {
        states: states.iter().map(|it| Some(**it)).collect(),
        crashed: Vec::new(),
        history: history.clone(),
    }
}

pub fn view(actors: &Actors) -> View {
    View {
        crashed: actors.crashed.clone(),
        ..view_of_tuple(&actors.actor_states, &actors.history)
    }
}

fn on_running(goal: &Predicate) -> impl Fn(&Running<'_, Peer>) -> bool + use<> {
    let goal = goal.clone();
    move |running| {
        let states = running.iter().map(|(_, state)| Some(**state)).collect();
        goal.holds(&View {
            states,
            ..View::default()
        })
    }
}

/// The property as a condition on whole states, which `view` reads. A deadlock is no such condition.
pub fn condition<M: stateright::Model + 'static>(
    property: &Property,
    view: fn(&M::State) -> View,
) -> Condition<M> {
    let holds = |predicate: &Predicate| {
        let predicate = predicate.clone();
        move |_: &M, state: &M::State| predicate.holds(&view(state))
    };
    match property {
        Property::Never(it) => {
            let is_bad = holds(it);
            Condition::always(move |model, state| !is_bad(model, state))
        }
        Property::Witness(it) => Condition::sometimes(holds(it)),
        &Property::NeverChanges(before, after) => Condition::every_step(move |_, from, _, to| {
            let [from, to] = [from, to].map(|it| view(it).states.into_iter().flatten());
            !from
                .zip(to)
                .any(|(old, new)| (old.level, new.level) == (before, after))
        }),
        Property::StaysReachable(goal) => Condition::stays_reachable(holds(goal)),
        Property::Eventually(goal) => Condition::eventually(holds(goal)),
        Property::InfinitelyOften(goal) => Condition::infinitely_often(holds(goal)),
        Property::EventuallyAlways(goal) => Condition::eventually_always(holds(goal)),
        Property::LeadsTo { trigger, goal } => {
            let [trigger, goal] = [trigger, goal].map(holds);
            Condition::leads_to(
                1,
                move |it, state, _| trigger(it, state),
                move |it, state, _| goal(it, state),
            )
        }
        Property::NoDeadlock(_) => unreachable!("only `ModelCheck` has this property"),
    }
}

/// All properties as conditions on whole states, with the invariant that records each tuple.
pub fn whole_properties<M: stateright::Model + 'static>(
    task: &Task,
    view: fn(&M::State) -> View,
) -> Vec<quorate_checker::Property<M>> {
    let mut all = Vec::new();
    for (name, property) in &task.properties {
        all.push(quorate_checker::Property::holds(
            name,
            condition(property, view),
        ));
    }
    if let Some(seen) = task.seen.clone() {
        let note = Condition::always(move |_, state| {
            let View {
                states, history, ..
            } = view(state);
            seen.lock()
                .unwrap()
                .insert((states.into_iter().flatten().collect(), history));
            true
        });
        all.push(quorate_checker::Property::holds(NOTED, note));
    }
    all
}

/// Whether `partial_synchrony` gets the goals as `Liveness` properties.
fn has_goals(task: &Task) -> bool {
    let has_own_liveness = task.properties.iter().any(|it| it.0 == "eventually");
    matches!(task.runs, Runs::Stabilising(_)) && !has_own_liveness
}

/// Adds each property by the narrowest method that can state it.
pub fn declared(mut check: ModelCheck<Model>, task: &Task) -> ModelCheck<Model> {
    use Predicate::{Actor, Crashed, Pair};
    let level = |state: &State| state.level;
    for (name, property) in task.properties.clone() {
        check = match property {
            Property::Never(Predicate::History(entries)) => check.invariant(name, |it| {
                it.history(move |history| history.len() < entries)
            }),
            Property::Never(Actor(bad, entries)) => check.invariant(name, |it| {
                it.each_actor(level, move |own, history| {
                    *own != bad || history.len() < entries
                })
            }),
            Property::Never(Pair(one, other)) => check.invariant(name, |it| {
                it.each_pair(level, move |a, b| (*a, *b) != (one, other))
            }),
            Property::Never(Predicate::SumReaches(sum)) => check.invariant(name, |it| {
                it.jointly(level, move |all, _| all.iter().copied().sum::<u8>() < sum)
            }),
            Property::Witness(Pair(one, other)) => check.witness(name, |it| {
                it.some_pair(level, move |a, b| (*a, *b) == (one, other))
            }),
            Property::Witness(Predicate::SumReaches(sum)) => check.witness(name, |it| {
                it.jointly(level, move |all, _| all.iter().copied().sum::<u8>() >= sum)
            }),
            Property::Never(bad) if !matches!(bad, Crashed(_)) => check
                .always(name, move |states, history| {
                    !bad.holds(&view_of_tuple(states, history))
                }),
            Property::NeverChanges(before, after) => check.every_change(name, move |old, new| {
                (old.level, new.level) != (before, after)
            }),
            Property::NoDeadlock(is_final) => {
                check.deadlock_free(move |_, it| is_final.holds(&view(it)))
            }
            _ if property.is_liveness() && has_goals(task) => check,
            _ => check.property(quorate_checker::Property::holds(
                name,
                condition(&property, view),
            )),
        };
    }
    if let Some(seen) = task.seen.clone() {
        check = check.always(NOTED, move |states, history| {
            seen.lock()
                .unwrap()
                .insert((states.iter().map(|it| **it).collect(), history.clone()));
            true
        });
    }
    check.stop_early(false)
}

/// The check under `partial_synchrony`, with the options of the task's runs.
pub fn phased(task: &Task) -> Phased {
    let Runs::Stabilising(options) = &task.runs else {
        unreachable!("the row claims other runs");
    };
    let mut check = declared(ModelCheck::erased(task.case.model()), task).partial_synchrony();
    for (name, property) in task.properties.iter().filter(|_| has_goals(task)) {
        let liveness = match property {
            Property::EventuallyAlways(goal) => Liveness::eventually_always(name, on_running(goal)),
            Property::LeadsTo { trigger, goal } => {
                Liveness::leads_to(name, on_running(trigger), on_running(goal))
            }
            _ => continue,
        };
        check = check.liveness(with_options(liveness, options, task.deadline));
    }
    restricted(check, options)
}

fn with_options(
    mut liveness: Liveness<Peer>,
    options: &Stabilisation,
    deadline: Option<u32>,
) -> Liveness<Peer> {
    if !options.tolerated.is_empty() {
        liveness = liveness.tolerating(1, options.tolerated.clone());
    }
    if let Some((interval, requests)) = options.client.clone() {
        liveness = liveness.with_client(Duration::from_millis(interval.into()), requests);
    }
    if let Some(deadline) = deadline {
        liveness = liveness.within(Duration::from_millis(deadline.into()));
    }
    liveness
}

fn restricted(mut check: Phased, options: &Stabilisation) -> Phased {
    if options.timers == Timers::FromStart {
        check = check.timed_from_start().assume_no_transient_faults();
    }
    if let Some(bounds) = options.timer_bounds.clone() {
        check = check.clock_drift(f64::from(bounds.drift) / 100.0);
        if bounds.has_pauses {
            check = check
                .never_early(move |timer| bounds.never_early.contains(timer))
                .never_late(move |timer| bounds.never_late.contains(timer));
        } else {
            check = check.timed_from_start();
        }
    }
    if let Some(bound) = options.bound {
        check = check.bound(move |state| state.level <= bound);
    }
    for postponed in options.postponed.clone() {
        check = check.postpone("some timers", move |timer| *timer == postponed);
    }
    if options.has_only_early_safety {
        check = check.safety_only_before_stabilisation();
    }
    if options.has_ordered_links {
        check = check.ordered_links();
    }
    if options.held_back_by.is_some() {
        let options = options.clone();
        check = check.due(move |running, owner, timer| {
            let others = running.iter().filter(|(id, _)| *id != owner);
            options.is_due(*timer, others.map(|(_, state)| state.level))
        });
    }
    check = match options.broken[..] {
        [(from, to)] => check.broken_one_way(from, to),
        [(one, other), _] => check.broken_link(one, other),
        _ => check,
    };
    match options.deaf {
        Some(actor) => check.deaf(actor),
        None => check,
    }
}

/// The check under the guard that the task's runs describe.
pub fn guarded(task: &Task) -> ModelCheck<Guarded> {
    let Runs::Guarded(options) = &task.runs else {
        unreachable!("the row claims other runs");
    };
    let mut guard = quorate_checker::Guard::new(options.processes).losses(options.losses);
    guard = guard.crashes(options.crashes);
    if task.seed.is_multiple_of(5) {
        // Few models have a violation that needs more equal messages than the default allows.
        guard = guard.copies(1);
    }
    if options.is_without_recovery {
        guard = guard.without_recovery();
    }
    if options.has_partition {
        guard = guard.partition();
    }
    if let Some(early) = options.early {
        guard = guard.early("some timers", move |timer| *timer == early);
    }
    if let Some(suspect) = options.monitored.map(Id::from) {
        guard = guard.due(move |reachable, owner, timer| {
            *timer != 0 || owner == suspect || reachable.iter().all(|(id, _)| *id != suspect)
        });
    }
    if options.repeats_requests {
        guard = guard.repeat_requests();
    }
    if options.merges_equal_messages {
        guard = guard.merge_equal_messages();
    }
    if options.erases_crashed_states {
        guard = guard.erase_crashed_states();
    }
    declared(ModelCheck::erased(task.case.model()), task).guarded(guard)
}

/// The default settings, except for the task's memory limit. Tests already run in parallel, so
/// only some searches get two threads.
pub fn settings(task: &Task) -> Settings<'static> {
    let defaults = Settings::default();
    Settings {
        threads: if task.seed.is_multiple_of(4) { 2 } else { 1 },
        memory_max: task.memory.unwrap_or(defaults.memory_max),
        states_max: STATES_MAX,
        ..defaults
    }
}

pub fn verdicts(check: &impl AnyModel, settings: &Settings<'_>) -> Vec<Verdict> {
    let report = check.check_instance(("model", String::new(), ().into()), settings);
    assert!(report.panic.is_none(), "{:?}", report.panic);
    read(&report)
}

fn read(report: &Report) -> Vec<Verdict> {
    let mut all = Vec::new();
    for property in &report.properties {
        let run = property.counterexample.as_ref();
        let worst = report
            .worst_cases
            .iter()
            .find(|it| it.property == property.name);
        all.push(Verdict {
            name: property.name,
            holds: property.holds,
            counterexample: run.map(events),
            wait: worst.map(|it| it.time.map_or(Wait::Unbounded, wait)),
            text: [
                property.reason.clone(),
                run.map_or_default(RunReport::actions),
            ]
            .concat()
            .join("\n"),
        });
    }
    for name in &report.unchecked {
        all.push(Verdict::undecided(name));
    }
    all
}

pub fn wait(time: Duration) -> Wait {
    Wait::Within(time.as_micros().div_ceil(1000) as u32)
}

/// Reads the steps of a run from their sentences, such as "at 2 ms, actor 1 receives 0 from actor 0".
/// A model with types of its own has the `Debug` text of its actions instead.
pub fn events(run: &RunReport) -> Vec<Event> {
    let mut events = Vec::new();
    for step in &run.steps {
        let text = step
            .action
            .split_once(" ms, ")
            .map_or(&*step.action, |(_, rest)| rest);
        let words = text.split(|it: char| !it.is_ascii_digit());
        let numbers = words.filter_map(|it| it.parse::<u8>().ok()).collect_vec();
        let envelope = |src: u8, dst: u8, msg| Envelope {
            src: usize::from(src).into(),
            dst: usize::from(dst).into(),
            msg,
        };
        let has = |words: [&str; 2]| words.iter().any(|it| text.contains(it));
        events.push(match numbers[..] {
            _ if text.contains("all messages in flight are lost") => Event::DropAll,
            _ if text.contains("stabilises") || text.starts_with("time passes") => continue,
            _ if text.contains("stops duplicating") => continue,
            _ if text.contains("partitions") => Event::Partition,
            [dst, msg, src] if text.contains("receives") => Event::Deliver(envelope(src, dst, msg)),
            [src, dst, msg] if text.contains("Deliver") => Event::Deliver(envelope(src, dst, msg)),
            [src, dst, msg] if text.contains("Drop") => Event::Drop(envelope(src, dst, msg)),
            [msg, src, dst] if text.contains("loses") => Event::Drop(envelope(src, dst, msg)),
            [actor, timer] if has(["fires", "Timeout"]) || text.contains("is held back") => {
                Event::Timeout(actor.into(), timer)
            }
            [actor, option] if has(["chooses", "SelectRandom"]) => {
                Event::Choose(actor.into(), option)
            }
            [actor] if has(["crashes", "Crash"]) => Event::Crash(actor.into()),
            [actor] if has(["recovers", "Recover"]) => Event::Recover(actor.into()),
            _ => panic!("an unknown step: {text}"),
        });
    }
    events
}
