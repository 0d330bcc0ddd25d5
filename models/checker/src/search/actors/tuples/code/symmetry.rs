//! Permutes the model's values, and checks that its code treats interchangeable actors alike.
//!
//! `spent` needs no comparison here, because its own check covers every image.

use std::sync::Arc;

use itertools::Itertools;
use stateright::actor::{self, ActorModelAction, Envelope, Timers};

use super::super::group::{Group, IDENTITY, Part, Permutation, Permuter, Tuple};
use super::super::replay::Event;
use super::{Code, Input, Outcome, TypedCode, locals};
use crate::search::actors::network::{HISTORY, LOCALS, NONE};
use crate::search::actors::parts::{CheckableActor, History, Local};
use crate::search::actors::renaming::{IdPermutation, Renaming};
use crate::search::actors::table::Id;
use crate::search::distinct::lock;
use crate::search::synchronous::{Mask, each};

fn renamed<A: CheckableActor, H>(
    local: &Local<A>,
    renaming: &Renaming<A, H>,
    to: &IdPermutation,
) -> Local<A> {
    let (mut timers, mut choices) = (Timers::new(), local.choices.clone());
    for timer in local.timers.iter() {
        timers.set((renaming.timer)(timer, to));
    }
    for option in choices.map.values_mut().flatten() {
        *option = (renaming.random)(option, to);
    }
    let spans = (local.spans.iter()).map(|(timer, span)| ((renaming.timer)(timer, to), *span));
    Local {
        actor: to.0[local.actor],
        state: Arc::new((renaming.state)(&local.state, to)),
        timers,
        is_crashed: local.is_crashed,
        choices,
        storage: (local.storage.as_ref()).map(|it| (renaming.storage)(it, to)),
        spans: spans.sorted_by(|one, other| one.0.cmp(&other.0)).collect(),
    }
}

impl<A: CheckableActor, C, H: History> TypedCode<'_, A, C, H> {
    /// Each set of interchangeable actors has its own renaming.
    fn permuted(&mut self, part: Part, mut id: Id, by: Permutation) -> Id {
        let (map, parts) = (&self.group.maps[usize::from(by)], &mut self.parts);
        for (set, renaming) in &self.model.interchangeable {
            if set.iter().all(|actor| map[*actor] == *actor) {
                continue;
            }
            let own = (0..map.len()).map(|it| if set.contains(&it) { map[it] } else { it });
            let to = &IdPermutation(own.collect());
            id = match part {
                Part::Local => parts
                    .locals
                    .intern(renamed(parts.locals.get(id), renaming, to)),
                Part::History => {
                    (parts.histories).intern((renaming.history)(parts.histories.get(id), to))
                }
                Part::Envelope => {
                    let Envelope { src, dst, msg } = parts.envelopes.get(id);
                    let (src, dst, msg) = (to.of(*src), to.of(*dst), (renaming.message)(msg, to));
                    parts.envelopes.intern(Envelope { src, dst, msg })
                }
                Part::Action => parts.actions.intern(match parts.actions.get(id).clone() {
                    ActorModelAction::Timeout(actor, timer) => {
                        ActorModelAction::Timeout(to.of(actor), (renaming.timer)(&timer, to))
                    }
                    ActorModelAction::SelectRandom { actor, key, random } => {
                        let (actor, random) = (to.of(actor), (renaming.random)(&random, to));
                        ActorModelAction::SelectRandom { actor, key, random }
                    }
                    _ => unreachable!("only timeouts and choices have ids"),
                }),
            };
        }
        id
    }
}

impl<A: CheckableActor, C, H: History> Permuter for TypedCode<'_, A, C, H> {
    fn group(&self) -> &Arc<Group> {
        &self.group
    }

    fn image(&mut self, part: Part, id: Id, by: Permutation) -> Id {
        if by == IDENTITY {
            return id;
        }
        if let Some(known) = self.images.get(&(part, id, by)) {
            return *known;
        }
        let image = self.permuted(part, id, by);
        self.images.insert((part, id, by), image);
        image
    }

    fn hash(&self, part: Part, id: Id) -> u64 {
        let hash = match part {
            Part::Local => self.parts.locals.hash(id),
            Part::History => self.parts.histories.hash(id),
            Part::Envelope => self.parts.envelopes.hash(id),
            Part::Action => self.parts.actions.hash(id),
        };
        hash as u64
    }
}

impl Input {
    pub fn permuted(self, mut image: impl FnMut(Part, Id) -> Id) -> Self {
        match self {
            Self::Deliver(id) => Self::Deliver(image(Part::Envelope, id)),
            Self::Timeout(id) => Self::Timeout(image(Part::Action, id)),
            Self::Choose(id) => Self::Choose(image(Part::Action, id)),
            Self::Restart => Self::Restart,
        }
    }
}

impl<A: CheckableActor, C: Send + Sync, H: History> TypedCode<'_, A, C, H> {
    /// Uses the model's interchangeable actors, and checks all that does not depend on a run.
    pub fn with_symmetry(mut self) -> Self {
        let (model, initial) = (self.model, self.initial.clone());
        let sets = Vec::from_iter(model.interchangeable.iter().map(|it| &it.0[..]));
        let group = Arc::new(Group::new(model.model.actors.len(), &sets));
        self.group = Arc::clone(&group);
        let (tuple, envelopes) = initial.split_at(self.parts.in_flight);
        for &by in &group.generators {
            if self.tuple_image(tuple, by) != tuple || !self.is_closed(envelopes, by) {
                group.refute(|| "the actors differ in the initial state".to_owned());
            }
            for (index, liveness) in model.liveness.iter().enumerate() {
                let image = |set: &Vec<actor::Id>| {
                    let actors = set.iter().map(|it| group.actor(usize::from(*it), by));
                    actors.sorted().map_into().collect_vec()
                };
                if !(liveness.down.iter()).all(|set| liveness.down.contains(&image(set))) {
                    group.refute(|| format!("'{}' lets only some actors stay down", liveness.name));
                }
                let requests = model.client_of(index).into_iter().flat_map(|it| it.1);
                let requests = Vec::from_iter(requests.map(|it| self.envelope(it)));
                if !self.is_closed(&requests, by) {
                    group.refute(|| format!("the client of '{}' prefers an actor", liveness.name));
                }
            }
        }
        self
    }

    fn is_closed(&mut self, envelopes: &[Id], by: Permutation) -> bool {
        let images = (envelopes.iter()).map(|it| self.image(Part::Envelope, *it, by));
        images.sorted().eq(envelopes.iter().copied().sorted())
    }

    fn locals_image(&mut self, locals: &[Id], by: Permutation) -> Tuple {
        let mut image = Tuple::from_elem(NONE, locals.len());
        for (actor, &local) in locals.iter().enumerate().filter(|it| *it.1 != NONE) {
            image[self.group.actor(actor, by)] = self.image(Part::Local, local, by);
        }
        image
    }

    fn tuple_image(&mut self, tuple: &[Id], by: Permutation) -> Vec<Id> {
        let mut image = vec![self.image(Part::History, tuple[HISTORY], by), NONE];
        image.extend(self.locals_image(locals(tuple), by));
        image
    }

    fn checked(&self, locals: &[Id]) -> impl Iterator<Item = Permutation> + use<A, C, H> {
        let running = locals.iter().filter(|it| **it != NONE);
        let hashes = running.map(|it| self.hash(Part::Local, *it));
        self.group.checked(hashes.fold(0, u64::wrapping_add))
    }

    /// The parts of an outcome that a permutation must preserve. Only each link has an order.
    fn essence(&mut self, outcome: &Outcome, by: Permutation) -> (Id, Id, Vec<Id>, Vec<Id>) {
        let mut sent = Vec::from_iter(
            outcome
                .sent
                .iter()
                .map(|it| self.image(Part::Envelope, *it, by)),
        );
        sent.sort_by_key(|it| self.link(*it));
        let set = outcome
            .set
            .iter()
            .map(|it| self.image(Part::Action, *it, by));
        let set = set.sorted().collect();
        let history = self.image(Part::History, outcome.history, by);
        (
            self.image(Part::Local, outcome.local, by),
            history,
            sent,
            set,
        )
    }

    /// The images under which a step is checked, each with a tuple that enables it.
    fn images_of_step(
        &mut self,
        tuple: &[Id],
        (actor, input): Event,
    ) -> Vec<(Permutation, Vec<Id>, Event)> {
        let local = tuple[LOCALS + actor];
        let hash = match input {
            Input::Deliver(id) => self.hash(Part::Envelope, id),
            Input::Timeout(id) | Input::Choose(id) => self.hash(Part::Action, id),
            Input::Restart => 0,
        };
        let checked = self.group.checked(hash ^ self.hash(Part::Local, local));
        let images = checked.map(|by| {
            let (mut image, other) = (
                self.initial[..tuple.len()].to_vec(),
                self.group.actor(actor, by),
            );
            image[HISTORY] = self.image(Part::History, tuple[HISTORY], by);
            image[LOCALS + other] = self.image(Part::Local, local, by);
            (
                by,
                image,
                (other, input.permuted(|part, id| self.image(part, id, by))),
            )
        });
        images.collect()
    }

    fn refute_step(&self, own: Event, image: Event) {
        let [own, image] = [own, image].map(|it| self.describe(it.0, it.1));
        (self.group).refute(|| format!("the step {own} differs from its image {image}"));
    }

    pub(super) fn compare_steps(&mut self, tuple: &[Id], own: Event, outcome: Option<&Outcome>) {
        for (by, image, (other, input)) in self.images_of_step(tuple, own) {
            let theirs = self.outcome(&image, other, input);
            let mut facts =
                |it: &Outcome, by| (self.essence(it, by), self.is_within_bound(it.local));
            if outcome.map(|it| facts(it, by)) != theirs.as_ref().map(|it| facts(it, IDENTITY)) {
                self.refute_step(own, (other, input));
            }
            if !self.group.is_sampled() {
                let key = (image[HISTORY], image[LOCALS + other], input);
                lock(&self.known).outcomes.insert(key, theirs);
            }
        }
    }

    pub(super) fn compare_violations(&mut self, tuple: &[Id], own: Event, shown: Mask) {
        for (_, image, (other, input)) in self.images_of_step(tuple, own) {
            let theirs = self.violated_by(&image, other, input);
            if let Some(index) = each(shown ^ theirs).next() {
                (self.group)
                    .refute(|| format!("'{}' prefers an actor", self.properties[index].name));
            }
            if !self.group.is_sampled() {
                lock(&self.known)
                    .shown
                    .insert((image[LOCALS + other], input), theirs);
            }
        }
    }

    pub(super) fn compare_recording(&mut self, history: Id, envelope: Id, is_received: bool) {
        for by in self.group.checked(self.hash(Part::Envelope, envelope)) {
            let own = self.recorded(history, envelope, is_received);
            let [before, envelope, after] = [
                (Part::History, history),
                (Part::Envelope, envelope),
                (Part::History, own),
            ]
            .map(|it| self.image(it.0, it.1, by));
            if self.recorded(before, envelope, is_received) != after {
                (self.group).refute(|| "the history differs from its image".to_owned());
            }
        }
    }

    pub(super) fn compare_tuples(&mut self, tuple: &[Id], open: Mask) {
        let mut own = None;
        for by in self.checked(locals(tuple)) {
            let own = *own.get_or_insert_with(|| self.judged(tuple, open));
            let image = self.tuple_image(tuple, by);
            let theirs = self.judged(&image, open);
            if theirs != own {
                self.group.refute(|| match each(own.1 ^ theirs.1).next() {
                    Some(index) => format!("'{}' prefers an actor", self.properties[index].name),
                    None => "the boundary prefers an actor".to_owned(),
                });
            }
        }
    }

    pub(super) fn compare_running(&mut self, locals: &[Id]) {
        let mut own = None;
        for by in self.checked(locals) {
            let image = self.locals_image(locals, by);
            let (own, theirs) = (
                *own.get_or_insert_with(|| self.goals(locals)),
                self.goals(&image),
            );
            if let Some(index) =
                each((own.pending ^ theirs.pending) | (own.idle ^ theirs.idle)).next()
            {
                (self.group)
                    .refute(|| format!("'{}' prefers an actor", self.model.liveness[index].name));
            }
        }
    }

    /// Returns whether a timeout is postponed.
    pub(super) fn compare_postponed(&mut self, timeout: Id) -> bool {
        let answers = self.group.all().map(|by| {
            let image = self.image(Part::Action, timeout, by);
            matches!(self.parts.actions.get(image), ActorModelAction::Timeout(_, timer) if self.model.is_postponed(timer))
        });
        let answers = answers.collect_vec();
        if !answers.iter().all_equal() {
            self.group
                .refute(|| "`postpone` prefers an actor".to_owned());
        }
        answers[0]
    }

    pub(super) fn compare_due(&mut self, locals: &[Id], timeout: Id) {
        for by in self.checked(locals) {
            let images = (
                self.locals_image(locals, by),
                self.image(Part::Action, timeout, by),
            );
            if self.may_fire(&images.0, images.1) != self.may_fire(locals, timeout) {
                self.group.refute(|| "`due` prefers an actor".to_owned());
            }
        }
    }
}
