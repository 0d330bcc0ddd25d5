//! Checks that every solver query is in a decidable logic: effectively propositional logic (EPR)
//! with stratified quantifier alternations.
//!
//! Skolemisation turns each existential variable into a function of the universal variables that it
//! depends on. This module builds a graph of sorts, with edges from each function's argument sorts
//! to its result sort. If the graph is acyclic, there are finitely many ground terms, so every
//! satisfiable query has a finite model.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use crate::specification::Formula;
use crate::{Specification, SpecificationError};

type Edge = (usize, usize);

struct Graph<'a> {
    specification: &'a Specification,
    /// There is an edge from sort A to sort B if a Skolem function takes an A and returns a B. Each
    /// edge maps to the description of a formula that needs such a function.
    edges: BTreeMap<Edge, &'a str>,
    /// `(variable, sorts)` for each variable in scope. For a universal variable, `sorts` holds just
    /// its own sort. For an existential one, `sorts` holds its Skolem function's argument sorts.
    scope: Vec<(usize, BTreeSet<usize>)>,
}

pub(crate) fn check(specification: &Specification) -> Result<(), SpecificationError> {
    let mut graph = Graph {
        specification,
        edges: BTreeMap::new(),
        scope: Vec::new(),
    };
    // An action's state updates need no check, because they cannot contain quantifiers.
    let guards = specification.actions.iter().flat_map(|it| &it.guards);
    let assumed = (specification.axioms.iter().chain(&specification.initial))
        .chain(guards)
        .chain(&specification.invariant);
    let refuted = (specification.invariant.iter()).chain(&specification.properties);
    for (statement, is_positive) in
        (assumed.map(|it| (it, true))).chain(refuted.map(|it| (it, false)))
    {
        graph.add(&statement.formula, is_positive, &statement.sentence);
    }
    let Some(cycle) = (0..specification.sorts.len()).find_map(|sort| graph.cycle(&[sort])) else {
        return Ok(());
    };
    let mut lines = cycle.into_iter().tuple_windows().map(|edge: Edge| {
        let [from, to] = [edge.0, edge.1].map(|sort| &specification.sorts[sort].name);
        format!("  for each {from} there is a {to}: {}", graph.edges[&edge])
    });
    Err(SpecificationError::Cycle(lines.join("\n")))
}

impl<'a> Graph<'a> {
    fn add(&mut self, formula: &Formula, is_positive: bool, sentence: &'a str) {
        match formula {
            Formula::Holds(..) | Formula::Equal(..) | Formula::AtMost(..) | Formula::In(..) => {}
            Formula::Not(inner) => self.add(inner, !is_positive, sentence),
            Formula::And(parts) | Formula::Or(parts) => {
                (parts.iter()).for_each(|part| self.add(part, is_positive, sentence));
            }
            Formula::Forall(variables, body) | Formula::Exists(variables, body) => {
                let is_universal = matches!(formula, Formula::Forall(..)) == is_positive;
                let mentioned = self.scope.iter().filter(|(it, _)| body.mentions(*it));
                let sources: BTreeSet<usize> = mentioned.flat_map(|it| &it.1).copied().collect();
                let outer = self.scope.len();
                for &variable in variables {
                    let sort = self.specification.variables[variable].sort;
                    if is_universal {
                        self.scope.push((variable, BTreeSet::from([sort])));
                    } else {
                        (self.edges).extend(sources.iter().map(|&from| ((from, sort), sentence)));
                        self.scope.push((variable, sources.clone()));
                    }
                }
                self.add(body, is_positive, sentence);
                self.scope.truncate(outer);
            }
        }
    }

    /// Searches depth-first for a cycle of sorts that begins with `path`.
    fn cycle(&self, path: &[usize]) -> Option<Vec<usize>> {
        let mut edges = self.edges.keys().filter(|it| Some(&it.0) == path.last());
        edges.find_map(|&(_, next)| {
            let longer = [path, &[next]].concat();
            match path.iter().position(|&sort| sort == next) {
                Some(0) => Some(longer),
                Some(_) => None,
                None => self.cycle(&longer),
            }
        })
    }
}
