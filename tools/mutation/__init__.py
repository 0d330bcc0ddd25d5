"""The parts of tools/mutants that measure the default run of `cargo actors`."""
