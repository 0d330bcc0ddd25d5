//! Formats an instance's bounds for display, such as "3 servers, 1 crash".

use serde_json::Value;

/// The bounds of an instance.
pub(crate) struct Bounds {
    /// The main bounds, for the summary line.
    pub brief: String,
    pub full: String,
}

/// Builds the text of an instance's bounds, such as "3 servers, 2 terms". Counts of 0 are omitted.
pub(crate) struct Sizes<'a> {
    parameters: &'a Value,
    brief: Vec<String>,
    full: Vec<String>,
}

impl<'a> Sizes<'a> {
    pub fn of(parameters: &'a Value) -> Self {
        Self {
            parameters,
            brief: Vec::new(),
            full: Vec::new(),
        }
    }

    /// Adds a count such as "2 terms" to both the brief and the full description of the bounds.
    pub fn main(self, parameter: &str, noun: &str) -> Self {
        let text = count(self.parameters, parameter, noun);
        self.briefly(text.clone()).note(text)
    }

    /// Adds a count such as "2 terms" to the full description only.
    pub fn other(self, parameter: &str, noun: &str) -> Self {
        let text = count(self.parameters, parameter, noun);
        self.note(text)
    }

    pub fn when(self, parameter: &str, value: impl Into<Value>, text: &str) -> Self {
        let applies = self.parameters[parameter] == value.into();
        self.note(applies.then(|| text.to_owned()))
    }

    pub fn note(mut self, text: Option<String>) -> Self {
        self.full.extend(text);
        self
    }

    pub fn briefly(mut self, text: Option<String>) -> Self {
        self.brief.extend(text);
        self
    }

    /// Completes the text. A report lists the other assumptions.
    pub fn only(self) -> Bounds {
        Bounds {
            brief: self.brief.join(", "),
            full: self.full.join(", "),
        }
    }

    /// Adds `text` to both descriptions if `parameter` has this value.
    pub fn main_when(self, parameter: &str, value: impl Into<Value>, text: &str) -> Self {
        let applies = self.parameters[parameter] == value.into();
        let text = applies.then(|| text.to_owned());
        self.briefly(text.clone()).note(text)
    }
}

/// Formats a count such as "3 servers". If the value of `parameter` is a list, the count is the
/// list's length.
pub(crate) fn count(parameters: &Value, parameter: &str, noun: &str) -> Option<String> {
    let value = &parameters[parameter];
    match value
        .as_u64()
        .or(value.as_array().map(|all| all.len() as u64))?
    {
        0 => None,
        1 => Some(format!("1 {noun}")),
        many if noun.ends_with(['s', 'h']) => Some(format!("{many} {noun}es")),
        many => Some(format!("{many} {noun}s")),
    }
}
