//! The sentences with which a summary says what its checks have shown.

use super::instances::Instance;

/// A sentence of the summary. It is true if all the instances that show it pass.
///
/// In the text, `{time}` stands for the longest time to a liveness goal among those instances.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[must_use]
pub struct Sentence {
    pub(crate) kind: SentenceKind,
    text: &'static str,
    pub(crate) is_further: bool,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum SentenceKind {
    Safety,
    Liveness,
    Holds,
    Limit,
    Sampled,
}

impl Sentence {
    const fn new(kind: SentenceKind, text: &'static str) -> Self {
        Self {
            kind,
            text,
            is_further: false,
        }
    }

    /// Prints `✓ Safety:` and `text`.
    pub const fn safety(text: &'static str) -> Self {
        Self::new(SentenceKind::Safety, text)
    }

    /// Prints `✓ Liveness:` and `text`.
    pub const fn liveness(text: &'static str) -> Self {
        Self::new(SentenceKind::Liveness, text)
    }

    /// Prints `✓` and `text`, for any other result of exhaustive searches.
    pub const fn holds(text: &'static str) -> Self {
        Self::new(SentenceKind::Holds, text)
    }

    /// Prints `!` and `text`, for an expected violation.
    pub const fn limit(text: &'static str) -> Self {
        Self::new(SentenceKind::Limit, text)
    }

    /// Prints `≈` and `text`, for random runs.
    pub const fn sampled(text: &'static str) -> Self {
        Self::new(SentenceKind::Sampled, text)
    }

    /// Only `--verbose` prints the sentence. Otherwise the summary just counts its checks.
    pub const fn further(mut self) -> Self {
        self.is_further = true;
        self
    }

    /// Calls [`Instance::showing`] on each of `instances`.
    pub fn shown_by<P>(self, instances: impl IntoIterator<Item = Instance<P>>) -> Vec<Instance<P>> {
        instances.into_iter().map(|it| it.showing(self)).collect()
    }

    /// `✓`, `!` or `≈`.
    pub fn mark(self) -> char {
        match self.kind {
            SentenceKind::Safety | SentenceKind::Liveness | SentenceKind::Holds => '✓',
            SentenceKind::Limit => '!',
            SentenceKind::Sampled => '≈',
        }
    }

    /// The words that follow the mark.
    pub fn text(self) -> String {
        match self.kind {
            SentenceKind::Safety => format!("Safety: {}", self.text),
            SentenceKind::Liveness => format!("Liveness: {}", self.text),
            SentenceKind::Holds | SentenceKind::Limit | SentenceKind::Sampled => {
                self.text.to_owned()
            }
        }
    }
}
