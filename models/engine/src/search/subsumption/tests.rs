//! Only `quorate-system` searches with these structures, so they are tested directly.

use std::collections::BTreeSet;

use itertools::Itertools;
use smallvec::SmallVec;

use super::{Antichains, Candidate, MessageSets, NO_PARENT, Number, Queue, Summary};

/// Sets of messages as sorted lists.
struct Lists;

impl MessageSets for Lists {
    fn select(&mut self, _: &[u32]) {}

    fn is_subset(&self, selected: &[u32], other: &[u32]) -> bool {
        selected.iter().all(|message| other.contains(message))
    }

    fn is_superset(&self, selected: &[u32], other: &[u32]) -> bool {
        self.is_subset(other, selected)
    }

    fn merged<'a>(
        &mut self,
        set: &[u32],
        mut others: impl Iterator<Item = &'a [u32]>,
    ) -> Option<(Summary, Vec<u32>)> {
        let union = set.iter().merge(others.next()?).dedup();
        Some(image(&union.copied().collect_vec()))
    }
}

/// Several messages share a bit of the filter, so the filter alone cannot decide inclusion.
fn image(messages: &[u32]) -> (Summary, Vec<u32>) {
    let mut summary = Summary::default();
    for message in messages {
        summary.bits[*message as usize % 2] |= 1 << (message / 2 % 2);
        summary.hash |= 1 << message;
    }
    (summary, messages.to_vec())
}

/// All tuples share the first half of their key, which is the hash in the table.
fn candidate(parent: Number, tuple: u32, messages: &[u32]) -> Candidate {
    Candidate {
        parent,
        tuple: SmallVec::from([tuple]),
        key: [0, tuple.into()],
        progress: 0,
        images: SmallVec::from([image(messages)]),
    }
}

#[test]
fn exactly_the_maximal_sets_of_each_tuple_are_kept() {
    for seed in 0..20 {
        let mut random = fastrand::Rng::with_seed(seed);
        let (mut kept, mut offered) = (Antichains::default(), Vec::<(u32, Vec<u32>)>::new());
        let contains = |large: &(u32, Vec<u32>), small: &(u32, Vec<u32>)| {
            large.0 == small.0 && Lists.is_subset(&small.1, &large.1)
        };
        for _ in 0..40 {
            let state = (
                random.u32(..3),
                (0..7).filter(|_| random.bool()).collect_vec(),
            );
            let number = kept.insert(candidate(NO_PARENT, state.0, &state.1), false, &mut Lists);
            let is_new = !offered.iter().any(|earlier| contains(earlier, &state));
            assert_eq!(number.is_some(), is_new, "seed {seed}");
            offered.push(state);
        }
        let is_maximal = |state: &&_| !offered.iter().any(|it| it != *state && contains(it, state));
        let expected = BTreeSet::from_iter(offered.iter().filter(is_maximal).cloned());
        let numbers = (0..kept.next_number()).filter(|number| kept.is_maximal(*number));
        let states = numbers.map(|number| kept.state(number));
        let found = BTreeSet::from_iter(states.map(|(tuple, set)| (tuple[0], set.to_vec())));
        assert_eq!(found, expected, "seed {seed}");
        assert_eq!((kept.tuples(), kept.states()), (3, expected.len()));
        assert!(kept.has([0, 2]) && !kept.has([0, 3]));
    }
}

#[test]
fn each_symmetric_image_of_a_state_subsumes_and_is_subsumed() {
    let with_images = |images: [&[u32]; 2]| Candidate {
        images: images.into_iter().map(image).collect(),
        ..candidate(NO_PARENT, 0, &[])
    };
    let mut kept = Antichains::default();
    kept.insert(candidate(NO_PARENT, 0, &[1, 2]), false, &mut Lists);
    assert_eq!(
        kept.insert(with_images([&[0], &[1]]), false, &mut Lists),
        None
    );
    kept.insert(with_images([&[0, 2, 4], &[1, 2, 4]]), false, &mut Lists);
    assert_eq!((kept.is_maximal(0), kept.states()), (false, 1));
}

#[test]
fn merging_keeps_the_union_and_the_path_through_the_subsumed_state() {
    let mut kept = Antichains::default();
    kept.insert(candidate(NO_PARENT, 7, &[0]), true, &mut Lists);
    assert_eq!(
        kept.insert(candidate(0, 7, &[1]), true, &mut Lists),
        Some(1)
    );
    assert_eq!(kept.state(1), (&[7][..], &[0, 1][..]));
    assert_eq!(
        (kept.is_maximal(0), kept.parent(1), kept.depth(1)),
        (false, 0, 2)
    );
    let hashes = kept.way_to(1).iter().map(|node| node.hash).collect_vec();
    assert_eq!(hashes, [0b01, 0b11]);
}

/// The order in which the queue yields these states. Each is a candidate with its progress.
fn order(states: impl IntoIterator<Item = (Candidate, u32)>) -> Vec<Number> {
    let (mut kept, mut queue, mut order) = (Antichains::default(), Queue::default(), Vec::new());
    for (candidate, progress) in states {
        let messages = candidate.images[0].1.len() as u32;
        let number = kept.insert(candidate, false, &mut Lists).unwrap();
        queue.push(number, progress, messages, &kept);
    }
    assert_eq!(queue.waiting(), kept.next_number() as usize);
    loop {
        let batch = queue.batch(&kept);
        if batch.is_empty() {
            return order;
        }
        order.extend(batch);
    }
}

#[test]
fn the_queue_prefers_little_progress_then_many_messages_and_skips_subsumed_states() {
    let states = [
        (candidate(NO_PARENT, 0, &[]), 9),
        (candidate(0, 1, &[]), 2),
        (candidate(0, 2, &[0]), 1),
        (candidate(0, 3, &[0]), 1),
        (candidate(0, 3, &[0, 1]), 1),
    ];
    // The first pop takes the shallowest state.
    assert_eq!(order(states), [0, 4, 2, 1]);
}

#[test]
fn the_queue_becomes_breadth_first_once_a_run_is_suspiciously_deep() {
    let chain = |length: u32| {
        let link = |depth: u32| candidate(depth.checked_sub(1).unwrap_or(NO_PARENT), depth, &[]);
        order((0..length).map(|depth| (link(depth), length - depth)))
    };
    assert_eq!(chain(256)[..3], [0, 255, 254]);
    assert_eq!(chain(257), (0..257).collect_vec());
}
