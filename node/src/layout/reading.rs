//! Reads a type's layout from its `Deserialize`, with one trial for each member of each type.

use std::collections::{HashMap, VecDeque};

use super::graph::{Layout, Member, Type, TypeIndex};
use super::trial::{Finding, Kind, Names, Request, Step, Trial};
use crate::panics;

/// A member stays unknown if this many combinations of fillers do not lead to it.
const ATTEMPTS_MAX: usize = 1 << 10;
/// A longer array stays unknown, because each element needs fillers for all earlier ones.
const ELEMENTS_MAX: usize = 1 << 8;

const UNKNOWN: TypeIndex = 0;
const UNIT: TypeIndex = 1;

/// Runs a trial along a path into one type.
type Run = fn(&mut Trial, &[Step]);

pub(super) fn read(run: Run) -> Layout {
    let mut reader = Reader {
        run,
        types: vec![Type::Unknown, Type::Struct(Vec::new())],
        indices: HashMap::new(),
        unread: VecDeque::new(),
    };
    let root = reader.type_at(Vec::new());
    while let Some(Unread { index, kind, path }) = reader.unread.pop_front() {
        reader.types[index] = reader.read_type(kind, &path);
    }
    let types = reader.types;
    Layout { root, types }
}

/// A type that has been found, but whose members have not.
struct Unread {
    index: TypeIndex,
    kind: Kind,
    path: Vec<Step>,
}

struct Reader {
    run: Run,
    types: Vec<Type>,
    indices: HashMap<Request, TypeIndex>,
    unread: VecDeque<Unread>,
}

fn extended(path: &[Step], step: Step) -> Vec<Step> {
    [path, &[step]].concat()
}

impl Reader {
    fn find(&self, path: &[Step]) -> Option<Finding> {
        let mut trial = Trial::default();
        for _ in 0..ATTEMPTS_MAX {
            panics::catch(|| (self.run)(&mut trial, path)).ok()?;
            if trial.finding.is_some() || !trial.backtrack() {
                break;
            }
        }
        trial.finding
    }

    fn type_at(&mut self, path: Vec<Step>) -> TypeIndex {
        let Some(Finding::Request(request)) = self.find(&path) else {
            return UNKNOWN;
        };
        *self.indices.entry(request).or_insert_with(|| {
            let (index, kind) = (self.types.len(), request.kind);
            self.types.push(Type::Unknown);
            self.unread.push_back(Unread { index, kind, path });
            index
        })
    }

    fn read_type(&mut self, kind: Kind, path: &[Step]) -> Type {
        match kind {
            Kind::Primitive(primitive) => Type::Primitive(primitive),
            Kind::List => Type::List(self.elements(path, 1)),
            Kind::Map => Type::List(self.elements(path, 2)),
            Kind::Tuple(count @ ..=ELEMENTS_MAX) => Type::Struct(self.elements(path, count)),
            Kind::Tuple(_) | Kind::Any => Type::Unknown,
            Kind::Option => {
                let some = self.type_at(extended(path, Step::Position(0)));
                let variants = vec![member(&["None"], UNIT), member(&["Some"], some)];
                Type::Enum("Option".to_owned(), variants)
            }
            Kind::Struct(names) => Type::Struct(self.fields(path, names)),
            Kind::Enum(name, names) => Type::Enum(name.to_owned(), self.variants(path, names)),
        }
    }

    fn elements(&mut self, path: &[Step], count: usize) -> Vec<Member> {
        let mut elements = Vec::new();
        let mut contents = UNIT;
        for position in 0..count {
            // An element is out of reach if an earlier one is.
            if contents != UNKNOWN {
                contents = self.type_at(extended(path, Step::Position(position)));
            }
            elements.push(member(&[], contents));
        }
        elements
    }

    fn fields(&mut self, path: &[Step], names: Names) -> Vec<Member> {
        let mut fields = Vec::new();
        for (position, names) in self.group_aliases(path, names).iter().enumerate() {
            let mut contents = self.type_at(extended(path, Step::Field(names[0])));
            // A handwritten visitor may accept only a sequence.
            if contents == UNKNOWN {
                contents = self.type_at(extended(path, Step::Position(position)));
            }
            fields.push(member(names, contents));
        }
        fields
    }

    fn variants(&mut self, path: &[Step], names: Names) -> Vec<Member> {
        let mut variants = Vec::new();
        for (position, names) in self.group_aliases(path, names).iter().enumerate() {
            let contents = self.type_at(extended(path, Step::Position(position)));
            variants.push(member(names, contents));
        }
        variants
    }

    /// Returns the names of each member. Serde lists a member's name and aliases side by side.
    fn group_aliases(&self, path: &[Step], names: Names) -> Vec<Vec<&'static str>> {
        let mut groups: Vec<Vec<&'static str>> = Vec::new();
        let mut previous = None;
        for name in names {
            let identity = match self.find(&extended(path, Step::Identify(name))) {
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
