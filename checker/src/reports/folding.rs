//! Finds the steps of a long run that only repeat earlier steps, such as heartbeats and retries.

use std::collections::HashSet;

use itertools::Itertools;

/// A run with at most this many steps is shown in full.
const WHOLE_MAX: usize = 20;
/// So is a cycle with at most this many, although it often repeats the steps before it.
const WHOLE_CYCLE_MAX: usize = 20;
/// Fewer repeated steps in a row are shown, because a line about them would save little.
const FOLDED_MIN: usize = 3;

/// For each action with its events, whether a report may leave it out. The first step of the
/// `cycle`, and the first and the last step of the run, are always shown.
pub(super) fn repeated_steps(steps: &[(&String, &[String])], cycle: Option<usize>) -> Vec<bool> {
    if steps.len() <= WHOLE_MAX {
        return vec![false; steps.len()];
    }
    let mut is_repeated = repetitions(steps, cycle);
    if let Some(begins) = cycle
        && steps.len() - begins <= WHOLE_CYCLE_MAX
    {
        is_repeated[begins..].fill(false);
    }
    for stretch in is_repeated.chunk_by_mut(|one, other| one == other) {
        if stretch.len() < FOLDED_MIN {
            stretch.fill(false);
        }
    }
    is_repeated
}

/// Like [`repeated_steps`], but also for a short run, and for single steps.
pub(super) fn repetitions(steps: &[(&String, &[String])], cycle: Option<usize>) -> Vec<bool> {
    let mut seen = HashSet::new();
    let mut is_repeated = Vec::new();
    for (index, &(action, events)) in steps.iter().enumerate() {
        let texts = std::iter::once(action).chain(events);
        let is_new = seen.insert(texts.map(|text| without_times(text)).collect_vec());
        is_repeated.push(!is_new && cycle != Some(index) && index + 1 < steps.len());
    }
    is_repeated
}

/// Removes each word that stands before the unit "ms".
fn without_times(text: &str) -> String {
    let words = text.split(' ').chain([""]).tuple_windows();
    let kept = words.filter(|(_, next)| next.trim_end_matches(',') != "ms");
    kept.map(|(word, _)| word).join(" ")
}
