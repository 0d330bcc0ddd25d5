//! Runs Stateright's checker on a model, and prints the verdicts.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::io::{self, Write};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use quorate::protocol::Protocol;
use stateright::actor::ActorModel;
use stateright::{Checker, Expectation, HasDiscoveries, Model, Path, Property};

use crate::adapter::Process;
use crate::goals::{Obstacle, find_obstacle};
use crate::text::{describe_action, describe_state, kind};

/// The number of steps that a shallow search tries. They take about a tenth of a second.
const SHALLOW_STEPS: usize = 30_000;

const PROGRESS_INTERVAL: Duration = Duration::from_millis(50);

/// Where a check writes.
#[expect(missing_debug_implementations, reason = "it holds writers")]
pub struct Output<'a> {
    /// Receives the verdicts.
    pub report: &'a mut dyn Write,
    /// A terminal or a sink. It shows the number of states, in one line that is then erased.
    pub progress: &'a mut dyn Write,
}

impl Output<'_> {
    /// Replaces the line of progress. The escape codes erase the old line, and keep the new one
    /// from wrapping.
    fn show_progress(&mut self, text: &str) {
        let codes = format!("\r\x1b[K\x1b[?7l{text}\x1b[?7h");
        // A check goes on without its terminal.
        let _ = self.progress.write_all(codes.as_bytes());
    }

    fn print(&mut self, line: &str) -> io::Result<()> {
        self.show_progress("");
        writeln!(self.report, "{line}")
    }
}

/// Searches only the states near the initial one. Returns `false` if it has printed a violation,
/// and otherwise prints nothing.
///
/// # Errors
///
/// If writing the report fails.
pub fn check_shallow<P, C, H>(
    model: &ActorModel<Process<P>, C, H>,
    out: &mut Output<'_>,
) -> io::Result<bool>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
    C: Clone + Display + Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let checker = model.clone().checker();
    let checker = checker.finish_when(HasDiscoveries::AnyFailures);
    let breadth_first = checker.target_state_count(SHALLOW_STEPS).spawn_bfs().join();
    let Some(violation) = find_violation(&breadth_first) else {
        return Ok(true);
    };
    print_violation(model, violation, out)?;
    Ok(false)
}

/// Searches all states of the model, or stops at a violation. Returns whether all properties hold.
///
/// # Errors
///
/// If writing the report fails.
pub fn check<P, C, H>(
    model: &ActorModel<Process<P>, C, H>,
    out: &mut Output<'_>,
) -> io::Result<bool>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
    C: Clone + Display + Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let checker = || {
        let builder = model.clone().checker();
        builder.finish_when(HasDiscoveries::AnyFailures)
    };
    // A depth-first search is faster, and needs far less memory.
    let threads = thread::available_parallelism().map_or(1, usize::from);
    let mut depth_first = checker().threads(threads).spawn_dfs();
    wait_for(&mut depth_first, &format!("of {}", model.cfg), out);
    let Some(violation) = find_violation(&depth_first) else {
        return print_verdicts(&depth_first, out);
    };

    // A breadth-first search on one thread finds a short counterexample, and always the same one.
    // It can miss the violation of an `eventually` property whose goal does not stay true.
    let mut breadth_first = checker().spawn_bfs();
    wait_for(&mut breadth_first, "for a short counterexample", out);
    let violation = find_violation(&breadth_first).unwrap_or(violation);
    print_violation(model, violation, out)?;
    Ok(false)
}

/// Shows the progress of a search until it ends.
fn wait_for<M: Model>(checker: &mut impl Checker<M>, subject: &str, out: &mut Output<'_>) {
    let threads = checker.handles();
    loop {
        let states = checker.unique_state_count();
        out.show_progress(&format!("Searched {states} states {subject}"));
        if threads.iter().all(JoinHandle::is_finished) {
            break;
        }
        thread::sleep(PROGRESS_INTERVAL);
    }
    for thread in threads {
        thread.join().expect("the model does not panic");
    }
}

/// A counterexample to a property.
struct Violation<M: Model> {
    property: Property<M>,
    run: Path<M::State, M::Action>,
}

fn find_violation<M>(checker: &impl Checker<M>) -> Option<Violation<M>>
where
    M: Model<State: Clone + PartialEq, Action: Clone + PartialEq>,
{
    for property in checker.model().properties() {
        // The discovery of a `sometimes` property is an example, not a counterexample.
        if property.expectation != Expectation::Sometimes
            && let Some(run) = checker.discovery(property.name)
        {
            return Some(Violation { property, run });
        }
    }
    None
}

/// Reports a search without a violation. Returns whether each `sometimes` property has an example,
/// and Stateright could judge each `eventually` property.
fn print_verdicts<P, C, H>(
    checker: &impl Checker<ActorModel<Process<P>, C, H>>,
    out: &mut Output<'_>,
) -> io::Result<bool>
where
    P: Protocol,
    C: Display,
    H: Clone + Debug + Hash + PartialEq,
{
    let model = checker.model();
    let states = checker.unique_state_count();
    out.print(&format!("{}: {states} states", model.cfg))?;
    let mut all_hold = true;
    for property in &model.properties {
        let (kind, name) = (kind(&property.expectation), property.name);
        let mut show_progress = |states| {
            out.show_progress(&format!("Searched {states} states before the goal"));
        };
        if property.expectation == Expectation::Sometimes && checker.discovery(name).is_none() {
            out.print(&format!("  ✗ {kind}: {name} (in no run)"))?;
            all_hold = false;
        } else if property.expectation == Expectation::Eventually
            && let Some(obstacle) = find_obstacle(model, property, &mut show_progress)
        {
            print_refusal(name, obstacle, out)?;
            all_hold = false;
        } else {
            out.print(&format!("  ✓ {kind}: {name}"))?;
        }
    }
    Ok(all_hold)
}

fn print_refusal(goal: &str, obstacle: Obstacle, out: &mut Output<'_>) -> io::Result<()> {
    out.print(&format!("  ? eventually: {goal}"))?;
    out.print(&format!("    Stateright cannot judge it: {obstacle}."))
}

/// Prints the steps of a counterexample, and its last state.
fn print_violation<P: Protocol, C: Display, H: Clone + Debug + Hash>(
    model: &ActorModel<Process<P>, C, H>,
    Violation { property, run }: Violation<ActorModel<Process<P>, C, H>>,
    out: &mut Output<'_>,
) -> io::Result<()> {
    let state = run.last_state().clone();
    // Stateright takes the boundary for the end of a run.
    if property.expectation == Expectation::Eventually && !model.next_states(&state).is_empty() {
        out.print(&format!("{}: stopped at the boundary", model.cfg))?;
        return print_refusal(property.name, Obstacle::Boundary, out);
    }
    out.print(&format!("{}: stopped at a violation", model.cfg))?;
    let kind = kind(&property.expectation);
    out.print(&format!("  ✗ {kind}: {}", property.name))?;
    let protocol = &model.actors[0].protocol;
    for (number, action) in (1..).zip(run.into_actions()) {
        let action = describe_action(protocol, &action);
        out.print(&format!("    {number:2}. {action}"))?;
    }
    out.print("    The last state:")?;
    for line in describe_state(protocol, &state) {
        out.print(&format!("      {line}"))?;
    }
    Ok(())
}
