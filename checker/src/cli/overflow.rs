//! Keeps a program that was built without overflow checks from passing anything.
//!
//! A package archive has no build profiles, so `cargo install` drops these checks without a word.

use std::ffi::OsString;
use std::hint::black_box;
use std::panic::{catch_unwind, set_hook, take_hook};
use std::process::ExitCode;

use super::arguments::{FirstWord, take_command};
use super::program::CommandLine;
use super::subcommand::Verb;
use crate::reports::report::Outcome;
use crate::tell;

const FLAG: &str = "--without-overflow-checks";

impl CommandLine {
    /// Like [`run`](Self::run), but a command that has a verdict is undecided if a package lacks
    /// overflow checks, unless the user gives them up. Each of `increments` adds 1 with the
    /// arithmetic of one package.
    ///
    /// This method is public for Quorate's own programs, and may change in any release.
    #[doc(hidden)]
    pub fn run_with_overflow_checks(
        &self,
        increments: &[fn(u8) -> u8],
        arguments: impl IntoIterator<Item = OsString>,
    ) -> ExitCode {
        let (flags, arguments): (Vec<_>, Vec<_>) = arguments.into_iter().partition(|it| it == FLAG);
        if !flags.is_empty() {
            // The commands that the program prints need the flag too.
            let name = format!("{} {FLAG}", self.name).leak();
            return Self { name, ..*self }.run(arguments);
        }
        if self.has_verdict(&arguments) && !increments.iter().copied().all(notices_overflow) {
            tell!(
                "UNDECIDED: this program was built without overflow checks, so it could pass a \
                 protocol whose numbers wrap around.\n\
                 Install it with `--config profile.release.overflow-checks=true`, or pass {FLAG}."
            );
            return ExitCode::from(Outcome::NotExhausted.exit_code());
        }
        self.run(arguments)
    }

    fn has_verdict(&self, arguments: &[OsString]) -> bool {
        let mut words = Vec::from_iter(arguments.iter().skip(1).cloned());
        let command = take_command(self, &mut words);
        let asks_for_help = words.iter().any(|word| word == "-h" || word == "--help");
        let only_prints = matches!(
            command,
            FirstWord::Program | FirstWord::Verb(Verb::List | Verb::Draw | Verb::Completions)
        );
        !asks_for_help && !only_prints
    }
}

fn notices_overflow(increment: fn(u8) -> u8) -> bool {
    // The experiment would end a program that aborts at a panic.
    if cfg!(panic = "abort") {
        return false;
    }
    let hook = take_hook();
    set_hook(Box::new(|_| {}));
    let result = catch_unwind(|| increment(black_box(u8::MAX)));
    set_hook(hook);
    result.is_err()
}
