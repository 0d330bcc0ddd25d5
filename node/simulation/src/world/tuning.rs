//! Draws the sizes and limits that are constant in a real node.

use std::cell::RefCell;

use fastrand::Rng;
use foldhash::HashMap;
use quorate_node::environment::Tunable;
use twox_hash::XxHash3_64;

use super::defects;

#[derive(Default)]
struct Tuning {
    seed: u64,
    percent_lowered: u8,
    /// By the address of the name, which is cheaper to hash than its text.
    values: HashMap<*const u8, usize>,
}

thread_local! {
    static TUNING: RefCell<Tuning> = RefCell::default();
}

/// Lowers about this percentage of all sizes and limits, on all machines alike.
pub(crate) fn reset(seed: u64, percent_lowered: u8) {
    TUNING.set(Tuning {
        seed,
        percent_lowered,
        values: HashMap::default(),
    });
}

/// The value depends only on the seed and the name, and so not on the faults of the run.
pub(super) fn value(tunable: Tunable) -> usize {
    let Tunable {
        name,
        least,
        default,
        ..
    } = tunable;
    if defects().lacks_windows {
        match name.split_once(' ') {
            Some((_, "started requests" | "accepted requests")) => return 1 << 16,
            Some((_, "of the resend timeout") | ("remembered", "messages")) => return 1,
            _ => {}
        }
    }
    if defects().keeps_silent_clients && name == "stall timeouts of a silent client"
        || defects().ignores_receipts && name == "checks without a receipt"
    {
        return 1 << 30;
    }
    TUNING.with_borrow_mut(|tuning| {
        if tuning.percent_lowered == 0 {
            return default;
        }
        *tuning.values.entry(name.as_ptr()).or_insert_with(|| {
            let mut rng =
                Rng::with_seed(XxHash3_64::oneshot_with_seed(tuning.seed, name.as_bytes()));
            if rng.u8(..100) >= tuning.percent_lowered {
                return default;
            }
            let value = rng.usize(least..=default.min(4 * least + 3));
            tracing::info!("{name}: {value} instead of {default}");
            value
        })
    })
}
