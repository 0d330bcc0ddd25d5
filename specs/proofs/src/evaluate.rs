//! Evaluates a specification on finite states, by enumeration.

use std::sync::Arc;

use itertools::Itertools;

use crate::Specification;
use crate::specification::{ARITY_MAX, Action, Formula, Kind, Statement, Term, with_arguments};

/// An element of a sort. Elements of an ordered sort compare as integers. An element that is a set,
/// such as a quorum, is a bit mask of its members.
pub type Element = u32;

/// The arguments of a relation, padded with zeros.
pub type Tuple = [Element; ARITY_MAX];

/// A state of a specification. For each relation, it lists the argument tuples for which the
/// relation is true, in ascending order. Successive states share the lists that do not change.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct State(Vec<Arc<Vec<Tuple>>>);

impl State {
    pub(crate) fn set(&mut self, relation: usize, tuple: Tuple, holds: bool) {
        let tuples = &mut self.0[relation];
        match (tuples.binary_search(&tuple), holds) {
            (Err(at), true) => Arc::make_mut(tuples).insert(at, tuple),
            (Ok(at), false) => drop(Arc::make_mut(tuples).remove(at)),
            (Ok(_), true) | (Err(_), false) => {}
        }
    }

    pub(crate) fn tuples(&self, relation: usize) -> &[Tuple] {
        &self.0[relation]
    }
}

/// Performs the actions of a specification. The methods take actions and relations by name, and
/// panic if the specification has no such name.
#[derive(Debug)]
pub struct Evaluator {
    specification: Specification,
    /// For each sort, its elements, or `None` if the sort is unbounded.
    fixed: Vec<Option<Vec<Element>>>,
}

impl Evaluator {
    /// Creates an evaluator in which each sort in `fixed` has exactly the listed elements.
    ///
    /// Every other sort is unbounded. A quantifier over such a sort covers the elements that occur
    /// in the state or in the action's arguments, plus one fresh element that is larger than those.
    /// If the sort is ordered, the quantifier covers every element from 0 to the fresh one.
    ///
    /// # Panics
    ///
    /// If the elements of a sort are sets, and `fixed` lacks that sort or the sort of the sets'
    /// members. For example, if quorums are sets of nodes, `fixed` must list quorums and nodes.
    pub fn new(specification: Specification, fixed: &[(&str, Vec<Element>)]) -> Self {
        let mut by_sort = vec![None; specification.sorts.len()];
        for (name, elements) in fixed {
            let sort = specification.sorts.iter().position(|it| it.name == *name);
            by_sort[sort.unwrap_or_else(|| panic!("no sort {name}"))] = Some(elements.clone());
        }
        for (sort, elements) in specification.sorts.iter().zip(&by_sort) {
            if let Kind::SetOf(members) = sort.kind {
                let is_fixed = elements.is_some() && by_sort[members].is_some();
                assert!(is_fixed, "{} and its members must be fixed", sort.name);
            }
        }
        Self {
            specification,
            fixed: by_sort,
        }
    }

    /// The state in which all relations are empty. Use [`Self::violated_axiom`] to check that it
    /// satisfies the specification's initial conditions.
    pub fn initial(&self) -> State {
        State(vec![Arc::default(); self.specification.relations.len()])
    }

    /// The tuples of a relation that begin with `prefix`, in ascending order.
    pub fn tuples<'a>(&self, state: &'a State, relation: &str, prefix: &[Element]) -> &'a [Tuple] {
        let number = (self.specification.relations.iter()).position(|it| it.name == relation);
        let all = state.tuples(number.unwrap_or_else(|| panic!("no relation {relation}")));
        let rest = &all[all.partition_point(|tuple| tuple[..prefix.len()] < *prefix)..];
        &rest[..rest.partition_point(|tuple| tuple.starts_with(prefix))]
    }

    /// Applies `rename`, which must be a permutation, to each element of `sort` in `state`.
    pub fn renamed(&self, state: &State, sort: &str, rename: &dyn Fn(Element) -> Element) -> State {
        let mut renamed = state.clone();
        for (relation, tuples) in self.specification.relations.iter().zip(&mut renamed.0) {
            for (column, &of) in relation.sorts.iter().enumerate() {
                if self.specification.sorts[of].name == sort {
                    let tuples = Arc::make_mut(tuples);
                    for tuple in tuples.iter_mut() {
                        tuple[column] = rename(tuple[column]);
                    }
                    tuples.sort_unstable();
                }
            }
        }
        renamed
    }

    /// Performs an action. Trailing arguments may be omitted: the evaluator then takes the first
    /// values that satisfy all guards.
    ///
    /// # Errors
    ///
    /// If the action is not enabled. The error describes the first guard that cannot hold together
    /// with the guards before it. `state` is left unchanged.
    pub fn perform(
        &self,
        state: &mut State,
        action: &str,
        arguments: &[Element],
    ) -> Result<(), &str> {
        let action = self.action(action);
        let (given, omitted) = action.parameters.split_at(arguments.len());
        let domains = self.domains(state, given.iter().zip(arguments));
        let mut valuation = self.valuation(state, &domains);
        for (&parameter, &argument) in given.iter().zip(arguments) {
            valuation.values[parameter] = argument;
        }
        let mut passed_max = 0;
        let is_enabled = valuation.any(omitted, &mut |valuation| {
            let guards = action.guards.iter();
            let passed = guards.take_while(|it| valuation.holds(&it.formula)).count();
            passed_max = passed_max.max(passed);
            passed == action.guards.len()
        });
        if !is_enabled {
            return Err(&action.guards[passed_max].sentence);
        }
        let mut next = state.clone();
        for update in &action.updates {
            valuation.any(&update.variables, &mut |valuation| {
                if valuation.holds(&update.condition) {
                    next.set(
                        update.relation,
                        valuation.tuple(&update.arguments),
                        update.adds,
                    );
                }
                false
            });
        }
        *state = next;
        Ok(())
    }

    /// Formats `action` with its `arguments`. There may be fewer arguments than the action has
    /// parameters. `element` formats one argument, given the name of its sort and its value.
    pub fn describe(
        &self,
        action: &str,
        arguments: &[Element],
        element: &dyn Fn(&str, Element) -> String,
    ) -> String {
        let arguments = self.action(action).parameters.iter().zip(arguments);
        let named = arguments.map(|(&it, &value)| element(self.specification.sort_name(it), value));
        with_arguments(action, &named.collect_vec())
    }

    /// Formats each tuple of each relation in `state`. `element` is as in [`Self::describe`].
    pub fn describe_state(
        &self,
        state: &State,
        element: &dyn Fn(&str, Element) -> String,
    ) -> Vec<String> {
        let mut facts = Vec::new();
        for (relation, tuples) in self.specification.relations.iter().zip(&state.0) {
            for tuple in tuples.iter() {
                let typed = relation.sorts.iter().zip(tuple);
                let named =
                    typed.map(|(&sort, &it)| element(&self.specification.sorts[sort].name, it));
                facts.push(with_arguments(&relation.name, &named.collect_vec()));
            }
        }
        facts
    }

    /// Checks the axioms, and then the initial conditions, in the state [`Self::initial`]. Returns
    /// the description of the first one that is violated.
    pub fn violated_axiom(&self) -> Option<&str> {
        let both = [&self.specification.axioms, &self.specification.initial];
        (both.into_iter()).find_map(|it| self.violated(&self.initial(), it).next())
    }

    /// Returns the descriptions of the invariant conjuncts and properties that `state` violates.
    #[doc(hidden)]
    pub fn violations(&self, state: &State) -> Vec<&str> {
        let both = [
            &self.specification.invariant,
            &self.specification.properties,
        ];
        (both.into_iter().flat_map(|it| self.violated(state, it))).collect()
    }

    fn violated<'a>(&self, state: &State, all: &'a [Statement]) -> std::vec::IntoIter<&'a str> {
        let domains = self.domains(state, [].into_iter());
        let mut valuation = self.valuation(state, &domains);
        let violated = all.iter().filter(|it| !valuation.holds(&it.formula));
        violated
            .map(|it| it.sentence.as_str())
            .collect_vec()
            .into_iter()
    }

    fn action(&self, name: &str) -> &Action {
        let action = self.specification.actions.iter().find(|it| it.name == name);
        action.unwrap_or_else(|| panic!("no action {name}"))
    }

    /// The elements over which the variables of each sort range.
    fn domains<'a>(
        &self,
        state: &State,
        arguments: impl Iterator<Item = (&'a usize, &'a Element)>,
    ) -> Vec<Vec<Element>> {
        let specification = &self.specification;
        let mut domains = vec![Vec::new(); specification.sorts.len()];
        let mut mention = |sort: usize, element| {
            if !domains[sort].contains(&element) {
                domains[sort].push(element);
            }
        };
        arguments.for_each(|(&it, &element)| mention(specification.variables[it].sort, element));
        for (relation, tuples) in specification.relations.iter().zip(&state.0) {
            for tuple in tuples.iter() {
                (relation.sorts.iter().zip(tuple)).for_each(|(&sort, &it)| mention(sort, it));
            }
        }
        for (sort, domain) in domains.iter_mut().enumerate() {
            let fresh = domain.iter().max().unwrap_or(&0) + 1;
            match &self.fixed[sort] {
                Some(fixed) => {
                    let (is_within, name) = (
                        domain.iter().all(|it| fixed.contains(it)),
                        &specification.sorts[sort].name,
                    );
                    assert!(is_within, "the sort {name} lacks one of {domain:?}");
                    domain.clone_from(fixed);
                }
                None if specification.sorts[sort].kind == Kind::Ordered => {
                    *domain = (0..=fresh).collect();
                }
                None => domain.push(fresh),
            }
        }
        domains
    }

    fn valuation<'a>(&'a self, state: &'a State, domains: &'a [Vec<Element>]) -> Valuation<'a> {
        Valuation {
            specification: &self.specification,
            state,
            domains,
            values: vec![0; self.specification.variables.len()],
        }
    }
}

struct Valuation<'a> {
    specification: &'a Specification,
    state: &'a State,
    domains: &'a [Vec<Element>],
    values: Vec<Element>,
}

impl Valuation<'_> {
    fn value(&self, term: Term) -> Element {
        match term {
            Term::Variable(variable) => self.values[variable],
            Term::Zero(_) => 0,
        }
    }

    fn tuple(&self, terms: &[Term]) -> Tuple {
        std::array::from_fn(|at| terms.get(at).map_or(0, |&term| self.value(term)))
    }

    /// Searches for values of `variables` that pass `test`, and leaves them in `self.values`.
    fn any(&mut self, variables: &[usize], test: &mut dyn FnMut(&mut Self) -> bool) -> bool {
        let Some((&first, rest)) = variables.split_first() else {
            return test(self);
        };
        let domain = &self.domains[self.specification.variables[first].sort];
        domain.iter().any(|&element| {
            self.values[first] = element;
            self.any(rest, test)
        })
    }

    fn holds(&mut self, formula: &Formula) -> bool {
        match formula {
            Formula::Holds(relation, terms) => {
                let tuples = self.state.tuples(*relation);
                tuples.binary_search(&self.tuple(terms)).is_ok()
            }
            Formula::Equal(one, other) => self.value(*one) == self.value(*other),
            Formula::AtMost(one, other) => self.value(*one) <= self.value(*other),
            Formula::In(member, set) => self.value(*set) >> self.value(*member) & 1 == 1,
            Formula::Not(inner) => !self.holds(inner),
            Formula::And(parts) => parts.iter().all(|part| self.holds(part)),
            Formula::Or(parts) => parts.iter().any(|part| self.holds(part)),
            Formula::Forall(variables, body) => !self.any(variables, &mut |it| !it.holds(body)),
            Formula::Exists(variables, body) => self.any(variables, &mut |it| it.holds(body)),
        }
    }
}
