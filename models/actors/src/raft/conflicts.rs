//! Says in sentences how a history violates the safety properties.

use itertools::Itertools;

use super::History;

impl History {
    /// The terms with several leaders, and the indexes with several committed entries.
    pub fn conflicts(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for [(term, one), (other_term, other)] in self.leaders.facts().array_combinations() {
            if term == other_term {
                let [one, other] = [one, other].map(|id| usize::from(*id) + 1);
                lines.push(format!(
                    "Servers {one} and {other} were both elected in term {term}."
                ));
            }
        }
        for [(index, one), (other_index, other)] in self.committed.keys().array_combinations() {
            if index == other_index {
                lines.push(format!(
                    "At index {index}, entries of the terms {one} and {other} were both committed."
                ));
            }
        }
        lines
    }
}
