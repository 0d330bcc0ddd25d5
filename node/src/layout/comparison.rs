//! Checks that a later layout follows from an earlier one by edits that are known to be harmless:
//!
//! * A variant is appended.
//! * An integer is widened within its encoding, or a list of `u8` becomes bytes.
//! * Adjacent fields are grouped, and keep their names. A newtype is added or removed.
//! * A variant or a field is renamed, and an alias or a statement says so. A change of only case
//!   and separators needs neither.
//! * A type gets a new name, and its old one is gone.
//!
//! All edits must have one direction. Otherwise `(u32, u64)` could become `(u64, u32)`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::flattening::{FIELDS_MAX, Part, Parts, TooLarge};
use super::graph::{Label, Layout, Member, Primitive, Type, TypeIndex};

/// The renamings that a user has stated, each as the old and the new name.
pub(super) type Renames = BTreeSet<(String, String)>;

/// An edit that is not known to be harmless.
pub(super) struct Difference {
    place: String,
    /// What each layout has at that place.
    earlier: String,
    later: String,
    /// How to proceed if the edit is harmless after all.
    advice: String,
}

impl Difference {
    fn new(place: &str, earlier: impl Into<String>, later: impl Into<String>) -> Self {
        Self {
            place: place.to_owned(),
            earlier: earlier.into(),
            later: later.into(),
            advice: String::new(),
        }
    }

    /// `kind` is "variant", "field" or "type". Each side has a name with its aliases.
    fn of_names(place: &str, kind: &str, old: &[String], new: &[String]) -> Self {
        let [earlier, later] = [old, new].map(|it| format!("the {kind} `{}`", it.join("/")));
        let (old, new) = (&old[0], &new[0]);
        let advice = format!(
            ". Only if `{new}` is the old `{old}` under a new name, state that with \
             `renamed({old:?}, {new:?})`"
        );
        Self {
            advice,
            ..Self::new(place, earlier, later)
        }
    }

    /// `holder` has the earlier layout.
    pub(super) fn describe(&self, holder: &str) -> String {
        format!(
            "a type has changed incompatibly: at `{}`, {holder} has {}, but this program has {}. \
             Values are encoded by position, so undo the edit, and append a variant with the new \
             form instead{}",
            self.place, self.earlier, self.later, self.advice
        )
    }
}

/// Two types that are at the same place.
struct Pair {
    old: TypeIndex,
    new: TypeIndex,
    place: String,
}

struct Comparison<'a> {
    earlier: &'a Layout,
    later: &'a Layout,
    renames: &'a Renames,
    seen: BTreeSet<(TypeIndex, TypeIndex)>,
    open: VecDeque<Pair>,
    fields_left: usize,
    /// The names of types that some part has lost or gained, each with the first such place.
    removed: BTreeMap<&'a str, String>,
    added: BTreeMap<&'a str, String>,
}

/// `root` is the name of the outermost place, and `renames` are the later program's statements.
pub(super) fn compare(
    root: &str,
    earlier: &Layout,
    later: &Layout,
    renames: &Renames,
) -> Result<(), Difference> {
    if earlier == later {
        return Ok(());
    }
    let mut comparison = Comparison {
        earlier,
        later,
        renames,
        seen: BTreeSet::new(),
        open: VecDeque::new(),
        fields_left: FIELDS_MAX,
        removed: BTreeMap::new(),
        added: BTreeMap::new(),
    };
    comparison.add(earlier.root, later.root, root.to_owned());
    while let Some(pair) = comparison.open.pop_front() {
        comparison.compare_parts(&pair)?;
    }
    for (name, from) in &comparison.removed {
        if let Some(to) = comparison.added.get(name) {
            let (earlier, later) = (format!("the type `{name}`"), format!("it at `{to}`"));
            let mut moved = Difference::new(from, earlier, later);
            moved.advice = ". If these are two harmless edits, upgrade once for each".to_owned();
            return Err(moved);
        }
    }
    Ok(())
}

impl<'a> Comparison<'a> {
    fn add(&mut self, old: TypeIndex, new: TypeIndex, place: String) {
        if self.seen.insert((old, new)) {
            self.open.push_back(Pair { old, new, place });
        }
    }

    fn compare_parts(&mut self, Pair { old, new, place }: &Pair) -> Result<(), Difference> {
        let (mut old, mut new) = (Parts::of(self.earlier, *old), Parts::of(self.later, *new));
        let too_large = |TooLarge| Difference::new(place, "a type", "one too large to compare");
        let at = |part: &Part<'_>| format!("{place}{}", part.path());
        loop {
            let parts = old.next_with(&mut new, &mut self.fields_left);
            match parts.map_err(too_large)? {
                [None, None] => return Ok(()),
                [Some(old), None] => return Err(Difference::new(&at(&old), "a value", "none")),
                [None, Some(new)] => return Err(Difference::new(&at(&new), "no value", "one")),
                [Some(old), Some(new)] => {
                    let place = at(&new);
                    self.compare_contents(&place, old.index, new.index)?;
                    self.compare_fields(&place, &old.labels, &new.labels)?;
                    self.compare_type_names(&place, old, new)?;
                }
            }
        }
    }

    fn compare_contents(
        &mut self,
        place: &str,
        old: TypeIndex,
        new: TypeIndex,
    ) -> Result<(), Difference> {
        let is_byte =
            |it: &Member| *self.earlier.get(it.contents) == Type::Primitive(Primitive::U8);
        match (self.earlier.get(old), self.later.get(new)) {
            (Type::Unknown, _) | (_, Type::Unknown) | (Type::Any, Type::Any) => {}
            (Type::Primitive(old), Type::Primitive(new)) if widens(*old, *new) => {}
            (Type::List(old), Type::Primitive(Primitive::Bytes))
                if old.len() == 1 && is_byte(&old[0]) => {}
            (Type::List(old), Type::List(new)) if old.len() == new.len() => {
                for (position, (before, now)) in old.iter().zip(new).enumerate() {
                    let place = match new.len() {
                        1 => format!("{place}[]"),
                        _ => format!("{place}[].{position}"),
                    };
                    self.add(before.contents, now.contents, place);
                }
            }
            (Type::Enum(_, old), Type::Enum(_, new)) => self.compare_variants(place, old, new)?,
            (old, new) => return Err(Difference::new(place, show(old), show(new))),
        }
        Ok(())
    }

    fn compare_variants(
        &mut self,
        place: &str,
        old: &[Member],
        new: &[Member],
    ) -> Result<(), Difference> {
        for (position, variant) in old.iter().enumerate() {
            let [before, now] = [old, new].map(|members| Label { members, position });
            let Some(successor) = new.get(position) else {
                let missing = format!("the variant `{}`", before.shown());
                return Err(Difference::new(place, missing, "none at its position"));
            };
            if !self.keeps_name(before, now) {
                return Err(renamed(place, "variant", before, now));
            }
            let place = format!("{place}.{}", now.shown());
            self.add(variant.contents, successor.contents, place);
        }
        Ok(())
    }

    /// A part must keep its own field, and all fields around it. Grouping adds others among those.
    fn compare_fields(
        &self,
        place: &str,
        old: &[Label<'_>],
        new: &[Label<'_>],
    ) -> Result<(), Difference> {
        let (mut old, mut new) = (old.iter().rev().copied(), new.iter().rev().copied());
        let (before, now) = (
            old.next().unwrap_or_default(),
            new.next().unwrap_or_default(),
        );
        if !self.keeps_name(before, now) {
            return Err(renamed(place, "field", before, now));
        }
        for before in old {
            let nearest = new.clone().next();
            if !new.any(|now| self.keeps_name(before, now)) {
                return Err(match nearest {
                    Some(now) => renamed(place, "field", before, now),
                    None => {
                        Difference::new(place, format!("the field `{}`", before.shown()), "none")
                    }
                });
            }
        }
        Ok(())
    }

    fn keeps_name(&self, before: Label<'_>, now: Label<'_>) -> bool {
        let (old, new) = (before.names(), now.names());
        if old == new {
            return true;
        }
        let is_shared = |name: &String| new.iter().any(|it| simplified(it) == simplified(name));
        // This tells `Mb` from `MB`, and an alias from a new member that has taken its name.
        let has_moved = |name: &String| {
            !new.contains(name) && now.members.iter().any(|it| it.names.contains(name))
        };
        if old.iter().any(is_shared) && !old.iter().any(has_moved) {
            return true;
        }
        let (old, new) = (before.names_or_position(), now.names_or_position());
        (self.renames.iter()).any(|(from, to)| old.contains(from) && new.contains(to))
    }

    /// A part may lose or gain the names of types. It may exchange one only by a renaming.
    fn compare_type_names(
        &mut self,
        place: &str,
        mut old: Part<'a>,
        mut new: Part<'a>,
    ) -> Result<(), Difference> {
        let (before, now) = (self.earlier.get(old.index), self.later.get(new.index));
        if *before == Type::Unknown || *now == Type::Unknown {
            return Ok(());
        }
        old.enclosing.extend(before.name());
        new.enclosing.extend(now.name());
        let (mut lost, mut gained) = (old.enclosing.clone(), new.enclosing.clone());
        lost.retain(|name| !new.enclosing.contains(name));
        gained.retain(|name| !old.enclosing.contains(name));
        lost.retain(|name| {
            let successor = gained.iter().position(|it| self.is_type_renamed(name, it));
            if let Some(position) = successor {
                gained.remove(position);
            }
            successor.is_none()
        });
        if let (Some(&old), Some(&new)) = (lost.last(), gained.last()) {
            return Err(Difference::of_names(
                place,
                "type",
                &[old.into()],
                &[new.into()],
            ));
        }
        for (names, places) in [(lost, &mut self.removed), (gained, &mut self.added)] {
            for name in names {
                places.entry(name).or_insert_with(|| place.to_owned());
            }
        }
        Ok(())
    }

    fn is_type_renamed(&self, old: &str, new: &str) -> bool {
        let is_evident = !self.later.has_type_called(old) && !self.earlier.has_type_called(new);
        is_evident || self.renames.contains(&(old.to_owned(), new.to_owned()))
    }
}

fn renamed(place: &str, kind: &str, before: Label<'_>, now: Label<'_>) -> Difference {
    Difference::of_names(
        place,
        kind,
        &before.names_or_position(),
        &now.names_or_position(),
    )
}

/// A name without what serde's `rename_all` changes.
fn simplified(name: &str) -> String {
    name.replace(['_', '-'], "").to_lowercase()
}

/// Integers of more than one byte are varints, whose encoding does not depend on their width.
fn widens(old: Primitive, new: Primitive) -> bool {
    use Primitive::{I16, I32, I64, I128, U16, U32, U64, U128};
    let is_wider_in = |widths: [Primitive; 4]| {
        let mut wider = widths.into_iter().skip_while(|it| *it != old);
        wider.any(|it| it == new)
    };
    old == new || is_wider_in([U16, U32, U64, U128]) || is_wider_in([I16, I32, I64, I128])
}

fn show(part: &Type) -> String {
    match part {
        Type::Primitive(primitive) => format!("`{primitive:?}`").to_lowercase(),
        Type::Enum(name, _) => format!("the enum `{name}`"),
        Type::List(element) if element.len() == 2 => "a map".to_owned(),
        Type::List(_) => "a list".to_owned(),
        _ => "a type that postcard cannot decode".to_owned(),
    }
}
