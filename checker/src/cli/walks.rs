//! Takes random walks through a model, or through a model that each seed draws.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use super::pool;
use super::tally::Tally;
use crate::families::built::Purpose;
use crate::families::entry::Entry;
use crate::families::selection::Selection;
use crate::properties::Progress;
use crate::reports::summaries::UsageError;
use crate::search::{Settings, Walks};

/// Takes the walks of `settings`, until a violation, the last seed or a limit. Apart from those
/// limits, the result does not depend on the threads. Before a walk is shrunk, `on_violation` gets
/// the name of the property that it violates, and its seed if each seed draws a model.
///
/// # Errors
///
/// If the selection is invalid.
pub fn take(
    entry: &dyn Entry,
    selection: &Selection,
    settings: &Settings<'_>,
    on_violation: &(dyn Fn(&str, Option<u64>) + Sync),
) -> Result<Tally, UsageError> {
    let begun = Instant::now();
    let built = entry.build(selection, Purpose::Simulate)?;
    if !built.label.walking.draws {
        let announce = |property, is_expected_to_hold| {
            if is_expected_to_hold {
                on_violation(property, None);
            }
        };
        let report = built.report(&Settings {
            violations: Some(&announce),
            ..settings.clone()
        });
        return Ok(Tally::of(built.label, report));
    }
    let drawing = Drawing {
        entry,
        selection,
        settings,
        on_violation,
        begun,
        first_violation: AtomicU64::new(u64::MAX),
    };
    let count = settings.walks.map_or(0, |it| it.count);
    let count = usize::try_from(count).unwrap_or(usize::MAX);
    let (mut sum, mut error) = (None::<Tally>, None);
    let walk = |number: usize| drawing.walk(settings.first_seed + number as u64);
    pool::in_order(count, settings.threads.min(count), walk, |walked| {
        let Ok(Some(next)) = walked.map_err(|why| error = Some(why)) else {
            return ControlFlow::Break(());
        };
        let tally = match sum.take() {
            Some(mut tally) => {
                tally.add(next);
                sum.insert(tally)
            }
            None => sum.insert(next),
        };
        drawing.show_progress(tally);
        if tally.has_violation() {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    if let Some(error) = error {
        return Err(error);
    }
    let mut tally = sum.expect("the first walk always begins");
    tally.report.seconds = begun.elapsed().as_secs_f64();
    Ok(tally)
}

/// Walks, each of which has a model of its own.
struct Drawing<'a> {
    entry: &'a dyn Entry,
    selection: &'a Selection,
    settings: &'a Settings<'a>,
    on_violation: &'a (dyn Fn(&str, Option<u64>) + Sync),
    begun: Instant,
    /// The least seed that has found a violation. Later walks need not begin.
    first_violation: AtomicU64,
}

impl Drawing<'_> {
    /// Returns `None` if the simulation is over.
    fn walk(&self, seed: u64) -> Result<Option<Tally>, UsageError> {
        let all = self.settings;
        let time_max = (all.time_max).map(|it| it.saturating_sub(self.begun.elapsed()));
        let is_over = seed > self.first_violation.load(Ordering::Relaxed)
            || all.is_interrupted()
            || time_max.is_some_and(|it| it.is_zero());
        if is_over && seed != all.first_seed {
            return Ok(None);
        }
        let announce = |property, is_expected_to_hold| {
            if is_expected_to_hold && self.is_first_violation(seed) {
                (self.on_violation)(property, Some(seed));
            }
        };
        let settings = Settings {
            walks: all.walks.map(|walks| Walks { count: 1, ..walks }),
            first_seed: seed,
            threads: 1,
            time_max,
            progress: None,
            violations: Some(&announce),
            ..all.clone()
        };
        let drawn = self.selection.with(&format!("--walk {seed}"));
        let built = self.entry.build(&drawn, Purpose::Simulate)?;
        let report = built.report(&settings);
        Ok(Some(Tally::of(built.label, report)))
    }

    /// Notes a violation, and returns whether no seed up to this one is known to have another.
    fn is_first_violation(&self, seed: u64) -> bool {
        self.first_violation.fetch_min(seed, Ordering::Relaxed) > seed
    }

    fn show_progress(&self, tally: &Tally) {
        let states = tally.report.states;
        if let Some(report_progress) = self.settings.progress {
            report_progress(&Progress {
                unique: states.unique,
                generated: states.generated,
                depth: states.depth,
                elapsed: self.begun.elapsed(),
                ..Progress::default()
            });
        }
    }
}
