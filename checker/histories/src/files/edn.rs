//! A parser for EDN (<https://github.com/edn-format/edn>), and for the other forms that Clojure
//! prints: `##Inf`, ratios, `#object[…]`, regular expressions and namespaced maps.
//!
//! The crate `clojure-reader` is not used here, because it rejects `\u` escapes and `##Inf`.

use std::borrow::Cow;

use itertools::Itertools;

use super::parsed::{Parsed, Problem, Step, check_depth, line_end};
use super::record::{Field, Fields};
use crate::datum::{Datum, Quota};
use crate::decimal::{Decimal, DecimalError};

/// Parses the map or Clojure record at the start of `text`. Skips a form that begins with `#_`.
pub(super) fn event<'a>(text: &'a str, fields: &mut Fields<'a>) -> Parsed {
    let mut reader = Reader::new(text, 0);
    if text.starts_with("#_") {
        reader.at = 2;
        reader.value(1)?;
        return Ok(Step::Skip(reader.at));
    }
    if text.starts_with('#') {
        reader.token()?;
    }
    if reader.start(0)? != b'{' {
        return Err(reader.invalid("expected a map like {:process 1, …}"));
    }
    reader.at += 1;
    while !reader.closes(b'}', 1)? {
        let field = fields.field(reader.keyword()?.unwrap_or_default());
        match field.map_err(|error| reader.invalid(&error))? {
            Field::Word(word) => *word = reader.keyword()?.map(Cow::Borrowed),
            Field::Value(value) => *value = reader.value(1)?,
            Field::Ignored => _ = reader.value(1)?,
        }
    }
    Ok(Step::Event(reader.at))
}

/// Parses the value at the offset `at`. Returns the value and the offset just past it.
pub(super) fn value_at(text: &str, at: usize) -> Result<(Datum, usize), Problem> {
    let mut reader = Reader::new(text, at);
    Ok((reader.value(0)?, reader.at))
}

/// Parses a text that consists of one value.
pub(crate) fn value(text: &str) -> Option<Datum> {
    let text = format!("{text} ");
    let (value, end) = value_at(&text, 0).ok()?;
    text[end..].trim().is_empty().then_some(value)
}

/// The key-value pairs of `datum`, or `None` if it is not a map.
pub(crate) fn entries(datum: &Datum) -> Option<Vec<(Datum, Datum)>> {
    let Datum::Other(text) = datum else {
        return None;
    };
    let text = text.strip_prefix('{')?;
    Reader::new(text, 0).entries(1).ok()
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
    quota: Quota,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str, at: usize) -> Self {
        let quota = Quota::default();
        Self { text, at, quota }
    }

    fn element(&mut self, depth: usize) -> Result<Datum, Problem> {
        let element = self.value(depth)?;
        let element = self.quota.count(element);
        element.map_err(|message| Problem::Invalid(self.at, message))
    }

    fn invalid(&self, message: &str) -> Problem {
        Problem::Invalid(self.at, format!("invalid EDN: {message}"))
    }

    fn peek(&self, ahead: usize) -> Result<u8, Problem> {
        let byte = self.text.as_bytes().get(self.at + ahead);
        byte.copied().ok_or(Problem::Incomplete)
    }

    /// The text between the offset `from` and the current position.
    fn since(&self, from: usize) -> &'a str {
        &self.text[from..self.at]
    }

    /// Skips white space, comments and values commented out with `#_`. Returns the next byte.
    fn start(&mut self, depth: usize) -> Result<u8, Problem> {
        check_depth(depth, self.at)?;
        loop {
            match self.peek(0)? {
                b' ' | b',' | b'\t'..=b'\r' => self.at += 1,
                b';' => self.at = line_end(self.text, self.at, false)?,
                b'#' if self.peek(1)? == b'_' => {
                    self.at += 2;
                    self.value(depth + 1)?;
                }
                byte => return Ok(byte),
            }
        }
    }

    fn closes(&mut self, bracket: u8, depth: usize) -> Result<bool, Problem> {
        let is_next = self.start(depth)? == bracket;
        self.at += usize::from(is_next);
        Ok(is_next)
    }

    /// Consumes one byte, and then all bytes up to the next delimiter.
    fn token(&mut self) -> Result<&'a str, Problem> {
        let from = self.at;
        self.at += 1;
        while !is_delimiter(self.peek(0)?) {
            self.at += 1;
        }
        Ok(self.since(from))
    }

    /// Consumes a value, and returns its name if it is a keyword.
    fn keyword(&mut self) -> Result<Option<&'a str>, Problem> {
        match self.start(1)? {
            b':' => Ok(Some(&self.token()?[1..])),
            _ => self.value(1).map(|_| None),
        }
    }

    fn value(&mut self, depth: usize) -> Result<Datum, Problem> {
        match self.start(depth)? {
            opening @ (b'[' | b'(') => {
                self.at += 1;
                let closing = if opening == b'[' { b']' } else { b')' };
                self.elements(closing, depth + 1).map(Datum::List)
            }
            b'{' => {
                self.at += 1;
                self.entries(depth + 1).map(Datum::map)
            }
            closing @ (b']' | b')' | b'}') => {
                Err(self.invalid(&format!("unexpected '{}'", char::from(closing))))
            }
            b'"' => self.string().map(Datum::Text),
            b'\\' => self.character(),
            b'#' => self.dispatch(depth),
            _ => {
                let from = self.at;
                atom(self.token()?).map_err(|message| Problem::Invalid(from, message))
            }
        }
    }

    fn elements(&mut self, closing: u8, depth: usize) -> Result<Vec<Datum>, Problem> {
        let mut elements = Vec::new();
        while !self.closes(closing, depth)? {
            elements.push(self.element(depth)?);
        }
        Ok(elements)
    }

    fn entries(&mut self, depth: usize) -> Result<Vec<(Datum, Datum)>, Problem> {
        let elements = self.elements(b'}', depth)?;
        match elements.len() % 2 {
            0 => Ok(elements.into_iter().tuples().collect()),
            _ => Err(self.invalid("a map has a key without a value")),
        }
    }

    /// Parses a form that begins with `#`.
    fn dispatch(&mut self, depth: usize) -> Result<Datum, Problem> {
        let from = self.at;
        match self.peek(1)? {
            b'{' => {
                self.at += 2;
                let mut elements = self.elements(b'}', depth + 1)?;
                elements.sort_unstable();
                Ok(Datum::List(elements))
            }
            b'"' => {
                self.at += 2;
                while self.peek(0)? != b'"' {
                    self.at += if self.peek(0)? == b'\\' { 2 } else { 1 };
                }
                self.at += 1;
                Ok(Datum::Other(self.since(from).to_owned()))
            }
            b'#' | b'\'' => Ok(Datum::Other(self.token()?.to_owned())),
            byte if is_delimiter(byte) => Err(self.invalid("expected a tag after '#'")),
            _ => {
                let tag = self.token()?;
                Ok(Datum::tagged(tag, &self.element(depth + 1)?))
            }
        }
    }

    fn character(&mut self) -> Result<Datum, Problem> {
        self.at += 1;
        self.peek(0)?;
        let name = self.token()?;
        let character = match name {
            "newline" => Some('\n'),
            "return" => Some('\r'),
            "space" => Some(' '),
            "tab" => Some('\t'),
            "formfeed" => Some('\x0c'),
            "backspace" => Some('\x08'),
            _ => name.parse().ok().or_else(|| {
                let digits = name.strip_prefix('u').filter(|digits| digits.len() == 4)?;
                let code = u32::from_str_radix(digits, 16).ok()?;
                Some(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER))
            }),
        };
        match character.ok_or_else(|| self.invalid(&format!("unknown character \\{name}")))? {
            space @ ..=' ' => Ok(Datum::Other(format!("\\u{:04x}", u32::from(space)))),
            character => Ok(Datum::Other(format!("\\{character}"))),
        }
    }

    fn string(&mut self) -> Result<String, Problem> {
        let mut string = String::new();
        self.at += 1;
        loop {
            let from = self.at;
            while !matches!(self.peek(0)?, b'"' | b'\\') {
                self.at += 1;
            }
            string.push_str(self.since(from));
            if self.peek(0)? == b'"' {
                self.at += 1;
                return Ok(string);
            }
            string.push(match self.peek(1)? {
                b'n' => '\n',
                b'r' => '\r',
                b't' => '\t',
                b'f' => '\x0c',
                b'b' => '\x08',
                byte @ (b'"' | b'\\') => char::from(byte),
                b'u' => {
                    string.push_str(&self.unicode_escapes()?);
                    continue;
                }
                _ => return Err(self.invalid("unknown escape in a string")),
            });
            self.at += 2;
        }
    }

    /// Parses consecutive `\uXXXX` escapes together, because two may form a surrogate pair.
    fn unicode_escapes(&mut self) -> Result<String, Problem> {
        let mut units = Vec::new();
        while self.peek(0)? == b'\\' && self.peek(1)? == b'u' {
            let mut unit = 0;
            for ahead in 2..6 {
                let digit = char::from(self.peek(ahead)?).to_digit(16);
                let digit = digit.ok_or_else(|| self.invalid("\\u needs four hex digits"))?;
                unit = unit << 4 | digit as u16;
            }
            units.push(unit);
            self.at += 6;
        }
        Ok(String::from_utf16_lossy(&units))
    }
}

fn is_delimiter(byte: u8) -> bool {
    let is_bracket = matches!(byte, b'(' | b')' | b'[' | b']' | b'{' | b'}');
    is_bracket || matches!(byte, b' ' | b'\t'..=b'\r' | b',' | b';' | b'"' | b'\\')
}

fn atom(token: &str) -> Result<Datum, String> {
    Ok(match token.as_bytes() {
        b"nil" => Datum::Nil,
        b"true" => Datum::Bool(true),
        b"false" => Datum::Bool(false),
        [b'0'..=b'9', ..] | [b'+' | b'-', b'0'..=b'9', ..] => number(token)?,
        _ => Datum::Name(token.strip_prefix(':').unwrap_or(token).to_owned()),
    })
}

/// Parses and normalises a number, without rounding it. As in Clojure, `12N` equals `12` and
/// `1.50M` equals `1.5M`, but `3.0` does not equal `3`.
fn number(token: &str) -> Result<Datum, String> {
    let token = token.strip_prefix('+').unwrap_or(token);
    let digits = token.strip_suffix('N').unwrap_or(token);
    if let Ok(integer) = digits.parse() {
        return Ok(Datum::Integer(integer));
    }
    let decimal = match Decimal::parse_edn(digits) {
        Ok(decimal) => decimal,
        // Ratios and hexadecimal numbers are compared as they are written.
        Err(DecimalError::Syntax) => return Ok(Datum::Other(token.to_owned())),
        Err(DecimalError::Range(message)) => return Err(message),
    };
    let text = decimal.text();
    Ok(Datum::Other(if digits.ends_with('M') {
        text + "M"
    } else if !digits.contains(['.', 'e', 'E']) {
        decimal.text_without_exponent()
    } else if text.contains(['.', 'e']) {
        text
    } else {
        text + ".0"
    }))
}
