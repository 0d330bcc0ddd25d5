//! Parses a specification and checks its sorts. The crate's documentation describes the language.

use std::collections::BTreeMap;
use std::mem::{replace, take};

use itertools::Itertools;

use crate::specification::{
    ARITY_MAX, Action, Formula, Kind, Relation, Sort, Statement, Term, Update, Variable,
};
use crate::tokens::Tokens;
use crate::{Specification, SpecificationError};

type Parsed<T> = Result<T, SpecificationError>;

const DECLARATIONS: [&str; 9] = [
    "sort",
    "relation",
    "define",
    "axiom",
    "assumption",
    "initially",
    "action",
    "property",
    "invariant",
];

#[derive(Clone)]
enum Declared<'a> {
    Relation(usize),
    /// Holds the variable's sort, as an index into `Specification::sorts`.
    Variable(usize),
    /// A `define`: its parameters with their sorts, and the token position of its body. The parser
    /// expands each use by parsing the body again.
    Definition(Vec<(&'a str, usize)>, usize),
}

struct Parser<'a> {
    tokens: Tokens<'a>,
    result: Specification,
    declared: BTreeMap<&'a str, Declared<'a>>,
    /// Parameters and quantified variables, innermost last.
    bound: Vec<(&'a str, Term)>,
    /// The variables of the current statement that no quantifier binds.
    free: Vec<(&'a str, usize)>,
}

impl Specification {
    /// Reads a specification, and checks that all its proof obligations are decidable.
    ///
    /// # Errors
    ///
    /// If the text is malformed, or its quantifiers are not stratified.
    pub fn parse(text: &str) -> Result<Self, SpecificationError> {
        let specification = parse(text)?;
        crate::fragment::check(&specification)?;
        Ok(specification)
    }
}

fn parse(text: &str) -> Parsed<Specification> {
    let mut parser = Parser {
        tokens: Tokens::new(text),
        result: Specification::default(),
        declared: BTreeMap::new(),
        bound: Vec::new(),
        free: Vec::new(),
    };
    while !parser.tokens.peek().is_empty() {
        parser.declaration()?;
        parser.bound.clear();
    }
    Ok(parser.result)
}

/// These methods parse declarations.
impl<'a> Parser<'a> {
    fn declaration(&mut self) -> Parsed<()> {
        match self.tokens.advance() {
            "sort" => self.new_sort(),
            "relation" => self.new_relation(),
            "define" => self.definition(),
            "action" => self.action(),
            "axiom" => self.axiom(),
            "assumption" => self.assumption(),
            "initially" => self.statement().map(|it| self.result.initial.push(it)),
            "property" => self.goal().map(|it| self.result.properties.push(it)),
            "invariant" => self.goal().map(|it| self.result.invariant.push(it)),
            "require" | "remove" | "add" => {
                self.fail("an action has its `require`, `remove` and `add` in this order".into())
            }
            _ => Err(self
                .tokens
                .expected(&format!("a declaration ({})", DECLARATIONS.join(", ")))),
        }
    }

    fn fail<T>(&self, message: String) -> Parsed<T> {
        Err(self.tokens.error(message))
    }

    fn list<T>(&mut self, item: impl Fn(&mut Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        self.separated(",", item)
    }

    fn separated<T>(&mut self, by: &str, item: impl Fn(&mut Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.tokens.accept(by) {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// Parses a comma-separated list in parentheses. An empty list may omit the parentheses.
    fn parenthesised<T>(&mut self, item: impl Fn(&mut Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        if !self.tokens.accept("(") || self.tokens.accept(")") {
            return Ok(Vec::new());
        }
        let items = self.list(item)?;
        self.tokens.expect(")")?;
        Ok(items)
    }

    fn declare(&mut self, name: &'a str, meaning: Declared<'a>) -> Parsed<()> {
        match self.declared.insert(name, meaning) {
            None => Ok(()),
            Some(_) => self.fail(format!("`{name}` is declared twice")),
        }
    }

    fn sort(&mut self) -> Parsed<usize> {
        let name = self.tokens.advance();
        let sort = self.result.sorts.iter().position(|sort| sort.name == name);
        sort.ok_or_else(|| self.tokens.expected("a sort"))
    }

    fn new_sort(&mut self) -> Parsed<()> {
        let name = self.tokens.name()?.to_owned();
        if self.result.sorts.iter().any(|sort| sort.name == name) {
            return self.fail(format!("`{name}` is declared twice"));
        }
        let kind = if self.tokens.accept("ordered") {
            Kind::Ordered
        } else if self.tokens.accept("of") {
            Kind::SetOf(self.sort()?)
        } else {
            Kind::Plain
        };
        self.tokens.expect(":")?;
        for variable in self.list(|it| it.tokens.name())? {
            self.declare(variable, Declared::Variable(self.result.sorts.len()))?;
        }
        self.result.sorts.push(Sort { name, kind });
        Ok(())
    }

    fn new_relation(&mut self) -> Parsed<()> {
        let (name, sorts) = (self.tokens.name()?, self.parenthesised(Self::sort)?);
        if sorts.len() > ARITY_MAX {
            return self.fail(format!("a relation has at most {ARITY_MAX} arguments"));
        }
        // Reject sets as arguments, because the SMT solver and `Evaluator` could disagree about
        // them. The solver can treat two sets with the same members as distinct, but `Evaluator`
        // cannot.
        if (sorts.iter()).any(|sort| matches!(self.result.sorts[*sort].kind, Kind::SetOf(_))) {
            return self.fail("a relation cannot have a set as an argument".into());
        }
        self.declare(name, Declared::Relation(self.result.relations.len()))?;
        let name = name.to_owned();
        self.result.relations.push(Relation { name, sorts });
        Ok(())
    }

    fn parameters(&mut self) -> Parsed<Vec<(&'a str, usize)>> {
        let parameters = self.parenthesised(|parser| {
            let name = parser.tokens.name()?;
            parser.tokens.expect(":")?;
            Ok((name, parser.sort()?))
        })?;
        match parameters.iter().map(|(name, _)| name).duplicates().next() {
            Some(name) => self.fail(format!("`{name}` is declared twice")),
            None => Ok(parameters),
        }
    }

    fn new_variable(&mut self, name: &str, sort: usize) -> usize {
        let name = name.to_owned();
        self.result.variables.push(Variable { name, sort });
        self.result.variables.len() - 1
    }

    fn bind(&mut self, names: &[(&'a str, usize)]) -> Vec<usize> {
        let bind = |&(name, sort): &(&'a str, usize)| {
            let variable = self.new_variable(name, sort);
            self.bound.push((name, Term::Variable(variable)));
            variable
        };
        names.iter().map(bind).collect()
    }

    fn definition(&mut self) -> Parsed<()> {
        let (name, parameters) = (self.tokens.name()?, self.parameters()?);
        self.tokens.expect("=")?;
        let body = self.tokens.position;
        self.bind(&parameters);
        self.formula()?;
        if let Some((free, _)) = self.free.first() {
            return self.fail(format!("`{free}` needs a quantifier in a definition"));
        }
        self.declare(name, Declared::Definition(parameters, body))
    }

    fn axiom(&mut self) -> Parsed<()> {
        let axiom = self.statement()?;
        if axiom.formula.any(&|it| matches!(it, Formula::Holds(..))) {
            let reason = "an axiom cannot read relations, because they change";
            return self.fail(format!("{reason}: use `initially` for their first values"));
        }
        self.result.axioms.push(axiom);
        Ok(())
    }

    fn assumption(&mut self) -> Parsed<()> {
        let sentence = self.tokens.sentence()?.to_owned();
        let next = self.tokens.peek();
        if self.declared.contains_key(next) || ["not", "forall", "exists", "("].contains(&next) {
            return self.fail("an assumption has no formula: use `axiom` or `initially`".into());
        }
        self.result.assumptions.push(sentence);
        Ok(())
    }

    fn action(&mut self) -> Parsed<()> {
        let (name, parameters) = (self.tokens.name()?, self.parameters()?);
        if self.result.actions.iter().any(|it| it.name == name) {
            return self.fail(format!("`{name}` is declared twice"));
        }
        let mut action = Action {
            name: name.to_owned(),
            parameters: self.bind(&parameters),
            guards: Vec::new(),
            updates: Vec::new(),
        };
        while self.tokens.accept("require") {
            action.guards.push(self.statement()?);
        }
        for (keyword, adds) in [("remove", false), ("add", true)] {
            while self.tokens.accept(keyword) {
                action.updates.push(self.update(adds)?);
            }
        }
        self.result.actions.push(action);
        Ok(())
    }

    fn update(&mut self, adds: bool) -> Parsed<Update> {
        let Formula::Holds(relation, arguments) = self.atom()? else {
            return self.fail("an update needs a relation".into());
        };
        let condition = match self.tokens.accept("if") {
            true => self.formula()?,
            false => Formula::And(Vec::new()),
        };
        if condition.any(&|it| matches!(it, Formula::Forall(..) | Formula::Exists(..))) {
            return self.fail("the condition of an update cannot have quantifiers".into());
        }
        let mut variables = Vec::new();
        for (name, variable) in take(&mut self.free) {
            if arguments.iter().filter(|it| it.is(variable)).count() != 1 {
                return self.fail(format!("`{name}` must occur once in the updated tuple"));
            }
            variables.push(variable);
        }
        Ok(Update {
            adds,
            relation,
            arguments,
            variables,
            condition,
        })
    }

    /// Parses a property or one conjunct of the invariant. Each begins with a quoted sentence. The
    /// sentence must be unique, because counterexamples use it as a name.
    fn goal(&mut self) -> Parsed<Statement> {
        let goal = self.statement()?;
        let mut earlier = self.result.properties.iter().chain(&self.result.invariant);
        match earlier.any(|it| it.sentence == goal.sentence) {
            true => self.fail(format!("the sentence \"{}\" is used twice", goal.sentence)),
            false => Ok(goal),
        }
    }

    /// Parses a quoted description and a formula. Free variables are universally quantified.
    fn statement(&mut self) -> Parsed<Statement> {
        let sentence = self.tokens.sentence()?.to_owned();
        let mut formula = self.formula()?;
        if !self.free.is_empty() {
            let free = self.free.drain(..).map(|(_, variable)| variable);
            formula = Formula::Forall(free.collect(), Box::new(formula));
        }
        Ok(Statement { sentence, formula })
    }
}

/// These methods parse formulas, in order of increasing operator precedence.
impl<'a> Parser<'a> {
    fn formula(&mut self) -> Parsed<Formula> {
        let implies = |one: Formula, other| Formula::Or(vec![one.negated(), other]);
        let conjunction = |parser: &mut Self| parser.joined("and", Self::unary, Formula::And);
        let left = self.joined("or", conjunction, Formula::Or)?;
        if self.tokens.accept("implies") {
            return Ok(implies(left, self.formula()?));
        }
        if self.tokens.accept("iff") {
            let right = self.formula()?;
            let forwards = implies(left.clone(), right.clone());
            return Ok(Formula::And(vec![forwards, implies(right, left)]));
        }
        Ok(left)
    }

    fn joined(
        &mut self,
        operator: &str,
        part: impl Fn(&mut Self) -> Parsed<Formula>,
        join: fn(Vec<Formula>) -> Formula,
    ) -> Parsed<Formula> {
        let mut parts = self.separated(operator, part)?;
        Ok(match parts.len() {
            1 => parts.remove(0),
            _ => join(parts),
        })
    }

    fn unary(&mut self) -> Parsed<Formula> {
        if self.tokens.accept("not") {
            Ok(self.unary()?.negated())
        } else if self.tokens.accept("forall") {
            self.quantified(Formula::Forall)
        } else if self.tokens.accept("exists") {
            self.quantified(Formula::Exists)
        } else if self.tokens.accept("(") {
            let inner = self.formula()?;
            self.tokens.expect(")").map(|()| inner)
        } else {
            self.atom()
        }
    }

    /// Parses a quantifier's variables and body. The body extends as far right as possible.
    fn quantified(
        &mut self,
        quantifier: fn(Vec<usize>, Box<Formula>) -> Formula,
    ) -> Parsed<Formula> {
        let (outer, names) = (self.bound.len(), self.list(Self::declared_variable)?);
        self.tokens.expect(".")?;
        let variables = self.bind(&names);
        let body = self.formula()?;
        self.bound.truncate(outer);
        Ok(quantifier(variables, Box::new(body)))
    }

    fn declared_variable(&mut self) -> Parsed<(&'a str, usize)> {
        let name = self.tokens.name()?;
        match self.declared.get(name) {
            Some(Declared::Variable(sort)) => Ok((name, *sort)),
            _ => self.fail(format!("`{name}` is not declared, or cannot be used here")),
        }
    }

    fn atom(&mut self) -> Parsed<Formula> {
        match self.declared.get(self.tokens.peek()).cloned() {
            Some(Declared::Relation(relation)) => {
                let sorts = self.result.relations[relation].sorts.clone();
                Ok(Formula::Holds(relation, self.arguments(&sorts)?))
            }
            Some(Declared::Definition(parameters, body)) => {
                let (names, sorts): (Vec<_>, Vec<_>) = parameters.into_iter().unzip();
                let arguments = names.into_iter().zip(self.arguments(&sorts)?);
                let outer = replace(&mut self.bound, arguments.collect());
                let position = replace(&mut self.tokens.position, body);
                let expanded = self.formula();
                (self.bound, self.tokens.position) = (outer, position);
                expanded
            }
            Some(Declared::Variable(_)) | None => self.comparison(),
        }
    }

    /// Consumes a name and its arguments.
    fn arguments(&mut self, sorts: &[usize]) -> Parsed<Vec<Term>> {
        let (name, terms) = (self.tokens.advance(), self.parenthesised(Self::term)?);
        if terms.len() != sorts.len() {
            let plural = if sorts.len() == 1 { "" } else { "s" };
            return self.fail(format!("`{name}` takes {} argument{plural}", sorts.len()));
        }
        let terms = terms.into_iter().zip(sorts);
        terms
            .map(|(term, sort)| self.of_sort(term, *sort))
            .collect()
    }

    fn comparison(&mut self) -> Parsed<Formula> {
        let (left, operator) = (self.term()?, self.tokens.advance());
        if !["=", "!=", "<", "<=", ">", ">=", "in"].contains(&operator) {
            return Err(self.tokens.expected("a comparison"));
        }
        let right = self.term()?;
        let Some(sort) = right.or(left).map(|term| self.result.sort_of(term)) else {
            return self.fail("a comparison needs a variable".into());
        };
        let Sort { name, kind } = &self.result.sorts[sort];
        let (left, right) = match (operator, *kind) {
            ("in", Kind::SetOf(members)) => {
                (self.of_sort(left, members), self.of_sort(right, sort))
            }
            ("=" | "!=", Kind::Plain) | ("=" | "!=" | "<" | "<=" | ">" | ">=", Kind::Ordered) => {
                (self.of_sort(left, sort), self.of_sort(right, sort))
            }
            _ => return self.fail(format!("`{operator}` does not apply to the sort `{name}`")),
        };
        Ok(match operator {
            "=" => Formula::Equal(left?, right?),
            "!=" => Formula::Equal(left?, right?).negated(),
            "<=" => Formula::AtMost(left?, right?),
            "<" => Formula::AtMost(right?, left?).negated(),
            ">=" => Formula::AtMost(right?, left?),
            ">" => Formula::AtMost(left?, right?).negated(),
            _ => Formula::In(left?, right?),
        })
    }

    /// Parses a variable or the constant `0`, which is the least element of every ordered sort.
    /// Returns `None` for `0`, because only the caller knows which sort is meant.
    fn term(&mut self) -> Parsed<Option<Term>> {
        if self.tokens.accept("0") {
            return Ok(None);
        }
        let next = self.tokens.peek();
        let free = self
            .free
            .iter()
            .map(|&(name, it)| (name, Term::Variable(it)));
        let mut known = self.bound.iter().rev().copied().chain(free);
        if let Some((_, term)) = known.find(|(name, _)| *name == next) {
            self.tokens.advance();
            return Ok(Some(term));
        }
        let (name, sort) = self.declared_variable()?;
        let variable = self.new_variable(name, sort);
        self.free.push((name, variable));
        Ok(Some(Term::Variable(variable)))
    }

    fn of_sort(&self, term: Option<Term>, sort: usize) -> Parsed<Term> {
        let Sort { name, kind } = &self.result.sorts[sort];
        let found = match term {
            None if *kind == Kind::Ordered => return Ok(Term::Zero(sort)),
            Some(term) if self.result.sort_of(term) == sort => return Ok(term),
            Some(Term::Variable(variable)) => &self.result.variables[variable].name,
            None | Some(Term::Zero(_)) => "0",
        };
        self.fail(format!("`{found}` is not of the sort `{name}`"))
    }
}
