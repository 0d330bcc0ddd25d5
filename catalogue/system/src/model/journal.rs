//! Describes steps as text, for counterexamples and the Explorer.

use quorate::protocol::{ProcessId, Protocol, Release};
use quorate_checker::Run;
use quorate_checker::report::{RunReport, StepReport};
use stateright::Model;

use super::{Application, System, SystemState};
use crate::ids::model::IdRun;
use crate::ids::{self, Id};
use crate::processes::text::{Narrator, Notation, PendingText, ProcessText, StateText};
use crate::processes::{Action, Event, Process};

/// Describes an effect that is deferred until a disk write completes.
pub(crate) fn release<P: Protocol + 'static>(
    release: &Release<P>,
    name: &dyn Fn(ProcessId) -> String,
    notation: Notation,
) -> String {
    match release {
        Release::Send { to, message } => format!("{} to {}", notation.words(message), name(*to)),
        Release::Emit(output) => format!("the output {}", notation.words(output)),
        Release::Durable(position) => format!("the report that {position} is durable"),
    }
}

impl<P: Protocol + 'static> Process<P> {
    /// Describes the disk writes that are not durable yet.
    pub(crate) fn pending_text(&self, narrator: &Narrator<'_>) -> Vec<PendingText> {
        let (names, notation) = (&narrator.names, narrator.notation);
        let mut texts = Vec::new();
        for pending in self.pending() {
            let mut releases = Vec::new();
            for held in &pending.releases {
                releases.push(release(held, &|id| names[id.index()].clone(), notation));
            }
            texts.push(PendingText {
                forced: pending.forced,
                record: notation.words(&pending.record),
                releases,
            });
        }
        texts
    }

    fn text(&self, narrator: &Narrator<'_>) -> ProcessText {
        let state = self.state().map(|state| narrator.notation.words(state));
        ProcessText {
            id: self.id,
            contents: state.ok_or_else(|| narrator.notation.words(&self.durable)),
            pending: self.pending_text(narrator),
        }
    }
}

/// Describes each event in one sentence.
pub(crate) fn sentences<P: Protocol + 'static>(
    narrator: &Narrator<'_>,
    events: &[Event<P>],
) -> Vec<String> {
    let sentence = |event: &Event<P>| narrator.event(&event.text(narrator.notation));
    events.iter().map(sentence).collect()
}

/// The description of an action, and the descriptions of the events that it causes.
type StepText = (String, Vec<String>);

fn report(
    run: &IdRun,
    step: &dyn Fn(&[Id], ids::Action) -> StepText,
    beliefs: &dyn Fn(&[Id]) -> String,
) -> RunReport {
    let lines = |state| beliefs(state).lines().map(str::to_owned).collect();
    let mut at = &run.initial[..];
    let steps = run.steps.iter().map(|(action, next)| {
        let (action, events) = step(std::mem::replace(&mut at, next), *action);
        StepReport {
            action,
            events,
            state: lines(next),
        }
    });
    RunReport {
        steps: steps.collect(),
        initial: lines(&run.initial),
        cycle: run.cycle,
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    pub(crate) fn narrator(&self) -> Narrator<'_> {
        Narrator {
            names: self.names(),
            environment: self.environment(),
            notation: Notation(A::shown),
        }
    }

    /// An action as a sentence.
    #[doc(hidden)]
    pub fn sentence(&self, action: &Action<P>) -> String {
        self.narrator().sentence(&action.text(Notation(A::shown)))
    }

    /// Describes each step of a run: its action, its events and the resulting state.
    #[doc(hidden)]
    pub fn describe_run(&self, run: &Run<Self>) -> RunReport {
        self.describe_ids(&self.ids_of_run(run, |state| state))
    }

    /// Interns a run's states and actions. `of_system` extracts the `SystemState` from `M::State`.
    pub(crate) fn ids_of_run<M: Model<Action = Action<P>>>(
        &self,
        run: &Run<M>,
        of_system: fn(&M::State) -> &SystemState<P, A>,
    ) -> IdRun {
        let mut steps = Vec::new();
        for (action, next) in &run.steps {
            steps.push((self.id_of_action(*action), self.ids_of(of_system(next))));
        }
        IdRun {
            initial: self.ids_of(of_system(&run.initial)),
            steps,
            cycle: run.cycle,
        }
    }

    pub(crate) fn describe_ids(&self, run: &IdRun) -> RunReport {
        let narrator = self.narrator();
        let step = |state: &[Id], action| self.step_sentences(&narrator, state, action);
        report(run, &step, &|state| self.beliefs(&self.typed(state)))
    }

    pub(crate) fn step_sentences(
        &self,
        narrator: &Narrator,
        state: &[Id],
        action: crate::ids::Action,
    ) -> (String, Vec<String>) {
        let (_, events) = self.explain_ids(state, action).unwrap_or_default();
        let (action, sentences) = (self.action(action), sentences(narrator, &events));
        (
            narrator.sentence(&action.text(narrator.notation)),
            sentences,
        )
    }

    /// Describes a step in words: first its `events`, and then the state `next` that it leads to.
    pub(crate) fn describe(&self, events: &[Event<P>], next: &SystemState<P, A>) -> String {
        match events.is_empty() {
            true => self.beliefs(next),
            false => sentences(&self.narrator(), events).join("\n") + "\n\n" + &self.beliefs(next),
        }
    }

    /// Describes a state: the processes, the messages in flight and the clients.
    pub(crate) fn beliefs(&self, state: &SystemState<P, A>) -> String {
        let (narrator, mut processes) = (self.narrator(), Vec::new());
        for process in &state.processes {
            processes.push(process.text(&narrator));
        }
        let view = narrator.notation.words(&*state.view);
        let work = (self.new_work.as_ref()).and_then(|it| it.words(state.view.memo().stage));
        narrator.beliefs(&StateText {
            processes,
            links: state.network.links_in_words(narrator.notation),
            view: work
                .into_iter()
                .fold(view, |view, work| format!("{view}; {work}")),
            counters: state.counters(),
        })
    }
}
