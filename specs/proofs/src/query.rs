//! The SMT queries of a proof by induction. Each query is about one state or one step.

use itertools::Itertools;

use crate::smt::{NEW, OLD, Script, constant};
use crate::specification::{Action, Statement};
use crate::{Element, Specification};

/// A satisfiability query. It asks for a state that matches `start` and falsifies `violated`.
#[derive(Clone, Copy)]
pub(crate) struct Query<'a> {
    pub specification: &'a Specification,
    pub start: Start<'a>,
    /// The statement to falsify. If the query has an action, the statement is evaluated in the
    /// state after that action.
    pub violated: Option<&'a Statement>,
}

/// The state in which a query starts. Every variant also assumes the specification's axioms.
#[derive(Clone, Copy)]
pub(crate) enum Start<'a> {
    Initial,
    /// Any state that satisfies the invariant.
    Invariant,
    /// Any state that satisfies the invariant and the guards of this action.
    Before(&'a Action),
}

impl<'a> Query<'a> {
    pub fn action(&self) -> Option<&'a Action> {
        match self.start {
            Start::Before(action) => Some(action),
            Start::Initial | Start::Invariant => None,
        }
    }

    /// The query as SMT-LIB text, without the final `check-sat`. If `sizes` is given, it bounds the
    /// number of elements of each sort.
    pub fn script(&self, sizes: Option<&[Element]>) -> String {
        let mut script = Script::new(self.specification, sizes);
        match self.start {
            Start::Initial => script.initial_state(OLD),
            Start::Invariant | Start::Before(_) => script.invariant_state(OLD),
        }
        if let Some(action) = self.action() {
            script.last_step(action, OLD);
        }
        if let Some(Statement { formula, .. }) = self.violated {
            let state = self.action().map_or(OLD, |_| NEW);
            script.assert(&format!("(not {})", script.formula(formula, state)));
        }
        script.text()
    }

    /// Like `script`, but each SMT sort has exactly `size` elements. `size` must be at least 2.
    pub fn script_of_size(&self, size: Element) -> String {
        let sorts = self.specification.sorts.len();
        let mut script = self.script(Some(&vec![size; sorts]));
        for sort in 0..sorts {
            let constants = (0..size).map(|it| constant(sort, it)).join(" ");
            script += &format!("(assert (distinct {constants}))\n");
        }
        script
    }
}
