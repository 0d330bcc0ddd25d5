//! Human-readable values. `Debug` output is parsed into a [`Tree`], and printed without Rust's
//! syntax.
//!
//! [`Debug`] is the only formatting trait that the checker requires of states and actions. Output
//! that is already readable, such as `Prepare(t1.1)`, is unchanged.

use std::fmt::{self, Debug, Display, Write};

use serde::Serialize;

/// A value and its parts.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(untagged)]
pub enum Tree {
    /// A value without parts.
    Leaf(String),
    /// A value with parts.
    Node {
        /// The name of the type or variant; empty for lists, sets and maps.
        name: String,
        /// The brackets around the parts.
        #[serde(skip)]
        brackets: Brackets,
        /// The parts, in their order.
        parts: Vec<Part>,
    },
}

/// A part of a value.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Part {
    /// The field's name, or the key of a map.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The part itself.
    pub value: Tree,
}

/// The brackets around the parts of a value.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Brackets {
    /// Parentheses, for tuples and tuple variants.
    Round,
    /// Square brackets, for lists.
    Square,
    /// Braces, for structs, sets and maps.
    Curly,
}

impl Brackets {
    fn opened_by(character: char) -> Option<Self> {
        match character {
            '(' => Some(Self::Round),
            '[' => Some(Self::Square),
            '{' => Some(Self::Curly),
            _ => None,
        }
    }

    fn closing(self) -> char {
        match self {
            Self::Round => ')',
            Self::Square => ']',
            Self::Curly => '}',
        }
    }
}

/// `Tree::condensed` turns a compound value into a leaf only if it prints in at most this many
/// characters.
const SHORT: usize = 40;

/// Returns the `Debug` output of `value` without Rust's syntax.
pub fn words(value: &(impl Debug + ?Sized)) -> String {
    /// This inner function is not generic, so it is compiled only once.
    fn of_any(value: &dyn Debug) -> String {
        Tree::of(value).to_string()
    }
    of_any(&value)
}

/// Splits text at its semicolons, or at its commas if it has no semicolon. Separators inside
/// brackets are ignored.
pub(crate) fn clauses(text: &str) -> Vec<String> {
    let separator = if split(text, ';').count() > 1 {
        ';'
    } else {
        ','
    };
    let clauses = split(text, separator).map(|clause| clause.trim().to_owned());
    clauses.filter(|clause| !clause.is_empty()).collect()
}

impl Tree {
    /// Whether the value has no parts.
    pub(crate) fn is_leaf(&self) -> bool {
        matches!(self, Self::Leaf(_))
    }

    /// Removes newtype wrappers around a compound value. Any other value is unchanged.
    pub(crate) fn unwrapped(self) -> Self {
        match self {
            Self::Node {
                brackets: Brackets::Round,
                mut parts,
                ..
            } if matches!(&parts[..], [part] if !part.value.is_leaf()) => {
                let part = parts.pop().expect("there is one");
                part.value.unwrapped()
            }
            other => other,
        }
    }

    /// Simplifies the tree. A wrapper such as `Variant(Struct { a, b })` becomes
    /// `Variant { a, b }`. A node whose text is short becomes a leaf.
    #[must_use]
    pub(crate) fn condensed(self) -> Self {
        let Self::Node {
            name,
            mut brackets,
            parts,
        } = self
        else {
            return self;
        };
        let mut parts: Vec<Part> = parts.into_iter().map(Part::condensed).collect();
        if let [Part { label: None, value }] = &mut parts[..]
            && let Self::Node {
                brackets: inner,
                parts: inner_parts,
                ..
            } = value
        {
            brackets = *inner;
            parts = std::mem::take(inner_parts);
        }
        let is_flat = parts.iter().all(|part| part.value.is_leaf());
        let node = Self::Node {
            name,
            brackets,
            parts,
        };
        let text = node.to_string();
        match is_flat && text.chars().count() <= SHORT {
            true => Self::Leaf(text),
            false => node,
        }
    }

    /// Parses the `Debug` output of a value.
    pub fn of(value: &(impl Debug + ?Sized)) -> Self {
        Self::read(&format!("{value:?}"))
    }

    /// Parses `Debug` output. Text that is not in Rust's syntax becomes a leaf.
    pub fn read(text: &str) -> Self {
        let text = text.trim();
        let leaf = || {
            Self::Leaf(match text {
                "None" => "none".to_owned(),
                "true" => "yes".to_owned(),
                "false" => "no".to_owned(),
                other => plain(other),
            })
        };
        if let Some(quoted) = quoted(text) {
            return Self::Leaf(quoted.replace("\\\"", "\"").replace("\\\\", "\\"));
        }
        let is_name = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
        let behind_name = text.trim_start_matches(is_name);
        let name = &text[..text.len() - behind_name.len()];
        let body = behind_name.trim_start();
        let Some(brackets) = body.chars().next().and_then(Brackets::opened_by) else {
            return leaf();
        };
        // Derived `Debug` prints `Name { .. }` with a space, and `Name(..)` without one. Text with
        // any other spacing was not derived, so do not split it into fields.
        let has_space = body.len() < behind_name.len();
        let is_struct = name.starts_with(char::is_uppercase) && brackets == Brackets::Curly;
        let Some(parts) = inside(body, brackets).filter(|_| has_space == is_struct) else {
            return leaf();
        };
        if name == "Some" {
            return Self::read(parts);
        }
        Self::Node {
            name: name.to_owned(),
            brackets,
            parts: split(parts, ',')
                .filter(|part| !part.trim().is_empty())
                .map(|part| Part::read(part, brackets))
                .collect(),
        }
    }
}

impl Part {
    /// [Condenses](Tree::condensed) the part's value.
    #[must_use]
    pub(crate) fn condensed(self) -> Self {
        Self {
            value: self.value.condensed(),
            ..self
        }
    }

    fn read(text: &str, within: Brackets) -> Self {
        let is_labelled = within == Brackets::Curly;
        let label = split(text, ':').next().filter(|label| {
            let rest = &text[label.len()..];
            is_labelled && rest.starts_with(": ")
        });
        Self {
            value: Tree::read(label.map_or(text, |label| &text[label.len() + 1..])),
            label: label.map(|label| Tree::read(label).to_string().replace('_', " ")),
        }
    }
}

/// Strips Rust syntax from values embedded in prose: `voted for Some(2)` becomes `voted for 2`.
fn plain(text: &str) -> String {
    let mut plain = String::new();
    let mut rest = text;
    while let Some((begin, end)) = embedded(rest) {
        plain += &rest[..begin];
        plain += &Tree::read(&rest[begin..end]).to_string();
        rest = &rest[end..];
    }
    (plain + rest).replace("None", "none")
}

/// The byte range of the first struct or `Option` in the text.
fn embedded(text: &str) -> Option<(usize, usize)> {
    let mut before = ' ';
    text.char_indices().find_map(|(begin, character)| {
        let begins = character.is_uppercase() && !before.is_alphanumeric();
        before = character;
        let name = text[begins.then_some(begin)?..].split(|c: char| !c.is_alphanumeric());
        let behind = begin + name.into_iter().next()?.len();
        let (open, brackets) = match &text[begin..behind] {
            "Some" if text[behind..].starts_with('(') => (behind, Brackets::Round),
            _ if text[behind..].starts_with(" {") => (behind + 1, Brackets::Curly),
            _ => return None,
        };
        let length = closes(&text[open..], brackets)?;
        Some((begin, open + length + 1))
    })
}

/// Returns the text between the quotation marks, if `text` is a single string literal.
fn quoted(text: &str) -> Option<&str> {
    let inside = text.strip_prefix('"')?.strip_suffix('"')?;
    let mut is_escaped = false;
    let ends_early = inside.chars().any(|character| {
        let ends = character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        ends
    });
    (!ends_early && !is_escaped).then_some(inside)
}

/// Strips the outer brackets from `text`. Returns `None` unless the opening bracket is closed by
/// the last character.
fn inside(text: &str, brackets: Brackets) -> Option<&str> {
    let end = closes(text, brackets)?;
    (end + 1 == text.len()).then(|| &text[1..end])
}

/// The position of the bracket that matches the text's leading bracket.
fn closes(text: &str, brackets: Brackets) -> Option<usize> {
    let mut outside = Outside::default();
    text.char_indices().find_map(|(at, character)| {
        let is_last = outside.depth == 1 && character == brackets.closing();
        outside.pass(&text[at..], character);
        (is_last && outside.depth == 0).then_some(at)
    })
}

/// Splits `text` at `separator`, except inside brackets or quotation marks.
fn split(text: &str, separator: char) -> impl Iterator<Item = &str> {
    let mut outside = Outside::default();
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let piece = rest?;
        let end = piece.char_indices().find(|&(at, character)| {
            let is_end = character == separator && outside.is_outside();
            outside.pass(&piece[at..], character);
            is_end
        });
        rest = end.map(|(at, _)| &piece[at + separator.len_utf8()..]);
        Some(end.map_or(piece, |(at, _)| &piece[..at]))
    })
}

/// Tracks whether a left-to-right scan of a text is outside all brackets and quotation marks.
#[derive(Default)]
struct Outside {
    depth: usize,
    is_quoted: bool,
    /// The number of characters left to skip in an escape sequence or a character literal.
    skipped: usize,
}

impl Outside {
    fn is_outside(&self) -> bool {
        self.depth == 0 && !self.is_quoted && self.skipped == 0
    }

    /// Advances the scan past `character`, which is the first character of the unread text `rest`.
    fn pass(&mut self, rest: &str, character: char) {
        if self.skipped > 0 {
            self.skipped -= 1;
            return;
        }
        match character {
            '\\' if self.is_quoted => self.skipped = 1,
            '"' => self.is_quoted = !self.is_quoted,
            _ if self.is_quoted => {}
            '\'' if rest.chars().nth(2) == Some('\'') => self.skipped = 2,
            '(' | '[' | '{' => self.depth += 1,
            ')' | ']' | '}' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
    }
}

impl Display for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, brackets, parts) = match self {
            Tree::Leaf(text) => return f.write_str(text),
            Tree::Node {
                name,
                brackets,
                parts,
            } => (name.as_str(), *brackets, parts),
        };
        let (open, close) = match brackets {
            // Print a struct with parentheses, like a tuple variant.
            Brackets::Curly if !name.is_empty() => ('(', ')'),
            Brackets::Curly => ('{', '}'),
            Brackets::Round => ('(', ')'),
            Brackets::Square => ('[', ']'),
        };
        let colon = if name.is_empty() { ":" } else { "" };
        write!(f, "{name}{open}")?;
        for (number, part) in parts.iter().enumerate() {
            if number > 0 {
                f.write_str(", ")?;
            }
            if let Some(label) = &part.label {
                write!(f, "{label}{colon} ")?;
            }
            Display::fmt(&part.value, f)?;
        }
        f.write_char(close)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;

    #[derive(Debug)]
    #[expect(dead_code, reason = "read by Debug")]
    struct Leads {
        term: u8,
        voted_for: Option<char>,
        is_sure: bool,
    }

    #[test]
    fn a_value_reads_without_rusts_syntax() {
        let leads = |voted_for| Leads {
            term: 1,
            voted_for,
            is_sure: true,
        };
        assert_eq!(
            words(&leads(Some(','))),
            "Leads(term 1, voted for ',', is sure yes)"
        );
        assert_eq!(
            words(&leads(None)),
            "Leads(term 1, voted for none, is sure yes)"
        );
        assert_eq!(words(&vec![Some(1), None]), "[1, none]");
        assert_eq!(words(&BTreeSet::from([1, 2])), "{1, 2}");
        assert_eq!(
            words(&BTreeMap::from([("a, \"b\"", (1, 2))])),
            "{a, \"b\": (1, 2)}"
        );
        assert_eq!(
            Tree::read("Some(1 tagged 2) in Some(3), None").to_string(),
            "1 tagged 2 in 3, none"
        );
        let last = "State { last: Some(Sent { to: 0 }) }";
        let read = serde_json::to_value(Tree::read(last)).expect("plain data");
        assert_eq!(read["parts"][0]["value"]["name"], "Sent");
        let applied = "write 1; applied {1: Repeatable { oldest: 1, outcomes: {1: 1} }}";
        let plain = "write 1; applied {1: Repeatable(oldest 1, outcomes {1: 1})}";
        assert_eq!(Tree::read(applied).to_string(), plain);
        assert_eq!(
            Tree::read("Some(term 1, log [])").to_string(),
            "term 1, log []"
        );
        assert_eq!(words("a: {"), "a: {");
        assert_eq!(words(&()), "()");
    }

    #[test]
    fn text_that_is_written_for_people_stays_as_it_is() {
        for text in [
            "Commit(t1.1 at {1, 2})",
            "AppendEntries(term 1, after 0.0: [1:no-op], committed 0)",
            "leader, durable 2, 1: 0/2? in term 4, log [2:no-op 4:no-op], committed 0",
            "t1.1 prepared (peers {1, 2})",
            "b1.0 for 2: accepting 2",
            "holds {}",
            "unbalanced (",
            "",
            "'x' = 1 (request 1 at 1)",
        ] {
            assert_eq!(Tree::read(text).to_string(), text);
        }
    }

    #[test]
    fn a_condensed_tree_has_no_level_without_need() {
        let text = "{1: Shard(Shard { work: Work { changes: [1, 2], is_done: true }, names: [\"a long name\", \"a longer name\", \"the longest name of all\"] })}";
        let condensed = serde_json::to_value(Tree::read(text).condensed()).expect("plain data");
        let shard = &condensed["parts"][0]["value"];
        assert_eq!(shard["name"], "Shard");
        assert_eq!(
            shard["parts"][0]["value"],
            "Work(changes [1, 2], is done yes)"
        );
        assert_eq!(
            shard["parts"][1]["value"]["parts"][2]["value"],
            "the longest name of all"
        );
    }

    #[test]
    fn clauses_end_at_semicolons_or_else_at_commas_outside_brackets() {
        assert_eq!(
            clauses("1 begun; t1.1 at {1, 2}, done"),
            ["1 begun", "t1.1 at {1, 2}, done"]
        );
        assert_eq!(clauses("epoch 1, at {1, 2}"), ["epoch 1", "at {1, 2}"]);
        assert_eq!(clauses(""), [""; 0]);
    }

    #[test]
    fn a_tree_has_the_parts_of_a_value_with_their_names() {
        let tree = Tree::of(&Leads {
            term: 1,
            voted_for: None,
            is_sure: false,
        });
        let Tree::Node { name, parts, .. } = tree else {
            panic!("it has parts");
        };
        let labels: Vec<_> = parts.iter().map(|part| part.label.as_deref()).collect();
        assert_eq!(name, "Leads");
        assert_eq!(labels, [Some("term"), Some("voted for"), Some("is sure")]);
    }
}
