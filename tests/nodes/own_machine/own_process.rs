//! Runs a test in a process of its own, because metrics and standard error are global.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};

const CHILD: &str = "QUORATE_TEST_IN_OWN_PROCESS";

/// Asserts that `test` passes, and writes each of `alerts` to standard error.
pub fn in_own_process(alerts: &[&str], test: impl FnOnce()) {
    let Some(errors) = standard_error_of(test) else {
        return;
    };
    for alert in alerts {
        assert!(errors.contains(alert), "expected `{alert}` in: {errors}");
    }
}

/// Asserts that `test` passes. Returns `None` in the process that runs it.
pub fn standard_error_of(test: impl FnOnce()) -> Option<String> {
    if std::env::var_os(CHILD).is_some() {
        metrics::set_global_recorder(Counters).unwrap();
        test();
        return None;
    }
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "--include-ignored", "--nocapture"])
        .arg(std::thread::current().name().unwrap())
        .env(CHILD, "1")
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    assert!(String::from_utf8_lossy(&output.stdout).contains(" 1 passed"));
    Some(errors.into_owned())
}

/// The sum of a counter over all nodes of the process.
pub fn counted(name: &str) -> u64 {
    counter(name).load(Ordering::Relaxed)
}

fn counter(name: &str) -> Arc<AtomicU64> {
    static ALL: Mutex<BTreeMap<String, Arc<AtomicU64>>> = Mutex::new(BTreeMap::new());
    Arc::clone(ALL.lock().unwrap().entry(name.to_owned()).or_default())
}

struct Counters;

impl Recorder for Counters {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        Counter::from_arc(counter(key.name()))
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}
