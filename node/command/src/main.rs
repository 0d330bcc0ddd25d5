//! `quorate`: nodes of a cluster, and its clients, on the command line.
//!
//! Each group of commands has a folder. `history`, `load`, `namespaces` and `user_file` belong to
//! the library in `lib.rs`.

#![deny(clippy::print_stdout, clippy::print_stderr)]

// The groups of commands.
mod bench;
mod certificates;
mod client;
mod cluster;
mod members;
mod recovery;
mod serve;
mod simulate;

// What the commands share.
mod atomic_file;
mod command_line;
mod config;
mod output;
mod runtime;
mod services;
mod store;

fn main() -> std::process::ExitCode {
    command_line::run()
}
