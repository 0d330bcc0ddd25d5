//! Presents a system's processes, disks, network and clients in the Explorer.

use std::fmt::Debug;

use itertools::Itertools;
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::Run;
use quorate_checker::quotient::{Comparable, Quotient};
use quorate_checker::shown::{
    ActionKind, Colours, Fact, InFlight, Intervention, Link, Panel, Scene, ShownAction, Shows,
    Value,
};
use quorate_checker::words::words;
use stateright::Model;

use super::{Application, System, SystemState, journal};
use crate::ids;
use crate::ids::state::{Counters, cut_bits};
use crate::processes::text::{ActionText, LinkText, Narrator, Notation, PendingText, Text};
use crate::processes::{Action, Envelope};

/// A [`System`], or a wrapper around one, such as its symmetry-reduced model.
pub trait OfSystem:
    Model<State: Debug, Action = Action<<Self as OfSystem>::Protocol>> + Sized
{
    /// The protocol.
    type Protocol: Protocol + 'static;
    /// The protocol's clients, which submit requests and record outputs.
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

/// Displays the processes of a [`System`] in the Explorer.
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
        let events = step.map(|(_, events)| events).unwrap_or_default();
        journal::sentences(&system.narrator(), &events)
    }

    fn scene(&self, model: &M, state: &M::State) -> Option<Scene> {
        let (system, state) = (model.system(), M::of_system(state));
        let mut timers = Vec::new();
        for process in &state.processes {
            let Some(knows) = process.state() else {
                continue;
            };
            for timer in &system.protocol.timers(knows) {
                timers.push((process.id, words(timer)));
            }
        }
        let links = state.network.links_in_words(system.narrator().notation);
        Some(scene(&system.narrator(), links, timers, state.counters()))
    }

    fn intervention(&self, model: &M, action: &M::Action) -> Option<Intervention> {
        let narrator = model.system().narrator();
        intervention(&narrator, action.text(narrator.notation))
    }

    fn is_disruptive(&self, model: &M, state: &M::State, action: &M::Action) -> bool {
        let (system, state) = (model.system(), M::of_system(state));
        match (action, system.id_of_action(*action)) {
            (Action::Submit(to, request), _) => {
                system.application.is_disruptive(&state.view, *to, request)
            }
            (_, ids::Action::Timeout(owner, timer)) => {
                (system.on_ids()).is_premature(&system.ids_of(state), owner, timer)
            }
            _ => false,
        }
    }

    fn limit(&self, model: &M, state: &M::State) -> Option<&'static str> {
        let is_exhausted = (model.system().application).is_exhausted(&M::of_system(state).view);
        is_exhausted.then_some("The clients have no new operation left.")
    }

    fn diagram(&self, model: &M, run: &Run<M>, width: u16, colours: Colours) -> Option<String> {
        let system = model.system();
        let run = system.ids_of_run(run, M::of_system);
        let is_first = |state: &M::State| system.ids_of(M::of_system(state)) == run.initial;
        let is_part = !model.init_states().iter().any(is_first);
        Some(system.draw(&run, is_part, width, colours))
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    fn panels(&self, state: &SystemState<P, A>) -> Vec<Panel> {
        let (narrator, mut panels) = (self.narrator(), Vec::new());
        let (notation, tree) = (Notation(A::shown), |value: &&dyn Debug| Value::of(value));
        for process in &state.processes {
            let name = &narrator.names[process.id.index()];
            panels.push(match process.state() {
                Some(knows) => {
                    let facts = self.application.facts(&self.protocol, process, knows);
                    up(name, facts, process.pending_text(&narrator))
                }
                None => {
                    let facts = self.application.facts_on_disk(&process.durable);
                    down(name, notation.with(&process.durable, tree), facts)
                }
            });
        }
        let (links, view) = (
            state.network.links_in_words(notation),
            notation.with(&*state.view, tree),
        );
        add_surroundings(&mut panels, &narrator, links, view, state.counters());
        panels
    }
}

fn scene(
    narrator: &Narrator<'_>,
    links: Vec<LinkText>,
    timers: Vec<(ProcessId, String)>,
    counters: Counters,
) -> Scene {
    let mut scene = Scene::default();
    for (from, to, messages) in links {
        let in_flight = |words| InFlight::new((from.index(), to.index()), words);
        scene.messages.extend(messages.into_iter().map(in_flight));
    }
    for (id, timer) in timers {
        let fires = narrator.sentence(&ActionText::Timeout(id, timer));
        scene.timers.push((id.index(), fires));
    }
    scene.blocked = blocked(narrator, counters.cut);
    scene
}

fn intervention(narrator: &Narrator<'_>, action: ActionText) -> Option<Intervention> {
    let in_flight = |Envelope { from, to, message }: Envelope<Text>| {
        InFlight::new((from.index(), to.index()), message.to_string())
    };
    Some(match action {
        ActionText::Deliver(envelope) => Intervention::Deliver(in_flight(envelope)),
        ActionText::Drop(envelope) => Intervention::Drop(in_flight(envelope)),
        ActionText::Crash(..) => Intervention::Crash,
        ActionText::Recover(_) => Intervention::Recover,
        ActionText::Partition(cut) => Intervention::Partition {
            blocked: blocked(narrator, cut_bits(cut)),
        },
        ActionText::Heal => Intervention::Heal,
        _ => return None,
    })
}

/// The links that a partition blocks.
fn blocked(narrator: &Narrator<'_>, cut: u16) -> Vec<Link> {
    let counters = Counters {
        cut,
        ..Counters::default()
    };
    let ids = (0..).map(ProcessId).take(narrator.names.len());
    let links = ids.clone().cartesian_product(ids);
    let links =
        links.filter(|(from, to)| counters.is_cut(narrator.environment.one_way, *from, *to));
    links.map(|(from, to)| (from.index(), to.index())).collect()
}

fn add_surroundings(
    panels: &mut Vec<Panel>,
    narrator: &Narrator<'_>,
    links: Vec<LinkText>,
    view: Value,
    counters: Counters,
) {
    let mut network = Panel::around("in flight");
    for (from, to, messages) in links {
        let [from, to] = [from, to].map(|id| &narrator.names[id.index()]);
        network = network.with(Fact::new(format!("{from} → {to}"), messages));
    }
    panels.push(network);
    panels.push(Panel::around("application").with(Fact::new("", view)));
    let mut environment = Panel::around("environment");
    for (name, fact) in narrator.surroundings(counters) {
        environment = environment.with(Fact::new(name, fact));
    }
    if !environment.facts.is_empty() {
        panels.push(environment);
    }
}

fn down(name: &str, disk: Value, facts: Vec<Fact>) -> Panel {
    let (mut panel, on_disk) = (Panel::new(name), Fact::new("on disk", disk));
    panel.belief = format!("down, {on_disk}");
    panel.down = true;
    panel
        .facts
        .push(on_disk.meaning("The process recovers from this state."));
    panel.facts.extend(facts);
    panel
}

fn up(name: &str, facts: Vec<Fact>, pending: Vec<PendingText>) -> Panel {
    let mut panel = Panel::new(name);
    panel.belief = facts.iter().join(", ");
    panel.facts = facts;
    for pending in pending {
        let mut lines = vec![pending.record];
        lines.extend(
            pending
                .releases
                .iter()
                .map(|held| format!("holds back {held}")),
        );
        let (name, meaning) = match pending.forced {
            true => (
                "pending forced write",
                "Later messages and outputs wait until this record is durable.",
            ),
            false => (
                "pending lazy write",
                "Nothing waits for this record. A crash may lose it.",
            ),
        };
        panel = panel.with(Fact::new(name, lines).meaning(meaning));
    }
    panel
}
