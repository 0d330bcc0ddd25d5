//! Handles Ctrl-C. The searches stop and report, and the program exits within a second.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, Once};
use std::time::Duration;

use super::layout::{count, counted};
use crate::reports::report::Outcome;
use crate::search::distinct::lock;
use crate::tell;

/// After Ctrl-C, the program has this long to print its report before it is terminated. A large
/// search may miss this deadline while it indexes or frees its states.
const GRACE: Duration = Duration::from_millis(700);

/// Whether Ctrl-C was pressed.
pub static FLAG: AtomicBool = AtomicBool::new(false);

/// Counts the program's searches, for the message after Ctrl-C.
struct Tally {
    noun: &'static str,
    total: usize,
    finished: usize,
    failed: usize,
    /// Whether an unfinished search has found a violation.
    has_violation: bool,
    progress: String,
}

fn tally() -> MutexGuard<'static, Tally> {
    static TALLY: Mutex<Tally> = Mutex::new(Tally {
        noun: "search",
        total: 1,
        finished: 0,
        failed: 0,
        has_violation: false,
        progress: String::new(),
    });
    lock(&TALLY)
}

pub fn is_set() -> bool {
    FLAG.load(Ordering::Relaxed)
}

/// Installs the handler.
pub fn listen() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(install);
}

fn install() {
    let stop = || {
        FLAG.store(true, Ordering::Relaxed);
        std::thread::sleep(GRACE);
        let progress = tally().progress.clone();
        tell!("\n{progress}\n{}", sentence());
        std::process::exit(i32::from(outcome().exit_code()));
    };
    if let Err(error) = ctrlc::set_handler(stop) {
        tell!("warning: Ctrl-C will end the program without a report: {error}");
    }
}

/// Starts counting `total` searches. `noun` names what each one checks, such as "mutant".
pub fn begin(noun: &'static str, total: usize) {
    let mut tally = tally();
    (tally.noun, tally.total, tally.finished) = (noun, total, 0);
}

/// Saves the latest progress line. The Ctrl-C handler prints it if the search does not stop in
/// time.
pub(crate) fn note_progress(line: String) {
    tally().progress = line;
}

/// Records the outcome of one search, for the summary that is printed after Ctrl-C.
pub fn note(outcome: Outcome) {
    let mut tally = tally();
    tally.finished += usize::from(outcome != Outcome::NotExhausted);
    tally.failed += usize::from(outcome == Outcome::NotAsExpected);
}

/// Records a violation whose search has not ended yet.
pub(super) fn note_violation() {
    tally().has_violation = true;
}

/// The program's outcome after Ctrl-C, which is never a success.
pub fn outcome() -> Outcome {
    let tally = tally();
    match tally.failed {
        0 if !tally.has_violation => Outcome::NotExhausted,
        _ => Outcome::NotAsExpected,
    }
}

/// The message to print after Ctrl-C.
pub fn sentence() -> String {
    let tally = tally();
    let (finished, total) = (count(tally.finished), counted(tally.total, tally.noun));
    let failed = match tally.failed {
        0 if tally.has_violation => "and a walk FAILED".to_owned(),
        0 => "none failed".to_owned(),
        failed => format!("{} FAILED", count(failed)),
    };
    format!("Interrupted: {finished} of {total} decided, {failed}.")
}
