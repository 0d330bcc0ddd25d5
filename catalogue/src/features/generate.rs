//! Generates a covering array: a small set of model instances that test a protocol's features, such
//! as pre-vote and compaction, in combination.
//!
//! A *cell* is a combination of one or two features with at most one fault. The generator first
//! finds how large the model must be for one run to use all features of a cell. It then packs the
//! cells into instances.
//!
//! Each instance has at most one fault, because a second fault can void a guarantee and so hide a
//! bug. A greedy algorithm therefore covers the cells one fault at a time. The result is
//! deterministic: it depends on state counts, and not on timing or threads.

use std::iter::once;
use std::panic::resume_unwind;
use std::sync::Mutex;

use itertools::Itertools;

use super::array::Row;
use super::generated::TOGETHER_STATES_MAX;
use super::{Array, Combination, Generated, Matrix};
use quorate_checker::Settings;
use quorate_checker::report::{Outcome, is_liveness};

/// An instance is accepted only if a search finds a run that uses all of its features. That search
/// gives up after this many states. The limit is low, because by default the search is repeated
/// whenever the instance is checked.
const ROW_TOGETHER_STATES_MAX: usize = 30_000;

/// Some combinations of features must be covered even if that is expensive (see `is_required`). An
/// instance that covers one may exceed the usual state limit by this factor.
const REQUIRED_FACTOR: usize = 3;

/// The number of oversized candidate instances that the function `smallest` may skip before it
/// gives up.
const TOO_LARGE_MAX: usize = 1;

/// Returns `matrix.array`, extended with instances for feature combinations that it does not cover
/// yet. Skips the combinations that the array already lists as too large.
///
/// Existing instances keep their names. If the last one is `mix-7`, the first new one is `mix-8`.
///
/// # Errors
///
/// Returns the name of a combination that violates a guarantee.
pub fn generate(
    matrix: &Matrix<'_>,
    threads: usize,
    log: &(dyn Fn(String) + Sync),
) -> Result<Array, String> {
    let faults = Mutex::new(matrix.faults());
    let work = || {
        let next = || faults.lock().expect("no thread panics here").next();
        let parts = std::iter::from_fn(next).map(|fault| (fault, with_fault(matrix, fault, log)));
        parts.collect_vec()
    };
    let parts: Vec<_> = std::thread::scope(|scope| {
        let workers = (0..threads).map(|_| scope.spawn(work)).collect_vec();
        let joined = workers.into_iter().map(|worker| worker.join());
        (joined.flat_map(|part| part.unwrap_or_else(|panic| resume_unwind(panic)))).collect()
    });
    let mut array = Array {
        rows: matrix.array.rows.clone(),
        ..Array::default()
    };
    let numbers = array
        .rows
        .iter()
        .map(|row| row.name.strip_prefix("mix-")?.parse().ok());
    let mut number: usize = numbers.flatten().max().unwrap_or(0);
    for (_, part) in parts.into_iter().sorted_by_key(|(fault, _)| *fault) {
        let part = part?;
        for row in &part.rows[matrix.array.rows.len()..] {
            number += 1;
            let name = format!("mix-{number}").leak();
            array.rows.push(Row {
                name,
                ..row.clone()
            });
        }
        array.larger.extend(part.larger);
        array.apart.extend(part.apart);
        array.not_found.extend(part.not_found);
        array.too_large.extend(part.too_large);
    }
    Ok(array)
}

/// Whether the instances that are checked by default must cover this combination of features. A
/// single feature must be covered under every fault. A pair of features must be covered only for
/// safety, and only without faults.
pub fn is_required(cell: Combination) -> bool {
    cell.features().count() == 1 || cell.fault.is_none() && !cell.is_live
}

fn with_fault(
    matrix: &Matrix<'_>,
    fault: Option<usize>,
    log: &(dyn Fn(String) + Sync),
) -> Result<Array, String> {
    let mut column = Column {
        given: matrix,
        array: Array {
            rows: matrix.array.rows.clone(),
            ..Array::default()
        },
        log,
    };
    // Generate the liveness instances first. They check safety too, so fewer safety instances may
    // be needed afterwards.
    for is_live in [true, false] {
        let mut cells = matrix.column(fault, is_live);
        cells.retain(|cell| column.find_size(*cell));
        column.cover(cells)?;
    }
    Ok(column.array)
}

/// The result of model-checking a candidate instance.
enum Trial {
    /// The candidate has this many states, which is no more than the allowed maximum.
    Fits(usize),
    TooLarge,
    /// The instance is invalid, or leaves a property undecided, or no run was found that uses all
    /// of its features.
    Unsuitable,
}

struct Column<'a> {
    given: &'a Matrix<'a>,
    array: Array,
    log: &'a (dyn Fn(String) + Sync),
}

impl Column<'_> {
    fn matrix(&self) -> Matrix<'_> {
        Matrix {
            array: &self.array,
            ..*self.given
        }
    }

    /// A run may need higher bounds to use all the features in `cell`. The model lists the bounds
    /// to try in `declaration.sizes`. This function records the first of those sizes that permits
    /// such a run.
    ///
    /// Returns `false` if it finds none, or if no valid instance has those features.
    fn find_size(&mut self, cell: Combination) -> bool {
        let Ok((least, ..)) = self.matrix().deep_instance(cell) else {
            return false;
        };
        let (entry, declaration) = (self.given.entry, self.given.declaration);
        let mut is_decided = true;
        let occurs = |size: &usize| {
            let mut sized = least;
            sized.size = *size;
            Generated::new(declaration, sized, |flags| entry.model_with(flags)).is_ok_and(
                |(generated, model)| {
                    let found = model.occur_together(&generated.signs, TOGETHER_STATES_MAX);
                    is_decided &= found.is_some();
                    found == Some(true)
                },
            )
        };
        let Some(size) = (least.size..=declaration.sizes.len()).find(occurs) else {
            match is_decided {
                true => self.array.apart.push(cell),
                false => self.array.not_found.push(cell),
            }
            return false;
        };
        if size > least.size {
            let mut sized = cell;
            sized.size = size;
            self.array.larger.push(sized);
        }
        true
    }

    /// Adds instances that cover the feature combinations in `cells`. Once those instances have
    /// `column_states_max` states in total, a combination gets a new instance only if it is
    /// mandatory (see `is_required`).
    fn cover(&mut self, mut cells: Vec<Combination>) -> Result<(), String> {
        let declaration = self.given.declaration;
        let mut states = 0;
        for row in &self.array.rows {
            if states < declaration.column_states_max
                && cells.iter().any(|cell| row.combination.extends(*cell))
                && let Trial::Fits(more) = self.try_out(row.combination, usize::MAX)?
            {
                states += more;
            }
        }
        let known = self.given.array.too_large.iter().copied();
        let mut too_large = known.filter(|cell| cells.contains(cell)).collect_vec();
        self.array.too_large.extend(&too_large);
        loop {
            cells.retain(|cell| {
                self.matrix().covering(*cell).is_none()
                    && !too_large.iter().any(|t| cell.extends(*t))
            });
            let has_states = states < declaration.column_states_max;
            let Some(&seed) = cells.iter().find(|cell| has_states || is_required(**cell)) else {
                return Ok(());
            };
            let Some(least) = self.smallest(seed)? else {
                too_large.push(seed);
                self.array
                    .too_large
                    .extend(Some(seed).filter(|cell| is_required(*cell)));
                continue;
            };
            let (combination, size) = self.grow(least, &cells)?;
            let combination = self.array.sized(combination).unwrap_or(combination);
            let summary = combination.names(declaration).join(", ").leak();
            (self.log)(format!("{summary}: {size} states"));
            states += size;
            self.array.rows.push(Row {
                name: "",
                summary,
                combination,
            });
        }
    }

    /// Returns the smallest instance that covers the features in `cell`, and its number of states.
    ///
    /// Some features work only together with another feature, such as a third process. So `cell`
    /// alone may give no usable instance. If covering `cell` is mandatory (see `is_required`), this
    /// function then tries adding each other feature in turn.
    fn smallest(&self, cell: Combination) -> Result<Option<(Combination, usize)>, String> {
        let factor = if is_required(cell) {
            REQUIRED_FACTOR
        } else {
            1
        };
        let limit = factor * self.given.declaration.instance_states_max;
        let features = (0..self.given.declaration.features.len()).filter(|_| is_required(cell));
        let mut too_large = 0;
        for candidate in once(cell)
            .chain(features.map(|feature| cell.with(feature)))
            .unique()
        {
            match self.try_out(candidate, limit)? {
                Trial::Fits(states) => return Ok(Some((candidate, states))),
                Trial::TooLarge if candidate == cell || too_large == TOO_LARGE_MAX => break,
                Trial::TooLarge => too_large += 1,
                Trial::Unsuitable => {}
            }
        }
        Ok(None)
    }

    /// Greedily adds features to the model instance `row`, so that it covers more of the feature
    /// combinations in `open`. Skips a feature that would make the state space too large. `states`
    /// is the current size of the state space.
    fn grow(
        &self,
        (mut row, mut states): (Combination, usize),
        open: &[Combination],
    ) -> Result<(Combination, usize), String> {
        let limit = self.given.declaration.instance_states_max;
        // If the instance already exceeds the normal state limit, let it grow further only to cover
        // mandatory feature combinations (see `is_required`).
        let (limit, optional_gain) = match states > limit {
            true => (REQUIRED_FACTOR * limit, 0),
            false => (limit, 1),
        };
        let mut untried = (0..self.given.declaration.features.len()).collect_vec();
        loop {
            let gain = |feature: usize| -> usize {
                let larger = row.with(feature);
                let new = (open.iter()).filter(|cell| larger.covers(**cell) && !row.covers(**cell));
                new.map(|cell| if is_required(*cell) { 4 } else { optional_gain })
                    .sum()
            };
            let gains = untried.iter().map(|feature| gain(*feature)).enumerate();
            let Some((best, 1..)) = gains.rev().max_by_key(|(_, gain)| *gain) else {
                break;
            };
            let larger = row.with(untried.remove(best));
            if let Trial::Fits(more) = self.try_out(larger, limit)? {
                (row, states) = (larger, more);
            }
        }
        Ok((row, states))
    }

    fn try_out(&self, combination: Combination, limit: usize) -> Result<Trial, String> {
        let Ok((sized, generated, model)) = self.matrix().instance(combination) else {
            return Ok(Trial::Unsuitable);
        };
        if model.occur_together(&generated.signs, ROW_TOGETHER_STATES_MAX) != Some(true) {
            return Ok(Trial::Unsuitable);
        }
        let settings = Settings {
            threads: 1,
            states_max: limit,
            search: (self.given.declaration.generated_search).unwrap_or_default(),
            ..Settings::default()
        };
        let named = (
            self.given.entry.name(),
            String::new(),
            serde_json::Value::Null,
        );
        let report = generated.check_guarantees(&*model, named, &settings);
        let has_liveness = (report.properties.iter()).any(|property| is_liveness(property.kind));
        match report.outcome() {
            Outcome::NotAsExpected => {
                let name = sized.names(self.given.declaration).join(",");
                (self.log)(format!("{name}: FAILED"));
                Err(name)
            }
            Outcome::AsExpected if has_liveness == sized.is_live => {
                Ok(Trial::Fits(report.states.unique))
            }
            _ if report.exhausted => Ok(Trial::Unsuitable),
            _ => Ok(Trial::TooLarge),
        }
    }
}
