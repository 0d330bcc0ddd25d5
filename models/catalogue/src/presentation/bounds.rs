//! Puts an instance's bounds into words, such as "3 servers, 1 crash".

/// The parts of the description, in their order.
#[derive(Debug, Default)]
#[must_use]
pub(crate) struct Bounds(Vec<String>);

impl Bounds {
    /// Adds a count such as "2 terms", unless it is 0. `noun` is the singular of a regular noun.
    pub(crate) fn count(self, count: impl Into<u64>, noun: &str) -> Self {
        match count.into() {
            0 => self,
            1 => self.note(format!("1 {noun}")),
            many if noun.ends_with(['s', 'h']) => self.note(format!("{many} {noun}es")),
            many => self.note(format!("{many} {noun}s")),
        }
    }

    pub(crate) fn when(self, applies: bool, text: &str) -> Self {
        if applies { self.note(text) } else { self }
    }

    pub(crate) fn note(mut self, text: impl Into<String>) -> Self {
        self.0.push(text.into());
        self
    }

    pub(crate) fn text(self) -> String {
        self.0.join(", ")
    }
}
