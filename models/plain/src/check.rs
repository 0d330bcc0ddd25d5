//! Runs Stateright's checker on a model, and prints the verdicts.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::io::{self, Write};

use quorate::protocol::Protocol;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Id};
use stateright::{Checker, Expectation, HasDiscoveries, Model, Path};

use crate::adapter::{Msg, Process, process_id};

type Action<P> = ActorModelAction<
    Msg<<P as Protocol>::Message, <P as Protocol>::Request>,
    <P as Protocol>::Timer,
    (),
>;

/// Searches all states of the model, or stops at a violation. Returns whether all properties hold.
///
/// # Errors
///
/// If writing to `out` fails.
pub fn check<P, C, H>(model: ActorModel<Process<P>, C, H>, out: &mut dyn Write) -> io::Result<bool>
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
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let depth_first = checker().threads(threads).spawn_dfs().join();
    let Some(violation) = find_violation(&depth_first) else {
        return print_verdicts(&depth_first, out);
    };

    // A breadth-first search on one thread finds a short counterexample, and always the same one.
    // It can miss the violation of an `eventually` property whose goal does not stay true.
    let breadth_first = checker().spawn_bfs().join();
    let violation = find_violation(&breadth_first).unwrap_or(violation);
    writeln!(out, "{}: stopped at a violation", model.cfg)?;
    writeln!(out, "  ✗ {}: {}", violation.kind, violation.name)?;
    print_run(&model.actors[0].protocol, violation.run, out)?;
    Ok(false)
}

/// A counterexample to a property.
struct Violation<M: Model> {
    kind: &'static str,
    name: &'static str,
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
            return Some(Violation {
                kind: kind(&property.expectation),
                name: property.name,
                run,
            });
        }
    }
    None
}

/// Reports a search without a violation. Returns whether each `sometimes` property has an example.
fn print_verdicts<P, C, H>(
    checker: &impl Checker<ActorModel<Process<P>, C, H>>,
    out: &mut dyn Write,
) -> io::Result<bool>
where
    P: Protocol,
    C: Display,
    H: Clone + Debug + Hash + PartialEq,
{
    let model = checker.model();
    writeln!(
        out,
        "{}: {} states",
        model.cfg,
        checker.unique_state_count()
    )?;
    let mut all_hold = true;
    for property in &model.properties {
        let kind = kind(&property.expectation);
        let needs_example = property.expectation == Expectation::Sometimes;
        if needs_example && checker.discovery(property.name).is_none() {
            writeln!(out, "  ✗ {kind}: {} (in no run)", property.name)?;
            all_hold = false;
        } else {
            writeln!(out, "  ✓ {kind}: {}", property.name)?;
        }
    }
    Ok(all_hold)
}

fn kind(expectation: &Expectation) -> &'static str {
    match expectation {
        Expectation::Always => "always",
        Expectation::Eventually => "eventually",
        Expectation::Sometimes => "sometimes",
    }
}

/// Prints the steps of a run, and its last state.
fn print_run<P: Protocol, H: Clone + Debug>(
    protocol: &P,
    run: Path<ActorModelState<Process<P>, H>, Action<P>>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let state = run.last_state().clone();
    for (number, action) in (1..).zip(run.into_actions()) {
        writeln!(out, "    {number:2}. {}", describe(protocol, &action))?;
    }
    writeln!(out, "    The last state:")?;
    for (index, process) in state.actor_states.iter().enumerate() {
        let id = Id::from(index);
        let name = protocol.name(process_id(id));
        writeln!(out, "      {id:?}, {name}: {:?}", process.memory)?;
    }
    writeln!(out, "      history: {:?}", state.history)
}

fn describe<P: Protocol>(protocol: &P, action: &Action<P>) -> String {
    let name = |id: &Id| protocol.name(process_id(*id));
    match action {
        ActorModelAction::Deliver { src, dst, msg } => match msg {
            Msg::Peer(message) => format!("{} receives {message:?} from {}", name(dst), name(src)),
            Msg::Request(request) => format!("{} receives the request {request:?}", name(dst)),
        },
        ActorModelAction::Timeout(id, timer) => format!("{}'s timer {timer:?} fires", name(id)),
        ActorModelAction::Crash(id) => format!("{} crashes", name(id)),
        ActorModelAction::Recover(id) => format!("{} restarts", name(id)),
        ActorModelAction::Drop(_) | ActorModelAction::SelectRandom { .. } => format!("{action:?}"),
    }
}
