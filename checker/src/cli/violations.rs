//! Announces each violation on standard error without waiting for the search to end.

use std::sync::Mutex;
use std::time::Duration;

use super::progress::print_between;
use crate::properties::Progress;
use crate::reports::presentation::Presentation;
use crate::reports::report::Report;
use crate::search::distinct::lock;
use crate::tell;

/// Some properties are expected to be violated. Their violations are announced only once the search
/// has run this long. A shorter search leaves them to the final report.
const LONG: Duration = Duration::from_secs(3);

pub struct Violations<'a> {
    presentation: &'a Presentation,
    what: &'a str,
    /// Whether the user asked to check just one instance of the model. Expected violations are
    /// announced only in that case.
    is_alone: bool,
    /// Each property violated so far, and whether its announcement is still pending.
    known: Mutex<Vec<(&'static str, bool)>>,
}

impl<'a> Violations<'a> {
    pub fn of(presentation: &'a Presentation, what: &'a str, is_alone: bool) -> Self {
        Self {
            presentation,
            what,
            is_alone,
            known: Mutex::default(),
        }
    }

    pub fn on_violation(&self, property: &'static str, is_expected_to_hold: bool) {
        let mut known = lock(&self.known);
        if known.iter().all(|(name, _)| *name != property) {
            known.push((property, self.is_alone && !is_expected_to_hold));
            if is_expected_to_hold {
                self.print(property, "violated");
            }
        }
    }

    pub fn on_progress(&self, progress: &Progress) {
        let mut known = lock(&self.known);
        for (property, is_due) in known.iter_mut().filter(|_| progress.elapsed >= LONG) {
            if std::mem::take(is_due) {
                self.print(property, "expected");
            }
        }
    }

    /// A reduced search may report a run that the model turns out not to have.
    pub fn withdraw_those_that_hold(&self, report: &Report) {
        for (property, _) in lock(&self.known).iter() {
            let mut verdicts = report.properties.iter();
            if verdicts.any(|it| it.name == *property && it.holds == Some(true)) {
                let title = self.presentation.title(property);
                print_between(|| {
                    tell!(
                        "{}: withdrawn, because the model lacks that run: {title}",
                        self.what
                    )
                });
            }
        }
    }

    fn print(&self, property: &str, verdict: &str) {
        let title = self.presentation.title(property);
        print_between(|| tell!("{}: ✗ {title} ({verdict})", self.what));
    }
}
