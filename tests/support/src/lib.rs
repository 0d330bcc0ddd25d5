//! The tools that the test suites share. A function panics if it fails, and so fails its test.

mod captured;
mod cluster;
mod commands;
pub mod documentation;
pub mod http;
mod ports;
mod process;
mod program;
mod text;
mod waiting;

pub use captured::{checking_output, output_of_test, with_captured_output};
pub use cluster::{Cluster, cluster_file, mesh};
pub use commands::{
    command_of, fails, in_shell, json_rows, output_with_input, status_and_text, succeeds, words,
};
pub use ports::{free_address, free_addresses, free_ports, free_udp_ports};
pub use process::{Process, Running};
pub use program::{current_program, profile_directory, quorate, serve, serve_with};
pub use text::Text;
pub use waiting::{PATIENCE, eventually};

/// Asserts that a value matches a pattern. A failure shows the value.
#[macro_export]
macro_rules! assert_matches {
    ($value:expr, $($pattern:tt)+) => {
        assert!(matches!($value, $($pattern)+), "{:?}", $value)
    };
}
