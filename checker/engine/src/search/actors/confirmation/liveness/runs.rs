//! Turns a path of the [`StableModel`] into a run of the declared model, from its initial state.

use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope, Id};

use super::model::{Move, StableModel};
use crate::properties::Run;
use crate::search::actors::PhasedAction;
use crate::search::actors::erased::{Action, Synchrony};
use crate::search::actors::model::span::Ticks;
use crate::search::actors::model::waits;
use crate::search::actors::verdicts::replay::{stabilise, take, take_timed};
use crate::search::erased::{ErasedModel, Key};

/// A run that Stateright has found, in its two parts.
pub struct LateRun<'a> {
    /// The steps before stabilisation, in the model whose actors remember their timers' ranges.
    pub prefix: Run<Synchrony>,
    pub down: &'a [Id],
    /// The index of the liveness property.
    pub liveness: usize,
    pub stable: &'a StableModel,
    pub path: &'a Run<ErasedModel>,
}

fn delivery(envelope: &Envelope<Key>) -> Action {
    let Envelope { src, dst, msg } = envelope.clone();
    ActorModelAction::Deliver { src, dst, msg }
}

impl LateRun<'_> {
    /// Returns `None` if the declared model has no such run.
    pub fn replayed(&self, declared: &Synchrony) -> Option<Run<Synchrony>> {
        let mut run = Run::of(declared.init_states().pop()?);
        for (action, _) in &self.prefix.steps {
            take(declared, &mut run, action.clone())?;
        }
        let down = Vec::from_iter(self.down.iter().map(|id| usize::from(*id)));
        let has_client = declared.liveness[self.liveness].client.is_some();
        let client = has_client.then_some(self.liveness);
        stabilise(declared, &mut run, &down, client)?;

        let tick = Ticks::try_from(declared.durations().ticks(self.stable.tick)).ok()?;
        let mut passed: Ticks = 0;
        for (step, _) in &self.path.steps {
            match step.revealed() {
                Move::Tick => passed = passed.checked_add(tick)?,
                Move::Deliver(envelope) => {
                    take(declared, &mut run, PhasedAction::Actors(delivery(envelope)))?;
                }
                Move::Choose(choice, option) => {
                    let action = ActorModelAction::SelectRandom {
                        actor: choice.actor,
                        key: choice.key.clone(),
                        random: option.clone(),
                    };
                    take(declared, &mut run, PhasedAction::Actors(action))?;
                }
                Move::Fire(owner, name) => {
                    let action = ActorModelAction::Timeout(*owner, Key::clone(name));
                    take_timed(declared, &mut run, (std::mem::take(&mut passed), action))?;
                }
                Move::Request(position) => {
                    let action = delivery(&self.stable.requests[*position]);
                    take_timed(declared, &mut run, (std::mem::take(&mut passed), action))?;
                }
            }
        }
        wait(declared, &mut run, passed)?;
        Some(run)
    }
}

/// Lets `ticks` pass. If no timer is running, the run instead stays in its last state forever.
fn wait(declared: &Synchrony, run: &mut Run<Synchrony>, mut ticks: Ticks) -> Option<()> {
    if ticks > 0 && declared.next_steps(run.last()).is_empty() {
        run.cycle = Some(run.steps.len());
        return Some(());
    }
    while let Some(part) = waits(ticks).last() {
        let time = declared.durations().duration(part.into());
        take(declared, run, PhasedAction::Wait(time))?;
        ticks -= part;
    }
    Some(())
}
