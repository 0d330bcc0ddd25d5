//! Finds the fields in which two values differ.

use std::fmt::Debug;

use itertools::Itertools;

use super::words::{Brackets, Part, Tree};

/// A line for each changed field, such as `servers[1].term: 1 → 2`. `None` if the values have no
/// fields in common: they are scalars, or different variants.
pub fn changed_fields(old: &dyn Debug, new: &dyn Debug) -> Option<Vec<String>> {
    within("", &Tree::of(old), &Tree::of(new))
}

fn at(path: &str, old: &Tree, new: &Tree) -> Vec<String> {
    match old == new {
        true => Vec::new(),
        false => within(path, old, new).unwrap_or_else(|| vec![format!("{path}: {old} → {new}")]),
    }
}

fn node(tree: &Tree) -> Option<((&str, Brackets), &[Part])> {
    match tree {
        Tree::Leaf(_) => None,
        Tree::Node {
            name,
            brackets,
            parts,
        } => Some(((name, *brackets), parts)),
    }
}

fn within(path: &str, old: &Tree, new: &Tree) -> Option<Vec<String>> {
    let ((shape, old), (new_shape, new)) = (node(old)?, node(new)?);
    match (shape, old, new) {
        _ if shape != new_shape => None,
        (("", Brackets::Curly), ..) => Some(in_set_or_map(path, old, new)),
        // Look inside a newtype without adding an index to the field path.
        ((_, Brackets::Round), [old], [new]) => within(path, &old.value, &new.value),
        _ if old.len() != new.len() => None,
        _ => {
            let fields = old
                .iter()
                .zip(new)
                .enumerate()
                .flat_map(|(index, (old, new))| {
                    let path = match &new.label {
                        Some(field) if path.is_empty() => field.clone(),
                        Some(field) => format!("{path}.{field}"),
                        None => format!("{path}[{index}]"),
                    };
                    at(&path, &old.value, &new.value)
                });
            Some(fields.collect())
        }
    }
}

/// Describes the differences between two sets or maps. It ignores the order of their members,
/// because equal hash sets may print in different orders.
fn in_set_or_map(path: &str, old: &[Part], new: &[Part]) -> Vec<String> {
    let key = |part: &Part| part.label.clone().unwrap_or_else(|| part.value.to_string());
    let find = |parts, wanted: &str| <[Part]>::iter(parts).find(|part| key(part) == wanted);
    let member = |verb: &str, part: &Part| {
        let label = part.label.iter().map(|label| format!("{label}: ")).join("");
        let set = if path.is_empty() { "state" } else { path };
        vec![format!("{set} {verb} {label}{}", part.value)]
    };
    let keys = old.iter().chain(new).map(key).sorted().dedup();
    let lines = keys.flat_map(|key| match (find(old, &key), find(new, &key)) {
        (Some(old), Some(new)) => at(&format!("{path}[{key}]"), &old.value, &new.value),
        (Some(old), None) => member("loses", old),
        (None, Some(new)) => member("gains", new),
        (None, None) => Vec::new(),
    });
    lines.collect()
}
