//! The directories in which `cargo bench` keeps Criterion's results.

use std::path::Path;

#[path = "../../../benches/profile.rs"]
#[expect(dead_code, reason = "only benchmarks start Criterion")]
mod profile;

#[test]
fn each_build_profile_has_its_own_results() {
    let directory = |program| profile::own_directory(Path::new(program));
    assert_eq!(directory("target/release/build/a/1/out/protocol-1"), None);
    assert_eq!(
        directory("target/debug/build/a/2/out/protocol-2"),
        Some("target/debug/criterion".into())
    );
    // Cargo puts tests where it puts benchmarks, so this notices a change of its layout.
    assert_eq!(
        profile::own_directory(&std::env::current_exe().unwrap()),
        Some(Path::new(env!("CARGO_BIN_EXE_quorate")).with_file_name("criterion"))
    );
}
