//! Finds a small counterexample to a proof obligation, and confirms it with the `Evaluator`.

use std::fmt::{self, Display};

use itertools::Itertools;

use crate::query::Query;
use crate::smt::{OLD, applied, constant, joined, variable};
use crate::specification::{Kind, with_arguments};
use crate::{Element, Evaluator, Solver, SolverError, Specification, State, Tuple};

/// A state that refutes a proof obligation, with the offending action if there is one. The state
/// need not be reachable.
///
/// The counterexample is minimal. No sort can be made smaller without enlarging another, and no
/// tuple can be removed from a relation.
#[derive(Clone, Debug)]
pub struct Counterexample(Vec<String>);

impl Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join("\n"))
    }
}

/// An atomic formula without variables. It refers to each element by its index in its sort.
#[derive(Clone, Copy, PartialEq)]
enum Atom {
    /// `Fact(relation, tuple)` states that `relation` contains `tuple`.
    Fact(usize, Tuple),
    /// `Member(sort, set, member)` states that `set`, an element of `sort`, contains `member`.
    Member(usize, Element, Element),
    /// `Argument(parameter, value)` states that the action's `parameter` equals `value`.
    Argument(usize, Element),
}

/// A finite first-order structure. `sizes` has each sort's size, and `atoms` lists the true atoms.
struct Model<'a> {
    query: &'a Query<'a>,
    specification: &'a Specification,
    sizes: Vec<Element>,
    atoms: Vec<Atom>,
}

/// Finds a minimal solution of `query`, which must be satisfiable. A finite solution exists because
/// the query is in effectively propositional logic (EPR).
pub(crate) fn smallest(
    query: &Query<'_>,
    solver: &Solver,
    heading: String,
) -> Result<Counterexample, SolverError> {
    let mut model = Model {
        query,
        specification: query.specification,
        sizes: vec![1; query.specification.sorts.len()],
        atoms: Vec::new(),
    };
    model.minimise_sorts(solver)?;
    model.minimise_facts(solver)?;
    Ok(Counterexample([vec![heading], model.lines()].concat()))
}

impl Model<'_> {
    fn minimise_sorts(&mut self, solver: &Solver) -> Result<(), SolverError> {
        while !solver.is_satisfiable(&self.script())? {
            self.sizes.iter_mut().for_each(|size| *size += 1);
        }
        for sort in 0..self.sizes.len() {
            while self.sizes[sort] > 1 {
                self.sizes[sort] -= 1;
                if !solver.is_satisfiable(&self.script())? {
                    self.sizes[sort] += 1;
                    break;
                }
            }
        }
        Ok(())
    }

    /// Minimises the set of true `Fact` atoms. Each round asks the solver for a solution whose
    /// facts are a strict subset of the previous solution's facts, until there is no such solution.
    fn minimise_facts(&mut self, solver: &Solver) -> Result<(), SolverError> {
        let (mut script, all) = (self.script(), self.all_atoms());
        let texts = all.iter().map(|&atom| self.text(atom)).collect_vec();
        loop {
            let values = solver.values(&script, &texts)?;
            self.atoms = (all.iter().zip(values).filter(|it| it.1).map(|it| *it.0)).collect();
            let facts = all.iter().filter(|atom| matches!(atom, Atom::Fact(..)));
            let (present, absent): (Vec<_>, _) = facts.partition(|it| self.atoms.contains(it));
            for (operator, facts) in [("and", present), ("or", absent)] {
                let facts = joined(operator, facts.into_iter().map(|&it| self.text(it)));
                script += &format!("(assert (not {facts}))\n");
            }
            if !solver.is_satisfiable(&script)? {
                return Ok(());
            }
        }
    }

    fn script(&self) -> String {
        self.query.script(Some(&self.sizes))
    }

    fn parameters(&self) -> &[usize] {
        self.query.action().map_or(&[], |it| &it.parameters)
    }

    fn all_atoms(&self) -> Vec<Atom> {
        let (mut atoms, elements) = (Vec::new(), |sort: usize| 0..self.sizes[sort]);
        for (number, relation) in self.specification.relations.iter().enumerate() {
            for tuple in (relation.sorts.iter().map(|&it| elements(it))).multi_cartesian_product() {
                let padded = std::array::from_fn(|at| tuple.get(at).copied().unwrap_or(0));
                atoms.push(Atom::Fact(number, padded));
            }
        }
        for (number, sort) in self.specification.sorts.iter().enumerate() {
            if let Kind::SetOf(members) = sort.kind {
                let pairs = elements(number).cartesian_product(elements(members));
                atoms.extend(pairs.map(|(set, member)| Atom::Member(number, set, member)));
            }
        }
        for &parameter in self.parameters() {
            let values = elements(self.specification.variables[parameter].sort);
            atoms.extend(values.map(|value| Atom::Argument(parameter, value)));
        }
        atoms
    }

    fn text(&self, atom: Atom) -> String {
        let specification = self.specification;
        match atom {
            Atom::Fact(relation, tuple) => {
                let relation = &specification.relations[relation];
                let arguments = relation.sorts.iter().zip(tuple);
                let constants = arguments.map(|(&sort, element)| constant(sort, element));
                applied(&format!("{OLD}.{}", relation.name), constants)
            }
            Atom::Member(number, set, member) => {
                let Kind::SetOf(members) = specification.sorts[number].kind else {
                    unreachable!("only sets have members");
                };
                let (member, set) = (constant(members, member), constant(number, set));
                format!("(in{number} {member} {set})")
            }
            Atom::Argument(parameter, value) => {
                let value = constant(specification.variables[parameter].sort, value);
                format!("(= {} {value})", variable(parameter))
            }
        }
    }

    /// Converts element `number` of `sort` to the evaluator's form, in which a set is a bit mask.
    fn element(&self, sort: usize, number: Element) -> Element {
        let Kind::SetOf(members) = self.specification.sorts[sort].kind else {
            return number;
        };
        let is_member = |it: &Element| self.atoms.contains(&Atom::Member(sort, number, *it));
        (0..self.sizes[members])
            .filter(is_member)
            .map(|it| 1 << it)
            .sum()
    }

    fn name(&self, sort: usize, element: Element) -> String {
        let sort = &self.specification.sorts[sort];
        let Kind::SetOf(members) = sort.kind else {
            return format!("{} {element}", sort.name);
        };
        let all = (0..self.sizes[members]).filter(|member| element >> member & 1 == 1);
        format!("{{{}}}", all.map(|it| self.name(members, it)).join(", "))
    }

    /// Formats the facts that hold in `state` but not in `other`, each prefixed with `mark`.
    fn facts(&self, mark: &str, state: &State, other: &State) -> Vec<String> {
        let mut lines = Vec::new();
        for (number, relation) in self.specification.relations.iter().enumerate() {
            let tuples = state.tuples(number).iter();
            for tuple in tuples.filter(|tuple| !other.tuples(number).contains(tuple)) {
                let arguments = relation.sorts.iter().zip(tuple);
                let names = arguments.map(|(&sort, &element)| self.name(sort, element));
                let fact = with_arguments(&relation.name, &names.collect_vec());
                lines.push(format!("    {mark}{fact}"));
            }
        }
        lines
    }

    /// Formats the counterexample, and replays it in the evaluator as a cross-check. Panics if the
    /// evaluator disagrees with the solver.
    fn lines(&self) -> Vec<String> {
        let (mut lines, mut domains) = (Vec::new(), Vec::new());
        lines.extend((!self.sizes.is_empty()).then(|| "  Elements:".to_owned()));
        for (number, sort) in self.specification.sorts.iter().enumerate() {
            let elements = (0..self.sizes[number]).map(|it| self.element(number, it));
            let names = elements.clone().map(|it| self.name(number, it)).join(", ");
            lines.push(match sort.kind {
                Kind::SetOf(_) => format!("    {}: {names}", sort.name),
                Kind::Plain | Kind::Ordered => format!("    {names}"),
            });
            domains.push((sort.name.as_str(), elements.collect_vec()));
        }
        let evaluator = Evaluator::new(self.specification.clone(), &domains);
        let (mut state, mut arguments, mut names) = (evaluator.initial(), Vec::new(), Vec::new());
        for atom in &self.atoms {
            match *atom {
                Atom::Fact(relation, mut tuple) => {
                    let sorts = &self.specification.relations[relation].sorts;
                    (tuple.iter_mut().zip(sorts)).for_each(|(it, &of)| *it = self.element(of, *it));
                    state.set(relation, tuple, true);
                }
                Atom::Argument(parameter, value) => {
                    let sort = self.specification.variables[parameter].sort;
                    arguments.push(self.element(sort, value));
                    names.push(self.name(sort, self.element(sort, value)));
                }
                Atom::Member(..) => {}
            }
        }
        let facts = self.facts("", &state, &evaluator.initial());
        lines.push(format!(
            "  State:{}",
            if facts.is_empty() { " empty" } else { "" }
        ));
        lines.extend(facts);
        let (mut next, disagree) = (state.clone(), "the solver and the evaluator disagree");
        let violated = &self
            .query
            .violated
            .expect("an obligation has a goal")
            .sentence;
        if let Some(action) = self.query.action() {
            assert!(
                !evaluator.violations(&state).contains(&&**violated),
                "{disagree}"
            );
            (evaluator.perform(&mut next, &action.name, &arguments)).expect(disagree);
            lines.push(format!(
                "  Action: {}",
                with_arguments(&action.name, &names)
            ));
            lines.extend(self.facts("removes ", &state, &next));
            lines.extend(self.facts("adds ", &next, &state));
        }
        assert!(
            evaluator.violations(&next).contains(&&**violated),
            "{disagree}"
        );
        lines
    }
}
