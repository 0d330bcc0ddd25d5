//! The titles of properties, and the reasons for expected violations.

use std::fmt::Write;
use std::sync::OnceLock;

use itertools::Itertools;

/// For each property, declares a string constant that holds the property's name. Also declares
/// `TITLES`, a list of these properties to pass to [`Titles`].
///
/// A name must never change, because programs use it to identify the property. Reports show the
/// `title`, which defaults to the capitalised name. The `reason` is for expected violations: it
/// explains in one sentence why the property fails with some parameters.
macro_rules! properties {
    ($(
        $(#[$doc:meta])* $visibility:vis $constant:ident = $name:literal
        $(, title $title:literal)? $(, reason $reason:expr)?;
    )*) => {
        $($(#[$doc])* $visibility const $constant: &str = $name;)*

        pub(crate) const TITLES: &[$crate::presentation::Title] = &[$(
            $crate::presentation::Title::of($constant)$(.title($title))?$(.reason($reason))?
        ),*];
    };
}
pub(crate) use properties;

/// The display text of a property or a fairness assumption.
#[derive(Clone, Copy)]
pub(crate) struct Title {
    name: &'static str,
    title: Option<&'static str>,
    reason: Option<&'static str>,
}

impl Title {
    pub const fn of(name: &'static str) -> Self {
        Self {
            name,
            title: None,
            reason: None,
        }
    }

    pub const fn title(mut self, title: &'static str) -> Self {
        self.title = Some(title);
        self
    }

    pub const fn reason(mut self, reason: &'static str) -> Self {
        self.reason = Some(reason);
        self
    }
}

/// The display text of one model's properties and fairness assumptions.
pub(crate) struct Titles {
    lists: &'static [&'static [Title]],
    /// Pairs `(name, reason)` that explain expected violations. If `name` is a property, `reason`
    /// replaces the reason that `lists` gives for that property. If `name` is a model, `reason`
    /// applies to all its properties that have no reason of their own.
    reasons: &'static [(&'static str, &'static str)],
    texts: OnceLock<(String, String)>,
}

impl Titles {
    pub const fn of(lists: &'static [&'static [Title]]) -> Self {
        Self::with_reasons(lists, &[])
    }

    pub const fn with_reasons(
        lists: &'static [&'static [Title]],
        reasons: &'static [(&'static str, &'static str)],
    ) -> Self {
        Self {
            lists,
            reasons,
            texts: OnceLock::new(),
        }
    }

    /// Formats the titles and the reasons as `Presentation` expects them: each name on one line,
    /// and its text indented on the next.
    pub fn texts(&self) -> (&str, &str) {
        let (titles, reasons) = self.texts.get_or_init(|| {
            let all = || self.lists.iter().copied().flatten().unique_by(|it| it.name);
            let (mut titles, mut reasons) = (String::new(), String::new());
            for Title { name, title, .. } in all() {
                let capitalised = || name[..1].to_uppercase() + &name[1..];
                let title = title.map_or_else(capitalised, str::to_owned);
                let _ = writeln!(titles, "{name}\n    {title}");
            }
            let declared = all().filter_map(|it| Some((it.name, it.reason?)));
            for (name, reason) in self.reasons.iter().copied().chain(declared) {
                let _ = writeln!(reasons, "{name}\n    {reason}");
            }
            (titles, reasons)
        });
        (titles, reasons)
    }
}
