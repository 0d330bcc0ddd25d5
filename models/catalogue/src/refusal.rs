//! How the validation of parameters fails.

/// Returns an error from the enclosing function. The arguments are those of `format!`.
macro_rules! refuse {
    ($($message:tt)+) => {
        return Err(format!($($message)+))
    };
}
pub(crate) use refuse;
