//! Fairness classes and campaigns, which only the steps of `quorate-system` have.

use super::{Class, Edge, Finding, Mask, Node, Stop, Synchronous, SynchronousSearch, Wait};

/// The only state in which the goal holds. It has no successor.
const GOAL: Node = 9;

struct Graph(Vec<(Node, Edge)>);

impl Synchronous for Graph {
    fn steps(&mut self, state: Node, steps: &mut Vec<Edge>) -> Result<(), Stop> {
        let own = self.0.iter().filter(|(from, _)| *from == state);
        steps.extend(own.map(|(_, edge)| *edge));
        Ok(())
    }

    fn pending(&self, state: Node) -> Mask {
        Mask::from(state != GOAL)
    }
}

/// A timeout that is the strongly fair action with this number.
fn fair(action: u64, to: Node) -> Edge {
    let class = Class {
        kind: 0,
        action,
        permutes: false,
    };
    Edge {
        class: Some(class),
        ..Edge::plain(to, true)
    }
}

/// The result for the runs from state 0, which must be the same for both kinds of property.
fn finding(edges: &[(Node, Edge)]) -> Finding {
    let [eventually_always, leads_to] = [0, 1].map(|leads_to| {
        let mut search = SynchronousSearch::new(1, leads_to);
        search.visit(0, &mut Graph(edges.to_vec())).unwrap();
        search.found.properties.remove(0)
    });
    assert_eq!(format!("{eventually_always:?}"), format!("{leads_to:?}"));
    leads_to
}

#[test]
fn a_cycle_is_no_violation_if_it_neglects_an_action_that_one_of_its_states_enables() {
    let with_exit = |exit| finding(&[(0, fair(0, 1)), (1, fair(1, 0)), (1, exit)]);
    assert!(with_exit(fair(2, GOAL)).violation.is_none());
    // The cycle takes this action elsewhere.
    assert!(with_exit(fair(0, GOAL)).violation.is_some());
    assert!(with_exit(Edge::plain(GOAL, true)).violation.is_some());
}

#[test]
fn a_fair_cycle_within_an_unfair_component_is_found_and_takes_each_of_its_actions() {
    let edges = [
        (0, fair(0, 1)),
        (0, fair(3, GOAL)),
        (1, fair(0, 0)),
        (1, fair(0, 2)),
        (2, fair(1, 1)),
        (2, fair(2, 2)),
    ];
    let run = finding(&edges).violation.unwrap();
    let cycle = &run.states[run.cycle.unwrap()..];
    assert!(
        !cycle.contains(&0) && cycle.first() == cycle.last(),
        "{run:?}"
    );
    for step in run.states.windows(2) {
        assert!(
            edges.iter().any(|(from, edge)| [*from, edge.to] == step),
            "{run:?}"
        );
    }
    for action in 0..3 {
        assert!(
            run.classes
                .iter()
                .flatten()
                .any(|class| class.action == action),
            "{run:?}"
        );
    }
}

#[test]
fn a_cycle_that_renames_processes_serves_every_action_of_the_kinds_that_it_takes() {
    let violation = |permutes, kind_of_exit| {
        let (mut around, mut exit) = (fair(0, 0), fair(1, GOAL));
        around.class.as_mut().unwrap().permutes = permutes;
        exit.class.as_mut().unwrap().kind = kind_of_exit;
        finding(&[(0, around), (0, exit)]).violation
    };
    assert!(violation(true, 0).is_some());
    assert!(violation(false, 0).is_none());
    assert!(violation(true, 1).is_none());
}

#[test]
fn the_wait_has_the_most_timeouts_and_campaigns_of_any_run() {
    let campaign = Edge {
        is_campaign: true,
        ..Edge::plain(GOAL, true)
    };
    let edges = [
        (0, campaign),
        (0, Edge::plain(1, true)),
        (1, Edge::plain(2, false)),
        (2, Edge::plain(GOAL, true)),
    ];
    let expected = Wait {
        timeouts: 2,
        campaigns: 1,
    };
    assert_eq!(finding(&edges).wait, Some(expected));
}

#[test]
fn the_wait_is_unbounded_only_if_a_timeout_without_fairness_can_repeat() {
    let timeouts = |around| {
        finding(&[(0, around), (0, fair(1, GOAL))])
            .wait
            .unwrap()
            .timeouts
    };
    assert_eq!(timeouts(fair(0, 0)), 1);
    assert_eq!(timeouts(Edge::plain(0, true)), u16::MAX);
}
