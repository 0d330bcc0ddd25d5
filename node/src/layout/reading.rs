//! Reads a type's layout from its `Deserialize`, with one trial for each member of each type.

use std::collections::{HashMap, VecDeque};

use super::graph::{Layout, Member, Type, TypeIndex};
use super::trial::{Finding, Kind, Names, Request, Sample, Step, Trial};
use crate::panics;

/// A member stays unknown if this many combinations of fillers do not lead to it.
const ATTEMPTS_MAX: usize = 1 << 10;
/// A longer array stays unknown, because each element needs fillers for all earlier ones.
const ELEMENTS_MAX: usize = 1 << 8;

const UNKNOWN: TypeIndex = 0;
const UNIT: TypeIndex = 1;
const ANY: TypeIndex = 2;

/// Runs a trial along a path into one type.
pub(super) type Run = fn(&mut Trial<'_>, &[Step]);

/// A part that stays unknown. In a tuple, so do all later fields.
pub(super) struct Unreadable {
    pub(super) place: String,
    /// The type before it, which has accepted no sample.
    pub(super) rejecting: Option<&'static str>,
}

/// `root` is the name of the outermost place.
pub(super) fn read(root: String, run: Run, samples: &[Sample]) -> (Layout, Vec<Unreadable>) {
    let mut reader = Reader {
        run,
        samples,
        types: vec![Type::Unknown, Type::Struct(Vec::new()), Type::Any],
        indices: HashMap::new(),
        unread: VecDeque::new(),
        unreadable: Vec::new(),
    };
    let root = reader.type_at(Route {
        path: Vec::new(),
        place: root,
    });
    while let Some(Unread { index, kind, route }) = reader.unread.pop_front() {
        reader.types[index] = reader.read_type(kind, &route);
    }
    let types = reader.types;
    (Layout { root, types }, reader.unreadable)
}

/// The way to a type, as a trial follows it and as an error shows it.
struct Route {
    path: Vec<Step>,
    place: String,
}

impl Route {
    fn then(&self, step: Step, shown: &str) -> Self {
        Self {
            path: extended(&self.path, step),
            place: format!("{}{shown}", self.place),
        }
    }
}

/// A type that has been found, but whose members have not.
struct Unread {
    index: TypeIndex,
    kind: Kind,
    route: Route,
}

struct Reader<'a> {
    run: Run,
    samples: &'a [Sample],
    types: Vec<Type>,
    indices: HashMap<Request, TypeIndex>,
    unread: VecDeque<Unread>,
    unreadable: Vec<Unreadable>,
}

fn extended(path: &[Step], step: Step) -> Vec<Step> {
    [path, &[step]].concat()
}

impl<'a> Reader<'a> {
    fn run_trial(&self, path: &[Step]) -> Trial<'a> {
        let mut trial = Trial::new(self.samples);
        for _ in 0..ATTEMPTS_MAX {
            let has_panicked = panics::catch(|| (self.run)(&mut trial, path)).is_err();
            if has_panicked || trial.finding.is_some() || !trial.backtrack() {
                break;
            }
        }
        trial
    }

    fn type_at(&mut self, route: Route) -> TypeIndex {
        let trial = self.run_trial(&route.path);
        let Some(Finding::Request(request)) = trial.finding else {
            let (place, rejecting) = (route.place, trial.rejecting);
            self.unreadable.push(Unreadable { place, rejecting });
            return UNKNOWN;
        };
        if request.kind == Kind::Any {
            return ANY;
        }
        *self.indices.entry(request).or_insert_with(|| {
            let (index, kind) = (self.types.len(), request.kind);
            self.types.push(Type::Unknown);
            self.unread.push_back(Unread { index, kind, route });
            index
        })
    }

    fn read_type(&mut self, kind: Kind, route: &Route) -> Type {
        match kind {
            Kind::Any => Type::Any,
            Kind::Primitive(primitive) => Type::Primitive(primitive),
            Kind::List => Type::List(self.elements(route, "[]", 1)),
            Kind::Map => Type::List(self.elements(route, "[]", 2)),
            Kind::Tuple(name, count @ ..=ELEMENTS_MAX) => {
                struct_of(name, self.elements(route, "", count))
            }
            Kind::Tuple(..) => {
                let (place, rejecting) = (route.place.clone(), None);
                self.unreadable.push(Unreadable { place, rejecting });
                Type::Unknown
            }
            Kind::Option => {
                let some = self.type_at(route.then(Step::Position(0), ".Some"));
                let variants = vec![member(&["None"], UNIT), member(&["Some"], some)];
                Type::Enum("Option".to_owned(), variants)
            }
            Kind::Struct(name, names) => struct_of(name, self.fields(route, names)),
            Kind::Enum(name, names) => Type::Enum(name.to_owned(), self.variants(route, names)),
        }
    }

    fn elements(&mut self, route: &Route, brackets: &str, count: usize) -> Vec<Member> {
        let mut elements = Vec::new();
        let mut contents = UNIT;
        for position in 0..count {
            // An element is out of reach if an earlier one is, or has no values.
            if contents != UNKNOWN && contents != ANY {
                let shown = match count {
                    1 => brackets.to_owned(),
                    _ => format!("{brackets}.{position}"),
                };
                contents = self.type_at(route.then(Step::Position(position), &shown));
            }
            elements.push(member(&[], contents));
        }
        elements
    }

    fn fields(&mut self, route: &Route, names: Names) -> Vec<Member> {
        let mut fields = Vec::new();
        for (position, names) in self.group_aliases(&route.path, names).iter().enumerate() {
            let shown = format!(".{}", names.join("/"));
            let mut field = route.then(Step::Field(names[0]), &shown);
            // A handwritten visitor may accept only a sequence.
            if self.run_trial(&field.path).finding.is_none() {
                field = route.then(Step::Position(position), &shown);
            }
            fields.push(member(names, self.type_at(field)));
        }
        fields
    }

    fn variants(&mut self, route: &Route, names: Names) -> Vec<Member> {
        let mut variants = Vec::new();
        for (position, names) in self.group_aliases(&route.path, names).iter().enumerate() {
            let shown = format!(".{}", names.join("/"));
            let contents = self.type_at(route.then(Step::Position(position), &shown));
            variants.push(member(names, contents));
        }
        variants
    }

    /// Returns the names of each member. Serde lists a member's name and aliases side by side.
    fn group_aliases(&self, path: &[Step], names: Names) -> Vec<Vec<&'static str>> {
        let mut groups: Vec<Vec<&'static str>> = Vec::new();
        let mut previous = None;
        for name in names {
            let identity = match self
                .run_trial(&extended(path, Step::Identify(name)))
                .finding
            {
                Some(Finding::Identity(identity)) => identity,
                _ => None,
            };
            let is_alias = identity.is_some() && identity == previous;
            match groups.last_mut() {
                // A name that two members share has the identity of the first.
                Some(group) if is_alias && !group.contains(name) => group.push(name),
                _ => groups.push(vec![name]),
            }
            previous = identity;
        }
        groups
    }
}

fn member(names: &[&str], contents: TypeIndex) -> Member {
    let names = names.iter().map(|name| (*name).to_owned()).collect();
    Member { names, contents }
}

fn struct_of(name: &str, fields: Vec<Member>) -> Type {
    match name {
        "" => Type::Struct(fields),
        name => Type::Named(name.to_owned(), fields),
    }
}
