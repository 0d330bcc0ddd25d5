//! The syntax tree of a specification. It refers to sorts, relations and variables by index.

use thiserror::Error;

/// The maximum number of arguments of a relation.
pub(crate) const ARITY_MAX: usize = 4;

/// An abstract protocol in first-order logic.
#[derive(Clone, Debug, Default)]
pub struct Specification {
    pub(crate) sorts: Vec<Sort>,
    pub(crate) relations: Vec<Relation>,
    /// All variables. Each action parameter and each quantified variable has its own index here,
    /// even if a name is reused. Substitution therefore cannot capture a variable.
    pub(crate) variables: Vec<Variable>,
    pub(crate) axioms: Vec<Statement>,
    /// Informal assumptions that are built into the actions, such as the fault model.
    pub(crate) assumptions: Vec<String>,
    /// The initial conditions. A relation starts empty unless one of them mentions it.
    pub(crate) initial: Vec<Statement>,
    pub(crate) actions: Vec<Action>,
    pub(crate) properties: Vec<Statement>,
    pub(crate) invariant: Vec<Statement>,
}

/// Why a text is not a usable specification.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
#[non_exhaustive]
pub enum SpecificationError {
    /// The syntax, a name or a sort is wrong.
    #[error("line {line}: {message}")]
    Text {
        /// The 1-based line number.
        line: usize,
        /// A description of the error.
        message: String,
    },
    /// The formulas are outside the decidable fragment, because their quantifiers form a cycle of
    /// sorts: for example, "for each A there is a B" and "for each B there is an A". The string
    /// lists the statements in the cycle.
    #[error("the quantifier alternations form a cycle, so a solver may not terminate:\n{0}")]
    Cycle(String),
}

#[derive(Clone, Debug)]
pub(crate) struct Sort {
    pub name: String,
    pub kind: Kind,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Kind {
    Plain,
    /// Totally ordered, with the least element `0`.
    Ordered,
    /// A family of subsets of another sort.
    SetOf(usize),
}

#[derive(Clone, Debug)]
pub(crate) struct Relation {
    pub name: String,
    pub sorts: Vec<usize>,
}

#[derive(Clone, Debug)]
pub(crate) struct Variable {
    pub name: String,
    pub sort: usize,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Term {
    Variable(usize),
    /// The least element of an ordered sort. Holds the sort's index.
    Zero(usize),
}

#[derive(Clone, Debug)]
pub(crate) enum Formula {
    Holds(usize, Vec<Term>),
    Equal(Term, Term),
    AtMost(Term, Term),
    In(Term, Term),
    Not(Box<Formula>),
    And(Vec<Formula>),
    Or(Vec<Formula>),
    Forall(Vec<usize>, Box<Formula>),
    Exists(Vec<usize>, Box<Formula>),
}

/// A formula, and the sentence that describes it in reports.
#[derive(Clone, Debug)]
pub(crate) struct Statement {
    pub sentence: String,
    pub formula: Formula,
}

/// A guarded transition. Its guards and updates are evaluated in the state before the action. If
/// the updates both add a tuple to a relation and remove it, the tuple ends up in the relation.
#[derive(Clone, Debug)]
pub(crate) struct Action {
    pub name: String,
    pub parameters: Vec<usize>,
    pub guards: Vec<Statement>,
    pub updates: Vec<Update>,
}

/// Adds tuples to `relation`, or removes them if `adds` is false. Each assignment to `variables`
/// that satisfies `condition` yields one tuple: the values of `arguments`.
#[derive(Clone, Debug)]
pub(crate) struct Update {
    pub adds: bool,
    pub relation: usize,
    pub arguments: Vec<Term>,
    /// The variables that the update ranges over. Each occurs exactly once in `arguments`.
    pub variables: Vec<usize>,
    /// The update applies to the values of `variables` that satisfy this quantifier-free formula.
    pub condition: Formula,
}

impl Specification {
    /// The descriptions of the axioms, which a proof assumes.
    pub fn axioms(&self) -> impl Iterator<Item = &str> {
        self.axioms.iter().map(|it| it.sentence.as_str())
    }

    /// The descriptions of the axioms, followed by the informal assumptions.
    pub fn assumptions(&self) -> impl Iterator<Item = &str> {
        (self.axioms()).chain(self.assumptions.iter().map(String::as_str))
    }

    /// The descriptions of the initial conditions.
    pub fn initial_conditions(&self) -> impl Iterator<Item = &str> {
        self.initial.iter().map(|it| it.sentence.as_str())
    }

    /// The descriptions of the properties.
    pub fn properties(&self) -> impl Iterator<Item = &str> {
        self.properties.iter().map(|it| it.sentence.as_str())
    }

    /// The name of each action, with the names of its parameters' sorts.
    #[doc(hidden)]
    pub fn actions(&self) -> impl Iterator<Item = (&str, Vec<&str>)> {
        self.actions.iter().map(|action| {
            let sorts = action.parameters.iter().map(|&it| self.sort_name(it));
            (action.name.as_str(), sorts.collect())
        })
    }

    /// Removes each guard whose description contains `text`, and returns those descriptions.
    pub fn remove_guards(&mut self, text: &str) -> Vec<String> {
        let guards = self.actions.iter_mut().map(|action| &mut action.guards);
        let removed = guards.flat_map(|all| all.extract_if(.., |it| it.sentence.contains(text)));
        removed.map(|guard| guard.sentence).collect()
    }

    pub(crate) fn is_initially_empty(&self, relation: usize) -> bool {
        !self.initial.iter().any(|it| it.formula.reads(relation))
    }

    pub(crate) fn sort_of(&self, term: Term) -> usize {
        match term {
            Term::Variable(variable) => self.variables[variable].sort,
            Term::Zero(sort) => sort,
        }
    }

    pub(crate) fn sort_name(&self, variable: usize) -> &str {
        &self.sorts[self.variables[variable].sort].name
    }
}

impl Action {
    pub fn affects(&self, formula: &Formula) -> bool {
        self.updates.iter().any(|it| formula.reads(it.relation))
    }
}

impl Formula {
    pub fn negated(self) -> Self {
        Self::Not(Box::new(self))
    }

    pub fn any(&self, test: &dyn Fn(&Self) -> bool) -> bool {
        test(self)
            || match self {
                Self::Holds(..) | Self::Equal(..) | Self::AtMost(..) | Self::In(..) => false,
                Self::Not(inner) | Self::Forall(_, inner) | Self::Exists(_, inner) => {
                    inner.any(test)
                }
                Self::And(parts) | Self::Or(parts) => parts.iter().any(|part| part.any(test)),
            }
    }

    pub fn reads(&self, relation: usize) -> bool {
        self.any(&|part| matches!(part, Self::Holds(read, _) if *read == relation))
    }

    pub fn mentions(&self, variable: usize) -> bool {
        self.any(&|part| match part {
            Self::Holds(_, terms) => terms.iter().any(|term| term.is(variable)),
            Self::Equal(one, other) | Self::AtMost(one, other) | Self::In(one, other) => {
                one.is(variable) || other.is(variable)
            }
            _ => false,
        })
    }
}

pub(crate) fn with_arguments(name: &str, arguments: &[String]) -> String {
    match arguments {
        [] => name.to_owned(),
        _ => format!("{name}({})", arguments.join(", ")),
    }
}

impl Term {
    pub fn is(self, variable: usize) -> bool {
        matches!(self, Self::Variable(own) if own == variable)
    }
}
