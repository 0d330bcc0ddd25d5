//! Parses events that are written as JSON objects.
//!
//! `serde_json` parses only escaped strings and ignored fields, because it rounds numbers to
//! doubles. Its feature `arbitrary_precision` would change every other package of the build too.

use std::borrow::Cow;

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::parsed::{Parsed, Problem, Step, check_depth};
use super::record::{Field, Fields};
use crate::datum::{Datum, Quota};
use crate::decimal::{Decimal, DecimalError};

/// Parses the object at the start of `text`.
pub(super) fn event<'a>(text: &'a str, fields: &mut Fields<'a>) -> Parsed {
    let mut reader = Reader {
        text,
        at: 0,
        quota: Quota::default(),
    };
    reader.items(b'}', |reader| {
        let field = fields.field(&reader.key()?);
        match field.map_err(|error| reader.invalid(&error))? {
            Field::Word(word) => *word = reader.word()?,
            Field::Value(value) => *value = reader.value(1)?,
            Field::Ignored => _ = reader.deserialize::<IgnoredAny>()?,
        }
        Ok(())
    })?;
    Ok(Step::Event(reader.at))
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
    quota: Quota,
}

impl<'a> Reader<'a> {
    fn invalid(&self, message: &str) -> Problem {
        Problem::Invalid(self.at, format!("invalid JSON: {message}"))
    }

    fn peek(&self) -> Result<u8, Problem> {
        let byte = self.text.as_bytes().get(self.at);
        byte.copied().ok_or(Problem::Incomplete)
    }

    /// Consumes the bytes that satisfy `is_part`, which must not stop inside a character.
    fn take_while(&mut self, is_part: impl Fn(u8) -> bool) -> Result<&'a str, Problem> {
        let from = self.at;
        while is_part(self.peek()?) {
            self.at += 1;
        }
        Ok(&self.text[from..self.at])
    }

    /// Skips white space, and returns the next byte.
    fn start(&mut self) -> Result<u8, Problem> {
        while matches!(self.peek()?, b' ' | b'\t' | b'\n' | b'\r') {
            self.at += 1;
        }
        self.peek()
    }

    /// Consumes the next byte after any white space, if that byte is `expected`.
    fn accepts(&mut self, expected: u8) -> Result<bool, Problem> {
        let is_next = self.start()? == expected;
        self.at += usize::from(is_next);
        Ok(is_next)
    }

    /// Consumes an array or an object, and calls `item` to consume each element or entry.
    fn items(
        &mut self,
        closing: u8,
        mut item: impl FnMut(&mut Self) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        self.at += 1;
        if self.accepts(closing)? {
            return Ok(());
        }
        loop {
            item(self)?;
            if self.accepts(closing)? {
                return Ok(());
            }
            if !self.accepts(b',')? {
                return Err(self.invalid(&format!("expected `,` or `{}`", char::from(closing))));
            }
        }
    }

    /// Consumes an entry's key, and the colon after it.
    fn key(&mut self) -> Result<Cow<'a, str>, Problem> {
        if self.start()? != b'"' {
            return Err(self.invalid("key must be a string"));
        }
        let key = self.string()?;
        if !self.accepts(b':')? {
            return Err(self.invalid("expected `:`"));
        }
        Ok(key)
    }

    /// Consumes a value, and returns it if it is a string. Another value is no error, because
    /// Jepsen's fault injector (the nemesis) may log one in place of an operation's name.
    fn word(&mut self) -> Result<Option<Cow<'a, str>>, Problem> {
        match self.start()? {
            b'"' => self.string().map(Some),
            _ => self.deserialize::<IgnoredAny>().map(|_| None),
        }
    }

    fn string(&mut self) -> Result<Cow<'a, str>, Problem> {
        let from = self.at;
        self.at += 1;
        let plain = self.take_while(|byte| !matches!(byte, b'"' | b'\\' | ..b' '))?;
        if self.peek()? == b'"' {
            self.at += 1;
            return Ok(Cow::Borrowed(plain));
        }
        self.at = from;
        self.deserialize().map(Cow::Owned)
    }

    fn value(&mut self, depth: usize) -> Result<Datum, Problem> {
        check_depth(depth, self.at)?;
        match self.start()? {
            b'"' => Ok(Datum::Text(self.string()?.into_owned())),
            b'-' | b'0'..=b'9' => self.number(),
            b'[' => {
                let mut elements = Vec::new();
                self.items(b']', |reader| {
                    let element = reader.value(depth + 1)?;
                    elements.push(reader.counted(element)?);
                    Ok(())
                })?;
                Ok(Datum::List(elements))
            }
            b'{' => {
                let mut entries = Vec::new();
                self.items(b'}', |reader| {
                    let key = Datum::Text(reader.key()?.into_owned());
                    let value = reader.value(depth + 1)?;
                    entries.push((reader.counted(key)?, reader.counted(value)?));
                    Ok(())
                })?;
                Ok(Datum::map(entries))
            }
            _ => match self.take_while(|byte| byte.is_ascii_alphabetic())? {
                "null" => Ok(Datum::Nil),
                "true" => Ok(Datum::Bool(true)),
                "false" => Ok(Datum::Bool(false)),
                _ => Err(self.invalid("expected value")),
            },
        }
    }

    fn counted(&mut self, element: Datum) -> Result<Datum, Problem> {
        let element = self.quota.count(element);
        element.map_err(|message| Problem::Invalid(self.at, message))
    }

    fn number(&mut self) -> Result<Datum, Problem> {
        let from = self.at;
        let is_part = |byte| matches!(byte, b'0'..=b'9' | b'+' | b'-' | b'.' | b'e' | b'E');
        let token = self.take_while(is_part)?;
        if !token.starts_with(['0', '-'])
            && let Ok(integer) = token.parse()
        {
            return Ok(Datum::Integer(integer));
        }
        // JSON forbids some spellings that `Decimal` accepts, such as `01` and `1.`.
        let is_json = serde_json::from_str::<IgnoredAny>(token).is_ok();
        match Decimal::parse(token) {
            Ok(decimal) if is_json => Ok(Datum::json_number(&decimal)),
            Err(DecimalError::Range(message)) => Err(Problem::Invalid(from, message)),
            Ok(_) | Err(DecimalError::Syntax) => Err(self.invalid("invalid number")),
        }
    }

    /// Consumes one value with `serde_json`.
    fn deserialize<T: Deserialize<'a>>(&mut self) -> Result<T, Problem> {
        let mut json = serde_json::Deserializer::from_str(&self.text[self.at..]);
        let value = T::deserialize(&mut json).map_err(|error| self.problem(&error))?;
        self.at += json.into_iter::<IgnoredAny>().byte_offset();
        Ok(value)
    }

    /// Converts an error whose line and column count from the current position.
    fn problem(&self, error: &serde_json::Error) -> Problem {
        let lines = self.text[self.at..].split_inclusive('\n');
        let earlier = lines.take(error.line().saturating_sub(1));
        let offset = self.at + earlier.map(str::len).sum::<usize>() + error.column();
        // Any error at the end of the text means that more input is needed. `is_eof` is not enough,
        // because serde_json reports a truncated number in an ignored field as invalid.
        if error.is_eof() || offset >= self.text.len() {
            return Problem::Incomplete;
        }
        let message = error.to_string();
        let (cause, _) = message.rsplit_once(" at line ").unwrap_or((&message, ""));
        Problem::Invalid(offset.saturating_sub(1), format!("invalid JSON: {cause}"))
    }
}
