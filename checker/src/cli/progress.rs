//! Shows progress as an updating line on a terminal, and as periodic log lines otherwise.

use std::io::IsTerminal;
use std::sync::{LazyLock, Mutex};
use std::time::{Duration, Instant};

use indicatif::{HumanCount, MultiProgress, ProgressBar, ProgressStyle};

use super::interrupt;
use crate::properties::Progress;
use crate::search::distinct::lock;
use crate::tell;

/// The interval between progress lines when standard error is not a terminal.
const LINE_EVERY: Duration = Duration::from_secs(10);

/// The progress bars of all running searches.
static BARS: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);

/// Hides the progress bars while `print` runs, so that they do not garble its output.
pub fn print_between(print: impl FnOnce()) {
    BARS.suspend(print);
}

/// Shows the progress of one search on standard error.
#[derive(Debug)]
pub struct Watch {
    what: String,
    bar: Option<ProgressBar>,
    last_line: Mutex<Instant>,
    phase: Mutex<String>,
    samples: Mutex<Vec<Progress>>,
}

impl Watch {
    /// Starts showing the progress of a search, with `what` as its label.
    pub fn start(what: String) -> Self {
        let bar = std::io::stderr().is_terminal().then(|| {
            let style = ProgressStyle::with_template("{spinner} {prefix}  {msg}")
                .expect("the template is well-formed");
            let bar = BARS.add(ProgressBar::new_spinner().with_style(style));
            bar.set_prefix(what.clone());
            bar.enable_steady_tick(Duration::from_millis(100));
            bar
        });
        Self {
            what,
            bar,
            last_line: Mutex::new(Instant::now()),
            phase: Mutex::default(),
            samples: Mutex::default(),
        }
    }

    /// Sets the phase that later progress reports show.
    pub fn note_phase(&self, phase: &str) {
        phase.clone_into(&mut lock(&self.phase));
    }

    /// Shows how far the search has come.
    pub fn report(&self, progress: &Progress) {
        if let Ok(mut samples) = self.samples.lock() {
            samples.push(*progress);
        }
        let rate = progress.unique as f64 / progress.elapsed.as_secs_f64().max(f64::MIN_POSITIVE);
        let line = match &**lock(&self.phase) {
            "" => format!(
                "{} states, {} per second, frontier {}, depth {}",
                HumanCount(progress.unique as u64),
                HumanCount(rate as u64),
                HumanCount(progress.frontier as u64),
                progress.depth
            ),
            phase => format!(
                "{phase}, {} states generated",
                HumanCount(progress.generated as u64)
            ),
        };
        interrupt::note_progress(format!("{}: {line}", self.what));
        if let Some(bar) = &self.bar {
            bar.set_message(line);
        } else if let Ok(mut last) = self.last_line.lock()
            && last.elapsed() >= LINE_EVERY
        {
            *last = Instant::now();
            tell!("{}: {line}", self.what);
        }
    }

    /// Removes the search's progress line, and returns the recorded progress samples.
    pub fn finish(self) -> Vec<Progress> {
        if let Some(bar) = self.bar {
            bar.finish_and_clear();
            BARS.remove(&bar);
        }
        self.samples.into_inner().unwrap_or_default()
    }
}
