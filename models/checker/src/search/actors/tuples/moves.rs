//! The steps of actors before stabilisation. The model computes each distinct one once.

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use super::Declined;
use super::bits::{self, Slot};
use super::code::{Code, Input, locals};
use super::group::{IDENTITY, Orbits, Part, Permutation};
use crate::search::actors::network::{HISTORY, LOCALS};
use crate::search::actors::synchrony::Mark;
use crate::search::actors::table::Id;
use crate::search::synchronous::cascades::Reaction;

/// An index into [`Moves::all`].
pub type MoveId = u32;

/// A step from one local state. It is the same in every tuple, apart from the history.
pub struct Move {
    pub actor: usize,
    pub input: Input,
    pub from: Id,
    pub to: Id,
    pub is_within_bound: bool,
    /// Whether the search has noted it: as disabled, or for the properties of steps.
    pub is_judged: bool,
    envelopes: Box<[Id]>,
    /// Those of the envelopes that stay in the network.
    pub sent: Box<[Slot]>,
}

/// What is known about a local state.
#[derive(Default)]
pub struct Row {
    /// The messages that have been delivered to it.
    known: Vec<u32>,
    /// Those that cause a step, and those of them that keep the local state.
    pub taken: Vec<u32>,
    pub answered: Vec<u32>,
    /// The messages that it is declared to ignore from now on.
    pub spent: Vec<u32>,
    /// By slot, for the messages in `taken`.
    pub deliveries: Vec<MoveId>,
    /// Its timeouts, its random choices and its restart.
    pub own: Option<Box<[MoveId]>>,
    /// The actor's steps on the first way to it.
    pub depth: u32,
    is_reached: bool,
}

pub struct Moves {
    pub all: Vec<Move>,
    /// By local state.
    pub rows: Vec<Row>,
    /// By slot: the envelope and its receiver.
    pub messages: Vec<(Id, usize)>,
    slots: HashMap<Id, Slot>,
    pub orbits: Orbits,
    /// By slot and permutation.
    images: Vec<Slot>,
    /// By actor: the messages to it.
    inboxes: Vec<Vec<u32>>,
    /// By history, and by envelope when it is sent and when it is received.
    is_recorded: Vec<Vec<[Option<bool>; 2]>>,
    histories: HashMap<(Id, MoveId), Id>,
    /// By history: the changes on the first way to it.
    history_depths: HashMap<Id, u32>,
    restarts: bool,
    /// Whether messages to no actor stay in the network.
    keeps_all: bool,
}

/// The element with this index, which is added if it is missing.
#[inline]
fn at<T: Default>(list: &mut Vec<T>, index: u32) -> &mut T {
    if list.len() <= index as usize {
        list.resize_with(index as usize + 1, T::default);
    }
    &mut list[index as usize]
}

impl Moves {
    pub fn new(code: &mut dyn Code, tuple: &[Id], restarts: bool, keeps_all: bool) -> Self {
        let mut moves = Self {
            all: Vec::new(),
            rows: Vec::new(),
            orbits: Orbits::new(code.group()),
            images: Vec::new(),
            messages: Vec::new(),
            slots: HashMap::default(),
            inboxes: vec![Vec::new(); locals(tuple).len()],
            is_recorded: Vec::new(),
            histories: HashMap::default(),
            history_depths: HashMap::default(),
            restarts,
            keeps_all,
        };
        (locals(tuple).iter()).for_each(|local| moves.reach_local(code, *local, 0));
        moves.reach_history(code, tuple[HISTORY], 0);
        moves
    }

    fn reach_local(&mut self, code: &mut dyn Code, local: Id, depth: u32) {
        for image in self.orbits.learn(code, Part::Local, local) {
            let row = at(&mut self.rows, image);
            if !std::mem::replace(&mut row.is_reached, true) {
                row.depth = depth;
            }
        }
    }

    fn reach_history(&mut self, code: &mut dyn Code, history: Id, depth: u32) {
        for image in self.orbits.learn(code, Part::History, history) {
            self.history_depths.entry(image).or_insert(depth);
        }
    }

    /// `None` if the envelope has no effect while it is in flight. Its images get slots too.
    pub fn slot(&mut self, code: &mut dyn Code, envelope: Id) -> Option<Slot> {
        if !self.keeps_all && code.receiver(envelope) >= self.inboxes.len() {
            return None;
        }
        if let Some(known) = self.slots.get(&envelope) {
            return Some(*known);
        }
        let (group, mut added) = (&*self.orbits.group, Vec::new());
        let images = code.orbit(Part::Envelope, envelope);
        let orbit = group.all().zip(images).map(|(by, image)| {
            *self.slots.entry(image).or_insert_with(|| {
                let (slot, receiver) = (self.messages.len() as Slot, code.receiver(image));
                self.messages.push((image, receiver));
                if let Some(inbox) = self.inboxes.get_mut(receiver) {
                    bits::insert(inbox, slot);
                }
                added.push(by);
                slot
            })
        });
        let orbit = orbit.collect_vec();
        for own in added {
            (self.images).extend(
                group
                    .all()
                    .map(|by| orbit[usize::from(group.product(by, own))]),
            );
        }
        Some(orbit[0])
    }

    #[inline]
    pub fn image(&self, slot: Slot, by: Permutation) -> Slot {
        self.images[slot as usize * self.orbits.group.order() + usize::from(by)]
    }

    #[inline]
    pub fn permute(&self, network: &[u32], by: Permutation, image: &mut Vec<u32>) {
        image.clear();
        match by {
            IDENTITY => image.extend_from_slice(network),
            _ => bits::members(network).for_each(|it| _ = bits::insert(image, self.image(it, by))),
        }
    }

    /// Whether [`Self::learn`] has nothing to do.
    #[inline]
    pub fn knows(&self, tuple: &[Id], actor: usize, network: &[u32]) -> bool {
        let row = &self.rows[tuple[LOCALS + actor] as usize];
        let mut words = network.iter().zip(&self.inboxes[actor]).enumerate();
        row.own.is_some()
            && words.all(|(at, (word, inbox))| word & inbox & !bits::word(&row.known, at) == 0)
    }

    /// The result of [`Self::history`], unless it needs the model.
    #[inline]
    pub fn known_history(&self, history: Id, id: MoveId) -> Option<Id> {
        let step = &self.all[id as usize];
        let known = (self.is_recorded.get(history as usize)).map_or(&[][..], Vec::as_slice);
        let is_ignored = |envelope: Id, is_received: bool| {
            (known.get(envelope as usize))
                .is_some_and(|it| it[usize::from(is_received)] == Some(false))
        };
        let may_change = matches!(step.input, Input::Deliver(it) if !is_ignored(it, true))
            || step.envelopes.iter().any(|it| !is_ignored(*it, false));
        match may_change {
            true => self.histories.get(&(history, id)).copied(),
            false => Some(history),
        }
    }

    /// A measure that mostly grows along a run.
    pub fn progress(&self, tuple: &[Id]) -> u32 {
        let depths = locals(tuple)
            .iter()
            .map(|local| self.rows[*local as usize].depth);
        depths.sum::<u32>() + self.history_depths[&tuple[HISTORY]]
    }

    /// Completes the row of an actor for the messages in a network.
    #[inline]
    pub fn learn(&mut self, code: &mut dyn Code, tuple: &[Id], actor: usize, network: &[u32]) {
        let local = tuple[LOCALS + actor] as usize;
        if self.rows[local].own.is_none() {
            self.learn_own(code, tuple, actor);
        }
        for (index, word) in network.iter().enumerate() {
            let inbox = bits::word(&self.inboxes[actor], index);
            let unknown = word & inbox & !bits::word(&self.rows[local].known, index);
            bits::slots(index, unknown)
                .for_each(|slot| self.learn_delivery(code, tuple, actor, slot));
        }
    }

    #[cold]
    fn learn_own(&mut self, code: &mut dyn Code, tuple: &[Id], actor: usize) {
        let local = tuple[LOCALS + actor];
        let mut inputs = code.inputs(local);
        for input in inputs
            .extract_if(.., |input| code.is_postponed(*input))
            .collect_vec()
        {
            code.note(Mark::Postponed, actor, input);
        }
        inputs.extend(self.restarts.then_some(Input::Restart));
        let own = inputs
            .into_iter()
            .filter_map(|input| self.add(code, tuple, actor, input));
        self.rows[local as usize].own = Some(own.collect());
    }

    #[cold]
    fn learn_delivery(&mut self, code: &mut dyn Code, tuple: &[Id], actor: usize, slot: Slot) {
        let (local, envelope) = (tuple[LOCALS + actor], self.messages[slot as usize].0);
        let added = self.add(code, tuple, actor, Input::Deliver(envelope));
        let row = &mut self.rows[local as usize];
        bits::insert(&mut row.known, slot);
        if code.is_spent(local, envelope) {
            bits::insert(&mut row.spent, slot);
        }
        if let Some(id) = added {
            *at(&mut row.deliveries, slot) = id;
            bits::insert(&mut row.taken, slot);
            if self.all[id as usize].to == local {
                bits::insert(&mut row.answered, slot);
            }
        }
    }

    fn add(
        &mut self,
        code: &mut dyn Code,
        tuple: &[Id],
        actor: usize,
        input: Input,
    ) -> Option<MoveId> {
        let (from, outcome) = (tuple[LOCALS + actor], code.step(tuple, actor, input));
        let is_within_bound = (outcome.as_ref()).is_none_or(|it| code.is_within_bound(it.local));
        match &outcome {
            _ if !is_within_bound => code.note(Mark::Disabled, actor, input),
            // The boundary may still exclude it.
            Some(it) if it.local != from => {}
            _ if matches!(input, Input::Timeout(_)) => code.note(Mark::Taken, actor, input),
            _ => {}
        }
        let outcome = outcome?;
        at(&mut self.rows, outcome.local);
        if is_within_bound {
            self.reach_local(code, outcome.local, self.rows[from as usize].depth + 1);
        }
        let sent = outcome
            .sent
            .iter()
            .filter_map(|envelope| self.slot(code, *envelope))
            .collect();
        self.all.push(Move {
            actor,
            input,
            from,
            to: outcome.local,
            is_within_bound,
            is_judged: false,
            envelopes: outcome.sent.into(),
            sent,
        });
        Some(self.all.len() as MoveId - 1)
    }

    /// The history after a move. The model takes the step again if that may differ.
    #[inline]
    pub fn history(&mut self, code: &mut dyn Code, tuple: &[Id], id: MoveId) -> Id {
        let (step, history) = (&self.all[id as usize], tuple[HISTORY]);
        let known = at(&mut self.is_recorded, history);
        let mut is_recorded = |envelope: Id, is_received: bool| {
            let known = &mut at(known, envelope)[usize::from(is_received)];
            *known.get_or_insert_with(|| {
                code.compare_records(history, envelope, is_received);
                code.recorded(history, envelope, is_received) != history
            })
        };
        let may_change = matches!(step.input, Input::Deliver(it) if is_recorded(it, true))
            || step
                .envelopes
                .iter()
                .any(|envelope| is_recorded(*envelope, false));
        if !may_change {
            return history;
        }
        if let Some(known) = self.histories.get(&(history, id)) {
            return *known;
        }
        let next = code.step(tuple, step.actor, step.input);
        let next = next.expect("the model has taken this step before").history;
        self.reach_history(code, next, self.history_depths[&history] + 1);
        self.histories.insert((history, id), next);
        next
    }

    /// Checks the declaration of spent messages. A message must have no effect in a local state for
    /// which it is spent, and must stay spent after every step from there.
    pub fn check_spent(&mut self, code: &mut dyn Code, initial: &[Id]) -> Result<(), Declined> {
        let wrong = |code: &dyn Code, (envelope, actor): (Id, usize), what: &str| {
            let delivery = code.describe(actor, Input::Deliver(envelope));
            Err(Declined(format!(
                "{delivery} is declared spent, but {what}"
            )))
        };
        // Each round may add messages to the rows of successors.
        let mut is_complete = false;
        while !std::mem::replace(&mut is_complete, true) {
            for row in &self.rows {
                if let Some(slot) =
                    bits::members(&row.spent).find(|it| bits::contains(&row.taken, *it))
                {
                    return wrong(
                        code,
                        self.messages[slot as usize],
                        "its receiver reacts to it",
                    );
                }
            }
            // The search has met only some images of each local state with each message.
            for (local, by) in
                (0..self.rows.len()).cartesian_product(self.orbits.group.generators.clone())
            {
                for slot in bits::members(&self.rows[local].spent).collect_vec() {
                    let (to, slot) = (
                        self.orbits.image(Part::Local, local as Id, by).0,
                        self.image(slot, by),
                    );
                    let (mut tuple, message) = (initial.to_vec(), self.messages[slot as usize]);
                    if bits::contains(&self.rows[to as usize].spent, slot) {
                        continue;
                    }
                    if !code.is_spent(to, message.0) {
                        return wrong(code, message, "only for some of the interchangeable actors");
                    }
                    tuple[LOCALS + message.1] = to;
                    self.learn_delivery(code, &tuple, message.1, slot);
                    is_complete = false;
                }
            }
            for id in 0..self.all.len() {
                let step = &self.all[id];
                let (actor, input, to) = (step.actor, step.input, step.to);
                let mut missing = self.rows[step.from as usize].spent.clone();
                bits::remove_all(&mut missing, &self.rows[to as usize].spent);
                if !step.is_within_bound {
                    continue;
                }
                for slot in bits::members(&missing) {
                    let (mut tuple, message) = (initial.to_vec(), self.messages[slot as usize]);
                    tuple[LOCALS + actor] = to;
                    if !code.is_spent(to, message.0) {
                        return wrong(
                            code,
                            message,
                            &format!("not after {}", code.describe(actor, input)),
                        );
                    }
                    self.learn_delivery(code, &tuple, actor, slot);
                    is_complete = false;
                }
            }
        }
        Ok(())
    }

    /// The deliveries and random choices, and their inputs by number. A choice counts as a message
    /// that is sent by the step which leaves it pending.
    pub fn reactions(&self, code: &mut dyn Code) -> (Vec<Reaction>, Vec<(usize, Input)>) {
        let (mut inputs, mut numbers) = (Vec::new(), HashMap::default());
        let mut number = |input: (usize, Input)| {
            *numbers.entry(input).or_insert_with(|| {
                inputs.push(input);
                inputs.len() - 1
            })
        };
        let is_choice = |input: &Input| matches!(input, Input::Choose(_));
        let mut choices: HashMap<Id, Vec<Input>> = HashMap::default();
        let (group, mut images) = (&self.orbits.group, HashMap::default());
        let (mut reactions, mut seen) = (Vec::new(), HashSet::default());
        let reacts = |it: &&Move| {
            it.is_within_bound && matches!(it.input, Input::Deliver(_) | Input::Choose(_))
        };
        for step in self.all.iter().filter(reacts) {
            if seen.contains(&(step.from, step.input)) {
                continue;
            }
            let [before, mut after] = [step.from, step.to].map(|local| {
                let listed = || {
                    code.inputs(local)
                        .into_iter()
                        .filter(is_choice)
                        .collect_vec()
                };
                choices.entry(local).or_insert_with(listed).clone()
            });
            after.retain(|choice| is_choice(&step.input) || !before.contains(choice));
            let messages = step.sent.iter().map(|slot| self.messages[*slot as usize]);
            let messages =
                messages.map(|(envelope, receiver)| (receiver, Input::Deliver(envelope)));
            let sent = Vec::from_iter(messages.chain(after.into_iter().map(|it| (step.actor, it))));
            for by in group.all() {
                let mut image = |(actor, input): (usize, Input)| {
                    let permuted = || input.permuted(|part, id| code.image(part, id, by));
                    (
                        group.actor(actor, by),
                        *images.entry((input, by)).or_insert_with(permuted),
                    )
                };
                let states = [step.from, step.to].map(|local| match by {
                    IDENTITY => local,
                    _ => self.orbits.image(Part::Local, local, by).0,
                });
                let received = image((step.actor, step.input));
                if seen.insert((states[0], received.1)) {
                    reactions.push(Reaction {
                        states: states.map(|it| it as usize),
                        received: number(received),
                        sent: sent.iter().map(|it| number(image(*it))).collect(),
                    });
                }
            }
        }
        (reactions, inputs)
    }
}
