//! Links that deliver nothing after stabilisation.

use std::collections::BTreeSet;

use quorate_checker::{Liveness, ModelCheck, PartialSynchrony, Search};
use quorate_test_support::Text;

use crate::durations::GOAL;
use crate::property;
use crate::reports::report_of;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{Scripted, lossy, script};

type Check = ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>>;

/// Actor 0 keeps sending to actors 1 and 2, and the goal is that `receiver` hears it.
fn beacon(receiver: usize) -> Check {
    let beat = SetFor(0, 10, 10);
    let sender = script(&[
        (0, Start, &[beat]),
        (0, Timer(0), &[Send(1, 7), Send(2, 7), beat]),
    ]);
    let listener = script(&[(0, Message(7), &[Become(1)])]);
    let hears = Liveness::eventually_always(GOAL, move |all| *all[receiver].1 == 1);
    let check = ModelCheck::new(lossy([sender, listener.clone(), listener]));
    check.partial_synchrony().liveness(hears)
}

/// The verdict, on which the full and the reduced search must agree, with and without durations.
fn holds(untimed: Check) -> bool {
    let mut verdicts = Vec::new();
    for check in [untimed.clone(), untimed.with_durations()] {
        for report in [report_of(&check, Search::Full), check.check()] {
            verdicts.push(property(&report, GOAL).holds.unwrap());
        }
    }
    assert_eq!(verdicts, [verdicts[0]; 4]);
    verdicts[0]
}

#[test]
fn a_broken_link_loses_both_directions_and_no_other_link() {
    assert!(!holds(beacon(1).broken_link(0, 1)));
    assert!(!holds(beacon(1).broken_link(1, 0)));
    assert!(holds(beacon(2).broken_link(0, 1)));
    assert!(holds(beacon(1).broken_link(2, 1)));
}

#[test]
fn a_link_that_is_broken_one_way_delivers_the_other_way() {
    assert!(!holds(beacon(1).broken_one_way(0, 1)));
    assert!(holds(beacon(1).broken_one_way(1, 0)));
}

#[test]
fn a_run_shows_a_message_on_a_broken_link_as_lost() {
    let report = beacon(1).broken_link(0, 1).check();
    let run = property(&report, GOAL).counterexample.as_ref().unwrap();
    let text = run.actions().join("\n");
    text.assert_contains("the network loses 7 from actor 0 to actor 1");
    text.assert_contains("actor 2 receives 7");
}

/// The most actors of five that stay down beside `links`, if a property tolerates two faults.
fn most_down(links: &[(usize, usize)]) -> usize {
    let is_never_below = |running: usize| {
        let model = lossy(vec![script(&[]); 5]).max_crashes(2);
        let mut check = ModelCheck::new(model)
            .partial_synchrony()
            .links_replace_crashes();
        for &(one, other) in links {
            check = check.broken_link(one, other);
        }
        let goal = Liveness::eventually_always(GOAL, move |all| all.len() >= running);
        let report = check.liveness(goal.tolerating(2, 0..5)).check();
        property(&report, GOAL).holds != Some(false)
    };
    (0..).find(|down| is_never_below(5 - down)).unwrap()
}

#[test]
fn broken_links_take_the_place_of_as_few_crashes_as_explain_them() {
    assert_eq!(most_down(&[]), 2);
    assert_eq!(most_down(&[(0, 1)]), 1);
    assert_eq!(most_down(&[(0, 1), (0, 2), (3, 0)]), 1);
    assert_eq!(most_down(&[(0, 1), (2, 3)]), 0);
    assert_eq!(most_down(&[(0, 1), (1, 2), (2, 0), (3, 4)]), 0);
}

#[test]
#[should_panic(expected = "a broken link ends at Id(3), but the model has only 3 actors")]
fn a_link_to_an_unknown_actor_is_refused() {
    let _ = beacon(1).broken_link(0, 3);
}
