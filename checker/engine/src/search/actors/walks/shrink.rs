//! Shrinks a counterexample by delta debugging (A. Zeller, R. Hildebrandt: Simplifying and Isolating
//! Failure-Inducing Input, IEEE TSE 28(2), 2002).
//!
//! Removing an early step changes the terms and indexes in all later messages. If a message is never
//! sent, a similar one on the same link therefore takes its place (C. Scott et al.: Minimizing Faulty
//! Executions of Distributed Systems, NSDI 2016).
//!
//! Only the steps before stabilisation are removed. The later ones are drawn again from their seed.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::Instant;

use fastrand::Rng;
use foldhash::HashMap;
use itertools::Itertools;
use stateright::actor::{ActorModelAction, Id};

use super::position::{Message, delivered, delivery};
use super::stable_phase::{Ending, Step};
use super::walk::{Caught, Ground, Walk};
use crate::search::actors::erased::Action;
use crate::search::actors::model::kind;
use crate::search::actors::model::network::in_flight;
use crate::search::actors::model::step::actor_of;
use crate::search::erased::Key;
use crate::search::panics::{self, panic_message};
use crate::search::simulate::SMALLER_WITHIN;

/// How many of a link's latest messages may take the place of a missing one. This affects only the
/// length of a counterexample.
const SUBSTITUTES_MAX: usize = 8;
/// A longer run drops the messages that it does not need. Reports and Explorers try each message in
/// each state, so their time would otherwise grow with the cube of its length. This affects only
/// speed.
const WITHOUT_DROPS_MAX: usize = 300;

/// A walk that follows given actions as far as it can.
#[derive(Clone)]
struct Follower<'a> {
    walk: Walk<'a>,
    /// The messages on each link that have not been delivered, oldest first.
    undelivered: HashMap<(Id, Id), Vec<Key>>,
}

/// Caches the name of each message's variant.
#[derive(Default)]
struct Kinds(HashMap<Key, Rc<str>>);

impl Kinds {
    fn of(&mut self, message: &Key) -> Rc<str> {
        let known = self.0.entry(message.clone());
        Rc::clone(known.or_insert_with(|| kind(message).into()))
    }
}

impl Follower<'_> {
    fn follow(&mut self, action: &Action, kinds: &mut Kinds) {
        if self.take(action) {
            return;
        }
        if let Some(missing) = delivered(action)
            && let Some(link) = self.undelivered.get(&(missing.src, missing.dst))
        {
            let wanted = kinds.of(&missing.msg);
            if let Some(msg) = link
                .iter()
                .rfind(|other| kinds.of(other) == wanted)
                .cloned()
            {
                self.take(&delivery(Message { msg, ..missing }));
            }
        }
    }

    fn take(&mut self, action: &Action) -> bool {
        let Some(sent) = self.walk.take(action) else {
            return false;
        };
        if let Some(Message { src, dst, msg }) = delivered(action) {
            self.undelivered
                .entry((src, dst))
                .or_default()
                .retain(|other| *other != msg);
        }
        for Message { src, dst, msg } in sent {
            let link = self.undelivered.entry((src, dst)).or_default();
            link.push(msg);
            if link.len() > SUBSTITUTES_MAX {
                link.remove(0);
            }
        }
        true
    }
}

struct Shrinker<'a> {
    ground: &'a Ground<'a>,
    start: Follower<'a>,
    /// Set if the counterexample stabilises.
    ending_seed: Option<u64>,
    kinds: Kinds,
    begun: Instant,
    /// The shortest counterexample so far, and its actions before stabilisation.
    steps: Vec<Step>,
    faults: Vec<Action>,
    /// Set if the counterexample must end in this panic, instead of violating a property.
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
    shrinker.run();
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
            start: Follower {
                walk,
                undelivered: HashMap::default(),
            },
            ending_seed: (faults.len() < steps.len()).then_some(ending_seed),
            kinds: Kinds::default(),
            begun: Instant::now(),
            steps,
            faults,
            panic: None,
        }
    }

    fn run(&mut self) {
        self.remove_all(|action| matches!(action, ActorModelAction::Drop(_)));
        loop {
            let length = self.faults.len();
            self.remove_beginning();
            for id in (0..self.ground.model.model.actors.len())
                .rev()
                .map(Id::from)
            {
                self.remove_all(|action| actor_of(action) == Some(id));
            }
            let mut size = self.faults.len();
            while size > 0 {
                self.remove_parts(size);
                size = self.faults.len().min(size / 2);
            }
            if self.faults.len() == length {
                break;
            }
        }
    }

    fn is_stopped(&self) -> bool {
        self.begun.elapsed() > SMALLER_WITHIN || self.ground.is_stopped()
    }

    fn remove_all(&mut self, is_removed: impl Fn(&Action) -> bool) {
        let kept = self
            .faults
            .iter()
            .filter(|action| !is_removed(action))
            .cloned()
            .collect_vec();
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

    /// Tries to remove each part of `size` consecutive actions.
    fn remove_parts(&mut self, size: usize) {
        let mut prefix = self.start.clone();
        let mut first = 0;
        while first < self.faults.len() && !self.is_stopped() {
            let end = self.faults.len().min(first + size);
            let rest = self.faults[end..].to_vec();
            if self.improves(prefix.clone(), &rest) {
                continue;
            }
            // The last action may be the one that panics.
            if end == self.faults.len() {
                return;
            }
            for action in self.faults[first..end]
                .iter()
                .take_while(|_| !self.is_stopped())
            {
                prefix.take(action);
            }
            first = end;
        }
    }

    /// Continues `prefix` with `rest`, and keeps the result if it is a shorter counterexample.
    fn improves(&mut self, mut follower: Follower<'a>, rest: &[Action]) -> bool {
        let mut ending = None;
        // The model may also panic in a state that the walk did not reach.
        let followed = catch_unwind(AssertUnwindSafe(|| {
            ending = self.follow(&mut follower, rest);
            if let Some(ending) = &mut ending {
                follower.walk.finish(ending);
            }
        }));
        let walk = follower.walk;
        let (steps, panic) = match (followed, &self.panic) {
            (Ok(()), None) => {
                let Some(shown) = walk.shown.iter().find(|it| walk.is_decisive(it)).copied() else {
                    return false;
                };
                let mut steps = walk.into_steps(ending);
                steps.truncate(shown.length);
                (steps, None)
            }
            (Err(panic), Some(wanted)) => {
                let trying = walk.trying(ending.as_ref());
                let failure = Failure {
                    message: panic_message(&*panic),
                    is_in_step: trying.is_some(),
                };
                if !is_same_panic(&failure.message, &wanted.message) {
                    return false;
                }
                let mut steps = walk.into_steps(ending);
                steps.extend(trying);
                (steps, Some(failure))
            }
            _ => return false,
        };
        let faults = faults_of(&steps);
        if faults.len() >= self.faults.len() {
            return false;
        }
        (self.steps, self.faults, self.panic) = (steps, faults, panic);
        true
    }

    /// Takes `rest` as far as it can. Returns the walk's ending, if the counterexample has one.
    fn follow(&mut self, follower: &mut Follower<'a>, rest: &[Action]) -> Option<Ending<'a>> {
        for action in rest {
            if self.is_stopped() || follower.walk.is_decided() {
                return None;
            }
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
