//! Generates instances of a model that test its features and faults in combination.
//!
//! A `Declaration` turns a `Combination` of features into command-line flags. The `Matrix` lists
//! every combination of two features and one fault. An `Array` is a covering array: a list of
//! instances that run by default and together cover those combinations.
//!
//! `docs/catalogue/combinations.md` describes the method, and [`FeatureFiles`] documents the syntax
//! of declarations.

use quorate_checker::entry::Entry;

mod array;
mod combination;
mod declaration;
mod files;
mod generate;
mod generated;
mod matrix;
pub(crate) mod swarm;
#[cfg(test)]
mod tests;

pub(crate) use array::Array;
pub(crate) use combination::Combination;
pub(crate) use declaration::Declaration;
pub use files::FeatureFiles;
pub(crate) use generate::generate;
use generated::Generated;
#[doc(hidden)]
pub use generated::TOGETHER;
pub(crate) use matrix::{Coverage, Matrix};

/// Lists the required combinations of a model's features that no generated instance tests.
///
/// Some combinations have too many states for the default run. The list omits those, and every
/// combination that contains one of them.
#[doc(hidden)]
pub fn uncovered(entry: &dyn Entry) -> Vec<String> {
    let (declaration, array) = &FeatureFiles::of(entry).parse();
    let matrix = Matrix {
        entry,
        declaration,
        array,
    };
    let columns = matrix
        .faults()
        .flat_map(|fault| [(fault, false), (fault, true)]);
    let cells = columns.flat_map(|(fault, is_live)| matrix.column(fault, is_live));
    let cells = cells.filter(|cell| {
        generate::is_required(*cell)
            && !array.too_large.iter().any(|part| cell.extends(*part))
            && matches!(matrix.coverage(*cell), Coverage::Deep)
    });
    cells
        .map(|cell| cell.names(declaration).join(","))
        .collect()
}

/// Finds features that an instance enables but never uses, and returns `(instance, feature)` pairs.
///
/// Searches the instances that run by default, except those generated from feature combinations.
/// Each search stops after `states_max` states.
#[doc(hidden)]
pub fn unexercised(entry: &dyn Entry, states_max: usize) -> Vec<(&'static str, &'static str)> {
    let (declaration, _) = &FeatureFiles::of(entry).parse();
    let mut found = Vec::new();
    for listed in entry.instances() {
        let model = (listed.by_default && !listed.is_generated)
            .then(|| entry.model_with(&listed.flags).ok());
        let Some(model) = model.flatten() else {
            continue;
        };
        for (at, feature) in declaration.features.iter().enumerate() {
            let signs = declaration.signs(Combination::default().with(at));
            if feature.is_in(&listed.flags)
                && model.occur_together(&signs, states_max) != Some(true)
            {
                found.push((listed.instance, feature.name));
            }
        }
    }
    found
}
