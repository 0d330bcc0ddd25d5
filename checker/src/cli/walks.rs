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
/// limits, the result does not depend on the threads. If each seed draws a model, `on_violation` gets
/// the seed of a violating walk before that walk is shrunk.
///
/// # Errors
///
/// If the selection is invalid.
pub fn take(
    entry: &dyn Entry,
    selection: &Selection,
    settings: &Settings<'_>,
    on_violation: &(dyn Fn(u64) + Sync),
) -> Result<Tally, UsageError> {
    let begun = Instant::now();
    let built = entry.build(selection, Purpose::Simulate)?;
    if !built.label.walking.draws {
        let report = built.report(settings);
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
    on_violation: &'a (dyn Fn(u64) + Sync),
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
        let note_phase = |phase: &str| {
            if phase.starts_with("shrinking") {
                self.note_violation(seed);
            }
        };
        let settings = Settings {
            walks: all.walks.map(|walks| Walks { count: 1, ..walks }),
            first_seed: seed,
            threads: 1,
            time_max,
            progress: None,
            phases: Some(&note_phase),
            ..all.clone()
        };
        let drawn = self.selection.with(&format!("--walk {seed}"));
        let built = self.entry.build(&drawn, Purpose::Simulate)?;
        let report = built.report(&settings);
        let tally = Tally::of(built.label, report);
        if tally.has_violation() {
            self.note_violation(seed);
        }
        Ok(Some(tally))
    }

    fn note_violation(&self, seed: u64) {
        if self.first_violation.fetch_min(seed, Ordering::Relaxed) > seed {
            (self.on_violation)(seed);
        }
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
