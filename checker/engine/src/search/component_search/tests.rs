use super::{Edge, Finding, Mask, Node, Stop, Synchronous, SynchronousSearch};

/// The only state in which the goal holds. It has no successor.
const GOAL: Node = 9;

/// Each edge has its source, its target, and whether it is a timeout.
struct Graph(Vec<(Node, Node, bool)>);

impl Synchronous for Graph {
    fn steps(&mut self, state: Node, steps: &mut Vec<Edge>) -> Result<(), Stop> {
        let own = self.0.iter().filter(|(from, ..)| *from == state);
        steps.extend(own.map(|&(_, to, is_timeout)| Edge { to, is_timeout }));
        Ok(())
    }

    fn pending(&self, state: Node) -> Mask {
        Mask::from(state != GOAL)
    }
}

/// The result for the runs from state 0, which must be the same for both kinds of property.
fn finding(edges: &[(Node, Node, bool)]) -> Finding {
    let [eventually_always, leads_to] = [0, 1].map(|leads_to| {
        let mut search = SynchronousSearch::new(1, leads_to);
        search.visit(0, &mut Graph(edges.to_vec())).unwrap();
        search.found.properties.remove(0)
    });
    assert_eq!(format!("{eventually_always:?}"), format!("{leads_to:?}"));
    leads_to
}

#[test]
fn a_cycle_that_avoids_the_goal_is_a_violation_even_if_it_has_an_exit() {
    let edges = [(0, 1, true), (1, 2, true), (2, 1, false), (2, GOAL, true)];
    let run = finding(&edges).violation.unwrap();
    let cycle = &run.states[run.cycle.unwrap()..];
    assert_eq!(cycle.len(), 3, "{run:?}");
    assert_eq!(cycle.first(), cycle.last());
}

#[test]
fn the_wait_has_the_most_timeouts_of_any_run() {
    let edges = [
        (0, GOAL, true),
        (0, 1, true),
        (1, 2, false),
        (2, GOAL, true),
    ];
    assert_eq!(finding(&edges).wait, Some(2));
}
