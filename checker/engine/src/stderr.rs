//! Writes to standard error.

/// Like `eprintln!`, but the program goes on if standard error is closed or full.
#[doc(hidden)]
#[macro_export]
macro_rules! tell {
    ($($format:tt)*) => {{
        let line = format!($($format)*);
        // Only this macro lets a test harness capture the line, and it panics if it cannot write.
        let _ = ::std::panic::catch_unwind(|| eprintln!("{line}"));
    }};
}
