//! Splits a specification into identifiers, keywords, symbols and quoted strings.

use crate::SpecificationError;

/// The tokens of a text as `(line number, token)` pairs, and the index of the next token to read.
pub(crate) struct Tokens<'a> {
    all: Vec<(usize, &'a str)>,
    pub position: usize,
}

fn is_word(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

impl<'a> Tokens<'a> {
    pub fn new(text: &'a str) -> Self {
        let mut all = Vec::new();
        for (number, line) in (1..).zip(text.lines()) {
            let mut rest = line.trim_start();
            while let Some(first) = rest.chars().next().filter(|first| *first != '#') {
                let length = match first {
                    '"' => rest[1..].find('"').map_or(1, |end| end + 2),
                    '<' | '>' | '!' if rest[1..].starts_with('=') => 2,
                    _ if is_word(first) => rest.find(|it| !is_word(it)).unwrap_or(rest.len()),
                    _ => first.len_utf8(),
                };
                all.push((number, &rest[..length]));
                rest = rest[length..].trim_start();
            }
        }
        Self { all, position: 0 }
    }

    /// The next token, which is empty at the end of the text.
    pub fn peek(&self) -> &'a str {
        self.all.get(self.position).map_or("", |(_, token)| token)
    }

    pub fn advance(&mut self) -> &'a str {
        let token = self.peek();
        self.position += 1;
        token
    }

    /// Consumes the next token if it equals `token`.
    pub fn accept(&mut self, token: &str) -> bool {
        let is_next = self.peek() == token;
        self.position += usize::from(is_next);
        is_next
    }

    pub fn expect(&mut self, token: &str) -> Result<(), SpecificationError> {
        match self.advance() == token {
            true => Ok(()),
            false => Err(self.expected(&format!("`{token}`"))),
        }
    }

    pub fn name(&mut self) -> Result<&'a str, SpecificationError> {
        let name = self.advance();
        match name.starts_with(|first: char| first.is_ascii_alphabetic()) {
            true => Ok(name),
            false => Err(self.expected("a name")),
        }
    }

    pub fn sentence(&mut self) -> Result<&'a str, SpecificationError> {
        let opened = self.advance().strip_prefix('"');
        let sentence = opened.and_then(|rest| rest.strip_suffix('"'));
        sentence.ok_or_else(|| self.expected("a sentence in quotes, on one line"))
    }

    /// An error saying that `wanted` was expected instead of the last consumed token.
    pub fn expected(&self, wanted: &str) -> SpecificationError {
        self.error(match self.all.get(self.position - 1) {
            Some((_, found)) => format!("expected {wanted}, but found `{found}`"),
            None => format!("expected {wanted}, but the text ends"),
        })
    }

    /// An error at the last consumed token.
    pub fn error(&self, message: String) -> SpecificationError {
        let token = self.all.get(self.position - 1).or(self.all.last());
        let line = token.map_or(1, |(line, _)| *line);
        SpecificationError::Text { line, message }
    }
}
