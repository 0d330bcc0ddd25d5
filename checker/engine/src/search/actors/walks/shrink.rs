//! Shrinks a counterexample by delta debugging (A. Zeller, R. Hildebrandt: Simplifying and Isolating
//! Failure-Inducing Input, IEEE TSE 28(2), 2002).
//!
//! It removes the largest parts first: the beginning, all steps of one actor, all steps of one kind,
//! [episodes](super::episodes), and at last single steps.
//!
//! Only steps before stabilisation are removed. If a violation does not need the stabilisation, the
//! later steps become such steps. Otherwise they are drawn again from their seed. If the run is still long,
//! short new walks may find the violation again, and are shrunk in their turn.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

use fastrand::Rng;
use foldhash::HashMap;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::{ActorModelAction, Id};

use super::episodes::episodes;
use super::faults::Faults;
use super::follower::{Follower, Kinds};
use super::position::delivered;
use super::stable_phase::{Ending, Step};
use super::walk::{Caught, Ground, Walk};
use crate::search::actors::erased::Action;
use crate::search::actors::model::network::in_flight;
use crate::search::actors::model::step::actor_of;
use crate::search::panics::{self, panic_message};
use crate::search::simulate::SHRINKING_STEPS_MAX;

/// A counterexample to safety with fewer steps needs no new walk.
const SHORT: usize = 100;
/// The number of steps of such a walk.
const NEW_WALK_STEPS: usize = 400;
/// A longer run drops the messages that it does not need. Reports and Explorers try each message in
/// each state, so their time would otherwise grow with the cube of its length. This affects only
/// speed.
const WITHOUT_DROPS_MAX: usize = 300;

/// The parts of a run that are removed together.
#[derive(Clone, Copy)]
enum Unit {
    Episode,
    Step,
}

struct Shrinker<'a> {
    ground: &'a Ground<'a>,
    start: Follower<'a>,
    /// Set if the counterexample stabilises.
    ending_seed: Option<u64>,
    kinds: Kinds,
    /// The number of steps that all attempts have taken.
    effort: usize,
    effort_max: usize,
    /// The shortest counterexample so far, and its actions before stabilisation.
    steps: Vec<Step>,
    faults: Vec<Action>,
    /// Set if the counterexample must end in this panic, instead of violating a property.
    panic: Option<Failure>,
}

struct Counterexample {
    steps: Vec<Step>,
    panic: Option<Failure>,
}

/// A panic's message, and the step that raises it. That step is the last of `Shrinker::steps`.
struct Failure {
    message: String,
    is_in_step: bool,
}

/// Whether two messages differ only in their numbers, which a shorter run may change.
fn is_same_panic(one: &str, other: &str) -> bool {
    let is_kept = |it: &char| !it.is_ascii_digit();
    one.chars()
        .filter(is_kept)
        .eq(other.chars().filter(is_kept))
}

fn faults_of(steps: &[Step]) -> Vec<Action> {
    let faults = steps.iter().map_while(|step| match step {
        Step::Actors(action) => Some(action.clone()),
        _ => None,
    });
    faults.collect()
}

/// Shortens `steps`, a counterexample to `property`. Returns early at a limit.
pub fn shrink(ground: &Ground<'_>, property: usize, steps: &[Step], ending_seed: u64) -> Vec<Step> {
    let decisive = [property];
    let mut walk = Walk::new(ground, &decisive).expect("the counterexample has an initial state");
    walk.judge_only(property);
    walk.observe();
    let mut shrinker = Shrinker::new(ground, walk, steps.to_vec(), ending_seed);
    if ground.properties[property].condition.is_liveness() {
        shrinker.run();
    } else {
        shrinker.effort_max = SHRINKING_STEPS_MAX / 2;
        shrinker.run();
        shrinker.effort_max = SHRINKING_STEPS_MAX;
        shrinker.try_new_walks();
    }
    if shrinker.faults.len() > WITHOUT_DROPS_MAX
        && ground.model.is_lossy()
        && ground.scopes.hide_network(ground.properties, false)
    {
        return shrinker.with_drops();
    }
    shrinker.steps
}

/// Shortens the run to a panic. Returns early at a limit.
pub fn shrink_panic(ground: &Ground<'_>, caught: Caught) -> Caught {
    let Some(mut steps) = caught.steps.clone().filter(|steps| !steps.is_empty()) else {
        return caught;
    };
    panics::watch();
    let mut walk = Walk::new(ground, &[]).expect("the run has an initial state");
    walk.observe();
    steps.extend(caught.trying.clone());
    let mut shrinker = Shrinker::new(ground, walk, steps, caught.ending_seed);
    shrinker.panic = Some(Failure {
        message: caught.message,
        is_in_step: caught.trying.is_some(),
    });
    shrinker.run();
    let mut steps = shrinker.steps;
    let failure = shrinker.panic.expect("it was set above");
    Caught {
        message: failure.message,
        trying: steps.pop_if(|_| failure.is_in_step),
        steps: Some(steps),
        ending_seed: caught.ending_seed,
    }
}

impl<'a> Shrinker<'a> {
    fn new(ground: &'a Ground<'a>, walk: Walk<'a>, steps: Vec<Step>, ending_seed: u64) -> Self {
        let faults = faults_of(&steps);
        Self {
            ground,
            start: Follower::new(walk),
            ending_seed: (faults.len() < steps.len()).then_some(ending_seed),
            kinds: Kinds::default(),
            effort: 0,
            effort_max: SHRINKING_STEPS_MAX,
            steps,
            faults,
            panic: None,
        }
    }

    fn run(&mut self) {
        self.remove_stabilisation();
        self.remove_all(|action| matches!(action, ActorModelAction::Drop(_)));
        while !self.is_stopped() {
            let length = self.faults.len();
            self.remove_beginning();
            self.remove_actors();
            self.remove_kinds();
            for unit in [Unit::Episode, Unit::Step] {
                let mut size = self.faults.len();
                while size > 0 {
                    self.remove_parts(unit, size);
                    size = self.faults.len().min(size / 2);
                }
            }
            if self.faults.len() == length {
                break;
            }
        }
    }

    fn try_new_walks(&mut self) {
        let Ground {
            scopes, properties, ..
        } = self.ground;
        let reads_network = !scopes.hide_network(properties, false);
        let mut seeds = Rng::with_seed(0);
        while self.steps.len() >= SHORT && !self.is_stopped() {
            let mut walk = self.start.walk.clone();
            let mut faults =
                Faults::new(&walk.position, seeds.fork(), NEW_WALK_STEPS, reads_network);
            // The model may panic in a state that no earlier walk has reached.
            let walked = catch_unwind(AssertUnwindSafe(|| walk.suffer(&mut faults)));
            self.effort += NEW_WALK_STEPS;
            if walked.is_err() || !walk.is_decided() {
                continue;
            }
            let mut rival = Self::new(
                self.ground,
                self.start.walk.clone(),
                walk.into_steps(None),
                0,
            );
            rival.effort = self.effort;
            rival.run();
            self.effort = rival.effort;
            if rival.steps.len() < self.steps.len() {
                *self = rival;
            }
        }
    }

    fn is_stopped(&self) -> bool {
        self.effort > self.effort_max || self.ground.is_stopped()
    }

    /// Tries to take the steps after stabilisation without it.
    fn remove_stabilisation(&mut self) {
        let model = self.ground.model;
        if self.ending_seed.is_none() || self.is_stopped() {
            return;
        }
        let mut position = self.start.walk.position.clone();
        for action in &self.faults {
            position.take(action);
        }
        let mut state = position.state;
        let mut actions = self.faults.clone();
        for (number, step) in (1..).zip(&self.steps).skip(self.faults.len()) {
            if let Step::Actors(action) | Step::Timed { action, .. } = step
                && !model.is_held_back(&state, step)
            {
                actions.push(action.clone());
            }
            // The last step may be the one that panics.
            if number < self.steps.len() {
                let Some(next) = model.next_state(&state, step.clone()) else {
                    return;
                };
                state = next;
            }
        }
        let ending_seed = self.ending_seed.take();
        match self.attempt(self.start.clone(), &actions) {
            Some(shown) => self.keep(shown),
            None => self.ending_seed = ending_seed,
        }
    }

    fn remove_actors(&mut self) {
        for id in (0..self.ground.model.model.actors.len()).rev() {
            self.remove_all(|action| actor_of(action) == Some(Id::from(id)));
        }
    }

    /// Tries to do without each kind of message and each kind of timer, and without crashes.
    fn remove_kinds(&mut self) {
        let mut kinds = Kinds::default();
        let mut kind_of = |action: &Action| -> Option<Rc<str>> {
            match action {
                ActorModelAction::Deliver { msg: key, .. } | ActorModelAction::Timeout(_, key) => {
                    Some(kinds.of(key))
                }
                ActorModelAction::Crash(_) => Some("a crash".into()),
                _ => None,
            }
        };
        let all = self.faults.iter().filter_map(&mut kind_of);
        for kind in all.unique().collect_vec() {
            self.remove_all(|action| kind_of(action).as_ref() == Some(&kind));
        }
    }

    fn remove_all(&mut self, mut is_removed: impl FnMut(&Action) -> bool) {
        let mut kept = self.faults.clone();
        kept.retain(|action| !is_removed(action));
        if kept.len() < self.faults.len() {
            self.improves(self.start.clone(), &kept);
        }
    }

    /// A long walk often needs only its last events.
    fn remove_beginning(&mut self) {
        let mut kept = 1;
        while kept < self.faults.len() {
            let end = self.faults[self.faults.len() - kept..].to_vec();
            if self.is_stopped() || self.improves(self.start.clone(), &end) {
                return;
            }
            kept += kept.div_ceil(4);
        }
    }

    /// The number of the unit to which each action belongs.
    fn units(&mut self, unit: Unit) -> Vec<Option<usize>> {
        match unit {
            Unit::Step => (0..self.faults.len()).map(Some).collect(),
            Unit::Episode => {
                self.effort += self.faults.len();
                episodes(self.start.walk.position.clone(), &self.faults)
            }
        }
    }

    /// Tries to remove each part of `size` consecutive units.
    fn remove_parts(&mut self, unit: Unit, size: usize) {
        if self.is_stopped() {
            return;
        }
        let mut units = self.units(unit);
        let mut prefix = self.start.clone();
        let mut taken = 0;
        let mut first = 0;
        while let Some(begin) = units.iter().position(|it| *it == Some(first)) {
            for action in &self.faults[taken..begin] {
                if self.is_stopped() {
                    return;
                }
                self.effort += 1;
                prefix.take(action);
            }
            taken = begin;
            let mut rest = Vec::new();
            for (action, number) in self.faults.iter().zip(&units).skip(begin) {
                if number.is_none_or(|it| !(first..first + size).contains(&it)) {
                    rest.push(action.clone());
                }
            }
            if self.improves(prefix.clone(), &rest) {
                units = self.units(unit);
            } else {
                first += size;
            }
        }
    }

    /// Continues `prefix` with `rest`, and keeps the result if it is a shorter counterexample.
    fn improves(&mut self, prefix: Follower<'a>, rest: &[Action]) -> bool {
        let Some(shown) = self.attempt(prefix, rest) else {
            return false;
        };
        let is_shorter = faults_of(&shown.steps).len() < self.faults.len();
        if is_shorter {
            self.keep(shown);
        }
        is_shorter
    }

    fn keep(&mut self, shown: Counterexample) {
        self.faults = faults_of(&shown.steps);
        self.steps = shown.steps;
        self.panic = shown.panic;
    }

    /// Continues `follower` with `rest`, and returns the run if it is a counterexample.
    fn attempt(&mut self, mut follower: Follower<'a>, rest: &[Action]) -> Option<Counterexample> {
        if self.is_stopped() {
            return None;
        }
        let mut ending = None;
        // The model may also panic in a state that the walk did not reach.
        let followed = catch_unwind(AssertUnwindSafe(|| {
            ending = self.follow(&mut follower, rest);
            if let Some(ending) = &mut ending {
                follower.walk.finish(ending);
            }
        }));
        self.effort += ending.as_ref().map_or(0, |it| it.steps.len());
        let walk = follower.walk;
        match (followed, &self.panic) {
            (Ok(()), None) => {
                let shown = *walk.shown.iter().find(|it| walk.is_decisive(it))?;
                let mut steps = walk.into_steps(ending);
                steps.truncate(shown.length);
                Some(Counterexample { steps, panic: None })
            }
            (Err(panic), Some(wanted)) => {
                let trying = walk.trying(ending.as_ref());
                let failure = Failure {
                    message: panic_message(&*panic),
                    is_in_step: trying.is_some(),
                };
                if !is_same_panic(&failure.message, &wanted.message) {
                    return None;
                }
                let mut steps = walk.into_steps(ending);
                steps.extend(trying);
                Some(Counterexample {
                    steps,
                    panic: Some(failure),
                })
            }
            _ => None,
        }
    }

    /// Takes `rest` as far as it can. Returns the walk's ending, if the counterexample has one.
    fn follow(&mut self, follower: &mut Follower<'a>, rest: &[Action]) -> Option<Ending<'a>> {
        for action in rest {
            if self.is_stopped() || follower.walk.is_decided() {
                return None;
            }
            self.effort += 1;
            follower.follow(action, &mut self.kinds);
        }
        let random = Rng::with_seed(self.ending_seed?);
        follower.walk.prepare_ending(random)
    }

    /// Drops each message after its last use, unless the counterexample would then change.
    fn with_drops(self) -> Vec<Step> {
        let ending = &self.steps[self.faults.len()..];
        if let Some(Step::Stabilise {
            loses_messages: false,
            ..
        }) = ending.first()
        {
            return self.steps;
        }
        let mut last_use = HashMap::default();
        for (index, action) in self.faults.iter().enumerate() {
            last_use.extend(delivered(action).map(|message| (message, index)));
        }
        let mut position = self.start.walk.position;
        let mut touched = in_flight(&position.state.actors.network);
        for (index, action) in self.faults.iter().enumerate() {
            for message in touched {
                if last_use.get(&message).is_none_or(|last| *last < index) {
                    position.take(&ActorModelAction::Drop(message));
                }
            }
            let Some(sent) = position.take(action) else {
                return self.steps;
            };
            touched = sent;
            touched.extend(delivered(action));
        }
        // Only a network that has messages can lose them at stabilisation.
        if !ending.is_empty() && position.state.actors.network.len() == 0 {
            return self.steps;
        }
        position
            .actions
            .into_iter()
            .map(Step::Actors)
            .chain(ending.iter().cloned())
            .collect()
    }
}
