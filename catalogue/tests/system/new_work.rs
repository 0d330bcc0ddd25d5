//! A client that appears after stabilisation.

use fastrand::Rng;
use quorate::protocol::ProcessId;
use quorate_checker::{Condition, Search};
use quorate_system::{NewWork, Settling};

use crate::property;
use crate::tabled::Do::{Become, Emit, Reply, Send};
use crate::tabled::On::{Message, Request};
use crate::tabled::{ANY, Case, Rule, TICK};

const SERVES: &str = "serves";

/// The client asks process 0 twice. Process 1 responds, and process 2 makes it ask again.
fn twice(rules: &[Rule<'_>]) -> Case {
    let mut work = NewWork::new(SERVES, |by, _| by == ProcessId(2));
    for _ in 0..2 {
        work = work.then(|_| vec![(ProcessId(0), 1)], |by, _| by == ProcessId(1));
    }
    let mut case = Case::new(&[0, 1, 2], rules);
    case.settling = Settling::default().serving(work);
    case
}

/// The verdict, which the search from tuples and the full search must agree on.
fn serves(case: &Case) -> Option<bool> {
    let [reduced, full] = [Search::Subsumption, Search::Full].map(|search| case.check(search));
    assert!(reduced.tuples.is_some(), "{:?}", reduced);
    let holds = property(&reduced, SERVES).holds;
    assert_eq!(holds, property(&full, SERVES).holds, "{case:?}");
    holds
}

#[test]
fn a_system_that_serves_only_one_request_fails_with_a_run_that_shows_the_waiting_client() {
    let with = |next| {
        twice(&[
            (0, 0, TICK, &[Become(1)]),
            (0, ANY, Request(1), &[Send(1, 0)]),
            (1, 0, Message(0), &[Emit, Become(next)]),
        ])
    };
    assert_eq!(
        [0, 1].map(|it| serves(&with(it))),
        [Some(true), Some(false)]
    );
    let report = with(1).check(Search::Subsumption);
    let run = property(&report, SERVES).counterexample.as_ref();
    let last = run.unwrap().steps.last().unwrap().state.join("\n");
    assert!(last.contains("has 1 of 2 responses, and waits"), "{last}");
}

#[test]
fn a_client_asks_again_only_after_an_output_that_tells_it_to() {
    let with = |on_refusal| {
        twice(&[
            (0, 0, TICK, &[Become(1)]),
            (0, ANY, Request(1), &[Send(1, 0)]),
            (1, 0, Message(0), &[Become(1), Send(2, 0)]),
            (1, 1, Message(0), &[Emit]),
            (2, ANY, Message(0), &[on_refusal]),
        ])
    };
    assert_eq!(serves(&with(Emit)), Some(true));
    assert_eq!(serves(&with(Become(1))), Some(false));
}

/// An opaque goal turns off the search that steps only some processes.
#[test]
fn random_exchanges_serve_the_client_alike_in_each_search() {
    let mut verdicts = [0, 0];
    for seed in 0..200 {
        let random = &mut Rng::with_seed(seed);
        let begins = [Send(1, 0), Send(random.u8(1..3), random.u8(..2))];
        let mut case = twice(&[(0, 0, TICK, &[Become(1)]), (0, ANY, Request(1), &begins)]);
        for (role, value, message) in itertools::iproduct!(1..3, 0..2, 0..3) {
            let possible = [
                (40, Become(random.u16(..2))),
                (if role == 1 { 65 } else { 25 }, Emit),
                (if message < 2 { 30 } else { 0 }, Reply(message + 1)),
                (
                    if message < 2 { 30 } else { 0 },
                    Send(3 - role, message + 1),
                ),
            ];
            let chosen = possible.into_iter().filter(|it| random.u8(..100) < it.0);
            let reaction = chosen.map(|it| it.1).collect();
            (case.table.rules).insert((role, value, Message(message)), reaction);
        }
        let holds = serves(&case).unwrap();
        let opaque = case.with("opaque", Condition::eventually_always(|_, _| true));
        let report = opaque.check(Search::Subsumption);
        assert_eq!(property(&report, SERVES).holds, Some(holds), "{seed}");
        verdicts[usize::from(holds)] += 1;
    }
    assert!(verdicts.iter().all(|count| *count > 30), "{verdicts:?}");
}
