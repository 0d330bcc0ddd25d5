//! Turns what the searches find into runs of the model.

use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope};

use super::bits;
use super::code::{Code, Input, TypedCode, locals};
use super::group::Tuple;
use super::moves::MoveId;
use super::prefix::Prefix;
use super::successors::{Learning, Lookup, Successor};
use crate::properties::Run;
use crate::search::actors::network::{HISTORY, LOCALS};
use crate::search::actors::parts::{Action, CheckableActor, History};
use crate::search::actors::span::Ticks;
use crate::search::actors::synchrony::{PartialSynchrony, PhasedAction, waits};
use crate::search::actors::table::Id;
use crate::search::subsumption::{NO_PARENT, Number};

/// An actor with its input.
pub type Event = (usize, Input);

/// Whether a shorter run may end in the first tuple, if the longer one ends in the second.
type IsWanted<'a> = dyn Fn(&mut dyn Code, &[Id], &[Id]) -> bool + 'a;

/// A step after stabilisation. A timeout with a duration and a client's envelope have the time that
/// passes before them.
pub type Move = (Option<Ticks>, Event);

/// A state before stabilisation, and the index of a way in which it stabilises.
pub type Origin = (Number, usize);

/// A run on ids.
pub struct Script {
    pub prefix: Vec<Event>,
    pub stable: Option<Stabilised>,
}

/// The part of a run from stabilisation on.
#[derive(Clone)]
pub struct Stabilised {
    /// The actors that stay down.
    pub down: Vec<usize>,
    /// The index of the liveness property whose client runs.
    pub client: Option<usize>,
    pub steps: Vec<Move>,
    /// The number of those steps before the cycle.
    pub cycle: Option<usize>,
}

impl Prefix {
    /// The steps to a state, including those that only add messages.
    fn way_to(&mut self, code: &mut dyn Code, number: Number) -> (Vec<Event>, Tuple) {
        let parent =
            |number: &Number| Some(self.kept.parent(*number)).filter(|it| *it != NO_PARENT);
        let numbers: Vec<Number> = std::iter::successors(Some(number), parent).collect();
        let ((mut tuple, mut network), mut way) = (self.initial.clone(), Vec::new());
        let mut state = Successor::default();
        for number in numbers.into_iter().rev() {
            if let Some(id) = self.causes[number as usize] {
                self.take(code, (&mut tuple, &mut network), id);
                way.push(self.event(id));
            }
            state.set(&self.moves, &tuple, &network, None);
            // The initial state is its own image, so the image of a run is a run.
            let by = state.smallest[0];
            for (actor, input) in &mut way {
                *actor = code.group().actor(*actor, by);
                *input = input.permuted(|part, id| code.image(part, id, by));
            }
            let mut answers = Vec::new();
            let closed =
                Learning(&mut self.moves, code).close(&mut state, &mut |id| answers.push(id));
            closed.expect("the search has closed this state");
            way.extend(answers.into_iter().map(|id| self.event(id)));
            (tuple, network) = (state.tuple.clone(), state.network.clone());
        }
        (way, tuple)
    }

    pub fn event(&self, id: MoveId) -> Event {
        let step = &self.moves.all[id as usize];
        (step.actor, step.input)
    }

    fn take(
        &mut self,
        code: &mut dyn Code,
        (tuple, network): (&mut Tuple, &mut Vec<u32>),
        id: MoveId,
    ) {
        tuple[HISTORY] = self.moves.history(code, tuple, id);
        let step = &self.moves.all[id as usize];
        tuple[LOCALS + step.actor] = step.to;
        self.moves.send(network, id);
    }

    /// Takes those of the events that are enabled, and returns them with the last state.
    fn play(
        &mut self,
        code: &mut dyn Code,
        events: &[Event],
    ) -> Option<(Vec<Event>, Tuple, Vec<u32>)> {
        let ((mut tuple, mut network), mut taken) = (self.initial.clone(), Vec::new());
        for &event in events {
            if let Some(id) = self.enabled(code, (&tuple, &network), event) {
                self.take(code, (&mut tuple, &mut network), id);
                code.judge((&tuple, &[]), &[], 0)?;
                taken.push(event);
            }
        }
        Some((taken, tuple, network))
    }

    fn enabled(
        &mut self,
        code: &mut dyn Code,
        (tuple, network): (&[Id], &[u32]),
        event: Event,
    ) -> Option<MoveId> {
        self.moves.learn(code, tuple, event.0, network);
        let row = &self.moves.rows[locals(tuple)[event.0] as usize];
        let slots = bits::members(network).filter(|slot| bits::contains(&row.taken, *slot));
        let mut moves = slots
            .map(|it| row.deliveries[it as usize])
            .chain(row.own.iter().flatten().copied());
        moves.find(|id| self.event(*id) == event && self.moves.all[*id as usize].is_within_bound)
    }

    /// A run to a state, and then through `last`. The search is not breadth first, so this omits
    /// each step without which the run still ends in a tuple that `is_wanted`.
    pub fn shortened(
        &mut self,
        code: &mut dyn Code,
        (number, last): (Number, Option<Event>),
        is_wanted: &IsWanted<'_>,
    ) -> Vec<Event> {
        let (mut events, target) = self.way_to(code, number);
        let mut before = usize::MAX;
        while std::mem::replace(&mut before, events.len()) > events.len() {
            for omitted in (0..events.len()).rev() {
                let fewer = events.iter().enumerate().filter(|(at, _)| *at != omitted);
                let fewer: Vec<Event> = fewer.map(|(_, event)| *event).collect();
                if let Some((taken, tuple, network)) = self.play(code, &fewer)
                    && is_wanted(code, &tuple, &target)
                    && last
                        .is_none_or(|last| self.enabled(code, (&tuple, &network), last).is_some())
                {
                    events = taken;
                }
            }
        }
        events.extend(last);
        events
    }

    /// A run that stabilises in the tuple of a state. Unless `is_whole`, only its running actors
    /// count.
    pub fn script(
        &mut self,
        code: &mut dyn Code,
        number: Number,
        stable: Stabilised,
        is_whole: bool,
    ) -> Script {
        let has_same_start = |_: &mut dyn Code, tuple: &[Id], target: &[Id]| {
            let mut pairs = locals(tuple).iter().zip(locals(target)).enumerate();
            tuple == target
                || !is_whole
                    && pairs
                        .all(|(actor, (own, other))| own == other || stable.down.contains(&actor))
        };
        Script {
            prefix: self.shortened(code, (number, None), &has_same_start),
            stable: Some(stable),
        }
    }
}

/// Appends a step, if the model offers it.
fn take<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    run: &mut Run<PartialSynchrony<A, C, H>>,
    action: PhasedAction<Action<A>>,
) -> Option<()> {
    let mut offered = Vec::new();
    model.actions(run.last(), &mut offered);
    let next = offered
        .contains(&action)
        .then(|| model.next_state(run.last(), action.clone()))??;
    run.steps.push((action, next));
    Some(())
}

/// Stabilises with an empty network. If the network loses nothing, its messages are delivered, and
/// the rest of the run shows whether that matters.
fn stabilise<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    run: &mut Run<PartialSynchrony<A, C, H>>,
    Stabilised { down, client, .. }: &Stabilised,
) -> Option<()> {
    for actor in down {
        take(
            model,
            run,
            PhasedAction::Actors(ActorModelAction::Crash((*actor).into())),
        )?;
    }
    let stabilise = PhasedAction::Stabilise {
        down: down.iter().map(|actor| (*actor).into()).collect(),
        loses_messages: model.is_lossy() && run.last().actors.network.len() > 0,
        client: client.map(|property| model.liveness[property].name),
    };
    take(model, run, stabilise)?;
    let mut left: Vec<_> = run
        .last()
        .actors
        .network
        .iter_deliverable()
        .map(|it| it.to_cloned_msg())
        .collect();
    left.sort();
    left.into_iter().try_for_each(|Envelope { src, dst, msg }| {
        take(
            model,
            run,
            PhasedAction::Actors(ActorModelAction::Deliver { src, dst, msg }),
        )
    })
}

/// Appends a timeout or a client's delivery after so many ticks, with waits if it needs them.
fn take_timed<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    run: &mut Run<PartialSynchrony<A, C, H>>,
    (mut ticks, action): (Ticks, Action<A>),
) -> Option<()> {
    let duration = |ticks: Ticks| model.durations().duration(ticks.into());
    loop {
        let (after, action) = (duration(ticks), action.clone());
        if take(model, run, PhasedAction::Timed { after, action }).is_some() {
            return Some(());
        }
        let wait = waits(ticks).last()?;
        take(model, run, PhasedAction::Wait(duration(wait)))?;
        ticks -= wait;
    }
}

fn follow<A: CheckableActor, C, H: History>(
    (model, code): (&PartialSynchrony<A, C, H>, &TypedCode<'_, A, C, H>),
    run: &mut Run<PartialSynchrony<A, C, H>>,
    moves: &[Move],
) -> Option<()> {
    for &(delay, (actor, input)) in moves {
        for action in code.actions(actor, input) {
            match delay {
                Some(ticks) => take_timed(model, run, (ticks, action))?,
                None => take(model, run, PhasedAction::Actors(action))?,
            }
        }
    }
    Some(())
}

/// Continues a run that has just stabilised. `None` if the model has no such run.
pub fn continued<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    code: &TypedCode<'_, A, C, H>,
    mut run: Run<PartialSynchrony<A, C, H>>,
    Stabilised { steps, cycle, .. }: &Stabilised,
) -> Option<Run<PartialSynchrony<A, C, H>>> {
    let (stem, lap) = steps.split_at(cycle.unwrap_or(steps.len()));
    follow((model, code), &mut run, stem)?;
    // The first lap may meet the obligation of another property, or change the kind of network.
    for _ in 0..3 * usize::from(cycle.is_some()) {
        let (first, mut lap) = (run.last().clone(), lap.to_vec());
        run.cycle = Some(run.steps.len());
        // Fairness would demand another timeout, because it ignores a step from a state to itself.
        let is_other = |(action, next): &(_, _)| {
            matches!(action, PhasedAction::Timed { .. }) && *next != first
        };
        if let [(Some(ticks @ 1..), _)] = &mut lap[..]
            && model.next_steps(&first).iter().any(is_other)
        {
            take(
                model,
                &mut run,
                PhasedAction::Wait(model.durations().resolution),
            )?;
            *ticks -= 1;
        }
        follow((model, code), &mut run, &lap)?;
        if *run.last() == first {
            break;
        }
    }
    Some(run)
}

/// `None` if the model has no such run.
pub fn run_of<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    code: &TypedCode<'_, A, C, H>,
    script: &Script,
) -> Option<Run<PartialSynchrony<A, C, H>>> {
    let mut run = Run::of(model.init_states().pop()?);
    let prefix: Vec<Move> = script.prefix.iter().map(|event| (None, *event)).collect();
    follow((model, code), &mut run, &prefix)?;
    let Some(stable) = &script.stable else {
        return Some(run);
    };
    stabilise(model, &mut run, stable)?;
    continued(model, code, run, stable)
}
