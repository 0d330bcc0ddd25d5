//! Compares two layouts, and refuses only on evidence that bytes would change their meaning:
//!
//! * The name of a variant or a field has moved to another position.
//! * The sequence of parts is encoded differently.
//!
//! Variants at the end of one side's list are no evidence, because a rolling upgrade and a downgrade
//! both have them. A value that uses one fails to decode. Neither is the width of a varint, because
//! a number that is too large fails to decode too.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use super::flattening::{Flat, Label};
use super::graph::{Layout, Member, Primitive, Type, TypeIndex};

/// The renamings that a user has stated, each as the old and the new name.
pub(super) type Renames = BTreeSet<(String, String)>;

/// An error shows at most this many variants or parts of each side.
const SHOWN_MAX: usize = 12;

#[derive(Clone, Copy)]
pub(super) struct Side<'a> {
    /// The side's name in an error.
    pub(super) holder: &'a str,
    pub(super) layout: &'a Layout,
    pub(super) renames: &'a Renames,
}

/// Two types that are at the same place.
struct Pair {
    there: TypeIndex,
    here: TypeIndex,
    place: String,
}

struct Comparison<'a> {
    there: Side<'a>,
    here: Side<'a>,
    seen: BTreeSet<(TypeIndex, TypeIndex)>,
    open: VecDeque<Pair>,
}

/// Returns the description of a difference. `root` is the name of the outermost place.
pub(super) fn compare(root: &str, there: Side<'_>, here: Side<'_>) -> Result<(), String> {
    let mut comparison = Comparison {
        there,
        here,
        seen: BTreeSet::new(),
        open: VecDeque::new(),
    };
    comparison.add(there.layout.root, here.layout.root, root.to_owned());
    while let Some(pair) = comparison.open.pop_front() {
        comparison.compare_pair(&pair)?;
    }
    Ok(())
}

impl<'a> Comparison<'a> {
    fn add(&mut self, there: TypeIndex, here: TypeIndex, place: String) {
        if self.seen.insert((there, here)) {
            self.open.push_back(Pair { there, here, place });
        }
    }

    fn compare_pair(&mut self, pair: &Pair) -> Result<(), String> {
        let (there, here) = (self.there.layout, self.here.layout);
        match (there.get(pair.there), here.get(pair.here)) {
            (Type::Enum(_, old), Type::Enum(name, new)) => {
                self.compare_variants(&pair.place, name, old, new)
            }
            (Type::List(old), Type::List(new)) => self.compare_parts(
                &format!("{}[]", pair.place),
                Flat::of_element(there, old),
                Flat::of_element(here, new),
            ),
            _ => self.compare_parts(
                &pair.place,
                Flat::of_type(there, pair.there),
                Flat::of_type(here, pair.here),
            ),
        }
    }

    fn compare_variants(
        &mut self,
        place: &str,
        name: &str,
        there: &[Member],
        here: &[Member],
    ) -> Result<(), String> {
        if let Some(moved) = self.find_move(&variant_labels(there), &variant_labels(here)) {
            let names = |variants: &[Member]| Vec::from_iter(variants.iter().map(name_of));
            let what = format!("the variant `{}` of `{name}` has moved", moved.name);
            let shown = [names(there), names(here)];
            return Err(self.describe(place, &what, shown, moved.position) + &moved.advice());
        }
        for (old, new) in there.iter().zip(here) {
            let place = format!("{place}.{}", name_of(new));
            self.add(old.contents, new.contents, place);
        }
        Ok(())
    }

    fn compare_parts(
        &mut self,
        place: &str,
        there: Option<Flat<'a>>,
        here: Option<Flat<'a>>,
    ) -> Result<(), String> {
        let (Some(mut there), Some(mut here)) = (there, here) else {
            return Ok(());
        };
        let (old, new) = (self.there.layout, self.here.layout);
        keep_comparable(old, &mut there, new, &mut here);
        let shown = || [show_parts(old, &there), show_parts(new, &here)];
        for position in 0..there.parts.len().max(here.parts.len()) {
            let is_alike = match (there.parts.get(position), here.parts.get(position)) {
                (Some(one), Some(other)) => {
                    encoding(old, one.index).fits(encoding(new, other.index))
                }
                _ => false,
            };
            if !is_alike {
                return Err(self.describe(place, "the encoding differs", shown(), position));
            }
        }
        let moved = self.find_move(&there.labels, &here.labels);
        if let Some(moved) = moved.or_else(|| Self::find_moved_path(&there, &here)) {
            let what = format!("the field `{}` has moved", moved.name);
            return Err(self.describe(place, &what, shown(), moved.position) + &moved.advice());
        }
        for (one, other) in there.parts.iter().zip(&here.parts) {
            self.add(one.index, other.index, format!("{place}{}", other.path));
        }
        Ok(())
    }

    /// Finds a name that has left one position and appeared at another. A name may occur at
    /// several, because nested structs are flattened.
    fn find_move(&self, there: &[Label<'_>], here: &[Label<'_>]) -> Option<Move> {
        let (old, new) = (by_name(there), by_name(here));
        for label in there {
            let Some(now) = new.get(label.name) else {
                continue;
            };
            let before = &old[label.name];
            let (Some(left), Some(entered)) = (find_apart(before, now), find_apart(now, before))
            else {
                continue;
            };
            if is_renamed(label.name, left, &old, &new, self.here.renames)
                || is_renamed(label.name, entered, &new, &old, self.there.renames)
            {
                continue;
            }
            let mut successors = here.iter().filter(|it| overlap(&it.positions, left));
            let successor = successors.find(|it| !old.contains_key(it.name));
            return Some(Move {
                name: label.name.to_owned(),
                position: left.start,
                successor: successor.map(|it| it.name.to_owned()),
            });
        }
        None
    }

    /// Finds a moved field if both sides have the same paths of named fields, in different orders.
    /// Single names do not show that if a nested struct repeats them, as in `min.min` and `max.min`.
    fn find_moved_path(there: &Flat<'_>, here: &Flat<'_>) -> Option<Move> {
        let [old, new] =
            [there, here].map(|flat| Vec::from_iter(flat.parts.iter().map(|it| &*it.path)));
        if BTreeSet::from_iter(&old) != BTreeSet::from_iter(&new) {
            return None;
        }
        let is_named = |path: &str| path.split('.').all(|it| it.parse::<usize>().is_err());
        let position = (0..old.len()).find(|at| old[*at] != new[*at] && is_named(old[*at]))?;
        Some(Move {
            name: old[position].trim_start_matches('.').to_owned(),
            position,
            successor: None,
        })
    }

    /// `shown` has the variants or the parts of the other side, and of this one.
    fn describe(
        &self,
        place: &str,
        what: &str,
        shown: [Vec<String>; 2],
        position: usize,
    ) -> String {
        let [there, here] = shown.map(|items| excerpt(&items, position));
        format!(
            "a type has changed incompatibly: at `{place}`, {what}. In {}, the layout is \
             {{{there}}}, but in {}, it is {{{here}}}. Values are encoded by position, so undo the \
             edit, and append a new variant instead",
            self.there.holder, self.here.holder
        )
    }
}

struct Move {
    name: String,
    /// The name's position on the other side.
    position: usize,
    /// A name that only this side has, at that position.
    successor: Option<String>,
}

impl Move {
    fn advice(&self) -> String {
        let (old, Some(new)) = (&self.name, &self.successor) else {
            return String::new();
        };
        format!(
            ". Only if `{new}` is the old `{old}` under a new name, state that with \
             `renamed({old:?}, {new:?})`"
        )
    }
}

/// The positions at which each name occurs.
type Positions<'a> = BTreeMap<&'a str, Vec<Range<usize>>>;

fn by_name<'a>(labels: &[Label<'a>]) -> Positions<'a> {
    let mut positions = Positions::new();
    for label in labels {
        // A field without bytes has no position.
        let ranges = positions.entry(label.name).or_default();
        if !label.positions.is_empty() {
            ranges.push(label.positions.clone());
        }
    }
    positions
}

fn overlap(one: &Range<usize>, other: &Range<usize>) -> bool {
    one.start.max(other.start) < one.end.min(other.end)
}

/// One of `ranges` that overlaps none of `others`.
fn find_apart<'a>(ranges: &'a [Range<usize>], others: &[Range<usize>]) -> Option<&'a Range<usize>> {
    (ranges.iter()).find(|range| !others.iter().any(|other| overlap(range, other)))
}

/// Whether the later program states that it has renamed what the earlier one calls `name` at
/// `positions`. The new name must be unknown to the earlier program, so that the statement excuses
/// no further edit.
fn is_renamed(
    name: &str,
    positions: &Range<usize>,
    earlier: &Positions<'_>,
    later: &Positions<'_>,
    renames: &Renames,
) -> bool {
    renames.iter().any(|(old, new)| {
        let is_there = |ranges: &Vec<_>| ranges.iter().any(|it| overlap(it, positions));
        old == name && !earlier.contains_key(&**new) && later.get(&**new).is_some_and(is_there)
    })
}

fn variant_labels(variants: &[Member]) -> Vec<Label<'_>> {
    let mut labels = Vec::new();
    for (position, variant) in variants.iter().enumerate() {
        for name in &variant.names {
            let positions = position..position + 1;
            labels.push(Label { name, positions });
        }
    }
    labels
}

/// An unknown part may stand for any number of parts. Unless both sides have theirs at the same
/// positions, this drops the first one and all that follows it.
fn keep_comparable<'a>(old: &Layout, there: &mut Flat<'a>, new: &Layout, here: &mut Flat<'a>) {
    let unknowns = |layout: &Layout, flat: &Flat<'_>| {
        let parts = flat.parts.iter();
        Vec::from_iter(parts.map(|part| *layout.get(part.index) == Type::Unknown))
    };
    let (one, other) = (unknowns(old, there), unknowns(new, here));
    let first = |unknowns: &[bool]| unknowns.iter().position(|is_unknown| *is_unknown);
    let Some(count) = first(&one).into_iter().chain(first(&other)).min() else {
        return;
    };
    if one != other {
        for flat in [there, here] {
            flat.parts.truncate(count);
            flat.labels.retain(|label| label.positions.end <= count);
        }
    }
}

/// How postcard encodes a part. The contents of enums and lists are compared separately.
#[derive(Clone, Copy, PartialEq)]
enum Encoding {
    Unknown,
    Fixed(Primitive),
    Unsigned,
    Signed,
    Enum,
    /// An enum whose variants have no contents, which can replace a `bool`.
    PlainEnum,
    List,
    /// A list of `u8`, which can replace a string or bytes.
    ByteList,
    Bytes,
}

impl Encoding {
    fn fits(self, other: Self) -> bool {
        use Encoding::{ByteList, Bytes, Enum, Fixed, List, PlainEnum, Unknown};
        match (self, other) {
            (Unknown, _) | (_, Unknown) => true,
            (Enum | PlainEnum, Enum | PlainEnum) | (List | ByteList, List | ByteList) => true,
            (Fixed(Primitive::Bool), PlainEnum) | (PlainEnum, Fixed(Primitive::Bool)) => true,
            (Bytes, ByteList) | (ByteList, Bytes) => true,
            _ => self == other,
        }
    }
}

fn encoding(layout: &Layout, index: TypeIndex) -> Encoding {
    use Primitive::{Bytes, Char, I16, I32, I64, I128, String, U8, U16, U32, U64, U128};
    let has_no_parts = |variant: &Member| {
        Flat::of_type(layout, variant.contents).is_some_and(|flat| flat.parts.is_empty())
    };
    match layout.get(index) {
        Type::Unknown | Type::Struct(_) => Encoding::Unknown,
        Type::Primitive(U16 | U32 | U64 | U128) => Encoding::Unsigned,
        Type::Primitive(I16 | I32 | I64 | I128) => Encoding::Signed,
        Type::Primitive(Char | String | Bytes) => Encoding::Bytes,
        Type::Primitive(primitive) => Encoding::Fixed(*primitive),
        Type::Enum(_, variants) if variants.iter().take(2).all(has_no_parts) => Encoding::PlainEnum,
        Type::Enum(..) => Encoding::Enum,
        Type::List(members) => match Flat::of_element(layout, members)
            .map(|it| it.parts)
            .as_deref()
        {
            Some([only]) if *layout.get(only.index) == Type::Primitive(U8) => Encoding::ByteList,
            _ => Encoding::List,
        },
    }
}

fn name_of(member: &Member) -> String {
    member.names.join("/")
}

fn show_parts(layout: &Layout, flat: &Flat<'_>) -> Vec<String> {
    let mut shown = Vec::new();
    for part in &flat.parts {
        let kind = match layout.get(part.index) {
            Type::Unknown | Type::Struct(_) => "unknown".to_owned(),
            Type::Primitive(primitive) => format!("{primitive:?}").to_lowercase(),
            Type::Enum(name, _) => name.clone(),
            Type::List(_) => "list".to_owned(),
        };
        match part.path.strip_prefix('.') {
            Some(path) => shown.push(format!("{path}: {kind}")),
            None => shown.push(kind),
        }
    }
    shown
}

/// Joins the items around `position`.
fn excerpt(items: &[String], position: usize) -> String {
    let begin = position.saturating_sub(SHOWN_MAX / 2).min(items.len());
    let end = items.len().min(begin + SHOWN_MAX);
    let before = if begin > 0 { "…, " } else { "" };
    let after = if end < items.len() { ", …" } else { "" };
    format!("{before}{}{after}", items[begin..end].join(", "))
}
