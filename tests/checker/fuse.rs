//! Counts the steps of a search, and interrupts it after some of them.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

use quorate_checker::check::AnyModel;
use quorate_checker::report::{Report, Stop};
use quorate_checker::{End, Search, Settings};

/// A search finishes the state that it is expanding, and a full search a batch of eight.
pub const LATER_CALLS_MAX: usize = 16;

/// The number of steps so far, and a hash of their choices.
pub type Path = (u32, u64);

/// Reaches a new state with each step, so that no cache hides a call. One call sets `flag`.
#[derive(Clone, Copy)]
pub struct Fuse {
    pub calls: &'static AtomicUsize,
    pub flag: &'static AtomicBool,
    pub length: usize,
}

impl Fuse {
    pub fn of_length(length: usize) -> Self {
        Self {
            calls: Box::leak(Box::default()),
            flag: Box::leak(Box::default()),
            length,
        }
    }

    pub fn burn(&self, (steps, hash): Path, choice: bool) -> Path {
        if self.calls.fetch_add(1, SeqCst) + 1 == self.length {
            self.flag.store(true, SeqCst);
        }
        (steps + 1, hash.wrapping_mul(3).wrapping_add(choice.into()))
    }

    pub fn check(self, model: &dyn AnyModel, mut settings: Settings<'static>) -> Report {
        settings.threads = 1;
        settings.interrupt = Some(self.flag);
        let named = ("fuse", "default".into(), serde_json::Value::Null);
        model.check_instance(named, &settings)
    }

    #[track_caller]
    pub fn assert_later_calls(self, most: usize) {
        assert!(
            self.flag.load(SeqCst),
            "the search ended before the interrupt"
        );
        let later = self.calls.load(SeqCst) - self.length;
        assert!(later <= most, "{later} calls followed the interrupt");
    }

    #[track_caller]
    pub fn assert_stops(self, model: &dyn AnyModel, settings: Settings<'static>) -> Report {
        let report = self.check(model, settings);
        self.assert_later_calls(LATER_CALLS_MAX);
        assert_eq!(report.stopped, Some(Stop::Search(End::Interrupted)));
        report
    }
}

pub fn searching(search: Search) -> Settings<'static> {
    Settings {
        search,
        ..Settings::default()
    }
}
