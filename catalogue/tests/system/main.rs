//! The searches of `System`, on small protocols that the tests define.

use std::panic::{AssertUnwindSafe, catch_unwind};

use quorate_checker::report::{PropertyReport, Report};

#[path = "../../../tests/stateright/fuse.rs"]
mod fuse;
mod interrupts;
mod new_work;
mod scopes;
mod settling;
mod settling_random;
mod stuck_transfer;
mod stuttering;
mod tabled;

fn property<'a>(report: &'a Report, name: &str) -> &'a PropertyReport {
    let found = report.properties.iter().find(|p| p.name == name);
    found.unwrap_or_else(|| panic!("no verdict on {name}: {report:?}"))
}

fn panic_of<T>(code: impl FnOnce() -> T) -> String {
    let payload = catch_unwind(AssertUnwindSafe(code)).err();
    let message = payload.expect("it panics").downcast::<String>();
    *message.expect("the message is formatted")
}
