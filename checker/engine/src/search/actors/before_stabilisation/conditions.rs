//! Checks that the network always drains once faults stop.
//!
//! The searches of the fault-free period start with no message in flight. That is sound only if
//! every message can be delivered, and if the actors cannot answer each other's messages forever.

use foldhash::{HashMap, HashSet};

use super::moves::Step;
use super::steps::Steps;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Event, Input, Part, locals};
use crate::search::component_search::cascades::{Cascades, Reaction};

impl Steps {
    /// Returns an error message if the network might never drain. That can happen if a bound of the
    /// model disables a delivery or a random choice, or if messages cause each other in a cycle.
    ///
    /// `tuples` holds the visited states without their messages.
    pub fn failed_condition<'a>(
        &mut self,
        mut tuples: impl Iterator<Item = &'a [Id]> + Clone,
    ) -> Option<String> {
        if let Some(step) = self.disabled.map(|it| self.cache.model.describe(it)) {
            return Some(format!(
                "A bound disables {step}. Bounds may disable only timeouts and restarts."
            ));
        }
        let (reactions, events) = self.reactions();
        let in_tuples = tuples.clone().flat_map(locals).map(|it| *it as usize);
        let last = reactions
            .iter()
            .flat_map(|it| it.states)
            .chain(in_tuples)
            .max()?;
        let mut cascades = Cascades::new(last + 1, &reactions);
        let endless = tuples.find_map(|tuple| cascades.endless(locals(tuple)))?;
        let step = self.cache.model.describe(events[endless]);
        Some(format!(
            "Deliveries may never end, because {step} can cause itself."
        ))
    }

    /// Returns a `Reaction` for each known step that handles a message or a random choice. A
    /// `Reaction` identifies the messages that it receives and sends by their indexes in the
    /// returned `Vec<Event>`. A random choice counts as a message from the actor to itself.
    ///
    /// Symmetry reduction skips steps that differ only in actor ids, so this function also lists
    /// each step under every symmetric renaming of the actors.
    fn reactions(&mut self) -> (Vec<Reaction>, Vec<Event>) {
        let (mut events, mut numbers) = (Vec::new(), HashMap::default());
        let (mut reactions, mut seen, cache) = (Vec::new(), HashSet::default(), &mut self.cache);
        let is_choice = |input: &Input| matches!(input, Input::Choose(_));
        let (mut choices, actors) = (HashMap::default(), locals(cache.model.initial().0).len());
        for &Step {
            from,
            event: (actor, input),
            ref outcome,
        } in &self.all
        {
            if !matches!(input, Input::Deliver(_) | Input::Choose(_))
                || seen.contains(&(from, input))
            {
                continue;
            }
            let [before, mut caused] = [from, outcome.local].map(|local| {
                let listed =
                    || Vec::from_iter(cache.model.inputs(local).into_iter().filter(is_choice));
                choices.entry(local).or_insert_with(listed).clone()
            });
            caused.retain(|choice| is_choice(&input) || !before.contains(choice));
            let sent = outcome
                .sent
                .iter()
                .filter(|it| cache.model.link(**it).1 < actors);
            caused.extend(sent.map(|it| Input::Deliver(*it)));
            let fixed_by = cache.fixing_step(from, input);
            for &by in cache.permutations(fixed_by).iter() {
                let states = [from, outcome.local].map(|it| cache.image(Part::Local, it, by));
                if !seen.insert((states[0], cache.input_image(input, by))) {
                    continue;
                }
                let mut number = |input: &Input| {
                    *numbers
                        .entry(cache.input_image(*input, by))
                        .or_insert_with_key(|image| {
                            events.push((actor, *image));
                            events.len() - 1
                        })
                };
                reactions.push(Reaction {
                    states: states.map(|it| it as usize),
                    received: number(&input),
                    sent: caused.iter().map(number).collect(),
                });
            }
        }
        (reactions, events)
    }
}
