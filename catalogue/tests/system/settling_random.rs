//! Liveness from every tuple, compared with the full search on random protocols.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use fastrand::Rng;
use quorate::protocol::ProcessId;
use quorate_checker::report::Report;
use quorate_checker::{Condition, Search};
use quorate_system::scoped::running_eventually_always;
use quorate_system::{Action, Campaigns, Disk, Environment, NetworkKind, Process};
use stateright::Model as _;

use crate::property;
use crate::tabled::{
    CAMPAIGN, Case, DELIVERIES_END, Do, HEARTBEAT, Model, On, RETRIED, SUSPICION, State, TICK,
    TOCK, Table, settings, value,
};

const SEEDS: u64 = 48;
/// A search gives up beyond this many states.
const STATES_MAX: usize = 3000;
const VALUES: u16 = 3;

/// Values mostly grow, and messages mostly cause higher ones, so that many goals are reached.
fn rule(random: &mut Rng, roles: &[u8], value: u16, on: On) -> Vec<Do> {
    let sent = match on {
        On::Message(message) if random.u8(..16) > 0 => message + 1,
        _ => random.u8(..2),
    };
    let next = match random.u8(..6) {
        0 => random.u16(..VALUES),
        _ => random.u16(value..VALUES).max(random.u16(..VALUES)),
    };
    let send = match on {
        On::Message(_) if random.bool() => Do::Reply(sent),
        _ => Do::Send(roles[random.usize(..roles.len())], sent),
    };
    let possible = [
        (if on == On::Start { 10 } else { 65 }, Do::Become(next)),
        (12, Do::Save),
        (if sent < 3 { 45 } else { 0 }, send),
        (6, Do::Emit),
    ];
    let chosen = possible.into_iter().filter(|it| random.u8(..100) < it.0);
    chosen.map(|it| it.1).collect()
}

fn random_case(random: &mut Rng) -> Case {
    let all: [&[u8]; 5] = [&[0, 1], &[0, 0], &[0, 0], &[0, 1, 1], &[0, 0, 0]];
    let roles = all[random.usize(..all.len())];
    let mut case = Case::new(roles, &[]);
    for role in 0..=roles[roles.len() - 1] {
        for value in 0..VALUES {
            for (percent, on) in [
                (25, On::Start),
                (70, On::Message(0)),
                (60, On::Message(1)),
                (40, On::Message(2)),
                (50, On::Request(0)),
                (50, On::Request(RETRIED)),
                (40, TICK),
                (10, TOCK),
                (50, CAMPAIGN),
                (10, HEARTBEAT),
                (if role == 1 { 25 } else { 0 }, SUSPICION),
            ] {
                if random.u8(..100) < percent {
                    let does = rule(random, roles, value, on);
                    case.table.rules.insert((role, value, on), does);
                }
            }
        }
    }
    let mut one_in = |count: u8| random.u8(..count) == 0;
    case.environment.crashes = one_in(3).into();
    case.environment.partitions = one_in(10).into();
    if one_in(4) {
        (case.environment.disk, case.environment.pending_max) = (Disk::Buffered, 1);
    }
    if one_in(10) {
        case.environment.campaigns = Campaigns::Leader;
    }
    if one_in(3) {
        let among = (0..roles.len() as u16).skip(one_in(3).into());
        case.settling = case.settling.tolerating(1, among.map(ProcessId));
    }
    case.client.bound = one_in(3).then(|| one_in(2).into());
    let request = one_in(3).then(|| if one_in(2) { RETRIED } else { 0 });
    if request == Some(RETRIED) {
        case.settling = case.settling.retrying(|it| *it == RETRIED);
    }
    if let Some(request) = request {
        case.client.requests = case.table.with_role(0).map(|id| (id, request)).collect();
    }
    case
}

/// A predicate on the values of the processes that are up.
#[derive(Clone, Copy)]
struct Goal {
    values: u8,
    needs_all: bool,
}

impl Goal {
    fn random(random: &mut Rng) -> Self {
        Self {
            values: [0b110, 0b110, 0b100, 0b101, 0b011, 0b010][random.usize(..6)],
            needs_all: random.bool(),
        }
    }

    fn accepts(self, process: &Process<Table>) -> bool {
        value(process).is_some_and(|value| self.values >> value & 1 == 1)
    }

    fn of_running(self, running: &[&Process<Table>]) -> bool {
        match self.needs_all {
            true => running.iter().all(|it| self.accepts(it)),
            false => running.iter().any(|it| self.accepts(it)),
        }
    }

    fn of(self, state: &State) -> bool {
        let all = state.processes().map(|(_, process)| process);
        self.of_running(&all.filter(|it| it.is_up()).collect::<Vec<_>>())
    }
}

/// An instance with a property of each kind, with a scoped goal alone, and with goals that name a
/// process.
fn cases(seed: u64) -> [Case; 3] {
    let random = &mut Rng::with_seed(seed);
    let case = random_case(random);
    let [goal, other] = [(); 2].map(|()| Goal::random(random));
    let (count, named) = (
        case.table.roles.len(),
        random.usize(..case.table.roles.len()),
    );
    let is_done = move |state: &State, at: usize| {
        !state.processes[at].is_up() || goal.accepts(&state.processes[at])
    };
    let kinds = (case.clone())
        .with(
            "lasting",
            Condition::eventually_always(move |_, it| goal.of(it)),
        )
        .with(
            "recurring",
            Condition::infinitely_often(move |_, it| goal.of(it)),
        )
        .with("once", Condition::eventually(move |_, it| goal.of(it)))
        .with(
            "each",
            Condition::leads_to(count, |_, _, _| true, move |_, it, at| is_done(it, at)),
        )
        .with(
            "triggered",
            Condition::leads_to(1, move |_, it, _| other.of(it), move |_, it, _| goal.of(it)),
        )
        .with(
            "answered",
            Condition::leads_to(
                1,
                |_, it: &State, _| it.view.1,
                move |_, it, _| other.of(it),
            ),
        );
    let scoped = running_eventually_always(move |running| goal.of_running(running));
    let is_asking = move |state: &State| other.accepts(&state.processes[named]);
    let naming = (case.clone())
        .with(
            "named",
            Condition::eventually_always(move |_, it| is_done(it, named)),
        )
        .with(
            "named trigger",
            Condition::leads_to(
                1,
                move |_, it, _| is_asking(it),
                move |_, it, _| goal.of(it),
            ),
        );
    [kinds, case.with("lasting", scoped), naming]
}

fn check(case: &Case, search: Search) -> Option<Report> {
    let report = case.check_with(&settings(search).with_states_max(STATES_MAX));
    assert!(report.panic.is_none(), "{:?}", report.panic);
    report.exhausted.then_some(report)
}

fn holds(report: &Report, name: &str) -> Option<bool> {
    property(report, name).holds
}

fn is_endless(report: &Report) -> bool {
    report.properties.iter().any(|it| it.name == DELIVERIES_END)
}

/// The instance on a bag that stabilises, if each of its runs has a tail that settles.
fn on_a_bag(case: &Case) -> Option<Case> {
    let mut case = case.clone();
    let retries = case.client.requests.iter().any(|it| it.1 == RETRIED);
    case.client.waits = true;
    case.environment = Environment {
        network: NetworkKind::Bag,
        drops: 1,
        copies_max: 100,
        stabilises: true,
        ..case.environment
    };
    (case.client.bound.is_none() && !retries).then_some(case)
}

/// The most timeouts and the most campaigns.
fn wait(report: &Report, name: &str) -> Option<(u16, u16)> {
    let settled = report.settled.iter().find(|it| it.property == name);
    settled.map(|it| (it.timeouts, it.campaigns))
}

/// The most timeouts and retries from a stable state until the goal lasts. It is `Some(None)` if the
/// goal lasts already, and `None` if a run has a cycle.
fn longest(
    (model, goal): (&Model, &dyn Fn(&State) -> bool),
    state: &State,
    known: &mut HashMap<State, Option<Option<u16>>>,
) -> Option<Option<u16>> {
    if let Some(result) = known.get(state) {
        return *result;
    }
    known.insert(state.clone(), None);
    let least = (!goal(state)).then_some(0);
    let mut most = least;
    for (action, next) in model.next_steps(state) {
        let waits = matches!(action, Action::Timeout(..) | Action::Submit(..));
        let later = longest((model, goal), &next, known)?.or(least);
        most = most.max(later.map(|count| count + u16::from(waits)));
    }
    known.insert(state.clone(), Some(most));
    Some(most)
}

/// The most timeouts that the first property needs, if no run after stabilisation has a cycle.
fn naive_timeouts(case: &Case) -> Option<u16> {
    let model = case.clone().build().model;
    let Condition::EventuallyAlways(goal) = &case.properties[0].condition else {
        panic!("the first goal must last");
    };
    let (mut open, mut seen) = (model.init_states(), HashSet::new());
    let (mut most, mut known) = (None, HashMap::new());
    while let Some(state) = open.pop() {
        if state.stable {
            most = most.max(longest(
                (&model, &|it| goal(&model, it)),
                &state,
                &mut known,
            )?);
        } else if seen.insert(state.clone()) {
            open.extend(model.next_states(&state));
        }
    }
    Some(most.unwrap_or(0))
}

/// How often each comparison was made, by the verdict.
type Counts = BTreeMap<(&'static str, Option<bool>), usize>;

/// Compares a verdict from tuples with that of another search, and returns it if both have one.
fn compare_verdicts(report: &Report, (what, other): (&str, &Report), name: &str) -> Option<bool> {
    let [own, theirs] = [report, other].map(|it| property(it, name));
    for reason in [own, theirs].iter().flat_map(|it| it.reason.first()) {
        assert!(!reason.contains("does not confirm"), "{what}, {name}");
    }
    let holds = own.holds.filter(|holds| *holds || what != "bag")?;
    // The other reductions add runs, on which a condition of the method may fail.
    if theirs.holds.is_some() || matches!(what, "full" | "bag") {
        assert_eq!(Some(holds), theirs.holds, "{what}, {name}");
    }
    if let Some((own, theirs)) = wait(report, name).zip(wait(other, name)) {
        assert!(own.0 <= theirs.0 && own.1 <= theirs.1, "{what}, {name}");
    }
    // A tuple may have more crashes than the budget allows, so it may only hide vacuity.
    assert!(!own.vacuous || theirs.vacuous || what != "full", "{name}");
    theirs.holds
}

fn compare(seed: u64, counts: &mut Counts) {
    let mut count = |what, verdict| *counts.entry((what, verdict)).or_default() += 1;
    let mut opaque = None;
    for (at, case) in cases(seed).into_iter().enumerate() {
        let from_tuples = check(&case, Search::Subsumption).filter(|it| it.tuples.is_some());
        let Some(report) = from_tuples.filter(|it| !is_endless(it)) else {
            return count("skipped", None);
        };
        let names = || case.properties.iter().map(|it| it.name);
        let proves = names().any(|name| holds(&report, name) == Some(true));
        let full = (at != 1).then(|| check(&case, Search::Full)).flatten();
        if at == 0
            && full.is_some()
            && let Some((timeouts, _)) = wait(&report, "lasting")
            && let Some(naive) = naive_timeouts(&case)
        {
            assert_eq!(timeouts, naive);
            count("timeouts", Some(true));
        }
        let symmetric = (case.table.roles != [0, 1]).then(|| case.clone().symmetric());
        let bag = on_a_bag(&case).filter(|_| proves && at == 0);
        let others = [
            ("full", full),
            (
                "symmetric",
                symmetric.and_then(|it| check(&it, Search::Subsumption)),
            ),
            (
                "merging",
                (at == 0).then(|| check(&case, Search::Merging)).flatten(),
            ),
            ("bag", bag.and_then(|it| check(&it, Search::Full))),
            ("opaque", opaque.take()),
        ];
        for (what, other) in others.iter().filter_map(|it| Some((it.0, it.1.as_ref()?))) {
            names().for_each(|name| count(what, compare_verdicts(&report, (what, other), name)));
        }
        opaque = (at == 0).then_some(report);
    }
}

fn compare_all(seeds: Range<u64>) {
    let mut counts = Counts::new();
    for seed in seeds.clone() {
        let compared = catch_unwind(AssertUnwindSafe(|| compare(seed, &mut counts)));
        assert!(compared.is_ok(), "seed {seed}");
    }
    // The least number of comparisons for every 10 seeds.
    for (what, holds, floor) in [
        ("full", true, 15),
        ("full", false, 15),
        ("symmetric", true, 15),
        ("symmetric", false, 15),
        ("merging", true, 10),
        ("merging", false, 10),
        ("opaque", true, 2),
        ("opaque", false, 2),
        ("bag", true, 5),
        ("timeouts", true, 1),
    ] {
        let least = floor * seeds.clone().count() / 10;
        assert!(
            counts.get(&(what, Some(holds))) >= Some(&least),
            "{what}: {counts:?}"
        );
    }
}

#[test]
fn random_protocols_have_the_same_verdicts_from_tuples_as_in_other_searches() {
    compare_all(0..SEEDS);
}

/// Three processes that exchange messages after the second timeout, which is beyond the bound.
fn random_exchange(random: &mut Rng) -> Case {
    let begins = [
        Do::Become(2),
        Do::Send(1, 0),
        Do::Send(random.u8(1..3), random.u8(..2)),
    ];
    let mut case = Case::new(
        &[0, 1, 2],
        &[(0, 0, TICK, &[Do::Become(1)]), (0, 1, TICK, &begins)],
    );
    case.client.bound = Some(1);
    for (role, least) in [(0, 2), (1, 0), (2, 0)] {
        for (value, message) in (least..least + VALUES).flat_map(|it| (0..4).map(move |m| (it, m)))
        {
            let possible = [
                (50, Do::Become(least + random.u16(..VALUES))),
                (if message < 3 { 30 } else { 0 }, Do::Reply(message + 1)),
                (
                    if message < 3 { 40 } else { 0 },
                    Do::Send(random.u8(..3), message + 1),
                ),
            ];
            let chosen = possible.into_iter().filter(|it| random.u8(..100) < it.0);
            (case.table.rules).insert(
                (role, value, On::Message(message)),
                chosen.map(|it| it.1).collect(),
            );
        }
    }
    case
}

fn compare_exchanges(seeds: Range<u64>) {
    let mut with_several_ends = 0;
    for seed in seeds.clone() {
        let case = random_exchange(&mut Rng::with_seed(seed));
        let has_begun = |process: &Process<Table>| value(process) >= Some(2);
        let [scoped, opaque] = [
            running_eventually_always(move |running| has_begun(running[0])),
            Condition::eventually_always(move |_, it: &State| has_begun(&it.processes[0])),
        ]
        .map(|goal| {
            case.clone()
                .with("begins", goal)
                .check(Search::Subsumption)
                .settled[0]
                .states
        });
        assert_eq!(scoped, opaque, "seed {seed}");
        with_several_ends += usize::from(opaque > 3);
    }
    assert!(
        with_several_ends >= seeds.count() / 10,
        "{with_several_ends}"
    );
}

#[test]
fn random_exchanges_have_as_many_ends_for_a_scoped_goal_as_for_an_opaque_one() {
    compare_exchanges(0..300);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_random_exchanges_have_as_many_ends_for_a_scoped_goal_as_for_an_opaque_one() {
    compare_exchanges(300..20_000);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_random_protocols_have_the_same_verdicts_from_tuples_as_in_other_searches() {
    compare_all(SEEDS..2000);
}
