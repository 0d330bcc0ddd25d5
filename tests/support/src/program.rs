//! Commands of `quorate`, which Cargo builds only for the suites of its own package.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use crate::commands::command_of;

/// The directory `target/PROFILE`, which holds the programs. Cargo puts the running test into its
/// subdirectory `build/PACKAGE/HASH/out`.
pub fn profile_directory() -> PathBuf {
    let test = std::env::current_exe().unwrap();
    test.ancestors().nth(5).unwrap().to_owned()
}

/// The `quorate` of the working tree.
pub fn current_program() -> &'static Path {
    static PATH: LazyLock<PathBuf> = LazyLock::new(|| {
        // The variable is not set for a suite that is started without Cargo.
        let nearby = profile_directory().join("quorate");
        std::env::var_os("CARGO_BIN_EXE_quorate").map_or(nearby, PathBuf::from)
    });
    &PATH
}

/// A command of the [`current_program`].
pub fn quorate<A: AsRef<OsStr>>(arguments: impl IntoIterator<Item = A>) -> Command {
    command_of(current_program(), arguments)
}

/// A command that starts a node.
pub fn serve(file: &Path, node: usize, directory: &Path) -> Command {
    serve_with(current_program(), file, node, directory)
}

/// A command that starts a node with this version of `quorate`.
pub fn serve_with(program: &Path, file: &Path, node: usize, directory: &Path) -> Command {
    let mut command = command_of(program, ["serve", "--config"]);
    command.arg(file).args(["--node", &node.to_string()]);
    command.arg("--directory").arg(directory);
    command
}
