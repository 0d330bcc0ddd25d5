//! Symmetry reduction (Ip and Dill, *Better verification through symmetry*, 1996).
//!
//! * **Claim:** states that differ only by a permutation of the actors behave alike, so the search
//!   needs only one of them.
//! * **Condition:** permuting actors is a group action that commutes with every model function.
//! * **Check:** [`Cache`] calls each function on every *image* (permuted copy) of its argument,
//!   and checks that the result is permuted in the same way. It skips the permutations that only
//!   repeat an image of both. `orbits.rs` checks the group action.
//!   `ObsoleteMessages::check` covers the predicate that declares messages obsolete.

use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use foldhash::HashSet;
use smallvec::SmallVec;

use super::Cache;
use super::group::{IDENTITY, Permutation};
use super::table::Id;
use super::terms::{Input, Outcome, Part, Record, locals};
use crate::search::FingerprintBits::Bits128;
use crate::search::distinct::lock;
use crate::search::fingerprint::{Fingerprint, fingerprint};
use crate::search::panics::{panic_message, raise_if_own};
use crate::search::short::sort_short;

/// An actor's step, as `((local state, input), outcome)`.
pub type KnownStep = ((Id, Input), Option<Arc<Outcome>>);

/// A cache's comparisons of whole states.
#[derive(Default)]
pub struct Comparisons {
    /// The images that have been compared. A search after stabilisation meets many members of one
    /// orbit, and would otherwise compare the whole orbit for each of them.
    compared: HashSet<Fingerprint>,
}

impl Comparisons {
    pub fn note(&mut self, image: &impl Hash) {
        self.compared.insert(fingerprint(image, Bits128));
    }

    pub fn includes(&self, state: &impl Hash) -> bool {
        !self.compared.is_empty() && self.compared.contains(&fingerprint(state, Bits128))
    }
}

impl Cache {
    /// Whether this multiset of envelopes is invariant under every permutation.
    pub fn is_closed(&mut self, envelopes: &[Id]) -> bool {
        let all = self.group.all_swaps();
        self.fixing_envelopes(all, envelopes) == all
    }

    /// Permutes a step's outcome. Sorts the sent messages by link, so that comparisons ignore the
    /// order of messages on different links.
    fn outcome_image(&mut self, outcome: &Outcome, by: Permutation) -> Outcome {
        let mut image = outcome.clone();
        image.local = self.image(Part::Local, outcome.local, by);
        (image.sent.iter_mut()).for_each(|it| *it = self.image(Part::Envelope, *it, by));
        (image.set.iter_mut()).for_each(|it| *it = self.image(Part::Action, *it, by));
        sort_short(&mut image.sent, |it| self.model.link(*it));
        image.set.sort_unstable();
        image
    }

    fn evaluated_step(&mut self, (local, input): (Id, Input)) -> KnownStep {
        let outcome = match catch_unwind(AssertUnwindSafe(|| self.model.step(local, input))) {
            Ok(outcome) => outcome.map(|it| self.evaluate_step(local, it)),
            Err(panic) if self.properties.panic == 0 => resume_unwind(panic),
            Err(panic) => {
                raise_if_own(&panic_message(&*panic));
                Some(Outcome::without_effect(local, self.properties.panic))
            }
        };
        ((local, input), outcome.map(Arc::new))
    }

    /// Checks that `by` maps the outcome of the step `own` to that of the step `image`.
    fn compare_steps(&mut self, own: &KnownStep, image: &KnownStep, by: Permutation) {
        let expected = own.1.as_ref().map(|it| self.outcome_image(it, by));
        if expected != image.1.as_ref().map(|it| self.outcome_image(it, IDENTITY)) {
            let [own, image] = [own.0, image.0]
                .map(|(local, input)| self.model.describe((self.model.actor(local), input)));
            (self.group).refute(|| format!("the step {own} differs from its image {image}"));
        }
    }

    /// Computes every image of a step, beginning with the step itself. Checks that permuting
    /// `local` and `input` permutes the step's outcome in the same way.
    pub(super) fn compared_steps(&mut self, local: Id, input: Input) -> SmallVec<KnownStep, 6> {
        let mut all = SmallVec::<KnownStep, 6>::new();
        all.push(self.evaluated_step((local, input)));
        // Each image would print the same panic again.
        if (all[0].1.as_ref()).is_some_and(|it| self.is_panic(it)) {
            return all;
        }
        let fixed_by = self.fixing_step(local, input);
        let mut swaps = SmallVec::<Permutation, 8>::new();
        (self.group).extend_with_renamed(&mut swaps, fixed_by, IDENTITY);
        for swap in swaps {
            self.compare_steps(&all[0], &all[0], swap);
        }
        for &by in &self.permutations(fixed_by)[1..] {
            let local = self.image(Part::Local, local, by);
            let input = self.input_image(input, by);
            let image = self.evaluated_step((local, input));
            self.compare_steps(&all[0], &image, by);
            all.push(image);
        }
        all
    }

    fn refute_history(&self) {
        (self.group).refute(|| "the history differs from its image".to_owned());
    }

    fn record_image(&mut self, record: Record, by: Permutation) -> Record {
        let envelope = self.image(Part::Envelope, record.envelope, by);
        Record { envelope, ..record }
    }

    /// Checks that each image of `record` turns that of `history` into that of `next`.
    ///
    /// Remembering every checked image would need more time than checking it. So only those are
    /// remembered whose history is the first of its orbit.
    pub(super) fn compare_records(&mut self, history: Id, record: Record, next: Id) {
        let to_first = self.leading_to_first(Part::History, history);
        let first = self.image(Part::History, history, to_first);
        let key = (first, self.record_image(record, to_first));
        if lock(&self.compared_records).contains(&key) {
            return;
        }
        let fixed_by = self.fixing(Part::History, history)
            & self.fixing(Part::Envelope, record.envelope)
            & self.fixing(Part::History, next);
        let mut keys = SmallVec::<_, 8>::from([key]);
        for &by in &self.permutations(fixed_by)[1..] {
            let [before, after] = [history, next].map(|it| self.image(Part::History, it, by));
            let image = self.record_image(record, by);
            if !self.model.records_lead_to(before, [image], after) {
                self.refute_history();
            }
            if before == first {
                keys.push((first, image));
            }
        }
        lock(&self.compared_records).extend(keys);
    }

    /// Checks that each image of a step, which sends `sent`, turns that of `history` into that of
    /// `next`. The two can differ if interchangeable actors send their messages in different orders.
    pub(super) fn compare_orders_of_records(
        &mut self,
        history: Id,
        (local, input): (Id, Input),
        sent: &[Id],
        next: Id,
    ) {
        let mut fixed_by = self.fixing_step(local, input);
        fixed_by &= self.fixing(Part::History, history) & self.fixing(Part::History, next);
        for &by in &self.permutations(fixed_by)[1..] {
            let local = self.image(Part::Local, local, by);
            let input = self.input_image(input, by);
            let theirs = self.step(local, input);
            let theirs = theirs.as_ref().map_or(&[][..], |it| &it.sent);
            // In the same order, `compare_records` has checked each record.
            let images = sent.iter().map(|it| self.image(Part::Envelope, *it, by));
            if images.eq(theirs.iter().copied()) {
                continue;
            }
            let [before, after] = [history, next].map(|it| self.image(Part::History, it, by));
            if !(self.model).records_lead_to(before, Record::all(input, theirs), after) {
                self.refute_history();
            }
        }
    }

    pub fn is_postponed(&mut self, input: Input) -> bool {
        let Input::Timeout(timeout) = input else {
            return false;
        };
        let own = self.model.is_postponed(timeout);
        for image in self.images(Part::Action, timeout).into_iter().skip(1) {
            if self.model.is_postponed(image) != own {
                self.group
                    .refute(|| "`postpone` prefers an actor".to_owned());
            }
        }
        own
    }

    /// Whether `timeout` may fire in the global state `running`. In `running`, the local state of
    /// each crashed actor must be `NONE`.
    pub fn is_due(&mut self, running: &[Id], timeout: Id) -> bool {
        let Some(own) = self.model.is_due(locals(running), timeout) else {
            return true;
        };
        let fixed_by = self.fixing_tuple(running, &[]) & self.fixing(Part::Action, timeout);
        for &by in &self.permutations(fixed_by)[1..] {
            let image = (
                self.tuple_image(running, by),
                self.image(Part::Action, timeout, by),
            );
            if self.model.is_due(locals(&image.0), image.1) != Some(own) {
                self.group.refute(|| "`due` prefers an actor".to_owned());
            }
        }
        own
    }
}
