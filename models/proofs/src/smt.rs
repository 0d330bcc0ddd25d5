//! Translates queries to SMT-LIB. Names have prefixes, so they never clash with a solver's own.

use itertools::Itertools;

use crate::specification::{Action, Formula, Kind, Statement, Term, Update};
use crate::{Element, Specification};

/// A question for a solver: is there a structure with all these features?
#[derive(Clone, Copy)]
pub(crate) struct Query<'a> {
    pub specification: &'a Specification,
    pub start: Start<'a>,
    /// A statement that is false, after the action if there is one.
    pub violated: Option<&'a Statement>,
}

/// The state of a query. The axioms hold in every case.
#[derive(Clone, Copy)]
pub(crate) enum Start<'a> {
    Initial,
    /// Any state that satisfies the invariant.
    Invariant,
    /// Any state that satisfies the invariant and the guards of this action.
    Before(&'a Action),
}

/// The prefix of a relation before the action.
pub(crate) const OLD: &str = "old";
/// The prefix of a relation after the action.
const NEW: &str = "new";

impl<'a> Query<'a> {
    pub fn action(&self) -> Option<&'a Action> {
        match self.start {
            Start::Before(action) => Some(action),
            Start::Initial | Start::Invariant => None,
        }
    }

    /// The declarations and assertions, without `check-sat`.
    ///
    /// With `sizes`, each sort has at most so many elements, and each element has a [`constant`].
    /// The quantifiers are then expanded, which lets a solver find models much faster.
    pub fn script(&self, sizes: Option<&[Element]>) -> String {
        let specification = self.specification;
        let logic = sizes.map_or("UF", |_| "QF_UF");
        let mut script = Script {
            specification,
            sizes,
            lines: vec![format!(
                "(set-option :produce-models true)\n(set-logic {logic})"
            )],
        };
        (0..specification.sorts.len()).for_each(|sort| script.declare_sort(sort));
        let mut assumed = specification.axioms.iter().collect_vec();
        let relations = 0..specification.relations.len();
        if let Start::Initial = self.start {
            (relations.clone()).for_each(|relation| script.define(OLD, relation, "false"));
        } else {
            (relations.clone()).for_each(|relation| script.declare_relation(relation));
            assumed.extend(&specification.invariant);
        }
        if let Some(action) = self.action() {
            for &parameter in &action.parameters {
                let (name, sort) = script.binding(parameter);
                script.declare_constant(&name, sort);
            }
            relations.for_each(|relation| script.define_updated(relation, action));
            assumed.extend(&action.guards);
        }
        for statement in assumed {
            script.assert(&script.formula(&statement.formula, OLD));
        }
        if let Some(Statement { formula, .. }) = self.violated {
            let state = self.action().map_or(OLD, |_| NEW);
            script.assert(&format!("(not {})", script.formula(formula, state)));
        }
        script.lines.join("\n") + "\n"
    }

    /// The script in which each sort has exactly `size` elements, which is at least 2.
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

/// The name of a numbered element. Those of an ordered sort are in ascending order.
pub(crate) fn constant(sort: usize, element: Element) -> String {
    format!("e{sort}.{element}")
}

pub(crate) fn variable(number: usize) -> String {
    format!("v{number}")
}

/// Applies `and` or `or`, which SMT-LIB defines only for two or more operands.
pub(crate) fn joined(operator: &str, parts: impl IntoIterator<Item = String>) -> String {
    match &parts.into_iter().collect_vec()[..] {
        [] => (operator == "and").to_string(),
        [only] => only.clone(),
        several => format!("({operator} {})", several.join(" ")),
    }
}

fn term(term: Term) -> String {
    match term {
        Term::Variable(number) => variable(number),
        Term::Zero(sort) => format!("zero{sort}"),
    }
}

struct Script<'a> {
    specification: &'a Specification,
    sizes: Option<&'a [Element]>,
    lines: Vec<String>,
}

impl Script<'_> {
    fn assert(&mut self, formula: &str) {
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

    /// A total order with a least element.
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
            self.assert(&self.quantified(["forall", "and"], &variables[..count], axiom));
        }
        for (lower, higher) in self.constants(sort).iter().tuple_windows() {
            self.assert(&format!("({le} {lower} {higher})"));
        }
    }

    fn declare_relation(&mut self, relation: usize) {
        let relation = &self.specification.relations[relation];
        let sorts = relation.sorts.iter().map(|sort| format!("sort{sort}"));
        let (name, sorts) = (&relation.name, { sorts }.join(" "));
        (self.lines).push(format!("(declare-fun {OLD}.{name} ({sorts}) Bool)"));
    }

    /// Defines a relation. The body refers to its arguments as `x0`, `x1` and so on.
    fn define(&mut self, state: &str, relation: usize, body: &str) {
        let relation = &self.specification.relations[relation];
        let sorts = relation.sorts.iter().enumerate();
        let mut arguments = sorts.map(|(at, sort)| format!("(x{at} sort{sort})"));
        let (name, arguments) = (&relation.name, arguments.join(" "));
        (self.lines).push(format!(
            "(define-fun {state}.{name} ({arguments}) Bool {body})"
        ));
    }

    fn define_updated(&mut self, relation: usize, action: &Action) {
        let [removed, added] = [false, true].map(|adds| {
            let updates = action.updates.iter();
            let updates = updates.filter(|it| (it.relation, it.adds) == (relation, adds));
            joined("or", updates.map(|update| self.covers(update)))
        });
        let own = &self.specification.relations[relation];
        let arguments = (0..own.sorts.len()).map(|at| format!("x{at}")).join(" ");
        let kept = format!("(and ({OLD}.{} {arguments}) (not {removed}))", own.name);
        self.define(NEW, relation, &format!("(or {added} {kept})"));
    }

    /// Whether an update applies to the tuple `x0`, `x1` and so on.
    fn covers(&self, update: &Update) -> String {
        let mut covers = self.formula(&update.condition, OLD);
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

    /// The first argument has the quantifier, and the operator that it expands to.
    fn quantified(
        &self,
        [quantifier, operator]: [&str; 2],
        variables: &[(String, usize)],
        body: String,
    ) -> String {
        if self.sizes.is_none() {
            let mut bindings =
                (variables.iter()).map(|(name, sort)| format!("({name} sort{sort})"));
            return format!("({quantifier} ({}) {body})", bindings.join(" "));
        }
        variables.iter().fold(body, |body, (name, sort)| {
            let instance = |constant| format!("(let (({name} {constant})) {body})");
            joined(operator, self.constants(*sort).into_iter().map(instance))
        })
    }

    fn formula(&self, formula: &Formula, state: &str) -> String {
        let inner = |inner: &Formula| self.formula(inner, state);
        let apply = |function: &str, terms: &[Term]| {
            format!("({function} {})", terms.iter().copied().map(term).join(" "))
        };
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
            Formula::Forall(variables, body) => quantify(["forall", "and"], variables, body),
            Formula::Exists(variables, body) => quantify(["exists", "or"], variables, body),
        }
    }
}
