//! `cargo plain`. The command is in the library, so that the tests reuse its compiled searches.

fn main() -> std::process::ExitCode {
    quorate_plain::command::main()
}
