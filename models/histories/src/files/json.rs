//! Parses events that are written as JSON objects.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde::de::{self, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};

use super::parsed::{Parsed, Problem, Step};
use super::record::{Field, Fields};
use crate::datum::{Datum, DatumVisitor, Quota};

/// Parses the object at the start of `text`.
pub(super) fn event<'a>(text: &'a str, fields: &mut Fields<'a>) -> Parsed {
    if let Some(length) = plain_event(text, fields) {
        return Ok(Step::Event(length));
    }
    *fields = Fields::default();
    let mut json = serde_json::Deserializer::from_str(text);
    let parsed = json.deserialize_map(EventVisitor(fields));
    parsed.map_err(|error| problem(text, &error))?;
    Ok(Step::Event(json.into_iter::<IgnoredAny>().byte_offset()))
}

/// A fast path for a one-line event whose values are unescaped strings, integers or nulls. Returns
/// the event's length in bytes, or `None` for any other text, including invalid JSON.
fn plain_event<'a>(text: &'a str, fields: &mut Fields<'a>) -> Option<usize> {
    let mut plain = Plain { text, at: 1 };
    loop {
        let name = plain.string()?;
        (plain.next()? == b':').then_some(())?;
        match fields.field(name).ok()? {
            Field::Word(word) => *word = Some(Cow::Borrowed(plain.string()?)),
            Field::Value(value) => *value = plain.scalar()?,
            Field::Ignored => _ = plain.scalar()?,
        }
        match plain.next()? {
            b',' => {}
            b'}' => return Some(plain.at),
            _ => return None,
        }
    }
}

struct Plain<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Plain<'a> {
    /// Consumes spaces, and the byte after them.
    fn next(&mut self) -> Option<u8> {
        loop {
            let byte = *self.text.as_bytes().get(self.at)?;
            self.at += 1;
            if byte != b' ' {
                return Some(byte);
            }
        }
    }

    fn string(&mut self) -> Option<&'a str> {
        (self.next()? == b'"').then_some(())?;
        let (bytes, from) = (self.text.as_bytes(), self.at);
        let is_end = |byte: &u8| matches!(byte, b'"' | b'\\' | ..b' ');
        let end = from + bytes[from..].iter().position(is_end)?;
        self.at = end + 1;
        (bytes[end] == b'"').then(|| &self.text[from..end])
    }

    fn scalar(&mut self) -> Option<Datum> {
        let bytes = self.text.as_bytes();
        match self.next()? {
            b'0' => Some(Datum::Integer(0)),
            first @ b'1'..=b'9' => {
                let mut number = i64::from(first - b'0');
                while let digit @ b'0'..=b'9' = *bytes.get(self.at)? {
                    number = number.checked_mul(10)?.checked_add((digit - b'0').into())?;
                    self.at += 1;
                }
                Some(Datum::Integer(number))
            }
            b'n' if bytes[self.at..].starts_with(b"ull") => {
                self.at += 3;
                Some(Datum::Nil)
            }
            _ => {
                self.at -= 1;
                Some(Datum::Text(self.string()?.to_owned()))
            }
        }
    }
}

struct EventVisitor<'f, 'a>(&'f mut Fields<'a>);

impl<'a> Visitor<'a> for EventVisitor<'_, 'a> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an event")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut object: A) -> Result<(), A::Error> {
        let mut quota = Quota::default();
        while let Some(Word(name)) = object.next_key()? {
            let field = self.0.field(name.as_deref().unwrap_or_default());
            match field.map_err(de::Error::custom)? {
                Field::Word(word) => *word = object.next_value::<Word<'a>>()?.0,
                Field::Value(value) => *value = object.next_value_seed(DatumVisitor(&mut quota))?,
                Field::Ignored => _ = object.next_value::<IgnoredAny>()?,
            }
        }
        Ok(())
    }
}

fn problem(text: &str, error: &serde_json::Error) -> Problem {
    let lines = text.split_inclusive('\n');
    let earlier = lines.take(error.line().saturating_sub(1));
    let offset = earlier.map(str::len).sum::<usize>() + error.column();
    // Any error at the end of the text means that more input is needed. `is_eof` is not enough,
    // because serde_json reports a truncated number in an ignored field as invalid.
    if error.is_eof() || offset >= text.len() {
        return Problem::Incomplete;
    }
    let message = error.to_string();
    let (cause, _) = message.rsplit_once(" at line ").unwrap_or((&message, ""));
    Problem::Invalid(offset.saturating_sub(1), format!("invalid JSON: {cause}"))
}

/// A JSON string, borrowed if possible. Null and arrays parse as `None` instead of failing, because
/// Jepsen's fault injector (the nemesis) may log them in place of an operation name (field `f`).
struct Word<'a>(Option<Cow<'a, str>>);

impl<'de: 'a, 'a> Deserialize<'de> for Word<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(WordVisitor).map(Word)
    }
}

struct WordVisitor;

impl<'de> Visitor<'de> for WordVisitor {
    type Value = Option<Cow<'de, str>>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string as the type or the function")
    }

    fn visit_borrowed_str<E: de::Error>(self, word: &'de str) -> Result<Self::Value, E> {
        Ok(Some(Cow::Borrowed(word)))
    }

    fn visit_str<E: de::Error>(self, word: &str) -> Result<Self::Value, E> {
        Ok(Some(Cow::Owned(word.to_owned())))
    }

    fn visit_unit<E: de::Error>(self) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, values: A) -> Result<Self::Value, A::Error> {
        IgnoredAny.visit_seq(values).map(|_| None)
    }
}
