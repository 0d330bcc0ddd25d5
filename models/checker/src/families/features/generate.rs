//! Generates a covering array: a small set of instances that covers the feature matrix. Each *cell*
//! of the matrix combines one or two features with at most one fault. The generator first finds the
//! bounds that each cell needs, and then packs the cells into instances.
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
use crate::reports::report::{Engine, Outcome, is_liveness};
use crate::search::Settings;

/// The state limit of the search for a run that uses all of an instance's features. The limit is
/// low, because that search is repeated by default whenever the instance is checked.
const ROW_TOGETHER_STATES_MAX: usize = 30_000;

/// An instance may exceed the state limit by this factor to cover a required combination.
const REQUIRED_FACTOR: usize = 3;

/// The search for a smallest instance gives up if more than this many candidates are too large.
const TOO_LARGE_MAX: usize = 1;

/// Adds instances to the covering array of `matrix`, and returns the result. Existing instances
/// keep their names, and new ones continue the numbering. Combinations that the array already lists
/// as too large are not tried again.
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

/// True if the default instances must cover `cell`. They must cover each single feature under every
/// fault. They must cover each pair of features only for safety, and only without faults.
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
    // Handle liveness first, because its instances may also cover the same features for safety.
    for is_live in [true, false] {
        let mut cells = matrix.column(fault, is_live);
        cells.retain(|cell| column.find_size(*cell));
        column.cover(cells)?;
    }
    Ok(column.array)
}

/// The result of model-checking a candidate instance.
enum Trial {
    /// The candidate is within the limit, and has this many states.
    Fits(usize),
    TooLarge,
    /// The candidate is invalid, leaves a property undecided, or never uses its features together.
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

    /// Finds and records the smallest bounds that let a single run use all features of `cell`.
    /// Returns `false` if none are found, or if `cell` has no valid instance.
    fn find_size(&mut self, cell: Combination) -> bool {
        let Ok((least, ..)) = self.matrix().deep_instance(cell) else {
            return false;
        };
        let (entry, declaration) = (self.given.entry, self.given.declaration);
        let mut is_decided = true;
        let occurs = |size: &usize| {
            let mut sized = least;
            sized.size = *size;
            Generated::new(entry, declaration, sized).is_ok_and(|(generated, model)| {
                let found = model.occur_together(&generated.signs, TOGETHER_STATES_MAX);
                is_decided &= found.is_some();
                found == Some(true)
            })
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

    /// Adds instances that cover the feature combinations in `cells`. Once the state budget is used
    /// up, only required combinations get new instances.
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

    /// Returns the smallest instance that covers a combination, and its state count. If a required
    /// combination is unsuitable for a reason other than its size, retries with one more feature,
    /// such as a third process.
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

    /// Greedily adds features to the instance `row`, within the state limit. `open` lists the
    /// uncovered combinations. The feature that covers the largest number of them is tried first. A
    /// required combination counts four times.
    fn grow(
        &self,
        (mut row, mut states): (Combination, usize),
        open: &[Combination],
    ) -> Result<(Combination, usize), String> {
        let limit = self.given.declaration.instance_states_max;
        // If the instance already exceeds the normal limit, add a feature only when it covers a
        // required combination.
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
        let mut settings = Settings::default();
        (settings.options.threads, settings.states_max) = (1, limit);
        settings.search = (self.given.declaration.generated_search).unwrap_or_default();
        let named = (
            self.given.entry.name(),
            String::new(),
            serde_json::Value::Null,
        );
        let report = generated.check_guarantees(&*model, named, Engine::Quorate, &settings);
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
