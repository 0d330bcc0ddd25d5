//! The coverage matrix of a model. It has a row for each feature and each pair of features. Each
//! fault has two columns, one for safety and one for liveness.

use std::collections::HashSet;

use itertools::Itertools;

use super::{Array, Combination, Declaration, Generated};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::Entry;

const NO_LIVENESS: &str = "the model guarantees no liveness property under these assumptions";
const APART: &str = "they cannot occur together: no run has them all, at any declared size";
const NOT_FOUND: &str = "the search gave up before it found a run in which they all occur";

/// How a combination of features (a cell of the coverage matrix) gets checked.
pub enum Coverage {
    /// A check without `--deep` already covers the combination, in the instance with this name.
    Default(&'static str),
    /// Only `--deep` checks the combination.
    Deep,
    /// The combination is never checked. The string gives the reason.
    Empty(String),
}

/// A model's coverage matrix. Each cell is a [`Combination`] of one or two features with at most
/// one fault.
pub struct Matrix<'a> {
    pub entry: &'a dyn Entry,
    pub declaration: &'a Declaration,
    pub array: &'a Array,
}

impl Matrix<'_> {
    /// Yields `None`, which means no fault, and then the index of each fault.
    pub fn faults(&self) -> impl Iterator<Item = Option<usize>> + use<> {
        std::iter::once(None).chain((0..self.declaration.faults.len()).map(Some))
    }

    /// Combines `fault` with each single feature, and then with each pair of features. `is_live`
    /// says whether these combinations check liveness.
    pub fn column(&self, fault: Option<usize>, is_live: bool) -> Vec<Combination> {
        let mut none = Combination::default();
        (none.fault, none.is_live) = (fault, is_live);
        let features = 0..self.declaration.features.len();
        let singles = features.clone().map(|feature| none.with(feature));
        let pairs = features.array_combinations();
        (singles.chain(pairs.map(|[one, other]| none.with(one).with(other)))).collect()
    }

    /// Builds the instance for `combination`. Some features occur together only in a larger model,
    /// so this method also chooses the model's size, and records it in the returned combination.
    /// The error explains why the combination has no instance.
    pub fn instance(
        &self,
        combination: Combination,
    ) -> Result<(Combination, Generated, Box<dyn AnyModel>), String> {
        let sized = self.array.sized(combination);
        let combination = sized.unwrap_or(combination);
        let (generated, model) = Generated::new(self.declaration, combination, |flags| {
            self.entry.model_with(flags)
        })
        .map_err(|error| error.0)?;
        match sized {
            _ if generated.lacks_liveness(&*model) => Err(NO_LIVENESS.to_owned()),
            None if self.array.is_apart(combination) => Err(APART.to_owned()),
            None => Err(NOT_FOUND.to_owned()),
            Some(_) => Ok((combination, generated, model)),
        }
    }

    /// Like [`instance`](Self::instance), but uses the larger bounds of `--deep`.
    pub fn deep_instance(
        &self,
        mut cell: Combination,
    ) -> Result<(Combination, Generated, Box<dyn AnyModel>), String> {
        cell.is_deep = true;
        self.instance(cell)
    }

    /// Returns the name of the first instance that has the features and the fault of the
    /// combination `cell`. Instances that need `--deep` are not considered.
    ///
    /// Some models make extra assumptions when they check liveness. An instance with those
    /// assumptions may miss safety violations, so it does not cover a safety-only `cell`.
    pub fn covering(&self, cell: Combination) -> Option<&'static str> {
        let mut rows = self.array.rows.iter();
        let row = match self.declaration.has_liveness_flags() {
            true => rows.find(|row| row.combination.extends(cell)),
            false => rows.find(|row| row.combination.covers(cell)),
        };
        row.map(|row| row.name)
    }

    pub fn coverage(&self, cell: Combination) -> Coverage {
        match self.covering(cell) {
            Some(name) => Coverage::Default(name),
            None => (self.deep_instance(cell)).map_or_else(Coverage::Empty, |_| Coverage::Deep),
        }
    }

    /// Returns the names of the instances that `--deep` checks.
    pub fn deep_instances(&self) -> Vec<String> {
        let (mut names, mut known) = (Vec::new(), HashSet::new());
        // If several combinations of features yield the same command-line flags, only the first is
        // kept. So visit the more thorough combinations first: liveness before safety, and pairs of
        // features before single features (`column` lists the pairs last).
        for (fault, is_live) in self.faults().cartesian_product([true, false]) {
            for cell in self.column(fault, is_live).into_iter().rev() {
                if let Ok((sized, ..)) = self.deep_instance(cell)
                    && known.insert(self.declaration.flags(sized, false).ok())
                {
                    names.push(sized.names(self.declaration).join(","));
                }
            }
        }
        names
    }
}
