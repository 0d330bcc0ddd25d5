//! Translates formulas to SMT-LIB. Generated names have prefixes, so that they cannot clash with
//! the solver's built-in names.

use std::ops::Range;

use itertools::Itertools;

use crate::specification::{Action, Formula, Kind, Statement, Term, Update};
use crate::{Element, Specification};

/// The name prefix for the relations of the state before the action.
pub(crate) const OLD: &str = "old";
/// The name prefix for the relations of the state after the action.
pub(crate) const NEW: &str = "new";

/// The name of the SMT constant for an element of a bounded sort. If the sort is ordered, the
/// script asserts that element 0 ≤ element 1 ≤ element 2, and so on.
pub(crate) fn constant(sort: usize, element: Element) -> String {
    format!("e{sort}.{element}")
}

pub(crate) fn variable(number: usize) -> String {
    format!("v{number}")
}

/// Applies `and` or `or` to any number of `parts`. SMT-LIB itself requires at least two operands.
pub(crate) fn joined(operator: &str, parts: impl IntoIterator<Item = String>) -> String {
    match &parts.into_iter().collect_vec()[..] {
        [] => (operator == "and").to_string(),
        [only] => only.clone(),
        several => format!("({operator} {})", several.join(" ")),
    }
}

/// Applies a function. SMT-LIB forbids parentheses if there are no arguments.
pub(crate) fn applied(function: &str, arguments: impl IntoIterator<Item = String>) -> String {
    match arguments.into_iter().join(" ") {
        none if none.is_empty() => function.to_owned(),
        arguments => format!("({function} {arguments})"),
    }
}

fn term(term: Term) -> String {
    match term {
        Term::Variable(number) => variable(number),
        Term::Zero(sort) => format!("zero{sort}"),
    }
}

fn bindings(variables: &[(String, usize)]) -> String {
    let binding = |(name, sort): &(String, usize)| format!("({name} sort{sort})");
    variables.iter().map(binding).join(" ")
}

const FORALL: [&str; 2] = ["forall", "and"];
const EXISTS: [&str; 2] = ["exists", "or"];

/// An SMT-LIB script. A script can describe several states, so it has one copy of each relation per
/// state. For example, `old.vote` is the relation `vote` in the state named `old`.
pub(crate) struct Script<'a> {
    specification: &'a Specification,
    sizes: Option<&'a [Element]>,
    lines: Vec<String>,
}

impl<'a> Script<'a> {
    /// Begins a script that declares the sorts and asserts the axioms.
    ///
    /// If `sizes` is given, sort `i` has at most `sizes[i]` elements, and a [`constant`] names each
    /// element. Quantifiers are then expanded over those elements, which lets a solver find models
    /// much faster.
    pub fn new(specification: &'a Specification, sizes: Option<&'a [Element]>) -> Self {
        let logic = sizes.map_or("UF", |_| "QF_UF");
        let options = format!("(set-option :produce-models true)\n(set-logic {logic})");
        let mut script = Self {
            specification,
            sizes,
            lines: vec![options],
        };
        (0..specification.sorts.len()).for_each(|sort| script.declare_sort(sort));
        script.assume(&specification.axioms, OLD);
        script
    }

    pub fn text(&self) -> String {
        self.lines.join("\n") + "\n"
    }

    pub fn initial_state(&mut self, state: &str) {
        for relation in self.relations() {
            match self.specification.is_initially_empty(relation) {
                true => self.define(state, relation, "false"),
                false => self.declare_relation(state, relation),
            }
        }
        self.assume(&self.specification.initial, state);
    }

    /// Declares a state that satisfies the invariant.
    pub fn invariant_state(&mut self, state: &str) {
        (self.relations()).for_each(|relation| self.declare_relation(state, relation));
        self.assume(&self.specification.invariant, state);
    }

    /// Asserts that `action` is enabled in the state `from`, and defines [`NEW`] as the resulting
    /// state. Call this at most once per script.
    pub fn last_step(&mut self, action: &Action, from: &str) {
        for &parameter in &action.parameters {
            let (name, sort) = self.binding(parameter);
            self.declare_constant(&name, sort);
        }
        for relation in self.relations() {
            self.define(NEW, relation, &self.updated(relation, action, from));
        }
        self.assume(&action.guards, from);
    }

    /// Declares the state `to`, which either equals `from` or results from the action.
    pub fn optional_step(&mut self, action: &Action, from: &str, to: &str) {
        // Relation names contain no hyphen, so this name cannot clash with a relation's name.
        let is_taken = format!("{to}-taken");
        self.lines.push(format!("(declare-const {is_taken} Bool)"));
        let mut parameters = Vec::new();
        for &parameter in &action.parameters {
            let (name, sort) = self.binding(parameter);
            self.declare_constant(&format!("{to}-{name}"), sort);
            parameters.push(format!("({name} {to}-{name})"));
        }
        let guards = action.guards.iter();
        let guards = joined("and", guards.map(|it| self.formula(&it.formula, from)));
        let mut parts = vec![format!("(=> {is_taken} {guards})")];
        for relation in self.relations() {
            let [before, after] = [from, to].map(|state| self.holds(state, relation));
            if action.updates.iter().all(|it| it.relation != relation) {
                self.define(to, relation, &before);
                continue;
            }
            self.declare_relation(to, relation);
            let updated = self.updated(relation, action, from);
            let equation = format!("(= {after} (ite {is_taken} {updated} {before}))");
            parts.push(self.quantified(FORALL, &self.arguments(relation), equation));
        }
        let step = joined("and", parts);
        self.assert(&match parameters.is_empty() {
            true => step,
            false => format!("(let ({}) {step})", parameters.join(" ")),
        });
    }

    /// Asserts that taking `action` in the state `from` changes the state. Call [`Self::last_step`]
    /// first, to define the resulting state, `NEW`.
    pub fn assert_change(&mut self, action: &Action, from: &str) {
        let relations = action.updates.iter().map(|it| it.relation).unique();
        let changes = relations.map(|relation| {
            let [before, after] = [from, NEW].map(|state| self.holds(state, relation));
            let differs = format!("(distinct {before} {after})");
            self.quantified(EXISTS, &self.arguments(relation), differs)
        });
        self.assert(&joined("or", changes));
    }

    /// Asserts that `relation` in `states[0]` is a subset of `relation` in `states[1]`.
    pub fn assert_subset(&mut self, relation: usize, states: [&str; 2]) {
        let [smaller, larger] = states.map(|state| self.holds(state, relation));
        let implication = format!("(=> {smaller} {larger})");
        self.assert(&self.quantified(FORALL, &self.arguments(relation), implication));
    }

    pub fn assert_two_elements(&mut self, sort: usize) {
        let both = ["x", "y"].map(|name| (name.to_owned(), sort));
        self.assert(&self.quantified(EXISTS, &both, "(distinct x y)".to_owned()));
    }
}

impl Script<'_> {
    fn relations(&self) -> Range<usize> {
        0..self.specification.relations.len()
    }

    fn assume(&mut self, statements: &[Statement], state: &str) {
        for statement in statements {
            self.assert(&self.formula(&statement.formula, state));
        }
    }

    pub fn assert(&mut self, formula: &str) {
        self.lines.push(format!("(assert {formula})"));
    }

    fn constants(&self, sort: usize) -> Vec<String> {
        let size = self.sizes.map_or(0, |sizes| sizes[sort]);
        (0..size).map(|element| constant(sort, element)).collect()
    }

    fn declare_constant(&mut self, name: &str, sort: usize) {
        (self.lines).push(format!("(declare-const {name} sort{sort})"));
        if self.sizes.is_some() {
            let constants = self.constants(sort).into_iter();
            self.assert(&joined(
                "or",
                constants.map(|it| format!("(= {name} {it})")),
            ));
        }
    }

    fn declare_sort(&mut self, sort: usize) {
        self.lines.push(format!("(declare-sort sort{sort} 0)"));
        for name in self.constants(sort) {
            (self.lines).push(format!("(declare-const {name} sort{sort})"));
        }
        match self.specification.sorts[sort].kind {
            Kind::Plain => {}
            Kind::SetOf(of) => {
                (self.lines).push(format!("(declare-fun in{sort} (sort{of} sort{sort}) Bool)"));
            }
            Kind::Ordered => self.declare_order(sort),
        }
    }

    /// Declares a total order on `sort`, with a least element.
    fn declare_order(&mut self, sort: usize) {
        let (le, zero) = (format!("le{sort}"), term(Term::Zero(sort)));
        (self.lines).push(format!("(declare-fun {le} (sort{sort} sort{sort}) Bool)"));
        self.declare_constant(&zero, sort);
        let variables = ["x", "y", "z"].map(|name| (name.to_owned(), sort));
        for (count, axiom) in [
            (1, format!("({le} {zero} x)")),
            (2, format!("(or ({le} x y) ({le} y x))")),
            (2, format!("(=> (and ({le} x y) ({le} y x)) (= x y))")),
            (3, format!("(=> (and ({le} x y) ({le} y z)) ({le} x z))")),
        ] {
            self.assert(&self.quantified(FORALL, &variables[..count], axiom));
        }
        for (lower, higher) in self.constants(sort).iter().tuple_windows() {
            self.assert(&format!("({le} {lower} {higher})"));
        }
    }

    fn declare_relation(&mut self, state: &str, relation: usize) {
        let relation = &self.specification.relations[relation];
        let sorts = relation.sorts.iter().map(|sort| format!("sort{sort}"));
        let (name, sorts) = (&relation.name, { sorts }.join(" "));
        (self.lines).push(format!("(declare-fun {state}.{name} ({sorts}) Bool)"));
    }

    fn arguments(&self, relation: usize) -> Vec<(String, usize)> {
        let sorts = self.specification.relations[relation].sorts.iter();
        (sorts
            .enumerate()
            .map(|(at, &sort)| (format!("x{at}"), sort)))
        .collect()
    }

    /// Returns a formula that is true if `relation(x0, x1, …)` holds in `state`.
    fn holds(&self, state: &str, relation: usize) -> String {
        let name = &self.specification.relations[relation].name;
        let arguments = self.arguments(relation).into_iter();
        applied(&format!("{state}.{name}"), arguments.map(|it| it.0))
    }

    /// Defines `relation(x0, x1, …)` in `state` as the formula `body`.
    fn define(&mut self, state: &str, relation: usize, body: &str) {
        let name = &self.specification.relations[relation].name;
        let arguments = bindings(&self.arguments(relation));
        (self.lines).push(format!(
            "(define-fun {state}.{name} ({arguments}) Bool {body})"
        ));
    }

    /// Returns a formula that is true if `relation(x0, x1, …)` holds after `action`.
    fn updated(&self, relation: usize, action: &Action, from: &str) -> String {
        let [removed, added] = [false, true].map(|adds| {
            let updates = action.updates.iter();
            let updates = updates.filter(|it| (it.relation, it.adds) == (relation, adds));
            joined("or", updates.map(|update| self.covers(update, from)))
        });
        let before = self.holds(from, relation);
        format!("(or {added} (and {before} (not {removed})))")
    }

    /// Returns a formula that is true if `update` adds or removes the tuple `(x0, x1, …)`.
    fn covers(&self, update: &Update, state: &str) -> String {
        let mut covers = self.formula(&update.condition, state);
        for (at, &argument) in update.arguments.iter().enumerate() {
            covers = match update.variables.iter().any(|&it| argument.is(it)) {
                true => format!("(let (({} x{at})) {covers})", term(argument)),
                false => format!("(and (= {} x{at}) {covers})", term(argument)),
            };
        }
        covers
    }

    fn binding(&self, number: usize) -> (String, usize) {
        (variable(number), self.specification.variables[number].sort)
    }

    /// Quantifies `body` over `variables`. If the sorts are bounded, expands the quantifier into a
    /// finite conjunction or disjunction with `operator`.
    fn quantified(
        &self,
        [quantifier, operator]: [&str; 2],
        variables: &[(String, usize)],
        body: String,
    ) -> String {
        if self.sizes.is_none() && !variables.is_empty() {
            return format!("({quantifier} ({}) {body})", bindings(variables));
        }
        variables.iter().fold(body, |body, (name, sort)| {
            let instance = |constant| format!("(let (({name} {constant})) {body})");
            joined(operator, self.constants(*sort).into_iter().map(instance))
        })
    }

    pub fn formula(&self, formula: &Formula, state: &str) -> String {
        let inner = |inner: &Formula| self.formula(inner, state);
        let apply =
            |function: &str, terms: &[Term]| applied(function, terms.iter().copied().map(term));
        let sort = |term: &Term| self.specification.sort_of(*term);
        let quantify = |quantifier, variables: &[usize], body: &Formula| {
            let bindings = variables.iter().map(|&it| self.binding(it)).collect_vec();
            self.quantified(quantifier, &bindings, inner(body))
        };
        match formula {
            Formula::Holds(relation, terms) => {
                let name = &self.specification.relations[*relation].name;
                apply(&format!("{state}.{name}"), terms)
            }
            Formula::Equal(one, other) => apply("=", &[*one, *other]),
            Formula::AtMost(one, other) => apply(&format!("le{}", sort(one)), &[*one, *other]),
            Formula::In(member, set) => apply(&format!("in{}", sort(set)), &[*member, *set]),
            Formula::Not(negated) => format!("(not {})", inner(negated)),
            Formula::And(parts) => joined("and", parts.iter().map(inner)),
            Formula::Or(parts) => joined("or", parts.iter().map(inner)),
            Formula::Forall(variables, body) => quantify(FORALL, variables, body),
            Formula::Exists(variables, body) => quantify(EXISTS, variables, body),
        }
    }
}
