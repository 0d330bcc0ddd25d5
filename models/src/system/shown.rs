//! How the Explorer shows processes in an environment: side by side, with their disks, what is in flight between them, and what the
//! application knows.

use std::fmt::Debug;

use itertools::Itertools;
use quorate::protocol::Protocol;
use quorate_checker::Run;
use quorate_checker::quotient::{Comparable, Quotient};
use quorate_checker::shown::{ActionKind, Colours, Fact, Panel, ShownAction, Shows, Value};
use quorate_checker::words::words;
use stateright::Model;

use super::{Action, Application, Process, System, SystemState, journal};

/// A model whose states are those of a [`System`], or stand for them.
pub trait OfSystem:
    Model<State: Debug, Action = Action<<Self as OfSystem>::Protocol>> + Sized
{
    /// The protocol.
    type Protocol: Protocol + 'static;
    /// The application above it.
    type Application: Application<Self::Protocol> + 'static;

    /// The system.
    fn system(&self) -> &System<Self::Protocol, Self::Application>;

    /// The system's state.
    fn of_system(state: &Self::State) -> &SystemState<Self::Protocol, Self::Application>;
}

impl<P: Protocol + 'static, A: Application<P> + 'static> OfSystem for System<P, A> {
    type Protocol = P;
    type Application = A;

    fn system(&self) -> &Self {
        self
    }

    fn of_system(state: &SystemState<P, A>) -> &SystemState<P, A> {
        state
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> OfSystem for Quotient<System<P, A>>
where
    System<P, A>: Comparable<State = SystemState<P, A>, Action = Action<P>>,
{
    type Protocol = P;
    type Application = A;

    fn system(&self) -> &System<P, A> {
        &self.model
    }

    fn of_system(state: &Self::State) -> &SystemState<P, A> {
        state
    }
}

/// Shows the processes of a [`System`].
#[derive(Clone, Copy, Debug)]
pub struct Processes;

impl<M: OfSystem> Shows<M> for Processes {
    fn state(&self, model: &M, state: &M::State) -> Vec<Panel> {
        model.system().panels(M::of_system(state))
    }

    fn action(&self, model: &M, _: &M::State, action: &M::Action) -> ShownAction {
        let kind = match action {
            Action::Deliver(_) => ActionKind::Delivery,
            Action::Timeout(..) => ActionKind::Timer,
            Action::Submit(..) => ActionKind::Request,
            Action::Flush(_) => ActionKind::Flush,
            Action::Crash(..)
            | Action::Recover(_)
            | Action::Drop(_)
            | Action::Partition(_)
            | Action::Heal
            | Action::Stabilise => ActionKind::Fault,
        };
        ShownAction {
            words: model.system().sentence(action),
            process: action.process().map(|process| process.index()),
            kind,
        }
    }

    fn events(&self, model: &M, state: &M::State, action: &M::Action) -> Vec<String> {
        let system = model.system();
        let step = system.explain(M::of_system(state), action);
        let events = step.into_iter().flat_map(|(_, events)| events);
        events.map(|event| system.event(&event)).collect()
    }

    fn diagram(&self, model: &M, run: &Run<M>, width: u16, colours: Colours) -> Option<String> {
        let steps = run.steps.iter();
        let steps = steps.map(|(action, state)| (*action, M::of_system(state).clone()));
        let run = Run {
            initial: M::of_system(&run.initial).clone(),
            steps: steps.collect(),
            cycle: run.cycle,
        };
        Some(model.system().diagram(&run, width, colours))
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// The parts of a state: each process, by id; the network; the application; the environment.
    fn panels(&self, state: &SystemState<P, A>) -> Vec<Panel> {
        let mut panels: Vec<Panel> = state
            .processes()
            .map(|(_, process)| self.panel(process))
            .collect();
        let mut network = Panel::around("in flight");
        let links = state.network.links_in_words();
        for (from, to, messages) in links {
            let [from, to] = [from, to].map(|id| self.protocol.name(id));
            network = network.with(Fact::new(format!("{from} → {to}"), messages));
        }
        panels.push(network);
        let view = Fact::new("", Value::of(&state.view));
        panels.push(Panel::around("application").with(view));
        let mut environment = Panel::around("environment");
        for (name, fact) in self.surroundings(state) {
            environment = environment.with(Fact::new(name, fact));
        }
        if !environment.facts.is_empty() {
            panels.push(environment);
        }
        panels
    }

    fn panel(&self, process: &Process<P>) -> Panel {
        let mut panel = Panel::new(self.protocol.name(process.id));
        let Some(knows) = process.state() else {
            let on_disk = Fact::new("on disk", Value::of(&process.durable));
            panel.belief = format!("down, {on_disk}");
            panel.down = true;
            return panel.with(on_disk.meaning("The process starts with this when it recovers."));
        };
        panel.facts = self.application.facts(&self.protocol, process, knows);
        panel.belief = panel.facts.iter().join(", ");
        for pending in process.pending() {
            let mut lines = vec![words(&pending.record)];
            lines.extend(pending.releases.iter().map(|release| {
                let held = journal::release(release, |id| self.protocol.name(id));
                format!("holds back {held}")
            }));
            let (name, meaning) = match pending.forced {
                true => (
                    "being written, forced",
                    "What depends on this record waits until it is on disk.",
                ),
                false => (
                    "being written, lazily",
                    "Nothing waits for this record. A crash may lose it.",
                ),
            };
            panel = panel.with(Fact::new(name, lines).meaning(meaning));
        }
        panel
    }
}
