//! Defines the limits on the searches that the Explorer starts.

use std::time::Duration;

use super::Options;

/// The values of `--threads`, `--memory` and `--time`.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub threads: usize,
    /// The memory limit in bytes.
    pub memory_max: usize,
    pub has_memory_flag: bool,
    pub time_max: Option<Duration>,
}

impl Default for Limits {
    fn default() -> Self {
        let options = Options::default();
        Self {
            threads: options.threads,
            memory_max: options.memory_max,
            has_memory_flag: false,
            time_max: options.time_max,
        }
    }
}

impl Limits {
    pub fn options<'a>(self) -> Options<'a> {
        Options {
            threads: self.threads,
            memory_max: self.memory_max,
            time_max: self.time_max,
            ..Options::default()
        }
    }
}
