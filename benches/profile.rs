//! Keeps Criterion's results of each build profile apart, so that it never compares two profiles.

use std::env;
use std::path::{Path, PathBuf};

use criterion::Criterion;

/// The default Criterion, with the directory of this program's profile unless the user has named one.
pub fn criterion() -> Criterion {
    let program = env::current_exe().expect("the program has a path");
    match own_directory(&program) {
        Some(directory) if env::var_os("CRITERION_HOME").is_none() => {
            Criterion::default().output_directory(&directory)
        }
        _ => Criterion::default(),
    }
}

/// The directory for the results of a program in `target/PROFILE/build/PACKAGE/HASH/out`. Plain
/// `cargo bench` has none of its own, because it keeps Criterion's default, `target/criterion`.
pub fn own_directory(program: &Path) -> Option<PathBuf> {
    let profile = program.ancestors().nth(5)?;
    (!profile.ends_with("release")).then(|| profile.join("criterion"))
}
