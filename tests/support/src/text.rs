//! Assertions about what a program printed. A failure shows the whole text.

/// Assertions about the parts of a text.
pub trait Text {
    /// Asserts that `part` occurs in the text.
    fn assert_contains(&self, part: &str);

    /// Asserts that `part` does not occur in the text.
    fn assert_lacks(&self, part: &str);

    /// Asserts that the text begins with `part`.
    fn assert_starts_with(&self, part: &str);

    /// Asserts that the text ends with `part`.
    fn assert_ends_with(&self, part: &str);

    /// Asserts that each of `parts` occurs in the text, in any order.
    #[track_caller]
    fn assert_contains_all(&self, parts: &[&str]) {
        for part in parts {
            self.assert_contains(part);
        }
    }
}

impl Text for str {
    #[track_caller]
    fn assert_contains(&self, part: &str) {
        assert!(self.contains(part), "{part:?} is not in: {self}");
    }

    #[track_caller]
    fn assert_lacks(&self, part: &str) {
        assert!(!self.contains(part), "{part:?} is in: {self}");
    }

    #[track_caller]
    fn assert_starts_with(&self, part: &str) {
        assert!(self.starts_with(part), "{part:?} does not begin: {self}");
    }

    #[track_caller]
    fn assert_ends_with(&self, part: &str) {
        assert!(self.ends_with(part), "{part:?} does not end: {self}");
    }
}
